//! Tests that every entry that a client has seen survives when the server is killed.

use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Stdio};

use model::journal::event::{Entry, Event};
use model::journal::wire::{Frame, RunState, RunSummary};
use model::spec::dice::NamedRng;

use super::client::{Folder, Server};

/// The number of times that the program is killed in the full tier.
const KILLS: u64 = 50;
/// The same in the fast tier.
const FAST_KILLS: u64 = 3;
/// A run that lasts long enough to be killed: a few thousand entries at full speed.
const SPEC: &str = r#"{"strategy":"optimistic","pace":"instant",
    "workload":{"buyers":8,"purchases":200,"quantity":100000,"think_ms":1}}"#;

struct Program {
    child: Child,
    client: Server,
}

impl Program {
    fn start(data: &Path) -> Self {
        let mut child = test_support::program(env!("CARGO_BIN_EXE_interleave"))
            .args(["serve", "--listen", "127.0.0.1:0", "--data"])
            .arg(data)
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let mut line = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
        let address = line.trim().rsplit("http://").next().unwrap().parse().unwrap();
        Self { child, client: Server::at(address) }
    }

    /// Sends SIGKILL, so the program cannot clean up.
    fn kill(mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

/// Reads the feed until it has delivered at least `enough` entries, or has ended.
async fn watch(client: &Server, run: &str, enough: usize) -> Vec<Entry> {
    let mut feed = client.feed(run, 0).await;
    let mut shown = Vec::new();
    while shown.len() < enough {
        match feed.next().await {
            Some(Frame::Entries { entries }) => shown.extend(entries),
            Some(Frame::Hello { .. } | Frame::Offer { .. }) => {}
            Some(Frame::Bye { .. }) | None => break,
        }
    }
    shown
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn delivered_entries_survive_sigkill() {
    let data = Folder::new();
    let dice = NamedRng::new(7);
    let mut program = Program::start(&data.0);
    let is_full_tier = test_support::is_full_tier();
    for kill in 0..if is_full_tier { KILLS } else { FAST_KILLS } {
        let run = program.client.run(SPEC).await;
        let enough = usize::try_from(dice.below(&["kill", &kill.to_string()], 1_500)).unwrap();
        let shown = watch(&program.client, &run, enough).await;
        program.kill();
        program = Program::start(&data.0);
        let summary = program.client.get(&format!("/api/v1/runs/{run}")).await.json::<RunSummary>();
        assert_eq!(summary.state, RunState::Interrupted, "kill {kill}");
        let kept = program.client.journal(&run, 0).await;
        assert!(kept.len() >= shown.len() + 2, "kill {kill}: {} shown, {} kept", shown.len(), kept.len());
        assert_eq!(kept[..shown.len()], shown[..], "kill {kill}");
        assert!(kept.iter().zip(1..).all(|(entry, seq)| entry.seq == seq), "kill {kill}");
        let last: Vec<&str> = kept[kept.len() - 2..].iter().map(|entry| entry.event.name()).collect();
        assert_eq!(last, ["interrupted", "verdict"], "kill {kill}");
        assert!(
            matches!(&kept[kept.len() - 1].event, Event::Verdict(verdict) if Some(&**verdict) == summary.verdict.as_ref())
        );
    }
    program.kill();
}
