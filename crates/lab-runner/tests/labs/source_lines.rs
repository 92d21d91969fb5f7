//! Checks the strategy source line that each journal entry cites.

use model::journal::event::{Event, SOURCE_BYTES};
use model::journal::source::SourceId;
use model::spec::{Pace, Spec};
use serde_json::json;

use crate::harness::{open_lab, run, spec};

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_cited_line_calls_the_ctx() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for scenario in &catalog.scenarios {
        for strategy in [&scenario.example.strategy, &scenario.fix] {
            let asked = Spec { strategy: strategy.clone(), pace: Pace::Instant, ..scenario.example.clone() };
            let entries = run(&lab, asked).await;
            let source = &catalog.strategy(&scenario.name, strategy).unwrap().source;
            assert_eq!(entries[0].raw[SOURCE_BYTES], source.len().to_string());
            assert_eq!(SourceId::parse(&entries[0].raw[SourceId::KEY]), Some(SourceId::of(source)));
            for entry in entries.iter() {
                let Some(number) = entry.line else { continue };
                let line = source.lines().nth(number as usize - 1).unwrap();
                assert!(line.contains("ctx") && line.starts_with(' '), "{strategy}: {line}: {entry:?}");
            }
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn wait_cites_its_read_and_response_no_line() {
    let (lab, _folder) = open_lab().await;
    let choices = ["buyer-1/read#1", "buyer-2/read#1", "buyer-1/write#1", "buyer-1/commit#1"];
    let fields = json!({ "strategy": "row-lock", "schedule": { "kind": "recorded", "choices": choices } });
    let entries = run(&lab, spec(&lab, "postgres", fields)).await;
    let source = lab.catalog().strategy("stock", "row-lock").unwrap().source.clone();
    let line_of = |is_match: fn(&Event) -> bool| {
        let entry = entries.iter().find(|entry| is_match(&entry.event)).unwrap();
        entry.line.map_or("", |number| source.lines().nth(number as usize - 1).unwrap())
    };
    assert!(line_of(|event| matches!(event, Event::Blocked { .. })).contains("ctx.read_for_update("));
    assert!(line_of(|event| matches!(event, Event::Wrote { .. })).contains("ctx.write("));
    assert!(line_of(|event| matches!(event, Event::RolledBack)).contains("ctx.rollback("));
    assert_eq!(line_of(|event| matches!(event, Event::OperationEnded { .. })), "");
}
