//! Provides the three steps from which the stock's protections are built: the read, the payment check and the write.

use std::time::Duration;

use lab_runner::backends::store::{Custom, StatementResult};
use lab_runner::context::Halt;
use model::journal::event::{Basis, Counter, Effect, Event, RowRef, Value};
use tokio::time::sleep;

use crate::services::placement::{Attempt, Placement};
use crate::state::marks::Mark;
use crate::state::schema::{counter, locking, order_name, query, text};

const READ: &str = "select amount, version, last_op from stock where product = $1";
const READ_FENCE: &str = "select fence from stock where product = $1";

/// The new amount of a write to the stock, and its condition.
#[derive(Clone, Copy)]
pub(super) enum Write {
    /// Writes the amount, whatever the row holds by now.
    Blind { amount: i64 },
    /// Writes the amount if the row still has the version that was read.
    IfVersion { amount: i64, version: i64 },
    /// Writes the amount if no later holder of the lease has raised the row's fence.
    IfFence { amount: i64, token: i64 },
    /// Takes one unit from what the row holds, if it holds any.
    Decrement,
}

/// Reads the product's row. Returns `None` if the product is sold out.
pub(super) async fn read(order: &mut Placement<'_>) -> Result<Option<Counter>, Halt> {
    let select = query(READ, [text(&order.request.product.row.key)]);
    run_read(order, select, false).await
}

/// As [`read`], for an order that holds no lock at all, and needs no connection until it writes.
///
/// The read is outside the transaction. Inside it, SQLite's write lock would make the buyers take turns.
pub(super) async fn read_without_lock(order: &mut Placement<'_>) -> Result<Option<Counter>, Halt> {
    let seen = read(order).await?;
    order.return_connection();
    order.request.points.after_read_without_lock(order.attempt).await;
    Ok(seen)
}

/// As [`read`], in an open transaction, which keeps the row locked until it ends.
pub(super) async fn read_for_update(order: &mut Placement<'_>) -> Result<Option<Counter>, Halt> {
    let row = &order.request.product.row;
    let select = if order.service.engines.store == "postgres" {
        locking(row, format!("{READ} for update"), [text(&row.key)])
    } else {
        // SQLite has no row locks: BEGIN IMMEDIATE has locked the whole database.
        query(READ, [text(&row.key)])
    };
    run_read(order, select, true).await
}

async fn run_read(order: &mut Placement<'_>, select: Custom, locking: bool) -> Result<Option<Counter>, Halt> {
    let row = order.request.product.row.clone();
    let describe = |answer: &StatementResult| Event::Read { row, found: counter(answer), locking };
    let answer = order.ctx().await.run_sql("read", select, describe).await?;
    Ok(counter(&answer).filter(|seen| seen.amount > 0))
}

/// Waits for the simulated payment provider. Other orders can change the row between the read and the write meanwhile.
pub(super) async fn check_payment(order: &mut Placement<'_>) {
    let Placement { service, request, attempt, .. } = *order;
    request.points.before_payment_check(attempt).await;
    let setting = || Duration::from_millis(service.switches.traffic().payment_check_ms);
    let wait = request.payment_check.unwrap_or_else(setting);
    if wait.is_zero() {
        return;
    }
    let began_us = service.journal.now_us();
    sleep(wait).await;
    let for_us = service.journal.now_us() - began_us;
    service.journal.note(request.id, Some(began_us), Event::Thought { for_us }).await;
}

/// Writes the product's row in the open transaction. Returns [`Attempt::Placed`] if the order has its unit.
pub(super) async fn write(order: &mut Placement<'_>, write: Write) -> Result<Attempt, Halt> {
    let id = order.request.id;
    let row = order.request.product.row.clone();
    let update = update_statement(&row, id, write);
    let answer = order.ctx().await.run_sql("write", update, |answer| written(row, write, answer)).await?;
    if answer.effect != Some(Effect::Unchanged) {
        return Ok(Attempt::Placed);
    }

    // The update has matched no row.
    match write {
        Write::Decrement => Ok(Attempt::SoldOut),
        Write::IfFence { .. } => {
            let fence = answer.records.first().map_or(0, |stock| stock.number("fence"));
            order.service.journal.mark(id, Mark::FenceSeen { fence }).await;
            Ok(Attempt::Conflict)
        }
        Write::Blind { .. } | Write::IfVersion { .. } => Ok(Attempt::Conflict),
    }
}

/// The UPDATE for a write. `last_op` and `previous_op` let the audit tell which order has overwritten which.
fn update_statement(row: &RowRef, order: u64, write: Write) -> Custom {
    let (amount, condition, numbers) = match write {
        Write::Blind { amount } => ("$3", "", vec![amount]),
        Write::IfVersion { amount, version } => ("$3", " and version = $4", vec![amount, version]),
        Write::IfFence { amount, token } => ("$3", " and fence = $4", vec![amount, token]),
        Write::Decrement => ("amount - 1", " and amount > 0", Vec::new()),
    };
    let update = format!(
        "update stock set amount = {amount}, version = version + 1, previous_op = last_op, last_op = $2 \
         where product = $1{condition} returning amount, version, last_op, previous_op"
    );
    let mut values = vec![text(&row.key), Value::Text(order_name(order))];
    values.extend(numbers.into_iter().map(Value::Integer));

    // If the update matches no row, this read tells the journal what the row held instead.
    let explanation = match write {
        Write::IfVersion { .. } => Some(READ),
        Write::IfFence { .. } => Some(READ_FENCE),
        Write::Blind { .. } | Write::Decrement => None,
    };
    let otherwise = explanation.map(|select| query(select, [text(&row.key)]).sql);
    Custom { otherwise, ..locking(row, update, values) }
}

/// Turns the engine's answer to a write into a journal event.
fn written(row: RowRef, write: Write, answer: &StatementResult) -> Event {
    if answer.effect != Some(Effect::Unchanged)
        && let Some(record) = answer.records.first()
        && let Some(now) = counter(answer)
    {
        let basis = if matches!(write, Write::Decrement) { Basis::Statement } else { Basis::EarlierRead };
        return Event::Wrote {
            row,
            overwrote: record.text("previous_op").into(),
            now,
            basis,
            committed: false,
        };
    }
    match (write, counter(answer)) {
        (Write::IfVersion { version, .. }, Some(found)) => {
            Event::Conflict { row, expected: version, found: found.version, found_op: found.last_op }
        }
        (Write::IfFence { token, .. }, _) => Event::Fenced { row, token },
        _ => Event::Insufficient { row, wanted: 1 },
    }
}
