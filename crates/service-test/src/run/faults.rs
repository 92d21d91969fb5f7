//! Injects crashes, lost responses and lease expiry, and advances simulated time.
//!
//! Each fault records a step, and may change any run state, kill processes, or age rows, keys and messages.

use std::collections::BTreeSet;
use std::time::Duration;

use sql_check::Failure;

use super::clock::{DeadlineKind, Passage};
use super::deadlines::ages_up_to;
use super::leases::{Aging, FAR, Holder, Written};
use super::reapers::Reaper;
use super::{Action, Choice, Halt, Run, doubts, ending};
use crate::file::{Assumption, FaultKind};
use crate::report::doubt::Reason;
use crate::step::ids::{ActorId, ChannelId, ProcessId};
use crate::step::queues::{has_optional_reaper, is_library_table};
use crate::step::{Fault, StepBody, hash, outline_of};
use crate::transport::calls::Ends;
use crate::world::router::StartStatement;
use crate::world::{Phase, Readiness, Testbed};

impl Run<'_> {
    /// Crashes the process that sent the actor's next operation. A pending response to a call is lost.
    pub(super) async fn crash_before_next_step(&mut self, actor: ActorId) -> Result<(), Halt> {
        let next = self.moves().steps_of(actor).first().and_then(|next| match next.action {
            Action::Release(id) => Some((id, self.state.router().line(id)?)),
            _ => None,
        });
        let answer = next.filter(|(_, line)| line.call().is_some_and(|call| call.is_sent)).map(|(id, _)| id);
        self.state.set_place(actor, next.map(|(_, line)| line.call().map_or(line.process, Ends::sender)));
        self.crash(actor).await?;
        let Some(answer) = answer else { return Ok(()) };
        self.restart_crashed().await?;
        self.end_without_answer(actor, answer).await
    }

    /// Kills the process in which the actor works. [`Self::restart_crashed`] waits for the new one.
    pub(super) async fn crash(&mut self, actor: ActorId) -> Result<(), Failure> {
        let was_answered = !self.state.is_worker(actor) && !self.state.is_in_flight(actor);
        self.state.add_step(actor, Fault::Crash { was_answered });
        let process = self.state.place_of(actor);
        self.state.testbed.brokers.change(|broker| broker.announce_stop(process.get()));
        self.restart(actor).await
    }

    /// Ends the work of every actor in the actor's process, and starts a new process.
    pub(super) async fn restart(&mut self, actor: ActorId) -> Result<(), Failure> {
        let (state, process) = (&self.state, self.state.place_of(actor));
        let is_calling =
            |testbed: &Testbed, other| testbed.router().callees_of(other).any(|callee| callee == process);
        let callers: Vec<_> = state.actors().filter(|other| is_calling(state.testbed, *other)).collect();
        let victims: Vec<_> = state.actors().filter(|other| state.process_of(*other) == process).collect();
        for caller in callers.iter().chain([&actor]).filter(|other| !victims.contains(other)) {
            self.leases.abandon(*caller, state.is_in_flight(*caller));
        }
        self.pause_heartbeat(process).await?;
        for victim in victims {
            if self.state.is_under_way(victim) {
                self.note_struck_job(victim, FaultKind::Crash, false);
                self.keys.abandon(&self.state, victim);
                self.leases
                    .abandon(victim, self.state.is_in_flight(victim) || self.deliveries.is_open(victim));
            }
            self.clients.drop_response(&mut self.state, victim);
            self.waiter.note_crash(victim);
            self.deliveries.close(victim);
            self.workers.note_crash(victim);
        }
        self.state.process_in_outage.take_if(|struck| *struck == process);
        self.statements.abandon(&mut self.state, process);
        self.workers.outdate_trials();
        if let Some(standby) = self.state.testbed.replace(process).await? {
            self.doubt_recovery(standby);
            self.add_unscheduled_steps();
        }
        // Wait for in-flight calls to the killed process to fail. Each failure becomes a separate step.
        let have_failed = |testbed: &Testbed| !callers.iter().any(|caller| is_calling(testbed, *caller));
        self.state.testbed.wait_until(self.state.testbed.file.timeout, have_failed).await.map(drop)
    }

    /// Waits for a crashed process to be ready again, unless its start waits for a lock of a paused actor.
    pub(super) async fn restart_crashed(&mut self) -> Result<(), Failure> {
        for process in self.state.testbed.cast.processes() {
            if self.state.router().phase(process) == Phase::Starting && !self.state.record.is_aborted() {
                Readiness::of(process).wait(self.state.testbed).await?;
                self.doubt_recovery(process);
                self.add_unscheduled_steps();
            }
        }
        Ok(())
    }

    /// Marks the run inconclusive if a restarted process read this run's rows without a lock and then acted.
    /// Startup is not interleaved, so races with that recovery code are untested.
    fn doubt_recovery(&mut self, process: ProcessId) {
        let state = &mut self.state;
        let reads = state.testbed.gate().take_start_statements();
        doubts::check_late_listener(state, process, &reads);
        let has_acted = state.router().has_acted_unscheduled(process);
        let is_rival = |actor: ActorId| state.process_of(actor) != process && state.is_under_way(actor);
        let is_atomic = state.testbed.file.assume.contains(&Assumption::AtomicRoutines);
        if !has_acted || is_atomic || !state.actors().any(is_rival) {
            return;
        }
        let of_user = self.leases.rows().filter(|row| !is_library_table(&row.table));
        let written: BTreeSet<_> = of_user.map(|row| row.table.oid).collect();
        let analysis = &mut state.testbed.analysis;
        let is_racy = |read: &&StartStatement| {
            read.has_read_rows
                && read
                    .database
                    .and_then(|database| analysis.tables_read(database, &read.source))
                    .is_some_and(|tables| !tables.is_disjoint(&written))
        };
        if let Some(read) = reads.iter().find(is_racy) {
            let reason = Reason::RecoveryNotInterleaved {
                process: state.testbed.cast.title(process),
                read: outline_of(&read.source),
            };
            state.doubt(state.testbed.cast.worker_in(process), reason);
        }
    }

    /// Records as steps the writes and calls that processes made as they started.
    pub(super) fn add_unscheduled_steps(&mut self) {
        for (process, body) in self.state.testbed.gate().take_unscheduled() {
            let step = self.state.add_step(self.state.testbed.cast.worker_in(process), body);
            self.state.record.assign_to_process(step, process);
            self.leases.record(&self.state.record.steps()[step], 0);
        }
    }

    pub(super) async fn lose_call(&mut self, actor: ActorId, id: ChannelId) -> Result<(), Halt> {
        let fault = match self.state.router().step(id) {
            Some(StepBody::Call(call)) => Fault::LostCall(call),
            Some(StepBody::ServiceAnswer(call, _)) => Fault::LostAnswer(call),
            _ => return Ok(()),
        };
        self.state.move_with(actor, id);
        self.state.add_step(actor, fault);
        self.end_without_answer(actor, id).await
    }

    /// Lets a call take effect, then closes the caller's connection without a response.
    async fn end_without_answer(&mut self, actor: ActorId, id: ChannelId) -> Result<(), Halt> {
        let state = &mut self.state;
        let Some(line) = state.router().line(id) else { return Ok(()) };
        if line.call().is_none() {
            state.note_effect(actor);
        }
        state.move_with(actor, id);
        state.extend_history(actor, hash("lost call"));
        self.deliveries.begin_turn(state, actor, state.lane(actor).jobs);
        state.start(actor, id);
        state.testbed.gate().lose_answer(id);
        state.set_last_step_undone(actor, false);
        self.workers.note_interruption(actor);
        // If the actor gives up, its lease runs out as after a crash.
        self.leases.abandon(actor, state.is_in_flight(actor));
        self.await_actor(actor).await
    }

    /// Whether the actor's present work has written something that may be a lease.
    pub(super) fn holds_a_lease(&self, actor: ActorId) -> bool {
        let (state, holder) = (&self.state, Holder::AtWork(actor));
        let has_heartbeat = state.router().heartbeats.stands_in_for(state.process_of(actor));
        let any_row_will_do = state.is_worker(actor) && has_heartbeat || Reaper::of(state, actor).is_some();
        self.keys.has_any(state, holder)
            || self.leases.of(holder).any(|row| any_row_will_do || row.can_expire())
    }

    /// How long this request must be paused until a worker's poll finds work, such as a timed-out order.
    /// `None` if the request holds a lease, or if no such time is known.
    pub(super) fn pause_of(&self, actor: ActorId) -> Option<Duration> {
        let first = self.known_times_until_work().first().copied();
        first.filter(|_| self.state.is_in_flight(actor) && !self.holds_a_lease(actor))
    }

    fn known_times_until_work(&self) -> &[Duration] {
        if self.measured_at == Some(self.workers.changes()) { &self.times_until_work } else { &[] }
    }

    /// The moves that pause an actor before one of `choices`, one for each deadline. They are offered
    /// beside the expiry of a message or a lease, because passing time may hide what a redelivery does.
    pub(super) fn pauses(&self, choices: &[Choice]) -> Vec<Choice> {
        let mut pauses = Vec::new();
        if self.state.record.has_fault() {
            return pauses;
        }
        let next_steps =
            choices.iter().filter(|next| next.rank == 0 && matches!(next.action, Action::Release(_)));
        for actor in next_steps.map(Choice::actor).filter(|actor| *actor != self.state.testbed.cast.after()) {
            // A request's pause until the first deadline is `Action::Expire`.
            let first = match self.pause_of(actor) {
                Some(_) => 1,
                None if self.state.is_under_way(actor) => 0,
                None => continue,
            };
            for deadline in first..self.known_times_until_work().len() {
                // The rank tells the pauses from each other, and from the expiry of the same name.
                let pause = Choice::fault(actor, Action::Pause(deadline), FaultKind::Expire.name());
                pauses.push(Choice { rank: 1 + deadline, ..pause });
            }
        }
        pauses
    }

    /// Injects `expire` as a pause, which lasts until the `deadline` at this position in time.
    pub(super) async fn pause(&mut self, actor: ActorId, deadline: usize) -> Result<(), Failure> {
        let after = self.known_times_until_work().get(deadline).copied();
        let by = self.clock.step_to(after.unwrap_or_default(), 0);
        self.age(actor, Aging { by, holder: Holder::AtWork(actor), is_shared: true }).await?;
        self.workers.note_interruption(actor);
        Ok(())
    }

    /// Injects `expire`: simulates a process pause long enough for the actor's leases to run out.
    ///
    /// If a poll reveals the lease's length, all data ages by that much. Otherwise only the actor's rows age,
    /// because a maximal jump would also end logins and retention periods.
    pub(super) async fn expire(&mut self, actor: ActorId) -> Result<(), Halt> {
        let (holder, horizon) = (Holder::AtWork(actor), self.state.testbed.file.horizon());
        let process = self.state.process_of(actor);
        let longest = if self.state.record.variation().expires_beyond_horizon { FAR } else { horizon };
        let mut aging = Aging { by: longest, holder, is_shared: false };
        if let Some(pause) = self.pause_of(actor) {
            aging = Aging { by: self.clock.step_to(pause, 0), holder, is_shared: true };
        } else if self.state.is_worker(actor) {
            self.pause_heartbeat(process).await?;
            let pause = self.deadlines().age_that_wakes(holder, &ages_up_to(horizon)).await?;
            let ends_later =
                pause.is_none() && self.deadlines().age_that_wakes(holder, &[FAR]).await?.is_some();
            let background = self.state.testbed.background();
            self.leases.note_long_lease(actor, ends_later, |table| background.is_polled(table));
            self.note_struck_job(actor, FaultKind::Expire, pause.is_some());
            if let Some((by, _)) = pause {
                let shared = Aging { by, holder, is_shared: true };
                let can_share = by < self.clock.remaining() && !self.deadlines().hides_work(shared).await?;
                aging = Aging { is_shared: can_share, ..shared };
            }
        }
        self.state.record.note_expiry(self.leases.of(holder).map(|row| row.table.oid).collect());
        self.age(actor, aging).await?;
        self.workers.note_interruption(actor);
        let state = &mut self.state;
        let lost = state
            .testbed
            .brokers
            .change(|broker| state.is_worker(actor).then(|| broker.expire(process.get()))?);
        let Some(lost_messages) = lost else { return Ok(()) };
        state.add_step(actor, lost_messages);
        if state.is_under_way(actor) {
            return Ok(());
        }
        // An idle consumer may have to join its group again.
        state.extend_history(actor, hash("lost its partitions"));
        self.deliveries.open(state, actor);
        self.await_actor(actor).await
    }

    /// Suspends a process's heartbeat after one last beat, and tracks the heartbeat rows as leases.
    async fn pause_heartbeat(&mut self, process: ProcessId) -> Result<(), Failure> {
        let testbed = &mut *self.state.testbed;
        testbed.refresh_heartbeats(true).await?;
        self.leases.adopt(&testbed.heartbeats_mut().pause(process), testbed.cast.worker_in(process));
        Ok(())
    }

    /// Records that a fault hit a database-backed job, which another worker must now take over.
    fn note_struck_job(&mut self, actor: ActorId, fault: FaultKind, is_found: bool) {
        if self.state.is_worker(actor) && !self.deliveries.is_open(actor) {
            self.leases.strike(actor, self.state.lane(actor).jobs, fault, is_found);
        }
    }

    /// Advances simulated time to the deadline of the offered [`Action::PassTime`].
    pub(super) async fn pass_time(&mut self, actor: ActorId) -> Result<(), Failure> {
        let Some((deadline, aging)) = self.offered_deadline.take() else { return Ok(()) };
        let state = &mut self.state;
        if let Some(after) = self.clock.checkpoint_within(aging.by).filter(|_| aging.is_shared) {
            let (results, _) = ending::invariants(state.testbed, &state.record).await?;
            if let Some(broken) = results.into_iter().find(|result| !result.holds()) {
                let subject = deadline.subject.clone();
                let reason = Reason::WrongUntilDeadline { invariant: broken.name, subject, after };
                state.record.note_wrong_before_deadline(reason.at(state.line_of(actor)));
            }
        }
        if deadline.kind == DeadlineKind::Retry {
            self.clients.end_wait(actor);
            self.leases.note_wait(actor);
        }
        let (due, step) = (self.clock.now() + deadline.after, state.record.steps().next_key());
        state.record.add_passage(Passage { deadline, due, step });
        let changed = self.age(actor, aging).await?;
        // We released this job ourselves. Without a configured reaper, it may stay stuck in production.
        let is_freed = |row: &Written| has_optional_reaper(&row.table) && changed.contains(&row.table.oid);
        let has_reaper = !Reaper::all(&self.state, &self.leases, Holder::AnyStruck).is_empty();
        if !has_reaper && self.leases.of(Holder::AnyStruck).any(is_freed) {
            self.state.doubt_run(Reason::OptionalReaper);
        }
        Ok(())
    }

    /// Simulates elapsed time for unlocked rows, Redis keys and messages. Returns the changed tables' OIDs.
    pub(super) async fn age(&mut self, actor: ActorId, aging: Aging) -> Result<BTreeSet<u32>, Failure> {
        let edits = self.deadlines().row_edits(aging);
        let state = &mut self.state;
        state.record.note_aging();
        let mut changes = state.testbed.database.edit_each(edits).await?;
        let heartbeats = state.testbed.heartbeats_mut().refresh();
        state.testbed.database.edit_each(heartbeats).await?;
        for reaper in Reaper::all(state, &self.leases, aging.holder) {
            changes.extend(reaper.run(state.testbed).await?);
        }
        self.leases.note_aged(aging, &changes);
        let tables = changes.iter().map(|change| change.table.oid).collect();
        match aging.holder {
            Holder::AtWork(_) => state.add_step(actor, Fault::Expire(changes)),
            _ => state.add_step(actor, Fault::TimePasses(changes, aging.by)),
        };
        self.keys.age(state, actor, aging);
        if aging.is_shared {
            self.clock.advance(aging.by);
            for step in state.testbed.brokers.change(|broker| broker.age(aging.by)) {
                state.add_step(actor, step);
            }
        }
        state.testbed.brokers.change(|broker| broker.note_effect(None));
        self.workers.note_aging(state.testbed, &tables);
        Ok(tables)
    }
}
