//! Holds the texts of a challenge's own page.

use model::journal::event::{Effect, Entry, Event};
use model::journal::verdict::{Ruling, Verdict};
use model::spec::catalog::Catalog;
use model::spec::names::RESERVATIONS;
use model::spec::{FaultKind, Spec};
use model::teaching::challenge::{Challenge, ChallengeResult, Goal, Means};

use super::challenge::outcome;
use super::units::count;
use super::{capital, manual};

pub const UNKNOWN: &str = "No such challenge";
pub const PLAY: &str = "Play";
pub const PLAY_AGAIN: &str = "Play again";

pub const STEPPER: &str = "Stepper";
pub const STEPS: &str = "Steps";
pub const MOVES: &str = "The steps so far";
pub const NO_SCRIPT: &str = "A challenge needs JavaScript to start its run and step it.";
pub const STARTING: &str = "Starting a run on a fresh database.";
pub const QUEUED: &str = "The server is busy with other runs. Yours starts when one of them ends.";
pub const DISCONNECTED: &str = "The connection to the server is lost. Reload the page to continue.";

pub const STEP: &str = "Step";
pub const CRASH: &str = "Crash";
pub const PAUSE: &str = "Pause";
pub const UNDO: &str = "Undo";
pub const RESTART: &str = "Restart";
pub const FINISH: &str = "Run to the end";
pub const STRATEGY: &str = "Your strategy";
pub const EARLIER_CHOICE: &str = "With your earlier choice: ";
pub const TRY: &str = "Replay with this choice";

pub const PLAN: &str = "What each actor does";
pub const ALL_STEPS: &str = "All steps";
pub const NO_ROWS: &str = "No row is committed yet.";
pub const NEXT: &str = "next";
pub const PAUSED: &str = "is paused";
pub const GOAL: &str = "Goal: ";
pub const TAUGHT: &str = "From the lessons so far";
pub const NOT_TAUGHT: &str = "More strategies";

pub const IS_PAUSED: &str = "is paused; Step waits until it resumes";
pub const IS_IDLE: &str = "is idle; Step waits for its next poll";
pub const ASKS_AGAIN: &str = "Next: ask for the lease again";

/// The error for a run that ended before its first step or its verdict.
pub fn interrupted(reason: &str) -> String {
    format!("The run was interrupted: {reason}")
}

/// An actor's next step.
pub fn next(step: &str) -> String {
    format!("Next: {step}")
}

/// Says how to play, until the first step.
pub fn how(means: Means) -> &'static str {
    match means {
        Means::Order => "Press Step to let an actor take its next step. Each runs on a real database.",
        Means::Crash => {
            "Step lets an actor take its next step. Crash kills its process before that step instead."
        }
        Means::Pause => {
            "Step lets an actor take its next step. Pause stops its process there for a while instead."
        }
        Means::Strategy | Means::Stages => {
            "The order of the steps is given. Step through it to see what goes wrong, then choose a fix."
        }
    }
}

/// One of the values that a challenge is about.
pub fn value(name: &str, column: &str, value: &str) -> String {
    format!("{} = {value}", [name, column].join(" ").trim_end())
}

/// The committed values, after the goal.
pub fn so_far(values: &[String]) -> String {
    if values.is_empty() { String::new() } else { format!("So far: {}.", values.join("; ")) }
}

/// The result of a step that was executed once, or several times in a row.
pub fn result(executions: &[&Entry]) -> Option<String> {
    let amount = |entry: &&Entry| match &entry.event {
        Event::Read { found: Some(found), .. } => Some(found.amount.to_string()),
        _ => None,
    };
    Some(match &executions.last()?.event {
        Event::Read { found: Some(_), .. } => {
            format!("got {}", Vec::from_iter(executions.iter().filter_map(amount)).join(", "))
        }
        Event::Delivered { message, .. } => format!("got {}", message.id.rsplit('.').next()?),
        Event::CallAnswered { status, .. } => format!("got {status}"),
        Event::Looked { found: Some(_), .. } => "1 row".to_owned(),
        Event::Looked { .. }
        | Event::Conflict { .. }
        | Event::Fenced { .. }
        | Event::Stored { effect: Effect::Unchanged, .. } => "0 rows".to_owned(),
        Event::Blocked { .. } | Event::Queued { .. } => "waits".to_owned(),
        Event::LeaseRefused { .. } => "refused".to_owned(),
        Event::EngineRefused { code, .. } => format!("error {code}"),
        Event::Crashed => "crashed".to_owned(),
        _ => return None,
    })
}

