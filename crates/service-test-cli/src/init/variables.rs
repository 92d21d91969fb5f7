//! Finds the variables from which a project takes the addresses of its servers, and gives each its placeholder.

use std::collections::BTreeMap;
use std::path::Path;

use walkdir::{DirEntry, WalkDir};

const FILES_MAX: usize = 2_000;
const ENTRIES_MAX: usize = 50_000;
const FILE_BYTES_MAX: usize = 256 * 1024;
const VARIABLES_MAX: usize = 30;
const SKIPPED_FOLDERS: [&str; 10] =
    ["node_modules", "vendor", "target", "build", "dist", "venv", "site-packages", "deps", "test", "tests"];
const EXTENSIONS: [&str; 17] = [
    "js",
    "mjs",
    "cjs",
    "ts",
    "py",
    "go",
    "rb",
    "php",
    "rs",
    "ex",
    "exs",
    "java",
    "kt",
    "prisma",
    "properties",
    "yml",
    "yaml",
];
const JAVA_MANIFESTS: [&str; 3] = ["pom.xml", "build.gradle", "build.gradle.kts"];
const JDBC_URL: &str = "jdbc:postgresql://{{database_host}}:{{database_port}}/{{database_name}}";
const R2DBC_URL: &str = "r2dbc:postgresql://{{database_host}}:{{database_port}}/{{database_name}}";
const USER: &str = "{{database_user}}";
const PASSWORD: &str = "{{database_password}}";

type Variables = &'static [(&'static str, &'static str)];

/// What a build file of Java must mention, and the variables that then take the place of the configuration files.
const JAVA: [(&[&str], Variables); 10] = [
    (
        &["springframework"],
        &[
            ("SPRING_DATASOURCE_URL", JDBC_URL),
            ("SPRING_DATASOURCE_USERNAME", USER),
            ("SPRING_DATASOURCE_PASSWORD", PASSWORD),
        ],
    ),
    (
        &["springframework", "r2dbc"],
        &[
            ("SPRING_R2DBC_URL", R2DBC_URL),
            ("SPRING_R2DBC_USERNAME", USER),
            ("SPRING_R2DBC_PASSWORD", PASSWORD),
        ],
    ),
    (&["springframework", "kafka"], &[("SPRING_KAFKA_BOOTSTRAP_SERVERS", "{{kafka_brokers}}")]),
    (&["springframework", "amqp"], &[("SPRING_RABBITMQ_ADDRESSES", "{{amqp_url}}")]),
    (&["springframework", "data-redis"], &[("SPRING_DATA_REDIS_URL", "{{redis_url}}")]),
    (
        &["io.quarkus"],
        &[
            ("QUARKUS_HTTP_PORT", "{{port}}"),
            ("QUARKUS_DATASOURCE_JDBC_URL", JDBC_URL),
            ("QUARKUS_DATASOURCE_USERNAME", USER),
            ("QUARKUS_DATASOURCE_PASSWORD", PASSWORD),
        ],
    ),
    (&["io.quarkus", "kafka"], &[("KAFKA_BOOTSTRAP_SERVERS", "{{kafka_brokers}}")]),
    (&["io.quarkus", "redis"], &[("QUARKUS_REDIS_HOSTS", "{{redis_url}}")]),
    (
        &["io.micronaut"],
        &[
            ("MICRONAUT_SERVER_PORT", "{{port}}"),
            ("DATASOURCES_DEFAULT_URL", JDBC_URL),
            ("DATASOURCES_DEFAULT_USERNAME", USER),
            ("DATASOURCES_DEFAULT_PASSWORD", PASSWORD),
        ],
    ),
    (&["io.micronaut", "kafka"], &[("KAFKA_BOOTSTRAP_SERVERS", "{{kafka_brokers}}")]),
];
const LARAVEL: Variables = &[
    ("DB_CONNECTION", "pgsql"),
    ("DB_HOST", "{{database_host}}"),
    ("DB_PORT", "{{database_port}}"),
    ("DB_DATABASE", "{{database_name}}"),
    ("DB_USERNAME", USER),
    ("DB_PASSWORD", PASSWORD),
];

