//! The jobs that a broker's messages begin: hands the messages over, and waits for the end of their handling.
//!
//! - A delivery is a move, and begins a job. The job lasts until the consumer owes the broker nothing.
//! - A consumer may get further messages during a job, except those that it has been seen to leave waiting.
//! - A consumer of Kafka that does not commit at the end of its job has a timer, whose commits then become moves.
//! - A rebalance waits for a heartbeat, which takes seconds. So it is a job of its own only if its listener matters.
//!
//! Deliveries change the broker's model and dismiss parked polls, and never touch the database.

use std::collections::BTreeMap;

use broker::{Broker, Debt, Delivery, Step};
use tokio::time::Instant;

use super::inbox::Inbox;
use super::waiting::Watch;
use super::{Choice, Halt, Scene};
use crate::limits::waits::{
    AUTO_COMMIT, DELETE, DISMISS_PAUSE, FETCH_PAUSE_MAX, LATE_COMMIT, POLL_ALLOWANCE, TIMER,
};
use crate::report::doubt::Stall;
use crate::step::ActorId;
use crate::transport::OperationKind;
use crate::transport::brokers::{commit_key, shape_of};
use crate::world::Rig;
use crate::world::router::Owner;

#[derive(Default)]
pub struct Deliveries {
    /// By consumer: how many deliveries its present job has got.
    open: BTreeMap<ActorId, u32>,
    /// By consumer: the source of the message with which its job began.
    busy_with: BTreeMap<ActorId, u64>,
    /// By turn of the router: the job that sent what came then. A consumer's jobs may overlap.
    job_of_turn: BTreeMap<u64, u32>,
}

impl Deliveries {
    /// Whether the actor's present job came from a broker.
    pub fn is_open(&self, actor: ActorId) -> bool {
        self.open.contains_key(&actor)
    }

    /// Counts a delivery or a rebalance, and gives the consumer its turn.
    pub fn open(&mut self, scene: &mut Scene, actor: ActorId) {
        *self.open.entry(actor).or_default() += 1;
        self.begin_turn(scene, actor, scene.lane(actor).jobs);
    }

    /// Tells whether the actor had a job from a broker.
    pub fn close(&mut self, actor: ActorId) -> bool {
        self.open.remove(&actor).is_some()
    }

    /// Gives any actor its turn, and for a consumer remembers which job that is for.
    pub fn begin_turn(&mut self, scene: &mut Scene, actor: ActorId, job: u32) {
        let turn = scene.begin_turn(actor);
        self.job_of_turn.extend(self.is_open(actor).then_some((turn, job)));
    }

    pub fn job_of_turn(&self, turn: u64) -> Option<u32> {
        self.job_of_turn.get(&turn).copied()
    }

    pub fn choices(&self, scene: &Scene, actor: ActorId) -> Vec<Choice> {
        let (inbox, brokers) = (Inbox::of(scene, actor), &scene.rig.brokers);
        // Whatever the next handler sends to the broker would wait behind such a step.
        let has_broker_step = || scene.held(actor).iter().any(|(_, held)| held.kind == OperationKind::Broker);
        if !scene.is_under_way(actor) {
            return inbox.singles_and_batches();
        } else if !self.is_open(actor) || scene.lane(actor).is_blocked || has_broker_step() {
            return Vec::new();
        }
        let (process, busy_with) = (scene.process_of(actor), *self.busy_with.get(&actor).unwrap_or(&0));
        inbox.singles(|next| match scene.record.variation().floods_consumers {
            _ if !next.step.is_delivery() || next.is_deferred => false,
            true => brokers.ask(|broker| broker.can_deliver(std::slice::from_ref(next))),
            false => !brokers.leaves_waiting(process, busy_with, next) && inbox.is_only_taker(next),
        })
    }

    /// Takes in how an idle consumer has reacted to a message.
    pub fn note_first(&mut self, scene: &mut Scene, watch: &Watch, message: &Delivery) {
        self.busy_with.insert(watch.actor(), shape_of(&message.step));
        let held = scene.router().held(Owner::Actor(watch.actor()));
        let reaction = held.map(|(_, line)| line.arrived - watch.since()).min().unwrap_or_default();
        scene.timing.longest_reaction = scene.timing.longest_reaction.max(reaction);
    }

