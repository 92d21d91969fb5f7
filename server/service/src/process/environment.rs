//! Finds the user's other PostgreSQL databases, leads their variables to the scratch database, and recognises a connection
//! to one of their servers.

mod address;
pub mod dotenv;
mod others;
mod server;
mod split;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use script::text::{clip, one_line};

use self::dotenv::{Origin, Setting};
pub use self::others::OtherServers;
pub use self::server::Server;
use self::split::Field;
use crate::file::template;
use crate::process::Peer;

/// A server of which a test has its own.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ServerKind {
    Postgres,
    Redis,
    Amqp,
    Kafka,
    Sqs,
}

impl ServerKind {
    pub const ALL: [Self; 5] = [Self::Postgres, Self::Redis, Self::Amqp, Self::Kafka, Self::Sqs];

    pub fn name(self) -> &'static str {
        match self {
            Self::Postgres => "PostgreSQL",
            Self::Redis => "Redis",
            Self::Amqp => "RabbitMQ",
            Self::Kafka => "Kafka",
            Self::Sqs => "SQS",
        }
    }

    /// The name of the placeholder for its whole address.
    pub fn placeholder(self) -> &'static str {
        match self {
            Self::Postgres => "database_url",
            Self::Redis => "redis_url",
            Self::Amqp => "amqp_url",
            Self::Kafka => "kafka_brokers",
            Self::Sqs => "sqs_url",
        }
    }
}

/// Where a process reaches the scratch database.
#[derive(Debug, Clone)]
pub struct Scratch {
    pub host: String,
    pub port: u16,
    pub name: String,
    pub user: String,
    pub password: String,
    /// The names of databases that a setting keeps, so that its connections show which one it means.
    pub kept_names: Vec<String>,
}

impl Scratch {
    /// What a setting calls the database in place of `own`.
    fn name_for<'a>(&'a self, own: &'a str) -> &'a str {
        if self.kept_names.iter().any(|kept| kept == own) { own } else { &self.name }
    }
}

#[derive(Default)]
pub struct OtherDatabases {
    /// Those of the test file first, then the environment's, then those of the nearest files.
    found: Vec<Found>,
    /// Missing parts of split settings. Their defaults in the user's code would lead elsewhere.
    implied: Vec<(String, Field)>,
    /// Each with what a message calls it.
    servers: Vec<(Server, String)>,
    /// For each database that a split setting names: the first such variable.
    variable_of_database: BTreeMap<String, String>,
}

/// A variable that leads to another database.
struct Found {
    setting: Setting,
    form: Form,
}

enum Form {
    /// It contains a URL or a connection string.
    Address,
    Split(Field),
}

impl OtherDatabases {
    /// Looks in `own_env` (the `env` of the test file, with its placeholders), in our environment, and in the `.env*` files
    /// that commands in these folders may load.
    pub fn find(folders: &[&Path], own_env: &[(String, String)]) -> Self {
        Self::among(&dotenv::settings(folders, own_env, dotenv::inherited()))
    }

    fn among(settings: &[Setting]) -> Self {
        let mut others = Self::default();
        // They configure us, and no service reads them.
        let settings =
            Vec::from_iter(settings.iter().filter(|setting| !setting.name.starts_with("INTERLEAVE_")));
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
            // A variable that stands in several files still has only one value.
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

    /// The split settings whose different databases all become the scratch database, if there are several. They may
    /// share a login, so a connection does not show which was meant.
    pub fn merged_variables(&self) -> Option<String> {
        let variables = Vec::from_iter(self.variable_of_database.values().map(String::as_str));
        (variables.len() > 1).then(|| variables.join(" and "))
    }

    /// The names of the databases in the settings, if there are several.
    pub fn different_names(&self) -> Vec<String> {
        let name = |Found { setting, form }: &Found| match form {
            Form::Address => address::database(&setting.value),
            Form::Split(field) => (*field == Field::Name).then(|| setting.value.clone()),
        };
        let is_plain = |name: &String| template::is_name(name);
        let names = BTreeSet::from_iter(self.found.iter().filter_map(name).filter(is_plain));
        if names.len() > 1 { names.into_iter().collect() } else { Vec::new() }
    }

    /// Has [`Self::server_of`] know one more server.
    pub fn add_server(&mut self, url: &str, label: &str) {
        let servers = address::servers(url).unwrap_or_default();
        self.servers.extend(servers.into_iter().map(|server| (server, label.to_owned())));
    }

    /// The variables, pointed at the scratch database. They go on top of the file's `env`, whose other values stay.
    /// `env` is that of one command, and so only a part of what [`Self::find`] got.
    pub fn redirect_for(&self, scratch: &Scratch, env: &[(String, String)]) -> Vec<(String, String)> {
        let own = |name: &str| env.iter().find(|(own, _)| own == name).map(|(_, value)| value);
        let mut variables = BTreeMap::new();
        for Found { setting, form } in &self.found {
            let is_in_effect = match own(&setting.name) {
                Some(value) => setting.origin == Origin::TestFile && *value == setting.written,
                None => setting.origin != Origin::TestFile,
            };
            if is_in_effect {
                // These two are how a process gets its own database.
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

    /// The scratch database with a password by which the proxy tells this address from that of `DATABASE_URL`.
    fn marked(&self, scratch: &Scratch, setting: &Setting) -> Scratch {
        let mut equal = self.found.iter().filter(|found| found.setting.value == setting.value);
        if equal.any(|found| found.setting.name == "DATABASE_URL") {
            return scratch.clone();
        }
        let number = self.found.iter().position(|found| found.setting.value == setting.value).unwrap_or(0);
        Scratch { password: format!("{}{number}", scratch.password), ..scratch.clone() }
    }

    /// The sentence that tells the user which variables were redirected. It contains no value.
    pub fn notice(&self) -> Option<String> {
        redirect_notice("the scratch database", self.found.iter().map(|found| &found.setting))
    }

    /// Names the variable, as in "DIRECT_URL in .env", or gives the label, if the peer is one of the servers.
    ///
    /// The first time that a peer has the port of a server with a host name, this waits for that name to be resolved.
    pub fn server_of(&self, peer: &Peer) -> Option<String> {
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
    let lists =
        Vec::from_iter(by_origin.iter().map(|(origin, names)| format!("{} in {origin}", names.join(", "))));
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
