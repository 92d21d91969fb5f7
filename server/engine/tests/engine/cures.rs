//! Runs every fix that a story suggests for a counterexample, and checks that the broken invariant then holds.

use engine::Lab;
use futures::future::join_all;
use lab::catalog::{Promise, PromiseValue};
use lab::spec::{Pace, Spec};
use lab::story::tell;
use lab::verdict::{Ruling, Verdict};

use crate::harness::{open_lab, run, sample, verdict};
use crate::stories::spec_at;

/// Runs at the same time: most of a run is waiting for its engine.
const AT_ONCE: usize = 6;

fn broken(verdict: &Verdict) -> impl Iterator<Item = &str> {
    let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
    broken.map(|judgement| judgement.invariant.as_str())
}

/// What breaks once more with a cure that was offered against it.
async fn failures(lab: &Lab, place: &str, witness: &Spec) -> Vec<String> {
    let catalog = lab.catalog();
    let entries = run(lab, Spec { pace: Pace::Instant, ..witness.clone() }).await;
    let story = tell(&entries, &catalog).expect("a journal with a header");
    let mut found = Vec::new();
    let cures: Vec<_> = story.next.iter().filter(|step| spec_at(&step.address, &catalog).is_some()).collect();
    for step in &cures {
        let cure = spec_at(&step.address, &catalog).expect("it was read before");
        let cured = run(lab, Spec { pace: Pace::Instant, ..cure }).await;
        for invariant in broken(verdict(&entries)) {
            let ruling = verdict(&cured).on(invariant).map(|judgement| judgement.ruling);
            if ruling != Some(Ruling::Holds) {
                found.push(format!("{place}: {invariant}: {ruling:?} with {}: {}", step.title, step.address));
            }
        }
    }
    if cures.is_empty() {
        found.push(format!("{place}: no cure"));
    }
    found
}

async fn check(engine: &str) {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut witnesses: Vec<(String, Spec)> = Vec::new();
    let is_breach = |cell: &&Promise| cell.engine == engine && cell.value == PromiseValue::Breaks;
    for card in &catalog.strategies {
        for cell in card.promises.iter().filter(is_breach) {
            let witness = cell.witness.clone().expect("whatever breaks has a witness");
            if !witnesses.iter().any(|(_, known)| *known == witness) {
                witnesses.push((format!("{} {} {:?}", cell.scenario, card.name, cell.knobs), witness));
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
async fn whatever_is_offered_against_a_breach_keeps_what_broke_on_sqlite() {
    check("sqlite").await;
}

#[tokio::test]
async fn whatever_is_offered_against_a_breach_keeps_what_broke_on_postgres() {
    check("postgres").await;
}
