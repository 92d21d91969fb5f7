//! Finds the project that a test file belongs to, and guesses its commands.

use std::path::{Path, PathBuf};

use serde_json::Value;

const MANIFEST_BYTES_MAX: usize = 1024 * 1024;
/// How many folders above a test file are searched.
const LEVELS_MAX: usize = 3;
const UVICORN: &str = "uvicorn main:app --port {{port}}";
const FLASK: &str = "flask run --no-reload --port {{port}}";
const NPM: &str = "npm start";
const GO: &str = "go run .";
/// Prisma 8 has a contract in place of the schema, and another command.
const PRISMA_8: &str = "npx prisma db migrate";
const GRADLE: &str = "SERVER_PORT={{port}} java -jar build/libs/app.jar";

/// A file that marks a project, and the command that starts such a project. A web framework's project often has a
/// `package.json` too, so that comes later.
const KINDS: [(&str, &str); 13] = [
    ("manage.py", "python3 manage.py runserver --noreload 127.0.0.1:{{port}}"),
    ("bin/rails", "bin/rails server --port {{port}} --pid tmp/pids/{{port}}.pid"),
    ("config.ru", "bundle exec rackup --port {{port}}"),
    ("artisan", "php artisan serve --no-reload --port {{port}}"),
    ("mix.exs", "mix phx.server"),
    ("package.json", NPM),
    ("pyproject.toml", UVICORN),
    ("requirements.txt", UVICORN),
    ("go.mod", GO),
    ("Cargo.toml", "cargo run"),
    ("pom.xml", "SERVER_PORT={{port}} java -jar target/*.jar"),
    ("build.gradle", GRADLE),
    ("build.gradle.kts", GRADLE),
];

/// A file that marks a migration tool, and its command.
const MIGRATIONS: [(&str, &str); 11] = [
    ("manage.py", "python3 manage.py migrate"),
    ("bin/rails", "bin/rails db:migrate"),
    ("artisan", "php artisan migrate"),
    ("mix.exs", "mix ecto.migrate"),
    ("alembic.ini", "alembic upgrade head"),
    ("prisma/contract.prisma", PRISMA_8),
    ("prisma/contract.ts", PRISMA_8),
    ("src/prisma/contract.prisma", PRISMA_8),
    ("src/prisma/contract.ts", PRISMA_8),
    ("prisma/schema.prisma", "npx prisma migrate deploy"),
    ("drizzle.config.ts", "npx drizzle-kit migrate"),
];

/// The usual names of a script that applies migrations. A bare `migrate` may be the one that also writes them.
const MIGRATION_SCRIPTS: [&str; 14] = [
    "migrate:deploy",
    "db:migrate:deploy",
    "migrate:up",
    "migrate:latest",
    "migrate:run",
    "db:migrate:up",
    "migration:run",
    "migration:up",
    "migrations:run",
    "migrations:up",
    "typeorm:migration:run",
    "typeorm:migrate",
    "migrate",
    "db:migrate",
];

/// The folder in which a test file's commands run.
pub fn folder_of(path: &Path) -> &Path {
    path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// The nearest folder, from a test file's own upwards, that holds a known kind of project.
pub struct Project {
    /// Its absolute path.
    pub folder: PathBuf,
    /// The file that it was recognised by.
    pub(crate) marker: &'static str,
    /// The command that starts the service, from the project's folder.
    start: &'static str,
    /// How many folders it is above the test file's.
    levels: usize,
}

impl Project {
    /// The project around a test file, if there is one.
    pub fn of(test_file: &Path) -> Option<Self> {
        let start = folder_of(test_file).canonicalize().ok()?;
        start.ancestors().take(LEVELS_MAX + 1).enumerate().find_map(|(levels, folder)| {
            let (marker, start) = KINDS.into_iter().find(|(marker, _)| folder.join(marker).is_file())?;
            let is_flask = || {
                let manifest = text::file::read(&folder.join(marker), MANIFEST_BYTES_MAX)
                    .unwrap_or_default()
                    .to_lowercase();
                manifest.contains("flask") && !manifest.contains("uvicorn")
            };
            let start = if start == UVICORN && is_flask() { FLASK } else { start };
            Some(Self { folder: folder.to_owned(), marker, start, levels })
        })
    }

    /// The command that starts the service, from the project's folder. None if the project lacks what it would run.
    pub(crate) fn start_command(&self) -> Option<String> {
        let read = |name: &str| text::file::read(&self.folder.join(name), MANIFEST_BYTES_MAX).ok();
        let has = |names: &[&str]| names.iter().any(|name| self.folder.join(name).exists());
        let is_found = match self.start {
            UVICORN => {
                let has_app = |module: &&str| read(&format!("{}.py", module.replace('.', "/"))).is_some();
                let module = ["main", "app.main", "src.main"].into_iter().find(has_app)?;
                return Some(UVICORN.replace("main", module));
            }
            FLASK => has(&["app.py", "wsgi.py", "app/__init__.py", ".flaskenv"]),
            NPM => {
                let manifest: Value = serde_json::from_str(&read(self.marker)?).ok()?;
                manifest["scripts"]["start"].is_string() || has(&["server.js"])
            }
            GO => has(&["main.go"]),
            _ => true,
        };
        is_found.then(|| self.start.to_owned())
    }

    /// The command that creates the tables, from the test file's folder.
    pub(crate) fn migrate_command(&self) -> Option<String> {
        let known = || MIGRATIONS.into_iter().find(|(marker, _)| self.folder.join(marker).is_file());
        let command = self.migrate_script().or_else(|| known().map(|(_, command)| command.to_owned()))?;
        Some(self.in_folder(&command))
    }

    fn migrate_script(&self) -> Option<String> {
        let text = text::file::read(&self.folder.join("package.json"), MANIFEST_BYTES_MAX).ok()?;
        let manifest: Value = serde_json::from_str(&text).ok()?;
        let name = MIGRATION_SCRIPTS.into_iter().find(|name| manifest["scripts"][name].is_string())?;
        Some(format!("npm run {name}"))
    }

    /// A command of the project's folder, from the test file's.
    pub(crate) fn in_folder(&self, command: &str) -> String {
        match self.levels {
            0 => command.to_owned(),
            levels => format!("cd {} && {command}", vec![".."; levels].join("/")),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn each_version_of_prisma_gets_its_own_command() {
        for (file, expected) in [
            ("prisma/schema.prisma", "npx prisma migrate deploy"),
            ("prisma/contract.prisma", "npx prisma db migrate"),
            ("src/prisma/contract.prisma", "npx prisma db migrate"),
        ] {
            let folder = tempfile::tempdir().expect("a folder");
            let path = folder.path().join(file);
            fs::create_dir_all(folder_of(&path)).expect("its folders");
            fs::write(path, "").expect("the file");
            fs::write(folder.path().join("package.json"), "{}").expect("a manifest");
            let project = Project::of(&folder.path().join("test.toml")).expect("a project");
            assert_eq!(project.migrate_command().as_deref(), Some(expected), "{file}");
        }
    }
}
