//! Tests locks from a real ZooKeeper: the lock service's contract, and sessions that expire.

use std::time::Duration;

use lab_runner::backends::locks::zookeeper::{ZooKeeper, ZooKeeperRun};
use lab_runner::{Config, LabRunner, OpenError};
use model::journal::canon;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::Spec;
use serde_json::{Value, json};

use crate::harness::{Folder, run, seeds, spec, verdict};
use crate::lock_contract;

/// A client drops its connection after two fifths of its session timeout, and requests the lock again under another
/// number. Where tokens are counted, a slow machine must not reach that limit.
const LONG_LEASE: Duration = Duration::from_secs(4);

/// Returns the address of the ZooKeeper that the test command started.
fn cluster() -> String {
    test_support::ZOOKEEPER.url()
}

async fn open_lab() -> (LabRunner, Folder) {
    let folder = Folder::new();
    let config = Config { data: folder.0.clone(), zookeeper: Some(cluster()), ..Config::default() };
    (LabRunner::open(config).await.expect("the lab opens"), folder)
}

fn zookeeper_spec(lab: &LabRunner, strategy: &str, fields: Value) -> Spec {
    let mut json = json!({
        "strategy": strategy, "schedule": { "kind": "recorded", "choices": [] },
        "workload": { "buyers": 2, "purchases": 1, "quantity": 5 },
    });
    for (key, value) in fields.as_object().expect("an object") {
        json[key] = value.clone();
    }
    let mut spec = spec(lab, "sqlite", json);
    spec.engine.locks = "zookeeper".into();
    spec
}

fn with_long_lease(mut spec: Spec) -> Spec {
    spec.workload.insert("lease_ms".into(), LONG_LEASE.as_secs() * 1_000);
    spec
}

fn pause_at(place: &str) -> Value {
    json!([{ "kind": "pause", "at": place }])
}

fn tokens(entries: &[Entry]) -> Vec<i64> {
    let granted = |entry: &Entry| match entry.event {
        Event::LeaseGranted { token, until_us: None, .. } => Some(token),
        _ => None,
    };
    entries.iter().filter_map(granted).collect()
}

/// Opens a separate namespace in the ZooKeeper that the test command started.
async fn place(name: &str, lease: Duration) -> ZooKeeperRun {
    let service = ZooKeeper::reach(&cluster()).await.expect("it answers");
    service.open(name, lease).await.expect("it opens")
}

#[tokio::test]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn locks_are_granted_in_request_order() {
    let place = place("contract-order", LONG_LEASE).await;
    lock_contract::check_grant_order_and_tokens(&place).await;
}

#[tokio::test]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn paused_client_loses_its_session() {
    let place = place("contract-expiry", lock_contract::LEASE).await;
    lock_contract::check_pause_loses_the_lock(&place).await;
}

#[tokio::test]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn client_that_leaves_the_queue_is_skipped() {
    lock_contract::check_departed_waiter_is_skipped(&place("contract-line", LONG_LEASE).await).await;
}

#[tokio::test]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn expired_holder_corrupts_the_row() {
    let (lab, _folder) = open_lab().await;
    let spec = zookeeper_spec(&lab, "distributed-lock", json!({ "hardships": pause_at("buyer-1/write#1") }));
    let entries = run(&lab, with_long_lease(spec)).await;
    assert_eq!(tokens(&entries), [1, 2]);
    let lost = verdict(&entries).on("no-lost-update").expect("it is judged");
    assert_eq!(lost.ruling, Ruling::Broken, "{lost:?}");
}

#[tokio::test]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn fence_on_the_write_comes_too_late() {
    let (lab, _folder) = open_lab().await;
    let both = json!([
        { "kind": "pause", "at": "buyer-1/write#1" }, { "kind": "pause", "at": "buyer-2/write#1" },
    ]);
    let spec = zookeeper_spec(&lab, "distributed-lock-fenced-late", json!({ "hardships": both }));
    let entries = run(&lab, spec).await;
    let lost = verdict(&entries).on("no-lost-update").expect("it is judged");
    assert_eq!(lost.ruling, Ruling::Broken, "{lost:?}");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn fence_before_the_read_stops_a_stale_write() {
    let (lab, _folder) = open_lab().await;
    let spec =
        zookeeper_spec(&lab, "distributed-lock-fenced", json!({ "hardships": pause_at("buyer-1/write#1") }));
    let spec = with_long_lease(spec);
    let entries = run(&lab, spec.clone()).await;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Fenced { token: 1, .. })));
    assert!(verdict(&entries).holds());
    let again = run(&lab, spec).await;
    let canon = |entries: &[Entry]| entries.iter().map(canon::line).collect::<Vec<_>>();
    assert_eq!(canon(&entries), canon(&again), "sessions end by another clock, and the journal is the same");
}

#[tokio::test]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn fenced_lock_survives_session_expiry() {
    let (lab, _folder) = open_lab().await;
    for seed in seeds(2, 10) {
        let fields = json!({
            "seed": seed, "schedule": { "kind": "seeded" },
            "workload": { "buyers": 3, "purchases": 2, "quantity": 4, "think_ms": 3, "pauses": 15 },
        });
        let entries = run(&lab, zookeeper_spec(&lab, "distributed-lock-fenced", fields)).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", verdict(&entries));
    }
}

#[tokio::test]
async fn unreachable_zookeeper_names_the_remedy() {
    let folder = Folder::new();
    let config =
        Config { data: folder.0.clone(), zookeeper: Some("127.0.0.1:1".into()), ..Config::default() };
    match LabRunner::open(config).await {
        Err(OpenError::Engine(sentence)) => {
            assert!(
                sentence.contains("127.0.0.1:1") && sentence.contains("--engine zookeeper="),
                "{sentence}"
            );
        }
        other => panic!("{:?}", other.err()),
    }
}
