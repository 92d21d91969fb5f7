//! Records the lessons' scenes on shops of their own, so that pages can play them without a running shop.

use std::sync::Arc;

use lab_runner::runs::LabRunner;
use model::shop::scenes::SideSpec;
use model::shop::{ActionResult, ScenePlay, Settings, Trace};
use uuid::Uuid;

use crate::experiments::scenes::{SCENE_LEASE_MS, SideRunner};
use crate::instance::detached;
use crate::instance::owner::Owner;
use crate::instance::resources::Site;
use crate::instance::running::Instance;
use crate::state::error::ShopError;
use crate::state::limits::Limits;
use crate::state::validation;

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
pub(super) async fn on_new_shop<T, F: Future<Output = Result<T, ShopError>>>(
    lab: LabRunner,
    settings: Settings,
    record: impl FnOnce(Arc<Instance>) -> F,
) -> Result<T, ShopError> {
    validation::settings(&settings)?;
    let id = Uuid::now_v7().to_string();
    let site = Site { lab, limits: Limits::default(), lease_ms: SCENE_LEASE_MS };
    // If the caller stops waiting, the shop still starts. Nobody uses it then, so it later stops by itself.
    let shop = detached(async move {
        let shop = Instance::start(id, settings, &site, Box::new(Recording)).await?;
        tokio::spawn(shop.clone().keep_sampling(|| ()));
        Ok(shop)
    })
    .await?;
    let recorded = record(shop.clone()).await;
    shop.stop().await;
    recorded
}

/// The owner of a shop that shares no limit with others, and whose feed nobody watches.
struct Recording;

impl Owner for Recording {
    fn reserve_traffic(&self, _orders_per_s: u64) -> Result<(), ShopError> {
        Ok(())
    }

    fn lease_ms(&self) -> Result<u64, ShopError> {
        Ok(SCENE_LEASE_MS)
    }

    fn release(&self) {}

    fn is_overloaded(&self) -> bool {
        false
    }

    fn scene(&self) -> Option<ScenePlay> {
        None
    }

    fn take_unsent_scene(&self) -> Option<ScenePlay> {
        None
    }
}
