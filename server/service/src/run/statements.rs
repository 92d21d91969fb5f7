//! Starts a held operation, watches for lock waits, and passes the results on one actor at a time.

use std::time::Duration;

use script::Failure;
use script::external::has_cycle;
use tokio::time::Instant;

use super::{Halt, Run};
use crate::analysis::access::words;
use crate::file::Assumption;
use crate::limits::waits::{EXECUTE_PREPARED, LOCK_LOOK, LOCK_LOOK_MAX};
use crate::report::doubt::{Reason, Stall};
use crate::step::{ActorId, ActorKind, Statement, StepBody, TransactionEnd, hash};
use crate::transport::{ChannelId, Effect, Finished, Operation, OperationKind, Stage};
use crate::world::Rig;
use crate::world::router::Owner;

/// Looks without a pause, for a statement that is likely to wait or to have been woken.
const QUICK_LOOKS: u8 = 3;
const DEADLOCK: &str = "40P01";

/// An operation that was started.
#[derive(Clone, Copy)]
pub struct Sent {
    pub actor: ActorId,
    channel: ChannelId,
    operation: Operation,
    /// Its index in the steps.
    step: usize,
}

fn is_running(rig: &Rig, channel: ChannelId) -> bool {
    rig.router().stage(channel) == Stage::Running
}

fn has_succeeded(finished: Option<&Finished>) -> bool {
    finished.is_some_and(|it| matches!(&it.step, StepBody::Statement(statement) if statement.error.is_none()))
}

fn takes_advisory_lock(sql: &str) -> bool {
    let is_lock =
        |word: String| ["pg_advisory_", "pg_try_advisory_"].iter().any(|name| word.starts_with(name));
    let sql = sql.to_ascii_lowercase();
    sql.contains("advisory") && words(&sql).any(is_lock)
}

