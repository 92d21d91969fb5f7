//! Buffers a client's protocol frames until they form a complete unit of work.

use std::collections::VecDeque;

use crate::transport::postgres::wire::{ClientMessage, Frame};

#[derive(Default)]
pub(super) struct Inbox {
    frames: VecDeque<Frame>,
    bytes: usize,
}

impl Inbox {
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    pub(super) fn extend(&mut self, frames: Vec<Frame>) {
        self.bytes += frames.iter().map(|frame| frame.bytes().len()).sum::<usize>();
        self.frames.extend(frames);
    }

    pub(super) fn next(&self) -> Option<ClientMessage> {
        self.frames.front().map(Frame::request)
    }

    pub(super) fn pop(&mut self) -> Option<Frame> {
        let frame = self.frames.pop_front()?;
        self.bytes -= frame.bytes().len();
        Some(frame)
    }

    /// Takes the Parse, Bind, Describe and Close frames and their Execute, if any. `None` while incomplete.
    pub(crate) fn pop_to_execute(&mut self) -> Option<Vec<Frame>> {
        use ClientMessage::{Bind, Close, Describe, Execute, Parse};
        let end = self
            .frames
            .iter()
            .position(|frame| !matches!(frame.request(), Parse | Bind | Describe | Close))?;
        let count = end + usize::from(self.frames[end].request() == Execute);
        Some((0..count).filter_map(|_| self.pop()).collect())
    }
}
