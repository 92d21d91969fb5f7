//! Tests the parsers of specs, addresses and choices: seeded property tests, lenient input, and hints in errors.

#[path = "parsers/properties.rs"]
mod properties;

use std::cell::Cell;

use model::spec::query;
use model::spec::{FieldErrors, Spec};
use properties::CATALOG;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed, TestRunner};
use serde_json::{Value, json};

const CASES: u32 = 2_000;
const KEYS: &str = "lab scenario strategy Strategy workload retry hardships faults engine schedule pace seed version buyers \
    BUYERS kind at choices policy store actor step nth for_ms crash pause poison retry.base_ms engine.store";
const WORDS: &str = "concurrency duplicates stock Transfer payments optimistic INBOX versions-of-moved recorded by-hand seeded \
    instant crash pause postgres fixed 0 1 7 18446744073709551616 buyer-1/write#1 Buyer-2/Read#1@30 consumer-1/ack#1 \
    order-1/event#2 crash:buyer-1/write#1,pause:buyer-2/read#1@5";

/// Checks a property on the same inputs each time, and that these include accepted and refused ones.
fn check(inputs: impl Strategy<Value = String>, property: fn(&str) -> bool) {
    let config =
        Config { cases: CASES, rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..Config::default() };
    let accepted = Cell::new(0);
    let result = TestRunner::new(config).run(&inputs, |input| {
        accepted.set(accepted.get() + u32::from(property(&input)));
        Ok(())
    });
    result.unwrap_or_else(|error| panic!("{error}"));
    assert!((CASES / 50..CASES).contains(&accepted.get()), "{} inputs were accepted", accepted.get());
}

fn word(list: &'static str) -> BoxedStrategy<String> {
    let known = select(list.split(' ').map(str::to_owned).collect::<Vec<_>>());
    prop_oneof![9 => known, 1 => vec(any::<char>(), 0..80).prop_map(String::from_iter)].boxed()
}

fn object(value: impl Strategy<Value = Value>) -> impl Strategy<Value = Value> {
    vec((word(KEYS), value), 0..3).prop_map(|fields| Value::Object(fields.into_iter().collect()))
}

#[test]
fn any_json_is_refused_or_round_trips() {
    let number = prop_oneof![(0..70_u64).prop_map(Value::from), any::<f64>().prop_map(Value::from)];
    let leaf = prop_oneof![word(WORDS).prop_map(Value::from), number];
    let value = leaf.prop_recursive(3, 12, 3, |inner| {
        prop_oneof![vec(inner.clone(), 0..3).prop_map(Value::from), object(inner)]
    });
    check(object(value).prop_map(|json| json.to_string()), properties::spec);
}

#[test]
fn valid_settings_and_faults_round_trip() {
    for card in &CATALOG.scenarios {
        let settings =
            card.settings.iter().flat_map(|setting| [setting.min, setting.max].map(|value| (setting, value)));
        let settings = settings.map(|(setting, value)| (setting.name.clone(), setting.written(value)));
        let pairs: Vec<(String, String)> = settings.chain(card.strikes.clone()).collect();
        let start = format!("{}?scenario={}&engine.store=postgres", card.lab, card.name);
        let addresses = vec(select(pairs), 0..4).prop_map(move |pairs| {
            pairs.iter().fold(start.clone(), |address, (key, value)| format!("{address}&{key}={value}"))
        });
        // `check` also needs some inputs that are refused.
        check(prop_oneof![9 => addresses, 1 => word(WORDS)], |address| {
            let json = read_address(address).map(|spec| json!(spec).to_string());
            json.is_ok_and(|json| properties::spec(&json)) && properties::address(address)
        });
    }
}

#[test]
fn any_address_is_refused_or_round_trips() {
    let pairs = vec((word(KEYS), word(WORDS)).prop_map(|(key, value)| format!("{key}={value}")), 0..3);
    let addresses = (word("concurrency duplicates messages"), pairs);
    check(addresses.prop_map(|(lab, pairs)| format!("{lab}?{}", pairs.join("&"))), properties::address);
}

#[test]
fn any_choice_is_refused_or_round_trips() {
    let parts = (
        word("buyer-1 network a/b #"),
        word("read hold:a.b / #"),
        word("0 1 +2 007 -1 18446744073709551616"),
    );
    check(parts.prop_map(|(actor, step, nth)| format!("{actor}/{step}#{nth}")), properties::choice);
}

fn read(json: &Value) -> Spec {
    Spec::read(json, &CATALOG).unwrap_or_else(|errors| panic!("{json}: {errors}"))
}

