//! Tests that the feed delivers each entry once and in order, also across reconnects.

use model::journal::event::{Entry, Event};
use model::journal::wire::{CloseReason, Frame, PROTOCOL};
use tokio_tungstenite::tungstenite::protocol::frame::Frame as WsFrame;
use tokio_tungstenite::tungstenite::protocol::frame::coding::{Data, OpCode};
use tokio_tungstenite::tungstenite::{Error as WsError, Message};

use super::client::{PATIENCE, QUICK, SLOW, Server};

/// A run that lasts for many frames. A frame holds all entries that are available.
const LASTING: &str = r#"{"strategy":"atomic-update","pace":"instant","workload":{"buyers":4,"purchases":20,"quantity":80,"think_ms":25}}"#;

/// Asserts that the seqs count up from 1 and that the last entry is the verdict.
fn check_whole(entries: &[Entry]) {
    let seqs: Vec<u64> = entries.iter().map(|entry| entry.seq).collect();
    assert_eq!(seqs, (1..=entries.len() as u64).collect::<Vec<_>>());
    assert!(matches!(entries.last().unwrap().event, Event::Verdict(_)));
}

#[tokio::test]
async fn feed_starts_with_hello_and_ends_with_bye() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let mut feed = server.feed(&id, 0).await;
    let Some(Frame::Hello { protocol, run, .. }) = feed.next().await else { panic!("no hello") };
    assert_eq!((protocol, run), (PROTOCOL, id));
    check_whole(&feed.entries().await);
    assert_eq!(feed.next().await, None, "nothing comes after bye");
}

#[tokio::test]
async fn feed_matches_the_journal() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let live = server.feed(&id, 0).await.entries().await;
    assert_eq!(live, server.journal(&id, 0).await);
    assert_eq!(live, server.feed(&id, 0).await.entries().await, "a finished run has the same feed");
    assert_eq!(live[10..], server.journal(&id, 10).await[..]);
    assert!(server.journal(&id, live.len() as u64).await.is_empty());
}

#[tokio::test]
async fn binary_feed_matches_the_journal() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let packed = server.binary_feed(&id).await.entries().await;
    assert_eq!(packed, server.journal(&id, 0).await);
}

#[tokio::test]
async fn flow_control_batches_entries() {
    let server = Server::start().await;
    let id = server.run(LASTING).await;
    let mut feed = server.asked_feed(&id).await;
    assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
    let Some(Frame::Entries { entries: mut all }) = feed.next().await else { panic!("no entries") };
    let expected = server.feed(&id, 0).await.entries().await;
    let mut frames = 0;
    while all.len() < expected.len() {
        feed.ask().await;
        let Some(Frame::Entries { entries }) = feed.next().await else { panic!("no more entries") };
        all.extend(entries);
        frames += 1;
    }
    // About 100 kB, in frames that grow by 8 kB each. Without flow control there would be fifteen or more.
    assert!(frames <= 6, "{frames} frames");
    assert_eq!(all, expected);
    feed.ask().await;
    assert!(matches!(feed.next().await, Some(Frame::Bye { code: CloseReason::Complete, .. })));
}

#[tokio::test]
async fn reconnects_lose_and_repeat_nothing() {
    let server = Server::start().await;
    let id = server.run(LASTING).await;
    let mut entries: Vec<Entry> = Vec::new();
    let mut cuts = 0;
    loop {
        let mut feed = server.feed(&id, entries.len() as u64).await;
        assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
        // Read one frame, then drop the connection without a close frame.
        match feed.next().await {
            Some(Frame::Entries { entries: more }) => entries.extend(more),
            Some(Frame::Bye { .. }) => break,
            other => panic!("{other:?}"),
        }
        cuts += 1;
    }
    assert!(cuts > 1, "the run was over in {cuts} frames");
    check_whole(&entries);
}

/// The number of disconnects in the long test.
const CUTS: usize = 200;

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn random_reconnects_leave_no_gap_or_repeat() {
    let server = Server::start().await;
    let spec = r#"{"strategy":"optimistic","pace":"instant","seed":7,"retry":{"attempts_max":100},
        "workload":{"buyers":16,"purchases":60,"quantity":900,"think_ms":6}}"#;
    let id = server.run(spec).await;
    // The seed does not matter, because timing also decides where the disconnects fall.
    let dice = model::spec::dice::NamedRng::new(7);
    let mut entries: Vec<Entry> = Vec::new();
    for cut in 0..CUTS {
        let mut feed = server.feed(&id, entries.len() as u64).await;
        assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
        for _ in 0..dice.below(&["frames", &cut.to_string()], 4) {
            match feed.next().await {
                Some(Frame::Entries { entries: more }) => entries.extend(more),
                Some(Frame::Bye { .. }) => break,
                other => panic!("{other:?}"),
            }
        }
    }
    entries.extend(server.feed(&id, entries.len() as u64).await.entries().await);
    check_whole(&entries);
    assert_eq!(entries, server.journal(&id, 0).await);
}

