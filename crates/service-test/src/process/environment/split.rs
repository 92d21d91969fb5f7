//! Recognises a database's address that is split over variables, such as `DB_HOST` and `DB_PORT`.

use std::collections::BTreeMap;

use super::dotenv::{Origin, Setting};
use super::server::{Server, split_port};
use super::{Scratch, address, names_scratch};
use crate::file::template;

const POSTGRES_WORDS: [&str; 5] = ["POSTGRES", "POSTGRESQL", "PG", "PGSQL", "POSTGIS"];
const DATABASE_WORDS: [&str; 5] = ["DB", "DATABASE", "DATASOURCE", "SQL", "TYPEORM"];
/// The suffixes of variables that name a database driver, as in `DB_CONNECTION`.
const DRIVER_WORDS: [&str; 8] =
    ["CONNECTION", "DRIVER", "DIALECT", "ENGINE", "TYPE", "CLIENT", "ADAPTER", "VENDOR"];
const OTHER_DRIVERS: [&str; 7] = ["mysql", "maria", "sqlite", "mssql", "sqlsrv", "oracle", "mongo"];
/// The default ports of PostgreSQL and PgBouncer.
const PORTS: [&str; 2] = ["5432", "6432"];
/// Ports typical of a second PostgreSQL or of Supabase. Only evidence in a database variable like `DB_PORT`.
const LIKELY_PORTS: [&str; 5] = ["5433", "5434", "6543", "15432", "54322"];
/// The prefix of libpq's variables, which has no `_`.
const LIBPQ: &str = "PG";
/// The most values considered for one field, such as the host, when several sources define it.
const ALTERNATIVES_MAX: usize = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Field {
    Host,
    Port,
    Name,
    User,
    Password,
    SslMode,
    Ssl,
}

impl Field {
    fn of(word: &str) -> Option<Self> {
        Some(match word {
            "HOST" | "HOSTNAME" | "HOSTADDR" | "SERVER" => Self::Host,
            "PORT" => Self::Port,
            "NAME" | "DB" | "DATABASE" | "DBNAME" => Self::Name,
            "USER" | "USERNAME" => Self::User,
            "PASSWORD" | "PASS" | "PASSWD" | "PWD" => Self::Password,
            "SSLMODE" => Self::SslMode,
            "SSL" => Self::Ssl,
            _ => return None,
        })
    }

    pub(crate) fn redirect(self, value: &str, scratch: &Scratch) -> String {
        match self {
            Self::Host if split_port(value).1.is_some() => format!("{}:{}", scratch.host, scratch.port),
            Self::Host => scratch.host.clone(),
            Self::Port => scratch.port.to_string(),
            Self::Name => scratch.name_for(value).to_owned(),
            Self::User => scratch.user.clone(),
            Self::Password => scratch.password.clone(),
            Self::SslMode => "disable".into(),
            Self::Ssl if value.eq_ignore_ascii_case("true") => "false".into(),
            Self::Ssl if value == "1" => "0".into(),
            Self::Ssl if value == "require" => "disable".into(),
            Self::Ssl => value.into(),
        }
    }
}

/// The variables that share a prefix and together configure one database, such as `DB_HOST` and `DB_PORT`.
pub(super) struct Group<'a> {
    /// The common prefix of the variables' names, such as `DB_` or `PG`.
    prefix: String,
    /// Each variable and the field it sets, except those that the test file points at the scratch database.
    pub members: Vec<(&'a Setting, Field)>,
    /// Whether the variables clearly configure PostgreSQL. If not, they are not rewritten, only guarded.
    pub is_postgres: bool,
}

/// Groups variables by prefix, and returns the groups that may configure a PostgreSQL connection.
pub(super) fn groups<'a>(settings: &[&'a Setting]) -> Vec<Group<'a>> {
    let mut by_prefix = BTreeMap::<String, Vec<(&Setting, String)>>::new();
    for setting in settings {
        let name = setting.name.to_uppercase().replace("SSL_MODE", "SSLMODE");
        let libpq_end = name.starts_with(LIBPQ).then_some(LIBPQ.len());
        if let Some(end) = name.rfind('_').map(|at| at + 1).or(libpq_end) {
            by_prefix.entry(name[..end].to_owned()).or_default().push((setting, name[end..].to_owned()));
        }
    }
    by_prefix.into_iter().filter_map(|(prefix, settings)| Group::new(prefix, &settings)).collect()
}

