//! A burst: all sessions at once, with their statements really running side by side.
//!
//! Bursts are the net under the scheduler, which never switches inside a statement and never lets requests share a connection.
//! The statements go in waves, so that they overlap in the server as much as possible.

use std::collections::BTreeMap;

use tokio::time::Instant;

use super::record::Abort;
use super::{Halt, Run, Scene};
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::step::{ActorId, Step, StepBody};
use crate::transport::{ChannelId, OperationKind, Stage};
use crate::world::Rig;
use crate::world::router::{Line, Mode, Owner};

impl Run<'_> {
    /// Runs the sessions to their end. Call [`Self::finish`] for the workers and `[[after]]`.
    pub async fn burst(&mut self) -> Result<(), Halt> {
        self.scene.record.note_unscheduled();
        self.scene.record.note_overlap();
        self.scene.rig.gate().set_mode(Mode::Watching);
        let sessions = 0..self.scene.rig.cast.sessions;
        let (mut last_progress, mut lanes) = (Instant::now(), Lanes::default());
        // No key of Redis expires in a burst, so loops that wait for each other's locks would ask for ever.
        let mut last_other_step = Instant::now();
        while !self.scene.record.is_aborted() && !self.scene.notice_exit() {
            let steps = self.scene.record.steps().len();
            for actor in sessions.clone() {
                if self.scene.has_response(actor) {
                    self.respond(actor).await?;
                }
                if self.clients.send_choice(&self.scene, actor).is_some() {
                    self.leases.begin_request(actor);
                    self.clients.send(&mut self.scene, actor)?;
                }
            }
            // A timer that is due by now has woken its process, which is then not idle before it has sent its work.
            let are_timers_due = last_progress.elapsed() >= self.scene.timing.longest_delay();
            // A worker that listens takes part too.
            self.scene.rig.await_all_idle().await?;
            let has_open_work = self.run_wave(&mut lanes).await?;
            let is_waiting = sessions.clone().any(|actor| self.scene.is_in_flight(actor));
            if !self.scene.record.steps()[steps..].iter().all(is_command_without_effect) {
                last_other_step = Instant::now();
            }
            let has_new_steps = self.scene.record.steps().len() > steps;
            if has_new_steps && last_other_step.elapsed() > waits::KEY_LOOP {
                give_up(&mut self.scene);
            } else if has_new_steps {
                last_progress = Instant::now();
            } else if !has_open_work && !is_waiting && are_timers_due {
                break;
            } else if last_progress.elapsed() > self.scene.stall_limit() + self.scene.timing.longest_delay() {
                give_up(&mut self.scene);
            } else if !self.scene.rig.pump(Instant::now() + waits::DISMISS_PAUSE).await? {
                (0..self.scene.rig.cast.service_processes)
                    .for_each(|process| self.scene.rig.gate().dismiss_polls(process));
            }
        }
        self.scene.rig.gate().set_mode(Mode::Scheduled);
        self.scene.actors().for_each(|actor| self.scene.set_place(actor, None));
        self.workers.outdate_trials();
        Ok(())
    }

    /// Starts everything that is held, and passes on the results that come soon. Tells whether work is left.
    async fn run_wave(&mut self, lanes: &mut Lanes) -> Result<bool, Halt> {
        let scene = &mut self.scene;
        let is_unowned = |line: &Line| line.owner == Some(Owner::Unexpected);
        let is_held = |line: &Line| is_unowned(line) && line.is_waiting() && line.stage() == Stage::Held;
        let wave = scene.router().ids_where(is_held);
        for &id in &wave {
            let is_call = scene.router().operation(id).is_some_and(|held| held.kind == OperationKind::Call);
            match is_call.then(|| lanes.lane_of(scene, id)).flatten() {
                Some(caller) => scene.start(caller, id),
                None => scene.rig.gate().start(id),
            }
        }
        let has_ended = |rig: &Rig| wave.iter().all(|id| rig.router().stage(*id) != Stage::Running);
        scene.rig.wait_until(waits::WAVE, has_ended).await?;
        for id in scene.router().ids_where(|line| line.stage() == Stage::Done) {
            let (lane, operation) = (lanes.lane_of(scene, id), scene.router().operation(id));
            lane.into_iter().for_each(|actor| scene.move_with(actor, id));
            let finished = scene.rig.gate().finish(id);
            let (Some(finished), Some(actor), Some(operation)) = (finished, lane, operation) else {
                continue;
            };
            if finished.has_effect {
                scene.note_effect(actor);
            }
            if operation.kind != OperationKind::Preparation {
                let step = scene.add_step(actor, finished.step);
                self.leases.record(&scene.record.steps()[step], operation.shape);
                self.cdc.publish(scene, actor).await?;
            }
        }
        let is_open = |line: &Line| {
            matches!(line.stage(), Stage::Held | Stage::Running | Stage::Done) || line.call().is_some()
        };
        Ok(scene.router().lines().any(|(_, line)| is_unowned(line) && is_open(line)))
    }
}

fn is_command_without_effect(step: &Step) -> bool {
    step.command().is_some_and(|command| command.changes.is_empty())
}

fn give_up(scene: &mut Scene) {
    let reason = Reason::Stall { actor: "a burst".into(), stall: Stall::EndlessBurst };
    let doubt = reason.at(scene.rig.cast.line_of_system());
    scene.record.note_abort(Abort::Stall { doubt, process: 0 });
}

/// The lanes of connections that several sessions may use.
#[derive(Default)]
struct Lanes(BTreeMap<usize, ActorId>);

impl Lanes {
    /// The only session of the channel's process, or else a lane for the channel's connection.
    fn lane_of(&mut self, scene: &mut Scene, id: ChannelId) -> Option<ActorId> {
        let process = scene.router().line(id)?.process;
        let sessions =
            Vec::from_iter((0..scene.rig.cast.sessions).filter(|actor| scene.process_of(*actor) == process));
        let connection = match (&sessions[..], scene.router().step(id)?) {
            ([only], _) => return Some(*only),
            ([_, ..], StepBody::Statement(statement)) => statement.connection,
            _ => return Some(scene.rig.cast.worker_in(process)),
        };
        let name = format!("connection-{}", self.0.len() + 1);
        Some(*self.0.entry(connection).or_insert_with(|| scene.add_worker(name, process)))
    }
}
