//! Tests the ack timeout, heartbeats, and the provider's retryable statuses.

use model::journal::event::{BROKER_DELIVERIES, DELIVERIES_SET_ASIDE, Entry, Event, is_retryable};
use model::spec::Spec;
use serde_json::{Value, json};

use crate::explanations;
use crate::harness::{nats_url, open_lab, run, run_at, seeds, spec, verdict};
use crate::nats::{open_at, through_nats};

/// Two consumers, and a first call that takes 600 ms.
const SLOW_CALL: &str = "/labs/duplicates?effect=1&consumers=2&late-answer=consumer-1/call#1";

fn count(entries: &[Entry], name: &str) -> usize {
    entries.iter().filter(|entry| entry.event.name() == name).count()
}

#[tokio::test]
async fn longer_timeout_fixes_a_slow_call() {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, &format!("{SLOW_CALL}&strategy=none")).await;
    assert!(verdict(&entries).is_broken());
    let explanation = explanations::check("a slow call", &entries, &lab.catalog());
    let mut fixes = explanation.next.iter().filter_map(|step| step.spec.clone());
    let longer =
        fixes.find(|spec| spec.setting("ack_timeout_ms") == 5_000).expect("a longer timeout is suggested");
    let fixed = run(&lab, longer).await;
    assert!(verdict(&fixed).holds());
    assert_eq!(count(&fixed, "delivered"), 1);
    explanations::check("a longer timeout", &fixed, &lab.catalog());
}

#[tokio::test]
async fn every_lab_redelivers_after_the_timeout() {
    let (lab, _folder) = open_lab().await;
    for address in [
        "/labs/messages?strategy=arrival-order&consumers=1&crash=consumer-1/ack#1",
        "/labs/duplicates?strategy=inbox&crash=consumer-1/ack#1",
        "/labs/outbox?strategy=outbox-polling&crash=warehouse/ack#1",
        "/labs/whole?strategy=every-stage&consumers=1&crash=consumer-1/ack#1",
        "/labs/concurrency?strategy=single-writer&consumers=1&crash=consumer-1/ack#1",
    ] {
        let entries = run_at(&lab, &format!("{address}&ack_timeout_ms=3000")).await;
        let at_us = |number: u64| {
            let is_match = |entry: &&Entry| matches!(entry.event, Event::Delivered { delivery, .. } if delivery == number);
            entries.iter().find(is_match).expect(address).at_us
        };
        assert!((2_990_000..3_100_000).contains(&(at_us(2) - at_us(1))), "{address}");
    }
}

#[tokio::test]
async fn out_of_range_timeout_is_refused() {
    let (lab, _folder) = open_lab().await;
    for value in [json!(0), json!(30_001), json!("long")] {
        let fields_json = json!({ "lab": "duplicates", "workload": { "ack_timeout_ms": value } });
        let faults = Spec::read(&fields_json, &lab.catalog()).expect_err("it is refused");
        assert_eq!(faults.0[0].field, "workload.ack_timeout_ms");
        assert!(faults.0[0].message.contains("100 to 30000"), "{}", faults.0[0].message);
    }
}

#[tokio::test]
async fn inbox_survives_a_paused_consumer() {
    let (lab, _folder) = open_lab().await;
    for (strategy, is_broken) in [("none", true), ("inbox", false)] {
        let address =
            format!("/labs/duplicates?strategy={strategy}&consumers=2&pause=consumer-1/charge#1@3000");
        let entries = run_at(&lab, &address).await;
        assert_eq!((count(&entries, "paused"), verdict(&entries).is_broken()), (1, is_broken), "{strategy}");
    }
}

/// Returns each retryable status, with the event that follows it.
fn after_retryable(entries: &[Entry]) -> Vec<(u16, &'static str)> {
    let answered = entries.iter().enumerate().filter_map(|(place, entry)| match entry.event {
        Event::CallAnswered { status, .. } if is_retryable(status) => {
            let next =
                entries[place + 1..].iter().find(|next| next.actor == entry.actor && next.step.is_some());
            Some((status, next.map_or("nothing", |next| next.event.name())))
        }
        _ => None,
    });
    answered.collect()
}

