//! Consumers of a broker: which message comes next, when its job has ended, and when offsets are committed.
//!
//! - A delivery is a move, and begins a job. The job lasts until the consumer owes the broker nothing.
//! - A consumer may get further messages during a job, except those that it has been seen to leave waiting.
//! - A consumer of Kafka that does not commit at the end of its job has a timer, whose commits then become moves.

use std::time::Duration;

use broker::{Act, Broker, Debt, Delivery};
use serde_json::{Value as Json, json};
use tokio::time::Instant;

use super::{Action, Choice, Halt, Run};
use crate::file::Assumption;
use crate::file::FaultKind;
use crate::limits::waits::{
    AUTO_COMMIT, DELETE, DISMISS_PAUSE, FETCH_PAUSE_MAX, LATE_COMMIT, POLL_ALLOWANCE, TIMER,
};
use crate::report::doubt::{Reason, Stall};
use crate::step::{ActorId, BACKGROUND, Reply, StepBody, hash};
use crate::transport::OperationKind;
use crate::transport::brokers::{commit_key, shape_of};
use crate::transport::http::json_of;
use crate::world::router::Owner;
use crate::world::{Phase, Rig};

impl Run<'_> {
    pub(super) fn deliveries(&self, actor: ActorId) -> Vec<Delivery> {
        let process = self.process_of(actor);
        let is_ready = self.rig.router().phase(process) == Phase::Ready;
        self.rig.brokers.ask(|broker| if is_ready { broker.deliveries(process) } else { Vec::new() })
    }

    fn choices_among(&self, actor: ActorId, is_offered: impl Fn(&Delivery) -> bool) -> Vec<Choice> {
        let choice = |(index, delivery): (usize, Delivery)| {
            let shape = hash((shape_of(&delivery.step), &delivery.name));
            let mut choice = Choice::step(actor, Action::Deliver(index), shape);
            choice.offered.is_durable = true;
            is_offered(&delivery).then_some(choice)
        };
        self.deliveries(actor).into_iter().enumerate().filter_map(choice).collect()
    }

    pub(super) fn delivery_choices(&self, actor: ActorId) -> Vec<Choice> {
        if self.is_under_way(actor) {
            return self.choices_among(actor, |delivery| self.may_overlap(actor, delivery));
        }
        let mut choices = self.choices_among(actor, |delivery| !delivery.is_deferred);
        choices.extend(self.batch_choices(actor, &choices));
        choices
    }

    /// Whether a message is offered to a consumer that is handling another.
    fn may_overlap(&self, actor: ActorId, delivery: &Delivery) -> bool {
        let state = &self.actors[actor];
        // Whatever the next handler sends to the broker would wait behind such a step.
        let has_broker_step =
            self.held(actor).iter().any(|(_, operation)| operation.kind == OperationKind::Broker);
        if state.open_deliveries == 0
            || self.is_blocked(actor)
            || has_broker_step
            || !delivery.step.is_delivery()
        {
            return false;
        } else if self.variation.floods_consumers {
            return !delivery.is_deferred
                && self.rig.brokers.ask(|broker| broker.can_deliver(std::slice::from_ref(delivery)));
        }
        !self.rig.brokers.leaves_waiting(self.process_of(actor), state.busy_with, delivery)
            && self.is_only_taker(actor, delivery)
    }

    /// If a copy of the consumer could get the message, that shows most races of an overlap in one process. A copy that has
    /// not worked does not count, so that every run with fewer copies is also a run with more.
    pub(super) fn is_only_taker(&self, actor: ActorId, delivery: &Delivery) -> bool {
        let is_same = |other: &Delivery| {
            other.step.messages == delivery.step.messages && other.step.places == delivery.step.places
        };
        let is_copy = |other: &ActorId| *other != actor && self.class_of(*other) == self.class_of(actor);
        let mut copies = self.workers().filter(is_copy).filter(|copy| self.actors[*copy].worker.jobs > 0);
        !delivery.is_deferred && !copies.any(|copy| self.deliveries(copy).iter().any(is_same))
    }

    /// A message that keeps failing comes again when nothing else can happen.
    pub(super) fn deferred_delivery(&self) -> Option<Choice> {
        self.workers()
            .find_map(|actor| self.choices_among(actor, |delivery| delivery.is_deferred).into_iter().next())
    }

    /// The step that a delivery would be.
    pub fn delivery_step(&self, actor: ActorId, index: usize) -> Option<StepBody> {
        self.deliveries(actor).into_iter().nth(index).map(|delivery| delivery.step.into())
    }

    fn batch_of(&self, actor: ActorId, action: Action) -> Vec<Delivery> {
        let possible = self.deliveries(actor);
        let at = |index: usize| possible.get(index).cloned();
        let next_of = |index: usize| self.rig.brokers.ask(|broker| broker.successor(possible.get(index)?));
        let batch = match action {
            Action::Deliver(index) => [at(index), None],
            Action::DeliverBatch(first, second) => [at(first), at(second)],
            Action::DeliverWithNext(index) => [at(index), next_of(index)],
            _ => [None, None],
        };
        batch.into_iter().flatten().collect()
    }

    pub(super) async fn deliver(&mut self, actor: ActorId, action: Action) -> Result<(), Halt> {
        let batch = self.batch_of(actor, action);
        let Some(first) = batch.first() else { return Ok(()) };
        if batch.len() > 1 {
            self.doubt_omitted_batches(actor);
        }
        let (process, is_overlap) = (self.process_of(actor), self.is_under_way(actor));
        if !is_overlap && self.rebalance(actor, &batch).await? {
            return Ok(());
        }
        self.await_receiver(actor, &batch, is_overlap).await?;
        self.pass_short_delay(actor, batch.iter().map(|delivery| delivery.delay).max().unwrap_or_default())
            .await?;
        let is_learning = is_overlap && !self.variation.floods_consumers;
        let (before, since) = (self.progress_of(actor), Instant::now());
        let mut steps = self.rig.brokers.change(|broker| broker.deliver(&batch));
        if self.variation.floods_consumers {
            steps.extend(self.fill_prefetch(actor));
            self.record.is_concurrent |= steps.len() > 1;
        }
        if !steps.is_empty() {
            // The work that is under way is still part of the actor's state.
            let earlier = if is_overlap { self.actors[actor].history } else { 0 };
            let messages =
                Vec::from_iter(batch.iter().map(|delivery| (shape_of(&delivery.step), &delivery.name)));
            self.begin_job(actor, None, hash((messages, earlier)));
            self.actors[actor].open_deliveries += 1;
            steps.into_iter().for_each(|step| _ = self.add_step(actor, step.into()));
            self.release(actor);
            if is_learning {
                // Nothing else shows whether its handler has begun with a pause, or has not begun.
                self.await_progress(actor, before, TIMER + 2 * self.timing.longest_reaction).await?;
            }
            self.await_actor(actor).await?;
        }
        self.record.is_concurrent |= batch.len() > 1 && self.held_work(actor).len() > 1;
        if !is_overlap {
            self.actors[actor].busy_with = shape_of(&first.step);
            let arrivals = self.rig.router().held(Owner::Actor(actor)).map(|(_, line)| line.arrived - since);
            self.timing.longest_reaction =
                self.timing.longest_reaction.max(arrivals.min().unwrap_or_default());
        } else if is_learning && self.progress_of(actor) == before && self.record.abort.is_none() {
            self.rig.brokers.note_left_waiting(process, self.actors[actor].busy_with, first);
            return Err(Halt::Learned);
        }
        Ok(())
    }

    /// Waits until the consumer polls where the messages are. One that is at work may not poll at all.
    async fn await_receiver(
        &mut self,
        actor: ActorId,
        batch: &[Delivery],
        is_overlap: bool,
    ) -> Result<(), Halt> {
        let (process, since) = (self.process_of(actor), Instant::now());
        let can_deliver = |rig: &Rig| rig.brokers.ask(|broker| broker.can_deliver(batch));
        let limit = self.rig.file.timeout + POLL_ALLOWANCE;
        while !can_deliver(self.rig) && !self.notice_exit() {
            if since.elapsed() > limit {
                self.stall(actor, Stall::NoFetch(limit));
                break;
            }
            if is_overlap && since.elapsed() > TIMER {
                break;
            }
            self.rig.brokers.change(|broker| broker.dismiss_polls(process));
            self.rig.gate().dismiss_polls(process);
            self.rig.wait_until(DISMISS_PAUSE, can_deliver).await?;
        }
        Ok(())
    }

    /// A consumer that has nothing held may only be sleeping in its handler, so it must pay what it owes or go on. Once a
    /// run has seen it poll again in this state, later runs do not wait for its next poll of a queue.
    pub(super) async fn await_end_of_delivery(
        &mut self,
        actor: ActorId,
        before: (u64, bool),
        is_new_state: bool,
    ) -> Result<(), Halt> {
        let process = self.process_of(actor);
        let debt = |rig: &Rig| rig.brokers.ask(|broker| broker.debt(process));
        let has_ended = |rig: &Rig| {
            let has_polled = !is_new_state || rig.brokers.is_subscribed(process);
            let is_paid = debt(rig).is_none_or(|debt| debt == Debt::Delete && !is_new_state);
            has_polled && is_paid && !rig.router().has_open_transaction(actor)
        };
        if self.actors[actor].open_deliveries > 1 {
            // One handler may have acknowledged the message of another, which then owes nothing.
            self.rig.await_idle(process).await?;
        }
        self.rig.brokers.change(|broker| broker.expect_fetch(process));
        let (since, mut pause) = (Instant::now(), DISMISS_PAUSE);
        while !self.await_progress_or(actor, before, pause, has_ended).await? {
            let limit = match debt(self.rig) {
                Some(Debt::Commit) if since.elapsed() > AUTO_COMMIT => {
                    return self.learn_timer(process);
                }
                Some(Debt::Delete) if since.elapsed() > DELETE => return Ok(()),
                Some(Debt::Ack) => self.rig.file.timeout,
                _ => self.rig.file.timeout + POLL_ALLOWANCE,
            };
            if since.elapsed() > limit {
                self.stall(actor, silence(debt(self.rig), limit));
                return Ok(());
            }
            self.rig.gate().dismiss_polls(process);
            self.rig.brokers.change(|broker| broker.dismiss_fetches(process));
            pause = FETCH_PAUSE_MAX.min(2 * pause);
        }
        let has_commit = self.held_work(actor).iter().any(|(_, operation)| operation.key == commit_key());
        if has_commit && since.elapsed() > LATE_COMMIT { self.learn_timer(process) } else { Ok(()) }
    }

    fn learn_timer(&mut self, process: usize) -> Result<(), Halt> {
        self.rig.brokers.change(|broker| broker.learn_timer(process));
        self.timing.forget();
        Err(Halt::Learned)
    }

    /// Tells whether the job that has ended was a delivery.
    pub(super) fn end_delivery(&mut self, actor: ActorId) -> bool {
        let was_open = std::mem::take(&mut self.actors[actor].open_deliveries) > 0;
        if was_open {
            self.rig.brokers.change(|broker| broker.end_job(self.process_of(actor)));
        }
        was_open
    }

    /// Many consumers end when their commit is refused, and rely on being restarted.
    pub(super) fn has_ended_by_eviction(&self, actor: ActorId) -> bool {
        let process = self.process_of(actor);
        self.rig.brokers.ask(|broker| broker.was_evicted(process))
            && self.rig.fleet.exit_of(process).is_some()
    }

    pub(super) async fn restart_evicted(&mut self, actor: ActorId) -> Result<(), Halt> {
        let status = self.rig.fleet.exit_of(self.process_of(actor)).map(|status| status.to_string());
        let status = format!("{}; it is restarted", status.unwrap_or_default());
        self.add_step(actor, StepBody::Response(Reply::Exited(status)));
        Ok(self.restart(actor).await?)
    }

    pub(super) fn can_lose_messages(&self, actor: ActorId) -> bool {
        self.is_worker(actor) && self.rig.brokers.ask(|broker| broker.can_expire(self.process_of(actor)))
    }

    pub(super) async fn lose_messages(&mut self, actor: ActorId) -> Result<(), Halt> {
        let process = self.process_of(actor);
        let step = self.rig.brokers.change(|broker| self.is_worker(actor).then(|| broker.expire(process))?);
        let Some(step) = step else { return Ok(()) };
        self.add_step(actor, step.into());
        if self.is_under_way(actor) {
            return Ok(());
        }
        // It may have to join its group again.
        self.actors[actor].open_deliveries = 1;
        self.extend_history(actor, hash("lost its partitions"));
        self.release(actor);
        self.await_actor(actor).await
    }

    pub(super) fn can_commit_before_crash(&self, actor: ActorId) -> bool {
        self.is_worker(actor)
            && self.rig.brokers.ask(|broker| broker.can_commit_before_crash(self.process_of(actor)))
    }

    pub(super) fn auto_commit(&mut self, actor: ActorId, is_before_crash: bool) {
        let process = self.process_of(actor);
        let step = self.rig.brokers.change(|broker| match is_before_crash {
            true => broker.commit_before_crash(process),
            false => broker.run_timer(process),
        });
        step.map(|step| self.add_step(actor, step.into()));
    }

    /// When all is done, a timer may still have offsets to commit. That is a step only so that a fault can precede it.
    pub(super) fn last_commit(&self) -> Option<Choice> {
        let awaits_timer =
            |actor: &ActorId| self.rig.brokers.ask(|broker| broker.awaits_timer(self.process_of(*actor)));
        let actor =
            self.workers().find(awaits_timer).filter(|_| self.can_redeliver() && !self.record.has_fault)?;
        let mut choice = Choice::step(actor, Action::AutoCommit, hash("auto-commit"));
        choice.offered.is_durable = true;
        Some(choice)
    }

    fn can_redeliver(&self) -> bool {
        let redelivers = |fault: &FaultKind| matches!(fault, FaultKind::Crash | FaultKind::Expire);
        self.variation.offers_other_faults || self.rig.file.faults.iter().any(redelivers)
    }

    /// Makes a serial run in which the first handler of each consumer is paused until a timer has had its time. If one
    /// commits the paused record, that comes as a surprise or as news.
    pub async fn watch_for_auto_commits(&mut self) -> Result<(), Halt> {
        let (mut plan, mut watched) = (search::Plan::serial(), Vec::new());
        loop {
            let (choices, offer) = self.offer().await?;
            let Some(choice) = plan.choose(&offer).map(|index| choices[index]) else { return Ok(()) };
            let process = self.process_of(choice.actor());
            let is_open = |rig: &Rig| rig.brokers.ask(|broker| broker.has_uncommitted_record(process));
            let is_work =
                |channel| self.rig.router().operation(channel).is_some_and(|held| held.key != commit_key());
            let kind = self.rig.cast.first_twin(process);
            let is_paused = matches!(choice.action, Action::Release(channel) if is_work(channel));
            if is_paused && is_open(self.rig) && !watched.contains(&kind) {
                watched.push(kind);
                let has_fired = |rig: &Rig| !is_open(rig) || rig.router().surprise.is_some();
                self.rig.wait_until(AUTO_COMMIT, has_fired).await?;
                self.check_for_surprise()?;
            }
            self.take(choice).await?;
        }
    }

    /// The rows of `interleave.published`.
    pub(super) fn published(&self) -> Vec<Json> {
        let publisher = |number: usize| {
            let publishes = |step: &broker::Step| step.act == Act::Publish && step.messages.contains(&number);
            let step = self.record.steps.iter().find(|step| step.broker().is_some_and(publishes));
            step.map_or(BACKGROUND, |step| &self.actor(step.actor).name)
        };
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace('\0', "");
        let row = |published: &broker::Published| {
            let message = &published.message;
            let headers = message.headers.iter().map(|(name, value)| (text(name.as_bytes()), text(value)));
            json!({
                "session": publisher(published.number), "destination": text(message.address.destination().as_bytes()),
                "key": message.key.as_deref().map(text), "headers": Json::from_iter(headers),
                "body": message.body.as_deref().map(json_of),
            })
        };
        self.rig.brokers.ask(|broker| broker.published().iter().map(row).collect())
    }

    /// Notes why this run proves nothing, and why what it breaks may be our doing.
    pub(super) fn note_broker_doubts(&mut self) {
        let line = self.rig.cast.line_of(0);
        self.rig.brokers.note_unread_messages();
        let silent = self.rig.brokers.ask(|broker| broker.group_without_commits().map(str::to_owned));
        let silent = silent
            .filter(|_| self.record.has_fault)
            .map(|group| Reason::GroupWithoutCommits { group }.at(line));
        let ignored =
            self.rig.brokers.ask(Broker::has_ignored_a_commit).then(|| Reason::CommitIgnored.at(line));
        self.record.excuses.extend(silent.clone().or(ignored));
        self.record.doubts.extend(silent);
        let doubts = Vec::from_iter(self.rig.brokers.doubts().into_iter().map(|reason| reason.at(line)));
        // Without a race or a fault, a wrong result is likely to come from what the stand-in lacks.
        if self.record.is_serial() {
            self.record.excuses.extend(doubts.clone());
        }
        self.record.doubts.extend(doubts);
        let file = &self.rig.file;
        let may_fail = file.has_faults() && !file.assume.contains(&Assumption::NoFailedEntries);
        if may_fail && self.rig.brokers.ask(Broker::has_sent_a_batch) {
            self.record.doubts.add(Reason::BatchEntriesNeverFail.at(line));
        }
    }
}

/// An ack or a publish need not wait for its answer, so what is held beside it was sent later.
pub(super) fn was_sent_later(kind: OperationKind) -> bool {
    kind != OperationKind::Broker
}

fn silence(debt: Option<Debt>, waited: Duration) -> Stall {
    match debt {
        Some(Debt::Ack) => Stall::NoAck(waited),
        Some(Debt::Rejoin) => Stall::NoRejoin(waited),
        _ => Stall::SilentConsumer(waited),
    }
}
