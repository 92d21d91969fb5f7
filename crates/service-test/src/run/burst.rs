//! A burst (stress run) executes all sessions at once, with truly concurrent statements.
//!
//! Bursts catch races that the scheduler cannot produce: inside one statement, or between requests that share
//! a connection. Statements are released in waves to maximize their overlap in the database.

use std::collections::BTreeMap;

use tokio::time::Instant;

use super::record::Abort;
use super::{Halt, Run, RunState};
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::step::ids::{ActorId, ChannelId, ProcessId};
use crate::step::{Step, StepBody};
use crate::transport::{OperationKind, Stage};
use crate::world::Testbed;
use crate::world::router::{Line, Mode, Owner};

impl Run<'_> {
    /// Runs all sessions concurrently as a stress test. [`Self::finish`] then runs workers and `[[after]]`.
    pub(crate) async fn burst(&mut self) -> Result<(), Halt> {
        self.state.record.note_unscheduled();
        self.state.record.note_overlap();
        self.state.testbed.gate().set_mode(Mode::Watching);
        let sessions = self.state.testbed.cast.sessions();
        let (mut last_progress, mut lanes) = (Instant::now(), ConnectionActors::default());
        // Redis keys never expire in a burst, so deadlocked lock-retry loops need their own timeout.
        let mut last_other_step = Instant::now();
        while !self.state.record.is_aborted() && !self.state.notice_exit() {
            let first_new = self.state.record.steps().next_key();
            for actor in sessions.clone() {
                if self.state.has_response(actor) {
                    self.respond(actor).await?;
                }
                if self.clients.send_choice(&self.state, actor).is_some() {
                    self.leases.begin_request(actor);
                    self.clients.send(&mut self.state, actor)?;
                }
            }
            // Check before waiting for idleness, so that any timer due by now has sent its work afterwards.
            let are_timers_due = last_progress.elapsed() >= self.state.timing.longest_delay();
            // Wait for all processes, because a notification may have woken a worker.
            self.state.testbed.await_all_idle().await?;
            let has_open_work = self.run_wave(&mut lanes).await?;
            let is_waiting = sessions.clone().any(|actor| self.state.is_in_flight(actor));
            if !self.state.record.steps()[first_new..].iter().all(is_command_without_effect) {
                last_other_step = Instant::now();
            }
            let has_new_steps = self.state.record.steps().next_key() > first_new;
            if has_new_steps && last_other_step.elapsed() > waits::KEY_LOOP {
                give_up(&mut self.state);
            } else if has_new_steps {
                last_progress = Instant::now();
            } else if !has_open_work && !is_waiting && are_timers_due {
                break;
            } else if last_progress.elapsed() > self.state.stall_limit() + self.state.timing.longest_delay() {
                give_up(&mut self.state);
            } else if !self.state.testbed.pump(Instant::now() + waits::DISMISS_PAUSE).await? {
                for process in self.state.testbed.cast.service_processes() {
                    self.state.testbed.gate().dismiss_polls(process);
                }
            }
        }
        self.state.testbed.gate().set_mode(Mode::Scheduled);
        for actor in self.state.actors() {
            self.state.set_place(actor, None);
        }
        self.workers.outdate_trials();
        Ok(())
    }

    /// Releases all held operations at once and forwards quick results. Returns whether any work remains.
    async fn run_wave(&mut self, lanes: &mut ConnectionActors) -> Result<bool, Halt> {
        let state = &mut self.state;
        let is_unowned = |line: &Line| line.owner == Some(Owner::Unexpected);
        let is_held = |line: &Line| is_unowned(line) && line.is_waiting() && line.stage() == Stage::Held;
        let wave = state.router().ids_where(is_held);
        for &id in &wave {
            let is_call = state.router().operation(id).is_some_and(|held| held.kind == OperationKind::Call);
            match is_call.then(|| lanes.lane_of(state, id)).flatten() {
                Some(caller) => state.start(caller, id),
                None => state.testbed.gate().start(id),
            }
        }
        let has_ended =
            |testbed: &Testbed| wave.iter().all(|id| testbed.router().stage(*id) != Stage::Running);
        state.testbed.wait_until(waits::WAVE, has_ended).await?;
        for id in state.router().ids_where(|line| line.stage() == Stage::Done) {
            let (lane, operation) = (lanes.lane_of(state, id), state.router().operation(id));
            if let Some(actor) = lane {
                state.move_with(actor, id);
            }
            let finished = state.testbed.gate().finish(id);
            let (Some(finished), Some(actor), Some(operation)) = (finished, lane, operation) else {
                continue;
            };
            if finished.has_effect {
                state.note_effect(actor);
            }
            if operation.kind != OperationKind::Preparation {
                let step = state.add_step(actor, finished.step);
                self.leases.record(&state.record.steps()[step], operation.shape);
                self.cdc.publish(state, actor).await?;
            }
        }
        let is_open = |line: &Line| {
            matches!(line.stage(), Stage::Held | Stage::Running | Stage::Done) || line.call().is_some()
        };
        Ok(state.router().lines().any(|(_, line)| is_unowned(line) && is_open(line)))
    }
}

fn is_command_without_effect(step: &Step) -> bool {
    step.command().is_some_and(|command| command.changes.is_empty())
}

fn give_up(state: &mut RunState) {
    let reason = Reason::Stall { actor: "a burst".into(), stall: Stall::EndlessBurst };
    let doubt = reason.at(state.testbed.cast.line_of_system());
    state.record.note_abort(Abort::Stall { doubt, process: ProcessId::FIRST });
}

/// Maps each database connection that sessions may share to a synthetic actor for the transcript.
#[derive(Default)]
struct ConnectionActors(BTreeMap<ChannelId, ActorId>);

impl ConnectionActors {
    /// Picks the actor under which a stress run's step is shown: the process's only session, or else one
    /// actor per database connection, or else the process's background worker.
    fn lane_of(&mut self, state: &mut RunState, id: ChannelId) -> Option<ActorId> {
        let process = state.router().line(id)?.process;
        let sessions: Vec<_> =
            state.testbed.cast.sessions().filter(|actor| state.process_of(*actor) == process).collect();
        let connection = match (&sessions[..], state.router().step(id)?) {
            ([only], _) => return Some(*only),
            ([_, ..], StepBody::Statement(statement)) => statement.connection,
            _ => return Some(state.testbed.cast.worker_in(process)),
        };
        let name = format!("connection-{}", self.0.len() + 1);
        Some(*self.0.entry(connection).or_insert_with(|| state.add_worker(name, process)))
    }
}