impl<'a> Group<'a> {
    /// Builds a group from variables and their suffixes, like `HOST`. `None` if it cannot be PostgreSQL.
    fn new(prefix: String, settings: &[(&'a Setting, String)]) -> Option<Self> {
        let is_set_by_file = settings.iter().any(|(setting, _)| names_scratch(setting));
        let is_ours = |setting: &Setting| {
            setting.origin == Origin::TestFile
                && (is_set_by_file || !template::names(&setting.value).is_empty())
        };
        let members = settings.iter().filter_map(|(setting, word)| Some((*setting, Field::of(word)?)));
        let members =
            members.filter(|(setting, _)| !is_ours(setting) && address::servers(&setting.value).is_none());
        let mut group = Self { prefix, members: members.collect(), is_postgres: false };

        let words: Vec<_> = group.prefix.split('_').filter(|word| !word.is_empty()).collect();
        let ends_with = |known: &[&str]| words.last().is_some_and(|word| known.contains(word));
        let is_database =
            ends_with(&DATABASE_WORDS) || words.iter().any(|word| ["DB", "DATABASE"].contains(word));
        let has_host = group.values(Field::Host).next().is_some();
        let drivers = settings.iter().filter(|(_, word)| DRIVER_WORDS.contains(&word.as_str()));
        let drivers: Vec<_> = drivers.map(|(setting, _)| setting.value.to_lowercase()).collect();

        let by_name = ends_with(&POSTGRES_WORDS)
            || words.iter().any(|word| POSTGRES_WORDS.contains(word)) && (is_database || has_host);
        let by_port = group.values(Field::Port).any(|port| PORTS.contains(&port))
            || group.values(Field::Host).any(|host| host.ends_with(":5432"));
        let by_values = drivers.iter().any(|driver| names_postgres(driver))
            || settings.iter().any(|(setting, _)| address::servers(&setting.value).is_some())
            || group.values(Field::Port).any(|port| LIKELY_PORTS.contains(&port))
            || group.values(Field::Host).chain(group.values(Field::User)).any(names_postgres);
        let is_other = drivers.iter().any(|driver| OTHER_DRIVERS.iter().any(|other| driver.contains(other)))
            && !drivers.iter().any(|driver| names_postgres(driver));

        group.is_postgres = by_name || !is_other && (by_port || is_database && by_values);
        let may_be_postgres = is_database && !is_other && group.values(Field::Port).next().is_none();
        (!group.members.is_empty() && (group.is_postgres || may_be_postgres)).then_some(group)
    }

    fn having(&self, field: Field) -> impl Iterator<Item = &'a Setting> {
        self.members
            .iter()
            .filter(move |(_, own)| *own == field)
            .map(|(setting, _)| *setting)
            .take(ALTERNATIVES_MAX)
    }

    fn values(&self, field: Field) -> impl Iterator<Item = &'a str> {
        self.having(field).map(|setting| setting.value.as_str())
    }

    /// Every combination of the group's hosts and ports, with a label, since any file may override another.
    pub(super) fn servers(&self) -> Vec<(Server, String)> {
        let mut hosts: Vec<_> =
            self.having(Field::Host).map(|host| (host.value.as_str(), host.label())).collect();
        if hosts.is_empty() && self.is_postgres {
            hosts.extend(self.members.first().map(|(setting, _)| ("", setting.label())));
        }
        let mut ports: Vec<_> = self.values(Field::Port).collect();
        if ports.is_empty() {
            ports.push("");
        }
        let mut servers = Vec::new();
        for (hosts, label) in hosts {
            for host in hosts.split(',') {
                servers.extend(ports.iter().map(|port| (Server::at(host, port), label.clone())));
            }
        }
        servers
    }

    /// The conventional variables for the fields that the group lacks. Empty if it has no host, port or name.
    pub(super) fn missing(&self) -> Vec<(String, Field)> {
        let name_word = match self.prefix.as_str() {
            LIBPQ => "DATABASE",
            "POSTGRES_" => "DB",
            _ => "NAME",
        };
        let has = |field| self.having(field).next().is_some();
        if !has(Field::Host) && !has(Field::Port) && !has(Field::Name) {
            return Vec::new();
        }
        let words = ["HOST", "PORT", name_word, "USER", "PASSWORD"];
        let fields =
            words.into_iter().filter_map(|word| Some((format!("{}{word}", self.prefix), Field::of(word)?)));
        fields.filter(|(_, field)| !has(*field)).collect()
    }
}

fn names_postgres(value: &str) -> bool {
    let value = value.to_uppercase();
    value.split(|letter: char| !letter.is_ascii_alphabetic()).any(|word| POSTGRES_WORDS.contains(&word))
}
