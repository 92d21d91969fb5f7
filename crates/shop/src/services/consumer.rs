//! The consumers. Each takes one event at a time, commits its effects in one transaction, and then acknowledges it.
//!
//! Every event updates its order's row in `order_view`. "Shipped" also inserts the shipment, and "cancelled" returns
//! the order's unit to the stock.

use std::sync::Arc;
use std::time::Duration;

use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Delivery, Halt, Isolation, integer};
use model::journal::event::{Effect, Event, Message, Record, UNREADABLE};
use model::shop::{Dedup, Ordering, Protections};
use model::spec::names::SHIPMENTS;
use tokio::time::{Instant, sleep};

use crate::services::broker::{BrokerClient, CARRIER_REFUSED};
use crate::services::connections::{RECONNECT_EVERY, recover};
use crate::services::points::{ConsumerPoints, Fate};
use crate::services::protections::saga::Saga;
use crate::services::protections::{buffer, inbox, saga, version_check};
use crate::state::actors;
use crate::state::health::Health;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::progress::Progress;
use crate::state::schema::{
    LAST_VERSION, count, event, is_readable, locking, order_of_event, row, stored, text,
};
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// The place from which a consumer has an event.
#[derive(Clone, Copy)]
enum Source {
    Broker,
    Buffer { id: u64 },
}

/// The end of an event's transaction.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Handling {
    Committed,
    /// The transaction was rolled back, together with its row in the inbox.
    CarrierRefused,
}

/// The consumers of one shop.
pub(crate) struct Consumers {
    broker: Arc<dyn BrokerClient>,
    points: Box<dyn ConsumerPoints>,
    saga: Saga,
    retention: inbox::Retention,
    flush: buffer::Flush,
    switches: Arc<Switches>,
    journal: Arc<Journal>,
    progress: Arc<Progress>,
    health: Arc<Health>,
}

impl Consumers {
    pub(crate) fn new(
        shared: &Shared,
        saga: Saga,
        broker: Arc<dyn BrokerClient>,
        points: Box<dyn ConsumerPoints>,
    ) -> Self {
        let retention = inbox::Retention::new(shared);
        let flush = buffer::Flush::default();
        let Shared { switches, journal, progress, health, .. } = shared.clone();
        Self { broker, points, saga, retention, flush, switches, journal, progress, health }
    }

