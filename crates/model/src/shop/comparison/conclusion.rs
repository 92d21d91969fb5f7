//! Draws the conclusion from a comparison's rows. It states what was measured, and takes a reason only from a counter.

use std::cmp::Ordering;

use serde::{Deserialize, Serialize};
use text::{counted, counted_as};

use super::{CONTENDED, CURVE_STEP_MS, Comparison, Load, Measurement, SPREAD, Source};
use crate::shop::{AnomalyKind, PARTITIONS, Routing, Stock};

/// A difference counts from this many standard errors.
const STANDARD_ERRORS_MIN: f64 = 3.0;
/// A difference must also exceed this share of the higher value. Rows are measured one after another, and their
/// standard errors do not show how the machine's load has changed in between.
const DIFFERENCE_MIN: f64 = 0.3;

/// One finding of a comparison.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemStatement"))]
pub struct Statement {
    /// What was measured.
    pub claim: String,
    /// What the counters add to that; it may be empty.
    pub reason: String,
}

/// What a comparison's rows show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema), schemars(rename = "SystemConclusion"))]
pub struct Conclusion {
    /// The findings, as sentences. Those about wrong rows come first.
    pub statements: Vec<Statement>,
}

impl Comparison {
    /// Ends the comparison, and judges its rows unless an error or an overload has spoiled them.
    pub fn finish(&mut self, error: Option<String>) {
        self.overloaded = error.is_none() && (self.overloaded || self.has_slow_atomic_update());
        self.conclusion = (error.is_none() && !self.overloaded).then(|| self.conclude());
        (self.finished, self.error) = (true, error);
    }

    fn conclude(&self) -> Conclusion {
        let against_row_lock =
            [(Stock::Optimistic, SPREAD), (Stock::Optimistic, CONTENDED), (Stock::AtomicUpdate, CONTENDED)];
        let lock_rankings: Vec<Statement> = against_row_lock
            .into_iter()
            .filter_map(|(stock, products)| self.against_row_lock(stock, products))
            .collect();
        let mut statements: Vec<Statement> =
            self.rows.iter().filter_map(|row| self.wrong_rows(row)).collect();
        if lock_rankings.is_empty() {
            let workloads = self.rows.chunks(self.plan.values.len().max(1));
            let pairs = workloads.flat_map(|rows| rows.windows(2));
            let fair_pairs = pairs.filter(|pair| !self.flatters_wrong_value(&pair[0], &pair[1]));
            statements.extend(fair_pairs.map(|pair| self.step(&pair[0], &pair[1])));
        } else {
            statements.extend(lock_rankings);
        }
        statements.extend(self.rows.iter().filter_map(|row| (self.plan.asks().explain)(self, row)));
        statements.dedup();
        Conclusion { statements }
    }

    /// The order of two rows' results; `None` if the measurement cannot tell them apart.
    pub fn order_of(&self, one: &Measurement, other: &Measurement) -> Option<Ordering> {
        let (measure, first, second) = (&self.plan.asks().measure, one.result?, other.result?);
        // One wrong row or dead letter shows that a value lets it happen, so it is never noise against none.
        let is_against_none = matches!(measure.source, Source::Count(_)) && first.min(second) <= 0.0;
        let least = if is_against_none {
            0.0
        } else {
            let noise = STANDARD_ERRORS_MIN * one.noise.hypot(other.noise);
            measure.least_difference.max(first.max(second) * DIFFERENCE_MIN).max(noise)
        };
        (one.value != other.value && (first - second).abs() > least).then(|| first.total_cmp(&second))
    }

    /// Names the wrong rows that a measurement has left, if there are any.
    fn wrong_rows(&self, row: &Measurement) -> Option<Statement> {
        if row.wrong_rows == 0 {
            return None;
        }
        let count = |kind: &AnomalyKind| {
            let (one, several) = kind.nouns();
            counted_as(row.anomalies.of(*kind), one, several)
        };
        let kinds = AnomalyKind::ALL.iter().filter(|kind| row.anomalies.of(**kind) > 0);
        let counts = Vec::from_iter(kinds.map(count)).join(", ");
        let reason = if self.rows.iter().all(|other| self.has_wrong_value(other)) {
            "Every value left wrong rows, so none is safe with these settings."
        } else {
            "Do not use this value with these settings, whatever its other numbers are."
        };
        Some(Statement {
            claim: format!("{}{}: {counts}.", self.name_of(row), self.workload_of(row)),
            reason: reason.to_owned(),
        })
    }

