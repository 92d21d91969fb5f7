//! Shows the strategy's source above the timeline and marks each actor's current line.

mod revisions;

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::manual::{ActorState, ActorStatus, Mover};
use model::journal::source::{SourceId, begins_async_function};

use super::caption::described_entry;
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, piece, text};
use crate::testids;

/// Shown instead of the code.
const CHANGED: &str = "The code has changed since this run. Run it again to see each actor's line.";

/// The number of recent entries that are searched. An actor without one is not shown.
const RECENT_ENTRIES_MAX: usize = 2_000;
/// The number of lines that stay visible above and below the current line.
const LINES_AROUND: i32 = 4;
/// The most actors that are named at one line. Beyond that, the latest is named and the others are counted.
const NAMED_MAX: usize = 2;
/// The id of the current entry's line.
const NOW: &str = "code-now";

/// The code at the current entry.
#[component]
pub(super) fn Code(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let moment = Memo::new(move |_| {
        let seq = described_entry(replay).map_or_else(|| replay.shown(), |seq| seq as usize);
        seq.min(replay.count.get())
    });
    // In manual mode the user needs each actor's next line, not its last.
    let ahead = Memo::new(move |_| {
        let looks_back = replay.position.get().is_some() || replay.focus().is_some();
        let offer = replay.offer.get().filter(|offer| offer.mover == Mover::Manual);
        offer.filter(|_| !looks_back && !replay.is_over()).map(|offer| offer.actors).unwrap_or_default()
    });
    let listing = piece(move || {
        let (spec, moment) = (replay.run.with(|run| Some(run.as_ref()?.spec.clone()))?, moment.get());
        let source = catalog
            .with_value(|catalog| Some(catalog.strategy(&spec.scenario, &spec.strategy)?.source.clone()))?;
        let ahead = ahead.get();
        Some(replay.with_entries(|entries| listing(&source, &entries[..moment.min(entries.len())], &ahead)))
    });
    effect(move || {
        moment.track();
        browser::reveal_soon(NOW.to_owned(), LINES_AROUND);
    });
    view! {
        <div class="code-view" data-testid=testids::CODE_VIEW>
            <div class="code-lines" role="group" tabindex="0" aria-label="The strategy\u{2019}s code">{listing}</div>
            <p class="quiet">{text(move || about(moment.get(), !ahead.with(Vec::is_empty)))}</p>
        </div>
    }
}

/// An actor's label at a line of the source.
#[derive(Debug, PartialEq)]
struct LineLabel {
    line: Option<u32>,
    class: &'static str,
    words: String,
}

fn listing(source: &str, entries: &[Entry], ahead: &[ActorStatus]) -> AnyView {
    let shift_of = |header: &Entry| revisions::line_shift(&header.raw, SourceId::of(source));
    let Some(shift) = entries.first().map_or(Some(0), shift_of) else {
        return view! { <p>{CHANGED}</p> }.into_any();
    };
    let (line_labels, now) = (line_labels(entries, ahead), entries.last().and_then(|entry| entry.line));
    let lines = functions(source).into_iter().map(|(number, line)| {
        // The number that this line had when the run was recorded. The gap between two functions has 0.
        let number = if number == 0 { 0 } else { u32::try_from(i64::from(number) - shift).unwrap_or(0) };
        let here: Vec<&LineLabel> = line_labels.iter().filter(|label| label.line == Some(number)).collect();
        let is_crowded = here.len() > NAMED_MAX;
        let named = here.iter().take(if is_crowded { 1 } else { NAMED_MAX });
        let named = named.map(|label| view! { <span class=label.class>{label.words.clone()}</span> });
        // The indentation is separate, so that a wrapped line continues below its own start.
        let (indent, words) = line.split_at(line.len() - line.trim_start().len());
        let more = is_crowded.then(|| more_text(here.len() - 1));
        let class = if line.trim_start().starts_with("//") { "code-line is-comment" } else { "code-line" };
        view! {
            <div class=class id=(now == Some(number)).then_some(NOW)>
                <span class="standing">{named.each()}{more}</span>
                <code><span>{indent.to_owned()}</span><span>{words.to_owned()}</span></code>
            </div>
        }
    });
    lines.each().into_any()
}

