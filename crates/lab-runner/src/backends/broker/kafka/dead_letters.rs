//! Reads a shop's topic of dead letters. The lag of the reader's group is the letters that wait for a redrive.
//!
//! The reader stays in its group also in a cut, and its commits carry a heartbeat. Both keep other servers' cleanup away.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use rdkafka::consumer::{BaseConsumer, CommitMode, Consumer};
use rdkafka::error::KafkaResult;
use rdkafka::message::{BorrowedMessage, Header, Headers, OwnedHeaders};
use rdkafka::{Message, Offset, TopicPartitionList};

use super::admin::dead_letters_name;
use super::client::{Causes, Cluster};
use super::group::Group;
use crate::backends::broker::standing::dead_letter;
use crate::backends::broker::{DeadLetter, MessagePosition};
use crate::backends::heartbeat::Heartbeat;
use crate::backends::store::BackendError;

/// The reader commits at least this often.
const HEARTBEAT_EVERY: Duration = Duration::from_mins(1);
/// The reader of a killed server stays in its group for this long.
const SESSION: Duration = Duration::from_secs(20);
const POLL_MAX: Duration = Duration::from_millis(100);
/// The headers that say where a dead letter came from.
const PARTITION: &str = "original-partition";
const OFFSET: &str = "original-offset";

#[derive(Default)]
pub(super) struct DeadLetters(Mutex<State>);

#[derive(Default)]
struct State {
    /// By their offsets in this topic. The shop refuses to poison more events while many wait.
    waiting: BTreeMap<i64, DeadLetter>,
    unread: i64,
}

/// The headers of the dead letter of the record at this position.
pub(super) fn headers(place: MessagePosition) -> OwnedHeaders {
    let pairs = [(PARTITION, place.partition.to_string()), (OFFSET, place.offset.to_string())];
    pairs
        .iter()
        .fold(OwnedHeaders::new(), |headers, (key, value)| headers.insert(Header { key, value: Some(value) }))
}

fn decode(record: &BorrowedMessage) -> Option<DeadLetter> {
    let number = |key: &str| {
        let value = record.headers()?.iter().find(|header| header.key == key)?.value?;
        std::str::from_utf8(value).ok()?.parse().ok()
    };
    let place = MessagePosition { partition: number(PARTITION)?, offset: number(OFFSET)? };
    Some(dead_letter(serde_json::from_slice(record.payload()?).ok()?, place))
}

/// Joins the reader's group.
pub(super) fn subscribe(cluster: &Cluster, group: &Group) -> Result<BaseConsumer<Causes>, BackendError> {
    let name = dead_letters_name(&group.name);
    let mut config = cluster.consumer_config("dead-letters", &name);
    config.set("session.timeout.ms", group.session.max(SESSION).as_millis().to_string());
    let client: BaseConsumer<Causes> = cluster.create(&config, Causes::default())?;
    client.subscribe(&[&name]).map_err(|error| cluster.error(&format!("refuses a consumer: {error}")))?;
    Ok(client)
}

fn commit_with_heartbeat(client: &BaseConsumer<Causes>, topic: &str, offset: i64) -> KafkaResult<()> {
    let mut list = TopicPartitionList::new();
    let mut partition = list.add_partition(topic, 0);
    partition.set_offset(Offset::Offset(offset))?;
    partition.set_metadata(Heartbeat::now().encode());
    client.commit(&list, CommitMode::Sync)
}

impl DeadLetters {
    pub(crate) fn list(&self) -> Vec<DeadLetter> {
        self.0.lock().waiting.values().cloned().collect()
    }

    pub(crate) fn remove(&self, place: MessagePosition) {
        self.0.lock().waiting.retain(|_, letter| letter.place != place);
    }

    /// Reads and commits until the shop's group closes.
    pub(crate) fn read(&self, client: &BaseConsumer<Causes>, group: &Group) {
        let (name, mut committed) = (dead_letters_name(&group.name), 0);
        let mut heartbeat_due = Instant::now();
        while !group.is_closed() {
            if let Some(Ok(record)) = client.poll(POLL_MAX) {
                self.add(&record);
            }
            let oldest = self.oldest_offset();
            if (oldest > committed || Instant::now() >= heartbeat_due)
                && client.assignment().is_ok_and(|partitions| partitions.count() > 0)
                && commit_with_heartbeat(client, &name, oldest).is_ok()
            {
                committed = oldest;
                heartbeat_due = Instant::now() + HEARTBEAT_EVERY;
            }
        }
    }

    /// A rebalance repeats records, and a lost commit has one record dead-lettered twice.
    fn add(&self, record: &BorrowedMessage) {
        let mut state = self.0.lock();
        if record.offset() < state.unread {
            return;
        }
        state.unread = record.offset() + 1;
        if let Some(letter) =
            decode(record).filter(|new| state.waiting.values().all(|it| it.place != new.place))
        {
            state.waiting.insert(record.offset(), letter);
        }
    }

    fn oldest_offset(&self) -> i64 {
        let state = self.0.lock();
        state.waiting.keys().next().copied().unwrap_or(state.unread)
    }
}
