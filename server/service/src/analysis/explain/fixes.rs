//! Chooses the fix for a cause. A fix is given only if the run shows the conditions under which it works.
//!
//! - A lock is advised only if the actors do not share it already, and a row lock only for a row that the read returned.
//! - A rollback undoes no call and no publish. After one of those, neither a retry nor ON CONFLICT is advised.
//! - `tests/full/test_fixes.py` follows each fix, and expects the test to hold.

use script::{Cause, CauseKind};

use super::Candidate;
use super::brokers::delivery_of;
use super::effects::{self, Effect, EffectBody, verb};
use super::faults::missing_effect;
use super::history::History;
use super::patterns::Pattern;
use super::races::Race;
use super::relevance::is_same_row;
use super::sql::Sql;
use crate::step::{ActorKind, Fault, Step, StepBody};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fix {
    /// The advice, as a sentence that follows "Fix:".
    pub text: &'static str,
    /// The name of the recipe that demonstrates the fix.
    pub recipe: Option<&'static str>,
}

const fn fix(text: &'static str, recipe: &'static str) -> Fix {
    Fix { text, recipe: Some(recipe) }
}

const fn without_recipe(text: &'static str) -> Fix {
    Fix { text, recipe: None }
}

fn usual(kind: CauseKind) -> Fix {
    Fix { text: kind.fix(), recipe: kind.recipe() }
}

const LOCK_IN_TRANSACTION: Fix =
    fix("read the row with FOR UPDATE, and keep that transaction open until the work is done.", "row-locks");
const HOLD_LOCK: Fix = fix("hold the lock until the work is done and its writes are committed.", "row-locks");
const READ_UNDER_LOCK: Fix =
    fix("take the lock before the read, or read again once you hold it.", "row-locks");
const COMMON_LOCK: Fix = fix(
    "check and write in one transaction, and begin each with the same pg_advisory_xact_lock.",
    "row-locks",
);
const CLAIM_ROWS: Fix =
    fix("poll with FOR UPDATE SKIP LOCKED, and mark the row as done in that transaction.", "outbox");
const SERIALIZABLE: Fix =
    without_recipe("check and write in one SERIALIZABLE transaction, and retry it after error 40001.");
const CONSTRAINT: Fix = without_recipe("add a unique or exclusion constraint, and insert with ON CONFLICT.");
const INSERT_FIRST: Fix =
    fix("insert that row first, under a unique key, and do the other work only if it was new.", "inbox");
const LOCK_ORDER: Fix = fix("take the locks in the same order everywhere.", "row-locks");
const RETRY_DEADLOCK: Fix = without_recipe("retry the whole transaction after error 40P01.");
const KEEP_RETRYING: Fix = without_recipe("after a conflict, read again and retry until the write succeeds.");
const RELEASE_LOCKS: Fix =
    without_recipe("release each lock on every path, also when a later step is refused or fails.");
const EXPIRE_LOCK: Fix = fix("give the lock a time to live, in the command that takes it.", "fenced-lease");
const SEND_KEY: Fix = fix(
    "send an idempotency key derived from the work, so that the receiver can drop the repeat.",
    "idempotency-keys",
);
const SAME_KEY: Fix = fix(
    "derive the idempotency key from the work, so that every attempt sends the same key.",
    "idempotency-keys",
);
const CONSUME_ONCE: Fix =
    fix("give the event a fixed id, which each consumer records under a unique key with its work.", "inbox");
const FINISH_ON_RETRY: Fix = fix("let the retry finish the rest, and make each step safe to repeat.", "saga");
const KEEP_ORDER: Fix = fix(
    "handle the events of one key one at a time and in order, or retry one that comes early.",
    "version-check",
);
const CHECK_ROW_COUNT: Fix =
    without_recipe("check how many rows the statement changed, and stop or retry if none.");
const AWAIT_PUBLISH: Fix = fix(
    "publish, wait for the broker's confirmation (flush), and only then mark the work as done.",
    "outbox",
);
const REPEAT_CALL: Fix = fix(
    "after an error status or no answer, keep the work pending and repeat the call until it succeeds. An outage outlasts a few tries.",
    "saga",
);
const REPEAT_PUBLISH: Fix = fix(
    "check the result of the publish, and repeat it until it succeeds. Only then mark, ack or commit the work.",
    "outbox",
);
const CONFIRM_PUBLISH: Fix = fix(
    "ask for confirmations (publisher confirms, or acks=all), and keep the event pending until one has come.",
    "outbox",
);
const STORE_NO_FAILURE: Fix = fix(
    "roll back after a failure that may pass, and store only a final result, so that the retry does the work.",
    "idempotency-keys",
);
const RECORD_LAST: Fix = fix(
    "commit that row only after the work has succeeded, or store the work as pending, for the retry or an outbox relay.",
    "outbox",
);
const RECONNECT: Fix = without_recipe(
    "after a lost connection, exit and be restarted; or connect again, open a new channel and retry the failed work.",
);
const EXPIRE_CLAIM: Fix = fix(
    "make the claim a lease: store its time, and let a worker take over a claim that is too old.",
    "fenced-lease",
);
const COMMIT_FIRST: Fix =
    fix("commit first and call afterwards, through an outbox if the call must not be lost.", "outbox");
