//! Finds the environment variables that name the user's real PostgreSQL databases, points them at the scratch
//! database, and recognises connections to the real servers.

mod address;
pub(crate) mod dotenv;
mod others;
mod server;
mod split;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use text::{clip, one_line};

use self::dotenv::{Origin, Setting};
pub(crate) use self::others::OtherServers;
pub(crate) use self::server::Server;
use self::split::Field;
use crate::file::template;
use crate::process::Peer;

/// A kind of server that a test replaces with its own instance or simulation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ServerKind {
    Postgres,
    Redis,
    Amqp,
    Kafka,
    Sqs,
}

impl ServerKind {
    pub(crate) const ALL: [Self; 5] = [Self::Postgres, Self::Redis, Self::Amqp, Self::Kafka, Self::Sqs];

    pub(crate) fn name(self) -> &'static str {
        match self {
            Self::Postgres => "PostgreSQL",
            Self::Redis => "Redis",
            Self::Amqp => "RabbitMQ",
            Self::Kafka => "Kafka",
            Self::Sqs => "SQS",
        }
    }

    /// The name of the test file's placeholder for this server's full address.
    pub(crate) fn placeholder(self) -> &'static str {
        match self {
            Self::Postgres => "database_url",
            Self::Redis => "redis_url",
            Self::Amqp => "amqp_url",
            Self::Kafka => "kafka_brokers",
            Self::Sqs => "sqs_url",
        }
    }
}

/// The address and credentials with which a process reaches the scratch database through the proxy.
#[derive(Debug, Clone)]
pub(crate) struct Scratch {
    pub host: String,
    pub port: u16,
    pub name: String,
    pub user: String,
    pub password: String,
    /// Database names that rewritten variables keep, so that the proxy can tell the databases apart.
    pub kept_names: Vec<String>,
}

impl Scratch {
    /// The database name to put in a redirected variable: `own` if in `kept_names`, or else the scratch name.
    fn name_for<'a>(&'a self, own: &'a str) -> &'a str {
        if self.kept_names.iter().any(|kept| kept == own) { own } else { &self.name }
    }
}

#[derive(Default)]
pub(crate) struct OtherDatabases {
    /// The variables that name a real database, by precedence: test file, environment, nearest `.env` file.
    found: Vec<Found>,
    /// Unset variables to supply, such as `DB_PORT` beside `DB_HOST`, whose defaults would bypass the proxy.
    implied: Vec<(String, Field)>,
    /// The user's real PostgreSQL servers, each with a label for messages, such as "DB_URL in .env".
    servers: Vec<(Server, String)>,
    /// Maps each database name in a variable like `DB_NAME` to the first variable that has it.
    variable_of_database: BTreeMap<String, String>,
}

/// An environment variable that points at one of the user's real databases.
struct Found {
    setting: Setting,
    form: Form,
}

enum Form {
    /// The variable contains a whole URL or connection string.
    Address,
    Split(Field),
}

impl OtherDatabases {
    /// Finds the variables that name PostgreSQL databases in `own_env` (the test file's unexpanded `env`), in
    /// our environment, and in the `.env*` files that commands in `folders` may load.
    pub(crate) fn find(folders: &[&Path], own_env: &[(String, String)]) -> Self {
        Self::among(&dotenv::settings(folders, own_env, dotenv::inherited()))
    }

    fn among(settings: &[Setting]) -> Self {
        let mut others = Self::default();
        // Skip the `INTERLEAVE_` variables, which configure this tool and not the service.
        let settings: Vec<_> =
            settings.iter().filter(|setting| !setting.name.starts_with("INTERLEAVE_")).collect();
        for setting in settings.iter().filter(|setting| !names_scratch(setting)) {
            if let Some(servers) = address::servers(&setting.value) {
                others.servers.extend(servers.into_iter().map(|server| (server, setting.label())));
                others.found.push(Found { setting: (*setting).clone(), form: Form::Address });
            }
        }
        for group in split::groups(&settings) {
            others.servers.extend(group.servers());
            if !group.is_postgres {
                continue;
            }
            others.implied.extend(group.missing());
            // Use only the first definition: a variable set in several files still names one database.
            if let Some((name, _)) = group.members.iter().find(|(_, field)| *field == Field::Name)
                && !settings.iter().any(|other| other.name == name.name && is_scratch_name(other))
            {
                others.variable_of_database.entry(name.value.clone()).or_insert_with(|| name.name.clone());
            }
            let members = group.members.into_iter();
            others.found.extend(
                members.map(|(setting, field)| Found { setting: setting.clone(), form: Form::Split(field) }),
            );
        }
        others
    }

