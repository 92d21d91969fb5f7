//! Handles events: keeps `order_view` at the latest version, ships an order, and compensates a cancelled one.

use std::sync::Arc;
use std::time::Duration;

use model::journal::event::{Effect, Event, Message, Record, Text, UNREADABLE};
use model::shop::{Dedup, NoticeKind, Ordering, Process, Traffic};
use model::spec::names::SHIPMENTS;
use smol_str::format_smolstr;
use tokio::time::{Instant, sleep};

use crate::faults::breakpoints::{Breakpoints, Point};
use crate::faults::network::{CARRIER_REFUSED, POISON, ShopNetwork};
use crate::faults::wiring::Wiring;
use crate::observe::observer::Journal;
use crate::observe::results::Results;
use crate::services::connections::{RECONNECT_EVERY, recover};
use crate::services::orders::event;
use crate::services::protections::saga::Saga;
use crate::services::protections::{buffer, inbox, saga, version_check};
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::marks::Mark;
use crate::state::progress::{Progress, TargetedFault};
use crate::state::schema::{LAST_VERSION, count, locking, order_of, row, stored, text};
use crate::state::switches::Switches;
use crate::triggers::{rebalance, slow_consumer};
use lab_runner::backends::broker::Broker;
use lab_runner::backends::store::StatementResult;
use lab_runner::context::{ActorContext, Delivery, Halt, Isolation, integer};

/// The place from which a consumer has an event.
#[derive(Clone, Copy)]
enum Source {
    Broker,
    Buffer { id: u64 },
}

/// The end of one try.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Handling {
    Committed,
    /// The transaction was rolled back, with the inbox's row.
    CarrierRefused,
}

/// The name of a consumer in the journal. Consumers count from 0, and their names from 1.
pub(crate) fn actor(consumer: u64) -> Text {
    format_smolstr!("consumer-{}", consumer + 1)
}

/// The consumers of one shop.
pub(crate) struct Consumers {
    flush: buffer::Flush,
    retention: inbox::Retention,
    saga: Saga,
    network: Arc<ShopNetwork>,
    switches: Arc<Switches>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    breakpoints: Arc<Breakpoints>,
    results: Arc<Results>,
    journal: Arc<Journal>,
    feed: Arc<Feed>,
}

impl Consumers {
    pub(crate) fn new(wiring: &Wiring, saga: Saga) -> Self {
        let (flush, retention) = (buffer::Flush::default(), inbox::Retention::new(wiring));
        let Wiring { network, switches, progress, health, breakpoints, results, journal, feed, .. } =
            wiring.clone();
        Self {
            flush,
            retention,
            saga,
            network,
            switches,
            progress,
            health,
            breakpoints,
            results,
            journal,
            feed,
        }
    }

    /// Has the inbox pruned at regular times, for as long as the shop runs.
    pub(crate) async fn keep_pruning(self: Arc<Self>) {
        self.retention.keep_time().await;
    }

    /// Has one consumer apply all buffered events, without waiting for the missing ones.
    pub(crate) fn flush_buffer(&self) {
        self.flush.request(self.progress.work());
    }

