//! Executes ordinary moves: sending a request, responding, releasing an operation, polling and delivering.
//!
//! Each move lets one event take effect, updates the run state, and waits until the actor is paused again.

use std::time::Duration;

use fake_brokers::{Broker, Delivery};
use sql_check::Failure;
use tokio::time::Instant;

use super::delays::Delay;
use super::inbox::Inbox;
use super::leases::{Aging, Holder, Written};
use super::statements::{Completed, ambiguous_parses, prepare_ahead};
use super::timing::Continuation;
use super::waiting::{Watch, stall_silent};
use super::{Action, Halt, Run, deliveries, outages, retries};
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::step::ids::{ActorId, ChannelId, RoundId, StepId};
use crate::step::{Reply, Step, StepBody, hash};
use crate::transport::OperationKind;
use crate::transport::brokers::shape_of;
use crate::world::Testbed;

impl Run<'_> {
    pub(super) async fn send(&mut self, actor: ActorId) -> Result<(), Halt> {
        self.state.testbed.wait_patiently(self.clients.time_until_retry(actor), |_| false).await?;
        self.leases.begin_request(actor);
        self.loops.reset(actor);
        self.clients.send(&mut self.state, actor)?;
        self.state.begin_turn(actor);
        self.await_actor(actor).await
    }

    pub(super) async fn respond(&mut self, actor: ActorId) -> Result<(), Failure> {
        let has_left_lease =
            self.leases.was_left_by(actor) || self.keys.has_any(&self.state, Holder::Struck(actor));
        self.clients.receive(&mut self.state, actor, has_left_lease.then(|| self.clock.now())).await?;
        self.note_end_of_work(actor);
        Ok(())
    }

    /// If the actor is idle, marks its rows as finished work, whose timestamps may be those of delayed jobs.
    fn note_end_of_work(&mut self, actor: ActorId) {
        if !self.state.is_under_way(actor) {
            self.leases.finish(actor);
            self.clock.note_end_of_work();
        }
    }

    fn begin_job(&mut self, actor: ActorId, round: Option<RoundId>, cause: u64) {
        self.leases.begin_job(actor);
        self.loops.reset(actor);
        self.workers.begin_job(&mut self.state, actor, round, cause);
    }

    pub(super) async fn poll(&mut self, actor: ActorId, round: RoundId) -> Result<(), Halt> {
        let since = Instant::now();
        if let Some((channel, answer)) = self.workers.await_poll(&mut self.state, actor, round).await? {
            Delay::Poll.note(&mut self.state, actor, since);
            self.begin_job(actor, Some(round), answer);
            self.state.testbed.gate().unpark(channel, actor);
            self.start(actor, channel).await;
        } else if !self.state.record.is_aborted() {
            self.waiter.check_for_surprise(&mut self.state)?;
        }
        Ok(())
    }

    /// Starts a held operation. [`Self::collect`] passes its result on.
    pub(super) async fn start(&mut self, actor: ActorId, channel: ChannelId) {
        let router = self.state.router();
        let job = router.line(channel).and_then(|line| self.deliveries.job_of_turn(line.turn));
        if let Some(held) = router.operation(channel).filter(|held| held.kind == OperationKind::Notification)
        {
            self.begin_job(actor, None, held.key);
        }
        if let Some((step, job)) = self.statements.start(&mut self.state, actor, channel).await.zip(job) {
            self.state.record.assign_to_job(step, job);
        }
    }

    /// Runs an actor's retry loop until the repeated operation returns a different result.
    pub(super) async fn repeat(&mut self, actor: ActorId, channel: ChannelId) -> Result<(), Halt> {
        let (began, first_step) = (Instant::now(), self.state.record.steps().len());
        let shape = self.state.router().operation(channel).map_or(0, |operation| operation.shape);
        let paused = retries::HeldWork::of_others(&self.state, |other| other != actor);
        while let Some(next) = self.loops.next_repeat(&self.state, actor) {
            let cause = self.state.record.steps().next_key();
            if retries::is_endless(began.elapsed(), cause.get() - first_step) {
                return retries::give_up_on_loop(&mut self.state, actor, shape);
            }
            self.start(actor, next).await;
            self.collect(cause).await?;
        }
        paused.excuse_timeouts(&mut self.state);
        self.loops.reset(actor);
        Ok(())
    }

    /// Forwards the results of completed operations, until all remaining ones wait for a lock. `cause` is the
    /// index of the step that was just taken.
    pub(super) async fn collect(&mut self, cause: StepId) -> Result<(), Halt> {
        while let Some(sent) = self.statements.next_ended(&mut self.state, cause).await? {
            let Step { process, attempt, .. } = self.state.record.steps()[sent.step];
            self.state.set_place(sent.actor, Some(process));
            self.deliveries.begin_turn(&mut self.state, sent.actor, attempt);
            if let Some(done) = self.statements.finish(&mut self.state, sent, cause).await? {
                self.note_result(done).await?;
                self.await_actor(sent.actor).await?;
            }
        }
        Ok(())
    }

    async fn note_result(&mut self, done: Completed) -> Result<(), Failure> {
        let (state, Completed { actor, step, operation, .. }) = (&mut self.state, done);
        if done.has_effect {
            state.note_effect(actor);
            self.loops.reset(actor);
        } else if state.record.steps()[step].statement().is_none_or(|statement| statement.changes.is_empty())
        {
            self.loops.count(state, actor, operation.shape, done.answer);
        }
        let committed = self.leases.record(&state.record.steps()[step], operation.shape);
        self.workers.note_step(state, done, &committed);
        self.keys.note_command(state, actor, step, operation.shape);
        self.cdc.publish(state, actor).await?;
        self.check_for_sql_error(actor, step).await
    }

    /// Records a SQL error from the warm-up runs for the report. Ends the test if the error stops a worker,
    /// because any further finding would only be a consequence.
    async fn check_for_sql_error(&mut self, actor: ActorId, step: StepId) -> Result<(), Failure> {
        let state = &mut self.state;
        let (place, process) = (state.place_of(actor), state.process_of(actor));
        let is_first_run = !state.timing.is_warm && !state.record.is_concurrent();
        let statement = state.record.steps()[step].statement().filter(|_| is_first_run);
        let error = statement.and_then(|statement| state.testbed.fleet.note_sql_error(place, statement));
        let Some(error) = error.filter(|_| state.is_worker(actor)) else { return Ok(()) };
        if self.workers.repeats_sql_error(actor, &error) {
            return Err(state.testbed.give_up(error));
        }
        let watch = Watch::of(state, actor);
        state.testbed.await_idle(process).await?;
        let has_gone_on = |testbed: &Testbed| {
            let owes_broker = self.deliveries.is_open(actor) && testbed.brokers.debt(process).is_some();
            !owes_broker || testbed.router().lines_of(actor).any(|line| line.is_waiting())
        };
        let is_alive = watch.wait_or(state.testbed, waits::AFTER_SQL_ERROR, has_gone_on).await?
            && state.testbed.fleet.exit_of(process).is_none();
        if is_alive { Ok(()) } else { Err(state.testbed.give_up(error)) }
    }

    /// Waits until a resumed actor has sent all its next operations, or has finished its work.
    pub(super) async fn await_actor(&mut self, actor: ActorId) -> Result<(), Halt> {
        let released = Instant::now();
        self.await_silence(actor).await?;
        let parses = ambiguous_parses(&self.state, actor);
        for channel in &parses {
            if let Some(failed) = prepare_ahead(&mut self.state, actor, *channel).await? {
                self.note_result(failed).await?;
            }
        }
        if !parses.is_empty() {
            self.await_silence(actor).await?;
        }
        outages::await_consumers(&mut self.state, actor).await?;
        let (process, state) = (self.state.process_of(actor), &mut self.state);
        state.testbed.gate().end_turn();
        let is_answered = state.has_response(actor) || !state.is_in_flight(actor);
        if !state.is_worker(actor) && is_answered && state.has_own_work(actor) {
            state.timing.longest_follow_up = state.timing.longest_follow_up.max(released.elapsed());
        }
        if let Some(status) = state.expected_exit(actor) {
            if state.has_met_outage(actor) {
                deliveries::auto_commit(state, actor, Broker::commit_at_close);
            }
            state.add_step(actor, StepBody::Response(Reply::Exited(format!("{status}; it is restarted"))));
            self.restart(actor).await?;
        } else if state.is_worker(actor) && !state.is_under_way(actor) {
            let was_a_delivery = self.deliveries.close(actor);
            if was_a_delivery {
                state.testbed.brokers.change(|broker| broker.end_job(process.get()));
            }
            self.note_end_of_work(actor);
            self.workers.end_job(&mut self.state, actor, was_a_delivery)?;
        }
        Ok(())
    }

    /// Waits until the actor stops sending. A hung request aborts the run unless a worker can move.
    async fn await_silence(&mut self, actor: ActorId) -> Result<(), Halt> {
        let silent = self.waiter.await_silence(&mut self.state, actor, &self.workers, &self.deliveries);
        let Some(state_hash) = silent.await? else { return Ok(()) };
        self.look_for_work().await?;
        if self.state.testbed.cast.workers().any(|worker| !self.moves().shapes_of(worker).is_empty()) {
            self.state.timing.note(state_hash, Continuation::AwaitsWorker)
        } else {
            stall_silent(&mut self.state, actor)
        }
        Ok(())
    }

    pub(super) async fn deliver(&mut self, actor: ActorId, action: Action) -> Result<(), Halt> {
        let (inbox, is_overlap) = (Inbox::of(&self.state, actor), self.state.is_under_way(actor));
        let batch = inbox.batch(action);
        // The omitted batches are within the search bound too, so coverage is incomplete.
        if batch.len() > 1 && inbox.has_omitted_batches() {
            self.state.doubt(actor, Reason::TooManyBatches);
        }
        if batch.is_empty() || !is_overlap && self.rebalance(actor, &batch).await? {
            return Ok(());
        }
        deliveries::await_receiver(&mut self.state, actor, &batch).await?;
        // Short message delays are skipped without advancing the clock, so backdate the rows to match.
        let delay = batch.iter().map(|message| message.delay).max().unwrap_or_default();
        if !delay.is_zero() && self.leases.of(Holder::Finished).any(Written::has_times) {
            let by = Duration::from_secs(delay.as_secs_f64().ceil() as u64);
            self.age(actor, Aging { by, holder: Holder::Finished, is_shared: false }).await?;
        }
        let is_learning = is_overlap && !self.state.record.variation().floods_consumers;
        let watch = Watch::of(&self.state, actor);
        let steps = deliveries::hand_over(&mut self.state, actor, &batch);
        if !steps.is_empty() {
            // Include the job that is still running in the new job's state hash.
            let earlier = if is_overlap { self.state.lane(actor).history } else { 0 };
            let names: Vec<_> =
                batch.iter().map(|message| (shape_of(&message.step), &message.name)).collect();
            // Hash the step count too, because flood mode may have delivered more than the batch.
            self.begin_job(actor, None, hash((names, steps.len(), earlier)));
            for step in steps {
                self.state.add_step(actor, step);
            }
            self.deliveries.open(&mut self.state, actor);
            if is_learning {
                // Only waiting can distinguish a handler that sleeps first from one that has not started.
                watch.wait(self.state.testbed, waits::TIMER + 2 * self.state.timing.longest_reaction).await?;
            }
            self.await_actor(actor).await?;
        }
        if batch.len() > 1 && self.state.held_work(actor).len() > 1 {
            self.state.record.note_overlap();
        }
        if !is_overlap {
            self.deliveries.note_first(&mut self.state, &watch, &batch[0]);
        } else if is_learning && !watch.has_progress(self.state.testbed) && !self.state.record.is_aborted() {
            self.deliveries.note_left_waiting(&mut self.state, actor, &batch[0]);
            return Err(Halt::Learned);
        }
        Ok(())
    }

    /// Runs a Kafka rebalance if the delivery needs one. Returns true if `batch` must not be delivered now.
    async fn rebalance(&mut self, actor: ActorId, batch: &[Delivery]) -> Result<bool, Halt> {
        let brokers = &self.state.testbed.brokers;
        let is_takeover = brokers.ask(|broker| batch.iter().any(|next| broker.is_silent_takeover(next)));
        if is_takeover {
            self.state.record.note_silent_takeover(actor);
        }
        let cause = batch.iter().find(|next| brokers.change(|broker| broker.begin_rebalance(next)));
        let Some(cause) = cause else { return Ok(false) };
        let watch = Watch::of(&self.state, actor);
        let is_a_job = !cause.step.is_delivery();
        if is_a_job {
            self.begin_job(actor, None, shape_of(&cause.step));
            self.state.add_step(actor, cause.step.clone());
            self.deliveries.open(&mut self.state, actor);
        } else {
            self.state.begin_turn(actor);
        }
        if !deliveries::await_rejoin(&mut self.state, &watch).await? {
            return Ok(true);
        } else if is_a_job {
            return self.await_actor(actor).await.map(|()| true);
        }
        // Some clients resume fetching before their rebalance listener has finished.
        self.state.testbed.await_idle(self.state.process_of(actor)).await?;
        if self.state.notice_exit() {
            return Ok(true);
        }
        deliveries::check_listener(&mut self.state, &watch, batch.first().filter(|_| is_takeover))?;
        Ok(false)
    }
}
