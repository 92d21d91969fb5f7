//! Tests the outbox: unreadable rows, missed notifications, relay crashes and consumers that check versions.

use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use serde_json::{Value, json};

use crate::harness::{STORES, open_lab, run, run_at, seeds, spec, verdict};

/// Returns the seeds to try. Two writers conflict in about one of four.
fn sweep() -> std::ops::Range<u64> {
    seeds(4, 12)
}

fn fields(strategy: &str, workload: Value) -> Value {
    json!({
        "lab": "outbox", "scenario": "order-placed", "strategy": strategy,
        "schedule": { "kind": "seeded" }, "workload": workload,
    })
}

/// Returns the ids of the published events, each once, in order.
fn published(entries: &[Entry]) -> Vec<&str> {
    let mut ids: Vec<&str> = Vec::new();
    for entry in entries {
        if let Event::Published { message, .. } = &entry.event
            && !ids.contains(&message.id.as_str())
        {
            ids.push(&message.id);
        }
    }
    ids
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unreadable_row_blocks_only_its_order() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let asked = fields("outbox-polling", json!({ "orders": 2, "changes": 1, "poison": 1 }));
        let entries = run(&lab, spec(&lab, store, asked)).await;
        let order = published(&entries);
        assert_eq!(
            order,
            ["order-2.placed", "order-2.changed-1", "order-1.placed", "order-1.changed-1"],
            "{store}"
        );
        assert!(verdict(&entries).holds(), "{store}: {:?}", verdict(&entries));
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn repeated_relay_kills_lose_nothing() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for strategy in ["outbox-polling", "outbox-competing-leases", "outbox-competing-by-key"] {
            let workload =
                json!({ "services": 2, "orders": 4, "changes": 1, "relay_killed_ms": 25, "lease_ms": 40 });
            let entries = run(&lab, spec(&lab, store, fields(strategy, workload))).await;
            let kills = entries.iter().filter(|entry| matches!(entry.event, Event::Crashed)).count();
            assert!(kills > 1, "{strategy} on {store}: {kills} kills");
            for invariant in ["no-event-lost", "no-phantom", "outbox-drained", "no-double-effect"] {
                let judgement = verdict(&entries).on(invariant).expect("it is judged");
                assert_eq!(judgement.ruling, Ruling::Holds, "{strategy} on {store}: {judgement:?}");
            }
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn killed_relay_ends_when_others_are_done() {
    let (lab, _folder) = open_lab().await;
    for (store, strategy) in
        [("sqlite", "outbox-polling"), ("postgres", "outbox-polling"), ("postgres", "outbox-notify")]
    {
        let workload = json!({ "orders": 4, "relay_killed_ms": 5 });
        let entries = run(&lab, spec(&lab, store, fields(strategy, workload))).await;
        let kills = entries.iter().filter(|entry| matches!(entry.event, Event::Crashed)).count();
        assert!((1..100).contains(&kills), "{strategy} on {store}: {kills} kills");
        assert!(verdict(&entries).holds(), "{strategy} on {store}: {:?}", verdict(&entries));
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn rows_are_marked_together_while_others_write() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for seed in sweep() {
            let mut asked = fields("outbox-polling", json!({ "services": 2, "mark_together": 1 }));
            asked["seed"] = json!(seed);
            let entries = run(&lab, spec(&lab, store, asked)).await;
            assert!(verdict(&entries).holds(), "{store}, seed {seed}: {:?}", verdict(&entries));
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test more"]
async fn version_check_keeps_order_without_inbox() {
    let (lab, _folder) = open_lab().await;
    for seed in seeds(6, 30) {
        let workload = json!({
            "services": 2, "orders": 2, "changes": 1, "relays": 2, "lease_ms": 40, "pauses": 10, "crashes": 5,
            "keeps_inbox": 0, "version_check": 1,
        });
        let mut asked = fields("outbox-competing-by-key", workload);
        asked["seed"] = json!(seed);
        let entries = run(&lab, spec(&lab, "sqlite", asked)).await;
        let judgement = verdict(&entries).on("order-kept-per-key").expect("it is judged");
        assert_eq!(judgement.ruling, Ruling::Holds, "seed {seed}: {judgement:?}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn commit_wakes_a_listening_relay() {
    let (lab, _folder) = open_lab().await;
    let mut asked = fields("outbox-notify", json!({}));
    let choices = json!(["relay/listen#1", "relay/claim#1"]);
    asked["schedule"] = json!({ "kind": "recorded", "choices": choices });
    let entries = run(&lab, spec(&lab, "postgres", asked)).await;
    let sent_us = at(&entries, |event| matches!(event, Event::Published { .. }));
    assert!(sent_us < 100_000, "it did not wait for the safety net, but sent after {sent_us} us");
    insta::assert_snapshot!(notes(&entries));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn poll_covers_a_missed_notification() {
    let (lab, _folder) = open_lab().await;
    // The whole order is placed before the relay listens at all.
    let choices = json!([
        "service-1/begin#1",
        "service-1/order#1",
        "service-1/outbox#1",
        "service-1/notify#1",
        "service-1/commit#1",
    ]);
    let mut asked = fields("outbox-notify", json!({}));
    asked["schedule"] = json!({ "kind": "recorded", "choices": choices });
    let entries = run(&lab, spec(&lab, "postgres", asked)).await;
    // The relay was not woken: nothing was sent after it began to listen.
    insta::assert_snapshot!(notes(&entries));
    assert!(verdict(&entries).holds());
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn long_final_read_is_paged_and_cited() {
    let (lab, _folder) = open_lab().await;
    let mut asked = fields("publish-after-commit", json!({ "orders": 200 }));
    asked["hardships"] = json!([{ "kind": "crash", "at": "service-1/publish#1" }]);
    let entries = run(&lab, spec(&lab, "sqlite", asked)).await;
    let pages = entries.iter().filter_map(|entry| match &entry.event {
        Event::FinalRead { records, more, .. } => Some((entry.seq, records, *more)),
        _ => None,
    });
    let pages: Vec<_> = pages.collect();
    let (last, others) = pages.split_last().expect("it is read");
    assert!(!others.is_empty() && others.iter().all(|(_, records, more)| *more && records.len() == 500));
    assert!(!last.2, "nothing follows the last one");
    let judgement = verdict(&entries).on("no-event-lost").expect("it is judged");
    assert_eq!((judgement.ruling, judgement.count), (Ruling::Broken, 1), "{judgement:?}");
    let said = judgement.evidence.last().expect("there is a proof").seq;
    let (_, records, _) = pages.iter().find(|(seq, ..)| *seq == said).expect("it is a page");
    assert!(records.iter().any(|record| record.row.table == "orders" && record.row.key == "order-1"));
    let longest = entries.iter().map(|entry| serde_json::to_string(entry).expect("JSON").len()).max();
    assert!(longest < Some(256 * 1024), "{longest:?} bytes");
}

/// Returns the notes in a journal; the relay writes one when a notification wakes it.
fn notes(entries: &[Entry]) -> String {
    let note = |entry: &Entry| match &entry.event {
        Event::Note { text } => Some(format!("{}: {text}\n", entry.step.as_deref().unwrap_or_default())),
        _ => None,
    };
    entries.iter().filter_map(note).collect()
}

fn at(entries: &[Entry], is_it: impl Fn(&Event) -> bool) -> u64 {
    entries.iter().find(|entry| is_it(&entry.event)).map(|entry| entry.at_us).expect("it happened")
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn crash_before_batch_mark_resends_all() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        let workload = json!({ "orders": 4, "relay_batch": 3, "mark_together": 1, "outage_ms": 30 });
        let mut asked = spec(&lab, store, fields("outbox-polling", workload));
        let at = "relay/mark#1".parse::<model::spec::schedule::Choice>().expect("a choice");
        asked.faults.extend(model::spec::InjectedFault::new("crash", at.into()));
        let entries = run(&lab, asked).await;
        let marked: usize = entries
            .iter()
            .map(|entry| match &entry.event {
                Event::Marked(marked) => marked.rows.len(),
                _ => 0,
            })
            .sum();
        assert_eq!(marked, 4, "{store}: each row is marked once");
        let all = entries.iter().filter(|entry| matches!(entry.event, Event::Published { .. })).count();
        assert!(all > 4, "{store}: what the dead relay had sent is sent again");
        assert!(verdict(&entries).holds(), "{store}: {:?}", verdict(&entries));
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn deleting_sent_rows_is_safe_with_unique_ids() {
    let (lab, _folder) = open_lab().await;
    for store in STORES {
        for seed in sweep() {
            let workload = json!({ "orders": 4, "changes": 1, "removes_sent": 1, "crashes": 5 });
            let mut asked = fields("outbox-last-id", workload);
            asked["seed"] = json!(seed);
            let entries = run(&lab, spec(&lab, store, asked)).await;
            assert!(verdict(&entries).holds(), "{store}, seed {seed}: {:?}", verdict(&entries));
            let left = model::view::tables::Tables::after(&entries).rows;
            assert!(left.keys().all(|row| row.table != "outbox"), "{store}, seed {seed}: {left:?}");
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn crash_loop_is_recorded_and_stopped() {
    let (lab, _folder) = open_lab().await;
    for strategy in ["outbox-cdc", "outbox-competing", "outbox-last-id", "outbox-polling&mark_together=1"] {
        let workload = "services=3&orders=2&changes=2&relay_killed_ms=10&engine.store=postgres&seed=304";
        let entries = run_at(&lab, &format!("/labs/outbox?strategy={strategy}&{workload}")).await;
        let is_named = |entry: &Entry| matches!(entry.event, Event::CrashLooped { .. });
        let named = entries.iter().position(is_named).expect(strategy);
        assert!(entries[named..].iter().all(|entry| entry.event != Event::Crashed), "{strategy}");
        assert!(entries.len() < 2_000, "{strategy}: {} entries", entries.len());
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn batch_settings_are_offered_only_if_used() {
    let (lab, _folder) = open_lab().await;
    let steps = |entries: &[Entry]| entries.iter().map(|entry| entry.step.clone()).collect::<Vec<_>>();
    for card in lab.catalog().strategies_of("order-placed") {
        let address =
            format!("/labs/outbox?strategy={}&orders=3&outage_ms=50&engine.store=postgres", card.name);
        let plain = steps(&run_at(&lab, &address).await);
        for setting in ["relay_batch", "mark_together"] {
            let is_same = plain == steps(&run_at(&lab, &format!("{address}&{setting}=1")).await);
            assert_eq!(
                is_same,
                card.unused.iter().any(|unused| unused == setting),
                "{}: {setting}",
                card.name
            );
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn drain_rate_excludes_the_outage() {
    let (lab, _folder) = open_lab().await;
    for at_ms in (0..40).step_by(4) {
        let address = "/labs/outbox?strategy=outbox-polling&orders=5&outage_ms=5000";
        let entries = run_at(&lab, &format!("{address}&outage_at_ms={at_ms}")).await;
        let metrics = &verdict(&entries).metrics;
        assert!(at_ms > 0 || metrics.outbox_wait_us > 4_900_000, "{metrics:?}");
        assert!(metrics.outbox_drain_per_second > 5.0, "at {at_ms} ms: {metrics:?}");
    }
}
