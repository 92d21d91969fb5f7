//! Runs every fix that an explanation suggests for a counterexample, and checks that the broken invariant then holds.

use futures::future::join_all;
use lab_runner::LabRunner;
use model::explanation::explain;
use model::journal::verdict::{Ruling, Verdict};
use model::spec::catalog::{Guarantee, GuaranteeValue};
use model::spec::{Pace, Spec};

use crate::explanations::spec_at;
use crate::harness::{open_lab, run, sample, verdict};

/// The runs in progress at once: most of a run is waiting for its engine.
const AT_ONCE: usize = 6;

fn broken(verdict: &Verdict) -> impl Iterator<Item = &str> {
    let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
    broken.map(|judgement| judgement.invariant.as_str())
}

/// Returns the invariants that still break under a fix that was suggested for them.
async fn failures(lab: &LabRunner, place: &str, witness: &Spec) -> Vec<String> {
    let catalog = lab.catalog();
    let entries = run(lab, Spec { pace: Pace::Instant, ..witness.clone() }).await;
    let explanation = explain(&entries, &catalog).expect("a journal with a header");
    let mut found = Vec::new();
    let fixes: Vec<_> =
        explanation.next.iter().filter(|step| spec_at(&step.address, &catalog).is_some()).collect();
    for step in &fixes {
        let fix = spec_at(&step.address, &catalog).expect("it was read before");
        let fixed = run(lab, Spec { pace: Pace::Instant, ..fix }).await;
        for invariant in broken(verdict(&entries)) {
            let ruling = verdict(&fixed).on(invariant).map(|judgement| judgement.ruling);
            if ruling != Some(Ruling::Holds) {
                found.push(format!("{place}: {invariant}: {ruling:?} with {}: {}", step.title, step.address));
            }
        }
    }
    if fixes.is_empty() {
        found.push(format!("{place}: no fix"));
    }
    found
}

async fn check(engine: &str) {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut witnesses: Vec<(String, Spec)> = Vec::new();
    let is_breach = |cell: &&Guarantee| cell.engine == engine && cell.value == GuaranteeValue::Breaks;
    for card in &catalog.strategies {
        for cell in card.guarantees.iter().filter(is_breach) {
            let witness = cell.witness.clone().expect("a guarantee that breaks has a counterexample");
            if !witnesses.iter().any(|(_, known)| *known == witness) {
                witnesses.push((format!("{} {} {:?}", cell.scenario, card.name, cell.settings), witness));
            }
        }
    }
    let witnesses: Vec<_> = sample(witnesses, 5).collect();
    let mut found = Vec::new();
    for together in witnesses.chunks(AT_ONCE) {
        let runs = together.iter().map(|(place, witness)| failures(&lab, place, witness));
        found.extend(join_all(runs).await.into_iter().flatten());
    }
    assert!(found.is_empty(), "{} of {}:\n{}", found.len(), witnesses.len(), found.join("\n"));
}

#[tokio::test]
async fn suggested_fixes_hold_on_sqlite() {
    check("sqlite").await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn suggested_fixes_hold_on_postgres() {
    check("postgres").await;
}
