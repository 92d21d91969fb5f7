//! Prepares the SQL of a setup for the scratch database, and loads the dump of an earlier one.

use super::{ExternalDatabase, SetupError};
use crate::Failure;
use crate::database::postgres::Connection;
use crate::database::{Keep, patiently};
use crate::syntax::pg_dump::{self, Input, Origin, Server};

impl ExternalDatabase {
    /// The variables, among them a password, with which `pg_dump` connects under the setup's login.
    pub fn libpq_environment(&self) -> Vec<(&'static str, String)> {
        self.scratch.environment()
    }

    /// Whether the setup has created a role, which a dump does not have.
    pub fn has_created_roles(&self) -> bool {
        self.scratch.has_created_roles()
    }

    /// Loads the output of `pg_dump --create` for the scratch database `dumped_name`, with its owners, privileges and
    /// settings. After an error the database is as it was.
    ///
    /// # Errors
    /// The server cannot be reached.
    pub async fn load_dump(&mut self, dump: &str, dumped_name: &str) -> Result<Option<SetupError>, Failure> {
        self.reader = None;
        let mut connection = patiently(self.scratch.connect(None)).await?;
        let server = server(&mut connection, self.scratch.name(), Origin::Scratch).await?;
        let dump = dump.replace(dumped_name, self.scratch.name());
        let script = pg_dump::read(&dump, Some(&server));
        Ok(SetupError::of(&script.sql, &connection.execute_with_input(&script.sql, &script.inputs).await?))
    }
}

pub(super) async fn adapt<'a>(
    sql: &'a str,
    connection: &mut Connection,
    database: &str,
) -> Result<Input<'a>, Failure> {
    if !pg_dump::is_dump(sql) {
        return Ok(pg_dump::read(sql, None));
    }
    Ok(pg_dump::read(sql, Some(&server(connection, database, Origin::Foreign).await?)))
}

async fn server(connection: &mut Connection, database: &str, origin: Origin) -> Result<Server, Failure> {
    let mut names = async |query: &str| {
        let answer = patiently(connection.execute(query, Keep::Table)).await?;
        Ok::<_, Failure>(answer.text_rows().into_iter().flatten().flatten().collect())
    };
    let roles = names("select lower(rolname) from pg_catalog.pg_roles").await?;
    let settings = names("select lower(name) from pg_catalog.pg_settings").await?;
    Ok(Server { origin, database: database.to_owned(), roles, settings })
}
