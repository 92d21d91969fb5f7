//! Refetch under a lock: one consumer at a time fetches an order and writes it.
//!
//! Idea: lock the order, fetch its current state from the source, write it, and commit. PostgreSQL takes an
//! advisory lock, because the view may have no row to lock yet. SQLite locks the whole database. The broker
//! models the webhooks, and the source is simulated.
//! Guarantee: the view never goes back and ends with the latest state, without comparing versions. Each fetch
//! starts after the previous write has committed.
//! Limits: the source must return its latest state, not that of a cache or a lagging replica. A slow source
//! keeps the transaction open. A duplicate event is handled again, so other effects still need an inbox.

use super::{ACK_LOST, About, EVERY_STORE, FETCH_TRIAL, FETCHED_AFTER_CHANGE, FETCHED_AGAIN, GuaranteeDecl};
use crate::context::{ActorContext, Delivery, Halt, Isolation};

const IN_TURN: &str = "every consumer holds the order's lock from before its fetch until its commit; a fetch \
    returns the source's latest state";
const CAUGHT_UP: &str = "every consumer holds the order's lock from before its fetch until its commit; a \
    fetch returns the source's latest state; an event is handled after the order's last change";

/// The strategy's description and guarantees.
pub const ABOUT: About = About {
    name: "refetch-locked",
    title: "Refetch under a lock",
    idea: "Lock the order, fetch its current state from the simulated source, and write it before releasing \
           the lock.",
    costs: "One call to the source per event, with a transaction and a lock held meanwhile. On SQLite, that \
            lock blocks every other writer.",
    fails: "When the source answers from a cache or a lagging replica, or a consumer skips the lock. A \
            duplicate event is fetched and written again.",
    fetches: true,
    ignores: &["numbering"],
    trial: FETCH_TRIAL,
    guarantees: &[
        GuaranteeDecl::holds("final-view-correct", EVERY_STORE, CAUGHT_UP),
        GuaranteeDecl::holds("view-never-goes-back", EVERY_STORE, IN_TURN),
        GuaranteeDecl::holds("no-event-lost", EVERY_STORE, FETCHED_AFTER_CHANGE),
        GuaranteeDecl::breaks("none-applied-twice", EVERY_STORE, FETCHED_AGAIN, ACK_LOST),
    ],
    ..About::PLAIN
};

/// Handles one delivery.
pub async fn handle(ctx: &mut ActorContext, delivery: &Delivery) -> Result<(), Halt> {
    let key = &delivery.message.key;
    ctx.begin(Isolation::ToWrite).await?;
    // Lock before the fetch. A lock around the write alone would let an older response be written last.
    ctx.lock_order(key).await?;
    let order = ctx.fetch(key).await?;
    ctx.apply(&order).await?;
    ctx.commit().await?;
    ctx.ack(delivery).await
}
