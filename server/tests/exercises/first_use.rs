//! Tests that an installed PostgreSQL serves every page from its first use on, and what happens when it fails.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use serde_json::{Value, json};

use crate::client::{Folder, TestResponse};
use crate::workshop::Workshop;

const SCRIPT: &str = "-- @setup\ncreate table t (n integer);\n-- @session a\ninsert into t values (1);\n\
                      -- @session b\ninsert into t values (2);\n-- @invariant both\nselect count(*) = 2 from t;\n";

async fn get(program: &Workshop, path: &str) -> TestResponse {
    program.send(&program.teacher, &format!("GET {path}"), "").await
}

async fn state(program: &Workshop) -> Value {
    get(program, "/api/v1/postgres").await.json::<Value>()["state"].clone()
}

/// Whether the catalog and the playground offer PostgreSQL.
async fn offers(program: &Workshop) -> [bool; 2] {
    let is_offered = async |path: &str, key: &str| {
        let body: Value = get(program, path).await.json();
        body[key]
            .as_array()
            .unwrap()
            .iter()
            .any(|card| card["name"] == "postgres" && card["available"] == true)
    };
    [
        is_offered("/api/v1/catalog", "engines").await,
        is_offered("/api/v1/scripts/databases", "databases").await,
    ]
}

/// Asks for a run, a shop and a script on PostgreSQL, all at once.
async fn use_postgres(program: &Workshop) -> [TestResponse; 3] {
    let post = async |path: &str, body: Value| {
        let headers = [("Content-Type", "application/json"), ("Cookie", &program.teacher)];
        program.server.send(&format!("POST /api/v1/{path}"), &headers, body.to_string().as_bytes()).await
    };
    let engine = json!({ "store": "postgres" });
    let responses = tokio::join!(
        post("runs", json!({ "strategy": "row-lock", "pace": "instant", "engine": engine })),
        post("systems", json!({ "traffic": { "orders_per_s": 0 }, "engine": engine })),
        post("scripts/check", json!({ "script": SCRIPT, "database": "postgres" })),
    );
    responses.into()
}

/// A folder whose PostgreSQL programs cannot be run.
fn broken_programs() -> Folder {
    let folder = Folder::new();
    for program in ["initdb", "pg_ctl", "postgres"] {
        folder.file(program, "");
    }
    folder
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn concurrent_first_uses_share_one_server_and_reading_starts_none() {
    let (data, temporary) = (Folder::new(), Folder::new());
    // Root runs PostgreSQL as another user.
    fs::set_permissions(&temporary.0, fs::Permissions::from_mode(0o777)).unwrap();
    let servers = || {
        let names = fs::read_dir(&temporary.0).unwrap().map(|entry| entry.unwrap().file_name());
        names.filter(|name| name.to_string_lossy().starts_with("interleave-postgres.")).count()
    };
    let mut command = Workshop::command_for(&data, "sample");
    command.env("TMPDIR", &temporary.0);
    let program = Workshop::start(command).await;
    for page in ["/", "/labs/concurrency", "/dashboard", "/sql", "/exercises"] {
        assert_eq!(get(&program, page).await.status, 200);
    }
    assert_eq!(offers(&program).await, [true, true]);
    assert_eq!((state(&program).await, servers()), (json!("idle"), 0));

    let responses = use_postgres(&program).await;
    assert_eq!(responses.each_ref().map(|response| response.status), [201, 201, 200], "{responses:?}");
    assert_eq!((state(&program).await, servers()), (json!("ready"), 1));
    program.stop().await;
    assert_eq!(servers(), 0);
}

#[tokio::test]
async fn failed_start_ends_the_waits_and_the_offers() {
    let (data, programs) = (Folder::new(), broken_programs());
    let mut command = Workshop::command_for(&data, "sample");
    command.env("PG_BIN", &programs.0);
    let program = Workshop::start(command).await;
    for response in use_postgres(&program).await {
        assert_eq!(response.problem().kind, "/problems/engine-missing");
        assert!(response.problem().detail.contains("did not start"), "{response:?}");
    }
    assert_eq!((state(&program).await, offers(&program).await), (json!("failed"), [false, false]));
    program.stop().await;
}

#[tokio::test]
async fn workshop_knows_that_its_postgres_has_failed() {
    let (data, programs) = (Folder::new(), broken_programs());
    let mut command = Workshop::command(&data);
    command.env("PG_BIN", &programs.0);
    let program = Workshop::start(command).await;
    assert!(program.printed.contains("fix the error above"), "{}", program.printed);
    assert_eq!(state(&program).await, "failed");
    program.stop().await;
}

#[tokio::test]
async fn flag_leaves_an_installed_postgres_alone() {
    let (data, programs) = (Folder::new(), broken_programs());
    let mut command = Workshop::command_for(&data, "sample");
    command.arg("--no-temporary-postgres").env("PG_BIN", &programs.0);
    let program = Workshop::start(command).await;
    assert_eq!((state(&program).await, offers(&program).await), (json!("missing"), [false, false]));
    program.stop().await;
}
