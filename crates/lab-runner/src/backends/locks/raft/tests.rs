//! Tests what we rely on in openraft: a leader without a majority commits nothing.

use std::time::Duration;

use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};

use super::cluster::Cluster;
use super::log::{Log, Machine};
use super::table::{Command, Op, OpResult};
use super::{LEASE_MIN, NODES, RaftRun, Types, VERSION};
use crate::backends::locks::{AcquireResult, Links, LockService};

#[test]
fn version_matches_cargo_lock() {
    let lock = include_str!("../../../../../../Cargo.lock");
    assert!(lock.contains(&format!("name = \"openraft\"\nversion = \"{VERSION}\"")));
}

/// Builds an empty log and state machine for openraft's test suite.
struct Stores;

impl StoreBuilder<Types, Log, Machine> for Stores {
    async fn build(&self) -> Result<((), Log, Machine), StorageError<Types>> {
        Ok(((), Log::default(), Machine::default()))
    }
}

#[tokio::test]
async fn storage_passes_the_openraft_suite() {
    let passed = Suite::<Types, Log, Machine, Stores, ()>::test_all(Stores).await;
    assert!(passed.is_ok(), "{passed:?}");
}

#[tokio::test]
async fn isolated_leader_commits_nothing() {
    let cluster = Cluster::start(LEASE_MIN).await.expect("they start");
    let settled = cluster.settle().await.expect("they choose a leader");
    let old: u64 = settled["leader"].parse().expect("a number");
    let leader = cluster.wires.node(old).expect("it is there");
    cluster.wires.cut(old);
    let ask = Op::Acquire { name: "a row".into(), client: "somebody".into() };
    let command = Command { now_ms: 0, lease_ms: 3_600_000, op: ask };
    // The old leader does not know yet that it is cut off, and accepts the command.
    let (written, settled) = tokio::join!(
        tokio::time::timeout(Duration::from_secs(1), leader.client_write(command)),
        cluster.settle()
    );
    assert!(!matches!(written, Ok(Ok(_))), "it was committed: {written:?}");
    assert_ne!(settled.expect("the others choose a leader")["leader"], old.to_string());
    cluster.wires.heal(old);
    cluster.settle().await.expect("the old leader follows");
    for node in NODES {
        let looked = cluster.propose(node, &Op::Tick).await.expect("there is a majority");
        assert_eq!(looked.0, OpResult::Askers(Vec::new()), "by way of node {node}");
    }
    cluster.shut_down().await.expect("they end");
}

#[tokio::test]
async fn restarted_client_gets_a_new_token() {
    let service = RaftRun::open(LEASE_MIN).await.expect("they start");
    let mut dead = service.client(0, "buyer-1").await.expect("a client");
    assert!(matches!(dead.ask("a row").await, Ok(AcquireResult::Granted(1))));
    drop(dead);
    let mut again = service.client(0, "buyer-1").await.expect("a client");
    assert!(matches!(again.ask("a row").await, Ok(AcquireResult::InLine | AcquireResult::Granted(2))));
    service.settle().await.expect("the dead one's lease ends");
    assert!(matches!(again.ask("a row").await, Ok(AcquireResult::Granted(2))));
    service.tear_down().await.expect("they end");
}
