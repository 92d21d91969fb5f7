//! Configures librdkafka's clients, and finds the cause of their errors.

use std::ops::Deref;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::config::{FromClientConfigAndContext, RDKafkaLogLevel};
use rdkafka::consumer::{BaseConsumer, Consumer, ConsumerContext};
use rdkafka::error::{KafkaError, RDKafkaErrorCode};
use rdkafka::metadata::Metadata;
use rdkafka::{ClientConfig, ClientContext};

use super::trust;
use crate::backends::broker::address::Address;
use crate::backends::broker::shop_brokers::PREFIX;
use crate::backends::store::BackendError;

/// How long Kafka may take to answer a request.
pub(super) const ANSWER_MAX: Duration = Duration::from_secs(5);
/// The same for the first answer, which needs a connection and a login.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(15);
/// Between two looks at a new client's errors, it waits this long for an answer: time to try each of a host's addresses.
const LOOK_EVERY: Duration = Duration::from_secs(3);
/// The most errors that are read from a client at once.
const ERRORS_MAX: usize = 100;
const MECHANISMS: [&str; 3] = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];

/// A cluster and the login for it.
#[derive(Clone)]
pub(super) struct Cluster {
    pub address: Arc<Address>,
}

/// Keeps a client's most telling connection error. A failed request only says that it timed out.
#[derive(Default)]
pub(super) struct Causes(Mutex<Option<(Weight, String)>>);

/// A host's name may have one address that refuses the connection, and another that refuses the login.
#[derive(PartialEq, PartialOrd)]
enum Weight {
    AllDown,
    Connection,
    Login,
}

impl ClientContext for Causes {
    fn log(&self, _: RDKafkaLogLevel, facility: &str, message: &str) {
        tracing::debug!(facility, message, "librdkafka");
    }

    fn error(&self, error: KafkaError, reason: &str) {
        let weight = match error.rdkafka_error_code() {
            Some(RDKafkaErrorCode::AllBrokersDown) => Weight::AllDown,
            Some(RDKafkaErrorCode::Authentication | RDKafkaErrorCode::SSL) => Weight::Login,
            _ => Weight::Connection,
        };
        let mut cause = self.0.lock();
        if cause.as_ref().is_none_or(|(known, _)| *known <= weight) {
            *cause = Some((weight, reason.to_owned()));
        }
    }
}

impl ConsumerContext for Causes {}

/// A client that is closed on another thread, because closing blocks.
pub(super) struct Client<T: Send + 'static>(Option<T>);

impl<T: Send> Deref for Client<T> {
    type Target = T;

    fn deref(&self) -> &T {
        self.0.as_ref().expect("it has its client until it is dropped")
    }
}

impl<T: Send> Drop for Client<T> {
    fn drop(&mut self) {
        let client = self.0.take();
        // Without a thread, the client is dropped here.
        let _ = std::thread::Builder::new().spawn(move || drop(client));
    }
}

impl Cluster {
    pub(crate) fn new(address: Address) -> Result<Self, String> {
        if address.path.is_some() {
            return Err("it must have no path".into());
        }
        match address.mechanism.as_deref() {
            Some(_) if address.login.is_none() => Err("mechanism needs a login".into()),
            Some(name) if !MECHANISMS.contains(&name) => {
                Err(format!("mechanism must be one of {}", MECHANISMS.join(", ").to_lowercase()))
            }
            _ => Ok(Self { address: Arc::new(address) }),
        }
    }

    /// The settings of every client. Kafka's tools show it under `id`.
    pub(crate) fn config(&self, id: &str) -> ClientConfig {
        let (address, mut config) = (&self.address, ClientConfig::new());
        let protocol = match (address.login.is_some(), address.is_tls) {
            (false, false) => "plaintext",
            (false, true) => "ssl",
            (true, false) => "sasl_plaintext",
            (true, true) => "sasl_ssl",
        };
        config
            .set("bootstrap.servers", address.shown())
            .set("client.id", id)
            .set("security.protocol", protocol);
        // A late request must not bring a deleted topic back.
        config.set("allow.auto.create.topics", "false");
        config.set("socket.nagle.disable", "true").set("reconnect.backoff.max.ms", "1000");
        if let Some((user, password)) = &address.login {
            let mechanism = address.mechanism.as_deref().unwrap_or(MECHANISMS[0]);
            config.set("sasl.mechanism", mechanism).set("sasl.username", user).set("sasl.password", password);
        }
        if let Some(file) = &address.ca {
            config.set("ssl.ca.location", file);
        } else if address.is_tls
            && let Some(authorities) = trust::system_authorities()
        {
            config.set("ssl.ca.pem", authorities);
        }
        if let Some((certificate, key)) = &address.identity {
            config.set("ssl.certificate.location", certificate).set("ssl.key.location", key);
        }
        config
    }

