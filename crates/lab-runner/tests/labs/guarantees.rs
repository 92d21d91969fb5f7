//! Tests each cell of the guarantee tables on its engine, and the explanation of each of those runs.

use std::collections::{BTreeMap, BTreeSet};

use model::explanation::{GuaranteeOutcome, SentenceKind};
use model::journal::verdict::Ruling;
use model::spec::catalog::{Catalog, Guarantee, GuaranteeValue, Setting, StrategyCard};
use model::spec::{Pace, Spec};
use serde_json::json;

use crate::explanations;
use crate::harness::{STORES, open_lab, run, run_all, run_at, seeds, spec, verdict};

/// A search for a seed that shows something stops at the first one, and gives up after this many in either tier.
const SEARCHED_SEEDS: u64 = 30;
/// The explanation of a trial is checked for this many of its seeds.
const EXPLAINED_SEEDS: u64 = 3;

fn instantly(spec: &Spec) -> Spec {
    Spec { pace: Pace::Instant, ..spec.clone() }
}

fn cells(strategies: &[StrategyCard], engine: &str) -> Vec<(StrategyCard, Guarantee)> {
    let of = |card: &StrategyCard| {
        card.guarantees.iter().map(|cell| (card.clone(), cell.clone())).collect::<Vec<_>>()
    };
    strategies.iter().flat_map(of).filter(|(_, cell)| cell.engine == engine).collect()
}