    /// Whether a row's value has left wrong rows under any of the workloads.
    fn has_wrong_value(&self, row: &Measurement) -> bool {
        self.rows.iter().any(|other| other.value == row.value && other.wrong_rows > 0)
    }

    /// Whether the measure would show a value that leaves wrong rows as no worse than a value that leaves none.
    pub(super) fn flatters_wrong_value(&self, one: &Measurement, other: &Measurement) -> bool {
        let (wrong, right) = match (self.has_wrong_value(one), self.has_wrong_value(other)) {
            (true, false) => (one, other),
            (false, true) => (other, one),
            _ => return false,
        };
        let is_more_better = matches!(self.plan.asks().measure.source, Source::Rate(_) | Source::Orders);
        let worse = if is_more_better { Ordering::Less } else { Ordering::Greater };
        self.order_of(wrong, right) != Some(worse)
    }

    /// Says what the step from one value to the next has changed.
    fn step(&self, from: &Measurement, to: &Measurement) -> Statement {
        let (question, key) = (self.plan.asks(), self.plan.vary);
        let (name, [before, after]) =
            (question.measure.name, [from, to].map(|row| question.measure.format(row.result)));
        let change = match self.order_of(to, from) {
            Some(Ordering::Greater) => format!("{name} rose from {before} to {after}"),
            Some(_) => format!("{name} fell from {before} to {after}"),
            None if from.result.is_none() || to.result.is_none() => {
                format!("{name} could not be measured for both")
            }
            None => format!("the difference in {name} is within the noise ({before} and {after})"),
        };
        let workload = self.workload_of(to);
        let (values, costs) = (
            [from, to].map(|row| key.describe(&row.value)),
            [from, to].map(|row| question.cost.format(row.cost)),
        );
        Statement {
            claim: format!("{}, {} \u{2192} {}{workload}: {change}.", key.label(), values[0], values[1]),
            reason: format!("Cost ({}): {} \u{2192} {}.", question.cost.name, costs[0], costs[1]),
        }
    }

    /// Names a row's workload after its value, if the question has several workloads.
    fn workload_of(&self, row: &Measurement) -> String {
        match self.plan.asks().load {
            Load::Clients { .. } => format!(", on {}", counted(row.products, "product")),
            _ => String::new(),
        }
    }

    /// Names a row at the start of a sentence.
    fn name_of(&self, row: &Measurement) -> String {
        format!("{}, {}", self.plan.vary.label(), self.plan.vary.describe(&row.value))
    }
}

/// Says whether a shop that was healthy before a spike, and had resends after it, has recovered.
pub(super) fn recovery(comparison: &Comparison, row: &Measurement) -> Option<Statement> {
    let rate = comparison.plan.of_row(&row.value).traffic.orders_per_s as f64;
    let spike = usize::try_from(comparison.plan.asks().load.press()?.at_ms / CURVE_STEP_MS).ok()?;
    let (before, counters) = ((*row.curve.get(spike.checked_sub(1)?)?)?, row.counters);
    if counters.resends == 0 || before <= rate * 0.7 {
        return None;
    }
    let (name, seconds) = (comparison.name_of(row), (row.curve.len() - spike) as u64 * CURVE_STEP_MS / 1_000);
    let claim = match row.result? / rate {
        ..0.25 => format!("{name}: the shop did not recover in the {seconds} s after the spike."),
        0.8.. => format!("{name}: the shop recovered."),
        _ => return None,
    };
    let outcome = match counters.requests_replayed {
        0 => format!("The shop placed {}", counted(row.anomalies.duplicate_orders, "duplicate order")),
        replays => format!("Of those, {replays} got a stored response, which skips the payment check"),
    };
    Some(Statement {
        claim,
        reason: format!("Customers repeated {}. {outcome}.", counted(counters.resends, "request")),
    })
}

