//! Tests messages through a real NATS: the same decisions and verdicts as through the embedded broker, and a server
//! that is missing, goes down, or comes back.

use std::net::TcpListener;
use std::process::{Child, Command};
use std::time::Duration;

use lab_runner::backends::broker::nats::Nats;
use lab_runner::backends::broker::{BrokerSettings, Topology};
use lab_runner::{Config, LabRunner, OpenError};
use model::journal::canon;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::catalog::GuaranteeValue;
use model::spec::{Pace, Spec};
use serde_json::json;

use crate::harness::{Folder, nats_url, run, run_all, sample, seeds, spec, unused_name, verdict};

pub(crate) async fn open_at(url: String) -> (LabRunner, Folder) {
    let folder = Folder::new();
    let config = Config { data: folder.0.clone(), nats: Some(url), ..Config::default() };
    (LabRunner::open(config).await.expect("the lab opens"), folder)
}

/// Returns the same spec on NATS, at the pace *instant*.
pub(crate) fn through_nats(spec: &Spec) -> Spec {
    let mut spec = Spec { pace: Pace::Instant, ..spec.clone() };
    spec.engine.broker = "nats".into();
    spec
}

/// Returns the canonical entries without the header, which names the broker.
fn canonical_lines(entries: &[Entry]) -> Vec<String> {
    entries.iter().skip(1).map(canon::line).collect()
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn counterexamples_break_through_nats() {
    let (lab, _folder) = open_at(nats_url()).await;
    let catalog = lab.catalog();
    for scenario in catalog.scenarios.iter().filter(|scenario| scenario.messages) {
        let cells = catalog
            .strategies_of(&scenario.name)
            .filter(|card| card.runs_on_broker("nats"))
            .flat_map(|card| &card.guarantees);
        let breaking = cells.filter(|cell| cell.engine == "sqlite" && cell.value == GuaranteeValue::Breaks);
        // Both tiers play every counterexample through the embedded broker (`guarantees`).
        let specs = sample(breaking, 5).map(|cell| {
            let witness = cell.witness.as_ref().expect("a cell that breaks has a counterexample");
            ((&witness.strategy, &cell.invariant), through_nats(witness))
        });
        run_all(&lab, specs, |(strategy, invariant), entries| {
            let judgement = verdict(entries).on(invariant).expect("it is judged");
            assert_eq!(judgement.ruling, Ruling::Broken, "{strategy} {invariant}");
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn nats_journal_matches_the_embedded_one() {
    let (lab, _folder) = open_at(nats_url()).await;
    let catalog = lab.catalog();
    for scenario in catalog.scenarios.iter().filter(|scenario| scenario.messages) {
        // These runs are slow: each lost acknowledgement waits for NATS' own clock.
        for card in
            sample(catalog.strategies_of(&scenario.name).filter(|card| card.runs_on_broker("nats")), 4)
        {
            let on_sqlite = |cell: &&model::spec::catalog::Guarantee| cell.engine == "sqlite";
            let trial = card.guarantees.iter().filter(on_sqlite).find_map(|cell| cell.trial.as_ref());
            let Some(trial) = trial else { continue };
            for seed in seeds(1, 2) {
                let trial = Spec { seed, ..trial.clone() };
                let embedded = run(&lab, trial.clone()).await;
                let mut through = run(&lab, through_nats(&trial)).await.to_vec();
                let Event::Header(header) = &through[0].event else { panic!("no header") };
                assert!(header.engines["broker"].starts_with("NATS 2."), "{:?}", header.engines);
                through[0] = embedded[0].clone();
                let last = through.iter().rev().find(|entry| !matches!(entry.event, Event::Verdict(_)));
                assert_eq!(
                    canonical_lines(&embedded),
                    canonical_lines(&through),
                    "{} seed {seed}: {last:?}",
                    card.name
                );
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn live_run_redelivers_unacked_messages() {
    let (lab, _folder) = open_at(nats_url()).await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned",
        "workload": { "orders": 3, "steps": 4, "deltas": 1, "lost_acks": 30 },
    });
    let entries = run(&lab, through_nats(&spec(&lab, "sqlite", fields))).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Delivered { delivery: 2, .. })));
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn batches_go_through_nats_too() {
    let (lab, _folder) = open_at(nats_url()).await;
    let workload =
        json!({ "orders": 5, "steps": 5, "deltas": 1, "together": 10, "failures": 20, "crashes": 2 });
    let fields = json!({ "lab": "messages", "strategy": "partitioned-versioned", "workload": workload });
    let entries = run(&lab, through_nats(&spec(&lab, "sqlite", fields))).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn rebalance_during_a_batch_holds() {
    let (lab, _folder) = open_at(nats_url()).await;
    for seed in sample([2_695, 2_697, 2_699, 2_710], 4) {
        let workload = json!({
            "orders": 2, "steps": 5, "together": 2, "partitions": 3, "consumers": 2, "crashes": 10, "failures": 60,
            "rebalance": 1, "pauses": 30, "second_hop": 1, "held_back": 30,
        });
        let fields = json!({
            "lab": "messages", "strategy": "partitioned-versioned", "workload": workload, "seed": seed,
            "schedule": { "kind": "seeded" },
        });
        let entries = run(&lab, through_nats(&spec(&lab, "sqlite", fields))).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", verdict(&entries));
    }
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn only_streams_of_dead_servers_are_removed() {
    let terms = BrokerSettings {
        topology: Topology::Shared,
        lease_us: 1,
        rebalances: false,
        attempts_max: 0,
        window_us: None,
        together_max: 1,
        joins_us: None,
    };
    let (dying, living) = (unused_name(), unused_name());
    let dead = Nats::reach(&nats_url()).await.expect("it answers");
    dead.open(&dying, terms, Duration::from_secs(1)).await.expect("it opens");
    drop(dead);
    let alive = Nats::reach(&nats_url()).await.expect("it answers");
    let used = alive.open(&living, terms, Duration::from_secs(1)).await.expect("it opens");
    let client = async_nats::connect(nats_url()).await.expect("it connects");
    let context = async_nats::jetstream::new(client);
    // The server learns of a closed connection a moment later.
    while context.get_stream(format!("INTERLEAVE-{dying}")).await.is_ok() {
        Nats::reach(&nats_url()).await.expect("it answers");
    }
    assert!(context.get_stream(format!("INTERLEAVE-{living}")).await.is_ok());
    lab_runner::backends::broker::Broker::tear_down(&used).await.expect("it is removed");
    assert!(context.get_stream(format!("INTERLEAVE-{living}")).await.is_err());
    lab_runner::backends::broker::Broker::tear_down(&used)
        .await
        .expect("a removal by another process also counts");
}

#[tokio::test]
async fn unreachable_nats_error_hides_the_password() {
    let folder = Folder::new();
    let url = Some("nats://u:secret@127.0.0.1:1".into());
    match LabRunner::open(Config { data: folder.0.clone(), nats: url, ..Config::default() }).await {
        Err(OpenError::Engine(sentence)) => {
            assert!(sentence.contains("127.0.0.1:1") && sentence.contains("--engine nats="), "{sentence}");
            assert!(!sentence.contains("secret"), "{sentence}");
        }
        other => panic!("{:?}", other.err()),
    }
}

#[tokio::test]
async fn unconfigured_nats_is_refused() {
    let folder = Folder::new();
    let config = Config { data: folder.0.clone(), ..Config::default() };
    let lab = LabRunner::open(config).await.expect("the lab opens");
    let asked = through_nats(&spec(&lab, "sqlite", json!({ "lab": "messages" })));
    let refused = lab.start(asked).await.expect_err("there is none").to_string();
    assert!(refused.contains("--engine nats="), "{refused}");
}

/// A NATS server that the test starts and may stop.
struct OwnServer {
    child: Child,
    port: u16,
    folder: Folder,
}

impl OwnServer {
    async fn start() -> Self {
        Self::start_with(&[]).await
    }

    async fn start_with(more: &[&str]) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let port = listener.local_addr().expect("an address").port();
        drop(listener);
        let folder = Folder::new();
        let mut own = Self { child: Self::spawn(port, &folder, more), port, folder };
        while std::net::TcpStream::connect(("127.0.0.1", port)).is_err() {
            assert!(own.child.try_wait().expect("it is a child").is_none(), "it ended at once");
            tokio::task::yield_now().await;
        }
        own
    }

    fn spawn(port: u16, folder: &Folder, more: &[&str]) -> Child {
        let program = test_support::NATS.variable("_SERVER");
        let mut command = Command::new(program);
        command.args(["-a", "127.0.0.1", "-p", &port.to_string(), "-js", "-sd"]).arg(&folder.0).args(more);
        command.stderr(std::process::Stdio::null()).spawn().expect("it starts")
    }

    fn url(&self) -> String {
        format!("nats://127.0.0.1:{}", self.port)
    }

    fn stop(&mut self) {
        self.child.kill().expect("it runs");
        self.child.wait().expect("it ends");
    }

    fn start_again(&mut self) {
        self.child = Self::spawn(self.port, &self.folder, &[]);
    }
}

impl Drop for OwnServer {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Runs a spec, and calls `incident` on the server at the first delivery.
async fn run_with(own: &mut OwnServer, mut incident: impl FnMut(&mut OwnServer) + Send) -> Vec<Entry> {
    let (lab, _folder) = open_at(own.url()).await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned", "schedule": { "kind": "seeded" },
        "workload": { "orders": 2, "steps": 3, "deltas": 1 },
    });
    let mut happened = false;
    let each = |entry: &Entry| {
        if !happened && matches!(entry.event, Event::Delivered { .. }) {
            happened = true;
            incident(own);
        }
    };
    lab.run_headless(through_nats(&spec(&lab, "sqlite", fields)), each).await.expect("the run starts")
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn lost_nats_interrupts_the_run() {
    let mut own = OwnServer::start().await;
    let entries = run_with(&mut own, OwnServer::stop).await;
    let reason = entries.iter().find_map(|entry| match &entry.event {
        Event::Interrupted { reason } => Some(reason.clone()),
        _ => None,
    });
    let reason = reason.expect("it was cut off");
    assert!(reason.contains("NATS") && reason.contains("127.0.0.1"), "{reason}");
    assert!(!verdict(&entries).is_broken(), "an outage of the lab's own server proves nothing");
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn run_survives_a_nats_restart() {
    let mut own = OwnServer::start().await;
    let restart = |own: &mut OwnServer| {
        own.stop();
        own.start_again();
    };
    let entries = run_with(&mut own, restart).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn live_run_records_a_nats_outage() {
    let mut own = OwnServer::start().await;
    let (lab, _folder) = open_at(own.url()).await;
    let fields = json!({
        "lab": "messages", "strategy": "partitioned-versioned", "schedule": { "kind": "live" }, "pace": "instant",
        "workload": { "orders": 2, "steps": 3 },
    });
    let mut was_stopped = false;
    let each = |entry: &Entry| match &entry.event {
        Event::Delivered { .. } if !was_stopped => {
            was_stopped = true;
            own.stop();
        }
        Event::OutageBegan(_) => own.start_again(),
        _ => {}
    };
    let entries =
        lab.run_headless(through_nats(&spec(&lab, "sqlite", fields)), each).await.expect("the run starts");
    let cut_off = entries.iter().find(|entry| matches!(entry.event, Event::Interrupted { .. }));
    assert!(verdict(&entries).holds(), "{cut_off:?} {:?}", verdict(&entries));
    let began = entries.iter().position(|entry| matches!(entry.event, Event::OutageBegan(_)));
    let ended = entries.iter().position(|entry| matches!(entry.event, Event::OutageEnded(_)));
    assert!(began.expect("it began") < ended.expect("it ended"));
}

#[tokio::test]
#[ignore = "needs NATS: ./dev test more"]
async fn credentials_come_from_the_url() {
    for (wants, given) in
        [(&["--user", "u", "--pass", "se/cret"][..], "u:se%2Fcret"), (&["--auth", "secret"], "secret")]
    {
        let own = OwnServer::start_with(wants).await;
        let with = |given: &str| own.url().replace("://", &format!("://{given}@"));
        Nats::reach(&with(given)).await.expect("it lets us in");
        let said = Nats::reach(&with("u:cret")).await.map(drop).expect_err("it refuses").to_string();
        assert!(said.contains("refus") && !said.contains("cret"), "{said}");
    }
}
