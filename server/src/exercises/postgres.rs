//! Moves the exercises that run on either database to PostgreSQL.

use sql_check::{Database, Failure, Options};

use super::{Exercise, Library, Rules, located};

/// SQLite numbers such a column by itself.
const ROWID: &str = "integer primary key";
const SERIAL: &str = "serial primary key";

impl Library {
    /// The built-in exercises, for a PostgreSQL that is not running yet.
    pub(crate) fn built_in_on_postgres() -> Self {
        let moved = |exercise: Exercise| match exercise.about.database {
            Database::Sqlite => exercise.on_postgres(),
            _ => exercise,
        };
        Self(Self::default().0.into_iter().map(moved).collect())
    }

    /// Grades on the PostgreSQL of `options` from now on, and returns its name and version. An exercise from a file stays
    /// on SQLite if it asks for that, or if its own fixes are not graded as it says.
    ///
    /// # Errors
    /// No scratch database or login can be created there. The exercises are then unchanged.
    pub async fn move_to_postgres(&mut self, options: &Options) -> Result<String, Failure> {
        let options = Options { untrusted: true, ..options.clone() };
        let server = sql_check::probe(Database::Postgres, &options).await?;
        for exercise in self.0.iter_mut().filter(|exercise| exercise.about.database == Database::Sqlite) {
            let moved = exercise.on_postgres();
            let Some(path) = &exercise.path else {
                *exercise = moved;
                continue;
            };
            if exercise.rules == Rules::Sqlite {
                let shown = path.display();
                tracing::warn!(
                    "{shown} stays on SQLite: it asks for that, or an answer relies on its single writer"
                );
                continue;
            }
            match moved.verify(&options).await {
                Ok(()) => *exercise = moved,
                Err(Failure::Script(error)) => {
                    let cause = located(path, error.line, &error.message);
                    tracing::warn!("an exercise stays on SQLite, because it fails on PostgreSQL: {cause}");
                }
                Err(_) => tracing::warn!("{} stays on SQLite: PostgreSQL cannot be used", path.display()),
            }
        }
        Ok(server)
    }
}

impl Exercise {
    /// Whether the exercise is part of the program, and so has a place in the default library.
    pub(crate) fn is_built_in(&self) -> bool {
        self.path.is_none()
    }

    fn on_postgres(&self) -> Self {
        let mut moved = self.clone();
        while let Some(start) = moved.setup.sql.to_ascii_lowercase().find(ROWID) {
            moved.setup.sql.replace_range(start..start + ROWID.len(), SERIAL);
        }
        moved.about.setup.clone_from(&moved.setup.sql);
        moved.about.database = Database::Postgres;
        moved
    }
}
