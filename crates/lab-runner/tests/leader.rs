//! Tests the grants of three ZooKeeper servers before and after their leader is killed. The kill is permanent, so there
//! is only one test, and it needs its own servers:
//! `crates/test-support/throwaway-zookeeper-ensemble.sh cargo test -p lab-runner --test leader`.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::process::Command;
use std::time::Duration;

use lab_runner::backends::locks::LockService;
use lab_runner::backends::locks::zookeeper::ZooKeeper;
use lab_runner::{Config, LabRunner};
use model::checks;
use model::journal::event::{Entry, Event};
use model::spec::Spec;
use serde_json::json;

/// Longer than the servers take to elect a new leader, so that a session outlives the old one.
const LONG: Duration = Duration::from_secs(15);
/// The number of seeds that the fenced lock must survive after the leader is killed.
const SEEDS: u64 = 10;

fn variable(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| {
        panic!("{name} is not set; run crates/test-support/throwaway-zookeeper-ensemble.sh cargo test -p lab-runner --test leader")
    })
}

/// Returns the leaders, by their index among the addresses.
fn leaders(cluster: &str) -> Vec<usize> {
    let mode = |address: &str| {
        let mut answer = String::new();
        let mut stream = TcpStream::connect(address).ok()?;
        stream.write_all(b"srvr").ok()?;
        stream.read_to_string(&mut answer).ok()?;
        Some(answer)
    };
    let leads = |address: &str| mode(address).is_some_and(|answer| answer.contains("Mode: leader"));
    cluster.split(',').enumerate().filter(|(_, address)| leads(address)).map(|(place, _)| place).collect()
}

/// Kills the leader, and returns its index.
fn kill_the_leader(cluster: &str) -> usize {
    let leaders = leaders(cluster);
    assert_eq!(leaders.len(), 1, "three servers have one leader");
    let pids = variable("INTERLEAVE_TEST_ZOOKEEPER_PIDS");
    let pid = pids.split(',').nth(leaders[0]).expect("a pid for each server");
    assert!(Command::new("kill").args(["-9", pid]).status().expect("kill runs").success());
    leaders[0]
}

fn fenced(lab: &LabRunner, seed: u64, lease_ms: u64, pauses: u64) -> Spec {
    let fields = json!({
        "scenario": "stock", "strategy": "distributed-lock-fenced", "seed": seed, "pace": "instant",
        "schedule": { "kind": "seeded" }, "engine": { "store": "sqlite", "locks": "zookeeper" },
        "workload": {
            "buyers": 3, "purchases": 3, "quantity": 7, "think_ms": 3, "lease_ms": lease_ms, "pauses": pauses,
        },
    });
    Spec::read(&fields, &lab.catalog()).unwrap_or_else(|faults| panic!("{faults:?}"))
}

fn is_granted(entry: &Entry) -> bool {
    matches!(entry.event, Event::LeaseGranted { .. })
}

/// Checks that a row's lease has one holder at a time and rising tokens. Returns the number of grants.
fn grants_exclude_each_other(entries: &[Entry]) -> usize {
    let (mut holder, mut last, mut grants) = (None, 0, 0);
    for entry in entries {
        match &entry.event {
            Event::LeaseGranted { token, .. } => {
                assert_eq!(holder, None, "granted at {} while somebody has it", entry.seq);
                assert!(*token > last, "token {token} after {last}");
                (holder, last, grants) = (entry.actor.clone(), *token, grants + 1);
            }
            Event::LeaseReleased(_) => holder = None,
            _ => {}
        }
    }
    grants
}

#[tokio::test(flavor = "multi_thread")]
async fn locks_survive_the_loss_of_the_leader() {
    let cluster = variable("INTERLEAVE_TEST_ZOOKEEPER_ENSEMBLE");
    let service = ZooKeeper::reach(&cluster).await.expect("it answers");
    let place = service.open("leader-contract", LONG).await.expect("it opens");
    let mut holder = place.client("holder").await.expect("a client");
    let mut other = place.client("other").await.expect("a client");
    assert_eq!(holder.ask("a row").await.expect("it answers"), Some(1));
    assert_eq!(other.ask("a row").await.expect("it answers"), None);

    let folder = tempfile::tempdir().expect("a temporary folder");
    let config =
        Config { data: folder.path().to_owned(), zookeeper: Some(cluster.clone()), ..Config::default() };
    let lab = LabRunner::open(config).await.expect("the lab opens");

    // Kill it during a run, between a grant and its write.
    let mut killed = None;
    let kill = |entry: &Entry| {
        if killed.is_none() && is_granted(entry) {
            killed = Some(kill_the_leader(&cluster));
        }
    };
    let entries =
        lab.run_headless(fenced(&lab, 1, LONG.as_millis() as u64 / 2, 0), kill).await.expect("it runs");
    let killed = killed.expect("a lease was granted");
    let verdict = checks::judge(&entries);
    assert!(verdict.holds(), "{verdict:?}");
    assert_eq!(verdict.metrics.done, 7, "everything was sold");
    assert!(grants_exclude_each_other(&entries) >= 9, "every purchase had a lease");

    // After the kill, another server leads, and the earlier lease still holds.
    assert_eq!(
        other.ask("a row").await.expect("it answers"),
        None,
        "the holder's session outlived the leader"
    );
    let leaders = leaders(&cluster);
    assert!(leaders.len() == 1 && leaders[0] != killed, "{leaders:?} lead after {killed} died");
    assert!(holder.give_back().await.expect("it answers"), "it was held until now");
    let next = other.ask("a row").await.expect("it answers").expect("it is free");
    assert!(next > 1, "tokens rise across leaders: {next}");
    place.tear_down().await.expect("it is removed");

    // Two servers remain, and sessions expire as they do with three.
    for seed in 0..SEEDS {
        let entries = lab.run_headless(fenced(&lab, seed, 400, 15), |_| ()).await.expect("it runs");
        let verdict = checks::judge(&entries);
        assert!(verdict.holds(), "seed {seed}: {verdict:?}");
    }
    lab.close().await;
}
