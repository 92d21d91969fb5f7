//! A service of a compose file, and what kind of server it is.

use std::path::{Path, PathBuf};

use super::compose::Place;
use super::dockerfile::{self, Image};
use super::env::Env;
use super::files::{self, pattern};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Postgres,
    Kafka,
    Rabbit,
    Redis,
    Sqs,
    Registry,
    Debezium,
    Mongo,
    MySql,
    /// It runs the project's migrations, and ends.
    Migrator,
    /// It receives traces, logs or metrics.
    Telemetry,
    /// A proxy or a console, which no test needs.
    Tool,
    /// One of the project's programs, or a server that we do not know.
    Other,
}

#[derive(Clone, Default)]
pub(super) struct Build {
    pub place: Place,
    pub context: PathBuf,
    pub dockerfile: Option<String>,
    pub inline: Option<String>,
    /// Whether `inline` comes from a private file.
    pub is_inline_private: bool,
    pub target: Option<String>,
    pub arguments: Env,
}

impl Build {
    /// Drops what earlier files gave a key of `build`.
    pub(crate) fn discard(&mut self, key: &str) {
        match key {
            "context" => self.context.clear(),
            "dockerfile" => self.dockerfile = None,
            "dockerfile_inline" => self.inline = None,
            "target" => self.target = None,
            "args" => self.arguments.clear(),
            _ => {}
        }
    }
}

#[derive(Clone, Default)]
pub(super) struct Container {
    pub name: String,
    pub place: Place,
    pub image: Option<String>,
    pub build: Option<Build>,
    pub dockerfile: PathBuf,
    /// What its Dockerfile makes.
    pub built: Image,
    pub entrypoint: Option<Vec<String>>,
    pub command: Option<Vec<String>>,
    pub workdir: Option<String>,
    pub env: Env,
    pub env_of_files: Env,
    /// The `.env` files from which its variables may have their values.
    pub env_files: Vec<PathBuf>,
    /// The values that private files have given its variables, as far as the plan may know them.
    pub private_values: Vec<String>,
    /// Whether the file of `place` is private: an override, or one that git does not track.
    pub is_private: bool,
    /// Those of `env_file` that do not exist.
    pub missing_files: Vec<PathBuf>,
    /// Each file or folder of the project with its place in the container.
    pub mounts: Vec<(PathBuf, PathBuf)>,
    /// Its other host names.
    pub aliases: Vec<String>,
    pub ports: Vec<u16>,
    /// Its ports on the host.
    pub published: Vec<u16>,
    pub depends_on: Vec<String>,
    pub profiles: Vec<String>,
    /// The service has profiles, and none of them is chosen.
    pub is_off: bool,
}

impl Container {
    pub(super) fn kind(&self) -> Kind {
        let image = self.image_name();
        let last = image.rsplit('/').next().unwrap_or_default();
        match last {
            _ if pattern!(r"(^|[-_])(ui|console|exporter|express|commander|insight)$|^(nginx|traefik|caddy|envoy|haproxy|pgadmin|adminer|kafdrop|akhq)").is_match(last) => Kind::Tool,
            _ if pattern!(r"^(postgres(ql)?|postgis|pgvector|timescaledb(-ha)?|example-postgres)$").is_match(last) => Kind::Postgres,
            _ if pattern!(r"schema-registry|apicurio-registry|karapace").is_match(last) => Kind::Registry,
            _ if pattern!(r"debezium[/-](connect|server)|kafka-connect|cp-server-connect").is_match(&image) => Kind::Debezium,
            "kafka" | "kafka-native" | "cp-kafka" | "cp-server" | "confluent-local" | "redpanda" => Kind::Kafka,
            "rabbitmq" | "rabbitmq-delayed-message-exchange" => Kind::Rabbit,
            "redis" | "redis-stack" | "redis-stack-server" | "valkey" => Kind::Redis,
            "localstack" | "elasticmq" | "elasticmq-native" => Kind::Sqs,
            "mongo" | "mongodb" | "mongodb-community-server" | "example-mongodb" => Kind::Mongo,
            "mysql" | "mysql-server" | "mariadb" | "percona-server" | "example-mysql" => Kind::MySql,
            "migrate" | "flyway" | "liquibase" | "goose" | "goose-docker" | "dbmate" => Kind::Migrator,
            _ if pattern!(r"jaeger|zipkin|otel|opentelemetry|grafana/|prom/|logstash").is_match(&image) => Kind::Telemetry,
            _ if self.variables().contains_key("POSTGRES_PASSWORD") && self.ports.contains(&5432) => Kind::Postgres,
            _ => Kind::Other,
        }
    }

    /// Without its tag. For a build, it is the image that the build starts from.
    pub(crate) fn image_name(&self) -> String {
        let image =
            if self.build.is_some() { &self.built.base } else { self.image.as_deref().unwrap_or_default() };
        pattern!(r"(:[^/]*)?(@.*)?$").replace(image, "").to_lowercase()
    }

    /// Drops what earlier files gave a key of the service.
    pub(crate) fn discard(&mut self, key: &str) {
        match key {
            "image" => self.image = None,
            "build" => self.build = None,
            "entrypoint" => self.entrypoint = None,
            "command" => self.command = None,
            "working_dir" => self.workdir = None,
            "environment" => self.env.clear(),
            "env_file" => (self.env_of_files, self.missing_files) = Default::default(),
            "volumes" => self.mounts.clear(),
            "ports" => (self.ports, self.published) = Default::default(),
            "depends_on" => self.depends_on.clear(),
            "profiles" => self.profiles.clear(),
            _ => {}
        }
    }

    pub(crate) fn has_host(&self, host: &str) -> bool {
        std::iter::once(&self.name).chain(&self.aliases).any(|own| own.eq_ignore_ascii_case(host))
    }

    /// What its process gets, without what only makes sense inside the image.
    pub(super) fn variables(&self) -> Env {
        let of_image = pattern!(
            r"^(\w*PATH|\w*HOME|LANG|LC_\w+|GO[A-Z0-9]+|CGO_\w+|(PIP|POETRY|UV|DEBIAN)_\w+|VIRTUAL_ENV)$"
        );
        let built =
            self.built.env.iter().filter(|(name, _)| !of_image.is_match(name) || name.contains("CONFIG"));
        built
            .chain(&self.env_of_files)
            .chain(&self.env)
            .map(|(name, value)| (name.clone(), value.clone()))
            .collect()
    }

    /// Its entry point and its command.
    pub(super) fn words(&self) -> Vec<String> {
        let inherited = if self.entrypoint.is_some() { &[][..] } else { &self.built.command };
        let entrypoint = self.entrypoint.as_ref().unwrap_or(&self.built.entrypoint);
        [entrypoint, self.command.as_deref().unwrap_or(inherited)].concat()
    }

    pub(crate) fn places(&self) -> Vec<(PathBuf, PathBuf)> {
        [&self.built.copies[..], &self.mounts].concat()
    }

    /// Where the project has a path of the container.
    pub(super) fn local(&self, path: impl AsRef<Path>) -> Option<PathBuf> {
        let workdir = self.workdir.as_deref().map_or(&*self.built.workdir, Path::new);
        dockerfile::local_path(&self.places(), &files::join(&Path::new("/").join(workdir), path))
    }
}