    pub(crate) async fn consume(self: Arc<Self>, mut ctx: ActorContext, consumer: u64) {
        loop {
            tokio::select! {
                () = self.network.wait(consumer) => {}
                () = self.retention.until_due() => {
                    self.retention.prune(&mut ctx).await;
                    continue;
                }
                // The first consumer is the one that never leaves.
                _work = self.flush.requested(), if consumer == 0 => {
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
            return reject(ctx, delivery, UNREADABLE).await;
        }
        // The work comes before the transaction. Inside it, SQLite's write lock would make the consumers take turns.
        let began = Instant::now();
        self.switches.sleep_until(|traffic| began + Duration::from_millis(traffic.handler_ms)).await;
        self.breakpoints.pass(order, Point::BeforeHandling(event.version)).await;
        if event.version == LAST_VERSION - 1 && self.progress.take_fault(order, TargetedFault::Stall) {
            slow_consumer::stall(&self.health, ctx, consumer, order).await;
        }
        if event.version == LAST_VERSION && self.progress.take_fault(order, TargetedFault::Rebalance) {
            self.network.topic.stall(consumer, delivery);
            rebalance::stall(&self.health, &self.progress, &self.switches, ctx, consumer, order).await;
            // The consumer goes on as if the event were still its own.
            if self.handle_to_end(ctx, consumer, order, delivery).await {
                self.acknowledge(ctx, consumer, order, delivery).await;
            }
            return self.network.topic.rejoin(consumer);
        }
        if !self.handle_to_end(ctx, consumer, order, delivery).await {
            return;
        }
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

    /// Handles a delivered event, and the buffered ones that have waited for it. False if it has become a dead letter.
    async fn handle_to_end(
        &self,
        ctx: &mut ActorContext,
        consumer: u64,
        order: u64,
        delivery: &Delivery,
    ) -> bool {
        let (event, mut tries) = (&delivery.message, 1);
        while self.handle_from(ctx, order, event, Source::Broker).await == Handling::CarrierRefused {
            let Traffic { handler_attempts, handler_retry_ms, .. } = self.switches.traffic();
            let wait_ms = u32::try_from(handler_retry_ms).ok().filter(|_| tries < handler_attempts);
            self.results.add_to_carrier_outage(order);
            self.journal
                .mark_event(actor(consumer), event.id.clone(), Mark::CarrierRefused { wait_ms })
                .await;
            if wait_ms.is_none() {
                reject(ctx, &Delivery { attempt: tries, ..delivery.clone() }, CARRIER_REFUSED).await;
                return false;
            }
            // The consumer waits in its own process, so its partition waits with it.
            self.network.topic.keep(delivery);
            let failed = Instant::now();
            self.switches
                .sleep_until(|traffic| failed + Duration::from_millis(traffic.handler_retry_ms))
                .await;
            tries += 1;
        }
        if self.switches.protections().ordering == Ordering::Buffer {
            while let Some(due) = buffer::next_due(ctx, order).await {
                self.handle_buffered(ctx, &due).await;
                ctx.work_on(event.id.clone());
            }
        }
        true
    }

    async fn handle_buffered(&self, ctx: &mut ActorContext, waiting: &Record) {
        let order = count(waiting, "order_id");
        let event = event(order, count(waiting, "version"), waiting.text("status"));
        ctx.work_on(event.id.clone());
        self.progress.opened(order);
        // The broker has forgotten a buffered event, so it cannot become a dead letter, and waits for the carrier.
        let source = Source::Buffer { id: count(waiting, "id") };
        while self.handle_from(ctx, order, &event, source).await == Handling::CarrierRefused {
            sleep(RECONNECT_EVERY).await;
        }
        self.progress.closed(order, None);
    }

    /// Tries one event, across any outage of the database.
    async fn handle_from(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
        source: Source,
    ) -> Handling {
        loop {
            match self.try_to_handle(ctx, order, event, source).await {
                Ok(Handling::CarrierRefused) => return Handling::CarrierRefused,
                Ok(Handling::Committed) => {
                    self.health.note_commit();
                    return Handling::Committed;
                }
                Err(halt) => {
                    self.health.note_failed_write(&halt);
                    recover(ctx, &halt).await;
                }
            }
        }
    }

    async fn try_to_handle(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
        source: Source,
    ) -> Result<Handling, Halt> {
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
    ) -> Result<Handling, Halt> {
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
        if is_due && event.version == LAST_VERSION && self.health.is_carrier_down() {
            return ctx.rollback().await.map(|()| Handling::CarrierRefused);
        }
        if is_due {
            version_check::update_view(ctx, order, event, ordering).await?;
            if event.version == LAST_VERSION {
                ship(ctx, order, event).await?;
            }
            if let Some(undo) = undo {
                undo.return_unit(ctx, order, event).await?;
            }
        }
        ctx.commit().await?;
        let has_effect = is_due && (event.version == LAST_VERSION || undo.is_some());
        if has_effect && pinned.protections.dedup == Dedup::Inbox {
            self.progress.note_remembered(order, self.retention.applied_s());
        }
        Ok(Handling::Committed)
    }
}

/// Gives a delivery back as failed, across any outage.
async fn reject(ctx: &mut ActorContext, delivery: &Delivery, reason: &str) {
    while ctx.nack(delivery, reason).await.is_err() {
        sleep(RECONNECT_EVERY).await;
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
