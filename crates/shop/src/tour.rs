//! Records the tour and the lessons' scenes on shops of their own, so that pages can play them without a running system.

use futures::future::join_all;
use model::shop::scenes::{self, SideSpec};
use model::shop::{ActionResult, Settings, TourRecording, TourStop, Trace};

use super::scenes::{SCENE_LEASE_MS, SideRunner};
use super::{Limits, System, SystemError, Systems};
use lab_runner::runs::{Lab, Priority};

/// Plays one side of a scene on a new shop, and returns the result and the traces of each trigger. The last trigger has
/// the traces of all orders.
///
/// # Errors
/// When the shop cannot start, refuses a trigger, or does not settle in time.
pub async fn record_side(lab: Lab, side: &SideSpec) -> Result<Vec<(ActionResult, Vec<Trace>)>, SystemError> {
    on_new_system(lab, side.settings(), |system| async move { player(&system).play(side).await }).await
}

/// Runs the tour's triggers on SQLite and the embedded broker, and returns their traces.
///
/// # Errors
/// When a shop cannot start, or does not settle in time.
pub async fn record_tour(lab: Lab) -> Result<TourRecording, SystemError> {
    let scenes = scenes::TOUR.map(|scene| {
        on_new_system(lab.clone(), scene.sides[0].settings(), move |system| {
            record_stops(system, TourStop::all_of(scene))
        })
    });
    let mut recording = TourRecording::default();
    for stops in join_all(scenes).await {
        recording.stops.extend(stops?);
    }
    Ok(recording)
}

async fn record_stops(system: System, stops: Vec<TourStop>) -> Result<Vec<Vec<Trace>>, SystemError> {
    let mut recorded = Vec::new();
    for stop in stops {
        system.change(stop.protections.into()).await?;
        let (_, traces) = player(&system).press(&stop.trigger, stop.adds_order).await?;
        recorded.push(traces);
    }
    Ok(recorded)
}

/// A player that shows its progress to no one.
fn player(system: &System) -> SideRunner<impl FnMut(&[ActionResult], &[Trace])> {
    SideRunner::new(system.parts(), |_: &[ActionResult], _: &[Trace]| ())
}

/// Starts a system for one recording, and stops it however the recording ends.
pub(crate) async fn on_new_system<T, F: Future<Output = Result<T, SystemError>>>(
    lab: Lab,
    settings: Settings,
    record: impl FnOnce(System) -> F,
) -> Result<T, SystemError> {
    let systems = Systems::with_lease(lab, Limits::default(), SCENE_LEASE_MS);
    let recorded = record(systems.start(settings, Priority::InTurn).await?).await;
    systems.close().await;
    recorded
}
