//! Tests the command line as a script uses it: exit codes, stdout and stderr.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Command, Output, Stdio};

use super::client::{Folder, SLOW};

pub(crate) const SPEC: &str = r#"{"strategy":"optimistic","pace":"instant","workload":{"buyers":4,"quantity":4},
    "retry":{"attempts_max":50}}"#;

fn interleave(arguments: &[&str]) -> Command {
    let mut command = test_support::program(env!("CARGO_BIN_EXE_interleave"));
    command.env_remove("RUST_LOG");
    // `cargo test` builds no page, and without a site `doctor` fails and `serve` warns.
    command.env("INTERLEAVE_SITE", concat!(env!("CARGO_MANIFEST_DIR"), "/tests/empty-site"));
    command.args(arguments).stdin(Stdio::null());
    command
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

/// Runs the program, and checks its exit code and that stdout or stderr contains each of `words`.
pub(crate) fn check(arguments: &[&str], code: i32, words: &[&str]) -> Output {
    let output = interleave(arguments).output().unwrap();
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{arguments:?}: {printed}");
    words
        .iter()
        .for_each(|word| assert!(printed.contains(word), "{arguments:?} does not say {word:?}: {printed}"));
    output
}

/// The output of a test's commands, for one snapshot of their wording.
pub(crate) struct Transcript {
    folder: String,
    text: String,
}

impl Transcript {
    /// In the snapshot, `DIR` stands for this folder.
    pub(crate) fn new(folder: &Folder) -> Self {
        Self { folder: show(&folder.0).to_owned(), text: String::new() }
    }

    /// Runs [`check`] and records the command with its stderr.
    pub(crate) fn check(&mut self, arguments: &[&str], code: i32, facts: &[&str]) -> Output {
        let output = check(arguments, code, facts);
        self.text += &format!("$ interleave {}\n{}", arguments.join(" "), text(&output.stderr));
        output
    }

    /// Also records stdout, for a command whose output is the same each time.
    pub(crate) fn check_all(&mut self, arguments: &[&str], code: i32, facts: &[&str]) {
        let output = self.check(arguments, code, facts);
        self.text += &text(&output.stdout);
    }

    /// Records the lines of stdout that name a fact, for a command whose other lines differ between runs or machines.
    pub(crate) fn check_lines(&mut self, arguments: &[&str], code: i32, facts: &[&str]) {
        let stdout = text(&self.check(arguments, code, facts).stdout);
        let lines = stdout.lines().filter(|line| facts.iter().any(|fact| line.contains(fact)));
        self.text.extend(lines.map(|line| format!("{line}\n")));
    }
}

impl std::fmt::Display for Transcript {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str(&self.text.replace(&self.folder, "DIR"))
    }
}

pub(crate) fn show(path: &Path) -> &str {
    path.to_str().unwrap()
}

#[test]
fn each_program_of_a_test_has_its_own_data_folder_and_port() {
    let mut servers = [(); 2].map(|()| interleave(&["serve"]).stdout(Stdio::piped()).spawn().unwrap());
    let first_lines = servers.each_mut().map(|server| {
        BufReader::new(server.stdout.as_mut().unwrap())
            .lines()
            .next()
            .and_then(Result::ok)
            .unwrap_or_default()
    });
    for server in &mut servers {
        server.kill().unwrap();
        server.wait().unwrap();
    }
    assert!(first_lines.iter().all(|line| line.contains("listens on")), "{first_lines:?}");
}

