//! Words a run's verdict as a headline, and what was found as the line below it.

use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::spec::Spec;
use model::spec::catalog::{Catalog, Guarantee};

use super::ISOLATION_ANOMALIES;
use crate::ui::units::count;

/// Names the broken invariants, or else the undecided ones: `Broken: No double charge`.
pub fn headline(verdict: &Verdict, catalog: &Catalog) -> String {
    let titles = |ruling| {
        let title = |judgement: &Judgement| match catalog.invariant(&judgement.invariant) {
            Some(card) => card.title.clone(),
            None => judgement.invariant.clone(),
        };
        ruled(verdict, ruling).map(title).collect::<Vec<_>>().join(" \u{b7} ")
    };
    if verdict.is_broken() {
        format!("Broken: {}", titles(Ruling::Broken))
    } else if verdict.holds() {
        "Every invariant holds".to_owned()
    } else if verdict.judgements.iter().all(|judgement| judgement.ruling == Ruling::Undecided) {
        "Undecided: every invariant".to_owned()
    } else {
        format!("Undecided: {}", titles(Ruling::Undecided))
    }
}

/// The values found for the headline's invariants, and the failures that break none. It may be empty.
pub fn values(verdict: &Verdict, spec: &Spec) -> String {
    if verdict.holds() && spec.scenario == ISOLATION_ANOMALIES {
        let failures = unjudged(verdict, spec).map(|failures| format!("; {failures}")).unwrap_or_default();
        return format!("None of {} isolation anomalies occurred{failures}.", verdict.judgements.len());
    }
    let judgements: Vec<&Judgement> = if verdict.is_broken() {
        ruled(verdict, Ruling::Broken).collect()
    } else if verdict.holds() {
        // A scenario lists its main invariant first.
        verdict.judgements.iter().take(1).collect()
    } else {
        ruled(verdict, Ruling::Undecided).collect()
    };
    let mut findings: Vec<&str> = Vec::new();
    for judgement in judgements {
        if !judgement.found.is_empty() && !findings.contains(&judgement.found.as_str()) {
            findings.push(&judgement.found);
        }
    }
    let failures = unjudged(verdict, spec);
    findings.extend(failures.as_deref());
    if findings.is_empty() { String::new() } else { format!("{}.", findings.join("; ")) }
}

/// The failures that break no invariant, such as `11 of 16 buyers gave up`.
pub fn unjudged(verdict: &Verdict, spec: &Spec) -> Option<String> {
    let mut failures = Vec::from_iter(given_up(verdict, spec));
    if verdict.needs_a_person {
        failures.push("manual repair is needed".to_owned());
    }
    (!failures.is_empty()).then(|| failures.join(", and "))
}

fn given_up(verdict: &Verdict, spec: &Spec) -> Option<String> {
    let metrics = &verdict.metrics;
    if metrics.gave_up == 0 {
        return None;
    }
    // An operation that crashed has no outcome, and may have failed too.
    let outcomes = [metrics.done, metrics.replayed, metrics.sold_out, metrics.gave_up];
    let is_each_known = outcomes.into_iter().fold(0, u64::saturating_add) >= metrics.operations;
    let bound = if is_each_known { "" } else { "at least " };
    let (one, many, fate) = match spec.scenario.as_str() {
        "stock" if metrics.operations == spec.setting("buyers") => ("buyer", "buyers", "gave up"),
        "stock" => ("purchase", "purchases", "failed"),
        "transfer" => ("transfer", "transfers", "failed"),
        "checkout" => ("order", "orders", "failed"),
        // A dual write can end with an error although its transaction has committed.
        _ => ("operation", "operations", "ended with an error"),
    };
    Some(format!("{bound}{} of {} {fate}", metrics.gave_up, count(metrics.operations, one, many)))
}

/// The warning for a run that holds on SQLite under a strategy that PostgreSQL can break.
pub fn sqlite_caveat(spec: &Spec, catalog: &Catalog) -> Option<&'static str> {
    if spec.engine.store != "sqlite" {
        return None;
    }
    let card = catalog.strategy(&spec.scenario, &spec.strategy)?;
    let is_hidden_here = |guarantee: &Guarantee| {
        guarantee.scenario == spec.scenario
            && guarantee.settings.iter().all(|(name, value)| spec.setting(name) == *value)
            && card.is_hidden_by_sqlite(guarantee)
    };
    card.guarantees.iter().any(is_hidden_here).then_some("Only on SQLite: it can break on PostgreSQL.")
}

pub(super) fn ruled(verdict: &Verdict, ruling: Ruling) -> impl Iterator<Item = &Judgement> {
    verdict.judgements.iter().filter(move |judgement| judgement.ruling == ruling)
}
