//! Checks that the relay keeps each key's order when a real broker is killed while events are in flight.

use std::collections::BTreeMap;

use model::journal::event::Value;
use serde_json::json;

use crate::harness::Server;

/// The events in the outbox when the relay gets its full speed: several batches, with many keys in each.
const BACKLOG: u64 = 600;
/// The events that the consumers of four partitions can hold, with a prefetch of eight. After a restart, RabbitMQ 4 may
/// deliver later events before it returns these, although the relay has published all of them in order.
const RABBITMQ_UNACKNOWLEDGED_MAX: usize = 4 * 8;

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
    assert_eq!(end.gauges.dead_letters, 0, "{end:#?}");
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
    let mut overtaken = Vec::new();
    for (key, mut versions) in arrivals {
        if !versions.is_sorted() {
            overtaken.push((key, versions.clone()));
        }
        versions.sort_unstable();
        assert_eq!(versions, ["1", "2", "3"], "{key}");
    }
    let overtaken_max = if broker == "rabbitmq" { RABBITMQ_UNACKNOWLEDGED_MAX } else { 0 };
    assert!(overtaken.len() <= overtaken_max, "{overtaken:?}");
    // The last write wins, so a view is stale exactly if an event arrived after the order's last one.
    let stale_views = overtaken.iter().filter(|(_, versions)| versions.last() != Some(&"3")).count() as u64;
    assert_eq!((end.anomalies.stale_views, end.anomalies.total()), (stale_views, stale_views), "{end:#?}");
    shop.stop().await;
}
