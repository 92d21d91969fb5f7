//! What if? The run on the screen once more, with trouble at the entry that is picked.

use lab::event::Entry;
use lab::knobs::RELAY_KILLED_MS;
use lab::schedule::{self, Choice, Schedule};
use lab::spec::{Hardship, Spec};
use lab::what_if;
use leptos::prelude::*;

use crate::live::{Each, piece};
use crate::parts::Shelf;
use crate::play::{Play, Starting};
use crate::replay::Replay;
use crate::testids;
use crate::words::what_if as words;

/// A link for each trouble that can strike there; nothing before the run is over.
#[component]
pub fn WhatIf(
    /// The run.
    replay: Replay,
    /// The catalog.
    shelf: Shelf,
) -> impl IntoView {
    let starting = Starting::default();
    let links = piece(move || {
        let others = others(replay, shelf);
        if others.is_empty() {
            return ().into_any();
        }
        let links = others.into_iter().map(|(hardship, spec)| {
            view! {
                <Play spec shelf starting class="" testid=testid(&hardship)>
                    {words::had(&hardship)}
                </Play>
            }
        });
        let caveat = replay.is_live().then(|| view! { <span class="quiet">{words::NOT_THE_SAME}</span> });
        view! { <p class="what-if"><strong>{words::WHAT_IF}</strong>{links.each()}{caveat}</p> }.into_any()
    });
    view! {
        {links}
        <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
    }
}

fn testid(hardship: &Hardship) -> String {
    let gone = if hardship.for_ms.is_some() { "-gone" } else { "" };
    format!("{}-{}{gone}", testids::WHAT_IF, hardship.name())
}

/// What may strike at the entry that is picked, each with the run that meets with it.
fn others(replay: Replay, shelf: Shelf) -> Vec<(Hardship, Spec)> {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
    let (Some(entry), Some(spec)) = (replay.picked().filter(|_| replay.is_over()), spec) else {
        return Vec::new();
    };
    let struck = shelf.with_value(|catalog| {
        let card = catalog.scenario(&spec.lab, &spec.scenario)?;
        Some(what_if::hardships_at(&entry, &spec, &card.strikes))
    });
    let (again, moves) = replay.with_entries(|entries| course(spec, entries, entry.seq));
    let run = |hardship: Hardship| Some((hardship.clone(), what_if::with(&again, hardship, moves.clone())?));
    let is_copy = replay.with_entries(|entries| what_if::is_copy(&entry, entries));
    let here = struck.into_iter().flatten().filter(|hardship| !(is_copy && hardship.kind.strikes_message()));
    here.filter_map(run).collect()
}

/// How a run went up to an entry, where its seed does not say so: the moves, if an address can hold them, and who crashed.
fn course(spec: Spec, entries: &[Entry], seq: u64) -> (Spec, Vec<Choice>) {
    if !matches!(spec.schedule, Schedule::Live | Schedule::ByHand { .. }) {
        return (spec, Vec::new());
    }
    let mut spec = what_if::with_crashes(&spec, entries.iter().take_while(|entry| entry.seq < seq));
    // Those by the clock are among them, and would come once more at other steps.
    if let Some(every_ms) = spec.workload.get_mut(RELAY_KILLED_MS).filter(|_| spec.schedule == Schedule::Live)
    {
        *every_ms = 0;
    }
    (spec, schedule::for_an_address(entries).unwrap_or_default())
}
