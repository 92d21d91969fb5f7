//! Compares the flow's marks with the shop's counters, and its red marks and rows with the tables.

use std::time::Duration;

use model::shop::AnomalyKind::{self, *};
use model::shop::{Anomalies, Counters, FlowFrame, FlowTables, Frame, MarkKind, Protections, StepKind};
use serde_json::json;
use shop::Limits;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

use crate::harness::{Server, TestShop, WAIT_MAX};
use crate::random_faults::{faulty_shop, soak_length};
use crate::triggers::engines;

const FLOW_START: &str = r#"{"type":"flow""#;

/// The feed data that one watcher has received since its snapshot.
#[derive(Clone, Default)]
struct Seen {
    at_snapshot: Counters,
    frames: Vec<FlowFrame>,
    tables: FlowTables,
    sample_ms: u64,
}

impl Seen {
    fn count(&self, kind: StepKind) -> u64 {
        self.frames.iter().map(|frame| frame.count(MarkKind::Step(kind))).sum()
    }

    fn assert_agrees_with(&self, now: Counters) {
        let before = self.at_snapshot;
        assert_eq!(self.count(StepKind::Conflict), now.conflicts - before.conflicts);
        assert_eq!(
            self.count(StepKind::DuplicateDropped),
            now.duplicates_dropped - before.duplicates_dropped
        );
        assert_eq!(self.count(StepKind::LateIgnored), now.stale_events_ignored - before.stale_events_ignored);
    }

    fn damage(&self) -> Anomalies {
        let mut damage = Anomalies::default();
        for kind in self.frames.iter().flat_map(|frame| &frame.marks).filter_map(|mark| mark.anomaly) {
            *damage.of_mut(kind) += 1;
        }
        damage
    }
}

/// A watcher of the flow, which reads until its shop stops.
struct Flow(watch::Receiver<Seen>);

impl Flow {
    fn of(shop: &TestShop) -> Self {
        let (mut watcher, (sender, seen)) = (shop.watch_flow(false), watch::channel(Seen::default()));
        tokio::spawn(async move {
            while let Some(text) = watcher.next().await {
                sender.send_modify(|seen| {
                    if text.starts_with(FLOW_START) {
                        let frame: FlowFrame = serde_json::from_str(&text).expect("a frame of the flow");
                        seen.tables = frame.tables.clone().unwrap_or_else(|| seen.tables.clone());
                        return seen.frames.push(frame);
                    }
                    match serde_json::from_str(&text).expect("a frame") {
                        Frame::Snapshot { status, .. } => seen.at_snapshot = status.sample.counters,
                        Frame::Sample { status, .. } => seen.sample_ms = status.sample.at_ms,
                        _ => {}
                    }
                });
            }
        });
        Self(seen)
    }

    async fn until(&mut self, holds: impl FnMut(&Seen) -> bool) -> Seen {
        timeout(WAIT_MAX, self.0.wait_for(holds)).await.expect("the frame in time").expect("a feed").clone()
    }

    /// All that has happened so far. A frame lies between any two samples.
    async fn so_far(&mut self, shop: &TestShop) -> Seen {
        let now_ms = shop.report().sample.at_ms;
        let next_ms = self.until(|seen| seen.sample_ms > now_ms).await.sample_ms;
        self.until(|seen| seen.sample_ms > next_ms).await
    }
}

/// Runs random faults with the protections on and then off, each until all have struck and then for half of `length`.
async fn marks_agree(on: &str, length: Duration) {
    const KINDS: [AnomalyKind; 5] = [LostUpdates, DuplicateOrders, LostEvents, DoubleShipments, StaleViews];
    let server = Server::for_engines(on).await;
    let shop = faulty_shop(&server, json!({ "engine": engines(on) })).await;
    let mut flow = Flow::of(&shop);
    flow.until(|seen| seen.count(StepKind::Conflict) > 0).await;
    let mut latecomer = Flow::of(&shop);
    let faults = [StepKind::Conflict, StepKind::DuplicateDropped, StepKind::LateIgnored, StepKind::Replayed];
    latecomer.until(|seen| faults.iter().all(|kind| seen.count(*kind) > 0)).await;
    sleep(length / 2).await;
    assert_eq!(flow.so_far(&shop).await.damage().total(), 0);

    let off = Protections { routing: Protections::ON.routing, ..Protections::OFF };
    shop.change(json!({ "protections": off })).await;
    flow.until(|seen| KINDS.iter().all(|kind| seen.damage().of(*kind) > 0)).await;
    sleep(length / 2).await;
    let recount = shop.recount_open_damage().await;
    for seen in [flow.so_far(&shop).await, latecomer.so_far(&shop).await] {
        seen.assert_agrees_with(shop.report().sample.counters);
        assert_eq!(seen.damage(), recount);
        assert!(seen.frames.iter().all(|frame| frame.one_in == 1));
    }
    flow.until(|seen| {
        seen.tables.shipments.last().is_some_and(|row| row.anomaly.is_some() && row.shipments > Some(1))
    })
    .await;
    shop.stop().await;
}

pub(crate) async fn marks_agree_with_the_counters_and_the_tables(on: &str) {
    marks_agree(on, Duration::ZERO).await;
}

pub(crate) async fn a_minute_of_marks_agrees_with_the_counters_and_the_tables(on: &str) {
    marks_agree(on, soak_length()).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_late_watcher_gets_the_wrong_rows_until_they_are_repaired() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({ "protections": { "ordering": "last-write-wins" } })).await;
    shop.trigger(json!({ "kind": "reorder" })).await;
    shop.idle().await;
    let mut flow = Flow::of(&shop);
    let row = flow.until(|seen| !seen.tables.order_view.is_empty()).await.tables.order_view.remove(0);
    assert_eq!((row.anomaly, row.status.as_deref()), (Some(StaleViews), Some("paid")));
    assert_eq!(shop.anomaly(row.evidence.expect("its evidence")).expect("kept evidence").orders, [1]);

    shop.trigger(json!({ "kind": "repair", "anomaly": "stale_views" })).await;
    let tables = flow.until(|seen| seen.tables.order_view[0].anomaly.is_none()).await.tables;
    assert_eq!(tables.order_view[0].status.as_deref(), Some("shipped"));
    shop.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn an_order_of_the_flow_has_a_trace_and_other_feeds_get_no_marks() {
    let server = Server::start(Limits::default()).await;
    let shop = server.shop(json!({})).await;
    let (mut flow, mut plain) = (Flow::of(&shop), shop.watch());
    let order = shop.order(serde_json::from_str("{}").expect("a request"), None).await.expect("an order").id;
    flow.until(|seen| seen.count(StepKind::Applied) == 3).await;
    let last = shop.trace(order).expect("a trace").steps.pop().expect("a step");
    assert!(last.shipment.is_some() && !last.sql.is_empty());
    shop.stop().await;
    while let Some(text) = plain.next().await {
        assert!(!text.starts_with(FLOW_START));
    }
}
