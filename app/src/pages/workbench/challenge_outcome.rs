//! Shows whether the workbench's run solves the current challenge, and what to do next.

use lab::spec::Spec;
use lab::teaching::challenge::{self, Challenge, ChallengeResult, Means};
use leptos::prelude::*;

use crate::parts::challenge::{PAGE, address, invariant_title};
use crate::parts::icon::{Icon, Sign};
use crate::parts::play::{Play, RunStarter};
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::{effect, piece, press};
use crate::state::CatalogHandle;
use crate::state::draft::START_KEY;
use crate::state::replay::Replay;
use crate::testids;
use crate::words::challenge as words;

/// The id of the element with the run's result.
const OUTCOME: &str = "challenge-outcome";

/// The id of the field for the first stage's choice.
const FIRST_STAGE: &str = "request";

/// Shows whether the run solves the challenge, once it has a verdict.
#[component]
pub fn ChallengeOutcome(
    /// The challenge's name from the URL.
    name: String,
    /// The run.
    replay: Replay,
    /// The catalog.
    shelf: CatalogHandle,
) -> impl IntoView {
    let challenge = shelf.with_value(|catalog| catalog.challenge(&name).cloned())?;
    let next = shelf.with_value(|catalog| {
        let mut later = catalog.challenges.iter().skip_while(|each| each.name != name).skip(1);
        later.next().map(|next| (words::next(&next.title), address(next, shelf)))
    });
    // If only the interleaving can be chosen, the next try needs no settings and starts at once.
    let start = if challenge.means == Means::Order { format!("&{START_KEY}=1") } else { String::new() };
    let restart_url = address(&challenge, shelf) + &start;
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
        if judged.with(|judged| matches!(judged, Some((ChallengeResult::Solved, _)))) {
            browser::remember(StoredList::Solved, &name);
        }
        // The result appears only in the next frame, and the diagram is scrolled into view first.
        if judged.with(Option::is_some) {
            browser::scroll_soon(OUTCOME, true);
        }
    });
    let result = piece(move || {
        let (outcome, found) = judged.get()?;
        let is_solved = outcome == ChallengeResult::Solved;
        let mut words =
            words::outcome(&challenge, &outcome, &found, |invariant| invariant_title(invariant, shelf));
        let caveat =
            replay.run.with(|run| shelf.with_value(|catalog| challenge.caveat(&run.as_ref()?.spec, catalog)));
        if let Some(premises) = caveat.filter(|_| is_solved) {
            words += &words::caveat(&premises);
        }
        let onward = match next.clone().filter(|_| is_solved) {
            Some((words, href)) => view! {
                <a class="button primary" href=href data-testid=testids::CHALLENGE_NEXT>{words}</a>
            }
            .into_any(),
            None if is_solved => view! { {words::LAST} " " <a href=PAGE>{words::ALL}</a> }.into_any(),
            // Only a run without a crash lists the crashes to choose from.
            None if challenge.means.hardship().is_some() => {
                view! { <RetryWithoutFault challenge=challenge.clone() replay shelf /> }.into_any()
            }
            None if challenge.means != Means::Order
                && matches!(
                    outcome,
                    ChallengeResult::Broke(_) | ChallengeResult::Held | ChallengeResult::Lucky(_)
                ) =>
            {
                choose_again(challenge.means)
            }
            None => view! { <a class="button" href=restart_url.clone()>{words::ANEW}</a> }.into_any(),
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
    Some(view! { <div class="challenge-answer" aria-live="polite">{result}</div> })
}

/// Renders a button that focuses the first field that the user may change.
fn choose_again(means: Means) -> AnyView {
    let (field, words) = match means {
        Means::Stages => (FIRST_STAGE, words::OTHER_STAGES),
        _ => ("strategy", words::ANOTHER_STRATEGY),
    };
    view! { <button type="button" class="button" on:click=press(move || browser::focus(field))>{words}</button> }
        .into_any()
}

/// After a crash or a pause that did not solve the challenge: returns to the run without one, and its list of steps.
#[component]
fn RetryWithoutFault(challenge: Challenge, replay: Replay, shelf: CatalogHandle) -> impl IntoView {
    let played = replay.run.with_untracked(|run| run.as_ref().map(|run| run.spec.clone()))?;
    let (spec, starting) = (Spec { pace: played.pace, ..challenge.spec }, RunStarter::default());
    let words = if challenge.means == Means::Crash { words::ANOTHER_CRASH } else { words::OTHER_PAUSES };
    (spec != played).then(|| {
        view! {
            <Play spec shelf starting class="button" testid=testids::ANOTHER_CRASH.to_owned()>{words}</Play>
            <span class="fault" role="alert">{piece(move || starting.problem.get())}</span>
        }
    })
}
