//! Tests a shop whose NATS is frozen or killed, or comes back without its store.

use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::time::Duration;

use model::shop::{Action, NoticeKind, OrderRequest, PlayState, State};
use serde_json::json;
use shop::ShopError;
use tempfile::TempDir;

use crate::harness::Server;

/// How often, and how many times, a starting server is asked for its address.
const START_POLL: (Duration, u32) = (Duration::from_millis(20), 3_000);
/// Lets the server choose a free port.
const ANY_PORT: &str = "-1";

/// A NATS server for one test. It is killed when dropped.
struct NatsServer {
    process: Child,
    url: String,
    store: Arc<TempDir>,
}

impl NatsServer {
    async fn start(port: &str) -> Self {
        Self::start_on(port, Arc::new(TempDir::new().expect("a folder"))).await
    }

    async fn start_on(port: &str, store: Arc<TempDir>) -> Self {
        let mut command = Command::new(test_support::NATS.variable("_SERVER"));
        command.args(["-a", "127.0.0.1", "-p", port, "-js", "-sd"]).arg(store.path());
        command.arg("--ports_file_dir").arg(store.path()).stderr(Stdio::null());
        let folder = store.path().to_owned();
        let mut server = Self { process: command.spawn().expect("NATS starts"), url: String::new(), store };
        let read_url = || {
            let mut files = std::fs::read_dir(&folder).ok()?.flatten().map(|entry| entry.path());
            let file = files.find(|path| path.extension().is_some_and(|it| it == "ports"))?;
            let ports: serde_json::Value = serde_json::from_slice(&std::fs::read(file).ok()?).ok()?;
            Some(ports["nats"][0].as_str()?.to_owned())
        };
        for _ in 0..START_POLL.1 {
            if let Some(url) = read_url() {
                server.url = url;
                return server;
            }
            tokio::time::sleep(START_POLL.0).await;
        }
        panic!("NATS does not listen");
    }

    fn signal(&self, signal: &str) {
        let kill = format!("kill {signal} {}", self.process.id());
        assert!(Command::new("sh").args(["-c", &kill]).status().expect("a shell").success());
    }
}

impl Drop for NatsServer {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_publish_that_timed_out_is_not_called_lost() {
    let nats = NatsServer::start(ANY_PORT).await;
    let server = Server::on_nats(nats.url.clone()).await;
    let protections = json!({ "publishing": "after-commit" });
    let shop = server.shop(json!({ "engine": { "broker": "nats" }, "protections": protections })).await;
    nats.signal("-STOP");
    shop.order(OrderRequest::default(), None).await.expect("an order");
    // The order's first publish has timed out. The cut fails the other two at once, so they are really lost.
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.until("an audit of both orders", |it| it.sample.anomalies.lost_events >= 3).await;
    nats.signal("-CONT");
    shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
    let lost = shop.idle().await.sample.anomalies.lost_events;
    assert_eq!(lost + shop.rows("inbox").await.len() as u64, 6);
    let notices = shop.notices().await;
    let mut losses = notices.iter().filter(|notice| notice.kind == NoticeKind::Anomaly);
    assert!(!losses.any(|it| it.text.contains("order 1 ") && it.text.contains("placed")), "{notices:#?}");
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs NATS: ./dev test more"]
async fn a_reset_recovers_from_a_lost_store() {
    let nats = NatsServer::start(ANY_PORT).await;
    let (server, url) = (Server::on_nats(nats.url.clone()).await, nats.url.clone());
    let shop = server.shop(json!({ "engine": { "broker": "nats" } })).await;
    drop(nats);
    shop.until("an outage", |it| it.state == State::Degraded).await;
    shop.open("second-delivery", 1, true);
    let play = shop.play_when(|play| play.state != PlayState::Playing).await;
    assert!(play.error.as_ref().is_some_and(|error| error.contains("broker is down")), "{play:?}");
    assert!(matches!(shop.0.trigger(Action::Reset {}).await, Err(ShopError::Unavailable(_))));

    let _nats = NatsServer::start(url.rsplit(':').next().expect("a port")).await;
    shop.until("advice to reset", |it| it.down.unreachable.values().any(|why| why.contains("reset"))).await;
    shop.trigger(json!({ "kind": "reset" })).await;
    shop.order(OrderRequest::default(), None).await.expect("an order");
    let status = shop.audited().await;
    assert_eq!((status.state, status.sample.counters.handled), (State::Running, 3));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_kill_in_mid_run_keeps_each_keys_order() {
    let nats = NatsServer::start(ANY_PORT).await;
    let (server, url) = (Server::on_nats(nats.url.clone()).await, nats.url.clone());
    let start_again = NatsServer::start_on(url.rsplit(':').next().expect("a port"), nats.store.clone());
    crate::relay::survives_a_kill(&server, "nats", || drop(nats), start_again).await;
}
