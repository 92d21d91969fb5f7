//! Audits the `stock` table against the `orders` table for lost updates and overselling.

use std::collections::HashMap;
use std::sync::atomic::Ordering;

use lab_runner::backends::store::BackendError;
use lab_runner::context::integer;
use model::journal::event::Record;
use model::shop::{Anomalies, AnomalyKind, Evidence, Finding, FlowRow};

use super::Audit;
use crate::state::error::ShopError;
use crate::state::inspector::{Inspector, unavailable};
use crate::state::products::{LOW_UNITS, Products};
use crate::state::schema::{count, query, text};

/// A finding waits for this many audits at most until the product has no order in flight.
const POSTPONED_MAX: u32 = 10;
/// The most ticket holders that are listed.
const HOLDERS_MAX: usize = 200;

/// The two anomalies that a product's stock can have.
#[derive(Clone, Copy, Default)]
struct StockAnomalies {
    lost_updates: u64,
    oversold: u64,
}

impl StockAnomalies {
    /// Whether either count is higher than in `other`.
    const fn exceeds(self, other: Self) -> bool {
        self.lost_updates > other.lost_updates || self.oversold > other.oversold
    }
}

/// One product's row, and the number of its orders in the same snapshot.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Level {
    pub amount: u64,
    /// The units by which the row is below zero, after the recount of an oversold product.
    pub deficit: u64,
    supplied: u64,
    /// The units that compensations have given back.
    returned: u64,
    orders: u64,
    /// Oversold units that a later restock has covered.
    covered: u64,
}

impl Level {
    fn of(record: &Record, account: &Account) -> Self {
        Self {
            amount: count(record, "amount"),
            deficit: record.number("amount").min(0).unsigned_abs(),
            supplied: count(record, "supplied"),
            returned: count(record, "returned"),
            orders: account.counted_orders + count(record, "recent"),
            covered: account.covered,
        }
    }

    pub(crate) const fn has_orders(self) -> bool {
        self.orders > 0
    }

    pub(crate) fn lost_updates(self) -> u64 {
        (self.orders + self.amount).saturating_sub(self.supplied + self.returned + self.deficit)
    }

    /// The units that were sold although they did not exist. A restock does not undo that.
    pub(crate) fn oversold(self) -> u64 {
        self.shortfall() + self.covered
    }

    fn anomalies(self) -> StockAnomalies {
        StockAnomalies { lost_updates: self.lost_updates(), oversold: self.oversold() }
    }

    fn shortfall(self) -> u64 {
        self.orders.saturating_sub(self.supplied + self.returned)
    }
}

/// The audit's totals for each product, which outlast the pruning of orders.
#[derive(Default)]
pub(super) struct StockAudit {
    /// Orders up to this id are in the totals.
    pub counted_up_to: u64,
    products: HashMap<String, Account>,
}

#[derive(Default)]
struct Account {
    counted_orders: u64,
    /// The customers of a ticket's counted orders, at most [`HOLDERS_MAX`].
    counted_holders: Vec<String>,
    /// See [`Level::covered`].
    covered: u64,
    /// The level at the last audit.
    level: Level,
    /// The product's share in the shop's totals.
    totals: StockAnomalies,
    /// The highest totals that were announced. Lost updates can fall again, by a later stale write.
    announced: StockAnomalies,
    /// The anomalies that the product had at the last fix.
    before_fix: StockAnomalies,
    /// The number of audits for which a finding has waited. See [`POSTPONED_MAX`].
    postponed: u32,
    /// The lost updates that a recount has removed since the last audit.
    recounted: u64,
    /// The latest evidence for oversold units.
    oversold_evidence: Option<Evidence>,
    /// The id of the latest evidence for lost updates.
    lost_evidence: Option<u64>,
}

impl StockAudit {
    /// Adds a row of `orders` to its product's totals.
    pub(crate) fn count_order(&mut self, products: &Products, order: &Record) {
        let product = order.text("product");
        let account = self.products.entry(product.to_owned()).or_default();
        account.counted_orders += 1;
        let is_ticket = products.get(product).is_some_and(|product| product.is_ticket);
        if is_ticket && account.counted_holders.len() < HOLDERS_MAX {
            account.counted_holders.push(order.text("customer").to_owned());
        }
    }

    /// The units that compensations had returned at the last audit.
    pub(super) fn returned(&self) -> u64 {
        self.products.values().map(|account| account.level.returned).sum()
    }

    /// The oversold units in the totals that a restock has covered.
    pub(super) fn covered(&self) -> u64 {
        self.products.values().map(|account| account.level.covered.min(account.totals.oversold)).sum()
    }

    /// Whether a finding waits for orders in flight.
    pub(super) fn is_pending(&self) -> bool {
        self.products.values().any(|account| account.postponed > 0)
    }

    /// Notes that a recount has removed lost updates of a product.
    pub(super) fn recounted(&mut self, product: &str, lost_updates: u64) {
        self.products.entry(product.to_owned()).or_default().recounted += lost_updates;
    }

