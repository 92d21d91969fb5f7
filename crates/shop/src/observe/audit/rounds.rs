//! Audits the shop's tables continuously: finds anomalies in settled orders, reads the gauges, and prunes.

use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use lab_runner::backends::store::BackendError;
use lab_runner::context::integer;
use model::journal::event::Record;
use model::shop::PARTITIONS;
use model::shop::load::BUFFER_DEPTH_MAX;
use model::shop::{Anomalies, AnomalyKind, Evidence, Finding, Gauges, Link, NoticeKind, Protection};
use model::spec::names::WAITS;
use tokio::time::sleep;

use super::newest_rows::NewestRows;
use super::order_rows::OrderRows;
use super::stock::StockAudit;
use super::{Audit, Findings};
use crate::observe::evidence::{EvidenceLog, blame_retention, blame_timeout};
use crate::state::progress::{Order, OrderFindings};
use crate::state::schema::{LAST_VERSION, count, order_of, query, status};
use crate::state::tempo::Tempo;

/// The wait between two audits.
const AUDIT_EVERY: Duration = Duration::from_millis(80);
/// An idle shop is audited this often, to notice an engine that has gone away.
const IDLE_AUDIT_EVERY: Duration = Duration::from_secs(1);
/// The most orders that one audit settles, and the widest range of ids in one statement.
const ORDERS_MAX: usize = 2_000;
/// The most anomalies of one kind that one audit announces; the totals count all of them.
const ANNOUNCED_MAX: u64 = 5;
/// The inbox can have many rows, so a busy shop counts them only this often.
const INBOX_COUNT_EVERY: Duration = Duration::from_secs(1);
/// The order rate is measured over this long.
const RATE_WINDOW: Duration = Duration::from_secs(1);

/// The state that one round of the audit passes to the next.
struct Rounds<'a> {
    audit: &'a Audit,
    findings: Findings,
    rows: NewestRows,
    announced: Anomalies,
    rate_window_began: Instant,
    orders_before_rate_window: u64,
    inbox_counted: Instant,
}

pub(super) async fn run(audit: &Audit, tempo: &Tempo) {
    let mut findings = Findings::default();
    findings.gauges.partition_lag = (0..PARTITIONS).map(|_| 0).collect();
    let mut rounds = Rounds {
        audit,
        findings,
        rows: NewestRows::default(),
        announced: Anomalies::default(),
        rate_window_began: Instant::now(),
        orders_before_rate_window: 0,
        inbox_counted: Instant::now(),
    };
    loop {
        rounds.once().await;
        let began = Instant::now();
        rest(tempo).await;
        while rounds.is_still_idle() && began.elapsed() < IDLE_AUDIT_EVERY {
            rest(tempo).await;
        }
    }
}

/// Waits between two rounds. Unless a caller waits for a result, only the samples show what a round has found, so one
/// round for each sample is enough.
async fn rest(tempo: &Tempo) {
    if tempo.is_relaxed() {
        tempo.until_next_sample().await;
    } else {
        sleep(AUDIT_EVERY).await;
    }
}

/// Replaces an order's share in some totals.
fn replace_share(totals: &mut Anomalies, before: OrderFindings, found: OrderFindings) {
    for ((kind, old), (_, new)) in before.counts().into_iter().zip(found.counts()) {
        *totals.of_mut(kind) = totals.of(kind) + new - old;
    }
}

