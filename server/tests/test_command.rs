//! `interleave test` and `--engine postgres=temporary`, as far as they need no working service.
#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process_group};
use serde_json::Value;
use tempfile::TempDir;

/// Ends only a wait that hangs.
const PATIENCE: Duration = Duration::from_secs(120);
const DOES_NOT_START: &str = r#"
[service]
command = "echo 'no <module> named shop'; exit 3"
[[session]]
name = "buyer"
copies = 2
[[session.request]]
path = "/orders"
"#;
const NEEDS_POSTGRES: &str = "-- @database postgres
-- @setup
create table counter (n int);
-- @session worker
insert into counter values (1);
-- @session other
insert into counter values (2);
-- @invariant both rows are there
select count(*) = 2 from counter;";

/// The command's working folder, with its temporary folder inside.
struct Folder(TempDir);

struct Outcome {
    code: Option<i32>,
    stdout: String,
    stderr: String,
}

impl Folder {
    fn with(files: &[(&str, &str)]) -> Self {
        let folder = Self(TempDir::new().unwrap());
        fs::create_dir(folder.path("tmp")).unwrap();
        // Under root, the temporary server belongs to another user.
        for (name, mode) in [("", 0o755), ("tmp", 0o777)] {
            fs::set_permissions(folder.path(name), fs::Permissions::from_mode(mode)).unwrap();
        }
        files.iter().for_each(|(name, text)| fs::write(folder.path(name), text).unwrap());
        folder
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).unwrap()
    }

    fn command(&self, line: &str) -> Command {
        let mut command = test_support::program(env!("CARGO_BIN_EXE_interleave"));
        command.args(line.split(' ')).current_dir(&self.0).env("TMPDIR", self.path("tmp"));
        command.stdin(Stdio::null());
        command
    }

    fn run(&self, line: &str) -> Outcome {
        outcome(&mut self.command(line))
    }

    /// Starts the command in a process group of its own, as a terminal does.
    fn start(&self, line: &str) -> Running {
        Running(
            self.command(line).process_group(0).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap(),
        )
    }

    fn temporary_files(&self) -> Vec<PathBuf> {
        fs::read_dir(self.path("tmp")).unwrap().map(|entry| entry.unwrap().path()).collect()
    }

    fn temporary_server_port(&self) -> Option<u16> {
        let mut files = self.temporary_files().into_iter().map(|folder| folder.join("data/postmaster.pid"));
        let text = files.find_map(|file| fs::read_to_string(file).ok())?;
        text.lines().nth(3)?.parse().ok()
    }
}

struct Running(Child);

impl Running {
    fn first_line(&mut self) -> String {
        BufReader::new(self.0.stdout.as_mut().unwrap()).lines().next().unwrap().unwrap()
    }

    fn end(&mut self, signal: Signal) -> Option<i32> {
        kill_process_group(Pid::from_child(&self.0), signal).unwrap();
        self.0.wait().unwrap().code()
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        drop((self.0.kill(), self.0.wait()));
    }
}

fn outcome(command: &mut Command) -> Outcome {
    let output = command.output().unwrap();
    let text = |bytes: Vec<u8>| String::from_utf8(bytes).unwrap();
    Outcome { code: output.status.code(), stdout: text(output.stdout), stderr: text(output.stderr) }
}

fn engine() -> String {
    format!("--engine postgres={}", test_support::POSTGRES.url())
}

fn wait_until(what: &str, is_so: impl Fn() -> bool) {
    let start = Instant::now();
    while !is_so() {
        assert!(start.elapsed() < PATIENCE, "timed out waiting until {what}");
        std::thread::sleep(Duration::from_millis(10));
    }
}

