//! Makes one event of an order unreadable, so that it becomes a dead letter.

use model::shop::Ordering;

use super::Strike;
use crate::faults::network::ShopNetwork;
use crate::state::error::ShopError;
use crate::state::progress::TargetedFault;
use crate::state::schema::LAST_VERSION;

pub(super) fn strike(network: &ShopNetwork) -> Result<Strike, ShopError> {
    network.check_room_for_dead_letters()?;
    Ok(Strike::new("Poison message", |press| async move {
        // The cost of the buffer shows only if another event follows the dead letter.
        let has_buffer = press.protections().ordering == Ordering::Buffer;
        let version = if has_buffer { LAST_VERSION - 1 } else { LAST_VERSION };
        press.aim(Some(TargetedFault::Poison { version })).await.map(drop)
    }))
}
