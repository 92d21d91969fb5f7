//! Holds the texts of a delivery by hand.

use model::shop::{StepKind, TraceStep};

use crate::dashboard::stage::sentences::status;

pub(super) fn quoted(version: u8) -> String {
    format!("\u{201c}{}\u{201d}", status(version))
}

/// An event or a row of the view, such as `paid, v2`.
pub fn event(version: u8) -> String {
    format!("{}, v{version}", status(version))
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
