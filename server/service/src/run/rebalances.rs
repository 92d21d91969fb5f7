//! The rebalances of Kafka's groups: before a delivery, or as a job of their own.

use broker::{Act, Broker, Debt, Delivery};
use tokio::time::Instant;

use super::{Action, Choice, Halt, Run};
use crate::limits::waits::{DISMISS_PAUSE, POLL_ALLOWANCE};
use crate::report::doubt::Stall;
use crate::step::ActorId;
use crate::transport::brokers::shape_of;
use crate::world::Rig;

impl Run<'_> {
    /// Whether a consumer that has lost its partitions rejoins its group in this move.
    pub(super) fn is_rejoin(&self, choice: &Choice) -> bool {
        let Action::Deliver(index) = choice.action else { return false };
        self.deliveries(choice.actor()).get(index).is_some_and(|delivery| delivery.step.act == Act::Rejoin)
    }

    /// Makes each takeover of a partition call the rebalance listeners. That costs a heartbeat or two.
    pub fn rebalance_at_takeovers(&mut self) {
        self.rig.brokers.change(Broker::rebalance_at_takeovers);
    }

    /// Lets a consumer of Kafka join its group again if the broker asks for that. Tells whether that was the whole move.
    pub(super) async fn rebalance(&mut self, actor: ActorId, batch: &[Delivery]) -> Result<bool, Halt> {
        let is_takeover =
            self.rig.brokers.ask(|broker| batch.iter().any(|delivery| broker.is_silent_takeover(delivery)));
        if is_takeover {
            self.record.silent_takeovers.entry(actor).or_insert(self.record.steps.len());
        }
        let Some(cause) =
            batch.iter().find(|delivery| self.rig.brokers.change(|broker| broker.begin_rebalance(delivery)))
        else {
            return Ok(false);
        };
        let (process, before, since) = (self.process_of(actor), self.progress_of(actor), Instant::now());
        let is_a_job = !cause.step.is_delivery();
        if is_a_job {
            self.begin_job(actor, None, shape_of(&cause.step));
            self.actors[actor].open_deliveries = 1;
            self.add_step(actor, cause.step.clone().into());
        }
        self.release(actor);
        let is_back = |rig: &Rig| rig.brokers.ask(|broker| broker.debt(process)) != Some(Debt::Rejoin);
        let limit = self.rig.file.timeout + POLL_ALLOWANCE;
        loop {
            self.rig.brokers.change(|broker| broker.dismiss_fetches(process));
            self.rig.gate().dismiss_polls(process);
            if self.await_progress_or(actor, before, DISMISS_PAUSE, is_back).await? {
                break;
            } else if since.elapsed() > limit {
                self.stall(actor, Stall::NoRejoin(limit));
                return Ok(true);
            }
        }
        if is_a_job {
            return self.await_actor(actor).await.map(|()| true);
        }
        // Some clients call their listener while they already fetch.
        self.rig.await_idle(process).await?;
        if self.notice_exit() {
            return Ok(true);
        }
        let has_acted = self.progress_of(actor) != before;
        self.rig.brokers.change(|broker| broker.learn_listener(process, has_acted));
        let has_sought = is_takeover && !self.is_still_next(actor, &batch[0]);
        if has_acted || has_sought && self.rig.brokers.change(|broker| broker.activate_listeners(process)) {
            self.timing.forget();
            return Err(Halt::Learned);
        }
        Ok(false)
    }

    fn is_still_next(&self, actor: ActorId, delivery: &Delivery) -> bool {
        self.deliveries(actor).iter().any(|next| next.step.messages == delivery.step.messages)
    }
}
