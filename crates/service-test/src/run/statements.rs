//! Tracks in-flight operations: detects lock waits, records steps, and forwards results.
//!
//! Results are forwarded one at a time. Otherwise a commit that wakes a lock waiter would let two requests
//! run at once. The caller applies each result to jobs, leases and retry loops.

use std::collections::BTreeSet;
use std::time::Duration;

use sql_check::Failure;
use sql_check::external::has_cycle;
use tokio::time::Instant;

use super::RunState;
use super::waiting::Watch;
use crate::file::Assumption;
use crate::limits::waits::{EXECUTE_PREPARED, LOCK_LOOK, LOCK_LOOK_MAX};
use crate::report::doubt::{Reason, Stall};
use crate::step::ids::{ActorId, ChannelId, ProcessId, StepId};
use crate::step::tokens::words;
use crate::step::{StepBody, TransactionEnd, hash};
use crate::transport::{Effect, Finished, Operation, OperationKind, Stage};
use crate::world::Testbed;
use crate::world::driver::Waits;
use crate::world::metrics::looks_like_metric;
use crate::world::router::{Line, Owner};

/// How many lock-wait checks run back to back when a statement has probably just blocked or resumed.
const QUICK_LOOKS: u8 = 3;
const DEADLOCK: &str = "40P01";

/// An operation that was released to its server, and whose result has not been forwarded yet.
#[derive(Clone, Copy)]
pub(super) struct Sent {
    pub actor: ActorId,
    pub step: StepId,
    channel: ChannelId,
    operation: Operation,
}

/// An operation whose result has been forwarded to the process.
#[derive(Clone, Copy)]
pub(super) struct Completed {
    pub actor: ActorId,
    pub step: StepId,
    pub operation: Operation,
    /// A hash of the result.
    pub answer: u64,
    pub has_effect: bool,
}

#[derive(Default)]
pub(super) struct Statements(Vec<Sent>);

impl Statements {
    /// Starts a held operation, and returns its step.
    pub(super) async fn start(
        &mut self,
        state: &mut RunState<'_>,
        actor: ActorId,
        id: ChannelId,
    ) -> Option<StepId> {
        // Let existing waiters pass their one deadlock check, so the statement closing a cycle is the victim.
        if state.router().operation(id)?.effect == Effect::Tentative && !self.0.is_empty() {
            tokio::time::sleep(2 * LOCK_LOOK).await;
        }
        let (operation, body) = state.router().operation(id).zip(state.router().step(id))?;
        state.move_with(actor, id);
        if operation.effect == Effect::Reads && body.statement().is_some_and(looks_like_metric) {
            let (state_hash, uptime) =
                (state.lane(actor).history, state.testbed.fleet.uptime(state.place_of(actor)));
            state.testbed.background_mut().metrics.note_step(operation.key, state_hash, uptime);
        }
        let step = state.add_step(actor, body);
        if operation.kind == OperationKind::Batch {
            state.record.note_batch(step);
        }
        self.0.push(Sent { actor, channel: id, operation, step }.start(state));
        Some(step)
    }

    fn remove(&mut self, state: &mut RunState, sent: Sent) {
        self.0.retain(|other| other.step != sent.step);
        state.set_blocked(sent.actor, self.0.iter().any(|other| other.actor == sent.actor));
    }

    /// Marks the in-flight statements of a killed process as finished.
    pub(crate) fn abandon(&mut self, state: &mut RunState, process: ProcessId) {
        let last = state.record.steps().next_key() - 1;
        for sent in self.0.clone() {
            if state.record.steps()[sent.step].process == process {
                self.remove(state, sent);
                let Some(statement) = state.record.statement_mut(sent.step) else { continue };
                statement.resumed_after = Some(last);
                statement.is_finished = true;
            }
        }
    }

    /// Waits for an operation to complete, preferring step `cause`. Returns `None` if all are blocked.
    pub(crate) async fn next_ended(
        &self,
        state: &mut RunState<'_>,
        cause: StepId,
    ) -> Result<Option<Sent>, Failure> {
        if state.record.is_aborted() {
            return Ok(None);
        }
        self.await_database(state).await?;
        let ended = self.0.iter().filter(|sent| !is_running(state.testbed, sent.channel));
        Ok(ended.min_by_key(|sent| (sent.step != cause, sent.actor, sent.step)).copied())
    }

