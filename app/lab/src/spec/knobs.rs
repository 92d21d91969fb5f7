//! Names the workload parameters that both scenarios and explanations or diagrams use.
//!
//! A name that ends in `_ms` is in milliseconds of run time.

/// When a consumer acknowledges a message: 0 after processing it, 1 before.
pub const ACKNOWLEDGED: &str = "acknowledged";
/// How long the broker waits for an acknowledgement before it redelivers.
pub const ACK_TIMEOUT_MS: &str = "ack_timeout_ms";
/// Its default, which also applies to a stored spec that lacks the parameter.
pub const ACK_TIMEOUT_MS_DEFAULT: u64 = 500;
/// Which anomaly the transactions are interleaved for.
pub const ANOMALY: &str = "anomaly";
/// How many take messages.
pub const CONSUMERS: &str = "consumers";
/// Crashes that the seed decides, in per cent of the steps.
pub const CRASHES: &str = "crashes";
/// For how long the broker cannot be reached, in milliseconds of run time.
pub const OUTAGE_MS: &str = "outage_ms";
/// Whether an outage of the database cuts or stalls.
pub const DATABASE_MANNER: &str = "database_manner";
/// After how many deliveries a message goes to the dead letters.
pub const DELIVERIES_MAX: &str = "deliveries_max";
/// What a charge is: 0 for a row of the ledger, 1 for a call to the provider.
pub const EFFECT: &str = "effect";
/// How many messages a publisher sends without waiting for their confirmations.
pub const IN_FLIGHT: &str = "in_flight";
/// When the last consumer joins.
pub const JOINS_AT_MS: &str = "joins_at_ms";
/// How long ids are kept; 0 for ever.
pub const KEPT_MS: &str = "kept_ms";
/// How long a lease lasts.
pub const LEASE_MS: &str = "lease_ms";
/// Whether the outbox gives the number of a removed row to another one. Only a relay that goes by numbers uses it.
pub const NUMBERS_AGAIN: &str = "numbers_again";
/// Among transfers, between which accounts they go; elsewhere, how many orders there are.
pub const ORDERS: &str = "orders";
/// Whether an unprotected writer bypasses the strategy.
pub const OUTSIDER: &str = "outsider";
/// How many partitions a strategy has that has any.
pub const PARTITIONS: &str = "partitions";
/// Pauses that the seed decides, in per cent of the steps.
pub const PAUSES: &str = "pauses";
/// Messages that no consumer can read, in per cent.
pub const POISONED: &str = "poisoned";
/// How many units of each product there are at the start.
pub const QUANTITY: &str = "quantity";
/// Whether there are partitions, where a spec chooses that: 0 for a queue that all consumers share.
pub const QUEUE: &str = "queue";
/// Whether an operator redrives dead letters.
pub const REDRIVE: &str = "redrive";
/// After how long a life a relay is killed; 0 for never.
pub const RELAY_KILLED_MS: &str = "relay_killed_ms";
/// Whether a forwarder publishes on into a second topic, and by which key.
pub const SECOND_HOP: &str = "second_hop";
/// When the replication slot is dropped; 0 for never.
pub const SLOT_DROPPED_AT_MS: &str = "slot_dropped_at_ms";
/// Whether that slot is made only when the relay first looks.
pub const SLOT_LATE: &str = "slot_late";

/// All of them.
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