    /// Whether the totals do not yet show a recount.
    pub(crate) fn has_recount(&self) -> bool {
        self.products.values().any(|account| account.recounted > 0)
    }

    /// The products that have lost updates, or else oversold units that no restock has covered.
    pub(crate) fn wrong_products(&self, kind: AnomalyKind) -> Vec<String> {
        let is_wrong = |account: &Account| match kind {
            AnomalyKind::Oversold => account.is_oversold(),
            _ => account.has_lost_updates(),
        };
        self.products.iter().filter(|(_, account)| is_wrong(account)).map(|(name, _)| name.clone()).collect()
    }

    /// The rows of the products that have lost updates or are oversold, for the flow.
    pub(crate) fn wrong_rows(&self) -> Vec<FlowRow> {
        let mut rows = Vec::new();
        for (name, account) in &self.products {
            let mut row = FlowRow::default();
            if account.has_lost_updates() {
                row.anomaly = Some(AnomalyKind::LostUpdates);
                row.evidence = account.lost_evidence;
            } else if account.is_oversold() {
                row.anomaly = Some(AnomalyKind::Oversold);
                row.evidence = account.oversold_evidence.as_ref().map(|evidence| evidence.id);
            } else {
                continue;
            }
            row.product = Some(name.into());
            rows.push(row);
        }
        rows
    }

    /// Takes the current levels as those from before a fix, and returns the number of all orders. While the database
    /// is down, the levels of the last audit stand in.
    pub(super) async fn split(&mut self, audit: &Audit) -> u64 {
        let is_up = audit.health.check_database().is_ok();
        let rows = if is_up { self.read(audit).await.unwrap_or_default() } else { Vec::new() };
        let mut orders = 0;
        for (name, account) in &mut self.products {
            let record = rows.iter().find(|record| record.text("product") == name);
            let level = record.map_or(account.level, |record| Level::of(record, account));
            account.before_fix = level.anomalies();
            orders += level.orders;
        }
        orders
    }

    /// Reads each product's row, with its orders that are not yet counted.
    async fn read(&self, audit: &Audit) -> Result<Vec<Record>, BackendError> {
        // One statement sees one snapshot, and an order commits together with its stock write. The upper
        // bound makes the planner use the index.
        let select = "select s.product, s.amount, s.supplied, s.returned, coalesce(o.recent, 0) as recent \
                      from stock s left join \
                      (select product, count(*) as recent from orders where id > $1 and id <= $2 group by product) o \
                      on o.product = s.product";
        audit.inspector.run(query(select, [integer(self.counted_up_to), integer(u64::MAX)])).await
    }

    /// Writes the totals of lost updates and oversold units, and returns the number of all orders.
    pub(super) async fn run(&mut self, audit: &Audit, totals: &mut Anomalies) -> Result<u64, BackendError> {
        let rows = self.read(audit).await?;
        audit.observer.catch_up().await;
        let mut orders = 0;
        for record in &rows {
            let name = record.text("product");
            let account = self.products.entry(name.to_owned()).or_default();
            let level = Level::of(record, account);
            orders += level.orders;
            let Some(product) = audit.products.get(name) else { continue };
            product.is_low.store(level.amount < LOW_UNITS, Ordering::Relaxed);
            product.amount.store(level.amount, Ordering::Relaxed);
            if account.recounted > 0 {
                account.close_recount(audit, name, level.oversold());
            }

            let has_grown = level.anomalies().exceeds(account.announced);
            // A finding waits until no order has come since the last audit and none is in flight. A burst is then
            // announced once, with its final numbers.
            let is_final = level.orders == account.level.orders && product.orders.try_write().is_ok();
            account.level = level;
            if has_grown && !is_final && account.postponed < POSTPONED_MAX {
                account.postponed += 1;
                continue;
            }
            account.postponed = 0;
            account.announce(audit, name);
            account.totals = level.anomalies();
        }
        totals.lost_updates = self.products.values().map(|account| account.totals.lost_updates).sum();
        totals.oversold = self.products.values().map(|account| account.totals.oversold).sum();
        self.split_totals(audit, totals);
        self.list_holders(audit).await?;
        Ok(orders)
    }

    /// Tells the ledger which part of the totals is from before the last fix, and which is new.
    fn split_totals(&self, audit: &Audit, totals: &Anomalies) {
        let mut earlier = StockAnomalies::default();
        for account in self.products.values() {
            earlier.lost_updates += account.totals.lost_updates.min(account.before_fix.lost_updates);
            earlier.oversold += account.totals.oversold.min(account.before_fix.oversold);
        }
        let mut ledger = audit.ledger.lock();
        ledger.earlier.lost_updates = earlier.lost_updates;
        ledger.earlier.oversold = earlier.oversold;
        ledger.new.lost_updates = totals.lost_updates - earlier.lost_updates;
        ledger.new.oversold = totals.oversold - earlier.oversold;
    }

