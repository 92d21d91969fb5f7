//! Holds the notifications for one listening connection, and delivers one at a time.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::rc::Weak;

use super::connection::Connection;
use super::wire::Frame;
use crate::limits::CACHED_MAX;
use crate::step::ids::ChannelId;
use crate::step::{StepBody, hash};
use crate::transport::{Channel, Effect, Finished, Operation, OperationKind, Recording, Stage, is_steady};

/// The NOTIFY messages held for one connection, as a scheduler channel that closes when it is empty.
pub(super) struct Notifications {
    pub id: ChannelId,
    connection: Weak<RefCell<Connection>>,
    frames: VecDeque<Frame>,
    delivered: u64,
    is_started: bool,
}

impl Notifications {
    pub(super) fn new(id: ChannelId, connection: Weak<RefCell<Connection>>) -> Self {
        Self { id, connection, frames: VecDeque::new(), delivered: 0, is_started: false }
    }

    pub(super) fn add(&mut self, frames: Vec<Frame>) {
        let room = CACHED_MAX.saturating_sub(self.frames.len());
        self.frames.extend(frames.into_iter().take(room));
    }

    /// The channel name and the payload of the oldest held notification.
    fn next(&self) -> Option<(String, String)> {
        let mut fields = self.frames.front()?.fields();
        let _sender = fields.u32()?;
        Some((fields.string()?, fields.string()?))
    }

    fn take(&mut self) -> Option<Frame> {
        self.delivered += 1;
        self.is_started = false;
        self.frames.pop_front()
    }
}

impl Channel for Notifications {
    fn stage(&self) -> Stage {
        if self.frames.is_empty() || self.connection.strong_count() == 0 {
            Stage::Closed
        } else if self.is_started {
            Stage::Done
        } else {
            Stage::Held
        }
    }

    fn operation(&self) -> Option<Operation> {
        let (channel, _) = self.next()?;
        let shape = hash(("notification", Some(&channel).filter(|channel| is_steady(channel))));
        let number = self.delivered + 1;
        Some(Operation {
            number,
            kind: OperationKind::Notification,
            shape,
            key: shape,
            effect: Effect::Releases,
        })
    }

    fn step(&self) -> Option<StepBody> {
        self.next().map(|(channel, payload)| StepBody::Notification { channel, payload })
    }

    fn start(&mut self) {
        self.is_started = true;
    }

    fn finish(&mut self) -> Option<Finished> {
        let step = self.step();
        let frame = self.take()?;
        self.connection.upgrade()?.borrow().send_to_client(frame);
        Some(Finished { step: step?, answer: 0, reply: Recording::default(), has_effect: false })
    }

    fn dismiss(&mut self, _: &Recording) {
        self.take();
    }

    fn end_run(&mut self) {
        self.frames.clear();
    }
}
