//! Draws an anomaly's journal entries on the labelled timeline, and lists them with their SQL.
//!
//! The entries are an excerpt of the shop's journal. `steps` chooses those that get a chip, and `damage` reads the
//! values that their commits leave.

mod damage;
mod steps;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::shop::AnomalyKind;

use self::steps::Steps;
use crate::dashboard::dialogs::why;
use crate::pictures::sql::weighted_fragments;
use crate::pictures::timeline::{Timeline, TimelineView};
use crate::platform::reactive::Each;
use crate::ui::units::duration;

const INCOMPLETE: &str =
    "The steps that are still in memory do not show the whole cause. The anomaly was found in the tables.";

/// A timeline, and a remark on what it cannot show.
#[derive(Clone, Default)]
pub struct Picture {
    pub timeline: Timeline,
    pub note: Option<String>,
}

/// Draws the steps of an anomaly, with the cause marked.
pub fn of_anomaly(kind: AnomalyKind, entries: &[Entry]) -> Picture {
    let steps = Steps::of(kind, entries, false);
    let damage = damage::of(kind, &steps);
    let note = if damage.is_some() { scope(kind) } else { Some(INCOMPLETE) };
    let mut timeline = Timeline::new(steps.lanes, steps.moments);
    if let Some(damage) = damage {
        timeline.moments[damage.cause].line.is_cause = true;
        let mut levels = damage.levels.into_iter();
        timeline.level = levels.next();
        timeline.more_levels = levels.collect();
    }
    Picture { timeline, note: note.map(str::to_owned) }
}

/// Draws the steps of an order that a protection has saved from this kind of anomaly.
pub fn of_fix(kind: AnomalyKind, entries: &[Entry]) -> Picture {
    let steps = Steps::of(kind, entries, true);
    let note = wait_in_outbox(entries).filter(|_| kind == AnomalyKind::LostEvents);
    Picture { timeline: Timeline::new(steps.lanes, steps.moments), note }
}

/// Says how long an event waited for its publish, because the timeline has no scale.
fn wait_in_outbox(entries: &[Entry]) -> Option<String> {
    let commit = entries.iter().find(|entry| matches!(entry.event, Event::Committed))?;
    let publish = entries.iter().find(|entry| matches!(entry.event, Event::Published { .. }))?;
    let wait = duration(publish.at_us.checked_sub(commit.at_us)?);
    Some(format!(
        "The event was committed with its order, and waited in the outbox for {wait}, until the relay could send it."
    ))
}

/// Renders the timeline, and the list of all steps.
pub fn show(Picture { timeline, note }: Picture, entries: &[Entry]) -> AnyView {
    let picture = (!timeline.moments.is_empty())
        .then(|| view! { <div class="run-picture why-picture"><TimelineView timeline /></div> });
    view! {
        {picture}
        {note.map(|note| view! { <p class="quiet" data-testid="why-scope">{note}</p> })}
        <details class="dash-steps">
            <summary>"All steps, with the SQL that ran"</summary>
            <ol>{entries.iter().filter(|entry| entry.actor.is_some()).map(listed).each()}</ol>
        </details>
    }
    .into_any()
}

fn listed(entry: &Entry) -> AnyView {
    let sql = weighted_fragments(&entry.sql)
        .into_iter()
        .map(|(weight, piece)| view! { <span class=weight.class()>{piece}</span> });
    view! { <li><div class="dash-step"><p>{why::sentence(entry)}</p><code>{sql.each()}</code></div></li> }
        .into_any()
}

/// Says what the picture leaves out, where its numbers may differ from those of the tables.
const fn scope(kind: AnomalyKind) -> Option<&'static str> {
    match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => {
            Some("The timeline shows one lost update. The product's other orders are not drawn.")
        }
        AnomalyKind::LostEvents => Some("The timeline shows only the changes whose events were lost."),
        AnomalyKind::StrandedUnits => {
            Some("The cancellation ends at the marked step, and nothing returns the unit.")
        }
        AnomalyKind::DuplicateOrders
        | AnomalyKind::DoubleShipments
        | AnomalyKind::StaleViews
        | AnomalyKind::DoubleCompensations => None,
    }
}
