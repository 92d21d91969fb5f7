//! A challenge on the workbench: what is given and what to reach, and what each run says about it.

use lab::catalog::{Promise, PromiseValue};
use lab::challenge::{self, Challenge, Goal, Means, Outcome};
use lab::spec::{Pace, Spec};
use leptos::prelude::*;

use super::Shelf;
use super::icon::{Icon, Sign};
use crate::browser::{self, Kept};
use crate::draft::{CHALLENGE_KEY, encode};
use crate::live::{effect, piece};
use crate::pages::play::{Play, Starting};
use crate::replay::Replay;
use crate::testids;
use crate::words::challenge as words;

/// The address of the page of all challenges.
pub const PAGE: &str = "/challenges";

/// The element that says what the run came to.
const OUTCOME: &str = "challenge-outcome";

/// The address of the workbench on which a challenge begins.
pub fn address(challenge: &Challenge, shelf: Shelf) -> String {
    let mut pairs = shelf.with_value(|catalog| lab::query::pairs(&challenge.spec, catalog));
    pairs.push((CHALLENGE_KEY.to_owned(), challenge.name.clone()));
    format!("/labs/{}{}", challenge.spec.lab, encode(&pairs))
}

/// An invariant's title.
pub fn titled(invariant: &str, shelf: Shelf) -> String {
    let title = |card: &lab::catalog::InvariantCard| card.title.clone();
    shelf.with_value(|catalog| catalog.invariant(invariant).map_or_else(|| invariant.to_owned(), title))
}

/// What to reach in the challenge that the address names, if it names one.
pub fn aim(shelf: Shelf) -> Option<String> {
    let name = crate::address::said(CHALLENGE_KEY)?;
    shelf.with_value(|catalog| {
        catalog.challenge(&name).map(|given| words::aim(given, &titled(&given.invariant, shelf)))
    })
}

/// The challenge that an address names, or that there is none of this name.
#[component]
pub fn Given(
    /// The name in the address.
    name: String,
    /// The catalog.
    shelf: Shelf,
) -> impl IntoView {
    let all = shelf.with_value(|catalog| catalog.challenges.len());
    let place = shelf.with_value(|catalog| catalog.challenges.iter().position(|each| each.name == name));
    let challenge = shelf.with_value(|catalog| catalog.challenge(&name).cloned());
    let Some((place, challenge)) = place.zip(challenge) else {
        let link = view! { <a href=PAGE>{words::ALL}</a> };
        return view! { <p class="fault panel" data-testid=testids::CHALLENGE>{words::unknown(&name)} " " {link}</p> }
            .into_any();
    };
    let aim = words::aim(&challenge, &titled(&challenge.invariant, shelf));
    // The form is not what one needs first.
    let needs_no_form = matches!(challenge.means, Means::Order | Means::Crash);
    view! {
        <section
            class="challenge panel"
            class:needs-no-form=needs_no_form
            data-means=challenge.means.name()
            aria-labelledby="challenge-title"
            data-testid=testids::CHALLENGE
        >
            <h2 id="challenge-title">{words::heading(place + 1, all, &challenge.title)}</h2>
            <p>{challenge.setting.clone()}</p>
            <p class="challenge-aim">
                <strong>{aim}</strong>
                " "
                <span class="challenge-means">{words::means(&challenge)}</span>
            </p>
            <div class="challenge-help">
                <details>
                    <summary>{words::HINT}</summary>
                    <p>{challenge.hint.clone()}</p>
                </details>
                // The form follows: style/parts/challenge.css hides what is given as long as this is closed.
                <details class="all-settings">
                    <summary>{words::SETTINGS}</summary>
                </details>
                <a href=PAGE>{words::ALL}</a>
            </div>
        </section>
    }
    .into_any()
}

/// Where else the strategy that kept the promise is known to break it: an engine's title, and by what.
fn breaks_elsewhere(challenge: &Challenge, replay: Replay, shelf: Shelf) -> Option<(String, String)> {
    let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()))?;
    shelf.with_value(|catalog| {
        let card = catalog.strategy(&spec.scenario, &spec.strategy)?;
        let breaks =
            |cell: &&Promise| cell.invariant == challenge.invariant && cell.value == PromiseValue::Breaks;
        let is_here = |cell: &Promise| cell.engine == spec.engine.store;
        if challenge.goal == Goal::Break || card.promises.iter().filter(breaks).any(is_here) {
            return None;
        }
        let cell = card.promises.iter().find(breaks)?;
        let engine = catalog.engines_of("store").find(|engine| engine.name == cell.engine)?;
        Some((engine.title.clone(), cell.premises.clone()))
    })
}

