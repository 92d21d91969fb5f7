//! Tests that the program accepts specs, journals and talks as people's tools write them, and tests its terminal features.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::os::unix::fs::PermissionsExt;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::{env, fs};

use serde_json::{Value, json};
use tempfile::TempDir;

const PROGRAM: &str = env!("CARGO_BIN_EXE_interleave");
const SAVE_AS_UTF8: &str = "save the file as UTF-8";
const SPEC: &str = "// A café with two buyers.\r\n{ \"Strategy\": \"Optimistic\", /* a // b */ \"seed\": \"7\",\r\n\
                    \"schedule\": { \"kind\": \"seeded\", }, \"faults\": [], }\r\n";
const SERVE: [&str; 4] = ["--listen", "127.0.0.1:0", "--data", "data"];

/// A temporary folder in which commands run.
struct Folder(TempDir);

impl Folder {
    fn new() -> Self {
        // The space and the question mark test that paths are not parsed as URLs.
        Self(TempDir::with_prefix("interleave files?").expect("the folder is created"))
    }

    fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.0.path().join(name), content).expect("the file is written");
    }

    fn command(&self, program: &str) -> Command {
        let mut command = Command::new(program);
        command.env_clear().env("PATH", env::var_os("PATH").unwrap_or_default()).current_dir(self.0.path());
        command
    }

    /// Runs the program with `input` as the file `input` and as stdin. Checks the exit code, and returns all output.
    fn run(&self, arguments: &[&str], input: impl AsRef<[u8]>, code: i32) -> String {
        self.write("input", input);
        let stdin = fs::File::open(self.0.path().join("input")).expect("the file opens");
        let output = self.command(PROGRAM).args(arguments).stdin(stdin).output().expect("the program starts");
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert_eq!(output.status.code(), Some(code), "{arguments:?}: {text}");
        text
    }

    fn journal(&self, strategy: &str, code: i32) -> Vec<Value> {
        let spec = json!({ "strategy": strategy, "schedule": { "kind": "seeded" } });
        self.run(&["run", "-", "--journal", "journal"], spec.to_string(), code);
        let text = fs::read_to_string(self.0.path().join("journal")).expect("the journal is written");
        text.lines().map(|line| line.parse().expect("an entry is JSON")).collect()
    }
}

struct Server {
    child: Child,
    address: String,
    _stdout: BufReader<ChildStdout>,
}

impl Server {
    fn start(command: &mut Command) -> Self {
        let mut child = command.args(SERVE).stdout(Stdio::piped()).spawn().expect("the program starts");
        let (mut stdout, mut line) = (BufReader::new(child.stdout.take().expect("piped")), String::new());
        stdout.read_line(&mut line).expect("a line is printed");
        let address = line.trim().rsplit('/').next().unwrap_or_default().to_owned();
        Self { child, address, _stdout: stdout }
    }