    /// Forwards a result to its process. Returns `None` for a Parse whose Bind continues the same step.
    pub(super) async fn finish(
        &mut self,
        state: &mut RunState<'_>,
        sent: Sent,
        cause: StepId,
    ) -> Result<Option<Completed>, Failure> {
        let finished = state.testbed.gate().finish(sent.channel);
        let is_prepared =
            sent.operation.kind == OperationKind::Preparation && has_succeeded(finished.as_ref());
        if is_prepared && let Some(bind) = sent.execute_prepared(state).await? {
            for parse in self.0.iter_mut().filter(|parse| parse.step == sent.step) {
                *parse = bind;
            }
            return Ok(None);
        }
        self.remove(state, sent);
        let overtook = |other: &Sent| other.step < sent.step && is_running(state.testbed, other.channel);
        if sent.step != cause && self.0.iter().any(overtook) {
            state.record.note_unusual_choice();
        }
        Ok(Some(sent.record_result(state, finished, cause)))
    }

    /// Waits until every statement has ended or waits for a lock, and the server has resolved any deadlock.
    async fn await_database(&self, state: &mut RunState<'_>) -> Result<(), Failure> {
        let (started, mut earlier) = (Instant::now(), None);
        // Sleeping costs 1-2 ms, so check at once if the statements are likely to block.
        let mut pause =
            if self.0.iter().all(|sent| sent.may_wait(state)) { Duration::ZERO } else { LOCK_LOOK };
        let mut quick_looks = if pause.is_zero() { QUICK_LOOKS } else { 0 };
        loop {
            let channels = self.0.iter().map(|sent| sent.channel);
            let running: Vec<_> = channels.filter(|channel| is_running(state.testbed, *channel)).collect();
            let has_one_ended =
                |testbed: &Testbed| running.iter().any(|channel| !is_running(testbed, *channel));
            if running.is_empty() {
                return Ok(());
            } else if pause.is_zero() {
                state.testbed.poll_sockets().await?;
            } else {
                state.testbed.wait_until(pause, has_one_ended).await?;
            }
            if has_one_ended(state.testbed) {
                earlier = None;
                pause = Duration::ZERO;
                continue;
            }
            let mut waits = state.testbed.waits().await?;
            waits.retain(|(channel, _)| running.contains(channel));
            let numbers = |channels: &[ChannelId]| channels.iter().map(|channel| channel.get()).collect();
            let graph = waits.iter().map(|(waiter, holders)| (waiter.get(), numbers(holders))).collect();
            let is_deadlock = has_cycle(&graph);
            if is_deadlock || waits.len() > 1 {
                state.record.note_contention();
            }
            if waits.len() == running.len() && !is_deadlock && !waits_for_passing_work(state.testbed, &waits)
            {
                // Reading lock waits is not atomic, so with several waiters require two equal readings.
                if waits.len() == 1 || earlier.as_ref() == Some(&waits) {
                    for sent in &self.0 {
                        sent.note_wait(state, &waits);
                    }
                    return Ok(());
                }
                earlier = Some(waits);
                pause = Duration::ZERO;
            } else if started.elapsed() > state.testbed.file.timeout {
                let slow = self.0.iter().rfind(|sent| running.contains(&sent.channel));
                state.stall(
                    slow.map_or(ActorId::FIRST, |sent| sent.actor),
                    Stall::SlowStatement(state.testbed.file.timeout),
                );
                return Ok(());
            } else {
                quick_looks = quick_looks.saturating_sub(1);
                earlier = None;
                let longer = (pause * 2).clamp(LOCK_LOOK, LOCK_LOOK_MAX);
                pause = if quick_looks > 0 { Duration::ZERO } else { longer };
            }
        }
    }
}

impl Sent {
    fn start(self, state: &mut RunState) -> Self {
        let is_undone = matches!(self.operation.effect, Effect::Reads | Effect::Tentative);
        state.set_last_step_undone(self.actor, is_undone);
        state.set_blocked(self.actor, true);
        state.start(self.actor, self.channel);
        self
    }

