//! Checks that the data, specs, journals and files that each release stored still open.
//!
//! The files are in `server/tests/stored`. Additions and new wording are allowed; removals and renames are not.

use std::path::{Path, PathBuf};

use lab_runner::{Config, LabRunner};
use serde_json::{Value, json};
use server::ServerConfig;
use server::exercises::Library;
use sql_check::Options;
use tokio::net::TcpListener;

use super::client::{Folder, Server};
use super::command_line::{check, show};

/// The fixtures of one release, named by its commit.
#[derive(Clone, Copy)]
pub(crate) struct Release(&'static str);

const FIRST: Release = Release("6c3b9e5f");
const SECOND: Release = Release("43903271");
const THIRD: Release = Release("7b2d08df");
const FOURTH: Release = Release("b706aa87");
const FIFTH: Release = Release("b9bbb5d8");
const SIXTH: Release = Release("ca81a025");
const SEVENTH: Release = Release("bfc03a96");
const EIGHTH: Release = Release("92b10db9");
pub(crate) const NEWEST: Release = EIGHTH;
const RELEASES: [Release; 8] = [FIRST, SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH];
/// The releases that have SQL scripts.
const SINCE_SECOND: [Release; 7] = [SECOND, THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH];
/// The releases that have exercise files.
const SINCE_THIRD: [Release; 6] = [THIRD, FOURTH, FIFTH, SIXTH, SEVENTH, EIGHTH];

impl Release {
    fn path(self, file: &str) -> PathBuf {
        Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/stored").join(self.0).join(file)
    }

    fn unpack(self, file: &str) -> Vec<u8> {
        zstd::decode_all(std::fs::File::open(self.path(&format!("{file}.zst"))).unwrap()).unwrap()
    }

    pub(crate) fn json(self, file: &str) -> Value {
        serde_json::from_slice(&self.unpack(file)).unwrap()
    }
}

/// Returns the specs of all releases, each with its journal, exit codes and output.
fn command_runs() -> Vec<Value> {
    RELEASES.iter().flat_map(|release| items(&release.json("command-runs.json")).to_vec()).collect()
}

pub(crate) fn items(list: &Value) -> &[Value] {
    let items = list.as_array().unwrap();
    assert!(!items.is_empty(), "an empty list would test nothing");
    items
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

/// Returns the paths that `old` has and `new` lacks. Lists count as sets, and `null` in `old` matches any value.
fn missing(path: &str, old: &Value, new: &Value) -> Vec<String> {
    match (old, new) {
        (Value::Null, _) => Vec::new(),
        (Value::Object(old), Value::Object(new)) => {
            let of_field = |(key, old): (&String, &Value)| match new.get(key) {
                Some(new) => missing(&format!("{path}.{key}"), old, new),
                None => vec![format!("{path}.{key} is gone")],
            };
            old.iter().flat_map(of_field).collect()
        }
        (Value::Array(old), Value::Array(new)) => {
            let of_item = |old: &Value| {
                let path = format!("{path}[{}]", old["name"].as_str().unwrap_or_default());
                let closest = new.iter().map(|new| missing(&path, old, new)).min_by_key(Vec::len);
                closest.unwrap_or_else(|| vec![format!("{path} is empty")])
            };
            old.iter().flat_map(of_item).collect()
        }
        _ if old == new => Vec::new(),
        _ => vec![format!("{path} was {old}, and is {new}")],
    }
}

fn assert_kept(name: &str, old: &Value, new: &Value) {
    let missing = missing(name, old, new);
    assert!(missing.is_empty(), "{missing:#?}");
}

/// Starts a server on a copy of a release's data folder.
pub(crate) async fn server_on_released_data(release: Release) -> (Server, Folder) {
    let data = Folder::new();
    std::fs::write(data.0.join("journal.db"), release.unpack("journal.db")).unwrap();
    let lab = LabRunner::open(Config { data: data.0.clone(), ..Config::default() }).await.unwrap();
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let mut client = Server::at(listener.local_addr().unwrap());
    let served = server::serve(listener, lab, ServerConfig::default(), client.stop.clone());
    client.served = tokio::spawn(served);
    (client, data)
}

#[test]
fn comparison_allows_only_additions() {
    let old = json!({ "any": null, "list": [{ "name": "a", "default": 1 }] });
    let more =
        json!({ "any": 7, "new": 1, "list": [{ "name": "b" }, { "name": "a", "default": 1, "new": 1 }] });
    assert_eq!(missing("", &old, &more), [""; 0]);
    let changed = json!({ "list": [{ "name": "a", "default": 2 }] });
    assert_eq!(missing("", &old, &changed), [".any is gone", ".list[a].default was 1, and is 2"]);
    assert_eq!(missing("", &old, &json!({ "any": 7, "list": [] })), [".list[a] is empty"]);
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn data_folders_open_with_every_run_whole() {
    for release in RELEASES {
        check_data_folder(release).await;
    }
}

async fn check_data_folder(release: Release) {
    let (server, _data) = server_on_released_data(release).await;
    let stored = release.json("stored-runs.json");
    let listed: Value = server.get("/api/v1/runs?limit=100").await.json();
    assert_eq!(items(&listed["runs"]).len(), items(&stored).len());
    for old in items(&stored) {
        let (id, what) = (text(&old["id"]), text(&old["what"]));
        let run: Value = server.get(&format!("/api/v1/runs/{id}")).await.json();
        for field in ["state", "entries"] {
            assert_eq!(run[field], old[field], "{what}: {field}");
        }
        assert_eq!(run["pinned"] == true, old["pinned"], "{what}");
        let judgements = items(&run["verdict"]["judgements"]).iter();
        let rulings: Value = judgements.map(|one| (text(&one["invariant"]), one["ruling"].clone())).collect();
        assert_eq!(rulings, old["rulings"], "{what}");
        let journal = server.get(&format!("/api/v1/runs/{id}/journal")).await;
        assert_eq!(journal.body, text(&old["journal"]), "{what}");
        assert_eq!(server.feed(id, 0).await.entries().await.len(), old["entries"], "{what}");
        let lab = text(&run["spec"]["lab"]);
        for path in [
            format!("/runs/{id}"),
            format!("/runs/{id}?picture=map"),
            format!("/compare?lab={lab}&runs={id}&shown=5"),
            format!("/api/v1/runs/{id}/story"),
            format!("/api/v1/runs/{id}/export"),
        ] {
            assert_eq!(server.get(&path).await.status, 200, "{what}: {path}");
        }
    }
}

fn exit_code(run: &Value, command: &str) -> i32 {
    run[command].as_i64().unwrap().try_into().unwrap()
}

#[test]
#[ignore = "slow: ./dev test more"]
fn specs_keep_their_exit_codes_and_output() {
    let folder = Folder::new();
    for run in &command_runs() {
        let name = text(&run["name"]);
        let spec = folder.file(&format!("{name}.json"), text(&run["spec"]));
        let output = check(&["run", "--json", show(&spec)], exit_code(run, "run"), &[]);
        assert_kept(name, &run["output"], &serde_json::from_slice(&output.stdout).unwrap());
    }
}

#[test]
#[ignore = "slow: ./dev test more"]
fn journals_are_judged_and_replayed_alike() {
    let folder = Folder::new();
    for run in &command_runs() {
        let name = text(&run["name"]);
        let journal = folder.file(&format!("{name}.jsonl"), text(&run["journal"]));
        let output = check(&["judge", "--json", show(&journal)], exit_code(run, "judge"), &[]);
        let expected = json!({ "verdict": run["output"]["verdict"], "written_verdict_agrees": true });
        assert_kept(name, &expected, &serde_json::from_slice(&output.stdout).unwrap());
        check(&["replay", show(&journal)], exit_code(run, "replay"), &[]);
    }
}

#[test]
fn scripts_keep_their_verdicts_and_journals() {
    for release in SINCE_SECOND {
        check_scripts(release);
    }
}

fn check_scripts(release: Release) {
    let folder = Folder::new();
    for old in items(&release.json("scripts.json")) {
        let name = text(&old["name"]);
        let script = folder.file(&format!("{name}.sql"), text(&old["script"]));
        let output = check(&["check", "--json", show(&script)], exit_code(old, "check"), &[]);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_kept(name, &old["report"], &report);
        let journal = folder.file(&format!("{name}.jsonl"), text(&old["journal"]));
        let agrees = r#""written_verdict_agrees": true"#;
        check(&["judge", "--json", show(&journal)], exit_code(old, "judge"), &[agrees]);
        assert_eq!(check(&["replay", show(&journal)], exit_code(old, "replay"), &[]).stdout, b"exact\n");
    }
}

/// Loads a release's built-in exercises as a teacher's own files.
fn released_exercises(release: Release) -> Library {
    let folder = Folder::new();
    let files = release.json("exercises.json");
    for (name, sql) in files.as_object().unwrap() {
        folder.file(&format!("released-{name}"), text(sql));
    }
    Library::with_folder(&folder.0).unwrap()
}

#[test]
fn exercise_files_load() {
    for release in SINCE_THIRD {
        let files = release.json("exercises.json").as_object().unwrap().len();
        let added = released_exercises(release).all().len() - Library::default().all().len();
        assert_eq!(added, files, "{}", release.0);
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn exercise_files_keep_their_right_and_wrong_answers() {
    let postgres = test_support::POSTGRES.optional_url();
    let options = Options { postgres, untrusted: true, ..Options::default() };
    for release in SINCE_THIRD {
        released_exercises(release).verify(&options).await.unwrap();
    }
}

#[test]
#[ignore = "slow: ./dev test more"]
fn lesson_files_keep_their_right_answers() {
    let folder = Folder::new();
    for (name, toml) in EIGHTH.json("lessons.json").as_object().unwrap() {
        folder.file(name, text(toml));
    }
    let arguments = ["doctor", "--listen", "127.0.0.1:0", "--lessons", show(&folder.0)];
    check(&arguments, 0, &["lost-update/both-read: \"Two\" is right"]);
}

/// Writes a released journal to a file, with one text replaced everywhere.
fn edited_journal(folder: &Folder, name: &str, from: &str, to: &str) -> PathBuf {
    let runs = FIRST.json("command-runs.json");
    let journal = text(&items(&runs).iter().find(|run| run["name"] == name).unwrap()["journal"]);
    assert!(journal.contains(from), "{name} has no {from}");
    folder.file("edited.jsonl", &journal.replace(from, to))
}

#[test]
fn changed_wording_does_not_fail_a_replay() {
    let folder = Folder::new();
    for (name, from, to, note) in [
        ("stock-breaks", "create table stock", "CREATE TABLE stock", "first at entry 2"),
        ("stock-breaks", r#""sentence":""#, r#""sentence":"Reworded: "#, "rulings are the same"),
        ("stock-breaks", r#""expected":""#, r#""expected":"reworded: "#, "rulings are the same"),
        ("shop-holds", "the network lost it", "it was dropped", "first at entry"),
    ] {
        let journal = edited_journal(&folder, name, from, to);
        let output = check(&["replay", show(&journal)], 0, &[note]);
        assert_eq!(output.stdout, b"exact\n", "{to}");
        let exit = i32::from(name.ends_with("breaks"));
        check(&["judge", "--json", show(&journal)], exit, &[r#""written_verdict_agrees": true"#]);
    }
}

#[test]
fn changed_values_or_rulings_fail_a_replay() {
    let folder = Folder::new();
    for (from, to, entry) in [
        (r#""values":["sku-001"]"#, r#""values":["sku-002"]"#, "entry 5"),
        (r#""found":{"amount":1"#, r#""found":{"amount":2"#, "entry 5"),
        (r#""ruling":"broken""#, r#""ruling":"holds""#, "entry 14"),
    ] {
        let output = check(&["replay", show(&edited_journal(&folder, "stock-breaks", from, to))], 1, &[]);
        assert!(String::from_utf8_lossy(&output.stdout).contains(entry), "{to}: {output:?}");
    }
}

#[tokio::test]
async fn names_and_defaults_of_stored_specs_remain() {
    let catalog = Server::start().await.get("/api/v1/catalog").await.json();
    assert_kept("catalog", &EIGHTH.json("catalog.json"), &catalog);
}
