//! Lists a run's crash points, each as a link to the same run with a crash there.

use lab::journal::choices;
use lab::journal::event::{Entry, Event};
use lab::journal::wire::RunState;
use lab::search::matrix;
use lab::search::what_if;
use lab::spec::catalog::ScenarioCard;
use lab::spec::schedule::Schedule;
use lab::spec::{FaultKind, InjectedFault, Spec};
use lab::teaching::challenge::{Challenge, Means};
use leptos::prelude::*;

use crate::parts::play::{Play, RunStarter};
use crate::platform::reactive::{Each, piece};
use crate::state::CatalogHandle;
use crate::state::replay::Replay;
use crate::testids;
use crate::words::crash_points as words;

/// The most crash points that are listed; the command line tries more.
const SHOWN_MAX: usize = 40;

/// The kind of fault that a challenge asks the user to inject.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ChallengeFault {
    /// A crash.
    Crash,
    /// At most this many process pauses.
    Pauses(u64),
}

impl ChallengeFault {
    /// Returns the fault that a challenge asks for, if it asks for one.
    pub fn by(challenge: &Challenge) -> Option<Self> {
        match challenge.means {
            Means::Crash => Some(Self::Crash),
            Means::Pause => Some(Self::Pauses(challenge.most)),
            Means::Order | Means::Strategy | Means::Stages => None,
        }
    }
}

/// The panel. It is absent if no actor can crash, in a live run, after a crash, and once a challenge's pauses are used up.
#[component]
pub fn CrashPoints(
    /// The run.
    replay: Replay,
    /// The catalog.
    shelf: CatalogHandle,
    /// The fault that a challenge asks for. The list is then open, and may list pauses.
    asked: Option<ChallengeFault>,
) -> impl IntoView {
    let points = Memo::new(move |_| points(replay, shelf, asked));
    let is_open = asked.is_some();
    let (title, about) = match asked {
        Some(ChallengeFault::Pauses(_)) => (words::PAUSE_TITLE, words::PAUSE_ABOUT),
        _ => (words::TITLE, words::ABOUT),
    };
    let starting = RunStarter::default();
    let panel = piece(move || {
        let points = points.get();
        if points.is_empty() {
            return ().into_any();
        }
        let links = points.into_iter().map(|(at, spec)| {
            view! {
                <li>
                    <Play spec shelf starting class="" testid=format!("{}-{at}", testids::CRASH_POINTS)>
                        <code>{at}</code>
                    </Play>
                </li>
            }
        });
        view! {
            <details class="crash-points panel" open=is_open data-testid=testids::CRASH_POINTS>
                <summary><h2>{title}</h2></summary>
                <p class="quiet">{about}</p>
                <p class="fault" role="alert">{piece(move || starting.problem.get())}</p>
                <ol>{links.each()}</ol>
            </details>
        }
        .into_any()
    });
    view! { {panel} }
}

/// Returns each crash point with the spec that crashes there.
fn points(replay: Replay, shelf: CatalogHandle, asked: Option<ChallengeFault>) -> Vec<(String, Spec)> {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
    let (Some(spec), Some(RunState::Finished)) = (spec, replay.state.get()) else { return Vec::new() };
    replay.count.track();
    shelf.with_value(|catalog| {
        let card = catalog.scenario(&spec.lab, &spec.scenario);
        let may_crash = card.is_some_and(ScenarioCard::may_crash);
        replay.with_entries(|entries| {
            let has_crashed = entries.iter().any(|entry| matches!(entry.event, Event::Crashed));
            let pauses = spec.hardships.iter().filter(|hardship| hardship.kind == FaultKind::Pause).count();
            let (kind, has_none_left) = match asked {
                Some(ChallengeFault::Pauses(most)) => (FaultKind::Pause, pauses as u64 >= most),
                _ => (FaultKind::Crash, false),
            };
            if !may_crash || has_crashed || has_none_left || !spec.is_scheduled() {
                return Vec::new();
            }
            let mut calm = matrix::without_crashes(&spec);
            // Manual choices are recorded only in the journal.
            if spec.schedule.is_by_hand() {
                let Some(choices) = choices::for_an_address(entries) else { return Vec::new() };
                calm.schedule = Schedule::Recorded { choices };
            }
            let mut places = matrix::CrashPointCollector::of(None);
            // An actor that was refused a lease holds nothing that a pause could cost it.
            let counts = |entry: &&Entry| {
                kind == FaultKind::Crash || !matches!(entry.event, Event::LeaseRefused { .. })
            };
            entries.iter().filter(counts).for_each(|entry| places.see(entry));
            let faults = places.found().iter().take(SHOWN_MAX).map(|at| InjectedFault {
                kind,
                at: at.clone(),
                for_ms: None,
            });
            let run = |hardship: InjectedFault| {
                Some((hardship.at.to_string(), what_if::with(&calm, hardship, Vec::new())?))
            };
            faults.filter(|hardship| !calm.hardships.contains(hardship)).filter_map(run).collect()
        })
    })
}