    /// Learns that a consumer at work has left a further message waiting.
    pub fn note_left_waiting(&self, scene: &mut Scene, actor: ActorId, message: &Delivery) {
        let (process, busy_with) = (scene.process_of(actor), *self.busy_with.get(&actor).unwrap_or(&0));
        scene.rig.brokers.note_left_waiting(process, busy_with, message);
    }

    /// Waits until a consumer that has nothing held pays what it owes or goes on, since it may only be sleeping in its
    /// handler. The next poll of a queue is awaited only in a state that `is_new`.
    pub async fn await_end(&self, scene: &mut Scene<'_>, watch: &Watch, is_new: bool) -> Result<(), Halt> {
        let (actor, process) = (watch.actor(), scene.process_of(watch.actor()));
        let has_ended = |rig: &Rig| {
            let has_polled = !is_new || rig.brokers.is_subscribed(process);
            let is_paid = rig.brokers.debt(process).is_none_or(|debt| debt == Debt::Delete && !is_new);
            has_polled && is_paid && !rig.router().has_open_transaction(actor)
        };
        if self.open.get(&actor) > Some(&1) {
            // One handler may have acknowledged the message of another, which then owes nothing.
            scene.rig.await_idle(process).await?;
        }
        scene.rig.brokers.change(|broker| broker.expect_fetch(process));
        let (since, mut pause) = (Instant::now(), DISMISS_PAUSE);
        while !watch.wait_or(scene.rig, pause, has_ended).await? {
            let limit = match scene.rig.brokers.debt(process) {
                Some(Debt::Commit) if since.elapsed() > AUTO_COMMIT => return learn_timer(scene, process),
                Some(Debt::Delete) if since.elapsed() > DELETE => return Ok(()),
                Some(Debt::Ack) => scene.timeout(),
                _ => scene.timeout() + POLL_ALLOWANCE,
            };
            if since.elapsed() > limit {
                let stall = match scene.rig.brokers.debt(process) {
                    Some(Debt::Ack) => Stall::NoAck(limit),
                    Some(Debt::Rejoin) => Stall::NoRejoin(limit),
                    _ => Stall::SilentConsumer(limit),
                };
                scene.stall(actor, stall);
                return Ok(());
            }
            scene.rig.gate().dismiss_polls(process);
            scene.rig.brokers.change(|broker| broker.dismiss_fetches(process));
            pause = FETCH_PAUSE_MAX.min(2 * pause);
        }
        let has_commit = scene.held_work(actor).iter().any(|(_, operation)| operation.key == commit_key());
        if has_commit && since.elapsed() > LATE_COMMIT { learn_timer(scene, process) } else { Ok(()) }
    }
}

/// The first runs are never replayed, so they go on. Beginning them again would need new processes.
fn learn_timer(scene: &mut Scene, process: usize) -> Result<(), Halt> {
    let (is_first_run, had_news) = (!scene.timing.is_warm, scene.rig.brokers.ask(Broker::has_news));
    scene.rig.brokers.change(|broker| broker.learn_timer(process));
    scene.timing.forget();
    if is_first_run && !had_news && scene.rig.brokers.take_news() {
        scene.timing.is_outdated = true;
        return Ok(());
    }
    Err(Halt::Learned)
}

/// Waits until the consumer polls where the messages are. One that is at work may not poll at all.
pub async fn await_receiver(scene: &mut Scene<'_>, actor: ActorId, batch: &[Delivery]) -> Result<(), Halt> {
    let (process, since) = (scene.process_of(actor), Instant::now());
    let is_overlap = scene.is_under_way(actor);
    let can_deliver = |rig: &Rig| rig.brokers.ask(|broker| broker.can_deliver(batch));
    let limit = scene.timeout() + POLL_ALLOWANCE;
    while !can_deliver(scene.rig) && !scene.notice_exit() {
        if since.elapsed() > limit {
            scene.stall(actor, Stall::NoFetch(limit));
            break;
        }
        if is_overlap && since.elapsed() > TIMER {
            break;
        }
        scene.rig.brokers.change(|broker| broker.dismiss_polls(process));
        scene.rig.gate().dismiss_polls(process);
        scene.rig.wait_until(DISMISS_PAUSE, can_deliver).await?;
    }
    Ok(())
}

