//! The single writer: each product belongs to one of four writers, so its orders never overlap and the row needs no lock.
//!
//! A writer is simulated as a first-in, first-out queue whose head runs. All its products share that queue.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use lab_runner::context::Halt;
use model::shop::{WRITERS, writer_of};
use tokio::sync::{Mutex, OwnedMutexGuard};

use crate::services::orders::commit_order;
use crate::services::placement::{Attempt, Placement};
use crate::services::stock;
use crate::services::stock::Write;
use crate::state::error::ShopError;
use crate::state::journal::Journal;
use crate::state::marks::Mark;
use crate::state::products::Product;

/// A writer refuses orders beyond this many, so that one popular product cannot fill the whole order service.
const WRITER_BACKLOG_MAX: u32 = 128;

/// Reads and writes without any check. That is safe because the order is at the head of its writer's queue, so no other
/// order for the product runs.
pub(super) async fn buy(order: &mut Placement<'_>) -> Result<Attempt, Halt> {
    let Some(seen) = stock::read(order).await? else { return Ok(Attempt::SoldOut) };
    order.return_connection();
    stock::check_payment(order).await;
    commit_order(order, Write::Blind { amount: seen.amount - 1 }).await
}

/// The writers of one shop.
#[derive(Default)]
pub(crate) struct Writers([Writer; WRITERS as usize]);

#[derive(Default)]
struct Writer {
    /// The order at the head of the queue holds this. Tokio's mutex serves its waiters in the order of their arrival.
    head: Arc<Mutex<()>>,
    /// The number of orders in the queue, including the one at its head.
    backlog: Arc<AtomicU32>,
}

/// A place in a writer's queue, which is left when this is dropped.
pub(crate) struct Place {
    backlog: Arc<AtomicU32>,
    /// `None` until the place is at the head of the queue.
    head: Option<OwnedMutexGuard<()>>,
}

impl Drop for Place {
    fn drop(&mut self) {
        self.backlog.fetch_sub(1, Ordering::Relaxed);
    }
}

impl Writers {
    /// The number of orders in each writer's queue.
    pub(crate) fn backlogs(&self) -> Vec<u64> {
        self.0.iter().map(|writer| writer.backlog.load(Ordering::Relaxed).into()).collect()
    }

    /// Refuses a new order whose writer is full.
    pub(crate) fn check_room(&self, product: &str) -> Result<(), ShopError> {
        let writer = &self.0[usize::from(writer_of(product))];
        if writer.backlog.load(Ordering::Relaxed) < WRITER_BACKLOG_MAX {
            return Ok(());
        }
        Err(ShopError::Busy(format!(
            "The writer of {product} is full: it queues at most {WRITER_BACKLOG_MAX} orders. Try again shortly."
        )))
    }

    /// Joins the queue of a product's writer, and returns at its head. The step is recorded for `order`, if there is one.
    pub(super) async fn queue(&self, journal: &Journal, product: &Product, order: Option<u64>) -> Place {
        let writer = writer_of(&product.row.key);
        let Writer { head, backlog } = &self.0[usize::from(writer)];
        let ahead = backlog.fetch_add(1, Ordering::Relaxed);
        // The place exists before the first wait, so that an order that is dropped while it waits leaves the backlog.
        let mut place = Place { backlog: backlog.clone(), head: None };
        if let Some(order) = order {
            journal.mark(order, Mark::Queued { writer, ahead }).await;
        }
        place.head = Some(head.clone().lock_owned().await);
        place
    }
}
