//! Publishes a message of the test file again, as its sender does after a crash.
//!
//! The copy has the content of the original. For the broker it is a new message, with its own offset or id.

use super::{Model, Order};
use crate::message::Message;
use crate::{Act, Address, BrokerStep, Draft};

/// A way in which a sender may publish a message of the test file again.
// Saved runs hold hashes of this, so its fields must stay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Repeat {
    /// The position of the message in the test file.
    position: usize,
    /// Whether the copy comes directly behind the original. Otherwise it comes behind the last message.
    is_adjacent: bool,
}

impl Model {
    /// Each possible repeat, with the queues or the partition that would get the copy.
    pub(crate) fn repeats(&self) -> Vec<(Repeat, Vec<String>)> {
        let places: Vec<_> = self.file_messages.iter().map(|message| self.places_of(message)).collect();
        let mut repeats = Vec::new();
        for (position, message) in self.file_messages.iter().enumerate() {
            let queues = self.queues_for(&message.draft.address);
            let has_order = |order| queues.iter().any(|queue| self.queues.order_of(queue) == order);
            // A FIFO queue of SQS drops the copy by its deduplication id.
            if !message.draft.may_repeat || has_order(Order::Groups) {
                continue;
            }
            let own = &places[position];
            let has_follower = places[position + 1..].iter().flatten().any(|place| own.contains(place));
            if has_follower && !has_order(Order::None) {
                repeats.push((Repeat { position, is_adjacent: true }, own.clone()));
            }
            repeats.push((Repeat { position, is_adjacent: false }, own.clone()));
        }
        repeats
    }

    fn places_of(&self, message: &Message) -> Vec<String> {
        match &message.draft.address {
            Address::Topic { .. } => {
                self.logs.partition_of(message).iter().map(ToString::to_string).collect()
            }
            address => self.queues_for(address).iter().map(ToString::to_string).collect(),
        }
    }

    pub(crate) fn describe_repeat(&self, repeat: Repeat) -> BrokerStep {
        let original = &self.file_messages[repeat.position];
        let place = if repeat.is_adjacent { ", before the next message" } else { "" };
        let title =
            format!("crash: the sender of {} restarts, and publishes it again{place}", original.label());
        BrokerStep {
            messages: vec![original.number, self.count + 1],
            ..BrokerStep::new(Act::Republish, title)
        }
    }

    pub(crate) fn repeat(&mut self, repeat: Repeat) {
        let original = self.file_messages[repeat.position].clone();
        let mut draft = Draft { is_copy: true, ..original.draft.clone() };
        let log = self.logs.partition_of(&original);
        if let Address::Topic { partition, .. } = &mut draft.address {
            *partition = log.as_ref().map(|log| log.index);
        }
        let copy = self.publish(draft).number;
        self.route_dead_letters();
        if !repeat.is_adjacent {
            return;
        }
        match log {
            Some(log) => self.logs.move_behind(&log, original.number, copy),
            None => self.queues.move_behind(original.number, copy),
        }
    }
}

/// Moves the item with the number `copy` directly behind that with the number `original`, if both are there.
pub(super) fn move_behind<T>(items: &mut [T], number_of: impl Fn(&T) -> usize, original: usize, copy: usize) {
    let position = |number| items.iter().position(|item| number_of(item) == number);
    if let Some(original) = position(original)
        && let Some(copy) = position(copy)
        && original < copy
    {
        items[original + 1..=copy].rotate_right(1);
    }
}
