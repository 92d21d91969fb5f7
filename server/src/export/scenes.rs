//! Records every side of every scene, by playing it on a shop as the live page does.

use std::time::Duration;

use app::platform::static_site::StaticSite;
use indicatif::ProgressBar;
use lab_runner::Priority;
use model::shop::scenes::SceneSpec;
use model::shop::{EngineNames, PlayState, ScenePlay, SceneRequest};
use shop::Shop;

use super::Files;
use super::recordings::with_attempts;
use crate::state::AppState;

/// The database of the scenes, if the export has it. SQLite has no row locks to show.
const PREFERRED_STORE: &str = "postgres";
const POLL_EVERY: Duration = Duration::from_millis(20);
/// The engine ends a play long before this many polls.
const POLLS_MAX: usize = 10_000;

/// Returns a file for each side, and the engines on which the sides ran.
pub(super) async fn record_all(
    state: &AppState,
    progress: &ProgressBar,
) -> Result<(Files, EngineNames), String> {
    progress.inc_length(SceneSpec::all().map(|scene| scene.sides.len() as u64).sum());
    let mut settings = SceneSpec::first().sides[0].settings();
    if state.lab.catalog().engines_of("store").any(|store| store.available && store.name == PREFERRED_STORE) {
        PREFERRED_STORE.clone_into(&mut settings.engine.store);
    }
    let started = state.shops.start(settings, Priority::First).await;
    let shop = started.map_err(|error| format!("The shop for the scenes did not start. {error}"))?;
    // The engine stops a shop that has no watcher.
    let _watcher = shop.watch();
    let mut files = Files::new();
    for scene in SceneSpec::all() {
        for (index, side) in scene.sides.iter().enumerate() {
            let play = with_attempts(|| play(&shop, scene, index)).await;
            let play = play.map_err(|cause| {
                format!("The scene {} ({}) was not recorded. {cause}", scene.name, side.label)
            })?;
            let json = serde_json::to_vec(&play).map_err(|error| error.to_string())?;
            files.insert(StaticSite::data_file(&StaticSite::play_path(scene.name, index)), json);
            progress.inc(1);
        }
    }
    let engines = shop.report().versions;
    shop.stop().await;
    Ok((files, engines))
}

/// Plays a side to its end. The engine fails a play whose verdict is not the one that the scene describes.
async fn play(shop: &Shop, scene: &SceneSpec, side: usize) -> Result<ScenePlay, String> {
    shop.open_scene(&SceneRequest::new(scene.name, side, true)).map_err(|error| error.to_string())?;
    for _ in 0..POLLS_MAX {
        match shop.scene() {
            Some(play) if play.state == PlayState::Ended => return Ok(play),
            Some(ScenePlay { error: Some(error), .. }) => return Err(error),
            _ => tokio::time::sleep(POLL_EVERY).await,
        }
    }
    Err("The play did not end in time.".to_owned())
}
