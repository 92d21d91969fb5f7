//! Tests that the same spec and seed give the same journal, and that a journal's own schedule replays it.

use model::checks;
use model::journal::canon;
use model::journal::choices;
use model::journal::event::{Entry, Event};
use model::spec::Spec;
use model::spec::catalog::{Guarantee, GuaranteeValue, StrategyCard};
use model::spec::schedule::Schedule;
use serde_json::json;

use crate::harness::{STORES, open_lab, run, sample, seeds, spec, verdict};

async fn check_same(strategy: &str, store: &str) {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "strategy": strategy, "seed": 7, "schedule": { "kind": "seeded" },
        "workload": { "buyers": 3, "purchases": 2, "quantity": 4, "think_ms": 3 },
    });
    let first = run(&lab, spec(&lab, store, fields.clone())).await;
    for time in seeds(5, 100).skip(1) {
        let again = run(&lab, spec(&lab, store, fields.clone())).await;
        assert_same(&first, &again, &format!("{strategy} on {store}, time {time}"));
    }
}

#[tokio::test]
async fn unprotected_repeats_on_sqlite() {
    check_same("unprotected", "sqlite").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unprotected_repeats_on_postgres() {
    check_same("unprotected", "postgres").await;
}

#[tokio::test]
async fn optimistic_repeats_on_sqlite() {
    check_same("optimistic", "sqlite").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn optimistic_repeats_on_postgres() {
    check_same("optimistic", "postgres").await;
}

#[tokio::test]
async fn row_lock_repeats_on_sqlite() {
    check_same("row-lock", "sqlite").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn row_lock_repeats_on_postgres() {
    check_same("row-lock", "postgres").await;
}

#[tokio::test]
async fn transaction_only_repeats_on_sqlite() {
    check_same("transaction-only", "sqlite").await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn transaction_only_repeats_on_postgres() {
    check_same("transaction-only", "postgres").await;
}

/// An unprotected writer and the buyers may wait for one row in different ways, and the database must not choose among
/// them.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn run_with_an_unprotected_writer_repeats() {
    let (lab, _folder) = open_lab().await;
    let sells = |card: &&StrategyCard| card.scenarios.iter().any(|scenario| scenario == "stock");
    for card in sample(lab.catalog().strategies.iter().filter(sells), 4) {
        let plays_on = |store: &str| {
            let is_there =
                |cell: &Guarantee| cell.engine == store && cell.value != GuaranteeValue::NotOnThisEngine;
            card.guarantees.iter().any(is_there)
        };
        let places = [("sqlite", 2), ("postgres", 2), ("postgres", 3)];
        for (store, seed) in places.into_iter().filter(|(store, _)| plays_on(store)) {
            let fields = json!({
                "strategy": card.name, "seed": seed, "schedule": { "kind": "seeded" },
                "workload": { "buyers": 6, "quantity": 1, "outsider": 1 },
            });
            let asked = spec(&lab, store, fields);
            let (first, again) = (run(&lab, asked.clone()).await, run(&lab, asked).await);
            assert_same(&first, &again, &format!("{} on {store}, seed {seed}", card.name));
        }
    }
}

/// Crashes, lost acknowledgements, late messages and outages are all drawn from the seed, so they repeat.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn runs_with_faults_repeat_and_replay() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut trials: Vec<&Spec> = Vec::new();
    let cells = catalog.strategies.iter().flat_map(|card| &card.guarantees);
    for cell in cells.filter(|cell| cell.scenario != "stock") {
        trials.extend(cell.trial.as_ref().filter(|trial| !trials.contains(trial)));
    }
    // An odd stride, because the trials alternate between two stores.
    for trial in sample(trials, 7) {
        let first = run(&lab, trial.clone()).await;
        let place = format!("{} on {}", trial.strategy, trial.engine.store);
        let again = run(&lab, trial.clone()).await;
        assert_same(&first, &again, &place);
        let choices = choices::of_journal(&first);
        let recorded = run(&lab, Spec { schedule: Schedule::Recorded { choices }, ..trial.clone() }).await;
        // The headers differ, because the specs do; everything after them must not.
        assert_same(&first[1..], &recorded[1..], &format!("{place}, recorded"));
    }
}

/// Names the first entry that differs, with the few before it: whole journals are too long to be read in a failure.
fn assert_same(first: &[Entry], again: &[Entry], place: &str) {
    let Some(seq) = canon::first_difference(first, again) else { return };
    let around = |entries: &[Entry]| {
        let near = entries.iter().filter(|entry| (seq.saturating_sub(12)..=seq + 1).contains(&entry.seq));
        near.map(canon::line).collect::<Vec<_>>().join("\n")
    };
    panic!("{place}, entry {seq}:\n{}\n\nand again:\n{}", around(first), around(again));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn recorded_schedule_replays_a_seeded_run() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in
            ["unprotected", "atomic-update", "optimistic", "transaction-only", "serializable", "row-lock"]
        {
            let fields = json!({
                "strategy": strategy, "seed": 11, "schedule": { "kind": "seeded" },
                "workload": { "buyers": 3, "purchases": 2, "quantity": 3, "think_ms": 2 },
            });
            let seeded = spec(&lab, store, fields);
            let first = run(&lab, seeded.clone()).await;
            let mut recorded = seeded;
            recorded.schedule = Schedule::Recorded { choices: choices::of_journal(&first) };
            let again = run(&lab, recorded).await;
            // The headers differ, because the specs do; everything after them must not.
            assert_same(&first[1..], &again[1..], &format!("{strategy} on {store}"));
        }
    }
}

#[tokio::test]
async fn impossible_choice_is_recorded_with_reason() {
    let (lab, _folder) = open_lab().await;
    let choices = json!(["buyer-9/read#1", "buyer-1/read#1", "buyer-1/write#1", "buyer-1/write#2"]);
    let fields = json!({ "schedule": { "kind": "recorded", "choices": choices } });
    let asked = spec(&lab, "sqlite", fields);
    let entries = run(&lab, asked.clone()).await;
    let departed: Vec<(&str, &str)> = entries
        .iter()
        .filter_map(|entry| match &entry.event {
            Event::Departed { choice, reason } => Some((choice.as_str(), reason.as_str())),
            _ => None,
        })
        .collect();
    let [("buyer-9/read#1", unknown), ("buyer-1/write#2", done)] = departed[..] else {
        panic!("{departed:?}")
    };
    assert!(unknown.contains("buyer-9") && done.contains("buyer-1"), "{departed:?}");
    // Skipped choices are part of the journal's own list, so a replay skips the same ones.
    let choices = choices::of_journal(&entries);
    let again = run(&lab, Spec { schedule: Schedule::Recorded { choices }, ..asked }).await;
    assert_eq!(canon::form(&entries[1..]), canon::form(&again[1..]));
}

#[tokio::test]
async fn choice_of_an_idle_actor_costs_no_time() {
    let (lab, _folder) = open_lab().await;
    // The customer's timeout runs meanwhile.
    let choices = ["customer-1/request#1", "consumer-1/receive#1", "service-1/accept#1"];
    let schedule = json!({ "kind": "recorded", "choices": choices });
    let fields =
        json!({ "lab": "whole", "scenario": "shop", "strategy": "every-stage", "schedule": schedule });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let departed = entries.iter().find(|entry| matches!(entry.event, Event::Departed { .. }));
    assert_eq!(departed.map(|entry| entry.at_us), Some(1_000));
}

#[tokio::test]
async fn unused_choices_are_recorded() {
    let (lab, _folder) = open_lab().await;
    let moves = ["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"];
    let choices: Vec<&str> = moves.iter().copied().chain(["buyer-1/read#2", "nobody/read#1"]).collect();
    let fields = json!({ "schedule": { "kind": "recorded", "choices": choices } });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let left = entries.iter().filter_map(|entry| match &entry.event {
        Event::Departed { choice, .. } => Some(choice.as_str()),
        _ => None,
    });
    assert_eq!(left.collect::<Vec<_>>(), ["buyer-1/read#2", "nobody/read#1"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_verdict_follows_from_the_journal_alone() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let fields = json!({ "schedule": { "kind": "seeded" }, "workload": { "buyers": 4, "purchases": 3, "quantity": 5 } });
        let entries = run(&lab, spec(&lab, store, fields)).await;
        let judged = checks::judge(&entries[..entries.len() - 1]);
        assert_eq!(&judged, verdict(&entries), "{store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn second_waiter_queues_behind_the_first() {
    let (lab, _folder) = open_lab().await;
    // On SQLite the lock comes with `begin immediate`, on PostgreSQL with the locking read.
    for (store, step) in [("sqlite", "begin"), ("postgres", "read")] {
        let choices = match store {
            "sqlite" => json!(["buyer-1/begin#1", "buyer-2/begin#1", "buyer-3/begin#1"]),
            _ => json!([
                "buyer-1/begin#1",
                "buyer-2/begin#1",
                "buyer-3/begin#1",
                "buyer-1/read#1",
                "buyer-2/read#1",
                "buyer-3/read#1"
            ]),
        };
        let fields = json!({
            "strategy": "row-lock", "schedule": { "kind": "recorded", "choices": choices },
            "workload": { "buyers": 3, "quantity": 2 },
        });
        let entries = run(&lab, spec(&lab, store, fields)).await;
        let waits: Vec<String> = entries
            .iter()
            .filter_map(|entry| match &entry.event {
                Event::Blocked { by, .. } => Some(format!("{} by {}", entry.actor.as_ref()?, by.join(","))),
                Event::Queued { behind, .. } => Some(format!("{} behind {behind}", entry.actor.as_ref()?)),
                _ => None,
            })
            .collect();
        let expected = ["buyer-2 by buyer-1", "buyer-3 behind buyer-2", "buyer-3 by buyer-2"];
        assert_eq!(waits, expected, "{step} on {store}");
        assert!(verdict(&entries).holds(), "{store}");
    }
}
