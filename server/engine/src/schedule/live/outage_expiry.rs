//! Ends manual outages after a time limit.
//!
//! The limit is in real time, because run time may go faster. Pauses do not count, so an outage is still there after a
//! teacher pauses the run to explain it.

use std::time::Duration;

use lab::event::Port;
use lab::hand::BY_HAND_OUTAGE_S_MAX;
use tokio::time::Instant;

const LASTS: Duration = Duration::from_secs(BY_HAND_OUTAGE_S_MAX);

/// What the user cut off, and when each is lifted at the latest.
#[derive(Debug, Default)]
pub(super) struct OutageExpiry {
    due: Vec<(Port, Instant)>,
    paused_since: Option<Instant>,
}

impl OutageExpiry {
    /// An outage begins.
    pub fn plan(&mut self, port: Port, now: Instant) {
        self.forget(port);
        self.due.push((port, self.paused_since.unwrap_or(now) + LASTS));
    }

    /// It has ended.
    pub fn forget(&mut self, port: Port) {
        self.due.retain(|(other, _)| *other != port);
    }

    /// The run is paused, or goes on.
    pub fn pause(&mut self, is_paused: bool, now: Instant) {
        if is_paused {
            self.paused_since.get_or_insert(now);
        } else if let Some(since) = self.paused_since.take() {
            self.due.iter_mut().for_each(|(_, due)| *due += now - since);
        }
    }

    /// Which one ends next, and when; none in a pause.
    pub fn next(&self) -> Option<(Port, Instant)> {
        self.due.first().copied().filter(|_| self.paused_since.is_none())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pause_takes_nothing_from_an_outage() {
        let (mut lifts, start) = (OutageExpiry::default(), Instant::now());
        let at = |seconds| start + Duration::from_secs(seconds);
        lifts.plan(Port::Broker, at(0));
        lifts.pause(true, at(10));
        lifts.plan(Port::Database, at(50));
        assert_eq!(lifts.next(), None);
        lifts.pause(false, at(110));
        assert_eq!(lifts.next(), Some((Port::Broker, at(100) + LASTS)));
        lifts.forget(Port::Broker);
        assert_eq!(lifts.next(), Some((Port::Database, at(110) + LASTS)));
    }
}
