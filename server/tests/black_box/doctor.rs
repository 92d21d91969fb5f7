//! Tests the doctor command on real engines, and with a teacher's own exercises.

use super::client::Folder;
use super::command_line::{check, show};

const EXERCISE: &str = include_str!("../../src/exercises/built-in/lost-update.sql");

#[test]
#[ignore = "needs NATS and ZooKeeper: ./dev test more"]
fn doctor_runs_a_spec_on_each_engine() {
    for (name, word) in [("postgres", "PostgreSQL"), ("nats", "NATS"), ("zookeeper", "ZooKeeper")] {
        let engine = format!("{name}={}", test_support::SharedServer::named(name).url());
        let arguments = ["doctor", "--listen", "127.0.0.1:0", "--engine", &engine];
        let stdout = String::from_utf8(check(&arguments, 0, &[word]).stdout).unwrap();
        let is_run = |line: &str| line.trim_start().starts_with("ok ") && line.contains(" run ");
        assert!(stdout.lines().any(is_run), "{stdout}");
    }
}

/// Runs `doctor` on an exercise named `mine`, and on a talk with one stop at `link`.
fn check_workshop(exercise: &str, link: &str, code: i32, words: &[&str]) {
    let folder = Folder::new();
    folder.file("exercises/mine.sql", exercise);
    let talk = format!(r#"{{"title": "A talk", "stops": [{{"title": "A stop", "link": "{link}"}}]}}"#);
    let talk = folder.file("talk.json", &talk);
    let exercises = folder.0.join("exercises");
    let data = folder.0.join("data");
    let server = ["doctor", "--listen", "127.0.0.1:0", "--data", show(&data)];
    let workshop = ["--exercises", show(&exercises), "--playlist", show(&talk)];
    check(&[&server[..], &workshop[..]].concat(), code, words);
}

#[test]
fn doctor_accepts_a_talk_with_its_own_exercise() {
    check_workshop(EXERCISE, "/exercises/mine", 0, &["the exercises in", "every stop of the talk"]);
}

#[test]
fn doctor_names_the_line_of_a_malformed_exercise() {
    check_workshop("-- @title Likes\n\nselect 1;", "/exercises/mine", 2, &["mine.sql, line 3"]);
}

#[test]
fn doctor_finds_a_stop_without_its_exercise() {
    check_workshop(EXERCISE, "/exercises/yours", 2, &["there is no exercise \"yours\""]);
}

#[test]
fn doctor_names_each_stop_that_leads_nowhere() {
    let dead = [
        ("/room/brake", "no page"),
        ("/exercises/lost-updat", "no exercise"),
        ("/dashboard?sceen=lost-update", "no key \"sceen\""),
        ("/dashboard?scene=fencing&side=9", "side"),
        ("/dashboard?compare=strom", "strom"),
        ("/lessons/lost-update?part=99", "part"),
        ("/recipes/outbox/sql", "no page"),
        ("/sql?example=none", "no example"),
        ("/lessons/lost-update?prt=2", "no key \"prt\""),
        ("/incidents/two-parcels?cas=2", "no key \"cas\""),
        ("/room", "no page for the projector"),
        ("/class", "no page for the projector"),
    ];
    let folder = Folder::new();
    let stops = dead.map(|(link, _)| serde_json::json!({ "title": "A stop", "link": link }));
    let talk =
        folder.file("talk.json", &serde_json::json!({ "title": "A talk", "stops": stops }).to_string());
    let data = folder.0.join("data");
    let arguments = ["doctor", "--listen", "127.0.0.1:0", "--data", show(&data), "--playlist", show(&talk)];
    let printed = String::from_utf8(check(&arguments, 2, &[]).stdout).unwrap();
    for ((link, cause), number) in dead.into_iter().zip(1..) {
        let is_named = |line: &str| line.contains(&format!("stop {number} ")) && line.contains(cause);
        assert!(printed.lines().any(is_named), "{link}: {printed}");
    }
}
