//! Tests live runs: real concurrency on real connections.

use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::Spec;
use model::spec::schedule::Schedule;
use model::view::fold::FoldedRun;
use serde_json::json;

use crate::harness::{STORES, open_lab, run, run_at, sample, seeds, spec, verdict};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unprotected_buyers_lose_updates() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let fields = json!({ "workload": { "buyers": 8, "purchases": 5, "quantity": 100, "think_ms": 2 } });
        let entries = run(&lab, spec(&lab, store, fields)).await;
        let judgement = verdict(&entries).on("no-lost-update").expect("it is judged");
        assert_eq!(judgement.ruling, Ruling::Broken, "{store}");
        assert!(shown_as_lost(&entries) <= judgement.count, "{store}: the picture shows what did not happen");
    }
}

/// Returns the number of writes that the page describes as lost updates.
fn shown_as_lost(entries: &[Entry]) -> u64 {
    let folded = FoldedRun::of(entries);
    entries.iter().filter(|entry| folded.loses_update(entry.seq)).count() as u64
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fixes_hold_in_live_runs() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in ["atomic-update", "optimistic"] {
            let fields = json!({
                "strategy": strategy, "retry": { "attempts_max": 100, "base_ms": 1 },
                "workload": { "buyers": 8, "purchases": 5, "quantity": 20, "think_ms": 1 },
            });
            let entries = run(&lab, spec(&lab, store, fields)).await;
            assert!(verdict(&entries).holds(), "{strategy} on {store}: {:?}", verdict(&entries));
            assert_eq!(shown_as_lost(&entries), 0, "{strategy} on {store}");
        }
    }
}

/// No scheduler knows when a live run's last message has arrived: the actors must detect it together.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn guarantees_hold_live_and_the_run_ends() {
    let (lab, _folder) = open_lab().await;
    for card in sample(&lab.catalog().strategies, 7) {
        for store in STORES {
            let kept: Vec<_> = card
                .guarantees
                .iter()
                .filter(|cell| cell.engine == store && cell.scenario != "stock" && cell.trial.is_some())
                .collect();
            let Some(trial) = kept.first().and_then(|cell| cell.trial.clone()) else { continue };
            let trial = Spec { schedule: Schedule::Live, ..trial };
            let entries = run(&lab, trial.clone()).await;
            // Guarantees for other values of a setting do not apply to this run.
            for cell in kept.into_iter().filter(|cell| cell.is_about(&trial)) {
                let judgement = verdict(&entries).on(&cell.invariant).expect("it is judged");
                assert_eq!(judgement.ruling, Ruling::Holds, "{} on {store}: {judgement:?}", card.name);
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn default_spec_shows_a_lost_update() {
    let (lab, _folder) = open_lab().await;
    let entries = run(&lab, spec(&lab, "sqlite", json!({ "pace": "brisk" }))).await;
    assert!(entries.len() <= 14, "{} entries", entries.len());
    assert_eq!(verdict(&entries).on("no-lost-update").expect("judged").ruling, Ruling::Broken);
}

#[tokio::test(flavor = "multi_thread")]
async fn entries_are_numbered_without_gaps() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({ "workload": { "buyers": 16, "purchases": 20, "quantity": 100, "think_ms": 0 } });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    assert!(entries.iter().zip(1..).all(|(entry, seq)| entry.seq == seq));
    assert!(matches!(entries[0].event, Event::Header(_)));
    assert!(matches!(entries[entries.len() - 1].event, Event::Verdict(_)));
    assert!(entries.iter().all(|entry| entry.causes.iter().all(|cause| *cause < entry.seq)));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn wait_is_recorded_before_its_result() {
    let (lab, _folder) = open_lab().await;
    let fields =
        json!({ "strategy": "row-lock", "workload": { "buyers": 3, "quantity": 3, "think_ms": 200 } });
    let entries = run(&lab, spec(&lab, "postgres", fields)).await;
    let waits: Vec<_> = entries.iter().filter(|entry| matches!(entry.event, Event::Blocked { .. })).collect();
    assert!(!waits.is_empty());
    for wait in waits {
        let same =
            |entry: &&model::journal::event::Entry| (&entry.actor, &entry.step) == (&wait.actor, &wait.step);
        let answer = entries.iter().rfind(same).expect("it was answered");
        assert!(answer.seq > wait.seq && !matches!(answer.event, Event::Blocked { .. }), "{wait:?}");
    }
    assert!(verdict(&entries).holds());
}

/// A rebalance gives the partition to a consumer that was idle a moment before, which must not have exited.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn rebalanced_partition_is_read_to_its_end() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for seed in seeds(1, 4) {
            let fields = json!({
                "lab": "messages", "scenario": "order-status", "strategy": "partitioned-versioned", "seed": seed,
                "workload": {
                    "orders": 4, "steps": 2, "consumers": 2, "partitions": 1, "lost_acks": 60, "rebalance": 1,
                },
            });
            let entries = run(&lab, spec(&lab, store, fields)).await;
            assert!(verdict(&entries).holds(), "seed {seed} on {store}: {:?}", verdict(&entries));
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn listening_relay_reconnects_after_a_cut() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/outbox?strategy=outbox-notify&orders=3&schedule=live&cut-database=warehouse/ship#3&engine.store=postgres";
    let entries = run_at(&lab, address).await;
    let interrupted = entries.iter().find(|entry| matches!(entry.event, Event::Interrupted { .. }));
    assert!(verdict(&entries).holds(), "{interrupted:?} {:?}", verdict(&entries));
}
