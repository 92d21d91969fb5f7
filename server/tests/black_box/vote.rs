//! Tests votes: a room predicts the outcome of a run, and then sees who was right.

use model::journal::wire::Followed;
use model::spec::catalog::Catalog;
use server::class::ClassOptions;
use server::class::talk::{Stop, Talk};
use server::http::share::{JOIN, Share, TEACHER};

use super::client::{Server, TestResponse, main_text};

const JSON: (&str, &str) = ("Content-Type", "application/json");
const FORM: (&str, &str) = ("Content-Type", "application/x-www-form-urlencoded");
/// A run that breaks, as a lab page's address and as a spec.
const LINK: &str = "/labs/concurrency?scenario=stock%26strategy=unprotected%26schedule=recorded%26choices=\
                    buyer-1/read%25231,buyer-2/read%25231,buyer-1/write%25231,buyer-2/write%25231";
const SPEC: &str = r#"{ "lab": "concurrency", "scenario": "stock", "strategy": "unprotected", "pace": "instant",
    "schedule": { "kind": "recorded", "choices": ["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1"] } }"#;

// Markup that shows a page's state, independent of its wording.
const BALLOT: &str = r#"name="guess""#;
const OWN_VOTE: &str = r#" aria-pressed="true""#;
const OUTCOME: &str = r#"class="came-out""#;
const RUN_BUTTON: &str = r#"id="run""#;
const ALERT: &str = r#"role="alert""#;
const QUESTION: &str = r#"<p class="question">"#;
const PREVIEW: &str = r#"<figure class="preview">"#;
const NEXT_SQL: &str = r#"<pre class="next">"#;

struct Room {
    server: Server,
    code: String,
    teacher: String,
}

impl Room {
    async fn open() -> Self {
        Self::with(None).await
    }

    async fn with(talk: Option<Talk>) -> Self {
        let share = Share::new(Vec::new());
        let code = share.code().to_owned();
        let teacher = share.teacher_path().rsplit('/').next().unwrap().to_owned();
        Self { server: Server::of_class(ClassOptions { share: Some(share), talk }).await, code, teacher }
    }

    async fn ask(&self, link: &str) -> TestResponse {
        let body = format!("link={link}");
        self.server.send("POST /room/ask", &[(TEACHER, &self.teacher), FORM], body.as_bytes()).await
    }

    /// Votes with this cookie. Returns the response and the cookie that it sets.
    async fn vote(&self, question: u64, guess: &str, cookie: &str) -> (TestResponse, String) {
        let body = format!("question={question}&guess={guess}");
        let headers = [(JOIN, self.code.as_str()), FORM, ("Cookie", cookie)];
        let answer = self.server.send("POST /vote", &headers, body.as_bytes()).await;
        let given = if answer.status == 303 { answer.header("set-cookie") } else { "" };
        let cookie = given.split(';').next().unwrap_or_default().to_owned();
        (answer, cookie)
    }

    async fn voters_page(&self, cookie: &str) -> String {
        self.server.send("GET /vote", &[(JOIN, &self.code), ("Cookie", cookie)], b"").await.body
    }

    async fn teachers_page(&self) -> String {
        self.server.send("GET /vote", &[(TEACHER, &self.teacher)], b"").await.body
    }

    async fn catalog(&self) -> Catalog {
        self.server.send("GET /api/v1/catalog", &[(JOIN, &self.code)], b"").await.json()
    }

    /// Runs the question's spec to its end.
    async fn run(&self) {
        let headers = [JSON, (TEACHER, self.teacher.as_str())];
        let started = self.server.send("POST /api/v1/runs", &headers, SPEC.as_bytes()).await;
        assert!([201, 202].contains(&started.status), "{started:?}");
        let id = started.header("location").rsplit('/').next().unwrap().to_owned();
        self.server.feed_as(&id, 0, Some((TEACHER, &self.teacher))).await.unwrap().entries().await;
    }
}

#[tokio::test]
async fn welcome_page_announces_an_open_vote() {
    let room = Room::open().await;
    let welcome = async || room.server.send("GET /class", &[(JOIN, &room.code)], b"").await.body;
    let quiet = welcome().await;
    assert!(!quiet.contains(BALLOT) && quiet.contains("href=\"/vote\""), "{quiet}");
    room.ask(LINK).await;
    let asked = welcome().await;
    assert!(asked.contains(BALLOT), "{asked}");
    room.run().await;
    assert!(!welcome().await.contains(BALLOT), "the run has begun");
    insta::assert_snapshot!(main_text(&quiet));
}

