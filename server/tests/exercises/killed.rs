//! Tests that whatever a screen has confirmed survives a killed server, and what becomes of a class that has ended.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use regex::Regex;
use serde_json::Value;
use server::class::talk::Talk;

use crate::client::{Folder, PATIENCE};
use crate::sections;
use crate::workshop::Workshop;

const GUESTS: usize = 3;

async fn start(data: &Folder, talk: &str, flags: &[&str]) -> Workshop {
    let mut command = Workshop::command_for(data, talk);
    command.env("PG_BIN", &data.0).args(flags);
    Workshop::start(command).await
}

async fn teacher(workshop: &Workshop, line: &str) -> String {
    workshop.send(&workshop.teacher, line, "").await.body
}

async fn join(workshop: &Workshop, guest: usize) {
    let form = format!("code={}&nickname=guest-{guest}", workshop.code);
    assert_eq!(workshop.send(&workshop.guest(guest), "POST /join", &form).await.status, 303);
}

fn found(pattern: &str, text: &str) -> Vec<String> {
    Regex::new(pattern).unwrap().captures_iter(text).map(|found| found[1].to_owned()).collect()
}

async fn vote(workshop: &Workshop, guest: usize) {
    let page = workshop.send(&workshop.guest(guest), "GET /vote", "").await.body;
    let question = &found(r#"name="question" value="(\d+)""#, &page)[0];
    let form = format!("question={question}&guess={}", guest % 2 + 1);
    assert_eq!(workshop.send(&workshop.guest(guest), "POST /vote", &form).await.status, 303);
}

/// The stop, the tally, the guests' progress, and where each phone is with its vote.
async fn screens(workshop: &Workshop) -> Vec<String> {
    let desk = teacher(workshop, "GET /room").await;
    let mut seen = [found(r"<h2>(\d+ of \d+: [^<]*)", &desk), found(r">(\d+ votes?)<", &desk)].concat();
    let room: Value = serde_json::from_str(&teacher(workshop, "GET /api/v1/room").await).unwrap();
    for (guest, number) in room["guests"].as_array().unwrap().iter().zip(1..) {
        let phone = workshop.send(&workshop.guest(number), "GET /class", "").await;
        let chosen = found(r#"value="(\d+)"[^>]*aria-pressed="true""#, &phone.body);
        seen.push(format!("{} {} {} {chosen:?}", guest["name"], guest["solved"], phone.header("location")));
    }
    seen
}

fn stored_clock(data: &Folder) -> Value {
    serde_json::from_slice::<Value>(&fs::read(data.0.join("class.json")).unwrap()).unwrap()["room"]["timing"]
        .take()
}

async fn kill_at_every_stop(talk: &str) {
    let data = Folder::new();
    let mut workshop = start(&data, talk, &[]).await;
    for guest in 1..=GUESTS {
        join(&workshop, guest).await;
    }
    for (stop, number) in Talk::read(talk.as_ref()).unwrap().stops.iter().zip(1..) {
        teacher(&workshop, "GET /talk/next?desk").await;
        if stop.ask {
            for guest in 1..=GUESTS {
                vote(&workshop, guest).await;
            }
        } else if let Some(exercise) = stop.link.strip_prefix("/exercises/") {
            workshop.attempt(1, exercise, &sections(exercise, "answer")[0].1).await;
        }
        let (before, clock) = (screens(&workshop).await, stored_clock(&data));
        assert!(before[0].starts_with(&format!("{number} of ")) && !clock.is_null(), "{before:?}");
        assert!(!stop.ask || before.contains(&format!("{GUESTS} votes")), "{before:?}");
        assert_eq!(before.last().unwrap().ends_with("[\"2\"]"), stop.ask, "{before:?}");
        if let Some(exercise) = stop.link.strip_prefix("/exercises/") {
            assert!(before[1].contains(&format!("\"{exercise}\"")), "{before:?}");
        }
        workshop.kill().await;
        workshop = start(&data, talk, &[]).await;
        assert_eq!((screens(&workshop).await, stored_clock(&data)), (before, clock), "{}", stop.title);
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn short_talk_survives_a_kill_at_every_stop() {
    kill_at_every_stop("short").await;
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn workshop_survives_a_kill_at_every_stop() {
    kill_at_every_stop("workshop").await;
}

#[tokio::test]
async fn finished_vote_and_the_clock_stay_until_the_teacher_starts_them_again() {
    let data = Folder::new();
    let workshop = start(&data, "workshop", &[]).await;
    join(&workshop, 1).await;
    teacher(&workshop, "GET /talk/3?desk").await;
    let began = stored_clock(&data)["talk_began"].take();
    vote(&workshop, 1).await;
    for line in ["POST /room/run", "GET /talk/next?desk", "GET /talk/back?desk", "GET /talk/next?desk"] {
        teacher(&workshop, line).await;
    }
    workshop.kill().await;
    let workshop = start(&data, "workshop", &[]).await;
    let phone = async || workshop.send(&workshop.guest(1), "GET /class", "").await.body;
    assert!(
        phone().await.contains("Your answer:")
            && teacher(&workshop, "GET /vote").await.contains("Ask it again")
    );
    teacher(&workshop, "GET /talk/again?desk").await;
    assert!(phone().await.contains("name=\"guess\""));

    teacher(&workshop, "GET /talk/1?desk").await;
    assert_eq!(stored_clock(&data)["talk_began"], began);
    for line in ["POST /talk/restart", "GET /talk/1?desk"] {
        teacher(&workshop, line).await;
    }
    assert_ne!(stored_clock(&data)["talk_began"], began);
}

#[tokio::test]
async fn ended_classes_are_kept_without_their_credentials() {
    let data = Folder::new();
    let own = data.file("class-notes.json", "{}");
    let (mut secrets, mut printed) = (vec![format!("{:012x}", 1)], String::new());
    for _ in 0..7 {
        let workshop = start(&data, "workshop", &["--new-class"]).await;
        join(&workshop, 1).await;
        teacher(&workshop, "GET /talk/3?desk").await;
        vote(&workshop, 1).await;
        secrets.extend([workshop.code.clone(), workshop.teacher.rsplit('=').next().unwrap().to_owned()]);
        printed.clone_from(&workshop.printed);
        workshop.kill().await;
    }
    let mut kept = Vec::from_iter(fs::read_dir(&data.0).unwrap().map(|entry| entry.unwrap().path()));
    kept.retain(|path| path.file_name().unwrap().to_str().unwrap().starts_with("class-2"));
    assert!(kept.len() == 6 && own.exists(), "{kept:?}");
    assert!(kept.iter().any(|path| printed.contains(path.to_str().unwrap())), "{printed}");
    for path in kept {
        let text = fs::read_to_string(&path).unwrap();
        assert_eq!(serde_json::from_str::<Value>(&text).unwrap()["room"]["guests"][0]["nickname"], "guest-1");
        assert!(secrets.iter().all(|secret| !text.contains(secret)), "{text}");
        assert_eq!(fs::metadata(path).unwrap().permissions().mode() & 0o777, 0o600);
    }
}

#[tokio::test]
async fn desk_says_while_the_class_cannot_be_saved() {
    const WARNING: &str = "The class is not being saved";
    let data = Folder::new();
    let workshop = start(&data, "short", &[]).await;
    join(&workshop, 1).await;
    let (file, obstacle) = (data.0.join("class.json"), data.0.join("class.json.new"));
    let good = fs::read(&file).unwrap();
    fs::create_dir(&obstacle).unwrap();
    join(&workshop, 2).await;
    assert!(teacher(&workshop, "GET /room").await.contains(WARNING));
    assert_eq!(fs::read(&file).unwrap(), good);

    fs::remove_dir(obstacle).unwrap();
    let recovered = async { while teacher(&workshop, "GET /room").await.contains(WARNING) {} };
    tokio::time::timeout(PATIENCE, recovered).await.unwrap();
    assert!(fs::read_to_string(file).unwrap().contains("guest-2"));
}

#[tokio::test]
async fn doctor_checks_a_talk_beside_its_running_server() {
    let data = Folder::new();
    let workshop = start(&data, "short", &[]).await;
    let address = &found(r"listens on http://(\S+)", &workshop.printed)[0];
    let doctor = |flags: &[&str]| {
        let mut command = test_support::program(env!("CARGO_BIN_EXE_interleave"));
        // `cargo test` builds no page, and without a site `doctor` fails.
        command.env("INTERLEAVE_SITE", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/empty-site"));
        command.args(["doctor", "--listen", address, "--data"]).arg(&data.0).args(flags).output().unwrap()
    };
    let output = doctor(&["--playlist", "short"]);
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stdout));
    assert!(!doctor(&[]).status.success());
}