pub(super) fn given_up(comparison: &Comparison, row: &Measurement) -> Option<Statement> {
    let claim = format!("{}: {} gave up.", comparison.name_of(row), counted(row.counters.gave_up, "order"));
    (row.counters.gave_up > 0).then(|| Statement { claim, reason: "Their attempts were used up.".to_owned() })
}

/// Warns of events that have waited too long to be in the measure.
pub(super) fn backlog(comparison: &Comparison, row: &Measurement) -> Option<Statement> {
    let traffic = comparison.plan.of_row(&row.value).traffic;
    let usual = 3 * traffic.orders_per_s * (traffic.relay_poll_ms.unwrap_or(0) + 500) / 1_000;
    let claim = format!("{}: the shop fell behind.", comparison.name_of(row));
    let reason =
        format!("{} still waited at the end, so the real times are longer.", counted(row.waiting, "event"));
    (row.waiting > usual).then_some(Statement { claim, reason })
}

pub(super) fn idle_consumers(comparison: &Comparison, row: &Measurement) -> Option<Statement> {
    let (plan, idle) = (comparison.plan.of_row(&row.value), row.cost? as u64);
    let has_no_partition =
        plan.protections.routing == Routing::PartitionByKey && plan.traffic.consumers == PARTITIONS + idle;
    let claim = format!("{}: {} handled no event.", comparison.name_of(row), counted(idle, "consumer"));
    let reason = format!("The topic has {PARTITIONS} partitions, and each has one consumer.");
    (idle > 0 && has_no_partition).then_some(Statement { claim, reason })
}

#[cfg(test)]
pub(super) mod tests {
    use super::super::{Key, Question};
    use super::*;

    pub(crate) fn row(value: &str, products: u64, result: f64, noise: f64) -> Measurement {
        Measurement {
            value: Key::parse(value),
            result: Some(result),
            noise,
            cost: Some(0.0),
            wrong_rows: 0,
            anomalies: Default::default(),
            curve: Vec::new(),
            counters: Default::default(),
            waiting: 0,
            handling_p95_ms: None,
            late_ms: 0.0,
            stock: Stock::named(value).unwrap_or(Stock::Optimistic),
            products,
            orders: 2 * result as u64,
            orders_per_s: result as u64,
            p95_ms: 0,
            checks_at_once: 0,
        }
    }

    fn of(question: &str, rows: [(&str, f64, f64); 2]) -> Comparison {
        let rows = rows.map(|(value, result, noise)| row(value, SPREAD, result, noise)).to_vec();
        Comparison {
            plan: Question::named(question).expect("a question").plan(),
            rows,
            ..Comparison::default()
        }
    }

    #[test]
    fn only_a_large_and_steady_difference_between_two_values_counts() {
        for (question, rows, expected) in [
            ("consumers", [("1", 20.0, 1.0), ("2", 39.0, 1.0)], "rose from 20/s to 39/s"),
            ("consumers", [("4", 70.0, 1.0), ("6", 78.0, 1.0)], "within the noise"),
            ("consumers", [("1", 121.0, 5.0), ("2", 275.0, 60.0)], "within the noise"),
            ("consumers", [("2", 20.0, 0.0), ("2", 90.0, 0.0)], "within the noise"),
            ("polling", [("null", 2.0, 0.0), ("10", 7.0, 0.0)], "within the noise"),
            ("retries", [("500", 8.0, 2.8), ("2000", 0.0, 0.0)], "fell from 8 to 0"),
            ("retries", [("500", 8.0, 2.8), ("600", 4.0, 2.0)], "within the noise"),
            ("retries", [("500", 1.0, 1.0), ("2000", 0.0, 0.0)], "fell from 1 to 0"),
            ("retries", [("2000", 0.0, 0.0), ("3000", 0.0, 0.0)], "within the noise"),
        ] {
            let mut comparison = of(question, rows);
            comparison.finish(None);
            let claim = &comparison.conclusion.as_ref().expect("a conclusion").statements[0].claim;
            assert!(claim.contains(expected), "{claim}");
        }
    }

