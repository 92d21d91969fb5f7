//! A message, and where it is sent.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use amq_protocol::protocol::basic::AMQPProperties;
use bytes::Bytes;
use serde_json::Value as Json;

/// Where a message is sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Address {
    /// A topic of Kafka. Without a partition, the key decides, or else the partitions take turns.
    Topic {
        /// The topic.
        name: String,
        /// From 0.
        partition: Option<usize>,
    },
    /// An exchange of AMQP. The one without a name routes to the queue that the key names.
    Exchange {
        /// The exchange.
        name: String,
        /// What its bindings match.
        routing_key: String,
    },
    /// A queue of SQS.
    Queue(String),
}

/// A message that is not published yet.
#[derive(Debug, Clone)]
pub struct Draft {
    /// Where it goes.
    pub address: Address,
    /// Its name in the test file.
    pub name: Option<String>,
    /// The key of Kafka, or the message group of SQS.
    pub key: Option<Bytes>,
    /// Headers, or the attributes of SQS.
    pub headers: Vec<(String, Bytes)>,
    /// None for a tombstone of Kafka.
    pub body: Option<Bytes>,
    /// Whether it is a message of the test file whose sender may publish it again.
    pub may_repeat: bool,
    /// Whether it is the second publish of such a message.
    pub(crate) is_copy: bool,
    /// Milliseconds since 1970.
    pub(crate) timestamp: i64,
    pub(crate) envelope: Envelope,
}

/// What a client has sent besides, and its consumer gets back.
#[derive(Debug, Clone)]
pub(crate) enum Envelope {
    None,
    Amqp(Box<AMQPProperties>),
    /// The names of the headers that have no value.
    Kafka(Vec<String>),
    Sqs {
        attributes: Json,
        deduplication_id: Option<String>,
        delay: Option<Duration>,
    },
}

#[derive(Debug, Clone)]
pub(crate) struct Message {
    /// From 1, in the order of publishing.
    pub number: usize,
    pub draft: Draft,
}

/// A message that a process has published in a run.
#[derive(Debug, Clone)]
pub struct Published {
    /// As in [`crate::BrokerStep::messages`].
    pub number: usize,
    /// What was published.
    pub message: Draft,
}

impl Address {
    /// The topic, the queue or the routing key; or the exchange, if the key is empty.
    pub fn destination(&self) -> &str {
        match self {
            Self::Exchange { name, routing_key } if routing_key.is_empty() => name,
            Self::Exchange { routing_key, .. } => routing_key,
            Self::Topic { name, .. } | Self::Queue(name) => name,
        }
    }
}

impl Draft {
    /// A message without a name, a key or headers.
    pub fn new(address: Address, body: Bytes) -> Self {
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        Self {
            address,
            name: None,
            key: None,
            headers: Vec::new(),
            body: Some(body),
            may_repeat: false,
            is_copy: false,
            timestamp: now.as_millis() as i64,
            envelope: Envelope::None,
        }
    }

    /// The property `message_id` of AMQP, by which a consumer may recognise a duplicate.
    pub fn amqp_message_id(&self) -> Option<&str> {
        let Envelope::Amqp(properties) = &self.envelope else { return None };
        properties.message_id().as_ref().map(|id| id.as_str())
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        self.body.as_deref().unwrap_or_default()
    }

    pub(crate) fn size(&self) -> usize {
        let headers: usize = self.headers.iter().map(|(name, value)| name.len() + value.len()).sum();
        self.bytes().len() + self.key.as_ref().map_or(0, Bytes::len) + headers
    }

    pub(crate) fn label(&self, number: usize) -> String {
        match &self.name {
            Some(name) if self.is_copy => format!("the copy of \"{name}\""),
            Some(name) => format!("\"{name}\""),
            None => format!("message {number}"),
        }
    }
}

impl Message {
    pub(crate) fn label(&self) -> String {
        self.draft.label(self.number)
    }
}
