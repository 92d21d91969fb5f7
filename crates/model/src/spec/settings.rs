//! Names the workload parameters that both scenarios and explanations or pictures use.
//!
//! A name that ends in `_ms` is in milliseconds of run time.

/// When a consumer acknowledges a message: 0 after processing it, 1 before.
pub const ACKNOWLEDGED: &str = "acknowledged";
/// The time that the broker waits for an acknowledgement before it redelivers.
pub const ACK_TIMEOUT_MS: &str = "ack_timeout_ms";
/// Its default, which also applies to a stored spec that lacks the parameter.
pub const ACK_TIMEOUT_MS_DEFAULT: u64 = 500;
/// Which anomaly the transactions are interleaved for.
pub const ANOMALY: &str = "anomaly";
/// The number of consumers.
pub const CONSUMERS: &str = "consumers";
/// The rate of random crashes, in per cent of the steps.
pub const CRASHES: &str = "crashes";
/// For how long the broker cannot be reached, in milliseconds of run time.
pub const OUTAGE_MS: &str = "outage_ms";
/// Whether an outage of the database cuts or stalls.
pub const DATABASE_MANNER: &str = "database_manner";
/// The number of deliveries after which a message is dead-lettered.
pub const DELIVERIES_MAX: &str = "deliveries_max";
/// The effect of a charge: 0 for a row of the ledger, 1 for a call to the provider.
pub const EFFECT: &str = "effect";
/// The number of messages that a publisher sends without waiting for their confirmations.
pub const IN_FLIGHT: &str = "in_flight";
/// When the last consumer joins.
pub const JOINS_AT_MS: &str = "joins_at_ms";
/// The retention of ids; 0 for ever.
pub const KEPT_MS: &str = "kept_ms";
/// The duration of a lease.
pub const LEASE_MS: &str = "lease_ms";
/// Whether the outbox reuses the id of a deleted row. Only a relay that polls by id is affected.
pub const NUMBERS_AGAIN: &str = "numbers_again";
/// For transfers, which accounts they use; elsewhere, the number of orders.
pub const ORDERS: &str = "orders";
/// Whether an unprotected writer bypasses the strategy.
pub const OUTSIDER: &str = "outsider";
/// The number of partitions, for strategies that use them.
pub const PARTITIONS: &str = "partitions";
/// The rate of random process pauses, in per cent of the steps.
pub const PAUSES: &str = "pauses";
/// Messages that no consumer can read, in per cent.
pub const POISONED: &str = "poisoned";
/// The initial stock of each product.
pub const QUANTITY: &str = "quantity";
/// Whether there are partitions, in scenarios that offer the choice: 0 for one queue that all consumers share.
pub const QUEUE: &str = "queue";
/// Whether an operator redrives dead letters.
pub const REDRIVE: &str = "redrive";
/// The time for which a relay runs before it is killed; 0 for never.
pub const RELAY_KILLED_MS: &str = "relay_killed_ms";
/// Whether a forwarder republishes to a second topic, and by which key.
pub const SECOND_HOP: &str = "second_hop";
/// When the replication slot is dropped; 0 for never.
pub const SLOT_DROPPED_AT_MS: &str = "slot_dropped_at_ms";
/// Whether the replication slot is created only at the relay's first poll.
pub const SLOT_LATE: &str = "slot_late";

/// Parameter names that a test checks against the scenarios.
pub const ALL: [&str; 22] = [
    ACKNOWLEDGED,
    ANOMALY,
    CONSUMERS,
    CRASHES,
    DATABASE_MANNER,
    DELIVERIES_MAX,
    EFFECT,
    JOINS_AT_MS,
    KEPT_MS,
    LEASE_MS,
    ORDERS,
    OUTSIDER,
    PARTITIONS,
    PAUSES,
    POISONED,
    QUANTITY,
    QUEUE,
    REDRIVE,
    RELAY_KILLED_MS,
    SECOND_HOP,
    SLOT_DROPPED_AT_MS,
    SLOT_LATE,
];
