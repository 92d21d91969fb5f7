//! Counts one row of a comparison from the journal entries of its orders.

use std::ops::Range;

use model::journal::event::{Event, Outcome, Refusal};
use model::shop::comparison::Measurement;

/// The measured time is cut into this many slices. The spread of their rates gives the standard error.
const SLICES: u64 = 6;
const US_PER_S: u64 = 1_000_000;
/// Under every protection, some order commits within two payment checks. A gap this long means a frozen engine or machine.
const STALL_US: u64 = 500_000;

/// The failure of an engine that an event shows. Orders retry across it, so it would pass for a slow protection.
pub(super) fn engine_failure(event: &Event) -> Option<String> {
    match event {
        // Contention is what the comparison measures.
        Event::EngineRefused {
            refusal: Refusal::Busy | Refusal::StaleSnapshot | Refusal::Serialization,
            ..
        } => None,
        Event::EngineRefused { code, .. } => Some(format!("The database refused a statement with {code}")),
        Event::CutOff(_) => Some("A connection to the database failed".into()),
        Event::LeaseRefused { no_majority: Some(_), .. } => Some("The lock service lost its majority".into()),
        _ => None,
    }
}

/// What the orders of one row have done so far. All times are in microseconds, on the journal's clock.
pub(super) struct Tally {
    row: Measurement,
    /// The time in which all clients order. Orders that end later count for everything but the rate.
    window: Range<u64>,
    placed_at: Vec<u64>,
    response_times: Vec<u64>,
    payment_checks: Vec<Range<u64>>,
}

impl Tally {
    pub(super) fn new(row: Measurement, window: Range<u64>) -> Self {
        Self { row, window, placed_at: Vec::new(), response_times: Vec::new(), payment_checks: Vec::new() }
    }

    /// Counts an event that took the time `during`.
    pub(super) fn count(&mut self, event: &Event, during: Range<u64>) {
        match event {
            Event::RetryPlanned { .. } => self.row.retries += 1,
            Event::Thought { for_us } => self.payment_checks.push(during.start..during.start + for_us),
            Event::OperationEnded { outcome } => {
                self.response_times.push(during.end.saturating_sub(during.start));
                match outcome {
                    Outcome::Done => self.placed_at.push(during.end),
                    _ => self.row.refused += 1,
                }
            }
            _ => {}
        }
    }

    /// The row as it stands at the time `now`.
    pub(super) fn row(&self, now: u64) -> Measurement {
        let slice = (now.min(self.window.end).saturating_sub(self.window.start) / SLICES).max(1);
        let rate_of = |slices: Range<u64>| {
            let time = self.window.start + slices.start * slice..self.window.start + slices.end * slice;
            let placed = self.placed_at.iter().filter(|at| time.contains(*at)).count() as u64;
            placed * US_PER_S / (time.end - time.start)
        };
        let mean = rate_of(0..SLICES);
        let squares: u64 = (0..SLICES).map(|number| rate_of(number..number + 1).abs_diff(mean).pow(2)).sum();
        let mut row = self.row;
        row.orders = self.placed_at.len() as u64;
        row.orders_per_s = mean;
        row.noise_per_s = (squares / (SLICES * (SLICES - 1))).isqrt();
        row.p95_ms = self.p95() / 1_000;
        row.checks_at_once = self.checks_at_once();
        row
    }

    /// Whether no order was placed for a long part of the measured time. Call it once that time is over.
    pub(crate) fn has_stalled(&self) -> bool {
        let mut times = vec![self.window.start, self.window.end];
        times.extend(self.placed_at.iter().filter(|at| self.window.contains(*at)));
        times.sort_unstable();
        times.windows(2).any(|pair| pair[1] - pair[0] >= STALL_US)
    }

    fn p95(&self) -> u64 {
        let mut times = self.response_times.clone();
        times.sort_unstable();
        times.get((times.len() * 95).div_ceil(100).saturating_sub(1)).copied().unwrap_or(0)
    }

    fn checks_at_once(&self) -> u64 {
        let mut changes: Vec<(u64, i64)> =
            self.payment_checks.iter().flat_map(|check| [(check.start, 1), (check.end, -1)]).collect();
        changes.sort_unstable();
        let (mut running, mut most) = (0, 0_i64);
        for (_, change) in changes {
            running += change;
            most = most.max(running);
        }
        most.unsigned_abs()
    }
}

#[cfg(test)]
mod tests {
    use model::journal::event::Reason;
    use model::shop::Stock;

    use super::*;

    fn six_seconds_with_orders_at(times_ms: impl Iterator<Item = u64>) -> Tally {
        let mut tally = Tally::new(Measurement::new(Stock::RowLock, 1), 0..6 * US_PER_S);
        for ms in times_ms {
            tally.count(&Event::OperationEnded { outcome: Outcome::Done }, ms * 1_000..(ms + 5) * 1_000);
        }
        tally
    }

    #[test]
    fn late_and_refused_orders_do_not_raise_the_rate() {
        let mut tally = six_seconds_with_orders_at((0..8_000).step_by(100));
        for _ in 0..10 {
            tally.count(&Event::OperationEnded { outcome: Outcome::Refused(Reason::GaveUp) }, 0..US_PER_S);
        }
        let row = tally.row(9 * US_PER_S);
        assert_eq!([row.orders, row.orders_per_s, row.noise_per_s], [80, 10, 0]);
        assert_eq!([row.refused, row.p95_ms], [10, 1_000]);
    }

    #[test]
    fn a_stall_shows_as_noise() {
        let row = six_seconds_with_orders_at((0..3_000).step_by(10)).row(6 * US_PER_S);
        assert_eq!([row.orders_per_s, row.noise_per_s], [50, 22]);
    }

    #[test]
    fn a_gap_anywhere_in_the_measured_time_is_a_stall() {
        for (gap, is_stall) in [
            (0..600, true),
            (2_000..2_600, true),
            (5_400..7_000, true),
            (2_000..2_200, false),
            (6_000..7_000, false),
        ] {
            let times_ms = (0..8_000).step_by(100).filter(|ms| !gap.contains(ms));
            assert_eq!(six_seconds_with_orders_at(times_ms).has_stalled(), is_stall, "{gap:?}");
        }
    }

    #[test]
    fn checks_that_only_touch_do_not_overlap() {
        let mut tally = six_seconds_with_orders_at(0..0);
        for (start, expected) in [(0, 1), (40, 1), (39, 2)] {
            tally.count(&Event::Thought { for_us: 40 }, start..start + 45);
            assert_eq!(tally.row(0).checks_at_once, expected);
        }
    }
}
