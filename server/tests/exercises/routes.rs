//! Tests the calls on exercises: results, bad input, and a class that submits at once.

use futures::StreamExt;
use futures::future::join_all;
use futures::stream::FuturesUnordered;
use serde_json::{Value, json};
use server::exercises::SQL_BYTES_MAX;
use server::http::share::{JOIN, Share};

use crate::client::{Server, TestResponse};

const FIX: &str = "update account set balance = balance + :amount where id = :account;";
const ENDLESS: &str =
    "select 1;\nwith recursive c(n) as (select 1 union all select n + 1 from c) select count(*) from c;";

async fn post(server: &Server, path: &str, headers: &[(&str, &str)], body: Value) -> TestResponse {
    let headers = [&[("Content-Type", "application/json")][..], headers].concat();
    server.send(&format!("POST /api/v1/exercises/{path}"), &headers, body.to_string().as_bytes()).await
}

async fn attempt(server: &Server, sql: &str) -> TestResponse {
    post(server, "lost-update/attempts", &[], json!({ "sql": sql })).await
}

/// A shared server and its join code.
async fn shared() -> (Server, String) {
    let share = Share::new(Vec::new());
    let code = share.code().to_owned();
    (Server::shared(share).await, code)
}

async fn as_guest(server: &Server, code: &str, guest: usize, name: &str, sql: &str) -> TestResponse {
    let cookie = format!("interleave-session={guest:032x}");
    post(server, &format!("{name}/attempts"), &[(JOIN, code), ("Cookie", &cookie)], json!({ "sql": sql }))
        .await
}

async fn queue_place(server: &Server, code: &str, guest: usize) -> Value {
    let cookie = format!("interleave-session={guest:032x}");
    let headers = [(JOIN, code), ("Cookie", &cookie)];
    server.send("GET /api/v1/exercises/lost-update/queue", &headers, b"").await.json()
}

#[tokio::test]
async fn list_has_starters_and_no_answers() {
    let server = Server::start().await;
    let response = server.get("/api/v1/exercises").await;
    let list: Value = response.json();
    let first = &list["exercises"][0];
    assert_eq!((&first["name"], &first["database"]), (&json!("lost-update"), &json!("sqlite")));
    assert!(first["title"].is_string() && !response.body.contains("\"answers\""));
    assert_eq!(server.get("/api/v1/exercises/lost-update").await.json::<Value>(), *first);

    let broken: Value = attempt(&server, first["starter"].as_str().unwrap()).await.json();
    assert_eq!((&broken["solved"], &broken["report"]["verdict"]), (&json!(false), &json!("broken")));
    assert_eq!(broken["report"]["counterexample"][0]["line"], 1);
    let choices = json!({ "choices": broken["report"]["choices"] });
    assert_eq!(post(&server, "lost-update/play", &[], choices).await.json::<Value>()["verdict"], "broken");

    let solved: Value = attempt(&server, FIX).await.json();
    assert_eq!((&solved["solved"], &solved["report"]["verdict"]), (&json!(true), &json!("holds")));
    assert!(solved["interleavings"].as_u64() > solved["report"]["runs"].as_u64());
}

#[tokio::test]
async fn bad_sql_gets_its_line_and_cause() {
    let server = Server::start().await;
    let large = format!("select 1;\nselect {};", "1 + ".repeat(SQL_BYTES_MAX));
    for (sql, cause) in [
        ("select 1;\nupdate account sett balance = 1;", "syntax error"),
        ("select 1;\nselect * from acount;", "no such table"),
        ("select 1;\nselect :amuont;", "unknown variable"),
        ("select 1;\n-- @invariant fine\nselect 1;", "directive"),
        ("select 1;\nselect \u{2018}a\u{2019};", "typographic"),
        (&format!("select 1;\nbegin; {FIX}"), "transaction"),
        (&large, "8 KiB"),
        (ENDLESS, "2 s"),
    ] {
        let response = attempt(&server, sql).await;
        assert_eq!(
            (response.status, response.json::<Value>()["line"].as_u64()),
            (422, Some(2)),
            "{response:?}"
        );
        assert!(response.problem().detail.contains(cause), "{response:?}");
    }
    assert_eq!(attempt(&server, "-- nothing").await.status, 422);
}

