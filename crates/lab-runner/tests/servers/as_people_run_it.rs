//! Runs every trigger and every kind of fault on the server of [`Profile`]. The other application must survive.

use std::collections::BTreeSet;

use lab_runner::backends::store::postgres::Database;
use model::shop::{Action, OrderRequest};
use model::spec::InjectedFault;
use serde_json::{Value, json};
use shop::{Shop, ShopError};

use crate::harness::{eventually, interruption, is_full_tier, run_holding, spec};
use crate::profile::{Profile, count, has_schema, lock_on, schema_of, settled, terminate_owner, trigger};

/// Places an order as soon as the shop takes one, and waits until it has shipped.
async fn assert_works(shop: &Shop) {
    eventually("an order is placed", async || shop.order(OrderRequest::default(), None).await.ok()).await;
    let sample = settled(shop).await.sample;
    assert_eq!(sample.anomalies.total(), 0, "{sample:#?}");
    let shipments = shop.table("shipments", None, 100).await.expect("the shipments");
    let not_shipped = sample.gauges.dead_letters + sample.counters.compensations;
    assert_eq!(shipments.rows.len() as u64 + not_shipped, sample.counters.orders);
}

/// Brings about what a trigger of this kind needs.
async fn prepare(shop: &Shop, kind: &str) {
    let stock = match kind {
        "pause-holder" => "distributed-lock",
        "hot-key" => "single-writer",
        "deliver" => {
            return eventually("three events are held", async || {
                (shop.held().events.len() == 3).then_some(())
            })
            .await;
        }
        _ => return,
    };
    let patch = serde_json::from_value(json!({ "protections": { "stock": stock } })).expect("a patch");
    shop.change(patch).await.expect("the protection is switched");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_trigger_works() {
    let mut profile = Profile::start().await;
    let shop = profile.try_shop().await.expect("a system");
    let plain = |kind: &str| vec![json!({ "kind": kind })];
    let aimed = |kind: &str, target: &str| json!({ "kind": kind, "target": target });
    let deliver = json!({ "kind": "deliver", "event": "order-1.3" });
    let mut rounds = vec![vec![json!({ "kind": "hold" }), deliver, json!({ "kind": "release" })]];
    rounds.extend(["service", "relay", "consumer"].map(|process| vec![aimed("crash", process)]));
    rounds.extend(["database", "broker"].map(|link| vec![aimed("cut", link), aimed("restore", link)]));
    rounds.extend(["burst", "lose-response", "duplicate", "reorder", "slow-consumer"].map(plain));
    rounds.extend(["poison", "redrive", "restock"].map(plain));
    rounds.push(vec![json!({ "kind": "flash-sale", "countdown_s": 0 }), json!({ "kind": "end-sale" })]);
    rounds.extend(
        ["reset", "rebalance", "add-partition", "decline-payment", "pause-holder", "hot-key"].map(plain),
    );
    rounds
        .push([plain("hold-writes"), vec![json!({ "kind": "step", "buyer": 1 })], plain("release")].concat());
    rounds.push([plain("hold-declined"), plain("release")].concat());
    rounds.extend(["spike", "carrier-down", "redrive"].map(plain));
    rounds.push(vec![
        json!({ "kind": "repair", "anomaly": "stale_views" }),
        json!({ "kind": "replay", "into": "view" }),
        json!({ "kind": "read-back" }),
    ]);
    let fired: BTreeSet<_> = rounds.iter().flatten().filter_map(|action| action["kind"].as_str()).collect();
    assert_eq!(fired, Action::KINDS.iter().copied().collect());
    for round in rounds {
        for action in round {
            prepare(&shop, action["kind"].as_str().expect("a kind")).await;
            trigger(&shop, action).await;
        }
        assert_works(&shop).await;
        profile.assert_neighbours_survive().await;
    }
    shop.stop().await;
    assert!(!has_schema(&mut profile.admin, &schema_of(&shop)).await);
    profile.assert_neighbours_survive().await;
}

/// Returns a spec, a fault for it, the step or message at which it is injected, and an entry that the run must have.
fn faults() -> Vec<(Value, &'static str, &'static str, &'static str)> {
    let stock = json!({ "strategy": "row-lock", "workload": { "buyers": 1 } });
    let raft = json!({ "strategy": "distributed-lock", "engine": { "locks": "raft" } });
    let inbox = json!({ "lab": "duplicates", "strategy": "inbox" });
    let calls = json!({ "lab": "duplicates", "strategy": "heartbeat", "workload": { "effect": 1 } });
    let outbox = json!({ "lab": "outbox", "strategy": "outbox-polling" });
    let messages =
        json!({ "lab": "messages", "strategy": "partitioned", "workload": { "deliveries_max": 3 } });
    vec![
        (stock.clone(), "crash", "buyer-1/write#1", "crashed"),
        (stock, "pause", "buyer-1/write#1", "paused"),
        (raft, "cut-node", "buyer-1/read#1", "outage-began"),
        (calls, "late-answer", "consumer-1/call#1", "called"),
        (inbox.clone(), "late-message", "payment-1/event#1", "delivered"),
        (inbox.clone(), "double-message", "payment-1/event#1", "delivered"),
        (inbox.clone(), "lost-message", "payment-1/event#1", "delivered"),
        (inbox.clone(), "lost-ack", "payment-1/event#1", "ack-lost"),
        (inbox, "lost-confirm", "payment-1/event#1", "confirm-lost"),
        (outbox.clone(), "lost-answer", "service-1/commit#1", "cut-off"),
        (outbox.clone(), "cut-database", "service-1/commit#1", "reconnected"),
        (outbox, "cut-broker", "relay/publish#1", "outage-began"),
        (messages.clone(), "poison", "order-1/event#2", "nacked"),
        (messages, "failed-send", "publisher/publish#1", "send-failed"),
    ]
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_kind_of_fault_works() {
    let mut profile = Profile::start().await;
    let kinds: BTreeSet<_> = faults().into_iter().map(|(_, kind, ..)| kind).collect();
    assert_eq!(kinds, InjectedFault::KINDS.iter().copied().collect());
    for (mut fields, kind, at, expected) in faults() {
        fields["engine"]["store"] = "postgres".into();
        fields["schedule"] = json!({ "kind": "seeded" });
        fields["hardships"] = json!([{ "kind": kind, "at": at }]);
        let entries = profile.lab.run_headless(spec(&profile.lab, fields), |_| ()).await.expect(kind);
        assert_eq!(interruption(&entries), None, "{kind}");
        assert!(entries.iter().any(|entry| entry.event.name() == expected), "{kind} without {expected}");
        profile.assert_neighbours_survive().await;
    }
    let left = "select count(*) from pg_namespace where starts_with(nspname, 'interleave_run_')";
    assert_eq!(count(&mut profile.admin, left).await, 0);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn four_shops_and_a_run_fit() {
    let mut profile = Profile::start().await;
    assert_eq!(Database::reach(&profile.url).await.expect("the database").shops_max(), 4);
    let mut shops = Vec::new();
    for _ in 0..4 {
        shops.push(profile.try_shop().await.expect("a system"));
    }
    for shop in &shops {
        assert_works(shop).await;
    }
    let Err(ShopError::Limit(refusal)) = profile.try_shop().await else { panic!("a fifth is refused") };
    assert!(refusal.contains(&format!("needs {} ", Database::SHOP_CONNECTIONS)), "{refusal}");
    let run = |buyers: u64| {
        json!({
            "strategy": "row-lock", "engine": { "store": "postgres" }, "schedule": { "kind": "live" },
            "workload": { "buyers": buyers },
        })
    };
    run_holding(&profile.lab, run(18)).await;
    let refusal = profile.lab.start(spec(&profile.lab, run(19))).await.expect_err("it would wait for ever");
    assert!(refusal.to_string().contains("systems have reserved 68"), "{refusal}");
    shops.pop().expect("a system").stop().await;
    shops.push(profile.try_shop().await.expect("the connections are free again"));
    profile.assert_neighbours_survive().await;
}

/// Cuts a shop off, loses its lock, and lets a second process sweep. The fast tier loses only the lock's connection,
/// and the full tier also restarts the server.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_shop_outlasts_losing_its_lock() {
    let mut profile = Profile::start().await;
    let shop = profile.try_shop().await.expect("a system");
    let schema = schema_of(&shop);
    assert_works(&shop).await;
    for restarts in [false, true].into_iter().filter(|restarts| !restarts || is_full_tier()) {
        trigger(&shop, json!({ "kind": "cut", "target": "database" })).await;
        if restarts {
            profile.restart().await;
        } else {
            terminate_owner(&mut profile.admin, &schema).await;
        }
        let other_process = Database::reach(&profile.url).await.expect("it sweeps at startup");
        let locks = format!("select count(*) {}", lock_on(&schema));
        eventually("the lock is restored", async || {
            (count(&mut profile.admin, &locks).await == 1).then_some(())
        })
        .await;
        for _ in 0..3 {
            other_process.drop_leftovers().await.expect("a sweep");
        }
        trigger(&shop, json!({ "kind": "restore", "target": "database" })).await;
        assert_works(&shop).await;
    }
    if is_full_tier() {
        // Without a cut, the shop still remembers its backends from before the restart.
        profile.restart().await;
        trigger(&shop, json!({ "kind": "cut", "target": "database" })).await;
        trigger(&shop, json!({ "kind": "restore", "target": "database" })).await;
        assert_works(&shop).await;
    }
    profile.assert_neighbours_survive().await;
}