    /// Waits for the Bind that follows a Parse, and starts it. The driver may ask about types in between.
    async fn execute_prepared(self, state: &mut RunState<'_>) -> Result<Option<Self>, Failure> {
        let Self { actor, channel, operation, step } = self;
        let watch = Watch::of(state, actor);
        let has_gone_on = |testbed: &Testbed| has_next(testbed, channel) || watch.has_new_response();
        state.testbed.wait_until(EXECUTE_PREPARED, has_gone_on).await?;
        let is_own = state.router().held(Owner::Actor(actor)).any(|(id, _)| id == channel);
        let next = state.router().operation(channel).filter(|next| is_own && next.shape == operation.shape);
        let (Some(next), Some(StepBody::Statement(mut bind))) = (next, state.router().step(channel)) else {
            return Ok(None);
        };
        bind.waits_for = state.record.statement_mut(step).and_then(|parse| parse.waits_for.take());
        state.record.update_step(step, StepBody::Statement(bind));
        Ok(Some(Self { operation: next, ..self }.start(state)))
    }

    /// Whether to check at once for a lock wait: the statement has waited, has ended, or may hit a lock.
    fn may_wait(&self, state: &RunState) -> bool {
        let has_waited = state.record.steps()[self.step]
            .statement()
            .is_some_and(|statement| statement.waits_for.is_some());
        let mut others = state.router().lines().filter(|(id, _)| *id != self.channel);
        let are_locks_held =
            others.any(|(_, line)| line.backend().is_some_and(|backend| backend.may_hold_locks));
        has_waited
            || !is_running(state.testbed, self.channel)
            || self.operation.effect == Effect::Tentative && are_locks_held
    }

    /// Records for which actors the statement waits, the first time that it does.
    fn note_wait(&self, state: &mut RunState, waits: &Waits) {
        let Some((_, blockers)) = waits.iter().find(|(channel, _)| *channel == self.channel) else { return };
        // Blame the connection's last owner, since an advisory lock can outlive its transaction.
        let owner = |line: &Line| match line.owner {
            Some(Owner::Actor(actor)) => actor,
            _ => state.testbed.cast.worker_in(line.process),
        };
        let actors: BTreeSet<_> =
            blockers.iter().filter_map(|id| state.router().line(*id)).map(owner).collect();
        let statement = state.record.statement_mut(self.step);
        let Some(statement) = statement.filter(|statement| statement.waits_for.is_none()) else { return };
        statement.waits_for = Some(actors.into_iter().collect::<Vec<_>>());
        let backend = state.router().line(self.channel).and_then(Line::backend);
        let may_time_out = backend.is_some_and(|backend| backend.has_lock_timeout);
        if may_time_out && !state.testbed.file.assume.contains(&Assumption::NoTimeouts) {
            let statement = state.record.steps()[self.step].body.outline();
            state.doubt(self.actor, Reason::LockTimeoutNotTried { statement });
        }
    }

    /// Records the operation's result and any advisory lock. `finished` is `None` after a disconnect.
    fn record_result(self, state: &mut RunState, finished: Option<Finished>, cause: StepId) -> Completed {
        let Self { actor, operation, step, channel } = self;
        let waits_for = state.record.statement_mut(step).and_then(|statement| statement.waits_for.take());
        let (answer, has_effect) =
            finished.as_ref().map_or((0, false), |finished| (finished.answer, finished.has_effect));
        let is_closed = finished.is_none();
        if let Some(finished) = finished {
            state.record.update_step(step, finished.step);
        }
        let backend = state.router().line(channel).and_then(Line::backend);
        if let Some(lock) =
            state.record.steps()[step].statement().filter(|sql| takes_advisory_lock(&sql.source))
            && let Some(reason) = state.testbed.fleet.note_advisory_lock(lock.database, backend)
        {
            state.doubt(actor, reason);
        }
        let (mut has_failed, mut is_empty) = (false, false);
        if let Some(statement) = state.record.statement_mut(step) {
            statement.resumed_after = waits_for.as_ref().map(|_| cause.max(step));
            statement.waits_for = waits_for;
            statement.is_finished = true;
            statement.end = statement.end.or(is_closed.then_some(TransactionEnd::RolledBack));
            has_failed = statement.error.is_some();
            is_empty = statement.row_count == Some(0);
            let is_victim = statement.error.as_ref().is_some_and(|error| error.code == DEADLOCK);
            if is_victim {
                state.record.note_contention();
            }
            if is_victim && step != cause {
                state.record.note_unusual_choice();
            }
        }
        // Include the number of changed keys, because it affects what follows a Redis script.
        let changed_keys = state.record.steps()[step].command().map(|command| command.changes.len());
        state.extend_history(actor, hash((operation.shape, has_failed, is_empty, changed_keys)));
        state.record.add_shape(operation.shape);
        Completed { actor, step, operation, answer, has_effect }
    }
}

