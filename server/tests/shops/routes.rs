//! Each call on a shop does what the API reference says.

use model::shop::{
    Accepted, ActionResult, AnomalyKind, Counters, Dedup, Evidence, MarkedRows, NoticeKind, OrderPlaced,
    Protection, Protections, State, Status, TABLES, Traffic,
};
use serde_json::Value;

use super::caller::{Caller, QUIET, expect, refused};
use super::client::Server;

const NO_INBOX: &str = r#"{"traffic":{"orders_per_s":0},"protections":{"dedup":"none"}}"#;

#[tokio::test]
async fn post_starts_a_shop_and_delete_stops_it() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let created = expect(201, caller.try_create("").await);
    let Status { id, state, protections, traffic, .. } = created.json();
    assert_eq!((state, protections, traffic), (State::Running, Protections::ON, Traffic::DEFAULT));
    assert_eq!(created.header("location"), format!("/api/v1/systems/{id}"));
    assert_eq!(caller.call("GET", &id, "").await.header("interleave-owner"), "true");
    refused(404, "no-such-system", &caller.call("GET", "teacher", "").await);
    expect(204, caller.call("DELETE", &id, "").await);
    for method in ["GET", "PATCH", "DELETE"] {
        assert!(refused(404, "no-such-system", &caller.call(method, &id, "").await).contains(&id));
    }
    refused(404, "no-such-system", &caller.order(&id, "").await);
}

