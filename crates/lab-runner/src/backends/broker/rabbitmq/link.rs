//! Opens connections to RabbitMQ, puts a time limit on every request, and words their errors.

use std::io;
use std::net::{Shutdown, TcpStream};
use std::sync::Arc;
use std::time::{Duration, Instant};

use lapin::options::ConfirmSelectOptions;
use lapin::uri::{AMQPUri, AMQPUserInfo};
use lapin::{AsyncTcpStream, Channel, Connection, ConnectionProperties, ErrorKind};
use parking_lot::Mutex;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use super::socket;
use crate::backends::broker::address::Address;
use crate::backends::store::BackendError;

/// How long RabbitMQ may take to answer. A quorum queue writes to disk before it does.
const ANSWER_MAX: Duration = Duration::from_secs(10);
/// How long it may take to confirm that a connection is closed.
const CLOSE_MAX: Duration = Duration::from_secs(2);
/// RabbitMQ requeues the messages of a connection that has missed two heartbeats.
const HEARTBEAT_S: u16 = 10;
const REPLY_SUCCESS: u16 = 200;
const NOT_FOUND: u16 = 404;

/// A server and the login for it.
#[derive(Clone)]
pub(super) struct Server {
    pub address: Arc<Address>,
    tls: Option<TlsConnector>,
}

/// A connection with its one channel, which is in confirm mode.
pub(super) struct Link {
    pub channel: Channel,
    connection: Connection,
    socket: Socket,
}

/// Ends a TCP connection when it is dropped.
struct Socket(TcpStream);

impl Drop for Socket {
    fn drop(&mut self) {
        // It fails only if the connection has ended.
        let _ = self.0.shutdown(Shutdown::Both);
    }
}

impl Server {
    pub(super) fn new(address: Address) -> Result<Self, String> {
        let tls = address.is_tls.then(|| socket::tls(&address)).transpose()?;
        Ok(Self { address: Arc::new(address), tls })
    }

    /// Connects to the first server that answers. RabbitMQ's tools show the connection under `name`.
    pub(super) async fn connect(&self, name: &str) -> Result<Link, BackendError> {
        let mut failure = self.error("has no address");
        for server in &self.address.servers {
            match timeout(ANSWER_MAX, socket::connect(server, self.tls.as_ref())).await {
                Ok(Ok((stream, handle))) => {
                    return self.call(self.log_in(stream, Socket(handle), name)).await;
                }
                Ok(Err(error)) => failure = self.error(&format!("cannot be reached: {error}")),
                Err(_) => failure = self.silence(),
            }
        }
        Err(failure)
    }

    async fn log_in(&self, stream: socket::Socket, socket: Socket, name: &str) -> lapin::Result<Link> {
        let mut uri = AMQPUri::default();
        if let Some((username, password)) = self.address.login.clone() {
            uri.authority.userinfo = AMQPUserInfo { username, password };
        }
        if let Some(virtual_host) = &self.address.path {
            uri.vhost.clone_from(virtual_host);
        }
        uri.query.heartbeat = Some(HEARTBEAT_S);
        let stream = Mutex::new(Some(stream));
        let take = move |_, _| {
            let stream =
                stream.lock().take().ok_or_else(|| io::Error::from(io::ErrorKind::NotConnected).into());
            std::future::ready(stream.map(AsyncTcpStream::Plain))
        };
        let properties = ConnectionProperties::default().with_connection_name(name.into());
        let connection = Connection::connector(uri, socket::runtime(), take, properties).await?;
        let channel = connection.create_channel().await?;
        channel.confirm_select(ConfirmSelectOptions::default()).await?;
        Ok(Link { channel, connection, socket })
    }

