//! Collects one row of a comparison from its shop's journal and samples, and reads the measures from that.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use model::journal::event::{Entry, Event, Outcome, Refusal, Value};
use model::shop::comparison::{CURVE_STEP_MS, Measurement, Plan, Source};
use model::shop::{Sample, Status};

use crate::tracer::steps::consumer_of;

/// The measured time is cut into this many slices. The spread of their values gives the standard error.
const SLICES: u64 = 6;
/// A point of a curve covers this long before it.
const POINT_US: u64 = 1_000_000;

/// The failure of an engine that an event shows. Orders retry across it, so it would pass for a slow protection.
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
    pub(super) failure: Option<String>,
    /// Oldest first, each after its time.
    pub(super) samples: Vec<(u64, Sample)>,
    pub(super) bursts: Vec<Range<u64>>,
    /// The time by which each tick was late.
    pub(super) lateness: Vec<Duration>,
    placed_at: Vec<u64>,
    conflicts_at: Vec<u64>,
    response_times: Vec<u64>,
    payment_checks: Vec<Range<u64>>,
    /// From each event's commit to its first handling.
    handlings: Vec<Range<u64>>,
    busy_consumers: BTreeSet<u8>,
    longest_wait: Duration,
}

fn percentile(mut times: Vec<u64>, percent: usize) -> Option<f64> {
    times.sort_unstable();
    times.get((times.len() * percent).div_ceil(100).saturating_sub(1)).map(|us| *us as f64 / 1e3)
}

impl Tally {
    /// Counts an entry. `handling_us` is the time that its event has taken, if the entry is the first handling.
    pub(crate) fn see(&mut self, entry: &Entry, handling_us: Option<u64>) {
        let (began, at) = (entry.began_us.unwrap_or(entry.at_us), entry.at_us);
        self.failure = self.failure.take().or_else(|| engine_failure(&entry.event));
        self.handlings.extend(handling_us.map(|took| at.saturating_sub(took)..at));
        match &entry.event {
            Event::Conflict { .. } => self.conflicts_at.push(at),
            Event::Thought { for_us } => self.payment_checks.push(began..began + for_us),
            Event::Acked { .. } => self.busy_consumers.extend(entry.actor.as_deref().and_then(consumer_of)),
            Event::OperationEnded { outcome } => {
                self.response_times.push(at.saturating_sub(began));
                self.placed_at.extend((*outcome == Outcome::Done).then_some(at));
            }
            _ => {}
        }
    }

    /// Counts the time that a customer has waited.
    pub(crate) fn see_wait(&mut self, wait: Duration) {
        self.longest_wait = self.longest_wait.max(wait);
    }

    /// The row as it stands at the shop's newest `status`. `window` is the measured part of the time.
    pub(super) fn row(
        &self,
        plan: &Plan,
        (value, products): (Value, u64),
        window: &Range<u64>,
        status: &Status,
    ) -> Measurement {
        let (question, counters, gauges) = (plan.asks(), status.sample.counters, &status.sample.gauges);
        let (start, now) =
            (self.samples.first().map_or(0, |it| it.0), self.samples.last().map_or(0, |it| it.0));
        let window = window.start.min(now)..window.end.min(now);
        let read = |source, time: &Range<u64>| self.read(source, time, plan.traffic.consumers);
        // A count is taken at the very end, when the audit has caught up.
        let whole = |source| {
            read(source, &if matches!(source, Source::Count(_)) { start..now } else { window.clone() })
        };
        let noise = |source| match source {
            Source::Count(_) => whole(source).map_or(0.0, f64::sqrt),
            _ => standard_error(&Vec::from_iter(
                self.slices(&window).iter().filter_map(|slice| read(source, slice)),
            )),
        };
        let point = |step| {
            let end = start + step * CURVE_STEP_MS * 1_000;
            match question.measure.source {
                Source::WastedAttempts => {
                    Some(within(&self.conflicts_at, &(end - CURVE_STEP_MS * 1_000..end)))
                }
                source => read(source, &(end.saturating_sub(POINT_US).max(start)..end)),
            }
        };
        let mut anomalies = status.open_damage();
        anomalies.lost_events = status.orders_missing_events;
        Measurement {
            value,
            result: whole(question.measure.source).map(rounded),
            noise: rounded(noise(question.measure.source)),
            cost: whole(question.cost.source).map(rounded),
            wrong_rows: anomalies.total(),
            anomalies,
            curve: (1..=(window.end.max(start) - start) / (CURVE_STEP_MS * 1_000))
                .map(|step| point(step).map(rounded))
                .collect(),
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

    pub(super) fn mean_lateness(&self) -> Duration {
        self.lateness.iter().sum::<Duration>() / u32::try_from(self.lateness.len().max(1)).unwrap_or(u32::MAX)
    }

    fn slices(&self, window: &Range<u64>) -> Vec<Range<u64>> {
        let length = (window.end - window.start) / SLICES;
        let equal =
            (0..SLICES).map(|number| window.start + number * length..window.start + (number + 1) * length);
        if self.bursts.is_empty() { equal.collect() } else { self.bursts.clone() }
    }

    /// A number over some time; `None` if that time has nothing to measure.
    fn read(&self, source: Source, time: &Range<u64>, consumers: u64) -> Option<f64> {
        let until = |us: u64| &self.samples[..self.samples.partition_point(|(at, _)| *at <= us)];
        let per_second = |count: f64, us: u64| (us > 0).then(|| count * 1e6 / us as f64);
        let bursts =
            Vec::from_iter(self.bursts.iter().filter(|it| time.start <= it.start && it.end <= time.end));
        let for_each_burst = |sum: f64| (!bursts.is_empty()).then(|| sum / bursts.len() as f64);
        match source {
            Source::Rate(read) => {
                let ((from_us, from), (to_us, to)) = (until(time.start).last()?, until(time.end).last()?);
                per_second(read(to).saturating_sub(read(from)) as f64, to_us - from_us)
            }
            Source::Count(read) => until(time.end).last().map(|(_, sample)| read(sample) as f64),
            Source::Peak(read) => {
                until(time.end).iter().map(|(_, sample)| read(sample)).max().map(|it| it as f64)
            }
            Source::Orders => per_second(within(&self.placed_at, time), time.end - time.start),
            Source::WastedAttempts => {
                for_each_burst(bursts.iter().map(|it| within(&self.conflicts_at, it)).sum())
            }
            Source::BurstMs => for_each_burst(bursts.iter().map(|it| (it.end - it.start) as f64 / 1e3).sum()),
            Source::HandlingMs => self.handling_ms(time, 50),
            Source::LongestWaitMs => Some(self.longest_wait.as_secs_f64() * 1e3),
            Source::IdleConsumers => Some(consumers.saturating_sub(self.busy_consumers.len() as u64) as f64),
        }
    }

    fn handling_ms(&self, time: &Range<u64>, percent: usize) -> Option<f64> {
        percentile(
            self.handlings.iter().filter(|it| time.contains(&it.end)).map(|it| it.end - it.start).collect(),
            percent,
        )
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

/// The number of these times that lie in a range.
fn within(times: &[u64], range: &Range<u64>) -> f64 {
    times.iter().filter(|at| range.contains(*at)).count() as f64
}

fn standard_error(values: &[f64]) -> f64 {
    let count = values.len() as f64;
    let mean = values.iter().sum::<f64>() / count;
    let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
    if values.len() < 2 { 0.0 } else { (squares / (count * (count - 1.0))).sqrt() }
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
