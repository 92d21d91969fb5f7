//! Challenges on dual writes and the outbox.

use model::teaching::challenge::{Goal, Means};

use super::Plan;

pub(super) const ALL: [Plan; 5] = [
    Plan {
        name: "nobody-was-told",
        title: "Lose an event in a dual write",
        setting: "A service saves an order, commits, and then publishes an event. Inject one crash so that \
                  the order exists but its event is never published.",
        hint: "Crash the service between the commit and the publish.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "order-placed",
        strategy: "publish-after-commit",
        invariant: "no-event-lost",
        settings: &[],
        premises: "a crash between commit and publish",
        extra_crashes: &[],
    },
    Plan {
        name: "the-order-that-never-was",
        title: "Cause a phantom event",
        setting: "The service now publishes first and commits afterwards. Inject one crash so that an event \
                  announces an order that does not exist.",
        hint: "A crash rolls back the transaction, but not the published message. Crash the service before \
               its commit.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "order-placed",
        strategy: "publish-before-commit",
        invariant: "no-phantom",
        settings: &[],
        premises: "a crash between publish and commit",
        extra_crashes: &[],
    },
    Plan {
        name: "slow-to-publish",
        title: "Reorder events with a slow publisher",
        setting: "Two services each place an order and then change the other's order. Each commits and then \
                  publishes. Choose the order of their steps so that a change is published before the order \
                  that it changes.",
        hint: "Let service-1 commit order-1, and stop it before it publishes. Step service-2 through its \
               own order until it has published its change to order-1. Then let service-1 publish.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "order-placed",
        strategy: "publish-after-commit",
        invariant: "order-kept-per-key",
        settings: &[],
        premises: "two services write the same order, and the first is slow to publish",
        extra_crashes: &[],
    },
    Plan {
        name: "told-for-certain",
        title: "Fix the dual write",
        setting: "The process that publishes crashes just before it does so. Choose a strategy that loses \
                  no event and announces only committed orders.",
        hint: "Write the event to a table in the order's transaction, and let a relay publish it from there.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "order-placed",
        strategy: "publish-after-commit",
        invariant: "no-event-lost",
        settings: &[],
        premises: "a crash between commit and publish",
        extra_crashes: &["relay/publish#1"],
    },
    Plan {
        name: "the-relay-dies",
        title: "Cause a duplicate from the relay",
        setting: "A relay publishes each outbox row and marks it as sent. The consumer does not \
                  deduplicate. Inject one crash so that an order is shipped twice.",
        hint: "The relay publishes every unmarked row. Crash it after the publish, before it marks the \
               row.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "order-placed",
        strategy: "outbox-polling",
        invariant: "no-double-effect",
        settings: &[],
        premises: "no inbox, and a relay crashes after the broker confirms and before it marks the row",
        extra_crashes: &[],
    },
];
