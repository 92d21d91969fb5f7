//! The inbox: an event's id commits with its effects, so a second delivery finds the id and does nothing.

use model::journal::event::Message;
use model::shop::Dedup;

use lab_runner::context::{ActorContext, Halt};

/// Whether the event is to be handled. The id is inserted in the consumer's open transaction.
pub(crate) async fn admits(ctx: &mut ActorContext, event: &Message, dedup: Dedup) -> Result<bool, Halt> {
    match dedup {
        Dedup::None => Ok(true),
        Dedup::Inbox => ctx.remember(event).await,
    }
}
