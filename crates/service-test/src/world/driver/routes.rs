//! Routes each PostgreSQL connection to one of the scratch databases.
//!
//! Each database has its own proxy, whose index goes into a statement's shape (its identifying hash), because
//! two services may poll their own `outbox` with the same SQL.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use sql_check::external::{Connector, ExternalDatabase};
use text::clip;
use typed_index_collections::TiVec;

use crate::file::Launch;
use crate::step::ids::{DatabaseId, ProcessId};
use crate::transport::postgres::{Proxy, Route};
use crate::transport::redis::Role;

/// The database names that migration tools connect to in order to run CREATE DATABASE.
const MAINTENANCE_DATABASES: [&str; 3] = ["", "postgres", "template1"];
const DECLARE_ADVICE: &str = "Give each its own: add a [[database]] with its name and its command or sql_file, and write \
                       database = \"NAME\" in each [[service]] and [[worker]].";

/// The two logins to a scratch database: the service's, and a more privileged one for the setup command.
struct Connectors {
    service: Connector,
    setup: Connector,
    database: String,
}

/// A database name that a process requested at login, and that the test file does not declare.
struct RequestedName {
    /// The requested database name. `None` if it is the scratch database's own name.
    name: Option<String>,
    process: ProcessId,
    /// Whether the test file has this name beside a `{{database_…}}` placeholder, in a command or in `env`.
    is_in_file: bool,
}

pub(super) struct Routes {
    /// The proxy of each scratch database, in the order of the test file.
    pub proxies: TiVec<DatabaseId, Rc<Proxy>>,
    /// The names of the test file's `[[database]]` entries. Empty if it declares none.
    names: TiVec<DatabaseId, String>,
    connectors: RefCell<BTreeMap<DatabaseId, Connectors>>,
    /// The command and environment with which each process was last started.
    launches: RefCell<BTreeMap<ProcessId, Launch>>,
    /// The first database name seen at login, by (scratch database, whether the name is our own).
    asked: RefCell<BTreeMap<(DatabaseId, bool), RequestedName>>,
    /// The databases to which a setup's command has connected.
    pub used_by_setup: RefCell<Vec<DatabaseId>>,
}

impl Routes {
    pub(super) fn new(names: TiVec<DatabaseId, String>) -> Self {
        let first = Proxy::new();
        Self {
            proxies: DatabaseId::up_to(names.len().max(1))
                .map(|database| Rc::new(first.beside(database)))
                .collect(),
            names,
            connectors: RefCell::default(),
            launches: RefCell::default(),
            asked: RefCell::default(),
            used_by_setup: RefCell::default(),
        }
    }

    /// Sends new connections for the database `index` to this scratch database.
    pub(crate) fn lead_to(&self, index: DatabaseId, database: &ExternalDatabase) {
        let (service, setup) = (database.connector(), database.setup_connector());
        self.connectors
            .borrow_mut()
            .insert(index, Connectors { service, setup, database: database.name().into() });
    }

    pub(super) fn connector(&self, database: DatabaseId, role: Role) -> Connector {
        let own = &self.connectors.borrow()[&database];
        if role == Role::Setup { own.setup.clone() } else { own.service.clone() }
    }

    /// Records how a process is launched, and returns the name of its scratch database.
    pub(crate) fn note_start(&self, process: ProcessId, launch: &Launch) -> String {
        self.launches.borrow_mut().insert(process, launch.clone());
        self.connectors.borrow()[&launch.database.unwrap_or(DatabaseId::FIRST)].database.clone()
    }

    /// Picks the scratch database for a login to `name`. Also returns an error text if the test must abort.
    pub(super) fn route(&self, process: ProcessId, role: Role, name: &str) -> (Route, Option<String>) {
        let launches = self.launches.borrow();
        let launch = launches.get(&process);
        let given = self.connectors.borrow().iter().find(|(_, own)| own.database == name).map(|(id, _)| *id);
        let named = given.or_else(|| self.names.position(|declared| declared == name));
        let own = launch.and_then(|launch| launch.database);
        let database = named.or(own).unwrap_or_default();
        if role == Role::Setup && !self.used_by_setup.borrow().contains(&database) {
            self.used_by_setup.borrow_mut().push(database);
        }
        let is_checked = role != Role::Setup && !MAINTENANCE_DATABASES.contains(&name);
        let obstacle = match (named, own) {
            _ if !is_checked => None,
            (Some(_), _) if !self.names.is_empty() => None,
            (None, None) if self.names.len() > 1 => Some(format!(
                "connects to the database {:?}, which the file does not declare. Add a [[database]] with that name, or \
                 choose one of {} with the key database.",
                clip(name),
                self.names.join(", ")
            )),
            _ => {
                let is_in_file = launch.is_some_and(|launch| contains(launch, name));
                let asked =
                    RequestedName { name: given.is_none().then(|| name.to_owned()), process, is_in_file };
                self.note_name(database, asked, own.is_some())
            }
        };
        let (connector, proxy) = (self.connector(database, role), Rc::clone(&self.proxies[database]));
        (Route { connector, proxy, is_declared: !self.names.is_empty() && named.or(own).is_some() }, obstacle)
    }

    /// Records the database name of a login. Returns an error text if it conflicts with an earlier name, as
    /// when `orders` and `billing` would both end up in the same scratch database.
    fn note_name(&self, database: DatabaseId, asked: RequestedName, is_assigned: bool) -> Option<String> {
        let mut known = self.asked.borrow_mut();
        let is_other = |earlier: &&RequestedName| match (&earlier.name, &asked.name) {
            (Some(one), Some(other)) => one != other && (!is_assigned || earlier.process == asked.process),
            (None, None) => false,
            (Some(_), None) => earlier.is_in_file,
            (None, Some(_)) => asked.is_in_file,
        };
        let earlier =
            [true, false].into_iter().filter_map(|is_ours| known.get(&(database, is_ours))).find(is_other);
        let title = |asked: &RequestedName| match &asked.name {
            Some(name) => format!("the database {:?}", clip(name)),
            None => "the database of DATABASE_URL".to_owned(),
        };
        let obstacle = earlier.map(|earlier| {
            format!(
                "connects to {}, but the test also uses {}, and both would be one. {DECLARE_ADVICE} If they are one, give them \
                 the same name.",
                title(&asked),
                title(earlier)
            )
        });
        known.entry((database, asked.name.is_none())).or_insert(asked);
        obstacle
    }
}

fn contains(launch: &Launch, name: &str) -> bool {
    let mut texts = launch.env.iter().map(|(_, value)| value).chain([&launch.command.text]);
    texts.any(|text| {
        text.split(['/', '=', '?', ' ', ';', '"', '\'']).skip(1).any(|part| part == name)
            && text.contains("{{database_")
    })
}
