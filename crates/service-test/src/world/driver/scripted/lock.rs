//! The blocking advisory lock of a scripted database.

use std::cell::RefCell;

use crate::step::ids::{ChannelId, ProcessId};
use crate::transport::{Event, Reporter};
use crate::world::driver::Waits;

pub(super) const LOCK: &str = "select pg_advisory_lock(2)";
pub(crate) const UNLOCK: &str = "select pg_advisory_unlock(2)";

/// The queue of a fake advisory lock: the holder first, then the waiters in order of arrival.
#[derive(Default)]
pub(super) struct Lock(RefCell<Vec<Request>>);

struct Request {
    channel: ChannelId,
    process: ProcessId,
    reporter: Reporter,
}

impl Lock {
    pub(super) fn request(&self, channel: ChannelId, process: ProcessId, reporter: Reporter) {
        self.0.borrow_mut().push(Request { channel, process, reporter });
    }

    /// The channel's place in the queue, which is 0 for the holder.
    pub(crate) fn place_of(&self, channel: ChannelId) -> Option<usize> {
        self.0.borrow().iter().position(|request| request.channel == channel)
    }

    pub(super) fn unlock(&self) {
        self.announce_change();
        self.0.borrow_mut().remove(0);
    }

    pub(crate) fn end_process(&self, process: ProcessId) {
        self.announce_change();
        self.0.borrow_mut().retain(|request| request.process != process);
    }

    fn announce_change(&self) {
        for request in self.0.borrow().iter() {
            let (reporter, channel) = (request.reporter.clone(), request.channel);
            tokio::task::spawn_local(async move { reporter.send(Event::Changed(channel)).await });
        }
    }

    pub(super) fn waits(&self) -> Waits {
        let queue = self.0.borrow();
        queue.iter().skip(1).map(|waiter| (waiter.channel, vec![queue[0].channel])).collect()
    }
}
