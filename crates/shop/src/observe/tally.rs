//! Collects one row of a comparison from its shop's journal and samples, and reads the measures from that.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use model::journal::event::{Entry, Event, Outcome, Refusal, Value};
use model::shop::comparison::{CURVE_STEP_MS, Measurement, Plan, Source};
use model::shop::{Sample, Status};

use crate::state::actors::consumer_of;

/// The measured time is cut into this many slices. The spread of their values gives the standard error.
const SLICES: u64 = 6;
/// A point of a curve covers this long before it.
const POINT_US: u64 = 1_000_000;

/// Describes the failure of the database or the lock service that an event shows, if it shows one.
///
/// Orders retry until such a failure is over. Unless it is reported, it looks like a slow protection.
fn engine_failure(event: &Event) -> Option<String> {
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

/// What one row's shop has done so far. All times are in microseconds, on the journal's clock. The row's duration and
/// rate bound the lists.
#[derive(Default)]
pub(crate) struct Tally {
    pub(crate) failure: Option<String>,
    /// Oldest first, each after its time.
    pub(crate) samples: Vec<(u64, Sample)>,
    pub(crate) bursts: Vec<Range<u64>>,
    /// The time by which each tick was late.
    pub(crate) lateness: Vec<Duration>,
    placed_at: Vec<u64>,
    conflicts_at: Vec<u64>,
    response_times: Vec<u64>,
    payment_checks: Vec<Range<u64>>,
    /// From each event's commit to its first handling.
    handlings: Vec<Range<u64>>,
    busy_consumers: BTreeSet<u8>,
    longest_wait: Duration,
}

/// A percentile of times in microseconds. The result is in milliseconds.
fn percentile(mut times: Vec<u64>, percent: usize) -> Option<f64> {
    times.sort_unstable();
    let rank = (times.len() * percent).div_ceil(100);
    let time_us = times.get(rank.saturating_sub(1))?;
    Some(*time_us as f64 / 1e3)
}

impl Tally {
    /// Counts an entry. `handling_us` is the time that its event has taken, if the entry is the first handling.
    pub(crate) fn see(&mut self, entry: &Entry, handling_us: Option<u64>) {
        let at = entry.at_us;
        let began = entry.began_us.unwrap_or(at);
        if self.failure.is_none() {
            self.failure = engine_failure(&entry.event);
        }
        if let Some(took) = handling_us {
            self.handlings.push(at.saturating_sub(took)..at);
        }
        match &entry.event {
            Event::Conflict { .. } => self.conflicts_at.push(at),
            Event::Thought { for_us } => self.payment_checks.push(began..began + for_us),
            Event::Acked { .. } => self.busy_consumers.extend(entry.actor.as_deref().and_then(consumer_of)),
            Event::OperationEnded { outcome } => {
                self.response_times.push(at.saturating_sub(began));
                if *outcome == Outcome::Done {
                    self.placed_at.push(at);
                }
            }
            _ => {}
        }
    }

    /// Counts the time that a customer has waited.
    pub(crate) fn see_wait(&mut self, wait: Duration) {
        self.longest_wait = self.longest_wait.max(wait);
    }

    /// The row as it stands at the shop's newest `status`. `window` is the measured part of the time.
    pub(crate) fn row(
        &self,
        plan: &Plan,
        (value, products): (Value, u64),
        window: &Range<u64>,
        status: &Status,
    ) -> Measurement {
        let question = plan.asks();
        let counters = status.sample.counters;
        let gauges = &status.sample.gauges;
        let consumers = plan.traffic.consumers;
        let elapsed = self.elapsed();
        let window = window.start.min(elapsed.end)..window.end.min(elapsed.end);
        let whole = |source| self.read_whole(source, &window, consumers);
        let mut anomalies = status.open_damage();
        anomalies.lost_events = status.orders_missing_events;
        Measurement {
            value,
            result: whole(question.measure.source).map(rounded),
            noise: rounded(self.noise(question.measure.source, &window, consumers)),
            cost: whole(question.cost.source).map(rounded),
            wrong_rows: anomalies.total(),
            anomalies,
            curve: self.curve(question.measure.source, window.end, consumers),
            counters,
            waiting: gauges.outbox_depth + gauges.consumer_lag,
            handling_p95_ms: self.handling_ms(&window, 95).map(rounded),
            late_ms: rounded(self.mean_lateness().as_secs_f64() * 1e3),
            stock: plan.protections.stock,
            products,
            orders: (self.placed_at.len() as u64).saturating_sub(counters.requests_replayed),
            orders_per_s: whole(Source::Orders).unwrap_or(0.0).round() as u64,
            p95_ms: percentile(self.response_times.clone(), 95).unwrap_or(0.0) as u64,
            checks_at_once: self.checks_at_once(),
        }
    }

    /// The time from the first sample to the latest one.
    fn elapsed(&self) -> Range<u64> {
        let start = self.samples.first().map_or(0, |(at, _)| *at);
        let now = self.samples.last().map_or(0, |(at, _)| *at);
        start..now
    }

    /// A number over the measured time. A count is taken at the very end instead, when the audit has caught up.
    fn read_whole(&self, source: Source, window: &Range<u64>, consumers: u64) -> Option<f64> {
        if matches!(source, Source::Count(_)) {
            return self.read(source, &self.elapsed(), consumers);
        }
        self.read(source, window, consumers)
    }

    /// The standard error of a number over the measured time. That of a count of random events is its square root.
    fn noise(&self, source: Source, window: &Range<u64>, consumers: u64) -> f64 {
        if matches!(source, Source::Count(_)) {
            return self.read_whole(source, window, consumers).map_or(0.0, f64::sqrt);
        }
        let slices = self.slices(window);
        let values: Vec<f64> =
            slices.iter().filter_map(|slice| self.read(source, slice, consumers)).collect();
        standard_error(&values)
    }

    /// A number at regular times, from the first sample to `end_us`.
    fn curve(&self, source: Source, end_us: u64, consumers: u64) -> Vec<Option<f64>> {
        const STEP_US: u64 = CURVE_STEP_MS * 1_000;
        let start = self.elapsed().start;
        let point = |at: u64| match source {
            Source::WastedAttempts => Some(within(&self.conflicts_at, &(at - STEP_US..at))),
            _ => self.read(source, &(at.saturating_sub(POINT_US).max(start)..at), consumers),
        };
        let steps = end_us.saturating_sub(start) / STEP_US;
        (1..=steps).map(|step| point(start + step * STEP_US).map(rounded)).collect()
    }

    pub(crate) fn mean_lateness(&self) -> Duration {
        let total: Duration = self.lateness.iter().sum();
        let ticks = u32::try_from(self.lateness.len()).unwrap_or(u32::MAX);
        total / ticks.max(1)
    }

    /// The stretches whose values are compared for the noise: the bursts, or else equal parts of the window.
    fn slices(&self, window: &Range<u64>) -> Vec<Range<u64>> {
        if !self.bursts.is_empty() {
            return self.bursts.clone();
        }
        let length = (window.end - window.start) / SLICES;
        let start_of = |slice| window.start + slice * length;
        (0..SLICES).map(|slice| start_of(slice)..start_of(slice + 1)).collect()
    }

    /// A number over some time; `None` if that time has nothing to measure.
    fn read(&self, source: Source, time: &Range<u64>, consumers: u64) -> Option<f64> {
        match source {
            Source::Rate(read) => {
                let (from_us, from) = self.samples_until(time.start).last()?;
                let (to_us, to) = self.samples_until(time.end).last()?;
                let growth = read(to).saturating_sub(read(from));
                per_second(growth as f64, to_us - from_us)
            }
            Source::Count(read) => {
                let (_, newest) = self.samples_until(time.end).last()?;
                Some(read(newest) as f64)
            }
            Source::Peak(read) => {
                let peak = self.samples_until(time.end).iter().map(|(_, sample)| read(sample)).max()?;
                Some(peak as f64)
            }
            Source::Orders => per_second(within(&self.placed_at, time), time.end - time.start),
            Source::WastedAttempts => self.mean_of_bursts(time, |burst| within(&self.conflicts_at, burst)),
            Source::BurstMs => self.mean_of_bursts(time, |burst| (burst.end - burst.start) as f64 / 1e3),
            Source::HandlingMs => self.handling_ms(time, 50),
            Source::LongestWaitMs => Some(self.longest_wait.as_secs_f64() * 1e3),
            Source::IdleConsumers => Some(consumers.saturating_sub(self.busy_consumers.len() as u64) as f64),
        }
    }

    fn samples_until(&self, end_us: u64) -> &[(u64, Sample)] {
        let count = self.samples.partition_point(|(at, _)| *at <= end_us);
        &self.samples[..count]
    }

    /// The mean of a value over the bursts that lie wholly in some time; `None` if there is no such burst.
    fn mean_of_bursts(&self, time: &Range<u64>, value_of: impl Fn(&Range<u64>) -> f64) -> Option<f64> {
        let bursts = self.bursts.iter().filter(|burst| time.start <= burst.start && burst.end <= time.end);
        let values: Vec<f64> = bursts.map(value_of).collect();
        if values.is_empty() {
            return None;
        }
        Some(values.iter().sum::<f64>() / values.len() as f64)
    }

    fn handling_ms(&self, time: &Range<u64>, percent: usize) -> Option<f64> {
        let ended = self.handlings.iter().filter(|handling| time.contains(&handling.end));
        let times_us = ended.map(|handling| handling.end - handling.start).collect();
        percentile(times_us, percent)
    }

    /// The most payment checks that ran at the same time.
    fn checks_at_once(&self) -> u64 {
        let mut changes: Vec<(u64, i64)> =
            self.payment_checks.iter().flat_map(|check| [(check.start, 1), (check.end, -1)]).collect();
        changes.sort_unstable();
        let mut running = 0;
        let mut most = 0_i64;
        for (_, change) in changes {
            running += change;
            most = most.max(running);
        }
        most.unsigned_abs()
    }
}

fn per_second(count: f64, elapsed_us: u64) -> Option<f64> {
    if elapsed_us == 0 {
        return None;
    }
    Some(count * 1e6 / elapsed_us as f64)
}

/// The number of these times that lie in a range.
fn within(times: &[u64], range: &Range<u64>) -> f64 {
    times.iter().filter(|at| range.contains(*at)).count() as f64
}

fn standard_error(values: &[f64]) -> f64 {
    if values.len() < 2 {
        return 0.0;
    }
    let count = values.len() as f64;
    let mean = values.iter().sum::<f64>() / count;
    let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
    (squares / (count * (count - 1.0))).sqrt()
}

fn rounded(value: f64) -> f64 {
    (value * 10.0).round() / 10.0
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The rate and its noise in six seconds, with an order at each of these times.
    fn rate(times_ms: impl Iterator<Item = u64>) -> (Option<f64>, f64) {
        let samples = vec![(0, Sample::default()), (9_000_000, Sample::default())];
        let tally = Tally { placed_at: times_ms.map(|ms| ms * 1_000).collect(), samples, ..Tally::default() };
        let row = tally.row(&Plan::default(), (Value::Null, 1), &(0..6_000_000), &Status::new(String::new()));
        (row.result, row.noise)
    }

    #[test]
    fn late_orders_do_not_raise_the_rate_and_a_stall_shows_as_noise() {
        assert_eq!(rate((0..8_000).step_by(100)), (Some(10.0), 0.0));
        assert_eq!(rate((0..3_000).step_by(10)), (Some(50.0), 22.4));
    }

    #[test]
    fn checks_that_only_touch_do_not_overlap() {
        let mut tally = Tally::default();
        for (start, expected) in [(0, 1), (40, 1), (39, 2)] {
            tally.payment_checks.push(start..start + 40);
            assert_eq!(tally.checks_at_once(), expected);
        }
    }
}
