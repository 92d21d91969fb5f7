//! Sorts a scenario's parameters into named groups, which can be collapsed.

use leptos::prelude::*;

use super::number::SettingField;
use crate::labs::state::form::Form;
use crate::platform::reactive::{Each, Piece, flag, piece, press, text};
use crate::routes::address;
use crate::testids;

/// The group of the form in which a parameter's field appears.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Group {
    /// Always visible.
    Main,
    /// The size of the run.
    Workload,
    /// The behaviour of the application, the broker or the relay.
    Design,
    /// Faults that occur at a rate or at a time.
    RandomFaults,
}

impl Group {
    /// Returns a parameter's group. A parameter that is not listed here is a design option.
    pub fn of(name: &str) -> Self {
        match name {
            "anomaly" | "buyers" | "consumers" | "coordinators" | "customers" | "effect" | "handed_on"
            | "no_row" | "orders" | "payments" | "quantity" | "queue" | "reading" | "receipt" | "request"
            | "sequence" | "services" | "tellers" | "transaction" | "writing" => Self::Main,
            "balance" | "changes" | "corrections" | "pairs" | "partitions" | "products" | "purchases"
            | "relays" | "singles" | "steps" | "think_ms" | "transfers" => Self::Workload,
            "clock_skew_ms" | "crashes" | "declined" | "doubled" | "failed_sends" | "provider_errors"
            | "failures" | "grows_at_ms" | "held_back" | "joins_at_ms" | "late_answers" | "outsider"
            | "pauses" | "rebalance" | "relay_killed_ms" | "sold_out" | "stuck" | "unanswered"
            | "unshippable" | "wrong_key" => Self::RandomFaults,
            _ if ["database_", "lost_", "outage_", "poison", "slot_"]
                .iter()
                .any(|start| name.starts_with(start)) =>
            {
                Self::RandomFaults
            }
            _ => Self::Design,
        }
    }

    /// Whether the form has a field in this group (tracked).
    pub fn is_used(self, form: Form) -> bool {
        form.settings().iter().any(|setting| Self::of(&setting.name) == self)
    }

    /// Whether the page's URL sets one of the group's parameters.
    pub fn is_in_address(self, form: Form) -> bool {
        let settings = untrack(|| form.settings());
        settings
            .iter()
            .any(|setting| Self::of(&setting.name) == self && address::initial_value(&setting.name).is_some())
    }

    /// Renders the group's fields.
    pub fn fields(self, form: Form) -> Piece {
        let settings = Memo::new(move |_| {
            let mut settings = form.settings();
            settings.retain(|setting| Self::of(&setting.name) == self);
            settings
        });
        piece(move || {
            settings.get().into_iter().map(|setting| view! { <SettingField form setting /> }).each()
        })
    }
}

/// Returns the state of a group that starts open if it is needed, or if the address opens everything.
pub fn open_if(is_needed: bool) -> RwSignal<bool> {
    RwSignal::new(is_needed || address::opens_all())
}

/// Fields under a title. With scripts, the title is a button that shows or hides them.
pub fn collapsible(name: &str, title: &'static str, is_open: RwSignal<bool>, fields: AnyView) -> AnyView {
    view! {
        <fieldset class="field-group" class:is-closed=flag(move || !is_open.get())>
            <legend>
                <span class="group-title">{title}</span>
                <button
                    type="button"
                    class="group-toggle"
                    data-testid=format!("{}-{name}", testids::GROUP)
                    aria-expanded=text(move || is_open.get().to_string())
                    on:click=press(move || is_open.update(|is_open| *is_open = !*is_open))
                >
                    {title}
                </button>
            </legend>
            {fields}
        </fieldset>
    }
    .into_any()
}
