//! Tests that a class survives a restart of its server, and how a new one begins.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::time::{Duration, SystemTime};

use serde_json::{Value, json};
use server::class::talk::Talk;

use crate::client::Folder;
use crate::sections;
use crate::workshop::Workshop;

const FILE: &str = "class.json";

async fn join(workshop: &Workshop, nickname: &str) {
    let form = format!("code={}&nickname={nickname}", workshop.code);
    assert_eq!(workshop.send(&workshop.guest(1), "POST /join", &form).await.status, 303);
}

async fn guests(workshop: &Workshop) -> Value {
    workshop.send(&workshop.teacher, "GET /api/v1/room", "").await.json::<Value>()["guests"].clone()
}

#[tokio::test]
async fn class_begins_in_a_released_data_folder_and_survives_restarts() {
    let data = Folder::new();
    let released = include_bytes!("../stored/43903271/journal.db.zst");
    fs::write(data.0.join("journal.db"), zstd::decode_all(&released[..]).unwrap()).unwrap();
    let first = Workshop::without_postgres(&data, &[]).await;
    let (guest, teacher) = (first.guest(1), first.teacher.clone());
    join(&first, "Ada").await;
    first.send(&teacher, "GET /talk/6", "").await;
    first.attempt(1, "lost-update", &sections("lost-update", "answer")[0].1).await;
    first.stop().await;
    assert_eq!(fs::metadata(data.0.join(FILE)).unwrap().permissions().mode() & 0o777, 0o600);

    let second = Workshop::without_postgres(&data, &[]).await;
    let ada = json!({ "name": "Ada", "online": false, "solved": ["lost-update"], "progress": "solved" });
    assert_eq!(guests(&second).await, json!([ada]));
    assert_eq!(second.send(&guest, "GET /class", "").await.header("location"), "/exercises/lost-update");
    assert!(second.send(&teacher, "GET /room/attempts/1", "").await.body.contains("update account"));
    for _ in 0..2 {
        second.send(&teacher, "GET /talk/next?desk", "").await;
    }
    join(&second, "Grace").await;
    second.kill().await;

    let third = Workshop::without_postgres(&data, &[]).await;
    assert!(
        third.send(&guest, "GET /class", "").await.body.contains("name=\"guess\""),
        "the vote is open again"
    );
}

#[tokio::test]
async fn class_of_the_first_format_is_read() {
    let data = Folder::new();
    data.file(FILE, include_str!("class-1.json"));
    let workshop = Workshop::without_postgres(&data, &[]).await;
    assert_eq!(workshop.code, "ABCD3467");
    assert_eq!(guests(&workshop).await[0]["solved"], json!(["lost-update"]));
}

#[tokio::test]
async fn class_of_each_release_keeps_its_code() {
    for text in [
        include_str!("../stored/b706aa87/class.json"),
        include_str!("../stored/b9bbb5d8/class.json"),
        include_str!("../stored/ca81a025/class.json"),
        include_str!("../stored/bfc03a96/class.json"),
        include_str!("../stored/92b10db9/class.json"),
        include_str!("../stored/87188e5f/class.json"),
        include_str!("../stored/2b9d4b35/class.json"),
    ] {
        let data = Folder::new();
        data.file(FILE, text);
        let stored: Value = serde_json::from_str(text).unwrap();
        let workshop = Workshop::without_postgres(&data, &[]).await;
        assert_eq!(workshop.code, stored["keys"]["code"].as_str().unwrap());
    }
}

/// The stops of each release's workshop, and whether that release saved the title of a class's stop.
const RELEASED_WORKSHOPS: [(&str, bool); 5] = [
    (include_str!("../stored/b706aa87/workshop.tsv"), false),
    (include_str!("../stored/b9bbb5d8/workshop.tsv"), false),
    (include_str!("../stored/ca81a025/workshop.tsv"), false),
    (include_str!("../stored/bfc03a96/workshop.tsv"), true),
    (include_str!("../stored/92b10db9/workshop.tsv"), true),
];

/// The kind of activity at a workshop's stop, and the page to which `/class` then redirects.
fn activity_at(link: &str) -> (&str, Option<&str>) {
    match link.split('/').nth(1).unwrap() {
        "lessons" => ("vote", None),
        "exercises" => ("exercise", Some(link)),
        "challenges" => ("challenge", Some(link)),
        "incidents" => ("incident", Some(link)),
        _ if link.contains("sale=1") => ("buy", Some("/dashboard?buy")),
        _ => ("watch", None),
    }
}

