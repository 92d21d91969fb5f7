//! Tests that a spec is checked against the catalog, and that an error names the field, the value and the range.

use model::journal::event::Event;
use model::spec::query;
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use serde_json::{Value, json};

use crate::harness::{open_lab, run};

/// Checks that a spec has one error, in this field, whose message names these values. Returns a line for a snapshot.
async fn check_refused(json: Value, field: &str, parts: &[&str]) -> String {
    let (lab, _folder) = open_lab().await;
    let faults = Spec::read(&json, &lab.catalog()).expect_err("it is refused").0;
    assert_eq!(faults.len(), 1, "{faults:?}");
    assert_eq!(faults[0].field, field, "{faults:?}");
    for part in parts {
        assert!(faults[0].message.contains(part), "{:?} does not say {part:?}", faults[0].message);
    }
    format!("{json}\n    {}\n", faults[0].message)
}

#[tokio::test]
async fn empty_spec_has_all_defaults() {
    let (lab, _folder) = open_lab().await;
    let spec = Spec::read(&json!({}), &lab.catalog()).expect("everything has a default");
    assert_eq!((spec.lab.as_str(), spec.scenario.as_str()), ("concurrency", "stock"));
    assert_eq!((spec.strategy.as_str(), spec.pace, spec.seed), ("unprotected", Pace::Watch, 42));
    assert_eq!((spec.setting("buyers"), spec.setting("quantity")), (2, 1));
    assert!(!spec.is_scheduled());
}

#[tokio::test]
async fn the_documented_spec_is_read() {
    let (lab, _folder) = open_lab().await;
    let json = json!({
        "version": 1, "lab": "concurrency", "scenario": "stock", "strategy": "optimistic",
        "workload": { "buyers": 16, "purchases": 10, "products": 1, "quantity": 100, "think_ms": 20 },
        "retry": { "policy": "exponential-jitter", "attempts_max": 8, "base_ms": 5 }, "hardships": [],
        "engine": { "store": "sqlite", "broker": "embedded", "locks": "lease-table" },
        "schedule": { "kind": "live" }, "pace": "watch", "seed": 42
    });
    let spec = Spec::read(&json, &lab.catalog()).expect("it is good");
    assert_eq!(spec.setting("buyers"), 16);
}

#[tokio::test]
async fn out_of_range_error_names_the_range() {
    let mut messages = String::new();
    messages +=
        &check_refused(json!({ "workload": { "buyers": 0 } }), "workload.buyers", &["0", "1", "64"]).await;
    let million = json!({ "workload": { "buyers": 1_000_000 } });
    messages += &check_refused(million, "workload.buyers", &["1000000", "1", "64"]).await;
    messages +=
        &check_refused(json!({ "seed": 9_007_199_254_740_992_u64 }), "seed", &["0", "9007199254740991"])
            .await;
    messages += &check_refused(json!({ "seed": -1 }), "seed", &["-1"]).await;
    messages +=
        &check_refused(json!({ "retry": { "attempts_max": 0 } }), "retry.attempts_max", &["1", "100"]).await;
    messages += &check_refused(json!({ "version": 2 }), "version", &["2", "1"]).await;
    insta::assert_snapshot!(messages);
}

#[tokio::test]
async fn too_many_unit_rows_are_refused() {
    let workload = json!({ "products": 2, "quantity": 51 });
    let many = json!({ "strategy": "units-skip-locked", "workload": workload });
    let message = check_refused(many, "workload.quantity", &["102", "100", "units-skip-locked"]).await;
    let (lab, _folder) = open_lab().await;
    assert!(Spec::read(&json!({ "strategy": "optimistic", "workload": workload }), &lab.catalog()).is_ok());
    insta::assert_snapshot!(message);
}

