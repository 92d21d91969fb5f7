//! Finds the read and the write that a cause is about, and the locks that their actors took around them.

use sql_check::Cause;

use super::MissedWrite;
use super::history::History;
use super::marks::Marks;
use super::patterns::{Explanation, Pattern};
use super::{Candidate, CauseTest};
use crate::step::commands::{Command, Key, Lifetime};
use crate::step::ids::StepId;

/// The most locks per request or job that are checked for one that both sides of a race took.
const LOCKS_MAX: usize = 50;
const TRANSACTION_LOCKS: [&str; 2] = ["pg_advisory_xact_lock", "pg_try_advisory_xact_lock"];
const SESSION_LOCKS: [&str; 2] = ["pg_advisory_lock", "pg_try_advisory_lock"];
const UNLOCKS: [&str; 2] = ["pg_advisory_unlock", "pg_advisory_unlock_all"];

/// A read that missed another actor's write.
#[derive(Clone, Copy)]
pub(super) struct Race {
    pub read: StepId,
    pub write: StepId,
    /// The step that committed the write.
    pub commit: StepId,
}

/// The steps that took and released an exclusive row lock, an advisory lock or a Redis lock.
#[derive(Clone, Copy)]
pub(super) struct Lock {
    pub taken: StepId,
    pub released: StepId,
}

/// A lock that both the reader and the writer of a race took, with the steps in which each held it.
#[derive(Clone, Copy)]
pub(super) struct CommonLock {
    pub reader: Lock,
    pub writer: Lock,
}

impl Lock {
    /// Whether the lock was held during a step.
    pub(super) fn covers(self, step: StepId) -> bool {
        (self.taken..=self.released).contains(&step)
    }
}

impl Race {
    /// Finds the stale read and the missed write behind a cause: the pair that its confirming rerun reorders.
    pub(super) fn of(history: &History, Candidate { cause, test }: &Candidate) -> Option<Self> {
        let named = history.evidence.missed.iter().filter(|MissedWrite { read, write }| {
            cause.marked().contains(read) && cause.marked().contains(write)
        });
        let races = named.filter_map(|&MissedWrite { read, write }| {
            Some(Self { read, write, commit: history.commit(write)? })
        });
        let is_tested = |race: &Self| match *test {
            CauseTest::Delay { step, until } => {
                until == race.commit && history.transaction(step).contains(&race.read)
            }
            CauseTest::WithoutFault => false,
            CauseTest::CrashInstead { .. }
            | CauseTest::CrashBefore { .. }
            | CauseTest::FaultAfter { .. }
            | CauseTest::Reorder { .. } => false,
            CauseTest::None => history.actor(race.read) == history.actor(race.write),
        };
        races.filter(is_tested).min_by_key(|race| (race.commit, race.read))
    }

    /// The step that acted on the stale read: the reader's last write, call, publish or error in `cause`.
    pub(super) fn action(self, history: &History, cause: &Cause) -> Option<StepId> {
        let acts = |step: &StepId| history.is_effect(*step) || history.error_code(*step).is_some();
        history.after(self.read).iter().copied().filter(|step| cause.marked().contains(step)).rfind(acts)
    }

    /// The locks that both the reader and the writer took.
    pub(crate) fn common_locks(self, history: &History) -> Vec<CommonLock> {
        let locks = |step: StepId| {
            history
                .task(step)
                .iter()
                .filter_map(|step| lock_at(history, *step))
                .take(LOCKS_MAX)
                .collect::<Vec<_>>()
        };
        let (of_writer, mut common) = (locks(self.write), Vec::new());
        for reader in locks(self.read) {
            let same = of_writer.iter().filter(|writer| is_same_lock(history, reader.taken, writer.taken));
            common.extend(same.map(|&writer| CommonLock { reader, writer }));
        }
        common
    }
}

/// The key that a Redis command tries to acquire with `SET … NX` or `SETNX`.
pub(crate) fn wanted_key(command: &Command) -> Option<&Key> {
    let has_option =
        command.name == "SET" && command.text.split(' ').any(|word| word.eq_ignore_ascii_case("NX"));
    command.keys.first().filter(|_| has_option || command.name == "SETNX")
}