    async fn list_holders(&self, audit: &Audit) -> Result<(), BackendError> {
        let Some(sale) = audit.products.sale() else { return Ok(()) };
        let Some(account) = self.products.get(&sale.product) else { return Ok(()) };
        let sold = account.level.orders;
        if sold == sale.sold {
            return Ok(());
        }
        let select = "select coalesce(customer, '') as customer from orders where product = $1 and id > $2 \
                      order by id limit $3";
        let values =
            [text(&sale.product), integer(self.counted_up_to), integer(sold - account.counted_orders)];
        let rows = audit.inspector.run(query(select, values)).await?;
        let recent = rows.iter().map(|row| row.text("customer").to_owned());
        let holders = account.counted_holders.iter().cloned().chain(recent).take(HOLDERS_MAX).collect();
        audit.products.list_holders(&sale.product, sold, holders);
        Ok(())
    }
}

impl Account {
    const fn has_lost_updates(&self) -> bool {
        self.totals.lost_updates > 0
    }

    /// Whether the product has oversold units that no restock has covered.
    const fn is_oversold(&self) -> bool {
        self.totals.oversold > self.covered
    }

    /// Moves the lost updates to the repaired ones, so that the next is announced as new. Oversold units stay listed.
    fn close_recount(&mut self, audit: &Audit, product: &str, oversold: u64) {
        self.totals.lost_updates = 0;
        self.announced.lost_updates = 0;
        self.before_fix.lost_updates = 0;
        let mut still_listed = None;
        if oversold > 0
            && let Some(evidence) = &self.oversold_evidence
        {
            let text = format!("{product} is recounted, and oversold by {oversold}.");
            let is_new = oversold > self.before_fix.oversold;
            let finding = Finding::new(evidence.id, AnomalyKind::Oversold, text, is_new);
            still_listed = Some((finding, evidence.clone()));
        }
        let mut ledger = audit.ledger.lock();
        ledger.repaired.lost_updates += std::mem::take(&mut self.recounted);
        ledger.list_for_product(still_listed, product);
    }

    /// Publishes each of the product's anomalies that has grown beyond what was announced, and lists one finding.
    fn announce(&mut self, audit: &Audit, product: &str) {
        let found = self.level.anomalies();
        let StockAnomalies { lost_updates: lost, oversold } = found;
        let newly_lost = lost.saturating_sub(self.announced.lost_updates);
        let newly_oversold = oversold.saturating_sub(self.announced.oversold);

        let Level { amount, supplied, orders, returned, .. } = self.level;
        let sold = orders.saturating_sub(returned);
        let taken = supplied.saturating_sub(amount);
        let updates = if lost == 1 { "update" } else { "updates" };
        let lost_text =
            format!("{lost} {updates} lost on {product}: {sold} sold, but the stock fell by {taken}.");

        let publish = |kind, text| {
            let evidence = audit.observer.evidence().of_stock(kind, product, text);
            audit.publish_anomaly(evidence)
        };
        // The finding links to the evidence for the lost updates if there is any, since they cause the oversell.
        let mut linked_evidence = None;
        if newly_lost > 0 {
            let evidence = publish(AnomalyKind::LostUpdates, lost_text.clone());
            self.lost_evidence = Some(evidence.id);
            linked_evidence = Some(evidence);
        }
        if newly_oversold > 0 {
            let text = format!("{product} is oversold: {sold} sold, {supplied} supplied.");
            let evidence = publish(AnomalyKind::Oversold, text);
            self.oversold_evidence = Some(evidence.clone());
            linked_evidence.get_or_insert(evidence);
        }

        if newly_lost > 0 {
            audit.observer.flow().add_damage(AnomalyKind::LostUpdates, newly_lost, None, Some(product));
        }
        if newly_oversold > 0 {
            audit.observer.flow().add_damage(AnomalyKind::Oversold, newly_oversold, None, Some(product));
        }

        if let Some(evidence) = linked_evidence {
            let text = if oversold > 0 { format!("{lost_text} Oversold: {oversold}.") } else { lost_text };
            let is_new = found.exceeds(self.before_fix);
            let mut finding = Finding::new(evidence.id, AnomalyKind::LostUpdates, text, is_new);
            finding.is_oversold = oversold > 0;
            audit.ledger.lock().list_for_product(Some((finding, evidence)), product);
        }
        self.announced.lost_updates += newly_lost;
        self.announced.oversold += newly_oversold;
    }
}

impl StockAudit {
    /// One product's level now, including its pruned orders. Only counted orders are pruned, and none is counted while
    /// the audit is borrowed.
    pub(super) async fn level(&mut self, inspector: &Inspector, product: &str) -> Result<Level, ShopError> {
        let select = "select amount, supplied, returned, \
                      (select count(*) from orders where product = $1 and id > $2) as recent \
                      from stock where product = $1";
        let select = query(select, [text(product), integer(self.counted_up_to)]);
        let rows = inspector.run(select).await.map_err(unavailable)?;
        let account = self.products.entry(product.to_owned()).or_default();
        Ok(rows.first().map(|record| Level::of(record, account)).unwrap_or_default())
    }

    /// Notes that units were added to a product that was at the level `before`.
    pub(crate) fn restocked(&mut self, product: &str, before: Level, units: u64) {
        self.products.entry(product.to_owned()).or_default().covered += before.shortfall().min(units);
    }
}