#[test]
fn usage_errors_are_one_line_with_a_remedy() {
    for (arguments, words) in [
        (&["--engine", "postgres"][..], &["NAME=URL"][..]),
        (&["--engine", "oracle=oracle://u:secret@host/db"], &["oracle", "postgres"]),
        (&["--engine", "postgres=host:secret@db"], &["postgres://"]),
        (&["--listen", "0.0.0.0:3000"], &["0.0.0.0:3000", "--share", "127.0.0.1:3000"]),
        (&["--listen", "somewhere"], &["somewhere", "127.0.0.1:3000"]),
        (&["serve", "--host", "lab.example:3000"], &["--share"]),
        (&["prove", "magic"], &["magic", "STRATEGY/INVARIANT/ENGINE"]),
        (&["--site", "/nowhere"], &["/nowhere", "./dev build"]),
        (&["run", "/nowhere.json"], &["/nowhere.json"]),
        (&["run", "-", "--expect", "magic"], &["magic", "breaks:INVARIANT"]),
        (&["judge", "/nowhere.jsonl"], &["/nowhere.jsonl"]),
    ] {
        let output = check(arguments, 2, words);
        let stderr = text(&output.stderr);
        assert_eq!((stderr.lines().count(), stderr.contains("secret")), (1, false), "{stderr}");
    }
}

/// Only Linux has `/dev/full`.
#[cfg(target_os = "linux")]
#[test]
fn write_errors_exit_with_5() {
    let folder = Folder::new();
    let spec = folder.file("spec.json", SPEC);
    let full = || Stdio::from(std::fs::OpenOptions::new().write(true).open("/dev/full").unwrap());
    for arguments in [&["run", show(&spec)][..], &["catalog"]] {
        let output = interleave(arguments).stdout(full()).output().unwrap();
        assert_eq!(output.status.code(), Some(5), "{arguments:?}: {}", text(&output.stderr));
        assert!(text(&output.stderr).contains("stdout"));
    }
    check(&["run", show(&spec), "--journal", "/dev/full"], 5, &["/dev/full", "No space left"]);
}

#[test]
fn rejected_run_keeps_the_journal_file() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let earlier = r#"{"seq":1,"at_us":0,"#;
    let journal = folder.file("run.jsonl", earlier);
    let refused = folder.file("refused.json", r#"{"strategy":"repeatable-read"}"#);
    transcript.check(&["run", show(&refused), "--journal", show(&journal)], 2, &["repeatable-read"]);
    assert_eq!(std::fs::read_to_string(&journal).unwrap(), earlier);
    check(&["run", show(&folder.file("spec.json", SPEC)), "--journal", show(&journal)], 0, &[]);
    let judged = interleave(&["judge", "-"]).stdin(std::fs::File::open(&journal).unwrap()).output().unwrap();
    assert_eq!(judged.status.code(), Some(0), "{}", text(&judged.stderr));
    insta::assert_snapshot!(transcript);
}

#[test]
fn journal_may_not_overwrite_the_spec() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", SPEC);
    transcript.check(&["run", show(&spec), "--journal", show(&spec)], 2, &["--journal"]);
    assert_eq!(std::fs::read_to_string(&spec).unwrap(), SPEC);
    insta::assert_snapshot!(transcript);
}

