//! A burst: all sessions at once, with their statements really running side by side.
//!
//! It is the net under the scheduler, which never switches inside a statement and never lets requests share a connection.
//! The statements go in waves, so that they overlap in the server as much as possible.

use tokio::time::Instant;

use super::record::Abort;
use super::{Halt, Run};
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::step::{Actor, ActorId, ActorKind, StepBody};
use crate::transport::{ChannelId, OperationKind, Stage};
use crate::world::Rig;
use crate::world::router::{Line, Mode, Owner};

impl Run<'_> {
    /// Runs the sessions to their end. Call [`Self::finish`] for the workers and `[[after]]`.
    pub async fn burst(&mut self) -> Result<(), Halt> {
        self.record.is_burst = true;
        self.record.is_concurrent = true;
        self.rig.gate().set_mode(Mode::Watching);
        let sessions = 0..self.rig.cast.sessions;
        let mut last_progress = Instant::now();
        while self.record.abort.is_none() && !self.notice_exit() {
            let steps = self.record.steps.len();
            for actor in sessions.clone() {
                if self.has_response(actor) {
                    self.respond(actor).await?;
                }
                if self.send_choice(actor).is_some() {
                    self.send_request(actor)?;
                }
            }
            // A timer that is due by now has woken its process, which is then not idle before it has sent its work.
            let are_timers_due = last_progress.elapsed() >= self.timing.longest_delay();
            // A worker that listens takes part too.
            for process in self.rig.cast.processes() {
                self.rig.await_idle(process).await?;
            }
            let has_open_work = self.run_wave().await?;
            let is_waiting = sessions.clone().any(|actor| self.is_in_flight(actor));
            if self.record.steps.len() > steps {
                last_progress = Instant::now();
            } else if !has_open_work && !is_waiting && are_timers_due {
                break;
            } else if last_progress.elapsed() > self.stall_limit() + self.timing.longest_delay() {
                let doubt = Reason::Stall { actor: "a burst".into(), stall: Stall::EndlessBurst }
                    .at(self.rig.cast.line_of(0));
                self.record.abort = Some(Abort::Stall { doubt, process: 0 });
            } else if !self.rig.pump(Instant::now() + waits::DISMISS_PAUSE).await? {
                (0..self.rig.cast.service_processes)
                    .for_each(|process| self.rig.gate().dismiss_polls(process));
            }
        }
        self.rig.gate().set_mode(Mode::Scheduled);
        self.actors.iter_mut().for_each(|state| state.place = None);
        self.outdate_trials();
        Ok(())
    }

    /// Starts everything that is held, and passes on the results that come soon. Tells whether work is left.
    async fn run_wave(&mut self) -> Result<bool, Halt> {
        let is_work = |id: &ChannelId| self.rig.router().stage(*id) == Stage::Held;
        let wave =
            Vec::from_iter(self.rig.router().held(Owner::Unexpected).map(|(id, _)| id).filter(is_work));
        for id in &wave {
            let is_call = self
                .rig
                .router()
                .operation(*id)
                .is_some_and(|operation| operation.kind == OperationKind::Call);
            self.rig.gate().start(*id);
            if is_call && let Some(actor) = self.lane_of(*id) {
                self.label_last_call(actor);
            }
        }
        let has_ended = |rig: &Rig| wave.iter().all(|id| rig.router().stage(*id) != Stage::Running);
        self.rig.wait_until(waits::WAVE, has_ended).await?;
        let done = self.rig.router().lines().filter(|(_, line)| line.stage() == Stage::Done);
        for id in Vec::from_iter(done.map(|(id, _)| id)) {
            let (lane, operation) = (self.lane_of(id), self.rig.router().operation(id));
            lane.into_iter().for_each(|actor| self.move_with(actor, id));
            let (Some(finished), Some(actor), Some(operation)) =
                (self.rig.gate().finish(id), lane, operation)
            else {
                continue;
            };
            self.note_effect(actor, finished.has_effect);
            if operation.kind != OperationKind::Preparation {
                let step = self.add_step(actor, finished.step);
                self.leases.record(&self.record.steps, step, operation.shape);
                self.publish_changes(actor).await?;
            }
        }
        let is_open = |line: &Line| {
            matches!(line.stage(), Stage::Held | Stage::Running | Stage::Done) || line.call().is_some()
        };
        Ok(self.rig.router().lines().any(|(_, line)| line.owner == Some(Owner::Unexpected) && is_open(line)))
    }

    /// The only session of the channel's process, or else a lane for the channel's connection.
    fn lane_of(&mut self, id: ChannelId) -> Option<ActorId> {
        let process = self.rig.router().line(id)?.process;
        let sessions =
            Vec::from_iter((0..self.rig.cast.sessions).filter(|actor| self.process_of(*actor) == process));
        let connection = match (&sessions[..], self.step_of(id)?) {
            ([only], _) => return Some(*only),
            ([_, ..], StepBody::Statement(statement)) => statement.connection,
            _ => return Some(self.rig.cast.worker_in(process)),
        };
        let count = self.connection_lanes.len();
        let lane = *self.connection_lanes.entry(connection).or_insert(self.record.actors.len());
        if lane == self.record.actors.len() {
            self.record.actors.push(Actor {
                name: format!("connection-{}", count + 1),
                kind: ActorKind::Worker,
                process,
            });
            self.actors.push(Default::default());
        }
        Some(lane)
    }
}
