//! Handles events: keeps `order_view` at the latest version, ships an order, and compensates a cancelled one.

use std::sync::Arc;

use lab::event::{Effect, Event, Message, UNREADABLE};
use lab::names::SHIPMENTS;
use lab::shop::{NoticeKind, Ordering, Process};
use tokio::time::sleep;

use super::breakpoints::Point;
use super::network::POISON;
use super::progress::TargetedFault;
use super::protections::{buffer, inbox, saga, version_check};
use super::schema::{LAST_VERSION, locking, order_of, row, stored, text};
use super::state::Shop;
use super::triggers::{rebalance, slow_consumer};
use super::workers::{RECONNECT_EVERY, recover};
use crate::backends::broker::Broker;
use crate::backends::store::StatementResult;
use crate::bench::{Bench, Delivery, Halt, Isolation, integer};

/// The place from which a consumer has an event.
#[derive(Clone, Copy)]
pub(super) enum Source {
    Broker,
    Buffer { id: u64 },
}

impl Shop {
    pub async fn consume(self: Arc<Self>, mut bench: Bench, consumer: u64) {
        loop {
            tokio::select! {
                () = self.network.wait(consumer) => {}
                _work = self.buffer_flush.requested() => buffer::apply_all(&self, &mut bench).await,
            }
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
            slow_consumer::stall(self, bench, consumer, order).await;
        }
        if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::Rebalance) {
            return rebalance::lose_partition(self, bench, consumer, order, delivery).await;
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
        self.breakpoints.pass(order, Point::AfterAck(event.version)).await;
    }

    pub async fn acknowledge(&self, bench: &mut Bench, consumer: u64, order: u64, delivery: &Delivery) {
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

    /// Handles a delivered event, and the buffered ones that have waited for it.
    pub async fn handle_to_end(&self, bench: &mut Bench, order: u64, event: &Message) {
        self.handle_from(bench, order, event, Source::Broker).await;
        if self.switches.protections().ordering == Ordering::Buffer {
            buffer::apply_due(self, bench, order, event).await;
        }
    }

    /// Handles one event, across any outage.
    pub async fn handle_from(&self, bench: &mut Bench, order: u64, event: &Message, source: Source) {
        while let Err(halt) = self.try_to_handle(bench, order, event, source).await {
            recover(bench, &halt).await;
        }
    }

    async fn try_to_handle(
        &self,
        bench: &mut Bench,
        order: u64,
        event: &Message,
        source: Source,
    ) -> Result<(), Halt> {
        let undo = saga::prepare(self, bench, order, event).await?;
        let committed = self.commit_effects(bench, order, event, source, undo.as_ref()).await;
        if let Some(undo) = undo {
            undo.finish(self, bench, committed.is_ok()).await;
        }
        committed
    }

    /// One transaction. The inbox and the buffer guard all effects; the version check guards the view alone.
    async fn commit_effects(
        &self,
        bench: &mut Bench,
        order: u64,
        event: &Message,
        source: Source,
        undo: Option<&saga::Undo>,
    ) -> Result<(), Halt> {
        let pinned = self.switches.pin_consumers().await;
        let ordering = match source {
            Source::Broker => pinned.protections.ordering,
            Source::Buffer { .. } => Ordering::Buffer,
        };
        bench.begin(Isolation::Standard).await?;
        let is_due = match source {
            Source::Buffer { id } => buffer::take(bench, id, event).await?,
            Source::Broker => {
                let handled = self.progress.handled(order);
                inbox::admits(bench, event, pinned.protections.dedup).await?
                    && !(ordering == Ordering::Buffer
                        && buffer::keep_if_early(bench, order, event, handled).await?)
            }
        };
        if is_due {
            version_check::update_view(bench, order, event, ordering).await?;
            if event.version == LAST_VERSION {
                ship(bench, order, event).await?;
            }
            if let Some(undo) = undo {
                undo.return_unit(bench, order, event).await?;
            }
        }
        bench.commit().await
    }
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
