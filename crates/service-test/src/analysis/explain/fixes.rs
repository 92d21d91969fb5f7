//! Chooses the fix for a cause. A fix is given only if the run shows the conditions under which it works.
//!
//! - A lock is advised only if the actors do not share it already, and a row lock only for a row that the read returned.
//! - A rollback undoes no call and no publish. After one of those, neither a retry nor ON CONFLICT is advised.

mod atomicity;
mod ordering;
mod registry;

pub(crate) use registry::ALL as FIXES;
use registry::Fix;
use sql_check::{Cause, CauseKind};

use super::Candidate;
use super::brokers::delivery_of;
use super::effects::{self, Effect, EffectBody, verb};
use super::faults::missing_effect;
use super::history::History;
use super::marks::Marks;
use super::patterns::Pattern;
use super::races::Race;
use super::relevance::is_same_row;
use super::sql::Sql;
use crate::step::ids::StepId;
use crate::step::{ActorKind, Fault, Step, StepBody};

pub(super) fn choose(history: &History, pattern: Option<Pattern>, candidate: &Candidate) -> Option<Fix> {
    let case = Case { history, cause: &candidate.cause };
    if let Some(fix) = atomicity::for_dual_write(history, pattern, candidate) {
        return Some(fix);
    }
    if let Some(pattern) = pattern {
        return case.for_pattern(pattern, candidate);
    }
    match (candidate.cause.kind?, Race::of(history, candidate)) {
        (kind @ CauseKind::HandledTwice, None) | (kind @ CauseKind::RepeatedWork, _) => case.for_repeat(kind),
        (kind @ (CauseKind::DuplicateInsert | CauseKind::UniqueViolation), race) => {
            case.for_second_insert(kind, race?)
        }
        (
            kind @ (CauseKind::LostUpdate
            | CauseKind::CheckThenAct
            | CauseKind::WriteSkew
            | CauseKind::StaleSnapshot
            | CauseKind::HandledTwice),
            race,
        ) => case.for_stale_read(kind, race?),
        (CauseKind::Deadlock, _) => case.for_deadlock(),
        (CauseKind::SerializationFailure, _) => case.can_retry().then_some(registry::RETRY_SERIALIZATION),
        (CauseKind::CrashBetweenCommits, _) => case.for_partial_work(),
        (CauseKind::AcknowledgedBeforeWork, _) if case.is_of_consumer() => Some(registry::ACKNOWLEDGE_LAST),
        (CauseKind::AcknowledgedBeforeWork, _) => Some(registry::MARK_LAST),
        (CauseKind::ReadSkew, _) => Some(registry::ONE_SNAPSHOT),
        (CauseKind::StaleOverwrite, _) => ordering::for_overwrite(history, case.cause),
        (CauseKind::QueuedBeforeCommit, _) => Some(registry::ENQUEUE_WITH_COMMIT),
        (CauseKind::LeaseLost, _) if case.repeats_unfinished_job() => Some(registry::JOB_ONCE),
        (CauseKind::LeaseLost, _) => Some(registry::FENCING_TOKEN),
        (CauseKind::EventLost, _) => Some(registry::OUTBOX),
        (CauseKind::CursorSkipped, _) => Some(registry::MARK_EACH_ROW),
        (CauseKind::StaleCache, _) => Some(registry::CACHE_GENERATION),
        // Only `check` names this kind. A service's early message has a pattern.
        (CauseKind::WrongOrder, _) => None,
    }
}

/// A cause together with the run that shows it, from which a fix is chosen.
struct Case<'h, 'a> {
    history: &'h History<'a>,
    cause: &'h Cause,
}

