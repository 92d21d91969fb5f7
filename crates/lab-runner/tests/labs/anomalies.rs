//! Tests the table of anomalies against the real databases, and against the results that Hermitage published.

use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::catalog::{Guarantee, GuaranteeValue};
use model::spec::{Pace, Spec};

use serde_json::json;

use crate::harness::{STORES, open_lab, run, seeds, spec, verdict};

/// Hermitage's table for PostgreSQL (<https://github.com/ept/hermitage>): which of the ten are prevented, in its order.
const HERMITAGE: [(&str, [bool; 10]); 3] = [
    ("read-committed", [true, true, true, true, true, false, false, false, false, false]),
    ("repeatable-read", [true, true, true, true, true, true, true, true, false, false]),
    ("serializable", [true; 10]),
];

/// Returns whether an anomaly happened or how it was prevented, judged by the journal alone.
fn outcome(entries: &[Entry], invariant: &str) -> &'static str {
    let judgement = verdict(entries).on(invariant).expect("it is judged");
    let any = |kind: fn(&Event) -> bool| entries.iter().any(|entry| kind(&entry.event));
    match judgement.ruling {
        Ruling::Broken => "happens",
        Ruling::Undecided => "undecided",
        Ruling::Holds if any(|event| matches!(event, Event::EngineRefused { .. })) => "prevented by an error",
        Ruling::Holds if any(|event| matches!(event, Event::Blocked { .. })) => "prevented by waiting",
        Ruling::Holds => "prevented by a snapshot",
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_cell_matches_a_real_run() {
    let (lab, _folder) = open_lab().await;
    let mut wrong = Vec::new();
    let mut played = 0;
    for card in lab.catalog().strategies_of("anomalies") {
        for cell in card.guarantees.iter().filter(|cell| cell.value != GuaranteeValue::NotOnThisEngine) {
            let witness = cell.witness.clone().expect("every cell can be played");
            let entries = run(&lab, Spec { pace: Pace::Instant, ..witness }).await;
            let found = outcome(&entries, &cell.invariant);
            played += 1;
            let departed = entries.iter().any(|entry| matches!(entry.event, Event::Departed { .. }));
            // Skipped choices are no error: a refused session ends early, and a waiting one continues without a choice.
            let note = if departed { " (departed)" } else { "" };
            if found != cell.premises {
                wrong.push(format!("{} {} {}: {found}{note}", card.name, cell.engine, cell.invariant));
            }
        }
    }
    assert_eq!(played, 60);
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[tokio::test]
async fn postgres_table_agrees_with_hermitage() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let invariants = &catalog.scenario("concurrency", "anomalies").expect("it is there").invariants;
    for (level, prevented) in HERMITAGE {
        let card = catalog.strategy("anomalies", level).expect("it is there");
        let of = |invariant: &String| {
            let here = |cell: &&Guarantee| cell.engine == "postgres" && cell.invariant == *invariant;
            card.guarantees.iter().find(here).map(|cell| cell.value != GuaranteeValue::Breaks)
        };
        let ours: Vec<bool> = invariants.iter().filter_map(of).collect();
        assert_eq!(ours, prevented, "{level}");
    }
}

/// Every entry but the header, which names the strategy, and the verdict.
fn lines(entries: &[Entry]) -> Vec<String> {
    entries[1..entries.len() - 1].iter().map(model::journal::canon::line).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn only_sqlite_is_serializable_by_default() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for scenario in ["stock", "transfer"] {
            let mut alike = true;
            for seed in seeds(3, 10) {
                let with = |strategy: &str| {
                    let fields = json!({
                        "scenario": scenario, "strategy": strategy, "seed": seed, "schedule": { "kind": "seeded" },
                    });
                    spec(&lab, store, fields)
                };
                let (serializable, ordinary) = (with("serializable"), with("transaction-only"));
                alike &= lines(&run(&lab, serializable).await) == lines(&run(&lab, ordinary).await);
            }
            assert_eq!(alike, store == "sqlite", "{scenario} on {store}");
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_has_no_read_uncommitted() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let weak = catalog.strategy("anomalies", "read-uncommitted").expect("it is there");
    for cell in weak.guarantees.iter().filter(|cell| cell.engine == "postgres") {
        let spec = Spec { pace: Pace::Instant, ..cell.witness.clone().expect("it can be played") };
        let other = Spec { strategy: "read-committed".into(), ..spec.clone() };
        let canonical = |entries: &[Entry]| -> Vec<String> {
            let is_begin = |entry: &&Entry| matches!(entry.event, Event::TransactionBegan { .. });
            let rest = entries[1..].iter().filter(|entry| !is_begin(entry));
            rest.map(model::journal::canon::line).collect()
        };
        assert_eq!(
            canonical(&run(&lab, spec).await),
            canonical(&run(&lab, other).await),
            "{}",
            cell.invariant
        );
    }
}
