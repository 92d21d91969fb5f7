//! Tests that the tables shown at a moment of a run match the database's.

use model::journal::event::Event;
use model::spec::catalog::GuaranteeValue;
use model::view::tables::Tables;
use serde_json::json;

use crate::harness::{STORES, open_lab, run, seeds, spec};

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn folded_tables_match_the_final_read() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for (scenario, card) in ["stock", "transfer"]
        .into_iter()
        .flat_map(|name| catalog.strategies_of(name).map(move |card| (name, card)))
    {
        for store in STORES {
            let is_missing = card.guarantees.iter().any(|cell| {
                cell.engine == store
                    && cell.value == GuaranteeValue::NotOnThisEngine
                    && cell.scenario == scenario
            });
            if is_missing {
                continue;
            }
            for seed in seeds(1, 3) {
                let asked = json!({
                    "lab": "concurrency", "scenario": scenario, "strategy": card.name, "seed": seed,
                    "schedule": { "kind": "seeded" },
                });
                let entries = run(&lab, spec(&lab, store, asked)).await;
                let end = entries.iter().position(|entry| matches!(entry.event, Event::FinalRead { .. }));
                let rows = |count: usize| {
                    let mut rows = Tables::after(&entries[..count]).rows;
                    rows.retain(|row, _| {
                        ["stock", "sales", "accounts", "postings"].contains(&row.table.as_str())
                    });
                    rows
                };
                let end = end.expect("it was read");
                assert_eq!(rows(end), rows(end + 1), "{} on {store}, seed {seed}", card.name);
            }
        }
    }
}