/// A challenge's position.
pub fn place(number: usize, all: usize) -> String {
    format!("Challenge {number} of {all}")
}

/// The faults that the player may still inject.
pub fn faults_left(kind: FaultKind, left: u64) -> String {
    let (one, many) = if kind == FaultKind::Pause { ("pause", "pauses") } else { ("crash", "crashes") };
    format!("{} left", count(left, one, many))
}

/// The result of a finished run.
pub fn ending(
    challenge: &Challenge,
    result: &ChallengeResult,
    spec: &Spec,
    verdict: &Verdict,
    catalog: &Catalog,
) -> String {
    let title =
        |name: &str| catalog.invariant(name).map_or_else(|| name.to_owned(), |card| card.title.clone());
    let found = |name: &str| verdict.on(name).map(|judgement| judgement.found.as_str()).unwrap_or_default();
    let is_broken =
        verdict.on(&challenge.invariant).is_some_and(|judgement| judgement.ruling == Ruling::Broken);
    let sentence = outcome(challenge, result, found(&challenge.invariant), title);
    match result {
        ChallengeResult::Solved => {
            let is_mistake =
                catalog.strategy(&spec.scenario, &spec.strategy).is_some_and(|card| card.mistake);
            match challenge.caveat(spec, catalog) {
                Some(case) if is_mistake => {
                    format!("Solved, but this strategy is flawed. It breaks in another case: {case}.")
                }
                Some(case) => {
                    format!("Solved. Every invariant held. A case that this choice does not cover: {case}.")
                }
                None => sentence,
            }
        }
        ChallengeResult::Broke(name) => {
            format!("Not yet. \u{201c}{}\u{201d} is broken: {}.", title(name), found(name))
        }
        ChallengeResult::NotStruck if challenge.goal == Goal::Break && is_broken => {
            let button = if challenge.means == Means::Pause { PAUSE } else { CRASH };
            format!(
                "Not yet: the invariant broke, but only because you held an actor back. Break it with {button}."
            )
        }
        _ => sentence,
    }
}

/// The result beside a counterexample. `lucky_store` is the database of the run that held, if that was another one.
pub(crate) fn refuted(lucky_store: Option<&str>, premises: &str) -> String {
    let held = lucky_store.map_or_else(|| "in the given run".to_owned(), |store| format!("on {store}"));
    format!(
        "Not yet. It held {held}, but it breaks in the counterexample shown here ({premises}). Find a safer one."
    )
}

/// The result of a lucky run whose counterexample needs a database that the server lacks.
pub(crate) fn refuted_elsewhere(store: &str, needed: &str, flaw: &str) -> String {
    format!(
        "Not yet. It holds on {store}, as shown here, but breaks on {needed}. {flaw} To see that counterexample, install {needed} and restart the server."
    )
}

/// A step of an actor's plan. `label` is its name in a choice.
pub fn planned(label: &str, table: Option<&str>) -> String {
    let text = match label {
        "publish" => "publish the event",
        "ack" => "acknowledge the message",
        "remember" => "record the message's id",
        "mark" => "mark the row as sent",
        "apply" => "apply the event to the view",
        "change" => "change the order",
        "acquire" => "acquire the lease",
        "release" if table == Some(RESERVATIONS) => "release the stock",
        "release" => "release the lease",
        "reserve" => "reserve the stock",
        "pay" => "take the payment",
        "refund" => "refund the payment",
        "log" => "log the progress",
        "conclude" => "record the order's result",
        "recover" => "after a restart, read the unfinished orders",
        "read" | "write" | "look" | "order" | "outbox" | "claim" => {
            return capital(manual::step(label, table));
        }
        _ => return capital(manual::step(label, None)),
    };
    capital(text.to_owned())
}

/// Says that a table lacks the row that the invariant requires.
pub fn no_row(table: &str) -> String {
    format!("{table}: no row")
}