#[tokio::test]
async fn voters_see_who_was_right() {
    let room = Room::open().await;
    let empty = room.voters_page("").await;
    assert!(!empty.contains(BALLOT), "{empty}");
    let asked = room.ask(LINK).await;
    assert_eq!((asked.status, asked.header("location")), (303, "/vote"), "{asked:?}");
    assert!(room.voters_page("").await.contains(BALLOT));

    let (_, wrong) = room.vote(1, "it-holds", "").await;
    let (_, right) = room.vote(1, "it-holds", "").await;
    let (_, again) = room.vote(1, "it-breaks", &right).await;
    assert_eq!(again, right, "a browser has one vote, and may change it");
    let voted = room.voters_page(&right).await;
    let place = |words: &str| voted.find(words).expect(words);
    assert!(place("buyer-1") < place(OWN_VOTE), "the setup comes before the vote: {voted}");
    let before = room.teachers_page().await;
    assert!(
        before.contains(&format!("{}2 ", server::class::plain::COUNT)) && !before.contains("<meter"),
        "the distribution is hidden: {before}"
    );

    room.run().await;
    let after = room.teachers_page().await;
    assert_eq!(after.matches("value=\"1\"></meter>").count(), 2, "{after}");
    let (right_page, wrong_page) = (room.voters_page(&right).await, room.voters_page(&wrong).await);
    assert!(right_page.contains(OUTCOME) && wrong_page.contains(OUTCOME), "{right_page}");
    let (late, _) = room.vote(1, "it-breaks", &wrong).await;
    assert!(late.body.contains(ALERT), "{late:?}");
    let pages = [empty, voted, right_page, wrong_page, late.body];
    insta::assert_snapshot!(pages.map(|page| main_text(&page)).join("\n"));
}

#[tokio::test]
async fn cancelled_run_keeps_its_votes() {
    let room = Room::open().await;
    room.ask("/labs/concurrency?scenario=stock%26strategy=unprotected%26schedule=by-hand").await;
    room.vote(1, "it-breaks", "").await;
    let spec = r#"{ "lab": "concurrency", "scenario": "stock", "strategy": "unprotected", "schedule": { "kind": "by-hand" } }"#;
    let headers = [JSON, (TEACHER, room.teacher.as_str())];
    let started = room.server.send("POST /api/v1/runs", &headers, spec.as_bytes()).await;
    let id = started.header("location").rsplit('/').next().unwrap();
    assert!(!room.teachers_page().await.contains(RUN_BUTTON), "the run is in progress");
    room.server.send(&format!("POST /api/v1/runs/{id}/cancel"), &headers, b"{}").await;
    room.server.feed_as(id, 0, Some((TEACHER, &room.teacher))).await.unwrap().entries().await;
    let stopped = room.teachers_page().await;
    assert!(stopped.contains(RUN_BUTTON) && stopped.contains("value=\"1\"></meter>"), "{stopped}");
}

#[tokio::test]
async fn rejected_vote_gives_the_reason() {
    let room = Room::open().await;
    room.ask(LINK).await;
    let (passed, _) = room.vote(7, "it-holds", "").await;
    assert!(passed.body.contains(ALERT), "{passed:?}");
    let (unknown, _) = room.vote(1, "%3Cscript%3E", "").await;
    assert!(unknown.body.contains(ALERT), "{unknown:?}");
    insta::assert_snapshot!([passed, unknown].map(|page| main_text(&page.body)).join("\n"));
}

