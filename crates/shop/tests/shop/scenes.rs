//! Plays every side of every scene, and checks its ending against the tables and its code against the journal's SQL.

use std::fmt::Write;

use futures::future::join_all;
use model::journal::event::Sql;
use model::shop::scenes::{CHAPTERS, SceneSpec};
use model::shop::{
    CodeLine, FrameDetails, Listing, OrderRequest, PlayState, ScenePlay, SceneRequest, StepKind, TraceStep,
};
use serde_json::{Value as Json, json};

use crate::harness::{Server, TestShop};

impl TestShop {
    pub(crate) fn open(&self, scene: &str, side: usize, play: bool) -> ScenePlay {
        self.open_scene(&SceneRequest::new(scene, side, play)).expect("a play")
    }

    pub(crate) async fn play_when(&self, holds: impl Fn(&ScenePlay) -> bool) -> ScenePlay {
        self.until("the awaited play", |_| self.scene().is_some_and(|play| holds(&play))).await;
        self.scene().expect("a play")
    }

    async fn ended(&self) -> ScenePlay {
        let play = self.play_when(|play| play.state != PlayState::Playing).await;
        assert_eq!(
            play.state,
            PlayState::Ended,
            "{} {}: {:?} {}",
            play.scene,
            play.side,
            play.error,
            json!(self.steps_of(&play))
        );
        play
    }

    /// The steps of a play, with the SQL of their journal entries.
    fn steps_of(&self, play: &ScenePlay) -> Vec<TraceStep> {
        play.traces.iter().flat_map(|trace| self.trace(trace.order_id).expect("a trace").steps).collect()
    }
}

fn has_step(kind: StepKind) -> impl Fn(&ScenePlay) -> bool {
    move |play| play.traces.iter().flat_map(|trace| &trace.steps).any(|step| step.kind == kind)
}

fn with_values(sql: &Sql) -> String {
    let values = sql.values.iter().enumerate().rev();
    values.fold(sql.text.to_string(), |text, (index, value)| {
        text.replace(&format!("${}", index + 1), &value.to_string())
    })
}

fn with_remark(line: &CodeLine) -> String {
    line.remark.as_ref().map_or_else(|| line.text.clone(), |remark| format!("{} -- {remark}", line.text))
}

/// A listing as a reader sees it.
fn printed(listing: &Listing) -> String {
    let mut text = listing.title.clone();
    for line in &listing.lines {
        let mark = |is_set, sign| if is_set { sign } else { ' ' };
        let margin =
            String::from_iter([mark(line.is_added, '+'), mark(line.decides, '>'), mark(line.is_wrong, '!')]);
        write!(text, "\n{margin} {:56}{}", with_remark(line), line.result.as_deref().unwrap_or(""))
            .expect("a string");
    }
    text
}

fn check_code(listing: &Listing, steps: &[TraceStep], breaks: bool) {
    let text = printed(listing);
    let count = |holds: fn(&CodeLine) -> bool| listing.lines.iter().filter(|line| holds(line)).count();
    assert!(
        listing.lines.len() <= 16 && count(|line| with_remark(line).chars().count() > 54) == 0,
        "too large: {text}"
    );
    assert!((1..=4).contains(&count(|line| line.result.is_some())), "{text}");
    assert!(count(|line| line.decides) >= 2, "{text}");
    assert_eq!(count(|line| line.text.starts_with("begin")), count(|line| line.text == "commit"), "{text}");
    assert_eq!(count(|line| line.is_wrong && line.decides), usize::from(breaks), "{text}");
    assert!(!breaks || count(|line| line.is_added) == 0, "{text}");
    for lines in listing.lines.chunk_by(|_, next| next.text.starts_with(' ')) {
        let line = &lines[0];
        assert!(lines.iter().all(|it| it.is_skipped == line.is_skipped), "{text}");
        assert!(
            !line.is_skipped || lines[lines.len() - 1].result.is_some(),
            "a skipped line says so: {text}"
        );
        assert!(steps.iter().any(|step| step.seq == line.seq), "{line:?} has no step");
        assert_eq!(line.statement.is_none(), line.text.starts_with("--"), "{line:?}");
        let Some(whole) = &line.statement else { continue };
        // A skipped statement must have run in another step, and any other in its own.
        let ran = steps.iter().filter(|step| (step.seq == line.seq) != line.is_skipped);
        assert!(ran.flat_map(|step| &step.sql).any(|sql| with_values(sql) == *whole), "{line:?} did not run");
        assert!(
            lines.iter().all(|it| it.statement.is_some() || it.remark.is_some()),
            "an unlabelled clause: {text}"
        );
        let shown = lines
            .iter()
            .filter(|line| line.statement.is_some())
            .map(|line| line.text.trim())
            .collect::<Vec<_>>()
            .join(" ");
        let rest = shown.split('…').try_fold(whole.as_str(), |rest, part| Some(rest.split_once(part)?.1));
        assert!(rest.is_some(), "{shown} is not in {whole}");
    }
}

