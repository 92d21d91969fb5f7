//! Extends a message's ack timeout while its consumer waits for the provider.
//!
//! A heartbeat is not a step: real clients send it from a background task. A paused or crashed process sends none.

use std::time::Duration;

use model::journal::event::Event;

use super::{Delivery, Halt, Tools};
use crate::backends::provider::{Call, NoAnswer, ProviderResponse};

/// Heartbeats per ack timeout, so that one late heartbeat does not let it expire.
const BEATS_PER_TIMEOUT: u64 = 3;

impl Tools {
    /// Sends heartbeats for the current delivery whenever the consumer waits for the provider.
    pub(crate) fn start_heartbeat(&mut self) {
        self.messages.has_heartbeat = true;
    }

    /// Sleeps for this much virtual time, and sends heartbeats meanwhile.
    pub(super) async fn sleep_with_heartbeat(
        &mut self,
        delivery: &Delivery,
        for_us: u64,
    ) -> Result<(), Halt> {
        let mut left_us = for_us;
        while let Some(every_us) = self.heartbeat_us().filter(|every_us| *every_us < left_us) {
            self.now_us = self.turn.sleep(every_us).await? + every_us;
            left_us -= every_us;
            self.send_heartbeat(delivery).await?;
        }
        Ok(self.turn.sleep(left_us).await.map(drop)?)
    }

    /// Waits for a call's response in a live run, and sends heartbeats meanwhile.
    pub(super) async fn answer_with_heartbeat(
        &mut self,
        delivery: &Delivery,
        call: &mut Call,
        timeout: Duration,
    ) -> Result<Result<ProviderResponse, NoAnswer>, Halt> {
        let mut left = timeout;
        while let Some(every) = self.heartbeat_us().map(Duration::from_micros).filter(|every| *every < left) {
            if let Some(answer) = call.answer_within(every).await {
                return Ok(answer);
            }
            left -= every;
            self.now_us = self.turn.live_us().unwrap_or(self.now_us);
            self.send_heartbeat(delivery).await?;
        }
        Ok(call.answer(left).await)
    }

    fn heartbeat_us(&self) -> Option<u64> {
        let every_us = self.spec.ack_timeout_us() / BEATS_PER_TIMEOUT;
        (self.messages.has_heartbeat && every_us > 0).then_some(every_us)
    }

    async fn send_heartbeat(&mut self, delivery: &Delivery) -> Result<(), Halt> {
        let extended =
            self.messages.network.extend(delivery, self.now_us).await.map_err(Halt::from_unreachable)?;
        if let Some(until_us) = extended {
            let event = Event::AckExtended { message: delivery.message.id.clone(), until_us };
            self.turn.note(self.draft(event)).await?;
        }
        Ok(())
    }
}
