//! Separates damage from delay among the rows of a check, for a repair or a replay.

use std::time::Duration;

use model::shop::{AnomalyKind, TableRow, order_of_row};
use model::spec::names::ORDERS;

use crate::observe::audit::{Audit, Reopened};
use crate::observe::reader::Reader;
use crate::state::error::ShopError;
use crate::state::limits::ORDERS_KEPT;

/// An order whose events are on their way gets this long to settle.
pub(super) const SETTLE_WAIT_MAX: Duration = Duration::from_secs(2);
/// The most rows of a check that are looked at: a whole history.
const ROWS_MAX: u64 = ORDERS_KEPT as u64;

/// The rows of a check that no event will put right.
pub(super) struct Damage {
    pub rows: Vec<TableRow>,
    pub reopened: Reopened,
    /// The number of orders that matched both times, and still wait for an event.
    pub skipped: u64,
}

/// The orders that rows of a check belong to, in the rows' order. A row about a product has none.
pub(super) fn orders_of(rows: &[TableRow]) -> Vec<u64> {
    rows.iter().filter_map(|row| order_of_row(ORDERS, row)).collect()
}

/// Runs a check twice, and keeps the rows that have stayed although their orders have settled.
pub(super) async fn find(kind: AnomalyKind, reader: &Reader, audit: &Audit) -> Result<Damage, ShopError> {
    let check = kind.check();
    let suspects = orders_of(&reader.rows(check.sql, check.columns, ROWS_MAX).await?.rows);
    audit.until_judged(&suspects, SETTLE_WAIT_MAX).await;

    let mut free = suspects.clone();
    // A buffered event will have its effects once the lost one before it is published again.
    if kind != AnomalyKind::LostEvents {
        let buffer = reader.rows("select order_id from buffer", &["order_id"], ROWS_MAX).await?;
        let buffered = orders_of(&buffer.rows);
        free.retain(|order| buffered.binary_search(order).is_err());
    }
    let reopened = audit.reopen(&free).await;

    let matches = reader.rows(check.sql, check.columns, ROWS_MAX).await?.rows;
    let is_damage =
        |row: &TableRow| order_of_row(ORDERS, row).is_none_or(|order| reopened.orders.contains(&order));
    let (rows, waiting): (Vec<_>, Vec<_>) = matches.into_iter().partition(is_damage);
    let skipped = orders_of(&waiting).iter().filter(|order| suspects.binary_search(order).is_ok()).count();
    Ok(Damage { rows, reopened, skipped: skipped as u64 })
}
