//! Tests that a story blames the fault that did the harm, and never one that did not strike.

use lab::event::Event;
use lab::story::Kind;

use crate::harness::{open_lab, run_at, verdict};
use crate::told::transcript::Transcript;

#[tokio::test]
async fn a_copy_is_charged_for_because_the_first_charge_was_not_remembered() {
    let mut stories = Transcript::new().await;
    for (strategy, trouble, cited) in [
        (
            "effect-then-dedup",
            "crash=consumer-1/remember#1&lost-confirm=publisher/publish#1",
            "consumer-1 crashed",
        ),
        ("inbox", "lost-answer=consumer-1/call#1&lost-confirm=publisher/publish#1", "consumer-1 no-answer"),
        ("inbox", "crash=consumer-1/commit#1&double-message=payment-1/event#1", "consumer-1 crashed"),
    ] {
        let (_, story) =
            stories.at(&format!("duplicates?effect=1&strategy={strategy}&seed=1&{trouble}")).await;
        assert!(story.cites(Kind::Cause, cited), "{trouble}: {story:?}");
    }
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_order_that_a_crash_cut_short_is_not_called_harmless() {
    let mut stories = Transcript::full().await;
    let (_, story) = stories
        .at("concurrency?scenario=transfer&strategy=versions-of-moved&seed=8&crash=teller-1/commit#1")
        .await;
    assert!(story.cites_anywhere("teller-1 crashed"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn an_answer_that_cannot_be_lost_is_said_to_have_changed_nothing() {
    let mut stories = Transcript::new().await;
    let checkout = "concurrency?scenario=checkout&strategy=compensation-in-memory&declined=100&seed=4";
    let (_, story) = stories.at(&format!("{checkout}&lost-answer=coordinator-1/release#1")).await;
    assert!(story.cites_anywhere("header"), "{story:?}");
    insta::assert_snapshot!(stories);
}

const ON_RAFT: &str =
    "concurrency?scenario=stock&strategy=distributed-lock&engine.locks=raft&schedule=recorded&choices=";

#[tokio::test]
async fn a_lock_service_without_a_majority_is_not_said_to_have_ended_a_lease() {
    let mut stories = Transcript::new().await;
    let (_, story) = stories
        .at(&format!("{ON_RAFT}&quantity=3&buyers=3&cut-node=buyer-2/acquire#1,buyer-1/write#1"))
        .await;
    assert!(story.cites_anywhere("outage-began"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_second_standstill_does_not_hide_the_lease_that_was_lost_in_the_first() {
    let mut stories = Transcript::new().await;
    let (_, story) =
        stories.at(&format!("{ON_RAFT}&quantity=2&pause=buyer-2/write#1,buyer-2/release#1")).await;
    assert!(story.has(Kind::Caveat), "{story:?}");
    assert!(story.cites_anywhere("paused"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_standstill_before_the_grant_is_not_blamed_for_the_lease_that_thinking_used_up() {
    let mut stories = Transcript::new().await;
    let trouble = "lease_ms=40&think_ms=100&quantity=3&pause=buyer-1/acquire#1@5,buyer-2/acquire#1@5&seed=1";
    let (_, story) =
        stories.at(&format!("concurrency?strategy=distributed-lock&schedule=seeded&{trouble}")).await;
    assert!(story.cites(Kind::Cause, "lease-granted") && !story.cites_anywhere("paused"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_live_relay_that_is_killed_at_once_comes_to_its_work_all_the_same() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/outbox?strategy=outbox-polling&orders=1&changes=0&relay_killed_ms=1&schedule=live";
    let entries = run_at(&lab, address).await;
    let by_relay = entries.iter().filter(|entry| entry.actor.as_deref() == Some("relay"));
    let deeds: Vec<&Event> = by_relay.map(|entry| &entry.event).collect();
    assert!(!deeds.windows(2).any(|pair| matches!(pair, [Event::Restarted, Event::Crashed])), "{deeds:#?}");
    assert!(verdict(&entries).holds());
}
