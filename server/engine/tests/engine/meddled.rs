//! What a hand did to messages strikes the card that was meant, lets the run end, and is told as it was.

use lab::event::Event;

use crate::harness::{nats_url, open_lab, run_at, verdict};
use crate::nats::open_at;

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