#[tokio::test]
async fn invalid_fault_error_shows_the_format() {
    let mut messages = String::new();
    let with = |faults: Value| json!({ "lab": "duplicates", "hardships": faults });
    messages += &check_refused(with(json!("rain")), "hardships", &["\"rain\"", "64"]).await;
    messages +=
        &check_refused(with(json!([{ "kind": "rain", "at": "a/b#1" }])), "hardships[0].kind", &["crash"])
            .await;
    messages += &check_refused(with(json!([{ "kind": "crash" }])), "hardships[0].at", &["actor"]).await;
    messages += &check_refused(
        with(json!([{ "kind": "crash", "at": "ack" }])),
        "hardships[0].at",
        &["\"ack\"", "actor/step"],
    )
    .await;
    let nth = json!([{ "kind": "crash", "at": { "actor": "consumer-1", "step": "ack", "nth": 0 } }]);
    messages += &check_refused(with(nth), "hardships[0].at.nth", &["0", "1"]).await;
    let nth = json!([{ "kind": "crash", "at": "consumer-1/ack#99999999" }]);
    messages += &check_refused(with(nth), "hardships[0].at", &["#99999999", "1", "20000"]).await;
    let nobody = json!([{ "kind": "crash", "at": { "step": "ack" } }]);
    messages += &check_refused(with(nobody), "hardships[0].at.actor", &[]).await;
    let none_here =
        json!({ "lab": "duplicates", "hardships": [{ "kind": "poison", "at": "consumer-1/ack#1" }] });
    messages += &check_refused(none_here, "hardships[0].kind", &["poison", "crash"]).await;
    insta::assert_snapshot!(messages);
}

#[tokio::test]
async fn pause_length_is_read_from_json_and_url() {
    let mut messages = String::new();
    let (lab, _folder) = open_lab().await;
    let at = json!({ "actor": "buyer-1", "step": "write", "nth": 1 });
    let asked = json!({ "hardships": [{ "kind": "pause", "for_ms": 3000, "at": at }] });
    let spec = Spec::read(&asked, &lab.catalog()).expect("a good spec");
    assert_eq!(spec.faults[0].for_ms, Some(3_000));
    let pairs = query::pairs(&spec, &lab.catalog());
    assert!(pairs.contains(&("pause".to_owned(), "buyer-1/write#1@3000".to_owned())), "{pairs:?}");
    assert_eq!(query::read("concurrency", &pairs, &[], &lab.catalog()), Ok(spec.clone()));
    let seeded = Spec { schedule: Schedule::Seeded, pace: Pace::Instant, ..spec };
    let entries = run(&lab, seeded).await;
    assert!(entries.iter().any(|entry| entry.event == Event::Paused { for_us: 3_000_000 }));
    let too_long = json!({ "hardships": [{ "kind": "pause", "for_ms": 10_001, "at": "buyer-1/write#1" }] });
    messages += &check_refused(too_long, "hardships[0].for_ms", &["10001", "1", "10000"]).await;
    let word = json!({ "hardships": [{ "kind": "pause", "at": "buyer-1/write#1@long" }] });
    messages += &check_refused(word, "hardships[0].for_ms", &["\"long\"", "1", "10000"]).await;
    let ack = json!({ "kind": "lost-ack", "for_ms": 3, "at": "order-1/event#1" });
    messages +=
        &check_refused(json!({ "lab": "messages", "hardships": [ack] }), "hardships[0].for_ms", &[]).await;
    insta::assert_snapshot!(messages);
}

#[tokio::test]
async fn wrong_name_hides_no_other_error() {
    let (lab, _folder) = open_lab().await;
    let asked =
        json!({ "strategy": "hope", "seed": -1, "pace": "slow", "workload": { "buyers": 65, "nope": 3 } });
    let faults = Spec::read(&asked, &lab.catalog()).expect_err("it is wrong").0;
    let fields: Vec<&str> = faults.iter().map(|fault| fault.field.as_str()).collect();
    assert_eq!(fields, ["pace", "seed", "strategy", "workload.nope", "workload.buyers"]);
}

