//! Orders the messages of a classic queue whose single active consumer is cancelled while it holds some.
//!
//! A client that closes cleanly cancels its consumer first, and gives its messages back with its channel. In between,
//! RabbitMQ 4.2 fills the next consumer's prefetch with later messages. RabbitMQ 3.10 keeps the order, and so does
//! 4.2 if the channel ends without a cancel.

use super::{Consumer, Order, Queue, Queues};

impl Queues {
    /// Lets the next consumer take over each queue whose single active consumer is cancelled.
    pub(crate) fn hand_over(&mut self, is_cancelled: impl Fn(&Consumer) -> bool) {
        for queue in self.queues.values_mut().filter(|queue| queue.settings.has_standbys) {
            let active = queue.consumers.iter().find(|consumer| Some(consumer.process) == queue.active);
            if !active.is_some_and(&is_cancelled) {
                continue;
            }
            queue.active = None;
            let Some(next) = queue.consumers.iter().find(|consumer| !is_cancelled(consumer)) else {
                continue;
            };
            // A quorum queue lets any message overtake one that was given back.
            if queue.settings.order == Order::Queue {
                let room = if next.prefetch == 0 { usize::MAX } else { next.prefetch.into() };
                for entry in queue.contents.entries.iter_mut().filter(|entry| entry.is_held) {
                    entry.overtakers = room;
                }
            }
        }
    }
}

impl Queue {
    /// Notes the delivery of the entry at `index`. Tells whether it overtakes a message of a cancelled consumer.
    pub(super) fn count_overtaker(&mut self, index: usize) -> bool {
        let entries = &mut self.contents.entries;
        let is_returned = entries[index].overtakers > 0;
        let overtakes = !is_returned && entries.iter().any(|entry| entry.overtakers > 0);
        for entry in entries {
            entry.overtakers = if is_returned { 0 } else { entry.overtakers.saturating_sub(1) };
        }
        overtakes
    }
}