impl Rounds<'_> {
    /// Whether the last round found the shop idle, and nothing has happened since.
    fn is_still_idle(&self) -> bool {
        self.findings.idle_at == Some(self.audit.progress.revision())
    }

    async fn once(&mut self) {
        let audit = self.audit;
        let revision = audit.progress.revision();
        let is_broker_read = self.read_broker().await;
        let are_tables_read = self.read_database().await;
        audit.health.review_disk();
        audit.observer.catch_up().await;

        let Gauges { outbox_depth, consumer_lag, .. } = self.findings.gauges;
        let is_drained = is_broker_read && are_tables_read && outbox_depth + consumer_lag == 0;
        let is_stock_pending = audit.stock.lock().await.is_pending();
        let is_idle = is_drained && !is_stock_pending && audit.progress.is_quiet_since(revision);
        self.findings.idle_at = is_idle.then_some(revision);
        self.findings.rounds += 1;
        self.measure_rate();
        *audit.findings.lock() = self.findings.clone();
    }

    /// Reads the broker's gauges, and reports its health. Returns whether it has answered.
    async fn read_broker(&mut self) -> bool {
        let lag = self.audit.broker.topic().lag().await;
        let gauges = &mut self.findings.gauges;
        gauges.dead_letters = self.audit.broker.count_dead_letters();
        if let Ok(lag) = &lag {
            gauges.consumer_lag = lag.iter().sum();
            gauges.partition_lag.clone_from(lag);
        }
        let is_read = lag.is_ok();
        let error = match lag {
            Ok(_) => self.audit.broker.publish_error(),
            Err(error) => Some(error.into_sentence()),
        };
        self.audit.health.report(Link::Broker.name(), error);
        is_read
    }

    /// Audits the tables, and reports the database's health. Returns whether all tables were read.
    async fn read_database(&mut self) -> bool {
        let health = &self.audit.health;
        if health.is_cut(Link::Database) {
            return false;
        }
        let audited = self.read_tables().await;
        let is_read = audited.is_ok();
        // If the user has cut the link meanwhile, an error says nothing about the database itself.
        if !health.is_cut(Link::Database) {
            health.report(Link::Database.name(), audited.err().map(BackendError::into_sentence));
        }
        is_read
    }

    async fn read_tables(&mut self) -> Result<(), BackendError> {
        self.announced = Anomalies::default();
        self.read_outbox().await?;

        let audit = self.audit;
        let mut stock = audit.stock.lock().await;
        self.count_new_orders(&mut stock).await?;
        self.findings.orders = stock.run(audit, &mut self.findings.anomalies).await?;
        self.findings.compensations = stock.returned();
        self.findings.harmless.oversold = stock.covered();
        let counted_up_to = stock.counted_up_to;
        drop(stock);

        // The stock's audit has waited for the journal, so this counter is current.
        if audit.observer.counters().events_buffered > 0 {
            self.read_buffer().await?;
        }
        self.settle_orders().await?;
        self.count_inbox().await?;

        // The totals are published before the results, so that they are never behind a result that has settled.
        *audit.findings.lock() = self.findings.clone();
        audit
            .results
            .complete(audit, &audit.observer, &audit.feed, counted_up_to)
            .await
            .map_err(|error| BackendError::Lost(error.to_string()))?;
        super::pruning::prune(audit, counted_up_to, &mut self.findings, &mut self.rows).await?;
        self.rows.publish(audit).await
    }

    async fn read_outbox(&mut self) -> Result<(), BackendError> {
        let select = format!(
            "select id, revision, (select count(*) from outbox where state = '{WAITS}') as depth \
             from outbox where state = '{WAITS}' order by place limit 1"
        );
        let rows = self.audit.inspector.run(query(select, [])).await?;
        let oldest = rows.first();
        let waited_ms = oldest.and_then(|row| self.waited_ms(row));
        self.findings.gauges.outbox_depth = oldest.map_or(0, |row| count(row, "depth"));
        self.findings.gauges.outbox_oldest_ms = waited_ms.unwrap_or(0);
        Ok(())
    }

    /// The time for which a row has waited in the outbox.
    fn waited_ms(&self, row: &Record) -> Option<u64> {
        let order = order_of(row.text("id"))?;
        let queued_ms = self.audit.progress.queued_ms(order, count(row, "revision"))?;
        Some(self.audit.feed.now_ms().saturating_sub(queued_ms))
    }

    async fn count_inbox(&mut self) -> Result<(), BackendError> {
        let progress = &self.audit.progress;
        if self.inbox_counted.elapsed() >= INBOX_COUNT_EVERY || progress.is_quiet_since(progress.revision()) {
            let rows = self.audit.inspector.run(query("select count(*) as ids from inbox", [])).await?;
            self.findings.gauges.inbox_rows = rows.first().map_or(0, |row| count(row, "ids"));
            self.inbox_counted = Instant::now();
        }
        Ok(())
    }

    async fn read_buffer(&mut self) -> Result<(), BackendError> {
        let rows = self.audit.inspector.run(query("select count(*) as depth from buffer", [])).await?;
        let depth = rows.first().map_or(0, |row| count(row, "depth"));
        if depth >= BUFFER_DEPTH_MAX && self.findings.gauges.buffer_depth < BUFFER_DEPTH_MAX {
            let text = format!(
                "The buffer is full at {BUFFER_DEPTH_MAX} events. Further early events skip their gaps."
            );
            self.audit.feed.notice(NoticeKind::Fault, "buffer-full", text);
        }
        self.findings.gauges.buffer_depth = depth;
        Ok(())
    }

    /// Adds the orders that were placed since the last audit to the totals, and finds those that repeat a key.
    async fn count_new_orders(&mut self, stock: &mut StockAudit) -> Result<(), BackendError> {
        let from = stock.counted_up_to;
        let up_to = self.audit.progress.placed_up_to();
        if from == up_to {
            return Ok(());
        }
        let select = "select id, product, coalesce(customer, '') as customer, \
                      (select min(e.id) from orders e where e.request_key = o.request_key) as first \
                      from orders o where id > $1 and id <= $2 order by id";
        let rows = self.audit.inspector.run(query(select, [integer(from), integer(up_to)])).await?;
        self.audit.observer.catch_up().await;
        for row in &rows {
            stock.count_order(&self.audit.products, row);
            let id = count(row, "id");
            if !self.audit.progress.is_placed(id) {
                let text =
                    format!("Order {id} is in the table, but its request was refused. It will not ship.");
                self.audit.feed.notice(NoticeKind::Fault, "abandoned-order", text);
            }
            // This is the first order with the same idempotency key, or 0 if the request had no key.
            let first = count(row, "first");
            if (1..id).contains(&first) {
                self.count_duplicate_order(first, id);
            }
        }
        stock.counted_up_to = up_to;
        Ok(())
    }

    /// Counts and announces the order `id`, whose request had placed the order `first` already.
    fn count_duplicate_order(&mut self, first: u64, id: u64) {
        self.findings.anomalies.duplicate_orders += 1;
        self.audit.ledger.lock().totals_of(id).duplicate_orders += 1;
        self.audit.progress.mark_duplicate(id, first);
        self.rows.list(AnomalyKind::DuplicateOrders, id);
        self.audit.observer.flow().add_damage(AnomalyKind::DuplicateOrders, 1, Some(id), None);

        let text = format!("One request placed two orders: {first} and {id}.");
        // A resend may have overtaken the request that it repeats, so either order can be the resent one.
        let progress = &self.audit.progress;
        let resent_after_ms = progress.resent_after_ms(id).or_else(|| progress.resent_after_ms(first));
        self.announce(AnomalyKind::DuplicateOrders, |log| {
            blame_timeout(log.of_duplicate_order(first, id, text), resent_after_ms)
        });
    }

    /// Compares each order that has come to rest with its view, its shipments and what the broker received.
    async fn settle_orders(&mut self) -> Result<(), BackendError> {
        let audit = self.audit;
        let settling = audit.progress.settling(self.findings.gauges.outbox_depth > 0, ORDERS_MAX);
        let select = format!(
            "select o.id, o.version, o.status, o.product, coalesce(v.version, 0) as shown, \
             (select count(*) from shipments s where s.order_id = o.id) as shipments, \
             (select count(*) from compensations c where c.order_id = o.id) as compensations, \
             (select count(*) from buffer w where w.order_id = o.id) as buffered, \
             (select count(case when b.state = '{WAITS}' then 1 end) from outbox b \
              where b.id in ('order-' || o.id || '.1', 'order-' || o.id || '.2', 'order-' || o.id || '.3')) as unsent \
             from orders o left join order_view v on v.order_id = o.id where o.id >= $1 and o.id <= $2"
        );
        let span = ORDERS_MAX as u64;
        for orders in settling.chunk_by(|(id, _), (next_id, _)| id / span == next_id / span) {
            let (first_id, _) = orders[0];
            let (last_id, _) = orders[orders.len() - 1];
            let range = [integer(first_id), integer(last_id)];
            let rows = audit.inspector.run(query(select.as_str(), range)).await?;
            audit.observer.catch_up().await;
            for row in rows.iter().filter(|row| count(row, "unsent") == 0) {
                if let Ok(index) = orders.binary_search_by_key(&count(row, "id"), |(id, _)| *id) {
                    let (_, seen) = &orders[index];
                    self.settle(row, seen);
                }
            }
        }
        Ok(())
    }

    /// Judges one order. `seen` is what the shop's progress knew of the order before its rows were read.
    fn settle(&mut self, record: &Record, seen: &Order) {
        let order = OrderRows::new(record, seen);
        let before = seen.found;
        let found = order.findings();
        if !self.audit.progress.settle(order.id, seen, found) {
            return;
        }

        // A late redelivery has an order audited again, so its earlier findings are replaced.
        replace_share(&mut self.findings.anomalies, before, found);
        replace_share(self.audit.ledger.lock().totals_of(order.id), before, found);
        self.findings.recount_lost_events(before, found);
        self.audit.ledger.lock().count_repaired(order.id, before, found);
        if found != before {
            self.list_wrong_rows(&order, before, found);
        }

        if found.lost_events > before.lost_events {
            self.announce_lost_events(&order, found.misses_events);
        }
        if found.lost_events > 0 {
            self.audit.ledger.lock().set_lost_events_harmless(order.id, !found.misses_events);
        }
        if found.surplus_shipments > before.surplus_shipments {
            self.announce_double_shipment(&order, seen.forgotten_after_s);
        }
        if found.is_stale && !before.is_stale {
            self.announce_stale_view(&order);
        }
        if (found.is_stranded || found.surplus_compensations > 0)
            && let Some(product) = self.audit.products.get(order.product)
        {
            product.has_wrong_return.store(true, Ordering::Relaxed);
        }
        if found.is_stranded && !before.is_stranded {
            self.announce_stranded_unit(&order);
        }
        if found.surplus_compensations > before.surplus_compensations {
            self.announce_double_compensation(&order, seen.forgotten_after_s);
        }
        self.audit.observer.evidence().settle(order.id);
    }

    fn announce_lost_events(&mut self, order: &OrderRows<'_>, misses_events: bool) {
        let id = order.id;
        let lost = &order.lost_versions;
        let names: Vec<&str> = lost.iter().map(|version| order.status_at(*version)).collect();
        let events = if lost.len() == 1 { "Event" } else { "Events" };
        let outcome = if misses_events { "" } else { " A later event made up for it." };
        let text = format!("{events} of order {id} never reached the broker: {}.{outcome}", names.join(", "));
        self.announce(AnomalyKind::LostEvents, |log| log.of_lost_events(id, lost, text));
    }

    fn announce_double_shipment(&mut self, order: &OrderRows<'_>, forgotten_after_s: Option<u16>) {
        let &OrderRows { id, shipments, .. } = order;
        let times = if shipments == 2 { "twice".to_owned() } else { format!("{shipments} times") };
        self.announce(AnomalyKind::DoubleShipments, |log| {
            let evidence = log.of_double_shipment(id, LAST_VERSION, format!("Order {id} shipped {times}."));
            blame_retention(evidence, forgotten_after_s)
        });
    }

    fn announce_stale_view(&mut self, order: &OrderRows<'_>) {
        let &OrderRows { id, shown, handled, .. } = order;
        let from = order.status_at(handled);
        let to = order.status_at(shown);
        let text = format!("The view of order {id} went back from {from} to {to}.");
        let has_new_partition = self.audit.broker.has_new_partition();
        self.announce(AnomalyKind::StaleViews, |log| {
            log.of_stale_view(id, shown, handled, has_new_partition, text)
        });
    }

    fn announce_stranded_unit(&mut self, order: &OrderRows<'_>) {
        let &OrderRows { id, product, .. } = order;
        let text = format!("Order {id} is cancelled, but its unit of {product} was not returned.");
        // With the saga, only a lost event strands a unit.
        let is_for_lost_event = self.audit.progress.has_saga(id) && !order.lost_versions.is_empty();
        let missing = if is_for_lost_event { Protection::Publishing } else { Protection::Compensation };
        self.announce(AnomalyKind::StrandedUnits, |log| {
            log.of_cancellation(AnomalyKind::StrandedUnits, missing, id, text)
        });
    }

    fn announce_double_compensation(&mut self, order: &OrderRows<'_>, forgotten_after_s: Option<u16>) {
        let &OrderRows { id, product, compensations, .. } = order;
        let text = format!("Order {id} took one unit of {product}, and {compensations} were returned.");
        self.announce(AnomalyKind::DoubleCompensations, |log| {
            let evidence = log.of_cancellation(AnomalyKind::DoubleCompensations, Protection::Dedup, id, text);
            blame_retention(evidence, forgotten_after_s)
        });
    }

    /// Brings an order's wrong rows up to date, and gives the flow a mark for each new anomaly.
    fn list_wrong_rows(&mut self, order: &OrderRows<'_>, before: OrderFindings, found: OrderFindings) {
        let id = order.id;
        if found.misses_events {
            self.audit.ledger.lock().missing_events.insert(id);
        } else {
            self.audit.ledger.lock().missing_events.remove(&id);
        }
        for ((kind, old), (_, new)) in before.open_counts().into_iter().zip(found.open_counts()) {
            if new == 0 {
                self.rows.unlist(kind, id);
                continue;
            }
            let row = self.rows.list(kind, id);
            match kind {
                AnomalyKind::StaleViews => row.status = Some(status(order.shown).into()),
                AnomalyKind::DoubleShipments => row.shipments = Some(order.shipments),
                _ => {}
            }
            self.audit.observer.flow().add_damage(kind, new.saturating_sub(old), Some(id), None);
        }
    }

    /// Publishes and lists an anomaly, unless this round has announced enough of its kind.
    fn announce(&mut self, kind: AnomalyKind, pick_evidence: impl FnOnce(&EvidenceLog) -> Evidence) {
        if self.announced.of(kind) >= ANNOUNCED_MAX {
            return;
        }
        *self.announced.of_mut(kind) += 1;
        let evidence = pick_evidence(&self.audit.observer.evidence());
        let evidence = self.audit.publish_anomaly(evidence);
        let order = evidence.orders.last().copied().unwrap_or(0);
        self.rows.set_evidence(kind, order, evidence.id);
        let mut ledger = self.audit.ledger.lock();
        let finding = Finding::new(evidence.id, kind, evidence.text.clone(), ledger.is_new(order));
        ledger.list_for_order(finding, evidence, order);
    }

    fn measure_rate(&mut self) {
        let elapsed = self.rate_window_began.elapsed();
        if elapsed < RATE_WINDOW {
            return;
        }
        let findings = &mut self.findings;
        let new_orders = findings.orders.saturating_sub(self.orders_before_rate_window);
        let rate = u128::from(new_orders) * 1_000 / elapsed.as_millis();
        let rate = u64::try_from(rate).unwrap_or(u64::MAX);
        let has_backlog = findings.gauges.outbox_depth > findings.orders_per_s;
        findings.orders_per_s = if has_backlog { findings.orders_per_s.max(rate) } else { rate };
        self.rate_window_began = Instant::now();
        self.orders_before_rate_window = findings.orders;
    }
}
