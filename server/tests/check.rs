//! `interleave check` and `interleave isolation`, as a user runs them.
#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

use std::io::Write;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use sql_check::examples;

const THROWAWAY_MARIADB: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/test-support/throwaway-mariadb.sh");

/// A folder that is the command's working and temporary folder.
struct Folder(PathBuf);

struct Outcome {
    code: Option<i32>,
    stdout: String,
    stderr: String,
}

impl Folder {
    fn new() -> Self {
        let path = std::env::temp_dir().join(format!("interleave-check-{}", uuid::Uuid::new_v4()));
        std::fs::create_dir(&path).unwrap();
        Self(path)
    }

    fn with(self, name: &str, content: impl AsRef<[u8]>) -> Self {
        std::fs::write(self.0.join(name), content).unwrap();
        self
    }

    fn command(&self, line: &str) -> Command {
        let mut command = test_support::program(env!("CARGO_BIN_EXE_interleave"));
        command.args(line.split(' ')).current_dir(&self.0).env("TMPDIR", &self.0);
        command.env_remove("COLUMNS");
        command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command
    }

    fn pipe(&self, line: &str, input: &[u8]) -> Outcome {
        let mut child = self.command(line).spawn().unwrap();
        child.stdin.take().unwrap().write_all(input).unwrap();
        let output = child.wait_with_output().unwrap();
        let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
        Outcome { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
    }

    fn run(&self, line: &str) -> Outcome {
        self.pipe(line, b"")
    }

    fn files(&self) -> usize {
        std::fs::read_dir(&self.0).unwrap().count()
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        std::fs::remove_dir_all(&self.0).unwrap();
    }
}

fn example(name: &str) -> &'static str {
    examples::find(name).unwrap().text
}

fn engine(name: &str) -> String {
    format!("--engine {name}={}", test_support::SharedServer::named(name).url())
}