/// Opens a class that a release saved at this stop. Expects the first stop from there on that today's workshop has.
async fn continue_released_class((stops, saves_title): (&str, bool), number: usize) {
    let onward = Vec::from_iter(stops.lines().skip(number - 1).map(|line| line.split_once('\t').unwrap()));
    let (title, link) = onward[0];
    let (kind, page) = activity_at(link);
    let mut class: Value = serde_json::from_str(include_str!("class-1.json")).unwrap();
    class["talk"][1] = json!(number);
    class["stop_title"] = json!(saves_title.then_some(title));
    let watched = if kind == "watch" { title } else { "" };
    class["room"]["activity"] = json!({
        "kind": kind, "title": watched, "page": page.unwrap_or("/class"), "prompt": "", "awaits_sale": kind == "buy",
    });
    let data = Folder::new();
    data.file(FILE, class.to_string().as_str());
    let workshop = Workshop::without_postgres(&data, &[]).await;

    let today = Talk::read("workshop".as_ref()).unwrap().stops;
    let remaining =
        |old: &(&str, &str)| today.iter().position(|stop| stop.title == old.0 || stop.link == old.1);
    let index = onward.iter().find_map(remaining).unwrap();
    let is_at = async |index: usize| {
        let heading = format!("{} of {}: {}", index + 1, today.len(), today[index].title);
        workshop.send(&workshop.teacher, "GET /talk/notes", "").await.body.contains(&heading)
    };
    assert!(is_at(index).await, "{number}: {title}");
    assert_eq!(guests(&workshop).await[0]["solved"], json!(["lost-update"]));
    let phone = workshop.send(&workshop.guest(1), "GET /class", "").await;
    assert_eq!(phone.header("location"), activity_at(&today[index].link).1.unwrap_or_default(), "{title}");
    assert_eq!(phone.body.contains("name=\"guess\""), today[index].ask, "{title}");
    workshop.send(&workshop.teacher, "GET /talk/next", "").await;
    assert!(is_at((index + 1).min(today.len() - 1)).await, "the projector goes on from {title}");
    workshop.stop().await;
}

#[tokio::test]
async fn released_class_continues_at_its_stop_or_the_next() {
    // Stop 19 was the ending at first, and later a scene. Stop 15 was an exercise, and stop 23 an incident.
    for (release, number) in [(0, 19), (2, 19), (3, 15), (4, 23)] {
        continue_released_class(RELEASED_WORKSHOPS[release], number).await;
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn released_class_continues_from_every_stop() {
    for release in RELEASED_WORKSHOPS {
        for number in 1..=release.0.lines().count() {
            continue_released_class(release, number).await;
        }
    }
}

#[tokio::test]
async fn new_class_has_another_code_and_no_guests() {
    let data = Folder::new();
    let first = Workshop::without_postgres(&data, &[]).await;
    join(&first, "Ada").await;
    assert_eq!(first.send(&first.guest(1), "POST /room/new", "").await.status, 403);
    assert_eq!(first.send(&first.teacher, "POST /room/new", "").await.status, 303);
    assert_eq!(first.send(&first.guest(1), "GET /class", "").await.status, 401);
    assert_eq!(guests(&first).await, json!([]));
    let mut codes = vec![first.code.clone()];
    first.stop().await;

    let after_the_button = Workshop::without_postgres(&data, &[]).await;
    codes.push(after_the_button.code.clone());
    join(&after_the_button, "Ada").await;
    after_the_button.stop().await;
    let by_flag = Workshop::without_postgres(&data, &["--new-class"]).await;
    assert_eq!(guests(&by_flag).await, json!([]));
    codes.push(by_flag.code.clone());
    by_flag.stop().await;

    let two_days_ago = SystemTime::now() - Duration::from_secs(48 * 60 * 60);
    fs::File::open(data.0.join(FILE)).unwrap().set_modified(two_days_ago).unwrap();
    codes.push(Workshop::without_postgres(&data, &[]).await.code.clone());
    codes.dedup();
    assert_eq!(codes.len(), 4, "{codes:?}");
}

#[tokio::test]
async fn archive_keeps_every_class_with_guests_and_no_other() {
    const EARLIER: usize = 6;
    let data = Folder::new();
    for day in 1..=EARLIER {
        data.file(&format!("class-2020-01-0{day}.json"), "an earlier class");
    }
    for (class, added) in [
        (include_str!("../stored/2b9d4b35/class.json"), 0),
        (include_str!("class-1.json"), 1),
        // A class that cannot be read may have guests.
        ("{\"version\": 2}", 2),
    ] {
        data.file(FILE, class);
        Workshop::without_postgres(&data, &["--new-class"]).await.stop().await;
        let names = fs::read_dir(&data.0).unwrap().map(|entry| entry.unwrap().file_name());
        let archived = names.filter(|name| name.to_string_lossy().starts_with("class-"));
        assert_eq!(archived.count(), EARLIER + added, "{class}");
    }
}

#[tokio::test]
async fn unreadable_class_is_named_and_left_alone() {
    let without_key = include_str!("class-1.json").replace("0123456789abcdef0123456789abcdef", "");
    for (text, cause) in
        [("{\"version\": 1", "EOF"), ("{\"version\": 2}", "newer"), (&without_key, "damaged")]
    {
        let data = Folder::new();
        let file = data.file(FILE, text);
        let output = Workshop::command_without_postgres(&data).output().await.unwrap();
        let printed = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.code(), Some(2), "{printed}");
        assert!([FILE, cause, "--new-class"].iter().all(|part| printed.contains(part)), "{printed}");
        assert_eq!(fs::read_to_string(file).unwrap(), text);
    }
}
