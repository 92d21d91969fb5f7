//! Delivers broker messages to consumers, and detects when they have been handled.
//!
//! - A delivery is a move that starts a job. The job lasts until no ack, commit or delete is outstanding.
//! - A busy consumer may get more messages, unless it has been seen to leave them waiting.
//! - A Kafka consumer that does not commit after a job uses auto-commit, whose commits become moves.
//! - A rebalance takes seconds, so it is a separate job only if the rebalance listener has an effect.
//!
//! Deliveries change the broker model and answer parked polls, but never touch the database.

use std::collections::BTreeMap;

use fake_brokers::{Broker, BrokerStep, Debt, Delivery};
use tokio::time::Instant;

use super::delays::Delay;
use super::inbox::Inbox;
use super::retries::HeldWork;
use super::waiting::Watch;
use super::{Choice, Halt, RunState, pauses};
use crate::limits::waits::{
    AUTO_COMMIT, DELETE, DISMISS_PAUSE, FETCH_PAUSE_MAX, LATE_COMMIT, POLL_ALLOWANCE, TIMER,
};
use crate::report::doubt::Stall;
use crate::step::ids::{ActorId, ProcessId};
use crate::transport::OperationKind;
use crate::transport::brokers::{commit_key, shape_of};
use crate::world::Testbed;
use crate::world::router::Owner;

#[derive(Default)]
pub(super) struct Deliveries {
    /// The number of deliveries in each consumer's current job.
    open: BTreeMap<ActorId, u32>,
    /// A hash of the source of the message that started each consumer's current job.
    busy_with: BTreeMap<ActorId, u64>,
    /// Maps each turn (one resumption of a consumer by the scheduler) to its job number, as jobs may overlap.
    job_of_turn: BTreeMap<u64, u32>,
}

impl Deliveries {
    /// Whether the actor's present job came from a broker.
    pub(super) fn is_open(&self, actor: ActorId) -> bool {
        self.open.contains_key(&actor)
    }

    /// Registers a delivery or rebalance in progress, and makes the consumer the running actor.
    pub(super) fn open(&mut self, state: &mut RunState, actor: ActorId) {
        *self.open.entry(actor).or_default() += 1;
        self.begin_turn(state, actor, state.lane(actor).jobs);
    }

    /// Ends the actor's message handling, and returns whether any was in progress.
    pub(super) fn close(&mut self, actor: ActorId) -> bool {
        self.open.remove(&actor).is_some()
    }

    /// Makes `actor` the running actor. If it is a consumer, attributes its next operations to `job`.
    pub(crate) fn begin_turn(&mut self, state: &mut RunState, actor: ActorId, job: u32) {
        let turn = state.begin_turn(actor);
        if self.is_open(actor) {
            self.job_of_turn.insert(turn, job);
        }
    }

    pub(crate) fn job_of_turn(&self, turn: u64) -> Option<u32> {
        self.job_of_turn.get(&turn).copied()
    }

    pub(super) fn choices(&self, state: &RunState, actor: ActorId) -> Vec<Choice> {
        let (inbox, brokers) = (Inbox::of(state, actor), &state.testbed.brokers);
        // A held broker operation would block anything that a second handler sends to the broker.
        let has_broker_step = || state.held(actor).iter().any(|(_, held)| held.kind == OperationKind::Broker);
        if !state.is_under_way(actor) {
            return inbox.singles_and_batches();
        } else if !self.is_open(actor) || state.lane(actor).is_blocked || has_broker_step() {
            return Vec::new();
        }
        let (process, busy_with) = (state.process_of(actor), *self.busy_with.get(&actor).unwrap_or(&0));
        inbox.singles(|next| {
            if !next.step.is_delivery() || next.is_deferred {
                false
            } else if state.record.variation().floods_consumers {
                brokers.ask(|broker| broker.can_deliver(std::slice::from_ref(next)))
            } else {
                !brokers.leaves_waiting(process, busy_with, next) && inbox.is_only_taker(next)
            }
        })
    }

    /// Records the message that started an idle consumer's job, and how fast the consumer reacted.
    pub(crate) fn note_first(&mut self, state: &mut RunState, watch: &Watch, message: &Delivery) {
        self.busy_with.insert(watch.actor(), shape_of(&message.step));
        let held = state.router().held(Owner::Actor(watch.actor()));
        let reaction = held.map(|(_, line)| line.arrived - watch.since()).min().unwrap_or_default();
        state.timing.longest_reaction = state.timing.longest_reaction.max(reaction);
    }

    /// Records that a busy consumer does not handle this kind of message concurrently.
    pub(crate) fn note_left_waiting(&self, state: &mut RunState, actor: ActorId, message: &Delivery) {
        let (process, busy_with) = (state.process_of(actor), *self.busy_with.get(&actor).unwrap_or(&0));
        state.testbed.brokers.note_left_waiting(process, busy_with, message);
    }

