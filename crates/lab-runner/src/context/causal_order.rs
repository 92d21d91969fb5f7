//! Keeps the entries of a live run in causal order.
//!
//! In a live run, answers overtake each other: an actor that waited for a commit often reports before the one that
//! committed. Recorded in that order, a lock would seem to have two holders, and a write would precede the one that it
//! replaced. So an actor whose answer shows another's effect waits briefly until that effect is in the journal. Other
//! answers keep their order: a snapshot read may be recorded after a commit that it does not see.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use hashbrown::{HashMap, HashSet};
use model::journal::event::{Effect, Event, Lock, RowRef, Text};
use model::spec::names::SETUP;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::Tools;
use crate::Error;
use crate::backends::store::{Isolation, LockNeed, Locking, Statement, StatementResult};
use crate::journal::recorder::Draft;
use crate::schedule::message::LockEffect;

/// How long to wait for another actor's entry. If that actor's answer was lost, the entry never comes.
const ENTRY_TIMEOUT: Duration = Duration::from_millis(250);

/// How often, and how many times, to check whether a publish has been recorded. Only a busy machine delays that.
const SENDER_CHECK_INTERVAL: Duration = Duration::from_millis(1);
const SENDER_CHECKS_MAX: usize = 2_000;

/// An operation, and a row that it wrote.
type Write = (Text, RowRef);

/// The writes and locks that a live run's journal has recorded so far. A run's actors share it.
#[derive(Debug, Clone, Default)]
pub struct CausalOrder(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The sequence number of each write's entry.
    writes: HashMap<Write, u64>,
    /// For each operation, the actor whose open transaction has written for it.
    open: HashMap<Text, usize>,
    /// The actor that holds each lock until the end of its transaction.
    holders: BTreeMap<Lock, usize>,
    /// Operations that are no longer awaited.
    given_up: HashSet<Text>,
    waiting: Vec<Waiter>,
}

/// An actor that waits for other actors' entries.
#[derive(Debug)]
struct Waiter {
    actor: usize,
    dependencies: Dependencies,
    wake: oneshot::Sender<()>,
}

/// The effects of other actors that a statement's result shows. They must be recorded first.
#[derive(Debug, Default)]
struct Dependencies {
    /// A lock that no other actor can still hold.
    lock: Option<Lock>,
    /// Writes that are committed.
    writes: Vec<Write>,
}

impl State {
    fn has_recorded(&self, actor: usize, dependencies: &Dependencies) -> bool {
        let holder = dependencies.lock.as_ref().and_then(|lock| self.holders.get(lock));
        let is_recorded = |write: &Write| self.has_recorded_write(actor, write);
        holder.is_none_or(|holder| *holder == actor) && dependencies.writes.iter().all(is_recorded)
    }

    fn has_recorded_write(&self, actor: usize, write: &Write) -> bool {
        let is_over = self.open.get(&write.0).is_none_or(|writer| *writer == actor);
        self.given_up.contains(&write.0) || self.writes.contains_key(write) && is_over
    }

    /// Wakes the actors whose dependencies are now recorded.
    fn wake_ready(&mut self) {
        for index in (0..self.waiting.len()).rev() {
            let Waiter { actor, dependencies, .. } = &self.waiting[index];
            if self.has_recorded(*actor, dependencies) {
                // The waiter may have been cancelled meanwhile.
                let _ = self.waiting.swap_remove(index).wake.send(());
            }
        }
    }

    /// Stops waiting for an entry that did not come in time, now and later.
    fn give_up(&mut self, actor: usize) {
        let Some(index) = self.waiting.iter().position(|waiting| waiting.actor == actor) else { return };
        let dependencies = self.waiting.swap_remove(index).dependencies;
        if let Some(lock) = dependencies.lock {
            self.holders.remove(&lock);
        }
        for write in dependencies.writes {
            if !self.has_recorded_write(actor, &write) {
                self.given_up.insert(write.0);
            }
        }
    }
}

