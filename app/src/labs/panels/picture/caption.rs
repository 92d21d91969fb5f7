//! Describes the current entry above the diagram, in words and in SQL.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Evidence;
use model::view::flow::subject;

use crate::labs::panels::diagram::Painter;
use crate::labs::panels::inspector::{INSPECTOR, has_sent, sent};
use crate::labs::panels::replay_bar::{self, StepButton};
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::{PICKED, Replay};
use crate::pictures::diagram::picture::View;
use crate::pictures::sql::{Weight, shortened, weighted_fragments};
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels::PAUSE;

/// The caption during an outage in a busy live run.
const GOES_ON: &str =
    "Outage in progress: actors that need the unreachable service wait or retry until it ends.";
/// The hint if steps are aggregated into columns.
const PRESS_A_COLUMN: &str =
    "There are too many steps to draw, so they are counted. Select a column to zoom in.";

/// Describes one entry and shows what it sent to the database. That is the last highlighted evidence, or else the entry
/// under the pointer, the selected entry, or the current one.
#[component]
pub fn Caption(
    replay: Replay,
    painter: Painter,
    hover: RwSignal<Option<u64>>,
    catalog: CatalogHandle,
    children: Children,
) -> impl IntoView {
    let seen = Memo::new(move |_| described_entry(replay, Some(hover)));
    let entry = move || replay.entry_as_soon_as_here(seen.get()?);
    let caption_text = move || caption_text(replay, catalog, seen.get());
    let is_picked = move || replay.selected.get().is_some();
    let shows_evidence = move || !replay.lit.with(Vec::is_empty);
    // A finished run invites a click, and a run that is too fast to follow invites a pause.
    let is_at_rest =
        move || replay.is_over() && replay.position.get().is_none() && !is_picked() && !shows_evidence();
    // Stepping to the end jumps back to the decisive entry, which must not look like a further step.
    let why_this = move || {
        if is_at_rest() && hover.get().is_none() && seen.get().is_some() {
            "This is the decisive step of the run. "
        } else {
            ""
        }
    };
    let hint = piece(move || {
        if is_at_rest() {
            return match replay.view.get() {
                View::Map => Some("The boxes show how the run ended. Select one to see its last step."),
                _ if painter.is_counted() => Some(PRESS_A_COLUMN),
                _ => Some("Select a mark to see that step and its SQL."),
            };
        }
        let has_aside =
            |entry: Entry| weighted_fragments(&entry.sql).iter().any(|(weight, _)| *weight == Weight::Aside);
        if is_picked() && entry().is_some_and(has_aside) {
            return Some("The small print is bookkeeping that the checks use.");
        }
        let is_down = replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| !offer.down.is_empty()));
        let why = if is_down {
            GOES_ON
        } else {
            "Too many steps to describe. Pause the run or select a point in the diagram."
        };
        (replay.is_followed() && replay.count.get() > 0 && seen.get().is_none()).then_some(why)
    });
    let sent = piece(move || {
        let entry = entry()?;
        // The table definitions are shown only on request.
        if matches!(entry.event, Event::Setup { .. }) && !is_picked() {
            return None;
        }
        if !entry.sql.is_empty() {
            // Inline values are easier to read; the inspector shows them separately, as they were sent. Bookkeeping is
            // shown only on request.
            let pieces =
                if is_picked() { weighted_fragments(&entry.sql) } else { shortened(&entry.sql) }.into_iter();
            let pieces = pieces.map(|(weight, piece)| view! { <span class=weight.class()>{piece}</span> });
            return Some(view! { <code>{pieces.each()}</code> }.into_any());
        }
        // The absence of SQL is mentioned only on request.
        (is_picked() || has_sent(&entry)).then(|| sent(&entry, replay))
    });
    // The caption's space is reserved, so that selecting a mark does not move the diagram. Longer content scrolls.
    view! {
        <div
            class="diagram-told"
            class:is-proof=flag(shows_evidence)
            class:is-at-rest=flag(move || is_at_rest() && hover.get().is_none())
            class:is-stepped=flag(move || replay.position.get().is_some() && !is_picked() && !shows_evidence())
            id=PICKED
            tabindex="0"
            role="group"
            aria-label="Current step"
        >
            {piece_when(shows_evidence, move || view! { <EvidenceControls replay /> })}
            <p class="diagram-caption" class:is-silent=flag(move || seen.get().is_none())>{text(caption_text)}</p>
            <div class:is-passing=flag(move || !is_picked()) data-testid=testids::DIAGRAM_SQL>{sent}</div>
            // The caption describes one entry while the map shows the end. That note stays even in a low window.
            <p class="diagram-hint quiet" class:is-needed=flag(move || is_at_rest() && replay.view.get() == View::Map)><span class="why-this">{text(why_this)}</span>{hint}</p>
            <div class="ways-from">
                {children()}
                <ShowPath replay />
                // The inspector, with the entry's causes and effects, is far below.
                {piece_when(is_picked, move || {
                    let go = press(|| browser::scroll_soon(INSPECTOR, true));
                    view! { <button type="button" class="link-button" on:click=go>"Causes and effects"</button> }
                })}
            </div>
        </div>
    }
}