    /// Lists the variables like `DB_NAME` if they name different databases that all become the scratch
    /// database. They may share a login, so a connection does not show which was meant.
    pub(crate) fn merged_variables(&self) -> Option<String> {
        let variables: Vec<_> = self.variable_of_database.values().map(String::as_str).collect();
        (variables.len() > 1).then(|| variables.join(" and "))
    }

    /// The distinct database names in the user's variables. Empty unless there are at least two.
    pub(crate) fn different_names(&self) -> Vec<String> {
        let name = |Found { setting, form }: &Found| match form {
            Form::Address => address::database(&setting.value),
            Form::Split(field) => (*field == Field::Name).then(|| setting.value.clone()),
        };
        let is_plain = |name: &String| template::is_name(name);
        let names: BTreeSet<_> = self.found.iter().filter_map(name).filter(is_plain).collect();
        if names.len() > 1 { names.into_iter().collect() } else { Vec::new() }
    }

    /// Registers the server of `url` as one of the user's, so that [`Self::server_of`] reports it as `label`.
    pub(crate) fn add_server(&mut self, url: &str, label: &str) {
        let servers = address::servers(url).unwrap_or_default();
        self.servers.extend(servers.into_iter().map(|server| (server, label.to_owned())));
    }

    /// The overrides that point one command's database variables at the scratch database. `env` is that
    /// command's `env` in the test file; apply the result on top of it.
    pub(crate) fn redirect_for(&self, scratch: &Scratch, env: &[(String, String)]) -> Vec<(String, String)> {
        let own = |name: &str| env.iter().find(|(own, _)| own == name).map(|(_, value)| value);
        let mut variables = BTreeMap::new();
        for Found { setting, form } in &self.found {
            if setting.applies(env) {
                // These two variables name the process's own database, so they get the scratch name.
                let is_given = ["DATABASE_URL", "PGDATABASE"].contains(&setting.name.as_str());
                let plain = Scratch { kept_names: Vec::new(), ..scratch.clone() };
                let scratch = if is_given && setting.origin != Origin::TestFile { &plain } else { scratch };
                variables.entry(setting.name.clone()).or_insert_with(|| match form {
                    Form::Address => address::redirect(&setting.value, &self.marked(scratch, setting)),
                    Form::Split(field) => field.redirect(&setting.value, scratch),
                });
            }
        }
        for (name, field) in self.implied.iter().filter(|(name, _)| own(name).is_none()) {
            variables.entry(name.clone()).or_insert_with(|| field.redirect("", scratch));
        }
        variables.into_iter().collect()
    }

    /// Appends a number to the password, so that the proxy can tell which variable a client connected with.
    fn marked(&self, scratch: &Scratch, setting: &Setting) -> Scratch {
        let mut equal = self.found.iter().filter(|found| found.setting.value == setting.value);
        if equal.any(|found| found.setting.name == "DATABASE_URL") {
            return scratch.clone();
        }
        let number = self.found.iter().position(|found| found.setting.value == setting.value).unwrap_or(0);
        Scratch { password: format!("{}{number}", scratch.password), ..scratch.clone() }
    }

    /// A message that names the redirected variables. Omits their values, which may be secret.
    pub(crate) fn notice(&self) -> Option<String> {
        redirect_notice("the scratch database", self.found.iter().map(|found| &found.setting))
    }

    /// The label of the user's database server at `peer`, such as "DIRECT_URL in .env", if it is one.
    ///
    /// Blocks on a DNS lookup the first time that a peer's port matches a server with a host name.
    pub(crate) fn server_of(&self, peer: &Peer) -> Option<String> {
        self.servers.iter().find(|(server, _)| server.is(peer)).map(|(_, label)| label.clone())
    }
}

fn redirect_notice<'a>(target: &str, settings: impl Iterator<Item = &'a Setting>) -> Option<String> {
    let mut by_origin = BTreeMap::<&Origin, Vec<String>>::new();
    for setting in settings {
        let names = by_origin.entry(&setting.origin).or_default();
        let name = clip(&one_line(&setting.name));
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let lists: Vec<_> =
        by_origin.iter().map(|(origin, names)| format!("{} in {origin}", names.join(", "))).collect();
    let start = format!("For this test, these settings lead to {target} instead of their own");
    (!lists.is_empty()).then(|| format!("{start}: {}.", lists.join("; ")))
}

/// Whether the test file itself points the variable at the scratch database.
fn names_scratch(setting: &Setting) -> bool {
    let is_of_proxy = |name: &String| ["database_url", "database_port"].contains(&name.as_str());
    template::names(&setting.value).iter().any(is_of_proxy)
}

fn is_scratch_name(setting: &Setting) -> bool {
    template::names(&setting.value).iter().any(|name| name == "database_name")
}

#[cfg(test)]
mod tests;