/// Plays all sides of some scenes on one shop. `--nocapture` prints their code.
async fn play(server: &Server, engine: &Json, scenes: &[&SceneSpec]) {
    let shop = server.shop(json!({ "engine": engine })).await;
    for scene in scenes {
        let mut starts = Vec::new();
        for (index, side) in scene.sides.iter().enumerate() {
            shop.open(scene.name, index, true);
            let play = shop.ended().await;
            let code = play.code.as_ref().expect("the code");
            println!("{}, {}: {}\n", scene.name, side.label, printed(code));
            check_code(code, &shop.steps_of(&play), side.breaks());
            crate::twins::check_listing(scene, index, code);
            assert!(play.results.iter().map(|result| &result.trigger).eq(side.presses));
            let sample = shop.audited().await.sample;
            let verdict = play.results.last().expect("a verdict");
            assert_eq!(
                (verdict.went_wrong(), verdict.anomalies),
                (side.breaks(), sample.anomalies),
                "{}",
                scene.name
            );
            assert_eq!(play.traces.len() as u64, sample.counters.orders + sample.counters.requests_replayed);
            let requests: Vec<_> = play.traces.iter().map(|trace| &trace.steps[0]).collect();
            assert_eq!(requests.iter().any(|step| step.replica == Some(1)), side.replicas == 2);
            starts.push((&side.presses[0], play.traces[0].order_id, requests[0].product.clone()));
        }
        assert!(starts.iter().all(|start| start.0 != starts[0].0 || *start == starts[0]), "{starts:?}");
    }
    shop.stop().await;
}

async fn play_all(engine: Json) {
    let server = Server::for_engines(engine["broker"].as_str().unwrap_or("embedded")).await;
    join_all(CHAPTERS.iter().map(|chapter| play(&server, &engine, chapter.scenes))).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn every_side_plays_on_sqlite() {
    play_all(json!({})).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn every_side_plays_on_postgres() {
    play_all(json!({ "store": "postgres" })).await;
}

/// The other brokers and lock services. Raft takes the place of the lease table, which the tests above have.
pub(crate) async fn every_side_plays(on: &str) {
    play_all(if on == "embedded" { json!({ "locks": "raft" }) } else { crate::triggers::engines(on) }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_latest_request_wins() {
    let server = Server::for_engines("embedded").await;
    let shop = server.shop(json!({ "traffic": { "orders_per_s": 20 } })).await;
    for (scene, step) in [("fencing", StepKind::Paused), ("broker-outage", StepKind::PublishFailed)] {
        shop.open(scene, 0, true);
        shop.play_when(has_step(step)).await;
    }
    for scene in SceneSpec::all() {
        shop.open(scene.name, 0, true);
        tokio::task::yield_now().await;
    }
    let opened = shop.open("second-delivery", 1, true);
    let play = shop.ended().await;
    assert_eq!((play.number, play.results.len(), play.traces.len()), (opened.number, 1, 1));
    let sample = shop.audited().await.sample;
    assert_eq!((sample.counters.orders, sample.anomalies.total()), (1, 0));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_from_outside_fails_a_play_but_not_an_open_scene() {
    let server = Server::for_engines("embedded").await;
    let shop = server.shop(json!({})).await;
    shop.open("partitioning", 0, true);
    shop.change(json!({ "protections": { "ordering": "version-check" } })).await;
    shop.trigger(json!({ "kind": "duplicate" })).await;
    shop.idle().await;
    let play = shop.scene().expect("a play");
    assert!(play.state == PlayState::Failed && play.error.is_some() && play.code.is_none(), "{play:?}");

    // The trigger waits for the scene's reset and settings.
    let opened = shop.open("second-delivery", 0, false);
    shop.trigger(json!({ "kind": "duplicate" })).await;
    let sample = shop.audited().await.sample;
    assert_eq!((sample.counters.orders, sample.anomalies.double_shipments), (1, 1));
    assert_eq!(shop.scene(), Some(opened));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_card_of_an_outage_shows_an_order_that_began_in_it() {
    let server = Server::for_engines("embedded").await;
    let shop = server.shop(json!({})).await;
    // This order's later versions meet the outage, but the stage does not draw it.
    let earlier = shop.order(OrderRequest::default(), None).await.expect("an order").id;
    shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
    shop.until("all six events", |now| now.sample.gauges.outbox_depth + now.sample.counters.published >= 6)
        .await;
    shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
    shop.idle().await;
    let snapshot: FrameDetails =
        serde_json::from_str(&shop.watch().next().await.expect("a frame")).expect("JSON");
    let shown: Vec<_> = snapshot.results.into_iter().map(|result| result.orders).collect();
    assert_eq!(shown, [[earlier + 1]; 2]);
    shop.stop().await;
}
