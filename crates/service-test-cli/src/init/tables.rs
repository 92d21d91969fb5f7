//! Finds the SQL that creates a database's tables: the server's init scripts, and folders of migrations.

use std::path::{Path, PathBuf};

use super::addresses::default_database;
use super::container::Container;
use super::files::{self, pattern};

const INIT_FOLDER: &str = "/docker-entrypoint-initdb.d";
const MIGRATIONS_DEPTH_MAX: usize = 5;
const FILES_MAX: usize = 500;

pub(super) enum Sql {
    File(PathBuf),
    /// The part of a file that is for this database, and fits a test.
    Part(PathBuf, String),
    /// A migration up to the line from which it undoes itself.
    Until(PathBuf, String),
}

impl Sql {
    pub(super) fn file(&self) -> &Path {
        let (Self::File(file) | Self::Part(file, _) | Self::Until(file, _)) = self;
        file
    }

    pub(super) fn text(&self) -> String {
        match self {
            Self::File(file) | Self::Until(file, _) => files::read(file),
            Self::Part(_, text) => text.clone(),
        }
    }
}

/// The files that the server runs at its first start, in their order.
pub(super) fn init_scripts(server: &Container) -> Vec<PathBuf> {
    let mut scripts = Vec::new();
    for (local, place) in server.places().into_iter().filter(|(_, place)| place.starts_with(INIT_FOLDER)) {
        match local.is_dir() {
            true => scripts.extend(files::below(&local, 1).map(|file| (files::name(&file).to_owned(), file))),
            false => scripts.extend(local.is_file().then(|| (files::name(&place).to_owned(), local))),
        }
    }
    scripts.sort();
    scripts.into_iter().map(|(_, file)| file).take(FILES_MAX).collect()
}

