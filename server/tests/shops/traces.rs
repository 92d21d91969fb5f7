//! The routes and the feed messages of traces and held events.

use futures::StreamExt;
use model::shop::{Action, ActionResult, Held, StepKind, Trace, TraceFrame};
use serde_json::{Value, json};
use tokio::time::timeout;
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::Message;

use super::caller::{Caller, Feed, QUIET, expect, refused};
use super::client::{PATIENCE, Server};

const HOLD: &str = r#"{"kind":"hold"}"#;

async fn watch_traces(server: &Server, id: &str) -> Feed {
    let address = format!("ws://{}/api/v1/systems/{id}/feed?traces=1", server.address);
    Feed(connect_async(address).await.unwrap().0)
}

async fn next_json(feed: &mut Feed) -> Value {
    loop {
        if let Message::Text(text) = timeout(PATIENCE, feed.0.next()).await.unwrap().unwrap().unwrap() {
            return serde_json::from_str(&text).unwrap();
        }
    }
}

/// Reads up to the sample with a settled result, and returns the messages of the type `trace`.
async fn traces_until_settled(feed: &mut Feed) -> Vec<TraceFrame> {
    let mut frames = Vec::new();
    loop {
        let message = next_json(feed).await;
        if message["type"] == "trace" {
            frames.push(serde_json::from_value(message).unwrap());
        } else if message["type"] == "sample" && message["results"][0]["settled"] == true {
            return frames;
        }
    }
}

#[tokio::test]
async fn only_a_feed_that_asks_gets_the_steps() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let (mut plain, mut tracing) = (caller.watch(&id).await, watch_traces(&server, &id).await);
    for feed in [&mut plain, &mut tracing] {
        assert_eq!(next_json(feed).await["type"], "snapshot");
    }
    caller.act(&id, r#"{"kind":"duplicate"}"#).await;
    assert_eq!(traces_until_settled(&mut plain).await, []);
    let sent: Vec<_> =
        traces_until_settled(&mut tracing).await.into_iter().flat_map(|frame| frame.trace.steps).collect();

    let mut trace: Trace = expect(200, caller.call("GET", &format!("{id}/traces/1"), "").await).json();
    assert_eq!(
        trace.steps.last().map(|step| (step.kind, step.version)),
        Some((StepKind::DuplicateDropped, Some(3)))
    );
    assert!(
        trace.steps.iter().flat_map(|step| &step.sql).any(|sql| sql.text.contains("insert into shipments"))
    );
    trace.steps.iter_mut().for_each(|step| step.sql.clear());
    assert_eq!(sent, trace.steps);
    for order in ["2", "one"] {
        assert!(
            refused(404, "no-such-path", &caller.call("GET", &format!("{id}/traces/{order}"), "").await)
                .contains(order)
        );
    }
}

#[tokio::test]
async fn held_events_are_listed_delivered_and_named_in_problems() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let actions = format!("{id}/actions");
    let held =
        async || expect(200, caller.call("GET", &format!("{id}/held"), "").await).json::<Held>().events;
    let action = expect(202, caller.call("POST", &actions, HOLD).await).json::<Value>()["action"].clone();
    caller.idle(&id).await;
    assert_eq!(
        held().await.iter().map(|held| held.event.as_str()).collect::<Vec<_>>(),
        ["order-1.1", "order-1.2", "order-1.3"]
    );

    let answer = expect(200, caller.call("GET", &format!("{actions}/{action}"), "").await);
    assert_eq!(answer.json::<Value>()["trigger"], json!({ "kind": "hold" }));
    let result: ActionResult = answer.json();
    assert_eq!((result.trigger, result.ongoing), (Action::Hold {}, true));

    // A page that opens later learns what is held.
    let mut late = watch_traces(&server, &id).await;
    while next_json(&mut late).await["type"] != "trace" {}

    caller.act(&id, r#"{"kind":"deliver","event":"order-1.3"}"#).await;
    assert_eq!(caller.table(&id, "shipments").await.rows.len(), 1);
    for event in ["order-1.3", "order-9.1", "order-1", "<b>"] {
        let answer =
            caller.call("POST", &actions, &json!({ "kind": "deliver", "event": event }).to_string()).await;
        assert!(refused(409, "not-possible", &answer).contains(event));
    }
    for (body, field) in
        [(r#"{"kind":"deliver"}"#, "event"), (r#"{"kind":"deliver","event":"order-1.1","keep":1}"#, "keep")]
    {
        assert!(refused(422, "bad-body", &caller.call("POST", &actions, body).await).contains(field));
    }
    caller.act(&id, r#"{"kind":"cut","target":"broker"}"#).await;
    refused(
        409,
        "not-possible",
        &caller.call("POST", &actions, r#"{"kind":"deliver","event":"order-1.1"}"#).await,
    );
    assert_eq!(held().await.len(), 2);
    caller.act(&id, r#"{"kind":"reset"}"#).await;
    assert_eq!(held().await, []);
}

#[tokio::test]
async fn a_rebalance_has_two_consumers_handle_one_event() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let accepted = caller.call("POST", &format!("{id}/actions"), r#"{"kind":"rebalance"}"#).await;
    let action = expect(202, accepted).json::<Value>()["action"].clone();
    caller.idle(&id).await;
    let result: Value = expect(200, caller.call("GET", &format!("{id}/actions/{action}"), "").await).json();
    assert_eq!(
        (&result["trigger"], &result["counters"]["duplicates_dropped"]),
        (&json!({ "kind": "rebalance" }), &json!(1))
    );

    let trace: Trace = expect(200, caller.call("GET", &format!("{id}/traces/1"), "").await).json();
    let consumer = |kind| trace.steps.iter().rfind(|step| step.kind == kind).and_then(|step| step.consumer);
    assert_eq!(consumer(StepKind::Stalled), consumer(StepKind::DuplicateDropped));
    assert_ne!(consumer(StepKind::Stalled), consumer(StepKind::Applied));
    let broker: Value = expect(200, caller.call("GET", &format!("{id}/broker"), "").await).json();
    assert_eq!(broker["lanes"][3], json!({ "partition": 3, "owner": 3 }));
}