/// What the run says about the challenge, once it is judged.
#[component]
pub fn ChallengeOutcome(
    /// The name in the address.
    name: String,
    /// The run.
    replay: Replay,
    /// The catalog.
    shelf: Shelf,
) -> impl IntoView {
    let challenge = shelf.with_value(|catalog| catalog.challenge(&name).cloned())?;
    let next = shelf.with_value(|catalog| {
        let mut later = catalog.challenges.iter().skip_while(|each| each.name != name).skip(1);
        later.next().map(|next| (words::next(&next.title), address(next, shelf)))
    });
    let anew = address(&challenge, shelf);
    let judged = {
        let challenge = challenge.clone();
        Memo::new(move |_| {
            let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()))?;
            replay.verdict.with(|verdict| {
                let verdict = verdict.as_ref()?;
                let struck = replay.with_entries(challenge::struck);
                let outcome = shelf.with_value(|catalog| challenge.outcome(&spec, verdict, struck, catalog));
                let found = verdict.on(&challenge.invariant).map(|judgement| judgement.found.clone());
                Some((outcome, found.unwrap_or_default()))
            })
        })
    };
    effect(move || {
        if judged.with(|judged| matches!(judged, Some((Outcome::Solved, _)))) {
            browser::remember(Kept::Solved, &name);
        }
        // The answer is not there before the next frame, and the stage is brought into view first.
        if judged.with(Option::is_some) {
            browser::scroll_soon(OUTCOME, false);
        }
    });
    let told = piece(move || {
        let (outcome, found) = judged.get()?;
        let is_solved = outcome == Outcome::Solved;
        let mut words = words::outcome(&challenge, &outcome, &found, |invariant| titled(invariant, shelf));
        if let Some((engine, premises)) = breaks_elsewhere(&challenge, replay, shelf).filter(|_| is_solved) {
            words += &words::elsewhere(&engine, &premises);
        }
        let onward = match next.clone().filter(|_| is_solved) {
            Some((words, href)) => view! {
                <a class="button primary" href=href data-testid=testids::CHALLENGE_NEXT>{words}</a>
            }
            .into_any(),
            None if is_solved => view! { {words::LAST} " " <a href=PAGE>{words::ALL}</a> }.into_any(),
            // The calm run lists the crashes to choose from, and one with a crash in it cannot.
            None if challenge.means == Means::Crash => {
                view! { <AnotherCrash spec=challenge.spec.clone() replay shelf /> }.into_any()
            }
            None => view! { <a class="button" href=anew.clone()>{words::ANEW}</a> }.into_any(),
        };
        let (class, name, icon) = if is_solved {
            ("challenge-outcome panel is-solved", "solved", Icon::Tick)
        } else {
            ("challenge-outcome panel", "not-yet", Icon::Dash)
        };
        Some(view! {
            <div class=class id=OUTCOME data-testid=testids::CHALLENGE_OUTCOME data-outcome=name>
                <p><Sign icon /> {words}</p>
                {onward}
            </div>
        })
    });
    Some(view! { <div class="challenge-answer" aria-live="polite">{told}</div> })
}

/// After a crash that did not do it: back to the run without one, and its list of crash points.
#[component]
fn AnotherCrash(spec: Spec, replay: Replay, shelf: Shelf) -> impl IntoView {
    let is_calm = replay.run.with_untracked(|run| {
        run.as_ref().is_some_and(|run| run.spec == Spec { pace: run.spec.pace, ..spec.clone() })
    });
    let (spec, starting) = (Spec { pace: Pace::Instant, ..spec }, Starting::default());
    (!is_calm).then(|| {
        view! {
            <Play spec shelf starting class="button" testid=testids::ANOTHER_CRASH.to_owned()>{words::ANOTHER_CRASH}</Play>
            <span class="fault" role="alert">{piece(move || starting.problem.get())}</span>
        }
    })
}
