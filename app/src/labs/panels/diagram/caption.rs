//! Describes the current entry above the diagram, in words and in SQL.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Evidence;
use model::view::flow::subject;

use super::canvas::Painter;
use crate::parts::icon::{Icon, Sign};
use crate::parts::inspector::{INSPECTOR, has_sent, sent};
use crate::parts::replay_bar::StepButton;
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::sql::{Weight, shortened, weighted_fragments};
use crate::stage::picture::View;
use crate::state::CatalogHandle;
use crate::state::replay::{PICKED, Replay};
use crate::testids;
use crate::words::{PAUSE, outages, replay_bar, stage as words};

/// Describes one entry and shows what it sent to the database. That is the last highlighted evidence, or else the entry
/// under the pointer, the selected entry, or the current one.
#[component]
pub(super) fn Caption(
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
        if is_at_rest() && hover.get().is_none() && seen.get().is_some() { words::DECIDED } else { "" }
    };
    let hint = piece(move || {
        if is_at_rest() {
            return match replay.view.get() {
                View::Map => Some(words::PRESS_A_BOX),
                _ if painter.is_counted() => Some(words::PRESS_A_COLUMN),
                _ => Some(words::PRESS_A_MARK),
            };
        }
        let has_aside =
            |entry: Entry| weighted_fragments(&entry.sql).iter().any(|(weight, _)| *weight == Weight::Aside);
        if is_picked() && entry().is_some_and(has_aside) {
            return Some(words::SMALL_PRINT);
        }
        let is_down = replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| !offer.down.is_empty()));
        let why = if is_down { outages::GOES_ON } else { words::TOO_FAST };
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
            class="stage-told"
            class:is-proof=flag(shows_evidence)
            class:is-at-rest=flag(move || is_at_rest() && hover.get().is_none())
            class:is-stepped=flag(move || replay.position.get().is_some() && !is_picked() && !shows_evidence())
            id=PICKED
            tabindex="0"
            role="group"
            aria-label=words::CAPTION
        >
            {piece_when(shows_evidence, move || view! { <EvidenceControls replay /> })}
            <p class="stage-caption" class:is-silent=flag(move || seen.get().is_none())>{text(caption_text)}</p>
            <div class:is-passing=flag(move || !is_picked()) data-testid=testids::STAGE_SQL>{sent}</div>
            // The caption describes one entry while the map shows the end. That note stays even in a low window.
            <p class="stage-hint quiet" class:is-needed=flag(move || is_at_rest() && replay.view.get() == View::Map)><span class="why-this">{text(why_this)}</span>{hint}</p>
            <div class="ways-from">
                {children()}
                <ShowPath replay />
                // The inspector, with the entry's causes and effects, is far below.
                {piece_when(is_picked, move || {
                    let go = press(|| browser::scroll_soon(INSPECTOR, true));
                    view! { <button type="button" class="link-button" on:click=go>{words::MORE}</button> }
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
        let (label, seq) = (words::show_way(subject(&entry)?), entry.seq);
        let show = press(move || replay.show_way(seq));
        Some(
            view! { <button type="button" class="link-button its-way" data-testid=testids::ITS_WAY on:click=show>{label}</button> },
        )
    })
}

/// Returns the caption for an entry, or for the highlighted evidence (tracked).
pub(super) fn caption_text(replay: Replay, catalog: CatalogHandle, seq: Option<u64>) -> String {
    if let Some((number, all, Evidence { seq, sentence })) = replay.lit_last() {
        let about = replay.lit_for(catalog).or_else(|| replay.way_lit().as_deref().map(words::way));
        return words::evidence(about, number, all, seq, &sentence);
    }
    let entry = seq.and_then(|seq| replay.entry_as_soon_as_here(seq));
    entry.map(|entry| words::entry(entry.seq, &replay.said(&entry))).unwrap_or_default()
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
