//! Explains a broker's message that its consumer keeps failing on.

use fake_brokers::Act;
use sql_check::Cause;

use super::arrivals::skipped_work;
use super::brokers::{Delivered, delivery_of, message_of};
use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::{Candidate, CauseTest};
use crate::limits::REDELIVERIES_MAX;
use crate::report::STUCK_INVARIANT;
use crate::step::{Reply, StepBody};

/// The SQLSTATE prefixes for an invalid value, a forbidden null and a failed check, which no retry changes.
const DATA_ERRORS: [&str; 3] = ["22", "23502", "23514"];

/// Finds a message that came again and again, or that ended its consumer, without a race or a fault.
pub(crate) fn poison_message(history: &History) -> Option<(Pattern, Candidate)> {
    let steps = history.steps;
    if history.has_fault() {
        return None;
    }
    let message = steps.keys().rev().find_map(|step| message_of(history, step))?;
    let deliveries: Vec<_> = steps
        .keys()
        .filter(|step| delivery_of(history, *step) == Some(Delivered { step: *step, message }))
        .collect();
    let first = *deliveries.first()?;
    let (task, name) = (history.task(first), history.name(first));
    let has = |act: Act| task.iter().any(|step| steps[*step].broker().is_some_and(|own| own.act == act));
    let statement = task.iter().copied().rfind(|step| history.sql(*step).table().is_some());
    let error = statement.and_then(|step| history.error_code(step));
    let is_invalid = error.is_some_and(|code| DATA_ERRORS.iter().any(|prefix| code.starts_with(*prefix)));
    // A message that found no row may only be early, and one that met another error may be valid.
    let found_rows =
        statement.is_none_or(|step| history.statement(step).is_some_and(|own| own.row_count > Some(0)));
    let is_given_back = has(Act::Requeue) || steps[first].broker()?.topic.is_some();
    let end = *task.last()?;
    let has_exited = matches!(steps[end].body, StepBody::Response(Reply::Exited(_)));
    let (count, always_fails) = (deliveries.len(), history.evidence.serial_differences.is_none());
    let is_stuck = history.evidence.ending.broken().iter().any(|name| name == STUCK_INVARIANT);
    let mut pattern = Pattern::PoisonMessage;
    let sentence = if count > REDELIVERIES_MAX && always_fails && (is_invalid || found_rows && is_given_back)
    {
        format!("{name} failed on one message, which was delivered {count} times and never set aside.")
    } else if count > REDELIVERIES_MAX && is_stuck && is_given_back {
        let is_early = statement.and_then(|step| skipped_work(history, step)).is_some();
        pattern = if is_early { Pattern::EarlyInQueue } else { Pattern::EndlessRedelivery };
        let reason =
            if is_early { " It needs a row that it finds in another order of the messages." } else { "" };
        format!("{name} kept giving one message back, which was delivered {count} times.{reason}")
    } else if has_exited
        && always_fails
        && (is_invalid || task.len() == 2)
        && has(Act::Receive)
        && !has(Act::Ack)
        && !has(Act::Commit)
    {
        format!("{name} ended before it had acknowledged its message, so a restart gets that message again.")
    } else {
        return None;
    };
    let marked = [first, end].into_iter().chain(statement).chain(deliveries.get(1).copied()).collect();
    Some((pattern, Candidate { cause: Cause::with_steps(sentence, marked), test: CauseTest::None }))
}
