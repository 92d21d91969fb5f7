//! Tests that the diagram marks a protection for each classic fix, and none for a lucky run.

use model::explanation::{Counted, Explanation};
use model::spec::{Pace, Spec};
use serde_json::json;

use crate::explanations::check;
use crate::harness::{open_lab, run, spec};

fn signs(explanation: &Explanation) -> Vec<Counted> {
    explanation.saves().map(|saved| saved.of).collect()
}

#[tokio::test]
async fn only_the_fix_is_marked_as_protection() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut labels = Vec::new();
    for (scenario, sign) in [
        ("stock", Counted::Overlaps),
        ("payments", Counted::KnownToInbox),
        ("shop", Counted::KnownToProvider),
    ] {
        let card = catalog.scenarios.iter().find(|card| card.name == scenario).expect("a scenario");
        let example = Spec { pace: Pace::Instant, ..card.example.clone() };
        let broken = check(scenario, &run(&lab, example.clone()).await, &catalog);
        assert!(signs(&broken).is_empty(), "{scenario}: {:?}", signs(&broken));
        let fixed =
            check(scenario, &run(&lab, Spec { strategy: card.fix.clone(), ..example }).await, &catalog);
        assert!(signs(&fixed).contains(&sign), "{scenario}: {:?}", signs(&fixed));
        labels.extend(fixed.saves().map(|saved| format!("{scenario}, {:?}: {}", saved.of, saved.words)));
        for sentence in &fixed.why {
            assert!(
                sentence.saved.as_ref().is_none_or(|saved| sentence.entries.contains(&saved.seq)),
                "{sentence:?}"
            );
        }
    }
    insta::assert_snapshot!(labels.join("\n"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn lucky_wait_is_not_marked_as_protection() {
    let (lab, _folder) = open_lab().await;
    let choices =
        ["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-2/write#1", "buyer-1/commit#1"];
    let fields = json!({
        "strategy": "transaction-only", "schedule": { "kind": "recorded", "choices": choices },
        "hardships": [{ "kind": "crash", "at": "buyer-1/commit#1" }],
    });
    let explanation = check("a lucky run", &run(&lab, spec(&lab, "postgres", fields)).await, &lab.catalog());
    assert!(
        explanation.why.iter().any(|sentence| sentence.saved.is_some()),
        "somebody has waited: {:#?}",
        explanation.why
    );
    assert!(signs(&explanation).is_empty(), "{:?}", signs(&explanation));
}
