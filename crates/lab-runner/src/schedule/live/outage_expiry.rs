//! Ends manual outages after a time limit.
//!
//! The limit is in real time, because run time may go faster. Pauses do not count, so an outage is still there after a
//! teacher pauses the run to explain it.

use std::time::Duration;

use model::journal::event::OutageTarget;
use model::journal::manual::MANUAL_OUTAGE_S_MAX;
use tokio::time::Instant;

const LIMIT: Duration = Duration::from_secs(MANUAL_OUTAGE_S_MAX);

/// The deadlines of the outages that the user injected.
#[derive(Debug, Default)]
pub(super) struct OutageExpiry {
    due: Vec<(OutageTarget, Instant)>,
    paused_since: Option<Instant>,
}

impl OutageExpiry {
    /// Sets the deadline of an outage that begins now.
    pub(super) fn plan(&mut self, port: OutageTarget, now: Instant) {
        self.forget(port);
        self.due.push((port, self.paused_since.unwrap_or(now) + LIMIT));
    }

    /// Removes the deadline of an outage that has ended.
    pub(super) fn forget(&mut self, port: OutageTarget) {
        self.due.retain(|(other, _)| *other != port);
    }

    /// Pauses or resumes. Resuming postpones every deadline by the length of the pause.
    pub(super) fn pause(&mut self, is_paused: bool, now: Instant) {
        if is_paused {
            self.paused_since.get_or_insert(now);
        } else if let Some(since) = self.paused_since.take() {
            self.due.iter_mut().for_each(|(_, due)| *due += now - since);
        }
    }

    /// Returns the earliest deadline and its target, or `None` during a pause.
    pub(super) fn next(&self) -> Option<(OutageTarget, Instant)> {
        self.due.first().copied().filter(|_| self.paused_since.is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pause_postpones_the_deadlines() {
        let (mut expiry, start) = (OutageExpiry::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        expiry.plan(OutageTarget::Broker, at(0));
        expiry.pause(true, at(10));
        expiry.plan(OutageTarget::Database, at(50));
        assert_eq!(expiry.next(), None);
        expiry.pause(false, at(110));
        assert_eq!(expiry.next(), Some((OutageTarget::Broker, at(100) + LIMIT)));
        expiry.forget(OutageTarget::Broker);
        assert_eq!(expiry.next(), Some((OutageTarget::Database, at(110) + LIMIT)));
    }
}