#[test]
fn pace_defaults_to_instant() {
    let folder = Folder::new();
    let journal = folder.0.join("run.jsonl");
    for (pace, played) in [("", "instant"), (r#","pace":"brisk""#, "brisk")] {
        let spec = format!(r#"{{"strategy":"atomic-update","workload":{{"buyers":1}}{pace}}}"#);
        check(&["run", show(&folder.file("spec.json", &spec)), "--journal", show(&journal)], 0, &[]);
        let header = std::fs::read_to_string(&journal).unwrap().lines().next().unwrap().to_owned();
        assert!(header.contains(&format!(r#""pace":"{played}""#)), "{header}");
    }
}

#[test]
fn judge_checks_spec_and_catalog_versions() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", SPEC);
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &[]);
    let written = std::fs::read_to_string(&journal).unwrap();
    let edited = |from: &str, to: &str| {
        let (first, rest) = written.split_once('\n').unwrap();
        assert!(first.contains(from), "{first}");
        folder.file("edited.jsonl", &format!("{}\n{rest}", first.replacen(from, to, 1)))
    };
    let newer = edited("\"version\":1,\"lab\"", "\"version\":9,\"lab\"");
    transcript.check(&["judge", show(&newer)], 2, &["9", "1"]);
    let catalog = format!("\"catalog\":\"{}\"", lab_runner::content::catalog::VERSION);
    let other = edited(&catalog, "\"catalog\":\"99\"");
    transcript.check(&["judge", show(&other)], 0, &["99"]);
    insta::assert_snapshot!(
        transcript.to_string().replace(&format!(" {}", lab_runner::content::catalog::VERSION), " VERSION")
    );
}

#[test]
fn unreachable_postgres_exits_with_4() {
    // Nothing listens on port 1, so the connection is refused at once.
    let url = "postgres=postgres://user:secret@127.0.0.1:1/lab";
    let output = check(&["catalog", "--engine", url], 4, &["127.0.0.1"]);
    assert!(!text(&output.stderr).contains("secret"), "{}", text(&output.stderr));
}

#[test]
fn port_in_use_is_reported() {
    let folder = Folder::new();
    let taken = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    let output = check(&["--listen", &address, "--data", show(&folder.0)], 1, &[&address, "--listen"]);
    insta::assert_snapshot!(text(&output.stderr).replace(&address, "ADDRESS"));
}

#[test]
fn unwritable_data_folder_is_reported() {
    let folder = Folder::new();
    let file = folder.file("file", "");
    let inside = file.join("data");
    check(&["--listen", "127.0.0.1:0", "--data", show(&inside)], 1, &[show(&inside), "--data"]);
}

#[test]
fn judge_needs_only_the_journal() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", SPEC);
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &["no-lost-update", "verdict: holds"]);
    check(&["run", show(&spec), "--expect", "breaks"], 1, &["verdict: holds"]);
    let nowhere = folder.0.join("no/such/folder.jsonl");
    check(&["run", show(&spec), "--journal", show(&nowhere)], 5, &[show(&nowhere)]);
    check(&["judge", show(&journal)], 0, &["verdict: holds"]);
    check(&["judge", show(&journal), "--expect", "breaks:no-oversell"], 1, &[]);
    check(&["judge", show(&journal), "--expect", "breaks:no-idea"], 2, &["no-idea", "no-oversell"]);
    transcript.check(&["replay", show(&journal)], 2, &["live"]);
    let output = check(&["judge", show(&journal), "--json"], 0, &[]);
    let json: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((&json["outcome"], &json["as_expected"]), (&"holds".into(), &true.into()));
    insta::assert_snapshot!(transcript);
}

#[test]
fn scheduled_run_replays_exactly() {
    let folder = Folder::new();
    let spec = folder.file("spec.json", &SPEC.replacen('{', r#"{"schedule":{"kind":"seeded"},"#, 1));
    let journal = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&journal)], 0, &["verdict: holds"]);
    check(&["replay", show(&journal)], 0, &["exact\n"]);
}

