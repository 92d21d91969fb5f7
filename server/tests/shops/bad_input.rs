//! Bad input gets a problem+json that names the cause, and the shop runs on.

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::shop::{Action, Protections, State};
use serde_json::{Value, json};

use super::caller::{Caller, QUIET, expect, refused};
use super::client::{Server, TestResponse};

/// A body, the field that is wrong, and words that the message must contain.
type Case = (&'static str, &'static str, &'static str);

/// Wrong both for creating and for patching.
const SETTINGS: [Case; 13] = [
    (
        r#"{"protections":{"stock":"magic"}}"#,
        "protections.stock",
        "none, optimistic, row-lock, atomic-update",
    ),
    (r#"{"protections":{"dedup":true}}"#, "protections.dedup", "none, inbox"),
    (r#"{"protections":{"locking":"none"}}"#, "protections.locking", "publishing"),
    (r#"{"protections":[]}"#, "protections", "a JSON object"),
    (r#"{"traffic":{"orders_per_s":2001}}"#, "traffic.orders_per_s", "from 0 to 2000"),
    (r#"{"traffic":{"orders_per_s":-1}}"#, "traffic.orders_per_s", "from 0 to 2000"),
    (r#"{"traffic":{"orders_per_s":1e999}}"#, "traffic.orders_per_s", "from 0 to 2000"),
    (r#"{"traffic":{"payment_check_ms":"5"}}"#, "traffic.payment_check_ms", "from 0 to 2000"),
    (r#"{"traffic":{"relay_limit_per_s":100001}}"#, "traffic.relay_limit_per_s", "from 0 to 100000"),
    (r#"{"traffic":{"random_faults":1}}"#, "traffic.random_faults", "true or false"),
    (r#"{"traffic":{},"traffic":{}}"#, "traffic", "given twice"),
    ("[]", "", "a JSON object"),
    ("{", "", "not JSON"),
];

const ACTIONS: [Case; 15] = [
    (r#"{"kind":"repair","anomaly":"typos"}"#, "anomaly", "lost_updates, oversold"),
    (r#"{"kind":"repair","anomaly":"stale_views","sql":"select 1"}"#, "sql", "not a known field"),
    (r#"{"kind":"replay"}"#, "into", "consumers, view"),
    (r#"{"kind":"replay","into":"view","order_id":7}"#, "order_id", "no order 7"),
    ("", "kind", "burst, lose-response, crash"),
    (r#"{"kind":"explode"}"#, "kind", "burst, lose-response, crash"),
    (r#"{"kind":"burst","clients":1}"#, "clients", "from 2 to 64"),
    (r#"{"kind":"burst","clients":65}"#, "clients", "from 2 to 64"),
    (r#"{"kind":"duplicate","clients":2}"#, "clients", "not a known field"),
    (r#"{"kind":"crash"}"#, "target", "service, relay, consumer"),
    (r#"{"kind":"cut","target":"relay"}"#, "target", "broker, database"),
    (r#"{"kind":"restock","amount":0}"#, "amount", "from 1 to 1000000"),
    (r#"{"kind":"restock","product":"unicorn"}"#, "product", "unicorn"),
    (r#"{"kind":"flash-sale","tickets":101}"#, "tickets", "from 1 to 100"),
    (r#"{"kind":"flash-sale","countdown_s":61}"#, "countdown_s", "from 0 to 60"),
];

const ORDERS: [Case; 4] = [
    (r#"{"product":"unicorn"}"#, "product", "unicorn"),
    (r#"{"product":7}"#, "product", "a string"),
    (r#"{"customer":"abcdefghijklmnopqrstuvwxy"}"#, "customer", "24"),
    (r#"{"quantity":2}"#, "quantity", "customer, product"),
];

#[track_caller]
fn names(answer: &TestResponse, (body, field, words): Case) {
    let detail = refused(422, "bad-body", answer);
    assert_eq!(answer.problem().faults[0].field, field, "{body}: {detail}");
    assert!(detail.contains(words), "{body}: {detail}");
}

#[tokio::test]
async fn a_wrong_field_is_named_and_changes_nothing() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    for case in SETTINGS {
        names(&caller.try_create(case.0).await, case);
        names(&caller.call("PATCH", &id, case.0).await, case);
    }
    for case in ACTIONS {
        names(&caller.call("POST", &format!("{id}/actions"), case.0).await, case);
    }
    for case in ORDERS {
        names(&caller.order(&id, case.0).await, case);
    }
    for key in ["k".repeat(256), "schlüssel".into()] {
        names(&caller.with("Idempotency-Key", &key).order(&id, "").await, ("", "Idempotency-Key", ""));
    }
    let unknown_store = (r#"{"engine":{"store":"oracle"}}"#, "engine.store", "sqlite");
    names(&caller.try_create(unknown_store.0).await, unknown_store);
    refused(422, "engine-missing", &caller.try_create(r#"{"engine":{"store":"postgres"}}"#).await);
    let partly_right = r#"{"protections":{"stock":"none","dedup":"x"},"traffic":{"orders_per_s":0.5}}"#;
    assert_eq!(caller.call("PATCH", &id, partly_right).await.problem().faults.len(), 2);

    expect(201, caller.order(&id, "").await);
    let status = caller.idle(&id).await;
    assert_eq!(
        (status.state, status.protections, status.sample.counters.orders),
        (State::Running, Protections::ON, 1)
    );
    assert!(server.get("/metrics").await.body.contains("interleave_systems 1\n"));
}

#[test]
fn the_kinds_cover_every_trigger() {
    let targets = ["service", "relay", "consumer", "broker", "database"];
    let mut triggers = Vec::new();
    for kind in Action::KINDS {
        let bodies = targets.iter().map(|target| json!({ "kind": kind, "target": target }));
        let bodies = bodies.chain([json!({ "kind": kind }), json!({ "kind": kind, "event": "order-1.1" })]);
        let bodies = bodies.chain([
            json!({ "kind": kind, "buyer": 1 }),
            json!({ "kind": kind, "anomaly": "stale_views" }),
            json!({ "kind": kind, "into": "view" }),
        ]);
        for action in bodies.filter_map(|body| serde_json::from_value::<Action>(body).ok()) {
            assert_eq!(action.kind(), *kind);
            triggers.push(action.trigger());
        }
    }
    triggers.sort();
    assert_eq!(triggers, model::shop::Trigger::ALL);
}

#[tokio::test]
async fn every_trigger_kind_is_accepted() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    for kind in Action::KINDS {
        let fields = match *kind {
            "repair" => r#","anomaly":"stale_views""#,
            "replay" => r#","into":"view""#,
            "step" => r#","buyer":1"#,
            "crash" => r#","target":"consumer""#,
            "cut" | "restore" => r#","target":"broker""#,
            _ => "",
        };
        let mut body = format!(r#"{{"kind":"{kind}"{fields}}}"#);
        if *kind == "deliver" {
            caller.idle(&id).await;
            let held: Value = serde_json::from_str(&caller.call("GET", &format!("{id}/held"), "").await.body)
                .expect("JSON");
            body = json!({ "kind": kind, "event": held["events"][0]["event"] }).to_string();
        }
        if ["pause-holder", "hot-key"].contains(kind) {
            // A reset ends the pause, for which the switch would wait.
            caller.act(&id, r#"{"kind":"reset"}"#).await;
            let refusal = caller.call("POST", &format!("{id}/actions"), &body).await;
            assert!(refused(409, "not-possible", &refusal).contains("stock"));
            let need: Value = serde_json::from_str(&refusal.body).expect("JSON");
            let patch =
                json!({ "protections": { need["setting"].as_str().expect("a name"): need["value"] } });
            expect(200, caller.call("PATCH", &id, &patch.to_string()).await);
        }
        caller.act(&id, &body).await;
    }
}

#[tokio::test]
async fn bad_names_queries_and_origins_are_refused() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let get = async |path: &str| caller.call("GET", &format!("{id}{path}"), "").await;
    assert!(refused(404, "no-such-table", &get("/tables/sqlite_master").await).contains("order_view"));
    assert!(refused(400, "bad-query", &get("/tables/orders?limit=1001").await).contains("from 1 to 1000"));
    refused(400, "bad-query", &get("/tables/orders?before=x").await);
    refused(400, "bad-query", &get("?wait=1").await);
    refused(404, "no-such-path", &get("/tables/%FF").await);
    refused(404, "no-such-anomaly", &get("/anomalies/1").await);
    refused(404, "no-such-anomaly", &get("/anomalies/first").await);
    refused(426, "not-a-websocket", &get("/feed").await);
    refused(405, "wrong-method", &get("/orders").await);
    refused(415, "not-json", &caller.with("Content-Type", "text/plain").try_create("{}").await);
    refused(413, "too-large", &caller.order(&id, &" ".repeat(65 * 1024)).await);
    let cut = caller.call("POST", &format!("{id}/actions"), r#"{"kind":"cut","target":"database"}"#).await;
    assert!(refused(409, "not-possible", &cut).contains("SQLite"));

    let foreign = caller.with("Origin", "http://elsewhere.example");
    refused(403, "foreign-origin", &foreign.try_create("").await);
    refused(403, "foreign-origin", &foreign.order(&id, "").await);
    refused(403, "foreign-origin", &foreign.call("DELETE", &id, "").await);
    assert!(foreign.try_watch(&id).await.is_err());
    assert_eq!(caller.idle(&id).await.sample.counters.orders, 0);
}

#[tokio::test]
async fn traffic_over_the_limit_is_refused() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let (_busy, id) = (caller.create(r#"{"traffic":{"orders_per_s":1}}"#).await, caller.create(QUIET).await);
    let all = r#"{"traffic":{"orders_per_s":2000}}"#;
    for answer in [caller.try_create(all).await, caller.call("PATCH", &id, all).await] {
        assert!(refused(429, "system-limit", &answer).replace(',', "").contains("2000"), "{answer:?}");
        assert_eq!(answer.header("retry-after"), "5");
    }
    assert_eq!(caller.status(&id).await.traffic.orders_per_s, 0);
}

#[tokio::test]
async fn a_sold_out_product_gets_409() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    caller.act(&id, r#"{"kind":"flash-sale","tickets":1,"countdown_s":0,"payment_check_ms":0}"#).await;
    let ticket = format!(r#"{{"product":"{}"}}"#, caller.idle(&id).await.sale.unwrap().product);
    expect(201, caller.order(&id, &ticket).await);
    refused(409, "sold-out", &caller.order(&id, &ticket).await);
}

#[tokio::test]
async fn more_orders_than_the_service_can_queue_get_429_with_retry_after() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(r#"{"traffic":{"orders_per_s":0,"payment_check_ms":2000}}"#).await;
    let mut orders: FuturesUnordered<_> =
        (0..shop::ORDERS_IN_FLIGHT_MAX + 16).map(|_| caller.order(&id, "")).collect();
    let answer = loop {
        let answer = orders.next().await.expect("an order is refused");
        if answer.status == 429 {
            break answer;
        }
    };
    refused(429, "system-busy", &answer);
    assert_eq!(answer.header("retry-after"), "1");
    drop(orders);
    assert_eq!(caller.status(&id).await.state, State::Running);
}

#[tokio::test]
async fn a_guest_checks_and_reads_and_only_the_owner_repairs() {
    let room = super::class::Room::open().await;
    let (owner, guest) = (room.teacher(), room.guest());
    let id = owner.create(QUIET).await;
    let get = async |path: &str| guest.call("GET", &format!("{id}{path}"), "").await;
    let (actions, repair) = (format!("{id}/actions"), r#"{"kind":"repair","anomaly":"double_shipments"}"#);
    refused(403, "not-yours", &guest.call("POST", &actions, repair).await);
    assert!(refused(409, "not-possible", &owner.call("POST", &actions, repair).await).contains("parcel"));
    assert!(refused(404, "no-such-path", &get("/checks/typos").await).contains("stale_views"));

    owner.act(&id, r#"{"kind":"hold"}"#).await;
    assert_eq!(expect(200, get("/checks/stale_views").await).json::<Value>()["rows"][0]["order_id"], 1);
    for order in ["1", "2?min_version=1", "first", "18446744073709551615"] {
        refused(404, "no-such-path", &get(&format!("/orders/{order}")).await);
    }
    for version in ["", "0", "-1", "1.5", "new"] {
        refused(400, "bad-query", &get(&format!("/orders/1?min_version={version}")).await);
    }
    let late = get("/orders/1?min_version=1").await;
    refused(503, "system-unavailable", &late);
    assert_eq!(late.header("retry-after"), "1");

    owner.act(&id, r#"{"kind":"release"}"#).await;
    let view: Value = expect(200, get("/orders/1?min_version=3").await).json();
    assert_eq!(view, json!({ "order_id": 1, "status": "shipped", "version": 3 }));
}
