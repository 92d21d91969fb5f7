//! Connects runs to NATS JetStream, which stores and delivers messages by its own clock.
//!
//! Each run has a stream, with one subject and one durable pull consumer for each partition. If messages are
//! partitioned by key, a consumer has at most one unacknowledged message, so the next one waits for it. What is not
//! acknowledged within `ack_wait` is redelivered (<https://docs.nats.io/nats-concepts/jetstream/consumers>). NATS has
//! no dead-letter queue: the adapter publishes a dead letter to a separate subject, and terminates its delivery.
//!
//! Only features of NATS 2.9 are used, because a server silently ignores settings that it does not know.

mod address;
mod in_flight;
mod leftovers;
mod partition;
mod permissions;
mod port;
mod run;
mod standing;
mod tally;
mod tracking;

use std::error::Error;
use std::io::ErrorKind;
use std::sync::Arc;
use std::time::Duration;

use address::Address;
use async_nats::connection::State;
use async_nats::jetstream::context::{
    CreateStreamError, CreateStreamErrorKind, DeleteStreamError, DeleteStreamErrorKind,
};
use async_nats::jetstream::stream::{Config, Stream};
use async_nats::jetstream::{self, Context, ErrorCode};
use async_nats::{Client, ConnectError, ConnectErrorKind, Subscriber};
use futures::TryStreamExt;
use permissions::Denials;
use uuid::Uuid;

use super::BrokerSettings;
use crate::backends::heartbeat::Heartbeat;
use crate::backends::store::BackendError;
pub(crate) use run::NatsRun;

/// The prefix of our streams' names.
const PREFIX: &str = "INTERLEAVE-";
/// The description of a stream that may be swept is this, followed by the id of the process that made it.
const MARK: &str = "made by interleave ";
/// The description of a stream whose process cannot show that it is alive. No version sweeps it.
const UNSWEPT: &str =
    "made by an interleave that may not use interleave.alive.*; delete it if that process is gone";
/// How long the server may take to answer one request.
const ANSWER_MAX: Duration = Duration::from_secs(5);
/// The wait before the client reconnects.
const RECONNECT_WAIT: Duration = Duration::from_millis(100);
/// How long [`Nats::open`] assumes that a run may last.
const RUN_MAX: Duration = Duration::from_hours(1);

/// The most attempts to create a stream, and the wait between two of them.
const CREATE_ATTEMPTS_MAX: u32 = 5;
const CREATE_RETRY_WAIT: Duration = Duration::from_millis(50);

/// A reachable NATS with JetStream.
#[derive(Clone)]
pub struct Nats {
    context: Context,
    address: String,
    version: String,
    /// This process's id in the descriptions of its streams.
    maker: String,
    /// The subscription that shows other processes that this one is alive; `None` if it does not work.
    liveness: Option<Arc<Subscriber>>,
    denials: Denials,
    /// What was denied while that subscription was tested.
    startup_denials: Vec<String>,
}

impl Nats {
    /// Connects, and deletes the streams of killed processes.
    ///
    /// # Errors
    /// A sentence that names the address, never a password.
    pub async fn reach(url: &str) -> Result<Self, BackendError> {
        let parsed = Address::parse(url).map_err(|why| {
            BackendError::Broken(format!(
                "The NATS URL cannot be used ({why}); write --engine nats=nats://HOST:PORT."
            ))
        })?;
        let (address, denials) = (parsed.shown(), Denials::default());
        let client =
            connect(parsed, denials.clone()).await.map_err(|error| not_connected(&address, &error))?;
        let version = format!("NATS {}", client.server_info().version);
        let maker = Uuid::now_v7().simple().to_string();
        let liveness = leftovers::announce(&client, &maker, &denials).await.map(Arc::new);
        let (context, startup_denials) = (jetstream::new(client), denials.take());
        let nats = Self { context, address, version, maker, liveness, denials, startup_denials };
        nats.remove_leftovers().await?;
        Ok(nats)
    }

    /// Checks that JetStream answers.
    ///
    /// # Errors
    /// A sentence that names the address.
    pub async fn answers(&self) -> Result<(), BackendError> {
        self.streams().await.map(drop)
    }

    /// As [`Nats::answers`], but fails at once while the client is reconnecting.
    pub async fn check_jetstream(&self) -> Result<(), BackendError> {
        self.check_connected()?;
        self.answers().await
    }

    /// Fails while the client is reconnecting; it would buffer a request instead.
    fn check_connected(&self) -> Result<(), BackendError> {
        match self.client().connection_state() {
            State::Connected => Ok(()),
            _ => Err(self.lost("the connection is down")),
        }
    }

    /// Creates the stream of a run that lasts up to an hour. NATS redelivers what is not acknowledged within `ack_wait`.
    ///
    /// # Errors
    /// When the server does not answer or refuses.
    pub async fn open(
        &self,
        run: &str,
        terms: BrokerSettings,
        ack_wait: Duration,
    ) -> Result<NatsRun, BackendError> {
        self.open_for(run, terms, ack_wait, RUN_MAX).await
    }

    /// The same for a run with this time limit.
    pub(crate) async fn open_for(
        &self,
        run: &str,
        terms: BrokerSettings,
        ack_wait: Duration,
        time_limit: Duration,
    ) -> Result<NatsRun, BackendError> {
        NatsRun::open(self.clone(), run, terms, ack_wait, time_limit).await
    }

