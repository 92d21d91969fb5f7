//! Runs one member of a shop's consumer group: polls a record, waits until the shop has handled it, and commits.
//!
//! As in any poll loop, a member does not poll while its record is being handled, so a long stall costs it its partitions.
//! Between two tries of a record it polls with its partitions paused, so that a long wait causes no rebalance.
//! Members are static (`group.instance.id`): such a member closes without leaving, which is how a crash looks to Kafka.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::config::RDKafkaLogLevel;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer, ConsumerContext, Rebalance};
use rdkafka::error::{KafkaError, KafkaResult, RDKafkaErrorCode};
use rdkafka::message::BorrowedMessage;
use rdkafka::{ClientContext, Message, Offset, TopicPartitionList};

use super::client::{ANSWER_MAX, Cluster, partitions_in};
use super::group::{Answer, Group, Outcome};
use crate::backends::broker::MessagePosition;
use crate::backends::broker::shop_brokers::PREFIX;
use crate::backends::broker::standing::Ack;
use crate::backends::store::BackendError;

/// How long one poll waits, and a member that may not join sleeps.
const POLL_MAX: Duration = Duration::from_millis(100);
/// How long a member waits for metadata; well within `max.poll.interval.ms`.
const METADATA_MAX: Duration = Duration::from_secs(2);
/// A handled record's offset is committed this soon, together with those that follow meanwhile.
const COMMIT_AFTER: Duration = Duration::from_millis(20);
/// The heartbeats also tell a member of a rebalance.
const HEARTBEAT_MS: &str = "300";
/// How long the broker holds a fetch. A seek takes effect with the next one.
const FETCH_WAIT_MS: &str = "200";
/// A crashed member stays away this much longer than its session, so that another is seen to take over.
const RESTART: Duration = Duration::from_secs(2);
/// The polls in which a member that leaves gives up its partitions and tells the group.
const LEAVING_POLLS: usize = 3;
/// The errors with which Kafka refuses the commit of a member that has lost its partitions.
const NO_LONGER_A_MEMBER: [RDKafkaErrorCode; 4] = [
    RDKafkaErrorCode::UnknownMemberId,
    RDKafkaErrorCode::IllegalGeneration,
    RDKafkaErrorCode::FencedInstanceId,
    RDKafkaErrorCode::AssignmentLost,
];

/// One member's state, which librdkafka's callbacks share.
struct Member {
    group: Arc<Group>,
    number: u64,
    uncommitted: Mutex<Uncommitted>,
    /// How often the member has given up its partitions.
    revocations: AtomicU64,
    /// By partition, the first record that a paused poll has returned.
    skipped: Mutex<BTreeMap<i32, i64>>,
}

#[derive(Default)]
struct Uncommitted {
    /// By partition, the offset after the last handled record.
    offsets: BTreeMap<i32, i64>,
    due: Option<Instant>,
}

/// How a member's connection ends.
enum End {
    Leave,
    Crash,
}

/// Keeps one member in its group, except in a cut, after a crash and while the group is smaller, until the group closes.
pub(super) fn run(cluster: &Cluster, group: &Arc<Group>, number: u64) {
    while !group.is_closed() {
        let mut away = POLL_MAX;
        if !group.must_leave(number) {
            let partitions = group.partition_count();
            match join(cluster, group, number).map(|client| consume(&client, partitions)) {
                Ok(End::Crash) => away = group.session + RESTART,
                Ok(End::Leave) => {}
                Err(error) => group.set_refusal(error.into_sentence()),
            }
            group.revoke(number);
        }
        group.sleep(number, away);
    }
}

fn join(cluster: &Cluster, group: &Arc<Group>, number: u64) -> Result<BaseConsumer<Member>, BackendError> {
    let id = format!("consumer-{}", number + 1);
    let mut config = cluster.consumer_config(&id, &group.name);
    // The assignor sorts static members by name, so the partitions go to them in turn. The range assignor
    // would also move the old partitions when one is added.
    config
        .set("group.instance.id", id)
        .set("group.protocol", "classic")
        .set("partition.assignment.strategy", "roundrobin");
    config.set("session.timeout.ms", group.session.as_millis().to_string());
    config.set("max.poll.interval.ms", group.poll_interval_max.as_millis().to_string());
    config.set("heartbeat.interval.ms", HEARTBEAT_MS).set("fetch.wait.max.ms", FETCH_WAIT_MS);
    let member = Member {
        group: group.clone(),
        number,
        uncommitted: Mutex::default(),
        revocations: AtomicU64::new(0),
        skipped: Mutex::default(),
    };
    let client: BaseConsumer<Member> = cluster.create(&config, member)?;
    client
        .subscribe(&[&group.name])
        .map_err(|error| cluster.error(&format!("refuses a consumer: {error}")))?;
    Ok(client)
}

