//! Tests that the evidence of each classic failure cites the step that its lab is about.

use model::explanation::SentenceKind;
use serde_json::json;

use crate::citations::transcript::Transcript;
use crate::harness::verdict;

#[tokio::test]
async fn evidence_cites_the_decisive_steps() {
    let mut explanations = Transcript::new().await;

    let catalog = explanations.lab.catalog();
    for (scenario, invariant, events, cited_by_explanation) in [
        ("order-placed", "no-event-lost", "stored committed crashed final-read", "committed"),
        ("payments", "no-double-charge", "published stored crashed delivered stored final-read", "stored"),
        ("order-status", "view-never-goes-back", "published delivered delivered stored stored", "stored"),
    ] {
        let example = &catalog.scenarios.iter().find(|card| card.name == scenario).unwrap().example;
        let explanation = explanations.of_spec(example.clone()).await;
        let entries = &explanation.entries;
        let judgement =
            verdict(entries).judgements.iter().find(|judged| judged.invariant == invariant).unwrap();
        let cited = judgement.evidence.iter().map(|piece| &entries[piece.seq as usize - 1]);
        assert_eq!(cited.map(|entry| entry.event.name()).collect::<Vec<_>>().join(" "), events);
        assert!(explanation.cites(SentenceKind::Cause, cited_by_explanation), "{explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn network_duplicate_blames_no_timeout() {
    let mut explanations = Transcript::new().await;

    let workload = json!({ "payments": 1, "consumers": 1, "doubled": 100 });
    let fields = json!({
        "lab": "duplicates", "scenario": "payments", "strategy": "none", "workload": workload, "schedule": { "kind": "seeded" },
    });
    let explanation = explanations.of(fields).await;
    assert!(explanation.cites(SentenceKind::Cause, "tray"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn fix_meets_the_same_crashes() {
    let mut explanations = Transcript::new().await;

    for card in explanations.lab.catalog().scenarios.iter().filter(|card| card.messages) {
        let mut crashed = Vec::new();
        for strategy in [&card.example.strategy, &card.fix] {
            let spec = model::spec::Spec { strategy: strategy.clone(), ..card.example.clone() };
            let explanation = explanations.of_spec(spec).await;
            let crashes = explanation.entries.iter().filter(|entry| entry.event.name() == "crashed");
            crashed.push(crashes.map(|entry| entry.actor.clone()).collect::<Vec<_>>());
        }
        assert_eq!(crashed[0], crashed[1], "{}", card.name);
    }
}
