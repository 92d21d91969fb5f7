//! Challenges on message order.

use model::teaching::challenge::{Goal, Means};

use super::Plan;

pub(super) const ALL: [Plan; 4] = [
    Plan {
        name: "overtaken",
        title: "Reorder two events",
        setting: "An order is placed and then paid. Both events go to one queue, in that order. Two \
                  consumers write each event's status to the view. Choose the order of their steps so that \
                  the status goes backwards.",
        hint: "Let each consumer receive one event. Then let the consumer with the newer event write first.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "order-status",
        strategy: "arrival-order",
        invariant: "view-never-goes-back",
        settings: &[],
        premises: "two consumers on one queue, and two events of one order",
        extra_crashes: &[],
    },
    Plan {
        name: "small-steps",
        title: "Lose a delta to a version check",
        setting: "Consumers now skip an event if the view has a newer version. But each event is a delta: \
                  it carries only a change. Choose the order of steps so that a change is lost.",
        hint: "No later event repeats a skipped delta. Let the newer event be applied first.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "order-status",
        strategy: "version-ignore-stale",
        invariant: "no-event-lost",
        settings: &[],
        premises: "events are deltas, and one is overtaken by a newer one",
        extra_crashes: &[],
    },
    Plan {
        name: "small-steps-safe",
        title: "Apply every delta",
        setting: "The same deltas arrive in the interleaving that lost one. Choose a strategy that applies \
                  them all.",
        hint: "Either make an early event wait for its predecessor, or prevent reordering: one key, one \
               partition, one consumer.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "order-status",
        strategy: "version-ignore-stale",
        invariant: "no-event-lost",
        settings: &[],
        premises: "events are deltas, and one is overtaken by a newer one",
        extra_crashes: &[],
    },
    Plan {
        name: "in-order-and-twice",
        title: "Cause a duplicate in a partition",
        setting: "All events of an order go through one partition to one consumer, in order. Each event is \
                  a delta. Inject one crash so that an event is applied twice.",
        hint: "The broker redelivers unacknowledged events. Crash the consumer after it applies an event, \
               before the ack.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "order-status",
        strategy: "partitioned",
        invariant: "none-applied-twice",
        settings: &[],
        premises: "a crash before the ack",
        extra_crashes: &[],
    },
];
