//! The version check: the view takes an event only if its version is higher. Without it, the last write wins.
//!
//! For example, "paid" (version 2) arrives after "shipped" (version 3). With the check, its update matches no row, and
//! the view stays at "shipped". Without the check, the view goes back to "paid".

use lab_runner::backends::store::{Custom, StatementResult};
use lab_runner::context::{ActorContext, Halt, integer};
use model::journal::event::{Effect, Message};
use model::shop::Ordering;
use model::spec::names::VIEW;

use crate::state::schema::{locking, row, stored, text};

/// The statement that writes an event into its order's row of `order_view`.
pub(crate) fn upsert(order: u64, event: &Message, ordering: Ordering) -> Custom {
    let check =
        if ordering == Ordering::LastWriteWins { "" } else { " where order_view.version < excluded.version" };
    let upsert = format!(
        "insert into order_view (order_id, status, version) values ($1, $2, $3) on conflict (order_id) do update \
         set status = excluded.status, version = excluded.version, previous_version = order_view.version{check} \
         returning *"
    );
    let row = row(VIEW, event.key.clone());
    locking(&row, upsert, [integer(order), text(event.text("status")), integer(event.version)])
}

/// Writes an event into the view, in the consumer's open transaction.
pub(crate) async fn update_view(
    ctx: &mut ActorContext,
    order: u64,
    event: &Message,
    ordering: Ordering,
) -> Result<(), Halt> {
    let row = row(VIEW, event.key.clone());
    let describe = |answer: &StatementResult| {
        let is_new = answer.records.first().is_some_and(|view| view.number("previous_version") == 0);
        let effect = if is_new { Effect::Inserted } else { Effect::Updated };
        stored(row, effect, answer)
    };
    ctx.run_sql("apply", upsert(order, event, ordering), describe).await?;
    Ok(())
}
