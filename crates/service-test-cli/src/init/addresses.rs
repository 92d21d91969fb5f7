//! Finds the addresses in a program's settings, and puts the test's placeholders in their place.

use std::collections::BTreeSet;

use super::container::{Container, Kind};
use super::env::Env;
use super::files::pattern;
use super::programs::Program;

const LOCAL_HOSTS: [&str; 4] = ["localhost", "127.0.0.1", "0.0.0.0", "host.docker.internal"];
const LOGIN: &str = "{{database_user}}:{{database_password}}@";
const SERVER: &str = "{{database_host}}:{{database_port}}";

/// A database as the project knows it.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Database {
    /// The name of its container, or else its host.
    pub server: String,
    pub name: String,
}

/// What one program is connected to.
#[derive(Default)]
pub(super) struct Wiring {
    /// The settings that change.
    pub env: Env,
    /// Its own is the first.
    pub databases: Vec<Database>,
    /// The programs that it calls, by their index.
    pub calls: BTreeSet<usize>,
    pub notes: Vec<String>,
}

pub(super) struct Network<'a> {
    pub containers: &'a [Container],
    pub programs: &'a [Program<'a>],
}

/// What the test file calls the things that a program reaches.
pub(super) struct Names<'a> {
    pub database: &'a dyn Fn(&Database) -> String,
    /// The URL of a program.
    pub program: &'a dyn Fn(usize) -> String,
}

enum Target<'a> {
    Program(usize),
    Server(&'a Container),
}

impl Network<'_> {
    /// `own` is the program that has these settings.
    pub(super) fn wire(&self, own: Option<usize>, settings: &Env, names: &Names<'_>) -> Wiring {
        let mut rewriter = Rewriter { network: self, own, settings, names, wiring: Wiring::default() };
        // The usual names come first, so that they decide which database is the program's own.
        let is_usual = |name: &str| pattern!(r"^(DATABASE_URL|SPRING_DATASOURCE_URL|DB_\w+)$").is_match(name);
        let (usual, others): (Vec<_>, Vec<_>) = settings.iter().partition(|(name, _)| is_usual(name));
        for (name, value) in usual.into_iter().chain(others) {
            if let Some(new) = rewriter
                .url(name, value)
                .or_else(|| rewriter.keywords(value))
                .or_else(|| rewriter.host(name, value))
            {
                rewriter.wiring.env.insert(name.clone(), new);
            }
        }
        rewriter.wiring
    }

    fn target(&self, host: &str, port: Option<u16>) -> Option<Target<'_>> {
        let is_local = LOCAL_HOSTS.contains(&host);
        let is_it = |container: &Container| match is_local {
            true => port.is_some_and(|port| container.published.contains(&port)),
            false => container.has_host(host),
        };
        let listens = |program: &Program<'_>| match program.container {
            Some(container) => is_it(container),
            None => {
                if is_local {
                    port.is_some() && program.port() == port
                } else {
                    program.name == host
                }
            }
        };
        let program = self.programs.iter().position(listens).map(Target::Program);
        program.or_else(|| self.containers.iter().find(|container| is_it(container)).map(Target::Server))
    }

    pub(crate) fn postgres_servers(&self) -> impl Iterator<Item = &Container> {
        self.containers.iter().filter(|container| container.kind() == Kind::Postgres)
    }

    /// Without a name, it is the server's default.
    pub(super) fn database(&self, host: &str, port: Option<u16>, name: Option<&str>) -> Database {
        let name = name.filter(|name| !name.is_empty());
        let servers = Vec::from_iter(self.postgres_servers());
        let only = |found: Vec<_>| if let [server] = found[..] { Some(server) } else { None };
        let server = match self.target(host, port.or(Some(5432))) {
            Some(Target::Server(server)) if server.kind() == Kind::Postgres => Some(server),
            _ => only(
                servers.iter().copied().filter(|server| name == Some(&default_database(server))).collect(),
            )
            .or_else(|| only(servers.clone())),
        };
        Database {
            server: server.map_or_else(|| host.to_owned(), |server| server.name.clone()),
            name: name
                .map(str::to_owned)
                .or(server.map(default_database))
                .unwrap_or_else(|| "postgres".into()),
        }
    }
}

pub(super) fn default_database(server: &Container) -> String {
    let variables = server.variables();
    let name = ["POSTGRES_DB", "POSTGRESQL_DATABASE", "POSTGRES_USER"]
        .iter()
        .find_map(|name| variables.get(*name).filter(|value| !value.is_empty()));
    name.cloned().unwrap_or_else(|| "postgres".into())
}

/// Whether an address is that of SQS itself, or has the default port of LocalStack or ElasticMQ.
fn is_sqs(host: &str, port: Option<u16>) -> bool {
    matches!(port, Some(4566 | 9324)) || pattern!(r"^sqs\.[\w-]+\.amazonaws\.com$").is_match(host)
}

struct Rewriter<'a> {
    network: &'a Network<'a>,
    own: Option<usize>,
    settings: &'a Env,
    names: &'a Names<'a>,
    wiring: Wiring,
}