#[tokio::test]
async fn only_the_teacher_asks_about_a_lab() {
    let room = Room::open().await;
    let mut alerts = Vec::new();
    for (link, fact) in [
        ("https://elsewhere.example/", ""),
        ("/labs/nowhere", "nowhere"),
        ("/labs/concurrency?buyers=900", "buyers"),
    ] {
        let refused = room.ask(link).await;
        assert!(refused.status == 200 && refused.body.contains("role=\"alert\""), "{refused:?}");
        let alert = refused.body.split_once(ALERT).unwrap().1.split(['>', '<']).nth(1).unwrap().to_owned();
        assert!(alert.contains(fact), "{link}: {alert}");
        alerts.push(alert);
    }
    insta::assert_snapshot!(alerts.join("\n"));
    let body = format!("link={LINK}");
    let guest = room.server.send("POST /room/ask", &[(JOIN, &room.code), FORM], body.as_bytes()).await;
    assert_eq!(guest.status, 403, "{guest:?}");
    assert!(!room.voters_page("").await.contains(BALLOT));
    assert_eq!(Server::start().await.get("/vote").await.status, 404);
}

#[tokio::test]
async fn earlier_question_keeps_its_votes() {
    let room = Room::open().await;
    room.ask(LINK).await;
    let (_, voter) = room.vote(1, "it-breaks", "").await;
    room.ask("/labs/outbox").await;
    assert!(room.voters_page(&voter).await.contains(BALLOT));
    room.ask(LINK).await;
    assert!(room.voters_page(&voter).await.contains(OWN_VOTE));
    room.run().await;
    room.ask("/labs/outbox").await;
    let response = room.voters_page(&voter).await;
    assert!(response.contains(BALLOT) && !response.contains(OUTCOME), "{response}");
    insta::assert_snapshot!(main_text(&response));
    // Asking an answered question again starts a new vote.
    room.ask(LINK).await;
    assert!(!room.voters_page(&voter).await.contains(OWN_VOTE));
}

#[tokio::test]
async fn talk_shows_the_result_before_moving_on() {
    let stop = |title: &str, link: &str, ask| Stop {
        title: title.into(),
        link: link.into(),
        notes: String::new(),
        ask,
        ..Stop::default()
    };
    let link = LINK.replace("%26", "&").replace("%25", "%");
    let stops = vec![stop("One", &link, true), stop("Two", "/lessons", false)];
    let room = Room::with(Some(Talk { title: "A talk".into(), stops })).await;
    let go = async |to: &str| {
        let answer = room.server.send(&format!("GET /talk/{to}"), &[(TEACHER, &room.teacher)], b"").await;
        answer.header("location").to_owned()
    };
    let led = async || -> Option<String> {
        let response = room.server.send("GET /api/v1/follow", &[(JOIN, &room.code)], b"").await;
        response.json::<Followed>().page
    };
    assert_eq!(go("next").await, "/vote");
    assert_eq!(led().await.as_deref(), Some("/vote?follow=1"), "following screens show the vote");
    insta::assert_snapshot!(main_text(&room.voters_page("").await));
    room.vote(1, "it-breaks", "").await;
    room.run().await;
    assert!(led().await.is_some_and(|page| page.starts_with("/runs/")));
    let follows = room.server.send("GET /vote?follow=1", &[(JOIN, &room.code)], b"").await;
    assert_eq!((follows.status, follows.header("location")), (303, "/follow"), "and goes on to the run");
    assert_eq!(go("next").await, "/vote", "first the room sees who was right");
    assert_eq!(led().await.as_deref(), Some("/vote?follow=1"));
    assert_eq!(go("next").await, "/lessons");
    assert_eq!(go("back").await, "/vote");
    assert!(room.teachers_page().await.contains(OUTCOME), "the answer is still there");
    assert_eq!(go("again").await, "/vote");
    assert!(!room.teachers_page().await.contains(OUTCOME), "the vote starts anew");
    room.run().await;
    assert_eq!(go("next").await, "/lessons", "without votes there is no result page");
}

#[tokio::test]
async fn teacher_only_error_is_an_html_page() {
    let room = Room::open().await;
    let page = room.server.send("GET /room", &[(JOIN, &room.code), ("Accept", "text/html")], b"").await;
    assert_eq!(page.status, 403, "{page:?}");
    insta::assert_snapshot!(main_text(&page.body));
}

