//! Publishes the dead letters again, in a readable form.

use std::sync::Arc;

use super::held_orders::Messaging;
use super::{Strike, Turn};
use crate::state::error::ShopError;

pub(crate) fn strike(turn: Turn, messaging: Arc<Messaging>) -> Strike {
    Strike::new("Redrive of the dead letters", |press| async move {
        let _alone = turn.lock().await;
        messaging.redrive(press.number).await.map_err(|error| ShopError::Unavailable(error.into_sentence()))
    })
    .needing_both_links()
}