#[test]
fn the_exit_code_is_the_verdict() {
    let folder = Folder::new()
        .with("bug.sql", example("lost-update"))
        .with("fix.sql", example("optimistic-locking-retry"));
    let folder = folder.with("bad.sql", "-- @session a\nselec 1;");
    for (line, code, text) in [
        ("check fix.sql", 0, "holds"),
        ("check bug.sql", 1, "broken: stock and sales add up"),
        ("check bad.sql", 2, "bad.sql, line 2, column 1"),
        ("check missing.sql", 2, "missing.sql cannot be read"),
        ("check bug.sql --journal bug.sql", 2, "would overwrite bug.sql"),
        ("check fix.sql --max-runs 2", 3, "no violation in 2 interleavings; incomplete"),
        ("check fix.sql --store postgres", 4, "--engine postgres="),
        ("check bug.sql --journal nowhere/journal", 5, "cannot be written"),
    ] {
        let outcome = folder.run(line);
        let output = outcome.stdout + &outcome.stderr;
        assert!(outcome.code == Some(code) && output.contains(text), "{line}: {:?} {output}", outcome.code);
    }
    assert_eq!(folder.files(), 3);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn the_counterexample_is_a_table_with_waits_and_final_rows() {
    let folder = Folder::new().with("bug.sql", example("transfer-deadlock"));
    let text = folder.run(&format!("check bug.sql {}", engine("postgres"))).stdout;
    let heading = text.lines().find(|line| line.contains("# |")).unwrap();
    assert_eq!(heading.split('|').map(str::trim).collect::<Vec<_>>(), ["#", "one_to_two", "two_to_one"]);
    for piece in ["-> waits for ", "-> ERROR 40P01", "resumes)", "Final rows:", "id = 1, balance = "] {
        assert!(text.contains(piece), "{piece}: {text}");
    }
}

#[test]
fn the_counterexample_has_its_cause_its_values_and_only_the_written_tables() {
    let text = example("lost-update").replace("-- @setup", "-- @setup\ncreate table untouched (n int);");
    let text = Folder::new().with("bug.sql", text).run("check bug.sql").stdout;
    let first_lines: Vec<&str> = text.lines().take(2).collect();
    assert_eq!(first_lines, ["broken: stock and sales add up", "`in_stock` is 1, expected 0 (`unsold`)"]);
    let why = text.lines().nth(2).unwrap();
    assert!(why.starts_with("Why: buyer-1 acted on `amount = 2`, read before buyer-2's update"), "{text}");
    let marked = text.lines().filter(|line| line.trim_start().starts_with('*') && line.contains('|'));
    assert_eq!(marked.count(), 3, "{text}");
    assert!(text.contains("1 row, committed") && !text.contains("(commit)"), "{text}");
    assert!(text.contains(", expected ") && !text.contains("untouched"), "{text}");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_deadlock_is_in_the_first_line_and_fails_on_request() {
    let text = example("transfer-deadlock").split("-- @invariant").next().unwrap();
    let folder =
        Folder::new().with("plain.sql", text).with("strict.sql", format!("-- @fail-on-error\n{text}"));
    for (line, code) in [("plain.sql", 0), ("plain.sql --fail-on-error --jobs 2", 1), ("strict.sql", 1)] {
        let outcome = folder.run(&format!("check {line} {}", engine("postgres")));
        let (first, rest) = outcome.stdout.split_once('\n').unwrap();
        assert!(
            outcome.code == Some(code) && first.contains("40P01") && rest.contains("-> ERROR 40P01"),
            "{first}"
        );
    }
    let json = folder.run(&format!("check plain.sql --json {}", engine("postgres"))).stdout;
    let json: serde_json::Value = serde_json::from_str(&json).unwrap();
    assert_eq!((&json["verdict"], &json["error_example"]["code"]), (&"holds".into(), &"40P01".into()));
}

#[test]
fn an_undecided_verdict_has_its_line_and_reason() {
    let text =
        "-- @setup\ncreate table t (n int);\n-- @session a x2\nupdate t set n = 1;\n-- @database sqlite";
    let folder = Folder::new().with("idle.sql", text);
    let outcome = folder.run("check idle.sql");
    assert!(outcome.code == Some(3) && outcome.stdout.contains("line 4: no write"), "{}", outcome.stdout);
    let json: serde_json::Value = serde_json::from_str(&folder.run("check idle.sql --json").stdout).unwrap();
    assert_eq!(json["doubts"][0]["line"], 4);
}

#[test]
fn a_large_schema_is_included_and_the_journal_needs_no_file() {
    let schema =
        format!("{}create table t (n int);\ninsert into t values (0);\n", "-- padding\n".repeat(50_000));
    let text = "-- @database sqlite\n-- @setup\n\\i schema.sql\n-- @session a x2\nupdate t set n = n + 1;";
    let folder = Folder::new().with("schema.sql", schema).with("race.sql", text);
    assert_eq!(folder.run("check race.sql --journal race.jsonl").code, Some(0));
    std::fs::remove_file(folder.0.join("schema.sql")).unwrap();
    assert_eq!(folder.run("replay race.jsonl").stdout, "exact\n");
    let missing = folder.run("check race.sql");
    assert!(missing.code == Some(2) && missing.stderr.contains("line 3"), "{}", missing.stderr);
}

const UNNAMED: &str = "-- @setup\ncreate table t (n int);\n-- @session a x2\ninsert into t values (1);";

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_script_without_a_database_runs_on_the_one_server_of_the_command_line() {
    let folder = Folder::new().with("a.sql", UNNAMED);
    let database = |flags: &str| {
        let outcome = folder.run(&format!("check a.sql --json {flags}"));
        serde_json::from_str::<serde_json::Value>(&outcome.stdout).expect(&outcome.stderr)["database"].clone()
    };
    assert_eq!(database(&engine("postgres")), "postgres");
    assert_eq!(database(&format!("--store sqlite {}", engine("postgres"))), "sqlite");
    let two = folder.run(&format!("check a.sql {} --engine mysql=mysql://localhost:1/a", engine("postgres")));
    assert!(two.code == Some(2) && two.stderr.contains("--store"), "{}", two.stderr);
}

/// Two guests book one seat. That holds only where one of them writes at a time.
const BOOKING: &str = "-- @setup
create table booking (seat int);
-- @session guest x2
begin;
insert into booking select 1 where not exists (select 1 from booking);
commit;
-- @invariant one guest a seat
select count(*) = 1 from booking;";

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_server_of_the_environment_counts_like_the_flag() {
    let folder = Folder::new().with("a.sql", BOOKING);
    let engine = format!("postgres={}", test_support::POSTGRES.url());
    let output = folder.command("check a.sql").env("INTERLEAVE_ENGINE", engine).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.code() == Some(1) && text.contains("on PostgreSQL"), "{text}");
}

#[test]
fn the_single_writer_of_sqlite_proves_nothing_unless_sqlite_is_named() {
    let folder = Folder::new()
        .with("waits.sql", BOOKING)
        .with("busy.sql", BOOKING.replace("begin;", "begin;\nselect count(*) from booking;"))
        .with("reader.sql", BOOKING.replace(" x2", "\nselect count(*) from booking;\n-- @session writer"))
        .with("named.sql", format!("-- @database sqlite\n{BOOKING}"));
    for (line, code, text) in [
        ("check waits.sql", 3, "line 5: SQLite allows one writer"),
        ("check busy.sql", 3, "`-- @database sqlite`"),
        ("check reader.sql", 0, "holds"),
        ("check named.sql", 0, "holds"),
        ("check waits.sql --store sqlite", 0, "holds"),
    ] {
        let outcome = folder.run(line);
        assert!(outcome.code == Some(code) && outcome.stdout.contains(text), "{line}: {}", outcome.stdout);
    }
}

#[test]
#[ignore = "needs MariaDB: ./dev test more"]
fn a_login_without_grant_option_changes_only_the_scratch_database() {
    let script = |setup: &str| {
        format!(
            "-- @setup\n{setup}\ncreate table t (n int);\ninsert into t values (0);\n\
             -- @session a x2\nupdate t set n = n + 1;\n-- @invariant both count\nselect n = 2 from t;"
        )
    };
    let routine =
        "delimiter //\ncreate procedure p() begin do 1; drop user app; end //\ndelimiter ;\ncall p();";
    let folder = Folder::new()
        .with("plain.sql", script("set names utf8mb4;"))
        .with("user.sql", script("drop user app;"))
        .with("global.sql", script("set global max_connections = 77;"))
        .with("prepared.sql", script("prepare s from 'drop user app'; execute s;"))
        .with("routine.sql", script(routine));
    let commands = r#"port=${INTERLEAVE_TEST_MYSQL##*:}; login=${INTERLEAVE_TEST_MYSQL%@*}
        sql() { mariadb --no-defaults -h 127.0.0.1 -P "$port" -u lab -p"${login##*:}" -N -e "$1"; }
        sql "create user app; create user ci@'127.0.0.1' identified by 'ci'; grant all on *.* to ci@'127.0.0.1'"
        for name in plain user global prepared routine; do
            "$0" check $name.sql --engine "mysql=mysql://ci:ci@127.0.0.1:$port" >$name.out 2>&1; echo $?
        done
        sql "select count(*), @@max_connections from mysql.user where user = 'app'""#;
    let mut command = test_support::program(THROWAWAY_MARIADB);
    command.args(["sh", "-c", commands, env!("CARGO_BIN_EXE_interleave")]).current_dir(&folder.0);
    let printed = String::from_utf8(command.output().unwrap().stdout).unwrap();
    assert_eq!(printed, "0\n2\n2\n2\n2\n1\t500\n");
    let refusal = std::fs::read_to_string(folder.0.join("routine.out")).unwrap();
    assert!(refusal.contains("line 3") && refusal.contains("`drop user ...`"), "{refusal}");
}

#[test]
fn an_output_replaces_only_an_empty_file_or_its_own_kind() {
    let spec = r#"{"lab":"concurrency","scenario":"stock","strategy":"optimistic"}"#;
    let folder =
        Folder::new().with("a.sql", example("lost-update")).with("a.json", spec).with("a.toml", "wrong");
    for (command, code) in [
        ("check a.sql --journal", 1),
        ("run a.json --journal", 0),
        ("prove --seeds 1 unprotected/no-oversell/sqlite --out", 0),
        // The reports also cover a file that could not be tested.
        ("test a.toml --junit", 2),
        ("test a.toml --html", 2),
        ("check a.sql --markdown", 1),
        ("test a.toml --markdown", 2),
    ] {
        let output = folder.0.join("output.txt");
        for foreign in [BOOKING, spec, "<!DOCTYPE html><p>Home", "<?xml version=\"1.0\"?><testsuites/>"] {
            std::fs::write(&output, foreign).unwrap();
            let refused = folder.run(&format!("{command} output.txt"));
            assert!(
                refused.code == Some(2) && refused.stderr.contains("would overwrite output"),
                "{command}"
            );
            assert_eq!(std::fs::read_to_string(&output).unwrap(), foreign, "{command}");
        }
        std::fs::write(&output, "").unwrap();
        for replaced in ["an empty file", "its own output"] {
            let outcome = folder.run(&format!("{command} output.txt"));
            assert_eq!(outcome.code, Some(code), "{command} over {replaced}: {}", outcome.stderr);
            assert!(!outcome.stderr.contains("would overwrite"), "{command} over {replaced}");
            assert!(output.metadata().unwrap().len() > 0, "{command} over {replaced}");
        }
    }
    let folder = folder.with("a.run", include_str!("stored/87188e5f/early.run"));
    assert!(folder.run("test a.toml --save a.sql").stderr.contains("would overwrite a.sql"));
    assert!(folder.run("test a.toml --save a.run").stderr.contains("a.toml, line 1"));
}

#[test]
fn markdown_tells_each_verdict_and_replaces_the_last_report() {
    let folder = Folder::new()
        .with("bug.sql", example("lost-update"))
        .with("fix.sql", example("optimistic-locking-retry"));
    let folder = folder.with("bad.sql", "-- @session a\nselec 1;");
    for (line, code, start) in [
        ("bug.sql", 1, "## Broken: stock and sales add up (bug.sql)\n\n`in_stock` is 1, expected 0"),
        ("fix.sql", 0, "## Holds (fix.sql)\n\nNo violation in "),
        ("fix.sql --max-runs 2", 3, "## Undecided (fix.sql)\n\nNo violation in 2 interleavings"),
        ("bad.sql", 2, "## No result (bad.sql)\n\nbad.sql, line 2"),
        ("fix.sql --store postgres", 4, "## No result (fix.sql)"),
    ] {
        assert_eq!(folder.run(&format!("check {line} --markdown out.md")).code, Some(code), "{line}");
        let markdown = std::fs::read_to_string(folder.0.join("out.md")).unwrap();
        assert!(markdown.starts_with(&format!("<!-- interleave check -->\n\n{start}")), "{markdown}");
        assert_eq!(markdown.contains("```mermaid\nsequenceDiagram"), code == 1, "{markdown}");
    }
}

#[test]
fn markdown_is_added_to_a_jobs_summary() {
    let folder = Folder::new().with("a.sql", example("lost-update")).with("a.toml", "wrong");
    // GitHub's summary has no extension. Another runner's is known only by the variable.
    for (summary, variable) in [("step_summary_1", "another"), ("SUMMARY.md", "SUMMARY.md")] {
        std::fs::write(folder.0.join(summary), "| earlier |").unwrap();
        for (command, code) in [("check a.sql", 1), ("test a.toml", 2), ("check a.sql", 1)] {
            let mut command = folder.command(&format!("{command} --markdown {summary}"));
            assert_eq!(
                command.env("GITHUB_STEP_SUMMARY", variable).output().unwrap().status.code(),
                Some(code)
            );
        }
        let markdown = std::fs::read_to_string(folder.0.join(summary)).unwrap();
        let headlines: Vec<&str> = markdown.lines().filter(|line| line.starts_with("## ")).collect();
        let broken = "## Broken: stock and sales add up (a.sql)";
        assert_eq!(headlines, [broken, "## No result (a.toml)", broken]);
        assert!(markdown.starts_with("| earlier |\n\n<!--"), "{markdown}");
    }
}

#[test]
fn markdown_is_not_added_to_an_input_a_program_or_another_report() {
    let files = [("script", example("lost-update")), ("deploy", "#!/bin/sh\n")];
    let folder = files.iter().fold(Folder::new(), |folder, (name, text)| folder.with(name, text));
    for line in [
        "check script --markdown ./script",
        "test script --markdown script",
        "check script --markdown deploy",
        "check script --markdown out --journal out",
    ] {
        let refused = folder.run(line);
        assert!(
            refused.code == Some(2) && refused.stderr.contains("would overwrite"),
            "{line}: {}",
            refused.stderr
        );
    }
    for (name, text) in files {
        assert_eq!(std::fs::read_to_string(folder.0.join(name)).unwrap(), text);
    }
}

/// The server's own table `mysql.user` stands for a table of the user's.
#[test]
#[ignore = "needs MariaDB: ./dev test more"]
fn triggers_work_with_a_binary_log_and_reach_no_other_database() {
    let script = |code: &str, session: &str| {
        format!(
            "-- @database mysql\n-- @setup\ncreate table t (n int, triggered_at int);\n{code}\n\
             -- @session a x2\n{session}\n-- @invariant doubled\nselect sum(n) = 4 from t;"
        )
    };
    let (insert, read) = ("insert into t (n) values (1);", "select count(*) from mysql.user");
    let trigger =
        "drop trigger if exists twice; create trigger twice before insert on t for each row set new.n = ";
    let function =
        "create function two() returns int deterministic return if(current_user() like 'interleave%', 2, 0);";
    let folder = Folder::new()
        .with("plain.sql", script(&format!("{function} {trigger} two();"), insert))
        .with("session.sql", script(&format!("{trigger} 2;"), &format!("{read};")))
        .with("body.sql", script(&format!("{trigger} ({read});"), insert));
    let each = "for name in plain session body; do
        \"$0\" check $name.sql --engine \"mysql=$INTERLEAVE_TEST_MYSQL\" >$name.out 2>&1; echo $?
    done";
    let mut command = test_support::program(THROWAWAY_MARIADB);
    command.args(["sh", "-c", each, env!("CARGO_BIN_EXE_interleave")]).current_dir(&folder.0);
    let codes = String::from_utf8(command.env("MARIADB_BINARY_LOG", "1").output().unwrap().stdout).unwrap();
    let [plain, session, body] = ["plain", "session", "body"]
        .map(|name| std::fs::read_to_string(folder.0.join(format!("{name}.out"))).unwrap());
    assert_eq!(codes, "0\n2\n2\n", "{plain}{session}{body}");
    assert!(session.contains("denied") && body.contains("names the database mysql"), "{session}{body}");
}

#[test]
#[ignore = "needs MariaDB: ./dev test more"]
fn json_has_the_fields_of_the_contract_and_utf16_is_read_from_stdin() {
    let text = format!("\u{feff}{}", example("lost-update").replace('\n', "\r\n"));
    let bytes: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let outcome = Folder::new().pipe(&format!("check - --json --store mysql {}", engine("mysql")), &bytes);
    let json: serde_json::Value = serde_json::from_str(&outcome.stdout).unwrap();
    assert_eq!((&json["verdict"], &json["database"]), (&"broken".into(), &"mysql".into()));
    assert!(json["complete"].is_boolean() && json["runs"].as_u64() > Some(1));
    assert_eq!(json["broken_invariants"][0], "stock and sales add up");
    assert_eq!(json["counterexample"][0]["session"], "buyer-1");
    assert_eq!(json["counterexample"][0]["sql"], "select amount from stock where id = 1");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn the_journal_is_judged_and_replayed() {
    let (folder, postgres) =
        (Folder::new().with("bug.sql", example("lost-update-read-committed")), engine("postgres"));
    assert_eq!(folder.run(&format!("check bug.sql --journal bug.jsonl {postgres}")).code, Some(1));
    assert_eq!(folder.run("judge bug.jsonl").code, Some(1));
    let journal = std::fs::read(folder.0.join("bug.jsonl")).unwrap();
    assert_eq!(folder.pipe("judge - --expect breaks", &journal).code, Some(0));
    let replayed = folder.run(&format!("replay bug.jsonl {postgres}"));
    assert_eq!((replayed.code, replayed.stdout.as_str()), (Some(0), "exact\n"), "{}", replayed.stderr);
}

#[test]
#[ignore = "needs MariaDB: ./dev test more"]
fn a_wrong_password_is_not_shown() {
    let folder = Folder::new().with("bug.sql", example("lost-update"));
    for name in ["postgres", "mysql"] {
        let outcome = folder
            .run(&format!("check bug.sql --store {name} {}", engine(name).replace("lab:", "lab:secret")));
        assert!(outcome.code == Some(4) && !outcome.stderr.contains("secret"), "{}", outcome.stderr);
    }
}

#[test]
fn ctrl_c_ends_a_statement_and_removes_the_database() {
    let endless = "-- @session a\nwith recursive r(n) as (select 1 union all select n + 1 from r) select count(*) from r;";
    let folder = Folder::new().with("endless.sql", endless);
    let (mut child, started) =
        (folder.command("check endless.sql --statement-timeout 60").spawn().unwrap(), Instant::now());
    while folder.files() == 1 && started.elapsed() < Duration::from_secs(30) {
        std::thread::sleep(Duration::from_millis(20));
    }
    Command::new("sh").args(["-c", &format!("kill -INT {}", child.id())]).status().unwrap();
    assert_eq!((child.wait().unwrap().code(), folder.files()), (Some(3), 1));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn isolation_prints_the_testers_output_and_refuses_a_malformed_spec() {
    let folder = Folder::new()
        .with("one.spec", "session a\nstep s { select 1 as n }")
        .with("bad.spec", "session a\nstep {");
    let outcome = folder.run(&format!("isolation one.spec {}", engine("postgres")));
    let expected = "Parsed test spec with 1 sessions\n\nstarting permutation: s\nstep s: select 1 as n\nn\n-\n1\n(1 row)\n\n";
    assert_eq!((outcome.code, outcome.stdout.as_str()), (Some(0), expected));
    let refused = folder.run("isolation bad.spec");
    assert!(refused.code == Some(2) && refused.stderr.contains("line 2"), "{}", refused.stderr);
}

#[test]
#[ignore = "needs MariaDB: ./dev test more"]
fn doctor_tries_mysql() {
    let outcome = Folder::new().run(&format!("doctor --data data --listen 127.0.0.1:0 {}", engine("mysql")));
    assert!(outcome.stdout.contains("ok  SQL scripts run on M"), "{}", outcome.stdout);
}