#[test]
fn mistakes_name_their_cause() {
    let misspelt = DOES_NOT_START.replace("copies", "copys");
    let folder =
        Folder::with(&[("a.toml", DOES_NOT_START), ("b.toml", &misspelt), ("c.sql", NEEDS_POSTGRES)]);
    for (line, code, text) in [
        ("test", 2, "interleave test --init"),
        ("test b.toml", 2, "b.toml, line 6"),
        ("test c.sql", 2, "interleave check"),
        ("test a.toml", 4, "--engine postgres=temporary"),
        ("check c.sql", 4, "--engine postgres=temporary"),
        ("test a.toml --engine postgres=temp", 2, "`temporary` or a URL"),
        ("test a.toml --engine postgres=temporary --engine postgres=temporary", 2, "twice"),
        ("test a.toml --max-time 0", 2, "--max-time"),
        ("test --junit a.toml b.toml", 2, "would overwrite"),
        ("test a.toml --junit out --html ./out", 2, "would overwrite"),
        ("test a.toml --html nowhere/report.html", 5, "cannot be written"),
        ("test a.toml --open", 2, "--ui"),
        ("test a.toml - --ui", 2, "by their names"),
        ("test a.toml --ui --listen 0.0.0.0:0", 2, "loopback"),
        ("test a.toml --ui --watch nowhere", 2, "cannot be watched"),
    ] {
        let Outcome { code: actual, stderr, .. } = folder.run(line);
        assert!(actual == Some(code) && stderr.contains(text), "{line}: {actual:?} {stderr}");
    }
    assert_eq!(folder.read("a.toml"), DOES_NOT_START);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn bad_file_does_not_stop_the_others() {
    let folder = Folder::with(&[("a.toml", DOES_NOT_START), ("b.toml", "faults = 3")]);
    let Outcome { code, stdout, stderr } = folder.run(&format!(
        "test a.toml b.toml --json --junit out.xml --html out.html --markdown out.md {}",
        engine()
    ));
    assert_eq!(code, Some(2), "{stderr}");
    assert!(stderr.starts_with("interleave: b.toml, line 1"), "{stderr}");
    let results: Vec<Value> = serde_json::from_str(&stdout).unwrap();
    assert_eq!(results.iter().map(|result| &result["file"]).collect::<Vec<_>>(), ["a.toml", "b.toml"]);
    assert!(results[0]["error"].as_str().unwrap().contains("no <module> named shop"), "{stdout}");
    assert_eq!(folder.read("out.xml").matches("<error ").count(), 2);
    assert!(folder.read("out.html").contains("no &lt;module&gt; named shop"));
    let markdown = folder.read("out.md");
    let headlines: Vec<&str> = markdown.lines().filter(|line| line.starts_with("## ")).collect();
    assert_eq!(headlines, ["## 2 files: 2 not tested.", "## No result (a.toml)", "## No result (b.toml)"]);
    assert!(markdown.contains(r"no \<module\> named shop"), "{markdown}");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn base_among_the_files_is_left_out() {
    let extending = format!("extends = \"base.toml\"\n{DOES_NOT_START}");
    let folder = Folder::with(&[("a.toml", &extending), ("base.toml", "[setup]\nsql = \"select 1\"")]);
    let stderr = folder.run(&format!("test a.toml base.toml {}", engine())).stderr;
    assert!(stderr.contains("no <module> named shop") && !stderr.contains("base.toml"), "{stderr}");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn files_may_be_utf16_with_crlf() {
    let folder = Folder::with(&[]);
    let text = format!("\u{feff}{DOES_NOT_START}[setup]\nsql_file = \"schema.sql\"\n").replace('\n', "\r\n");
    for (name, text) in [("a.toml", text.as_str()), ("schema.sql", "\u{feff}create table t (n int);\r\n")] {
        fs::write(folder.path(name), text.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<u8>>())
            .unwrap();
    }
    let stderr = folder.run(&format!("test a.toml {}", engine())).stderr;
    assert!(stderr.contains("no <module> named shop"), "{stderr}");
}

#[test]
fn init_guesses_the_commands_and_never_overwrites() {
    let folder = Folder::with(&[(
        "package.json",
        r#"{"scripts": {"start": "node a.js", "migrate": "knex migrate:latest"}}"#,
    )]);
    assert_eq!(folder.run("test --init").code, Some(0));
    let text = folder.read("interleave.toml");
    assert!(
        text.contains("\ncommand = \"npm start\"") && text.contains("\n# command = \"npm run migrate\""),
        "{text}"
    );
    // The file is found and parsed; only the database is missing.
    assert_eq!(folder.run("test").code, Some(4));

    fs::write(folder.path("manage.py"), "").unwrap();
    assert_eq!((folder.run("test --init").code, folder.read("interleave.toml")), (Some(2), text));
    assert_eq!(folder.run("test --init races/refund.toml").code, Some(0));
    assert!(folder.read("races/refund.toml").contains("\ncommand = \"cd .. && python3 manage.py runserver"));
}

#[test]
fn init_names_the_containers_that_it_leaves_out() {
    let compose =
        "services:\n  db: { image: postgres }\n  api: { image: a/shop }\n  relay: { image: a/shop }";
    let written = Folder::with(&[("pyproject.toml", ""), ("compose.yml", compose)]).run("test --init");
    assert!(written.stdout.contains("no file shows their code: api, relay."), "{}", written.stdout);
}

#[test]
fn init_reads_a_compose_file_and_every_test_names_what_is_not_supported() {
    let folder = Folder::with(&[("package.json", "{}"), ("compose.yml", "services:\n  api:\n  build: .")]);
    let refused = folder.run("test --init");
    assert!(
        refused.code == Some(2) && refused.stderr.contains("compose.yml, line 2: "),
        "{}",
        refused.stderr
    );
    assert_eq!(folder.run("test --init plain.toml --no-compose").code, Some(0));

    let compose = "services:\n  api: { build: ., ports: [80] }\n  old: { image: mysql }";
    fs::write(folder.path("compose.yml"), compose).unwrap();
    let notice = "MySQL is not supported (compose.yml, line 3)";
    assert!(folder.run("test --init").stdout.contains(notice));
    assert!(folder.read("interleave.toml").contains("[[service]]\nname = \"api\""));
    // The file is parsed; only the database is missing.
    let tested = folder.run("test");
    assert!(tested.code == Some(4) && tested.stderr.contains(notice), "{}", tested.stderr);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn temporary_server_runs_a_check_and_is_removed() {
    let folder = Folder::with(&[("c.sql", NEEDS_POSTGRES)]);
    let Outcome { code, stdout, stderr } =
        outcome(folder.command("check c.sql").env("INTERLEAVE_ENGINE", "postgres=temporary"));
    assert!(code == Some(0) && stdout.contains("on PostgreSQL"), "{stdout}{stderr}");
    assert_eq!(folder.temporary_files(), [] as [PathBuf; 0]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn temporary_server_ends_with_the_command() {
    for (signal, code) in [(Signal::INT, Some(0)), (Signal::KILL, None)] {
        let folder = Folder::with(&[("a.toml", DOES_NOT_START)]);
        let mut running = folder.start("test a.toml --ui --engine postgres=temporary");
        running.first_line();
        let port = folder.temporary_server_port().unwrap();
        assert!(TcpStream::connect(("127.0.0.1", port)).is_ok());
        assert_eq!(running.end(signal), code);
        assert!(signal == Signal::KILL || folder.temporary_files().is_empty());
        wait_until("its files are gone", || folder.temporary_files().is_empty());
        assert!(TcpStream::connect(("127.0.0.1", port)).is_err());
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn temporary_server_is_removed_after_a_kill_during_its_start() {
    let folder = Folder::with(&[]);
    let mut running = folder.start("serve --listen 127.0.0.1:0 --data data --engine postgres=temporary");
    wait_until("its folder exists", || !folder.temporary_files().is_empty());
    running.end(Signal::KILL);
    wait_until("its files are gone", || folder.temporary_files().is_empty());
}

#[test]
fn missing_or_failing_postgres_programs_are_reported() {
    let failing = "#!/bin/sh\necho 'no room on the disk'; exit 1";
    let folder =
        Folder::with(&[("c.sql", NEEDS_POSTGRES), ("initdb", failing), ("pg_ctl", ""), ("postgres", "")]);
    fs::set_permissions(folder.path("initdb"), fs::Permissions::from_mode(0o755)).unwrap();
    for (programs, text) in [("tmp", "does not hold initdb"), (".", "no room on the disk")] {
        let Outcome { code, stderr, .. } =
            outcome(folder.command("check c.sql --engine postgres=temporary").env("PG_BIN", programs));
        assert!(code == Some(4) && stderr.contains(text), "{stderr}");
    }
    assert_eq!(folder.temporary_files(), [] as [PathBuf; 0]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn ui_needs_its_token_host_and_origin() {
    let folder = Folder::with(&[("a.toml", DOES_NOT_START)]);
    let mut running = folder.start(&format!("test a.toml --ui {}", engine()));
    let line = running.first_line();
    let (address, path) = line.split_once("http://").unwrap().1.split_once('/').unwrap();
    let status = |path: &str, host: &str, headers: &str| {
        let (mut stream, mut start) = (TcpStream::connect(address).unwrap(), [0; 12]);
        stream
            .write_all(format!("GET /{path} HTTP/1.1\r\nHost: {host}\r\n{headers}\r\n").as_bytes())
            .unwrap();
        stream.read_exact(&mut start).unwrap();
        String::from_utf8_lossy(&start[9..]).into_owned()
    };
    let from = |origin: &str| {
        format!(
            "Origin: http://{origin}\r\nConnection: upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
             Sec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
        )
    };
    let socket = format!("{path}socket");
    assert_eq!([status(path, address, ""), status(&socket, address, &from(address))], ["200", "101"]);
    assert_eq!([status("", address, ""), status("guess/socket", address, &from(address))], ["404", "404"]);
    assert_eq!(
        [status(path, "other.example", ""), status(&socket, address, &from("other.example"))],
        ["421", "403"]
    );
    assert_eq!(running.end(Signal::TERM), Some(0));
}
