//! Gives each entry of a run its sequence number and queues it for the journal.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use lab::checks::Judge;
use lab::event::{ENTRIES_MAX, Entry, Event, Sql, Text};
use tokio::sync::mpsc;

use crate::Error;
use crate::journal::clock::Clock;

/// How many entries may wait for the journal before whoever writes must wait.
pub const QUEUE_MAX: usize = 4_096;

/// An entry before it has its place.
#[derive(Debug, Clone)]
pub struct Draft {
    /// Run time; the recorder of a live run overwrites it with elapsed time.
    pub at_us: u64,
    /// Who.
    pub actor: Option<Text>,
    /// Which step.
    pub step: Option<Text>,
    /// From which line of the strategy's file.
    pub line: Option<u32>,
    /// When the step got its turn.
    pub began_us: Option<u64>,
    /// For which operation.
    pub operation: Option<Text>,
    /// Which attempt.
    pub attempt: Option<u64>,
    /// Entries that it follows from.
    pub causes: Vec<u64>,
    /// What happened.
    pub event: Event,
    /// What ran.
    pub sql: Vec<Sql>,
    /// What two runs need not share.
    pub raw: BTreeMap<String, String>,
}

impl Draft {
    /// A draft of the run itself.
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

/// The far end of a recorder's queue. Entries are judged here, many at a time, and not by an actor that holds a lock meanwhile.
#[derive(Debug)]
pub struct Entries {
    queue: mpsc::Receiver<Entry>,
    judge: Judge,
}

impl Entries {
    /// Waits for entries and adds at most `limit` to `taken`. Answers how many; 0 when no more will come. To give the wait up
    /// loses nothing.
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

/// Both ends of a run's queue: one for [`Recorder::new`], one for whoever takes the entries.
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
    /// The latest run time that was written.
    at_us: u64,
    /// Whether it has been written that the run was cut off: only the verdict follows.
    is_cut_off: bool,
}

impl Recorder {
    /// A recorder that sends into a [`queue`]. In a live run, run time is elapsed time.
    pub fn new(entries: mpsc::Sender<Entry>, live: bool) -> Self {
        Self { entries, state: Arc::default(), clock: Clock::default(), live, entries_max: ENTRIES_MAX }
    }

    /// A live recorder for a system that runs without end. Its reader must drop old entries.
    pub(crate) fn open_ended(entries: mpsc::Sender<Entry>) -> Self {
        Self { entries_max: u64::MAX, ..Self::new(entries, true) }
    }

    /// The clock that a live run's entries are told by.
    pub fn clock(&self) -> &Clock {
        &self.clock
    }

    /// Elapsed run time of a live run in microseconds.
    pub fn elapsed_us(&self) -> u64 {
        self.clock.elapsed_us()
    }

    /// Gives the draft its place and sends it on; waits while the queue is full. Returns its seq.
    ///
    /// # Errors
    /// When the run has written [`ENTRIES_MAX`] entries, or nobody takes entries any more.
    pub async fn write(&self, draft: Draft) -> Result<u64, Error> {
        let permit =
            self.entries.reserve().await.map_err(|_| Error::new("the journal takes no more entries"))?;
        self.send(permit, draft)
    }

    /// The same without waiting; false if the queue is full, and then nothing is written.
    pub fn write_now(&self, draft: Draft) -> bool {
        self.entries.try_reserve().is_ok_and(|permit| self.send(permit, draft).is_ok())
    }

    fn send(&self, permit: mpsc::Permit<'_, Entry>, draft: Draft) -> Result<u64, Error> {
        // The lock is held until the entry is in the queue, so that queue order is seq order.
        let mut state = self.state.lock().unwrap_or_else(PoisonError::into_inner);
        let last_words = matches!(draft.event, Event::Verdict(_) | Event::Interrupted { .. });
        if state.is_cut_off && !last_words {
            // An actor that was stopped in the middle of a step may get here a moment later.
            return Err(Error::new("the run was cut off"));
        }
        state.is_cut_off |= matches!(draft.event, Event::Interrupted { .. });
        if state.seq >= self.entries_max && !last_words {
            return Err(Error::new(format!(
                "the run wrote {ENTRIES_MAX} entries, the most that one run may write"
            )));
        }
        state.seq += 1;
        let mut entry = self.place(draft, state.seq);
        state.at_us = state.at_us.max(entry.at_us);
        if last_words {
            // Whoever cuts a run off does not know its time.
            entry.at_us = state.at_us;
        }
        permit.send(entry);
        Ok(state.seq)
    }

    /// The seq of the entry written last; 0 before the first.
    pub fn last_seq(&self) -> u64 {
        self.state.lock().unwrap_or_else(PoisonError::into_inner).seq
    }

    /// Writes the last entry: the place of the verdict, which [`Entries`] fills in.
    ///
    /// # Errors
    /// When nobody takes entries any more.
    pub async fn close(&self, at_us: u64) -> Result<(), Error> {
        self.write(Draft::of_run(at_us, Event::Verdict(Box::default()))).await.map(drop)
    }

    fn place(&self, draft: Draft, seq: u64) -> Entry {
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
