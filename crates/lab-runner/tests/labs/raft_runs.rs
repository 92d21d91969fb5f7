//! Tests runs whose leases come from three in-process Raft nodes, with and without partitions.

use lab_runner::LabRunner;
use model::journal::canon;
use model::journal::event::{
    Entry, Event, LeaseReleased, OutageBegan, OutageEnded, OutageMode, OutageTarget,
};
use model::journal::manual::{ActiveOutage, ManualMove, MoveAction};
use model::journal::verdict::Ruling;
use model::spec::Spec;
use serde_json::{Value, json};

use crate::harness::{Folder, run, run_all, sample, seeds, spec, verdict};

async fn open_lab() -> (LabRunner, Folder) {
    let folder = Folder::new();
    let config = lab_runner::Config { data: folder.0.clone(), ..lab_runner::Config::default() };
    (LabRunner::open(config).await.expect("the lab opens"), folder)
}

fn raft_spec(lab: &LabRunner, strategy: &str, fields: Value) -> Spec {
    let mut json = json!({
        "strategy": strategy, "schedule": { "kind": "recorded", "choices": [] },
        "workload": { "buyers": 2, "purchases": 1, "quantity": 5 },
        "engine": { "store": "sqlite", "locks": "raft" },
    });
    for (key, value) in fields.as_object().expect("an object") {
        json[key] = value.clone();
    }
    spec(lab, "sqlite", json)
}

fn at(kind: &str, places: &[&str]) -> Value {
    let faults = places.iter().map(|place| json!({ "kind": kind, "at": place }));
    json!({ "hardships": faults.collect::<Vec<_>>() })
}

fn tokens(entries: &[Entry]) -> Vec<i64> {
    let granted = |entry: &Entry| match entry.event {
        Event::LeaseGranted { token, until_us: None, .. } => Some(token),
        _ => None,
    };
    entries.iter().filter_map(granted).collect()
}

fn ruling(entries: &[Entry]) -> Ruling {
    verdict(entries).on("no-lost-update").expect("it is judged").ruling
}

/// Whether this entry says that a node reaches no majority.
fn lacks_majority(entry: &Entry) -> bool {
    matches!(
        entry.event,
        Event::LeaseRefused { no_majority: Some(_), .. }
            | Event::LeaseReleased(LeaseReleased { no_majority: Some(_), .. })
    )
}

#[tokio::test]
async fn holders_take_turns_with_rising_tokens() {
    let (lab, _folder) = open_lab().await;
    for strategy in ["distributed-lock", "distributed-lock-fenced-late", "distributed-lock-fenced"] {
        let fields = json!({ "workload": { "buyers": 4, "purchases": 3, "quantity": 9 } });
        let entries = run(&lab, raft_spec(&lab, strategy, fields)).await;
        assert!(verdict(&entries).holds(), "{strategy}");
        assert_eq!(tokens(&entries), (1..=12).collect::<Vec<_>>(), "{strategy}");
    }
}

#[tokio::test]
async fn only_the_early_fence_survives_a_pause() {
    let (lab, _folder) = open_lab().await;
    let first = at("pause", &["buyer-1/write#1"]);
    let both = at("pause", &["buyer-1/write#1", "buyer-2/write#1"]);
    let plain = run(&lab, raft_spec(&lab, "distributed-lock", first.clone())).await;
    assert_eq!((tokens(&plain), ruling(&plain)), (vec![1, 2], Ruling::Broken));
    assert_eq!(
        ruling(&run(&lab, raft_spec(&lab, "distributed-lock-fenced-late", both)).await),
        Ruling::Broken
    );
    let fenced = run(&lab, raft_spec(&lab, "distributed-lock-fenced", first)).await;
    assert!(fenced.iter().any(|entry| matches!(entry.event, Event::Fenced { token: 1, .. })));
    assert!(verdict(&fenced).holds());
}

