//! Tests failed sends, and the models of Kafka's idempotent producer and consumer groups.

use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use serde_json::json;

use crate::explanations;
use crate::harness::{nats_url, open_lab, run, run_at, seeds, spec, verdict};
use crate::nats::{open_at, through_nats};

/// The versions of the events that the broker stored, in order.
fn stored(entries: &[Entry]) -> Vec<u64> {
    let versions = entries.iter().filter_map(|entry| match &entry.event {
        Event::Published { message, .. } => Some(message.version),
        _ => None,
    });
    versions.collect()
}

/// The offsets that were delivered, in order.
fn read(entries: &[Entry]) -> Vec<u64> {
    let offsets = entries.iter().filter_map(|entry| match entry.event {
        Event::Delivered { offset, .. } => Some(offset),
        _ => None,
    });
    offsets.collect()
}

#[tokio::test]
async fn both_fixes_keep_a_retried_send_in_order() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/messages?strategy=partitioned&in_flight=5&steps=3&failed-send=publisher/publish#1";
    let entries = run_at(&lab, address).await;
    assert_eq!((stored(&entries), verdict(&entries).is_broken()), (vec![2, 3, 1], true));
    let explanation = explanations::check("a failed send", &entries, &lab.catalog());
    let fixes: Vec<_> = explanation.next.iter().filter_map(|step| step.spec.clone()).collect();
    let names: Vec<_> = fixes.iter().map(|fix| (fix.strategy.as_str(), fix.setting("in_flight"))).collect();
    assert_eq!(names, [("idempotent-producer", 5), ("partitioned", 1)]);
    for fix in fixes {
        let fixed = run(&lab, fix).await;
        assert_eq!((stored(&fixed), verdict(&fixed).holds()), (vec![1, 2, 3], true));
        explanations::check("its fix", &fixed, &lab.catalog());
    }
}

#[tokio::test]
async fn idempotent_producer_loses_no_event() {
    let (lab, _folder) = open_lab().await;
    for seed in seeds(6, 100) {
        let address = format!(
            "/labs/messages?strategy=idempotent-producer&in_flight=4&orders=3&steps=4&failed_sends=40\
             &lost_confirms=30&crashes=15&seed={seed}"
        );
        let entries = run_at(&lab, &address).await;
        assert!(stored(&entries).len() >= 12, "seed {seed}");
        assert_eq!(
            verdict(&entries).on("no-event-lost").expect("it is judged").ruling,
            Ruling::Holds,
            "seed {seed}"
        );
    }
}

#[tokio::test]
async fn restart_rereads_uncommitted_events() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/messages?strategy=offsets-seek-back&consumers=1&steps=3&lost-ack=order-1/event#1";
    assert_eq!(read(&run_at(&lab, address).await), [0, 1, 2], "a lost commit does not stop the consumer");
    let crashed = run_at(&lab, &format!("{address}&crash=consumer-1/apply#2")).await;
    assert_eq!(read(&crashed), [0, 1, 0, 1, 2], "it resumes from the committed offset");
    let covered = run_at(&lab, &format!("{address}&crash=consumer-1/apply#3")).await;
    assert_eq!(read(&covered), [0, 1, 2, 2], "the second commit covers the first event");
}

#[tokio::test]
async fn commit_makes_a_skipped_event_final() {
    let (lab, _folder) = open_lab().await;
    let address =
        "/labs/messages?strategy=offsets-read-on&consumers=1&steps=4&deltas=1&poison=order-1/event#2";
    let before = run_at(&lab, &format!("{address}&crash=consumer-1/apply#2")).await;
    assert_eq!(read(&before), [0, 1, 2, 1, 2, 3]);
    let after = run_at(&lab, &format!("{address}&crash=consumer-1/apply#3")).await;
    assert_eq!(read(&after), [0, 1, 2, 3, 3]);
    let passed = after.iter().filter_map(|entry| match &entry.event {
        Event::CommittedPast { message, offset } => Some((message.as_str(), *offset)),
        _ => None,
    });
    assert_eq!(passed.collect::<Vec<_>>(), [("order-1.paid", 3)]);
}

#[tokio::test]
async fn commit_past_a_failure_suggests_a_seek() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/messages?strategy=offsets-read-on&consumers=1&steps=3&failures=50";
    // Without deltas, the third event hides the loss.
    for (deltas, is_broken) in [(1, true), (0, false)] {
        let entries = run_at(&lab, &format!("{address}&deltas={deltas}")).await;
        let explanation = explanations::check(address, &entries, &lab.catalog());
        let commit =
            entries.iter().find(|entry| entry.event.name() == "committed-past").expect("a commit past it");
        let sentences = if is_broken { &explanation.why[..1] } else { &explanation.why[..] };
        assert!(
            sentences.iter().any(|sentence| sentence.entries.contains(&commit.seq)),
            "{:#?}",
            explanation.why
        );
        assert_eq!(verdict(&entries).is_broken(), is_broken);
        if is_broken {
            let fix = explanation.next[0].spec.clone().expect("a fix");
            assert_eq!(fix.strategy, "offsets-seek-back");
            assert!(verdict(&run(&lab, fix).await).holds());
        }
    }
}

#[tokio::test]
async fn seeking_back_loses_no_event() {
    let (lab, _folder) = open_lab().await;
    for seed in seeds(6, 100) {
        let address = format!(
            "/labs/messages?strategy=offsets-seek-back&consumers=3&orders=3&steps=4&deltas=1&rebalance=1\
             &failures=30&lost_acks=40&doubled=20&lost_messages=20&crashes=8&pauses=8&seed={seed}"
        );
        let entries = run_at(&lab, &address).await;
        assert_eq!(
            verdict(&entries).on("no-event-lost").expect("it is judged").ruling,
            Ruling::Holds,
            "seed {seed}"
        );
        assert!(entries.iter().all(|entry| entry.event.name() != "committed-past"), "seed {seed}");
        explanations::check(&address, &entries, &lab.catalog());
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn kafka_models_are_refused_on_nats() {
    let (lab, _folder) = open_at(nats_url()).await;
    for strategy in ["idempotent-producer", "offsets-read-on", "offsets-seek-back"] {
        let asked = through_nats(&spec(&lab, "sqlite", json!({ "lab": "messages", "strategy": strategy })));
        let refused = lab.run_headless(asked, |_| ()).await.expect_err("it is refused");
        assert!(refused.to_string().contains("engine.broker"), "{refused}");
    }
}
