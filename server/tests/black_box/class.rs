//! Tests a class: the teacher's page, talks, and screens that follow the teacher.

use model::journal::wire::{Followed, View, ViewState};
use server::class::ClassOptions;
use server::class::talk::{Stop, Talk};
use server::http::share::{JOIN, Share, TEACHER};

use super::client::{Folder, QUICK, SLOW, Server};

const JSON: (&str, &str) = ("Content-Type", "application/json");

/// Starts a shared server with a talk. Also returns the join code and the teacher's key.
async fn class() -> (Server, String, String) {
    let share = Share::new(Vec::new());
    let code = share.code().to_owned();
    let teacher = share.teacher_path().rsplit('/').next().unwrap().to_owned();
    let stop = |title: &str, link: &str| Stop {
        title: title.into(),
        link: link.into(),
        notes: "<b>Say</b>".into(),
        ask: false,
        ..Stop::default()
    };
    let stops = vec![stop("One", "/labs/concurrency"), stop("Two", "/labs/outbox")];
    let talk = Talk { title: "Lost & found".into(), stops };
    (Server::of_class(ClassOptions { share: Some(share), talk: Some(talk) }).await, code, teacher)
}

async fn start(server: &Server, spec: &str, key: (&str, &str)) -> String {
    let answer = server.send("POST /api/v1/runs", &[JSON, key], spec.as_bytes()).await;
    assert!([201, 202].contains(&answer.status), "{answer:?}");
    answer.header("location").rsplit('/').next().unwrap().to_owned()
}

#[tokio::test]
async fn room_page_is_for_the_teacher_only() {
    let (server, code, teacher) = class().await;
    let page = server.send("GET /room", &[(TEACHER, &teacher)], b"").await;
    assert_eq!(page.status, 200, "{page:?}");
    assert!(page.body.contains(&code) && page.body.contains("class=\"qr\"><svg"), "{page:?}");
    let guest = server.send("GET /room", &[(JOIN, &code)], b"").await;
    assert_eq!((guest.status, guest.problem().kind.as_str()), (403, "/problems/not-told-here"));
    assert_eq!(server.get("/room").await.status, 401);
    let alone = Server::start().await.get("/room").await;
    assert_eq!(alone.status, 404, "{alone:?}");
    let join_page = server.get(&format!("/join?code={code}%22%3E%3Cscript")).await;
    assert!(join_page.body.contains(&format!("value=\"{code}&quot;&gt;&lt;script\"")), "{join_page:?}");
}

#[tokio::test]
async fn clearing_the_room_deletes_unpinned_runs() {
    let (server, code, teacher) = class().await;
    let kept = start(&server, QUICK, (JOIN, &code)).await;
    let going = start(&server, SLOW, (JOIN, &code)).await;
    let pinned = server.send(&format!("PUT /api/v1/runs/{kept}/pin"), &[(TEACHER, &teacher)], b"").await;
    assert_eq!(pinned.status, 200, "{pinned:?}");
    assert_eq!(server.send("POST /room/clear", &[(JOIN, &code)], b"").await.status, 403);
    let cleared = server.send("POST /room/clear", &[(TEACHER, &teacher)], b"").await;
    let text = super::client::main_text(&cleared.body);
    assert!(cleared.status == 200 && text.contains('1'), "{cleared:?}");
    insta::assert_snapshot!(text);
    let status =
        async |id: &str| server.send(&format!("GET /api/v1/runs/{id}"), &[(JOIN, &code)], b"").await.status;
    assert_eq!((status(&kept).await, status(&going).await), (200, 404));
    // The followed run is gone too, so screens wait for the next one.
    let led = start(&server, QUICK, (TEACHER, &teacher)).await;
    server.send("POST /room/clear", &[(TEACHER, &teacher)], b"").await;
    let followed: Followed = server.send("GET /api/v1/follow", &[(JOIN, &code)], b"").await.json();
    assert_eq!(followed.run, None, "{led}");
}

#[tokio::test]
async fn screens_follow_only_the_teachers_runs() {
    let (server, code, teacher) = class().await;
    let guest = (JOIN, code.as_str());
    start(&server, QUICK, guest).await;
    let waits = server.send("GET /follow", &[guest], b"").await;
    assert!(waits.status == 200 && waits.body.contains("http-equiv=\"refresh\""), "{waits:?}");
    let led = start(&server, QUICK, (TEACHER, &teacher)).await;
    start(&server, QUICK, guest).await;
    let goes = server.send("GET /follow", &[guest], b"").await;
    assert_eq!((goes.status, goes.header("location")), (303, format!("/runs/{led}?follow=1").as_str()));
    let followed: Followed = server.send("GET /api/v1/follow", &[guest], b"").await.json();
    assert_eq!(followed.run, Some(led));
}

