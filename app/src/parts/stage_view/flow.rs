//! Shows the path of one order, payment or purchase as a tree of the actors that handled it.

use std::cell::Cell;

use lab::journal::event::Entry;
use lab::view::flow::{Flow, Hop, HopEntry, WriteOutcome, subject};
use leptos::prelude::*;

use super::caption::{described_entry, is_too_fast, visible_count};
use crate::parts::entries::filter::field;
use crate::platform::browser;
use crate::platform::reactive::{Each, effect, piece, piece_when, press};
use crate::stage::picture::Violation;
use crate::state::CatalogHandle;
use crate::state::replay::Replay;
use crate::testids;
use crate::words::flow as words;

/// The most subjects that are shown together. With more, only one is shown.
const TOGETHER_MAX: usize = 3;
/// The most subjects that the select offers. The others are reached through their entries.
const OFFERED_MAX: usize = 50;

/// The ids of the scrolling box and of the current line in it.
const BOX: &str = "flow-box";
const NOW: &str = "flow-now";

/// The context for rendering the lines of a flow.
struct FlowContext<'a> {
    replay: Replay,
    subject: &'a str,
    /// The current entry and the evidence.
    lit: &'a [u64],
    breaches: &'a [Violation],
    /// Whether a line is already marked as current; a crash appears in every box that it affected.
    has_now: &'a Cell<bool>,
}

/// All flows of a small run, or else the flow of the current entry.
#[component]
pub(super) fn Flows(
    replay: Replay,
    shelf: CatalogHandle,
    hover: RwSignal<Option<u64>>,
    presenting: RwSignal<bool>,
) -> impl IntoView {
    let is_too_fast = Memo::new(move |_| is_too_fast(replay, hover));
    let all = Memo::new(move |_| {
        replay.count.track();
        replay.with_entries(subjects)
    });
    let chosen = RwSignal::new(String::new());
    effect(move || {
        replay.generation.track();
        chosen.set(String::new());
    });
    let flows = piece(move || {
        if is_too_fast.get() {
            return vec![view! { <p>{words::TOO_FAST}</p> }.into_any()];
        }
        let (current, shown, breaches) =
            (described_entry(replay, Some(hover)), visible_count(replay), replay.breaches(shelf));
        let (mut lit, all, chosen) = (replay.lit.get(), all.get(), chosen.get());
        // Highlighted evidence shows its own subject.
        let shows_evidence = !lit.is_empty();
        lit.extend(current);
        replay.with_entries(|entries| {
            let entries = &entries[..shown.min(entries.len())];
            // An entry of the run itself has no subject, so the previous entry's flow stays.
            let latest_subject =
                entries.iter().take(current.unwrap_or_default() as usize).rev().find_map(subject);
            let one = Some(chosen.as_str())
                .filter(|chosen| !chosen.is_empty() && !shows_evidence)
                .or(latest_subject);
            let mut shown: Vec<&str> = all.iter().map(String::as_str).collect();
            if shown.len() > TOGETHER_MAX {
                shown = vec![one.unwrap_or(shown[0])];
            }
            let has_now = Cell::new(false);
            let context =
                |subject| FlowContext { replay, subject, lit: &lit, breaches: &breaches, has_now: &has_now };
            let flows = shown.into_iter().filter_map(|subject| flow(entries, &context(subject))).each();
            if flows.is_empty() { vec![view! { <p>{words::EMPTY}</p> }.into_any()] } else { flows }
        })
    });
    effect(move || {
        // At rest, a tree is read from its root. An audience cannot scroll, so a presentation goes to the violation.
        let shows_breach = presenting.get() && !replay.breaches(shelf).is_empty();
        let is_at_rest = replay.is_over() && replay.position.get().is_none() && replay.focus().is_none();
        if described_entry(replay, Some(hover)).is_some() && (shows_breach || !is_at_rest) {
            browser::reveal_within(BOX, NOW);
        }
    });
    let choice = move || field(words::SUBJECT, testids::FLOW_SUBJECT, all, chosen);
    view! {
        <div class="flows" data-testid=testids::FLOW>
            {piece_when(move || all.with(Vec::len) > TOGETHER_MAX, choice)}
            <div class="flow-scroll" id=BOX role="group" tabindex="0" aria-label=words::TITLE>{flows}</div>
            <p class="quiet">{words::ABOUT}</p>
        </div>
    }
}

