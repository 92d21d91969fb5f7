//! A shop's feed begins with a snapshot, survives a reconnect without a hole, and says when the shop stops.

use futures::{SinkExt, StreamExt};
use model::shop::{Frame, NoticeKind};
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message;

use super::caller::{Caller, Feed, QUIET, expect};
use super::client::{PATIENCE, Server};

/// Reads up to the first sample at or after a time, and returns its time.
async fn sample_at(feed: &mut Feed, at_ms: u64) -> u64 {
    feed.until(|frame| match frame {
        Frame::Sample { status, .. } => Some(status.sample.at_ms).filter(|now| *now >= at_ms),
        _ => None,
    })
    .await
}

/// Reads to the end of the feed, and returns the reason of its last frame and its close code.
async fn ending(feed: &mut Feed) -> (String, u16) {
    let reason =
        feed.until(|frame| if let Frame::Stopped { reason } = frame { Some(reason) } else { None }).await;
    loop {
        match timeout(PATIENCE, feed.0.next()).await.unwrap() {
            Some(Ok(Message::Close(Some(close)))) => return (reason, close.code.into()),
            Some(Ok(Message::Ping(_))) => {}
            other => panic!("{other:?} follows the last frame"),
        }
    }
}

#[tokio::test]
async fn a_reconnect_gets_what_it_missed() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let (mut dropped, mut steady) = (caller.watch(&id).await, caller.watch(&id).await);
    assert!(matches!(dropped.next().await, Some(Frame::Snapshot { status, .. }) if status.id == id));
    let left_ms = sample_at(&mut dropped, 0).await;
    drop(dropped);

    caller.act(&id, r#"{"kind":"duplicate"}"#).await;
    let trigger = steady.notice(NoticeKind::Trigger).await;
    assert_eq!(trigger.name, "duplicate");
    let back_ms = sample_at(&mut steady, left_ms + 2_000).await;

    let Some(Frame::Snapshot { samples, events, .. }) = caller.watch(&id).await.next().await else {
        panic!("no snapshot")
    };
    assert!(events.contains(&trigger), "{events:?}");
    let times: Vec<u64> = samples.iter().map(|sample| sample.at_ms).collect();
    assert!(times.is_sorted(), "{times:?}");
    let missed = times.iter().filter(|at_ms| (left_ms..=back_ms).contains(*at_ms)).count();
    assert!(missed >= 4, "{times:?} from {left_ms} to {back_ms}");
}

#[tokio::test]
async fn a_feed_says_when_its_shop_is_deleted() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let mut feed = caller.watch(&id).await;
    feed.next().await.unwrap();
    expect(204, caller.call("DELETE", &id, "").await);
    let (reason, code) = ending(&mut feed).await;
    assert_eq!((reason.contains("deleted"), code), (true, 1000), "{reason}");
    assert!(caller.try_watch(&id).await.is_err());
}

#[tokio::test]
async fn a_server_that_stops_ends_its_feeds_and_shops() {
    let mut server = Server::start().await;
    let caller = Caller::of(&server);
    let mut feed = caller.watch(&caller.create("").await).await;
    feed.next().await.unwrap();
    server.stop.cancel();
    let (reason, code) = ending(&mut feed).await;
    assert_eq!((reason.contains("server"), code), (true, 1001), "{reason}");
    timeout(PATIENCE, &mut server.served).await.unwrap().unwrap().unwrap();
}

#[tokio::test]
async fn a_long_message_ends_only_its_senders_feed() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let (mut loud, mut other) = (caller.watch(&id).await, caller.watch(&id).await);
    assert!(server.get("/metrics").await.body.contains("interleave_feed_clients 2\n"));
    loud.0.send(Message::Text("x".repeat(2_000).into())).await.unwrap();
    timeout(PATIENCE, async { while loud.next().await.is_some() {} }).await.unwrap();
    caller.act(&id, r#"{"kind":"reorder"}"#).await;
    assert_eq!(other.notice(NoticeKind::Trigger).await.name, "reorder");
}