/// A button that highlights all entries of the selected entry's order, payment or purchase.
#[component]
fn ShowPath(replay: Replay) -> impl IntoView {
    piece(move || {
        let entry = replay.picked().filter(|_| replay.is_over())?;
        let (label, seq) = (show_way(subject(&entry)?), entry.seq);
        let show = press(move || replay.show_way(seq));
        Some(
            view! { <button type="button" class="link-button its-way" data-testid=testids::ITS_WAY on:click=show>{label}</button> },
        )
    })
}

/// Returns the caption for an entry, or for the highlighted evidence (tracked).
pub(super) fn caption_text(replay: Replay, catalog: CatalogHandle, seq: Option<u64>) -> String {
    if let Some((number, all, Evidence { seq, sentence })) = replay.lit_last() {
        let about = replay.lit_for(catalog).or_else(|| replay.way_lit().as_deref().map(way));
        return evidence(about, number, all, seq, &sentence);
    }
    let entry = seq.and_then(|seq| replay.entry_as_soon_as_here(seq));
    entry.map(|entry| entry_text(entry.seq, &replay.said(&entry))).unwrap_or_default()
}

/// The entry that the caption describes, including the one under the pointer (tracked).
pub(super) fn described_entry(replay: Replay, hover: Option<RwSignal<Option<u64>>>) -> Option<u64> {
    let lit = replay.lit.with(|lit| lit.last().copied());
    lit.or_else(|| hover?.get()).or_else(|| replay.selected.get()).or_else(|| replay.happens_now())
}

/// Controls for stepping through the evidence, beside its text. On a phone, the main controls are out of view.
#[component]
fn EvidenceControls(replay: Replay) -> impl IntoView {
    let label = move || if replay.playing.get() { PAUSE } else { replay_bar::PLAY };
    let icon = piece(move || {
        let icon = if replay.playing.get() { Icon::Pause } else { Icon::Play };
        view! { <Sign icon=icon /> }
    });
    view! {
        <div class="proof-steps">
            <StepButton label=replay_bar::BACK icon=Icon::Back testid=testids::PROOF_BACK act=press(move || replay.step(-1)) />
            <button
                type="button"
                class="button icon-button"
                data-testid=testids::PROOF_PLAY
                aria-label=text(label)
                on:click=press(move || replay.toggle())
            >
                {icon}
            </button>
            <StepButton label=replay_bar::ON icon=Icon::Forward testid=testids::PROOF_ON act=press(move || replay.step(1)) />
        </div>
    }
}

/// The entries about one order, payment or purchase.
fn way(subject: &str) -> String {
    format!("the path of {subject}")
}

/// Highlights those entries.
fn show_way(subject: &str) -> String {
    format!("Show {}", way(subject))
}

/// The caption for an entry.
fn entry_text(seq: u64, sentence: &str) -> String {
    format!("Entry {seq}: {sentence}")
}

/// The caption of a piece of evidence, with its violation if there are several.
fn evidence(breach: Option<String>, number: usize, all: usize, seq: u64, sentence: &str) -> String {
    let place = format!("{number} of {all}. Entry {seq}: {sentence}");
    breach.map_or(place.clone(), |breach| format!("{}, {place}", crate::ui::labels::capital(breach)))
}
