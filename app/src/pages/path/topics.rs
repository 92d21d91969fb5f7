//! Lists the steps that follow each lesson. A lesson that is not listed causes and fixes its bug in its own scene.

use super::Kind::{self, Challenge, Exercise, Scene};

/// A step's kind and name, and whether the step is extra.
type Entry = (Kind, &'static str, bool);

const fn step(kind: Kind, name: &'static str) -> Entry {
    (kind, name, false)
}

const fn extra(kind: Kind, name: &'static str) -> Entry {
    (kind, name, true)
}

/// The steps after the lesson with this name, in order.
pub fn after_lesson(name: &str) -> &'static [Entry] {
    TOPICS.iter().find(|(lesson, _)| *lesson == name).map(|(_, entries)| *entries).unwrap_or_default()
}

const TOPICS: &[(&str, &[Entry])] = &[
    (
        "lost-update",
        &[step(Challenge, "two-buyers"), step(Exercise, "lost-update"), extra(Exercise, "oversell")],
    ),
    (
        "wait-your-turn",
        &[step(Challenge, "two-buyers-safe"), step(Exercise, "deadlock"), extra(Exercise, "job-queue")],
    ),
    ("versions", &[step(Exercise, "optimistic-retry")]),
    ("two-rows", &[step(Challenge, "each-within-the-limit"), step(Challenge, "each-within-the-limit-safe")]),
    ("levels", &[step(Exercise, "write-skew")]),
    (
        "leases",
        &[
            step(Challenge, "the-holder-sleeps"),
            extra(Challenge, "the-late-fence"),
            step(Exercise, "fenced-write"),
        ],
    ),
    (
        "undo",
        &[
            step(Challenge, "half-an-order"),
            extra(Challenge, "money-for-nothing"),
            step(Challenge, "finish-what-you-began"),
        ],
    ),
    ("out-of-order", &[step(Challenge, "overtaken"), step(Exercise, "out-of-order")]),
    (
        "in-line",
        &[
            step(Challenge, "small-steps"),
            step(Challenge, "small-steps-safe"),
            extra(Challenge, "in-order-and-twice"),
        ],
    ),
    (
        "once-more",
        &[
            step(Challenge, "charged-twice"),
            extra(Challenge, "never-charged"),
            extra(Challenge, "both-look-first"),
            step(Challenge, "charged-once"),
            step(Exercise, "inbox"),
            extra(Exercise, "get-or-create"),
        ],
    ),
    ("another-service", &[step(Exercise, "idempotency-key"), step(Challenge, "somebody-elses-machine")]),
    (
        "two-systems",
        &[
            step(Challenge, "nobody-was-told"),
            extra(Challenge, "the-order-that-never-was"),
            extra(Challenge, "slow-to-publish"),
            step(Challenge, "told-for-certain"),
        ],
    ),
    ("relay", &[step(Challenge, "the-relay-dies"), step(Exercise, "outbox")]),
    (
        "whole-way",
        &[
            step(Scene, "read-your-write"),
            step(Scene, "replay"),
            step(Challenge, "asked-again"),
            extra(Challenge, "two-on-one-queue"),
            extra(Challenge, "shipped-again"),
            step(Challenge, "the-whole-way"),
        ],
    ),
];
