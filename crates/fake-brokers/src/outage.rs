//! How a publish fails in an outage.
//!
//! A broker that is down drops the publisher's connection and ends each new one, and SQS answers 503. The client library
//! then retries as it would in production. The other errors fail one publish at once, which tests the code behind a client
//! whose retries outlast the outage.

use std::fmt;

use crate::Protocol;

/// The failure that a publisher gets in place of its confirmation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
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

/// Advice that makes a client give up on a publish within seconds. `software` is the name that a Kafka client has
/// sent in its handshake, or empty.
pub(crate) fn way_to_give_up(protocol: Protocol, software: &str) -> &'static str {
    match (protocol, software) {
        (Protocol::Amqp, _) => "make the publish give up within 4 s",
        (Protocol::Sqs, _) => "set the SDK's max_attempts=2",
        // These two clients refuse a delivery timeout below the request timeout plus the linger time.
        (_, "apache-kafka-java") => {
            "set the producer's delivery.timeout.ms=4000, request.timeout.ms=3000 and max.block.ms=4000"
        }
        (_, "kafka-python") => "set the producer's delivery_timeout_ms=4000 and request_timeout_ms=3000",
        (_, "sarama") => "set Producer.Retry.Max=1 and Metadata.Retry.Max=1",
        _ if software.contains("rdkafka") || software.starts_with("confluent-kafka") => {
            "set the producer's delivery.timeout.ms=4000 (also called message.timeout.ms)"
        }
        // Neither kafkajs nor aiokafka sends its name. An idempotent producer of aiokafka retries for ever.
        _ => {
            "lower the producer's retries (kafkajs: retry: { retries: 1 } in Kafka() and producer(); aiokafka: \
             request_timeout_ms=3000, enable_idempotence=False)"
        }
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
