//! Handles events: keeps `order_view` at the latest version, and creates a shipment for an order's last event.

use std::sync::Arc;
use std::time::Duration;

use lab::event::{Effect, Event, Message, UNREADABLE};
use lab::names::{SHIPMENTS, VIEW};
use lab::system::{Dedup, NoticeKind, Ordering, Process};
use tokio::time::{Instant, sleep};

use super::network::POISON;
use super::progress::TargetedFault;
use super::schema::{LAST_VERSION, locking, order_of, row, stored, text};
use super::shop::Shop;
use super::workers::{RECONNECT_EVERY, recover};
use crate::backends::broker::Broker;
use crate::backends::store::StatementResult;
use crate::bench::{Bench, Delivery, Halt, Isolation, integer};

/// How long a slow consumer stalls.
const STALL: Duration = Duration::from_secs(2);
/// A consumer that stalls for a rebalance goes on after this, even if no other has handled its event.
const TAKEOVER_WAIT_MAX: Duration = Duration::from_mins(1);
const TAKEOVER_LOOK_EVERY: Duration = Duration::from_millis(50);

impl Shop {
    pub async fn consume(self: Arc<Self>, mut bench: Bench, consumer: u64) {
        loop {
            self.network.wait(consumer).await;
            match bench.take_message(consumer).await {
                Ok(Some(delivery)) => self.process(&mut bench, consumer, &delivery).await,
                Ok(None) => {}
                Err(_) => sleep(RECONNECT_EVERY).await,
            }
        }
    }

    /// Takes one delivery to its acknowledgement, across any outage.
    async fn process(&self, bench: &mut Bench, consumer: u64, delivery: &Delivery) {
        let event = &delivery.message;
        let order = order_of(&event.key).unwrap_or(0);
        if event.body.contains_key(POISON) {
            while bench.nack(delivery, UNREADABLE).await.is_err() {
                sleep(RECONNECT_EVERY).await;
            }
            return;
        }
        if event.version == LAST_VERSION - 1 && self.progress.take_fault(order, TargetedFault::Stall) {
            self.stall(bench, consumer, order).await;
        }
        if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::Rebalance) {
            return self.lose_partition(bench, consumer, order, delivery).await;
        }
        self.handle_to_end(bench, order, event).await;
        if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::CrashConsumer) {
            if let Err(halt) = bench.crash_before("ack").await {
                recover(bench, &halt).await;
            }
            self.network.lose(delivery);
            let text =
                format!("Consumer {} crashed after shipping order {order}, before its ack.", consumer + 1);
            self.health.restart(Process::Consumer, text).await;
            let _ = bench.record(Event::Restarted).await;
            return;
        }
        if !self.network.repeat(delivery).await {
            self.acknowledge(bench, consumer, order, delivery).await;
        }
    }

    async fn acknowledge(&self, bench: &mut Bench, consumer: u64, order: u64, delivery: &Delivery) {
        while bench.ack(delivery).await.is_err() {
            if let Some(why) = self.network.take_refusal(delivery) {
                let text = format!("Consumer {} could not acknowledge order {order}: {why}.", consumer + 1);
                self.feed.notice(NoticeKind::Fault, "ack-refused", text.clone());
                let _ = bench.record(Event::Note { text }).await;
                return self.network.give_up(delivery);
            }
            sleep(RECONNECT_EVERY).await;
        }
    }

    /// Stalls until another consumer has handled the event, and then goes on as if the event were still its own.
    async fn lose_partition(&self, bench: &mut Bench, consumer: u64, order: u64, delivery: &Delivery) {
        let text =
            format!("Consumer {} stalls with order {order} in hand, and is about to lose it.", consumer + 1);
        self.feed.notice(NoticeKind::Fault, "rebalance", text);
        self.health.set_stalled(consumer, true);
        self.network.topic.stall(consumer, delivery);
        let until = Instant::now() + TAKEOVER_WAIT_MAX;
        let takeover = async {
            while self.progress.handled(order) < LAST_VERSION && Instant::now() < until {
                sleep(TAKEOVER_LOOK_EVERY).await;
            }
        };
        let _ = bench.pause_until(takeover).await;
        self.health.set_stalled(consumer, false);
        self.handle_to_end(bench, order, &delivery.message).await;
        self.acknowledge(bench, consumer, order, delivery).await;
        self.network.topic.rejoin(consumer);
    }

    async fn handle_to_end(&self, bench: &mut Bench, order: u64, event: &Message) {
        while let Err(halt) = self.handle(bench, order, event).await {
            recover(bench, &halt).await;
        }
    }

    async fn stall(&self, bench: &mut Bench, consumer: u64, order: u64) {
        let text =
            format!("Consumer {} stalls for {} s with order {order} in hand.", consumer + 1, STALL.as_secs());
        self.feed.notice(NoticeKind::Fault, "slow-consumer", text);
        self.health.set_stalled(consumer, true);
        let _ = bench.pause(STALL).await;
        self.health.set_stalled(consumer, false);
    }

    /// One transaction. The inbox guards the view and the shipment; the version check guards the view alone.
    async fn handle(&self, bench: &mut Bench, order: u64, event: &Message) -> Result<(), Halt> {
        let pinned = self.switches.pin_consumers().await;
        bench.begin(Isolation::Standard).await?;
        if pinned.protections.dedup == Dedup::None || bench.remember(event).await? {
            update_view(bench, order, event, pinned.protections.ordering).await?;
            if event.version == LAST_VERSION {
                ship(bench, order, event).await?;
            }
        }
        bench.commit().await
    }
}

async fn update_view(bench: &mut Bench, order: u64, event: &Message, ordering: Ordering) -> Result<(), Halt> {
    let check =
        if ordering == Ordering::VersionCheck { " where order_view.version < excluded.version" } else { "" };
    let upsert = format!(
        "insert into order_view (order_id, status, version) values ($1, $2, $3) on conflict (order_id) do update \
         set status = excluded.status, version = excluded.version, previous_version = order_view.version{check} \
         returning *"
    );
    let row = row(VIEW, event.key.clone());
    let upsert = locking(&row, upsert, [integer(order), text(event.text("status")), integer(event.version)]);
    let applied = |answer: &StatementResult| {
        let is_new = answer.records.first().is_some_and(|view| view.number("previous_version") == 0);
        stored(row, if is_new { Effect::Inserted } else { Effect::Updated }, answer)
    };
    bench.run_sql("apply", upsert, applied).await.map(drop)
}

async fn ship(bench: &mut Bench, order: u64, event: &Message) -> Result<(), Halt> {
    let insert = "insert into shipments (order_id, event) values ($1, $2) returning *";
    let insert = locking(&row(SHIPMENTS, event.id.clone()), insert, [integer(order), text(&event.id)]);
    let shipped = |answer: &StatementResult| {
        let id = answer.records.first().map_or(0, |shipment| shipment.number("id"));
        stored(row(SHIPMENTS, format!("shipment-{id}")), Effect::Inserted, answer)
    };
    bench.run_sql("ship", insert, shipped).await.map(drop)
}
