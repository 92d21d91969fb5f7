//! Defines a stored message and its delivery state.

use model::journal::event::Message;

use super::NACKS_MAX;
use crate::backends::broker::{DeadLetter, MessagePosition};

/// A stored message, or a copy of one.
#[derive(Debug)]
pub(super) struct StoredMessage {
    pub message: Message,
    /// The entry that published it.
    pub seq: u64,
    pub place: MessagePosition,
    /// Its rank in the queue, while it is unfinished.
    pub rank: u64,
    /// The run time before which it is not delivered.
    pub from_us: u64,
    pub deliveries: u64,
    /// The deliveries that do not count as attempts: those before a redrive, and released ones.
    pub uncounted_deliveries: u64,
    pub nacks: u64,
    /// Delivered, as far as the broker knows.
    pub leased: bool,
    /// The consumer that got it last.
    pub by: Option<u64>,
    /// Whether that delivery was lost in the network.
    pub lost: bool,
    /// Held back by the user.
    pub held: bool,
    /// A duplicate that the network made, unknown to the broker.
    pub copy: bool,
    /// Which copy of its message this is.
    pub number: u64,
    /// Whether the user has dropped its next ack.
    pub loses_ack: bool,
    pub redriven: bool,
    pub state: State,
}

/// The delivery state of a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum State {
    /// It is waiting for delivery or for its ack.
    Open,
    /// It was acknowledged, or redriven.
    Done,
    /// It is a dead letter, for this reason.
    Dead(String),
    /// It keeps its place in the queue, but is no longer delivered.
    Stuck,
    /// Its consumer has read past it, and has not committed its offset.
    Uncommitted { is_processed: bool },
}

impl StoredMessage {
    pub(super) fn new(message: Message, place: MessagePosition, from_us: u64) -> Self {
        Self {
            message,
            seq: 0,
            place,
            rank: 0,
            from_us,
            deliveries: 0,
            uncounted_deliveries: 0,
            nacks: 0,
            leased: false,
            by: None,
            lost: false,
            held: false,
            copy: false,
            number: 1,
            loses_ack: false,
            redriven: false,
            state: State::Open,
        }
    }

    /// Whether it is still in the queue.
    pub(super) fn is_queued(&self) -> bool {
        matches!(self.state, State::Open | State::Stuck)
    }

    /// Whether an ack finishes it. The broker cannot distinguish a lost delivery from one that arrived.
    pub(crate) fn awaits_ack(&self) -> bool {
        self.is_queued() && (self.by.is_some() || self.lost)
    }

    /// Whether it can join the batch of the message before it: it is due, and has attempts left.
    pub(crate) fn can_join_batch(&self, now_us: u64, attempts_max: u64) -> bool {
        self.state == State::Open && !self.held && self.from_us <= now_us && !self.is_used_up(attempts_max)
    }

    /// Whether it has been delivered or rejected too often.
    pub(crate) fn is_used_up(&self, attempts_max: u64) -> bool {
        if attempts_max > 0 {
            self.deliveries - self.uncounted_deliveries >= attempts_max
        } else {
            self.nacks >= NACKS_MAX
        }
    }

    pub(super) fn letter(&self) -> Option<DeadLetter> {
        match &self.state {
            State::Dead(reason) => Some(self.letter_for(reason.clone())),
            _ => None,
        }
    }

    pub(crate) fn letter_for(&self, reason: String) -> DeadLetter {
        DeadLetter {
            message: self.message.clone(),
            place: self.place,
            deliveries: self.deliveries,
            reason,
            redriven: self.redriven,
        }
    }
}
