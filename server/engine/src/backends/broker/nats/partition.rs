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

/// A shared queue may have so many messages in hands and on their way.
const IN_FLIGHT_MAX: u64 = 10_000;

/// How long somebody asks before it is somebody else's turn.
const TURN_MAX: Duration = Duration::from_millis(500);
/// A request that nobody has answered for so long, and for a lease of the server's up to [`LEASE_WAITED_MAX`], counts as lost:
/// the client would ask anew only after half a minute. Whoever asked anew sooner would miss, again and again, what comes when
/// the lease of what went to the request before is over.
const SILENT_MAX: Duration = Duration::from_millis(700);
/// Of a longer lease no more is waited for.
const LEASE_WAITED_MAX: Duration = Duration::from_secs(2);

/// A request that lies at the server.
pub(super) struct Asked {
    stream: pull::Stream,
    /// When the server was heard of last.
    heard: Instant,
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

    /// The next message that NATS hands out, or nothing when this turn is over; or why it could not be asked, which is tried
    /// again from the start. One request always lies at the server, so that the next message is on its way as soon as the last is acknowledged.
    pub async fn next(
        &self,
        handed: &mut Option<Asked>,
    ) -> Result<Option<Handed>, Box<dyn Error + Send + Sync>> {
        let mut asked = match handed.take() {
            Some(asked) => asked,
            None => {
                let at_once = usize::try_from(self.asked_for).unwrap_or(usize::MAX);
                let asking = self.consumer.stream().max_messages_per_batch(at_once).messages();
                Asked { stream: timeout(TURN_MAX, asking).await??, heard: Instant::now() }
            }
        };
        let Ok(next) = timeout(TURN_MAX, asked.stream.next()).await else {
            *handed = Some(asked).filter(|asked| asked.heard.elapsed() < self.silent_max);
            return Ok(None);
        };
        let next = next.ok_or("it ended the request")??;
        *handed = Some(Asked { heard: Instant::now(), ..asked });
        Ok(Some(next))
    }
}
