//! Records the tour and the lessons' scenes on shops of their own, so that pages can play them without a running shop.

use futures::future::join_all;
use model::shop::scenes::{self, SideSpec};
use model::shop::{ActionResult, Settings, TourRecording, TourStop, Trace};

use super::scenes::{SCENE_LEASE_MS, SideRunner};
use super::{Limits, Shop, ShopError, Shops};
use lab_runner::runs::{LabRunner, Priority};

/// Plays one side of a scene on a new shop, and returns the result and the traces of each trigger. The last trigger has
/// the traces of all orders.
///
/// # Errors
/// When the shop cannot start, refuses a trigger, or does not settle in time.
pub async fn record_side(
    lab: LabRunner,
    side: &SideSpec,
) -> Result<Vec<(ActionResult, Vec<Trace>)>, ShopError> {
    on_new_shop(lab, side.settings(), |shop| async move { player(&shop).play(side).await }).await
}

/// Runs the tour's triggers on SQLite and the embedded broker, and returns their traces.
///
/// # Errors
/// When a shop cannot start, or does not settle in time.
pub async fn record_tour(lab: LabRunner) -> Result<TourRecording, ShopError> {
    let scenes = scenes::TOUR.map(|scene| {
        on_new_shop(lab.clone(), scene.sides[0].settings(), move |shop| {
            record_stops(shop, TourStop::all_of(scene))
        })
    });
    let mut recording = TourRecording::default();
    for stops in join_all(scenes).await {
        recording.stops.extend(stops?);
    }
    Ok(recording)
}

async fn record_stops(shop: Shop, stops: Vec<TourStop>) -> Result<Vec<Vec<Trace>>, ShopError> {
    let mut recorded = Vec::new();
    for stop in stops {
        shop.change(stop.protections.into()).await?;
        let (_, traces) = player(&shop).press(&stop.trigger, stop.adds_order).await?;
        recorded.push(traces);
    }
    Ok(recorded)
}

/// A player that shows its progress to no one.
fn player(shop: &Shop) -> SideRunner<impl FnMut(&[ActionResult], &[Trace])> {
    SideRunner::new(shop.parts(), |_: &[ActionResult], _: &[Trace]| ())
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
