//! Tests exports: one HTML document, and steps that real SQL shells follow to the same result.

use std::collections::HashMap;
use std::process::Stdio;
use std::time::Duration;

use model::journal::event::{Entry, Event};
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use uuid::Uuid;

use super::client::{PATIENCE, Server};

/// Two buyers who both read before either writes.
const BROKEN: &str = r#"{"strategy":"unprotected","pace":"instant","schedule":{"kind":"recorded",
    "choices":["buyer-1/read#1","buyer-2/read#1","buyer-1/write#1","buyer-2/write#1"]}}"#;

async fn finished_run(server: &Server, spec: &str) -> (String, Vec<Entry>) {
    let id = server.run(spec).await;
    let entries = server.feed(&id, 0).await.entries().await;
    (id, entries)
}

#[tokio::test]
async fn html_export_is_complete_and_scriptless() {
    let server = Server::start().await;
    let (id, entries) = finished_run(&server, BROKEN).await;
    let answer = server.get(&format!("/api/v1/runs/{id}/export?as=html")).await;
    assert_eq!((answer.status, answer.header("content-type")), (200, "text/html; charset=utf-8"));
    assert!(answer.header("content-disposition").contains(&format!("interleave-{id}.html")), "{answer:?}");
    for entry in entries {
        assert!(answer.body.contains(&format!("id=\"entry-{}\"", entry.seq)), "{}", entry.seq);
    }
    let explanation: model::explanation::Explanation =
        server.get(&format!("/api/v1/runs/{id}/story")).await.json();
    // The citations in a sentence become links, so only the text between them is compared.
    let causes = explanation.why.iter().flat_map(|sentence| sentence.text.split(['[', ']']));
    let titles = explanation.guarantee.iter().map(|pledge| pledge.title.as_str());
    for words in causes.chain(titles).chain(["<svg", "update stock set quantity"]) {
        assert!(answer.body.contains(words), "{words}");
    }
    assert!(!answer.body.contains("<script") && !answer.body.contains("<link"), "{answer:?}");
}