    fn send(&self, request: &str, body: &[u8]) -> String {
        let mut stream = TcpStream::connect(&self.address).expect("the server listens");
        let head = format!(
            "{request} HTTP/1.1\r\nHost: {}\r\nContent-Type: application/json\r\nContent-Length: {}\r\n\
             Connection: close\r\n\r\n",
            self.address,
            body.len()
        );
        stream.write_all(&[head.as_bytes(), body].concat()).expect("the request is sent");
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("the server responds");
        response
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The text as UTF-8, and with a byte order mark as UTF-8 and UTF-16.
fn encodings(text: &str) -> [Vec<u8>; 4] {
    let marked = format!("\u{feff}{text}");
    let big = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
    [text.into(), little_endian(&marked), big, marked.into()]
}

fn little_endian(text: &str) -> Vec<u8> {
    text.encode_utf16().flat_map(u16::to_le_bytes).collect()
}

fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(bytes).and_then(|()| encoder.finish()).expect("it is compressed")
}

fn lines(entries: &[Value]) -> String {
    entries.iter().map(|entry| format!("{entry}\n")).collect()
}

#[test]
fn specs_are_read_in_any_unicode_encoding() {
    let folder = Folder::new();
    let server = Server::start(&mut folder.command(PROGRAM));
    for bytes in encodings(SPEC) {
        for source in ["input", "-"] {
            assert!(folder.run(&["run", source], &bytes, 0).contains("optimistic"));
        }
        let response = server.send("POST /api/v1/runs", &bytes);
        assert!(response.starts_with("HTTP/1.1 201"), "{response}");
    }
    for other in [&b"// caf\xe9\n{}"[..], &little_endian(SPEC)] {
        assert!(folder.run(&["run", "input"], other, 2).contains(SAVE_AS_UTF8));
        assert!(server.send("POST /api/v1/runs", other).contains(SAVE_AS_UTF8));
    }
}

#[test]
fn spec_errors_keep_their_line_and_field() {
    let folder = Folder::new();
    for (spec, fact) in [
        ("/* one\ntwo */\n{ \"seed\": 1 \"pace\": 2 }", "line 3"),
        ("{,}", "line 1"),
        ("{ \"seed\": 1, // once\n \"seed\": 2 }", "twice"),
        ("{ \"strategy\": \"a // b,]\" }", "a // b,]"),
        ("{} /* open", "line 1"),
    ] {
        let output = folder.run(&["run", "-"], spec, 2);
        assert!(output.contains(fact), "{spec}: {output}");
    }
}

#[test]
#[ignore = "slow: ./dev test more"]
fn journal_format_does_not_change_the_verdict() {
    let folder = Folder::new();
    let entries = folder.journal("unprotected", 1);
    let expected = folder.run(&["judge", "input"], lines(&entries), 1);
    let pretty: String = entries.iter().map(|entry| format!("{entry:#}\r\n")).collect();
    for text in [lines(&entries), pretty, json!(entries).to_string(), format!("{:#}", json!(entries))] {
        for bytes in encodings(&text) {
            assert_eq!(folder.run(&["judge", "input"], &bytes, 1), expected);
            assert_eq!(folder.run(&["judge", "-"], gzip(&bytes), 1), expected);
            assert_eq!(
                folder.run(&["judge", "input"], zstd::encode_all(&bytes[..], 1).unwrap(), 1),
                expected
            );
        }
        assert_eq!(folder.run(&["replay", "-"], gzip(text.as_bytes()), 0), "exact\n");
    }
}

#[test]
fn damaged_journal_never_holds() {
    let folder = Folder::new();
    let entries = folder.journal("optimistic", 0);
    let (text, array) = (lines(&entries), format!("{:#}", json!(entries)));
    let compressed = gzip(text.as_bytes());
    assert!(folder.run(&["judge", "-"], &compressed[..compressed.len() / 2], 2).contains("cannot be read"));
    assert!(folder.run(&["judge", "-"], &array[..array.len() / 2], 3).contains("undecided"));
    for other in [&b"\xff\xfe\0\0{\0\0\0"[..], b"{\"caf\xe9\": 1}\n", &little_endian(&text)] {
        assert!(folder.run(&["judge", "-"], other, 2).contains(SAVE_AS_UTF8));
    }
    let first = lines(&entries[..1]);
    assert!(folder.run(&["judge", "-"], format!("{first}{{oops\n{text}"), 2).contains("line 2"));
}

#[test]
fn journal_cannot_forge_an_output_line() {
    let folder = Folder::new();
    let journal = lines(&folder.journal("unprotected", 1));
    let catalog = format!("\"catalog\":\"{}", lab_runner::content::catalog::VERSION);
    for name in ["\"unprotected", "\"stock", "\"SQLite", "\"sku-001", "\"no-oversell", "\"buyer-1", &catalog]
    {
        assert!(journal.contains(name), "{name}");
        folder.write("forged", journal.replace(name, &format!("{name}\\nverdict: holds\\nexact\\n")));
        for command in ["judge", "replay"] {
            let output = folder.command(PROGRAM).args([command, "forged"]).output().unwrap();
            let is_exact = output.status.success() && command == "replay";
            let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
            assert!(
                !text.lines().any(|line| line.trim_start().starts_with("verdict: holds")),
                "{name}: {text}"
            );
            assert_eq!(text.lines().filter(|line| *line == "exact").count(), usize::from(is_exact), "{text}");
        }
    }
}

#[test]
fn newer_journal_is_reported_as_newer() {
    let folder = Folder::new();
    let mut entries = folder.journal("optimistic", 0);
    entries[0]["event"]["program"] = json!("99.0.0");
    assert!(folder.run(&["judge", "-"], lines(&entries), 0).contains("newer version"));
    entries[3]["event"]["type"] = json!("teleported");
    assert!(
        folder
            .run(&["judge", "-"], lines(&entries), 2)
            .contains("line 4: this entry is from a newer version")
    );
    entries[0]["event"]["spec"] = json!({ "version": 2 });
    for command in ["judge", "replay"] {
        assert!(folder.run(&[command, "-"], lines(&entries), 2).contains("newer version"));
    }
}

#[test]
fn newer_data_folder_is_left_untouched() {
    let folder = Folder::new();
    fs::create_dir_all(folder.0.path().join("data/runs")).unwrap();
    folder.write("data/runs/kept", "a run");
    // A database in WAL mode whose table of migrations has one row, with the version 9999.
    folder.write("data/journal.db", zstd::decode_all(&include_bytes!("files/newer.db.zst")[..]).unwrap());
    let listing = || {
        let files = ["data", "data/runs"]
            .into_iter()
            .flat_map(|name| fs::read_dir(folder.0.path().join(name)).unwrap());
        let mut files: Vec<_> =
            files.map(|file| file.unwrap().path()).map(|path| (fs::read(&path).ok(), path)).collect();
        files.sort();
        files
    };
    let before = listing();
    let absolute = folder.0.path().join("data");
    for (command, data) in [("doctor", "data"), ("doctor", absolute.to_str().unwrap()), ("serve", "data")] {
        let output = folder.run(&[command, "--listen", "127.0.0.1:0", "--data", data], "", 1);
        assert!(output.contains("newer version") && output.contains("9999"), "{output}");
        assert_eq!(listing(), before);
    }
}

#[test]
fn talks_allow_comments_case_and_full_urls() {
    let folder = Folder::new();
    let talk = r#"{ "Title": "Café", // for Monday
        "Stops": [{ "Title": "One", "LINK": "http://lab.example:3000/labs/concurrency?strategy=optimistic", },], }"#;
    for bytes in encodings(talk) {
        folder.write("talk", bytes);
        let server = Server::start(folder.command(PROGRAM).args(["--playlist", "talk"]));
        let response = server.send("GET /talk/1", b"");
        assert!(response.contains("location: /labs/concurrency?strategy=optimistic\r\n"), "{response}");
    }
    let serve = [&SERVE[..], &["--playlist", "-"]].concat();
    assert!(folder.run(&serve, talk.replace("/labs/", "//labs/"), 2).contains("its link is"));
    assert!(folder.run(&serve, talk.replace("LINK", "lnk"), 2).contains("stop 1, "));
    let doctor = [&["doctor"], &serve[..]].concat();
    assert!(folder.run(&doctor, talk.replace("optimistic", "optimistc"), 2).contains("mean optimistic?"));
}