#[tokio::test]
async fn a_patch_changes_only_the_fields_that_it_names() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let patch = async |body: &str| expect(200, caller.call("PATCH", &id, body).await).json::<Status>();
    let status = patch(r#"{"protections":{"dedup":"none"},"traffic":{"relay_limit_per_s":7}}"#).await;
    let protections = Protections { dedup: Dedup::None, ..Protections::ON };
    assert_eq!(status.protections, protections);
    let traffic =
        Traffic { orders_per_s: 0, automatic: false, relay_limit_per_s: Some(7), ..Traffic::DEFAULT };
    assert_eq!(status.traffic, traffic);
    assert_eq!(patch("").await.traffic, status.traffic);
    assert_eq!(patch(r#"{"traffic":{"relay_limit_per_s":null}}"#).await.traffic.relay_limit_per_s, None);
    assert_eq!(caller.status(&id).await.protections, status.protections);
}

#[tokio::test]
async fn curl_and_k6_orders_reach_the_tables() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let curl = caller.with("Content-Type", "application/x-www-form-urlencoded");
    let path = format!("POST /api/v1/systems/{id}/orders");
    let answers = [
        caller.order(&id, "").await,
        curl.order(&id, "{}").await,
        server.send(&path, &[], b"{}").await,
        caller.order(&id, r#"{"product":"console","customer":"<b>'; --"}"#).await,
    ];
    let placed: Vec<u64> = answers.map(|answer| expect(201, answer).json::<OrderPlaced>().id).into();
    assert!(refused(415, "not-json", &curl.order(&id, "product=console").await).contains("application/json"));
    assert_eq!(caller.idle(&id).await.sample.counters.orders, 4);
    let first = caller.table(&id, "orders?limit=3").await;
    let rest = caller.table(&id, &format!("orders?limit=3&before={}", first.next.unwrap())).await;
    assert_eq!((first.rows.len(), rest.next), (3, None));
    let rows = serde_json::to_value([first.rows, rest.rows].concat()).unwrap();
    let ids: Vec<u64> =
        rows.as_array().unwrap().iter().rev().map(|row| row["id"].as_u64().unwrap()).collect();
    assert_eq!(ids, placed);
    assert_eq!(rows[0]["customer"], "<b>'; --");
    for table in TABLES {
        assert!(!caller.table(&id, table).await.columns.is_empty(), "{table}");
    }
    assert_eq!(caller.table(&id, "shipments").await.rows.len(), 4);
}

#[tokio::test]
async fn a_key_is_replayed_only_while_protected() {
    let server = Server::start().await;
    let caller = Caller::of(&server).with("Idempotency-Key", "key-1");
    let id = caller.create(QUIET).await;
    let (first, again) =
        (expect(201, caller.order(&id, "{}").await), expect(201, caller.order(&id, "{}").await));
    assert_eq!(first.body, again.body);
    assert_eq!([&first, &again].map(|answer| answer.header("idempotent-replayed")), ["", "true"]);
    refused(422, "key-reused", &caller.order(&id, r#"{"product":"console"}"#).await);
    let counters = caller.idle(&id).await.sample.counters;
    assert_eq!((counters.orders, counters.requests_replayed), (1, 1));

    expect(200, caller.call("PATCH", &id, r#"{"protections":{"requests":"none"}}"#).await);
    assert_ne!(expect(201, caller.order(&id, "{}").await).body, first.body);
    assert_eq!(caller.idle(&id).await.sample.anomalies.duplicate_orders, 1);
}

#[tokio::test]
async fn a_quoted_key_equals_the_bare_key() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let order = async |key| caller.with("Idempotency-Key", key).order(&id, "{}").await;
    for (bare, quoted) in [("q1", r#""q1""#), (r#"a"b\"#, r#""a\"b\\""#), (r#""open"#, r#""\"open""#)] {
        let (first, again) = (expect(201, order(bare).await), expect(201, order(quoted).await));
        assert_eq!((again.header("idempotent-replayed"), &again.body), ("true", &first.body), "{quoted}");
    }
    refused(422, "bad-body", &order(r#""""#).await);
    assert_eq!(caller.idle(&id).await.sample.counters.orders, 3);
}

#[tokio::test]
async fn an_anomaly_has_evidence_and_metrics() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(NO_INBOX).await;
    let mut feed = caller.watch(&id).await;
    assert!(!caller.act(&id, r#"{"kind":"duplicate"}"#).await.idle);
    let notice = feed.notice(NoticeKind::Anomaly).await;
    let evidence: Evidence =
        expect(200, caller.call("GET", &format!("{id}/anomalies/{}", notice.id), "").await).json();
    assert_eq!(
        (evidence.kind, evidence.protections),
        (AnomalyKind::DoubleShipments, vec![Protection::Dedup])
    );
    assert!(!evidence.entries.is_empty());

    let sample = caller.idle(&id).await.sample;
    let metrics = server.get("/metrics").await.body;
    let line = |text: String| assert!(metrics.lines().any(|line| line == text), "no {text} in {metrics}");
    let numbers = serde_json::to_value(&sample).unwrap();
    line("interleave_systems 1".into());
    line(format!("interleave_system_anomalies{{system=\"{id}\",kind=\"double_shipments\"}} 1"));
    for (name, value) in numbers["counters"].as_object().unwrap() {
        line(format!("interleave_system_{name}_total{{system=\"{id}\"}} {value}"));
    }
    for name in ["outbox_depth", "outbox_oldest_ms", "consumer_lag", "dead_letters"] {
        line(format!("interleave_system_{name}{{system=\"{id}\"}} 0"));
    }

    caller.act(&id, r#"{"kind":"reset"}"#).await;
    let status = caller.idle(&id).await;
    assert_eq!((status.sample.counters, status.sample.anomalies.total()), (Counters::default(), 0));
    assert_eq!(status.protections.dedup, Dedup::None);
    expect(204, caller.call("DELETE", &id, "").await);
    assert!(!server.get("/metrics").await.body.contains(&id));
}

#[tokio::test]
async fn a_trigger_has_a_result_and_filtered_rows() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(NO_INBOX).await;
    let get = async |path: &str| caller.call("GET", &format!("{id}/{path}"), "").await;
    expect(201, caller.order(&id, r#"{"product":"console"}"#).await);
    let accepted = caller.call("POST", &format!("{id}/actions"), r#"{"kind":"duplicate"}"#).await;
    let Accepted { action, status, .. } = expect(202, accepted).json();
    caller.idle(&status.id).await;
    let result: ActionResult = expect(200, get(&format!("actions/{action}")).await).json();
    assert_eq!((result.kind.as_str(), result.settled, &result.orders[..]), ("duplicate", true, &[2][..]));
    assert_eq!((result.protections.dedup, result.anomalies.double_shipments), (Dedup::None, 1));
    assert_eq!(result.rows["shipments"].len(), 2);
    for (query, rows, wrong) in [
        ("", 3, 2),
        ("?order_id=2", 2, 2),
        ("?wrong=true", 2, 2),
        ("?product=console", 1, 0),
        ("?product=console&order_id=2", 0, 0),
        ("?product=%00'", 0, 0),
    ] {
        let found: MarkedRows = expect(200, get(&format!("tables/shipments{query}")).await).json();
        assert_eq!((found.page.rows.len(), found.wrong.len()), (rows, wrong), "{query}");
    }
    for unknown in ["9999", "first"] {
        assert!(refused(404, "no-such-path", &get(&format!("actions/{unknown}")).await).contains(unknown));
    }
    for (query, name) in [("colour=red", "colour"), ("order_id=x", "order_id"), ("wrong=1", "wrong")] {
        assert!(refused(400, "bad-query", &get(&format!("tables/orders?{query}")).await).contains(name));
    }
}

#[tokio::test]
async fn openapi_describes_every_parameter() {
    let document: Value = Server::start().await.get("/api/v1/openapi.json").await.json();
    let paths = document["paths"].as_object().unwrap().iter();
    let mut calls = 0;
    for (path, methods) in paths.filter(|(path, _)| path.starts_with("/api/v1/systems")) {
        for call in methods.as_object().unwrap().values() {
            let parameters = call["parameters"].as_array().unwrap();
            let has = |name: &str| parameters.iter().any(|parameter| parameter["name"] == name);
            let mut in_path = path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
            assert!(in_path.all(has), "{path}");
            assert_eq!(has("Idempotency-Key"), path.ends_with("/orders"), "{path}");
            calls += 1;
        }
    }
    assert_eq!(calls, 22);
    let text = document.to_string();
    for reference in text.split("\"$ref\":\"#").skip(1).filter_map(|rest| rest.split('"').next()) {
        assert!(document.pointer(reference).is_some(), "{reference}");
    }
}
