//! Keeps the side and the engines of each scene, for a learner who visits another page of its subject and returns.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::EngineCard;
use serde::{Deserialize, Serialize};

use super::playback::Playback;
use super::route::Stop;
use super::talk;
use crate::dashboard::scene_link::scene_address;
use crate::dashboard::setup::{SCENE_KEY, Setup};
use crate::labs::state::draft::SUBJECT_KEY;
use crate::learn::path::PATH_KEY;
use crate::learn::subject::{Page, Subject};
use crate::platform::browser::{self, work};
use crate::platform::reactive::effect;
use crate::routes::address::{self, Pairs};

/// A scene as the learner has left it.
#[derive(Serialize, Deserialize)]
struct Kept {
    side: usize,
    /// The engines that differ from the defaults, by port.
    engines: Pairs,
}

/// Stores each change of the side or the engines, unless the page watches another's shop.
pub fn keep(Playback { shop, stop, .. }: Playback) {
    effect(move || {
        if shop.connection.named_shop.with(Option::is_some) {
            return;
        }
        let Stop { scene, index } = stop.get();
        let kept = Kept { side: index, engines: shop.status.setup.get().engine_pairs() };
        work::save(&scene_address(scene, Vec::new()), &kept);
    });
}

/// If the learner returns to the scene, puts its engines into `setup` and returns its side.
pub fn resume(scene: &'static SceneSpec, setup: &mut Setup, cards: &[EngineCard]) -> Option<Stop> {
    if !is_return(scene) {
        return None;
    }
    let Kept { side, engines } = work::load(&scene_address(scene, Vec::new()))?;
    for (port, name) in engines {
        // The server may have been restarted without this engine.
        if cards.iter().any(|card| card.port == port && card.name == name && card.available) {
            setup.set_engine(&port, name);
        }
    }
    Stop::new(scene, side)
}

/// Whether the learner comes from another page of the scene's subject, by a link that asks for nothing in particular.
/// Any other link, and a talk, must open the scene on its bug.
fn is_return(scene: &SceneSpec) -> bool {
    let Some(previous) = browser::previous_path() else { return false };
    let is_plain =
        address::query().iter().all(|(key, _)| [SCENE_KEY, SUBJECT_KEY, PATH_KEY].contains(&key.as_str()));
    let subject = Subject::of(Page::Scene, scene.name);
    is_plain && !talk::is_on() && subject.is_some_and(|subject| subject.has_page_at(&previous))
}
