//! How a publish fails in an outage.
//!
//! A client library retries a real outage for up to minutes before it tells its caller. So each stand-in answers with an
//! error that no library retries, and the caller learns of it at once.

use std::fmt;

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
            Self::SqsUnavailable => "SQS is unavailable",
        })
    }
}
