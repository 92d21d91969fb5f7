//! Black-box tests of the calls on SQL scripts: routes, bad input, guests, logins and limits.

#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

#[expect(dead_code, reason = "its methods for runs are used by the black_box target")]
#[path = "black_box/client.rs"]
mod client;

use std::process::Stdio;
use std::time::Duration;

use client::{Folder, PATIENCE, Server, TestResponse};
use futures::future::join_all;
use serde_json::{Value, json};
use server::api::scripts::ROWS_SENT_MAX;
use server::api::scripts::runner::{ADMITTED_MAX, GUEST_TIME_MAX, GUESTS_RUNNING_MAX};
use server::http::share::{JOIN, Share, TEACHER};
use sql_check::examples;
use sql_check::limits::SCRIPT_BYTES_MAX;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::time::{sleep, timeout};

/// A script that holds, and whose search outlasts every limit.
const ENDLESS: &str = "-- @setup\ncreate table t (n int);\n-- @session s x8\ninsert into t values (:client_id);\n\
    with recursive c(n) as (select 1 union all select n + 1 from c where n < 5000) select count(*) from c;\n\
    insert into t values (1);\n-- @invariant always\nselect 1;";

/// Sends the same headers with every request.
#[derive(Clone, Copy)]
struct Caller<'a>(&'a Server, &'a [(&'a str, &'a str)]);

impl Caller<'_> {
    async fn send(self, method: &str, path: &str, body: &str) -> TestResponse {
        let headers = [&[("Content-Type", "application/json")][..], self.1].concat();
        self.0.send(&format!("{method} /api/v1/scripts/{path}"), &headers, body.as_bytes()).await
    }

    async fn post(self, path: &str, body: Value) -> TestResponse {
        self.send("POST", path, &body.to_string()).await
    }

    async fn get(self, path: &str) -> Value {
        ok(self.send("GET", path, "").await)
    }

    /// Polls a check's progress until it satisfies `is_reached`.
    async fn until(self, id: &str, is_reached: impl Fn(&Value) -> bool) {
        let poll = async {
            while !is_reached(&self.get(&format!("checks/{id}")).await) {
                sleep(Duration::from_millis(20)).await;
            }
        };
        timeout(PATIENCE, poll).await.expect("the awaited progress");
    }
}

/// The real program, with these `--engine` flags.
struct Program {
    server: Server,
    _child: Child,
    _data: Folder,
}

impl Program {
    async fn start(engines: &[String]) -> Self {
        let data = Folder::new();
        let mut command = Command::from(test_support::program(env!("CARGO_BIN_EXE_interleave")));
        command.args(["serve", "--listen", "127.0.0.1:0", "--data"]).arg(&data.0);
        command.args(engines.iter().flat_map(|engine| ["--engine", engine.as_str()]));
        command.stdout(Stdio::piped()).kill_on_drop(true);
        let mut child = command.spawn().unwrap();
        let mut line = String::new();
        let mut stdout = BufReader::new(child.stdout.as_mut().unwrap());
        timeout(PATIENCE, stdout.read_line(&mut line)).await.unwrap().unwrap();
        let address = line.trim().rsplit("http://").next().unwrap().parse().unwrap();
        Self { server: Server::at(address), _child: child, _data: data }
    }
}

#[track_caller]
fn ok(answer: TestResponse) -> Value {
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.json()
}

/// Asserts a problem's status and type, and returns its sentence.
#[track_caller]
fn refused(status: u16, name: &str, answer: &TestResponse) -> String {
    assert_eq!(answer.status, status, "{answer:?}");
    assert_eq!(answer.problem().kind, format!("/problems/{name}"), "{answer:?}");
    answer.problem().detail
}

fn example(name: &str) -> &'static str {
    examples::find(name).unwrap().text
}

fn has_run(progress: &Value) -> bool {
    progress["runs"].as_u64().unwrap() > 0
}

/// A shared server, its join code and its teacher's key.
async fn shared() -> (Server, String, String) {
    let share = Share::new(Vec::new());
    let (code, key) = (share.code().to_owned(), share.teacher_path().replace("/teach/", ""));
    (Server::shared(share).await, code, key)
}

