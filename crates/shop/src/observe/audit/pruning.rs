//! Deletes the oldest settled orders with all their rows. The audit's totals keep what was found in them.

use lab_runner::backends::store::BackendError;
use lab_runner::context::integer;

use super::newest_rows::NewestRows;
use super::{Audit, Findings};
use crate::state::schema::query;

/// The most orders that one audit prunes.
const PRUNED_MAX: usize = 500;

const COUNT: &str = "insert into pruned_orders (product, pruned) \
    select product, count(*) from orders where id >= $1 and id <= $2 group by product \
    on conflict (product) do update set pruned = pruned_orders.pruned + excluded.pruned";
const BY_EVENT: &str = "id in (select 'order-' || o.id || v.suffix from orders o, \
    (select '.1' as suffix union all select '.2' union all select '.3') v where o.id >= $1 and o.id <= $2)";
const BY_ORDER: &str = "order_id >= $1 and order_id <= $2";
const TABLES: [(&str, &str); 8] = [
    ("inbox", BY_EVENT),
    ("outbox", BY_EVENT),
    ("shipments", BY_ORDER),
    ("buffer", BY_ORDER),
    ("compensations", BY_ORDER),
    ("order_view", BY_ORDER),
    ("requests", BY_ORDER),
    ("orders", "id >= $1 and id <= $2"),
];

/// Counts and deletes in one transaction, so that no check sees half an order and no recount misses a sale.
pub(crate) async fn prune(
    audit: &Audit,
    counted_up_to: u64,
    findings: &mut Findings,
    rows: &mut NewestRows,
) -> Result<(), BackendError> {
    let _pruning = audit.pruning.lock().await;
    let Some(ids) = audit.progress.surplus(audit.limits.orders_kept, counted_up_to, PRUNED_MAX) else {
        return Ok(());
    };
    let deletes = TABLES.map(|(table, condition)| format!("delete from {table} where {condition}"));
    let statements = std::iter::once(COUNT.to_owned()).chain(deletes);
    let range = [integer(*ids.start()), integer(*ids.end())];
    audit.inspector.transaction(statements.map(|sql| query(sql, range.clone())).collect()).await?;
    rows.unlist_pruned(&ids);
    audit.ledger.lock().missing_events.retain(|order| !ids.contains(order));
    for order in &audit.progress.forget(ids) {
        findings.count_pruned(order);
    }
    Ok(())
}