    /// Waits until a silent consumer acknowledges its messages or sends another operation, since its handler
    /// may just be sleeping. In a state not seen before (`is_new`), also waits for its next poll.
    pub(crate) async fn await_end(
        &self,
        state: &mut RunState<'_>,
        watch: &Watch,
        is_new: bool,
    ) -> Result<(), Halt> {
        let (actor, process) = (watch.actor(), state.process_of(watch.actor()));
        // A consumer that leaves the broker without settling its message owes nothing, but is about to exit.
        let own = state.record.steps().iter().filter(|step| step.actor == actor);
        let last = own.rev().find_map(|step| step.broker());
        // A Kafka client may leave its group and restart after several failures, even in a known state.
        let must_poll =
            is_new || state.testbed.brokers.has_kafka() || last.is_some_and(BrokerStep::is_delivery);
        let has_ended = |testbed: &Testbed| {
            let has_polled = !must_poll || testbed.brokers.is_subscribed(process);
            let is_paid = testbed.brokers.debt(process).is_none_or(|debt| debt == Debt::Delete && !is_new);
            has_polled && is_paid && !testbed.router().has_open_transaction(actor)
        };
        if self.open.get(&actor) > Some(&1)
            || state.testbed.brokers.ask(|broker| broker.may_seek(process.get()))
        {
            // Also wait for the process to idle: one handler may have acknowledged another's message, and a
            // client's own thread may fetch before the handler has paused or sought.
            state.testbed.await_idle(process).await?;
        }
        state.testbed.brokers.change(|broker| broker.expect_fetch(process.get()));
        // Handlers rarely fail in the warm-up runs, so a silent one there is probably at work in another thread.
        let time_to_delete = if state.timing.is_warm { DELETE } else { DELETE.max(state.timeout()) };
        let (since, mut pause, mut is_commit_late) = (Instant::now(), DISMISS_PAUSE, false);
        let until_late = || LATE_COMMIT.checked_sub(since.elapsed()).unwrap_or(FETCH_PAUSE_MAX);
        while !watch.wait_or(state.testbed, pause.min(until_late()), has_ended).await? {
            if !is_commit_late
                && since.elapsed() > LATE_COMMIT
                && state.testbed.brokers.debt(process) == Some(Debt::Commit)
            {
                // On a busy machine, the handler may only be waiting for a core.
                state.testbed.await_idle(process).await?;
                is_commit_late = !watch.has_progress(state.testbed);
                continue;
            }
            let has_fetched = !state.testbed.brokers.ask(|broker| broker.owes_fetch(process.get()));
            let limit = match state.testbed.brokers.debt(process) {
                Some(Debt::Commit) if has_fetched && since.elapsed() > AUTO_COMMIT => {
                    return learn_timer(state, process);
                }
                Some(Debt::Delete) if since.elapsed() > time_to_delete => return Ok(()),
                Some(Debt::Ack) => state.timeout(),
                _ => state.timeout() + POLL_ALLOWANCE,
            };
            if since.elapsed() > limit {
                let stall = match state.testbed.brokers.debt(process) {
                    Some(Debt::Ack) => Stall::NoAck(limit),
                    Some(Debt::Rejoin) => Stall::NoRejoin(limit),
                    _ => Stall::SilentConsumer(limit),
                };
                state.stall(actor, stall);
                return Ok(());
            }
            if has_fetched && state.testbed.brokers.debt(process) == Some(Debt::Commit) {
                // The handler may still pause its partition, which only a later fetch shows.
                state.testbed.brokers.change(|broker| broker.expect_fetch(process.get()));
            }
            pauses::detect(state, watch, since.elapsed()).await?;
            state.testbed.gate().dismiss_polls(process);
            state.testbed.brokers.change(|broker| broker.dismiss_fetches(process.get()));
            pause = FETCH_PAUSE_MAX.min(2 * pause);
        }
        if !watch.has_progress(state.testbed) && state.testbed.brokers.ask(Broker::paused_backlogs).is_empty()
        {
            Delay::Silence.note(state, actor, since);
        }
        let has_commit = state.held_work(actor).iter().any(|(_, operation)| operation.key == commit_key());
        if has_commit && is_commit_late { learn_timer(state, process) } else { Ok(()) }
    }
}

/// Records that a consumer uses auto-commit, and restarts the search unless this is a warm-up run.
fn learn_timer(state: &mut RunState, process: ProcessId) -> Result<(), Halt> {
    let (is_first_run, had_news) = (!state.timing.is_warm, state.testbed.brokers.ask(Broker::has_news));
    state.testbed.brokers.change(|broker| broker.learn_timer(process.get()));
    state.timing.forget();
    if is_first_run && !had_news && state.testbed.brokers.take_news() {
        state.timing.is_outdated = true;
        return Ok(());
    }
    Err(Halt::Learned)
}

/// Waits until the consumer polls for `batch`. Gives up early on a busy consumer, which may not poll.
pub(crate) async fn await_receiver(
    state: &mut RunState<'_>,
    actor: ActorId,
    batch: &[Delivery],
) -> Result<(), Halt> {
    let (process, since) = (state.process_of(actor), Instant::now());
    let is_overlap = state.is_under_way(actor);
    let can_deliver = |testbed: &Testbed| testbed.brokers.ask(|broker| broker.can_deliver(batch));
    let limit = state.timeout() + POLL_ALLOWANCE;
    while !can_deliver(state.testbed) && !state.notice_exit() {
        if since.elapsed() > limit {
            state.stall(actor, Stall::NoFetch(limit));
            break;
        }
        if is_overlap && since.elapsed() > TIMER {
            break;
        }
        state.testbed.brokers.change(|broker| broker.dismiss_polls(process.get()));
        state.testbed.gate().dismiss_polls(process);
        state.testbed.wait_until(DISMISS_PAUSE, can_deliver).await?;
    }
    Delay::Poll.note(state, actor, since);
    Ok(())
}

