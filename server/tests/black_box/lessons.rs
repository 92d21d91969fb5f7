//! Tests the lessons' opening scenes, their shared comparison and the learning path.

use std::collections::BTreeSet;
use std::time::Duration;

use app::learn::lesson::plan::{COMPARISON, RECORDINGS};
use futures::future::join_all;
use model::journal::event::{Entry, Event};
use model::shop::comparison::Comparison;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;
use model::teaching::lesson_file::Lessons;

use super::client::Server;

fn main_questions(lesson: &str) -> Vec<usize> {
    Lessons::built_in().get(lesson).expect(lesson).main_numbers()
}

#[tokio::test]
async fn every_lesson_has_up_to_three_main_questions() {
    let catalog: Catalog = Server::start().await.get("/api/v1/catalog").await.json();
    for lesson in &catalog.lessons {
        let main = main_questions(&lesson.name);
        let known: BTreeSet<_> =
            main.iter().filter(|number| (1..=lesson.parts.len()).contains(number)).collect();
        assert!((1..=3).contains(&known.len()) && known.len() == main.len(), "{}", lesson.name);
        assert!(SceneSpec::of_lesson(&lesson.name).expect(&lesson.name).sides.len() >= 2, "{}", lesson.name);
    }
}

#[tokio::test]
async fn learners_share_one_recording() {
    let (server, path) = (Server::start().await, format!("{RECORDINGS}/another-service"));
    let responses = join_all((0..8).map(|_| server.get(&path))).await;
    assert_eq!(responses[0].status, 200, "{:?}", responses[0]);
    assert!(responses[0].body.contains(r#""replayed""#), "the retry is recorded too");
    // Two recordings would differ in their random products, or in the order of their steps.
    assert!(responses.iter().all(|response| response.body == responses[0].body));
    assert_eq!(server.get(&format!("{RECORDINGS}/nothing")).await.status, 404);
}

#[tokio::test]
async fn players_of_a_challenge_share_one_rehearsal() {
    let server = Server::start().await;
    let catalog: Catalog = server.get("/api/v1/catalog").await.json();
    let path = format!("/rehearsals/{}", catalog.challenges[0].name);
    let responses = join_all((0..8).map(|_| server.get(&path))).await;
    let entries: Vec<Entry> = responses[0].json();
    assert!(matches!(entries.last().map(|entry| &entry.event), Some(Event::Verdict(_))), "{entries:?}");
    // Two runs would differ in their times.
    assert!(responses.iter().all(|response| response.body == responses[0].body));
}

/// The server refuses a recording that does not end as its plan says, so this also tests those endings.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn every_lesson_has_its_picture_in_the_document() {
    let server = Server::start().await;
    let catalog: Catalog = server.get("/api/v1/catalog").await.json();
    for lesson in &catalog.lessons {
        let recording = server.get(&format!("{RECORDINGS}/{}", lesson.name)).await;
        assert_eq!(recording.status, 200, "{}: {}", lesson.name, recording.body);
        let page = server.get(&format!("/lessons/{}", lesson.name)).await.body;
        let place = |testid: &str| page.find(&format!("data-testid=\"{testid}\"")).expect(testid);
        let main = main_questions(&lesson.name);
        let scene = &page[place("scene-trigger")..place(&format!("scene-{}", main[0]))];
        assert!(scene.contains("shop-picture") || scene.contains("run-picture"), "{}", lesson.name);
        for number in 1..=lesson.parts.len() {
            assert_eq!(place(&format!("scene-{number}")) < place("path-next"), main.contains(&number));
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn comparison_is_measured_once_until_a_learner_asks_again() {
    let server = Server::start().await;
    let read = async || -> Comparison { server.get(COMPARISON).await.json() };
    while !read().await.finished {
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
    let first = read().await;
    assert_eq!((&first.error, first.rows.len()), (&None, 10));
    assert_eq!(read().await, first);
    let again: Comparison = server.send(&format!("POST {COMPARISON}"), &[], b"").await.json();
    assert!(!again.finished && again.rows.is_empty());
}
