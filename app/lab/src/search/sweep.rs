//! Plans live runs of one workload under rising contention and summarizes their throughput.

use serde::{Deserialize, Serialize};

use crate::journal::verdict::Verdict;
use crate::spec::catalog::{Knob, ScenarioCard};
use crate::spec::knobs::OUTSIDER;
use crate::spec::schedule::Schedule;
use crate::spec::{Pace, Spec};

/// How many ask at the same time, run after run.
pub const VALUES: [u64; 5] = [1, 2, 4, 8, 16];
/// How many requests each of those makes who ask: enough to be measured, few enough to be waited for.
const REQUESTS: u64 = 6;

/// What is swept in a scenario.
struct Axis {
    /// The parameter for the number of concurrent actors.
    many: &'static str,
    /// What else is set, the same for each run.
    set: &'static [(&'static str, u64)],
    /// The parameter for the supply, which must suffice for all of them.
    enough: Option<&'static str>,
}

/// One for each scenario that can be swept. A transfer asks for a share of what there is, so there is never enough for all.
const AXES: [Axis; 2] = [
    Axis { many: "buyers", set: &[("purchases", REQUESTS)], enough: Some("quantity") },
    Axis { many: "consumers", set: &[("orders", 20), ("steps", 5), ("partitions", 16)], enough: None },
];

/// How one strategy did.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Sweep {
    /// One point for each size of the crowd: 1, 2, 4, 8 and 16.
    pub points: Vec<Swept>,
}

/// How it did with so many at the same time.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Swept {
    /// How many.
    pub value: u64,
    /// Requests carried out in a second of real time, or messages handled. Who gives up is answered fast, and does not count.
    pub per_second: f64,
    /// Within how many microseconds 95 of 100 were answered, with whatever answer.
    pub p95_us: u64,
    /// Whether every invariant held.
    pub holds: bool,
    /// How often an invariant was broken, over all of them.
    pub breaches: u64,
    /// How many requests were given up, though there was enough for all.
    pub gave_up: u64,
}

/// The parameter that is swept in a scenario; `None` if it has none for concurrency.
pub fn knob(card: &ScenarioCard) -> Option<&Knob> {
    axis(card).map(|(_, many)| many)
}

fn axis(card: &ScenarioCard) -> Option<(&'static Axis, &Knob)> {
    let knob = |name: &str| card.knobs.iter().find(|knob| knob.name == name);
    AXES.iter().find_map(|axis| {
        let has_all = axis.set.iter().all(|(name, _)| knob(name).is_some());
        Some((axis, knob(axis.many).filter(|_| has_all)?))
    })
}

/// The spec with so many at the same time: live, as fast as the engine answers, with the same work for each who asks, or the
/// same for all who handle messages, and with enough for all; `None` where nothing says how many there are.
pub fn at(spec: &Spec, card: &ScenarioCard, value: u64) -> Option<Spec> {
    let (axis, many) = axis(card)?;
    let mut spec = Spec { schedule: Schedule::Live, pace: Pace::Instant, ..spec.clone() };
    // A fault may name an actor that is absent, and an unprotected writer's sales are not the strategy's.
    spec.hardships.clear();
    spec.workload.entry(OUTSIDER.into()).and_modify(|outsider| *outsider = 0);
    spec.workload.insert(many.name.clone(), value);
    spec.workload.extend(axis.set.iter().map(|(name, value)| ((*name).to_owned(), *value)));
    if let Some(enough) = axis.enough {
        let most = card.knobs.iter().find(|knob| knob.name == enough)?.max;
        spec.workload.insert(enough.to_owned(), most.min(value * REQUESTS * spec.knob("products").max(1)));
    }
    Some(spec)
}

impl Swept {
    /// What a verdict says of a run with so many.
    pub fn of(value: u64, verdict: &Verdict) -> Self {
        let seconds = verdict.price.elapsed_us as f64 / 1_000_000.0;
        let per_second = match verdict.price.operations {
            // There are no requests here, only messages.
            0 => verdict.price.operations_per_second,
            _ if seconds > 0.0 => verdict.price.done as f64 / seconds,
            _ => 0.0,
        };
        let breaches = verdict.judgements.iter().map(|judgement| judgement.count).sum();
        Self {
            value,
            per_second,
            p95_us: verdict.price.p95_us,
            holds: verdict.holds(),
            breaches,
            gave_up: verdict.price.gave_up,
        }
    }

    /// Of several runs with as many: the one in the middle by its rate, and the most that any of them broke.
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
    use crate::journal::price::Price;

    #[test]
    fn of_three_runs_the_middle_one_counts_and_no_breach_is_lost() {
        let run = |(per_second, breaches)| Swept {
            per_second,
            breaches,
            holds: breaches == 0,
            ..Swept::of(4, &Verdict::default())
        };
        let middle = Swept::middle([(90.0, 2), (10.0, 0), (50.0, 0)].map(run).into());
        assert_eq!(middle, Some(run((50.0, 2))));
    }

    #[test]
    fn who_gives_up_fast_is_not_taken_for_fast() {
        let price = Price { operations: 100, done: 5, gave_up: 95, elapsed_us: 500_000, ..Price::default() };
        let swept = Swept::of(16, &Verdict { price, ..Verdict::default() });
        assert!((swept.per_second - 10.0).abs() < 1e-9, "{swept:?}");
    }
}
