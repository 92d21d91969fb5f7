//! Tests runs over HTTP, from the spec to the verdict.

use futures::StreamExt;
use futures::stream::FuturesUnordered;
use model::journal::event::Event;
use model::journal::wire::{RunState, RunSummary};
use serde_json::Value;
use server::support::limits::WAITING_MAX;

use super::client::{QUICK, SLOW, Server};

impl Server {
    /// Returns the number of stored runs.
    pub(crate) async fn journal_count(&self) -> usize {
        self.get("/api/v1/runs?limit=100").await.json::<Value>()["runs"].as_array().unwrap().len()
    }

    /// Waits for a run's feed to end, and returns the run's summary.
    async fn finished(&self, id: &str) -> RunSummary {
        self.feed(id, 0).await.entries().await;
        self.get(&format!("/api/v1/runs/{id}")).await.json()
    }
}

#[tokio::test]
async fn run_ends_with_a_verdict() {
    let server = Server::start().await;
    let answer = server.post_spec(QUICK).await;
    assert_eq!(answer.status, 201, "{answer:?}");
    let begun: RunSummary = answer.json();
    assert_eq!(answer.header("location"), format!("/api/v1/runs/{}", begun.id));
    assert_eq!(begun.spec.setting("buyers"), 8);
    let ended = server.finished(&begun.id).await;
    assert_eq!(ended.state, RunState::Finished, "{ended:?}");
    let verdict = ended.verdict.expect("a finished run has a verdict");
    assert!(verdict.on("no-lost-update").is_some());
    let journal = server.journal(&begun.id, 0).await;
    assert_eq!(journal.len() as u64, ended.entries);
    assert!(matches!(journal[0].event, Event::Header(_)));
    assert_eq!(model::checks::judge(&journal), verdict, "the journal gives the same verdict");
}

#[tokio::test]
async fn explanation_is_ready_with_the_verdict() {
    const ALONE: &str = r#"{"strategy":"optimistic","pace":"instant","workload":{"buyers":1}}"#;
    let server = Server::start().await;
    for (spec, kind) in [(QUICK, None), (ALONE, Some(model::explanation::SentenceKind::Untested))] {
        let id = server.run(spec).await;
        let entries = server.feed(&id, 0).await.entries().await;
        let answer = server.get(&format!("/api/v1/runs/{id}/story")).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        let explanation: model::explanation::Explanation = answer.json();
        assert!(
            explanation.why.iter().any(|sentence| kind.is_none_or(|kind| sentence.kind == kind)),
            "{explanation:#?}"
        );
        let last = entries.last().map_or(0, |entry| entry.seq);
        let cited = explanation.why.iter().flat_map(|sentence| &sentence.entries);
        assert!(cited.clone().count() > 0 && cited.clone().all(|seq| *seq <= last), "{explanation:#?}");
    }
    let slow = server.run(SLOW).await;
    let answer = server.get(&format!("/api/v1/runs/{slow}/story")).await;
    assert_eq!((answer.status, answer.problem().kind.as_str()), (409, "/problems/not-over"));
    let answer = server.get("/api/v1/runs/7/story").await;
    assert_eq!((answer.status, answer.problem().kind.as_str()), (404, "/problems/no-such-run"));
}

#[tokio::test]
async fn creating_a_run_returns_its_token() {
    let server = Server::start().await;
    let answer = server.post_spec(QUICK).await;
    let token = answer.header("interleave-run-token");
    assert!(token.len() >= 32, "{answer:?}");
    let cookies: Vec<&String> =
        answer.headers.iter().filter(|(name, _)| name == "set-cookie").map(|(_, value)| value).collect();
    assert!(cookies.iter().any(|cookie| cookie.contains(token)), "{cookies:?}");
    for cookie in cookies {
        assert!(cookie.contains("HttpOnly") && cookie.contains("SameSite=Lax"), "{cookie}");
        // The session cookie covers every call that starts runs.
        assert_eq!(cookie.starts_with("interleave-session"), cookie.contains("Path=/api/v1;"), "{cookie}");
    }
}

#[tokio::test]
async fn runs_are_paged_newest_first() {
    let server = Server::start().await;
    let mut started = Vec::new();
    for _ in 0..5 {
        let id = server.run(QUICK).await;
        server.finished(&id).await;
        started.insert(0, id);
    }
    let mut listed = Vec::new();
    let mut path = "/api/v1/runs?limit=2".to_owned();
    loop {
        let page: Value = server.get(&path).await.json();
        let ids = page["runs"].as_array().unwrap().iter().map(|run| run["id"].as_str().unwrap().to_owned());
        listed.extend(ids);
        let Some(next) = page["next"].as_str() else { break };
        path = format!("/api/v1/runs?limit=2&before={next}");
    }
    assert_eq!(listed, started);
}

