//! Publishes the dead letters again, in a readable form.

use std::sync::Arc;

use super::{Strike, Trigger};
use crate::backends::broker::Broker;
use crate::backends::store::BackendError;
use crate::shop::SystemError;
use crate::shop::schema::order_of;
use crate::shop::state::Shop;

pub struct Redrive;

impl Trigger for Redrive {
    fn announcement(&self) -> String {
        "Redrive of the dead letters".into()
    }

    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        shop.health.check_links()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        Box::pin(async move {
            let _alone = shop.turns.redrive.lock().await;
            let unavailable = |error: BackendError| SystemError::Unavailable(error.into_sentence());
            for letter in shop.network.dead_letters().await.map_err(unavailable)? {
                shop.results.add(number, order_of(&letter.message.key));
                shop.network.redrive(&letter, 0).await.map_err(unavailable)?;
            }
            Ok(())
        })
    }
}
