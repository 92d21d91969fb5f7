//! Tests judge and replay on journal files that were edited, cut off or written by another version.

use serde_json::{Value, json};

use super::client::Folder;
use super::command_line::{SPEC, Transcript, check, show};

#[test]
fn empty_lines_are_ignored() {
    let folder = Folder::new();
    let spec = folder.file("spec.json", &SPEC.replacen('{', r#"{"schedule":{"kind":"seeded"},"#, 1));
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &[]);
    let whole = std::fs::read_to_string(&journal).unwrap();
    let longer = folder.file("longer.jsonl", &format!("{whole}\n \r\n"));
    check(&["judge", show(&longer)], 0, &["verdict: holds"]);
    check(&["replay", show(&longer)], 0, &["exact\n"]);
    let (first, rest) = whole.split_once('\n').unwrap();
    let apart = folder.file("apart.jsonl", &format!("{first}\n\n{rest}"));
    check(&["judge", show(&apart)], 0, &["verdict: holds"]);
}

#[test]
fn overlong_line_is_an_error() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", SPEC);
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &[]);
    let whole = std::fs::read_to_string(&journal).unwrap();
    let first = whole.lines().next().unwrap();
    let text = format!("{first}\n{{\"seq\":2,\"actor\":\"{}", "x".repeat(17 * 1024 * 1024));
    transcript.check(&["judge", show(&folder.file("endless.jsonl", &text))], 2, &["line 2", "16777216"]);
    insta::assert_snapshot!(transcript);
}

/// Runs a strategy with a seeded schedule and returns its journal's entries.
fn entries_of(folder: &Folder, strategy: &str, exit: i32) -> Vec<Value> {
    let spec = json!({ "strategy": strategy, "schedule": { "kind": "seeded" } });
    let (spec, journal) = (folder.file("spec.json", &spec.to_string()), folder.0.join("run.jsonl"));
    check(&["run", show(&spec), "--journal", show(&journal)], exit, &[]);
    std::fs::read_to_string(&journal).unwrap().lines().map(|line| line.parse().unwrap()).collect()
}

fn judge(transcript: &mut Transcript, folder: &Folder, entries: &[Value], exit: i32, words: &[&str]) {
    let text: String = entries.iter().map(|entry| format!("{entry}\n")).collect();
    transcript.check(&["judge", "--json", show(&folder.file("doctored.jsonl", &text))], exit, words);
}

#[test]
fn header_cannot_hide_an_invariant() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let mut entries = entries_of(&folder, "unprotected", 1);
    entries[0]["event"]["invariants"] = json!(["no-wrong-refusal"]);
    judge(&mut transcript, &folder, &entries, 1, &["no-lost-update", "\"written_verdict_agrees\": false"]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn contradictory_journal_is_rejected() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let whole = entries_of(&folder, "optimistic", 0);
    judge(&mut transcript, &folder, &whole, 0, &["\"written_verdict_agrees\": true"]);
    let read = whole.len() - 2;
    let mut entries = whole.clone();
    entries[read]["event"]["rows"][0]["amount"] = json!(77);
    judge(&mut transcript, &folder, &entries, 2, &["77", "sku-001"]);
    entries[read]["event"]["rows"][0]["last_op"] = json!("nobody");
    judge(&mut transcript, &folder, &entries, 2, &["nobody"]);
    entries[read]["event"]["rows"] = json!([]);
    judge(&mut transcript, &folder, &entries, 2, &["sku-001"]);
    let mut entries = whole.clone();
    entries.push(whole[read].clone());
    entries[whole.len()]["seq"] = json!(whole.len() + 1);
    judge(&mut transcript, &folder, &entries, 2, &["verdict"]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn misplaced_url_is_masked() {
    check(&["serve", "postgres://u:secret@host/db"], 2, &["postgres://u:***@host/db"]);
}

#[test]
fn journal_with_fewer_settings_replays() {
    let folder = Folder::new();
    let spec = folder.file("spec.json", &SPEC.replacen('{', r#"{"schedule":{"kind":"seeded"},"#, 1));
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &[]);
    let whole = std::fs::read_to_string(&journal).unwrap();
    let (header, rest) = whole.split_once('\n').unwrap();
    let mut header: serde_json::Value = serde_json::from_str(header).unwrap();
    let settings = header["event"]["spec"]["workload"].as_object_mut().unwrap();
    assert_eq!(settings.remove("purchases"), Some(1.into()), "it was at its default");
    let older = folder.file("older.jsonl", &format!("{header}\n{rest}"));
    check(&["replay", show(&older)], 0, &["exact\n"]);
}

#[test]
fn journal_with_other_metrics_replays() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", &SPEC.replacen('{', r#"{"schedule":{"kind":"seeded"},"#, 1));
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &[]);
    let older = std::fs::read_to_string(&journal).unwrap().replace(r#""published":0"#, r#""published":1"#);
    transcript.check(&["replay", show(&folder.file("older.jsonl", &older))], 0, &["exact\n"]);
    insta::assert_snapshot!(transcript);
}
