//! How a publish fails in an outage.
//!
//! A broker that is down drops the publisher's connection and ends each new one, and SQS answers 503. The client library
//! then retries as it would in production. The other errors fail one publish at once, and serve older saved runs.

use std::fmt;

use crate::Protocol;

/// The failure that a publisher gets in place of its confirmation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum PublishError {
    /// Kafka answers with an error.
    KafkaError,
    /// A producer with `acks=0` gets no answer.
    KafkaSilence,
    /// RabbitMQ answers `basic.nack` on a channel with confirms.
    Nack,
    /// On any other channel the connection is lost, which the client learns only when it sends more.
    ConnectionClosed,
    /// SQS answers `ServiceUnavailable`.
    SqsUnavailable,
    /// The connection of a publisher that waits for a confirmation is dropped.
    Down(Protocol),
}

impl PublishError {
    /// Whether the publisher has asked for the result of its publish.
    pub fn is_reported(self) -> bool {
        !matches!(self, Self::KafkaSilence | Self::ConnectionClosed)
    }
}

impl fmt::Display for PublishError {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::KafkaError => "Kafka answers with an error",
            Self::KafkaSilence => "Kafka is down, and acks=0 hides that",
            Self::Nack => "RabbitMQ answers with a nack",
            Self::ConnectionClosed => "the connection to RabbitMQ is lost",
            Self::Down(protocol) => return write!(out, "{} is down", protocol.name()),
            Self::SqsUnavailable => "SQS is unavailable",
        })
    }
}
