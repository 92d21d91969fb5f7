//! Tests every broker adapter against the same contract.

use std::slice;
use std::sync::Arc;
use std::time::Duration;

use lab_runner::backends::broker::embedded::Embedded;
use lab_runner::backends::broker::nats::Nats;
use lab_runner::backends::broker::{
    Availability, Broker, BrokerSettings, Delivery, LEASE_US, MessagePosition, PollResult, PublishError,
    Topology,
};
use model::journal::event::{Fields, Message, Text};

use crate::harness::{nats_url, unused_name};

/// The attempt limit, in tests that have one.
const ATTEMPTS: u64 = 2;

/// The real ack timeout for tests that acknowledge every message.
const LONG_ACK_WAIT: Duration = Duration::from_secs(30);
/// The real ack timeout for tests that wait for a redelivery.
const SHORT_ACK_WAIT: Duration = Duration::from_millis(100);

fn terms(topology: Topology, attempts_max: u64, window_us: Option<u64>) -> BrokerSettings {
    BrokerSettings {
        topology,
        lease_us: LEASE_US,
        rebalances: false,
        attempts_max,
        window_us,
        together_max: 1,
        joins_us: None,
    }
}

/// Returns a new broker of each adapter.
async fn brokers(topology: Topology, attempts_max: u64) -> Vec<Arc<dyn Broker>> {
    brokers_on(terms(topology, attempts_max, None), LONG_ACK_WAIT).await
}

/// Like `brokers`, for tests that leave a message unacknowledged.
async fn quickly_redelivering_brokers(attempts_max: u64) -> Vec<Arc<dyn Broker>> {
    brokers_on(terms(Topology::Shared, attempts_max, None), SHORT_ACK_WAIT).await
}

/// Like `brokers`, with these terms.
async fn brokers_on(terms: BrokerSettings, ack_wait: Duration) -> Vec<Arc<dyn Broker>> {
    let nats = Nats::reach(&nats_url()).await.expect("the broker responds");
    let run = nats.open(&unused_name(), terms, ack_wait).await.expect("it opens");
    vec![Arc::new(Embedded::new(terms)), Arc::new(run)]
}

fn message(id: &str, version: u64) -> Message {
    Message { id: id.into(), key: "a key".into(), version, body: Fields::new() }
}

async fn publish(broker: &dyn Broker, id: &str) -> MessagePosition {
    let version = id.bytes().next().map_or(1, |first| u64::from(first - b'a') + 1);
    broker.publish(&message(id, version), 0, 0, 0).await.expect("it takes the message")
}

async fn take(broker: &dyn Broker, consumer: u64, now_us: u64) -> Option<PollResult> {
    broker.take(consumer, now_us).await.expect("the broker responds")
}

async fn delivery(broker: &dyn Broker, consumer: u64, now_us: u64) -> Delivery {
    match take(broker, consumer, now_us).await {
        Some(PollResult::Delivery(delivery)) => delivery,
        other => panic!("{}: {other:?}", broker.version()),
    }
}