/// Those of its framework, and those that its code and its `.env*` files name.
pub(super) fn of(folder: &Path) -> BTreeMap<String, &'static str> {
    let read = |path: &Path| text::file::read(path, FILE_BYTES_MAX).unwrap_or_default();
    let build = JAVA_MANIFESTS.map(|name| read(&folder.join(name))).concat();
    let of_java = JAVA.into_iter().filter(|(words, _)| words.iter().all(|word| build.contains(word)));
    let is_laravel = folder.join("artisan").is_file();
    let of_framework = of_java.map(|(_, variables)| variables).chain(is_laravel.then_some(LARAVEL)).flatten();
    let mut variables = BTreeMap::from_iter(of_framework.map(|(name, value)| ((*name).to_owned(), *value)));

    let entries = WalkDir::new(folder).sort_by_file_name().into_iter().filter_entry(is_of_project);
    let files = entries.flatten().take(ENTRIES_MAX).filter(|entry| entry.file_type().is_file());
    // Laravel's own configuration mentions every server that it could use.
    for file in files.filter(|file| is_dotenv(file) || is_source(file) && !is_laravel).take(FILES_MAX) {
        let read = if is_dotenv(&file) { text::file::read_lossy } else { text::file::read };
        let content = read(file.path(), FILE_BYTES_MAX).unwrap_or_default();
        for line in content.lines().map(str::trim).filter(|line| !line.starts_with(['#', '/', '*'])) {
            let may_read = ["env", "ENV", "Env", "${", "config"].iter().any(|sign| line.contains(sign));
            let text = if is_dotenv(&file) { line.split('=').next() } else { may_read.then_some(line) };
            for name in text
                .into_iter()
                .flat_map(|text| text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_'))
            {
                if let Some(value) = placeholder_for(name, line).filter(|_| variables.len() < VARIABLES_MAX) {
                    variables.entry(name.to_owned()).or_insert(value);
                }
            }
        }
    }
    variables
}

pub(super) fn is_of_project(entry: &DirEntry) -> bool {
    let name = entry.file_name().to_string_lossy();
    entry.depth() == 0
        || !entry.file_type().is_dir()
        || !name.starts_with('.') && !SKIPPED_FOLDERS.contains(&&*name)
}

fn is_dotenv(file: &DirEntry) -> bool {
    file.file_name().to_string_lossy().starts_with(".env")
}

/// A compose file has the settings of the servers themselves.
fn is_source(file: &DirEntry) -> bool {
    let has_extension =
        file.path().extension().is_some_and(|own| EXTENSIONS.iter().any(|known| own == *known));
    has_extension && !file.file_name().to_string_lossy().contains("compose")
}

/// `line` is where the name stands. A value there may show which server or which form is meant.
fn placeholder_for(name: &str, line: &str) -> Option<&'static str> {
    let (prefix, last) = name.rsplit_once('_').filter(|_| !name.contains(char::is_lowercase))?;
    let is_url = matches!(last, "URL" | "URI" | "DSN");
    Some(match (prefix.rsplit('_').next()?, last) {
        _ if name == "DATABASE_URL" => return None,
        _ if is_url && line.contains("jdbc:postgresql:") => JDBC_URL,
        ("REDIS" | "VALKEY", _) if is_url => "{{redis_url}}",
        ("REDIS" | "VALKEY", "HOST") => "{{redis_host}}",
        ("REDIS" | "VALKEY", "PORT") => "{{redis_port}}",
        ("REDIS" | "VALKEY", "ADDR" | "ADDRESS") => "{{redis_host}}:{{redis_port}}",
        ("RABBIT" | "RABBITMQ" | "AMQP" | "CLOUDAMQP", _) if is_url => "{{amqp_url}}",
        ("BROKER", _) if is_url && line.contains("amqp://") => "{{amqp_url}}",
        ("BROKER", _) if is_url && line.contains("redis://") => "{{redis_url}}",
        ("KAFKA", "BROKER" | "BROKERS" | "SERVERS") | ("BOOTSTRAP", "SERVERS") => "{{kafka_brokers}}",
        ("SQS", "ENDPOINT") => "{{sqs_url}}",
        ("DB" | "POSTGRES" | "PG", _)
            if is_url && !line.contains("mysql") && !line.contains("mongo") && !name.contains("MONGO") =>
        {
            "{{database_url}}"
        }
        _ if !matches!(prefix, "DB" | "DATABASE" | "POSTGRES" | "PG") => return None,
        (_, "HOST") => "{{database_host}}",
        (_, "PORT") => "{{database_port}}",
        (_, "NAME" | "DB" | "DATABASE") => "{{database_name}}",
        (_, "USER" | "USERNAME") => USER,
        (_, "PASSWORD" | "PASS") => PASSWORD,
        _ => return None,
    })
}
