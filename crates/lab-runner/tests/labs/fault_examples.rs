//! Tests that the example step beside each fault's field occurs in its scenario.

use std::collections::BTreeSet;

use model::journal::event::Event;
use model::spec::{Pace, Spec};

use crate::harness::{open_lab, run};

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn example_steps_occur_in_their_scenario() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for scenario in &catalog.scenarios {
        let kinds: BTreeSet<&String> = scenario.faults.iter().collect();
        assert_eq!(scenario.strikes.keys().collect::<BTreeSet<_>>(), kinds, "{}", scenario.name);
        let mut never_taken: BTreeSet<String> = scenario.strikes.values().cloned().collect();
        let cells = catalog.strategies_of(&scenario.name).flat_map(|card| &card.guarantees);
        let on_sqlite = cells.filter(|cell| cell.engine == "sqlite" && cell.scenario == scenario.name);
        let played = on_sqlite.filter_map(|cell| cell.witness.clone().or_else(|| cell.trial.clone()));
        for spec in played {
            if never_taken.is_empty() {
                break;
            }
            for entry in run(&lab, Spec { pace: Pace::Instant, ..spec }).await.iter() {
                if let (Some(actor), Some(step)) = (&entry.actor, &entry.step) {
                    never_taken.remove(&format!("{actor}/{step}"));
                }
                if let Event::Published { message, .. } = &entry.event {
                    never_taken.remove(&format!("{}/event#{}", message.key, message.version));
                }
            }
        }
        assert!(never_taken.is_empty(), "{}: nobody comes to {never_taken:?}", scenario.name);
    }
}
