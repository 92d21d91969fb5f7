//! Tests the link from a run to the same run without its last fault.

use serde_json::{Value, json};

use model::journal::metrics::Metrics;
use model::journal::wire::RunSummary;
use model::search::without::beside;
use model::spec::catalog::Catalog;
use model::spec::retry::Retry;

fn run(id: &str, faults: &Value, ruling: &str) -> RunSummary {
    let spec = json!({
        "version": 1, "lab": "messages", "scenario": "order-status", "strategy": "partitioned", "workload": {},
        "retry": Retry::default(), "hardships": faults,
        "engine": { "store": "sqlite", "broker": "embedded", "locks": "lease-table" },
        "schedule": { "kind": "seeded" }, "pace": "instant", "seed": 42,
    });
    let judgement =
        json!({ "invariant": "no-event-lost", "ruling": ruling, "expected": "", "found": "", "count": 0 });
    let run = json!({
        "id": id, "state": "finished", "spec": spec, "created_ms": 0, "entries": 1,
        "verdict": { "judgements": [judgement], "price": Metrics::default() },
    });
    serde_json::from_value(run).expect("a run")
}

fn catalog() -> Catalog {
    crate::recorded::catalog("promises.json")
}

#[test]
fn links_to_the_run_without_its_last_fault() {
    let catalog = catalog();
    let crash = |at: &str| json!({ "kind": "crash", "at": { "actor": "consumer-1", "step": at, "nth": 1 } });
    let (none, one) = (json!([]), json!([crash("ack")]));
    let now = run("now", &one, "broken");
    let others = [run("other-trouble", &json!([crash("apply")]), "holds"), run("before", &none, "holds")];
    let link =
        |others: &[RunSummary]| beside(&now, now.verdict.as_ref().expect("it is over"), others, &catalog);
    let step = link(&others).expect("one of them");
    assert!(step.title.contains("consumer-1/ack#1"), "{}", step.title);
    insta::assert_snapshot!(format!("{}\n{}", step.title, step.text));
    assert!(step.address == "/runs/before", "{}", step.address);
    assert_eq!(link(&others[..1]), None, "that run had another fault");
    assert_eq!(link(&[run("cut-off", &none, "undecided")]), None, "that run is undecided");
}

#[test]
fn manual_runs_are_not_compared() {
    let crash = json!([{ "kind": "crash", "at": { "actor": "consumer-1", "step": "ack", "nth": 1 } }]);
    let [mut now, mut before] = [run("2", &crash, "holds"), run("1", &json!([]), "broken")];
    let is_compared = |now: &RunSummary, before: &RunSummary| {
        let verdict = now.verdict.as_ref().expect("a verdict");
        beside(now, verdict, std::slice::from_ref(before), &catalog()).is_some()
    };
    assert!(is_compared(&now, &before));
    for run in [&mut now, &mut before] {
        run.spec = model::search::explore::manual(&run.spec);
    }
    assert!(!is_compared(&now, &before));
}
