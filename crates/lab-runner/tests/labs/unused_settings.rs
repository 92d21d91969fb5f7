//! Tests that a setting that a strategy declares unused does not change its journal.

use lab_runner::LabRunner;
use model::journal::canon;
use model::spec::Spec;
use model::spec::catalog::{GuaranteeValue, StrategyCard};
use serde_json::{Value, json};

use crate::harness::{open_lab, run, spec};

/// The largest value to try, which keeps the run short.
const FAR: u64 = 3;

/// Returns a workload with faults under which a setting could make a difference.
fn faulty_workload(scenario: &str) -> Value {
    match scenario {
        "order-status" => {
            json!({ "orders": 2, "steps": 4, "failures": 40, "lost_acks": 20, "held_back": 30 })
        }
        "order-placed" => json!({ "orders": 2, "services": 2, "changes": 1, "crashes": 5 }),
        "checkout" => json!({ "orders": 3, "declined": 50, "crashes": 5, "pauses": 10 }),
        "shop" => json!({
            "customers": 2, "services": 2, "changes": 1, "consumers": 2, "lost_answers": 40, "lost_acks": 20, "crashes": 5,
        }),
        _ => json!({ "buyers": 3, "purchases": 2, "quantity": 4 }),
    }
}

async fn journal(lab: &LabRunner, asked: Spec) -> Vec<String> {
    // The first entry holds the spec, and with it the setting.
    run(lab, asked).await.iter().skip(1).map(canon::line).collect()
}

fn is_on_sqlite(card: &StrategyCard) -> bool {
    card.guarantees
        .iter()
        .any(|cell| cell.engine == "sqlite" && cell.value != GuaranteeValue::NotOnThisEngine)
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn unused_setting_changes_no_journal() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut tried = 0;
    for card in catalog.strategies.iter().filter(|card| !card.unused.is_empty() && is_on_sqlite(card)) {
        let scenario = catalog.scenarios.iter().find(|scenario| card.scenarios.contains(&scenario.name));
        let scenario = scenario.expect("a strategy plays somewhere");
        // Some strategies work only with certain settings, which their test specs set.
        let on_sqlite = card.guarantees.iter().filter(|cell| cell.engine == "sqlite");
        let trial = on_sqlite.into_iter().find_map(|cell| cell.trial.clone());
        let trial = trial.filter(|_| scenario.name == "payments");
        let fields = json!({
            "lab": scenario.lab, "scenario": scenario.name, "strategy": card.name, "seed": 7,
            "schedule": { "kind": "seeded" }, "workload": faulty_workload(&scenario.name), "retry": { "attempts_max": 20 },
        });
        let asked = trial.unwrap_or_else(|| spec(&lab, "sqlite", fields));
        let without = journal(&lab, asked.clone()).await;
        for name in &card.unused {
            let setting =
                scenario.settings.iter().find(|setting| setting.name == *name).expect("the knob is there");
            let mut with = asked.clone();
            with.workload.insert(
                name.clone(),
                if setting.default == setting.max { setting.min } else { setting.max.min(FAR) },
            );
            assert_eq!(journal(&lab, with).await, without, "{} under {}", name, card.name);
            tried += 1;
        }
    }
    assert!(tried > 40, "{tried} knobs were tried");
}
