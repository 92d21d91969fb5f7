//! Defines `promises.json`, the report in which `interleave prove` records how each guarantee was tested.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::spec::Spec;
use crate::spec::catalog::{Guarantee, GuaranteeValue, ScenarioCard};

/// The text for a guarantee without a test record.
pub const NOT_PROVEN: &str = "declared, not yet tested";

/// The contents of `promises.json`.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Proofs {
    /// The catalog's version.
    pub catalog: String,
    /// The program's version.
    pub program: String,
    /// The test record of each guarantee.
    pub cells: Vec<Proof>,
}

impl Proofs {
    /// Returns the report with parameters that a scenario gained later added to each counterexample at their defaults,
    /// which keep the earlier behaviour.
    #[must_use]
    pub fn brought_up_to(mut self, scenarios: &[ScenarioCard]) -> Self {
        for proof in &mut self.cells {
            let scenario = scenarios.iter().find(|scenario| scenario.name == proof.scenario);
            let (Some(scenario), Some(witness)) = (scenario, &mut proof.witness) else { continue };
            for setting in &scenario.settings {
                witness.workload.entry(setting.name.clone()).or_insert(setting.default);
            }
        }
        self
    }
}

/// The test record of one guarantee.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Proof {
    /// The scenario.
    pub scenario: String,
    /// The strategy.
    pub strategy: String,
    /// The invariant.
    pub invariant: String,
    /// The parameter values that the guarantee applies to.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[serde(rename = "knobs")]
    pub settings: BTreeMap<String, u64>,
    /// The engine.
    pub engine: String,
    /// The guarantee.
    pub value: GuaranteeValue,
    /// Its assumptions.
    pub premises: String,
    /// Whether every run matched the guarantee.
    pub proved: bool,
    /// The first seed that did not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub contradicted_by: Option<u64>,
    /// The number of seeds that were run; a counterexample is one run.
    pub seeds: u64,
    /// The number of interleavings of the smallest run, all of which were tested; absent if there are too many.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub orders: Option<u64>,
    /// The number of runs that also went through NATS JetStream; absent if none did.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub through_nats: Option<u64>,
    /// The number of relay kills in live runs under load; absent if it was not tested that way.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub kills: Option<u64>,
    /// The engine and its version.
    pub engine_version: String,
    /// The day, UTC, as in 2026-01-31.
    pub date: String,
    /// The counterexample, for a guarantee that breaks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub witness: Option<Spec>,
}

impl Proof {
    /// Whether the record is for this guarantee as the catalog states it now.
    pub fn is_about(&self, strategy: &str, guarantee: &Guarantee) -> bool {
        let names = (&self.scenario, self.strategy.as_str(), &self.invariant, &self.engine);
        names == (&guarantee.scenario, strategy, &guarantee.invariant, &guarantee.engine)
            && (&self.settings, self.value, &self.premises)
                == (&guarantee.settings, guarantee.value, &guarantee.premises)
            && self.witness == guarantee.witness
    }

    /// Describes the test, for display beside the guarantee.
    pub fn words(&self) -> String {
        let Self { seeds, engine_version, date, .. } = self;
        let mut ways = match (self.proved, self.value) {
            (false, _) => vec!["contradicted".to_owned()],
            (true, GuaranteeValue::Breaks) => vec!["shown by a counterexample".to_owned()],
            (true, _) => vec![format!("tested with {seeds} seeds")],
        };
        if self.proved {
            let orders =
                self.orders.map(|orders| format!("in all {orders} interleavings of the smallest run"));
            let through_nats = self.through_nats.map(|runs| match self.value {
                GuaranteeValue::Breaks => "through NATS as well".to_owned(),
                _ => format!("{runs} of them through NATS as well"),
            });
            let kills = self.kills.map(|kills| format!("live through {kills} kills of its relay"));
            ways.extend([through_nats, orders, kills].into_iter().flatten());
        }
        let ends = if ways.len() > 1 { "," } else { "" };
        format!("{}{ends} on {engine_version}, {date}", ways.join(", "))
    }
}

/// Formats a time in milliseconds since 1970 as a UTC date, such as 2026-01-31.
pub fn day(ms: u64) -> String {
    const DAY_MS: u64 = 24 * 60 * 60 * 1_000;
    let (mut year, mut left) = (1970, ms / DAY_MS);
    let is_leap =
        |year: u64| year.is_multiple_of(4) && (!year.is_multiple_of(100) || year.is_multiple_of(400));
    let days_of = |year| if is_leap(year) { 366 } else { 365 };
    while left >= days_of(year) {
        left -= days_of(year);
        year += 1;
    }
    let february = if is_leap(year) { 29 } else { 28 };
    let mut month = 1;
    for days in [31, february, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31] {
        if left < days {
            break;
        }
        left -= days;
        month += 1;
    }
    format!("{year}-{month:02}-{:02}", left + 1)
}

#[cfg(test)]
mod tests {
    use super::day;

    #[test]
    fn day_handles_leap_years() {
        let day_of = |days: u64| day(days * 86_400_000 + 1);
        assert_eq!([0, 58, 59].map(day_of), ["1970-01-01", "1970-02-28", "1970-03-01"]);
        assert_eq!(day_of(365), "1971-01-01");
        assert_eq!(day_of(11_016), "2000-02-29");
        assert_eq!(day_of(20_783), "2026-11-26");
    }
}
