//! Injects a fault.

use std::rc::Rc;
use std::time::Duration;

use script::Failure;

use super::clients::reply_of;
use super::deadlines::ages_up_to;
use super::leases::{Aging, FAR, Holder, Written};
use super::{Action, Halt, Run};
use crate::file::{Assumption, FaultKind};
use crate::report::doubt::Reason;
use crate::step::{ActorId, Fault, StepBody, hash};
use crate::transport::ChannelId;
use crate::transport::calls::Ends;
use crate::world::Rig;

impl Run<'_> {
    /// Kills the process that has sent the actor's next step. If that is the answer to a call, it is lost.
    pub(super) async fn crash_before_next_step(&mut self, actor: ActorId) -> Result<(), Halt> {
        let next = self.steps_of(actor).first().and_then(|next| match next.action {
            Action::Release(id) => Some((id, self.rig.router().line(id)?)),
            _ => None,
        });
        let answer = next.filter(|(_, line)| line.call().is_some_and(|call| call.is_sent)).map(|(id, _)| id);
        self.actors[actor].place = next.map(|(_, line)| line.call().map_or(line.process, Ends::sender));
        self.crash(actor).await?;
        let Some(answer) = answer else { return Ok(()) };
        self.restart_crashed().await?;
        self.end_without_answer(actor, answer).await
    }

    /// Kills the process in which the actor works. [`Self::restart_crashed`] waits for the new one.
    pub(super) async fn crash(&mut self, actor: ActorId) -> Result<(), Failure> {
        self.add_step(
            actor,
            StepBody::Fault(Fault::Crash {
                was_answered: !self.is_worker(actor) && !self.is_in_flight(actor),
            }),
        );
        self.restart(actor).await
    }

    /// Ends the work of every actor in the actor's process, and starts a new process.
    pub(super) async fn restart(&mut self, actor: ActorId) -> Result<(), Failure> {
        let process = self.place_of(actor);
        let is_caller =
            |other: &ActorId| self.rig.router().callees_of(*other).any(|callee| callee == process);
        let callers = Vec::from_iter((0..self.actors.len()).filter(is_caller));
        for caller in
            callers.iter().chain([&actor]).filter(|other| self.record.actors[**other].process != process)
        {
            self.leases.abandon(*caller, self.actors[*caller].client.pending.is_some());
        }
        let victims =
            Vec::from_iter((0..self.actors.len()).filter(|other| self.process_of(*other) == process));
        self.pause_heartbeat(self.rig.cast.worker_in(process)).await?;
        for victim in &victims {
            if self.is_under_way(*victim) {
                self.note_struck_job(*victim, FaultKind::Crash, false);
                self.abandon_keys(*victim);
                let is_retried = self.is_in_flight(*victim) || self.actors[*victim].open_deliveries > 0;
                self.leases.abandon(*victim, is_retried);
            }
        }
        self.abandon_statements(process);
        for victim in victims {
            self.drop_response(victim);
            self.actors[victim].quiet = None;
            self.actors[victim].open_deliveries = 0;
            self.actors[victim].worker.forget_job();
        }
        self.outdate_trials();
        if let Some(standby) = self.rig.replace(process).await? {
            self.doubt_recovery(standby);
            self.add_unscheduled_steps();
        }
        // The calls to it fail. Each of their callers is told in a step of its own.
        let have_failed =
            |rig: &Rig| callers.iter().all(|it| rig.router().callees_of(*it).all(|callee| callee != process));
        self.rig.wait_until(self.rig.file.timeout, have_failed).await.map(drop)
    }

    pub(super) fn lose_response(&mut self, actor: ActorId) {
        if let Some(response) = self.actors[actor].client.pending.as_ref().and_then(|pending| pending.get()) {
            self.add_step(actor, StepBody::Fault(Fault::LostResponse(reply_of(&response))));
            self.drop_response(actor);
        }
    }

    pub(super) async fn lose_call(&mut self, actor: ActorId, id: ChannelId) -> Result<(), Halt> {
        let fault = match self.step_of(id) {
            Some(StepBody::Call(call)) => Fault::LostCall(call),
            Some(StepBody::ServiceAnswer(call, _)) => Fault::LostAnswer(call),
            _ => return Ok(()),
        };
        self.move_with(actor, id);
        self.add_step(actor, StepBody::Fault(fault));
        self.end_without_answer(actor, id).await
    }

    /// The call takes effect, and its caller's connection closes.
    async fn end_without_answer(&mut self, actor: ActorId, id: ChannelId) -> Result<(), Halt> {
        let Some(line) = self.rig.router().line(id) else { return Ok(()) };
        let is_outside = line.call().is_none();
        self.move_with(actor, id);
        self.extend_history(actor, hash("lost call"));
        self.note_effect(actor, is_outside);
        self.release(actor);
        self.rig.gate().start(id);
        if is_outside {
            self.label_last_call(actor);
        }
        self.rig.gate().lose_answer(id);
        self.actors[actor].is_last_step_undone = false;
        self.actors[actor].worker.note_interruption();
        // If the actor gives up, its lease runs out as after a crash.
        self.leases.abandon(actor, self.is_in_flight(actor));
        self.await_actor(actor).await
    }

    /// Whether the actor's present work has written something that may be a lease.
    pub(super) fn holds_a_lease(&self, actor: ActorId) -> bool {
        let has_heartbeat =
            self.is_worker(actor) && self.rig.router().heartbeats.stands_in_for(self.process_of(actor));
        let any_row_will_do = has_heartbeat || self.reaper_of(actor).is_some();
        self.has_keys(Holder::AtWork(actor))
            || self.leases.of(Holder::AtWork(actor)).any(|row| any_row_will_do || row.can_expire())
    }

    /// How long a request without a lease may pause, so that a worker gets work meanwhile.
    pub(super) fn pause_of(&self, actor: ActorId) -> Option<Duration> {
        self.clock.poll_deadline?.filter(|_| self.is_in_flight(actor) && !self.holds_a_lease(actor))
    }

    /// Pauses the actor for so long that its leases end.
    ///
    /// Everything gets older if a poll shows how long that is. Otherwise only the actor's own rows do, since the whole
    /// horizon would also end logins and retention periods.
    pub(super) async fn expire(&mut self, actor: ActorId) -> Result<(), Halt> {
        let (holder, horizon) = (Holder::AtWork(actor), self.rig.file.horizon());
        let longest = if self.variation.expires_beyond_horizon { FAR } else { horizon };
        let mut aging = Aging { by: longest, holder, is_shared: false };
        if let Some(pause) = self.pause_of(actor) {
            aging = Aging { by: self.clock.step_to(pause, 0), holder, is_shared: true };
        } else if self.is_worker(actor) {
            self.pause_heartbeat(actor).await?;
            let pause = self.age_that_wakes(holder, &ages_up_to(horizon)).await?.map(|(pause, _)| pause);
            self.look_for_long_lease(actor, pause.is_some()).await?;
            self.note_struck_job(actor, FaultKind::Expire, pause.is_some());
            if let Some(by) = pause {
                let shared = Aging { by, holder, is_shared: true };
                let can_share = by < self.clock.remaining() && !self.hides_work(shared).await?;
                aging = Aging { is_shared: can_share, ..shared };
            }
        }
        self.record.lease_tables = self.leases.of(holder).map(|row| row.table.oid).collect();
        self.age(actor, aging, Fault::Expire).await?;
        self.actors[actor].worker.note_interruption();
        self.lose_messages(actor).await
    }

    /// The rows of a worker's heartbeat become leases of its job.
    async fn pause_heartbeat(&mut self, worker: ActorId) -> Result<(), Failure> {
        let process = self.process_of(worker);
        self.rig.refresh_heartbeats(true).await?;
        let rows = self.rig.heartbeats_mut().pause(process);
        self.leases.adopt(&rows, worker);
        Ok(())
    }

    /// A broker repeats a delivery by itself. A job in a table needs another worker to take it over.
    fn note_struck_job(&mut self, actor: ActorId, fault: FaultKind, is_found: bool) {
        let state = &self.actors[actor];
        if self.is_worker(actor) && state.open_deliveries == 0 {
            self.leases.strike(actor, state.worker.jobs, fault, is_found);
        }
    }

    /// A worker's row in a polled table may be a lease that outlasts the horizon. Its length is in the row or in a poll.
    async fn look_for_long_lease(&mut self, actor: ActorId, has_ended: bool) -> Result<(), Failure> {
        let holder = Holder::AtWork(actor);
        let ends_later = !has_ended && self.age_that_wakes(holder, &[FAR]).await?.is_some();
        let is_long = |row: &&Written| row.has_long_deadline() || ends_later && row.has_times();
        let long =
            self.leases.of(holder).filter(is_long).find(|row| self.rig.background().is_polled(row.table.oid));
        self.leases.long_lease = long.map(|row| Rc::clone(&row.table)).or(self.leases.long_lease.take());
        Ok(())
    }

    pub(super) fn doubt_long_lease(&mut self) {
        let file = &self.rig.file;
        let has_expired = self.record.moves.iter().any(|choice| choice.action == Action::Expire);
        let is_tried = has_expired || file.faults.contains(&FaultKind::Expire);
        let matters = is_tried && !file.assume.contains(&Assumption::NoTimeouts);
        if let Some(table) = self.leases.long_lease.as_ref().filter(|_| matters) {
            let reason = Reason::LeaseBeyondHorizon { table: table.name.clone(), horizon: file.horizon() };
            self.record.doubts.add(reason.at(self.rig.cast.line_of(0)));
        }
    }
}
