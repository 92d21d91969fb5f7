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
use super::stock::StockAudit;
use super::{Audit, Findings};
use crate::observe::evidence::{EvidenceLog, blame_retention, blame_timeout};
use crate::state::progress::{Order, OrderFindings};
use crate::state::schema::{CANCELLED, LAST_VERSION, count, order_of, query, status};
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
    /// When the rate's window began, and the orders by then.
    window: (Instant, u64),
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
        window: (Instant::now(), 0),
        inbox_counted: Instant::now(),
    };
    loop {
        rounds.once().await;
        let began = Instant::now();
        rest(tempo).await;
        while rounds.findings.idle_at == Some(audit.progress.revision()) && began.elapsed() < IDLE_AUDIT_EVERY
        {
            rest(tempo).await;
        }
    }
}

/// Waits between two rounds. Unless a caller waits for a result, only the samples show what a round has found.
async fn rest(tempo: &Tempo) {
    if tempo.is_relaxed() { tempo.until_next_sample().await } else { sleep(AUDIT_EVERY).await }
}

impl Rounds<'_> {
    async fn once(&mut self) {
        let audit = self.audit;
        let revision = audit.progress.revision();
        let is_broker_read = self.read_broker().await;
        let was_cut = audit.health.is_cut(Link::Database);
        let audited = if was_cut { None } else { Some(self.read_tables().await) };
        let are_tables_read = matches!(audited, Some(Ok(())));
        if let Some(audited) = audited.filter(|_| !audit.health.is_cut(Link::Database)) {
            audit.health.report(Link::Database.name(), audited.err().map(BackendError::into_sentence));
        }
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

    async fn read_broker(&mut self) -> bool {
        let (gauges, lag) = (&mut self.findings.gauges, self.audit.broker.topic().lag().await);
        gauges.dead_letters = self.audit.broker.count_dead_letters();
        if let Ok(lag) = &lag {
            gauges.consumer_lag = lag.iter().sum();
            gauges.partition_lag.clone_from(lag);
        }
        let is_read = lag.is_ok();
        let error = lag.err().map(BackendError::into_sentence).or_else(|| self.audit.broker.publish_error());
        self.audit.health.report(Link::Broker.name(), error);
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
        // First, so that the totals are never behind a result that has settled.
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
        let queued_ms =
            |row: &Record| self.audit.progress.queued_ms(order_of(row.text("id"))?, count(row, "revision"));
        let oldest_ms =
            rows.first().and_then(queued_ms).map(|at_ms| self.audit.feed.now_ms().saturating_sub(at_ms));
        self.findings.gauges.outbox_depth = rows.first().map_or(0, |row| count(row, "depth"));
        self.findings.gauges.outbox_oldest_ms = oldest_ms.unwrap_or(0);
        Ok(())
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
        let (from, up_to) = (stock.counted_up_to, self.audit.progress.placed_up_to());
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
            let (id, first) = (count(row, "id"), count(row, "first"));
            if !self.audit.progress.is_placed(id) {
                let text =
                    format!("Order {id} is in the table, but its request was refused. It will not ship.");
                self.audit.feed.notice(NoticeKind::Fault, "abandoned-order", text);
            }
            if (1..id).contains(&first) {
                self.findings.anomalies.duplicate_orders += 1;
                self.audit.ledger.lock().totals_of(id).duplicate_orders += 1;
                self.audit.progress.mark_duplicate(id, first);
                self.rows.list(AnomalyKind::DuplicateOrders, id);
                self.audit.observer.flow().add_damage(AnomalyKind::DuplicateOrders, 1, Some(id), None);
                let text = format!("One request placed two orders: {first} and {id}.");
                // A resend may have overtaken the request that it repeats.
                let resent = [id, first].into_iter().find_map(|it| self.audit.progress.resent_after_ms(it));
                self.announce(AnomalyKind::DuplicateOrders, |trails| {
                    blame_timeout(trails.of_duplicate_order(first, id, text), resent)
                });
            }
        }
        stock.counted_up_to = up_to;
        Ok(())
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
        for orders in settling.chunk_by(|one, next| one.0 / span == next.0 / span) {
            let range = [orders[0].0, orders[orders.len() - 1].0].map(integer);
            let rows = audit.inspector.run(query(select.as_str(), range)).await?;
            audit.observer.catch_up().await;
            for row in rows.iter().filter(|row| count(row, "unsent") == 0) {
                if let Ok(index) = orders.binary_search_by_key(&count(row, "id"), |(id, _)| *id) {
                    self.settle(row, &orders[index].1);
                }
            }
        }
        Ok(())
    }

    fn settle(&mut self, row: &Record, seen: &Order) {
        let (id, shown, shipments) = (count(row, "id"), count(row, "shown"), count(row, "shipments"));
        let committed = (1..=count(row, "version")).zip(seen.reached);
        let lost: Vec<u64> =
            committed.filter_map(|(version, reached)| (!reached).then_some(version)).collect();
        let (handled, before) = (u64::from(seen.handled), seen.found);
        let (is_cancelled, compensations) = (row.text("status") == CANCELLED, count(row, "compensations"));
        let status = |version| if is_cancelled && version > 1 { CANCELLED } else { status(version) };
        // A buffered event was acknowledged, but is not meant to be in the view yet.
        let is_stale = shown < handled && count(row, "buffered") == 0;
        let is_incomplete = shipments + compensations == 0 || shown < count(row, "version") && !is_stale;
        let found = OrderFindings {
            misses_events: !lost.is_empty() && is_incomplete,
            lost_events: u32::try_from(lost.len()).unwrap_or(u32::MAX),
            surplus_shipments: u32::try_from(shipments.saturating_sub(1)).unwrap_or(u32::MAX),
            is_stale,
            is_stranded: is_cancelled && compensations == 0,
            surplus_compensations: u32::try_from(compensations.saturating_sub(1)).unwrap_or(u32::MAX),
        };
        if !self.audit.progress.settle(id, seen, found) {
            return;
        }
        // A late redelivery has an order audited again, so its earlier findings are replaced.
        for totals in [&mut self.findings.anomalies, self.audit.ledger.lock().totals_of(id)] {
            for ((kind, old), (_, new)) in before.counts().into_iter().zip(found.counts()) {
                *totals.of_mut(kind) = totals.of(kind) + new - old;
            }
        }
        self.findings.recount_lost_events(before, found);
        self.audit.ledger.lock().count_repaired(id, before, found);
        if found != before {
            self.list_wrong_rows(row, before, found);
        }
        if found.lost_events > before.lost_events {
            let names: Vec<&str> = lost.iter().map(|version| status(*version)).collect();
            let events = if lost.len() == 1 { "Event" } else { "Events" };
            let outcome = if found.misses_events { "" } else { " A later event made up for it." };
            let text =
                format!("{events} of order {id} never reached the broker: {}.{outcome}", names.join(", "));
            self.announce(AnomalyKind::LostEvents, |trails| trails.of_lost_events(id, &lost, text));
        }
        if found.lost_events > 0 {
            self.audit.ledger.lock().set_lost_events_harmless(id, !found.misses_events);
        }
        if found.surplus_shipments > before.surplus_shipments {
            let times = if shipments == 2 { "twice".to_owned() } else { format!("{shipments} times") };
            self.announce(AnomalyKind::DoubleShipments, |trails| {
                let evidence =
                    trails.of_double_shipment(id, LAST_VERSION, format!("Order {id} shipped {times}."));
                blame_retention(evidence, seen.forgotten_after_s)
            });
        }
        if found.is_stale && !before.is_stale {
            let text =
                format!("The view of order {id} went back from {} to {}.", status(handled), status(shown));
            let has_new_partition = self.audit.broker.has_new_partition();
            self.announce(AnomalyKind::StaleViews, |trails| {
                trails.of_stale_view(id, shown, handled, has_new_partition, text)
            });
        }
        let product = row.text("product");
        if (found.is_stranded || found.surplus_compensations > 0)
            && let Some(product) = self.audit.products.get(product)
        {
            product.has_wrong_return.store(true, Ordering::Relaxed);
        }
        if found.is_stranded && !before.is_stranded {
            let text = format!("Order {id} is cancelled, but its unit of {product} was not returned.");
            // With the saga, only a lost event strands a unit.
            let is_for_lost_event = self.audit.progress.has_saga(id) && !lost.is_empty();
            let missing = if is_for_lost_event { Protection::Publishing } else { Protection::Compensation };
            self.announce(AnomalyKind::StrandedUnits, |trails| {
                trails.of_cancellation(AnomalyKind::StrandedUnits, missing, id, text)
            });
        }
        if found.surplus_compensations > before.surplus_compensations {
            let text = format!("Order {id} took one unit of {product}, and {compensations} were returned.");
            self.announce(AnomalyKind::DoubleCompensations, |trails| {
                let evidence =
                    trails.of_cancellation(AnomalyKind::DoubleCompensations, Protection::Dedup, id, text);
                blame_retention(evidence, seen.forgotten_after_s)
            });
        }
        self.audit.observer.evidence().settle(id);
    }

    /// Brings an order's wrong rows up to date, and gives the flow a mark for each new anomaly.
    fn list_wrong_rows(&mut self, record: &Record, before: OrderFindings, found: OrderFindings) {
        let id = count(record, "id");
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
                AnomalyKind::StaleViews => row.status = Some(status(count(record, "shown")).into()),
                AnomalyKind::DoubleShipments => row.shipments = Some(count(record, "shipments")),
                _ => {}
            }
            self.audit.observer.flow().add_damage(kind, new.saturating_sub(old), Some(id), None);
        }
    }

    fn announce(&mut self, kind: AnomalyKind, evidence: impl FnOnce(&EvidenceLog) -> Evidence) {
        if self.announced.of(kind) < ANNOUNCED_MAX {
            *self.announced.of_mut(kind) += 1;
            let evidence = evidence(&self.audit.observer.evidence());
            let evidence = self.audit.publish_anomaly(evidence);
            let order = evidence.orders.last().copied().unwrap_or(0);
            self.rows.set_evidence(kind, order, evidence.id);
            let mut ledger = self.audit.ledger.lock();
            let finding = Finding::new(evidence.id, kind, evidence.text.clone(), ledger.is_new(order));
            ledger.list_for_order(finding, evidence, order);
        }
    }

    fn measure_rate(&mut self) {
        let (began, orders_before) = self.window;
        let elapsed = began.elapsed();
        if elapsed < RATE_WINDOW {
            return;
        }
        let findings = &mut self.findings;
        let rate = u128::from(findings.orders.saturating_sub(orders_before)) * 1_000 / elapsed.as_millis();
        let rate = u64::try_from(rate).unwrap_or(u64::MAX);
        let has_backlog = findings.gauges.outbox_depth > findings.orders_per_s;
        findings.orders_per_s = if has_backlog { findings.orders_per_s.max(rate) } else { rate };
        self.window = (Instant::now(), findings.orders);
    }
}