    /// Runs one consumer for as long as the shop runs. Between two events, it may also do one of the chores.
    pub(crate) async fn consume(self: Arc<Self>, mut ctx: ActorContext, consumer: u64) {
        loop {
            tokio::select! {
                () = self.broker.wait_for_message(consumer) => {}
                () = self.retention.until_due() => {
                    self.retention.prune(&mut ctx).await;
                    continue;
                }
                // The first consumer is the one that never leaves.
                _work = self.flush.requested(), if consumer == 0 => self.empty_buffer(&mut ctx).await,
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
        if !is_readable(event) {
            // The broker delivers it a few more times, and then makes it a dead letter.
            return reject(ctx, delivery, UNREADABLE).await;
        }

        // The handler's simulated work comes before the transaction. Inside it, SQLite's write lock would make the
        // consumers take turns.
        let began = Instant::now();
        self.switches.sleep_until(|traffic| began + Duration::from_millis(traffic.handler_ms)).await;

        self.points.before_handling(ctx, consumer, delivery).await;
        if self.handle_with_retries(ctx, consumer, delivery).await == Handling::Committed {
            self.handle_due_events(ctx, event).await;
            // The ack comes after the commit, so no event is lost. A crash between the two leads to a second delivery.
            if self.points.before_ack(ctx, consumer, delivery).await == Fate::GoesOn {
                self.acknowledge(ctx, consumer, delivery).await;
            }
        }
        self.points.after_delivery(consumer, delivery).await;
    }

    /// Handles a delivered event, and tries again while the carrier refuses it. The last try makes it a dead letter.
    async fn handle_with_retries(
        &self,
        ctx: &mut ActorContext,
        consumer: u64,
        delivery: &Delivery,
    ) -> Handling {
        let event = &delivery.message;
        let mut tries = 1;
        while self.handle(ctx, event, Source::Broker).await == Handling::CarrierRefused {
            let settings = self.switches.traffic();
            self.points.on_refused_shipment(order_of_event(event));
            if tries >= settings.handler_attempts {
                self.record_refusal(consumer, event, None).await;
                reject(ctx, &Delivery { attempt: tries, ..delivery.clone() }, CARRIER_REFUSED).await;
                return Handling::CarrierRefused;
            }
            self.record_refusal(consumer, event, u32::try_from(settings.handler_retry_ms).ok()).await;

            // The consumer waits in its own process, so its partition waits with it.
            self.broker.keep(delivery);
            let failed = Instant::now();
            self.switches
                .sleep_until(|traffic| failed + Duration::from_millis(traffic.handler_retry_ms))
                .await;
            tries += 1;
        }
        Handling::Committed
    }

    /// Runs an event's transaction, and repeats it until the database has answered.
    async fn handle(&self, ctx: &mut ActorContext, event: &Message, source: Source) -> Handling {
        loop {
            match self.try_to_handle(ctx, event, source).await {
                Ok(Handling::Committed) => {
                    self.health.note_commit();
                    return Handling::Committed;
                }
                Ok(Handling::CarrierRefused) => return Handling::CarrierRefused,
                Err(halt) => {
                    self.health.note_failed_write(&halt);
                    recover(ctx, &halt).await;
                }
            }
        }
    }

    /// Runs an event's transaction once. A compensation writes the stock, so it holds the stock's lock meanwhile.
    async fn try_to_handle(
        &self,
        ctx: &mut ActorContext,
        event: &Message,
        source: Source,
    ) -> Result<Handling, Halt> {
        let undo = self.saga.prepare(ctx, order_of_event(event), event).await?;
        let handling = self.commit_effects(ctx, event, source, undo.as_ref()).await;
        if let Some(undo) = undo {
            self.saga.finish(undo, ctx, handling.is_ok()).await;
        }
        handling
    }

    /// The transaction itself. The inbox and the buffer guard all effects. The version check guards only the view.
    async fn commit_effects(
        &self,
        ctx: &mut ActorContext,
        event: &Message,
        source: Source,
        undo: Option<&saga::Undo>,
    ) -> Result<Handling, Halt> {
        let order = order_of_event(event);
        let pinned = self.switches.pin_consumers().await;
        let mut protections = pinned.protections;
        if matches!(source, Source::Buffer { .. }) {
            // An event that was buffered keeps that protection, even if it has been switched off since.
            protections.ordering = Ordering::Buffer;
        }

        ctx.begin(Isolation::Standard).await?;
        if !self.is_due(ctx, event, source, protections).await? {
            ctx.commit().await?;
            return Ok(Handling::Committed);
        }
        let ships = event.version == LAST_VERSION;
        if ships && self.health.is_carrier_down() {
            ctx.rollback().await?;
            return Ok(Handling::CarrierRefused);
        }
        version_check::update_view(ctx, order, event, protections.ordering).await?;
        if ships {
            ship(ctx, order, event).await?;
        }
        if let Some(undo) = undo {
            undo.return_unit(ctx, order, event).await?;
        }
        ctx.commit().await?;

        if (ships || undo.is_some()) && protections.dedup == Dedup::Inbox {
            self.progress.note_remembered(order, self.retention.applied_s());
        }
        Ok(Handling::Committed)
    }

    /// Whether an event takes effect now. It does not if the inbox knows it, or if the buffer keeps it for later.
    async fn is_due(
        &self,
        ctx: &mut ActorContext,
        event: &Message,
        source: Source,
        protections: Protections,
    ) -> Result<bool, Halt> {
        if let Source::Buffer { id } = source {
            // It passed the inbox before it was buffered.
            return buffer::take(ctx, id, event).await;
        }
        let order = order_of_event(event);
        let handled = self.progress.handled(order);
        if protections.dedup == Dedup::Inbox && !inbox::is_new(ctx, event).await? {
            return Ok(false);
        }
        if protections.ordering == Ordering::Buffer
            && buffer::keep_if_early(ctx, order, event, handled).await?
        {
            return Ok(false);
        }
        Ok(true)
    }

    /// Acknowledges a delivery, across any outage.
    async fn acknowledge(&self, ctx: &mut ActorContext, consumer: u64, delivery: &Delivery) {
        while ctx.ack(delivery).await.is_err() {
            // The broker refuses the ack of a consumer that has lost its partition. Another one has the event by then.
            if let Some(why) = self.broker.take_refusal(delivery) {
                let order = order_of_event(&delivery.message);
                let text = format!("Consumer {} could not acknowledge order {order}: {why}.", consumer + 1);
                self.points.on_refused_ack(&text);
                let _ = ctx.record(Event::Note { text }).await;
                return self.broker.give_up(delivery);
            }
            sleep(RECONNECT_EVERY).await;
        }
    }

    /// Handles the buffered events that have waited for the one that was just handled.
    async fn handle_due_events(&self, ctx: &mut ActorContext, handled: &Message) {
        if self.switches.protections().ordering != Ordering::Buffer {
            return;
        }
        while let Some(due) = buffer::next_due(ctx, order_of_event(handled)).await {
            self.handle_buffered(ctx, &due).await;
            ctx.work_on(handled.id.clone());
        }
    }

    /// Handles all buffered events, without waiting for the missing ones.
    async fn empty_buffer(&self, ctx: &mut ActorContext) {
        for buffered in buffer::all(ctx).await {
            self.handle_buffered(ctx, &buffered).await;
            self.points.after_flush(count(&buffered, "order_id"));
        }
    }

    async fn handle_buffered(&self, ctx: &mut ActorContext, buffered: &Record) {
        let order = count(buffered, "order_id");
        let event = event(order, count(buffered, "version"), buffered.text("status"));
        let source = Source::Buffer { id: count(buffered, "id") };
        ctx.work_on(event.id.clone());
        self.progress.opened(order);
        // The broker has forgotten a buffered event, so it cannot become a dead letter, and waits for the carrier.
        while self.handle(ctx, &event, source).await == Handling::CarrierRefused {
            sleep(RECONNECT_EVERY).await;
        }
        self.progress.closed(order, None);
    }

    /// `wait_ms` is the wait before the next try, if there is one.
    async fn record_refusal(&self, consumer: u64, event: &Message, wait_ms: Option<u32>) {
        let mark = Mark::CarrierRefused { wait_ms };
        self.journal.mark_event(actors::consumer(consumer), event.id.clone(), mark).await;
    }

    /// Has one consumer empty the buffer, which was switched off.
    pub(crate) fn flush_buffer(&self) {
        self.flush.request(self.progress.work());
    }

    /// Has the inbox pruned at regular times, for as long as the shop runs.
    pub(crate) async fn keep_pruning(self: Arc<Self>) {
        self.retention.keep_time().await;
    }
}

/// Inserts the shipment, in the consumer's open transaction. No constraint keeps an order from having two.
async fn ship(ctx: &mut ActorContext, order: u64, event: &Message) -> Result<(), Halt> {
    let insert = "insert into shipments (order_id, event) values ($1, $2) returning *";
    let insert = locking(&row(SHIPMENTS, event.id.clone()), insert, [integer(order), text(&event.id)]);
    let describe = |answer: &StatementResult| {
        let id = answer.records.first().map_or(0, |shipment| shipment.number("id"));
        stored(row(SHIPMENTS, format!("shipment-{id}")), Effect::Inserted, answer)
    };
    ctx.run_sql("ship", insert, describe).await?;
    Ok(())
}

/// Gives a delivery back as failed, across any outage.
async fn reject(ctx: &mut ActorContext, delivery: &Delivery, reason: &str) {
    while ctx.nack(delivery, reason).await.is_err() {
        sleep(RECONNECT_EVERY).await;
    }
}