const SET_ASIDE: Fix =
    without_recipe("count each row's failed attempts, and after a few set it aside as a dead letter.");

pub fn choose(history: &History, pattern: Option<Pattern>, candidate: &Candidate) -> Option<Fix> {
    let case = Case { history, cause: &candidate.cause };
    if let Some(pattern) = pattern {
        return case.for_pattern(pattern);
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
        (kind @ CauseKind::SerializationFailure, _) => case.can_retry().then(|| usual(kind)),
        (CauseKind::CrashBetweenCommits, _) => case.for_partial_work(),
        // A relay that marks its row too early needs the outbox's recipe, but a consumer needs the inbox's.
        (kind @ CauseKind::AcknowledgedBeforeWork, _) if case.is_of_consumer() => {
            Some(fix(kind.fix(), "inbox"))
        }
        // The usual fix of any other kind applies whenever that kind is diagnosed.
        (kind, _) => Some(usual(kind)),
    }
}

/// A cause together with the run that shows it, from which a fix is chosen.
struct Case<'h, 'a> {
    history: &'h History<'a>,
    cause: &'h Cause,
}

impl<'a> Case<'_, 'a> {
    fn for_pattern(&self, pattern: Pattern) -> Option<Fix> {
        match pattern {
            Pattern::Reordered => Some(KEEP_ORDER),
            Pattern::IgnoredRowCount => Some(CHECK_ROW_COUNT),
            Pattern::ChangingKey => Some(SAME_KEY),
            Pattern::UnflushedPublish | Pattern::LatePublish => Some(AWAIT_PUBLISH),
            Pattern::EarlyRelease => Some(HOLD_LOCK),
            Pattern::RetriesRanOut => self.can_retry().then_some(KEEP_RETRYING),
            Pattern::KeptLock if self.crash().is_some() => Some(EXPIRE_LOCK),
            Pattern::KeptLock => Some(RELEASE_LOCKS),
            Pattern::FailedCall => Some(REPEAT_CALL),
            Pattern::FailedPublish => Some(REPEAT_PUBLISH),
            Pattern::UnconfirmedPublish => Some(CONFIRM_PUBLISH),
            Pattern::StoredFailure => Some(STORE_NO_FAILURE),
            Pattern::RecordedEarly => Some(RECORD_LAST),
            Pattern::NoReconnect => Some(RECONNECT),
            Pattern::EndlessClaim => Some(EXPIRE_CLAIM),
            Pattern::CallBeforeCommit => Some(COMMIT_FIRST),
            Pattern::LockOrder => Some(LOCK_ORDER),
            Pattern::BlockedQueue => Some(SET_ASIDE),
        }
    }

    fn for_stale_read(&self, kind: CauseKind, race: Race) -> Option<Fix> {
        let (history, sql) = (self.history, self.history.sql(race.read));
        let action = race.action(history, self.cause).unwrap_or(race.read);
        let has_sent = self.sends_between(race.read, action);
        if history.statement(race.read)?.has_snapshot {
            // The snapshot is taken before a wait for a lock ends, so no lock makes the read fresh.
            let is_one_transaction = history.transaction(race.read).contains(&action);
            return (!has_sent && is_one_transaction && !self.is_serializable(race)).then_some(SERIALIZABLE);
        }
        let mut locks = race.common_locks(history);
        locks.retain(|lock| lock.writer.covers(race.commit) && lock.reader.covers(action));
        if let Some(lock) = locks.first().filter(|_| kind != CauseKind::StaleSnapshot) {
            return (race.read < lock.reader.taken).then_some(READ_UNDER_LOCK);
        } else if sql.verb().is_some() && !sql.has("select") && kind != CauseKind::StaleSnapshot {
            return None;
        } else if matches!(kind, CauseKind::WriteSkew | CauseKind::StaleSnapshot) || !self.can_lock_row(race)
        {
            return self.is_one_database(race.read, action).then_some(COMMON_LOCK);
        } else if sql.locks_rows_exclusively() {
            return (!history.transaction(race.read).contains(&action)).then_some(HOLD_LOCK);
        }
        let is_poll = history.kind(race.read) == ActorKind::Worker
            && history.task(race.read).first() == Some(&race.read);
        Some(match kind {
            CauseKind::HandledTwice if is_poll => CLAIM_ROWS,
            CauseKind::LostUpdate | CauseKind::CheckThenAct
                if !has_sent && self.rewrites_in_transaction(race) =>
            {
                usual(kind)
            }
            _ => LOCK_IN_TRANSACTION,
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

    fn is_one_database(&self, one: usize, other: usize) -> bool {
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
            _ if has_sent || history.effects.iter().any(is_guarded) => INSERT_FIRST,
            CauseKind::DuplicateInsert => CONSTRAINT,
            _ => usual(kind),
        })
    }

    /// Chooses the fix for a deadlock. Lock ordering is not advised if all transactions wait in the same
    /// statement, as when both upgrade a shared lock.
    fn for_deadlock(&self) -> Option<Fix> {
        let statements = self.cause.steps.iter().filter_map(|step| self.history.statement(*step));
        let waiters = Vec::from_iter(statements.filter(|own| own.waits_for.is_some() || own.error.is_some()));
        let has_two_orders = waiters.windows(2).any(|pair| pair[0].sql != pair[1].sql);
        match (has_two_orders, self.can_retry()) {
            (true, true) => Some(usual(CauseKind::Deadlock)),
            (true, false) => Some(LOCK_ORDER),
            (false, true) => Some(RETRY_DEADLOCK),
            (false, false) => None,
        }
    }

    /// Whether a retry is safe: the transactions that lost the conflict made no call and no publish.
    fn can_retry(&self) -> bool {
        let history = self.history;
        let has_lost = |step: &&usize| {
            history.statement(**step).is_some_and(|own| own.error.is_some() || own.row_count == Some(0))
        };
        let mut losers = self.cause.steps.iter().filter(has_lost);
        !losers.any(|step| {
            history.transaction(*step).first().is_some_and(|first| self.sends_between(*first, *step))
        })
    }

    /// Whether the request or job of step `start` makes a call or a publish after it, up to step `end`.
    fn sends_between(&self, start: usize, end: usize) -> bool {
        let steps = self.history.after(start).iter().take_while(|step| **step <= end);
        steps
            .map(|step| &self.history.steps[*step].body)
            .any(|body| body.is_outgoing() || matches!(body, StepBody::ServiceCall(_)))
    }

    /// Chooses the fix for work that ran twice. If a fault can separate a call or publish from the sender's
    /// record of it, only the receiver can drop the duplicate.
    fn for_repeat(&self, kind: CauseKind) -> Option<Fix> {
        let again = self.effects().next_back()?;
        let is_cut_short = |step: &usize| matches!(&self.history.steps[*step].body, StepBody::Fault(fault) if !matches!(fault, Fault::LostResponse(_) | Fault::LostAnswer(_) | Fault::CdcCrash));
        let has_outage = self.cause.steps.iter().any(|step| self.history.steps[*step].outage().is_some());
        match again.body {
            // An idempotency key would make the retry skip everything, including the operation that failed.
            EffectBody::Write { .. } if has_outage => Some(FINISH_ON_RETRY),
            EffectBody::Write { .. } => Some(usual(kind)),
            _ if !self.cause.steps.iter().any(is_cut_short) => Some(usual(kind)),
            EffectBody::Call(call) => call.idempotency_key.is_none().then_some(SEND_KEY),
            EffectBody::Publish(publish) => {
                let mut deliveries =
                    self.history.steps.iter().filter_map(Step::broker).filter(|step| step.is_delivery());
                deliveries
                    .any(|step| step.messages.iter().any(|own| publish.messages.contains(own)))
                    .then_some(CONSUME_ONCE)
            }
        }
    }

    /// Chooses the fix for a crash between two effects: one transaction within a database, or else a saga.
    fn for_partial_work(&self) -> Option<Fix> {
        let history = self.history;
        let missing = missing_effect(history, self.crash()?)?;
        let done = history.statement(self.effects().next()?.step);
        let both = done.zip(history.evidence.serial_steps[missing.step].statement());
        match both.is_some_and(|(done, missing)| done.database == missing.database) {
            true => Some(usual(CauseKind::CrashBetweenCommits)),
            false => Some(FINISH_ON_RETRY),
        }
    }

    fn effects(&self) -> impl DoubleEndedIterator<Item = &Effect<'a>> {
        self.history.effects.iter().filter(|effect| self.cause.steps.contains(&effect.step))
    }

    fn crash(&self) -> Option<usize> {
        let is_crash =
            |step: &usize| matches!(self.history.steps[*step].body, StepBody::Fault(Fault::Crash { .. }));
        self.cause.steps.iter().copied().find(is_crash)
    }

    fn is_of_consumer(&self) -> bool {
        self.cause.steps.last().is_some_and(|step| delivery_of(self.history, *step).is_some())
    }
}