impl CausalOrder {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock()
    }

    /// Returns the sequence number of a write's entry.
    pub(super) fn write_of(&self, operation: &Text, row: &RowRef) -> Option<u64> {
        self.lock().writes.get(&(operation.clone(), row.clone())).copied()
    }

    /// Notes the entry that records a write. `open_by` is its actor, if it is not committed.
    pub(super) fn wrote(&self, operation: &Text, row: &RowRef, seq: u64, open_by: Option<usize>) {
        let mut state = self.lock();
        state.writes.insert((operation.clone(), row.clone()), seq);
        if let Some(actor) = open_by {
            state.open.insert(operation.clone(), actor);
        }
        state.wake_ready();
    }

    fn record_lock(&self, actor: usize, lock: Lock) {
        self.lock().holders.insert(lock, actor);
    }

    fn record_end(&self, actor: usize) {
        let mut state = self.lock();
        state.holders.retain(|_, holder| *holder != actor);
        state.open.retain(|_, holder| *holder != actor);
        state.wake_ready();
    }

    /// Waits until the journal contains the dependencies.
    async fn wait_for(&self, actor: usize, dependencies: Dependencies) {
        let woken = {
            let mut state = self.lock();
            if state.has_recorded(actor, &dependencies) {
                return;
            }
            let (wake, woken) = oneshot::channel();
            state.waiting.push(Waiter { actor, dependencies, wake });
            woken
        };
        if timeout(ENTRY_TIMEOUT, woken).await.is_err() {
            self.lock().give_up(actor);
        }
    }
}

impl Tools {
    /// Waits until the other actors' effects that this result shows are recorded.
    pub(super) async fn wait_for_causes(
        &mut self,
        statement: &Statement,
        lock: Option<Lock>,
        answer: &StatementResult,
    ) {
        // The scheduler records one answer at a time.
        if !self.turn.is_scheduled() {
            let mut dependencies = self.dependencies(statement, lock, answer);
            if self.rows.sees_uncommitted {
                dependencies.writes.clear();
            }
            self.rows.causal_order.wait_for(self.number, dependencies).await;
        }
    }

    fn dependencies(
        &self,
        statement: &Statement,
        lock: Option<Lock>,
        answer: &StatementResult,
    ) -> Dependencies {
        let is_of_another =
            |operation: &Text| *operation != self.operation.id && !operation.is_empty() && operation != SETUP;
        let row = answer.found.as_ref().or_else(|| row_of(statement));
        let one = row.into_iter().flat_map(|row| {
            let written = answer.overwrote.iter().chain(answer.row.as_ref().map(|counter| &counter.last_op));
            written.map(move |operation| (operation, row))
        });
        let several = answer.rows.iter().map(|found| (&found.counter.last_op, &found.row));
        let writes = one.chain(several).filter(|(operation, _)| is_of_another(operation));
        let writes = writes.map(|(operation, row)| (operation.clone(), row.clone())).collect();
        Dependencies { lock, writes }
    }

    /// Submits the entry of a step that has returned, and remembers what it shows about locks.
    pub(super) async fn submit_entry(
        &mut self,
        draft: Draft,
        held: LockEffect,
        taken: Option<Lock>,
    ) -> Result<u64, Error> {
        let is_scheduled = self.turn.is_scheduled();
        // When PostgreSQL refuses a statement, it aborts the transaction and releases its locks.
        let is_undone = matches!(draft.event, Event::EngineRefused { .. }) && !self.is_on_sqlite();
        let is_over = held == LockEffect::Nothing || is_undone;
        let seq = self.turn.answered(draft, held).await?;
        if is_over && !is_scheduled {
            self.rows.causal_order.record_end(self.number);
        } else if let Some(lock) = taken.filter(|_| !is_scheduled && self.database.session.in_transaction()) {
            self.rows.causal_order.record_lock(self.number, lock);
        }
        Ok(seq)
    }

    /// Remembers whether the actor may now see uncommitted data; PostgreSQL never shows that.
    pub(super) fn note_isolation(&mut self, isolation: Isolation) {
        self.rows.sees_uncommitted = isolation == Isolation::ReadUncommitted && self.is_on_sqlite();
    }

    pub(super) fn is_on_sqlite(&self) -> bool {
        self.spec.engine.store == "sqlite"
    }
}

