//! Tests locks from three in-process Raft nodes: the lock service's contract, and partitioned nodes.

use lab_runner::backends::locks::raft::RaftRun;
use lab_runner::backends::locks::{AcquireResult, Links, LockClient, LockService, ReleaseResult};

use crate::lock_contract::{self, LEASE};

async fn nodes() -> RaftRun {
    RaftRun::open(LEASE).await.expect("they choose a leader")
}

fn links(service: &RaftRun) -> &dyn Links {
    service.links().expect("they can be cut")
}

/// Returns a client of each node, in order.
async fn clients(service: &RaftRun) -> Vec<Box<dyn LockClient>> {
    let mut clients = Vec::new();
    for (number, actor) in ["a", "b", "c"].into_iter().enumerate() {
        clients.push(service.client(number, actor).await.expect("a client"));
    }
    clients
}

#[tokio::test]
async fn locks_are_granted_in_request_order() {
    lock_contract::check_grant_order_and_tokens(&nodes().await).await;
}

#[tokio::test]
async fn paused_client_loses_its_lease() {
    let service = nodes().await;
    lock_contract::check_pause_loses_the_lock(&service).await;
}

#[tokio::test]
async fn client_that_leaves_the_queue_is_skipped() {
    lock_contract::check_departed_waiter_is_skipped(&nodes().await).await;
}

#[tokio::test]
async fn partitioned_node_grants_nothing() {
    let service = nodes().await;
    let mut clients = clients(&service).await;
    // One of the three leads, so a leader is among those that are cut off.
    for cut in 0..3 {
        let (node, name) = (cut as u64 + 1, format!("row {cut}"));
        assert_eq!(clients[cut].ask(&name).await, Ok(AcquireResult::Granted(1)));
        links(&service).cut(node);
        let settled = links(&service).settle().await.expect("the others choose a leader");
        assert_ne!(settled["leader"], node.to_string());
        let other = (cut + 1) % 3;
        assert_eq!(clients[other].ask(&name).await, Ok(AcquireResult::Granted(2)), "node {node} is cut off");
        assert_eq!(clients[cut].ask(&name).await, Ok(AcquireResult::NoMajority(node)));
        assert_eq!(clients[cut].give_back().await, Ok(ReleaseResult::NoMajority(node)));
        links(&service).heal(node);
        links(&service).settle().await.expect("the old side follows");
        assert_eq!(clients[cut].ask(&name).await, Ok(AcquireResult::InLine), "at the end of the line");
        assert_eq!(clients[other].give_back().await, Ok(ReleaseResult::Held));
        assert_eq!(clients[cut].ask(&name).await, Ok(AcquireResult::Granted(3)));
        assert_eq!(clients[cut].give_back().await, Ok(ReleaseResult::Held));
    }
    service.tear_down().await.expect("they end");
}

#[tokio::test]
async fn failed_release_does_not_reuse_its_token() {
    let service = RaftRun::open(LEASE * 100).await.expect("they choose a leader");
    let mut client = service.client(0, "a").await.expect("a client");
    assert_eq!(client.ask("a row").await, Ok(AcquireResult::Granted(1)));
    links(&service).cut(1);
    assert_eq!(client.give_back().await, Ok(ReleaseResult::NoMajority(1)));
    links(&service).heal(1);
    // Its requests are refused until the nodes have reconnected.
    let mut asked = client.ask("a row").await;
    for _ in 0..100 {
        if asked == Ok(AcquireResult::NoMajority(1)) {
            asked = client.ask("a row").await;
        }
    }
    assert_eq!(asked, Ok(AcquireResult::Granted(2)));
    service.tear_down().await.expect("they end");
}

#[tokio::test]
async fn no_majority_grants_and_revokes_nothing() {
    let service = nodes().await;
    let mut clients = clients(&service).await;
    assert_eq!(clients[0].ask("a row").await, Ok(AcquireResult::Granted(1)));
    links(&service).cut(1);
    links(&service).cut(2);
    links(&service).settle().await.expect("there is nothing to wait for");
    for (client, node) in clients.iter_mut().zip(1..) {
        assert_eq!(client.ask("a row").await, Ok(AcquireResult::NoMajority(node)));
    }
    links(&service).heal(1);
    links(&service).heal(2);
    links(&service).settle().await.expect("they choose a leader");
    assert_eq!(clients[1].ask("a row").await, Ok(AcquireResult::InLine));
    assert_eq!(
        clients[0].ask("a row").await,
        Ok(AcquireResult::Granted(1)),
        "its lease began anew with the leader"
    );
    service.tear_down().await.expect("they end");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn lagging_node_catches_up_by_snapshot() {
    /// More than two snapshots, and more than the log keeps.
    const COMMANDS: u32 = 2_500;
    let service = nodes().await;
    let mut clients = clients(&service).await;
    links(&service).cut(3);
    links(&service).settle().await.expect("two are a majority");
    for _ in 0..COMMANDS {
        assert_eq!(clients[0].ask("a row").await, Ok(AcquireResult::Granted(1)));
    }
    links(&service).heal(3);
    links(&service).settle().await.expect("it follows");
    // From here on, nothing is committed without node 3.
    links(&service).cut(2);
    links(&service).settle().await.expect("nodes 1 and 3 are a majority");
    assert_eq!(clients[2].ask("a row").await, Ok(AcquireResult::InLine));
    assert_eq!(clients[0].give_back().await, Ok(ReleaseResult::Held));
    assert_eq!(clients[2].ask("a row").await, Ok(AcquireResult::Granted(2)));
    service.tear_down().await.expect("they end");
}

/// Waits until no more tasks are alive than before.
async fn until_ended(tasks_before: usize) {
    let metrics = tokio::runtime::Handle::current().metrics();
    let ending = async {
        while metrics.num_alive_tasks() > tasks_before {
            tokio::task::yield_now().await;
        }
    };
    let ended = tokio::time::timeout(LEASE * 10, ending).await;
    assert!(ended.is_ok(), "{} tasks are alive, {tasks_before} were before", metrics.num_alive_tasks());
}

#[tokio::test]
async fn ended_run_leaves_no_tasks() {
    let before = tokio::runtime::Handle::current().metrics().num_alive_tasks();
    let service = nodes().await;
    let mut clients = clients(&service).await;
    clients[0].ask("a row").await.expect("it answers");
    links(&service).cut(1);
    service.tear_down().await.expect("they end");
    drop(clients);
    until_ended(before).await;
    // A run that is cancelled during setup is dropped without a teardown.
    drop(nodes().await);
    until_ended(before).await;
}