/// Sends a batch, and returns its steps. In a flood, all further messages that the consumer has room for follow at once.
pub fn hand_over(scene: &mut Scene, actor: ActorId, batch: &[Delivery]) -> Vec<Step> {
    let deliver = |batch: &[Delivery]| scene.rig.brokers.change(|broker| broker.deliver(batch));
    let mut steps = deliver(batch);
    if scene.record.variation().floods_consumers {
        steps.extend(std::iter::from_fn(|| {
            let inbox = Inbox::of(scene, actor);
            let mut waiting = inbox.messages().iter().filter(|message| !message.is_deferred);
            waiting.find_map(|message| deliver(std::slice::from_ref(message)).pop())
        }));
        if steps.len() > 1 {
            scene.record.note_overlap();
        }
    }
    steps
}

/// Waits until a consumer of Kafka has joined its group again or sends something. Returns false if it stalls.
pub async fn await_rejoin(scene: &mut Scene<'_>, watch: &Watch) -> Result<bool, Halt> {
    let (process, limit) = (scene.process_of(watch.actor()), scene.timeout() + POLL_ALLOWANCE);
    let is_back = |rig: &Rig| rig.brokers.debt(process) != Some(Debt::Rejoin);
    while watch.since().elapsed() <= limit {
        scene.rig.brokers.change(|broker| broker.dismiss_fetches(process));
        scene.rig.gate().dismiss_polls(process);
        if watch.wait_or(scene.rig, DISMISS_PAUSE, is_back).await? {
            return Ok(true);
        }
    }
    scene.stall(watch.actor(), Stall::NoRejoin(limit));
    Ok(false)
}

/// Halts the run if a rebalance listener has sent an operation, or has sought past the message of a takeover.
pub fn check_listener(scene: &mut Scene, watch: &Watch, taken_over: Option<&Delivery>) -> Result<(), Halt> {
    let (process, has_acted) = (scene.process_of(watch.actor()), watch.has_progress(scene.rig));
    scene.rig.brokers.change(|broker| broker.learn_listener(process, has_acted));
    let inbox = Inbox::of(scene, watch.actor());
    let has_sought = taken_over
        .is_some_and(|taken| inbox.messages().iter().all(|next| next.step.messages != taken.step.messages));
    if has_acted || has_sought && scene.rig.brokers.change(|broker| broker.activate_listeners(process)) {
        scene.timing.forget();
        return Err(Halt::Learned);
    }
    Ok(())
}

/// Commits offsets in place of a consumer's timer, whose own commits come at no fixed point of a run.
pub fn auto_commit(scene: &mut Scene, actor: ActorId, commit: fn(&mut Broker, usize) -> Option<Step>) {
    if let Some(step) = scene.rig.brokers.change(|broker| commit(broker, scene.process_of(actor))) {
        scene.add_step(actor, step);
    }
}

#[cfg(test)]
mod tests {
    use crate::run::fixture::*;

    #[test]
    fn a_delivery_is_open_until_its_message_is_deleted() {
        with_run(WITH_WORKER, message_queue(), async |run| {
            assert!(run.deliveries.choices(&run.scene, WORKER).is_empty());
            play(run, &[ANN, ANN, ANN, BOB, BOB, BOB, WORKER]).await;
            assert!(run.deliveries.is_open(WORKER));
            assert!(run.deliveries.choices(&run.scene, WORKER).is_empty());
            play(run, &[WORKER]).await;
            assert!(!run.deliveries.is_open(WORKER));
            assert_eq!(run.deliveries.choices(&run.scene, WORKER).len(), 1);
        });
    }
}