#[tokio::test]
async fn concurrent_clients_get_the_same_entries() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let watch = async || server.feed(&id, 0).await.entries().await;
    let (first, second, third) = futures::join!(watch(), watch(), watch());
    check_whole(&first);
    assert!(first == second && second == third);
}

/// A run with more entries than the socket buffers hold.
const LONG: &str = r#"{"strategy":"optimistic","pace":"instant","retry":{"policy":"immediate","attempts_max":100},
    "workload":{"buyers":16,"purchases":100,"quantity":100000,"products":100,"think_ms":0}}"#;

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn stalled_client_delays_no_one_else() {
    let server = Server::start().await;
    let id = server.run(LONG).await;
    let idle = [server.feed(&id, 0).await, server.feed(&id, 0).await];
    let read = server.feed(&id, 0).await.entries().await;
    check_whole(&read);
    assert_eq!(read, server.journal(&id, 0).await);
    drop(idle);
}

#[tokio::test]
async fn after_beyond_the_end_is_rejected() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let end = server.feed(&id, 0).await.entries().await.len() as u64;
    let mut at_the_end = server.feed(&id, end).await;
    assert!(at_the_end.entries().await.is_empty());
    let Err(WsError::Http(refused)) = server.feed_as(&id, end + 1, None).await.map(|_| ()) else {
        panic!("a feed was opened beyond the end");
    };
    assert_eq!(refused.status().as_u16(), 416);
    let answer = server.get(&format!("/api/v1/runs/{id}/journal?after={}", end + 1)).await;
    assert_eq!((answer.status, answer.problem().kind.as_str()), (416, "/problems/after-end"));
}

#[tokio::test]
async fn cancelled_run_ends_its_feed() {
    let server = Server::start().await;
    let id = server.run(SLOW).await;
    let mut feed = server.feed(&id, 0).await;
    assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
    assert_eq!(server.send(&format!("POST /api/v1/runs/{id}/cancel"), &[], b"").await.status, 200);
    let entries = feed.entries().await;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Interrupted { .. })));
}

#[tokio::test]
async fn close_frame_is_answered() {
    let server = Server::start().await;
    let id = server.run(SLOW).await;
    let mut feed = server.feed(&id, 0).await;
    assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
    assert_eq!(feed.close().await, Some(1_000));
}

#[tokio::test]
async fn open_feed_does_not_delay_shutdown() {
    let mut server = Server::start().await;
    let id = server.run(SLOW).await;
    let mut feed = server.feed(&id, 0).await;
    assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
    server.stop.cancel();
    let mut last = feed.next().await;
    while let Some(Frame::Entries { .. }) = last {
        last = feed.next().await;
    }
    assert!(matches!(last, Some(Frame::Bye { code: CloseReason::Stopping, .. })), "{last:?}");
    assert_eq!(feed.close_code().await, Some(1_001));
    drop(feed);
    tokio::time::timeout(PATIENCE, &mut server.served).await.expect("it stops").unwrap().unwrap();
}

#[tokio::test]
async fn complete_feed_closes_normally() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    assert_eq!(server.feed(&id, 0).await.close_code().await, Some(1_000));
}

#[tokio::test]
async fn invalid_messages_get_their_close_codes() {
    let server = Server::start().await;
    let id = server.run(SLOW).await;
    let raw = |bytes: Vec<u8>, kind: Data| Message::Frame(WsFrame::message(bytes, OpCode::Data(kind), true));
    for (message, code) in [
        (raw(vec![b'a'; 2_000], Data::Text), 1_009),
        (raw(vec![0xff], Data::Text), 1_007),
        (raw(vec![b'a'], Data::Continue), 1_002),
    ] {
        let mut feed = server.feed(&id, 0).await;
        assert!(matches!(feed.next().await, Some(Frame::Hello { .. })));
        feed.send(message).await;
        assert_eq!(feed.close_code().await, Some(code));
    }
}

#[tokio::test]
async fn bad_handshake_names_the_supported_version() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let headers = [
        ("Connection", "Upgrade"),
        ("Upgrade", "websocket"),
        ("Sec-WebSocket-Key", "AAAAAAAAAAAAAAAAAAAAAA=="),
        ("Sec-WebSocket-Version", "8"),
    ];
    let answer = server.send(&format!("GET /api/v1/runs/{id}/feed"), &headers, b"").await;
    assert_eq!((answer.status, answer.header("sec-websocket-version")), (426, "13"), "{answer:?}");
    assert_eq!(answer.header("upgrade"), "websocket");
}
