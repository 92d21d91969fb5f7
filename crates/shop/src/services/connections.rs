//! Pools the order service's connections, and replaces a connection that has failed.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;
use std::time::Duration;

use lab_runner::context::{ActorContext, Halt};
use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::sleep;

use crate::state::switches::{Pinned, Switches};

/// The wait between two tries to reach an engine. An actor tries for as long as its shop runs.
pub(crate) const RECONNECT_EVERY: Duration = Duration::from_millis(200);

/// How often the relay and the consumers poll while all orders have settled. A new event wakes them at once.
pub(crate) const IDLE_POLL_EVERY: Duration = Duration::from_secs(1);

/// The order service's connections. Requests borrow them, first come first served.
pub(crate) struct Pool {
    idle: Arc<Mutex<Vec<ActorContext>>>,
    /// Has one permit for each idle connection.
    free: Arc<Semaphore>,
    /// The queue of operations that have not started.
    entrance: tokio::sync::Mutex<()>,
}

/// A borrowed connection, which returns to the pool when it is dropped.
pub(crate) struct Worker {
    ctx: Option<ActorContext>,
    idle: Arc<Mutex<Vec<ActorContext>>>,
    _permit: Option<OwnedSemaphorePermit>,
}

impl Pool {
    pub(crate) fn new(contexts: Vec<ActorContext>) -> Self {
        let free = Arc::new(Semaphore::new(contexts.len()));
        Self { free, idle: Arc::new(Mutex::new(contexts)), entrance: tokio::sync::Mutex::new(()) }
    }

    /// Waits for a connection, and pins the protections for one operation on it.
    pub(super) async fn start_operation(&self, switches: &Switches) -> (Pinned, Worker) {
        // New operations wait one at a time, so that those in progress go first. An order that had read the stock and
        // then waited behind a full queue would almost always meet a conflict.
        let _turn = self.entrance.lock().await;
        loop {
            let pinned = switches.pin_service().await;
            tokio::select! {
                biased;
                worker = self.borrow() => return (pinned, worker),
                // Unpin, and let the switch go first. Otherwise it would have to wait for the whole queue.
                () = switches.until_service_switch_waits() => {}
            }
        }
    }

    /// Waits for a connection. An operation that is in progress calls this, and so skips the queue of new ones.
    pub(super) async fn borrow(&self) -> Worker {
        let permit = self.free.clone().acquire_owned().await.ok();
        let ctx = self.idle.lock().pop();
        if ctx.is_none() {
            // The pool is closed, and the caller's task is being cancelled.
            std::future::pending::<()>().await;
        }
        Worker { ctx, idle: self.idle.clone(), _permit: permit }
    }

    /// Closes the connections.
    pub(crate) fn close(&self) {
        self.idle.lock().clear();
    }
}

impl Deref for Worker {
    type Target = ActorContext;

    fn deref(&self) -> &ActorContext {
        self.ctx.as_ref().expect("a worker has its context until it is dropped")
    }
}

impl DerefMut for Worker {
    fn deref_mut(&mut self) -> &mut ActorContext {
        self.ctx.as_mut().expect("a worker has its context until it is dropped")
    }
}

impl Drop for Worker {
    fn drop(&mut self) {
        if let Some(ctx) = self.ctx.take() {
            self.idle.lock().push(ctx);
        }
    }
}

/// Returns when the context has a working connection without an open transaction.
pub(crate) async fn recover(ctx: &mut ActorContext, halt: &Halt) {
    // If the database has only refused a statement, the connection still works, and a rollback is enough.
    if matches!(halt, Halt::Refused(_)) && ctx.rollback().await.is_ok() {
        return;
    }
    if let Halt::Broken(error) = halt {
        tracing::debug!(%error, "a step of a system failed");
        sleep(RECONNECT_EVERY).await;
    }
    while !ctx.replace_connection().await {
        sleep(RECONNECT_EVERY).await;
    }
}
