//! Tests that an explanation blames the fault that did the harm, and never one that did not strike.

use model::explanation::SentenceKind;
use model::journal::event::Event;

use crate::citations::transcript::Transcript;
use crate::harness::{open_lab, run_at, verdict};

#[tokio::test]
async fn unrecorded_first_charge_is_blamed() {
    let mut explanations = Transcript::new().await;
    for (strategy, faults, cited) in [
        (
            "effect-then-dedup",
            "crash=consumer-1/remember#1&lost-confirm=publisher/publish#1",
            "consumer-1 crashed",
        ),
        ("inbox", "lost-answer=consumer-1/call#1&lost-confirm=publisher/publish#1", "consumer-1 no-answer"),
        ("inbox", "crash=consumer-1/commit#1&double-message=payment-1/event#1", "consumer-1 crashed"),
    ] {
        let (_, explanation) =
            explanations.at(&format!("duplicates?effect=1&strategy={strategy}&seed=1&{faults}")).await;
        assert!(explanation.cites(SentenceKind::Cause, cited), "{faults}: {explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn crash_in_a_transfer_is_cited() {
    let mut explanations = Transcript::full().await;
    let (_, explanation) = explanations
        .at("concurrency?scenario=transfer&strategy=versions-of-moved&seed=8&crash=teller-1/commit#1")
        .await;
    assert!(explanation.cites_anywhere("teller-1 crashed"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn impossible_lost_response_is_reported() {
    let mut explanations = Transcript::new().await;
    let checkout = "concurrency?scenario=checkout&strategy=compensation-in-memory&declined=100&seed=4";
    let (_, explanation) = explanations.at(&format!("{checkout}&lost-answer=coordinator-1/release#1")).await;
    assert!(explanation.cites_anywhere("header"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

const ON_RAFT: &str =
    "concurrency?scenario=stock&strategy=distributed-lock&engine.locks=raft&schedule=recorded&choices=";

#[tokio::test]
async fn lost_majority_expires_no_lease() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations
        .at(&format!("{ON_RAFT}&quantity=3&buyers=3&cut-node=buyer-2/acquire#1,buyer-1/write#1"))
        .await;
    assert!(explanation.cites_anywhere("outage-began"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn second_pause_does_not_hide_the_first() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at(&format!("{ON_RAFT}&quantity=2&pause=buyer-2/write#1,buyer-2/release#1")).await;
    assert!(explanation.has(SentenceKind::Caveat), "{explanation:?}");
    assert!(explanation.cites_anywhere("paused"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn pause_before_the_grant_is_not_blamed() {
    let mut explanations = Transcript::new().await;
    let faults = "lease_ms=40&think_ms=100&quantity=3&pause=buyer-1/acquire#1@5,buyer-2/acquire#1@5&seed=1";
    let (_, explanation) =
        explanations.at(&format!("concurrency?strategy=distributed-lock&schedule=seeded&{faults}")).await;
    assert!(
        explanation.cites(SentenceKind::Cause, "lease-granted") && !explanation.cites_anywhere("paused"),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn relay_killed_at_once_still_progresses() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/outbox?strategy=outbox-polling&orders=1&changes=0&relay_killed_ms=1&schedule=live";
    let entries = run_at(&lab, address).await;
    let by_relay = entries.iter().filter(|entry| entry.actor.as_deref() == Some("relay"));
    let events: Vec<&Event> = by_relay.map(|entry| &entry.event).collect();
    assert!(!events.windows(2).any(|pair| matches!(pair, [Event::Restarted, Event::Crashed])), "{events:#?}");
    assert!(verdict(&entries).holds());
}