#[test]
fn strategy_of_another_lab_is_rejected() {
    let spec = r#"{"lab":"concurrency","strategy":"outbox-polling"}"#;
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    transcript.check(&["run", show(&folder.file("spec.json", spec))], 2, &["outbox", "order-placed"]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn run_prints_an_explanation() {
    let folder = Folder::new();
    let alone =
        r#"{"strategy":"unprotected","pace":"instant","workload":{"buyers":1},"schedule":{"kind":"seeded"}}"#;
    let spec = folder.file("spec.json", alone);
    let printed = text(&check(&["run", show(&spec)], 0, &["verdict: holds", "/labs/concurrency?"]).stdout);
    let output = check(&["run", show(&spec), "--json"], 0, &[]);
    let json: serde_json::Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!(json["story"]["why"][0]["kind"], "untested");
    let printed = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    for transcript in [&json["story"]["why"][0]["text"], &json["story"]["next"][0]["title"]] {
        assert!(printed.contains(transcript.as_str().unwrap()), "{transcript}: {printed}");
    }
}

#[test]
fn run_rejects_manual_mode() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", r#"{"schedule":{"kind":"by-hand"}}"#);
    transcript.check(&["run", show(&spec)], 2, &["\"recorded\""]);
    insta::assert_snapshot!(transcript);
}

#[test]
fn journal_errors_name_the_line() {
    let folder = Folder::new();
    let mut transcript = Transcript::new(&folder);
    let spec = folder.file("spec.json", SPEC);
    let whole = folder.0.join("run.jsonl");
    check(&["run", show(&spec), "--journal", show(&whole)], 0, &[]);
    let lines: Vec<String> = std::fs::read_to_string(&whole).unwrap().lines().map(str::to_owned).collect();
    let mut judge = |name: &str, lines: &[String], code: i32, words: &[&str]| {
        transcript.check(&["judge", show(&folder.file(name, &(lines.join("\n") + "\n")))], code, words);
    };
    judge("missing", &[&lines[..3], &lines[4..]].concat(), 2, &["line 4"]);
    judge("garbled", &[&lines[..3], &["{oops".to_owned()], &lines[4..]].concat(), 2, &["line 4"]);
    judge("headless", &lines[1..], 2, &["line 1"]);
    judge("cut", &lines[..lines.len() - 3], 3, &["undecided"]);
    judge("empty", &[], 2, &["empty"]);
    let half = lines[..5].join("\n") + "\n" + &lines[5][..20];
    transcript.check(&["judge", show(&folder.file("half", &half))], 3, &["line 6", "5"]);
    transcript.check(&["judge", show(&folder.file("nothing", ""))], 2, &["--journal"]);
    insta::assert_snapshot!(transcript);
}

#[test]
#[cfg(unix)]
fn sigterm_ends_the_journal_with_a_verdict() {
    let folder = Folder::new();
    let spec = folder.file("spec.json", SLOW);
    let pipe = folder.0.join("journal");
    assert!(Command::new("mkfifo").arg(&pipe).status().unwrap().success());
    let mut run = interleave(&["run", show(&spec), "--journal", show(&pipe)]);
    let run = run.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
    let mut lines = BufReader::new(std::fs::File::open(&pipe).unwrap()).lines().map(Result::unwrap);
    assert!(lines.next().unwrap().contains("header"));
    assert!(Command::new("kill").arg(run.id().to_string()).status().unwrap().success());
    let rest: Vec<String> = lines.collect();
    let ends = rest.iter().rev().take(2).map(|line| line.parse::<serde_json::Value>().unwrap());
    let ends: Vec<_> = ends.map(|entry| entry["event"]["type"].clone()).collect();
    assert_eq!(ends, ["verdict", "interrupted"]);
    assert_eq!(run.wait_with_output().unwrap().status.code(), Some(3));
}

#[test]
fn spec_errors_from_stdin_are_listed() {
    let mut child = interleave(&["run", "-"]).stdin(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    child.stdin.take().unwrap().write_all(br#"{"workload":{"buyers":0},"seed":-1}"#).unwrap();
    let output = child.wait_with_output().unwrap();
    let printed = text(&output.stderr);
    assert_eq!(output.status.code(), Some(2), "{printed}");
    assert!(["workload.buyers", "seed", "-1"].iter().all(|fact| printed.contains(fact)), "{printed}");
    insta::assert_snapshot!(printed);
}

#[test]
fn help_explains_the_exit_codes() {
    let mut ends = Vec::new();
    for command in ["run", "judge"] {
        let help = text(&check(&[command, "--help"], 0, &["3 undecided"]).stdout);
        ends.extend(
            help.split("\n\n").filter(|paragraph| paragraph.contains("3 undecided")).map(str::to_owned),
        );
    }
    insta::assert_snapshot!(ends.join("\n"));
}

#[test]
fn catalog_prints_as_text_and_json() {
    let of_stock = ["scenario stock", "strategy optimistic", "buyers", "crash", "buyer-1"];
    check(&["catalog"], 0, &[&of_stock[..], &["| provider-call", "invariants", "store sqlite"]].concat());
    let output = check(&["catalog", "--json"], 0, &[]);
    let catalog: model::spec::catalog::Catalog = serde_json::from_slice(&output.stdout).unwrap();
    assert!(catalog.strategy("stock", "optimistic").is_some());
}

#[test]
fn doctor_checks_port_folder_and_disk() {
    let folder = Folder::new();
    let output =
        interleave(&["doctor", "--listen", "127.0.0.1:0", "--data", show(&folder.0)]).output().unwrap();
    let printed = text(&output.stdout);
    let is_ok = |about: &str| {
        printed.lines().any(|line| line.trim_start().starts_with("ok ") && line.contains(about))
    };
    assert!(is_ok("127.0.0.1:0") && is_ok(show(&folder.0)), "{printed}");
    for word in ["disk", "SQLite"] {
        assert!(printed.contains(word), "{word}: {printed}");
    }
}

#[cfg(unix)]
#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn low_wal_level_is_reported_for_cdc() {
    let folder = Folder::new();
    let spec = folder.file(
        "spec.json",
        r#"{"lab":"outbox","scenario":"order-placed","strategy":"outbox-cdc","engine":{"store":"postgres"},"pace":"instant"}"#,
    );
    let facts = ["replica", "wal_level = logical", "restart"];
    let postgres = test_support::OwnServer::start("postgres", &[("PG_WAL_LEVEL", "replica")]);
    let on_such_a_postgres = |arguments: &str| {
        let arguments: Vec<&str> = arguments.split(' ').collect();
        interleave(&arguments).args(["--engine", &format!("postgres={}", postgres.url)]).output().unwrap()
    };
    let data = show(&folder.0);
    for (arguments, code) in [
        (format!("run {}", show(&spec)), Some(2)),
        (format!("doctor --listen 127.0.0.1:0 --data {data}"), None),
        ("catalog".to_owned(), Some(0)),
    ] {
        let output = on_such_a_postgres(&arguments);
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert!(facts.iter().all(|fact| printed.contains(fact)), "{arguments}: {printed}");
        // The doctor's exit code depends on its other checks, so it is not compared.
        assert!(code.is_none() || output.status.code() == code, "{arguments}: {printed}");
    }
}

#[cfg(unix)]
#[test]
fn serve_prints_its_address_and_stops() {
    let folder = Folder::new();
    let mut command = interleave(&["--listen", "127.0.0.1:0", "--data", show(&folder.0)]);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let first = lines.next().unwrap().unwrap();
    let address = first.strip_prefix("Interleave listens on http://").unwrap_or_else(|| panic!("{first}"));
    assert!(std::net::TcpStream::connect(address).is_ok() && !address.ends_with(":0"), "{address}");
    let told = Command::new("kill").arg(child.id().to_string()).status().unwrap();
    assert!(told.success() && child.wait().unwrap().success());
    assert!(lines.any(|line| line.unwrap().contains("stopped")));
}

#[test]
fn prove_merges_results_into_its_file() {
    let folder = Folder::new();
    let out = folder.0.join("promises.json");
    let prove = |cells: &[&str], seeds: &str, words: &str| {
        check(&[&["prove"], cells, &["--seeds", seeds, "--out", show(&out)]].concat(), 0, &[words]);
        let text = std::fs::read_to_string(&out).unwrap();
        let guarantees: serde_json::Value = serde_json::from_str(&text).unwrap();
        let cell = |cell: &serde_json::Value| {
            assert!(cell["engine_version"].as_str().unwrap().starts_with("SQLite") && cell["proved"] == true);
            (cell["strategy"].as_str().unwrap().to_owned(), cell["seeds"].as_u64().unwrap())
        };
        let mut proved: Vec<(String, u64)> =
            guarantees["cells"].as_array().unwrap().iter().map(cell).collect();
        proved.sort();
        proved
    };
    let count = |proved: &[(String, u64)], name: &str, seeds: u64| {
        proved.iter().filter(|(strategy, of)| strategy == name && *of == seeds).count()
    };
    // Each kind of effect has its own cell. A counterexample takes one run, and a guarantee one run per seed.
    let both = prove(&["inbox//sqlite", "none/no-double-charge/sqlite"], "3", "10 cells, 0 contradicted");
    assert_eq!(both.len(), 10, "{both:?}");
    assert_eq!((count(&both, "inbox", 3), count(&both, "none", 1)), (3, 4), "{both:?}");
    let again = prove(&["inbox//sqlite"], "2", "6 cells, 0 contradicted");
    assert_eq!((count(&again, "inbox", 2), count(&again, "none", 1)), (3, 4), "{again:?}");
    assert_eq!(again.len(), 10, "{again:?}");
}

#[test]
#[ignore = "slow: ./dev test more"]
fn explore_reports_every_interleaving() {
    let folder = Folder::new();
    let spec = folder.0.join("spec.json");
    std::fs::write(&spec, r#"{"strategy":"unprotected"}"#).unwrap();
    let mut transcript = Transcript::new(&folder);
    transcript.check_all(&["explore", show(&spec)], 1, &["2 of 6", "no-lost-update"]);
    transcript.check_all(&["explore", show(&spec), "--orders", "3"], 1, &["of 3"]);
    std::fs::write(&spec, r#"{"strategy":"atomic-update"}"#).unwrap();
    transcript.check_all(&["explore", show(&spec)], 0, &["2 of 2"]);
    // An incomplete search is undecided: an untried interleaving may break an invariant.
    transcript.check_all(&["explore", show(&spec), "--orders", "1"], 3, &["1 of 1"]);
    insta::assert_snapshot!(transcript);
    std::fs::write(&spec, r#"{"strategy":"unprotected"}"#).unwrap();
    transcript.check_all(&["explore", show(&spec), "--reduce"], 1, &["2 of 6", "and 3 equivalent"]);
    std::fs::write(&spec, r#"{"lab":"messages","strategy":"version-ignore-stale"}"#).unwrap();
    transcript.check_all(&["explore", show(&spec)], 0, &["58 of 58"]);
    std::fs::write(&spec, r#"{"schedule":{"kind":"recorded","choices":["buyer-1/lock#1"]}}"#).unwrap();
    transcript.check_all(&["run", show(&spec), "--json"], 0, &["skipped_choices", "buyer-1/lock#1"]);
}

#[test]
fn matrix_reports_each_crash_point() {
    let folder = Folder::new();
    let spec = folder.0.join("spec.json");
    let mut transcript = Transcript::new(&folder);
    for (strategy, effect, code, words) in [
        ("inbox", "ledger-row", 0, &["consumer-1/commit#1"][..]),
        ("inbox", "provider-call", 1, &["consumer-1/commit#1", "no-double-charge"]),
        ("dedup-then-effect", "ledger-row", 1, &["consumer-1/charge#1", "no-missing-charge"]),
    ] {
        let text =
            format!(r#"{{"lab":"duplicates","strategy":"{strategy}","workload":{{"effect":"{effect}"}}}}"#);
        std::fs::write(&spec, text).unwrap();
        transcript.check_all(&["matrix", show(&spec), "--actor", "consumer-1"], code, words);
    }
    std::fs::write(&spec, r#"{"scenario":"anomalies","strategy":"serializable"}"#).unwrap();
    transcript.check_all(&["matrix", show(&spec)], 2, &["anomalies"]);
    insta::assert_snapshot!(transcript);
}