#[tokio::test]
async fn partitioned_holder_needs_fencing() {
    let (lab, _folder) = open_lab().await;
    let cut = at("cut-node", &["buyer-1/read#1"]);
    let plain = run(&lab, raft_spec(&lab, "distributed-lock", cut.clone())).await;
    assert_eq!((tokens(&plain), ruling(&plain)), (vec![1, 2], Ruling::Broken));
    assert!(plain.iter().any(lacks_majority), "nobody hears that the lease is given back");
    // The next holder has read but not yet written when the first one writes.
    let mut cut_and_late = cut;
    let late = json!({ "kind": "pause", "at": "buyer-2/write#1" });
    cut_and_late["hardships"].as_array_mut().expect("a list").push(late);
    let late = run(&lab, raft_spec(&lab, "distributed-lock-fenced-late", cut_and_late)).await;
    assert_eq!((tokens(&late)[..2].to_vec(), ruling(&late)), (vec![1, 2], Ruling::Broken));
    let fenced =
        run(&lab, raft_spec(&lab, "distributed-lock-fenced", at("cut-node", &["buyer-1/fence#1"]))).await;
    assert!(fenced.iter().any(|entry| matches!(entry.event, Event::Fenced { token: 1, .. })));
    assert!(verdict(&fenced).holds());
    assert_eq!((tokens(&fenced), verdict(&fenced).metrics.done), (vec![1, 2, 3], 2), "both buy in the end");
}

#[tokio::test]
async fn journal_records_partitions_and_leaders() {
    let (lab, _folder) = open_lab().await;
    let entries =
        run(&lab, raft_spec(&lab, "distributed-lock-fenced", at("cut-node", &["buyer-2/acquire#1"]))).await;
    let outages = entries.iter().filter_map(|entry| match &entry.event {
        Event::OutageBegan(OutageBegan { port, manner: OutageMode::Cut, manual: false, simulated: true }) => {
            Some((*port, true, entry.raw.contains_key("leader") && entry.raw.contains_key("term")))
        }
        Event::OutageEnded(OutageEnded { port, manual: false }) => {
            Some((*port, false, entry.raw.contains_key("leader")))
        }
        _ => None,
    });
    assert_eq!(
        outages.collect::<Vec<_>>(),
        [(OutageTarget::Node2, true, true), (OutageTarget::Node2, false, true)]
    );
    let refused = entries.iter().find(|entry| lacks_majority(entry)).expect("it is told");
    assert_eq!(refused.actor.as_deref(), Some("buyer-2"));
    assert!(matches!(refused.event, Event::LeaseRefused { no_majority: Some(2), .. }));
    assert!(verdict(&entries).holds());
}

/// Returns a seeded spec with three buyers and these faults.
fn seeded(lab: &LabRunner, strategy: &str, seed: u64, pauses: u64, faults: &Value) -> Spec {
    let fields = json!({
        "seed": seed, "schedule": { "kind": "seeded" }, "hardships": faults["hardships"],
        "workload": { "buyers": 3, "purchases": 2, "quantity": 4, "think_ms": 3, "pauses": pauses },
    });
    raft_spec(lab, strategy, fields)
}

/// Checks that the fenced lock holds with each seed.
async fn check_fenced(lab: &LabRunner, pauses: u64, faults: &Value) {
    let specs = seeds(2, 10).map(|seed| (seed, seeded(lab, "distributed-lock-fenced", seed, pauses, faults)));
    run_all(lab, specs, |seed, entries| {
        assert!(verdict(entries).holds(), "seed {seed}: {:?}", verdict(entries))
    })
    .await;
}

