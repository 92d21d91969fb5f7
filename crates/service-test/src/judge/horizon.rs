//! Decides how far time may go, from the first serial run.
//!
//! A deadline of the business, such as the cancelling of an unpaid order, is usually not what a test is about. It is
//! recognised by a serial run that is right before it.
//!
//! | after that deadline, the serial run | runs are judged |
//! |---|---|
//! | is wrong, or has only deleted rows | before it |
//! | is still right | after it, and a violation before it is a doubt |

use std::time::Duration;

use crate::report::doubt::span;
use crate::run::clock::{DeadlineKind, Horizon, Passage};
use crate::run::record::Record;
use crate::run::{Halt, Reading, Runner, Variation};
use crate::step::ids::ActorId;
use crate::step::{ActorKind, Step, Steps};

/// A note for the report, present if runs end before some delayed work, such as an order's expiry, is due.
pub(super) type Note = Option<String>;

fn is_right(record: &Record) -> bool {
    !record.is_aborted() && !record.breaks_an_invariant()
}

fn has_effect(step: &Step) -> bool {
    step.body.is_outgoing() || step.statement().is_some_and(|statement| !statement.changes.is_empty())
}

/// The steps from one advance of simulated time to the next, or to the end of the run.
fn steps_after<'a>(record: &'a Record, passage: &Passage) -> &'a Steps {
    let next = record.passages().iter().map(|later| later.step).find(|step| *step > passage.step);
    record.steps().get(passage.step..next.unwrap_or(record.steps().next_key())).unwrap_or_default()
}

fn only_deletes(steps: &Steps) -> bool {
    let mut changes = steps.iter().filter_map(Step::statement).flat_map(|statement| &statement.changes);
    changes.all(|change| change.new.is_none()) && !steps.iter().any(|step| step.body.is_outgoing())
}

fn workers_in(record: &Record) -> usize {
    let is_at_work =
        |actor: &ActorId| record.steps().iter().any(|step| step.actor == *actor && has_effect(step));
    let workers = record.actors().keys().filter(|actor| record.actors()[*actor].kind == ActorKind::Worker);
    workers.filter(is_at_work).count()
}

/// A simulated time safely before the deadline that `passage` jumped to, which is known only roughly.
fn time_before(record: &Record, passage: &Passage) -> Duration {
    match passage.deadline.kind {
        DeadlineKind::Guess => {
            let earlier = record.passages().iter().rfind(|earlier| earlier.step < passage.step);
            earlier.map_or(Duration::ZERO, |earlier| earlier.due).max(passage.due - passage.deadline.after)
        }
        _ => passage.due.mul_f64(0.98).saturating_sub(Duration::from_secs(2)),
    }
}

/// Lowers the simulated time limit if needed, so that runs end before a business deadline such as an order's
/// expiry. `whole` is a serial run with the full limit.
pub(super) async fn fit(runner: &mut Runner<'_>, whole: &Record) -> Result<Note, Halt> {
    let file = runner.world.file.clone();
    let is_optional =
        |passage: &&Passage| matches!(passage.deadline.kind, DeadlineKind::Poll | DeadlineKind::Guess);
    let fruitful = whole.passages().iter().filter(is_optional);
    let fruitful: Vec<_> =
        fruitful.filter(|passage| steps_after(whole, passage).iter().any(has_effect)).collect();
    let is_guess = |passage: &Passage| passage.deadline.kind == DeadlineKind::Guess;
    let has_guesses =
        !whole.passages().iter().any(is_guess) || fruitful.iter().any(|passage| is_guess(passage));
    let usual = Horizon { has_guesses, ..Horizon::of(&file) };
    for passage in fruitful.into_iter().filter(|_| file.horizon.is_none()) {
        let limit = time_before(whole, passage);
        runner.horizon = Horizon { limit, ..usual.clone() };
        let before = runner.begin(&Variation::default()).await?.finish(Reading::Invariants).await?;
        if !is_right(&before) {
            continue;
        }
        let can_judge_twice = !file.invariants.is_empty() && file.after.is_empty();
        let is_cleanup = only_deletes(&whole.steps()[passage.step..]);
        if is_right(whole) && !is_cleanup && can_judge_twice {
            runner.horizon = Horizon { checkpoint: Some(limit), ..usual };
            return Ok(None);
        } else if is_right(whole) && !is_cleanup && workers_in(&before) == 0 && !file.workers.is_empty() {
            // No worker acts before this deadline, so stopping there would leave the workers untested.
            continue;
        }
        return Ok(Some(format!(
            "The runs were judged before {} comes due, after about {}. To judge them after that, set horizon_seconds.",
            passage.deadline.subject,
            span(passage.due)
        )));
    }
    runner.horizon = usual;
    Ok(None)
}
