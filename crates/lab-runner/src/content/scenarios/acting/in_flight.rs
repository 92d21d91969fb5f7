//! Publishes without waiting for each confirmation, which is faster but lets a retry reorder messages.

use std::collections::VecDeque;

use model::journal::event::Message;

use super::{publish, recover};
use crate::Error;
use crate::context::ActorContext;

/// The events that a publisher has sent without a confirmation.
#[derive(Debug, Default)]
pub(crate) struct InFlight {
    /// Each event with its publish number, oldest first. Bounded by the spec's in-flight limit.
    unconfirmed: VecDeque<(u64, Message)>,
    published: u64,
}

impl InFlight {
    /// Publishes an event with at most `in_flight_max` in flight, including this one. An unconfirmed event is resent
    /// when the window is full, so it lands behind newer ones.
    pub(crate) async fn publish(
        &mut self,
        ctx: &mut ActorContext,
        event: &Message,
        in_flight_max: u64,
    ) -> Result<(), Error> {
        if in_flight_max <= 1 {
            return publish(ctx, event).await;
        }
        self.published += 1;
        ctx.set_operation(&event.id);
        match ctx.publish(event).await {
            Ok(true) => {}
            Ok(false) => self.unconfirmed.push_back((self.published, event.clone())),
            // An idempotent producer cannot resend it now: the broker would refuse it until the older ones are stored.
            Err(halt) if ctx.numbers_messages() => {
                recover(ctx, Err(halt)).await?;
                self.unconfirmed.push_back((self.published, event.clone()));
            }
            Err(halt) => {
                recover(ctx, Err(halt)).await?;
                publish(ctx, event).await?;
            }
        }
        let latest = self.published + 1;
        let is_due = |(number, _): &(u64, Message)| number + in_flight_max <= latest;
        while self.unconfirmed.front().is_some_and(is_due) {
            self.send_oldest(ctx).await?;
        }
        Ok(())
    }

    /// Resends all unconfirmed events.
    pub(crate) async fn flush(mut self, ctx: &mut ActorContext) -> Result<(), Error> {
        while !self.unconfirmed.is_empty() {
            self.send_oldest(ctx).await?;
        }
        Ok(())
    }

    async fn send_oldest(&mut self, ctx: &mut ActorContext) -> Result<(), Error> {
        let Some((_, event)) = self.unconfirmed.pop_front() else { return Ok(()) };
        publish(ctx, &event).await
    }
}
