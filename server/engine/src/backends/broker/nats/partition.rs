//! Fetches messages from the JetStream consumer of one partition.

use std::error::Error;
use std::time::{Duration, Instant};

use async_nats::jetstream::Message as Handed;
use async_nats::jetstream::consumer::{AckPolicy, Consumer, pull};
use async_nats::jetstream::stream::{ConsumerError, Stream};
use futures::StreamExt;
use tokio::sync::Mutex as Turns;
use tokio::time::timeout;

use crate::backends::broker::{Terms, Topology};

/// The most unacknowledged messages in a shared queue.
const IN_FLIGHT_MAX: u64 = 10_000;

/// How long one actor pulls before another gets its turn.
const TURN_MAX: Duration = Duration::from_millis(500);
/// A pull request counts as lost after this much silence plus the ack wait, up to [`LEASE_WAITED_MAX`]. The client
/// itself would repeat it only after 30 seconds. Repeating it sooner would keep missing the redelivery of what went to
/// the previous request.
const SILENT_MAX: Duration = Duration::from_millis(700);
/// Of a longer lease no more is waited for.
const LEASE_WAITED_MAX: Duration = Duration::from_secs(2);

/// A request that lies at the server.
pub(super) struct Asked {
    stream: pull::Stream,
    /// When the server was heard of last.
    heard: Instant,
    /// The consumer's own number of the last delivery that this request fetched.
    pub sequence: u64,
}

/// One partition.
pub(super) struct Partition {
    pub consumer: Consumer<pull::Config>,
    pub handed: Turns<Option<Asked>>,
    /// For so many messages the server is asked at once.
    asked_for: u64,
    silent_max: Duration,
}

impl Partition {
    /// A consumer of what is published under this subject.
    pub async fn open(
        stream: &Stream,
        number: u64,
        filter_subject: String,
        terms: Terms,
        ack_wait: Duration,
    ) -> Result<Self, ConsumerError> {
        let max_ack_pending = match terms.topology {
            Topology::Shared => IN_FLIGHT_MAX,
            Topology::Partitioned { .. } => terms.together_max,
        };
        let config = pull::Config {
            durable_name: Some(format!("partition-{number}")),
            filter_subject,
            ack_policy: AckPolicy::Explicit,
            ack_wait,
            max_ack_pending: i64::try_from(max_ack_pending).unwrap_or(i64::MAX),
            ..pull::Config::default()
        };
        let consumer = stream.create_consumer(config).await?;
        let silent_max = SILENT_MAX + ack_wait.min(LEASE_WAITED_MAX);
        Ok(Self { consumer, handed: Turns::new(None), asked_for: terms.together_max, silent_max })
    }

    /// The next message from NATS, or `None` when this turn is over. After an error, the next call starts a new
    /// request. One request is always pending, so the next message is sent as soon as the last is acknowledged.
    pub async fn next(
        &self,
        handed: &mut Option<Asked>,
    ) -> Result<Option<Handed>, Box<dyn Error + Send + Sync>> {
        let mut asked = match handed.take() {
            Some(asked) => asked,
            None => {
                let at_once = usize::try_from(self.asked_for).unwrap_or(usize::MAX);
                let asking = self.consumer.stream().max_messages_per_batch(at_once).messages();
                Asked { stream: timeout(TURN_MAX, asking).await??, heard: Instant::now(), sequence: 0 }
            }
        };
        let Ok(next) = timeout(TURN_MAX, asked.stream.next()).await else {
            *handed = Some(asked).filter(|asked| asked.heard.elapsed() < self.silent_max);
            return Ok(None);
        };
        let next = next.ok_or("it ended the request")??;
        let sequence = next.info()?.consumer_sequence;
        *handed = Some(Asked { heard: Instant::now(), sequence, ..asked });
        Ok(Some(next))
    }
}
