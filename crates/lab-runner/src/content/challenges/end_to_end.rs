//! Challenges on the end-to-end flow of an order.

use model::teaching::challenge::{Goal, Means};

use super::Plan;

pub(super) const ALL: [Plan; 4] = [
    Plan {
        name: "asked-again",
        title: "Cause a duplicate order",
        setting: "A service saves an order and its outbox event in one transaction, then responds to the \
                  customer. Inject one crash so that one purchase becomes two orders.",
        hint: "The customer retries when it gets no response, and this service does not deduplicate \
               requests. Crash the service after the commit, before it responds.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "shop",
        strategy: "outbox-alone",
        invariant: "no-double-order",
        settings: &[],
        premises: "a service crashes between its commit and its response",
        extra_crashes: &[],
    },
    Plan {
        name: "two-on-one-queue",
        title: "Reorder events on a shared queue",
        setting: "Two warehouse consumers share one queue and do not check versions. A customer places an \
                  order and then changes it. Choose the order of steps so that the warehouse handles the \
                  change first.",
        hint: "Step until both events are published. Let consumer-1 receive the first and stop there. Then \
               let consumer-2 receive the second and ship.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "shop",
        strategy: "no-stage",
        invariant: "order-kept-per-key",
        settings: &[],
        premises: "two consumers share one queue",
        extra_crashes: &[],
    },
    Plan {
        name: "shipped-again",
        title: "Cause a double shipment",
        setting: "The outbox loses no events, because its relay republishes every row that is not marked as \
                  sent. Inject one crash so that the warehouse ships one event twice.",
        hint: "This consumer does not deduplicate. Crash the relay before it marks the row, or the \
               consumer before its ack.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "shop",
        strategy: "outbox-alone",
        invariant: "no-double-effect",
        settings: &[],
        premises: "a relay crashes after the broker confirms and before it marks the row",
        extra_crashes: &[],
    },
    Plan {
        name: "the-whole-way",
        title: "End to end",
        setting: "A response is lost. A service crashes before it publishes, a relay before it marks a row, \
                  and a consumer before its ack. Choose a protection for each stage so that every invariant \
                  holds, even with a second service and a second consumer.",
        hint: "Requests, events and deliveries must each be recorded in the transaction that acts on them. \
               An order's events must also stay in order when there are two consumers.",
        goal: Goal::Keep,
        means: Means::Stages,
        faults_max: 0,
        scenario: "shop",
        strategy: "no-stage",
        invariant: "no-event-lost",
        settings: &[],
        premises: "a service crashes between its commit and its publish",
        extra_crashes: &["consumer-1/ack#1", "relay/mark#1"],
    },
];
