//! The outbox: an event is a row that commits with its order, so there is never one without the other. The relay
//! publishes the row later.

use std::sync::Arc;

use lab_runner::context::{ActorContext, Halt};
use model::journal::event::Message;
use tokio::sync::Notify;

use crate::state::clock::Clock;
use crate::state::progress::Progress;
use crate::state::shared::Shared;

/// The outbox of one shop.
pub(crate) struct Outbox {
    written: Notify,
    progress: Arc<Progress>,
    clock: Clock,
}

impl Outbox {
    pub(crate) fn new(shared: &Shared) -> Self {
        Self { written: Notify::new(), progress: shared.progress.clone(), clock: shared.clock }
    }

    /// Inserts an event into the outbox, in the order's open transaction. The row has the event's id, key, version and
    /// status, and a `state` that says that it is unsent.
    pub(crate) async fn write(
        &self,
        ctx: &mut ActorContext,
        order: u64,
        event: &Message,
    ) -> Result<(), Halt> {
        self.progress.queued(order, event.version, self.clock.now_ms());
        ctx.put_into_outbox(event).await
    }

    /// Tells the relay that a row has committed, as `NOTIFY` would.
    pub(crate) fn wake_relay(&self) {
        self.written.notify_one();
    }

    pub(crate) async fn until_written(&self) {
        self.written.notified().await;
    }
}
