//! Sets the rules for previews, the home page's shops. They have places of their own, and stop soon after
//! their page has left them.

use std::time::Duration;

use model::shop::{Settings, Traffic};
use tokio::time::sleep;

use crate::host::shop::Shop;
use crate::host::shops::Shops;
use crate::state::error::ShopError;
use crate::state::validation;

/// The most previews on one server. They do not count among [`crate::SHOPS_MAX`].
pub const PREVIEWS_MAX: usize = 8;
/// A preview is stopped this long after its page has left, or its last request.
pub const PREVIEW_UNWATCHED_MAX: Duration = Duration::from_secs(5);
/// How long a preview waits for its page to connect, which is slow on a busy machine.
const PAGE_WAIT_MAX: Duration = Duration::from_secs(30);
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// The traffic of every preview.
const TRAFFIC: Traffic = Traffic { random_faults: true, ..Traffic::DEFAULT };

/// The settings of a preview. A request for other traffic or engines than a preview has is refused.
pub(super) fn settings(requested: Settings) -> Result<Settings, ShopError> {
    validation::preview(&requested, TRAFFIC)?;
    Ok(Settings { traffic: TRAFFIC.into(), ..requested })
}

/// Stops a preview once its page has left, or has never come. A preview that was kept is left alone.
pub(super) async fn stop_once_unwatched(shops: Shops, shop: Shop) {
    while shops.is_preview(shop.id()) {
        if shop.audience().has_left_for(PREVIEW_UNWATCHED_MAX) || shop.unwatched_for() >= Some(PAGE_WAIT_MAX)
        {
            return shop.stop().await;
        }
        sleep(LOOK_EVERY).await;
    }
}