#[tokio::test]
async fn retry_in_progress_gets_409_and_is_nacked() {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, &format!("{SLOW_CALL}&strategy=idempotency-key")).await;
    let answers = after_retryable(&entries);
    assert!(!answers.is_empty() && answers.iter().all(|answer| *answer == (409, "nacked")), "{answers:?}");
    assert!(verdict(&entries).holds());
    explanations::check("409", &entries, &lab.catalog());
}

#[tokio::test]
async fn no_strategy_acknowledges_429_or_503() {
    let (lab, _folder) = open_lab().await;
    for strategy in
        ["none", "inbox", "natural", "idempotency-key", "idempotency-key-attempt", "idempotency-key-reused"]
    {
        let entries =
            run_at(&lab, &format!("/labs/duplicates?effect=1&provider_errors=100&strategy={strategy}")).await;
        let (statuses, next): (Vec<u16>, Vec<&str>) = after_retryable(&entries).into_iter().unzip();
        assert_eq!(statuses, [429, 503, 429], "{strategy}");
        assert!(!next.contains(&"acked") && verdict(&entries).holds(), "{strategy}: {next:?}");
        explanations::check(strategy, &entries, &lab.catalog());
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn heartbeat_stops_nats_from_redelivering() {
    let (lab, _folder) = open_at(nats_url()).await;
    let fields = json!({
        "lab": "duplicates", "strategy": "heartbeat", "workload": { "effect": 1, "ack_timeout_ms": 590 },
        "hardships": [{ "kind": "late-answer", "at": "consumer-1/call#1" }],
    });
    let entries = run(&lab, through_nats(&spec(&lab, "sqlite", fields))).await;
    assert!(count(&entries, "ack-extended") > 0 && verdict(&entries).holds());
    assert_eq!(nats_counts(&entries), (1, 0));
}

/// The deliveries that NATS made by its own count, and those that were set aside.
fn nats_counts(entries: &[Entry]) -> (usize, usize) {
    let end = entries.iter().find(|entry| entry.event.name() == "final-read").expect("a final read");
    let count = |name: &str| end.raw[name].parse().expect("a number");
    (count(BROKER_DELIVERIES), count(DELIVERIES_SET_ASIDE))
}

/// The network delays the first payment for longer than NATS waits, and a third one is fetched in the meantime.
fn delayed_payment(seed: u64) -> Value {
    json!({
        "lab": "duplicates", "strategy": "inbox", "seed": seed, "workload": { "payments": 3 },
        "hardships": [
            { "kind": "late-message", "at": "payment-1/event#1", "for_ms": 3000 },
            { "kind": "pause", "at": "publisher/publish#3", "for_ms": 2000 },
        ],
    })
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn live_run_records_every_nats_delivery() {
    let (lab, _folder) = open_at(nats_url()).await;
    for seed in seeds(1, 5) {
        let entries = run(&lab, through_nats(&spec(&lab, "sqlite", delayed_payment(seed)))).await;
        let (made, set_aside) = nats_counts(&entries);
        assert!(made > 3, "NATS redelivers the delayed payment");
        assert_eq!(
            (count(&entries, "delivered") + count(&entries, "set-aside"), count(&entries, "set-aside")),
            (made, set_aside)
        );
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn scheduled_run_reports_unused_deliveries() {
    let (lab, _folder) = open_at(nats_url()).await;
    // At this pace, a step takes longer than NATS waits for an ack.
    let fields = json!({
        "lab": "duplicates", "strategy": "none", "schedule": { "kind": "seeded" }, "pace": "brisk",
        "engine": { "broker": "nats" }, "workload": { "payments": 4, "consumers": 2 },
    });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let (made, set_aside) = nats_counts(&entries);
    assert!(set_aside > 0 && made == count(&entries, "delivered") + set_aside, "{made} {set_aside}");
    let explanation = model::explanation::explain(&entries, &lab.catalog()).expect("a story");
    assert!(explanation.why.iter().any(|sentence| sentence.text.contains(&format!("set {set_aside} aside"))));
}
