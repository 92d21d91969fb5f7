//! Keeps the entries of a live run in causal order.
//!
//! In a live run, answers overtake each other: an actor that waited for a commit often reports before the one that
//! committed. Recorded in that order, a lock would seem to have two holders, and a write would precede the one that it
//! replaced. So an actor whose answer shows another's effect waits briefly until that effect is in the journal. Other
//! answers keep their order: a snapshot read may be recorded after a commit that it does not see.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use hashbrown::{HashMap, HashSet};
use lab::event::{Effect, Event, Lock, RowRef, Text};
use lab::names::SETUP;
use tokio::sync::oneshot;
use tokio::time::{sleep, timeout};

use super::Tools;
use crate::Error;
use crate::backends::store::{Answer, Isolation, Locking, Need, Statement};
use crate::journal::recorder::Draft;
use crate::schedule::message::Held;

/// How long to wait for another actor's entry. If that actor's answer was lost, the entry never comes.
const HEARD_WITHIN: Duration = Duration::from_millis(250);

/// How often, and how many times, to check whether a publish has been recorded. Only a busy machine delays that.
const SENDER_LOOK_EVERY: Duration = Duration::from_millis(1);
const SENDER_LOOKS_MAX: usize = 2_000;

/// An operation, and a row that it wrote.
type Write = (Text, RowRef);

/// Shared by a run's actors.
#[derive(Debug, Clone, Default)]
pub struct Told(Arc<Mutex<Inside>>);

#[derive(Debug, Default)]
struct Inside {
    /// By write: its entry.
    writes: HashMap<Write, u64>,
    /// By operation: the actor whose open transaction has written for it.
    open: HashMap<Text, usize>,
    /// By lock: who has it until the end of its transaction.
    holders: BTreeMap<Lock, usize>,
    /// Operations that are no longer awaited.
    unheard: HashSet<Text>,
    waiting: Vec<Waiting>,
}

/// An actor who lets others be heard first.
#[derive(Debug)]
struct Waiting {
    actor: usize,
    shown: Shown,
    go_on: oneshot::Sender<()>,
}

/// What an answer shows of others.
#[derive(Debug, Default)]
struct Shown {
    /// A lock that no other actor can still hold.
    lock: Option<Lock>,
    /// Writes that are committed.
    writes: Vec<Write>,
}

impl Inside {
    fn tells(&self, actor: usize, shown: &Shown) -> bool {
        let holder = shown.lock.as_ref().and_then(|lock| self.holders.get(lock));
        let is_told = |write: &Write| self.tells_of(actor, write);
        holder.is_none_or(|holder| *holder == actor) && shown.writes.iter().all(is_told)
    }

    fn tells_of(&self, actor: usize, write: &Write) -> bool {
        let is_over = self.open.get(&write.0).is_none_or(|writer| *writer == actor);
        self.unheard.contains(&write.0) || self.writes.contains_key(write) && is_over
    }

    /// Wakes only the actors that were waiting for this fact.
    fn has_news(&mut self) {
        for place in (0..self.waiting.len()).rev() {
            let Waiting { actor, shown, .. } = &self.waiting[place];
            if self.tells(*actor, shown) {
                // The waiter may have been cancelled meanwhile.
                let _ = self.waiting.swap_remove(place).go_on.send(());
            }
        }
    }

    /// An entry that did not come in time is not awaited again.
    fn give_up(&mut self, actor: usize) {
        let Some(place) = self.waiting.iter().position(|waiting| waiting.actor == actor) else { return };
        let shown = self.waiting.swap_remove(place).shown;
        if let Some(lock) = shown.lock {
            self.holders.remove(&lock);
        }
        for write in shown.writes {
            if !self.tells_of(actor, &write) {
                self.unheard.insert(write.0);
            }
        }
    }
}

impl Told {
    fn lock(&self) -> MutexGuard<'_, Inside> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The entry of a write.
    pub(super) fn write_of(&self, operation: &Text, row: &RowRef) -> Option<u64> {
        self.lock().writes.get(&(operation.clone(), row.clone())).copied()
    }

    /// Notes the entry that records a write. `open_by` is its actor, if it is not committed.
    pub(super) fn wrote(&self, operation: &Text, row: &RowRef, seq: u64, open_by: Option<usize>) {
        let mut inside = self.lock();
        inside.writes.insert((operation.clone(), row.clone()), seq);
        if let Some(actor) = open_by {
            inside.open.insert(operation.clone(), actor);
        }
        inside.has_news();
    }

    fn takes(&self, actor: usize, lock: Lock) {
        self.lock().holders.insert(lock, actor);
    }

    fn ends(&self, actor: usize) {
        let mut inside = self.lock();
        inside.holders.retain(|_, holder| *holder != actor);
        inside.open.retain(|_, holder| *holder != actor);
        inside.has_news();
    }

