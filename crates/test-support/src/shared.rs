//! Provides the servers that all tests of a process share.

use parking_lot::Mutex;

use crate::{HOW_TO_MARK, OwnServer, runs_ignored_tests};

/// PostgreSQL, as a superuser.
pub static POSTGRES: SharedServer = SharedServer::new("postgres", "postgres");
/// MariaDB, as an administrator.
pub static MYSQL: SharedServer = SharedServer::new("mysql", "mariadb");
/// NATS with JetStream.
pub static NATS: SharedServer = SharedServer::new("nats", "nats");
/// One ZooKeeper server.
pub static ZOOKEEPER: SharedServer = SharedServer::new("zookeeper", "zookeeper");
/// One Kafka node.
pub static KAFKA: SharedServer = SharedServer::new("kafka", "kafka");
/// One RabbitMQ node.
pub static RABBITMQ: SharedServer = SharedServer::new("rabbitmq", "rabbitmq");

static ALL: [&SharedServer; 6] = [&POSTGRES, &MYSQL, &NATS, &ZOOKEEPER, &KAFKA, &RABBITMQ];

/// A server for all tests of a process.
///
/// If variables such as `INTERLEAVE_TEST_POSTGRES` name servers, the tests get only those. Otherwise a run with
/// `--ignored` or `--include-ignored` starts each server on its first use.
pub struct SharedServer {
    engine: &'static str,
    pub(crate) script: &'static str,
    started: Mutex<Option<OwnServer>>,
}

impl SharedServer {
    const fn new(engine: &'static str, script: &'static str) -> Self {
        Self { engine, script, started: Mutex::new(None) }
    }

    /// Returns the server of an engine, by its name in `--engine`.
    pub fn named(engine: &str) -> &'static Self {
        ALL.into_iter().find(|server| server.engine == engine).expect("the name of an engine")
    }

    /// Returns the server's address.
    pub fn url(&self) -> String {
        self.variable("")
    }

    /// Returns the address if this run of tests has the server. Use it in a setup that tests with and without the server
    /// share, and never to skip a check.
    pub fn optional_url(&self) -> Option<String> {
        (self.is_given() || may_start_servers()).then(|| self.url())
    }

    /// Reads a variable that the server's script has set, as [`OwnServer::variable`] does.
    pub fn variable(&self, suffix: &str) -> String {
        if may_start_servers() {
            let mut started = self.started.lock();
            return started.get_or_insert_with(|| OwnServer::start(self.engine, &[])).variable(suffix);
        }
        let name = self.url_variable() + suffix;
        std::env::var(&name).unwrap_or_else(|_| panic!("{name} is not set. {HOW_TO_MARK}"))
    }

    pub(crate) fn url_variable(&self) -> String {
        format!("INTERLEAVE_TEST_{}", self.engine.to_uppercase())
    }

    fn is_given(&self) -> bool {
        std::env::var_os(self.url_variable()).is_some()
    }
}

fn may_start_servers() -> bool {
    runs_ignored_tests() && !ALL.iter().any(|server| server.is_given())
}
