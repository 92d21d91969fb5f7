//! Tests setting the load of a live run manually.

use model::journal::event::{Entry, Event};
use model::journal::manual::{ManualMove, MoveAction, Offer};
use serde_json::json;

use crate::harness::{open_lab, spec, verdict};
use crate::outages::judged;

fn load(actors: &str, percent: u64) -> ManualMove {
    let deed = MoveAction::Load { actors: actors.into(), percent };
    ManualMove { move_id: format!("{actors}-{percent}"), expect: None, expect_seq: None, deed }
}

/// Starts a live run that is too slow to end before it is sped up, and returns its id and first offer.
async fn start_slow_run(lab: &lab_runner::LabRunner, name: &str, strategy: &str) -> (String, Offer) {
    let fields =
        json!({ "lab": name, "strategy": strategy, "schedule": { "kind": "live" }, "pace": "watch" });
    let id = lab.start(spec(lab, "sqlite", fields)).await.expect("it starts").id;
    let mut offers = lab.offers(&id).expect("it goes on");
    let offer = offers.wait_for(Option::is_some).await.expect("the run makes an offer").clone();
    (id, offer.expect("it is there"))
}

#[tokio::test]
async fn load_is_recorded_and_loses_no_event() {
    let (lab, _folder) = open_lab().await;
    let (id, _) = start_slow_run(&lab, "outbox", "outbox-polling").await;
    let refused = lab.move_manually(&id, load("buyer", 50)).await.expect_err("there are none");
    assert!(refused.to_string().contains("service, relay, warehouse"), "{refused}");
    let offer = lab.move_manually(&id, load("relay", 20)).await.expect("it is set");
    assert_eq!(offer.loads.iter().map(|load| load.percent).collect::<Vec<_>>(), [100, 20, 100]);
    let faster =
        ManualMove { deed: MoveAction::Pace { pace: model::spec::Pace::Instant }, ..load("pace", 0) };
    lab.move_manually(&id, faster).await.expect("it goes faster");
    let entries = judged(&lab, &id).await;
    let is_set = |entry: &&Entry| matches!(&entry.event, Event::LoadSet(load) if load.actors == "relay");
    assert_eq!(entries.iter().filter(is_set).count(), 1);
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    lab.close().await;
}

#[tokio::test]
async fn lease_holders_get_no_load_setting() {
    let (lab, _folder) = open_lab().await;
    for (name, strategy, kinds) in [
        ("outbox", "outbox-competing-leases", &["service", "warehouse"][..]),
        ("outbox", "outbox-competing-by-key", &["service", "warehouse"]),
        ("whole", "every-stage", &["customer", "relay", "consumer"]),
    ] {
        let (_, offer) = start_slow_run(&lab, name, strategy).await;
        assert_eq!(offer.loads.iter().map(|load| load.actors.as_str()).collect::<Vec<_>>(), kinds);
    }
    lab.close().await;
}