#[tokio::test]
async fn run_can_be_cancelled_and_deleted() {
    let server = Server::start().await;
    let id = server.run(SLOW).await;
    let (cancel, forget) = (format!("POST /api/v1/runs/{id}/cancel"), format!("DELETE /api/v1/runs/{id}"));
    let refused = server.send(&forget, &[], b"").await;
    assert_eq!((refused.status, refused.problem().kind.as_str()), (409, "/problems/still-running"));
    assert_eq!(server.send(&cancel, &[], b"").await.status, 200);
    assert_eq!(server.finished(&id).await.state, RunState::Interrupted);
    let refused = server.send(&cancel, &[], b"").await;
    assert_eq!((refused.status, refused.problem().kind.as_str()), (409, "/problems/already-over"));
    assert_eq!(server.send(&forget, &[], b"").await.status, 204);
    assert_eq!(server.get(&format!("/api/v1/runs/{id}")).await.status, 404);
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn concurrent_deletes_never_conflict() {
    let server = Server::start().await;
    for _ in 0..10 {
        let id = server.run(QUICK).await;
        server.finished(&id).await;
        let forget = format!("DELETE /api/v1/runs/{id}");
        let (one, other) = futures::join!(server.send(&forget, &[], b""), server.send(&forget, &[], b""));
        for answer in [one, other] {
            assert!([204, 404].contains(&answer.status), "{answer:?}");
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn full_queue_sends_retry_after() {
    let server = Server::start().await;
    let mut queued = 0;
    for _ in 0..1_000 {
        let answer = server.post_spec(SLOW).await;
        match answer.status {
            201 => {}
            202 => queued += 1,
            429 => {
                assert_eq!(answer.problem().kind, "/problems/queue-full");
                assert!(!answer.header("retry-after").is_empty() && queued > 0);
                return;
            }
            _ => panic!("{answer:?}"),
        }
    }
    panic!("a thousand runs were queued");
}

#[tokio::test]
async fn health_is_served_at_both_paths() {
    let server = Server::start().await;
    for path in ["/healthz", "/readyz", "/metrics"] {
        let (at_root, in_api) = (server.get(path).await, server.get(&format!("/api/v1{path}")).await);
        assert_eq!((at_root.status, in_api.status), (200, 200), "{path}");
        assert_eq!(at_root.header("content-type"), in_api.header("content-type"), "{path}");
    }
}

#[tokio::test]
async fn run_can_be_pinned_and_unpinned() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    assert!(!server.finished(&id).await.pinned);
    let (pin, unpin) = (format!("PUT /api/v1/runs/{id}/pin"), format!("DELETE /api/v1/runs/{id}/pin"));
    for _ in 0..2 {
        let answer = server.send(&pin, &[], b"").await;
        assert_eq!(answer.status, 200, "{answer:?}");
        assert!(answer.json::<RunSummary>().pinned, "pinning is idempotent");
    }
    assert!(server.finished(&id).await.pinned, "it is kept");
    assert!(!server.send(&unpin, &[], b"").await.json::<RunSummary>().pinned);
    let refused = server.send("PUT /api/v1/runs/nobody/pin", &[], b"").await;
    assert_eq!(refused.status, 404, "{refused:?}");
}

#[tokio::test]
async fn wait_returns_the_finished_run() {
    let server = Server::start().await;
    let started = server.post_spec(QUICK).await;
    let path = started.header("location");
    let response: RunSummary = server.get(&format!("{path}?wait=60")).await.json();
    assert!(response.state.is_over() && response.verdict.is_some(), "{response:?}");
    assert_eq!(server.get(&format!("{path}?wait=61")).await.status, 400);
}

#[tokio::test]
async fn waiting_is_limited_and_ends_on_shutdown() {
    let server = Server::start().await;
    let path = format!("/api/v1/runs/{}?wait=60", server.run(SLOW).await);
    let mut waiting: FuturesUnordered<_> = (0..=WAITING_MAX).map(|_| server.get(&path)).collect();
    let response = waiting.next().await.unwrap();
    assert!(!response.json::<RunSummary>().state.is_over(), "{response:?}");
    // One request got no permit, which shows that all the others have one.
    server.stop.cancel();
    while let Some(response) = waiting.next().await {
        assert!(!response.json::<RunSummary>().state.is_over(), "{response:?}");
    }
}
