//! Handles events: keeps `order_view` at the latest version, ships an order, and compensates a cancelled one.

use std::sync::Arc;

use model::journal::event::{Effect, Event, Message, Record, UNREADABLE};
use model::shop::{NoticeKind, Ordering, Process};
use model::spec::names::SHIPMENTS;
use tokio::time::sleep;

use super::network::POISON;
use super::orders::event;
use super::protections::saga::Saga;
use super::protections::{buffer, inbox, saga, version_check};
use super::schema::{LAST_VERSION, count, locking, order_of, row, stored, text};
use super::triggers::{rebalance, slow_consumer};
use super::workers::{RECONNECT_EVERY, recover};
use super::{
    Breakpoints, Feed, Health, Point, Progress, Results, ShopNetwork, Switches, TargetedFault, Wiring,
};
use lab_runner::backends::broker::Broker;
use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Delivery, Halt, Isolation, integer};

/// The place from which a consumer has an event.
#[derive(Clone, Copy)]
enum Source {
    Broker,
    Buffer { id: u64 },
}

/// The consumers of one shop.
pub(crate) struct Consumers {
    flush: buffer::Flush,
    saga: Saga,
    network: Arc<ShopNetwork>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    breakpoints: Arc<Breakpoints>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Consumers {
    pub(crate) fn new(wiring: &Wiring, saga: Saga) -> Self {
        let Wiring { network, switches, progress, health, breakpoints, results, feed, .. } = wiring.clone();
        let flush = buffer::Flush::default();
        Self { flush, saga, network, switches, progress, health, breakpoints, results, feed }
    }

    /// Has one consumer apply all buffered events, without waiting for the missing ones.
    pub(crate) fn flush_buffer(&self) {
        self.flush.request(self.progress.work());
    }

    pub(crate) async fn consume(self: Arc<Self>, mut ctx: ActorContext, consumer: u64) {
        loop {
            tokio::select! {
                () = self.network.wait(consumer) => {}
                _work = self.flush.requested() => {
                    for waiting in buffer::all(&mut ctx).await {
                        self.handle_buffered(&mut ctx, &waiting).await;
                        self.results.read_again(count(&waiting, "order_id"));
                    }
                }
            }
            match ctx.take_message(consumer).await {
                Ok(Some(delivery)) => self.process(&mut ctx, consumer, &delivery).await,
                Ok(None) => {}
                Err(_) => sleep(RECONNECT_EVERY).await,
            }
        }
    }

    /// Takes one delivery to its acknowledgement, across any outage.
    async fn process(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) {
        let event = &delivery.message;
        let order = order_of(&event.key).unwrap_or(0);
        if event.body.contains_key(POISON) {
            while ctx.nack(delivery, UNREADABLE).await.is_err() {
                sleep(RECONNECT_EVERY).await;
            }
            return;
        }
        self.breakpoints.pass(order, Point::BeforeHandling(event.version)).await;
        if event.version == LAST_VERSION - 1 && self.progress.take_fault(order, TargetedFault::Stall) {
            slow_consumer::stall(&self.health, ctx, consumer, order).await;
        }
        if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::Rebalance) {
            self.network.topic.stall(consumer, delivery);
            rebalance::stall(&self.health, &self.progress, ctx, consumer, order).await;
            // The consumer goes on as if the event were still its own.
            self.handle_to_end(ctx, order, event).await;
            self.acknowledge(ctx, consumer, order, delivery).await;
            return self.network.topic.rejoin(consumer);
        }
        self.handle_to_end(ctx, order, event).await;
        if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::CrashConsumer) {
            if let Err(halt) = ctx.crash_before("ack").await {
                recover(ctx, &halt).await;
            }
            self.network.lose(delivery);
            let text =
                format!("Consumer {} crashed after shipping order {order}, before its ack.", consumer + 1);
            self.health.restart(Process::Consumer, text).await;
            let _ = ctx.record(Event::Restarted).await;
            return;
        }
        if !self.network.repeat(delivery).await {
            self.acknowledge(ctx, consumer, order, delivery).await;
        }
        self.breakpoints.pass(order, Point::AfterAck(event.version)).await;
    }

    async fn acknowledge(&self, ctx: &mut ActorContext, consumer: u64, order: u64, delivery: &Delivery) {
        while ctx.ack(delivery).await.is_err() {
            if let Some(why) = self.network.take_refusal(delivery) {
                let text = format!("Consumer {} could not acknowledge order {order}: {why}.", consumer + 1);
                self.feed.notice(NoticeKind::Fault, "ack-refused", text.clone());
                let _ = ctx.record(Event::Note { text }).await;
                return self.network.give_up(delivery);
            }
            sleep(RECONNECT_EVERY).await;
        }
    }

    /// Handles a delivered event, and the buffered ones that have waited for it.
    async fn handle_to_end(&self, ctx: &mut ActorContext, order: u64, event: &Message) {
        self.handle_from(ctx, order, event, Source::Broker).await;
        if self.switches.protections().ordering == Ordering::Buffer {
            while let Some(due) = buffer::next_due(ctx, order).await {
                self.handle_buffered(ctx, &due).await;
                ctx.work_on(event.id.clone());
            }
        }
    }

    async fn handle_buffered(&self, ctx: &mut ActorContext, waiting: &Record) {
        let order = count(waiting, "order_id");
        let event = event(order, count(waiting, "version"), waiting.text("status"));
        ctx.work_on(event.id.clone());
        self.progress.opened(order);
        self.handle_from(ctx, order, &event, Source::Buffer { id: count(waiting, "id") }).await;
        self.progress.closed(order, None);
    }

    /// Handles one event, across any outage.
    async fn handle_from(&self, ctx: &mut ActorContext, order: u64, event: &Message, source: Source) {
        while let Err(halt) = self.try_to_handle(ctx, order, event, source).await {
            recover(ctx, &halt).await;
        }
    }

    async fn try_to_handle(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
        source: Source,
    ) -> Result<(), Halt> {
        let undo = self.saga.prepare(ctx, order, event).await?;
        let committed = self.commit_effects(ctx, order, event, source, undo.as_ref()).await;
        if let Some(undo) = undo {
            self.saga.finish(undo, ctx, committed.is_ok()).await;
        }
        committed
    }

    /// One transaction. The inbox and the buffer guard all effects; the version check guards the view alone.
    async fn commit_effects(
        &self,
        ctx: &mut ActorContext,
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
        ctx.begin(Isolation::Standard).await?;
        let is_due = match source {
            Source::Buffer { id } => buffer::take(ctx, id, event).await?,
            Source::Broker => {
                let handled = self.progress.handled(order);
                inbox::admits(ctx, event, pinned.protections.dedup).await?
                    && !(ordering == Ordering::Buffer
                        && buffer::keep_if_early(ctx, order, event, handled).await?)
            }
        };
        if is_due {
            version_check::update_view(ctx, order, event, ordering).await?;
            if event.version == LAST_VERSION {
                ship(ctx, order, event).await?;
            }
            if let Some(undo) = undo {
                undo.return_unit(ctx, order, event).await?;
            }
        }
        ctx.commit().await
    }
}

async fn ship(ctx: &mut ActorContext, order: u64, event: &Message) -> Result<(), Halt> {
    let insert = "insert into shipments (order_id, event) values ($1, $2) returning *";
    let insert = locking(&row(SHIPMENTS, event.id.clone()), insert, [integer(order), text(&event.id)]);
    let shipped = |answer: &StatementResult| {
        let id = answer.records.first().map_or(0, |shipment| shipment.number("id"));
        stored(row(SHIPMENTS, format!("shipment-{id}")), Effect::Inserted, answer)
    };
    ctx.run_sql("ship", insert, shipped).await.map(drop)
}