fn read_address(text: &str) -> Result<Spec, FieldErrors> {
    let (lab, pairs) = text.split_once('?').unwrap_or((text, ""));
    let pairs = pairs.split('&').filter_map(|pair| pair.split_once('='));
    query::read(lab, &pairs.map(|(key, value)| (key.into(), value.into())).collect::<Vec<_>>(), &[], &CATALOG)
}

#[test]
fn lenient_spellings_give_the_same_spec() {
    let strict = read(&json!({
        "strategy": "optimistic", "seed": 7, "workload": { "buyers": 3 }, "retry": { "policy": "fixed" },
        "hardships": [{ "kind": "crash", "at": "buyer-1/write#1" }, { "kind": "pause", "at": "buyer-2/read#1@30" }],
        "schedule": { "kind": "recorded", "choices": ["buyer-1/read#1"] },
    }));
    let lenient = json!({
        "Strategy": "OPTIMISTIC", "SEED": "7", "Workload": { "Buyers": " 3" }, "retry": { "Policy": "Fixed" },
        "Faults": [
            { "Kind": "Crash", "At": "Buyer-1/Write#1" },
            { "Kind": "Pause", "At": { "Actor": "Buyer-2", "Step": "READ", "Nth": "1" }, "For_ms": "30" },
        ],
        "schedule": { "kind": "Recorded", "Choices": ["Buyer-1/Read#1"] },
    });
    assert_eq!(read(&lenient), strict);
    for key in ["faults", "hardships"] {
        let address = format!(
            "concurrency?Strategy=Optimistic&seed=7&BUYERS=3&retry.policy=Fixed&schedule=recorded&choices=Buyer-1/read#1\
             &{key}=crash:buyer-1/write#1,pause:buyer-2/read#1@30"
        );
        assert_eq!(read_address(&address).as_ref(), Ok(&strict));
    }
}

#[test]
fn scenario_or_strategy_implies_its_lab() {
    for (json, lab, scenario) in [
        (json!({ "strategy": "inbox" }), "duplicates", "payments"),
        (json!({ "scenario": "order-status" }), "messages", "order-status"),
        (json!({ "strategy": "versions-of-moved" }), "concurrency", "transfer"),
        (json!({ "strategy": "unprotected" }), "concurrency", "stock"),
    ] {
        let spec = read(&json);
        assert_eq!((spec.lab.as_str(), spec.scenario.as_str()), (lab, scenario), "{json}");
    }
    assert_eq!(read_address("concurrency?strategy=versions-of-moved").unwrap().scenario, "transfer");
}

#[test]
fn errors_suggest_a_name_or_a_place() {
    for (json, field, hint) in [
        (json!({ "strategy": "optimistc" }), "strategy", "mean optimistic?"),
        (json!({ "strategy": "inbx" }), "strategy", "mean inbox?"),
        (json!({ "strategy": "skip-locked" }), "strategy", "mean units-skip-locked?"),
        (json!({ "wrkload": {} }), "wrkload", "mean workload?"),
        (json!({ "faults": [{ "kind": "crash", "at": "buyer-1/wirte#1" }] }), "faults[0].at", "mean write?"),
        (json!({ "buyers": 3 }), "buyers", "inside workload"),
        (json!({ "retry.policy": "fixed" }), "retry.policy", "inside retry"),
        (json!({ "workload": { "store": "sqlite" } }), "workload.store", "inside engine"),
        (json!({ "workload": { "seed": 3 } }), "workload.seed", "top level"),
        (json!({ "workload": { "tellers": 3 } }), "workload.tellers", "scenario transfer"),
        (json!({ "lab": "concurrency", "strategy": "inbox" }), "strategy", "lab is duplicates"),
        (json!({ "lab": "concurrency", "scenario": "payments" }), "scenario", "lab is duplicates"),
        (json!({ "seed": 1, "Seed": 2 }), "seed", "twice"),
        (json!({ "faults": [], "hardships": [] }), "faults", "twice"),
    ] {
        let errors = Spec::read(&json, &CATALOG).unwrap_err().0;
        assert!(
            errors.len() == 1 && errors[0].field == field && errors[0].message.contains(hint),
            "{errors:?}"
        );
        assert!(!errors[0].message.contains("unprotected"), "{errors:?}");
    }
    for (pair, hint) in
        [("store=sqlite", "mean engine.store?"), ("byers=2", "mean buyers?"), ("faults=rain", "kind:place")]
    {
        let errors = read_address(&format!("concurrency?{pair}")).unwrap_err().to_string();
        assert!(errors.contains(hint), "{errors}");
    }
}
