//! Tests TLS, addresses and failures of PostgreSQL.

use std::process::Command;
use std::time::{Duration, Instant};

use model::journal::event::{Entry, Event};
use serde_json::json;
use tempfile::TempDir;
use tokio::sync::Notify;

use crate::harness::{
    Server, certificates, folder, interruption, is_full_tier, open, path, refusal, run_holding, spec,
};
use crate::profile::connect;

/// Makes two live runs through the proxy: it cuts all connections in one, and stalls them in the other.
async fn survives_outages(url: &str) {
    let (lab, _folder) = open(url).await.expect("the lab opens");
    for mode in ["cut", "stall"] {
        let workload = json!({
            "services": 2, "orders": 40, "database_at_ms": 20, "database_ms": 150, "database_manner": mode
        });
        let fields = json!({
            "lab": "outbox", "strategy": "outbox-notify", "engine": { "store": "postgres" },
            "schedule": { "kind": "live" }, "workload": workload,
        });
        let entries = run_holding(&lab, fields).await;
        let reconnected = entries.iter().any(|entry| matches!(entry.event, Event::Reconnected(_)));
        assert_eq!(reconnected, mode == "cut", "{mode}");
    }
    lab.close().await;
}

async fn is_encrypted(url: &str) -> bool {
    let query = sqlx::query_scalar("select ssl from pg_stat_ssl where pid = pg_backend_pid()");
    query.fetch_one(&mut connect(url).await).await.expect("it answers")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn tls_is_verified_and_diagnosed() {
    let (ours, other) = (certificates(), certificates());
    let server = Server::start("postgres", &[("PG_TLS", &path(&ours, ""))]);
    let url = |host: &str, query: &str| {
        format!("postgres://{}@{host}:{}/postgres?{query}", server.login(), server.port)
    };
    let verified = |mode: &str, ca: &TempDir| format!("sslmode={mode}&sslrootcert={}", path(ca, "ca.pem"));
    survives_outages(&url("localhost", &verified("verify-full", &ours))).await;
    for query in ["", "ssl=true", "sslmode=allow", &verified("verify-ca", &ours)] {
        assert!(is_encrypted(&url("127.0.0.1", query)).await, "{query}");
    }
    for (url, cause) in [
        (url("localhost", "sslmode=disable"), "only accepts TLS"),
        (url("localhost", "sslmode=verify-full"), "certificate"),
        (url("localhost", &verified("require", &other)), "certificate"),
        (url("127.0.0.1", &verified("verify-full", &ours)), "not valid for name"),
    ] {
        let message = refusal(&url).await;
        assert!(message.contains(cause) && !message.contains("cannot be reached"), "{message}");
        assert!(!message.contains(server.login()), "{message}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_addresses_of_psql_work() {
    let sockets = folder();
    let permissions = std::os::unix::fs::PermissionsExt::from_mode(0o777);
    std::fs::set_permissions(sockets.path(), permissions).expect("the server's user may write there");
    let folder = sockets.path().display().to_string();
    let server = Server::start("postgres", &[("PG_SOCKETS", &folder), ("PG_LISTEN", "127.0.0.1,::1")]);
    let (login, port) = (server.login(), server.port);
    survives_outages(&format!("postgres://{login}@/postgres?host={folder}&port={port}")).await;
    // A machine without IPv6 cannot test more than the parser, which has its own test.
    if std::net::TcpListener::bind("[::1]:0").is_ok() {
        survives_outages(&format!("postgres://{login}@[::1]:{port}/postgres")).await;
    } else {
        eprintln!("this machine has no IPv6 loopback address, so [::1] was not tested");
    }
    let empty = path(&sockets, "none").replace('/', "%2F");
    open(&format!("postgres://{login}@{empty}:1,127.0.0.1:{port}/postgres"))
        .await
        .expect("the second host is used");
    let read_only = "options=-c%20default_transaction_read_only%3Don";
    let message =
        refusal(&format!("postgres://{login}@{empty}:1,127.0.0.1:{port}/postgres?{read_only}")).await;
    assert!(
        message.contains("none:1") && message.contains(&port.to_string()) && message.contains("read-only"),
        "{message}"
    );
    let message = refusal(&format!("{}?ssl=true", server.url)).await;
    assert!(message.contains("does not offer"), "{message}");
}

/// Starts a long run, causes the incident in its middle, and returns why the run ended.
async fn interrupted_by<T>(server: &Server, schedule: &str, incident: impl Future<Output = T>) -> String {
    let (lab, _folder) = open(&server.url).await.expect("the lab opens");
    let fields = json!({
        "strategy": "row-lock", "engine": { "store": "postgres" }, "schedule": { "kind": schedule },
        "workload": { "buyers": 4, "purchases": 500, "quantity": 2_000 },
    });
    let started = Notify::new();
    let running = lab.run_headless(spec(&lab, fields), |entry: &Entry| {
        if entry.seq == 50 {
            started.notify_one();
        }
    });
    let (entries, _guard) = tokio::join!(running, async {
        started.notified().await;
        incident.await
    });
    interruption(&entries.expect("the run starts")).expect("it is interrupted").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_lost_connection_names_postgresql() {
    let server = Server::start("postgres", &[]);
    let mut admin = connect(&server.url).await;
    let text = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'interleave'";
    let ending = async { sqlx::raw_sql(text).execute(&mut admin).await.expect("they are ended") };
    let reason = interrupted_by(&server, "seeded", ending).await;
    assert!(reason.contains("PostgreSQL"), "{reason}");
}

/// Processes that are stopped until this is dropped.
struct Frozen(Vec<String>);

impl Frozen {
    fn signal(&self, name: &str) {
        Command::new("bash")
            .args(["-c", "kill \"$@\"", "kill", name])
            .args(&self.0)
            .status()
            .expect("bash starts");
    }
}

impl Drop for Frozen {
    fn drop(&mut self) {
        self.signal("-CONT");
    }
}

/// The fast tier freezes nothing, because the run takes 25 s to end; it checks that the watchdog spares a slow run.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn only_a_frozen_server_ends_a_run() {
    let server = Server::start("postgres", &[]);
    let (lab, _folder) = open(&server.url).await.expect("the lab opens");
    let workload = json!({ "buyers": 1, "purchases": 20, "quantity": 20, "think_ms": 200 });
    let slow =
        json!({ "engine": { "store": "postgres" }, "schedule": { "kind": "live" }, "workload": workload });
    run_holding(&lab, slow).await;
    if !is_full_tier() {
        return;
    }
    let (mut admin, mut since) = (connect(&server.url).await, Instant::now());
    let freeze = async {
        let text = "select split_part(pg_read_file('postmaster.pid'), chr(10), 1) \
                    union all select pid::text from pg_stat_activity";
        let frozen =
            Frozen(sqlx::query_scalar(text).fetch_all(&mut admin).await.expect("the server's processes"));
        frozen.signal("-STOP");
        since = Instant::now();
        frozen
    };
    let reason = interrupted_by(&server, "live", freeze).await;
    assert!(reason.contains("PostgreSQL") && reason.contains("not answered"), "{reason}");
    assert!(since.elapsed() < Duration::from_secs(30), "{:?}", since.elapsed());
}
