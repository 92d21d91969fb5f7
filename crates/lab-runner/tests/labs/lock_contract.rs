//! Defines the contract of a lock service, against which ZooKeeper and Raft are tested.

use std::time::Duration;

use lab_runner::backends::locks::{AcquireResult, LockClient, LockService, ReleaseResult};

/// Long enough that a busy machine answers in time: a client gives up after a part of its session.
pub(crate) const LEASE: Duration = Duration::from_secs(1);

/// Returns a client for each of the first two actors.
pub(crate) async fn two_clients(service: &dyn LockService) -> [Box<dyn LockClient>; 2] {
    let first = service.client(0, "first").await.expect("a client");
    [first, service.client(1, "second").await.expect("a client")]
}

pub(crate) async fn check_grant_order_and_tokens(service: &dyn LockService) {
    let [mut first, mut second] = two_clients(service).await;
    assert_eq!(first.ask("a row").await, Ok(AcquireResult::Granted(1)));
    assert_eq!(second.ask("a row").await, Ok(AcquireResult::InLine));
    assert_eq!(
        first.ask("a row").await,
        Ok(AcquireResult::Granted(1)),
        "the holder keeps the lock and its token"
    );
    assert_eq!(second.ask("a row").await, Ok(AcquireResult::InLine), "asking again keeps the place in line");
    assert_eq!(first.give_back().await, Ok(ReleaseResult::Held));
    assert_eq!(second.ask("a row").await, Ok(AcquireResult::Granted(2)));
    assert_eq!(
        first.ask("another row").await,
        Ok(AcquireResult::Granted(1)),
        "each name has a line of its own"
    );
    assert_eq!(first.give_back().await, Ok(ReleaseResult::Held));
    assert_eq!(second.give_back().await, Ok(ReleaseResult::Held));
    assert_eq!(second.give_back().await, Ok(ReleaseResult::Gone), "there is nothing left to give back");
    service.tear_down().await.expect("it is removed");
}

pub(crate) async fn check_pause_loses_the_lock(service: &dyn LockService) {
    let [mut holder, mut other] = two_clients(service).await;
    assert_eq!(holder.ask("a row").await, Ok(AcquireResult::Granted(1)));
    holder.stand_still().await.expect("its lease ends");
    assert_eq!(other.ask("a row").await, Ok(AcquireResult::Granted(2)));
    holder.go_on();
    assert_eq!(holder.give_back().await, Ok(ReleaseResult::Gone), "it was taken away");
    assert_eq!(holder.ask("a row").await, Ok(AcquireResult::InLine), "at the end of the line");
    service.tear_down().await.expect("it is removed");
}

pub(crate) async fn check_departed_waiter_is_skipped(service: &dyn LockService) {
    let [mut first, mut second] = two_clients(service).await;
    let mut third = service.client(2, "third").await.expect("a client");
    assert_eq!(first.ask("a row").await, Ok(AcquireResult::Granted(1)));
    assert_eq!(second.ask("a row").await, Ok(AcquireResult::InLine));
    assert_eq!(third.ask("a row").await, Ok(AcquireResult::InLine));
    assert_eq!(second.give_back().await, Ok(ReleaseResult::Held), "its place in line was its own");
    assert_eq!(first.give_back().await, Ok(ReleaseResult::Held));
    let granted = third.ask("a row").await;
    assert!(matches!(granted, Ok(AcquireResult::Granted(token)) if token > 1), "{granted:?}");
    service.tear_down().await.expect("it is removed");
}