    /// The settings of a consumer that commits its offsets itself.
    pub(crate) fn consumer_config(&self, id: &str, group: &str) -> ClientConfig {
        let mut config = self.config(id);
        config.set("group.id", group).set("enable.auto.commit", "false").set("auto.offset.reset", "earliest");
        config
    }

    pub(crate) fn create<C: ClientContext, T: FromClientConfigAndContext<C>>(
        &self,
        config: &ClientConfig,
        context: C,
    ) -> Result<T, BackendError> {
        config.create_with_context(context).map_err(|error| match error {
            // The error itself would repeat the setting's value.
            KafkaError::ClientConfig(_, _, name, _) => {
                self.error(&format!("cannot be used with this {name}"))
            }
            other => self.error(&format!("cannot be used: {other}")),
        })
    }

    /// The same for a client that async code uses.
    pub(crate) fn client<T: FromClientConfigAndContext<Causes> + Send>(
        &self,
        config: &ClientConfig,
    ) -> Result<Client<T>, BackendError> {
        self.create(config, Causes::default()).map(|client| Client(Some(client)))
    }

    /// Connects and logs in.
    pub(crate) async fn check(&self) -> Result<(), BackendError> {
        let cluster = self.clone();
        blocking(move || {
            let client: Client<BaseConsumer<Causes>> = cluster.client(&cluster.config("interleave-check"))?;
            let began = Instant::now();
            // Any answer will do, also that there is no such topic.
            while let Err(error) = client.fetch_metadata(Some(&format!("{PREFIX}check")), LOOK_EVERY) {
                if read_errors(&client) || began.elapsed() >= FIRST_ANSWER_MAX {
                    return Err(cluster.failure(&client, &error));
                }
            }
            Ok(())
        })
        .await
    }

    /// Words a failed request, with the connection's error if there is one.
    pub(crate) fn failure(&self, client: &BaseConsumer<Causes>, error: &KafkaError) -> BackendError {
        read_errors(client);
        match client.context().0.lock().as_ref() {
            Some((_, cause)) => self.error(&format!("cannot be used: {cause}")),
            None => self.error(&format!("does not answer: {error}")),
        }
    }

    pub(crate) fn error(&self, predicate: &str) -> BackendError {
        BackendError::Lost(format!("Kafka at {} {}.", self.address.shown(), predicate.trim_end_matches('.')))
    }
}

/// Passes the queued errors of a client without partitions to its context. True if all brokers are down.
fn read_errors(client: &BaseConsumer<Causes>) -> bool {
    let errors = (0..ERRORS_MAX).filter_map(|_| client.poll(Duration::ZERO)?.err());
    errors.filter(|error| error.rdkafka_error_code() == Some(RDKafkaErrorCode::AllBrokersDown)).count() > 0
}

/// Forgets the errors of a client whose connection works again.
pub(super) fn forget_errors(client: &BaseConsumer<Causes>) {
    read_errors(client);
    client.context().0.lock().take();
}

/// The number of a topic's partitions; 0 if the metadata lacks the topic.
pub(super) fn partitions_in(metadata: &Metadata, topic: &str) -> usize {
    metadata.topics().iter().find(|it| it.name() == topic).map_or(0, |it| it.partitions().len())
}

/// Runs a blocking request on a thread of its own. On tokio's pool, one that Kafka does not answer would delay the exit.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, BackendError> + Send + 'static,
) -> Result<T, BackendError> {
    let (sender, receiver) = tokio::sync::oneshot::channel();
    spawn("kafka-request", move || drop(sender.send(work())))?;
    receiver.await.map_err(|error| BackendError::Broken(error.to_string()))?
}

/// Starts a named thread.
pub(super) fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> Result<(), BackendError> {
    let spawned = std::thread::Builder::new().name(name.into()).spawn(work);
    spawned
        .map(drop)
        .map_err(|error| BackendError::Broken(format!("No thread for Kafka can be started: {error}.")))
}