impl Rewriter<'_> {
    /// Notes that the program uses a database, and returns what names it in a setting.
    fn using(&mut self, database: Database) -> String {
        if !self.wiring.databases.contains(&database) {
            self.wiring.databases.push(database.clone());
        }
        if self.wiring.databases[0] == database {
            "{{database_name}}".into()
        } else {
            (self.names.database)(&database)
        }
    }

    fn url(&mut self, name: &str, value: &str) -> Option<String> {
        let url = pattern!(r"^([\w+:.-]+)://(\S*@)?([^/:?,]*)(?::([^/?,]*))?(?:,[^/?]*)?(/[^?]*)?(\?.*)?$")
            .captures(value)?;
        let part = |number| url.get(number).map_or("", |part| part.as_str());
        let (scheme, host, port, path, query) = (part(1), part(3), part(4).parse().ok(), part(5), part(6));
        let target = self.network.target(host, port);
        let kind = if let Some(Target::Server(server)) = target { Some(server.kind()) } else { None };
        Some(match (scheme, kind) {
            _ if scheme.contains("postgres") => {
                let database = self.using(self.network.database(host, port, path.strip_prefix('/')));
                self.login_beside(name);
                let is_kept = |option: &&str| {
                    !option.is_empty() && !pattern!(r"^(ssl\w*|user|password)=").is_match(option)
                };
                let options = Vec::from_iter(query.trim_start_matches('?').split('&').filter(is_kept));
                let login = if scheme.starts_with("jdbc") && part(2).is_empty() { "" } else { LOGIN };
                let query =
                    if options.is_empty() { String::new() } else { format!("?{}", options.join("&")) };
                match scheme {
                    "postgres" | "postgresql" if database == "{{database_name}}" => {
                        format!("{{{{database_url}}}}{query}")
                    }
                    _ => format!("{scheme}://{login}{SERVER}/{database}{query}"),
                }
            }
            ("redis" | "rediss" | "valkey", _) => format!("{{{{redis_url}}}}{path}"),
            ("amqp" | "amqps" | "pyamqp", _) => "{{amqp_url}}".into(),
            ("kafka" | "PLAINTEXT", _) => format!("{scheme}://{{{{kafka_brokers}}}}"),
            _ if !scheme.starts_with("http") => return None,
            _ if kind == Some(Kind::Registry) || pattern!(r"(?i)SCHEMA_?REGISTRY").is_match(name) => {
                "{{schema_registry}}".into()
            }
            _ if kind == Some(Kind::Sqs) || is_sqs(host, port) => format!("{{{{sqs_url}}}}{path}"),
            (_, Some(Kind::Other)) => format!("{{{{outside}}}}{path}{query}"),
            // A page's address in a list of origins is no call.
            _ if pattern!(r"(?i)CORS|ORIGIN").is_match(name) => return None,
            _ => {
                let Target::Program(index) = target? else { return None };
                self.wiring.calls.insert(index);
                format!("{}{path}{query}", (self.names.program)(index))
            }
        })
    }

    /// A connection string of libpq, or of Npgsql.
    fn keywords(&mut self, value: &str) -> Option<String> {
        let pair = pattern!(r"(?i)\b(host|port|dbname|database|user|username|password|sslmode)=([^\s;]*)");
        let find = |keys: &[&str]| {
            let parts = pair.captures_iter(value).find(|parts| keys.contains(&&*parts[1].to_lowercase()))?;
            Some(parts.get(2)?.as_str())
        };
        let port = find(&["port"]);
        let database = self.network.database(
            find(&["host"])?,
            port.and_then(|port| port.parse().ok()),
            Some(find(&["dbname", "database"])?),
        );
        let database = self.using(database);
        let new = pair.replace_all(value, |parts: &regex::Captures<'_>| match &*parts[1].to_lowercase() {
            "dbname" | "database" => format!("{}={database}", &parts[1]),
            "sslmode" => format!("{}=disable", &parts[1]),
            key => format!("{}={{{{database_{}}}}}", &parts[1], key.trim_end_matches("name")),
        });
        let separator = if value.contains(';') { ';' } else { ' ' };
        Some(if port.is_some() {
            new.into_owned()
        } else {
            format!("port={{{{database_port}}}}{separator}{new}")
        })
    }

    /// A value such as `db` or `kafka:9092,kafka2:9092`.
    fn host(&mut self, name: &str, value: &str) -> Option<String> {
        let parts = pattern!(r#"^(\[?"?)([A-Za-z0-9][\w.-]*)(?::(\d+))?(?:"?, ?"?[\w.:-]+)*("?\]?)$"#)
            .captures(value)?;
        let ending =
            pattern!(r"(?i)(HOSTS?|HOSTNAME|SERVERS?|ADDRS?|ADDRESS(ES)?|BROKERS?|URL|ENDPOINT)$").find(name);
        let (host, own_port) = (&parts[2], parts.get(3).map(|port| port.as_str()));
        let prefix = ending.map(|ending| &name[..ending.start()]).or(own_port.map(|_| name))?;
        let port_name = self.sibling(prefix, &["PORT"]).unwrap_or_else(|| format!("{prefix}PORT"));
        let port =
            own_port.or(self.settings.get(&port_name).map(String::as_str)).and_then(|port| port.parse().ok());
        let kind = match self.network.target(host, port) {
            Some(Target::Server(server)) if server.kind() != Kind::Other => server.kind(),
            Some(Target::Program(_)) if name.to_uppercase().contains("GRPC") => return None,
            // Its own address to listen on would look the same.
            Some(Target::Program(index)) if Some(index) == self.own => return None,
            Some(Target::Program(index)) => {
                self.wiring.calls.insert(index);
                let port = (self.names.program)(index).replace("{{service:", "{{service_port:");
                if !port.starts_with("{{service_port:") {
                    return None;
                } else if own_port.is_some() {
                    return Some(format!("127.0.0.1:{port}"));
                }
                self.wiring.env.extend((!prefix.is_empty()).then_some((port_name, port)));
                return Some("127.0.0.1".into());
            }
            _ => self.kind_by_name(name, port)?,
        };
        let server = match kind {
            Kind::Postgres => "database",
            Kind::Redis => "redis",
            Kind::Rabbit => "amqp",
            Kind::Kafka => "kafka",
            _ => return None,
        };
        if kind == Kind::Postgres {
            self.database_beside(prefix, host, port);
        }
        if kind == Kind::Redis {
            self.set_sibling(prefix, &["PASSWORD", "PASS"], "");
        }
        let address = match own_port {
            Some(_) if kind == Kind::Kafka => "{{kafka_brokers}}".into(),
            Some(_) => format!("{{{{{server}_host}}}}:{{{{{server}_port}}}}"),
            None => {
                // A bare `PORT` is the program's own.
                if !prefix.is_empty() {
                    self.wiring.env.insert(port_name, format!("{{{{{server}_port}}}}"));
                }
                format!("{{{{{server}_host}}}}")
            }
        };
        Some(format!("{}{address}{}", &parts[1], &parts[4]))
    }

    /// For a host that the compose file does not have, or a proxy such as PgBouncer.
    fn kind_by_name(&self, name: &str, port: Option<u16>) -> Option<Kind> {
        let has_postgres = self.network.postgres_servers().next().is_some();
        let is_database =
            pattern!(r"(?i)POSTGRES|^PG|(^|_)(DB|DATABASE)_").is_match(name) && !name.contains("MONGO");
        match port {
            Some(5432) => Some(Kind::Postgres),
            Some(3306 | 27017) => None,
            _ if is_database && has_postgres => Some(Kind::Postgres),
            _ if pattern!(r"(?i)KAFKA\w*(BROKER|SERVER|HOST|ADDR)|BOOTSTRAP_?SERVERS").is_match(name) => {
                Some(Kind::Kafka)
            }
            _ if pattern!(r"(?i)RABBIT|AMQP").is_match(name) => Some(Kind::Rabbit),
            _ => pattern!(r"(?i)REDIS|VALKEY").is_match(name).then_some(Kind::Redis),
        }
    }

    fn database_beside(&mut self, prefix: &str, host: &str, port: Option<u16>) {
        let endings = ["NAME", "DB", "DATABASE", "DBNAME", "DB_NAME"];
        let general =
            || ["DB_", "DATABASE_", "POSTGRES_"].iter().find_map(|prefix| self.sibling(prefix, &endings));
        let variable = self.sibling(prefix, &endings).filter(|name| name != "NAME").or_else(general);
        let name = variable.as_ref().map(|variable| self.settings[variable].as_str());
        let database = self.using(self.network.database(host, port, name));
        self.wiring.env.extend(variable.map(|variable| (variable, database)));
        self.set_sibling(prefix, &["SSLMODE", "SSL_MODE"], "disable");
        for prefix in [prefix, "DB_", "DATABASE_", "POSTGRES_"] {
            self.set_login(prefix);
        }
    }

    fn login_beside(&mut self, name: &str) {
        if let Some(ending) = pattern!(r"(?i)(JDBC_)?(URL|URI|DSN)$").find(name) {
            self.set_login(&name[..ending.start()]);
        }
    }

    fn set_login(&mut self, prefix: &str) {
        self.set_sibling(prefix, &["USER", "USERNAME"], "{{database_user}}");
        self.set_sibling(prefix, &["PASSWORD", "PASS"], "{{database_password}}");
    }

    fn set_sibling(&mut self, prefix: &str, endings: &[&str], value: &str) {
        self.wiring.env.extend(self.sibling(prefix, endings).map(|name| (name, value.to_owned())));
    }

    /// The name of a setting that starts as another does.
    fn sibling(&self, prefix: &str, endings: &[&str]) -> Option<String> {
        let is_it = |name: &&String| {
            name.strip_prefix(prefix).is_some_and(|rest| endings.contains(&&*rest.to_uppercase()))
        };
        self.settings.keys().find(is_it).cloned()
    }
}
