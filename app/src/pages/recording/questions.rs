//! Lists where each question of the lessons stops its run, and what its picture is about.
//!
//! A cut comes after what the question tells, and before anything that shows its answer.

use crate::parts::run_timeline::Emphasis::{Backlogs, Batches, Contention, Holder, Outbox, Reads};
use crate::parts::run_timeline::Focus;

/// Leaves out the deliveries. A message's arrow then ends at the step that handles it.
const DELIVERIES: &[&str] = &["delivered"];

/// Returns the focus of a question, whose number starts at 1.
pub(super) fn focus(lesson: &str, number: usize) -> Focus {
    let tables = [of_concurrency, of_ordering, of_delivery];
    tables.into_iter().find_map(|table| table(lesson, number)).unwrap_or(Focus::WHOLE)
}

fn of_concurrency(lesson: &str, number: usize) -> Option<Focus> {
    let (before, after) = (Focus::before, Focus::after);
    let late_release =
        before("buyer-1/release#1").about(Holder).without(&["lease-refused", "operation-ended"]);
    Some(match (lesson, number) {
        ("lost-update" | "versions", 1 | 3) => before("buyer-2/write#1"),
        ("lost-update", 2) => before("buyer-2/read#1"),
        ("wait-your-turn", 1) | ("levels", 1 | 2) => before("buyer-2/write#1").with(&["begin"]),
        ("wait-your-turn", 2) => before("buyer-2/begin#1"),
        ("wait-your-turn", 3) => before("outsider/write#1").without(&["operation-ended"]),
        ("versions", 2) => before("buyer-2/write#1").about(Contention).without(&["operation-ended"]),
        ("two-rows", 1 | 2) | ("levels", 5) => before("teller-2/write#1"),
        ("levels", 3 | 4) => before("teller-1/write#1"),
        ("levels", 6) => before("session-2/read#1"),
        ("leases", 1 | 2) => before("buyer-1/write#1").without(&["lease-refused"]),
        ("leases", 3) => before("buyer-1/write#1").without(&["acquire", "operation-ended"]),
        ("leases", 4) => late_release,
        ("leases", 5) => late_release.with(&[
            "buyer-1/release#1",
            "buyer-3/acquire#1",
            "buyer-2/release#1",
            "buyer-3/release#1",
        ]),
        ("leases", 6) => before("buyer-2/acquire#1"),
        ("undo", 1) => before("coordinator-1/conclude#1"),
        ("undo", 2) => after("coordinator-1/release#1").with(&["restarted"]),
        ("undo", 3) => after("coordinator-1/pay#1"),
        ("undo", 4) => {
            after("coordinator-1/release#1").with(&["coordinator-1/log#3", "recover"]).without(&["look"])
        }
        ("undo", 5) => before("coordinator-1/pay#1").without(&[
            "coordinator-1/look#2",
            "coordinator-1/refund#1",
            "coordinator-1/release#1",
            "coordinator-1/conclude#1",
        ]),
        ("undo", 6) => before("auditor/look#1").about(Reads).without(&["auditor/look#3"]),
        ("undo", 7) => after("coordinator-1/ship#1"),
        _ => return None,
    })
}

fn of_ordering(lesson: &str, number: usize) -> Option<Focus> {
    let (before, after) = (Focus::before, Focus::after);
    Some(match (lesson, number) {
        ("out-of-order", 1..=4 | 8) => before("consumer-1/apply#1"),
        ("out-of-order", 5) => {
            before("consumer-2/apply#1").with(&["ack"]).without(&["look", "consumer-2/apply#1"])
        }
        ("out-of-order", 6 | 7) => before("consumer-1/apply#2"),
        ("out-of-order", 9) => after("consumer-2/receive#1"),
        ("in-line", 1) => after("publisher/publish#2").with(&["ack"]),
        ("in-line", 2) => after("publisher/publish#4").about(Backlogs).without(DELIVERIES),
        ("in-line", 3) => before("consumer-2/apply#1"),
        ("in-line", 4) => after("publisher/publish#2"),
        ("in-line", 5 | 6) => after("consumer-1/ack#1"),
        ("in-line", 7) => after("consumer-1/ack#1").about(Batches),
        ("dead-letters", 1) => after("consumer-1/nack#1").without(DELIVERIES),
        ("dead-letters", 2..=4) => before("consumer-1/apply#2").without(DELIVERIES),
        ("dead-letters", 5) => {
            before("consumer-1/apply#1").without(&["delivered", "look", "consumer-1/apply#1"])
        }
        ("kafka", 1 | 2) => before("publisher/publish#2"),
        ("kafka", 3) => after("consumer-1/skip#1").with(&["ack"]).without(DELIVERIES),
        ("kafka", 4) => after("consumer-1/seek#1").with(&["ack"]).without(DELIVERIES),
        ("kafka", 5) => before("consumer-1/apply#1"),
        _ => return None,
    })
}

fn of_delivery(lesson: &str, number: usize) -> Option<Focus> {
    let (before, after) = (Focus::before, Focus::after);
    let acks = &["ack"];
    Some(match (lesson, number) {
        ("once-more", 1 | 5 | 6) => after("consumer-1/ack#1").with(acks),
        ("once-more", 2) => after("consumer-1/charge#1").with(&["restarted"]),
        ("once-more", 3) => after("consumer-1/charge#1").with(acks),
        ("once-more", 4) => after("consumer-1/remember#1").with(acks),
        ("another-service", 1) => after("consumer-1/commit#1").without(DELIVERIES),
        ("another-service", 2 | 3) => after("consumer-1/receive#2"),
        ("ack-timeout", 1..=3) => after("consumer-1/call#1").with(acks),
        ("ack-timeout", 4) => after("consumer-1/receive#1").with(acks),
        ("ack-timeout", 5) => after("consumer-2/call#1").with(acks).without(&["consumer-2/receive#3"]),
        ("two-systems", 1) => after("service-1/publish#1").with(&["restarted"]),
        ("two-systems", 2) => after("service-1/commit#1").without(&["remember"]),
        ("two-systems", 3) => after("service-1/commit#1").with(&["relay/claim#1"]),
        ("two-systems", 4) => {
            after("relay/publish#1").about(Outbox).with(&["claimed"]).without(&["remember"])
        }
        ("relay", 1 | 2) => after("relay/mark#1").about(Outbox),
        ("relay", 3) => before("service-1/order#1").about(Outbox).without(&["delivered", "remember"]),
        ("relay", 4 | 5) => before("relay/claim#1").with(&["relay/claim#1", "relay/claim#2"]).without(&[
            "order",
            "delivered",
            "remember",
        ]),
        ("whole-way", 1) => after("customer-1/request#2"),
        ("whole-way", 2) => after("relay/mark#1").without(&["mark"]),
        ("whole-way", 3) => after("consumer-1/ack#1").without(&["mark"]),
        _ => return None,
    })
}
