//! Finds the step at which runs of the same spec diverge.

use leptos::prelude::*;
use model::checks::mail::is_relay;
use model::journal::event::{Entry, Event, OperationKind, RowRef};
use model::view::tables::is_rolled_back;

use super::cards::PICTURES;
use super::state::ComparedRun;
use crate::labs::compare;
use crate::platform::browser;
use crate::platform::reactive::{Each, press};

/// Explains a divergence.
const DIVERGENCES_ABOUT: &str = "The first action in which two runs differ. Until then, both wrote the same rows \
    and returned the same responses, possibly to different actors.";
/// Highlights the two diverging entries.
const MARK_IT: &str = "Mark it in the diagrams";
/// Follows a write that both runs make, but only one commits.
const FATES: [&str; 2] = [" It will be committed.", " It will be rolled back."];

/// For each run but the first: its first action that differs from the first run, beside that run's action.
#[component]
pub fn Divergences(
    /// The runs, with the titles of their strategies.
    runs: Vec<(String, ComparedRun)>,
    /// The strategy that is shown beside the first one.
    beside: RwSignal<String>,
) -> impl IntoView {
    let all: Vec<_> = runs.iter().map(|(_, run)| run.replay.selected).collect();
    let described = runs.split_first().map(|((first, one), others)| {
        let divergence = |(title, other): &(String, ComparedRun)| {
            let Divergence { first_seq, other_seq, kept } = divergence(one, other)?;
            let described = |run: &ComparedRun, seq: Option<u64>| {
                seq.and_then(|seq| run.replay.entry(seq)).map_or_else(|| "nothing more.".to_owned(), |entry| run.replay.said(&entry))
            };
            let mut sides = [(first, described(one, first_seq)), (title, described(other, other_seq))];
            if let Some(is_first_kept) = kept {
                sides[0].1 += FATES[usize::from(!is_first_kept)];
                sides[1].1 += FATES[usize::from(is_first_kept)];
            }
            let sides = sides.map(|(title, described)| view! { <dt>{title.clone()}</dt><dd>{described}</dd> }).each();
            let strategy = other.strategy.clone();
            let (all, one, other) = (all.clone(), one.replay, other.replay);
            let mark = press(move || {
                all.iter().for_each(|selected| selected.set(None));
                beside.set(strategy.clone());
                one.selected.set(first_seq);
                // If that run has already ended, mark its last entry.
                other.selected.set(other_seq.or(Some(other.last_seq())));
                browser::scroll_soon(PICTURES, true);
            });
            Some(view! { <li><dl>{sides}</dl><button type="button" class="link-button" aria-label=compare::named(MARK_IT, title) on:click=mark>{MARK_IT}</button></li> })
        };
        others.iter().filter_map(divergence).each()
    });
    described.filter(|described| !described.is_empty()).map(|described| {
        view! {
            <h3 class="partings-title">"Where the runs diverge"</h3>
            <p class="quiet">{DIVERGENCES_ABOUT}</p>
            <ul class="partings">{described}</ul>
        }
    })
}

/// The entries of the first actions in which two runs differ; none for a run that has already ended.
struct Divergence {
    first_seq: Option<u64>,
    other_seq: Option<u64>,
    /// If both make the same write and only one commits it: whether that is the first run.
    kept: Option<bool>,
}

fn divergence(one: &ComparedRun, other: &ComparedRun) -> Option<Divergence> {
    one.replay.with_entries(|first| {
        other.replay.with_entries(|second| {
            let (mut ones, mut others) = (actions(first), actions(second));
            loop {
                let (one, other) = (ones.next(), others.next());
                one.or(other)?;
                let is_kept = |entry: Option<&Entry>, entries| {
                    !entry.is_some_and(|entry| is_rolled_back(entry, entries))
                };
                let (is_same, kept) = (one.map(comparable) == other.map(comparable), is_kept(one, first));
                if !is_same || kept != is_kept(other, second) {
                    let [first_seq, other_seq] = [one, other].map(|entry| entry.map(|entry| entry.seq));
                    return Some(Divergence { first_seq, other_seq, kept: is_same.then_some(kept) });
                }
            }
        })
    })
}

/// Returns the entries that are compared. Repeated requests for a lease count as one wait.
fn actions(entries: &[Entry]) -> impl Iterator<Item = &Entry> {
    let mut waiting = Vec::new();
    entries.iter().filter(move |entry| {
        let waits = waiting.contains(&&entry.actor);
        match entry.event {
            Event::LeaseRefused { .. } if waits => false,
            Event::LeaseRefused { .. } => {
                waiting.push(&entry.actor);
                !is_relay(entry)
            }
            _ => {
                waiting.retain(|actor| **actor != entry.actor);
                is_action(entry)
            }
        }
    })
}

/// Whether an entry changes data, or records a refusal or a wait.
fn is_action(entry: &Entry) -> bool {
    matches!(
        entry.event,
        Event::Stored { .. }
            | Event::Wrote { .. }
            | Event::Conflict { .. }
            | Event::Insufficient { .. }
            | Event::EngineRefused { .. }
            | Event::Fenced { .. }
            | Event::Published { .. }
            | Event::Nacked { .. }
            | Event::Crashed
            | Event::CallAnswered { .. }
            | Event::Blocked { .. }
            | Event::Queued { .. }
            | Event::OperationEnded { .. }
    )
}

/// An action in a form that is comparable across strategies. It omits the actor, because the seed picks other actors when
/// the steps differ.
fn comparable(entry: &Entry) -> (&'static str, Option<&RowRef>, String) {
    let (row, what) = match &entry.event {
        Event::Wrote { row, now, .. } => (Some(row), now.amount.to_string()),
        Event::Stored { row, effect, now, .. } => {
            let version = now.get("version").map(ToString::to_string).unwrap_or_default();
            (Some(row), format!("{} {version}", *effect as u8))
        }
        Event::OperationEnded { outcome } => {
            (None, outcome.words(OperationKind::of(entry.operation.as_deref())).to_owned())
        }
        Event::Published { message, .. } => (None, message.id.to_string()),
        Event::CallAnswered { status, replayed, .. } => (None, format!("{status} {replayed}")),
        // The awaited resource depends on the strategy, so it is not compared.
        Event::Blocked { .. } | Event::Queued { .. } | Event::LeaseRefused { .. } => {
            return ("waits", None, String::new());
        }
        _ => (None, String::new()),
    };
    (entry.event.name(), row, what)
}
