//! Lays out one scene on a live shop: its sentence, close-up, switch and code. The style is `style/pages/scene.css`.

pub(crate) mod clicker;
mod code;
mod controls;
mod delay;
mod delivery;
mod kept;
pub(crate) mod list;
mod manual;
mod playback;
mod prediction;
mod premise;
pub(crate) mod race;
mod recorded;
mod repairs;
mod requests;
mod route;
mod story;
mod tabs;
mod talk;
mod what_if;

use std::sync::Arc;

use leptos::prelude::*;
use model::journal::wire::ViewState;
use model::shop::PlayState;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::EngineCard;

use self::manual::{Manual, RACE_KEY};
use self::playback::{Pace, Playback, UNCONFIRMED};
use self::route::Stop;
use self::tabs::{TAB_KEY, Tab};
use self::what_if::{IDEA_KEY, WhatIf};
use super::dialogs::steps;
use super::scene_link::scene_address;
use super::setup::{PageRequest, SCENE_KEY, SHOP_KEY};
use super::state::Shop;
use super::text::{self, scenes};
use super::{banners, session, testids};
use crate::client::shops::TEACHER;
use crate::dashboard::stage::{self, Extras};
use crate::frame::keys;
use crate::frame::set_title;
use crate::labs::state::draft::SUBJECT_KEY;
use crate::learn::path::{PATH_KEY, Track, links};
use crate::learn::subject::{self, Page, Subject};
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, piece, piece_when, text};
use crate::routes::address::{self, PRESENT_KEY};
use crate::routes::following;
use crate::ui::labels::titled;
use crate::ui::widgets::Button;

const ABOUT: &str = "You are the broker. Deliver an order's events in any order, also twice, by button or with the keys 1, 2 and 3.";
const ABOUT_TEXT: &str =
    "Two customers buy the same product. You choose who goes next, by button or with the keys 1 and 2.";

/// The key that presses the primary button, here and on the console.
pub const NEXT_STEP_KEY: &str = "f";
/// Names the side's index, if that is not the side on which the scene opens.
const SIDE_KEY: &str = "side";
/// The keys of a scene's address, beside those of its shop.
pub const KEYS: [&str; 7] =
    [SIDE_KEY, RACE_KEY, delivery::DELIVER_KEY, PATH_KEY, SUBJECT_KEY, TAB_KEY, IDEA_KEY];

