//! Blames the attempt before a retry, if that attempt left something false or half done.
//!
//! The proof is a rerun in which the fault strikes before all of the attempt's work, or after all of it. If that ends
//! well, the retry is harmless, and the bug is that the attempt is not atomic.

use sql_check::{Cause, CauseKind};

use super::MissedWrite;
use super::attempts::{Attempt, Kind, Operation, adds_a_row, operations};
use super::brokers::is_of_poller;
use super::history::History;
use super::marks::Marks;
use super::patterns::{self, Pattern};
use super::{Candidate, CauseTest, faults};
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT};
use crate::step::ids::StepId;
use crate::step::{ActorKind, Fault, StepBody};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Damage {
    /// A publish announced a write that was never committed.
    FalseEvent,
    FalseCall,
    /// A write was committed, and its publish never followed.
    LostEvent,
    LostCall,
    SplitCommit,
}

impl Damage {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::FalseEvent => "published before the commit",
            Self::FalseCall => Pattern::CallBeforeCommit.name(),
            Self::LostCall => "call lost after the commit",
            Self::LostEvent | Self::SplitCommit => self.kind().name(),
        }
    }

    fn kind(self) -> CauseKind {
        match self {
            Self::FalseEvent | Self::FalseCall => CauseKind::QueuedBeforeCommit,
            Self::LostEvent | Self::LostCall => CauseKind::EventLost,
            Self::SplitCommit => CauseKind::CrashBetweenCommits,
        }
    }

    /// The damage if an operation of the kind `done` takes effect without one of the kind `omitted`.
    fn between(done: Kind, omitted: Kind) -> Option<Self> {
        match (done, omitted) {
            (Kind::Publish, Kind::Write) => Some(Self::FalseEvent),
            (Kind::Call, Kind::Write) => Some(Self::FalseCall),
            (Kind::Write, Kind::Publish) => Some(Self::LostEvent),
            (Kind::Write, Kind::Call) => Some(Self::LostCall),
            (Kind::Write, Kind::Write) => Some(Self::SplitCommit),
            _ => None,
        }
    }

    pub(crate) fn is_of_call(self) -> bool {
        matches!(self, Self::FalseCall | Self::LostCall)
    }

    fn diagnosis(self, sentence: String, steps: Vec<StepId>, test: CauseTest) -> (Pattern, Candidate) {
        (
            Pattern::Damage(self),
            Candidate { cause: Cause::with_steps(sentence, steps).with_kind(self.kind()), test },
        )
    }
}

/// Whether more went wrong than a failed request or a process that exited.
fn has_wrong_data(history: &History) -> bool {
    let broken = history.evidence.ending.broken();
    broken.iter().any(|name| ![STATUS_INVARIANT, EXIT_INVARIANT].contains(&name.as_str()))
}

/// The two operations that the fault separated: one took effect, and the other did not.
fn halves<'t, 'a>(
    history: &History,
    attempt: &'t Attempt<'a>,
) -> Option<(Damage, &'t Operation<'a>, &'t Operation<'a>)> {
    let is_checked = |one: &Operation| one.is_checked(history, attempt.fault);
    let has_half =
        |done: &&Operation| attempt.omitted.iter().any(|one| Damage::between(done.kind, one.kind).is_some());
    let done = attempt
        .done
        .iter()
        .filter(has_half)
        .max_by_key(|one| (is_checked(one), attempt.is_orphan(one), one.commit))?;
    let pairs =
        attempt.omitted.iter().filter_map(|one| Some((Damage::between(done.kind, one.kind)?, done, one)));
    pairs.min_by_key(|(_, _, omitted)| !is_checked(omitted))
}

/// The possible causes that lie in the attempt which a fault interrupted.
pub(crate) fn of_fault(history: &History) -> Option<Vec<(Pattern, Candidate)>> {
    let attempt = Attempt::interrupted(history).filter(Attempt::fits_one_transaction)?;
    let (damage, done, omitted) = halves(history, &attempt).filter(|_| has_wrong_data(history))?;
    let (fault, step) = (attempt.fault, attempt.done.iter().map(|one| one.commit).min()?);
    let is_open_write = |own: &StepId| !history.changes(*own).is_empty() && history.commit(*own).is_none();
    let open_write = history.task(fault).iter().copied().find(is_open_write);
    let mut steps: Vec<_> = [done.step, done.commit, fault].into_iter().chain(open_write).collect();

    let event = faults::describe(history, fault);
    let sequel = match omitted.kind {
        Kind::Write => format!(", and the {} was not committed", omitted.noun),
        _ if history.steps[fault].outage().is_some() => String::new(),
        _ => format!(", and the {} did not follow", omitted.noun),
    };
    let sentence = format!("{event} after the {} took effect{sequel}.", done.noun);
    let Some(again) = attempt.repeat_of(done) else {
        let is_crash = matches!(history.steps[fault].body, StepBody::Fault(Fault::Crash { .. }));
        let count = |all: Vec<Operation>| all.iter().filter(|one| one.shape == omitted.shape).count();
        let is_lost = count(operations(history, history.steps))
            < count(operations(history, history.evidence.serial_steps));
        let found = damage.diagnosis(sentence, steps, CauseTest::CrashBefore { step });
        // A claim that never ends has a fix of its own.
        return (is_crash && is_lost && patterns::refine(history, &found.1).is_none()).then(|| vec![found]);
    };
    steps.push(again.step);
    let is_orphan = attempt.is_orphan(done);
    let test = CauseTest::FaultAfter { step, must_repeat: !is_orphan, checks_all: !damage.is_of_call() };
    let mut found =
        vec![damage.diagnosis(format!("{sentence} The retry did not repair that."), steps.clone(), test)];
    // If the repeat does harm too, no rerun separates the two bugs, and the steps must show the first.
    let is_checked = |one: &Operation| one.is_checked(history, fault);
    let is_shown = match damage {
        Damage::FalseEvent => is_orphan && is_checked(done),
        Damage::LostEvent | Damage::SplitCommit => is_checked(done) && is_checked(omitted),
        Damage::FalseCall | Damage::LostCall => false,
    };
    if is_shown {
        let sentence = format!("{sentence} The retry then started over.");
        found.push(damage.diagnosis(sentence, steps, CauseTest::WithoutFault));
    }
    Some(found)
}