impl<'a> Case<'_, 'a> {
    fn for_pattern(&self, pattern: Pattern, candidate: &Candidate) -> Option<Fix> {
        match pattern {
            Pattern::Reordered if ordering::skips_failure(self.history, self.cause) => {
                Some(registry::STOP_AT_FAILURE)
            }
            Pattern::Reordered => {
                ordering::common_key(self.history, self.cause).or(Some(registry::KEEP_ORDER))
            }
            Pattern::OutOfSequence => {
                ordering::common_key(self.history, self.cause).or(Some(registry::APPLY_IN_SEQUENCE))
            }
            Pattern::SecondPublish => Some(registry::EVENT_ID),
            Pattern::NoCompensation => Some(registry::COMPENSATE),
            Pattern::LaggingView => Some(registry::READ_THE_SOURCE),
            Pattern::IgnoredRowCount if self.cause.kind == Some(CauseKind::LostUpdate) => {
                self.can_retry().then_some(registry::RETRY_IF_NO_ROW)
            }
            Pattern::EarlyWebhook => self.can_redeliver().then_some(registry::REFUSE_EARLY),
            Pattern::EarlyMessage => self.can_redeliver().then_some(registry::RETRY_EARLY),
            Pattern::EarlyInQueue => self.can_redeliver().then_some(registry::STORE_EARLY),
            Pattern::EndlessRedelivery => None,
            Pattern::FatalConflict => self.can_start_again().then_some(registry::RESTART_ON_CONFLICT),
            Pattern::LockUpgrade => self.for_weak_lock(*self.cause.marked().first()?),
            Pattern::RefusedLock => self.for_weak_lock(*self.cause.marked().get(1)?),
            Pattern::IgnoredRowCount => Some(registry::CHECK_ROW_COUNT),
            Pattern::Damage(_) if self.gives_up_after_abort() => Some(registry::OUTBOX_AND_RETRY),
            Pattern::Damage(damage) => Some(atomicity::for_damage(self.history, damage, candidate)),
            Pattern::ChangingKey => Some(registry::SAME_KEY),
            Pattern::UnflushedPublish | Pattern::LatePublish => Some(registry::AWAIT_PUBLISH),
            Pattern::EarlyRelease => Some(registry::HOLD_LOCK),
            Pattern::RetriesRanOut => self.can_retry().then_some(registry::KEEP_RETRYING),
            Pattern::KeptLock if self.crash().is_some() => Some(registry::EXPIRE_LOCK),
            Pattern::KeptLock => Some(registry::RELEASE_LOCKS),
            Pattern::FailedCall => Some(registry::REPEAT_CALL),
            Pattern::FailedPublish => Some(registry::REPEAT_PUBLISH),
            Pattern::UnconfirmedPublish => Some(registry::CONFIRM_PUBLISH),
            Pattern::StoredFailure => Some(registry::STORE_NO_FAILURE),
            Pattern::RecordedEarly => Some(registry::RECORD_LAST),
            Pattern::NoReconnect => Some(registry::RECONNECT),
            Pattern::EndlessClaim => Some(registry::EXPIRE_CLAIM),
            Pattern::CallBeforeCommit => Some(registry::COMMIT_FIRST),
            Pattern::LockOrder => Some(registry::LOCK_ORDER),
            Pattern::PoisonMessage => Some(registry::DEAD_LETTER),
            Pattern::BlockedQueue => Some(registry::SET_ASIDE),
        }
    }

    fn for_stale_read(&self, kind: CauseKind, race: Race) -> Option<Fix> {
        let (history, sql) = (self.history, self.history.sql(race.read));
        let action = race.action(history, self.cause).unwrap_or(race.read);
        let has_sent = self.sends_between(race.read, action);
        if history.statement(race.read)?.has_snapshot {
            // The snapshot is taken before a wait for a lock ends, so no lock makes the read fresh.
            let is_one_transaction = history.transaction(race.read).contains(&action);
            return (!has_sent && is_one_transaction && !self.is_serializable(race))
                .then_some(registry::SERIALIZABLE);
        }
        let mut locks = race.common_locks(history);
        locks.retain(|lock| lock.writer.covers(race.commit) && lock.reader.covers(action));
        if let Some(lock) = locks.first().filter(|_| kind != CauseKind::StaleSnapshot) {
            return (race.read < lock.reader.taken).then_some(registry::READ_UNDER_LOCK);
        } else if sql.verb().is_some() && !sql.has("select") && kind != CauseKind::StaleSnapshot {
            return None;
        } else if matches!(kind, CauseKind::WriteSkew | CauseKind::StaleSnapshot) || !self.can_lock_row(race)
        {
            return self.is_one_database(race.read, action).then_some(registry::COMMON_LOCK);
        } else if sql.locks_rows_exclusively() {
            return (!history.transaction(race.read).contains(&action)).then_some(registry::HOLD_LOCK);
        }
        let is_poll = history.kind(race.read) == ActorKind::Worker
            && history.task(race.read).first() == Some(&race.read);
        let is_committed = |step: &StepId| history.is_effect(*step) && history.commit(*step) < Some(action);
        let has_committed =
            history.after(race.read).iter().take_while(|step| **step < action).any(is_committed);
        let only_rewrites = !has_sent && self.rewrites_in_transaction(race);
        Some(match kind {
            CauseKind::HandledTwice if is_poll => registry::CLAIM_ROWS,
            CauseKind::LostUpdate if only_rewrites => registry::LOCK_OR_ONE_UPDATE,
            CauseKind::LostUpdate if !has_sent && !has_committed => registry::VERSION_OR_LOCK,
            CauseKind::CheckThenAct if only_rewrites => registry::LOCK_OR_CHECK_AGAIN,
            _ => registry::LOCK_IN_TRANSACTION,
        })
    }

    /// Whether FOR UPDATE could prevent the race: a plain query returned rows, and the write was no insert.
    fn can_lock_row(&self, race: Race) -> bool {
        let (history, sql) = (self.history, self.history.sql(race.read));
        let mut missed = history.changes(race.write).iter().filter(|change| sql.names(&change.table.name));
        sql.verb().is_none()
            && !sql.aggregates()
            && history.statement(race.read).is_some_and(|read| !read.rows.is_empty())
            && missed.all(|change| verb(change) != "insert")
    }

    fn rewrites_in_transaction(&self, race: Race) -> bool {
        let history = self.history;
        let mut own = history.transaction(race.read).iter().flat_map(|step| history.changes(*step));
        own.any(|own| history.changes(race.write).iter().any(|missed| is_same_row(own, missed)))
    }

    /// Whether the reader's transaction began as SERIALIZABLE.
    fn is_serializable(&self, race: Race) -> bool {
        let first =
            self.history.transaction(race.read).first().and_then(|step| self.history.statement(*step));
        first.is_some_and(|first| Sql::new(&first.sql).has("serializable"))
    }

    fn is_one_database(&self, one: StepId, other: StepId) -> bool {
        let both = self.history.statement(one).zip(self.history.statement(other));
        both.is_none_or(|(one, other)| one.database == other.database)
    }

    /// Chooses the fix for a duplicate insert. ON CONFLICT alone lets the loser continue, which is wrong if
    /// the row guards work that must happen only once.
    fn for_second_insert(&self, kind: CauseKind, race: Race) -> Option<Fix> {
        let history = self.history;
        let insert = history.effects.iter().find(|effect| effect.step == race.write)?;
        let serial = effects::counts(&history.serial_effects);
        let is_guarded = |effect: &Effect| {
            effect.shape != insert.shape
                && history.task(race.write).contains(&effect.step)
                && serial.get(&*effect.shape) <= serial.get(&*insert.shape)
        };
        let has_sent =
            race.action(history, self.cause).is_some_and(|action| self.sends_between(race.read, action));
        Some(match kind {
            _ if has_sent || history.effects.iter().any(is_guarded) => registry::INSERT_FIRST,
            CauseKind::DuplicateInsert => registry::CONSTRAINT,
            _ => registry::ON_CONFLICT,
        })
    }

    /// Chooses the fix for a deadlock. Lock ordering is not advised if all transactions wait in the same
    /// statement, as when both upgrade a shared lock.
    fn for_deadlock(&self) -> Option<Fix> {
        let statements = self.cause.marked().into_iter().filter_map(|step| self.history.statement(step));
        let waiters: Vec<_> =
            statements.filter(|own| own.waits_for.is_some() || own.error.is_some()).collect();
        let has_two_orders = waiters.windows(2).any(|pair| pair[0].sql != pair[1].sql);
        match (has_two_orders, self.can_retry()) {
            (true, true) => Some(registry::LOCK_ORDER_OR_RETRY),
            (true, false) => Some(registry::LOCK_ORDER),
            (false, true) => Some(registry::RETRY_DEADLOCK),
            (false, false) => None,
        }
    }

    /// Chooses the fix for a read whose lock is shared, or does not wait. With a snapshot, a wait would end in 40001.
    fn for_weak_lock(&self, read: StepId) -> Option<Fix> {
        let (history, sql) = (self.history, self.history.sql(read));
        let is_weak = sql.locks_rows() && (sql.has("nowait") || !sql.locks_rows_exclusively());
        history.statement(read).filter(|own| is_weak && !own.has_snapshot)?;
        let is_poll = history.kind(read) == ActorKind::Worker && history.task(read).first() == Some(&read);
        Some(if is_poll { registry::CLAIM_ROWS } else { registry::PLAIN_FOR_UPDATE })
    }

    /// Whether the handler of an early message made no call and no publish before it missed its row.
    fn can_redeliver(&self) -> bool {
        matches!(self.cause.marked()[..], [arrival, miss, ..] if !self.sends_between(arrival, miss))
    }

    /// Whether a rollback undoes all that a handler did before its refused write, so that it can start again.
    fn can_start_again(&self) -> bool {
        let history = self.history;
        let is_refused = |step: &StepId| history.statement(*step).is_some_and(|own| own.row_count == Some(0));
        self.cause.marked().iter().copied().filter(is_refused).all(|write| {
            let has_lasted =
                |effect: &&Effect| effect.commit < write && history.task(write).contains(&effect.step);
            // The same statement for other rows is an earlier round of a loop.
            history
                .effects
                .iter()
                .filter(has_lasted)
                .all(|effect| history.sql(effect.step).shape() == history.sql(write).shape())
        })
    }

    /// Whether a deadlock or a serialization failure ended the work. An outbox alone would leave it undone.
    fn gives_up_after_abort(&self) -> bool {
        let history = self.history;
        self.cause.marked().iter().any(|step| {
            matches!(history.error_code(*step), Some("40001" | "40P01"))
                && history.after(*step).iter().all(|later| history.changes(*later).is_empty())
        })
    }

    /// Whether a retry is safe: the transactions that lost the conflict made no call and no publish.
    fn can_retry(&self) -> bool {
        let history = self.history;
        let has_lost = |step: &&StepId| {
            history.statement(**step).is_some_and(|own| own.error.is_some() || own.row_count == Some(0))
        };
        let marked = self.cause.marked();
        let mut losers = marked.iter().filter(has_lost);
        !losers.any(|step| {
            history.transaction(*step).first().is_some_and(|first| self.sends_between(*first, *step))
        })
    }

    /// Whether the request or job of step `start` makes a call or a publish after it, up to step `end`.
    fn sends_between(&self, start: StepId, end: StepId) -> bool {
        let steps = self.history.after(start).iter().take_while(|step| **step <= end);
        steps
            .map(|step| &self.history.steps[*step].body)
            .any(|body| body.is_outgoing() || matches!(body, StepBody::ServiceCall(_)))
    }

    /// Chooses the fix for work that ran twice. If a fault can separate a call or publish from the sender's
    /// record of it, only the receiver can drop the duplicate.
    fn for_repeat(&self, kind: CauseKind) -> Option<Fix> {
        let again = self.effects().next_back()?;
        let is_cut_short = |step: &StepId| matches!(&self.history.steps[*step].body, StepBody::Fault(fault) if !matches!(fault, Fault::LostResponse(_) | Fault::LostAnswer(_) | Fault::CdcCrash));
        let has_outage = self.cause.marked().iter().any(|step| self.history.steps[*step].outage().is_some());
        let deduplicate = if kind == CauseKind::HandledTwice { registry::INBOX } else { registry::STORE_KEY };
        match again.body {
            // An idempotency key would make the retry skip everything, including the operation that failed.
            EffectBody::Write { .. } if has_outage => Some(registry::FINISH_ON_RETRY),
            EffectBody::Write { .. } => Some(deduplicate),
            _ if !self.cause.marked().iter().any(is_cut_short) => Some(deduplicate),
            EffectBody::Call(_) if has_outage => Some(registry::RECORD_PROGRESS),
            EffectBody::Call(call) => call.idempotency_key.is_none().then_some(registry::SEND_KEY),
            EffectBody::Publish(publish) => {
                let mut deliveries =
                    self.history.steps.iter().filter_map(Step::broker).filter(|step| step.is_delivery());
                deliveries
                    .any(|step| step.messages.iter().any(|own| publish.messages.contains(own)))
                    .then_some(registry::CONSUME_ONCE)
            }
        }
    }

    /// Whether a job's write ran twice, in a transaction that does not finish the claimed job. A fencing token would
    /// accept that write before the takeover, and the job would still run again.
    fn repeats_unfinished_job(&self) -> bool {
        let history = self.history;
        let (counts, serial_counts) =
            (effects::counts(&history.effects), effects::counts(&history.serial_effects));
        let finishes_job = |write: StepId| {
            let transaction = history.transaction(write);
            let earlier = history.task(write).iter().filter(|step| Some(*step) < transaction.first());
            earlier.flat_map(|step| history.changes(*step)).any(|claim| {
                let others = transaction.iter().filter(|step| **step != write);
                others.flat_map(|step| history.changes(*step)).any(|own| is_same_row(own, claim))
            })
        };
        // The first occurrence counts, because the steps of a queue in Redis may not separate the two attempts.
        let first = |last: &Effect| history.effects.iter().find(|effect| effect.shape == last.shape);
        self.effects().next_back().and_then(first).is_some_and(|work| {
            !work.is_call()
                && history.kind(work.step) == ActorKind::Worker
                && counts.get(&*work.shape) > serial_counts.get(&*work.shape)
                && !finishes_job(work.step)
        })
    }

    /// Chooses the fix for a crash between two effects: one transaction within a database, or else a saga.
    fn for_partial_work(&self) -> Option<Fix> {
        let history = self.history;
        let missing = missing_effect(history, self.crash()?)?;
        let done = history.statement(self.effects().next()?.step);
        let both = done.zip(history.evidence.serial_steps[missing.step].statement());
        if both.is_some_and(|(done, missing)| done.database == missing.database) {
            Some(registry::ONE_TRANSACTION)
        } else {
            Some(registry::FINISH_ON_RETRY)
        }
    }

    fn effects(&self) -> impl DoubleEndedIterator<Item = &Effect<'a>> {
        self.history.effects.iter().filter(|effect| self.cause.marked().contains(&effect.step))
    }

    fn crash(&self) -> Option<StepId> {
        let is_crash =
            |step: &StepId| matches!(self.history.steps[*step].body, StepBody::Fault(Fault::Crash { .. }));
        self.cause.marked().iter().copied().find(is_crash)
    }

    fn is_of_consumer(&self) -> bool {
        self.cause.marked().last().is_some_and(|step| delivery_of(self.history, *step).is_some())
    }
}
