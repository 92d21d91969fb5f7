//! Injects a fault, or lets time pass.

use std::rc::Rc;

use script::Failure;

use super::clients::reply_of;
use super::leases::{Aging, LONGEST_AGE, Written};
use super::workers::Hope;
use super::{Action, Halt, Run};
use crate::file::{Assumption, FaultKind, Located, error_at, failure_at};
use crate::step::queues::has_optional_reaper;
use crate::step::rows::RowChange;
use crate::step::{ActorId, Fault, StepBody, hash};
use crate::transport::ChannelId;

/// Time passes by the least of these that gives a worker something to do, in seconds.
const AGES: [u32; 3] = [125, 16 * 60, LONGEST_AGE];
/// By this much a trial makes a row older, to see whether it is a lease that outlasts those ages.
const YEAR: u32 = 365 * 24 * 60 * 60;
/// How often time passes in one run.
const WAITS_MAX: u32 = 6;

pub fn long_lease_cause(table: &str) -> String {
    format!(
        "a lease in the table {table} lasts more than 5 hours, so expire could not end it; shorten it for the test, or if \
         no work takes that long, add assume = [\"no-timeouts\"]"
    )
}

impl Run<'_> {
    /// Kills the actor's process before its next step. [`Self::restart_crashed`] waits for the new one.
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
        let process = self.process_of(actor);
        let victims =
            Vec::from_iter((0..self.actors.len()).filter(|other| self.process_of(*other) == process));
        for victim in &victims {
            if self.is_under_way(*victim) {
                self.abandon_keys(*victim);
                let is_retried = self.is_in_flight(*victim) || self.actors[*victim].open_deliveries > 0;
                self.leases.abandon(*victim, is_retried);
            }
        }
        self.abandon_statements(&victims);
        for victim in victims {
            self.drop_response(victim);
            self.actors[victim].quiet = None;
            self.actors[victim].open_deliveries = 0;
            self.actors[victim].worker.forget_job();
        }
        self.outdate_trials();
        self.world.kill(process).await?;
        self.world.spawn(process)
    }

    pub(super) fn lose_response(&mut self, actor: ActorId) {
        if let Some(response) = self.actors[actor].client.pending.as_ref().and_then(|pending| pending.get()) {
            self.add_step(actor, StepBody::Fault(Fault::LostResponse(reply_of(&response))));
            self.drop_response(actor);
        }
    }

    pub(super) async fn lose_call(&mut self, actor: ActorId, id: ChannelId) -> Result<(), Halt> {
        let (Some(StepBody::Call(call)), Some(channel)) = (self.step_of(id), self.world.router.channel(id))
        else {
            return Ok(());
        };
        self.add_step(actor, StepBody::Fault(Fault::LostCall(call)));
        self.extend_history(actor, hash("lost call"));
        self.note_effect(actor, true);
        self.release(actor);
        channel.borrow_mut().start();
        self.label_last_call(actor);
        channel.borrow_mut().lose_answer();
        self.world.router.route(id);
        self.actors[actor].is_last_step_undone = false;
        self.actors[actor].worker.note_interruption();
        // If the actor gives up, its lease runs out as after a crash.
        self.leases.abandon(actor, self.is_in_flight(actor));
        self.await_actor(actor).await
    }

    /// Whether the actor's present work has written a row that may be a lease.
    pub(super) fn holds_a_lease(&self, actor: ActorId) -> bool {
        let has_reaper = self.reaper_of(actor).is_some();
        self.has_keys(Aging::HeldBy(actor))
            || self.leases.held_by(actor).any(|row| has_reaper || row.can_expire())
    }

    fn reaper_of(&self, actor: ActorId) -> Option<&Located> {
        let worker = self.world.cast.declared_worker(&self.world.file, self.process_of(actor))?;
        worker.reaper.as_ref().filter(|_| self.is_worker(actor))
    }

    pub(super) async fn expire(&mut self, actor: ActorId) -> Result<(), Halt> {
        let aging = Aging::HeldBy(actor);
        let mut seconds = None;
        if self.is_worker(actor) {
            seconds = self.age_that_wakes(aging, &AGES).await?.map(|(seconds, _)| seconds);
            self.look_for_long_lease(actor, seconds.is_some()).await?;
        }
        let seconds = seconds.unwrap_or(if self.variation.expires_by_a_year { YEAR } else { LONGEST_AGE });
        self.record.lease_tables = self.leases.held_by(actor).map(|row| row.table.oid).collect();
        let changes = self.age(aging, seconds).await?;
        self.add_step(actor, StepBody::Fault(Fault::Expire(changes)));
        self.expire_keys(actor, aging);
        self.actors[actor].worker.note_interruption();
        self.lose_messages(actor).await
    }

    /// A worker's row in a polled table may be a lease that outlasts the longest age. Its length is in the row or in a poll.
    async fn look_for_long_lease(&mut self, actor: ActorId, has_ended: bool) -> Result<(), Failure> {
        let ends_later = !has_ended && self.age_that_wakes(Aging::HeldBy(actor), &[YEAR]).await?.is_some();
        let rounds = &self.world.router.background.rounds;
        let is_polled = |table: u32| rounds.iter().any(|round| round.may_touch(table));
        let is_long = |row: &&Written| row.has_long_deadline() || ends_later && row.has_times();
        let long = self.leases.held_by(actor).filter(is_long).find(|row| is_polled(row.table.oid));
        self.leases.long_lease = long.map(|row| Rc::clone(&row.table)).or(self.leases.long_lease.take());
        Ok(())
    }

    pub(super) fn doubt_long_lease(&mut self) {
        let file = &self.world.file;
        let has_expired = self.record.moves.iter().any(|choice| choice.action == Action::Expire);
        let is_tried = has_expired || file.faults.contains(&FaultKind::Expire);
        let matters = is_tried && !file.assume.contains(&Assumption::NoTimeouts);
        if let Some(table) = self.leases.long_lease.as_ref().filter(|_| matters) {
            self.record.doubts.push(error_at(self.world.line_of(0), long_lease_cause(&table.name)));
        }
    }

    /// An actor that has something to do once a lease or a delay has run out. Call it when none can move.
    pub(super) async fn actor_waiting_for_time(&mut self) -> Result<Option<ActorId>, Failure> {
        self.next_wait = None;
        if let Some(client) =
            (0..self.world.cast.sessions).find(|actor| self.actors[*actor].client.waits_for_time)
        {
            self.next_wait = Some((Aging::LeftBy(client), self.leases.client_lease_seconds(client)));
            return Ok(Some(client));
        }
        if let Some(worker) = self.worker_with_abandoned_keys() {
            self.next_wait = Some((Aging::Abandoned, AGES[0]));
            return Ok(Some(worker));
        }
        for (aging, ages) in [(Aging::Abandoned, &AGES[..]), (Aging::Delayed, &AGES[..1])] {
            let Some((seconds, worker)) = self.age_that_wakes(aging, ages).await? else { continue };
            if self.waits >= WAITS_MAX {
                self.stall(worker, &format!("got work again each of the {WAITS_MAX} times that time passed. A job may fail for ever"));
                return Ok(None);
            }
            self.next_wait = Some((aging, seconds));
            return Ok(Some(worker));
        }
        // Its lease may be in a table that it reads only once its poll has found work.
        let is_lease_left = self.waits == 0 && self.leases.abandoned().any(|row| row.can_expire());
        let worker = self.hopeful_worker().filter(|_| is_lease_left);
        self.next_wait = worker.map(|_| (Aging::Abandoned, LONGEST_AGE));
        Ok(worker)
    }

    pub(super) async fn pass_time(&mut self, actor: ActorId) -> Result<(), Halt> {
        let Some((aging, seconds)) = self.next_wait.take() else { return Ok(()) };
        self.waits += 1;
        let changes = self.age(aging, seconds).await?;
        if aging == Aging::Abandoned {
            self.doubt_optional_reaper(&changes);
        }
        self.add_step(actor, StepBody::Fault(Fault::TimePasses(changes)));
        self.expire_keys(actor, aging);
        self.actors[actor].client.waits_for_time = false;
        self.leases.note_wait(actor);
        Ok(())
    }

    /// A job that we have freed may stay stuck for ever in production, unless the file gives its reaper.
    fn doubt_optional_reaper(&mut self, freed: &[RowChange]) {
        let mut owners = self.leases.owners(Aging::Abandoned).into_iter();
        let is_declared = owners.any(|owner| self.reaper_of(owner).is_some());
        if !is_declared && freed.iter().any(|change| has_optional_reaper(&change.table)) {
            let cause = "procrastinate retries a dead worker's job only if you have set that up. If you have, add \
                         reaper = \"update procrastinate_jobs set status = 'todo' where status = 'doing'\" to its [[worker]]";
            self.record.doubts.push(error_at(self.world.line_of(0), cause));
        }
    }

    /// The least of the ages at which an idle worker finds something new in these rows, and that worker.
    async fn age_that_wakes(
        &mut self,
        aging: Aging,
        ages: &[u32],
    ) -> Result<Option<(u32, ActorId)>, Failure> {
        let workers = self.world.cast.sessions..self.world.cast.after();
        let has_polls = |actor: &ActorId| {
            self.world.router.background.rounds_of(self.process_of(*actor)).next().is_some()
        };
        let workers = Vec::from_iter(workers.filter(has_polls));
        for seconds in ages {
            let prelude = self.aging_statements(aging, *seconds);
            for worker in workers.iter().filter(|_| !prelude.is_empty()) {
                let (before, after) =
                    (self.findings_of(*worker, &[]).await?, self.findings_of(*worker, &prelude).await?);
                if after.iter().any(|(round, answer)| before.get(round) != Some(answer)) {
                    return Ok(Some((*seconds, *worker)));
                }
            }
        }
        Ok(None)
    }

    fn aging_statements(&self, aging: Aging, seconds: u32) -> Vec<String> {
        let mut statements = self.leases.aging_statements(aging, seconds);
        let owners = self.leases.owners(aging).into_iter().filter(|_| aging != Aging::Delayed);
        statements.extend(owners.filter_map(|owner| self.reaper_of(owner)).map(|reaper| reaper.text.clone()));
        statements
    }

    /// Makes rows older. One that a paused actor has locked stays as it is, as it would for a reaper.
    async fn age(&mut self, aging: Aging, seconds: u32) -> Result<Vec<RowChange>, Failure> {
        let mut changes = Vec::new();
        let reapers = Vec::from_iter(
            self.leases.owners(aging).into_iter().filter_map(|owner| self.reaper_of(owner).cloned()),
        );
        for statement in self.aging_statements(aging, seconds) {
            let reaper = reapers.iter().find(|reaper| reaper.text == statement);
            match (self.world.change_rows(&[statement]).await?, reaper) {
                (Ok(changed), _) => changes.extend(changed),
                (Err(error), Some(reaper)) if !error.is_lock_timeout => {
                    return Err(failure_at(reaper.line, format!("the reaper failed: {}", error.message)));
                }
                (Err(_), _) => {}
            }
        }
        self.leases.note_aged(&changes);
        self.revive_hopes(Hope::Change, None);
        self.world.change_broker(|broker| broker.note_effect(None));
        self.outdate_trials();
        self.may_have_notified = true;
        Ok(changes)
    }
}
