//! Tests leases, fencing tokens and process pauses on both stores.

use model::journal::event::{Entry, Event, LeaseReleased};
use model::journal::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, spec, verdict};

/// Returns the fields of a seeded run with two buyers, this strategy and these further workload settings.
fn fields(strategy: &str, workload: Value) -> Value {
    let mut all = json!({ "buyers": 2, "purchases": 1, "quantity": 5 });
    for (setting, value) in workload.as_object().expect("an object") {
        all[setting] = value.clone();
    }
    json!({ "strategy": strategy, "schedule": { "kind": "seeded" }, "workload": all })
}

fn tokens(entries: &[Entry]) -> Vec<i64> {
    let granted = |entry: &Entry| match entry.event {
        Event::LeaseGranted { token, .. } => Some(token),
        _ => None,
    };
    entries.iter().filter_map(granted).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn timely_holders_get_rising_tokens() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in ["distributed-lock", "distributed-lock-fenced-late", "distributed-lock-fenced"] {
            let asked = fields(strategy, json!({ "buyers": 4, "purchases": 3, "quantity": 9 }));
            let entries = run(&lab, spec(&lab, store, asked)).await;
            assert!(verdict(&entries).holds(), "{strategy} on {store}");
            assert_eq!(tokens(&entries), (1..=12).collect::<Vec<_>>(), "{strategy} on {store}");
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fence_rejects_a_late_holder() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let mut asked = fields("distributed-lock-fenced", json!({}));
        asked["schedule"] = json!({ "kind": "recorded", "choices": [] });
        asked["hardships"] = json!([{ "kind": "pause", "at": "buyer-1/write#1" }]);
        let entries = run(&lab, spec(&lab, store, asked)).await;
        let fenced: Vec<&Entry> =
            entries.iter().filter(|entry| matches!(entry.event, Event::Fenced { .. })).collect();
        assert_eq!(fenced.len(), 1, "on {store}");
        assert_eq!(fenced[0].actor.as_deref(), Some("buyer-1"));
        let is_failed_release = |entry: &&Entry| {
            matches!(entry.event, Event::LeaseReleased(LeaseReleased { was_held: false, .. }))
        };
        assert!(entries.iter().any(|entry| is_failed_release(&entry)), "the old lease was gone on {store}");
        assert!(verdict(&entries).holds(), "on {store}");
        assert_eq!(verdict(&entries).metrics.done, 2, "both have bought in the end on {store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn paused_row_lock_holder_breaks_nothing() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let mut asked = fields("row-lock", json!({}));
        asked["hardships"] = json!([{ "kind": "pause", "at": "buyer-1/write#1" }]);
        let entries = run(&lab, spec(&lab, store, asked)).await;
        assert!(entries.iter().any(|entry| matches!(entry.event, Event::Paused { for_us: 400_000 })));
        assert!(verdict(&entries).holds(), "on {store}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn live_lease_expires_during_a_pause() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let mut asked = fields("distributed-lock", json!({ "lease_ms": 400, "think_ms": 1 }));
        asked["schedule"] = json!({ "kind": "live" });
        // Either buyer may get the lease first, so both pause. The second pause does no harm.
        asked["hardships"] = json!([
            { "kind": "pause", "at": "buyer-1/write#1@3000" }, { "kind": "pause", "at": "buyer-2/write#1@3000" },
        ]);
        let entries = run(&lab, spec(&lab, store, asked)).await;
        assert_eq!(tokens(&entries), [1, 2], "on {store}");
        let lost = verdict(&entries).on("no-lost-update").expect("it is judged");
        assert_eq!(lost.ruling, Ruling::Broken, "on {store}: {lost:?}");
    }
}