#[tokio::test]
async fn the_first_example_breaks_its_choices_replay_and_its_fix_holds() {
    let server = Server::start().await;
    let caller = Caller(&server, &[]);
    let gallery = caller.get("examples").await;
    assert!(gallery["problems"].as_array().unwrap().len() >= 12);
    let [bug, fix] = [0, 2].map(|index| &gallery["problems"][0]["examples"][index]["text"]);

    let report = ok(caller.post("check", json!({ "script": bug })).await);
    assert_eq!((&report["verdict"], &report["database"]), (&json!("broken"), &json!("sqlite")));
    let played = ok(caller.post("play", json!({ "script": bug, "choices": report["choices"] })).await);
    assert_eq!(played["steps"], report["counterexample"]);
    for field in ["verdict", "broken_invariants", "ending", "sessions"] {
        assert_eq!(played[field], report[field], "{field}");
    }
    let start = ok(caller.post("play", json!({ "script": bug })).await);
    assert_eq!((&start["next"], &start["verdict"]), (&json!([0, 1]), &Value::Null));
    assert_eq!(ok(caller.post("check", json!({ "script": fix })).await)["verdict"], "holds");
}

#[tokio::test]
async fn a_fault_of_the_script_has_its_line_and_column() {
    let server = Server::start().await;
    let too_large = format!("-- {}", "x".repeat(SCRIPT_BYTES_MAX));
    for (script, line, cause) in [
        ("-- @session a\nselect 1;\n-- @sesion b\n", 3, "sesion"),
        ("-- @setup\ncreate table t (n int);\n-- @session a x2\nselect * from stok;", 4, "stok"),
        (too_large.as_str(), 1, "256 KiB"),
    ] {
        let answer = Caller(&server, &[]).post("check", json!({ "script": script })).await;
        assert!(refused(422, "bad-script", &answer).contains(cause), "{answer:?}");
        let problem: Value = answer.json();
        assert_eq!(problem["line"], line, "{problem}");
        assert!(problem["column"].as_u64().unwrap() >= 1);
    }
}

#[tokio::test]
async fn a_bad_request_is_refused_with_its_cause() {
    let server = Server::start().await;
    let (caller, script) = (Caller(&server, &[]), example("lost-update"));
    for (path, body, field) in [
        ("check", json!({}), "script"),
        ("check", json!([]), ""),
        ("check", json!({ "script": 1 }), "script"),
        ("check", json!({ "script": script, "database": "oracle" }), "database"),
        ("check", json!({ "script": script, "untrusted": false }), "untrusted"),
        ("check", json!({ "script": script, "id": "a/b" }), "id"),
        ("play", json!({ "script": script, "choices": [-1] }), "choices"),
    ] {
        let answer = caller.post(path, body).await;
        assert_eq!(answer.problem().kind, "/problems/bad-body");
        assert_eq!(answer.problem().faults[0].field, field);
    }
    assert!(caller.send("POST", "check", "{").await.problem().detail.contains("not JSON"));
    refused(413, "too-large", &caller.send("POST", "check", &" ".repeat(4 * SCRIPT_BYTES_MAX + 1)).await);
    let answer = caller.post("play", json!({ "script": script, "choices": [0, 9] })).await;
    assert!(refused(422, "bad-choice", &answer).contains("Step 2"));
    let answer = caller.post("check", json!({ "script": script, "database": "mysql" })).await;
    assert!(refused(422, "engine-missing", &answer).contains("--engine mysql="));
    let foreign = Caller(&server, &[("Origin", "http://other.example")]);
    for (method, path) in [("POST", "check"), ("POST", "play"), ("DELETE", "checks/a")] {
        refused(403, "foreign-origin", &foreign.send(method, path, "").await);
    }
}

#[tokio::test]
async fn a_script_cannot_write_a_file_and_long_results_are_cut() {
    let (server, folder) = (Server::start().await, Folder::new());
    let (caller, file) = (Caller(&server, &[]), folder.0.join("attached.db"));
    let script = format!("-- @setup\nattach '{}' as other;\n-- @session a\nselect 1;", file.display());
    refused(422, "bad-script", &caller.post("check", json!({ "script": script })).await);
    assert!(!file.exists());

    let script = "-- @setup\ncreate table t as with recursive c(n) as (select 1 union all select n + 1 from c where n < 300) \
        select n from c;\n-- @session a\nselect n from t;";
    let played = ok(caller.post("play", json!({ "script": script, "choices": [0] })).await);
    let (step, table) = (&played["steps"][0], &played["ending"]["tables"][0]);
    assert_eq!((step["rows"].as_array().unwrap().len(), &step["row_count"]), (ROWS_SENT_MAX, &json!(300)));
    assert_eq!((table["rows"].as_array().unwrap().len(), &table["truncated"]), (ROWS_SENT_MAX, &json!(true)));
}