fn is_running(testbed: &Testbed, channel: ChannelId) -> bool {
    testbed.router().stage(channel) == Stage::Running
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

fn has_next(testbed: &Testbed, channel: ChannelId) -> bool {
    matches!(testbed.router().stage(channel), Stage::Held | Stage::Closed)
}

/// Whether a statement waits only for unscheduled work, which ends by itself.
fn waits_for_passing_work(testbed: &Testbed, waits: &Waits) -> bool {
    let is_passing = |line: &Line| line.owner == Some(Owner::Unscheduled) && line.is_in_transaction();
    waits
        .iter()
        .any(|(_, blockers)| blockers.iter().all(|id| testbed.router().line(*id).is_some_and(is_passing)))
}

/// Returns the actor's concurrent Parse messages with identical SQL. These must run ahead, because ordering
/// them deterministically needs the parameters from their Bind messages.
pub(crate) fn ambiguous_parses(state: &RunState, actor: ActorId) -> Vec<ChannelId> {
    let (held, router) = (state.held_work(actor), state.router());
    let turn = |id: ChannelId| router.line(id).map(|line| line.turn);
    let takes_snapshot = |id: ChannelId| {
        router.line(id).is_some_and(|line| !line.is_in_transaction())
            && matches!(router.step(id), Some(StepBody::Statement(parse)) if parse.has_snapshot)
    };
    let mut ambiguous = Vec::new();
    for &(id, parse) in held.iter().filter(|(_, held)| held.kind == OperationKind::Preparation) {
        let alike = held.iter().filter(|(other, held)| held.shape == parse.shape && turn(*other) == turn(id));
        if alike.count() > 1 && !takes_snapshot(id) {
            ambiguous.push(id);
        }
    }
    ambiguous
}

/// Runs a Parse, and waits for its Bind. Only a Parse that fails is a step, and is returned.
pub(crate) async fn prepare_ahead(
    state: &mut RunState<'_>,
    actor: ActorId,
    channel: ChannelId,
) -> Result<Option<Completed>, Failure> {
    let held = state.router().operation(channel).zip(state.router().step(channel));
    let Some((operation, body)) = held.filter(|_| !state.record.is_aborted()) else { return Ok(None) };
    let limit = state.testbed.file.timeout;
    state.testbed.gate().start(channel);
    if !state.testbed.wait_until(limit, |testbed| !is_running(testbed, channel)).await? {
        state.stall(actor, Stall::SlowStatement(limit));
        return Ok(None);
    }
    let finished = state.testbed.gate().finish(channel);
    if !has_succeeded(finished.as_ref()) {
        let sent = Sent { actor, channel, operation, step: state.add_step(actor, body) };
        return Ok(Some(sent.record_result(state, finished, sent.step)));
    }
    state.testbed.wait_until(EXECUTE_PREPARED, |testbed| has_next(testbed, channel)).await?;
    Ok(None)
}

#[cfg(test)]
mod tests {
    use crate::run::fixture::*;
    use crate::step::ids::StepId;

    #[test]
    fn a_waiter_names_its_blocker_and_resumes_after_the_unlock() {
        let system = System::default().route("/", async |process: Process| {
            process.lock().await;
            process.unlock().await;
            200
        });
        with_run("", system, async |run| {
            play(run, &[ANN, ANN, BOB, BOB]).await;
            assert!(run.state.lane(BOB).is_blocked);
            play(run, &[ANN]).await;
            assert!(!run.state.lane(BOB).is_blocked);
            let waiter = run.record().steps()[StepId::new(3)].statement().unwrap();
            assert_eq!(
                (waiter.waits_for.clone(), waiter.resumed_after),
                (Some(vec![ANN]), Some(StepId::new(4)))
            );
        });
    }
}
