//! Records the lessons' scenes on shops of their own, so that pages can play them without a running shop.

use lab_runner::runs::{LabRunner, Priority};
use model::shop::scenes::SideSpec;
use model::shop::{ActionResult, Settings, Trace};

use crate::experiments::scenes::{SCENE_LEASE_MS, SideRunner};
use crate::host::registry::Shops;
use crate::host::shop::Shop;
use crate::state::error::ShopError;
use crate::state::limits::Limits;

/// Plays one side of a scene on a new shop, and returns the result and the traces of each trigger. The last trigger has
/// the traces of all orders.
///
/// # Errors
/// When the shop cannot start, refuses a trigger, or does not settle in time.
pub async fn record_side(
    lab: LabRunner,
    side: &SideSpec,
) -> Result<Vec<(ActionResult, Vec<Trace>)>, ShopError> {
    on_new_shop(lab, side.settings(), |shop| async move {
        SideRunner::new(shop.parts(), |_: &[ActionResult], _: &[Trace]| ()).play(side).await
    })
    .await
}

/// Starts a shop for one recording, and stops it however the recording ends.
pub(crate) async fn on_new_shop<T, F: Future<Output = Result<T, ShopError>>>(
    lab: LabRunner,
    settings: Settings,
    record: impl FnOnce(Shop) -> F,
) -> Result<T, ShopError> {
    let shops = Shops::with_lease(lab, Limits::default(), SCENE_LEASE_MS);
    let recorded = record(shops.start(settings, Priority::InTurn).await?).await;
    shops.close().await;
    recorded
}
