//! Keeps the last minute of samples and derives rates from their counters.

use std::collections::VecDeque;

use model::shop::{Anomalies, AnomalyKind, Counters, Sample};

/// The time for which samples are kept.
pub const KEPT_MS: u64 = 60_000;
/// The most samples kept. Five a second are regular; triggers and switches add more.
const SAMPLES_MAX: usize = 1_500;
/// An outbox whose oldest row has waited this long has a backlog.
const BACKLOG_MS: u64 = 1_000;
/// A backlog has drained when less than this part of it is left.
const DRAINED_BELOW_ONE_IN: u64 = 20;
/// A rate is measured over at least this long.
const RATE_MS: u64 = 1_000;

/// Whether the outbox holds more than the rows of the last moment.
pub const fn has_backlog(sample: &Sample) -> bool {
    sample.gauges.outbox_depth > 0 && sample.gauges.outbox_oldest_ms >= BACKLOG_MS
}

/// A number that can be charted.
#[derive(Debug, Clone, Copy)]
pub enum Series {
    /// A counter's increase per second.
    Rate(fn(&Counters) -> u64),
    /// The anomalies of these kinds that the audit finds per second.
    Damage(&'static [AnomalyKind]),
    /// A level, which is NaN while it is not known.
    Level(fn(&Sample) -> f64),
}

/// A sample, with the earlier totals against which its rates are measured.
#[derive(Debug, Clone)]
struct Point {
    sample: Sample,
    base_counters: Counters,
    base_anomalies: Anomalies,
    base_ms: u64,
    /// The outbox's greatest depth since its backlog began.
    outbox_peak: u64,
}

impl Point {
    fn value(&self, series: Series) -> f64 {
        let rise = match series {
            Series::Level(read) => return read(&self.sample),
            Series::Rate(read) => read(&self.sample.counters).saturating_sub(read(&self.base_counters)),
            Series::Damage(kinds) => {
                let now = &self.sample.anomalies;
                let before = &self.base_anomalies;
                kinds.iter().map(|kind| now.of(*kind).saturating_sub(before.of(*kind))).sum()
            }
        };
        per_second(rise, self.sample.at_ms - self.base_ms)
    }
}

/// A shorter time counts as [`RATE_MS`], so that a shop's first few orders do not look like a high rate.
fn per_second(rise: u64, elapsed_ms: u64) -> f64 {
    rise as f64 * 1e3 / elapsed_ms.max(RATE_MS) as f64
}

/// Samples, oldest first.
#[derive(Debug, Clone, Default)]
pub struct History(VecDeque<Point>);

impl History {
    /// Adds a sample, unless it is older than the newest.
    pub fn push(&mut self, sample: Sample) {
        let now_ms = sample.at_ms;
        if self.0.back().is_some_and(|last| last.sample.at_ms > now_ms) {
            return;
        }
        let base = self.at_or_oldest(now_ms.saturating_sub(RATE_MS)).unwrap_or(&sample);
        let point = Point {
            base_counters: base.counters,
            base_anomalies: base.anomalies,
            base_ms: base.at_ms,
            outbox_peak: self.outbox_peak_with(&sample),
            sample,
        };
        self.0.push_back(point);
        let is_old = |point: &Point| point.sample.at_ms + KEPT_MS + RATE_MS < now_ms;
        while self.0.len() > SAMPLES_MAX || self.0.front().is_some_and(is_old) {
            self.0.pop_front();
        }
    }

    /// The greatest depth of the outbox's present backlog, which sets its scale until it has drained.
    pub fn outbox_peak(&self) -> u64 {
        self.0.back().map_or(0, |point| point.outbox_peak)
    }

    /// The outbox's peak once this sample is added.
    fn outbox_peak_with(&self, sample: &Sample) -> u64 {
        let depth = sample.gauges.outbox_depth;
        let peak = self.outbox_peak();
        let has_drained = !has_backlog(sample) && depth * DRAINED_BELOW_ONE_IN <= peak;
        if has_drained { depth } else { depth.max(peak) }
    }

    fn point_at(&self, ms: u64) -> Option<&Point> {
        let first_later = self.0.partition_point(|point| point.sample.at_ms <= ms);
        self.0.get(first_later.checked_sub(1)?)
    }

    /// The newest sample at or before a moment.
    pub fn at(&self, ms: u64) -> Option<&Sample> {
        self.point_at(ms).map(|point| &point.sample)
    }

