//! Finds the step at which runs of the same spec diverge.

use leptos::prelude::*;
use model::checks::mail::is_relay;
use model::journal::event::{Entry, Event, OperationKind, RowRef};
use model::view::tables::is_rolled_back;

use super::rows::row_id;
use super::state::{ComparedRun, Comparison};
use crate::labs::compare;
use crate::platform::browser;
use crate::platform::reactive::press;

/// Explains a divergence.
const DIVERGENCES_ABOUT: &str = "The first action in which two runs differ. Until then, both wrote the same rows \
    and returned the same responses, possibly to different actors.";
/// Highlights the two diverging entries.
const MARK_IT: &str = "Mark it in the timelines";
/// Follows a write that both runs make, but only one commits.
const FATES: [&str; 2] = [" It will be committed.", " It will be rolled back."];

/// Renders, for each run but the first, its first action that differs from the first run (tracked).
pub(super) fn divergences(board: Comparison) -> AnyView {
    let runs = board.contenders.get();
    let note = |text: &'static str| view! { <p class="quiet">{text}</p> }.into_any();
    // A partly loaded run cannot be compared to its end.
    if !runs.iter().all(is_loaded) {
        return note("Runs are compared once their whole journals are loaded.");
    }
    let Some((first, others)) = runs.split_first() else { return ().into_any() };
    let items: Vec<AnyView> = others.iter().filter_map(|other| item(board, first, other)).collect();
    if items.is_empty() {
        return note("The runs wrote the same rows and returned the same responses.");
    }
    view! { {note(DIVERGENCES_ABOUT)}<ul class="partings">{items}</ul> }.into_any()
}

/// Whether the page has the run's whole journal (tracked).
fn is_loaded(run: &ComparedRun) -> bool {
    run.replay.count.track();
    run.replay
        .with_entries(|entries| entries.last().is_some_and(|last| matches!(last.event, Event::Verdict(_))))
}

/// Renders the two actions in which two runs first differ, if they do.
fn item(board: Comparison, first: &ComparedRun, other: &ComparedRun) -> Option<AnyView> {
    let Divergence { first_seq, other_seq, kept } = divergence(first, other)?;
    let side = |run: &ComparedRun, seq: Option<u64>, is_kept: Option<bool>| {
        let mut action = match seq.and_then(|seq| run.replay.entry(seq)) {
            Some(entry) => run.replay.said(&entry),
            None => "nothing more.".to_owned(),
        };
        action.extend(is_kept.map(|is_kept| FATES[usize::from(!is_kept)]));
        view! { <dt>{run.title(board.form.catalog)}</dt><dd>{action}</dd> }
    };
    let marks = [
        (first.replay, first_seq),
        // If that run has already ended, mark its last entry.
        (other.replay, other_seq.or(Some(other.replay.last_seq()))),
    ];
    let row = row_id(&first.strategy);
    let mark = press(move || {
        board.clear_marks();
        for (replay, seq) in marks {
            replay.selected.set(seq);
        }
        browser::scroll_soon(&row, true);
    });
    let label = compare::named(MARK_IT, &other.title(board.form.catalog));
    let item = view! {
        <li>
            <dl>{side(first, first_seq, kept)}{side(other, other_seq, kept.map(|kept| !kept))}</dl>
            <button type="button" class="link-button" aria-label=label on:click=mark>{MARK_IT}</button>
        </li>
    };
    Some(item.into_any())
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
