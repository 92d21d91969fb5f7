//! Lays out the console: a running shop with its flow, a card for each subject, and an audit.

mod cards;
mod clicker;
mod curve;
mod flow;
mod head;
mod integrity;
mod interrupted;
mod manual;
mod offer;
pub mod preview;
mod race;
mod result;
mod rewind;
mod sliders;
mod stage;
mod switches;
mod tables;
mod toolbar;
mod tour;
mod triggers;
mod verdict;

use std::rc::Rc;
use std::sync::Arc;

use leptos::prelude::*;
use model::journal::wire::ViewState;
use model::spec::catalog::EngineCard;

use super::compare::Compare;
use super::dialogs::{rows, settings, steps, why};
use super::scene::race::RaceControl;
use super::setup::{SALE_KEY, SHOP_KEY};
use super::state::Shop;
use super::{PAGE, banners, sale, scene, testids};
use crate::frame::keys;
use crate::platform::reactive::{flag, piece_when, text};
use crate::routes::address::{self, PRESENT_KEY, encode};
use crate::routes::following;

/// Renders the console. `has_settings` says whether the address names protections or traffic.
pub fn page(shop: Shop, engines: Vec<EngineCard>, has_settings: bool) -> AnyView {
    let compare = Compare::new(shop, &engines);
    keep_address(shop, compare);
    sync_followers(shop, compare);
    interrupted::resume_and_remember(shop.connection, shop.results, shop.playlist);
    tour::prepare(shop, has_settings);
    triggers::press_named_trigger(shop.connection, shop.measurements, shop.commands);
    let control = RaceControl::new(shop);
    listen_to_keys(shop, control);
    let sale_control = sale::SaleControl::new(shop);
    clicker::offer(shop, control, compare, sale_control);
    let shows_sale =
        Memo::new(move |_| shop.layout.wants_sale.get() || shop.status.sale.with(Option::is_some));
    // Only the browser knows whether it follows, so the class is set after hydration.
    let is_follower = RwSignal::new(false);
    Effect::new(move || is_follower.set(following::is_follower()));
    view! {
        <div
            class="dashboard"
            class:follows=flag(move || is_follower.get())
            class:presenting=flag(move || shop.layout.is_presenting.get())
            class:shows-sale=flag(move || shop.layout.wants_sale.get())
            data-testid=testids::DASHBOARD
            data-phase=text(move || shop.connection.phase.with(|phase| phase.name()))
            data-system=text(move || shop.connection.id.get().unwrap_or_default())
            on:click=keys::blur_clicked_button
        >
            {head::head(shop)}
            {banners::all(shop)}
            {tour::ending(shop.status, shop.tour)}
            <div class="console-first">
                {cards::summary(shop)}
                {stage::diagram(shop, control)}
                {cards::row(shop, control, compare)}
            </div>
            {toolbar::show(shop)}
            {piece_when(move || shows_sale.get(), move || untrack(|| sale::panel(sale_control)))}
            {result::show(shop)}
            {integrity::panels(shop)}
            {settings::footer(shop.connection)}
            {settings::dialog(shop, engines)}
            {why::dialog(shop)}
            {rows::dialog(shop)}
            {steps::dialog(shop.connection, shop.dialogs)}
            {compare.dialog()}
        </div>
    }
    .into_any()
}

/// Keeps the settings in the address. A follower's address must stay the one that it was sent to.
fn keep_address(shop: Shop, compare: Compare) {
    if following::is_follower() {
        return;
    }
    let pairs = move || {
        let named = shop.connection.named_shop.get().map(|id| (SHOP_KEY.to_owned(), id));
        let flags =
            [(SALE_KEY, shop.layout.wants_sale.get()), (PRESENT_KEY, shop.layout.is_presenting.get())];
        let flags = flags.into_iter().filter(|(_, is_on)| *is_on).map(|(key, _)| (key.into(), "1".into()));
        let mut setup = shop.status.setup.get();
        // The tour's switches and traffic are not the user's.
        if let Some(tour) = shop.tour.current() {
            setup.protections = tour.protections;
            setup.traffic = tour.traffic;
        }
        named.into_iter().chain(setup.pairs()).chain(flags).chain(compare.pairs()).collect()
    };
    address::keep_updated(Arc::new(pairs), Arc::new(Vec::new));
}

/// Followers get the shop, and `shown`: 0 while the page is frozen, or else the
/// sentence at which the scene is paused, from 1. `picked` is the open comparison.
fn sync_followers(shop: Shop, compare: Compare) {
    let player = shop.playlist.player;
    following::publish_changes(move || {
        let mut pairs =
            vec![(SHOP_KEY.to_owned(), shop.connection.id.get().filter(|_| shop.connection.is_owner.get())?)];
        if shop.layout.wants_sale.get() {
            pairs.push((SALE_KEY.to_owned(), "1".to_owned()));
        }
        pairs.extend(compare.pairs());
        // The end of a scene comes after its last sentence.
        let sentence = || player.sentence() as u64 + 1 + u64::from(player.has_ended());
        let shown =
            if shop.measurements.is_frozen.get() { Some(0) } else { player.is_paused().then(sentence) };
        Some((
            [PAGE, &encode(&pairs)].concat(),
            ViewState { shown, picked: compare.number(), ..ViewState::default() },
        ))
    });
    following::follow_presenter(move |look| {
        compare.watch(look.picked);
        shop.measurements.freeze(look.shown == Some(0));
        match look.shown {
            None => player.pause(false),
            Some(0) => {}
            Some(sentence) => player.go_to(usize::try_from(sentence - 1).unwrap_or(usize::MAX)),
        }
    });
}

fn listen_to_keys(shop: Shop, control: RaceControl) {
    keys::listen(Rc::new(move |event| {
        match event.key().as_str() {
            "p" => shop.layout.toggle_presenting(),
            " " => shop.measurements.freeze(!shop.measurements.is_frozen.get_untracked()),
            "Escape" if triggers::close_menu() || offer::close(shop.commands).is_some() => {}
            "Escape" if untrack(|| shop.playlist.shows_race()) => race::leave(control),
            "Escape" if untrack(|| shop.playlist.can_leave_scene()) => {
                flow::come_back(shop.playlist, shop.measurements)
            }
            "Escape" if untrack(|| shop.flow.moment()).is_some() => shop.flow.go_live(),
            "Escape" => shop.layout.stop_presenting(),
            // A held key would fill the queue of commands.
            _ if event.repeat() => return false,
            // In a race by hand, the digits are the buyers' numbers.
            key if let Some(buyer) = key.parse().ok().filter(|_| untrack(|| shop.playlist.shows_race())) => {
                control.step(buyer)
            }
            scene::NEXT_STEP_KEY => verdict::take_step(shop.measurements, shop.results, shop.commands),
            "ArrowLeft" | "ArrowRight" if untrack(|| shop.playlist.shows_flow()) => return false,
            "ArrowLeft" => shop.playlist.player.back(),
            "ArrowRight" => shop.playlist.player.next(),
            key => {
                return triggers::press_key(shop.status, shop.commands, key)
                    || switches::press_key(shop.status, shop.commands, key);
            }
        }
        true
    }));
}
