//! Offers a lab's run to a talk's clicker.

use leptos::prelude::*;

use crate::frame::clicker::{self, Offer, Step};

/// Offers to start the run of a page that has none yet.
pub(super) fn offer_run(is_idle: impl Fn() -> bool + 'static, run: impl Fn() + Copy + 'static) {
    // A run that the server refuses must not hold up the talk.
    let was_tried = StoredValue::new(false);
    clicker::offer(move || {
        if was_tried.get_value() || !is_idle() {
            return after_run();
        }
        let start = move || {
            was_tried.set_value(true);
            run();
        };
        Offer { next: Step::own("Run", start), ..Offer::default() }
    });
}

/// The offer of a page that shows a run.
pub(super) fn after_run() -> Offer {
    Offer { next: Step::LeaveRun, ..Offer::default() }
}