    fn client(&self) -> Client {
        self.context.client()
    }

    fn stream_description(&self) -> String {
        if self.liveness.is_some() { format!("{MARK}{}", self.maker) } else { UNSWEPT.to_owned() }
    }

    /// The description of a shop's stream, which must outlast a sleeping laptop.
    fn shop_description(&self) -> String {
        format!("{} {}", self.stream_description(), Heartbeat::now().encode())
    }

    fn lost(&self, error: impl std::fmt::Display) -> BackendError {
        BackendError::Lost(format!(
            "NATS at {} does not answer: {error}{}",
            self.address,
            self.denials.hint()
        ))
    }

    fn refuses(&self, error: impl std::fmt::Display) -> BackendError {
        BackendError::Lost(format!(
            "NATS at {} refuses the request ({error}); check the JetStream limits of the account and the server",
            self.address
        ))
    }

    /// The streams that may be swept, each with the id of its process. A shop's stream is one only if the shop seems dead.
    async fn streams(&self) -> Result<Vec<(String, String)>, BackendError> {
        let listed: Result<Vec<_>, _> = self.context.streams().try_collect().await;
        let not_answering = |error| {
            BackendError::Lost(format!(
                "NATS at {} does not answer JetStream requests ({error}{}); start it with -js, enable JetStream for the account, and let the user publish to $JS.> and subscribe to _INBOX.>.",
                self.address,
                self.denials.hint()
            ))
        };
        let ours = listed.map_err(not_answering)?.into_iter().filter_map(|info| {
            let description = info.config.description?;
            let mut maker = description.strip_prefix(MARK)?;
            if let Some((id, heartbeat)) = maker.split_once(' ') {
                let heartbeat = Heartbeat::decode(heartbeat)?.renewed(info.state.last_timestamp.into());
                maker = heartbeat.is_of_dead_shop().then_some(id)?;
            }
            info.config.name.starts_with(PREFIX).then(|| (info.config.name, maker.to_owned()))
        });
        Ok(ours.collect())
    }

    /// Creates a stream, with retries. Under load, NATS 2.9 sometimes fails to create a stream's store while it deletes
    /// other streams.
    async fn create(&self, config: Config) -> Result<Stream, BackendError> {
        let mut attempts = 1;
        loop {
            match self.context.create_stream(config.clone()).await {
                Ok(stream) => return Ok(stream),
                Err(error) if attempts == CREATE_ATTEMPTS_MAX || !is_store_failure(&error) => {
                    let has_answered = matches!(error.kind(), CreateStreamErrorKind::JetStream(_));
                    return Err(if has_answered { self.refuses(error) } else { self.lost(error) });
                }
                Err(_) => tokio::time::sleep(CREATE_RETRY_WAIT).await,
            }
            attempts += 1;
        }
    }

    /// Deletes a stream. A missing stream is no error: its owner, or another server's sweep, may have deleted it first.
    async fn remove(&self, name: &str) -> Result<(), BackendError> {
        match self.context.delete_stream(name).await {
            Err(error) if !is_gone(&error) => Err(self.lost(error)),
            _ => Ok(()),
        }
    }
}

async fn connect(address: Address, denials: Denials) -> Result<Client, ConnectError> {
    let options = address
        .options()
        .connection_timeout(ANSWER_MAX)
        .request_timeout(Some(ANSWER_MAX))
        .reconnect_delay_callback(|_| RECONNECT_WAIT)
        .event_callback(move |event| {
            denials.record(&event);
            std::future::ready(())
        })
        .name("interleave");
    // The client's own limit does not cover name resolution.
    let servers = address.servers();
    let limit = ANSWER_MAX * u32::try_from(servers.len()).unwrap_or(1);
    let connected = tokio::time::timeout(limit, options.connect(servers)).await;
    connected.unwrap_or_else(|_| Err(ConnectErrorKind::TimedOut.into()))
}

fn not_connected(address: &str, error: &ConnectError) -> BackendError {
    // rustls reports a bad certificate, an alert and a peer without TLS as invalid data.
    let cause = error.source().and_then(|source| source.downcast_ref::<std::io::Error>());
    let is_tls = cause.is_some_and(|cause| cause.kind() == ErrorKind::InvalidData);
    BackendError::Lost(match error.kind() {
        ConnectErrorKind::AuthorizationViolation => format!(
            "NATS at {address} refuses the login; write nats://USER:PASSWORD@HOST:PORT or nats://TOKEN@HOST:PORT."
        ),
        kind if is_tls || kind == ConnectErrorKind::Tls => format!(
            "The TLS handshake with NATS at {address} failed ({error}). If it requires TLS, write \
             tls://HOST:PORT?tlsca=FILE with its CA and a host name from its certificate; if it has no TLS, write nats://HOST:PORT."
        ),
        _ => format!(
            "No NATS answers at {address} ({error}). Start it, or name another with --engine nats=nats://HOST:PORT."
        ),
    })
}

/// Whether the server failed to create the stream's store, which a retry can fix.
fn is_store_failure(error: &CreateStreamError) -> bool {
    matches!(error.kind(), CreateStreamErrorKind::JetStream(answer) if answer.error_code() == ErrorCode::STREAM_CREATE)
}

fn is_gone(error: &DeleteStreamError) -> bool {
    matches!(error.kind(), DeleteStreamErrorKind::JetStream(answer) if answer.error_code() == ErrorCode::STREAM_NOT_FOUND)
}
