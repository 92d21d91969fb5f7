//! Tests that runs recover from cut connections to PostgreSQL and from an unreachable broker.

use lab_runner::MoveRefusal;
use model::journal::event::{Entry, Event, OutageBegan, OutageEnded, OutageMode, OutageTarget, Reconnected};
use model::journal::manual::{ActiveOutage, ManualMove, MoveAction};
use model::journal::verdict::Ruling;
use model::spec::catalog::{Guarantee, GuaranteeValue, StrategyCard};
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use serde_json::{Value, json};

use crate::harness::{is_full_tier, open_lab, run, run_all, sample, seeds, spec, verdict};

/// The number of different start times of an outage.
const MOMENTS: u64 = 10;

/// Adds a database outage to a guarantee's test spec. It begins at another time for each seed, and every fifth is a
/// stall.
fn through_an_outage(trial: &Spec, seed: u64) -> Spec {
    let mut spec = Spec { seed, pace: Pace::Instant, ..trial.clone() };
    spec.workload.insert("database_at_ms".into(), 3 + 4 * seed);
    spec.workload.insert("database_ms".into(), 40);
    spec.workload.insert("database_manner".into(), u64::from(seed % 5 == 4));
    spec
}

fn holding_guarantees(card: &StrategyCard) -> impl Iterator<Item = &Guarantee> {
    card.guarantees.iter().filter(|cell| {
        cell.engine == "postgres" && matches!(cell.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
    })
}

fn count(entries: &[Entry], is_it: impl Fn(&Event) -> bool) -> usize {
    entries.iter().filter(|entry| is_it(&entry.event)).count()
}

fn is_cut_off(event: &Event) -> bool {
    matches!(event, Event::CutOff(_))
}

/// Checks every guarantee of the scenario on PostgreSQL, with an outage in each of its trials.
async fn check_scenario(scenario: &str) {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut specs = Vec::new();
    for card in catalog.strategies_of(scenario) {
        let mut trials: Vec<&Spec> =
            holding_guarantees(card).filter_map(|cell| cell.trial.as_ref()).collect();
        trials.dedup();
        for trial in trials {
            // Each trial starts at another seed, so that the fast tier covers all moments and both kinds of outage.
            let first = specs.len() as u64;
            let seeds = seeds(1, MOMENTS).map(|seed| (first + seed) % MOMENTS);
            specs.extend(seeds.map(|seed| ((card, trial, seed), through_an_outage(trial, seed))));
        }
    }
    let mut cut_off = 0;
    run_all(&lab, specs, |(card, trial, seed), entries| {
        cut_off += count(entries, is_cut_off);
        for cell in holding_guarantees(card).filter(|cell| cell.trial.as_ref() == Some(trial)) {
            let judgement = verdict(entries).on(&cell.invariant).expect("it is judged");
            let last = entries.iter().rev().nth(1);
            let place = format!("{} {:?} seed {seed}", card.name, cell.settings);
            assert_eq!(judgement.ruling, Ruling::Holds, "{place}: {judgement:?}\n{last:?}");
        }
    })
    .await;
    assert!(cut_off > if is_full_tier() { 150 } else { 10 }, "only {cut_off} actors lost their connection");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn every_guarantee_on_orders_survives_an_outage_of_the_database() {
    check_scenario("order-placed").await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn every_guarantee_of_the_shop_survives_an_outage_of_the_database() {
    check_scenario("shop").await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn every_guarantee_on_payments_survives_an_outage_of_the_database() {
    check_scenario("payments").await;
}

fn orders(strategy: &str, fields: Value) -> Value {
    let mut json = json!({
        "lab": "outbox", "scenario": "order-placed", "strategy": strategy,
        "workload": { "services": 2, "orders": 3, "changes": 1 },
        "schedule": { "kind": "seeded" }, "seed": 5
    });
    for (key, value) in fields.as_object().expect("fields are an object") {
        json[key] = value.clone();
    }
    json
}

fn with_outage(at_ms: u64, manner: &str) -> Value {
    json!({ "workload": {
        "services": 2, "orders": 3, "changes": 1,
        "database_at_ms": at_ms, "database_ms": 50, "database_manner": manner
    }})
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn scheduled_outage_is_reproducible() {
    let (lab, _folder) = open_lab().await;
    let strategies = ["outbox-polling", "outbox-notify", "publish-before-commit", "outbox-competing-by-key"];
    for strategy in sample(strategies, 2) {
        for manner in ["cut", "stall"] {
            let asked = spec(&lab, "postgres", orders(strategy, with_outage(9, manner)));
            let first = run(&lab, asked.clone()).await;
            let again = run(&lab, asked.clone()).await;
            assert_eq!(model::journal::canon::first_difference(&first, &again), None, "{strategy} {manner}");
            let choices = model::journal::choices::of_journal(&first);
            let replayed = run(&lab, Spec { schedule: Schedule::Recorded { choices }, ..asked }).await;
            let departed = count(&replayed, |event| matches!(event, Event::Departed { .. }));
            assert_eq!(departed, 0, "{strategy} {manner}");
            assert_eq!(
                model::journal::canon::first_difference(&first[1..], &replayed[1..]),
                None,
                "{strategy} {manner}"
            );
            let outages = |port: OutageTarget, wanted: OutageMode| {
                count(&first, |event| {
                    matches!(event, Event::OutageBegan(OutageBegan { port: of, manner, .. })
                        if *of == port && *manner == wanted)
                })
            };
            let asked_for = if manner == "cut" { OutageMode::Cut } else { OutageMode::Stall };
            assert_eq!(outages(OutageTarget::Database, asked_for), 1, "{strategy} {manner}");
            let ended = count(&first, |event| matches!(event, Event::OutageEnded(_)));
            assert_eq!(ended, 1, "{strategy} {manner}");
            let broken = count(&first, is_cut_off);
            assert_eq!(broken > 0, manner == "cut", "{strategy} {manner}: {broken}");
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn cut_rolls_back_but_lost_response_does_not() {
    let (lab, _folder) = open_lab().await;
    for (kind, orders_kept) in [("cut-database", 0), ("lost-answer", 1)] {
        let fields = json!({
            "workload": { "services": 1, "orders": 1 },
            "hardships": [{ "kind": kind, "at": "service-1/commit#1" }]
        });
        let entries = run(&lab, spec(&lab, "postgres", orders("outbox-polling", fields))).await;
        let cut = entries.iter().find(|entry| is_cut_off(&entry.event)).expect("it is cut off");
        assert_eq!((cut.actor.as_deref(), cut.step.as_deref()), (Some("service-1"), Some("commit#1")));
        let read = entries.iter().find_map(|entry| match &entry.event {
            Event::FinalRead { records, .. } => {
                Some(records.iter().filter(|record| record.row.table == "orders").count())
            }
            _ => None,
        });
        assert_eq!(read, Some(orders_kept), "{kind}");
        assert!(verdict(&entries).holds(), "{kind}: {:?}", verdict(&entries));
        let is_back =
            |event: &Event| matches!(event, Event::Reconnected(Reconnected { port: OutageTarget::Database }));
        assert!(count(&entries, is_back) > 0);
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn live_run_survives_a_cut_and_a_stall() {
    let (lab, _folder) = open_lab().await;
    for manner in ["cut", "stall"] {
        let fields = json!({
            "workload": {
                "services": 4, "orders": 50, "changes": 1,
                "database_at_ms": 60, "database_ms": 150, "database_manner": manner
            },
            "schedule": { "kind": "live" }
        });
        let entries = run(&lab, spec(&lab, "postgres", orders("outbox-polling", fields))).await;
        let began = entries.iter().find_map(|entry| match &entry.event {
            Event::OutageBegan(outage) => Some((entry.at_us, outage.clone())),
            _ => None,
        });
        let (began_us, outage) = began.expect("it began");
        assert!(began_us >= 60_000 && !outage.simulated && !outage.manual, "{outage:?}");
        let is_end = |event: &Event| {
            matches!(event, Event::OutageEnded(OutageEnded { port: OutageTarget::Database, manual: false }))
        };
        assert_eq!(count(&entries, is_end), 1, "{manner}");
        assert_eq!(count(&entries, is_cut_off) > 0, manner == "cut");
        assert!(verdict(&entries).holds(), "{manner}: {:?}", verdict(&entries));
    }
}

#[tokio::test]
async fn sqlite_outage_is_refused() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let refused = |fields: Value| {
        let mut json = orders("outbox-polling", fields);
        json["engine"] = json!({ "store": "sqlite" });
        Spec::read(&json, &catalog).expect_err("it is refused").0
    };
    let faults = refused(json!({ "workload": { "database_ms": 40 } }));
    assert_eq!(faults[0].field, "workload.database_ms");
    assert!(
        faults[0].message.contains("40") && faults[0].message.to_lowercase().contains("sqlite"),
        "{faults:?}"
    );
    let faults = refused(json!({ "hardships": [{ "kind": "cut-database", "at": "relay/claim#1" }] }));
    assert_eq!(faults[0].field, "hardships[0].kind");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn events_are_sent_after_a_broker_cut() {
    let (lab, _folder) = open_lab().await;
    for store in ["sqlite", "postgres"] {
        let fields = json!({ "hardships": [{ "kind": "cut-broker", "at": "relay/publish#1" }] });
        let entries = run(&lab, spec(&lab, store, orders("outbox-polling", fields))).await;
        let missed = entries.iter().find(|entry| matches!(entry.event, Event::Unreachable { .. }));
        assert_eq!(missed.and_then(|entry| entry.step.as_deref()), Some("publish#1"), "{store}");
        assert!(verdict(&entries).holds(), "{store}");
    }
}

/// Starts a live run that lasts long enough for a test to control it.
async fn long_run(lab: &lab_runner::LabRunner, store: &str) -> String {
    let fields = json!({
        "workload": { "services": 2, "orders": 200, "changes": 1 },
        "schedule": { "kind": "live" }
    });
    let id = lab.start(spec(lab, store, orders("outbox-polling", fields))).await.expect("it starts").id;
    let mut offers = lab.offers(&id).expect("it goes on");
    offers.wait_for(Option::is_some).await.expect("it has a hand");
    id
}

pub(crate) async fn judged(lab: &lab_runner::LabRunner, id: &str) -> Vec<Entry> {
    let mut feed = lab.feed(id, 0).await.expect("it can be read").expect("it is there");
    let mut entries = Vec::new();
    while !matches!(entries.last().map(|entry: &Entry| &entry.event), Some(Event::Verdict(_))) {
        let more = feed.next().await.expect("it can be read").expect("the verdict comes last");
        entries.extend(more.iter().map(|line| serde_json::from_str::<Entry>(line).expect("an entry")));
    }
    entries
}

fn inject(move_id: &str, port: OutageTarget) -> ManualMove {
    ManualMove {
        move_id: move_id.into(),
        expect: None,
        expect_seq: None,
        deed: MoveAction::Inject { port, manner: OutageMode::Cut },
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn manual_database_cut_is_recorded() {
    let (lab, _folder) = open_lab().await;
    let id = long_run(&lab, "postgres").await;
    let offer = lab.move_manually(&id, inject("m-1", OutageTarget::Database)).await.expect("it is cut");
    assert_eq!(offer.down, [ActiveOutage { port: OutageTarget::Database, manner: OutageMode::Cut }]);
    // A repeated move acts once, and gets the same answer.
    assert_eq!(lab.move_manually(&id, inject("m-1", OutageTarget::Database)).await, Ok(offer));
    let other = lab.move_manually(&id, inject("m-1", OutageTarget::Broker)).await;
    assert!(matches!(other, Err(MoveRefusal::IdTaken(_))), "{other:?}");
    let lift = ManualMove {
        move_id: "m-2".into(),
        expect: None,
        expect_seq: None,
        deed: MoveAction::Lift { port: OutageTarget::Database },
    };
    assert_eq!(lab.move_manually(&id, lift).await.expect("it is lifted").down, []);
    let step =
        ManualMove { move_id: "m-3".into(), expect: Some(1), expect_seq: None, deed: MoveAction::Step };
    assert!(lab.move_manually(&id, step).await.is_err());
    let entries = judged(&lab, &id).await;
    let manual = entries.iter().filter_map(|entry| match &entry.event {
        Event::OutageBegan(outage) => Some((outage.port, outage.manual, outage.simulated)),
        Event::OutageEnded(outage) => Some((outage.port, outage.manual, true)),
        _ => None,
    });
    let told: Vec<_> = manual.collect();
    assert_eq!(told, [(OutageTarget::Database, true, false), (OutageTarget::Database, true, true)]);
    let first = |is_it: fn(&Event) -> bool| entries.iter().position(|entry| is_it(&entry.event));
    let began = first(|event| matches!(event, Event::OutageBegan(_)));
    assert!(began < first(is_cut_off), "the cut stands before what came of it");
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    lab.close().await;
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn on_sqlite_only_the_broker_can_be_cut() {
    let (lab, _folder) = open_lab().await;
    let id = long_run(&lab, "sqlite").await;
    let refused = lab.move_manually(&id, inject("m-1", OutageTarget::Database)).await;
    let words = refused.expect_err("it is a file").to_string();
    assert!(words.contains("SQLite"), "{words}");
    let offer = lab.move_manually(&id, inject("m-2", OutageTarget::Broker)).await.expect("it is cut");
    assert_eq!((offer.may_cut, offer.down.len()), (vec![OutageTarget::Broker], 1));
    let lift = ManualMove {
        move_id: "m-3".into(),
        expect: None,
        expect_seq: None,
        deed: MoveAction::Lift { port: OutageTarget::Broker },
    };
    lab.move_manually(&id, lift).await.expect("it is lifted");
    let entries = judged(&lab, &id).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    lab.close().await;
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn manual_relay_crash_loses_nothing() {
    let (lab, _folder) = open_lab().await;
    let id = long_run(&lab, "sqlite").await;
    let crash = |move_id: &str, actor: &str| ManualMove {
        move_id: move_id.into(),
        expect: None,
        expect_seq: None,
        deed: MoveAction::Crash { actor: actor.into() },
    };
    let refused = lab.move_manually(&id, crash("m-1", "nobody")).await;
    let words = refused.expect_err("there is none").to_string();
    assert!(words.contains("nobody") && words.contains("relay"), "{words}");
    let offer = lab.move_manually(&id, crash("m-2", "relay")).await.expect("it is doomed");
    assert!(offer.may_crash.iter().any(|name| name == "relay"), "{offer:?}");
    let entries = judged(&lab, &id).await;
    let crashed = entries.iter().filter(|entry| matches!(entry.event, Event::Crashed));
    assert_eq!(crashed.filter_map(|entry| entry.actor.as_deref()).collect::<Vec<_>>(), ["relay"]);
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    lab.close().await;
}
