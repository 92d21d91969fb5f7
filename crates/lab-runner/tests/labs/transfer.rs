//! Tests transfers: deadlocks that replay, lock order, and an unprotected writer.

use model::journal::canon;
use model::journal::event::{Entry, Event, Refusal};
use model::journal::verdict::Ruling;
use model::spec::catalog::{GuaranteeValue, StrategyCard};
use serde_json::{Value, json};

use crate::harness::{STORES, is_full_tier, open_lab, run, seeds, spec, verdict};

/// The number of seeds in which an unprotected writer may break something.
const OUTSIDER_SEEDS: u64 = 30;

/// Two customers pay each other at once, and each transfer locks one row first; `closer` completes the deadlock.
fn crossing(strategy: &str, closer: &str) -> Value {
    let first = if closer == "teller-2" { "teller-1" } else { "teller-2" };
    let steps = [(first, "begin#1"), (closer, "begin#1"), (first, "read#1"), (closer, "read#1")];
    let steps = steps.into_iter().chain([(first, "read#2"), (closer, "read#2")]);
    let choices: Vec<String> = steps.map(|(actor, step)| format!("{actor}/{step}")).collect();
    json!({
        "scenario": "transfer", "strategy": strategy, "workload": { "orders": 3 },
        "schedule": { "kind": "recorded", "choices": choices },
    })
}

fn deadlocks(entries: &[Entry]) -> Vec<&str> {
    let victim =
        |entry: &'_ Entry| matches!(entry.event, Event::EngineRefused { refusal: Refusal::Deadlock, .. });
    entries.iter().filter(|entry| victim(entry)).filter_map(|entry| entry.actor.as_deref()).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn deadlock_victim_is_always_the_closer() {
    let (lab, _folder) = open_lab().await;
    for closer in ["teller-1", "teller-2"] {
        let spec = spec(&lab, "postgres", crossing("locks-request-order", closer));
        let first = run(&lab, spec.clone()).await;
        assert_eq!(deadlocks(&first), [closer]);
        assert!(verdict(&first).holds(), "{:?}", verdict(&first));
        assert_eq!((verdict(&first).metrics.done, verdict(&first).metrics.retries), (2, 1));
        for _ in seeds(3, 20).skip(1) {
            assert_eq!(canon::form(&first), canon::form(&run(&lab, spec.clone()).await));
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn key_order_and_sqlite_avoid_deadlocks() {
    let (lab, _folder) = open_lab().await;
    for (strategy, store) in [
        ("locks-on-all-read", "postgres"),
        ("locks-on-all-read", "sqlite"),
        ("locks-request-order", "sqlite"),
    ] {
        let entries = run(&lab, spec(&lab, store, crossing(strategy, "teller-2"))).await;
        assert!(deadlocks(&entries).is_empty(), "{strategy} on {store}");
        let waits = entries.iter().any(|entry| matches!(entry.event, Event::Blocked { .. }));
        assert!(waits && verdict(&entries).holds(), "{strategy} on {store}");
    }
}

/// With several tellers, some are queued at their yield point, where the database cannot see that they complete a
/// deadlock.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn deadlock_with_queued_actors_is_resolved() {
    let (lab, _folder) = open_lab().await;
    let mut broken = 0;
    for seed in seeds(3, 6) {
        let fields = json!({
            "scenario": "transfer", "strategy": "locks-request-order", "seed": seed,
            "workload": { "orders": 3, "tellers": 4, "transfers": 2 }, "schedule": { "kind": "seeded" },
        });
        let seeded = spec(&lab, "postgres", fields);
        let entries = run(&lab, seeded.clone()).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", entries.iter().rev().nth(1));
        broken += deadlocks(&entries).len();
        let choices = model::journal::choices::of_journal(&entries);
        let schedule = model::spec::schedule::Schedule::Recorded { choices };
        let recorded = run(&lab, model::spec::Spec { schedule, ..seeded }).await;
        assert_eq!(canon::form(&entries[1..]), canon::form(&recorded[1..]), "seed {seed}");
    }
    assert!(broken > 0 || !is_full_tier(), "no deadlock with any seed");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn live_crossing_transfers_end_and_hold() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in ["locks-request-order", "locks-on-all-read", "versions-of-all-read", "serializable"] {
            let fields = json!({
                "scenario": "transfer", "strategy": strategy, "schedule": { "kind": "live" },
                "workload": { "orders": 3, "tellers": 4, "transfers": 3 },
                "retry": { "policy": "exponential-jitter", "attempts_max": 30, "base_ms": 2 },
            });
            let entries = run(&lab, spec(&lab, store, fields)).await;
            assert!(verdict(&entries).holds(), "{strategy} on {store}: {:?}", verdict(&entries));
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn unprotected_writer_breaks_every_strategy() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for engine in STORES {
        let here = |card: &&StrategyCard| {
            !card.guarantees.iter().any(|c| c.engine == engine && c.value == GuaranteeValue::NotOnThisEngine)
        };
        for card in catalog.strategies_of("transfer").filter(here) {
            let mut broken = false;
            for seed in 0..OUTSIDER_SEEDS {
                let fields = json!({
                    "scenario": "transfer", "strategy": card.name, "seed": seed, "schedule": { "kind": "seeded" },
                    "workload": { "tellers": 2, "orders": 2, "outsider": 1 },
                });
                let entries = run(&lab, spec(&lab, engine, fields)).await;
                let judgement = verdict(&entries).on("money-conserved").expect("it is judged");
                broken = judgement.ruling == Ruling::Broken;
                if broken {
                    break;
                }
            }
            assert!(broken, "{} on {engine} survived the outsider", card.name);
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn transfer_sql_uses_the_account_tables() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let fields = json!({ "scenario": "transfer", "schedule": { "kind": "seeded" } });
        let entries = run(&lab, spec(&lab, store, fields)).await;
        let sql: Vec<&str> =
            entries.iter().flat_map(|entry| &entry.sql).map(|sql| sql.text.as_str()).collect();
        assert!(sql.iter().any(|text| text.contains("balance") && text.contains("from accounts")), "{store}");
        assert!(sql.iter().any(|text| text.contains("insert into postings")), "{store}");
        assert!(!sql.iter().any(|text| text.contains("stock")), "{store}: {sql:?}");
    }
}
