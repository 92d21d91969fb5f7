//! What happens to a message, as a step of a run.

use bytes::Bytes;

use crate::message::Message;

/// What a step does.
// Saved runs hold hashes of these, so their order must stay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Act {
    /// A process publishes.
    Publish,
    /// A consumer gets a message.
    Receive,
    /// The same, and the broker forgets the message at once.
    ReceiveWithAutoAck,
    /// A consumer acknowledges or deletes a message.
    Ack,
    /// It gives a message back.
    Requeue,
    /// It gives a message up, which may become a dead letter.
    Reject,
    /// It commits offsets.
    Commit,
    /// Its timer does.
    AutoCommit,
    /// It loses its messages or partitions while it lives.
    Lose,
    /// It is assigned partitions in a rebalance.
    Assign,
    /// Time passes, and a message expires, arrives or becomes visible.
    Due,
    /// A consumer that has lost its partitions is back in its group, and is to get some.
    Rejoin,
    /// Their owner gives them up.
    Revoke,
    /// The sender of a test file's message crashes and publishes it again. The step has the numbers of the original and
    /// of the copy.
    Republish,
}

impl Act {
    /// Whether partitions move between the members of a group.
    pub fn is_rebalance(self) -> bool {
        matches!(self, Self::Assign | Self::Rejoin | Self::Revoke)
    }
}

/// A step of a producer or a consumer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrokerStep {
    /// What it does.
    pub act: Act,
    /// For people, without the body: `acks "first credit"`.
    pub title: String,
    /// The body of the first message that is published or received.
    pub body: Option<Bytes>,
    /// The numbers of its messages. They count the messages of a run in the order of publishing.
    pub messages: Vec<usize>,
    /// The destination or the source, named as in every run.
    pub subject: String,
    /// The queues and partitions whose order it changes or depends on. Steps that share none commute.
    pub places: Vec<String>,
    /// The topic of a received Kafka record.
    pub topic: Option<String>,
    /// The key of a received Kafka record.
    pub key: Option<Bytes>,
}

impl BrokerStep {
    pub(crate) fn new(act: Act, title: String) -> Self {
        Self {
            act,
            title,
            body: None,
            messages: Vec::new(),
            subject: String::new(),
            places: Vec::new(),
            topic: None,
            key: None,
        }
    }

    /// `source` follows "from".
    pub(crate) fn receive(act: Act, message: &Message, is_again: bool, source: &str) -> Self {
        let again = if is_again { " again" } else { "" };
        let ack = if act == Act::ReceiveWithAutoAck { " with auto-ack" } else { "" };
        Self {
            body: message.draft.body.clone(),
            messages: vec![message.number],
            ..Self::new(act, format!("receives {}{again} from {source}{ack}", message.label()))
        }
    }

    /// Whether a consumer gets a message in it.
    pub fn is_delivery(&self) -> bool {
        matches!(self.act, Act::Receive | Act::ReceiveWithAutoAck)
    }
}
