//! Tests which messages the ledger delivers, to whom and when.

use model::journal::event::Fields;

use super::*;

fn message(id: &str) -> Message {
    Message { id: id.into(), key: "order-1".into(), version: 1, body: Fields::new() }
}

fn ledger() -> Ledger {
    let topology = Topology::Partitioned { partitions: 1, consumers: 1, second_hop: false };
    Ledger::new(BrokerSettings {
        topology,
        lease_us: 10,
        rebalances: false,
        attempts_max: 0,
        window_us: None,
        together_max: 1,
        joins_us: None,
    })
}

fn put(ledger: &mut Ledger, id: &str) -> MessagePosition {
    let place = ledger.next_place(0).expect("there is room");
    ledger.keep(message(id), place, 0, 0);
    place
}

fn next(ledger: &mut Ledger, now_us: u64) -> Option<String> {
    match ledger.take(0, now_us) {
        Some(PollResult::Delivery(delivery)) => Some(delivery.message.id.to_string()),
        None => None,
        other => panic!("{other:?}"),
    }
}

#[test]
fn repeated_ack_leaves_other_messages_alone() {
    let mut ledger = ledger();
    let first = put(&mut ledger, "a");
    assert_eq!(next(&mut ledger, 0).as_deref(), Some("a"));
    ledger.ack(first);
    // The queue was empty, so the next message may get the first one's rank.
    put(&mut ledger, "b");
    ledger.ack(first);
    assert_eq!(ledger.unfinished(), 1);
    assert_eq!(next(&mut ledger, 0).as_deref(), Some("b"));
}

#[test]
fn late_joiner_takes_over_unacked_messages() {
    let topology = Topology::Partitioned { partitions: 2, consumers: 2, second_hop: false };
    let mut ledger = Ledger::new(BrokerSettings { topology, joins_us: Some(5), ..ledger().terms });
    let place = ledger.next_place(1).expect("there is room");
    ledger.keep(message("a"), place, 0, 0);
    assert_eq!(ledger.prospect(1, 0), Availability::At(5), "it has yet to join");
    assert_eq!(next(&mut ledger, 0).as_deref(), Some("a"), "the other one has the partition");
    assert_eq!(ledger.take(1, 4), None);
    let moved = ledger.take(1, 5);
    assert_eq!(moved, Some(PollResult::Moved { partition: 1, from: 0, generation: 2, joined: true }));
    let Some(PollResult::Delivery(again)) = ledger.take(1, 5) else { panic!("it is due") };
    assert_eq!((again.message.id.as_str(), again.number), ("a", 2));
    assert_eq!(next(&mut ledger, 20), None, "the partition is gone");
}

#[test]
fn endlessly_rejected_copies_get_stuck() {
    let mut ledger = Ledger::new(BrokerSettings { topology: Topology::Shared, ..ledger().terms });
    let place = put(&mut ledger, "a");
    assert_eq!(next(&mut ledger, 0).as_deref(), Some("a"));
    ledger.double_delivery(place, 0);
    ledger.nack(place, 15, "too early");
    let mut stuck = 0;
    for now_us in (0..1_000).step_by(5) {
        match ledger.take(0, now_us) {
            Some(PollResult::Delivery(_)) => assert_eq!(ledger.nack(place, now_us + 15, "too early"), None),
            Some(PollResult::Stuck { .. }) => stuck += 1,
            _ => {}
        }
    }
    assert_eq!(stuck, 2);
    assert_eq!(ledger.prospect(0, 1_000), Availability::Nothing);
}

#[test]
fn redelivery_precedes_later_messages() {
    let mut ledger = ledger();
    let first = put(&mut ledger, "a");
    put(&mut ledger, "b");
    assert_eq!(next(&mut ledger, 0).as_deref(), Some("a"));
    assert_eq!(next(&mut ledger, 5), None, "the partition waits");
    assert_eq!(next(&mut ledger, 10).as_deref(), Some("a"), "the lease is over");
    ledger.ack(first);
    assert_eq!(next(&mut ledger, 10).as_deref(), Some("b"));
}
