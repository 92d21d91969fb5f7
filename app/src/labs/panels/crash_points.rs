//! Lists a run's crash points, each as a link to the same run with a crash there.

use leptos::prelude::*;
use model::journal::choices;
use model::journal::event::Event;
use model::journal::wire::RunState;
use model::search::matrix;
use model::search::what_if;
use model::spec::catalog::ScenarioCard;
use model::spec::schedule::Schedule;
use model::spec::{FaultKind, InjectedFault, Spec};

use crate::labs::play::{Play, RunStarter};
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, piece};
use crate::testids;

/// The most crash points that are listed; the command line tries more.
const SHOWN_MAX: usize = 40;

/// The panel. It is absent if no actor can crash, in a live run, and after a crash.
#[component]
pub fn CrashPoints(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    let points = Memo::new(move |_| points(replay, catalog));
    let starting = RunStarter::default();
    let panel = piece(move || {
        let points = points.get();
        if points.is_empty() {
            return ().into_any();
        }
        let links = points.into_iter().map(|(at, spec)| {
            view! {
                <li>
                    <Play spec catalog starting class="" testid=format!("{}-{at}", testids::CRASH_POINTS)>
                        <code>{at}</code>
                    </Play>
                </li>
            }
        });
        view! {
            <details class="crash-points panel" data-testid=testids::CRASH_POINTS>
                <summary><h2>"Crash points of this run"</h2></summary>
                <p class="quiet">"Select a step to repeat the run with a crash before that step."</p>
                <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
                <ol>{links.each()}</ol>
            </details>
        }
        .into_any()
    });
    view! { {panel} }
}

/// Whether the run has a crash point (tracked).
pub fn exist(replay: Replay, catalog: CatalogHandle) -> bool {
    !points(replay, catalog).is_empty()
}

/// Returns each crash point with the spec that crashes there.
fn points(replay: Replay, catalog: CatalogHandle) -> Vec<(String, Spec)> {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
    let (Some(spec), Some(RunState::Finished)) = (spec, replay.state.get()) else { return Vec::new() };
    replay.count.track();
    catalog.with_value(|catalog| {
        let card = catalog.scenario(&spec.lab, &spec.scenario);
        let may_crash = card.is_some_and(ScenarioCard::may_crash);
        replay.with_entries(|entries| {
            let has_crashed = entries.iter().any(|entry| matches!(entry.event, Event::Crashed));
            if !may_crash || has_crashed || !spec.is_scheduled() {
                return Vec::new();
            }
            let mut calm = matrix::without_crashes(&spec);
            // Manual choices are recorded only in the journal.
            if spec.schedule.is_manual() {
                let Some(choices) = choices::for_an_address(entries) else { return Vec::new() };
                calm.schedule = Schedule::Recorded { choices };
            }
            let mut places = matrix::CrashPointCollector::of(None);
            entries.iter().for_each(|entry| places.see(entry));
            let faults = places.found().iter().take(SHOWN_MAX).map(|at| InjectedFault {
                kind: FaultKind::Crash,
                at: at.clone(),
                for_ms: None,
            });
            let run =
                |fault: InjectedFault| Some((fault.at.to_string(), what_if::with(&calm, fault, Vec::new())?));
            faults.filter(|fault| !calm.faults.contains(fault)).filter_map(run).collect()
        })
    })
}