fn consume(client: &BaseConsumer<Member>, mut known_partitions: usize) -> End {
    let member = &**client.context();
    let end = loop {
        if member.group.must_leave(member.number) {
            break End::Leave;
        }
        // The client would notice a new partition only after minutes. A request for all topics makes it rejoin now.
        if known_partitions < member.group.partition_count()
            && let Ok(metadata) = client.fetch_metadata(None, METADATA_MAX)
        {
            known_partitions = partitions_in(&metadata, &member.group.name);
        }
        match client.poll(member.commit_if_due(client)) {
            Some(Ok(record)) => {
                if let Some(end) = member.pass_on(client, &record) {
                    break end;
                }
            }
            Some(Err(KafkaError::MessageConsumptionFatal(_))) => break End::Leave,
            Some(Err(error)) => member.note_error(&error),
            None => {}
        }
    };
    // A crash loses only the record in hand, so that it strikes only the order that it was aimed at.
    let _ = member.commit(client);
    if matches!(end, End::Leave) {
        client.unsubscribe();
        (0..LEAVING_POLLS).for_each(|_| drop(client.poll(POLL_MAX)));
    }
    end
}

impl Member {
    /// Gives a record to the shop, and acts on its answer.
    fn pass_on(&self, client: &BaseConsumer<Self>, record: &BorrowedMessage) -> Option<End> {
        let (partition, offset, polled) = (record.partition(), record.offset(), Instant::now());
        let Ok(message) = serde_json::from_slice(record.payload().unwrap_or_default()) else {
            tracing::warn!("a record that the shop did not publish was skipped");
            self.mark_handled(partition, offset);
            return None;
        };
        let place =
            MessagePosition { partition: partition.unsigned_abs().into(), offset: offset.unsigned_abs() };
        self.group.offer(self.number, message, place);
        let (revocations, mut is_paused) = (self.revocations.load(Ordering::Relaxed), false);
        let (outcome, reply) = loop {
            match self.group.wait_for_answer(self.number, self.commit_if_due(client)) {
                Answer::Given(outcome, reply) => break (outcome, reply),
                Answer::Leave => return Some(End::Leave),
                Answer::NotYet => {}
                Answer::Retrying => {
                    is_paused = true;
                    self.poll_paused(client);
                }
            }
        };
        if is_paused && !self.resume(client) {
            return Some(End::Leave);
        }
        match outcome {
            // The partition's next owner gets the record, and a late commit could take its offset back.
            Outcome::Handled | Outcome::SeekBack(_)
                if self.revocations.load(Ordering::Relaxed) != revocations =>
            {
                let _ = reply.send(Ack::Refused("the group had rebalanced".into()));
                None
            }
            Outcome::Handled => {
                self.mark_handled(partition, offset);
                let may_be_lost =
                    polled.elapsed() >= self.group.poll_interval_max || client.assignment_lost();
                // It fails only if the shop has stopped.
                let _ = reply.send(if may_be_lost { self.commit_late(client) } else { Ack::Accepted });
                None
            }
            Outcome::SeekBack(delay) => {
                self.group.sleep(self.number, delay);
                // After a failed seek the next commit would skip the record. A new connection starts at the committed offset.
                client
                    .seek(&self.group.name, partition, Offset::Offset(offset), ANSWER_MAX)
                    .err()
                    .map(|_| End::Leave)
            }
            Outcome::Crash => {
                self.group.expect_reassignment(self.number, self.group.session);
                Some(End::Crash)
            }
        }
    }

    /// Keeps the member in its group, and takes no record.
    fn poll_paused(&self, client: &BaseConsumer<Self>) {
        if let Ok(assigned) = client.assignment() {
            let _ = client.pause(&assigned);
        }
        // A rebalance can bring a partition that is not paused yet. Its record must come again.
        if let Some(Ok(record)) = client.poll(Duration::ZERO) {
            self.skipped.lock().entry(record.partition()).or_insert(record.offset());
        }
    }

