//! Decides to which scratch database a connection leads.
//!
//! Each database has its own proxy, whose index is part of a statement's shape: two services may poll an `outbox` with the
//! same SQL.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use script::external::{Connector, ExternalDatabase};
use script::text::clip;

use crate::file::Launch;
use crate::transport::postgres::{Proxy, Route};
use crate::transport::redis::Role;

/// Tools connect to these in order to create their own database.
const MAINTENANCE_DATABASES: [&str; 3] = ["", "postgres", "template1"];
const DECLARE: &str = "Give each its own: add a [[database]] with its name and its command or sql_file, and write \
                       database = \"NAME\" in each [[service]] and [[worker]].";

/// The setup's command logs in with more privileges than the service.
struct Connectors {
    service: Connector,
    setup: Connector,
    /// The name of the scratch database.
    database: String,
}

/// A name under which a process has connected, and that the file does not declare.
struct Asked {
    /// None for the name that we gave it.
    name: Option<String>,
    process: usize,
    /// Its command or its variables in the test file contain the name.
    is_in_file: bool,
}

pub struct Routes {
    /// By database, as are the next two.
    pub proxies: Vec<Rc<Proxy>>,
    /// Empty if the file declares none.
    names: Vec<String>,
    connectors: RefCell<BTreeMap<usize, Connectors>>,
    /// By process: how it was started last.
    launches: RefCell<BTreeMap<usize, Launch>>,
    /// By database: the first of our name, and the first of another.
    asked: RefCell<BTreeMap<(usize, bool), Asked>>,
    /// The databases to which a setup's command has connected.
    pub used_by_setup: RefCell<Vec<usize>>,
}

impl Routes {
    pub fn new(names: Vec<String>) -> Self {
        let first = Proxy::new();
        Self {
            proxies: (0..names.len().max(1)).map(|database| Rc::new(first.beside(database))).collect(),
            names,
            connectors: RefCell::default(),
            launches: RefCell::default(),
            asked: RefCell::default(),
            used_by_setup: RefCell::default(),
        }
    }

    pub fn lead_to(&self, index: usize, database: &ExternalDatabase) {
        let (service, setup) = (database.connector(), database.setup_connector());
        self.connectors
            .borrow_mut()
            .insert(index, Connectors { service, setup, database: database.name().into() });
    }

    pub fn connector(&self, database: usize, role: Role) -> Connector {
        let own = &self.connectors.borrow()[&database];
        if role == Role::Setup { own.setup.clone() } else { own.service.clone() }
    }

    /// Returns the name of the process's scratch database.
    pub fn note_start(&self, process: usize, launch: &Launch) -> String {
        self.launches.borrow_mut().insert(process, launch.clone());
        self.connectors.borrow()[&launch.database.unwrap_or(0)].database.clone()
    }

    /// The second value says why the test cannot go on. It follows the name of the process.
    pub fn route(&self, process: usize, role: Role, name: &str) -> (Route, Option<String>) {
        let launches = self.launches.borrow();
        let launch = launches.get(&process);
        let given = self.connectors.borrow().values().position(|own| own.database == name);
        let named = given.or_else(|| self.names.iter().position(|declared| declared == name));
        let own = launch.and_then(|launch| launch.database);
        let database = named.or(own).unwrap_or(0);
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
                let asked = Asked { name: given.is_none().then(|| name.to_owned()), process, is_in_file };
                self.note_name(database, asked, own.is_some())
            }
        };
        let (connector, proxy) = (self.connector(database, role), Rc::clone(&self.proxies[database]));
        (Route { connector, proxy, is_declared: !self.names.is_empty() && named.or(own).is_some() }, obstacle)
    }

    /// Fails if two names mean different databases. A name from a process's own configuration stands for the same database
    /// as ours, and so does any name of a process to which the file gives its database.
    fn note_name(&self, database: usize, asked: Asked, is_assigned: bool) -> Option<String> {
        let mut known = self.asked.borrow_mut();
        let is_other = |earlier: &&Asked| match (&earlier.name, &asked.name) {
            (Some(one), Some(other)) => one != other && (!is_assigned || earlier.process == asked.process),
            (None, None) => false,
            (Some(_), None) => earlier.is_in_file,
            (None, Some(_)) => asked.is_in_file,
        };
        let earlier =
            [true, false].into_iter().filter_map(|is_ours| known.get(&(database, is_ours))).find(is_other);
        let title = |asked: &Asked| match &asked.name {
            Some(name) => format!("the database {:?}", clip(name)),
            None => "the database of DATABASE_URL".to_owned(),
        };
        let obstacle = earlier.map(|earlier| {
            format!(
                "connects to {}, but the test also uses {}, and both would be one. {DECLARE} If they are one, give them \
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