/// Renders the scene with this name.
pub fn show(name: &str, mut request: PageRequest, engines: &[EngineCard]) -> AnyView {
    let Some(scene) = SceneSpec::named(name).or_else(|| name.is_empty().then(SceneSpec::first)) else {
        set_title(|| titled(scenes::UNKNOWN));
        return list::unknown(name);
    };
    let resumed = kept::resume(scene, &mut request.setup, engines);
    let first = resumed.unwrap_or_else(|| first_stop(scene, &address::query(), &mut request.faults));
    request.setup.traffic.orders_per_s = 0;
    let shop = Shop::new(&request);
    let playback =
        Playback::new(shop, first, move |open| match shop.connection.named_shop.get().as_deref() {
            Some(TEACHER) => true,
            named => open == Some(first) && (named.is_some() || browser::is_reloaded()),
        });
    recorded::connect(shop, request);
    let stop = playback.stop;
    set_title(|| titled(scene.title));
    effect(move || document().set_title(&titled(stop.get().scene.title)));
    let manual = Manual::new(playback, first);
    let is_racing = Memo::new(move |_| manual.control.is_shown());
    let is_delivering = Memo::new(move |_| manual.delivery.is_shown());
    let about = move || match stop.get().scene.about {
        _ if is_racing.get() => ABOUT_TEXT,
        _ if is_delivering.get() => ABOUT,
        about => about,
    };
    let prediction = prediction::banner(playback, move || is_racing.get() || is_delivering.get());
    let what_if = WhatIf::new(playback);
    keep_address(playback, manual, what_if);
    kept::keep(playback);
    sync_followers(playback, what_if);
    controls::listen_to_keys(playback, manual, what_if);
    let position = move || {
        let number = SceneSpec::all().take_while(|scene| scene.name != stop.get().scene.name).count() + 1;
        scenes::position(number, SceneSpec::all().count())
    };
    view! {
        {piece(move || subject::strip(Page::Scene, stop.get().scene.name))}
        {controls::path_guide(playback)}
        <div
            class="scene-page"
            class:presenting=flag(move || shop.layout.is_presenting.get())
            data-testid=testids::DASHBOARD
            data-phase=text(move || shop.connection.phase.with(|phase| phase.name()))
            data-system=text(move || shop.connection.id.get().unwrap_or_default())
            data-scene=text(move || stop.get().scene.name)
            data-play=text(move || playback.state().name())
            on:click=keys::blur_clicked_button
        >
            <div class="scene-title">
                <h1>{text(move || stop.get().scene.title)}</h1>
                <span class="scene-position">{text(position)}</span>
                <p>{text(about)}</p>
                <div class="scene-tools">
                    {recorded::badge(shop.connection, shop.status, shop.measurements)}
                    <span class="quiet">{text(move || shop.status.versions.with(text::engines))}</span>
                    {postgres_button(shop, engines)}
                    {story::share(playback, manual, what_if)}
                    {banners::present_button(shop.layout)}
                </div>
            </div>
            <div class="scene-banners">{banners::all(shop)}{failure(playback)}{delay::banner(playback)}{prediction}</div>
            {piece_when(move || is_racing.get(), move || manual.stage())}
            {piece_when(move || is_delivering.get() && !is_racing.get(), move || delivery::stage(manual.delivery))}
            {piece_when(move || !is_racing.get() && !is_delivering.get(), move || stage(playback, manual, what_if))}
            {list::menu(playback)}
            {steps::dialog(shop.connection, shop.dialogs)}
        </div>
    }
    .into_any()
}

/// Offers to move the scene from SQLite to PostgreSQL, if the server has it.
fn postgres_button(shop: Shop, engines: &[EngineCard]) -> AnyView {
    let has_postgres = engines.iter().any(|card| card.name == "postgres" && card.available);
    let start = move || {
        let mut setup = shop.status.setup.get_untracked();
        setup.engine.store = "postgres".to_owned();
        session::start(shop, setup);
    };
    let button = move || {
        Button::new("scene-postgres", "Use PostgreSQL")
            .class("link-button live-only")
            .enabled(shop.connection.control_flag())
            .on_press(start)
    };
    piece_when(move || has_postgres && shop.status.is_on_sqlite(), button).into_any()
}

/// The side that the address names, or else the scene's opening.
pub fn first_stop(scene: &'static SceneSpec, query: &[(String, String)], faults: &mut Vec<String>) -> Stop {
    let Some(side) = address::value(query, SIDE_KEY) else { return Stop::opening(scene) };
    side.parse().ok().and_then(|index| Stop::new(scene, index)).unwrap_or_else(|| {
        let valid = text::number_in(&(0..=scene.sides.len() as u64 - 1));
        faults.push(text::ignored(SIDE_KEY, &side, &valid));
        Stop::opening(scene)
    })
}

fn stage(playback: Playback, manual: Manual, what_if: WhatIf) -> AnyView {
    let player = playback.player;
    let extras = Extras {
        verdict: repairs::follow(playback),
        button: controls::primary_button(playback),
        tools: ().into_any(),
    };
    let is_playing = move || playback.state() == PlayState::Playing || !player.has_ended();
    view! {
        <div
            class="scene-stage panel"
            class:lists-ideas=flag(move || what_if.is_listed())
            class:has-idea=flag(move || what_if.is_open())
            data-testid="stage"
            data-playing=text(move || is_playing().to_string())
        >
            {stage::head(player, Some(extras))}
            <div class="scene-picture" id=playback::PICTURE>{stage::picture_alone(player)}</div>
            {piece_when(move || what_if.is_open(), move || what_if::stage::show(what_if))}
            {premise::show(playback)}
            {controls::row(playback, manual, what_if)}
            {code::panel(playback, what_if)}
        </div>
    }
    .into_any()
}