#[tokio::test]
async fn bad_requests_are_named() {
    let server = Server::start().await;
    for (path, body, name) in [
        ("nothing/attempts", json!({ "sql": FIX }), "no-such-path"),
        ("lost-update/attempts", json!({}), "bad-body"),
        ("lost-update/attempts", json!({ "sql": FIX, "database": "postgres" }), "bad-body"),
        ("lost-update/play", json!({ "choices": [7] }), "bad-choice"),
        ("deadlock/attempts", json!({ "sql": FIX }), "engine-missing"),
    ] {
        assert_eq!(
            post(&server, path, &[], body).await.problem().kind,
            format!("/problems/{name}"),
            "{path}"
        );
    }
}

#[tokio::test]
async fn sixty_guests_are_all_graded() {
    let (server, code) = shared().await;
    for response in join_all((1..=60).map(|guest| as_guest(&server, &code, guest, "lost-update", FIX))).await
    {
        assert_eq!(response.json::<Value>()["solved"], true, "{response:?}");
    }
    assert_eq!(as_guest(&server, &code, 1, "deadlock", FIX).await.problem().kind, "/problems/sqlite-only");
}

#[tokio::test]
async fn waiting_guest_sees_a_place_and_a_known_answer_does_not_wait() {
    const GUESTS: usize = 12;
    let (server, code) = shared().await;
    let solved: Value = as_guest(&server, &code, 100, "lost-update", FIX).await.json();
    let endless: Vec<String> = (1..=GUESTS).map(|guest| format!("select {guest};{ENDLESS}")).collect();
    let attempts =
        (1..).zip(&endless).map(|(guest, sql)| as_guest(&server, &code, guest, "lost-update", sql));
    let place = |guest: usize| queue_place(&server, &code, guest);
    let watch = async {
        while !join_all((1..=GUESTS).map(place)).await.iter().any(|found| found["place"] == 4) {}
        assert_eq!(place(100).await, json!({ "running": false, "place": null }));
        let again =
            as_guest(&server, &code, 101, "lost-update", &format!("-- mine\n{}", FIX.to_uppercase())).await;
        assert_eq!(again.json::<Value>(), solved);
    };
    tokio::select! {
        () = watch => {}
        _ = join_all(attempts) => panic!("no guest had a place, or the known answer waited"),
    }
}

#[tokio::test]
async fn waiting_attempts_do_not_lock_out_the_teacher() {
    const ATTEMPTS: usize = 300;
    /// The queue takes 200.
    const REFUSED: usize = 100;
    let (server, code) = shared().await;
    let mut flood: FuturesUnordered<_> =
        (1..=ATTEMPTS).map(|guest| as_guest(&server, &code, guest, "lost-update", ENDLESS)).collect();
    let first: Vec<_> = flood.by_ref().take(REFUSED).collect().await;
    let refused = first.iter().filter(|response| response.status == 429).count();
    assert!(refused > REFUSED / 2, "only {refused} were refused, and the others held their connections");
    tokio::select! {
        response = server.get("/healthz") => assert_eq!(response.status, 200),
        _ = flood.take(20).count() => panic!("a new connection waited behind the attempts"),
    }
}

#[tokio::test]
async fn guest_overtakes_another_guests_flood() {
    let (server, code) = shared().await;
    let mut flood: FuturesUnordered<_> =
        (0..40).map(|_| as_guest(&server, &code, 1, "lost-update", ENDLESS)).collect();
    // Once one has timed out, the others are in the queue.
    assert_eq!(flood.next().await.unwrap().status, 422);
    tokio::select! {
        response = as_guest(&server, &code, 2, "lost-update", FIX) => assert_eq!(response.json::<Value>()["solved"], true),
        _ = flood.take(20).count() => panic!("the other guest waited behind the flood"),
    }
}
