//! Tests that the evidence of each classic failure cites the step that its lab is about.

use model::story::SentenceKind;
use serde_json::json;

use crate::citations::transcript::Transcript;
use crate::harness::verdict;

#[tokio::test]
async fn evidence_cites_the_decisive_steps() {
    let mut stories = Transcript::new().await;

    let catalog = stories.lab.catalog();
    for (scenario, invariant, events, cited_by_story) in [
        ("order-placed", "no-event-lost", "stored committed crashed final-read", "committed"),
        ("payments", "no-double-charge", "published stored crashed delivered stored final-read", "stored"),
        ("order-status", "view-never-goes-back", "published delivered delivered stored stored", "stored"),
    ] {
        let classic = &catalog.scenarios.iter().find(|card| card.name == scenario).unwrap().classic;
        let story = stories.of_spec(classic.clone()).await;
        let entries = &story.entries;
        let judgement =
            verdict(entries).judgements.iter().find(|judged| judged.invariant == invariant).unwrap();
        let cited = judgement.evidence.iter().map(|piece| &entries[piece.seq as usize - 1]);
        assert_eq!(cited.map(|entry| entry.event.name()).collect::<Vec<_>>().join(" "), events);
        assert!(story.cites(SentenceKind::Cause, cited_by_story), "{story:?}");
    }
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn network_duplicate_blames_no_timeout() {
    let mut stories = Transcript::new().await;

    let workload = json!({ "payments": 1, "consumers": 1, "doubled": 100 });
    let fields = json!({
        "lab": "duplicates", "scenario": "payments", "strategy": "none", "workload": workload, "schedule": { "kind": "seeded" },
    });
    let story = stories.of(fields).await;
    assert!(story.cites(SentenceKind::Cause, "tray"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn fix_meets_the_same_crashes() {
    let mut stories = Transcript::new().await;

    for card in stories.lab.catalog().scenarios.iter().filter(|card| card.messages) {
        let mut crashed = Vec::new();
        for strategy in [&card.classic.strategy, &card.cure] {
            let spec = model::spec::Spec { strategy: strategy.clone(), ..card.classic.clone() };
            let story = stories.of_spec(spec).await;
            let crashes = story.entries.iter().filter(|entry| entry.event.name() == "crashed");
            crashed.push(crashes.map(|entry| entry.actor.clone()).collect::<Vec<_>>());
        }
        assert_eq!(crashed[0], crashed[1], "{}", card.name);
    }
}
