//! Tests one writer per product under rebalances and redeliveries, with and without fencing and an inbox.

use model::checks::history::request_of;
use model::journal::event::{Effect, Entry, Event, Text};
use model::journal::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, spec, verdict};

fn fields(strategy: &str, workload: Value, faults: Value) -> Value {
    json!({
        "strategy": strategy, "workload": workload, "hardships": faults,
        "schedule": { "kind": "recorded", "choices": ["buyer-1/publish#1", "buyer-2/publish#1", "consumer-1/receive#1"] },
    })
}

fn count(entries: &[Entry], is_it: impl Fn(&Event) -> bool) -> usize {
    entries.iter().filter(|entry| is_it(&entry.event)).count()
}

fn sold(entries: &[Entry]) -> Vec<Text> {
    let sales = entries.iter().filter_map(|entry| match &entry.event {
        Event::FinalRead { sales, .. } => Some(sales),
        _ => None,
    });
    let mut sold: Vec<Text> = sales.flatten().map(|sale| sale.operation.clone()).collect();
    sold.sort();
    sold
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn single_writer_holds_without_rebalances() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in ["single-writer", "single-writer-fenced"] {
            let workload = json!({ "buyers": 4, "purchases": 3, "products": 3, "quantity": 3, "consumers": 3, "partitions": 3 });
            let entries = run(&lab, spec(&lab, store, fields(strategy, workload, json!([])))).await;
            assert!(verdict(&entries).holds(), "{strategy} on {store}: {:?}", verdict(&entries));
            let metrics = &verdict(&entries).metrics;
            assert_eq!((metrics.published, metrics.redeliveries), (12, 0), "{strategy} on {store}");
            assert_eq!(metrics.done + metrics.sold_out, 12, "{strategy} on {store}");
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn redelivery_sells_twice_without_an_inbox() {
    let (lab, _folder) = open_lab().await;
    let crash = || json!([{ "kind": "crash", "at": "consumer-1/ack#1" }]);
    for store in STORES {
        let workload = || json!({ "partitions": 1, "quantity": 3 });
        let entries = run(&lab, spec(&lab, store, fields("single-writer", workload(), crash()))).await;
        assert_eq!(sold(&entries), ["buyer-1.1", "buyer-1.1~2", "buyer-2.1"], "on {store}");
        let judgement = verdict(&entries).on("every-request-answered").expect("it is judged");
        assert_eq!(judgement.ruling, Ruling::Broken, "on {store}");

        let entries = run(&lab, spec(&lab, store, fields("single-writer-fenced", workload(), crash()))).await;
        assert_eq!(verdict(&entries).metrics.redeliveries, 1, "on {store}");
        assert_eq!(sold(&entries), ["buyer-1.1", "buyer-2.1"], "on {store}");
        assert!(verdict(&entries).holds(), "on {store}: {:?}", verdict(&entries));
        assert_eq!(verdict(&entries).metrics.done, 2, "both were answered on {store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn paused_owner_is_fenced_by_generation() {
    let (lab, _folder) = open_lab().await;
    let before = &["consumer-1/begin#1"][..];
    let both_before = &["consumer-1/begin#1", "consumer-2/begin#1"];
    let inside = &["consumer-1/write#1"];
    for (steps, store, expects_fence) in [
        // The new owner has executed the command, so it is in the inbox.
        (before, "sqlite", false),
        (before, "postgres", false),
        // The new owner has read and not written yet.
        (both_before, "sqlite", true),
        (both_before, "postgres", true),
        // The new owner waits for the old one's inbox row. Where the whole database is locked, it waits for the old
        // owner, which then writes in time.
        (inside, "sqlite", false),
        (inside, "postgres", true),
    ] {
        let pause = |step: &&str| json!({ "kind": "pause", "at": step });
        let faults = Value::Array(steps.iter().map(pause).collect());
        let workload = json!({ "partitions": 1, "rebalance": 1, "quantity": 3 });
        let entries = run(&lab, spec(&lab, store, fields("single-writer-fenced", workload, faults))).await;
        let place = format!("{steps:?} on {store}");
        assert!(verdict(&entries).holds(), "{place}: {:?}", verdict(&entries));
        assert!(count(&entries, |event| matches!(event, Event::Rebalanced(_))) > 0, "{place}");
        let is_fenced = |event: &Event| matches!(event, Event::Fenced { .. });
        let known = |event: &Event| matches!(event, Event::Stored { effect: Effect::Unchanged, .. });
        // The second writer found the fence raised, or the command in the inbox.
        assert!(count(&entries, |event| is_fenced(event) || known(event)) > 0, "{place}");
        assert_eq!(count(&entries, is_fenced) > 0, expects_fence, "{place}");
        let sold = sold(&entries);
        let requests: Vec<&str> = sold.iter().map(|operation| request_of(operation)).collect();
        assert_eq!(requests, ["buyer-1.1", "buyer-2.1"], "{place}");
        assert_eq!(verdict(&entries).metrics.done, 2, "{place}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn crashed_buyer_sends_its_command_again() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let faults = json!([{ "kind": "crash", "at": "buyer-1/publish#1" }]);
        let asked = fields("single-writer-fenced", json!({ "quantity": 3 }), faults);
        let entries = run(&lab, spec(&lab, store, asked)).await;
        assert!(verdict(&entries).holds(), "on {store}");
        assert_eq!(verdict(&entries).metrics.done, 2, "on {store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn live_run_answers_every_buyer() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let mut asked =
            fields("single-writer-fenced", json!({ "buyers": 4, "purchases": 2, "quantity": 5 }), json!([]));
        asked["schedule"] = json!({ "kind": "live" });
        let entries = run(&lab, spec(&lab, store, asked)).await;
        assert!(verdict(&entries).holds(), "on {store}: {:?}", verdict(&entries));
        assert_eq!(verdict(&entries).metrics.done, 5, "on {store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn buyer_that_crashes_before_writing_restarts() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let faults = json!([{ "kind": "crash", "at": "buyer-1/write#1" }]);
        let entries =
            run(&lab, spec(&lab, store, fields("optimistic", json!({ "quantity": 3 }), faults))).await;
        assert!(verdict(&entries).holds(), "on {store}");
        assert_eq!(count(&entries, |event| matches!(event, Event::Restarted)), 1, "on {store}");
        assert_eq!(sold(&entries), ["buyer-2.1"], "on {store}");
    }
}