#[tokio::test]
async fn a_check_reports_progress_and_ends_when_it_is_cancelled_or_its_caller_disconnects() {
    let server = Server::start().await;
    let (caller, body) = (Caller(&server, &[]), json!({ "script": ENDLESS, "id": "mine" }));
    let cancel = async {
        caller.until("mine", has_run).await;
        assert!(caller.post("check", body.clone()).await.problem().detail.contains("still running"));
        assert_eq!(ok(caller.send("DELETE", "checks/mine", "").await)["running"], true);
    };
    let report = ok(tokio::join!(caller.post("check", body.clone()), cancel).0);
    assert_eq!((&report["verdict"], &report["complete"]), (&json!("undecided"), &json!(false)));
    assert!(report["incomplete_reason"].as_str().unwrap().contains("interrupted"), "{report}");
    assert_eq!(caller.get("checks/mine").await["running"], false);

    tokio::select! {
        answer = caller.post("check", body.clone()) => panic!("{answer:?}"),
        () = caller.until("mine", has_run) => {}
    }
    let ended = caller.until("mine", |progress| progress["running"] == false);
    timeout(GUEST_TIME_MAX, ended).await.expect("an end long before the time limit");
}

#[tokio::test]
async fn guests_get_sqlite_only_and_strangers_nothing() {
    let (server, code, key) = shared().await;
    let (guest, teacher) = ([(JOIN, code.as_str())], [(TEACHER, key.as_str())]);
    let (guest, teacher) = (Caller(&server, &guest), Caller(&server, &teacher));
    let spec = "session a\nstep s { select 1; }";
    for script in [example("write-skew"), example("gap-lock"), spec] {
        for path in ["check", "play"] {
            let answer = guest.post(path, json!({ "script": script })).await;
            assert!(refused(403, "sqlite-only", &answer).contains("interleave check"));
            refused(422, "engine-missing", &teacher.post(path, json!({ "script": script })).await);
        }
    }
    let databases = &guest.get("databases").await["databases"];
    assert_eq!([0, 1, 2].map(|index| databases[index]["available"] == true), [true, false, false]);
    assert!(databases[1]["reason"].as_str().unwrap().contains("guests"));
    let body = json!({ "script": example("lost-update") });
    assert_eq!(ok(guest.post("check", body.clone()).await)["verdict"], "broken");
    refused(401, "not-joined", &Caller(&server, &[]).post("check", body).await);
}

#[tokio::test]
async fn guests_queue_up_to_a_limit_leave_the_teacher_a_place_and_meet_their_time_limit() {
    let (server, code, key) = shared().await;
    let (guest, teacher) = ([(JOIN, code.as_str())], [(TEACHER, key.as_str())]);
    let (guest, teacher) = (Caller(&server, &guest), Caller(&server, &teacher));
    let ids: Vec<String> = (0..ADMITTED_MAX).map(|number| format!("check-{number}")).collect();
    let checks = join_all(ids.iter().map(|id| guest.post("check", json!({ "script": ENDLESS, "id": id }))));
    let meanwhile = async {
        for id in &ids {
            guest.until(id, |progress| progress["running"] == true).await;
        }
        let quick = json!({ "script": example("lost-update") });
        refused(429, "queue-full", &guest.post("check", quick.clone()).await);
        assert_eq!(ok(teacher.post("check", quick).await)["verdict"], "broken");
        let mut waiting = Vec::new();
        while ids.len() - waiting.len() < GUESTS_RUNNING_MAX || waiting.is_empty() {
            waiting.clear();
            for id in &ids {
                if !has_run(&guest.get(&format!("checks/{id}")).await) {
                    waiting.push(id);
                }
            }
        }
        assert_eq!(waiting.len(), ADMITTED_MAX - GUESTS_RUNNING_MAX);
        for id in waiting {
            guest.send("DELETE", &format!("checks/{id}"), "").await;
        }
    };
    let (answers, ()) = tokio::join!(checks, patiently(meanwhile));
    let (ran, cancelled): (Vec<TestResponse>, Vec<TestResponse>) =
        answers.into_iter().partition(|answer| answer.status == 200);
    assert_eq!(ran.len(), GUESTS_RUNNING_MAX);
    for answer in ran {
        let limit = format!("limit of {} s", GUEST_TIME_MAX.as_secs());
        assert!(ok(answer)["incomplete_reason"].as_str().unwrap().contains(&limit));
    }
    for answer in &cancelled {
        refused(409, "script-cancelled", answer);
    }
}