#[tokio::test]
async fn unknown_name_error_lists_known_names() {
    let mut messages = String::new();
    messages +=
        &check_refused(json!({ "strategy": "hope" }), "strategy", &["\"hope\"", "unprotected", "optimistic"])
            .await;
    messages += &check_refused(json!({ "lab": "x" }), "lab", &["concurrency"]).await;
    messages += &check_refused(json!({ "pace": "slow" }), "pace", &["watch", "instant"]).await;
    messages +=
        &check_refused(json!({ "engine": { "store": "oracle" } }), "engine.store", &["sqlite", "postgres"])
            .await;
    messages += &check_refused(json!({ "colour": "red" }), "colour", &[]).await;
    messages += &check_refused(json!({ "workload": { "buyer": 2 } }), "workload.buyer", &["buyers"]).await;
    insta::assert_snapshot!(messages);
}

#[tokio::test]
async fn wrong_type_error_quotes_the_value() {
    let mut messages = String::new();
    messages += &check_refused(json!([]), "", &[]).await;
    messages +=
        &check_refused(json!({ "workload": { "buyers": "two" } }), "workload.buyers", &["\"two\""]).await;
    messages += &check_refused(json!({ "workload": { "buyers": 1.5 } }), "workload.buyers", &["1.5"]).await;
    messages += &check_refused(json!({ "schedule": "live" }), "schedule", &[]).await;
    let choices = json!({ "schedule": { "kind": "recorded", "choices": ["buyer-1"] } });
    messages += &check_refused(choices, "schedule.choices[0]", &["buyer-1/read#1"]).await;
    messages += &check_refused(json!({ "schedule": { "kind": "recorded" } }), "schedule.choices", &[]).await;
    let listed = json!({ "schedule": { "kind": "seeded", "choices": [] } });
    messages += &check_refused(listed, "schedule.choices", &["recorded", "by-hand"]).await;
    insta::assert_snapshot!(messages);
}

#[tokio::test]
async fn all_errors_are_reported_at_once() {
    let (lab, _folder) = open_lab().await;
    let json = json!({ "workload": { "buyers": 0, "quantity": 0 }, "seed": "x", "pace": 7 });
    assert_eq!(Spec::read(&json, &lab.catalog()).expect_err("it is refused").0.len(), 4);
}

#[tokio::test]
async fn a_spec_reads_back_from_its_own_address() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let all = [
        json!({}),
        json!({ "strategy": "optimistic", "workload": { "buyers": 9 }, "retry": { "policy": "fixed", "base_ms": 7 } }),
        json!({ "engine": { "store": "postgres" }, "schedule": { "kind": "seeded" }, "pace": "instant", "seed": 7 }),
        json!({ "schedule": { "kind": "recorded", "choices": ["buyer-1/read#1", "buyer-2/write#3"] } }),
        json!({ "schedule": { "kind": "by-hand" } }),
        json!({ "schedule": { "kind": "by-hand", "choices": ["buyer-1/read#1"] } }),
        json!({ "lab": "outbox", "hardships": [
            { "kind": "crash", "at": { "actor": "relay", "step": "mark", "nth": 2 } },
            { "kind": "crash", "at": "service-1/commit#1" },
        ] }),
    ];
    for json in all {
        let spec = Spec::read(&json, &catalog).expect("it is good");
        let pairs = query::pairs(&spec, &catalog);
        assert_eq!(query::read(&spec.lab, &pairs, &[], &catalog), Ok(spec), "{pairs:?}");
    }
}

#[tokio::test]
async fn invalid_json_error_names_the_line() {
    let (lab, _folder) = open_lab().await;
    let faults = Spec::parse("{\"seed\": ", &lab.catalog()).expect_err("it is refused").0;
    assert!(faults[0].message.contains("line 1"), "{faults:?}");
}

#[tokio::test]
async fn whole_number_may_have_a_decimal_point() {
    let (lab, _folder) = open_lab().await;
    let json = json!({ "lab": "messages", "workload": { "consumers": 3.0, "numbering": 1.0 }, "seed": 1e3 });
    let spec = Spec::read(&json, &lab.catalog()).expect("all are whole");
    assert_eq!((spec.setting("consumers"), spec.setting("numbering"), spec.seed), (3, 1, 1_000));
    let message = check_refused(json!({ "seed": 1.5 }), "seed", &["1.5"]).await;
    insta::assert_snapshot!(message);
}