    fn with_wrong_rows(mut row: Measurement, kind: AnomalyKind, count: u64) -> Measurement {
        *row.anomalies.of_mut(kind) = count;
        Measurement { wrong_rows: row.anomalies.total(), ..row }
    }

    /// The conclusion's statements, each as one line.
    fn concluded(question: &str, values: &[&str], rows: Vec<Measurement>) -> Vec<String> {
        let mut plan = Question::named(question).expect("a question").plan();
        plan.values = values.iter().map(|value| Key::parse(value)).collect();
        let mut comparison = Comparison { plan, rows, ..Comparison::default() };
        comparison.finish(None);
        let statements = comparison.conclusion.expect("a conclusion").statements;
        statements.iter().map(|it| format!("{} {}", it.claim, it.reason)).collect()
    }

    const LOST_UPDATES: &str = "Stock protection, Stock unprotected, on 1 product: 255 lost updates. Do not use this \
        value with these settings, whatever its other numbers are.";

    fn unprotected_on_one_product() -> Measurement {
        with_wrong_rows(row("none", CONTENDED, 180.0, 1.0), AnomalyKind::LostUpdates, 255)
    }

    #[test]
    fn a_value_with_wrong_rows_is_not_praised_under_any_workload() {
        let rows = vec![
            row("optimistic", SPREAD, 100.0, 1.0),
            row("none", SPREAD, 180.0, 1.0),
            row("optimistic", CONTENDED, 12.0, 1.0),
            unprotected_on_one_product(),
        ];
        assert_eq!(concluded("locks", &["optimistic", "none"], rows), [LOST_UPDATES]);
    }

    #[test]
    fn wrong_rows_come_before_the_ranking_of_the_locks() {
        let rows = vec![
            row("optimistic", CONTENDED, 4.0, 0.0),
            row("row-lock", CONTENDED, 12.0, 0.0),
            unprotected_on_one_product(),
        ];
        let statements = concluded("locks", &["optimistic", "row-lock", "none"], rows);
        let ranking = "On 1 product, optimistic locking is slower than a row lock: 4 against 12. ";
        assert_eq!(statements, [LOST_UPDATES, ranking]);
    }

    #[test]
    fn two_double_shipments_are_no_noise_against_none() {
        let shipped_twice = |value, count: u8| {
            let measured = row(value, SPREAD, count.into(), f64::from(count).sqrt());
            with_wrong_rows(measured, AnomalyKind::DoubleShipments, count.into())
        };
        let rows = vec![shipped_twice("2", 16), shipped_twice("3", 2), shipped_twice("5", 0)];
        let statements = concluded("retention", &["2", "3", "5"], rows);
        let expected = [
            "2 s: 16 double shipments. Do not",
            "3 s: 2 double shipments. Do not",
            "fell from 16 to 2",
            "fell from 2 to 0",
        ];
        assert_eq!(statements.len(), expected.len(), "{statements:#?}");
        for (statement, words) in statements.iter().zip(expected) {
            assert!(statement.contains(words), "{statement}");
        }
    }

    #[test]
    fn no_value_is_safe_if_all_leave_wrong_rows() {
        let duplicated =
            |value, rate| with_wrong_rows(row(value, SPREAD, rate, 0.0), AnomalyKind::DuplicateOrders, 1);
        let statements =
            concluded("timeout", &["500", "600"], vec![duplicated("500", 1.0), duplicated("600", 7.0)]);
        for statement in &statements[..2] {
            assert!(statement.contains(": 1 duplicate order. Every value left wrong rows"), "{statement}");
        }
    }

    #[test]
    fn an_error_or_an_overload_leaves_no_conclusion() {
        for (overloaded, error) in [(true, None), (false, Some("stopped".to_owned()))] {
            let mut comparison =
                Comparison { overloaded, ..of("consumers", [("1", 20.0, 1.0), ("2", 39.0, 1.0)]) };
            comparison.finish(error);
            assert_eq!(comparison.conclusion, None);
        }
    }
}
