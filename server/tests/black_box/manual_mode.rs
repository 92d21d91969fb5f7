//! Tests manual mode over HTTP: offers, moves and refusals.

use model::journal::event::{Event, OutageMode, OutageTarget};
use model::journal::manual::{ActiveOutage, InFlightPosition, Mover, Offer};
use model::journal::wire::{Frame, Problem, RunState, RunSummary};
use server::http::share::{JOIN, Share, TEACHER};

use super::client::{Feed, SLOW, Server, TestResponse};

const JSON: (&str, &str) = ("Content-Type", "application/json");
const MANUAL: &str = r#"{"strategy":"unprotected","schedule":{"kind":"by-hand"}}"#;

impl Server {
    async fn post_move(&self, id: &str, body: &str, keys: &[(&str, &str)]) -> TestResponse {
        let headers = [&[JSON], keys].concat();
        self.send(&format!("POST /api/v1/runs/{id}/hand"), &headers, body.as_bytes()).await
    }

    async fn choose(&self, id: &str, number: u64, actor: &str) -> TestResponse {
        let body = format!(
            r#"{{"move_id":"{number}-{actor}","expect":{number},"kind":"choose","actor":"{actor}"}}"#
        );
        self.post_move(id, &body, &[]).await
    }
}

/// Returns the next offer at which the run waits, and the seq of the last entry before it.
async fn next_offer(feed: &mut Feed) -> (Offer, u64) {
    let mut seq = 0;
    loop {
        match feed.next().await.expect("the feed is open") {
            Frame::Entries { entries } => seq = entries.last().expect("entries").seq,
            Frame::Offer { offer } if matches!(offer.mover, Mover::Manual | Mover::Everybody) => {
                return (offer, seq);
            }
            Frame::Bye { reason, .. } => panic!("{reason}"),
            _ => {}
        }
    }
}

fn refusal(answer: &TestResponse) -> (u16, String) {
    let Problem { kind, status, .. } = answer.problem();
    (status, kind)
}

#[tokio::test]
async fn manual_steps_cause_a_lost_update() {
    let server = Server::start().await;
    let id = server.run(MANUAL).await;
    let mut feed = server.feed(&id, 0).await;
    for actor in ["buyer-1", "buyer-2", "buyer-1", "buyer-2"] {
        let (offer, _) = next_offer(&mut feed).await;
        let shown: Offer = server.get(&format!("/api/v1/runs/{id}/hand")).await.json();
        assert_eq!(shown, offer);
        let made = server.choose(&id, offer.number, actor).await;
        assert_eq!(made.status, 200, "{made:?}");
        assert!(made.json::<Offer>().number > offer.number);
        let again = server.choose(&id, offer.number, actor).await;
        if again.status == 200 {
            assert_eq!(again.body, made.body, "a repeated move has no effect");
        }
    }
    let entries = feed.entries().await;
    let Event::Verdict(verdict) = &entries.last().expect("entries").event else { panic!("{entries:?}") };
    assert!(!verdict.holds());
    assert_eq!(refusal(&server.choose(&id, 99, "buyer-1").await), (409, "/problems/no-hand".into()));
}

