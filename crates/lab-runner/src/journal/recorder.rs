//! Gives each entry of a run its sequence number and queues it for the journal.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::checks::Judge;
use model::journal::event::{ENTRIES_MAX, Entry, Event, Sql, Text};
use parking_lot::Mutex;
use tokio::sync::mpsc;

use crate::Error;
use crate::journal::clock::Clock;

/// The most entries that may wait for the journal before their writers block.
pub const QUEUE_MAX: usize = 4_096;

/// An entry that has no sequence number yet.
#[derive(Debug, Clone)]
pub struct Draft {
    /// The run time. The recorder of a live run overwrites it with the elapsed time.
    pub at_us: u64,
    /// The actor, or `None` for an entry of the run itself.
    pub actor: Option<Text>,
    /// The step, such as `write#2`.
    pub step: Option<Text>,
    /// The line of the strategy's file that called the step.
    pub line: Option<u32>,
    /// The run time at which the step got its turn.
    pub began_us: Option<u64>,
    /// The id of the operation.
    pub operation: Option<Text>,
    /// The attempt number, if this is a retry.
    pub attempt: Option<u64>,
    /// The sequence numbers of the entries that caused this one.
    pub causes: Vec<u64>,
    /// The event.
    pub event: Event,
    /// The SQL that ran.
    pub sql: Vec<Sql>,
    /// Details that may differ between two runs of one spec.
    pub raw: BTreeMap<String, String>,
}

impl Draft {
    /// Creates a draft that belongs to no actor.
    pub fn of_run(at_us: u64, event: Event) -> Self {
        Self {
            at_us,
            actor: None,
            step: None,
            line: None,
            began_us: None,
            operation: None,
            attempt: None,
            causes: Vec::new(),
            event,
            sql: Vec::new(),
            raw: BTreeMap::new(),
        }
    }
}

/// The receiving end of a recorder's queue. Entries are judged here, in batches, and not by an actor that holds a lock
/// meanwhile.
#[derive(Debug)]
pub struct Entries {
    queue: mpsc::Receiver<Entry>,
    judge: Judge,
}

impl Entries {
    /// Waits for entries, and appends at most `limit` to `taken`. Returns their number, which is 0 when no more will
    /// come. It is safe to cancel.
    pub async fn take(&mut self, taken: &mut Vec<Entry>, limit: usize) -> usize {
        let before = taken.len();
        let count = self.queue.recv_many(taken, limit).await;
        for entry in &mut taken[before..] {
            match &mut entry.event {
                Event::Verdict(verdict) => **verdict = std::mem::take(&mut self.judge).verdict(),
                _ => self.judge.see(entry),
            }
        }
        count
    }
}

/// Creates a run's queue: the sender for [`Recorder::new`], and the receiver.
pub fn queue() -> (mpsc::Sender<Entry>, Entries) {
    let (sender, queue) = mpsc::channel(QUEUE_MAX);
    (sender, Entries { queue, judge: Judge::default() })
}

/// Writes one run's entries, in order, into a bounded queue.
#[derive(Debug, Clone)]
pub struct Recorder {
    entries: mpsc::Sender<Entry>,
    state: Arc<Mutex<State>>,
    clock: Clock,
    live: bool,
    entries_max: u64,
}

#[derive(Debug, Default)]
struct State {
    seq: u64,
    /// The latest run time that was recorded.
    at_us: u64,
    /// Whether the run's interruption has been recorded, after which only the verdict follows.
    is_cut_off: bool,
}

impl Recorder {
    /// Creates a recorder that sends into a [`queue`]. In a live run, run time is elapsed time.
    pub fn new(entries: mpsc::Sender<Entry>, live: bool) -> Self {
        Self { entries, state: Arc::default(), clock: Clock::default(), live, entries_max: ENTRIES_MAX }
    }

    /// Creates a live recorder for a shop that runs without end. Its reader must drop old entries.
    pub fn open_ended(entries: mpsc::Sender<Entry>) -> Self {
        Self { entries_max: u64::MAX, ..Self::new(entries, true) }
    }

    /// Returns the clock that timestamps a live run's entries.
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// Elapsed run time of a live run in microseconds.
    pub fn elapsed_us(&self) -> u64 {
        self.clock.elapsed_us()
    }

    /// Numbers the draft and queues it, waiting while the queue is full. Returns its sequence number.
    ///
    /// # Errors
    /// When the run has written [`ENTRIES_MAX`] entries, or the receiver is gone.
    pub async fn write(&self, draft: Draft) -> Result<u64, Error> {
        let permit =
            self.entries.reserve().await.map_err(|_| Error::new("the journal takes no more entries"))?;
        self.send(permit, draft)
    }

    /// Like [`Recorder::write`], but returns false and writes nothing if the queue is full.
    pub fn write_now(&self, draft: Draft) -> bool {
        self.entries.try_reserve().is_ok_and(|permit| self.send(permit, draft).is_ok())
    }

    fn send(&self, permit: mpsc::Permit<'_, Entry>, draft: Draft) -> Result<u64, Error> {
        // The lock is held until the entry is in the queue, so that queue order is seq order.
        let mut state = self.state.lock();
        let ends_run = matches!(draft.event, Event::Verdict(_) | Event::Interrupted { .. });
        if state.is_cut_off && !ends_run {
            // An actor that was stopped in the middle of a step may get here a moment later.
            return Err(Error::new("the run was cut off"));
        }
        state.is_cut_off |= matches!(draft.event, Event::Interrupted { .. });
        if state.seq >= self.entries_max && !ends_run {
            return Err(Error::new(format!(
                "the run wrote {ENTRIES_MAX} entries, the most that one run may write"
            )));
        }
        state.seq += 1;
        let mut entry = self.to_entry(draft, state.seq);
        state.at_us = state.at_us.max(entry.at_us);
        if ends_run {
            // The code that interrupts a run does not know its run time.
            entry.at_us = state.at_us;
        }
        permit.send(entry);
        Ok(state.seq)
    }

    /// Returns the latest entry's sequence number, or 0 before the first.
    pub fn last_seq(&self) -> u64 {
        self.state.lock().seq
    }

    /// Writes the last entry: an empty verdict, which [`Entries`] fills in.
    ///
    /// # Errors
    /// When the receiver is gone.
    pub async fn close(&self, at_us: u64) -> Result<(), Error> {
        self.write(Draft::of_run(at_us, Event::Verdict(Box::default()))).await.map(drop)
    }

    fn to_entry(&self, draft: Draft, seq: u64) -> Entry {
        Entry {
            seq,
            at_us: if self.live { self.clock.elapsed_us() } else { draft.at_us },
            wall_us: self.clock.wall_us(),
            actor: draft.actor,
            step: draft.step,
            line: draft.line,
            began_us: draft.began_us,
            operation: draft.operation,
            attempt: draft.attempt,
            causes: draft.causes,
            event: draft.event,
            sql: draft.sql,
            raw: draft.raw,
        }
    }
}
