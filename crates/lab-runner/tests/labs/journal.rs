//! Tests stored runs: the journal, the feed, and what a restart finds.

use lab_runner::{Config, DeleteResult, LabRunner};
use model::journal::event::Entry;
use model::journal::wire::RunState;
use serde_json::json;

use crate::harness::{Folder, open_lab, spec};

async fn drain(lab: &LabRunner, id: &str, after: u64) -> Vec<Entry> {
    let mut feed = lab.feed(id, after).await.expect("the journal reads").expect("the run is there");
    let mut entries = Vec::new();
    while let Some(lines) = feed.next().await.expect("the journal reads") {
        entries.extend(lines.entries().expect("lines are entries"));
    }
    entries
}

#[tokio::test(flavor = "multi_thread")]
async fn feed_matches_the_stored_journal() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({ "workload": { "buyers": 8, "purchases": 50, "quantity": 100, "think_ms": 0 } });
    let run = lab.start(spec(&lab, "sqlite", fields)).await.expect("it starts");
    let fed = drain(&lab, &run.id, 0).await;
    let mut stored = Vec::new();
    while let Some(last) = {
        let page = lab.entries(&run.id, stored.len() as u64, 700).await.expect("reads");
        stored.extend(page.clone());
        page.last().map(|entry| entry.seq)
    } {
        assert_eq!(last, stored.len() as u64);
    }
    assert_eq!(fed, stored);
    let summary = lab.run(&run.id).await.expect("reads").expect("is there");
    assert_eq!((summary.state, summary.entries), (RunState::Finished, fed.len() as u64));
    assert!(summary.verdict.is_some());
}

#[tokio::test(flavor = "multi_thread")]
async fn feed_resumes_after_any_entry() {
    let (lab, _folder) = open_lab().await;
    let run = lab
        .start(spec(&lab, "sqlite", json!({ "workload": { "buyers": 4, "purchases": 4 } })))
        .await
        .expect("starts");
    let whole = drain(&lab, &run.id, 0).await;
    for after in 0..=whole.len() {
        assert_eq!(drain(&lab, &run.id, after as u64).await, whole[after..], "after {after}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_run_ends_with_a_verdict() {
    let (lab, _folder) = open_lab().await;
    for schedule in ["live", "seeded"] {
        let fields = json!({ "pace": "watch", "schedule": { "kind": schedule }, "workload": { "buyers": 4, "purchases": 50 } });
        let run = lab.start(spec(&lab, "sqlite", fields)).await.expect("starts");
        let mut feed = lab.feed(&run.id, 0).await.expect("reads").expect("is there");
        feed.next().await.expect("reads").expect("an entry comes");
        assert!(lab.cancel(&run.id));
        let entries = drain(&lab, &run.id, 0).await;
        let names: Vec<&str> = entries.iter().rev().take(2).map(|entry| entry.event.name()).collect();
        assert_eq!(names, ["verdict", "interrupted"], "{schedule}");
        // The feed ends only after the run's state is stored.
        assert_eq!(lab.run(&run.id).await.expect("reads").expect("is there").state, RunState::Interrupted);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn run_survives_a_restart_until_deleted() {
    let folder = Folder::new();
    let config = || Config { data: folder.0.clone(), ..Config::default() };
    let lab = LabRunner::open(config()).await.expect("opens");
    let run = lab.start(spec(&lab, "sqlite", json!({}))).await.expect("starts");
    let before = drain(&lab, &run.id, 0).await;
    lab.close().await;
    drop(lab);
    let lab = LabRunner::open(config()).await.expect("opens again");
    assert_eq!(drain(&lab, &run.id, 0).await, before);
    assert_eq!(lab.forget(&run.id).await.expect("writes"), DeleteResult::Done);
    assert!(lab.run(&run.id).await.expect("reads").is_none());
    assert_eq!(lab.forget(&run.id).await.expect("reads"), DeleteResult::Unknown);
}

#[tokio::test(flavor = "multi_thread")]
async fn run_can_be_deleted_when_its_feed_ends() {
    let (lab, _folder) = open_lab().await;
    for _ in 0..30 {
        let run = lab.start(spec(&lab, "sqlite", json!({}))).await.expect("starts");
        drain(&lab, &run.id, 0).await;
        assert_eq!(lab.forget(&run.id).await.expect("writes"), DeleteResult::Done);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn dropped_start_leaves_no_orphan_run() {
    let (lab, _folder) = open_lab().await;
    for _ in 0..50 {
        let starting = lab.start(spec(&lab, "sqlite", json!({})));
        // Polled once and dropped, as a server drops the request of a client that hangs up.
        futures::future::select(Box::pin(starting), Box::pin(futures::future::ready(()))).await;
    }
    // The lab closes only when every admitted run has ended.
    lab.close().await;
    for run in lab.runs(None, 100).await.expect("reads") {
        assert!(matches!(run.state, RunState::Finished | RunState::Interrupted), "{run:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn cancelled_queued_run_does_not_hold() {
    let (lab, _folder) = open_lab().await;
    let slow = || spec(&lab, "sqlite", json!({ "pace": "watch", "workload": { "purchases": 100 } }));
    let mut last = lab.start(slow()).await.expect("starts");
    while last.state != RunState::Queued {
        last = lab.start(slow()).await.expect("starts");
    }
    assert!(lab.cancel(&last.id));
    let entries = drain(&lab, &last.id, 0).await;
    let names: Vec<&str> = entries.iter().map(|entry| entry.event.name()).collect();
    assert_eq!(names, ["header", "interrupted", "verdict"]);
    let stored = lab.run(&last.id).await.expect("reads").expect("is there");
    assert_eq!(stored.state, RunState::Interrupted);
    assert!(!stored.verdict.expect("it is judged").holds(), "a verdict that judged nothing does not hold");
    lab.close().await;
}
