//! Chooses the fix for a request or job whose writes and events do not take effect together.
//!
//! The fix covers the whole attempt. An idempotency key alone would turn a repeated publish into a lost one, and so
//! would a publish that is only moved behind the commit.

use sql_check::CauseKind;

use super::registry::{self, Fix};
use crate::analysis::explain::Marks;
use crate::analysis::explain::attempts::{Attempt, Kind, Operation, adds_a_row, is_mark};
use crate::analysis::explain::brokers::is_of_poller;
use crate::analysis::explain::damage::Damage;
use crate::analysis::explain::history::History;
use crate::analysis::explain::patterns::Pattern;
use crate::analysis::explain::{Candidate, CauseTest};
use crate::step::ActorKind;
use crate::step::ids::StepId;

/// The fix for the damage that an attempt did before any retry.
pub(crate) fn for_damage(history: &History, damage: Damage, candidate: &Candidate) -> Fix {
    let changes_no_row = |step: &StepId| history.commit(*step).is_some() && history.changes(*step).is_empty();
    if candidate.test == CauseTest::None && candidate.cause.marked().iter().any(changes_no_row) {
        return if damage.is_of_call() { registry::CALL_IF_CHANGED } else { registry::OUTBOX_IF_CHANGED };
    } else if damage.is_of_call() {
        return registry::CALL_FROM_OUTBOX;
    }
    let Some(attempt) = Attempt::interrupted(history) else { return registry::OUTBOX };
    let is_repeat_harmful = candidate.test == CauseTest::WithoutFault;
    // A row that makes the retry skip its work, and that no invariant reads, is a key or an inbox row.
    let is_marker = |one: &Operation| adds_a_row(one.changes) && !one.is_checked(history, attempt.fault);
    let has_marker = attempt.retry.is_empty() && attempt.done.iter().all(is_marker);
    let has_publish = attempt.has(Kind::Publish);
    if is_repeat_harmful || !attempt.has_one_commit() && (has_publish || has_marker) {
        deduplicate(history, &attempt)
    } else if history.steps[attempt.fault].outage().is_some() {
        registry::OUTBOX_FOR_OUTAGE
    } else if damage != Damage::SplitCommit {
        registry::OUTBOX
    } else if has_outbox(history, &attempt) {
        registry::OUTBOX_ROW_WITH_WORK
    } else {
        registry::ONE_TRANSACTION
    }
}

/// The fix for any other cause, if its usual fix would leave a dual write behind.
pub(crate) fn for_dual_write(
    history: &History,
    pattern: Option<Pattern>,
    candidate: &Candidate,
) -> Option<Fix> {
    let marked = || candidate.cause.marked().into_iter().map(|step| &history.steps[step]);
    match (pattern, candidate.cause.kind?) {
        (None, CauseKind::QueuedBeforeCommit) => {
            marked().any(|step| step.body.is_outgoing()).then_some(registry::OUTBOX)
        }
        (
            Some(Pattern::FailedPublish | Pattern::UnconfirmedPublish | Pattern::RecordedEarly),
            CauseKind::EventLost,
        ) => {
            let outage = history.steps.position(|step| step.outage().is_some())?;
            let is_work = |step: &StepId| match history.changes(*step) {
                [] => false,
                changes => !changes.iter().all(is_mark) || !is_of_poller(history, outage),
            };
            candidate.cause.marked().iter().any(is_work).then_some(registry::OUTBOX_FOR_OUTAGE)
        }
        (None, CauseKind::RepeatedWork | CauseKind::HandledTwice)
            if candidate.test == CauseTest::WithoutFault =>
        {
            let attempt = Attempt::interrupted(history).filter(|attempt| !attempt.has(Kind::Call))?;
            let repeats =
                |kind| attempt.done.iter().any(|one| one.kind == kind && attempt.repeat_of(one).is_some());
            let is_split =
                attempt.has(Kind::Publish) || !attempt.has_one_commit() && has_outbox(history, &attempt);
            let is_work = |one: &Operation| one.kind == Kind::Write;
            let is_early = !attempt.done.iter().any(is_work) && attempt.omitted.iter().any(is_work);
            let is_poller = is_of_poller(history, attempt.fault);
            if !is_poller && repeats(Kind::Write) && is_split && attempt.fits_one_transaction() {
                Some(deduplicate(history, &attempt))
            } else if !is_poller && repeats(Kind::Publish) && is_early {
                Some(registry::OUTBOX)
            } else {
                marked().any(|step| step.command().is_some()).then_some(registry::CONSUME_ONCE)
            }
        }
        _ => None,
    }
}

fn has_outbox(history: &History, attempt: &Attempt) -> bool {
    attempt.whole.iter().any(|one| one.fills_outbox(history, attempt.fault))
}

/// The fix that makes an attempt both atomic and safe to repeat.
fn deduplicate(history: &History, attempt: &Attempt) -> Fix {
    let is_message = matches!(history.kind(attempt.fault), ActorKind::Worker | ActorKind::Delivery);
    match (is_message, attempt.has(Kind::Publish) || has_outbox(history, attempt)) {
        (true, true) => registry::INBOX_AND_OUTBOX,
        (true, false) => registry::INBOX,
        (false, true) => registry::KEY_AND_OUTBOX,
        (false, false) => registry::STORE_KEY,
    }
}
