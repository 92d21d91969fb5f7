//! Tests TLS, server lists, permissions and limits of NATS.

use std::time::Duration;

use lab_runner::backends::broker::nats::Nats;
use lab_runner::backends::broker::{BrokerSettings, Topology};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::harness::{Server, certificates, folder, open, path, refusal, run_holding};

const TERMS: BrokerSettings = BrokerSettings {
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

fn start_with(configuration: &str) -> (Server, TempDir) {
    let folder = folder();
    std::fs::write(path(&folder, "nats.conf"), configuration).expect("it is written");
    (Server::start("nats", &[("NATS_CONFIG", &path(&folder, "nats.conf"))]), folder)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: ./dev test more"]
async fn tls_is_verified_and_diagnosed() {
    let (ours, other) = (certificates(), certificates());
    let server = Server::start("nats", &[("NATS_TLS", &path(&ours, ""))]);
    let url = |host: &str, ca: &TempDir| format!("tls://{host}:{}?tlsca={}", server.port, path(ca, "ca.pem"));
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
        let message = refusal(&url).await;
        assert!(message.contains("TLS handshake"), "{url}: {message}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: ./dev test more"]
async fn a_server_list_skips_a_stopped_server() {
    let (server, stopped) = (Server::start("nats", &[]), Server::start("nats", &[]));
    let first = stopped.url.clone();
    drop(stopped);
    for url in [format!("{first},{}", server.url), format!("{first},127.0.0.1:{}", server.port)] {
        let (lab, _folder) = open(&url).await.expect("the lab opens");
        run_holding(&lab, through_nats("inbox")).await;
    }
}

/// Returns the permissions block of the manual.
fn documented_permissions() -> &'static str {
    let manual = include_str!("../../../../docs/reference/engines.md");
    let start = manual.find("permissions: {").expect("the manual lists permissions");
    manual[start..].split("```").next().expect("a block")
}

fn start_with_users() -> (Server, TempDir) {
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
#[ignore = "needs NATS: ./dev test more"]
async fn documented_permissions_suffice() {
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
#[ignore = "needs NATS: ./dev test more"]
async fn a_stream_without_liveness_is_never_swept() {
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
#[ignore = "needs NATS: ./dev test more"]
async fn runs_fit_a_short_duplicate_window() {
    for (limit, strategy) in [("30s", "inbox"), ("15m", "broker-window")] {
        let (server, _configuration) =
            start_with(&format!("jetstream {{ limits {{ duplicate_window: \"{limit}\" }} }}"));
        let (lab, _folder) = open(&server.url).await.expect("the lab opens");
        run_holding(&lab, through_nats(strategy)).await;
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: ./dev test more"]
async fn only_a_dead_process_loses_its_stream() {
    let server = Server::start("nats", &[]);
    let observer = async_nats::jetstream::new(async_nats::connect(&server.url).await.expect("a connection"));
    let dead = format!("made by interleave {}", uuid::Uuid::now_v7().simple());
    let now_s = std::time::UNIX_EPOCH.elapsed().expect("a time").as_secs();
    let [asleep, silent] =
        [2, 25].map(|hours| format!("{dead} {}", json!({ "at_s": now_s - hours * 3_600 })));
    let streams = [
        ("INTERLEAVE-sleeping-shop", asleep.as_str(), true),
        ("INTERLEAVE-dead-shop", silent.as_str(), false),
        ("INTERLEAVE-dead", dead.as_str(), false),
        ("INTERLEAVE-notes", "made by interleave users", true),
        ("ORDERS", dead.as_str(), true),
    ];
    for (name, description, _) in streams {
        let (name, description) = (name.to_owned(), Some(description.to_owned()));
        let config = async_nats::jetstream::stream::Config { name, description, ..Default::default() };
        observer.create_stream(config).await.expect("a stream");
    }
    Nats::reach(&server.url).await.expect("it sweeps at startup");
    for (name, _, survives) in streams {
        assert_eq!(observer.get_stream(name).await.is_ok(), survives, "{name}");
    }
}
