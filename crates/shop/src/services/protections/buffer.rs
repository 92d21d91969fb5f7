//! The buffer: an event that comes early waits in a table, with all its effects, until the versions before it are applied.
//!
//! For example, "shipped" (version 3) arrives while the view is at version 1. It goes into the table `buffer`. The
//! consumer that later applies "paid" (version 2) finds "shipped" there, and applies it too.
//!
//! No event is left behind in the buffer, because each consumer looks for due events after its commit and before its
//! ack. If two consumers handle events of one order at once, the one that looks later sees both commits. If a consumer
//! crashes before it has looked, the broker delivers its event again, which leads to another look.

use lab_runner::backends::store::Custom;
use lab_runner::context::{ActorContext, Halt, integer};
use model::journal::event::{Effect, Message, Record};
use model::shop::BUFFER;
use model::shop::load::BUFFER_DEPTH_MAX;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::services::connections::recover;
use crate::state::progress::Work;
use crate::state::schema::{locking, looked, order_name, query, row, stored, text};

/// The version that the view of order `$1` needs next.
///
/// While the buffer was off, a late event may have set the view back. The expression therefore goes on from the higher
/// of the view's version and its previous version.
const NEXT_VERSION: &str = "1 + coalesce((select case when v.version > v.previous_version then v.version \
                            else v.previous_version end from order_view v where v.order_id = $1), 0)";

/// Puts an event into the buffer if it is early, in the consumer's open transaction. Returns whether it did so.
///
/// The statement keeps the event if all three conditions hold:
///
/// 1. Its version is higher than the one that the view needs next.
/// 2. An earlier version can still come. Suppose that "paid" was applied and acknowledged, so `handled` is 2, and that
///    late copies of "placed" have since set the view back to 1. "Shipped" must not wait, because "paid" will not come
///    again. It does wait if another event of the order is in the buffer, since that one was acknowledged too.
/// 3. The buffer has room. Once it is full, an early event takes effect at once.
pub(crate) async fn keep_if_early(
    ctx: &mut ActorContext,
    order: u64,
    event: &Message,
    handled: u64,
) -> Result<bool, Halt> {
    let insert = format!(
        "insert into buffer (order_id, event, version, status, missing) select $1, $2, $3, $4, needed \
         from (select {NEXT_VERSION} as needed) n \
         where $3 > needed and ($3 > {handled} + 1 or exists (select 1 from buffer w where w.order_id = $1)) \
         and (select count(*) from buffer) < {BUFFER_DEPTH_MAX} returning *"
    );
    let row = row(BUFFER, event.id.clone());
    let values = [integer(order), text(&event.id), integer(event.version), text(event.text("status"))];
    let insert = locking(&row, insert, values);
    let kept = ctx.run_sql("buffer", insert, |answer| stored(row, Effect::Inserted, answer)).await?;
    Ok(!kept.records.is_empty())
}

/// Deletes a row of the buffer, in the transaction that applies its event. Returns false if another consumer has
/// deleted the row first, so only one of them applies the event.
pub(crate) async fn take(ctx: &mut ActorContext, id: u64, event: &Message) -> Result<bool, Halt> {
    let row = row(BUFFER, event.id.clone());
    let delete = locking(&row, "delete from buffer where id = $1 returning *", [integer(id)]);
    let taken = ctx.run_sql("unbuffer", delete, |answer| stored(row, Effect::Removed, answer)).await?;
    Ok(!taken.records.is_empty())
}

/// The buffered event that an order's view needs next, if it is there.
pub(crate) async fn next_due(ctx: &mut ActorContext, order: u64) -> Option<Record> {
    let select = format!(
        "select * from buffer where order_id = $1 and version <= {NEXT_VERSION} order by version, id limit 1"
    );
    read(ctx, &order_name(order), query(select, [integer(order)])).await.pop()
}

/// All buffered events, sorted by order and version.
pub(crate) async fn all(ctx: &mut ActorContext) -> Vec<Record> {
    ctx.work_on(BUFFER.into());
    read(ctx, "all", query("select * from buffer order by order_id, version, id", [])).await
}

/// Reads rows of the buffer, across any outage.
async fn read(ctx: &mut ActorContext, key: &str, select: Custom) -> Vec<Record> {
    loop {
        match ctx.run_sql("look", select.clone(), |answer| looked(row(BUFFER, key), answer)).await {
            Ok(answer) => return answer.records,
            Err(halt) => recover(ctx, &halt).await,
        }
    }
}

/// The request to empty the buffer, which is made when the buffer is switched off.
#[derive(Default)]
pub(crate) struct Flush {
    /// Keeps the shop from counting as idle until the buffer is empty.
    work: Mutex<Option<Work>>,
    wake: Notify,
}

impl Flush {
    pub(crate) fn request(&self, work: Work) {
        *self.work.lock() = Some(work);
        self.wake.notify_one();
    }

    /// Waits for a request, which only one consumer gets. That consumer keeps the [`Work`] while it empties the buffer.
    pub(crate) async fn requested(&self) -> Option<Work> {
        self.wake.notified().await;
        self.work.lock().take()
    }
}