pub(super) fn deletes(command: &Command, key: &Key) -> bool {
    command.changes.iter().any(|change| change.key == *key && change.lifetime == Lifetime::Ended)
}

fn calls_any(history: &History, step: StepId, functions: &[&str]) -> bool {
    functions.iter().any(|function| history.sql(step).names(function))
}

fn is_advisory(history: &History, step: StepId) -> bool {
    calls_any(history, step, &TRANSACTION_LOCKS) || calls_any(history, step, &SESSION_LOCKS)
}

/// Whether the step tried an advisory lock, and did not get it.
pub(crate) fn is_refused_lock(history: &History, step: StepId) -> bool {
    let result = history.statement(step).and_then(|statement| statement.rows.first()?.first()?.as_deref());
    matches!(result, Some("false" | "f")) && is_advisory(history, step)
}

/// The last step before `refused` that got the same advisory lock.
pub(crate) fn lock_holder(history: &History, refused: StepId) -> Option<StepId> {
    let got_a_lock = |step: StepId| is_advisory(history, step) && !is_refused_lock(history, step);
    refused.earlier().rfind(|step| got_a_lock(*step) && is_same_lock(history, *step, refused))
}

/// The lock that a step took, if its request or job released it too.
fn lock_at(history: &History, taken: StepId) -> Option<Lock> {
    let mut later = history.after(taken).iter().copied();
    let released = if let Some(command) = history.steps[taken].command() {
        let key = wanted_key(command).filter(|key| command.has_changed(key))?;
        later.find(|step| {
            history.steps[*step].command().is_some_and(|own| !own.is_expiry() && deletes(own, key))
        })?
    } else if history.statement(taken)?.rows.is_empty() || is_refused_lock(history, taken) {
        return None;
    } else if calls_any(history, taken, &SESSION_LOCKS) {
        later.find(|step| calls_any(history, *step, &UNLOCKS))?
    } else if is_advisory(history, taken)
        || history.sql(taken).locks_rows_exclusively() && history.sql(taken).verb().is_none()
    {
        *history.transaction(taken).last()?
    } else {
        return None;
    };
    Some(Lock { taken, released })
}

fn is_same_lock(history: &History, first: StepId, second: StepId) -> bool {
    let Some((one, other)) = history.statement(first).zip(history.statement(second)) else {
        let key = |step: StepId| history.steps[step].command().and_then(wanted_key);
        return key(first) == key(second);
    };
    let is_same_query = one.database == other.database && one.source == other.source;
    // A poll's text and parameters do not identify the rows that it locked, so compare the returned rows.
    if history.sql(first).has("limit") || history.sql(first).has("skip") {
        is_same_query && one.rows.iter().any(|row| other.rows.contains(row))
    } else {
        is_same_query && one.parameters == other.parameters
    }
}

/// Finds a lock that both actors took, but that the first released before its work had taken effect.
pub(crate) fn early_release(history: &History, candidate: &Candidate) -> Option<Explanation> {
    let race = Race::of(history, candidate)?;
    let action = race.action(history, &candidate.cause);
    // Count only a lock that covers the read, or that was taken before it with no write in between.
    // A queue library's own lock is followed by the claim of the job.
    let is_for_the_read = |CommonLock { reader, .. }: &CommonLock| {
        let mut between = history.after(reader.taken).iter().take_while(|step| **step < race.read);
        let is_empty = !between.any(|step| history.is_effect(*step) || history.sql(*step).verb().is_some());
        reader.covers(race.read) || reader.taken < race.read && is_empty
    };
    let account = |first: Lock, second: Lock, work: StepId| {
        let work = history.effects.iter().find(|effect| effect.step == work)?;
        let (name, other) = (history.name(first.taken), history.name(second.taken));
        let sentence = format!(
            "{name} released its lock before its {} took effect, and {other} took the lock in between.",
            work.noun(&history.relevance)
        );
        (first.released < second.released && first.released.max(second.taken) < work.commit)
            .then(|| (Pattern::EarlyRelease, sentence, vec![first.taken, first.released, second.taken]))
    };
    race.common_locks(history).into_iter().filter(is_for_the_read).find_map(
        |CommonLock { reader, writer }| {
            account(writer, reader, race.write).or_else(|| account(reader, writer, action?))
        },
    )
}
