//! Explains a run by the order in which its requests and messages arrived, compared with an order that passes.

use sql_check::Cause;

use super::brokers::{delivery_of, message_of, publish_of};
use super::effects::{self, Effect};
use super::history::{History, Task};
use super::marks::Marks;
use super::order::{STEPS_MAX, steady_words, test_of};
use super::patterns::{Pattern, refusal_at};
use super::{Candidate, CauseTest};
use crate::step::ids::StepId;
use crate::step::rows::RowChange;
use crate::step::{ActorKind, Statement, StepBody, Steps};

const FOREIGN_KEY_VIOLATION: &str = "23503";

/// Finds a message whose work is missing, because a row that it needs came later.
pub(crate) fn early_message(history: &History) -> Option<(Pattern, Candidate)> {
    history.evidence.serial_differences.filter(|_| !history.has_fault())?;
    history.steps.keys().take(STEPS_MAX).find_map(|step| {
        let source = |step: StepId| Some(&history.steps[delivery_of(history, step)?.step].broker()?.subject);
        let skipped = skipped_work(history, step)?.noun(&history.relevance);
        let awaited = awaited_write(history, step)?;
        let pattern = match history.kind(step) {
            ActorKind::Delivery => Pattern::EarlyWebhook,
            _ if source(awaited.step) == Some(source(step)?) => Pattern::EarlyInQueue,
            _ => Pattern::EarlyMessage,
        };
        let (name, other) = (history.name(step), history.name(awaited.step));
        let writer = if name == other { "another message" } else { other };
        let miss = if history.error_code(step).is_some() { "violated a foreign key" } else { "found no row" };
        let sentence = format!(
            "{name}'s message came before {writer}'s {}. Its handler {miss}, and its {skipped} is missing. The other order works.",
            awaited.noun(&history.relevance)
        );
        let (first, last) = (*history.task(step).first()?, *history.task(step).last()?);
        let cause = Cause::with_steps(sentence, vec![first, step, last, awaited.step, awaited.commit]);
        let test = if history.evidence.is_serial { CauseTest::None } else { test_of(history, step, awaited)? };
        Some((pattern, Candidate { cause, test }))
    })
}

/// If `step` missed a row that it finds in the serial run: an effect that follows it there, and that this run lacks.
pub(crate) fn skipped_work<'h, 'a>(history: &'h History<'a>, step: StepId) -> Option<&'h Effect<'a>> {
    let sql = history.sql(step);
    let misses = |statement: &Statement| match (
        &statement.error,
        statement.rows.iter().flatten().collect::<Vec<_>>().as_slice(),
    ) {
        (Some(error), _) => error.code == FOREIGN_KEY_VIOLATION,
        (None, [Some(only)]) if sql.has("count") || sql.has("exists") => {
            ["0", "false"].contains(&only.as_str())
        }
        _ => statement.row_count == Some(0),
    };
    let own = history.statement(step).filter(|own| misses(own) && refusal_at(history, step).is_none())?;
    let (serial, shape) = (history.evidence.serial_steps, effects::shape_of(own));
    let finds = |usual: &Statement| !misses(usual) && effects::shape_of(usual) == shape;
    let found = serial
        .position(|usual| usual.line == history.steps[step].line && usual.statement().is_some_and(finds))?;
    let (counts, serial_counts) =
        (effects::counts(&history.effects), effects::counts(&history.serial_effects));
    history.serial_effects.iter().find(|effect| {
        effect.step >= found
            && Task::of(&serial[effect.step]) == Task::of(&serial[found])
            && counts.get(&*effect.shape) < serial_counts.get(&*effect.shape)
    })
}

/// The write of the row that `step` missed. A write of the message's own publisher does not count.
fn awaited_write<'h, 'a>(history: &'h History<'a>, step: StepId) -> Option<&'h Effect<'a>> {
    let statement = history.statement(step)?;
    let publish = message_of(history, step).and_then(|message| publish_of(history, message));
    let is_missed = |change: &RowChange| match (&statement.error, &change.old, &change.new) {
        (None, _, Some(_)) => history.sql(step).names(&change.table.name),
        (Some(_), None, Some(parent)) => {
            let mut key = change.table.key.iter().filter_map(|column| parent.get(*column)?.as_deref());
            key.all(|value| statement.sql.contains(value))
        }
        _ => false,
    };
    let end = *history.task(step).last()?;
    history.effects.iter().find(|effect| {
        effect.step > end
            && publish.is_none_or(|publish| !history.task(effect.step).contains(&publish))
            && history.changes(effect.step).iter().any(is_missed)
    })
}

/// The first step of each request and job, with a text that identifies it in any run. Repeats are left out.
fn arrivals(steps: &Steps) -> Vec<(StepId, String)> {
    let mut found: Vec<(StepId, String)> = Vec::new();
    for (index, step) in steps.iter_enumerated().take(STEPS_MAX) {
        let message = step.broker().map(|message| {
            let body = String::from_utf8_lossy(message.body.as_deref().unwrap_or_default());
            steady_words(&format!("{} {body}", message.subject)).join(" ")
        });
        let identity = format!("{} {}", step.line, message.unwrap_or_default());
        let is_first = steps[..index].iter().all(|earlier| Task::of(earlier) != Task::of(step));
        if is_first && found.iter().all(|(_, known)| *known != identity) {
            found.push((index, identity));
        }
    }
    found
}

/// Names two requests or jobs of a run without a race that the passing serial run has in the other order.
pub(crate) fn order_that_works(history: &History) -> Option<Cause> {
    history.evidence.serial_differences.filter(|_| history.evidence.is_serial)?;
    let passing = arrivals(history.evidence.serial_steps);
    let place =
        |(step, own): (StepId, String)| Some((step, passing.iter().position(|(_, other)| *other == own)?));
    let placed: Vec<_> = arrivals(history.steps).into_iter().filter_map(place).collect();
    let (early, late) =
        placed.windows(2).find(|pair| pair[0].1 > pair[1].1).map(|pair| (pair[0].0, pair[1].0))?;
    let title = |step: StepId| match history.steps[step].body {
        StepBody::Request(_) => format!("{}'s request", history.name(step)),
        _ => format!("{}'s job", history.name(step)),
    };
    let order = if history.actor(early) == history.actor(late) {
        format!("{} takes the two marked jobs in the other order", history.name(early))
    } else {
        format!("{} comes before {}", title(late), title(early))
    };
    Some(Cause::with_steps(
        format!("The order of arrival matters: a run passes in which {order}."),
        vec![early, late],
    ))
}