async fn dead_letter_ids(broker: &dyn Broker) -> Vec<Text> {
    let letters = broker.dead_letters().await.expect("the broker responds");
    letters.into_iter().map(|letter| letter.message.id).collect()
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn partition_delivers_in_order_to_its_owner() {
    for broker in brokers(Topology::Partitioned { partitions: 1, consumers: 2, second_hop: false }, 0).await {
        for id in ["a", "b"] {
            publish(&*broker, id).await;
        }
        assert_eq!(broker.prospect(1, 0), Availability::Nothing);
        let first = delivery(&*broker, 0, 0).await;
        assert_eq!((first.message.id.as_str(), take(&*broker, 0, 1).await), ("a", None));
        broker.ack(slice::from_ref(&first)).await.expect("the broker responds");
        assert_eq!(delivery(&*broker, 0, 2).await.message, message("b", 2));
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn released_batch_returns_in_order() {
    let topology = Topology::Partitioned { partitions: 1, consumers: 1, second_hop: false };
    let terms = BrokerSettings { together_max: 3, ..terms(topology, ATTEMPTS, None) };
    for broker in brokers_on(terms, LONG_ACK_WAIT).await {
        for id in ["a", "b", "c", "d"] {
            publish(&*broker, id).await;
        }
        let first = delivery(&*broker, 0, 0).await;
        let behind = broker.take_behind(&first, 0, 2).await.expect("the broker responds");
        assert_eq!(behind.iter().map(|more| more.message.id.as_str()).collect::<Vec<_>>(), ["b", "c"]);
        broker.ack(slice::from_ref(&first)).await.expect("the broker responds");
        assert_eq!(take(&*broker, 0, 1).await, None, "b is still unacknowledged");
        for more in &behind {
            broker.release(more, 1).await.expect("the broker responds");
        }
        let again = delivery(&*broker, 0, 1).await;
        assert_eq!((again.message.id.as_str(), again.number, again.attempt), ("b", 2, 1));
        let behind = broker.take_behind(&again, 1, 2).await.expect("the broker responds");
        assert_eq!(behind.iter().map(|more| more.message.id.as_str()).collect::<Vec<_>>(), ["c", "d"]);
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn shared_queue_delivers_a_key_concurrently() {
    for broker in brokers(Topology::Shared, 0).await {
        for id in ["a", "b"] {
            publish(&*broker, id).await;
        }
        assert_eq!(delivery(&*broker, 0, 0).await.message.id, "a");
        assert_eq!(delivery(&*broker, 1, 0).await.message.id, "b");
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn delayed_message_is_overtaken() {
    for broker in brokers(Topology::Shared, 0).await {
        broker.publish(&message("a", 1), 0, 0, 50).await.expect("it takes the message");
        publish(&*broker, "b").await;
        assert_eq!(delivery(&*broker, 0, 0).await.message.id, "b");
        assert_eq!((take(&*broker, 0, 49).await, broker.prospect(0, 49)), (None, Availability::At(50)));
        assert_eq!(delivery(&*broker, 0, 50).await.message.id, "a");
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn unacked_message_is_redelivered() {
    for broker in quickly_redelivering_brokers(0).await {
        publish(&*broker, "a").await;
        assert_eq!(delivery(&*broker, 0, 0).await.number, 1);
        assert_eq!((take(&*broker, 1, 10).await, broker.prospect(1, 10)), (None, Availability::At(LEASE_US)));
        let second = delivery(&*broker, 1, LEASE_US).await;
        assert_eq!((second.number, second.message.id.as_str()), (2, "a"));
        broker.ack(slice::from_ref(&second)).await.expect("the broker responds");
        assert_eq!(broker.prospect(0, 9 * LEASE_US), Availability::Nothing);
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn nacked_message_returns_after_its_delay() {
    for broker in brokers(Topology::Shared, 0).await {
        publish(&*broker, "a").await;
        let first = delivery(&*broker, 0, 0).await;
        assert_eq!(broker.nack(&first, 100, "too early").await, Ok(None));
        assert_eq!(broker.prospect(0, 99), Availability::At(100));
        let second = delivery(&*broker, 0, 100).await;
        assert_eq!((second.number, second.attempt), (2, 2));
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn attempt_limit_dead_letters_the_message() {
    for broker in
        brokers(Topology::Partitioned { partitions: 1, consumers: 1, second_hop: false }, ATTEMPTS).await
    {
        for id in ["a", "b"] {
            publish(&*broker, id).await;
        }
        let first = delivery(&*broker, 0, 0).await;
        broker.nack(&first, 100, "cannot be read").await.expect("the broker responds");
        let second = delivery(&*broker, 0, 100).await;
        let dead =
            broker.nack(&second, 200, "cannot be read").await.expect("the broker responds").expect("dead");
        assert_eq!((dead.deliveries, dead.reason.as_str()), (ATTEMPTS, "cannot be read"));
        assert_eq!(delivery(&*broker, 0, 100).await.message.id, "b");
        assert_eq!(dead_letter_ids(&*broker).await, ["a"]);
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn never_acked_message_is_dead_lettered() {
    for broker in quickly_redelivering_brokers(ATTEMPTS).await {
        publish(&*broker, "a").await;
        for lease in 0..ATTEMPTS {
            delivery(&*broker, 0, lease * LEASE_US).await;
        }
        let dead = take(&*broker, 0, ATTEMPTS * LEASE_US).await;
        assert!(matches!(dead, Some(PollResult::Dead(_))), "{dead:?}");
        assert_eq!(broker.prospect(0, 9 * LEASE_US), Availability::Nothing);
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn endless_nacks_block_the_partition() {
    for broker in brokers(Topology::Partitioned { partitions: 1, consumers: 1, second_hop: false }, 0).await {
        for id in ["a", "b"] {
            publish(&*broker, id).await;
        }
        let behind = loop {
            match take(&*broker, 0, 0).await {
                Some(PollResult::Delivery(delivery)) => {
                    assert_eq!(delivery.message.id, "a");
                    assert_eq!(broker.nack(&delivery, 0, "cannot be read").await, Ok(None));
                }
                Some(PollResult::Stuck { behind, .. }) => break behind,
                other => panic!("{other:?}"),
            }
        };
        assert_eq!((behind, broker.prospect(0, 9 * LEASE_US)), (1, Availability::Nothing));
        assert!(dead_letter_ids(&*broker).await.is_empty());
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn redriven_message_goes_to_the_back() {
    for broker in brokers(Topology::Shared, 1).await {
        for id in ["b", "a", "c"] {
            publish(&*broker, id).await;
        }
        for _ in 0..2 {
            let nacked = delivery(&*broker, 0, 0).await;
            broker.nack(&nacked, 0, "too early").await.expect("the broker responds").expect("dead");
        }
        assert_eq!(dead_letter_ids(&*broker).await, ["a", "b"]);
        let letters = broker.dead_letters().await.expect("the broker responds");
        broker.redrive(&letters[0], 0).await.expect("the broker responds");
        assert_eq!(delivery(&*broker, 0, 0).await.message.id, "c");
        let again = delivery(&*broker, 0, 0).await;
        assert_eq!(
            (again.message.id.as_str(), again.number, again.attempt, again.redriven),
            ("a", 2, 1, true)
        );
        assert_eq!(dead_letter_ids(&*broker).await, ["b"]);
        broker.tear_down().await.expect("it is removed");
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn window_drops_a_repeated_id() {
    for broker in brokers_on(terms(Topology::Shared, 0, Some(100)), LONG_ACK_WAIT).await {
        broker.publish(&message("a", 1), 0, 0, 0).await.expect("it takes the message");
        assert_eq!(broker.publish(&message("a", 1), 0, 100, 100).await, Err(PublishError::Known));
        broker.publish(&message("a", 1), 0, 101, 101).await.expect("the window is over");
        broker.tear_down().await.expect("it is removed");
    }
}
