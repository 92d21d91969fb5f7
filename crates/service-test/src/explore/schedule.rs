//! A run's sequence of moves, which can be edited and replayed, even after the service's code changes.

use std::collections::VecDeque;

use typed_index_collections::TiVec;

use crate::file::FaultKind;
use crate::run::RequestId;
use crate::run::record::Record;
use crate::run::{Action, Choice, Halt, Reading, Run, Runner, Variation};
use crate::step::hash;
use crate::step::ids::{ActorId, MoveId};

/// The maximum number of steps that a replay inserts because its schedule does not list them.
const NEW_STEPS_MAX: usize = 10_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Entry {
    pub actor: ActorId,
    pub shape: u64,
    /// The step's index among its actor's available steps, to distinguish identical concurrent ones.
    pub rank: usize,
}

impl Entry {
    pub(super) fn of(choice: &Choice) -> Self {
        Self { actor: choice.actor(), shape: choice.offered.shape, rank: choice.rank }
    }
}

#[derive(Debug, Clone, Default)]
pub(super) struct Schedule {
    pub variation: Variation,
    pub entries: TiVec<MoveId, Entry>,
}

impl Schedule {
    pub(super) fn of(record: &Record) -> Self {
        Self {
            variation: record.variation().clone(),
            entries: record.moves().iter().map(Entry::of).collect(),
        }
    }

    pub(crate) fn without_faults(record: &Record) -> Self {
        let mut schedule = Self::of(record);
        let mut moves = record.moves().iter();
        schedule.entries.retain(|_| moves.next().is_some_and(|choice| !choice.is_fault()));
        schedule
    }

    /// The schedule of a run, with a crash in place of its fault.
    pub(crate) fn with_crash_as_fault(record: &Record) -> Self {
        let mut schedule = Self::of(record);
        schedule.variation.offers_other_faults = true;
        if let Some(fault) = record.moves().position(Choice::is_fault) {
            schedule.entries[fault].shape = hash(FaultKind::Crash.name());
        }
        schedule
    }

    /// Keeps the moves before `position`, and then injects a fault into `actor`.
    pub(crate) fn ending_in_fault(mut self, position: MoveId, actor: ActorId, fault: FaultKind) -> Self {
        self.variation.offers_other_faults = true;
        self.entries.truncate(position.get());
        self.entries.push(Entry { actor, shape: hash(fault.name()), rank: 0 });
        self
    }

    /// Removes a session from the schedule. `requests` is the number of requests in that session.
    pub(crate) fn without_session(mut self, session: ActorId, requests: usize) -> Self {
        self.variation.skipped.extend((0..requests).map(|position| RequestId { actor: session, position }));
        self.entries.retain(|entry| entry.actor != session);
        self
    }

    /// Postpones the move `held`, and its actor's later moves, until after the move `until`.
    pub(crate) fn with_delay(mut self, held: MoveId, until: MoveId) -> Self {
        if let Some(between) = self.entries.get_mut(held..=until)
            && let Some(first) = between.first()
        {
            let actor = first.actor;
            between.sort_by_key(|entry| entry.actor == actor);
        }
        self
    }

    pub(crate) fn follower(&self) -> Follower {
        Follower { entries: self.entries.iter().copied().collect(), followed: 0, new_steps: 0 }
    }

    /// Replays the schedule and completes the run. Returns the record and how many entries were followed.
    pub(super) async fn play(
        &self,
        runner: &mut Runner<'_>,
        reading: Reading,
    ) -> Result<(Record, usize), Halt> {
        self.play_in(runner.begin(&self.variation).await?, reading).await
    }

    /// Plays the schedule with a real rebalance at each takeover of a partition.
    pub(crate) async fn play_with_rebalances(
        &self,
        runner: &mut Runner<'_>,
        reading: Reading,
    ) -> Result<(Record, usize), Halt> {
        let mut run = runner.begin(&self.variation).await?;
        run.rebalance_at_takeovers();
        self.play_in(run, reading).await
    }

    async fn play_in(&self, mut run: Run<'_>, reading: Reading) -> Result<(Record, usize), Halt> {
        let mut follower = self.follower();
        run.follow(|choices, _| follower.choose(choices)).await?;
        run.complete().await?;
        if reading == Reading::Tables {
            run.check_trials().await?;
        }
        Ok((run.finish(reading).await?, follower.followed))
    }
}

pub(super) struct Follower {
    entries: VecDeque<Entry>,
    followed: usize,
    new_steps: usize,
}

impl Follower {
    /// Picks the next scheduled move. Inserts steps that the schedule lacks, and skips impossible entries.
    pub(super) fn choose(&mut self, choices: &[Choice]) -> Option<usize> {
        while let Some(entry) = self.entries.front().copied() {
            let is_match =
                |choice: &Choice| choice.actor() == entry.actor && choice.offered.shape == entry.shape;
            let exact = choices.iter().position(|choice| is_match(choice) && choice.rank == entry.rank);
            if let Some(index) = exact.or_else(|| choices.iter().position(is_match)) {
                self.entries.pop_front();
                self.followed += 1;
                return Some(index);
            }
            let is_new = |choice: &Choice| {
                let is_due = choice.offered.is_forced || choice.actor() == entry.actor && choice.rank == 0;
                let is_later =
                    |later: &Entry| later.actor == choice.actor() && later.shape == choice.offered.shape;
                is_due
                    && !choice.is_fault()
                    && choice.action != Action::Send
                    && !self.entries.iter().any(is_later)
            };
            if let Some(index) = choices.iter().position(is_new).filter(|_| self.new_steps < NEW_STEPS_MAX) {
                self.new_steps += 1;
                return Some(index);
            }
            self.entries.pop_front();
        }
        None
    }
}