#[tokio::test]
async fn fenced_lock_survives_pauses() {
    let (lab, _folder) = open_lab().await;
    check_fenced(&lab, 15, &at("pause", &[])).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn fenced_lock_survives_partitions() {
    let (lab, _folder) = open_lab().await;
    let places = ["buyer-1/fence#1", "buyer-2/write#1", "buyer-3/acquire#2", "buyer-1/release#2"];
    check_fenced(&lab, 0, &at("cut-node", &places)).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn same_seed_gives_the_same_journal() {
    let (lab, _folder) = open_lab().await;
    let cuts = at("cut-node", &["buyer-1/write#1", "buyer-2/acquire#2", "buyer-3/write#1"]);
    let mut cuts_and_crash = cuts.clone();
    let crash = json!({ "kind": "crash", "at": "buyer-2/write#1" });
    cuts_and_crash["hardships"].as_array_mut().expect("a list").push(crash);
    let trials = [
        ("distributed-lock", 1, 0, &cuts),
        ("distributed-lock", 2, 15, &cuts_and_crash),
        ("distributed-lock-fenced-late", 3, 15, &cuts),
        ("distributed-lock-fenced", 4, 0, &cuts_and_crash),
        ("distributed-lock-fenced", 5, 15, &cuts),
    ];
    // One at a time: a node that gets no CPU for a whole lease would expire a live holder.
    for (strategy, seed, pauses, faults) in sample(trials, 3) {
        let spec = seeded(&lab, strategy, seed, pauses, faults);
        let (first, again) = futures::future::join(run(&lab, spec.clone()), run(&lab, spec)).await;
        let differ = canon::first_difference(&first, &again).map(|seq| {
            let place = usize::try_from(seq).expect("small") - 1;
            (seq, first.get(place).map(canon::line), again.get(place).map(canon::line))
        });
        assert_eq!(differ, None, "{strategy}, seed {seed}");
    }
}

#[tokio::test]
async fn node_cut_is_refused_without_raft() {
    let (lab, _folder) = open_lab().await;
    let refused = |strategy: &str, locks: &str| {
        let json = json!({
            "strategy": strategy, "engine": { "locks": locks },
            "hardships": [{ "kind": "cut-node", "at": "buyer-1/read#1" }],
        });
        let faults = Spec::read(&json, &lab.catalog()).expect_err("it is refused").0;
        assert_eq!((faults.len(), faults[0].field.as_str()), (1, "hardships[0].kind"));
        faults[0].message.clone()
    };
    for locks in ["lease-table", "zookeeper"] {
        let words = refused("distributed-lock", locks);
        assert!(words.contains("raft"), "{words}");
    }
    let words = refused("optimistic", "raft");
    assert!(words.contains("optimistic") && words.contains("lock service"), "{words}");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn live_run_survives_a_manual_node_cut() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "schedule": { "kind": "live" },
        "workload": { "buyers": 3, "purchases": 40, "quantity": 200, "think_ms": 1 },
    });
    let id = lab.start(raft_spec(&lab, "distributed-lock-fenced", fields)).await.expect("it starts").id;
    let mut offers = lab.offers(&id).expect("it goes on");
    offers.wait_for(Option::is_some).await.expect("it has a hand");
    let make = |move_id: &str, deed| {
        lab.move_manually(&id, ManualMove { move_id: move_id.into(), expect: None, expect_seq: None, deed })
    };
    let inject = |port, manner| MoveAction::Inject { port, manner };
    let words = make("m-1", inject(OutageTarget::Broker, OutageMode::Cut))
        .await
        .expect_err("there is none")
        .to_string();
    assert!(words.contains("broker"), "{words}");
    let words =
        make("m-2", inject(OutageTarget::Node2, OutageMode::Stall)).await.expect_err("only cuts").to_string();
    assert!(words.contains("nodes"), "{words}");
    let offer = make("m-3", inject(OutageTarget::Node2, OutageMode::Cut)).await.expect("it is cut off");
    assert_eq!(offer.may_cut, [OutageTarget::Node1, OutageTarget::Node2, OutageTarget::Node3]);
    assert_eq!(offer.down, [ActiveOutage { port: OutageTarget::Node2, manner: OutageMode::Cut }]);
    let mut feed = lab.feed(&id, 0).await.expect("it can be read").expect("it is there");
    let mut entries: Vec<Entry> = Vec::new();
    let mut is_lifted = false;
    while !matches!(entries.last().map(|entry| &entry.event), Some(Event::Verdict(_))) {
        let more = feed.next().await.expect("it can be read").expect("the verdict comes last");
        entries.extend(more.iter().map(|line| serde_json::from_str::<Entry>(line).expect("an entry")));
        // Wait until another buyer is granted a lease after node 2 has reported no majority.
        let lacks = entries.iter().position(lacks_majority);
        let goes_on = |entry: &Entry| matches!(entry.event, Event::LeaseGranted { .. });
        if !is_lifted && lacks.is_some_and(|place| entries[place..].iter().any(goes_on)) {
            is_lifted = true;
            let lift = MoveAction::Lift { port: OutageTarget::Node2 };
            assert_eq!(make("m-4", lift).await.expect("it is lifted").down, []);
        }
    }
    assert!(is_lifted, "nobody met the cut");
    assert!(
        entries.iter().filter(|entry| lacks_majority(entry)).all(|e| e.actor.as_deref() == Some("buyer-2"))
    );
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    lab.close().await;
}
