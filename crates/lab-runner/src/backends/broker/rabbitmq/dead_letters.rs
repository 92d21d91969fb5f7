//! Reads a shop's queue of dead letters. A letter stays in the queue, ready, until it is redriven.

use lapin::Channel;
use lapin::options::{BasicAckOptions, BasicGetOptions, BasicNackOptions};
use parking_lot::Mutex;

use super::topology::{Queue, Topology, decode};
use crate::backends::broker::standing::dead_letter;
use crate::backends::broker::{DeadLetter, MessagePosition};

/// The most dead letters that are read at once. The others appear after a redrive.
const READ_MAX: u64 = 2_000;

#[derive(Default)]
pub(super) struct DeadLetters {
    seen: Mutex<Vec<DeadLetter>>,
    /// The queue's length when it was last read. Its lock is held during a read.
    length: tokio::sync::Mutex<u64>,
}

impl DeadLetters {
    pub(super) fn list(&self) -> Vec<DeadLetter> {
        self.seen.lock().clone()
    }

    /// Reads the queue, if its length has changed.
    pub(super) async fn refresh(&self, topology: &Topology, channel: &Channel) -> lapin::Result<()> {
        let mut known = self.length.lock().await;
        let length = topology.ready(channel, Queue::DeadLetters).await?;
        if length == *known {
            return Ok(());
        }
        let (mut letters, mut last) = (Vec::<DeadLetter>::new(), None);
        for _ in 0..length.min(READ_MAX) {
            let Some(delivery) = get(topology, channel).await? else { break };
            // Dead-lettering is at least once.
            let is_new = |(_, place): &(_, MessagePosition)| letters.iter().all(|it| it.place != *place);
            letters
                .extend(decode(&delivery).filter(is_new).map(|(message, place)| dead_letter(message, place)));
            last = Some(delivery);
        }
        put_back(last).await?;
        (*self.seen.lock(), *known) = (letters, length);
        Ok(())
    }

    /// Takes a letter out of the queue. A redrive goes oldest first, so it is usually the first.
    pub(super) async fn remove(
        &self,
        topology: &Topology,
        channel: &Channel,
        place: MessagePosition,
    ) -> lapin::Result<()> {
        let (mut known, mut last) = (self.length.lock().await, None);
        // No queue has this length, so the next refresh reads it.
        *known = u64::MAX;
        for _ in 0..READ_MAX {
            let Some(delivery) = get(topology, channel).await? else { break };
            if decode(&delivery).is_some_and(|(_, found)| found == place) {
                delivery.acker.ack(BasicAckOptions::default()).await?;
                break;
            }
            last = Some(delivery);
        }
        self.seen.lock().retain(|letter| letter.place != place);
        put_back(last).await
    }
}

async fn get(topology: &Topology, channel: &Channel) -> lapin::Result<Option<lapin::message::Delivery>> {
    let got = channel.basic_get(topology.name(Queue::DeadLetters).into(), BasicGetOptions::default()).await?;
    Ok(got.map(|got| got.delivery))
}

/// Returns this message and all before it to the queue.
async fn put_back(last: Option<lapin::message::Delivery>) -> lapin::Result<()> {
    let Some(last) = last else { return Ok(()) };
    last.acker.nack(BasicNackOptions { multiple: true, requeue: true }).await.map(drop)
}