/// Whether a guarantee preserves its invariant. `refused` does too: the database returns an error instead of breaking
/// it.
fn is_protected(cell: &Guarantee) -> bool {
    matches!(cell.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
}

/// Returns the guarantees of all strategies on a database, grouped by the spec that tests them, so that each spec runs
/// once.
fn cells_by_spec<'a>(
    catalog: &'a Catalog,
    engine: &str,
    spec_of: impl Fn(&'a Guarantee) -> Option<&'a Spec>,
) -> Vec<(&'a Spec, Vec<&'a Guarantee>)> {
    let mut groups: Vec<(&Spec, Vec<&Guarantee>)> = Vec::new();
    let cells = catalog.strategies.iter().flat_map(|card| &card.guarantees);
    for cell in cells.filter(|cell| cell.engine == engine) {
        let Some(spec) = spec_of(cell) else { continue };
        match groups.iter_mut().find(|(other, _)| *other == spec) {
            Some((_, cells)) => cells.push(cell),
            None => groups.push((spec, vec![cell])),
        }
    }
    assert!(!groups.is_empty(), "no cells on {engine}");
    groups
}

async fn check_counterexamples(engine: &str) {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let groups = cells_by_spec(&catalog, engine, |cell| {
        let breaks = cell.value == GuaranteeValue::Breaks;
        breaks.then(|| cell.witness.as_ref().expect("a cell that breaks has a counterexample"))
    });
    let specs = groups.iter().map(|group| (group, instantly(group.0)));
    run_all(&lab, specs, |(spec, cells), entries| {
        let place = format!("{} {} {:?} on {engine}", spec.scenario, spec.strategy, cells[0].settings);
        let explanation = explanations::check(&place, entries, &catalog);
        assert!(explanation.why.iter().all(|sentence| sentence.kind != SentenceKind::Untested), "{place}");
        for Guarantee { invariant, .. } in cells {
            let judgement = verdict(entries).on(invariant).expect("it is judged");
            assert_eq!(judgement.ruling, Ruling::Broken, "{place}: {invariant}");
            assert!((3..=6).contains(&judgement.evidence.len()), "{place}: {judgement:?}");
            let pledge = explanation.guarantee.iter().find(|pledge| pledge.invariant == *invariant);
            assert_eq!(
                pledge.map(|pledge| pledge.outcome),
                Some(GuaranteeOutcome::Broke),
                "{place}: {pledge:?}"
            );
        }
    })
    .await;
}

async fn check_trials(engine: &str) {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let groups = cells_by_spec(&catalog, engine, |cell| {
        assert!(cell.trial.is_some() || !is_protected(cell), "a guarantee has no trial: {cell:?}");
        cell.trial.as_ref()
    });
    let specs = groups
        .iter()
        .flat_map(|group| seeds(2, 30).map(move |seed| ((group, seed), Spec { seed, ..group.0.clone() })));
    run_all(&lab, specs, |((spec, cells), seed), entries| {
        let place = format!("{} {} seed {seed} on {engine}", spec.scenario, spec.strategy);
        for cell in cells.iter().filter(|cell| is_protected(cell)) {
            let judgement = verdict(entries).on(&cell.invariant).expect("it is judged");
            let last = entries.iter().rev().nth(1);
            assert_eq!(
                judgement.ruling,
                Ruling::Holds,
                "{place} {:?}: {judgement:?}\n{last:?}",
                cell.settings
            );
        }
        if seed < EXPLAINED_SEEDS {
            explanations::check(&place, entries, &catalog);
        }
    })
    .await;
}

// These four are the longest tests. With several threads they use every core when the others are done.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test more"]
async fn counterexamples_break_on_sqlite() {
    check_counterexamples("sqlite").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn counterexamples_break_on_postgres() {
    check_counterexamples("postgres").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test more"]
async fn guarantees_hold_on_sqlite() {
    check_trials("sqlite").await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn guarantees_hold_on_postgres() {
    check_trials("postgres").await;
}

/// Returns every combination of the settings' values.
fn combinations<'a>(settings: impl Iterator<Item = &'a Setting>) -> Vec<BTreeMap<&'a str, u64>> {
    settings.fold(vec![BTreeMap::new()], |combinations, setting| {
        let with = |combination: &BTreeMap<&'a str, u64>, value| {
            let mut combination = combination.clone();
            combination.insert(&setting.name, value);
            combination
        };
        combinations
            .iter()
            .flat_map(|combination| (setting.min..=setting.max).map(move |value| with(combination, value)))
            .collect()
    })
}

#[tokio::test]
async fn guarantees_cover_all_invariants_and_stores() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for scenario in &catalog.scenarios {
        for card in catalog.strategies_of(&scenario.name) {
            for (store, invariant) in
                STORES.iter().flat_map(|store| scenario.invariants.iter().map(move |i| (store, i)))
            {
                let made = card
                    .guarantees
                    .iter()
                    .filter(|cell| cell.engine == *store && cell.invariant == *invariant);
                // Where guarantees depend on settings, exactly one set applies to each combination of values.
                let differ =
                    |setting: &&Setting| made.clone().any(|cell| cell.settings.contains_key(&setting.name));
                for combination in combinations(scenario.settings.iter().filter(differ)) {
                    let is_about = |cell: &&Guarantee| {
                        cell.settings
                            .iter()
                            .all(|(name, value)| combination.get(name.as_str()) == Some(value))
                    };
                    let about: BTreeSet<_> =
                        made.clone().filter(is_about).map(|cell| &cell.settings).collect();
                    assert_eq!(about.len(), 1, "{} on {store}: {invariant} with {combination:?}", card.name);
                }
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn example_failure_is_short_and_reliable() {
    let (lab, _folder) = open_lab().await;
    for scenario in &lab.catalog().scenarios {
        for _ in seeds(2, 10) {
            let entries = run(&lab, instantly(&scenario.example)).await;
            let at_most = match scenario.name.as_str() {
                "stock" => 14,
                "shop" => 30,
                _ => 24,
            };
            assert!(entries.len() <= at_most, "{}: {} entries", scenario.name, entries.len());
            assert!(!verdict(&entries).holds());
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fix_holds_in_the_example_interleaving() {
    let (lab, _folder) = open_lab().await;
    for scenario in &lab.catalog().scenarios {
        for store in STORES {
            let mut fixed = instantly(&scenario.example);
            fixed.strategy.clone_from(&scenario.fix);
            fixed.engine.store = store.into();
            let entries = run(&lab, fixed).await;
            assert!(verdict(&entries).holds(), "{} on {store}", scenario.name);
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn refused_guarantee_meets_a_real_refusal() {
    let (lab, _folder) = open_lab().await;
    for engine in STORES {
        for (card, cell) in cells(&lab.catalog().strategies, engine) {
            if cell.value != GuaranteeValue::Refused {
                continue;
            }
            let trial = cell.trial.as_ref().expect("what is refused has a trial");
            let mut refusals = 0;
            for seed in 0..SEARCHED_SEEDS {
                let entries = run(&lab, Spec { seed, ..trial.clone() }).await;
                refusals = verdict(&entries).metrics.refusals;
                if refusals > 0 {
                    break;
                }
            }
            assert!(refusals > 0, "{} on {engine}", card.name);
        }
    }
}

#[tokio::test]
async fn unsupported_database_is_refused() {
    let (lab, _folder) = open_lab().await;
    let refused = lab.start(spec(&lab, "sqlite", json!({ "strategy": "repeatable-read" }))).await;
    match refused {
        Err(lab_runner::StartError::EngineMissing(fault)) => {
            assert_eq!(fault.field, "engine.store");
            assert!(fault.message.contains("repeatable-read"), "{}", fault.message);
        }
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn unprotected_writer_breaks_stock_strategies() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for engine in STORES {
        let here = |card: &&StrategyCard| {
            !card.guarantees.iter().any(|c| c.engine == engine && c.value == GuaranteeValue::NotOnThisEngine)
        };
        for card in catalog.strategies_of("stock").filter(here) {
            let mut broken = false;
            for seed in 0..SEARCHED_SEEDS {
                let fields = json!({
                    "strategy": card.name, "seed": seed, "schedule": { "kind": "seeded" },
                    "workload": { "buyers": 2, "purchases": 2, "quantity": 6, "outsider": 1, "think_ms": 3 },
                });
                let entries = run(&lab, spec(&lab, engine, fields)).await;
                let judgement = verdict(&entries).on("no-lost-update").expect("it is judged");
                broken = judgement.ruling == Ruling::Broken;
                if broken {
                    break;
                }
            }
            assert!(broken, "{} on {engine} survived the outsider", card.name);
        }
    }
}

/// The invariant that each message strategy preserves only if every consumer uses it.
const NEEDS_ALL_CONSUMERS: [(&str, &str, &str); 6] = [
    ("order-status", "version-ignore-stale", "view-never-goes-back"),
    ("order-status", "version-buffer", "view-never-goes-back"),
    ("order-status", "version-requeue", "view-never-goes-back"),
    ("order-status", "partitioned-versioned", "none-applied-twice"),
    ("payments", "inbox", "no-double-charge"),
    ("payments", "version-gate", "no-double-charge"),
];

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn unprotected_consumer_breaks_strategies() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for (scenario, strategy, invariant) in NEEDS_ALL_CONSUMERS {
        let card = catalog.strategy(scenario, strategy).expect("it is in the catalog");
        for store in STORES {
            let holds = card.guarantees.iter().find(|cell| {
                cell.engine == store && cell.invariant == invariant && cell.value == GuaranteeValue::Holds
            });
            let trial = holds.and_then(|cell| cell.trial.clone()).expect("it promises to hold");
            let mut broken = false;
            for seed in 0..SEARCHED_SEEDS {
                let mut spec = Spec { seed, pace: Pace::Instant, ..trial.clone() };
                spec.workload.insert("outsider".into(), 1);
                let entries = run(&lab, spec).await;
                broken |=
                    verdict(&entries).on(invariant).is_some_and(|judged| judged.ruling == Ruling::Broken);
                if broken {
                    break;
                }
            }
            assert!(broken, "{strategy} on {store} survived the old consumer");
        }
    }
}

/// A strategy, faults that leave its view wrong, and the term by which its assumptions rule them out.
const RULED_OUT: [(&str, &str, &str); 5] = [
    ("version-ignore-stale", "lost_messages=50&deliveries_max=1", "dead"),
    ("version-buffer", "poisoned=50", "read"),
    ("partitioned", "second_hop=2", "hop"),
    ("partitioned", "failures=50&retry_topic=1", "retry topic"),
    ("partitioned-versioned", "deltas=1&failures=50&retry_topic=1", "retry topic"),
];

#[tokio::test]
async fn assumptions_rule_out_a_wrong_view() {
    const INVARIANT: &str = "final-view-correct";
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    'cases: for (strategy, faults, words) in RULED_OUT {
        let card = catalog.strategy("order-status", strategy).expect("it is in the catalog");
        let cell = card.guarantees.iter().find(|cell| cell.invariant == INVARIANT && is_protected(cell));
        assert!(cell.is_some_and(|cell| cell.premises.contains(words)), "{strategy}: {words}");
        for seed in 0..SEARCHED_SEEDS {
            let address = format!("/labs/messages?strategy={strategy}&orders=3&steps=4&{faults}&seed={seed}");
            let entries = run_at(&lab, &address).await;
            if verdict(&entries).on(INVARIANT).is_some_and(|judged| judged.ruling == Ruling::Broken) {
                continue 'cases;
            }
        }
        panic!("{strategy} survived {faults}");
    }
}