    /// Undoes [`Self::poll_paused`]. False if that fails: only a new connection then starts at the right offsets.
    fn resume(&self, client: &BaseConsumer<Self>) -> bool {
        // A partition stays paused through a rebalance, even one that has gone to another member.
        let mut all = TopicPartitionList::new();
        for partition in (0..).take(self.group.partition_count()) {
            all.add_partition(&self.group.name, partition);
        }
        let seek = |(partition, offset)| {
            client.seek(&self.group.name, partition, Offset::Offset(offset), ANSWER_MAX).is_ok()
        };
        client.resume(&all).is_ok() && std::mem::take(&mut *self.skipped.lock()).into_iter().all(seek)
    }

    fn mark_handled(&self, partition: i32, offset: i64) {
        let mut uncommitted = self.uncommitted.lock();
        uncommitted.offsets.insert(partition, offset + 1);
        uncommitted.due.get_or_insert_with(|| Instant::now() + COMMIT_AFTER);
    }

    /// Returns how long the member may wait before it must call this again.
    fn commit_if_due(&self, client: &BaseConsumer<Self>) -> Duration {
        let Some(due) = self.uncommitted.lock().due else { return POLL_MAX };
        due.checked_duration_since(Instant::now()).unwrap_or_else(|| {
            let _ = self.commit(client);
            POLL_MAX
        })
    }

    /// Commits the handled records. A failed commit is repeated later, unless the member has lost its partitions.
    fn commit(&self, client: &BaseConsumer<Self>) -> KafkaResult<()> {
        let Uncommitted { offsets, .. } = std::mem::take(&mut *self.uncommitted.lock());
        if offsets.is_empty() {
            return Ok(());
        }
        let mut list = TopicPartitionList::new();
        for (partition, offset) in &offsets {
            list.add_partition_offset(&self.group.name, *partition, Offset::Offset(*offset))?;
        }
        client.commit(&list, CommitMode::Sync).inspect_err(|error| {
            tracing::debug!(%error, "a commit failed");
            if refusal(error).is_none() {
                *self.uncommitted.lock() = Uncommitted { offsets, due: Some(Instant::now() + POLL_MAX) };
            }
        })
    }

    fn commit_late(&self, client: &BaseConsumer<Self>) -> Ack {
        match self.commit(client).err().as_ref().and_then(refusal) {
            Some(code) => Ack::Refused(format!("Kafka refused its commit with {code:?}")),
            None => Ack::Accepted,
        }
    }

    fn note_error(&self, error: &KafkaError) {
        use RDKafkaErrorCode::{GroupAuthorizationFailed, InvalidSessionTimeout, TopicAuthorizationFailed};
        let refusal = match error.rdkafka_error_code() {
            Some(GroupAuthorizationFailed | TopicAuthorizationFailed) => {
                format!(
                    "Kafka refuses the consumers: this user needs the right Read on topics and groups with the prefix {PREFIX}."
                )
            }
            Some(InvalidSessionTimeout) => format!(
                "Kafka refuses a session of {} ms; this user needs the right DescribeConfigs on the cluster to learn the shortest one.",
                self.group.session.as_millis()
            ),
            _ => return tracing::debug!(%error, "a poll failed"),
        };
        self.group.set_refusal(refusal);
    }
}

fn refusal(error: &KafkaError) -> Option<RDKafkaErrorCode> {
    error.rdkafka_error_code().filter(|code| NO_LONGER_A_MEMBER.contains(code))
}

impl ClientContext for Member {
    fn log(&self, _: RDKafkaLogLevel, facility: &str, message: &str) {
        tracing::debug!(facility, message, "librdkafka");
    }

    /// The next poll returns it.
    fn error(&self, _: KafkaError, _: &str) {}
}

impl ConsumerContext for Member {
    fn pre_rebalance(&self, client: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {
        if let Rebalance::Assign(partitions) = rebalance {
            let partitions = partitions.elements();
            return self
                .group
                .assign(self.number, partitions.iter().map(|it| it.partition().unsigned_abs().into()));
        }
        // If this fails, the next owner handles those records again.
        let _ = self.commit(client);
        *self.uncommitted.lock() = Uncommitted::default();
        self.skipped.lock().clear();
        self.revocations.fetch_add(1, Ordering::Relaxed);
        self.group.revoke(self.number);
    }
}
