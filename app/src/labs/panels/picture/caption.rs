//! Describes the current entry beside the timeline, in words and in SQL.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Evidence;
use model::view::flow::subject;

use crate::labs::panels::inspector::{INSPECTOR, has_sent, sent};
use crate::labs::panels::replay_bar::{self, StepButton};
use crate::labs::panels::sections::{Section, Sections};
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::{PICKED, Replay};
use crate::pictures::sql::{Weight, shortened, weighted_fragments};
use crate::platform::browser;
use crate::platform::reactive::{Each, flag, piece, piece_when, press, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::labels::PAUSE;

/// Describes one entry and shows what it sent to the database. That is the last highlighted evidence, or else the
/// selected entry, or the current one.
#[component]
pub(super) fn Caption(
    replay: Replay,
    catalog: CatalogHandle,
    sections: Sections,
    /// The actions for the selected entry.
    children: Children,
) -> impl IntoView {
    let described = Memo::new(move |_| described_entry(replay));
    let entry = move || replay.entry_as_soon_as_here(described.get()?);
    let is_picked = move || replay.selected.get().is_some();
    let shows_evidence = move || !replay.lit.with(Vec::is_empty);
    let sent = piece(move || sent_by(&entry()?, is_picked(), replay));
    let open_inspector = move || {
        let open = press(move || {
            sections.open(Section::Steps);
            browser::scroll_soon(INSPECTOR, true);
        });
        view! { <button type="button" class="link-button to-inspector" on:click=open>"Causes and effects"</button> }
    };
    view! {
        <div
            class="entry-caption"
            class:is-at-rest=flag(move || replay.is_at_rest())
            id=PICKED
            tabindex="0"
            role="group"
            aria-label="Current step"
        >
            {piece_when(shows_evidence, move || view! { <EvidenceControls replay /> })}
            <p class="caption-sentence" data-testid=testids::STEP_SENTENCE>
                {text(move || caption_text(replay, catalog, described.get()))}
            </p>
            <div class="caption-sql" class:is-passing=flag(move || !is_picked()) data-testid=testids::STEP_SQL>{sent}</div>
            <p class="caption-hint quiet">{text(move || hint(replay, entry()))}</p>
            <div class="caption-actions">
                {children()}
                <ShowPath replay />
                {piece_when(is_picked, open_inspector)}
            </div>
        </div>
    }
}

/// A finished run invites a click, and a run that is too fast to follow invites a pause (tracked).
fn hint(replay: Replay, described: Option<Entry>) -> &'static str {
    let has_bookkeeping =
        |entry: &Entry| weighted_fragments(&entry.sql).iter().any(|(weight, _)| *weight == Weight::Aside);
    let is_picked = replay.selected.get().is_some();
    match described {
        // Stepping to the end jumps back to the decisive entry, which must not look like a further step.
        Some(_) if replay.is_at_rest() => {
            "This is the decisive step of the run. Select a step to see its SQL."
        }
        None if replay.is_at_rest() => "Select a step to see its SQL.",
        Some(entry) if is_picked && has_bookkeeping(&entry) => {
            "The small print is bookkeeping that the checks use."
        }
        None if replay.is_followed() && replay.count.get() > 0 => {
            "Too many steps to describe. Pause the run, or select a step."
        }
        _ => "",
    }
}

/// Renders an entry's SQL or its request. The table definitions, the bookkeeping, and the note that no SQL ran appear
/// only for an entry that the user has picked.
fn sent_by(entry: &Entry, is_picked: bool, replay: Replay) -> Option<AnyView> {
    if matches!(entry.event, Event::Setup { .. }) && !is_picked {
        return None;
    }
    if entry.sql.is_empty() {
        return (is_picked || has_sent(entry)).then(|| sent(entry, replay));
    }
    // Inline values are easier to read; the inspector shows them separately, as they were sent.
    let fragments = if is_picked { weighted_fragments(&entry.sql) } else { shortened(&entry.sql) };
    let fragments =
        fragments.into_iter().map(|(weight, text)| view! { <span class=weight.class()>{text}</span> });
    Some(view! { <code>{fragments.each()}</code> }.into_any())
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

/// The entry that the caption describes (tracked).
pub(super) fn described_entry(replay: Replay) -> Option<u64> {
    let lit = replay.lit.with(|lit| lit.last().copied());
    lit.or_else(|| replay.selected.get()).or_else(|| replay.happens_now())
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