/// The names of the databases that the server starts with. The first is its default.
pub(super) fn declared(server: &Container) -> Vec<String> {
    let mut names = vec![default_database(server)];
    let lists = server.variables().into_iter().filter(|(name, _)| name.ends_with("DATABASES"));
    names.extend(
        lists.flat_map(|(_, list)| Vec::from_iter(list.split(',').map(|name| name.trim().to_owned()))),
    );
    for script in init_scripts(server) {
        let text = files::read(&script);
        names.extend(
            pattern!(r#"(?i)create\s+database\s+"?([\w-]+)"#)
                .captures_iter(&text)
                .map(|parts| parts[1].to_owned()),
        );
    }
    names
}

/// What the init scripts do in one database.
pub(super) fn init_sql(server: &Container, database: &str) -> Vec<Sql> {
    // A test has one login, and neither replicates nor creates databases.
    let for_server = pattern!(
        r"(?im)^[ \t]*(select\s+'create database[^\\]*\\gexec|((create|drop|alter)\s+(database|user|role|system|publication)|grant|revoke|alter\s+default\s+privileges|select\s+(\*\s+from\s+)?pg_create_logical|alter\s[^;]*\sowner\s+to)\b[^;]*;)"
    );
    let connect = pattern!(r#"(?m)^[ \t]*\\c(?:onnect)?[ \t]+["']?([\w-]+).*"#);
    let mut all = Vec::new();
    for file in init_scripts(server).into_iter().filter(|file| files::extension(file) == "sql") {
        let text = files::read(&file);
        let names = connect.captures_iter(&text).map(|parts| parts[1].to_owned());
        let parts = std::iter::once(default_database(server)).chain(names).zip(connect.split(&text));
        let own = String::from_iter(
            parts.filter(|(name, _)| name.eq_ignore_ascii_case(database)).map(|(_, part)| part),
        );
        let kept = for_server.replace_all(&own, "");
        if kept == text {
            all.push(Sql::File(file));
        } else if kept.lines().any(|line| !line.trim().is_empty() && !line.trim().starts_with("--")) {
            all.push(Sql::Part(file, pattern!(r"\n\s*\n").replace_all(kept.trim(), "\n").into_owned()));
        }
    }
    all
}

/// The migrations below a folder, by their versions, without the parts that undo them.
pub(super) fn migrations(folder: &Path) -> Vec<Sql> {
    let is_up = |file: &PathBuf| {
        files::extension(file) == "sql" && !pattern!(r"(^|[._])down\.sql$|^U\d").is_match(files::name(file))
    };
    let mut found = Vec::from_iter(files::below(folder, MIGRATIONS_DEPTH_MAX).filter(is_up).take(FILES_MAX));
    found.sort_by_cached_key(|file| {
        let version =
            pattern!(r"^V?\d+([._]\d+)*").find(files::name(file)).map_or("", |version| version.as_str());
        let numbers = version.split(['V', '.', '_']).filter_map(|number| number.parse::<u64>().ok());
        (version.is_empty(), Vec::from_iter(numbers))
    });
    let sql = |file: PathBuf| {
        let text = files::read(&file);
        match pattern!(r"(?i)(\+goose|\+migrate|migrate:) *down").find(&text) {
            Some(down) => Sql::Until(file, down.as_str().to_owned()),
            None => Sql::File(file),
        }
    };
    found.into_iter().map(sql).collect()
}

/// The migrations that a tool's container applies: those in the folders that its command or its variables name, or else
/// all that it is given.
pub(super) fn migrations_of(migrator: &Container) -> Vec<Sql> {
    let variables = migrator
        .variables()
        .into_iter()
        .filter(|(name, _)| pattern!(r"DIR|PATH|LOCATIONS|SOURCE").is_match(name));
    let text =
        Vec::from_iter(migrator.words().into_iter().chain(variables.map(|(_, value)| value))).join(" ");
    let paths = text
        .split([' ', '=', ',', '"', '\'', '\n'])
        .map(|word| word.trim_start_matches("file://").trim_start_matches("filesystem:"));
    let given = Vec::from_iter(migrator.places().into_iter().map(|(local, _)| local));
    let is_given = |folder: &PathBuf| folder.is_dir() && given.iter().any(|local| folder.starts_with(local));
    let named = Vec::from_iter(
        paths.filter(|path| !path.is_empty()).filter_map(|path| migrator.local(path)).filter(is_given),
    );
    let folders = if named.is_empty() { given } else { named };
    folders.iter().flat_map(|folder| migrations(folder)).collect()
}

/// The tables that a text of SQL creates, each with its schema.
pub(super) fn created_in(sql: &str) -> Vec<String> {
    let create = pattern!(r#"(?i)create\s+table\s+(?:if\s+not\s+exists\s+)?([\w."]+)"#);
    let names = create.captures_iter(sql).map(|parts| parts[1].replace('"', ""));
    names.map(|name| if name.contains('.') { name } else { format!("public.{name}") }).collect()
}

/// The folder of a program's migrations.
pub(super) fn migrations_folder(home: &Path) -> Option<PathBuf> {
    let scripts = files::below(home, MIGRATIONS_DEPTH_MAX).filter(|file| files::extension(file) == "sql");
    let folders = Vec::from_iter(scripts.map(|file| files::parent(&file).to_owned()));
    // Some tools give each migration a folder of its own.
    let named = |name: &regex::Regex| {
        let mut candidates = folders.iter().flat_map(|folder| folder.ancestors().take(2));
        candidates
            .find(|folder| folder.starts_with(home) && name.is_match(files::name(folder)))
            .map(Path::to_owned)
    };
    named(pattern!(r"(?i)(^|[-_])migrat")).or_else(|| named(pattern!(r"(?i)^(schemas?|ddl)$")))
}

/// The table in which a text of SQL keeps an outbox.
pub(super) fn outbox_in(sql: &str) -> Option<String> {
    let create =
        pattern!(r#"(?i)create\s+table\s+(?:if\s+not\s+exists\s+)?(?:public\.)?"?([\w.]*out_?box\w*)"#);
    Some(create.captures(sql)?[1].to_owned())
}