#[tokio::test]
async fn offer_follows_its_entries() {
    let server = Server::start().await;
    let id = server.run(MANUAL).await;
    let mut feed = server.feed(&id, 0).await;
    let (first, seq) = next_offer(&mut feed).await;
    assert_eq!(first.seq, seq);
    assert_eq!(server.choose(&id, first.number, "buyer-1").await.status, 200);
    let (second, seq) = next_offer(&mut feed).await;
    assert_eq!(second.seq, seq);
    let mut late = server.feed(&id, seq).await;
    loop {
        match late.next().await.expect("the feed is open") {
            Frame::Offer { offer } => {
                break assert_eq!(offer, second, "a later client gets the latest offer");
            }
            Frame::Hello { .. } => {}
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn invalid_moves_are_rejected() {
    let server = Server::start().await;
    let id = server.run(MANUAL).await;
    let (offer, _) = next_offer(&mut server.feed(&id, 0).await).await;
    let number = offer.number;
    let passed = server.choose(&id, number + 1, "buyer-1").await;
    assert_eq!(refusal(&passed), (409, "/problems/offer-passed".into()));
    let unknown = server.choose(&id, number, "buyer-9").await;
    assert_eq!(refusal(&unknown), (422, "/problems/bad-move".into()));
    assert_eq!(unknown.problem().faults[0].field, "actor");
    let wrong = server.post_move(&id, r#"{"move_id":"m","kind":"jump"}"#, &[]).await;
    assert_eq!(refusal(&wrong), (422, "/problems/bad-move".into()));
    assert!(wrong.problem().detail.contains("jump"), "{wrong:?}");
    let huge = format!(r#"{{"move_id":"{}"}}"#, "x".repeat(10_000));
    assert_eq!(refusal(&server.post_move(&id, &huge, &[]).await), (413, "/problems/too-large".into()));
    let path = format!("POST /api/v1/runs/{id}/hand");
    assert_eq!(refusal(&server.send(&path, &[], b"{}").await), (415, "/problems/not-json".into()));
    let nobody = server.choose("01997d3e-8f00-7000-8000-000000000001", 1, "buyer-1").await;
    assert_eq!(refusal(&nobody), (404, "/problems/no-such-run".into()));
    let live = server.run(SLOW).await;
    let (offer, _) = next_offer(&mut server.feed_with_offers(&live).await).await;
    let refused = server.choose(&live, offer.number, "buyer-1").await;
    assert_eq!(refusal(&refused), (409, "/problems/no-hand".into()));
    assert!(refused.problem().detail.contains("live"), "{refused:?}");
}

#[tokio::test]
async fn only_owner_and_teacher_may_move_a_run() {
    let share = Share::new(Vec::new());
    let code = share.code().to_owned();
    let teacher = share.teacher_path().rsplit('/').next().unwrap().to_owned();
    let server = Server::shared(share).await;
    let started = server.send("POST /api/v1/runs", &[JSON, (JOIN, &code)], MANUAL.as_bytes()).await;
    let token = started.header("interleave-run-token").to_owned();
    let id = started.json::<RunSummary>().id;
    let step = |name: &str| format!(r#"{{"move_id":"{name}","kind":"pause"}}"#);
    let other = server.post_move(&id, &step("other"), &[(JOIN, &code)]).await;
    assert_eq!(refusal(&other), (403, "/problems/not-yours".into()));
    let wrong =
        server.post_move(&id, &step("wrong"), &[(JOIN, &code), ("interleave-run-token", "guess")]).await;
    assert_eq!(refusal(&wrong), (403, "/problems/not-yours".into()));
    for key in [("interleave-run-token", token.as_str()), (TEACHER, teacher.as_str())] {
        let answer = server.post_move(&id, &step(key.0), &[(JOIN, &code), key]).await;
        // The run may not accept moves yet (409), but the owner must never get 403.
        assert!([200, 409].contains(&answer.status), "{answer:?}");
    }
}

#[tokio::test]
async fn waiting_manual_run_can_be_cancelled() {
    let server = Server::start().await;
    let id = server.run(MANUAL).await;
    next_offer(&mut server.feed(&id, 0).await).await;
    assert_eq!(server.send(&format!("POST /api/v1/runs/{id}/cancel"), &[], b"").await.status, 200);
    server.feed(&id, 0).await.entries().await;
    let run: RunSummary = server.get(&format!("/api/v1/runs/{id}")).await.json();
    assert_eq!(run.state, RunState::Interrupted);
}

#[tokio::test]
async fn messages_can_be_held_but_not_overtake() {
    let server = Server::start().await;
    let spec = r#"{"lab":"messages","scenario":"order-status","strategy":"partitioned",
                   "workload":{"partitions":1},"schedule":{"kind":"by-hand"}}"#;
    let id = server.run(spec).await;
    let mut feed = server.feed(&id, 0).await;
    for _ in 0..2 {
        let (offer, _) = next_offer(&mut feed).await;
        assert_eq!(server.choose(&id, offer.number, "publisher").await.status, 200);
    }
    let (offer, _) = next_offer(&mut feed).await;
    let cards = offer.in_flight.expect("a tray");
    let (first, second) = (&cards[0].name, &cards[1].name);
    let in_flight = |move_id: &str, fields: String| {
        let number = offer.number;
        format!(r#"{{"move_id":"{move_id}","expect":{number},"kind":"tray",{fields}}}"#)
    };
    let put = in_flight("m-1", format!(r#""act":"put","card":"{second}","before":"{first}""#));
    let overtakes = server.post_move(&id, &put, &[]).await;
    assert_eq!(refusal(&overtakes), (409, "/problems/move-refused".into()));
    insta::assert_snapshot!(overtakes.problem().detail);
    let wrong = in_flight("m-2", format!(r#""act":"burn","card":"{first}","before":7"#));
    let faults = server.post_move(&id, &wrong, &[]).await.problem().faults;
    let fields: Vec<&str> = faults.iter().map(|fault| fault.field.as_str()).collect();
    assert_eq!(fields, ["act", "before"], "{faults:?}");
    assert!(faults[0].message.contains("hold, release, put"), "{faults:?}");
    let nowhere = in_flight("m-3", r#""act":"hold","card":"order-9.paid""#.into());
    let unknown = server.post_move(&id, &nowhere, &[]).await;
    assert_eq!(refusal(&unknown), (422, "/problems/bad-move".into()));
    assert_eq!(unknown.problem().faults[0].field, "card");
    let hold = in_flight("m-4", format!(r#""act":"hold","card":"{first}""#));
    let held = server.post_move(&id, &hold, &[]).await;
    assert_eq!(held.status, 200, "{held:?}");
    assert_eq!(held.json::<Offer>().in_flight.expect("a tray")[0].at, InFlightPosition::Held);
}

#[tokio::test]
async fn outage_can_be_injected_and_lifted() {
    let server = Server::start().await;
    let spec = r#"{"lab":"outbox","scenario":"order-placed","strategy":"outbox-polling","pace":"watch",
                   "workload":{"services":2,"orders":200},"schedule":{"kind":"live"}}"#;
    let id = server.run(spec).await;
    let mut feed = server.feed_with_offers(&id).await;
    loop {
        match feed.next().await.expect("the feed is open") {
            Frame::Offer { offer } => break assert_eq!(offer.may_cut, [OutageTarget::Broker]),
            Frame::Bye { reason, .. } => panic!("{reason}"),
            _ => {}
        }
    }
    let on =
        |kind: &str, port: &str| format!(r#"{{"move_id":"{kind}-{port}","kind":"{kind}","port":"{port}"}}"#);
    let cut = server.post_move(&id, &on("inject", "broker"), &[]).await;
    assert_eq!(
        cut.json::<Offer>().down,
        [ActiveOutage { port: OutageTarget::Broker, manner: OutageMode::Cut }]
    );
    let database = server.post_move(&id, &on("inject", "database"), &[]).await;
    assert_eq!(refusal(&database), (409, "/problems/move-refused".into()));
    insta::assert_snapshot!(database.problem().detail);
    let wrong = server.post_move(&id, &on("inject", "moon"), &[]).await;
    assert_eq!(refusal(&wrong), (422, "/problems/bad-move".into()));
    assert!(wrong.problem().detail.contains("database, broker"), "{wrong:?}");
    assert_eq!(server.post_move(&id, &on("lift", "broker"), &[]).await.json::<Offer>().down, []);
    server.send(&format!("POST /api/v1/runs/{id}/cancel"), &[], b"").await;
    let entries = feed.entries().await;
    let is_cut = |event: &Event| matches!(event, Event::OutageBegan(outage) if outage.manual);
    assert!(entries.iter().any(|entry| is_cut(&entry.event)), "the outage is in the journal");
}
