//! Makes one event of an order unreadable, so that it becomes a dead letter.

use std::sync::Arc;

use lab::shop::Ordering;

use super::{Strike, Trigger, aim};
use crate::shop::SystemError;
use crate::shop::progress::TargetedFault;
use crate::shop::schema::LAST_VERSION;
use crate::shop::state::Shop;

/// A poison message is refused while this many dead letters wait.
const DEAD_LETTERS_MAX: u64 = 1_000;

pub struct Poison;

impl Trigger for Poison {
    fn announcement(&self) -> String {
        "Poison message".into()
    }

    fn check(&self, shop: &Shop) -> Result<(), SystemError> {
        if shop.network.dead_letter_count() >= DEAD_LETTERS_MAX {
            return Err(SystemError::NotNow(format!(
                "{DEAD_LETTERS_MAX} dead letters wait, the most that may; redrive them first."
            )));
        }
        shop.health.check_database()
    }

    fn strike<'a>(&'a self, shop: &'a Arc<Shop>, number: u64) -> Strike<'a> {
        // The price of the buffer shows only if another event follows the dead letter.
        let has_buffer = shop.switches.protections().ordering == Ordering::Buffer;
        let version = if has_buffer { LAST_VERSION - 1 } else { LAST_VERSION };
        Box::pin(aim(shop, number, Some(TargetedFault::Poison { version })))
    }
}
