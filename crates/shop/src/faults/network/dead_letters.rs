//! Lists the events that consumers have given up on, until a redrive publishes them again.

use std::collections::{HashMap, HashSet};

use lab_runner::backends::broker::{DeadLetter, Delivery, MessagePosition};
use lab_runner::backends::store::BackendError;

use super::extras::is_extra;
use super::{NetworkState, ShopNetwork, UNKNOWN_SEQ};
use crate::state::error::ShopError;
use crate::state::schema::{POISON, order_of_event};

/// No trigger that makes dead letters is accepted while this many wait.
const DEAD_LETTERS_MAX: usize = 1_000;

#[derive(Default)]
pub(super) struct DeadLetters {
    /// The letters that wait for a redrive, oldest first.
    pub waiting: Vec<DeadLetter>,
    /// The letters that are on their way to the broker's own store, which keeps neither their tries nor their reason.
    announced: HashMap<MessagePosition, DeadLetter>,
    /// The number of letters so far that only the network had.
    extras: u64,
}

impl ShopNetwork {
    /// Refuses a trigger that would make more dead letters while many wait.
    pub(crate) fn check_room_for_dead_letters(&self) -> Result<(), ShopError> {
        if self.state.lock().dead_letters.waiting.len() < DEAD_LETTERS_MAX {
            return Ok(());
        }
        Err(ShopError::NotNow(format!("At least {DEAD_LETTERS_MAX} dead letters wait; redrive them first.")))
    }

    /// Takes note of the broker's new dead letters. RabbitMQ also makes one of a message that crashes have requeued too often.
    pub(super) fn adopt_dead_letters(&self) {
        let mut state = self.state.lock();
        let letters = self.topic.dead_letters();
        if letters.is_empty() {
            return;
        }
        let known: HashSet<_> = state.dead_letters.waiting.iter().map(|letter| letter.place).collect();
        for letter in letters {
            if known.contains(&letter.place) {
                continue;
            }
            let letter = state.dead_letters.announced.remove(&letter.place).unwrap_or(letter);
            self.park(&mut state, letter);
        }
    }

    /// Lists a message that has left its partition.
    fn park(&self, state: &mut NetworkState, letter: DeadLetter) {
        let id = order_of_event(&letter.message);
        self.progress.park(id, 1);
        self.progress.stored(id, letter.message.version, -1);
        state.publications.remove(&letter.place);
        state.dead_letters.waiting.push(letter);
    }

    /// Ends a delivery for good, after `tries` failures.
    pub(super) async fn dead_letter(
        &self,
        delivery: &Delivery,
        tries: u64,
        reason: &str,
    ) -> Result<DeadLetter, BackendError> {
        let id = order_of_event(&delivery.message);
        let message = delivery.message.clone();
        let place = delivery.place;
        let mut letter =
            DeadLetter { message, place, deliveries: tries, reason: reason.into(), redriven: false };
        if is_extra(delivery) {
            let mut state = self.state.lock();
            // Its original may be a dead letter too, so it gets a position that no message has.
            state.dead_letters.extras += 1;
            letter.place.offset = u64::MAX - state.dead_letters.extras;
            state.dead_letters.waiting.push(letter.clone());
            state.extras.end_manual(delivery);
            self.progress.park(id, 1);
        } else if self.topic.abilities().keeps_dead_letters {
            // The letter is listed only once it has been seen in the broker's own store.
            self.state.lock().dead_letters.announced.insert(place, letter.clone());
            self.topic.dead_letter(delivery).await?;
        } else {
            self.topic.dead_letter(delivery).await?;
            self.park(&mut self.state.lock(), letter.clone());
        }
        self.progress.closed(id, None);
        Ok(letter)
    }

    /// Publishes a dead letter again, in a readable form.
    pub(super) async fn publish_again(&self, letter: &DeadLetter) -> Result<MessagePosition, BackendError> {
        let mut message = letter.message.clone();
        message.body.remove(POISON);
        let place = self.append(&message, letter.place.partition).await?;
        self.state.lock().publications.insert(place, UNKNOWN_SEQ);
        self.topic.remove_dead_letter(letter.place).await?;
        self.state.lock().dead_letters.waiting.retain(|other| other.place != letter.place);
        self.progress.park(order_of_event(&message), -1);
        Ok(place)
    }
}
