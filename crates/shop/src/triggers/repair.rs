//! Repairs one kind of damage in short transactions, each of which changes nothing when it runs again.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use model::journal::event::{Record, Value};
use model::shop::{Action, AnomalyKind, Protection, Query, Repair, RepairSql, Rows, TableRow};
use tokio::time::timeout;

use super::damage::{Damage, orders_of};
use super::{Strike, Turn, damage, misrouted};
use crate::faults::wiring::Wiring;
use crate::observe::audit::Audit;
use crate::observe::reader::Reader;
use crate::observe::results::Results;
use crate::services::protections::outbox::Outbox;
use crate::state::error::ShopError;
use crate::state::feed::Feed;
use crate::state::inspector::{Inspector, unavailable};
use crate::state::products::Products;
use crate::state::progress::Progress;
use crate::state::schema::{count, order_of, query};
use crate::state::shared::Shared;
use crate::state::switches::Switches;

/// The most orders in one transaction, so that other writers do not wait long.
const BATCH_MAX: usize = 100;
/// A result shows this many rows before and after.
const SHOWN_MAX: usize = 5;
/// How long a repair waits for the orders in flight of one product.
const PRODUCT_WAIT_MAX: Duration = Duration::from_secs(20);
/// How long a repair waits for its effect before it reads the rows again.
const EFFECT_WAIT_MAX: Duration = Duration::from_secs(20);

pub(super) fn strike(action: Action, turn: Turn, repairer: Repairer) -> Result<Strike, ShopError> {
    let Action::Repair { anomaly } = action else { return Err(misrouted(&action)) };
    let sql = anomaly.remedy().map_err(|reason| ShopError::NotNow(reason.into()))?;
    let announcement = format!("Repair of {}", anomaly.name().replace('_', " "));
    let strike = Strike::new(announcement, move |press| async move {
        let _alone = turn.lock().await;
        repairer.run(press.number, anomaly, sql).await
    });
    Ok(if anomaly == AnomalyKind::LostEvents { strike.needing_both_links() } else { strike })
}

/// Runs repairs on one shop.
pub(super) struct Repairer {
    reader: Arc<Reader>,
    audit: Arc<Audit>,
    outbox: Arc<Outbox>,
    inspector: Arc<Inspector>,
    products: Arc<Products>,
    progress: Arc<Progress>,
    switches: Arc<Switches>,
    results: Arc<Results>,
    feed: Arc<Feed>,
}

impl Repairer {
    pub(super) fn new(wiring: &Wiring, reader: Arc<Reader>, audit: Arc<Audit>, outbox: Arc<Outbox>) -> Self {
        let Wiring { shared, results, .. } = wiring.clone();
        let Shared { inspector, products, progress, switches, feed, .. } = shared;
        Self { reader, audit, outbox, inspector, products, progress, switches, results, feed }
    }

    async fn run(&self, action: u64, kind: AnomalyKind, sql: &RepairSql) -> Result<(), ShopError> {
        let Damage { rows, reopened, skipped } = damage::find(kind, &self.reader, &self.audit).await?;
        self.results.hand_over(action, &orders_of(&rows));
        if let Some(Value::Text(product)) = rows.first().and_then(|row| row.get("product")) {
            self.results.show_stock(action, product);
        }
        let columns = kind.check().columns;
        let shown = &rows[..rows.len().min(SHOWN_MAX)];
        let before = self.effect(sql.effect, shown).await?;
        let mut repair = Repair { skipped, before, ..Repair::default() };

        let batch_size = if columns.contains(&"product") { 1 } else { BATCH_MAX };
        for batch in rows.chunks(batch_size) {
            let statements: Vec<String> =
                sql.statements.iter().map(|sql| fill(sql, columns[0], batch)).collect();
            let changed = match batch[0].get("product") {
                Some(Value::Text(product)) => self.commit_to_stock(product, &statements).await?,
                _ => self.commit(&statements).await?,
            };
            if kind == AnomalyKind::LostEvents {
                self.follow_events(&changed);
            }
            self.close_lost_events(batch).await?;
            repair.changed += changed.len() as u64;
            if repair.statements.is_empty() {
                repair.statements = statements;
            }
        }
        drop(reopened);

        self.audit.until_judged(&orders_of(shown), EFFECT_WAIT_MAX).await;
        repair.after = self.effect(sql.effect, shown).await?;
        repair.will_return = self.has_cause(kind);
        self.results.report(action, |result| result.repair = Some(repair));
        Ok(())
    }

