//! Defines the parameters of the order-status scenario.

use model::spec::catalog::Setting;

use crate::content::scenarios::acting::{self, OUTSIDER_SETTING};
use crate::content::scenarios::setting;

const BUFFER_TIME_OUT: &str = "How long a buffered event waits for its predecessor before it is applied \
    anyway. 0 means no limit. The timeout is checked only when the order's next event is handled.";

/// All parameters, in form order.
pub(super) fn all() -> Vec<Setting> {
    [work(), network(), source(), group(), other()].concat()
}

/// The workload and its actors.
fn work() -> Vec<Setting> {
    vec![
        setting("orders", "Orders")
            .help("Number of orders that the shop publishes events for.")
            .range(1..=50, "orders")
            .default(1),
        setting("steps", "Events per order")
            .help("How far each order gets: placed, paid, packed, shipped, delivered.")
            .range(2..=5, "steps")
            .default(2),
        setting("consumers", "Consumers")
            .help("Number of consumers that receive events.")
            .range(1..=16, "consumers")
            .default(2),
        setting("partitions", "Partitions")
            .help("Number of partitions, for strategies that use them.")
            .range(1..=16, "partitions")
            .default(2),
        setting("routed_by", "Partition key")
            .help(
                "The field that selects an event's partition. One customer places three of every four orders \
                 (a hot key). There are only two countries (low cardinality).",
            )
            .options(&[("order", "Order"), ("customer", "Customer"), ("country", "Country")]),
        setting("together", "Consumer batch size")
            .help(
                "The most events that a consumer takes from a partition, applies in one transaction and \
                 acknowledges together. Events behind a failed one are returned without counting an attempt, \
                 although many queues count one. Needs partitions. A consumer that acks before handling \
                 takes one event at a time.",
            )
            .range(1..=500, "events")
            .default(1),
        acting::acknowledged(),
        acting::ack_timeout(),
        setting("second_hop", "Second hop")
            .help(
                "Adds a forwarder that republishes the events to a second topic, which the consumers read. \
                 It keys them by order again, or by step. Needs partitions.",
            )
            .options(&[("direct", "None"), ("by-order", "Keyed by order"), ("by-step", "Keyed by step")]),
        setting("deltas", "Delta events")
            .help("Each event carries only a change (one more step) instead of the full state.")
            .off_by_default(),
        setting("buffer_span", "Buffer size")
            .help("The buffer accepts events that are at most this many versions ahead of the view.")
            .range(1..=5, "versions")
            .default(5),
        setting("buffer_ms", "Buffer timeout")
            .help(BUFFER_TIME_OUT)
            .range(0..=10_000, "ms")
            .zero_means("off")
            .default(0),
    ]
}

/// Network and publishing faults.
fn network() -> Vec<Setting> {
    vec![
        setting("clock_skew_ms", "Clock skew")
            .help("Every second event gets its timestamp from a simulated clock that is this far ahead.")
            .range(0..=1_000, "ms")
            .default(0),
        setting("held_back", "Delayed messages")
            .help("Share of messages that the simulated network delays by 60 ms.")
            .range(0..=100, "%")
            .default(0),
        setting("doubled", "Duplicated messages")
            .help("Share of messages that the simulated network delivers twice.")
            .range(0..=100, "%")
            .default(0),
        setting("lost_messages", "Lost messages")
            .help(
                "Share of messages whose first delivery the simulated network drops. The broker redelivers \
                 after the ack timeout.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("lost_acks", "Lost acks")
            .help(
                "Share of acks that the simulated network drops. The broker redelivers after the ack \
                 timeout, and the partition waits, as in a queue. A consumer that commits offsets reads on, \
                 and sees the event again only after a restart or a rebalance.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("lost_confirms", "Lost publish confirmations")
            .help(
                "Share of publishes that reach the broker but are not confirmed. The publisher sends them \
                 again.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("failed_sends", "Failed sends")
            .help(
                "Share of events whose first send fails before it reaches the broker. The publisher sends \
                 them again.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("in_flight", "Max in-flight publishes")
            .help(
                "The most events that the publisher sends without a confirmation. A resent event lands \
                 behind those sent after it.",
            )
            .range(1..=5, "events")
            .default(1),
        setting("wrong_key", "Wrong partition keys")
            .help("Share of events that are published under a key of their own instead of their order's key.")
            .range(0..=100, "%")
            .default(0),
        setting("grows_at_ms", "Add partition at")
            .help(
                "When a partition is added, in run time. Some keys then move to another partition. 0 means \
                 never.",
            )
            .range(0..=10_000, "ms")
            .default(0),
    ]
}

/// Faults at the source.
fn source() -> Vec<Setting> {
    vec![
        setting("numbering", "Source versions")
            .help(
                "The source numbers each order's events. It can lose its counter halfway, as after a restore \
             from an old backup, and restart at 1. With an epoch, it restarts at 1001 instead.",
            )
            .options(&[
                ("steady", "Always increasing"),
                ("anew", "Reset halfway"),
                ("epoch", "Reset with a new epoch"),
            ]),
    ]
}

/// Faults in the consumer group.
fn group() -> Vec<Setting> {
    vec![
        setting(OUTSIDER_SETTING, "Unprotected consumer")
            .help(
                "The last consumer runs an old release that ignores the strategy and applies events as they \
                 arrive. Use at least two consumers.",
            )
            .off_by_default(),
        setting("rebalance", "Rebalance")
            .help("Reassign a partition to the next consumer when its owner is silent for the ack timeout.")
            .off_by_default(),
        setting("joins_at_ms", "Consumer joins at")
            .help(
                "When the last of several consumers joins, in run time. 0 means at the start. It takes over \
                 its partitions at once, including events that another consumer is still handling.",
            )
            .range(0..=10_000, "ms")
            .default(0),
        setting("pauses", "Process pause rate")
            .help("Chance that a process pauses before a step for one second, without noticing.")
            .range(0..=50, "%")
            .default(0),
    ]
}

/// Failed events, retries and dead letters.
fn other() -> Vec<Setting> {
    vec![
        setting("failures", "Transient failures")
            .help(
                "Share of events that fail on the first attempt, because a dependency does not respond, and \
                 succeed on the second.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("retry_topic", "Retry location")
            .help(
                "Where a failed event is retried. In place, it blocks its partition. On a retry topic, later \
                 events can overtake it.",
            )
            .options(&[("at-its-place", "In place"), ("retry-topic", "Retry topic")]),
        setting("poisoned", "Poison messages")
            .help("Share of messages that no consumer can read. The consumers are fixed before a redrive.")
            .range(0..=100, "%")
            .default(0),
        setting("deliveries_max", "Delivery limit")
            .help("A message moves to the dead-letter queue after this many deliveries. 0 means never.")
            .range(0..=20, "deliveries")
            .zero_means("off")
            .default(0),
        setting("redrive", "Redrive")
            .help("When all actors are idle, an operator republishes the dead letters one by one, in order.")
            .off_by_default(),
        setting("crashes", "Crash rate")
            .help("Chance that a process, including the publisher, crashes before a step.")
            .range(0..=50, "%")
            .default(0),
    ]
}
