//! The relay. It publishes the outbox's rows to the broker, and marks a row as sent once the broker has confirmed it.
//!
//! If the relay stops between those two steps, it publishes the row again. So an event arrives at least once, and the
//! consumers need their inbox.

mod batch;
pub(crate) mod pace;

use std::sync::Arc;

use lab_runner::context::{ActorContext, Halt, event_of};
use model::journal::event::Message;
use tokio::time::Instant;

use self::batch::Batch;
use self::pace::Pace;
use crate::services::broker::BrokerClient;
use crate::services::connections::recover;
use crate::services::points::{Fate, RelayPoints};
use crate::state::health::Health;

/// The relay of one shop.
pub(crate) struct Relay {
    pub pace: Pace,
    pub broker: Arc<dyn BrokerClient>,
    pub points: Box<dyn RelayPoints>,
    pub health: Arc<Health>,
}

impl Relay {
    /// Relays one batch after the other, for as long as the shop runs.
    pub(crate) async fn run(self, mut ctx: ActorContext) {
        loop {
            if let Err(halt) = self.relay_batch(&mut ctx).await {
                self.health.note_failed_write(&halt);
                recover(&mut ctx, &halt).await;
            }
        }
    }

    async fn relay_batch(&self, ctx: &mut ActorContext) -> Result<(), Halt> {
        let size = self.pace.batch_size();
        let began = Instant::now();

        // Select the oldest rows whose `state` says that they are unsent. No row is locked, because there is one relay.
        self.points.before_query();
        let rows = ctx.unsent(size).await?;
        let events: Vec<Message> = rows.iter().map(event_of).collect();

        let confirmed = self.publish(ctx, &events).await?;

        // Set the `state` of the confirmed rows to sent. The loop only collects their ids, and `mark_together` sends
        // one UPDATE for all of them.
        if self.points.before_mark(ctx, &confirmed).await? == Fate::Interrupted {
            return Ok(());
        }
        for event in &confirmed {
            ctx.mark_sent_or_later(event).await?;
        }
        ctx.mark_together().await?;

        if confirmed.len() < events.len() {
            self.pace.wait_for_broker().await;
        } else {
            self.pace.wait_for_next_batch(began, events.len() as u64, size).await;
        }
        Ok(())
    }

    /// Publishes events, and returns those that the broker has confirmed.
    ///
    /// Events with different keys go side by side. An event waits until the one before it with the same key is
    /// confirmed, so that it cannot overtake it.
    async fn publish<'a>(
        &self,
        ctx: &mut ActorContext,
        events: &'a [Message],
    ) -> Result<Vec<&'a Message>, Halt> {
        // One event is enough to find out whether a broker that was down is back.
        let count = if self.broker.is_down() { events.len().min(1) } else { events.len() };
        let mut batch = Batch::new(&events[..count]);
        let mut all_confirmed = Vec::new();
        while let Some(wave) = batch.next_wave() {
            let confirmed = ctx.publish_together(&wave).await?;
            batch.stop_failed_keys(&wave, &confirmed);
            all_confirmed.extend(confirmed);
        }
        Ok(all_confirmed)
    }
}