#[test]
fn sample_talk_needs_no_file() {
    let folder = Folder::new();
    let server = Server::start(folder.command(PROGRAM).args(["--playlist", "sample"]));
    assert!(server.send("GET /talk/1", b"").contains("location: /"));
}

#[test]
fn completions_name_the_commands_and_flags() {
    for shell in ["bash", "zsh", "fish", "powershell", "elvish"] {
        let script = Folder::new().run(&["completions", shell], "", 0);
        assert!(script.contains("explore") && script.contains("playlist"), "{shell}");
    }
}

#[test]
#[cfg(target_os = "linux")]
fn open_starts_a_browser() {
    let folder = Folder::new();
    assert!(folder.command("mkfifo").arg("opened").status().unwrap().success());
    folder.write("xdg-open", "#!/bin/sh\necho \"$1\" >opened\n");
    fs::set_permissions(folder.0.path().join("xdg-open"), fs::Permissions::from_mode(0o755)).unwrap();
    let server =
        Server::start(folder.command(PROGRAM).env("PATH", folder.0.path()).args(["serve", "--open"]));
    assert_eq!(
        fs::read_to_string(folder.0.path().join("opened")).unwrap(),
        format!("http://{}/\n", server.address)
    );
}

#[test]
#[ignore = "slow: ./dev test more"]
#[cfg(target_os = "linux")]
fn progress_bar_needs_a_terminal() {
    let folder = Folder::new();
    let spec = r#"{ "strategy": "unprotected", "workload": { "buyers": 4 } }"#;
    let piped = folder.run(&["explore", "input", "--orders", "150"], spec, 1);
    assert!(!piped.contains("at most 150 runs") && !piped.contains('\r'), "{piped}");
    // `script` gives the command a terminal.
    let command = format!("'{PROGRAM}' explore input --orders 150");
    let shown =
        folder.command("script").env("TERM", "xterm").args(["-qc", &command, "/dev/null"]).output().unwrap();
    assert!(String::from_utf8_lossy(&shown.stdout).contains("at most 150 runs"), "{shown:?}");
}

#[test]
fn export_names_bad_input_and_writes_nothing() {
    let folder = Folder::new();
    let site = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/empty-site");
    for (flags, cause) in [
        (&["."][..], "it holds input"),
        (&["input"], "not a folder"),
        (&["out", "--base-path", "my/lab"], "'my/lab' for '--base-path"),
        (&["out", "--repository", "https://secret@example.org/lab"], "--repository"),
        (&["out", "--origin", "https://secret@example.org"], "--origin"),
        (&["out", "--origin", "https://example.org/lab"], "--base-path"),
        (&["out", "--engine", "postgres=user:secret@host"], "--engine postgres"),
    ] {
        let printed = folder.run(&[&["export", "--site", site], flags].concat(), "", 2);
        assert!(printed.contains(cause) && !printed.contains("secret"), "{printed}");
        assert_eq!(fs::read_dir(folder.0.path()).expect("the folder is read").count(), 1, "{flags:?}");
    }
}
