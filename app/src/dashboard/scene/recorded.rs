//! Chooses the source of a scene's plays: a live shop, or in a static site the files that the export has recorded.

use leptos::prelude::*;
use model::shop::{PlayState, ScenePlay, SceneRequest};

use crate::client::shops;
use crate::client::transport::{self, Failure, Method};
use crate::dashboard::setup::PageRequest;
use crate::dashboard::state::{LiveStatus, Measurements, Shop, ShopConnection};
use crate::dashboard::{banners, session, testids};
use crate::platform::reactive::effect;
use crate::platform::static_site::StaticSite;

/// Connects the page to its source once it runs in a browser, which enables its buttons.
pub fn connect(shop: Shop, request: PageRequest) {
    match StaticSite::current() {
        Some(site) => {
            shop.status.show_recorded_engines(site.scene_engines);
            effect(move || shop.connection.go_live());
        }
        None => effect(move || untrack(|| session::open(shop, request.clone(), false))),
    }
}

/// Says that the plays are recordings, or else shows the state of the connection.
pub fn badge(connection: ShopConnection, status: LiveStatus, measurements: Measurements) -> AnyView {
    if StaticSite::current().is_none() {
        return banners::badge(connection, status, measurements);
    }
    view! { <span class="dash-status" data-testid=testids::STATUS data-tone="idle">"Recorded"</span> }
        .into_any()
}

/// Opens or plays a side. A recorded play arrives whole.
pub async fn play(shop: &str, request: &SceneRequest) -> Result<ScenePlay, Failure> {
    if StaticSite::current().is_none() {
        return shops::scene(shop, request).await;
    }
    let side = request.side.unwrap_or(0);
    if !request.play {
        return Ok(ScenePlay::new(1, &request.scene, side, PlayState::Ready));
    }
    let file = transport::call(Method::Get, &StaticSite::play_path(&request.scene, side), None).await;
    file.map_err(|_| {
        Failure::new("The recording could not be loaded. Check your connection, and try again.".to_owned())
    })?
    .parse()
}
