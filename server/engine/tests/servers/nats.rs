//! Tests TLS, server lists, permissions and limits of NATS.

use std::time::Duration;

use engine::broker::nats::Nats;
use engine::broker::{Terms, Topology};
use serde_json::{Value, json};

use crate::harness::{Folder, Server, certificates, open, refusal, run_holding};

const TERMS: Terms = Terms {
    topology: Topology::Shared,
    lease_us: 1,
    rebalances: false,
    attempts_max: 0,
    window_us: None,
    together_max: 1,
    joins_us: None,
};

fn through_nats(strategy: &str) -> Value {
    json!({ "lab": "duplicates", "strategy": strategy, "engine": { "broker": "nats" }, "schedule": { "kind": "seeded" } })
}

fn start_with(configuration: &str) -> (Server, Folder) {
    let folder = Folder::new();
    std::fs::write(folder.file("nats.conf"), configuration).expect("it is written");
    (Server::start("nats", &[("NATS_CONFIG", &folder.file("nats.conf"))]), folder)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_server_that_requires_tls_is_verified_used_and_diagnosed() {
    let (ours, other) = (certificates(), certificates());
    let server = Server::start("nats", &[("NATS_TLS", &ours.file(""))]);
    let url = |host: &str, ca: &Folder| format!("tls://{host}:{}?tlsca={}", server.port, ca.file("ca.pem"));
    let (lab, _folder) = open(&url("localhost", &ours)).await.expect("the lab opens");
    run_holding(&lab, through_nats("inbox")).await;
    let plain = Server::start("nats", &[]);
    for url in [
        server.url.clone(),
        url("localhost", &other),
        url("127.0.0.1", &ours),
        plain.url.replace("nats://", "tls://"),
        format!("{}?ssl=true", plain.url),
    ] {
        let said = refusal(&url).await;
        assert!(said.contains("TLS handshake"), "{url}: {said}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_list_of_servers_works_while_one_is_down() {
    let (server, stopped) = (Server::start("nats", &[]), Server::start("nats", &[]));
    let first = stopped.url.clone();
    drop(stopped);
    for url in [format!("{first},{}", server.url), format!("{first},127.0.0.1:{}", server.port)] {
        let (lab, _folder) = open(&url).await.expect("the lab opens");
        run_holding(&lab, through_nats("inbox")).await;
    }
}

/// The permissions that the manual lists, as they are written there.
fn documented_permissions() -> &'static str {
    let manual = include_str!("../../../../docs/engines.md");
    let start = manual.find("permissions: {").expect("the manual lists permissions");
    manual[start..].split("```").next().expect("a block")
}

fn start_with_users() -> (Server, Folder) {
    start_with(&format!(
        r#"authorization {{ users: [
            {{ user: documented, password: p, {} }}
            {{ user: deaf, password: p, permissions: {{ publish: ["interleave.>", "$JS.>"], subscribe: ["_INBOX.>"] }} }}
            {{ user: no_ack, password: p, permissions: {{ publish: ["interleave.>", "$JS.API.>"] }} }}
        ] }}"#,
        documented_permissions()
    ))
}

fn as_user(server: &Server, user: &str) -> String {
    format!("nats://{user}:p@127.0.0.1:{}", server.port)
}

#[tokio::test(flavor = "multi_thread")]
async fn the_documented_permissions_suffice_and_missing_ones_are_named() {
    let (server, _configuration) = start_with_users();
    let (lab, _folder) = open(&as_user(&server, "documented")).await.expect("the lab opens");
    run_holding(&lab, through_nats("inbox")).await;
    for (user, expected) in
        [("documented", ""), ("deaf", "subscribe to interleave.alive.*"), ("no_ack", "publish to $JS.ACK.>")]
    {
        let nats = Nats::reach(&as_user(&server, user)).await.expect("it connects");
        assert_eq!(nats.missing_permissions().await.expect("it answers").join(", "), expected);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn the_stream_of_a_process_that_may_not_subscribe_is_never_deleted() {
    let (server, _configuration) = start_with_users();
    let first = Nats::reach(&as_user(&server, "deaf")).await.expect("it connects");
    let _run = first.open("live", TERMS, Duration::from_secs(1)).await.expect("the stream is created");
    let options = async_nats::ConnectOptions::with_user_and_password("deaf".into(), "p".into());
    let observer = async_nats::jetstream::new(options.connect(&server.url).await.expect("it connects"));
    for user in ["deaf", "documented"] {
        Nats::reach(&as_user(&server, user)).await.expect("a second process connects");
        assert!(observer.get_stream("INTERLEAVE-live").await.is_ok(), "{user} deleted it");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_run_asks_for_no_longer_a_duplicate_window_than_it_needs() {
    for (limit, strategy) in [("30s", "inbox"), ("15m", "broker-window")] {
        let (server, _configuration) =
            start_with(&format!("jetstream {{ limits {{ duplicate_window: \"{limit}\" }} }}"));
        let (lab, _folder) = open(&server.url).await.expect("the lab opens");
        run_holding(&lab, through_nats(strategy)).await;
    }
}
