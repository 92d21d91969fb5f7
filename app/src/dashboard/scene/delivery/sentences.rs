//! Holds the texts of a delivery by hand.

use model::shop::{StepKind, TraceStep};

use super::stage::status;
use super::texts;

texts! {
    OFFER = "Deliver it yourself";
    TITLE = "Delivery by hand";
    ABOUT = "You are the broker. Deliver an order's events in any order, also twice, by button or with the keys 1, 2 and 3.";
    EVENTS = "Held events";
    SIMULATED = "Real events and transactions. Your presses stand for retries and redeliveries.";
    FULL = "The timeline is full. Start again for more deliveries.";
    PLACING = "An order is being placed, paid and shipped\u{2026}";
    REPEATING = "A new order's events now come in the same sequence.";
    RELEASED = "The hold has ended, and all three events were released.";
    TRY_SWAP = "Try \u{201c}shipped\u{201d} before \u{201c}paid\u{201d}.";
    TRY_TWICE = "Try \u{201c}shipped\u{201d} twice.";
    WENT_BACK = "That was luck: the view went back on the way, and the newest event happened to come last.";
    ANOTHER_ORDER = "Try another sequence";
    CLOSE = "Back to the scene";
    HOLDS = "holds\nthe events";
    HELD = "No consumer has seen the order's events yet. Each delivery shows its statements here.";
    STATUS = "status";
    ROWS = "rows";
    STALE = "stale view";
    DOUBLED = "duplicate";
}

pub const LANES: [&str; 2] = ["broker (you)", "consumer"];

fn quoted(version: u8) -> String {
    format!("\u{201c}{}\u{201d}", status(version))
}

/// An event or a row of the view, such as `paid, v2`.
pub fn event(version: u8) -> String {
    format!("{}, v{version}", status(version))
}

pub fn button(version: u8, was_delivered: bool) -> String {
    format!("{} {}", if was_delivered { "Redeliver" } else { "Deliver" }, event(version))
}

pub fn opening(hint: &str) -> String {
    format!("Three events wait for you. Deliver them all. {hint}")
}

pub fn harmless(hint: &str) -> String {
    format!("This sequence does no harm, even without the fix. {hint}")
}

/// Credits the protection that both sides of a scene have, against the fault that the scene is not about.
pub fn otherwise_protected(is_about_copies: bool, hint: &str) -> String {
    let reason = if is_about_copies {
        "This consumer also checks versions, so an old event cannot set its view back."
    } else {
        "This consumer also has an inbox, which dropped each copy."
    };
    format!("{reason} {hint}")
}

pub fn never_applied(versions: &[u8]) -> String {
    let events = Vec::from_iter(versions.iter().copied().map(quoted)).join(" and ");
    format!(
        "The consumer skipped {events}. That is right for whole states, but would lose a change such as \u{201c}add 5\u{201d}."
    )
}

pub fn repeat_with(side: &str) -> String {
    format!("Repeat with: {side}")
}

/// The order's rows: the version of its view, and the number of its shipments.
pub fn verdict(view: u8, shipments: usize) -> String {
    match (view, shipments) {
        (3, 1) => "The view says shipped, and the order shipped once.".to_owned(),
        (_, 1) => format!("The order is shipped, but its view says {}.", status(view)),
        (_, 2) => "The order shipped twice.".to_owned(),
        _ => format!("The order shipped {shipments} times."),
    }
}

/// A step's label on the timeline. `was_delivered` says whether its event has come before.
pub fn chip(step: &TraceStep, was_delivered: bool) -> String {
    let version = step.version.unwrap_or_default();
    let ships = if step.shipment.is_some() { ", ships" } else { "" };
    match step.kind {
        StepKind::Delivered if was_delivered => format!("redelivers\n{}", event(version)),
        StepKind::Delivered => format!("delivers\n{}", event(version)),
        StepKind::Buffered => format!("buffers v{version},\nawaits v{}", step.missing.unwrap_or_default()),
        StepKind::DuplicateDropped => "knows ID:\nskips".to_owned(),
        StepKind::LateIgnored | StepKind::RepeatIgnored => format!("not newer:\nskips v{version}"),
        _ if step.view.is_none() => "ships\nagain".to_owned(),
        _ if step.from_buffer => format!("from buffer:\nwrites v{version}{ships}"),
        _ => format!("writes\nv{version}{ships}"),
    }
}

/// A step as a sentence.
pub fn sentence(step: &TraceStep) -> String {
    let event = quoted(step.version.unwrap_or_default());
    let ships = if step.shipment.is_some() { ", and ships the order" } else { "" };
    match (step.kind, step.view) {
        (StepKind::Delivered, _) => format!("The consumer receives {event}."),
        (StepKind::Buffered, _) => {
            format!(
                "{event} is early, and waits in the buffer for {}.",
                quoted(step.missing.unwrap_or_default())
            )
        }
        (StepKind::DuplicateDropped, _) => {
            format!("The inbox knows the ID of {event}, so nothing is written.")
        }
        (StepKind::Applied, None) => format!("The consumer handles {event} again, and sends another parcel."),
        (_, None) => format!("{event} is not newer than the view, so the version check skips it."),
        (_, Some(view)) if view.to < view.from => {
            format!("{event} overwrites {}: the view goes back.", quoted(view.from))
        }
        _ if step.from_buffer => {
            format!("The gap is closed. The consumer applies the buffered {event}{ships}.")
        }
        _ => format!("The consumer writes {event} into the view{ships}."),
    }
}
