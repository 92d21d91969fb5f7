//! Measures how long orders wait for their responses, and events for their consumers.

use std::collections::{BTreeMap, VecDeque};

use model::journal::event::{Effect, Entry, Event};
use model::shop::Latency;
use model::spec::names::ORDERS;

use crate::observe::tracer::steps::version_of;
use crate::state::actors::{SERVICE_ACTOR, consumer_of};
use crate::state::schema::order_of;

/// Percentiles are taken over this stretch before the newest time, in microseconds, so that a change soon shows.
const WINDOW_US: u64 = 1_500_000;
/// The most times in one window.
const TIMES_MAX: usize = 1_024;
/// The response time is shown for this long after the last response, in microseconds.
const RESPONSE_SHOWN_US: u64 = 5_000_000;
/// The handling time is shown for this long after the last event and the relay's next poll, in microseconds.
const HANDLING_SHOWN_US: u64 = 2_000_000;
/// The most events that are timed at once. The oldest go first, so an event that was lost does not stay.
const UNHANDLED_MAX: usize = 150_000;

/// The newest times of one kind.
#[derive(Default)]
struct Window(VecDeque<Time>);

struct Time {
    ended_us: u64,
    took_us: u64,
}

impl Window {
    fn add(&mut self, began_us: u64, ended_us: u64) {
        let is_too_old = |time: &Time| time.ended_us + WINDOW_US < ended_us;
        while self.0.len() >= TIMES_MAX || self.0.front().is_some_and(is_too_old) {
            self.0.pop_front();
        }
        self.0.push_back(Time { ended_us, took_us: ended_us.saturating_sub(began_us) });
    }

    /// The percentiles, unless the newest time has ended before `since_us`.
    fn percentiles(&self, since_us: u64) -> Option<Latency> {
        let newest = self.0.back()?;
        if newest.ended_us < since_us {
            return None;
        }
        let mut times: Vec<u64> = self.0.iter().map(|time| time.took_us).collect();
        times.sort_unstable();
        let percentile = |percent: usize| times[(times.len() * percent).div_ceil(100) - 1];
        Some(Latency { p50_us: percentile(50), p95_us: percentile(95) })
    }
}

#[derive(Default)]
pub(crate) struct Timings {
    responses: Window,
    handling: Window,
    /// By order and version, the time of the commit of each event that no consumer has handled.
    unhandled: BTreeMap<(u64, u8), u64>,
}

/// The order and the version of the event that an entry is about. A request writes its order's first event.
fn event_of(entry: &Entry) -> Option<(u64, u8)> {
    let operation = entry.operation.as_deref()?;
    let order = order_of(operation)?;
    let version = version_of(operation).unwrap_or(1);
    Some((order, version))
}

impl Timings {
    /// Returns the time that an event has taken from its commit, if the entry is its first handling.
    pub(crate) fn see(&mut self, entry: &Entry) -> Option<u64> {
        let actor = entry.actor.as_deref().unwrap_or_default();
        match &entry.event {
            Event::OperationEnded { .. } if let Some(began_us) = entry.began_us => {
                self.responses.add(began_us, entry.at_us);
            }
            // A fast consumer may record its commit before the order service records its own. The event is therefore
            // listed at its write already, and its time is corrected at the commit.
            Event::Stored { row, effect, .. } if row.table == ORDERS && *effect != Effect::Unchanged => {
                if let Some(event) = event_of(entry) {
                    self.unhandled.insert(event, entry.at_us);
                }
                if self.unhandled.len() > UNHANDLED_MAX {
                    self.unhandled.pop_first();
                }
            }
            Event::Committed if actor.starts_with(SERVICE_ACTOR) => {
                if let Some(event) = event_of(entry)
                    && let Some(committed_us) = self.unhandled.get_mut(&event)
                {
                    *committed_us = entry.at_us;
                }
            }
            Event::Committed if consumer_of(actor).is_some() => {
                if let Some(event) = event_of(entry)
                    && let Some(committed_us) = self.unhandled.remove(&event)
                {
                    self.handling.add(committed_us, entry.at_us);
                    return Some(entry.at_us.saturating_sub(committed_us));
                }
            }
            _ => {}
        }
        None
    }

    /// The time from a request to its response.
    pub(crate) fn response(&self, now_us: u64) -> Latency {
        self.responses.percentiles(now_us.saturating_sub(RESPONSE_SHOWN_US)).unwrap_or_default()
    }

    /// The time from an event's commit to its first handling, while events are being handled.
    pub(crate) fn handling(&self, now_us: u64, relay_poll_ms: Option<u64>) -> Option<Latency> {
        let shown_us = HANDLING_SHOWN_US + relay_poll_ms.unwrap_or(0) * 1_000;
        self.handling.percentiles(now_us.saturating_sub(shown_us))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_times_leave_the_window_within_two_seconds() {
        let mut window = Window::default();
        for ended_us in (1..=100).map(|tick| tick * 50_000) {
            let took_us = if ended_us <= 3_000_000 { 40_000 } else { 1_000 };
            window.add(ended_us - took_us, ended_us);
        }
        assert_eq!(window.percentiles(5_000_000), Some(Latency { p50_us: 1_000, p95_us: 1_000 }));
        assert_eq!(window.percentiles(5_000_001), None);
    }
}
