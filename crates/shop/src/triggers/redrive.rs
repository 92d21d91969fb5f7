//! Publishes the dead letters again, in a readable form.

use std::sync::Arc;

use lab_runner::backends::broker::Broker;
use lab_runner::backends::store::BackendError;

use super::{Strike, Turn};
use crate::faults::network::ShopNetwork;
use crate::observe::results::Results;
use crate::state::error::ShopError;
use crate::state::schema::order_of;

pub(super) fn strike(turn: Turn, network: Arc<ShopNetwork>, results: Arc<Results>) -> Strike {
    Strike::new("Redrive of the dead letters", |press| async move {
        let _alone = turn.lock().await;
        let unavailable = |error: BackendError| ShopError::Unavailable(error.into_sentence());
        for letter in network.dead_letters().await.map_err(unavailable)? {
            results.add(press.number, order_of(&letter.message.key));
            network.redrive(&letter, 0).await.map_err(unavailable)?;
        }
        Ok(())
    })
    .needing_both_links()
}
