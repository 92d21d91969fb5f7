//! Defines the parameters of the order-status scenario.

use model::spec::catalog::Setting;

use crate::content::scenarios::acting::{self, OUTSIDER_SETTING};
use crate::content::scenarios::{named, or_at_zero, setting};

const BUFFER_TIME_OUT: &str = "How long a buffered event waits for its predecessor before it is applied \
    anyway. 0 means no limit. The timeout is checked only when the order's next event is handled.";

/// All parameters, in form order.
pub(super) fn all() -> Vec<Setting> {
    [work(), network(), source(), group(), other()].concat()
}

/// The workload and its actors.
fn work() -> Vec<Setting> {
    vec![
        setting(
            "orders",
            "Orders",
            "Number of orders that the shop publishes events for.",
            "orders",
            [1, 50, 1],
        ),
        setting(
            "steps",
            "Events per order",
            "How far each order gets: placed, paid, packed, shipped, delivered.",
            "steps",
            [2, 5, 2],
        ),
        setting(
            "consumers",
            "Consumers",
            "Number of consumers that receive events.",
            "consumers",
            [1, 16, 2],
        ),
        setting(
            "partitions",
            "Partitions",
            "Number of partitions, for strategies that use them.",
            "partitions",
            [1, 16, 2],
        ),
        named(
            "routed_by",
            "Partition key",
            "The field that selects an event's partition. One customer places three of every four orders (a \
             hot key). There are only two countries (low cardinality).",
            &[("order", "Order"), ("customer", "Customer"), ("country", "Country")],
        ),
        setting(
            "together",
            "Consumer batch size",
            "The most events that a consumer takes from a partition, applies in one transaction and \
             acknowledges together. Events behind a failed one are returned without counting an attempt, \
             although many queues count one. Needs partitions. A consumer that acks before handling takes \
             one event at a time.",
            "events",
            [1, 500, 1],
        ),
        acting::acknowledged(),
        acting::ack_timeout(),
        named(
            "second_hop",
            "Second hop",
            "Adds a forwarder that republishes the events to a second topic, which the consumers read. It \
             keys them by order again, or by step. Needs partitions.",
            &[("direct", "None"), ("by-order", "Keyed by order"), ("by-step", "Keyed by step")],
        ),
        setting(
            "deltas",
            "Delta events",
            "Each event carries only a change (one more step) instead of the full state.",
            "",
            [0, 1, 0],
        ),
        setting(
            "buffer_span",
            "Buffer size",
            "The buffer accepts events that are at most this many versions ahead of the view.",
            "versions",
            [1, 5, 5],
        ),
        or_at_zero("off", setting("buffer_ms", "Buffer timeout", BUFFER_TIME_OUT, "ms", [0, 10_000, 0])),
    ]
}

/// Network and publishing faults.
fn network() -> Vec<Setting> {
    vec![
        setting(
            "clock_skew_ms",
            "Clock skew",
            "Every second event gets its timestamp from a simulated clock that is this far ahead.",
            "ms",
            [0, 1_000, 0],
        ),
        setting(
            "held_back",
            "Delayed messages",
            "Share of messages that the simulated network delays by 60 ms.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "doubled",
            "Duplicated messages",
            "Share of messages that the simulated network delivers twice.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "lost_messages",
            "Lost messages",
            "Share of messages whose first delivery the simulated network drops. The broker redelivers \
             after the ack timeout.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "lost_acks",
            "Lost acks",
            "Share of acks that the simulated network drops. The broker redelivers after the ack timeout, \
             and the partition waits, as in a queue. A consumer that commits offsets reads on, and sees the \
             event again only after a restart or a rebalance.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "lost_confirms",
            "Lost publish confirmations",
            "Share of publishes that reach the broker but are not confirmed. The publisher sends them again.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "failed_sends",
            "Failed sends",
            "Share of events whose first send fails before it reaches the broker. The publisher sends them again.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "in_flight",
            "Max in-flight publishes",
            "The most events that the publisher sends without a confirmation. A resent event lands behind \
             those sent after it.",
            "events",
            [1, 5, 1],
        ),
        setting(
            "wrong_key",
            "Wrong partition keys",
            "Share of events that are published under a key of their own instead of their order's key.",
            "%",
            [0, 100, 0],
        ),
        setting(
            "grows_at_ms",
            "Add partition at",
            "When a partition is added, in run time. Some keys then move to another partition. 0 means \
             never.",
            "ms",
            [0, 10_000, 0],
        ),
    ]
}

/// Faults at the source.
fn source() -> Vec<Setting> {
    vec![named(
        "numbering",
        "Source versions",
        "The source numbers each order's events. It can lose its counter halfway, as after a restore from \
         an old backup, and restart at 1. With an epoch, it restarts at 1001 instead.",
        &[("steady", "Always increasing"), ("anew", "Reset halfway"), ("epoch", "Reset with a new epoch")],
    )]
}

/// Faults in the consumer group.
fn group() -> Vec<Setting> {
    vec![
        setting(
            OUTSIDER_SETTING,
            "Unprotected consumer",
            "The last consumer runs an old release that ignores the strategy and applies events as they \
             arrive. Use at least two consumers.",
            "",
            [0, 1, 0],
        ),
        setting(
            "rebalance",
            "Rebalance",
            "Reassign a partition to the next consumer when its owner is silent for the ack timeout.",
            "",
            [0, 1, 0],
        ),
        setting(
            "joins_at_ms",
            "Consumer joins at",
            "When the last of several consumers joins, in run time. 0 means at the start. It takes over its \
             partitions at once, including events that another consumer is still handling.",
            "ms",
            [0, 10_000, 0],
        ),
        setting(
            "pauses",
            "Process pause rate",
            "Chance that a process pauses before a step for one second, without noticing.",
            "%",
            [0, 50, 0],
        ),
    ]
}

/// Failed events, retries and dead letters.
fn other() -> Vec<Setting> {
    vec![
        setting(
            "failures",
            "Transient failures",
            "Share of events that fail on the first attempt, because a dependency does not respond, and \
             succeed on the second.",
            "%",
            [0, 100, 0],
        ),
        named(
            "retry_topic",
            "Retry location",
            "Where a failed event is retried. In place, it blocks its partition. On a retry topic, later \
             events can overtake it.",
            &[("at-its-place", "In place"), ("retry-topic", "Retry topic")],
        ),
        setting(
            "poisoned",
            "Poison messages",
            "Share of messages that no consumer can read. The consumers are fixed before a redrive.",
            "%",
            [0, 100, 0],
        ),
        or_at_zero(
            "off",
            setting(
                "deliveries_max",
                "Delivery limit",
                "A message moves to the dead-letter queue after this many deliveries. 0 means never.",
                "deliveries",
                [0, 20, 0],
            ),
        ),
        setting(
            "redrive",
            "Redrive",
            "When all actors are idle, an operator republishes the dead letters one by one, in order.",
            "",
            [0, 1, 0],
        ),
        setting(
            "crashes",
            "Crash rate",
            "Chance that a process, including the publisher, crashes before a step.",
            "%",
            [0, 50, 0],
        ),
    ]
}
