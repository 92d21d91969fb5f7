//! Plans live runs of one workload under rising contention and summarizes their throughput.

use serde::{Deserialize, Serialize};

use crate::journal::verdict::Verdict;
use crate::spec::catalog::{ScenarioCard, Setting};
use crate::spec::schedule::Schedule;
use crate::spec::settings::OUTSIDER;
use crate::spec::{Pace, Spec};

/// The number of concurrent actors in each run of a sweep.
pub const VALUES: [u64; 5] = [1, 2, 4, 8, 16];
/// The requests of each client: enough to measure, and few enough to wait for.
const REQUESTS: u64 = 6;

/// The parameters that a sweep sets in a scenario.
struct Axis {
    /// The parameter for the number of concurrent actors.
    concurrency: &'static str,
    /// Other parameters, which are the same in each run.
    set: &'static [(&'static str, u64)],
    /// The parameter for the supply, which must suffice for all of them.
    supply: Option<&'static str>,
}

/// One axis for each scenario that can be swept. Transfers have none: each asks for a share of the balance, so there is
/// never enough for all.
const AXES: [Axis; 2] = [
    Axis { concurrency: "buyers", set: &[("purchases", REQUESTS)], supply: Some("quantity") },
    Axis { concurrency: "consumers", set: &[("orders", 20), ("steps", 5), ("partitions", 16)], supply: None },
];

/// The results of one strategy.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Sweep {
    /// One point for each number of concurrent actors: 1, 2, 4, 8 and 16.
    pub points: Vec<SweepPoint>,
}

/// The result for one number of concurrent actors.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Swept"))]
pub struct SweepPoint {
    /// The number of concurrent actors.
    pub value: u64,
    /// Requests completed or messages handled per second of real time. Requests that gave up end quickly, and do not
    /// count.
    pub per_second: f64,
    /// The 95th percentile of latency in microseconds, over all responses.
    pub p95_us: u64,
    /// Whether every invariant held.
    pub holds: bool,
    /// The number of violations, over all invariants.
    pub breaches: u64,
    /// The number of requests that gave up although there was enough for all.
    pub gave_up: u64,
}

/// The parameter that is swept in a scenario; `None` if it has none for concurrency.
pub fn setting(card: &ScenarioCard) -> Option<&Setting> {
    axis(card).map(|(_, concurrency)| concurrency)
}

fn axis(card: &ScenarioCard) -> Option<(&'static Axis, &Setting)> {
    let setting = |name: &str| card.settings.iter().find(|setting| setting.name == name);
    AXES.iter().find_map(|axis| {
        let has_all = axis.set.iter().all(|(name, _)| setting(name).is_some());
        Some((axis, setting(axis.concurrency).filter(|_| has_all)?))
    })
}

/// Returns the spec for `value` concurrent actors: live, at full speed, with enough stock, and with the same work for
/// each client or the same total for all consumers. Returns `None` if the scenario has no such parameter.
pub fn at(spec: &Spec, card: &ScenarioCard, value: u64) -> Option<Spec> {
    let (axis, concurrency) = axis(card)?;
    let mut spec = Spec { schedule: Schedule::Live, pace: Pace::Instant, ..spec.clone() };
    // A fault may name an actor that is absent, and an unprotected writer's sales are not the strategy's.
    spec.faults.clear();
    spec.workload.entry(OUTSIDER.into()).and_modify(|outsider| *outsider = 0);
    spec.workload.insert(concurrency.name.clone(), value);
    spec.workload.extend(axis.set.iter().map(|(name, value)| ((*name).to_owned(), *value)));
    if let Some(supply) = axis.supply {
        let most = card.settings.iter().find(|setting| setting.name == supply)?.max;
        spec.workload.insert(supply.to_owned(), most.min(value * REQUESTS * spec.setting("products").max(1)));
    }
    Some(spec)
}

impl SweepPoint {
    /// Summarizes the verdict of a run with `value` concurrent actors.
    pub fn of(value: u64, verdict: &Verdict) -> Self {
        let seconds = verdict.metrics.elapsed_us as f64 / 1_000_000.0;
        let per_second = match verdict.metrics.operations {
            // There are no requests here, only messages.
            0 => verdict.metrics.operations_per_second,
            _ if seconds > 0.0 => verdict.metrics.done as f64 / seconds,
            _ => 0.0,
        };
        let breaches = verdict.judgements.iter().map(|judgement| judgement.count).sum();
        Self {
            value,
            per_second,
            p95_us: verdict.metrics.p95_us,
            holds: verdict.holds(),
            breaches,
            gave_up: verdict.metrics.gave_up,
        }
    }

    /// Of repeated runs, returns the one with the median rate, and the most violations that any of them had.
    pub fn middle(mut runs: Vec<Self>) -> Option<Self> {
        runs.sort_by(|one, other| one.per_second.total_cmp(&other.per_second));
        let holds = runs.iter().all(|run| run.holds);
        let breaches = runs.iter().map(|run| run.breaches).max()?;
        Some(Self { holds, breaches, ..runs.swap_remove(runs.len() / 2) })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::metrics::Metrics;

    #[test]
    fn median_run_keeps_the_worst_violations() {
        let run = |(per_second, breaches)| SweepPoint {
            per_second,
            breaches,
            holds: breaches == 0,
            ..SweepPoint::of(4, &Verdict::default())
        };
        let middle = SweepPoint::middle([(90.0, 2), (10.0, 0), (50.0, 0)].map(run).into());
        assert_eq!(middle, Some(run((50.0, 2))));
    }

    #[test]
    fn giving_up_adds_no_throughput() {
        let metrics =
            Metrics { operations: 100, done: 5, gave_up: 95, elapsed_us: 500_000, ..Metrics::default() };
        let swept = SweepPoint::of(16, &Verdict { metrics, ..Verdict::default() });
        assert!((swept.per_second - 10.0).abs() < 1e-9, "{swept:?}");
    }
}