/// Returns the first subjects of a run, in order of appearance.
fn subjects(entries: &[Entry]) -> Vec<String> {
    let mut found: Vec<String> = Vec::new();
    for subject in entries.iter().filter_map(subject) {
        if found.len() == OFFERED_MAX {
            break;
        }
        if !found.iter().any(|known| known == subject) {
            found.push(subject.to_owned());
        }
    }
    found
}

fn flow(entries: &[Entry], context: &FlowContext) -> Option<AnyView> {
    let flow = Flow::of(context.subject, entries);
    let hops = hops(&flow, None, context)?;
    let title = view! { <h3>{context.subject.to_owned()}<span>{words::sum(&flow)}</span></h3> };
    Some(view! { <div class="flow">{title}{hops}</div> }.into_any())
}

/// The hops that received the subject from this hop, each with its own successors.
fn hops(flow: &Flow, parent: Option<usize>, context: &FlowContext) -> Option<AnyView> {
    let own = flow.hops.iter().enumerate().filter(|(_, hop)| hop.from.map(|(from, _)| from) == parent);
    let branch = |(place, hop): (usize, &Hop)| {
        let way = hop.from.map(|(_, way)| view! { <span class="way">{words::way(way)}</span> });
        view! { <li>{way}{card(hop, context)}{hops(flow, Some(place), context)}</li> }
    };
    let branches = own.map(branch).each();
    (!branches.is_empty()).then(|| view! { <ol>{branches}</ol> }.into_any())
}

fn card(hop: &Hop, context: &FlowContext) -> AnyView {
    let said: Vec<(&HopEntry, String)> =
        hop.deeds.iter().filter_map(|deed| Some((deed, words::deed(deed.entry, hop)?))).collect();
    // Failed attempts repeat many times.
    let lines =
        said.chunk_by(|one, other| one.1 == other.1 && one.0.fate.is_none()).map(|same| line(same, context));
    let actor = hop.first.actor.as_deref().unwrap_or_default().to_owned();
    view! {
        <div class="hop">
            <h4>{actor}<span>{words::occasion(hop, context.subject)}</span></h4>
            {lines.each()}
        </div>
    }
    .into_any()
}

fn line(same: &[(&HopEntry, String)], context: &FlowContext) -> Option<AnyView> {
    let (HopEntry { entry, fate }, said) = same.first()?;
    let (replay, seq) = (context.replay, entry.seq);
    let has = |seq: &u64| same.iter().any(|(deed, _)| deed.entry.seq == *seq);
    let kind = match fate {
        Some(WriteOutcome::RolledBack) => " is-undone",
        Some(_) => " is-write",
        None => "",
    };
    let breach = context.breaches.iter().find(|breach| has(&breach.origin.unwrap_or(breach.seq)));
    Some(
        view! {
            <p
                class=format!("deed{kind}{}", if context.lit.iter().any(has) { " is-lit" } else { "" })
                id=(context.lit.last().is_some_and(has) && !context.has_now.replace(true)).then_some(NOW)
                data-event=entry.event.name()
                on:click=press(move || replay.select(seq))
            >
                <span class="seq">{seq.to_string()}</span>
                <span>
                    <span class="said">{format!("{said}{}", words::times(same.len()))}</span>
                    <em>{fate.map(words::fate).unwrap_or_default()}</em>
                    <strong>{breach.map(|breach| breach.words.join(", ")).unwrap_or_default()}</strong>
                </span>
            </p>
        }
        .into_any(),
    )
}
