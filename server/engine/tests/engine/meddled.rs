//! What a hand did to messages strikes the card that was meant, lets the run end, and is told as it was.

use lab::event::Event;
use lab::story::{Kept, Story};

use crate::harness::{nats_url, open_lab, run_at, verdict};
use crate::nats::open_at;
use crate::reasons::told;

/// Two messages are on their way.
const SENT: &str = "schedule=recorded&choices=publisher/publish#1,publisher/publish#2";
/// One payment is on its way, and a copy of it.
const DOUBLED: &str = "schedule=recorded&choices=publisher/publish#1,network/double:payment-1#1";

#[tokio::test]
async fn the_acknowledgement_is_lost_of_whoever_has_the_marked_card() {
    let (lab, _folder) = open_lab().await;
    let moves = "consumer-1/receive#1,consumer-2/receive#1,network/lose-ack:payment-1~2#1,consumer-1/ack#1";
    let entries =
        run_at(&lab, &format!("/labs/duplicates?strategy=none&consumers=2&{DOUBLED},{moves}")).await;
    let lost = entries.iter().filter(|entry| matches!(entry.event, Event::AckLost { .. }));
    assert_eq!(lost.filter_map(|entry| entry.actor.as_deref()).collect::<Vec<_>>(), ["consumer-2"]);
}

#[tokio::test]
async fn a_lost_message_does_not_come_again_once_its_copy_is_acknowledged() {
    let (lab, _folder) = open_at(nats_url()).await;
    for broker in ["embedded", "nats"] {
        let address = format!(
            "/labs/duplicates?strategy=none&engine.broker={broker}&{DOUBLED},network/drop:payment-1#1"
        );
        assert!(verdict(&run_at(&lab, &address).await).holds(), "{broker}");
    }
}

/// Whether every invariant holds in the run that is offered first, and its story.
async fn next(story: &Story) -> (bool, Story) {
    told(&story.next[0].address.trim_start_matches("/labs/").replace("%23", "#")).await
}

#[tokio::test]
async fn what_is_held_goes_on_when_another_message_keeps_coming_back_for_it() {
    let gate = format!("duplicates?strategy=version-gate&corrections=100&{SENT},network/hold:payment-1#1");
    assert!(told(&gate).await.0);
    let requeue =
        format!("messages?strategy=version-requeue&consumers=1&{SENT},network/hold:order-1.placed#1");
    assert!(told(&requeue).await.0);
    let (holds, story) = told(&format!("{requeue}&deliveries_max=2")).await;
    assert!(!holds && next(&story).await.0, "{:#?}", story.next[0]);
}

/// Whether an invariant broke outside the premises of its promise or as is known, and none within them.
fn is_explained(story: &Story) -> bool {
    let has = |outcome| story.promise.iter().any(|pledge| pledge.outcome == outcome);
    (has(Kept::OutsideItsPremises) || has(Kept::Broke)) && !has(Kept::Contradicted)
}

#[tokio::test]
async fn a_redrive_by_hand_contradicts_no_promise_and_the_cure_meets_it_too() {
    let moves = "network/drop:order-1.placed#1,consumer-1/ack#1,network/redrive:order-1.placed#1";
    for strategy in ["partitioned", "partitioned-versioned&deltas=1"] {
        let (_, story) =
            told(&format!("messages?strategy={strategy}&consumers=1&deliveries_max=1&{SENT},{moves}")).await;
        assert!(is_explained(&story), "{:#?}", story.promise);
        let (holds, cure) = next(&story).await;
        assert!(holds && cure.why.iter().any(|told| told.text.contains("sent again")), "{:#?}", cure.why);
    }
}

#[tokio::test]
async fn a_hand_that_outlasts_all_attempts_contradicts_no_promise() {
    let nacks: String =
        (1..=engine::broker::ledger::NACKS_MAX).map(|nth| format!(",consumer-1/nack#{nth}")).collect();
    let moves = format!("network/hold:order-1.placed#1{nacks},consumer-1/receive#13");
    let (_, story) = told(&format!("messages?strategy=version-requeue&consumers=1&{SENT},{moves}")).await;
    assert!(is_explained(&story), "{:#?}", story.promise);
}
