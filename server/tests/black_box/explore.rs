//! Tests the search of all interleavings over HTTP.

use model::search::explore::Explored;
use serde_json::{Value, json};

use super::client::{Server, TestResponse};

async fn explore(server: &Server, spec: &Value) -> TestResponse {
    let headers = [("Content-Type", "application/json")];
    server.send("POST /api/v1/explore", &headers, spec.to_string().as_bytes()).await
}

#[tokio::test]
async fn interleaving_spec_reproduces_its_result() {
    let server = Server::start().await;
    let answer = explore(&server, &json!({ "strategy": "unprotected" })).await;
    assert_eq!(answer.status, 200, "{answer:?}");
    let explored: Explored = answer.json();
    assert_eq!((explored.orders.len(), explored.is_all), (6, true));
    assert_eq!(server.journal_count().await, 0, "no run is stored");
    let order = explored.orders.iter().find(|order| !order.is_fine()).expect("an order that breaks");
    let id = server.run(&serde_json::to_string(&order.spec).unwrap()).await;
    let entries = server.feed(&id, 0).await.entries().await;
    let judged = model::checks::judge(&entries);
    assert_eq!(judged.broken(), order.broken);
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn search_stops_at_its_limit() {
    let server = Server::start().await;
    let explored: Explored = explore(&server, &json!({ "strategy": "transaction-only" })).await.json();
    assert_eq!((explored.orders.len(), explored.is_all), (250, false));
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn too_long_a_run_is_rejected() {
    let server = Server::start().await;
    let workload = json!({ "buyers": 64, "purchases": 5 });
    let answer = explore(&server, &json!({ "strategy": "unprotected", "workload": workload })).await;
    assert_eq!(answer.status, 422, "{answer:?}");
    assert_eq!(answer.problem().faults[0].field, "workload");
}

#[tokio::test]
async fn reduced_search_counts_every_interleaving() {
    let server = Server::start().await;
    let spec = json!({ "strategy": "unprotected", "workload": { "buyers": 4, "quantity": 4 } }).to_string();
    let headers = [("Content-Type", "application/json")];
    let answer = server.send("POST /api/v1/explore?reduce=true", &headers, spec.as_bytes()).await;
    let reduced: model::search::explore::Reduced = answer.json();
    assert_eq!((reduced.is_all, reduced.runs, reduced.total()), (true, 24, 2_520));
}
