//! A hand sets the load of a live run.

use lab::event::{Entry, Event};
use lab::hand::{Deed, HandMove, Offer};
use serde_json::json;

use crate::harness::{open_lab, spec, verdict};
use crate::outages::judged;

fn load(actors: &str, percent: u64) -> HandMove {
    let deed = Deed::Load { actors: actors.into(), percent };
    HandMove { move_id: format!("{actors}-{percent}"), expect: None, expect_seq: None, deed }
}

/// A live run that is too slow to end before it is told to go faster, and its first offer.
async fn begun(lab: &engine::Lab, name: &str, strategy: &str) -> (String, Offer) {
    let fields =
        json!({ "lab": name, "strategy": strategy, "schedule": { "kind": "live" }, "pace": "watch" });
    let id = lab.start(spec(lab, "sqlite", fields)).await.expect("it starts").id;
    let mut offers = lab.offers(&id).expect("it goes on");
    let offer = offers.wait_for(Option::is_some).await.expect("it has a hand").clone();
    (id, offer.expect("it is there"))
}

#[tokio::test]
async fn a_load_stands_in_the_journal_and_costs_no_event() {
    let (lab, _folder) = open_lab().await;
    let (id, _) = begun(&lab, "outbox", "outbox-polling").await;
    let refused = lab.move_by_hand(&id, load("buyer", 50)).await.expect_err("there are none");
    assert!(refused.to_string().contains("service, relay, warehouse"), "{refused}");
    let offer = lab.move_by_hand(&id, load("relay", 20)).await.expect("it is set");
    assert_eq!(offer.loads.iter().map(|load| load.percent).collect::<Vec<_>>(), [100, 20, 100]);
    let faster = HandMove { deed: Deed::Pace { pace: lab::spec::Pace::Instant }, ..load("pace", 0) };
    lab.move_by_hand(&id, faster).await.expect("it goes faster");
    let entries = judged(&lab, &id).await;
    let is_set = |entry: &&Entry| matches!(&entry.event, Event::LoadSet(load) if load.actors == "relay");
    assert_eq!(entries.iter().filter(is_set).count(), 1);
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    lab.close().await;
}

#[tokio::test]
async fn nobody_is_given_a_load_whose_rest_would_be_a_hardship() {
    let (lab, _folder) = open_lab().await;
    for (name, strategy, kinds) in [
        ("outbox", "outbox-competing-leases", &["service", "warehouse"][..]),
        ("outbox", "outbox-competing-by-key", &["service", "warehouse"]),
        ("whole", "every-stage", &["customer", "relay", "consumer"]),
    ] {
        let (_, offer) = begun(&lab, name, strategy).await;
        assert_eq!(offer.loads.iter().map(|load| load.actors.as_str()).collect::<Vec<_>>(), kinds);
    }
    lab.close().await;
}
