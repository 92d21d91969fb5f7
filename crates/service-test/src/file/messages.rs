//! Reads the `[[topic]]`s, and the `[[message]]`s that go to a broker.

use fake_brokers::limits::{MESSAGES_MAX, PARTITIONS_MAX};
use sql_check::ScriptError;
use text::clip;

use super::table::{Table, Value};
use super::{Parts, error_at, template};
use crate::step::ids::LineNumber;

/// A message with one of these keys goes to a broker.
pub(crate) const DESTINATION_KEYS: [&str; 3] = ["topic", "queue", "exchange"];
pub(crate) const BROKER_KEYS: [&str; 3] = ["routing_key", "key", "partition"];
const HTTP_KEYS: [&str; 8] =
    ["service", "path", "method", "form", "multipart", "sign", "status", "after_call"];

#[derive(Clone)]
pub(crate) struct Topic {
    pub line: LineNumber,
    pub name: String,
    pub partitions: usize,
    /// Kafka's `max.message.bytes`, if it is not the default.
    pub max_message_bytes: Option<usize>,
}

/// A `[[message]]` to publish to a broker. Key, headers and body may use values captured during setup.
#[derive(Clone)]
pub(crate) struct Message {
    pub line: LineNumber,
    pub name: String,
    pub destination: Destination,
    pub key: Option<String>,
    pub headers: Vec<(String, String)>,
    pub body: super::Body,
    /// Whether its sender may publish it again after a crash, which `deliveries = 1` rules out.
    pub may_repeat: bool,
}

#[derive(Clone)]
pub(crate) enum Destination {
    Topic {
        name: String,
        partition: Option<usize>,
    },
    /// The name of an AMQP or SQS queue.
    Queue(String),
    Exchange {
        name: String,
        routing_key: String,
    },
}

pub(crate) fn is_for_a_broker(table: &Table<'_>) -> bool {
    let has_any = |keys: [&'static str; 3]| keys.iter().any(|key| table.get(key).is_some());
    has_any(DESTINATION_KEYS) || has_any(BROKER_KEYS)
}

pub(super) fn topic(table: &Table<'_>) -> Result<Topic, ScriptError> {
    Ok(Topic {
        line: table.line(),
        name: name(&table.required("name")?)?,
        partitions: table.number("partitions", 1..=PARTITIONS_MAX)?.unwrap_or(1),
        max_message_bytes: table.number("max_message_bytes", 1..=fake_brokers::limits::REQUEST_BYTES_MAX)?,
    })
}

fn name(value: &Value<'_>) -> Result<String, ScriptError> {
    /// Kafka's limit on the length of a topic name, applied to queues and exchanges too.
    const BYTES_MAX: usize = 249;
    template::check(value, &[])?;
    match value.string()? {
        name if name.is_empty() || name.len() > BYTES_MAX || name.contains(char::is_control) => {
            Err(value.expected(&format!("one line of 1 to {BYTES_MAX} bytes")))
        }
        name => Ok(name.to_owned()),
    }
}

/// Parses a broker `[[message]]`. `captured` lists the setup's captures, which it may use as placeholders.
pub(super) fn message(table: &Table<'_>, name: String, captured: &[String]) -> Result<Message, ScriptError> {
    if let Some(value) = HTTP_KEYS.iter().find_map(|key| table.get(key)) {
        return Err(value.error(format!("a message for a broker has no {}", value.key)));
    }
    let deliveries = table.get("deliveries");
    if let Some(value) = &deliveries
        && value.number(1..=1).is_err()
    {
        let cause = "a message for a broker can only have deliveries = 1, which says that its sender never \
                     publishes it again; the faults expire and crash make it come again";
        return Err(value.error(cause.into()));
    }
    let names: Vec<_> = captured.iter().map(String::as_str).collect();
    for value in ["key", "headers", "json", "body"].iter().filter_map(|key| table.get(key)) {
        template::check(&value, &names)?;
    }
    let header = |value: &Value<'_>| Ok::<_, ScriptError>((value.key.to_owned(), value.scalar()?));
    Ok(Message {
        line: table.line(),
        name,
        destination: destination(table)?,
        key: table.get("key").map(|value| value.scalar()).transpose()?,
        headers: table.pairs("headers")?.iter().map(header).collect::<Result<_, _>>()?,
        body: super::request::body(table)?,
        may_repeat: deliveries.is_none(),
    })
}

fn destination(table: &Table<'_>) -> Result<Destination, ScriptError> {
    let given: Vec<_> = DESTINATION_KEYS.iter().filter_map(|key| table.get(key)).collect();
    let [value] = &given[..] else {
        return Err(
            table.error("a message for a broker needs exactly one of topic, queue and exchange".into())
        );
    };
    let allowed: &[&str] = match value.key {
        "topic" => &["key", "partition"],
        "queue" => &["key"],
        _ => &["routing_key"],
    };
    if let Some(other) =
        BROKER_KEYS.iter().filter(|key| !allowed.contains(key)).find_map(|key| table.get(key))
    {
        return Err(other.error(format!("a message with the key {} has no {}", value.key, other.key)));
    }
    let name = name(value)?;
    Ok(match value.key {
        "topic" => Destination::Topic { name, partition: table.number("partition", 0..=PARTITIONS_MAX - 1)? },
        "queue" => Destination::Queue(name),
        _ => Destination::Exchange {
            name,
            routing_key: table.string("routing_key")?.unwrap_or_default().to_owned(),
        },
    })
}

/// Rejects duplicate topics, too many messages, and messages sent to a partition that does not exist.
pub(super) fn check(file: &Parts) -> Result<(), ScriptError> {
    for (index, topic) in file.topics.iter().enumerate() {
        if file.topics[..index].iter().any(|earlier| earlier.name == topic.name) {
            return Err(error_at(topic.line, format!("the topic {} is declared twice", clip(&topic.name))));
        }
    }
    if let Some(message) = file.messages.get(MESSAGES_MAX) {
        return Err(error_at(
            message.line,
            format!("there are more than the limit of {MESSAGES_MAX} messages"),
        ));
    }
    for message in &file.messages {
        let Destination::Topic { name, partition } = &message.destination else { continue };
        let count = file.topics.iter().find(|topic| topic.name == *name).map_or(1, |topic| topic.partitions);
        if let Some(partition) = partition.filter(|partition| *partition >= count) {
            let cause = format!(
                "the topic {} has no partition {partition}; they count from 0, and a [[topic]] says how many there are",
                clip(name)
            );
            return Err(error_at(message.line, cause));
        }
    }
    Ok(())
}
