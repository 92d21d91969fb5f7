//! Lists the scenes that show a symptom, and the symptoms that only a scene shows.

use super::SqlSymptom;
use super::list::{MISSING_DATA, TWICE, WRONG_NUMBERS};

/// Scenes, each with the symptoms whose fix it shows.
pub(super) const SCENES: &[(&str, &[&str])] = &[
    ("lost-update", &["oversold", "overwritten", "optimistic-lock-exception", "data-still-wrong"]),
    ("row-lock", &["transaction-not-enough", "balance-mismatch"]),
    ("fencing", &["two-lock-holders", "zombie-consumer"]),
    ("compensation", &["paid-not-shipped"]),
    ("late-event", &["status-went-back", "redrive-overwrote"]),
    ("gap", &["skipped-delta"]),
    ("dead-letter", &["poison-message"]),
    ("retried-request", &["charged-twice", "two-orders"]),
    ("second-delivery", &["job-ran-twice", "dedup-cache", "batch-retried"]),
    ("dual-write", &["event-never-sent"]),
    ("broker-outage", &["outbox-marked-sent"]),
    ("relay-crash", &["shipped-twice"]),
    ("read-your-write", &["read-your-write"]),
    ("replay", &["replay-repeats-effects"]),
];

pub(super) const BLANK: SqlSymptom =
    SqlSymptom { name: "", title: "", source: "", also: &[], cause: "", fix: "", examples: &[], recipe: "" };

/// The symptoms, each with its heading.
pub(super) const SYMPTOMS: &[(&str, SqlSymptom)] = &[
    (
        MISSING_DATA,
        SqlSymptom {
            name: "read-your-write",
            title: "An order that was just placed is not in the list",
            also: &[
                "read your own writes",
                "stale read",
                "user does not see their own change",
                "404 not found right after create",
                "GET after POST returns old data",
                "saved change shows up in the UI only seconds later",
                "CQRS read model or projection is not updated yet after the command",
                "read replica lags behind the primary",
            ],
            cause: "The list reads a view that events update after the commit, and the read came first. This is \
                eventual consistency. A read replica lags in the same way.",
            fix: "Show the write's own response, or read the source table. Or return the version, and let the read \
                wait for it, with a timeout.",
            ..BLANK
        },
    ),
    (
        MISSING_DATA,
        SqlSymptom {
            name: "outbox-marked-sent",
            title: "The outbox says sent, but the broker never got the event",
            also: &[
                "marked as delivered or published while RabbitMQ or Kafka was down",
                "no publisher confirms",
            ],
            cause: "The relay marked the row when its client had only buffered the message, or it ignored an error. \
                Or no binding matched: RabbitMQ then drops the message, and still confirms it.",
            fix: "Mark a row only after the broker confirms it. In RabbitMQ, publish with `mandatory`, await the \
                confirm, and treat a returned message as a failure. In Kafka, await a send with `acks=all`. \
                Then mark the lost rows as unsent, once the consumers have an inbox.",
            recipe: "outbox",
            ..BLANK
        },
    ),
    (
        TWICE,
        SqlSymptom {
            name: "replay-repeats-effects",
            title: "A replay shipped old orders again, or changed nothing",
            also: &[
                "rebuilding a projection triggers side effects",
                "replaying events or resetting offsets resends old emails",
                "replayed events are ignored as already processed",
            ],
            cause: "One handler both writes the view and ships. Its inbox drops the whole replay, and without the \
                inbox every effect repeats.",
            fix: "Leave the inbox on, and replay into a handler that writes only the view.",
            ..BLANK
        },
    ),
    (
        TWICE,
        SqlSymptom {
            name: "batch-retried",
            title: "One item failed, and the retry repeated the whole batch",
            also: &[
                "partial batch failure",
                "successful records of an SQS, Kinesis or Kafka batch are processed again",
                "bulk job fails halfway, restarts from the beginning and resends to earlier recipients",
                "entire batch is redelivered and reprocessed, with duplicates of the finished items",
                "BatchListenerFailedException",
            ],
            cause: "The batch is acknowledged as a whole, but each item commits by itself. The retry starts at the \
                first item again.",
            fix: "Give each item its own ID in the inbox, so that a retry skips the finished ones. Reporting only \
                the failed items, as with Lambda's `ReportBatchItemFailures`, saves work, but a crash still repeats \
                them all.",
            recipe: "inbox",
            ..BLANK
        },
    ),
    (
        WRONG_NUMBERS,
        SqlSymptom {
            name: "data-still-wrong",
            title: "The fix is deployed, and the data is still wrong",
            also: &[
                "find and repair inconsistent rows after an incident",
                "backfill, recount or reconcile with the source",
            ],
            cause: "A fix prevents new damage. It does not change the rows that were written before it.",
            fix: "Compare the derived rows with their source in a query, and compute them again in a way that is \
                safe to repeat. The scene's tabs Find it and Repair have the statements.",
            ..BLANK
        },
    ),
];
