//! Publishes without waiting for each confirmation, which is faster but lets a retry reorder messages.

use std::collections::VecDeque;

use lab::event::Message;

use super::{go_on, publish};
use crate::Error;
use crate::bench::Bench;

/// The events that a publisher has sent without a confirmation.
#[derive(Debug, Default)]
pub struct InFlight {
    /// Each event with its publish number, oldest first. Bounded by the spec's in-flight limit.
    unconfirmed: VecDeque<(u64, Message)>,
    published: u64,
}

impl InFlight {
    /// Publishes an event with at most `most` in flight, including this one. An unconfirmed event is resent
    /// when the window is full, so it lands behind newer ones.
    pub async fn publish(&mut self, bench: &mut Bench, event: &Message, most: u64) -> Result<(), Error> {
        if most <= 1 {
            return publish(bench, event).await;
        }
        self.published += 1;
        bench.take_up(&event.id);
        match bench.publish(event).await {
            Ok(true) => {}
            Ok(false) => self.unconfirmed.push_back((self.published, event.clone())),
            // The broker would refuse it ahead of the older ones, for ever.
            Err(halt) if bench.numbers_messages() => {
                go_on(bench, Err(halt)).await?;
                self.unconfirmed.push_back((self.published, event.clone()));
            }
            Err(halt) => {
                go_on(bench, Err(halt)).await?;
                publish(bench, event).await?;
            }
        }
        let latest = self.published + 1;
        let is_due = |(number, _): &(u64, Message)| number + most <= latest;
        while self.unconfirmed.front().is_some_and(is_due) {
            self.send_oldest(bench).await?;
        }
        Ok(())
    }

    /// Resends all unconfirmed events.
    pub async fn land(mut self, bench: &mut Bench) -> Result<(), Error> {
        while !self.unconfirmed.is_empty() {
            self.send_oldest(bench).await?;
        }
        Ok(())
    }

    async fn send_oldest(&mut self, bench: &mut Bench) -> Result<(), Error> {
        let Some((_, event)) = self.unconfirmed.pop_front() else { return Ok(()) };
        publish(bench, &event).await
    }
}
