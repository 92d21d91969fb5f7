//! Runs the home page's shops. They have places of their own, and stop soon after their page has left them.

use std::time::Duration;

use lab_runner::runs::Priority;
use model::shop::{Settings, Traffic};
use tokio::time::sleep;

use crate::host::registry::{Shops, detached};
use crate::host::shop::Shop;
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

impl Shops {
    /// Starts a preview, which stays one until it is kept.
    ///
    /// # Errors
    /// As [`Self::start`], when the settings ask for other traffic or engines than a preview has, and when the
    /// server has no place for another preview.
    pub async fn start_preview(&self, settings: Settings, rank: Priority) -> Result<Shop, ShopError> {
        validation::preview(&settings, TRAFFIC)?;
        let settings = Settings { traffic: TRAFFIC.into(), ..settings };
        let shops = self.clone();
        detached(async move {
            let shop = shops.start_as(settings, rank, true).await?;
            tokio::spawn(shops.stop_once_unwatched(shop.clone()));
            Ok(shop)
        })
        .await
    }

    async fn stop_once_unwatched(self, shop: Shop) {
        while self.is_preview(shop.id()) {
            if shop.audience().has_left_for(PREVIEW_UNWATCHED_MAX)
                || shop.unwatched_for() >= Some(PAGE_WAIT_MAX)
            {
                return shop.stop().await;
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Whether the shop with this id runs as a preview.
    pub fn is_preview(&self, id: &str) -> bool {
        self.0.places().get(id).is_some_and(|place| place.is_preview)
    }

    /// Turns a preview into an ordinary shop.
    ///
    /// # Errors
    /// When the server has no place for one more, or the preview has stopped.
    pub async fn keep(&self, id: &str) -> Result<(), ShopError> {
        let replaced = {
            let mut places = self.0.places();
            let replaced = self.0.make_room(&places, places.get(id).ok_or(ShopError::Stopped)?.rank)?;
            replaced.as_ref().map(|shop| places.remove(shop.id()));
            places.entry(id.to_owned()).and_modify(|place| place.is_preview = false);
            replaced
        };
        detached(async move {
            super::registry::stop_replaced(replaced).await;
            Ok(())
        })
        .await
    }
}