/// Waits for the entry that recorded the sending of a message or request, and returns its sequence number. In a live
/// run a message may arrive before that entry is written, and its arrival must not be recorded first.
pub async fn wait_for_send_entry(find: impl Fn() -> Option<u64>) -> Option<u64> {
    for _ in 0..SENDER_CHECKS_MAX {
        if let Some(seq) = find() {
            return Some(seq);
        }
        sleep(SENDER_CHECK_INTERVAL).await;
    }
    None
}

/// Returns a statement's effect on its actor's locks, given whether a transaction was open before it and is open now.
pub(super) fn lock_effect(
    statement: &Statement,
    need: Option<&LockNeed>,
    answer: Option<&StatementResult>,
    was_open: bool,
    is_open: bool,
) -> LockEffect {
    match answer {
        _ if was_open && !is_open => LockEffect::Nothing,
        Some(answer) if is_open => {
            let finds = matches!(statement, Statement::Find { locking, .. } if *locking != Locking::None);
            let was_skipped = matches!(statement, Statement::Read { .. }) && answer.row.is_none();
            let declared = need.is_some() && !was_skipped;
            LockEffect::Taken { declared, found: answer.found.clone().filter(|_| finds) }
        }
        _ => LockEffect::Same,
    }
}

/// Returns the lock that the actor certainly holds after this statement.
pub(super) fn lock_taken(
    statement: &Statement,
    need: Option<&LockNeed>,
    answer: &StatementResult,
) -> Option<Lock> {
    match statement {
        // The unit was not known in advance.
        Statement::Find { locking: Locking::None, .. } | Statement::Slot(_) => None,
        Statement::Find { .. } => answer.found.clone().map(|row| Lock::Row { row }),
        _ => need.map(|need| &need.lock).filter(|lock| is_taken(lock, statement, answer)).cloned(),
    }
}

/// Whether the statement took the lock. A row that was skipped, or did not match the condition, may be locked by
/// another actor.
fn is_taken(lock: &Lock, statement: &Statement, answer: &StatementResult) -> bool {
    !matches!(lock, Lock::Row { .. })
        || match statement {
            Statement::Read { .. } | Statement::RaiseFence { .. } => answer.row.is_some(),
            Statement::Write { .. } | Statement::Take { .. } => answer.overwrote.is_some(),
            Statement::Put(_) | Statement::Custom(_) => answer.effect != Some(Effect::Unchanged),
            _ => true,
        }
}

fn row_of(statement: &Statement) -> Option<&RowRef> {
    match statement {
        Statement::Read { row, .. }
        | Statement::Write { row, .. }
        | Statement::Take { row, .. }
        | Statement::RaiseFence { row, .. }
        | Statement::Insert { row, .. } => Some(row),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use futures::poll;

    use super::*;

    const FIRST: usize = 1;
    const SECOND: usize = 2;

    fn row() -> RowRef {
        RowRef { table: "stock".into(), key: "sku-1".into() }
    }

    /// The second actor's result shows the first one's write, and that no other actor holds the row's lock.
    fn dependencies() -> Dependencies {
        Dependencies { lock: Some(Lock::Row { row: row() }), writes: vec![("first.1".into(), row())] }
    }

    #[tokio::test]
    async fn overwrite_waits_for_write_and_commit() {
        let order = CausalOrder::default();
        let mut second = std::pin::pin!(order.wait_for(SECOND, dependencies()));
        assert!(poll!(second.as_mut()).is_pending(), "the write is not recorded");
        order.record_lock(FIRST, Lock::Row { row: row() });
        order.wrote(&"first.1".into(), &row(), 7, Some(FIRST));
        assert!(poll!(second.as_mut()).is_pending(), "the commit is not recorded");
        order.record_end(FIRST);
        assert!(poll!(second.as_mut()).is_ready());
        assert_eq!(order.write_of(&"first.1".into(), &row()), Some(7));
    }

    #[tokio::test]
    async fn missing_entry_is_awaited_only_once() {
        let order = CausalOrder::default();
        order.wait_for(SECOND, dependencies()).await;
        let again = std::pin::pin!(order.wait_for(SECOND, dependencies()));
        assert!(poll!(again).is_ready());
    }
}
