//! Lists the shop's protections, one in each file.
//!
//! Partitioning by key has no file, because the broker does it. All events of an order have the order as their key, so
//! they go to one partition, and one consumer gets them in turn.

mod atomic_update;
pub(super) mod buffer;
mod distributed_lock;
pub(super) mod idempotency_key;
pub(super) mod inbox;
mod mutex;
mod optimistic;
pub(crate) mod outbox;
mod row_lock;
pub(crate) mod saga;
mod single_writer;
mod unfenced_lock;
mod unprotected;
pub(crate) mod version_check;

use std::sync::Arc;

use lab_runner::context::Halt;
use model::shop::Stock;
use tokio::sync::OwnedMutexGuard;

use crate::services::placement::{Attempt, Placement};
use crate::state::health::Health;
use crate::state::journal::Journal;
use crate::state::products::Product;
use crate::state::shared::Shared;
use crate::state::switches::{Pinned, Switches};

/// Makes one attempt at an order, from its first read to its commit, as the `stock` switch says.
pub(super) async fn buy(order: &mut Placement<'_>, locks: &StockLocks) -> Result<Attempt, Halt> {
    match order.protections.stock {
        Stock::Optimistic => optimistic::buy(order).await,
        Stock::RowLock => row_lock::buy(order).await,
        Stock::AtomicUpdate => atomic_update::buy(order).await,
        Stock::DistributedLock => distributed_lock::buy(order, locks).await,
        Stock::UnfencedLock => unfenced_lock::buy(order, locks).await,
        Stock::Mutex => mutex::buy(order).await,
        Stock::SingleWriter => single_writer::buy(order).await,
        Stock::None => unprotected::buy(order).await,
    }
}

/// The mutex or the place at a writer that a write to the stock needs, if its protection has one.
///
/// A permit is awaited before the switches are pinned, so that a switch does not wait for the whole queue.
pub(crate) struct Permit {
    /// The protection that was on when the wait began.
    stock: Stock,
    /// The number of replicas at that time, which has decided whose mutex this is.
    replicas: u64,
    _mutex: Option<OwnedMutexGuard<()>>,
    _writer: Option<single_writer::Place>,
}

/// The locks on the stock that are not the database's own: mutexes, writers and leases.
pub(crate) struct StockLocks {
    writers: single_writer::Writers,
    has_lock_service: bool,
    switches: Arc<Switches>,
    health: Arc<Health>,
    journal: Arc<Journal>,
}

impl StockLocks {
    pub(crate) fn new(shared: &Shared, has_lock_service: bool) -> Self {
        let Shared { switches, health, journal, .. } = shared.clone();
        Self { writers: single_writer::Writers::default(), has_lock_service, switches, health, journal }
    }

    pub(crate) fn writers(&self) -> &single_writer::Writers {
        &self.writers
    }

    /// Waits for a product's mutex, or for the turn at its writer. Under the other protections, it returns at once.
    ///
    /// `client` decides which replica's mutex is taken. The wait is recorded for `order`, if there is one.
    pub(super) async fn permit(&self, product: &Product, client: u64, order: Option<u64>) -> Permit {
        let stock = self.switches.protections().stock;
        let replicas = self.switches.traffic().replicas;
        let mut permit = Permit { stock, replicas, _mutex: None, _writer: None };
        if stock == Stock::Mutex {
            let replica = replica_of(client, replicas);
            permit._mutex = Some(mutex::lock(&self.journal, product, replica, order).await);
        }
        if stock == Stock::SingleWriter {
            permit._writer = Some(self.writers.queue(&self.journal, product, order).await);
        }
        permit
    }
}

impl Permit {
    /// Whether the permit fits the settings that are now pinned. It does not if they were switched during the wait.
    pub(super) fn is_valid(&self, pinned: &Pinned) -> bool {
        if self.stock != pinned.protections.stock {
            return false;
        }
        // Each replica has its own mutex, so with another number of replicas this may be the wrong one.
        self.stock != Stock::Mutex || self.replicas == pinned.replicas
    }
}

/// The replica of a client. Successive clients go to the replicas in turn.
pub(super) fn replica_of(client: u64, replicas: u64) -> u8 {
    u8::try_from(client % replicas).unwrap_or(0)
}
