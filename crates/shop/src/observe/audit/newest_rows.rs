//! Supplies the rows that the flow shows: the newest of the view and the shipments, and the newest wrong ones.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use lab_runner::backends::store::BackendError;
use model::shop::{AnomalyKind, FlowRow, FlowTables};

use super::Audit;
use crate::state::schema::{count, query};

/// The rows that the flow shows of one table.
const ROWS_SHOWN: usize = 4;
/// The wrong rows of one kind that the flow shows.
const WRONG_SHOWN: usize = 2;
/// The wrong rows of one kind that are kept, to take the place of those that are repaired.
const WRONG_KEPT: usize = 64;
/// The shortest time between two reads.
const READS_APART: Duration = Duration::from_millis(300);

#[derive(Default)]
pub(super) struct NewestRows {
    /// By anomaly and order.
    wrong: BTreeMap<AnomalyKind, BTreeMap<u64, FlowRow>>,
    last_read: Option<Instant>,
}

impl NewestRows {
    /// Lists an order as wrong, and returns its row for the details.
    pub(super) fn list(&mut self, kind: AnomalyKind, order: u64) -> &mut FlowRow {
        let rows = self.wrong.entry(kind).or_default();
        if rows.len() >= WRONG_KEPT {
            rows.pop_first();
        }
        let row = rows.entry(order).or_default();
        row.order_id = Some(order);
        row.anomaly = Some(kind);
        row
    }

    pub(crate) fn unlist(&mut self, kind: AnomalyKind, order: u64) {
        self.wrong.entry(kind).or_default().remove(&order);
    }

    pub(crate) fn unlist_pruned(&mut self, orders: &RangeInclusive<u64>) {
        for rows in self.wrong.values_mut() {
            rows.retain(|order, _| !orders.contains(order));
        }
    }

    pub(crate) fn set_evidence(&mut self, kind: AnomalyKind, order: u64, id: u64) {
        if let Some(row) = self.wrong.entry(kind).or_default().get_mut(&order) {
            row.evidence = Some(id);
        }
    }

    /// Reads the tables and passes their rows to the flow, if it has a watcher.
    pub(super) async fn publish(&mut self, audit: &Audit) -> Result<(), BackendError> {
        if !audit.feed.has_flow_watchers() {
            return Ok(());
        }
        if self.last_read.is_some_and(|last| last.elapsed() < READS_APART) {
            return Ok(());
        }
        self.last_read = Some(Instant::now());
        let mut tables = read_newest(audit).await?;
        self.add_wrong_rows(&mut tables);
        tables.stock = audit.stock.lock().await.wrong_rows();
        unlink_forgotten_evidence(audit, &mut tables);
        audit.observer.flow().set_tables(tables);
        Ok(())
    }

    fn add_wrong_rows(&self, tables: &mut FlowTables) {
        for (kind, rows) in &self.wrong {
            let wrong: Vec<FlowRow> = rows.values().rev().take(WRONG_SHOWN).cloned().collect();
            match kind {
                AnomalyKind::StaleViews => keep_in_view(&mut tables.order_view, wrong, rows),
                AnomalyKind::DoubleShipments => keep_in_view(&mut tables.shipments, wrong, rows),
                _ => tables.orders.extend(wrong),
            }
        }
        tables.orders.sort_by_key(|row| std::cmp::Reverse(row.order_id));
        tables.orders.truncate(WRONG_SHOWN);
    }
}

/// Removes the rows' links to evidence that neither the feed nor the ledger keeps any more.
fn unlink_forgotten_evidence(audit: &Audit, tables: &mut FlowTables) {
    let Some(oldest_in_feed) = audit.feed.oldest_evidence() else { return };
    let FlowTables { order_view, shipments, orders, stock, .. } = tables;
    for row in [order_view, shipments, orders, stock].into_iter().flatten() {
        let Some(id) = row.evidence else { continue };
        let is_forgotten = id < oldest_in_feed && audit.ledger.lock().evidence(id).is_none();
        if is_forgotten {
            row.evidence = None;
        }
    }
}

/// Ends a table with the wrong rows that are `shown`. The other rows of `all_wrong` are removed from it, because they
/// have no mark there and would look right.
fn keep_in_view(table: &mut Vec<FlowRow>, shown: Vec<FlowRow>, all_wrong: &BTreeMap<u64, FlowRow>) {
    table.retain(|row| row.order_id.is_some_and(|order| !all_wrong.contains_key(&order)));
    table.truncate(ROWS_SHOWN - shown.len());
    table.extend(shown);
}

async fn read_newest(audit: &Audit) -> Result<FlowTables, BackendError> {
    let newest = format!("order by order_id desc limit {ROWS_SHOWN}");
    let select = format!(
        "select * from (select order_id, status, 0 as shipments from order_view {newest}) v union all \
         select * from (select order_id, '' as status, count(*) from shipments group by order_id {newest}) s \
         order by order_id desc"
    );
    let mut tables = FlowTables::default();
    for record in audit.inspector.run(query(select, [])).await? {
        let mut row = FlowRow { order_id: Some(count(&record, "order_id")), ..FlowRow::default() };
        match count(&record, "shipments") {
            0 => {
                row.status = Some(record.text("status").into());
                tables.order_view.push(row);
            }
            shipments => {
                row.shipments = Some(shipments);
                tables.shipments.push(row);
            }
        }
    }
    Ok(tables)
}
