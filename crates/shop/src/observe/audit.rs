//! Owns what the audit has found in the shop's tables: the totals, each product's level, and the list of findings.

mod broker_gauges;
mod ledger;
mod newest_rows;
mod order_rows;
mod pages;
mod pruning;
mod recurrence;
mod reopening;
mod rounds;
mod stock;

use std::ops::Deref;
use std::sync::Arc;

use model::shop::{Anomalies, AuditSummary, Evidence, Fix, Gauges, Protection};
use parking_lot::Mutex;

use self::ledger::Ledger;
use self::pages::Pages;
use self::stock::StockAudit;
use crate::observe::observer::Observer;
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::inspector::Inspector;
use crate::state::limits::Limits;
use crate::state::products::Products;
use crate::state::progress::{Order, OrderFindings, Progress};
use crate::state::shared::Shared;
use crate::state::tempo::Tempo;

pub(crate) use broker_gauges::BrokerGauges;
pub(crate) use reopening::Reopened;
pub(crate) use stock::Level;

/// The result of the latest audit.
#[derive(Debug, Clone, Default)]
pub(crate) struct Findings {
    pub orders: u64,
    pub compensations: u64,
    pub gauges: Gauges,
    pub anomalies: Anomalies,
    /// The part of `anomalies` that has no wrong row now.
    pub harmless: Anomalies,
    pub orders_missing_events: u64,
    /// The measured order rate, which does not fall while the outbox has a backlog.
    pub orders_per_s: u64,
    /// The shop is idle for as long as its progress stays at this revision.
    pub idle_at: Option<u64>,
    /// The number of audits that have ended.
    pub rounds: u64,
}

impl Findings {
    /// Replaces an order's share in the harmless lost events, and in the orders that miss events.
    fn recount_lost_events(&mut self, before: OrderFindings, now: OrderFindings) {
        self.harmless.lost_events += now.harmless_events();
        self.harmless.lost_events -= before.harmless_events();
        self.orders_missing_events += u64::from(now.misses_events);
        self.orders_missing_events -= u64::from(before.misses_events);
    }

    /// Notes that an order's rows are gone, so that no check finds its anomalies any more.
    fn count_pruned(&mut self, order: &Order) {
        self.recount_lost_events(order.found, OrderFindings::default());
        self.harmless.duplicate_orders += u64::from(order.is_duplicate);
        for (kind, count) in order.found.counts() {
            *self.harmless.of_mut(kind) += count;
        }
    }
}

/// The audit of one shop.
pub(crate) struct Audit {
    findings: Mutex<Findings>,
    stock: tokio::sync::Mutex<StockAudit>,
    ledger: Mutex<Ledger>,
    /// Locked while orders are pruned.
    pruning: tokio::sync::Mutex<()>,
    limits: Limits,
    inspector: Arc<Inspector>,
    broker: Arc<dyn BrokerGauges>,
    products: Arc<Products>,
    progress: Arc<Progress>,
    health: Arc<Health>,
    observer: Arc<Observer>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Audit {
    pub(crate) fn new(
        shared: &Shared,
        observer: Arc<Observer>,
        results: Arc<Results>,
        broker: Arc<dyn BrokerGauges>,
    ) -> Self {
        let Shared { limits, inspector, products, progress, health, feed, .. } = shared.clone();
        Self {
            findings: Mutex::default(),
            stock: tokio::sync::Mutex::default(),
            ledger: Mutex::default(),
            pruning: tokio::sync::Mutex::default(),
            limits,
            inspector,
            broker,
            products,
            progress,
            health,
            observer,
            results,
            feed,
        }
    }

    /// Audits the tables for as long as the shop runs.
    pub(crate) async fn run(self: Arc<Self>, tempo: Arc<Tempo>) {
        rounds::run(&self, &tempo).await;
    }

    pub(crate) fn findings(&self) -> impl Deref<Target = Findings> {
        self.findings.lock()
    }

    pub(crate) fn summary(&self) -> AuditSummary {
        self.ledger.lock().summary()
    }

    /// The damage that repairs and replays have removed.
    pub(crate) fn repaired(&self) -> Anomalies {
        self.ledger.lock().repaired
    }

    pub(crate) fn pages(&self) -> Pages<'_> {
        let Self { inspector, broker, products, progress, stock, .. } = self;
        Pages { inspector, broker: &**broker, products, progress, stock }
    }

    /// One product's level now.
    pub(crate) async fn stock_level(&self, product: &str) -> Result<Level, ShopError> {
        self.stock.lock().await.level(&self.inspector, product).await
    }

    /// Runs `restock`, which adds units to a product, between two audits. Units that were oversold stay counted.
    pub(crate) async fn count_restock(
        &self,
        product: &str,
        units: u64,
        restock: impl Future<Output = Result<(), ShopError>>,
    ) -> Result<(), ShopError> {
        let mut stock = self.stock.lock().await;
        let before = stock.level(&self.inspector, product).await?;
        restock.await?;
        stock.restocked(product, before, units);
        Ok(())
    }

    /// Runs `repair`, which writes a product's row, between two audits, and counts the lost updates that it removes.
    pub(crate) async fn count_repair<T>(
        &self,
        product: &str,
        repair: impl Future<Output = Result<T, ShopError>>,
    ) -> Result<T, ShopError> {
        let mut stock = self.stock.lock().await;
        let before = stock.level(&self.inspector, product).await?;
        let outcome = repair.await;
        // The level is read after an error too: the repair may have committed, and only the answer have been lost.
        let after = stock.level(&self.inspector, product).await?;
        stock.recounted(product, before.lost_updates().saturating_sub(after.lost_updates()));
        outcome
    }

    /// The evidence of an anomaly, while it is among the newest, listed, or part of a result.
    pub(crate) fn evidence(&self, id: u64) -> Option<Evidence> {
        let listed = || self.ledger.lock().evidence(id).cloned();
        self.feed.evidence(id).or_else(listed).or_else(|| self.results.evidence(id))
    }

    /// Announces an anomaly on the feed, and returns its complete evidence.
    fn publish_anomaly(&self, evidence: Evidence) -> Evidence {
        let struck_by = self.results.trigger_of(&evidence.orders);
        let mut evidence = recurrence::add(evidence, struck_by);
        evidence.id = self.feed.anomaly(evidence.clone());
        self.results.keep_evidence(&evidence);
        evidence
    }

    /// Notes that protections were switched on. The anomalies of all orders so far then count as from before this fix,
    /// even those that the audit has yet to find.
    pub(crate) async fn split_at_fix(&self, protections: Vec<Protection>) {
        let last_order = self.progress.last_id();
        let mut stock = self.stock.lock().await;
        let orders_before = stock.split(self).await;
        let fix = Fix { protections, orders_before };
        self.ledger.lock().split(fix, last_order);
    }
}
