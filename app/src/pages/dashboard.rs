//! Lays out the live dashboard: a running shop with triggers, protections, results, charts and an audit.

mod buy;
mod card;
mod chart;
mod commands;
mod costs;
mod evidence;
mod flow;
mod head;
mod history;
mod integrity;
mod interrupted;
mod manual;
mod metrics;
mod notices;
mod offer;
mod pair;
mod race;
mod recorded;
mod rows;
mod sale;
pub(crate) mod scene_link;
mod scene_page;
mod scenes;
mod session;
mod settings;
mod setup;
mod state;
mod steps;
mod storage;
mod switches;
mod testids;
mod tips;
mod tour;
mod triggers;
mod verdict;
mod watching;
mod why;

use std::rc::Rc;
use std::sync::Arc;

use lab::shop::Metric;
use lab::wire::ViewState;
use leptos::prelude::*;

use self::card::ResultCard;
use self::costs::Costs;
pub use self::sale::class_sale;
pub(crate) use self::scene_page::list::all_scenes;
use self::setup::{BUY_KEY, Request, SALE_KEY, SYSTEM_KEY};
use self::state::Shop;
use super::frame::set_title;
use crate::pages::page_data::PageData;
use crate::parts::keys;
use crate::platform::reactive::{effect, flag, piece, text};
use crate::state::draft::{PRESENT_KEY, encode};
use crate::state::{address, following};
use crate::words::dashboard as words;

/// The page's path.
pub const PAGE: &str = "/dashboard";

/// In the server's context if the teacher has a running system. The document then says so, which saves the page a
/// request that would fail.
#[derive(Debug, Clone, Copy, Default)]
#[non_exhaustive]
pub struct TeachersSystem;

/// The dashboard, one of its scenes, or the customer's view of it.
pub fn show(PageData { catalog, .. }: PageData) -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let request = Request::read(&address::query());
    if let Some(name) = request.scene.clone() {
        return scene_page::show(&name, request);
    }
    let is_customer = address::initial_value(BUY_KEY).is_some();
    let has_settings = request.has_settings && request.system.is_none();
    let shop = Shop::new(&request);
    effect(move || untrack(|| session::open(shop, request.clone(), is_customer)));
    if is_customer {
        return buy::page(shop);
    }
    keep_address(shop);
    sync_followers(shop);
    listen_to_keys(shop);
    interrupted::resume_and_remember(shop);
    tour::prepare(shop, has_settings);
    scene_link::press_named_trigger(shop);
    let costs = Costs::new(shop, &catalog.engines);
    let shows_sale = Memo::new(move |_| shop.wants_sale.get() || shop.sale.with(Option::is_some));
    view! {
        <div
            class="dashboard"
            class:presenting=flag(move || shop.is_presenting.get())
            class:shows-sale=flag(move || shop.wants_sale.get())
            data-testid=testids::DASHBOARD
            data-phase=text(move || shop.phase.with(|phase| phase.name()))
            data-system=text(move || shop.id.get().unwrap_or_default())
            on:click=keys::blur_clicked_button
        >
            {head::head(shop, costs)}
            {head::banners(shop)}
            {tour::ending(shop)}
            {scene_page::list::invitation(shop)}
            {flow::diagram(shop)}
            {tips::tips(shop)}
            <div class="dash-bottom" class:has-sale=flag(move || shows_sale.get())>
                <ResultCard shop />
                {piece(move || {
                    let shows_sale = shows_sale.get();
                    untrack(|| if shows_sale { sale::panel(shop) } else { chart::panel(shop) })
                })}
                {metrics::tiles(shop)}
                {integrity::panel(shop)}
            </div>
            {settings::footer(shop)}
            {settings::dialog(shop, catalog.engines)}
            {why::dialog(shop)}
            {rows::dialog(shop)}
            {steps::dialog(shop)}
            {costs.dialog()}
        </div>
    }
    .into_any()
}

/// Keeps the settings in the address. A follower's address must stay the one that it was sent to.
fn keep_address(shop: Shop) {
    if following::is_follower() {
        return;
    }
    let pairs = move || {
        let named = shop.named_system.get().map(|id| (SYSTEM_KEY.to_owned(), id));
        let flags = [(SALE_KEY, shop.wants_sale.get()), (PRESENT_KEY, shop.is_presenting.get())];
        let flags = flags.into_iter().filter(|(_, is_on)| *is_on).map(|(key, _)| (key.into(), "1".into()));
        let mut setup = shop.setup.get();
        // The tour's switches and traffic are not the user's.
        if let Some(tour) = shop.tour.get_value().filter(|_| shop.is_touring.get()) {
            (setup.protections, setup.traffic) = (tour.protections, tour.traffic);
        }
        named.into_iter().chain(setup.pairs()).chain(flags).collect()
    };
    address::keep_updated(Arc::new(pairs), Arc::new(Vec::new));
}

/// Followers get the system, the selected tile (as `picked`) and `shown`: 0 while the page is frozen, or else the
/// sentence at which the scene is paused, from 1.
fn sync_followers(shop: Shop) {
    let player = shop.scenes.player;
    following::publish_changes(move || {
        let mut pairs = vec![(SYSTEM_KEY.to_owned(), shop.id.get().filter(|_| shop.is_owner.get())?)];
        if shop.wants_sale.get() {
            pairs.push((SALE_KEY.to_owned(), "1".to_owned()));
        }
        let picked = Some(shop.metric.get() as u64 + 1);
        // The end of a scene comes after its last sentence.
        let sentence = || player.sentence.get() as u64 + 1 + u64::from(player.has_ended.get());
        let shown = if shop.is_paused.get() { Some(0) } else { player.is_paused.get().then(sentence) };
        Some(([PAGE, &encode(&pairs)].concat(), ViewState { picked, shown, ..ViewState::default() }))
    });
    following::follow_presenter(move |look| {
        if let Some(metric) =
            Metric::ALL.iter().copied().find(|metric| Some(*metric as u64 + 1) == look.picked)
        {
            shop.metric.set(metric);
        }
        shop.pause(look.shown == Some(0));
        match look.shown {
            None => player.pause(false),
            Some(0) => {}
            Some(sentence) => player.go_to(usize::try_from(sentence - 1).unwrap_or(usize::MAX)),
        }
    });
}

fn listen_to_keys(shop: Shop) {
    keys::listen(Rc::new(move |event| {
        match event.key().as_str() {
            "p" => shop.is_presenting.update(|is_on| *is_on = !*is_on),
            " " => shop.pause(!shop.is_paused.get_untracked()),
            "Escape" if triggers::close_menu() || offer::close(shop).is_some() => {}
            "Escape" => shop.is_presenting.set(false),
            // A held key would fill the queue of commands.
            _ if event.repeat() => return false,
            verdict::KEY => verdict::take_step(shop),
            "ArrowLeft" => shop.scenes.player.back(),
            "ArrowRight" => shop.scenes.player.next(),
            key => return triggers::press_key(shop, key) || switches::press_key(shop, key),
        }
        true
    }));
}