    /// Whether the switches allow this damage. A lost event also leaves a view behind, or strands a unit.
    fn has_cause(&self, kind: AnomalyKind) -> bool {
        let protections = self.switches.protections();
        let is_protected = self.switches.traffic().is_protected(protections, kind.protection());
        let follows_from_lost_events = kind != AnomalyKind::LostUpdates;
        !is_protected || (follows_from_lost_events && !protections.is_on(Protection::Publishing))
    }

    async fn commit(&self, statements: &[String]) -> Result<Vec<Record>, ShopError> {
        let statements = statements.iter().map(|sql| query(sql.as_str(), [])).collect();
        self.inspector.transaction(statements).await.map_err(unavailable)
    }

    /// Commits between two orders of a product. An order that checks no version would write over the repair.
    async fn commit_to_stock(&self, name: &str, statements: &[String]) -> Result<Vec<Record>, ShopError> {
        let product = self.products.named(name)?;
        let _no_orders = timeout(PRODUCT_WAIT_MAX, product.orders.write()).await.map_err(|_| {
            ShopError::Busy(format!("The orders for {name} have not ended; repair again when they have."))
        })?;
        self.audit.count_repair(name, self.commit(statements)).await
    }

    /// Stops counting the lost events of orders whose view and effect are right now, whichever repairs made them so.
    async fn close_lost_events(&self, batch: &[TableRow]) -> Result<(), ShopError> {
        const COMPLETE: &str = "select o.id, o.version from orders o \
            join order_view v on v.order_id = o.id and v.version = o.version where o.id in (:keys) \
            and (exists (select 1 from shipments where order_id = o.id) \
            or exists (select 1 from compensations where order_id = o.id))";
        if orders_of(batch).is_empty() {
            return Ok(());
        }
        let select = query(fill(COMPLETE, "order_id", batch), []);
        let complete = self.inspector.run(select).await.map_err(unavailable)?;
        for order in complete {
            for version in 1..=count(&order, "version") {
                self.progress.reached(count(&order, "id"), version);
            }
        }
        Ok(())
    }

    /// Tells the audit and the relay about the rows of the outbox that a repair has queued.
    fn follow_events(&self, rows: &[Record]) {
        let mut oldest = BTreeMap::new();
        for row in rows {
            let Some(order) = order_of(row.text("key")) else { continue };
            let version = count(row, "revision");
            self.progress.queued(order, version, self.feed.now_ms());
            let first = oldest.entry(order).or_insert(version);
            *first = version.min(*first);
        }
        // The view is past the versions before these, so they no longer count as missing.
        for (order, first) in oldest {
            for version in 1..first {
                self.progress.reached(order, version);
            }
        }
        self.outbox.wake_relay();
    }

    /// Reads the rows that show a repair's effect on these rows of a check.
    async fn effect(&self, effect: Query, rows: &[TableRow]) -> Result<Rows, ShopError> {
        if rows.is_empty() {
            return Ok(Rows::default());
        }
        let select = fill(effect.sql, effect.columns[0], rows);
        self.reader.rows(&select, effect.columns, SHOWN_MAX as u64).await
    }
}

/// Fills a statement with values from a check's rows. They are ids and product names that the shop itself has made.
fn fill(template: &str, key: &str, rows: &[TableRow]) -> String {
    let keys: Vec<String> = rows.iter().filter_map(|row| row.get(key)).map(Value::to_string).collect();
    let mut sql = template.replace(":keys", &keys.join(", "));
    let Some(first_row) = rows.first() else { return sql };
    for (column, value) in first_row {
        for name in [format!(":{column}"), format!(":'{column}'")] {
            sql = sql.replace(&name, &value.to_string());
        }
    }
    sql
}
