//! Tests which consumer the evidence blames for acknowledging a message before handling it.

use model::journal::event::Entry;
use serde_json::json;

use crate::citations::transcript::{evidence, evidence_text};
use crate::harness::{open_lab, run, spec};

/// The journal of a run with this crash.
async fn crashed(workload: serde_json::Value, crash: &str) -> Vec<Entry> {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned", "schedule": { "kind": "seeded" }, "workload": workload,
        "hardships": [{ "kind": "crash", "at": crash }],
    });
    run(&lab, spec(&lab, "sqlite", fields)).await.to_vec()
}

#[tokio::test]
async fn early_ack_and_crash_lose_the_event() {
    let entries = crashed(json!({ "consumers": 1, "acknowledged": "before" }), "consumer-1/apply#2").await;
    let cited = evidence(&entries, "no-event-lost");
    assert!(cited.iter().any(|entry| entry.ends_with("consumer-1 acked")), "{cited:?}");
    insta::assert_snapshot!(evidence_text(&entries));
}

#[tokio::test]
async fn forwarder_ack_is_not_blamed() {
    let workload = json!({ "consumers": 1, "acknowledged": "before", "second_hop": "by-order" });
    let entries = crashed(workload, "consumer-1/apply#2").await;
    let cited = evidence(&entries, "no-event-lost");
    assert!(!cited.is_empty() && !cited.iter().any(|entry| entry.ends_with("forwarder acked")), "{cited:?}");
    insta::assert_snapshot!(evidence_text(&entries));
}