/// Returns the numbered lines of the async functions, which take the steps, with an empty line between two functions.
fn functions(source: &str) -> Vec<(u32, &str)> {
    let (mut lines, mut is_inside) = (Vec::new(), false);
    for (number, line) in (1..).zip(source.lines()) {
        if begins_async_function(line) {
            is_inside = true;
            lines.extend((!lines.is_empty()).then_some((0, "")));
        }
        lines.extend(is_inside.then_some((number, line)));
        is_inside &= line != "}";
    }
    lines
}

/// Labels each actor: at its next line if it is offered a step, and otherwise at the line of its last entry.
fn line_labels(entries: &[Entry], ahead: &[ActorStatus]) -> Vec<LineLabel> {
    let ahead = || ahead.iter().filter(|standing| matches!(standing.stand, ActorState::AtStep { .. }));
    // The actor of the last step is also named at the highlighted line, which would otherwise seem to be another actor's.
    let is_behind = |entry: &&Entry| {
        entries.last().is_some_and(|last| last.seq == entry.seq)
            || ahead().all(|other| entry.actor.as_deref() != Some(&other.actor))
    };
    let next = |standing: &ActorStatus| LineLabel {
        line: standing.line,
        class: "next",
        words: next_text(&standing.actor),
    };
    standing(entries).into_iter().filter(is_behind).map(label).chain(ahead().map(next)).collect()
}

/// Each actor's last entry, the most recent first.
fn standing(entries: &[Entry]) -> Vec<&Entry> {
    let mut last: Vec<&Entry> = Vec::new();
    for entry in entries.iter().rev().take(RECENT_ENTRIES_MAX) {
        // A skipped choice does not move its actor.
        if !matches!(entry.event, Event::Departed { .. })
            && last.iter().all(|other| other.actor != entry.actor)
        {
            last.push(entry);
        }
    }
    last
}

fn label(entry: &Entry) -> LineLabel {
    let actor = entry.actor.as_deref().unwrap_or_default();
    let (class, words) = match entry.event {
        Event::Blocked { .. } | Event::Queued { .. } => ("waits", waits(actor)),
        Event::Crashed => ("struck", died(actor)),
        Event::Paused { .. } => ("struck", paused(actor)),
        Event::EngineRefused { .. } | Event::LeaseRefused { .. } => ("struck", refused(actor)),
        _ => ("", actor.to_owned()),
    };
    LineLabel { line: entry.line, class, words }
}

/// The note below the code.
fn about(seq: usize, looks_ahead: bool) -> String {
    if looks_ahead {
        return "\u{201c}Next\u{201d} marks the line that an actor runs when you choose it. Other names mark the last line reached. The highlighted line has just run.".to_owned();
    }
    format!(
        "After entry {seq}: each name marks the last line that the actor reached. Other actors are outside this code."
    )
}

/// The number of further actors at a line.
fn more_text(others: usize) -> String {
    format!("+{others}")
}

/// Marks the line that an actor runs next.
fn next_text(actor: &str) -> String {
    format!("{actor} next")
}

/// Marks the line in which an actor is blocked.
fn waits(actor: &str) -> String {
    format!("{actor} waits")
}

/// Marks the line at which an actor crashed.
fn died(actor: &str) -> String {
    format!("{actor} crashed here")
}

/// Marks the line at which an actor was paused.
fn paused(actor: &str) -> String {
    format!("{actor} was paused here")
}

/// Marks the line that the database or the lock service refused.
fn refused(actor: &str) -> String {
    format!("{actor} was refused")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn listing_has_only_the_async_functions() {
        let source = "//! An async fn.\nconst A: u8 = 1;\npub async fn buy() {\n    if a {\n    }\n}\nfn b() {\n}\nasync fn c() {\n}";
        let numbers: Vec<u32> = functions(source).into_iter().map(|(number, _)| number).collect();
        assert_eq!(numbers, [3, 4, 5, 6, 0, 9, 10]);
    }

    #[test]
    fn actors_are_at_their_last_line() {
        let entries = [("a", Some(3)), ("b", Some(3)), ("c", Some(3)), ("a", Some(4)), ("c", None)].map(|(actor, line)| {
            let event = json!({ "type": "committed" });
            let entry = json!({ "seq": 1, "at_us": 0, "wall_us": 0, "actor": actor, "line": line, "event": event });
            serde_json::from_value::<Entry>(entry).unwrap()
        });
        let found: Vec<_> =
            line_labels(&entries, &[]).into_iter().map(|label| (label.words, label.line)).collect();
        assert_eq!(found, [("c".into(), None), ("a".into(), Some(4)), ("b".into(), Some(3))]);
    }
}
