//! Makes one event of an order unreadable, so that it becomes a dead letter.

use model::shop::Ordering;

use super::Strike;
use crate::schema::LAST_VERSION;
use crate::{ShopError, ShopNetwork, TargetedFault};

/// A poison message is refused while this many dead letters wait.
const DEAD_LETTERS_MAX: u64 = 1_000;

pub(crate) fn strike(network: &ShopNetwork) -> Result<Strike, ShopError> {
    if network.dead_letter_count() >= DEAD_LETTERS_MAX {
        return Err(ShopError::NotNow(format!(
            "{DEAD_LETTERS_MAX} dead letters wait, the most that may; redrive them first."
        )));
    }
    Ok(Strike::new("Poison message", |press| async move {
        // The cost of the buffer shows only if another event follows the dead letter.
        let has_buffer = press.protections().ordering == Ordering::Buffer;
        let version = if has_buffer { LAST_VERSION - 1 } else { LAST_VERSION };
        press.aim(Some(TargetedFault::Poison { version })).await.map(drop)
    }))
}