/// Finds a publish or a call whose write then failed, changed no row or was rolled back. Also tells whether
/// the causes of a race come first, because a lock or an earlier insert would stop the loser in time.
pub(crate) fn of_rollback(history: &History) -> Option<((Pattern, Candidate), bool)> {
    let all = operations(history, history.steps);
    all.iter().filter(|_| has_wrong_data(history)).find_map(|sent| {
        let (damage, task) = (Damage::between(sent.kind, Kind::Write)?, history.task(sent.step));
        let is_repeated = || all.iter().any(|one| one.step != sent.step && one.shape == sent.shape);
        if sent.kind == Kind::Write || history.has_fault() && is_repeated() {
            return None;
        }
        let own_writes = || all.iter().filter(|one| one.kind == Kind::Write && task.contains(&one.step));
        let end_of = |write: StepId| history.transaction(write).last().copied().unwrap_or(write);
        let is_undone = |write: &StepId| match history.commit(*write) {
            Some(_) => own_writes().next().is_none(),
            // A publish between two transactions belongs to the first.
            None => *write < sent.step || own_writes().all(|one| one.commit > sent.step),
        };
        let mut writes = task.iter().copied().filter(|step| history.sql(*step).verb().is_some());
        let write = writes.find(|write| end_of(*write) > sent.step && is_undone(write))?;
        let transaction = history.transaction(write);
        let error = transaction.iter().find_map(|step| Some((*step, history.error_code(*step)?)));
        let is_refused = error.is_some_and(|(_, code)| code.starts_with("23"));
        let is_relay = is_of_poller(history, write)
            && !is_refused
            && !transaction.iter().any(|step| adds_a_row(history.changes(*step)));
        if is_relay || !sent.is_checked(history, sent.step) {
            return None;
        }
        let has_changes = transaction.iter().any(|step| !history.changes(*step).is_empty());
        let (end, outcome) = match error {
            Some((step, code)) => (step, format!("its transaction then failed with error {code}")),
            None if has_changes => (end_of(write), "its transaction was then rolled back".to_owned()),
            None => (write, format!("its {} changed no row", history.sql(write).verb()?)),
        };
        let (name, noun) = (history.name(sent.step), &sent.noun);
        let sentence = format!("{name}'s {noun} took effect, but {outcome}.");
        // If a passing serial run sends as much, the rollback may be intended, as after the event "rejected".
        let count = |all: &[Operation]| all.iter().filter(|one| one.shape == sent.shape).count();
        let may_be_intended = history.evidence.serial_differences.is_some()
            && count(&operations(history, history.evidence.serial_steps)) >= count(&all);
        let follows_races = error.is_none() && (!has_changes || may_be_intended)
            || damage.is_of_call() && (is_refused || error.is_none());
        Some((damage.diagnosis(sentence, vec![write, sent.step, end], CauseTest::None), follows_races))
    })
}

/// Explains a worker that missed a write because its job was queued in Redis before the commit.
pub(crate) fn early_enqueue(history: &History) -> Option<(Pattern, Candidate)> {
    let mut all = operations(history, history.steps);
    all.retain(|one| history.steps[one.step].command().is_some());
    history.evidence.missed.iter().find_map(|&MissedWrite { read, write }| {
        let start = *history.task(read).first().filter(|first| history.statement(**first).is_none())?;
        let sent = all.iter().find(|one| one.step < start && history.task(write).contains(&one.step))?;
        let (commit, worker, name) = (history.commit(write)?, history.name(read), history.name(write));
        let is_consumer =
            history.kind(read) == ActorKind::Worker && history.steps[read].line != history.steps[write].line;
        let sentence = format!(
            "{worker} got the message before {name} committed, because the {} came first.",
            sent.noun
        );
        let test = CauseTest::Delay { step: read, until: commit };
        (is_consumer && !is_of_poller(history, write))
            .then(|| Damage::FalseEvent.diagnosis(sentence, vec![write, sent.step, read, commit], test))
    })
}

/// Explains a message that was queued in Redis again after a fault.
pub(crate) fn repeated_enqueue(history: &History) -> Option<Candidate> {
    let attempt = Attempt::interrupted(history)?;
    let first = attempt.done.iter().find(|one| history.steps[one.step].command().is_some())?;
    let again = attempt.repeat_of(first).filter(|_| first.is_checked(history, attempt.fault))?;
    let event = faults::describe(history, attempt.fault);
    let sentence = format!("{event} after the {} took effect, and the retry repeated it.", first.noun);
    let cause = Cause::with_steps(sentence, vec![first.step, attempt.fault, again.step]);
    Some(Candidate { cause: cause.with_kind(CauseKind::HandledTwice), test: CauseTest::WithoutFault })
}
