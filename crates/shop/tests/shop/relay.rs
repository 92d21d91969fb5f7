//! Checks that the relay keeps each key's order when a real broker is killed while events are in flight.

use std::collections::BTreeMap;

use model::journal::event::Value;
use serde_json::json;

use crate::harness::Server;

/// The events in the outbox when the relay gets its full speed: several batches, with many keys in each.
const BACKLOG: u64 = 600;

/// Runs `kill` while a backlog drains, and `start_again` once the shop has noticed the outage.
pub(crate) async fn survives_a_kill(
    server: &Server,
    broker: &str,
    kill: impl FnOnce(),
    start_again: impl Future,
) {
    let traffic = json!({ "orders_per_s": 50, "relay_limit_per_s": 1 });
    let protections = json!({ "ordering": "last-write-wins" });
    let shop = server
        .shop(json!({ "engine": { "broker": broker }, "traffic": traffic, "protections": protections }))
        .await;
    let before = shop.until("a backlog", |it| it.sample.gauges.outbox_depth >= BACKLOG).await.sample.counters;
    shop.change(json!({ "traffic": { "orders_per_s": 2, "relay_limit_per_s": 0 } })).await;
    shop.until("full speed", |it| it.sample.counters.published > before.published + 20).await;
    kill();
    shop.until("an outage", |it| {
        it.down.unreachable.contains_key("broker") && it.sample.gauges.outbox_depth > 0
    })
    .await;
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    let _broker = start_again.await;
    shop.until("an empty outbox", |it| it.sample.gauges.outbox_depth == 0).await;

    let end = shop.audited().await.sample;
    assert_eq!((end.anomalies.total(), end.gauges.dead_letters), (0, 0), "{end:#?}");
    assert_eq!(shop.rows("shipments").await.len() as u64, end.counters.orders);
    // The inbox numbers each event at its first arrival, and is read newest first.
    let inbox = shop.rows("inbox").await;
    let mut arrivals = BTreeMap::<&str, Vec<&str>>::new();
    for row in inbox.iter().rev() {
        let Value::Text(event) = &row["id"] else { panic!("{row:?} names no event") };
        let (key, version) = event.split_once('.').expect("a key and a version");
        arrivals.entry(key).or_default().push(version);
    }
    assert_eq!(arrivals.len() as u64, end.counters.orders);
    for (key, versions) in arrivals {
        assert_eq!(versions, ["1", "2", "3"], "{key}");
    }
    shop.stop().await;
}