/// Delivers a batch and returns its steps. In a stress run, also fills the consumer's prefetch capacity.
pub(crate) fn hand_over(state: &mut RunState, actor: ActorId, batch: &[Delivery]) -> Vec<BrokerStep> {
    let deliver = |batch: &[Delivery]| state.testbed.brokers.change(|broker| broker.deliver(batch));
    let mut steps = deliver(batch);
    if state.record.variation().floods_consumers {
        steps.extend(std::iter::from_fn(|| {
            let inbox = Inbox::of(state, actor);
            let mut waiting = inbox.messages().iter().filter(|message| !message.is_deferred);
            waiting.find_map(|message| deliver(std::slice::from_ref(message)).pop())
        }));
        if steps.len() > 1 {
            state.record.note_overlap();
        }
    }
    steps
}

/// Waits until a consumer of Kafka has joined its group again or sends something. Returns false if it stalls.
pub(crate) async fn await_rejoin(state: &mut RunState<'_>, watch: &Watch) -> Result<bool, Halt> {
    let (process, limit) = (state.process_of(watch.actor()), state.timeout() + POLL_ALLOWANCE);
    let is_back = |testbed: &Testbed| testbed.brokers.debt(process) != Some(Debt::Rejoin);
    while watch.since().elapsed() <= limit {
        state.testbed.brokers.change(|broker| broker.dismiss_fetches(process.get()));
        state.testbed.gate().dismiss_polls(process);
        if watch.wait_or(state.testbed, DISMISS_PAUSE, is_back).await? {
            Delay::Rebalance.note(state, watch.actor(), watch.since());
            return Ok(true);
        }
    }
    state.stall(watch.actor(), Stall::NoRejoin(limit));
    Ok(false)
}

/// Restarts the search if a rebalance listener sent an operation or skipped the `taken_over` message.
pub(crate) fn check_listener(
    state: &mut RunState,
    watch: &Watch,
    taken_over: Option<&Delivery>,
) -> Result<(), Halt> {
    let (process, has_acted) = (state.process_of(watch.actor()), watch.has_progress(state.testbed));
    state.testbed.brokers.change(|broker| broker.learn_listener(process.get(), has_acted));
    let inbox = Inbox::of(state, watch.actor());
    let has_sought = taken_over
        .is_some_and(|taken| inbox.messages().iter().all(|next| next.step.messages != taken.step.messages));
    if has_acted
        || has_sought && state.testbed.brokers.change(|broker| broker.activate_listeners(process.get()))
    {
        state.timing.forget();
        return Err(Halt::Learned);
    }
    Ok(())
}

/// Waits until the real timer of an idle Kafka consumer has tried to commit its records, or should have.
pub(crate) async fn await_commit_timer(state: &mut RunState<'_>, actor: ActorId) -> Result<(), Halt> {
    let (process, paused) = (state.process_of(actor), HeldWork::of_others(state, |other| other != actor));
    let has_fired =
        |testbed: &Testbed| !testbed.brokers.ask(|broker| broker.owes_timer_commit(process.get()));
    let since = Instant::now();
    while since.elapsed() < AUTO_COMMIT && !state.testbed.wait_until(FETCH_PAUSE_MAX, has_fired).await? {
        // Some clients commit only between two fetches.
        state.testbed.brokers.change(|broker| broker.dismiss_fetches(process.get()));
    }
    state.testbed.await_idle(process).await?;
    paused.excuse_timeouts(state);
    Ok(())
}

/// Simulates a Kafka auto-commit, because the client's real timer is not deterministic.
pub(crate) fn auto_commit(
    state: &mut RunState,
    actor: ActorId,
    commit: fn(&mut Broker, usize) -> Option<BrokerStep>,
) {
    if let Some(step) = state.testbed.brokers.change(|broker| commit(broker, state.process_of(actor).get())) {
        state.add_step(actor, step);
    }
}

#[cfg(test)]
mod tests {
    use crate::run::fixture::*;

    #[test]
    fn a_delivery_is_open_until_its_message_is_deleted() {
        with_run(WITH_WORKER, message_queue(), async |run| {
            assert!(run.deliveries.choices(&run.state, WORKER).is_empty());
            play(run, &[ANN, ANN, ANN, BOB, BOB, BOB, WORKER]).await;
            assert!(run.deliveries.is_open(WORKER));
            assert!(run.deliveries.choices(&run.state, WORKER).is_empty());
            play(run, &[WORKER]).await;
            assert!(!run.deliveries.is_open(WORKER));
            assert_eq!(run.deliveries.choices(&run.state, WORKER).len(), 1);
        });
    }
}
