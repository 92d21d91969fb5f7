//! Defines what a shop's broker reports about itself.

use serde::{Deserialize, Serialize};

/// The name of Apache Kafka in `engine.broker`.
pub const KAFKA: &str = "kafka";
/// The name of RabbitMQ in `engine.broker`.
pub const RABBITMQ: &str = "rabbitmq";
/// The catalog's port for the brokers that the shop can use and the labs cannot.
pub const SHOP_BROKER_PORT: &str = "shop-broker";

/// One partition or queue. Fields that the broker does not have are left out.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemLane"))]
pub struct Lane {
    /// The partition, from 0; null for RabbitMQ's shared queue.
    pub partition: Option<u8>,
    /// The consumer that owns it, from 0; null while it has none, and for the shared queue.
    pub owner: Option<u8>,
    /// While its owner is dead or stalled: the time until the broker is expected to hand it to another.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reassigned_in_ms: Option<u64>,
    /// On Kafka, the offset that the next record will get.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub end_offset: Option<u64>,
    /// On Kafka, the offset that the group has committed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub committed_offset: Option<u64>,
    /// On RabbitMQ, the messages that wait for a consumer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ready: Option<u64>,
    /// On RabbitMQ, the messages that consumers have received and not acknowledged.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub unacknowledged: Option<u64>,
}

/// The broker's own view of a shop.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemBroker"))]
pub struct BrokerState {
    /// The name of Kafka's topic and consumer group, or of RabbitMQ's exchange, with which its queues' names begin.
    /// Null on the other brokers.
    pub name: Option<String>,
    /// The partitions or queues.
    pub lanes: Vec<Lane>,
}
