//! Hands a connection of one process to the PostgreSQL proxy, to our Redis or to a stand-in broker.

use std::cell::RefCell;
use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::rc::Rc;

use fake_brokers::Protocol;
use tokio::net::TcpStream;

use super::slot::Shared;
use crate::limits::CACHED_MAX;
use crate::process::environment::ServerKind;
use crate::step::ids::{DatabaseId, ProcessId};
use crate::transport::redis::{self, Role};
use crate::transport::{Event, Reporter, brokers, postgres, server_at};

/// The broker that a process has reached at each host and port.
type BrokerAddresses = HashMap<(Option<IpAddr>, u16), Protocol>;

#[derive(Clone)]
pub(super) struct Servers {
    pub shared: Shared,
    pub process: ProcessId,
    pub role: Role,
    pub broker_addresses: Rc<RefCell<BrokerAddresses>>,
}

impl Servers {
    /// Serves a connection. `asked` is its original destination if it was redirected; any login then works.
    pub(super) async fn serve(
        self,
        kind: ServerKind,
        stream: TcpStream,
        reporter: Reporter,
        asked: Option<SocketAddr>,
    ) {
        let Shared { routes, guard, brokers, .. } = &self.shared;
        let protocol = match kind {
            ServerKind::Postgres => {
                let route = |name: &str| {
                    let (route, obstacle) = routes.route(self.process, self.role, name);
                    if let Some(cause) = obstacle {
                        guard.stop(self.process, cause);
                    }
                    route
                };
                return postgres::serve(
                    stream,
                    reporter,
                    Rc::clone(&routes.proxies[DatabaseId::FIRST]),
                    route,
                    asked,
                )
                .await;
            }
            ServerKind::Redis => return self.serve_redis(stream, reporter, asked).await,
            ServerKind::Amqp => Protocol::Amqp,
            ServerKind::Kafka => Protocol::Kafka,
            ServerKind::Sqs => Protocol::Sqs,
        };
        if let Some(address) = asked.or_else(|| stream.local_addr().ok())
            && self.broker_addresses.borrow().len() < CACHED_MAX
        {
            self.broker_addresses.borrow_mut().insert(server_at(address), protocol);
        }
        brokers::serve(stream, reporter, Rc::clone(brokers), protocol).await;
    }

    /// Whether `address` leads to a broker that an outage has stopped for this process.
    pub(crate) fn is_down(&self, address: SocketAddr) -> bool {
        let protocol = self.broker_addresses.borrow().get(&server_at(address)).copied();
        protocol.is_some_and(|protocol| self.shared.brokers.read().is_down(self.process.get(), protocol))
    }

    /// Waits until this process's outage of the server has begun or ended. Under the guard, which refuses the
    /// connections itself, none begins.
    pub(crate) async fn await_outage(&self, kind: ServerKind, is_down: bool) {
        let protocol = match (kind, self.shared.guard.decides) {
            (ServerKind::Amqp, false) => Protocol::Amqp,
            (ServerKind::Kafka, false) => Protocol::Kafka,
            _ => return std::future::pending().await,
        };
        self.shared
            .brokers
            .wait_until(|broker| broker.is_down(self.process.get(), protocol) == is_down)
            .await;
    }

    async fn serve_redis(&self, stream: TcpStream, reporter: Reporter, asked: Option<SocketAddr>) {
        let Shared { redis, guard, .. } = &self.shared;
        // The setup command's use of `{{redis_url}}` is no sign of a second Redis server, so skip it.
        if asked.is_some() || self.role != Role::Setup {
            guard.note_redis_address(asked);
        }
        if redis.get().is_none() {
            // Report a pending login, so that the process does not count as idle while Redis starts.
            reporter.send(Event::Connecting).await;
            if let Err(cause) = redis.start().await {
                let place = asked.map(|address| format!(" at {address}")).unwrap_or_default();
                guard.stop(
                    self.process,
                    format!("connects to Redis{place}, and gets the test's own instead. But {cause}"),
                );
            }
            reporter.send(Event::Connected { refusal: None }).await;
        }
        if let Some(server) = redis.get() {
            redis::serve(stream, reporter, Rc::clone(server), self.role, asked.is_some()).await;
        }
    }
}