#[tokio::test]
async fn next_key_shows_the_result_without_a_talk() {
    let room = Room::open().await;
    let (teacher, guest) = ([(TEACHER, room.teacher.as_str())], [(JOIN, room.code.as_str())]);
    let followed = async || room.server.send("GET /follow", &guest, b"").await.header("location").to_owned();
    room.ask(LINK).await;
    room.vote(1, "it-breaks", "").await;
    room.run().await;
    assert_eq!(room.server.send("GET /talk/next", &guest, b"").await.status, 204);
    assert_eq!(room.server.send("GET /talk/next", &teacher, b"").await.header("location"), "/vote");
    assert!(followed().await.starts_with("/vote") && room.teachers_page().await.contains(OUTCOME));
    assert!(
        room.server.send("GET /room/answer", &teacher, b"").await.header("location").starts_with("/runs/")
    );
    assert!(followed().await.starts_with("/runs/"));
    room.server.send("GET /talk/next", &teacher, b"").await;
    assert!(followed().await.starts_with("/vote"));
}

#[tokio::test]
async fn shared_server_marks_its_pages() {
    let room = Room::open().await;
    assert!(
        room.server
            .send("GET /", &[(JOIN, &room.code)], b"")
            .await
            .body
            .contains("<html lang=\"en\" data-shared")
    );
    assert!(!Server::start().await.get("/").await.body.contains("data-shared"));
    let led = room.server.send("GET /class", &[(TEACHER, &room.teacher)], b"").await;
    assert_eq!(led.header("location"), "/room");
}

/// The part of a page between `start` and the next `end`.
fn between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    page.split_once(start).and_then(|(_, rest)| rest.split_once(end)).expect(page).0
}

#[tokio::test]
async fn open_vote_hides_the_strategy() {
    let room = Room::open().await;
    let catalog = room.catalog().await;
    let card = catalog.strategy("stock", "unprotected").unwrap();
    let (title, idea) = (card.title.clone(), card.idea.clone());
    room.ask(LINK).await;
    let open = room.voters_page("").await;
    assert!(open.find(PREVIEW).expect("a preview") < open.find(BALLOT).expect("the answers"), "{open}");
    let preview = between(&open, PREVIEW, "</figure>");
    assert!(preview.contains("<svg") && preview.contains("buyer-2"), "{preview}");
    for (value, label) in [("it-holds", ">Yes"), ("it-breaks", ">No")] {
        assert!(between(&open, &format!("value=\"{value}\""), "</button>").ends_with(label), "{open}");
    }
    assert_eq!(between(&room.teachers_page().await, PREVIEW, "</figure>"), preview);
    let text = main_text(&open);
    assert!(!text.contains(&title) && !text.contains(&idea), "{text}");
    room.run().await;
    let closed = room.voters_page("").await;
    assert!(closed.contains(&title) && closed.contains(&idea), "{closed}");
}

#[tokio::test]
async fn preview_stops_before_the_deciding_write() {
    let room = Room::open().await;
    for strategy in ["unprotected", "optimistic"] {
        room.ask(&LINK.replace("unprotected", strategy)).await;
        let page = room.voters_page("").await;
        assert!(page.contains("Next, buyer-2 runs"), "{page}");
        assert!(between(&page, NEXT_SQL, "</pre>").starts_with("update"), "{page}");
        let so_far = between(&page, "<details>", "</details>");
        assert!(so_far.contains("buyer-1: update") && !so_far.contains("buyer-2: update"), "{so_far}");
    }
}

#[tokio::test]
async fn live_and_manual_runs_have_no_preview() {
    let room = Room::open().await;
    for schedule in ["live", "by-hand"] {
        let link = format!("/labs/concurrency?scenario=stock%26strategy=unprotected%26schedule={schedule}");
        assert_eq!(room.ask(&link).await.status, 303, "{schedule}");
        let page = room.voters_page("").await;
        assert!(page.contains(QUESTION) && !page.contains(PREVIEW), "{page}");
    }
}

#[tokio::test]
async fn every_scenario_has_its_own_question() {
    let room = Room::open().await;
    let mut questions = vec!["Will every invariant hold?".to_owned()];
    for card in room.catalog().await.scenarios {
        let link = format!("/labs/{}?scenario={}%26schedule=by-hand", card.lab, card.name);
        assert_eq!(room.ask(&link).await.status, 303, "{link}");
        let question = between(&room.voters_page("").await, QUESTION, "</p>").to_owned();
        assert!(!questions.contains(&question), "{link}: {question}");
        questions.push(question);
    }
}
