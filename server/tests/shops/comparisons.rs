//! The calls that start, show and cancel a comparison.

use std::time::Duration;

use serde_json::{Value, json};
use tokio::time::{sleep, timeout};

use super::caller::{Caller, QUIET, expect, refused};
use super::class::Room;
use super::client::{PATIENCE, Server};

/// Polls a shop's first comparison.
async fn until(caller: &Caller<'_>, shop: &str, holds: impl Fn(&Value) -> bool) -> Value {
    let poll = async {
        loop {
            let comparison =
                expect(200, caller.call("GET", &format!("{shop}/comparisons/1"), "").await).json();
            if holds(&comparison) {
                return comparison;
            }
            sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(PATIENCE, poll).await.expect("the awaited state")
}

#[tokio::test]
async fn one_comparison_runs_at_a_time_and_the_teachers_goes_first() {
    let room = Room::open().await;
    let (teacher, guest) = (room.teacher(), room.guest());
    let (teachers, created) = (teacher.create(QUIET).await, guest.try_create(QUIET).await);
    let guest = guest.with("interleave-run-token", created.header("interleave-run-token"));
    let guests = created.json::<Value>()["id"].as_str().unwrap().to_owned();
    let [of_teacher, of_guest] = [&teachers, &guests].map(|id| format!("{id}/comparisons"));
    refused(403, "not-yours", &guest.call("POST", &of_teacher, "").await);

    let started = expect(202, guest.call("POST", &of_guest, "").await);
    assert_eq!(started.header("location"), format!("/api/v1/systems/{of_guest}/1"));
    refused(429, "system-busy", &guest.call("POST", &of_guest, "").await);
    let running = until(&guest, &guests, |it| it["rows"][0]["orders"].as_u64() > Some(0)).await;
    for field in ["/products", "/orders_per_s", "/p95_ms", "/counters/retries", "/counters/refused"] {
        assert!(running["rows"][0].pointer(field).is_some_and(Value::is_u64), "{field}: {running}");
    }

    expect(202, teacher.call("POST", &of_teacher, "{}").await);
    let ended = until(&guest, &guests, |it| it["finished"] == true).await;
    assert!(ended["error"].as_str().unwrap().contains("teacher") && ended["conclusion"].is_null(), "{ended}");
    refused(429, "system-busy", &guest.call("POST", &of_guest, "").await);
    until(&guest, &teachers, |it| it["rows"][0]["stock"] == "optimistic").await;

    refused(403, "not-yours", &guest.call("DELETE", &format!("{of_teacher}/1"), "").await);
    expect(204, teacher.call("DELETE", &format!("{of_teacher}/1"), "").await);
    until(&guest, &teachers, |it| it["finished"] == true).await;
    assert_eq!(expect(202, guest.call("POST", &of_guest, "").await).json::<Value>()["id"], json!(2));
}

#[tokio::test]
async fn the_lessons_comparison_takes_its_turn() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let (first, second) = (caller.create(QUIET).await, caller.create(QUIET).await);
    let has_begun = async || server.get("/lesson-comparison").await.json::<Value>()["rows"] != json!([]);
    expect(202, caller.call("POST", &format!("{first}/comparisons"), "").await);
    assert!(!has_begun().await);
    until(&caller, &first, |it| it["rows"][1].is_object()).await;
    assert!(!has_begun().await);

    expect(204, caller.call("DELETE", &first, "").await);
    let begun = async {
        while !has_begun().await {
            sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(PATIENCE, begun).await.expect("the lesson's turn");
    refused(429, "system-busy", &caller.call("POST", &format!("{second}/comparisons"), "").await);
}

#[tokio::test]
async fn a_wrong_body_or_number_is_refused() {
    let room = Room::open().await;
    let teacher = room.teacher();
    let path = format!("{}/comparisons", teacher.create(QUIET).await);
    let sentence = refused(422, "bad-body", &teacher.call("POST", &path, r#"{"clients":4}"#).await);
    assert!(sentence.contains("clients"), "{sentence}");
    for (body, allowed) in
        [(r#"{"question":"pole"}"#, "polling"), (r#"{"question":"consumers","values":[1,7]}"#, "1 to 6")]
    {
        let sentence = refused(422, "bad-body", &teacher.call("POST", &path, body).await);
        assert!(sentence.contains(allowed), "{sentence}");
    }
    for number in ["1", "-1", "first"] {
        refused(404, "no-such-path", &teacher.call("DELETE", &format!("{path}/{number}"), "").await);
        refused(404, "no-such-path", &teacher.call("GET", &format!("{path}/{number}"), "").await);
    }
}

#[tokio::test]
async fn a_database_that_the_server_lacks_is_refused_at_once() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let path = format!("{}/comparisons", caller.create(QUIET).await);
    let sentence =
        refused(422, "engine-missing", &caller.call("POST", &format!("{path}?store=postgres"), "").await);
    assert!(sentence.contains("--engine postgres"), "{sentence}");
    refused(404, "no-such-path", &caller.call("GET", &format!("{path}/1"), "").await);
}
