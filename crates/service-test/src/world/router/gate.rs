//! A run's restricted write access to the router: it sets whose turn it is, and releases held operations.
//!
//! Channels, phases and the rules of ownership cannot be changed from here.

use std::collections::BTreeSet;

use super::{Line, Mode, Owner, Router, StartStatement, Surprise};
use crate::step::ids::{ActorId, ChannelId, ProcessId};
use crate::step::{CallError, Outage, StepBody};
use crate::transport::{Finished, Stage};

pub(crate) struct Gate<'r>(pub(in crate::world) &'r mut Router);

impl Gate<'_> {
    pub(crate) fn set_mode(self, mode: Mode) {
        self.0.set_mode(mode);
    }

    /// Starts and numbers a scheduler turn, in which `actor` owns what `process` and `visited` send.
    pub(crate) fn begin_turn(self, actor: ActorId, process: ProcessId, visited: BTreeSet<ProcessId>) -> u64 {
        self.0.awaited = Some((actor, process));
        self.0.visited = visited;
        self.0.turn += 1;
        self.0.turn
    }

    /// Ends the current actor's turn, so that new operations count as unexpected.
    pub(crate) fn end_turn(self) {
        self.0.awaited = None;
        self.0.followed = None;
    }

    /// Records whether a session has its response. A transaction left open may then be reused from a pool.
    pub(crate) fn set_answered(self, actor: ActorId, is_answered: bool) {
        self.0.has_ended[actor] = is_answered;
    }

    /// Assigns a held polling query to `worker`, so that it can be scheduled like any other operation.
    pub(crate) fn unpark(self, id: ChannelId, worker: ActorId) {
        self.0.assign(id, Owner::Actor(worker));
    }

    /// Lets a held operation take effect.
    pub(crate) fn start(self, id: ChannelId) {
        self.0.channel(id).inspect(|channel| channel.borrow_mut().start());
        self.0.route(id);
    }

    /// Delivers a completed operation's result to the waiting process, and returns that result.
    pub(crate) fn finish(self, id: ChannelId) -> Option<Finished> {
        let line = self.0.lines.get(&id)?;
        let (process, receiver, owner) = (line.process, line.receiver(), line.owner);
        let is_call = line.call().is_some();
        let finished = line.channel.borrow_mut().finish();
        if let Some((actor, place)) = &mut self.0.awaited
            && is_call
            && owner == Some(Owner::Actor(*actor))
        {
            *place = receiver;
        }
        for finished in finished.iter() {
            self.0.note_commit(process, &finished.step);
        }
        self.0.route(id);
        finished
    }

    /// Injects a lost response: the HTTP call has taken effect, but its connection closes without a reply.
    pub(crate) fn lose_answer(self, id: ChannelId) {
        self.0.channel(id).inspect(|channel| channel.borrow_mut().lose_answer());
        self.0.route(id);
    }

    /// Fails a held call or publish without applying it. Unless `is_brief`, a broker may also disconnect.
    pub(crate) fn fail(self, id: ChannelId, error: CallError, is_brief: bool) -> Option<Outage> {
        let channel = self.0.channel(id)?;
        let outage =
            if is_brief { channel.borrow_mut().fail(error) } else { channel.borrow_mut().go_down(error) };
        self.0.route(id);
        outage
    }

    /// Updates the `now()` of a long-held poll. If that fails, answers "no work", so the process polls again.
    pub(crate) fn refresh_poll(self, id: ChannelId) {
        if self.0.channel(id).is_some_and(|channel| !channel.borrow_mut().refresh()) {
            self.0.dismiss(id);
        }
    }

    /// Answers a process's held polling queries with "no work", which frees their connections.
    pub(crate) fn dismiss_polls(self, process: ProcessId) {
        let is_its_poll =
            |line: &Line| line.process == process && line.is_parked() && line.stage() == Stage::Held;
        for id in self.0.ids_where(is_its_poll) {
            self.0.dismiss(id);
        }
    }

    /// Stops holding known polls and forwards them to the database, until the next `set_mode`.
    pub(crate) fn free_polls(self) {
        self.0.frees_polls = true;
        for id in self.0.ids_where(Line::is_parked) {
            self.0.assign(id, Owner::Unscheduled);
        }
    }

    pub(crate) fn take_surprise(self) -> Option<Surprise> {
        self.0.surprise.take()
    }

    /// Takes the recorded writes and HTTP calls that bypassed the scheduler, each with its process.
    pub(crate) fn take_unscheduled(self) -> Vec<(ProcessId, StepBody)> {
        std::mem::take(&mut self.0.unscheduled)
    }

    /// Takes the recorded statements that processes ran during their startup.
    pub(crate) fn take_start_statements(self) -> Vec<StartStatement> {
        std::mem::take(&mut self.0.start_statements)
    }
}
