//! Tests the errors for files and folders that are not what the command line says they are.

use super::client::Folder;
use super::command_line::{Transcript, check, show};

#[test]
#[cfg(unix)]
fn a_file_without_an_end_is_refused() {
    let words = ["/dev/zero"];
    let mut said = Transcript::new(&Folder::new());
    said.check(&["prove", "--seeds", "1", "--out", "/dev/zero", "unprotected/no-oversell/sqlite"], 2, &words);
    said.check(&["--listen", "127.0.0.1:0", "--playlist", "/dev/zero"], 2, &words);
    said.check(&["run", "/dev/zero"], 2, &words);
    insta::assert_snapshot!(said);
}

#[test]
fn the_doctor_finds_a_file_in_the_journals_place_that_is_no_journal() {
    let folder = Folder::new();
    let mut said = Transcript::new(&folder);
    folder.file("journal.db", &"no journal".repeat(10));
    let arguments = ["doctor", "--listen", "127.0.0.1:0", "--data", show(&folder.0)];
    said.check_lines(&arguments, 1, &["journal.db"]);
    insta::assert_snapshot!(said);
}

#[test]
fn whatever_is_wrong_with_a_file_is_told_with_its_name() {
    let folder = Folder::new();
    let mut said = Transcript::new(&folder);
    let empty = folder.file("empty.json", "");
    said.check(&["judge", "-"], 2, &["stdin"]);
    said.check(&["run", "-"], 2, &["stdin", "JSON"]);
    said.check(&["run", show(&empty)], 2, &["empty.json", "JSON"]);
    let arguments = ["--listen", "127.0.0.1:0", "--data", show(&empty)];
    said.check(&arguments, 1, &["empty.json", "--data DIR"]);
    insta::assert_snapshot!(said);
}

#[test]
fn the_doctor_finds_stops_of_a_talk_that_lead_nowhere() {
    let folder = Folder::new();
    let mut said = Transcript::new(&folder);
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
    let found = ["/", "/lessons/two-rows", "/compare?lab=outbox", "/runs/some-run", "/class#top"];
    let found = folder.file("found.json", &talk(&found));
    let doctor = |talk| ["doctor", "--listen", "127.0.0.1:0", "--playlist", talk];
    let facts = ["/lessons/nothing", "/nowhere?present=1", "workload.buyers", "900", "prayer"];
    said.check_lines(&doctor(show(&lost)), 2, &facts);
    check(&doctor(show(&found)), 0, &[]);
    insta::assert_snapshot!(said);
}