async fn patiently(work: impl Future<Output = ()>) {
    timeout(PATIENCE, work).await.expect("an end within the patience");
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn on_database_servers_a_script_runs_under_a_scratch_login() {
    let (postgres, mysql) = (test_support::POSTGRES.url(), test_support::MYSQL.url());
    let program = Program::start(&[format!("postgres={postgres}"), format!("mysql={mysql}")]).await;
    let caller = Caller(&program.server, &[]);
    let databases = caller.get("databases").await;
    assert!((0..3).all(|index| databases["databases"][index]["available"] == true), "{databases}");
    for (database, broken) in [("postgres", "write-skew"), ("mysql", "lost-update-repeatable-read-mysql")] {
        let body =
            json!({ "script": "-- @session a\nselect current_user;", "database": database, "choices": [0] });
        let played = ok(caller.post("play", body).await);
        assert!(
            played["steps"][0]["rows"][0][0].as_str().unwrap().starts_with("interleave_sql_"),
            "{played}"
        );
        let report = ok(caller.post("check", json!({ "script": example(broken) })).await);
        assert_eq!((&report["verdict"], &report["database"]), (&json!("broken"), &json!(database)));
    }
    let spec = include_str!("../../crates/sql-check/tests/script/specs/write-skew.spec");
    let report = ok(caller.post("check", json!({ "script": spec })).await);
    assert_eq!(report["database"], "postgres");
    assert!(has_run(&report));
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_database_that_refuses_the_login_is_listed_as_unavailable_without_its_password() {
    let url = test_support::MYSQL.url();
    let host = url.rsplit('@').next().unwrap();
    let program = Program::start(&[format!("mysql=mysql://lab:mistyped@{host}")]).await;
    let caller = Caller(&program.server, &[]);
    let mysql = &caller.get("databases").await["databases"][2];
    assert_eq!(mysql["available"], false);
    assert!(!mysql["reason"].as_str().unwrap().contains("mistyped"), "{mysql}");
    let answer = caller.post("check", json!({ "script": example("gap-lock") })).await;
    assert!(!refused(503, "engine-unreachable", &answer).contains("mistyped"));
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn where_no_scratch_login_can_be_created_the_script_is_refused_and_the_command_is_named() {
    let admin = test_support::POSTGRES.url();
    let psql = |sql: String| {
        let output = std::process::Command::new(test_support::psql())
            .args(["-X", "-c", &sql, &admin])
            .output()
            .unwrap();
        assert!(output.status.success(), "{output:?}");
    };
    let name = format!("playground_{}", uuid::Uuid::new_v4().simple());
    psql(format!("create role {name} login createdb password 'secret'"));
    psql(format!("create database {name} owner {name}"));
    let (host, _) = admin.rsplit('@').next().unwrap().split_once('/').unwrap();
    let program = Program::start(&[format!("postgres=postgres://{name}:secret@{host}/{name}")]).await;
    let caller = Caller(&program.server, &[]);
    let listed = caller.get("databases").await;
    let answer = caller.post("check", json!({ "script": example("write-skew") })).await;
    drop(program);
    psql(format!("drop database {name} with (force)"));
    psql(format!("drop role {name}"));

    let detail = refused(503, "engine-unreachable", &answer);
    assert!(detail.contains("CREATEROLE") && detail.contains("interleave check"), "{detail}");
    assert_eq!(listed["databases"][1]["reason"], detail);
}