    /// Waits until the journal contains what an answer shows.
    async fn until(&self, actor: usize, shown: Shown) {
        let heard = {
            let mut inside = self.lock();
            if inside.tells(actor, &shown) {
                return;
            }
            let (go_on, heard) = oneshot::channel();
            inside.waiting.push(Waiting { actor, shown, go_on });
            heard
        };
        if timeout(HEARD_WITHIN, heard).await.is_err() {
            self.lock().give_up(actor);
        }
    }
}

impl Tools {
    /// Lets those be heard first whose doing this answer shows.
    pub(super) async fn hear_others(&mut self, statement: &Statement, lock: Option<Lock>, answer: &Answer) {
        // The scheduler records one answer at a time.
        if !self.turn.is_directed() {
            let mut shown = self.shown(statement, lock, answer);
            if self.rows.sees_uncommitted {
                shown.writes.clear();
            }
            self.rows.told.until(self.number, shown).await;
        }
    }

    fn shown(&self, statement: &Statement, lock: Option<Lock>, answer: &Answer) -> Shown {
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
        Shown { lock, writes }
    }

    /// Submits the answered step's entry, and remembers what it shows about locks.
    pub(super) async fn hand_in(
        &mut self,
        draft: Draft,
        held: Held,
        taken: Option<Lock>,
    ) -> Result<u64, Error> {
        let is_directed = self.turn.is_directed();
        // With the refusal of a statement PostgreSQL has undone the transaction, and let go of its locks.
        let is_undone = matches!(draft.event, Event::EngineRefused { .. }) && !self.is_on_sqlite();
        let is_over = held == Held::Nothing || is_undone;
        let seq = self.turn.answered(draft, held).await?;
        if is_over && !is_directed {
            self.rows.told.ends(self.number);
        } else if let Some(lock) = taken.filter(|_| !is_directed && self.database.session.in_transaction()) {
            self.rows.told.takes(self.number, lock);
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

/// The entry by which a message or a request was sent, once `look` finds it. In a live run what was sent may arrive before that
/// is written: it is waited for, or an arrival would stand before its departure.
pub(super) async fn sender_heard(look: impl Fn() -> Option<u64>) -> Option<u64> {
    for _ in 0..SENDER_LOOKS_MAX {
        if let Some(seq) = look() {
            return Some(seq);
        }
        sleep(SENDER_LOOK_EVERY).await;
    }
    None
}

/// What a statement did to the locks that its actor holds, by whether a transaction was open before it and is open now.
pub(super) fn held(
    statement: &Statement,
    need: Option<&Need>,
    answer: Option<&Answer>,
    was_open: bool,
    is_open: bool,
) -> Held {
    match answer {
        _ if was_open && !is_open => Held::Nothing,
        Some(answer) if is_open => {
            let finds = matches!(statement, Statement::Find { locking, .. } if *locking != Locking::None);
            let passed_over = matches!(statement, Statement::Read { .. }) && answer.row.is_none();
            let declared = need.is_some() && !passed_over;
            Held::Taken { declared, found: answer.found.clone().filter(|_| finds) }
        }
        _ => Held::Same,
    }
}

/// The lock that its actor has for sure, now that a statement was answered.
pub(super) fn taken(statement: &Statement, need: Option<&Need>, answer: &Answer) -> Option<Lock> {
    match statement {
        // Which unit it is was not known before.
        Statement::Find { locking: Locking::None, .. } | Statement::Slot(_) => None,
        Statement::Find { .. } => answer.found.clone().map(|row| Lock::Row { row }),
        _ => need.map(|need| &need.lock).filter(|lock| is_taken(lock, statement, answer)).cloned(),
    }
}

/// A row that was skipped, or did not match the statement's condition, may be locked by another actor.
fn is_taken(lock: &Lock, statement: &Statement, answer: &Answer) -> bool {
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

    /// The second actor's answer shows the first one's write, and that no other actor holds the row's lock.
    fn shown() -> Shown {
        Shown { lock: Some(Lock::Row { row: row() }), writes: vec![("first.1".into(), row())] }
    }

    #[tokio::test]
    async fn whoever_replaced_a_write_is_written_down_after_it_and_after_its_commit() {
        let told = Told::default();
        let mut second = std::pin::pin!(told.until(SECOND, shown()));
        assert!(poll!(second.as_mut()).is_pending(), "nobody has heard of the write");
        told.takes(FIRST, Lock::Row { row: row() });
        told.wrote(&"first.1".into(), &row(), 7, Some(FIRST));
        assert!(poll!(second.as_mut()).is_pending(), "nobody has heard of the commit");
        told.ends(FIRST);
        assert!(poll!(second.as_mut()).is_ready());
        assert_eq!(told.write_of(&"first.1".into(), &row()), Some(7));
    }

    #[tokio::test]
    async fn whoever_is_never_heard_is_waited_for_once() {
        let told = Told::default();
        told.until(SECOND, shown()).await;
        let again = std::pin::pin!(told.until(SECOND, shown()));
        assert!(poll!(again).is_ready());
    }
}
