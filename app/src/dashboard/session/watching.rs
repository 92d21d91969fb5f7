//! Moves a watcher between the full dashboard and the view of a scene, as the watched shop does.

use leptos::prelude::*;

use crate::client::shops::TEACHER;
use crate::dashboard::PAGE;
use crate::dashboard::setup::{SCENE_KEY, SHOP_KEY};
use crate::dashboard::state::{Layout, Phase, Results, ShopConnection};
use crate::platform::reactive::effect;
use crate::routes::address::{PRESENT_KEY, encode};

/// Loads the other view when the watched shop has a scene and this page does not, or the reverse.
pub fn keep_matching_view(connection: ShopConnection, results: Results, layout: Layout) {
    let mut is_leaving = false;
    effect(move || {
        let shop = connection.named_shop.get();
        let is_watcher =
            !connection.is_follower && (!connection.is_owner.get() || shop.as_deref() == Some(TEACHER));
        let scene = results.play.with(|play| play.as_ref().map(|play| play.scene.clone()));
        if is_leaving
            || !is_watcher
            || connection.phase.get() != Phase::Live
            || scene.is_some() == connection.is_for_scenes
        {
            return;
        }
        let optional = [
            (SCENE_KEY, scene),
            (SHOP_KEY, shop.or_else(|| Some(TEACHER.to_owned()))),
            (PRESENT_KEY, layout.is_presenting.get().then(|| "1".to_owned())),
        ];
        let pairs: Vec<_> =
            optional.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?))).collect();
        is_leaving = window().location().replace(&[PAGE, &encode(&pairs)].concat()).is_ok();
    });
}