    /// Waits for the answer to a request.
    pub(super) async fn call<T>(
        &self,
        request: impl Future<Output = lapin::Result<T>>,
    ) -> Result<T, BackendError> {
        let answer = timeout(ANSWER_MAX, request).await.map_err(|_| self.silence())?;
        answer.map_err(|error| match error.kind() {
            ErrorKind::ProtocolError(refusal) if refusal.get_id() == NOT_FOUND => self.error(&format!(
                "lacks a queue of this system ({}); if that lasts, reset the system",
                refusal.get_message()
            )),
            ErrorKind::ProtocolError(refusal) => self.error(&format!("says: {}", refusal.get_message())),
            _ => self.error(&format!("has ended the connection: {error}")),
        })
    }

    fn silence(&self) -> BackendError {
        self.error(&format!("does not answer within {} s", ANSWER_MAX.as_secs()))
    }

    pub(super) fn error(&self, predicate: &str) -> BackendError {
        BackendError::Lost(format!(
            "RabbitMQ at {} {}.",
            self.address.shown(),
            predicate.trim_end_matches('.')
        ))
    }
}

impl Link {
    pub(super) fn is_open(&self) -> bool {
        self.channel.status().connected() && self.connection.status().connected()
    }

    /// Closes the connection as a client should.
    pub(super) async fn close(&self) {
        // If this fails, dropping the socket ends the connection.
        let _ = timeout(CLOSE_MAX, self.connection.close(REPLY_SUCCESS, "".into())).await;
    }

    /// Ends the connection as the death of its process would.
    pub(super) fn break_off(&self) {
        let _ = self.socket.0.shutdown(Shutdown::Both);
    }
}

/// A connection that is opened when it is needed, and again after it has failed.
pub(super) struct LazyLink {
    server: Server,
    name: String,
    link: tokio::sync::Mutex<Option<Arc<Link>>>,
    /// The end and the error of the last attempt to connect that failed.
    failure: Mutex<Option<(Instant, BackendError)>>,
}

impl LazyLink {
    pub(super) fn new(server: Server, name: String) -> Self {
        Self { server, name, link: None.into(), failure: Mutex::default() }
    }

    /// Returns the open connection, or a new one. Callers who wait during an attempt to connect share its outcome.
    pub(super) async fn get(&self) -> Result<Arc<Link>, BackendError> {
        let asked = Instant::now();
        let mut slot = self.link.lock().await;
        if let Some(link) = slot.take().filter(|link| link.is_open()) {
            return Ok(slot.insert(link).clone());
        }
        if let Some((_, error)) = self.failure.lock().clone().filter(|(ended, _)| *ended > asked) {
            return Err(error);
        }
        let connected = self.server.connect(&self.name).await;
        let link =
            connected.inspect_err(|error| *self.failure.lock() = Some((Instant::now(), error.clone())))?;
        Ok(slot.insert(Arc::new(link)).clone())
    }

    /// Closes the connection. Requests in flight end first, and the last of them drops it.
    pub(super) async fn close(&self) {
        let link = self.link.lock().await.take();
        if let Some(link) = link.and_then(Arc::into_inner) {
            link.close().await;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use futures::future::join_all;
    use tokio::net::TcpListener;

    use super::*;
    use crate::backends::broker::rabbitmq::SCHEMES;

    #[tokio::test]
    async fn a_wave_of_callers_makes_one_attempt_to_connect() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address =
            Address::parse(&format!("amqp://{}", listener.local_addr().unwrap()), &SCHEMES).unwrap();
        let link = LazyLink::new(Server::new(address).unwrap(), "publisher".into());
        let attempts = Arc::new(AtomicU64::new(0));
        let counted = attempts.clone();
        tokio::spawn(async move {
            while let Ok(_closed_at_once) = listener.accept().await {
                counted.fetch_add(1, Ordering::SeqCst);
            }
        });
        for wave in 1..=2 {
            assert!(join_all((0..5).map(|_| link.get())).await.iter().all(Result::is_err));
            assert_eq!(attempts.load(Ordering::SeqCst), wave);
        }
    }
}
