//! Offers to repeat the current run with a fault injected at the selected entry.

use leptos::prelude::*;
use model::journal::choices;
use model::journal::event::Entry;
use model::search::what_if;
use model::spec::schedule::{Choice, Schedule};
use model::spec::settings::RELAY_KILLED_MS;
use model::spec::{FaultKind, InjectedFault, Spec};

use super::replay_bar::TOO_MANY_MOVES;
use crate::labs::play::{Play, RunStarter};
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, piece};
use crate::testids;

/// The note for a live run.
const NOT_THE_SAME: &str = "The interleaving of a live run is repeated as closely as possible. Timed events, \
    such as outages, may hit other steps.";
/// The note if the same process has other injected faults.
const MAY_SHIFT: &str =
    "A restarted process repeats some steps, so its other injected faults may hit a different step.";

/// A link for each fault that can be injected there; nothing until the run has ended.
#[component]
pub fn FaultLinks(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    let starting = RunStarter::default();
    let links = piece(move || {
        let (variants, caveat) = variants(replay, catalog)?;
        let links = variants.into_iter().map(|(fault, spec)| {
            view! {
                <Play spec catalog starting class="" testid=testid(&fault)>
                    {had(&fault)}
                </Play>
            }
        });
        let caveat = caveat.map(|words| view! { <span class="quiet">{words}</span> });
        Some(view! { <p class="what-if"><strong>"What if"</strong>{links.each()}{caveat}</p> })
    });
    view! {
        {links}
        <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
    }
}

fn testid(fault: &InjectedFault) -> String {
    let gone = if fault.for_ms.is_some() { "-gone" } else { "" };
    format!("{}-{}{gone}", testids::WHAT_IF, fault.name())
}

/// A fault, and the run in which it is injected.
type Variant = (InjectedFault, Spec);

/// The faults that can be injected at the selected entry, with a caveat; nothing if there are none.
fn variants(replay: Replay, catalog: CatalogHandle) -> Option<(Vec<Variant>, Option<&'static str>)> {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()))?;
    let entry = replay.picked().filter(|_| replay.is_over())?;
    let mut faults = catalog.with_value(|catalog| {
        let card = catalog.scenario(&spec.lab, &spec.scenario)?;
        Some(what_if::faults_at(&entry, &spec, &card.strikes))
    })?;
    replay
        .with_entries(|entries| faults.retain(|each| !what_if::strikes_earlier(each.kind, &entry, entries)));
    if faults.is_empty() {
        return None;
    }
    let may_shift =
        faults.iter().any(|each| each.kind == FaultKind::Crash && what_if::may_shift(&spec, &each.at.actor));
    let (again, choices) = replay.with_entries(|entries| replay_up_to(spec, entries, entry.seq));
    let run = |fault: InjectedFault| Some((fault.clone(), what_if::with(&again, fault, choices.clone())?));
    let variants: Vec<Variant> = faults.into_iter().filter_map(run).collect();
    let caveats =
        [(variants.is_empty(), TOO_MANY_MOVES), (replay.is_live(), NOT_THE_SAME), (may_shift, MAY_SHIFT)];
    Some((variants, caveats.into_iter().find_map(|(is_due, words)| is_due.then_some(words))))
}

/// Returns the spec and the choices that repeat a run up to an entry: its steps, if they fit into a URL, and the
/// crashes that its seed does not determine.
fn replay_up_to(spec: Spec, entries: &[Entry], seq: u64) -> (Spec, Vec<Choice>) {
    // For a long run the steps up to the entry are enough; the seed decides the rest.
    let up_to_there = || choices::for_an_address(entries.get(..seq as usize)?);
    let choices = choices::for_an_address(entries).or_else(up_to_there).unwrap_or_default();
    if !matches!(spec.schedule, Schedule::Live | Schedule::Manual { .. }) {
        return (spec, choices);
    }
    let mut spec = what_if::with_crashes(&spec, entries.iter().take_while(|entry| entry.seq < seq));
    // Crashes by the clock are already among those, and would otherwise happen again at other steps.
    if let Some(every_ms) = spec.workload.get_mut(RELAY_KILLED_MS).filter(|_| spec.schedule == Schedule::Live)
    {
        *every_ms = 0;
    }
    (spec, choices)
}

/// The text of the link that injects this fault.
fn had(fault: &InjectedFault) -> &'static str {
    match fault.kind {
        FaultKind::Crash if fault.for_ms.is_some() => {
            "its machine were unreachable for 3 s after its last step"
        }
        FaultKind::Crash => "the process crashed before this step",
        FaultKind::Pause => "the process paused before this step",
        FaultKind::LostAnswer => "the response were lost",
        FaultKind::LateAnswer => "the response were late",
        FaultKind::LostConfirm => "the confirm were lost",
        FaultKind::FailedSend => "the send failed",
        FaultKind::Poison => "it were a poison message",
        FaultKind::LateMessage => "it were delayed",
        FaultKind::DoubleMessage => "it were duplicated",
        FaultKind::LostMessage => "it were dropped once",
        FaultKind::LostAck => "its ack were lost",
        FaultKind::CutDatabase | FaultKind::CutBroker | FaultKind::CutNode => "the connection were cut",
    }
}
