//! Shows a run's SQL statements in order, with one column per actor.

use lab::journal::event::{Entry, Event};
use leptos::prelude::*;

use super::caption::{described_entry, is_too_fast, visible_count};
use crate::parts::entries::rows::rows_around;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, piece, press, text};
use crate::sql::{shortened, weighted_fragments};
use crate::state::replay::Replay;
use crate::testids;
use crate::words::transcript as words;

/// The most columns (`transcript.css`). Further actors reuse them; each line names its actor anyway.
const COLUMNS_MAX: usize = 4;
/// The id of the current entry's line.
const NOW: &str = "transcript-now";

/// The statements around the current entry.
#[component]
pub(super) fn Transcript(replay: Replay, hover: RwSignal<Option<u64>>) -> impl IntoView {
    let current = Memo::new(move |_| described_entry(replay, Some(hover)));
    let is_too_fast = Memo::new(move |_| is_too_fast(replay, hover));
    let window =
        move || if is_too_fast.get() { 0..0 } else { rows_around(visible_count(replay), current.get()) };
    let listing = piece(move || {
        replay.generation.track();
        let (window, current, lit) = (window(), current.get(), replay.lit.get());
        let entries = replay.with_entries(|entries| entries.get(window).unwrap_or_default().to_vec());
        let entries: Vec<Entry> = entries.into_iter().filter(is_listed).collect();
        let actors = replay.with_entries(|all| actors(all.first(), &entries));
        let now =
            entries.iter().map(|entry| entry.seq).rfind(|seq| current.is_none_or(|current| *seq <= current));
        let line = |entry: &Entry| {
            let place = actors.iter().position(|actor| entry.actor.as_deref() == Some(actor));
            let column = (place.unwrap_or_default() % COLUMNS_MAX, actors.len().min(COLUMNS_MAX));
            let is_lit = current == Some(entry.seq) || lit.contains(&entry.seq);
            line(entry, column, is_lit, now == Some(entry.seq), replay)
        };
        entries.iter().map(line).each()
    });
    effect(move || {
        current.track();
        window();
        browser::reveal_soon(NOW.to_owned(), 1);
    });
    let about = move || {
        let window = window();
        if is_too_fast.get() {
            words::TOO_FAST.to_owned()
        } else {
            words::about(window.end.min(window.start + 1), window.end)
        }
    };
    view! {
        <div class="stage-code transcript" data-testid=testids::TRANSCRIPT>
            <div class="code-lines" role="group" tabindex="0" aria-label=words::TITLE>{listing}</div>
            <p class="quiet">{text(about)}</p>
        </div>
    }
}

fn line(entry: &Entry, (column, of): (usize, usize), is_lit: bool, is_now: bool, replay: Replay) -> AnyView {
    let is_picked = replay.selected.get() == Some(entry.seq);
    let pieces = if is_picked { weighted_fragments(&entry.sql) } else { shortened(&entry.sql) }.into_iter();
    let pieces = pieces.map(|(weight, piece)| view! { <span class=weight.class()>{piece}</span> });
    let (seq, lit) = (entry.seq, if is_lit { " is-lit" } else { "" });
    view! {
        <div
            class=format!("statement column-{column} of-{of}{lit}")
            id=is_now.then_some(NOW)
            data-event=entry.event.name()
            on:click=press(move || replay.select(seq))
        >
            <code>{pieces.each()}</code>
            <p>{format!("{seq}. {}", replay.said(entry))}</p>
        </div>
    }
    .into_any()
}

/// Whether the transcript lists an entry: an actor's SQL, its steps outside the database, and the reasons why it stops.
fn is_listed(entry: &Entry) -> bool {
    let stops = matches!(entry.event, Event::Blocked { .. } | Event::Queued { .. } | Event::Paused { .. })
        || matches!(entry.event, Event::Crashed | Event::CutOff(_));
    let is_outside =
        matches!(entry.event, Event::Published { .. } | Event::Delivered { .. } | Event::Acked { .. })
            || matches!(
                entry.event,
                Event::Called { .. } | Event::CallAnswered { .. } | Event::NoAnswer { .. }
            )
            || matches!(
                entry.event,
                Event::AckLost { .. }
                    | Event::ConfirmLost { .. }
                    | Event::Nacked { .. }
                    | Event::SendFailed { .. }
                    | Event::OutOfSequence { .. }
                    | Event::Skipped { .. }
                    | Event::CommitRefused { .. }
            )
            || matches!(entry.event, Event::DeadLettered(_) | Event::Redriven(_))
            || matches!(entry.event, Event::LeaseGranted { .. } | Event::LeaseReleased(_));
    entry.actor.is_some() && (stops || is_outside || !entry.sql.is_empty())
}

/// The actors that have a column, in the order of the lanes.
fn actors(header: Option<&Entry>, entries: &[Entry]) -> Vec<String> {
    let Some(Event::Header(header)) = header.map(|entry| &entry.event) else { return Vec::new() };
    let has_sent = |actor: &&String| entries.iter().any(|entry| entry.actor.as_deref() == Some(actor));
    header.actors.iter().filter(has_sent).cloned().collect()
}
