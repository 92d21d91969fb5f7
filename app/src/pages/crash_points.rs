//! The crash points of the run on the screen: each is a link to the same run with a crash there.

use lab::catalog::ScenarioCard;
use lab::challenge::{Challenge, Means};
use lab::event::Event;
use lab::matrix;
use lab::spec::{Hardship, HardshipKind, Selector, Spec};
use lab::wire::State;
use leptos::prelude::*;

use crate::live::{Each, piece};
use crate::parts::Shelf;
use crate::play::{Play, Starting};
use crate::replay::Replay;
use crate::testids;
use crate::words::crash_points as words;

/// No more crash points are listed; the command line tries more.
const SHOWN_MAX: usize = 40;

/// What a challenge asks to put before a step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Asked {
    /// A crash.
    Crash,
    /// So many standstills at most.
    Pauses(u64),
}

impl Asked {
    /// What a challenge asks for, if it is one of these.
    pub fn by(challenge: &Challenge) -> Option<Self> {
        match challenge.means {
            Means::Crash => Some(Self::Crash),
            Means::Pause => Some(Self::Pauses(challenge.most)),
            Means::Order | Means::Strategy | Means::Stages => None,
        }
    }
}

/// The panel; nothing where nobody can crash, in a live run, and where somebody crashed already.
#[component]
pub fn CrashPoints(
    /// The run.
    replay: Replay,
    /// The catalog.
    shelf: Shelf,
    /// In a challenge: what is to be found. The list is open then, and may be one of standstills.
    asked: Option<Asked>,
) -> impl IntoView {
    let points = Memo::new(move |_| points(replay, shelf, asked));
    let is_open = asked.is_some();
    let (title, about) = match asked {
        Some(Asked::Pauses(_)) => (words::PAUSE_TITLE, words::PAUSE_ABOUT),
        _ => (words::TITLE, words::ABOUT),
    };
    let starting = Starting::default();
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

/// Each crash point, with the run that crashes there.
fn points(replay: Replay, shelf: Shelf, asked: Option<Asked>) -> Vec<(String, Spec)> {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
    let (Some(spec), Some(State::Finished)) = (spec, replay.state.get()) else { return Vec::new() };
    replay.count.track();
    shelf.with_value(|catalog| {
        let card = catalog.scenario(&spec.lab, &spec.scenario);
        let may_crash = card.is_some_and(ScenarioCard::may_crash);
        replay.with_entries(|entries| {
            let has_crashed = entries.iter().any(|entry| matches!(entry.event, Event::Crashed));
            if !may_crash || has_crashed || !spec.is_scheduled() {
                return Vec::new();
            }
            let mut places = matrix::Places::of(None);
            entries.iter().for_each(|entry| places.see(entry));
            let calm = matrix::calm(&spec);
            let shown = places.found().iter().take(SHOWN_MAX);
            let struck = |at: &Selector| match asked {
                Some(Asked::Pauses(most)) => with_pause(&calm, at, most),
                _ => matrix::with_crash(&calm, at),
            };
            shown.map(|at| (at.to_string(), struck(at))).collect()
        })
    })
}

/// One standstill more; where there are as many as may be, the oldest one makes room.
fn with_pause(spec: &Spec, at: &Selector, most: u64) -> Spec {
    let mut spec = spec.clone();
    spec.hardships.retain(|hardship| hardship.at != *at);
    spec.hardships.push(Hardship { kind: HardshipKind::Pause, at: at.clone(), for_ms: None });
    while spec.hardships.len() as u64 > most {
        spec.hardships.remove(0);
    }
    spec
}
