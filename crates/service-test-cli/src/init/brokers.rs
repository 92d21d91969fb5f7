//! Recognises the client of a broker in a project's manifests.

use super::files::pattern;
use super::worker::requires;

/// A broker, and how a process usually gets its address.
#[derive(Clone, Copy)]
pub(super) struct Broker {
    pub variable: &'static str,
    pub placeholder: &'static str,
    /// The key of a `[[message]]` that names its destination.
    pub destination: &'static str,
}

const AMQP: Broker = Broker { variable: "AMQP_URL", placeholder: "amqp_url", destination: "queue" };
const KAFKA: Broker =
    Broker { variable: "KAFKA_BROKERS", placeholder: "kafka_brokers", destination: "topic" };
const SQS: Broker = Broker { variable: "SQS_URL", placeholder: "sqs_url", destination: "queue" };

/// Each client by a word of its package's name. boto3 serves every service of AWS, so it says nothing.
const CLIENTS: [(&str, Broker); 24] = [
    ("amqplib", AMQP),
    ("amqp-connection-manager", AMQP),
    ("nestjs-rabbitmq", AMQP),
    ("pika", AMQP),
    ("aio-pika", AMQP),
    ("amqp091-go", AMQP),
    ("spring-boot-starter-amqp", AMQP),
    ("kafkajs", KAFKA),
    ("node-rdkafka", KAFKA),
    ("kafka-javascript", KAFKA),
    ("confluent-kafka", KAFKA),
    ("aiokafka", KAFKA),
    ("kafka-python", KAFKA),
    ("spring-kafka", KAFKA),
    ("kafka-clients", KAFKA),
    ("sarama", KAFKA),
    ("franz-go", KAFKA),
    ("confluent-kafka-go", KAFKA),
    ("kafka-go", KAFKA),
    ("sqs-consumer", SQS),
    ("client-sqs", SQS),
    // The extras of a framework, as in `faststream[rabbit]`.
    ("rabbit", AMQP),
    ("rabbitmq", AMQP),
    ("kafka", KAFKA),
];

/// The first client that the manifests name or the code creates, and its broker.
pub(super) fn client(manifests: &str, code: &str) -> Option<(&'static str, Broker)> {
    let of_sdk = || {
        pattern!(r#"(client|resource)\(\s*(service_name=)?["']sqs["']|/service/sqs"|AWS\.SQS\("#)
            .is_match(code)
            .then_some(("SQS", SQS))
    };
    CLIENTS.into_iter().find(|(package, _)| requires(manifests, package)).or_else(of_sdk)
}
