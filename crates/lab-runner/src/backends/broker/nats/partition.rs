//! Fetches messages from the JetStream consumer of one partition.

use std::error::Error;
use std::time::{Duration, Instant};

use async_nats::jetstream::Message as NatsMessage;
use async_nats::jetstream::consumer::{AckPolicy, Consumer, pull};
use async_nats::jetstream::stream::{ConsumerError, Stream};
use futures::StreamExt;
use tokio::sync::Mutex as AsyncMutex;
use tokio::time::timeout;

use crate::backends::broker::{BrokerSettings, Topology};

/// The most unacknowledged messages in a shared queue.
const IN_FLIGHT_MAX: u64 = 10_000;

/// The longest that one actor pulls before it lets another pull.
const TURN_MAX: Duration = Duration::from_millis(500);
/// A pull request counts as lost after this much silence plus the ack wait, up to [`ACK_WAIT_COUNTED_MAX`]. The client
/// itself would repeat it only after 30 seconds. Repeating it sooner would keep missing the redelivery of a message
/// that went to the previous request.
const SILENT_MAX: Duration = Duration::from_millis(700);
/// The most of the ack wait that is added to [`SILENT_MAX`].
const ACK_WAIT_COUNTED_MAX: Duration = Duration::from_secs(2);

/// A pull request that is pending at the server.
pub(super) struct PendingPull {
    stream: pull::Stream,
    /// The time of the request, or of its latest message.
    last_activity: Instant,
    /// The consumer's own number of the last delivery that this request fetched.
    pub sequence: u64,
}

/// One partition's JetStream consumer, and its pending pull request.
pub(super) struct Partition {
    pub consumer: Consumer<pull::Config>,
    pub pending: AsyncMutex<Option<PendingPull>>,
    /// The number of messages that one pull asks for.
    batch_size: u64,
    silent_max: Duration,
}

impl Partition {
    /// Creates a durable consumer of the messages under `filter_subject`.
    pub(super) async fn open(
        stream: &Stream,
        number: u64,
        filter_subject: String,
        terms: BrokerSettings,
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
        let silent_max = SILENT_MAX + ack_wait.min(ACK_WAIT_COUNTED_MAX);
        Ok(Self { consumer, pending: AsyncMutex::new(None), batch_size: terms.together_max, silent_max })
    }

    /// The next message from NATS, or `None` when this turn is over. After an error, the next call starts a new
    /// request. One request is always pending, so the next message is sent as soon as the last is acknowledged.
    pub(super) async fn next(
        &self,
        pending: &mut Option<PendingPull>,
    ) -> Result<Option<NatsMessage>, Box<dyn Error + Send + Sync>> {
        let mut request = match pending.take() {
            Some(request) => request,
            None => {
                let at_once = usize::try_from(self.batch_size).unwrap_or(usize::MAX);
                let requesting = self.consumer.stream().max_messages_per_batch(at_once).messages();
                PendingPull {
                    stream: timeout(TURN_MAX, requesting).await??,
                    last_activity: Instant::now(),
                    sequence: 0,
                }
            }
        };
        let Ok(next) = timeout(TURN_MAX, request.stream.next()).await else {
            *pending = Some(request).filter(|request| request.last_activity.elapsed() < self.silent_max);
            return Ok(None);
        };
        let next = next.ok_or("it ended the request")??;
        let sequence = next.info()?.consumer_sequence;
        *pending = Some(PendingPull { last_activity: Instant::now(), sequence, ..request });
        Ok(Some(next))
    }
}