#[tokio::test]
async fn impossible_exports_are_explained() {
    let server = Server::start().await;
    let (id, _) = finished_run(&server, BROKEN).await;
    let refused = async |query: &str, status: u16, words: &str| {
        let answer = server.get(&format!("/api/v1/runs/{id}/export?as={query}")).await;
        assert_eq!(answer.status, status, "{answer:?}");
        let problem = answer.problem();
        assert!(problem.detail.contains(words), "{problem:?}");
    };
    refused("psql", 409, "as=sqlite3").await;
    refused("pdf", 400, "html, psql, sqlite3").await;
    let long = finished_run(&server, r#"{"strategy":"atomic-update","pace":"instant","workload":{"buyers":8,"purchases":60,"quantity":500,"think_ms":0}}"#).await.0;
    let answer = server.get(&format!("/api/v1/runs/{long}/export?as=sqlite3")).await;
    assert!(answer.problem().detail.contains("1000"), "{answer:?}");
    let slow = server.run(super::client::SLOW).await;
    let answer = server.get(&format!("/api/v1/runs/{slow}/export")).await;
    assert_eq!((answer.status, answer.problem().kind.as_str()), (409, "/problems/not-exportable"));
    assert_eq!(server.get("/api/v1/runs/7/export").await.status, 404);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn psql_steps_reproduce_the_final_state() {
    let admin = test_support::POSTGRES.url();
    let (ours, scratch) = (Database::make(&admin).await, Database::make(&admin).await);
    let server = Server::on_postgres(ours.url.clone()).await;
    let stock = r#""engine":{"store":"postgres"},"pace":"instant","workload":{"buyers":3,"quantity":2}"#;
    for spec in [
        BROKEN.replace(r#""pace""#, r#""engine":{"store":"postgres"},"pace""#),
        format!(r#"{{"strategy":"row-lock",{stock},"schedule":{{"kind":"seeded"}},"seed":5}}"#),
        format!(r#"{{"strategy":"serializable",{stock},"schedule":{{"kind":"seeded"}},"seed":3}}"#),
        format!(r#"{{"strategy":"advisory-lock",{stock},"schedule":{{"kind":"seeded"}},"seed":5}}"#),
    ] {
        let (id, entries) = finished_run(&server, &spec).await;
        let answer = server.get(&format!("/api/v1/runs/{id}/export?as=psql")).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        let output_lines = Terminals::follow(&answer.body, &scratch.url).await;
        let rows = entries.iter().rev().find_map(|entry| match &entry.event {
            Event::FinalRead { rows, .. } => Some(rows),
            _ => None,
        });
        for row in rows.expect("a final read") {
            let (amount, version) = (row.counter.amount, row.counter.version);
            let end = format!("|{amount}|{version}|{}", row.counter.last_op);
            let is_there = output_lines
                .iter()
                .any(|line| line.starts_with(row.row.key.as_str()) && line.ends_with(&end));
            assert!(is_there, "{end}: {output_lines:?}\n{}", answer.body);
        }
    }
    server.stop.cancel();
    drop(server);
    scratch.drop(&admin).await;
}

/// A database that only this test uses.
struct Database {
    name: String,
    url: String,
}

impl Database {
    async fn make(admin: &str) -> Self {
        let name = format!("export_{}", Uuid::new_v4().simple());
        sql(admin, &format!("create database {name}")).await;
        let (server, _) = admin.rsplit_once('/').expect("a URL with a database");
        Self { url: format!("{server}/{name}"), name }
    }

    async fn drop(self, admin: &str) {
        sql(admin, &format!("drop database {} with (force)", self.name)).await;
    }
}

async fn sql(url: &str, statement: &str) {
    let done =
        Command::new(test_support::psql()).args(["-X", "-q", "-c", statement, url]).status().await.unwrap();
    assert!(done.success(), "{statement}");
}

/// One running psql.
struct Terminal {
    _child: Child,
    input: ChildStdin,
    lines: Lines<BufReader<ChildStdout>>,
    typed: usize,
}

impl Terminal {
    fn open(url: &str) -> Self {
        let mut command = Command::new(test_support::psql());
        command.args(["-X", "-q", "-t", "-A", url]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.stderr(Stdio::null()).kill_on_drop(true).spawn().unwrap();
        let (input, output) = (child.stdin.take().unwrap(), child.stdout.take().unwrap());
        Self { _child: child, input, lines: BufReader::new(output).lines(), typed: 0 }
    }

    async fn enter(&mut self, text: &str) {
        self.typed += 1;
        let text = format!("{text}\\echo prompt {}\n", self.typed);
        self.input.write_all(text.as_bytes()).await.unwrap();
    }

    /// Returns the output up to the next prompt.
    async fn prompt(&mut self) -> Vec<String> {
        let (mut output_lines, end) = (Vec::new(), format!("prompt {}", self.typed));
        loop {
            let line = tokio::time::timeout(PATIENCE, self.lines.next_line()).await.expect("a prompt");
            let line = line.unwrap().expect("psql is running");
            if line == end {
                return output_lines;
            }
            output_lines.push(line);
        }
    }

    /// Asserts that the statement blocks, so that no prompt appears.
    async fn assert_blocked(&mut self) {
        let waited = tokio::time::timeout(Duration::from_millis(300), self.lines.next_line()).await;
        assert!(waited.is_err(), "a step that should wait said {waited:?}");
    }
}

/// Follows the exported steps exactly, with one terminal for each actor.
struct Terminals<'a> {
    url: &'a str,
    terminals: HashMap<String, Terminal>,
}

impl<'a> Terminals<'a> {
    /// Returns the output of the final read.
    async fn follow(steps: &str, url: &'a str) -> Vec<String> {
        let mut session = Self { url, terminals: HashMap::new() };
        let mut last = Vec::new();
        for block in steps.split("\n-- ") {
            let (head, lines) = block.split_once('\n').unwrap_or((block, ""));
            if let Some((actor, _)) = head.split_once("'s prompt comes back") {
                session.at(actor).prompt().await;
                continue;
            }
            let Some((terminal, words)) = head.strip_prefix("Step ").and_then(|head| {
                let (_, rest) = head.split_once(" in ")?;
                rest.split_once(": ")
            }) else {
                continue;
            };
            let terminal_of = session.at(terminal);
            terminal_of.enter(lines).await;
            if words.starts_with("waits.") {
                terminal_of.assert_blocked().await;
                continue;
            }
            let output_lines = terminal_of.prompt().await;
            if words.starts_with("At the end") {
                last = output_lines;
            }
        }
        last
    }

    fn at(&mut self, terminal: &str) -> &mut Terminal {
        self.terminals.entry(terminal.to_owned()).or_insert_with(|| Terminal::open(self.url))
    }
}
