//! Tests that the flow of an order or a payment agrees with the run's entries and its final read.

use std::collections::BTreeSet;

use lab::journal::event::{Effect, Entry, Event};
use lab::view::flow::{Channel, Flow, WriteOutcome, subject};
use serde_json::{Value, json};

use crate::harness::{open_lab, run, seeds, spec};

/// Returns runs with retried requests, duplicate sends, redeliveries and aborted transactions.
fn runs_with_faults() -> [Value; 5] {
    let of = |lab: &str, strategy: &str, workload: Value| json!({ "lab": lab, "strategy": strategy, "workload": workload });
    [
        of(
            "whole",
            "every-stage",
            json!({ "customers": 2, "consumers": 2, "crashes": 15, "lost_answers": 30, "lost_acks": 30 }),
        ),
        of(
            "whole",
            "no-stage",
            json!({ "customers": 2, "changes": 1, "crashes": 15, "lost_answers": 30, "doubled": 30 }),
        ),
        of(
            "outbox",
            "outbox-polling",
            json!({ "orders": 3, "relay_batch": 3, "mark_together": 1, "keeps_inbox": 0, "crashes": 15 }),
        ),
        of(
            "duplicates",
            "inbox",
            json!({ "payments": 3, "consumers": 2, "crashes": 15, "lost_confirms": 30 }),
        ),
        of(
            "messages",
            "partitioned",
            json!({ "orders": 2, "second_hop": 1, "together": 3, "crashes": 15, "lost_acks": 30 }),
        ),
    ]
}

fn flows(entries: &[Entry]) -> Vec<Flow<'_>> {
    let subjects: BTreeSet<&str> = entries.iter().filter_map(subject).collect();
    subjects.into_iter().map(|subject| Flow::of(subject, entries)).collect()
}

/// Checks that every delivery has a hop, whose parent published that very copy.
fn check_deliveries(case: &str, entries: &[Entry]) {
    let is_delivery = |entry: &Entry| matches!(entry.event, Event::Delivered { .. });
    let mut count = 0;
    for flow in flows(entries) {
        for hop in flow.hops.iter().filter(|hop| is_delivery(hop.first)) {
            let Some((from, Channel::Broker)) = hop.from else { panic!("{case}: {hop:#?}") };
            let is_its_publication = |entry: &Entry| match (&entry.event, &hop.first.event) {
                (
                    Event::Published { partition, offset, .. },
                    Event::Delivered { partition: out_of, offset: at, .. },
                ) => (partition, offset) == (out_of, at),
                _ => false,
            };
            assert!(
                flow.hops[from].deeds.iter().any(|deed| is_its_publication(deed.entry)),
                "{case}: {hop:#?}"
            );
            count += 1;
        }
    }
    assert_eq!(count, entries.iter().filter(|entry| is_delivery(entry)).count(), "{case}");
}

#[tokio::test]
async fn committed_inserts_match_the_final_read() {
    let (lab, _folder) = open_lab().await;
    let mut rolled_back = 0;
    for (mut fields, seed) in
        runs_with_faults().into_iter().flat_map(|fields| seeds(2, 8).map(move |seed| (fields.clone(), seed)))
    {
        (fields["seed"], fields["schedule"]) = (json!(seed), json!({ "kind": "seeded" }));
        let case = fields.to_string();
        let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
        check_deliveries(&case, &entries);
        let mut shown = Vec::new();
        for deed in flows(&entries).iter().flat_map(Flow::deeds) {
            assert_ne!(deed.fate, Some(WriteOutcome::Open), "{case}: {deed:#?}");
            rolled_back += usize::from(deed.fate == Some(WriteOutcome::RolledBack));
            if let (Event::Stored { row, effect: Effect::Inserted, .. }, Some(WriteOutcome::Committed)) =
                (&deed.entry.event, deed.fate)
            {
                shown.push(row.clone());
            }
        }
        let found = entries.iter().flat_map(|entry| match &entry.event {
            Event::FinalRead { records, .. } => records.as_slice(),
            _ => &[],
        });
        let mut found: Vec<_> = found.map(|record| record.row.clone()).collect();
        shown.sort();
        found.sort();
        assert_eq!(shown, found, "{case}");
    }
    assert!(rolled_back > 0, "no transaction was cut short");
}

#[tokio::test(flavor = "multi_thread")]
async fn live_delivery_follows_its_publication() {
    let (lab, _folder) = open_lab().await;
    for seed in seeds(2, 8) {
        let workload = json!({ "orders": 50, "steps": 5, "consumers": 16 });
        let fields =
            json!({ "lab": "messages", "strategy": "arrival-order", "seed": seed, "workload": workload });
        let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
        for entry in entries.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. })) {
            assert!(matches!(entry.causes[..], [cause] if cause < entry.seq), "{entry:#?}");
        }
        check_deliveries(&format!("seed {seed}"), &entries);
    }
}