    /// The sample at a moment, or the oldest one if the history does not reach back so far.
    fn at_or_oldest(&self, ms: u64) -> Option<&Sample> {
        let point = self.point_at(ms).or(self.0.front())?;
        Some(&point.sample)
    }

    /// A series' value at a moment; 0 before the first sample.
    pub fn value(&self, series: Series, ms: u64) -> f64 {
        self.point_at(ms).map_or(0.0, |point| point.value(series))
    }

    /// The times and values from one moment to another, both included.
    pub fn between(&self, series: Series, from_ms: u64, to_ms: u64) -> impl Iterator<Item = (u64, f64)> {
        let first = self.0.partition_point(|point| point.sample.at_ms < from_ms);
        self.0
            .range(first..)
            .take_while(move |point| point.sample.at_ms <= to_ms)
            .map(move |point| (point.sample.at_ms, point.value(series)))
    }

    /// A counter's mean increase per second over the time before a moment.
    pub fn mean_rate(&self, read: fn(&Counters) -> u64, now_ms: u64, over_ms: u64) -> f64 {
        let Some(now) = self.at(now_ms) else { return 0.0 };
        let Some(before) = self.at_or_oldest(now_ms.saturating_sub(over_ms)) else { return 0.0 };
        let rise = read(&now.counters).saturating_sub(read(&before.counters));
        per_second(rise, now.at_ms.saturating_sub(before.at_ms))
    }

    /// Whether the outbox has a backlog that is shrinking.
    pub fn is_draining(&self, now_ms: u64) -> bool {
        let Some(now) = self.at(now_ms) else { return false };
        let Some(before) = self.at(now_ms.saturating_sub(BACKLOG_MS / 2)) else { return false };
        has_backlog(now) && now.gauges.outbox_depth < before.gauges.outbox_depth
    }

    /// Whether the outbox grew in each of the last three seconds although the relay was publishing.
    pub fn is_relay_outrun(&self, now_ms: u64) -> bool {
        let ago = |seconds: u64| self.at(now_ms.checked_sub(seconds * 1_000)?);
        // Growth alone proves nothing: a healthy outbox holds the rows of the last moment, and their number varies.
        if !ago(0).is_some_and(has_backlog) {
            return false;
        }
        (0..3).all(|seconds| {
            let Some(after) = ago(seconds) else { return false };
            let Some(before) = ago(seconds + 1) else { return false };
            let has_grown = after.gauges.outbox_depth > before.gauges.outbox_depth;
            let has_published = after.counters.published > before.counters.published;
            has_grown && has_published
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ORDERS: Series = Series::Rate(|counters| counters.orders);

    /// Five samples a second, each filled in from its time.
    fn history(seconds: u64, fill: impl Fn(&mut Sample)) -> History {
        let mut history = History::default();
        for at_ms in (0..=seconds * 1_000).step_by(200) {
            let mut sample = Sample { at_ms, ..Sample::default() };
            fill(&mut sample);
            history.push(sample);
        }
        history
    }

    #[test]
    fn rate_is_the_increase_over_one_second() {
        let history = history(4, |sample| sample.counters.orders = sample.at_ms.min(2_000) / 50);
        assert_eq!([2_000, 2_600, 4_000].map(|ms| history.value(ORDERS, ms)), [20.0, 8.0, 0.0]);
        assert_eq!(history.mean_rate(|all| all.orders, 4_000, 4_000), 10.0);
    }

    #[test]
    fn the_outbox_keeps_its_peak_until_it_has_drained() {
        let peak_after = |seconds| {
            let draining =
                |sample: &mut Sample| sample.gauges.outbox_depth = 3_000_u64.saturating_sub(sample.at_ms);
            history(seconds, draining).outbox_peak()
        };
        assert_eq!([2, 4].map(peak_after), [3_000, 0]);
    }

    #[test]
    fn history_keeps_a_minute() {
        let history = history(3_600, |_| ());
        assert!(history.at(3_540_000).is_some());
        assert!(history.at(3_530_000).is_none());
    }

    #[test]
    fn outage_is_not_a_slow_relay() {
        let filling = |published_per_s: u64| {
            history(5, |sample| {
                sample.gauges.outbox_depth = sample.at_ms / 10;
                sample.gauges.outbox_oldest_ms = sample.at_ms;
                sample.counters.published = sample.at_ms * published_per_s / 1_000;
            })
        };
        assert!(filling(30).is_relay_outrun(5_000));
        assert!(!filling(0).is_relay_outrun(5_000));
    }
}