impl Run<'_> {
    fn statement_mut(&mut self, step: usize) -> Option<&mut Statement> {
        match &mut self.record.steps[step].body {
            StepBody::Statement(statement) => Some(statement),
            _ => None,
        }
    }

    pub(super) async fn start(&mut self, actor: ActorId, channel: ChannelId) {
        // A waiter looks for a deadlock once, a millisecond into its wait. After that, the victim is the one that closes
        // the cycle.
        let may_lock = self
            .rig
            .router()
            .operation(channel)
            .is_some_and(|operation| operation.effect == Effect::Tentative);
        if may_lock && !self.sent.is_empty() {
            tokio::time::sleep(2 * LOCK_LOOK).await;
        }
        let (Some(operation), Some(body)) = (self.rig.router().operation(channel), self.step_of(channel))
        else {
            return;
        };
        if operation.kind == OperationKind::Notification {
            self.begin_job(actor, None, operation.key);
        }
        self.move_with(actor, channel);
        let step = self.add_step(actor, body);
        if let Some(job) = self.rig.router().line(channel).and_then(|line| self.job_of_turn.get(&line.turn)) {
            self.record.steps[step].attempt = *job;
        }
        self.record.batches.extend((operation.kind == OperationKind::Batch).then_some(step));
        self.sent.push(Sent { actor, channel, operation, step });
        self.start_now(actor, channel, operation);
    }

    fn start_now(&mut self, actor: ActorId, channel: ChannelId, operation: Operation) {
        self.actors[actor].is_last_step_undone =
            matches!(operation.effect, Effect::Reads | Effect::Tentative);
        self.rig.gate().start(channel);
        if operation.kind == OperationKind::Call {
            self.label_last_call(actor);
        }
    }

    /// All background work of the service has one name in `interleave.calls`.
    pub(super) fn label_last_call(&mut self, actor: ActorId) {
        let is_background = self.is_worker(actor) && self.process_of(actor) < self.rig.cast.service_processes;
        if !is_background && let Some(call) = self.rig.calls.borrow_mut().last_mut() {
            call["session"] = self.actor(actor).name.as_str().into();
        }
    }

    /// Notes that the statements of a process ended with it.
    pub(super) fn abandon_statements(&mut self, process: usize) {
        let (last, steps) = (self.record.steps.len() - 1, &self.record.steps);
        for sent in Vec::from_iter(self.sent.extract_if(.., |sent| steps[sent.step].process == process)) {
            if let Some(statement) = self.statement_mut(sent.step) {
                statement.resumed_after = Some(last);
                statement.is_finished = true;
            }
        }
    }

    /// Passes on the result of every operation that has ended, until the others all wait for a lock. `cause` is the index
    /// of the step that was just taken.
    pub(super) async fn collect(&mut self, cause: usize) -> Result<(), Halt> {
        while !self.sent.is_empty() && self.record.abort.is_none() {
            self.await_database().await?;
            let ended = self.sent.iter().enumerate().filter(|(_, sent)| !is_running(self.rig, sent.channel));
            let Some((index, &sent)) =
                ended.min_by_key(|(_, sent)| (sent.step != cause, sent.actor, sent.step))
            else {
                break;
            };
            self.actors[sent.actor].place = Some(self.record.steps[sent.step].process);
            self.release_job(sent.actor, self.record.steps[sent.step].attempt);
            let finished = self.rig.gate().finish(sent.channel);
            if sent.operation.kind == OperationKind::Preparation
                && self.execute_prepared(index, finished.as_ref()).await?
            {
                continue;
            }
            self.sent.remove(index);
            let overtook = |other: &Sent| other.step < sent.step && is_running(self.rig, other.channel);
            self.record.was_unusual |= sent.step != cause && self.sent.iter().any(overtook);
            self.note_result(sent, finished, cause);
            self.publish_changes(sent.actor).await?;
            self.check_for_sql_error(sent).await?;
            self.await_actor(sent.actor).await?;
        }
        Ok(())
    }

    /// Waits for the Bind that follows a Parse, and starts it as part of the same step. Tells whether it came. The driver
    /// may ask about types in between.
    async fn execute_prepared(&mut self, index: usize, prepared: Option<&Finished>) -> Result<bool, Failure> {
        let Sent { actor, channel, operation, step } = self.sent[index];
        if !has_succeeded(prepared) {
            return Ok(false);
        }
        let (pending, had_response) = (self.actors[actor].client.pending.clone(), self.has_response(actor));
        let has_next = |rig: &Rig| {
            let has_new_response =
                !had_response && pending.as_ref().is_some_and(|pending| pending.has_come());
            matches!(rig.router().stage(channel), Stage::Held | Stage::Closed) || has_new_response
        };
        self.rig.wait_until(EXECUTE_PREPARED, has_next).await?;
        let is_own = self.rig.router().held(Owner::Actor(actor)).any(|(id, _)| id == channel);
        let next =
            self.rig.router().operation(channel).filter(|next| is_own && next.shape == operation.shape);
        let (Some(next), Some(StepBody::Statement(mut statement))) = (next, self.step_of(channel)) else {
            return Ok(false);
        };
        statement.waits_for = self.statement_mut(step).and_then(|prepared| prepared.waits_for.take());
        self.record.steps[step].body = StepBody::Statement(statement);
        self.sent[index].operation = next;
        self.start_now(actor, channel, next);
        Ok(true)
    }

    /// Parallel operations with one SQL text are ordered by their parameters, which a Parse does not show. So those of
    /// them that only prepare do that at once. Tells whether there were any.
    pub(super) async fn reveal_parameters(&mut self, actor: ActorId) -> Result<bool, Failure> {
        let held = self.held_work(actor);
        let turn = |channel: ChannelId| self.rig.router().line(channel).map(|line| line.turn);
        let is_ambiguous = |&(channel, operation): &(ChannelId, Operation)| {
            let is_alike = |&(id, other): &(ChannelId, Operation)| {
                id != channel && other.shape == operation.shape && turn(id) == turn(channel)
            };
            operation.kind == OperationKind::Preparation
                && held.iter().any(is_alike)
                && !self.would_take_snapshot(channel)
        };
        let ambiguous = Vec::from_iter(held.iter().copied().filter(is_ambiguous));
        for &(channel, operation) in &ambiguous {
            if self.record.abort.is_none() {
                self.prepare_ahead(actor, channel, operation).await?;
            }
        }
        Ok(!ambiguous.is_empty())
    }

    fn would_take_snapshot(&self, channel: ChannelId) -> bool {
        let is_first = self.rig.router().line(channel).is_some_and(|line| !line.is_in_transaction());
        is_first && matches!(self.step_of(channel), Some(StepBody::Statement(held)) if held.has_snapshot)
    }

    /// Runs a Parse, and waits for its Bind. It is a step only if it fails.
    async fn prepare_ahead(
        &mut self,
        actor: ActorId,
        channel: ChannelId,
        operation: Operation,
    ) -> Result<(), Failure> {
        let Some(body) = self.step_of(channel) else { return Ok(()) };
        let limit = self.rig.file.timeout;
        self.rig.gate().start(channel);
        if !self.rig.wait_until(limit, |rig| !is_running(rig, channel)).await? {
            self.stall(actor, Stall::SlowStatement(limit));
            return Ok(());
        }
        let finished = self.rig.gate().finish(channel);
        if !has_succeeded(finished.as_ref()) {
            let sent = Sent { actor, channel, operation, step: self.add_step(actor, body) };
            self.note_result(sent, finished, sent.step);
            return self.check_for_sql_error(sent).await;
        }
        let has_next = |rig: &Rig| matches!(rig.router().stage(channel), Stage::Held | Stage::Closed);
        self.rig.wait_until(EXECUTE_PREPARED, has_next).await.map(drop)
    }

    /// Waits until every statement has ended or waits for a lock, and the server has resolved any deadlock.
    async fn await_database(&mut self) -> Result<(), Failure> {
        let (started, mut earlier) = (Instant::now(), None);
        // A timer takes a millisecond or two, so a statement that is likely to wait is looked at without one.
        let mut pause =
            if self.sent.iter().all(|sent| self.may_wait(sent)) { Duration::ZERO } else { LOCK_LOOK };
        let mut quick_looks = if pause.is_zero() { QUICK_LOOKS } else { 0 };
        loop {
            let channels = self.sent.iter().map(|sent| sent.channel);
            let running = Vec::from_iter(channels.filter(|channel| is_running(self.rig, *channel)));
            let has_one_ended = |rig: &Rig| running.iter().any(|channel| !is_running(rig, *channel));
            if running.is_empty() {
                return Ok(());
            } else if pause.is_zero() {
                self.rig.poll_sockets().await?;
            } else {
                self.rig.wait_until(pause, has_one_ended).await?;
            }
            if has_one_ended(self.rig) {
                earlier = None;
                pause = Duration::ZERO;
                continue;
            }
            let mut waits = self.rig.waits().await?;
            waits.retain(|(channel, _)| running.contains(channel));
            let is_deadlock = has_cycle(&waits);
            self.record.was_contended |= is_deadlock || waits.len() > 1;
            if waits.len() == running.len() && !is_deadlock && !self.waits_for_passing_work(&waits) {
                // A look is not atomic: one waiter may have moved and released another meanwhile.
                if waits.len() == 1 || earlier.as_ref() == Some(&waits) {
                    self.note_waits(&waits);
                    return Ok(());
                }
                earlier = Some(waits);
                pause = Duration::ZERO;
            } else if started.elapsed() > self.rig.file.timeout {
                let slow = self
                    .sent
                    .iter()
                    .rfind(|sent| running.contains(&sent.channel))
                    .map_or(0, |sent| sent.actor);
                self.stall(slow, Stall::SlowStatement(self.rig.file.timeout));
                return Ok(());
            } else {
                quick_looks = quick_looks.saturating_sub(1);
                earlier = None;
                pause = if quick_looks > 0 {
                    Duration::ZERO
                } else {
                    (pause * 2).clamp(LOCK_LOOK, LOCK_LOOK_MAX)
                };
            }
        }
    }

    /// Whether it is waiting already, or locks while another transaction holds locks.
    fn may_wait(&self, sent: &Sent) -> bool {
        let has_waited =
            self.record.steps[sent.step].statement().is_some_and(|statement| statement.waits_for.is_some());
        let mut others = self.rig.router().lines().filter(|(id, _)| *id != sent.channel);
        let are_locks_held =
            others.any(|(_, line)| line.backend().is_some_and(|backend| backend.may_hold_locks));
        has_waited
            || !is_running(self.rig, sent.channel)
            || sent.operation.effect == Effect::Tentative && are_locks_held
    }

    /// Such a wait ends by itself.
    fn waits_for_passing_work(&self, waits: &[(ChannelId, Vec<ChannelId>)]) -> bool {
        let is_passing = |id: &ChannelId| {
            self.rig
                .router()
                .line(*id)
                .is_some_and(|line| line.owner == Some(Owner::Unscheduled) && line.is_in_transaction())
        };
        waits.iter().any(|(_, blockers)| blockers.iter().all(is_passing))
    }

    fn note_waits(&mut self, waits: &[(ChannelId, Vec<ChannelId>)]) {
        for sent in self.sent.clone() {
            let Some((_, blockers)) = waits.iter().find(|(channel, _)| *channel == sent.channel) else {
                continue;
            };
            // A connection keeps its last owner, whose advisory lock may outlive its transactions.
            let owner = |id: &ChannelId| {
                let line = self.rig.router().line(*id)?;
                Some(match line.owner {
                    Some(Owner::Actor(actor)) => actor,
                    _ => self.rig.cast.worker_in(line.process),
                })
            };
            let mut actors = Vec::from_iter(blockers.iter().filter_map(owner));
            actors.sort_unstable();
            actors.dedup();
            let Some(statement) =
                self.statement_mut(sent.step).filter(|statement| statement.waits_for.is_none())
            else {
                continue;
            };
            statement.waits_for = Some(actors);
            self.doubt_lock_timeout(sent);
        }
    }

    fn doubt_lock_timeout(&mut self, sent: Sent) {
        let backend = self.rig.router().line(sent.channel).and_then(|line| line.backend());
        if backend.is_some_and(|backend| backend.has_lock_timeout)
            && !self.rig.file.assume.contains(&Assumption::NoTimeouts)
        {
            let statement = self.record.steps[sent.step].body.outline();
            self.doubt(sent.actor, Reason::LockTimeoutNotTried { statement });
        }
    }

    /// PostgreSQL keeps the advisory locks of each database apart, and several may have become one scratch database.
    fn doubt_merged_advisory_locks(&mut self, sent: Sent) {
        let statement = self.record.steps[sent.step].statement();
        let Some(database) = statement.filter(|it| takes_advisory_lock(&it.source)).map(|it| it.database)
        else {
            return;
        };
        let backend = self.rig.router().line(sent.channel).and_then(|line| line.backend());
        if let Some(reason) = self.rig.fleet.note_advisory_lock(database, backend.map(|it| it.asked_database))
        {
            self.doubt(sent.actor, reason);
        }
    }

    /// Keeps an error in the SQL of the first runs for the report. If a worker cannot go on after it, the test ends at
    /// once, since all that it would find follows from that error.
    async fn check_for_sql_error(&mut self, Sent { actor, step, .. }: Sent) -> Result<(), Failure> {
        let (process, before) = (self.place_of(actor), self.progress_of(actor));
        let statement = self.record.steps[step]
            .statement()
            .filter(|_| !self.timing.is_warm && !self.record.is_concurrent);
        let Some(doubt) = statement.and_then(|statement| self.rig.fleet.note_sql_error(process, statement))
        else {
            return Ok(());
        };
        if !self.is_worker(actor) {
            return Ok(());
        }
        let is_repeat =
            self.actors[actor].worker.sql_error.replace(doubt.clone()).is_some_and(|last| last == doubt);
        let has_gone_on = !is_repeat && self.await_progress_after_error(actor, before).await?;
        if has_gone_on { Ok(()) } else { Err(self.rig.give_up(doubt)) }
    }

    /// `finished` is none if the connection has closed.
    fn note_result(&mut self, sent: Sent, finished: Option<Finished>, cause: usize) {
        let Sent { actor, operation, step, .. } = sent;
        let waits_for = self.statement_mut(step).and_then(|statement| statement.waits_for.take());
        let (answer, has_effect) =
            finished.as_ref().map_or((0, false), |finished| (finished.answer, finished.has_effect));
        let is_closed = finished.is_none();
        if let Some(finished) = finished {
            self.record.steps[step].body = finished.step;
        }
        self.doubt_merged_advisory_locks(sent);
        let (mut has_failed, mut is_empty) = (false, false);
        if let Some(statement) = self.statement_mut(step) {
            statement.resumed_after = waits_for.as_ref().map(|_| cause.max(step));
            statement.waits_for = waits_for;
            statement.is_finished = true;
            statement.end = statement.end.or(is_closed.then_some(TransactionEnd::RolledBack));
            has_failed = statement.error.is_some();
            is_empty = statement.row_count == Some(0);
            let is_victim = statement.error.as_ref().is_some_and(|error| error.code == DEADLOCK);
            self.record.was_contended |= is_victim;
            self.record.was_unusual |= is_victim && step != cause;
        }
        // What a process sends after a script of Redis depends on how much that has found to do.
        let changed_keys = self.record.steps[step].command().map(|command| command.changes.len());
        self.extend_history(actor, hash((operation.shape, has_failed, is_empty, changed_keys)));
        self.record.shapes = hash((self.record.shapes, operation.shape));
        self.note_effect(actor, has_effect);
        self.leases.record(&self.record.steps, step, operation.shape);
        self.note_for_workers(actor, operation, step, has_effect);
        self.count_repeat(actor, operation, answer, step, has_effect);
        self.note_command(actor, step, operation.shape);
    }

    pub(super) fn note_effect(&mut self, actor: ActorId, has_effect: bool) {
        self.record.has_effect |= has_effect;
        if has_effect {
            self.actors[actor].worker.sql_error = None;
            let consumer = self.is_worker(actor).then(|| self.process_of(actor));
            self.rig.brokers.change(|broker| broker.note_effect(consumer));
        }
        if self.actor(actor).kind != ActorKind::Worker
            && let Some((request, _)) = self.request_of(actor)
        {
            self.record.answers.entry((actor, request)).or_default().effects += u32::from(has_effect);
        }
    }
}
