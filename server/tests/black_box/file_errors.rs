//! Tests the errors for files and folders that are not what the command line says they are.

use super::client::Folder;
use super::command_line::{Transcript, check, show};

#[test]
#[cfg(unix)]
fn endless_file_is_rejected() {
    let words = ["/dev/zero"];
    let mut transcript = Transcript::new(&Folder::new());
    transcript.check(
        &["prove", "--seeds", "1", "--out", "/dev/zero", "unprotected/no-oversell/sqlite"],
        2,
        &words,
    );
    transcript.check(&["--listen", "127.0.0.1:0", "--playlist", "/dev/zero"], 2, &words);
    transcript.check(&["run", "/dev/zero"], 2, &words);
    insta::assert_snapshot!(transcript);
}

#[test]
fn doctor_finds_an_invalid_journal_db() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    folder.file("journal.db", &"no journal".repeat(10));
    let arguments = ["doctor", "--listen", "127.0.0.1:0", "--data", show(&folder.0)];
    transcript.check_lines(&arguments, 1, &["journal.db"]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn file_errors_name_the_file() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let empty = folder.file("empty.json", "");
    transcript.check(&["judge", "-"], 2, &["stdin"]);
    transcript.check(&["run", "-"], 2, &["stdin", "JSON"]);
    transcript.check(&["run", show(&empty)], 2, &["empty.json", "JSON"]);
    let arguments = ["--listen", "127.0.0.1:0", "--data", show(&empty)];
    transcript.check(&arguments, 1, &["empty.json", "--data DIR"]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn doctor_finds_broken_talk_links() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let stop = |link: &str| format!("{{\"title\": \"A stop\", \"link\": \"{link}\"}}");
    let talk = |links: &[&str]| {
        let stops: Vec<String> = links.iter().map(|link| stop(link)).collect();
        format!("{{\"title\": \"A talk\", \"stops\": [{}]}}", stops.join(", "))
    };
    let lost = folder.file(
        "lost.json",
        &talk(&[
            "/lessons/nothing",
            "/nowhere?present=1",
            "/compare?buyers=900",
            "/compare?strategies=prayer",
        ]),
    );
    let found = [
        "/",
        "/lessons/two-rows",
        "/compare?lab=outbox",
        "/runs/some-run",
        "/room/syntax#top",
        // Stored talks ask for the map, and for a moment of a comparison.
        "/lessons/out-of-order?part=1&picture=map",
        "/labs/messages?picture=map&shown=3",
        "/runs/some-run?picture=map&picked=3&section=checks",
        "/compare?lab=outbox&shown=5000",
    ];
    let found = folder.file("found.json", &talk(&found));
    let doctor = |talk| ["doctor", "--listen", "127.0.0.1:0", "--playlist", talk];
    let facts = ["there is no lesson \"nothing\"", "/nowhere?present=1", "workload.buyers is 900", "prayer"];
    transcript.check_lines(&doctor(show(&lost)), 2, &facts);
    check(&doctor(show(&found)), 0, &[]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn mistakes_of_pasting_are_named_in_a_talk() {
    let folder = Folder::new();
    for (text, facts) in [
        ("{\n\"title\": \"“Café” — one\", “stops”: []}", ["line 2", "curly quote"]),
        ("{\n\n— a comment\n}", ["line 3", "long dash"]),
        ("```json\n{}\n```", ["line 1", "Markdown fence"]),
        ("{\n\u{1b}[34m\"title\"\u{1b}[0m: \"T\"}", ["line 2", "colour code"]),
    ] {
        check(&["serve", "--playlist", show(&folder.file("talk.json", text))], 2, &facts);
    }
}