/// Says why a play has no verdict.
fn failure(playback: Playback) -> AnyView {
    let error = Memo::new(move |_| playback.play.with(|play| play.error.clone()));
    let banner = |error: String| {
        view! { <div class="dash-banner" data-tone="bad" role="alert" data-testid="scene-failure"><p>{no_verdict(&error)}</p></div> }
    };
    piece(move || error.get().map(banner)).into_any()
}

/// Keeps the scene and its side in the address. A follower's address must stay the one that it was sent to.
fn keep_address(Playback { shop, stop, .. }: Playback, manual: Manual, what_if: WhatIf) {
    if shop.connection.is_follower {
        return;
    }
    let track = links::is_scene_on_path().then(Track::current);
    let pairs = move || {
        let Stop { scene, index } = stop.get();
        let subject = Subject::of(Page::Scene, scene.name).and_then(|subject| subject.key_on(Page::Scene));
        let optional = [
            (SCENE_KEY, Some(scene.name.to_owned())),
            (SIDE_KEY, (index != scene.first_side()).then(|| index.to_string())),
            (RACE_KEY, manual.is_on().then(|| "1".to_owned())),
            (delivery::DELIVER_KEY, manual.delivery.is_shown().then(|| "1".to_owned())),
            (PATH_KEY, track.map(|track| track.name().to_owned())),
            (SUBJECT_KEY, subject.map(str::to_owned)),
            (TAB_KEY, what_if.is_listed().then(|| Tab::WhatIf.name().to_owned())),
            (IDEA_KEY, what_if.chosen()),
            (SHOP_KEY, shop.connection.named_shop.get()),
            (PRESENT_KEY, shop.layout.is_presenting.get().then(|| "1".to_owned())),
        ];
        let own = optional.into_iter().filter_map(|(key, value)| Some((key.to_owned(), value?)));
        own.chain(shop.status.setup.get().engine_pairs()).collect()
    };
    address::keep_updated(Arc::new(pairs), Arc::new(Vec::new));
    effect(move || {
        browser::reload_on_history_change(Box::new(move |query| {
            let name = stop.get_untracked().scene.name;
            // A static site has the scene's name in the path.
            browser::path().ends_with(&format!("/{name}/"))
                || query.split(['?', '&']).any(|pair| pair.split_once('=') == Some((SCENE_KEY, name)))
        }));
    });
}

/// Followers get the shop, whose feed names the scene, and as `shown` the sentence at which the animation waits. Their
/// address stays the same for all scenes, so that they load the page once. `lit` has the open idea.
fn sync_followers(playback: Playback, what_if: WhatIf) {
    let Playback { shop, player, .. } = playback;
    following::publish_changes(move || {
        // A tab that is only prepared must not take the followers away from another.
        let has_played = playback.state() != PlayState::Ready
            || what_if.has_played()
            || shop.results.race.with(Option::is_some)
            || shop.results.recent.with(|results| results.iter().any(|result| result.ongoing));
        let id = shop.connection.id.get().filter(|_| shop.connection.is_owner.get() && has_played)?;
        let sentence = || player.sentence() as u64 + u64::from(player.has_ended());
        let (shown, picked) = (
            player.is_paused().then(sentence),
            playback.play.with(|play| Some(play.number).filter(|number| *number != UNCONFIRMED)),
        );
        let address = scene_address(SceneSpec::first(), vec![(SHOP_KEY.to_owned(), id)]);
        Some((
            address,
            ViewState { shown, picked, lit: Vec::from_iter(what_if.position()), ..ViewState::default() },
        ))
    });
    following::follow_presenter(move |look| {
        what_if.follow(look.lit.first().copied());
        playback.set_pace(
            look.shown.map_or(Pace::Reading, |sentence| Pace::At(sentence.try_into().unwrap_or(usize::MAX))),
        );
    });
}

fn no_verdict(reason: &str) -> String {
    format!("No verdict. {reason}")
}