#[tokio::test]
async fn only_the_teacher_sets_the_view_state() {
    let (server, code, teacher) = class().await;
    let run = start(&server, QUICK, (TEACHER, &teacher)).await;
    let followed =
        async || -> Followed { server.send("GET /api/v1/follow", &[(JOIN, &code)], b"").await.json() };
    let look = format!("PUT /api/v1/follow?page=/runs/{run}&shown=5&picked=3&lit=2,4&picture=code");
    let seen = ViewState { shown: Some(5), picked: Some(3), lit: vec![2, 4], picture: View::Code };
    assert_eq!(server.send(&look, &[(JOIN, &code)], b"").await.status, 200);
    assert_eq!(followed().await.look, ViewState::default());
    assert_eq!(server.send(&look, &[(TEACHER, &teacher)], b"").await.status, 200);
    let page = format!("/runs/{run}?follow=1");
    assert_eq!(followed().await, Followed { run: Some(run), page: Some(page), look: seen });
    let several = "PUT /api/v1/follow?page=/compare%3Fruns%3Da,b&shown=700000";
    assert_eq!(server.send(several, &[(TEACHER, &teacher)], b"").await.status, 200);
    assert_eq!(followed().await.page.as_deref(), Some("/compare?runs=a,b&follow=1"));
    for (query, field) in [
        ("page=//evil.example", "page"),
        ("page=/runs/a%23b", "page"),
        ("page=/runs/a&lit=x", "lit"),
        ("page=/runs/a&to=b", "to"),
    ] {
        let refused = server.send(&format!("PUT /api/v1/follow?{query}"), &[(TEACHER, &teacher)], b"").await;
        assert_eq!((refused.status, refused.problem().faults[0].field.as_str()), (400, field), "{refused:?}");
    }
}

#[tokio::test]
async fn talk_steps_forward_and_back() {
    let (server, code, teacher) = class().await;
    let list = server.send("GET /talk", &[(TEACHER, &teacher)], b"").await;
    assert!(list.body.contains("Lost &amp; found") && list.body.contains("&lt;b&gt;Say"), "{list:?}");
    // At either end of the talk, the browser stays on its page and keeps its run.
    for (to, status, page) in [
        ("back", 204, ""),
        ("next", 303, "/labs/concurrency"),
        ("back", 204, ""),
        ("next", 303, "/labs/outbox"),
        ("next", 204, ""),
        ("back", 303, "/labs/concurrency"),
        ("2", 303, "/labs/outbox"),
        ("99", 303, "/labs/outbox"),
    ] {
        let answer = server.send(&format!("GET /talk/{to}"), &[(TEACHER, &teacher)], b"").await;
        assert_eq!((answer.status, answer.header("location")), (status, page), "{to}");
    }
    assert_eq!(server.send("GET /talk/next", &[(JOIN, &code)], b"").await.status, 204);
    assert_eq!(Server::start().await.get("/talk/next").await.status, 204);
}

#[tokio::test]
async fn presentation_mode_persists_across_stops() {
    let (server, _, teacher) = class().await;
    let teacher = (TEACHER, teacher.as_str());
    let stop = server.send("GET /talk/2?present=1", &[teacher], b"").await.header("location").to_owned();
    assert!(stop.ends_with("present=1"), "{stop}");
    let from = format!("http://lab{stop}");
    let next = server.send("GET /talk/1", &[teacher, ("Referer", &from)], b"").await;
    assert!(next.header("location").ends_with("present=1"));
    // A lesson has no presentation mode, so the cookie decides. A page that has the mode overrides the cookie.
    let from = ("Referer", "http://lab/lessons/versions");
    let shown =
        server.send("GET /talk/1", &[teacher, from, ("Cookie", "interleave-talk-presents=1")], b"").await;
    assert!(shown.header("location").contains("present=1"));
    let from = ("Referer", "http://lab/labs/concurrency");
    let left =
        server.send("GET /talk/1", &[teacher, from, ("Cookie", "interleave-talk-presents=1")], b"").await;
    assert!(!left.header("location").contains("present"));
    let plain = server.send("GET /talk/1", &[teacher], b"").await;
    assert!(!plain.header("location").contains("present"));
}

#[test]
fn invalid_talk_error_names_file_and_stop() {
    let folder = Folder::new();
    let file = folder
        .file("talk.json", r#"{ "title": "T", "stops": [{ "title": "One", "link": "http://elsewhere" }] }"#);
    let error = Talk::read(&file).unwrap_err();
    assert!(error.contains("talk.json") && error.contains("stop 1, "), "{error}");
    let asks = r#"{ "title": "T", "stops": [{ "title": "One", "link": "/lessons", "ask": true }] }"#;
    let error = Talk::read(&folder.file("asks.json", asks)).unwrap_err();
    assert!(error.contains("ask is true"), "{error}");
    assert!(Talk::read(&folder.0.join("none.json")).is_err());
}

#[tokio::test]
async fn talk_may_link_to_every_section() {
    let catalog = Server::start().await.get("/api/v1/catalog").await.json();
    let problems = |link: &str| {
        let stop = Stop { title: "One".into(), link: link.into(), ..Stop::default() };
        Talk { title: "T".into(), stops: vec![stop] }.problems(&catalog).len()
    };
    assert_eq!(
        ["/dashboard", "/lessons", "/sql", "/symptoms", "/recipes", "/recipes/inbox"].map(problems),
        [0; 6]
    );
    assert_eq!(problems("/recipes/nothing"), 1);
}

#[tokio::test]
async fn sample_talk_links_open_without_errors() {
    let file = concat!(env!("CARGO_MANIFEST_DIR"), "/talks/an-hour.json");
    let talk = Talk::read(file.as_ref()).unwrap();
    let server = Server::start().await;
    for stop in &talk.stops {
        let page = server.get(&stop.link).await;
        assert_eq!(page.status, 200, "{}", stop.link);
        assert!(!page.body.contains("data-testid=\"fault-"), "{}", stop.title);
    }
}
