//! Runs the tour with real triggers, and puts the switches and the traffic back when it ends.
//!
//! Background orders stop meanwhile, so that the tour's missing protections harm only its own orders. The
//! settings are the defaults, for which its scenes are written.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::scenes::TOUR;
use model::shop::{Action, Link, OrderRequest, ProtectionsPatch, TourStop, Traffic, TrafficPatch};

use crate::client::shops;
use crate::dashboard::stage::sentences::Tone;
use crate::dashboard::state::commands::{Command, RESTORE};
use crate::dashboard::state::tour::Tour;
use crate::dashboard::state::{Phase, Shop, storage};
use crate::platform::browser::sleep;

const LOOK_EVERY_MS: u32 = 50;
/// The tour goes on after this many looks, even if a scene has no outcome: about twenty seconds.
const LOOKS_MAX: u32 = 400;

pub fn start(shop: Shop) {
    let (last_action, now_ms) = (shop.playlist.newest_action(), shop.status.clock_ms.get_untracked());
    let (number, setup) = (last_action + now_ms, shop.commands.expected_setup());
    let (protections, traffic) = (setup.protections, setup.traffic);
    for target in shop.status.down.with_untracked(|down| down.cut.clone()) {
        shop.commands.act(Action::Restore { target });
    }
    shop.commands.begin_tour(Tour {
        number,
        protections,
        traffic,
        last_action,
        has_cut_broker: false,
        scenes_played: 0,
    });
    let undo = shop.connection.id.get_untracked().map(|id| (id, protections));
    storage::set(storage::TOUR, &serde_json::to_string(&undo).unwrap_or_default());
    storage::set(storage::TOUR_TRAFFIC, &serde_json::to_string(&traffic).unwrap_or_default());
    shop.measurements.mark_tour(now_ms);
    let quiet = Traffic {
        orders_per_s: 0,
        automatic: false,
        random_faults: traffic.random_faults,
        ..Traffic::DEFAULT
    };
    shop.commands.enqueue(Command::Patch(TrafficPatch::from(quiet).into()));
    spawn_local(async move {
        let is_quiet = || {
            shop.commands.are_all_sent()
                && shop
                    .measurements
                    .sample
                    .with_untracked(|now| now.gauges.outbox_depth + now.gauges.consumer_lag == 0)
        };
        if !wait_in_tour(shop, number, is_quiet).await {
            return;
        }
        for scene in TOUR {
            for stop in TourStop::all_of(scene) {
                if !play_stop(shop, number, &stop).await {
                    return;
                }
            }
            shop.tour.finish_scene();
        }
        shop.commands.end_tour();
    });
}

/// Undoes a tour that was cut off when its page closed. Switches that the address names stay as they are.
pub fn undo_abandoned(shop: Shop, keeps_switches: bool) {
    let stored = storage::get(storage::TOUR)
        .and_then(|json| serde_json::from_str::<(String, ProtectionsPatch)>(&json).ok());
    let Some((_, protections)) =
        stored.filter(|(id, _)| shop.connection.id.get_untracked().as_ref() == Some(id))
    else {
        return;
    };
    storage::set(storage::TOUR, "");
    if untrack(|| shop.status.is_down(Link::Broker)) {
        shop.commands.enqueue(Command::Act(RESTORE));
    }
    if !keeps_switches {
        shop.commands.enqueue(Command::Patch(protections.into()));
        let stored = storage::get(storage::TOUR_TRAFFIC)
            .and_then(|json| serde_json::from_str::<TrafficPatch>(&json).ok());
        shop.commands.enqueue(Command::Patch(stored.unwrap_or(Traffic::DEFAULT.into()).into()));
    }
}

/// Orders the product of the scene's order once more, so that both stand under one stock row.
async fn add_order(shop: Shop, number: u64) {
    let product = || {
        shop.playlist.player.with_scene(|scene| {
            scene.traces.first()?.steps.iter().find_map(|step| step.product.as_ref().map(ToString::to_string))
        })
    };
    if wait_in_tour(shop, number, || product().is_some()).await
        && let Some(id) = shop.connection.id.get_untracked()
    {
        // If the order fails, the outbox only has fewer chips.
        let _ = shops::order(&id, &OrderRequest { product: product(), customer: None }).await;
    }
}

/// Plays one scene; false if the tour has ended meanwhile.
async fn play_stop(shop: Shop, number: u64, stop: &TourStop) -> bool {
    let before = shop.playlist.newest_action();
    shop.tour.begin_stop(matches!(stop.trigger, Action::Cut { .. }));
    shop.commands.enqueue(Command::Patch(stop.protections.into()));
    shop.commands.enqueue(Command::Act(stop.trigger.clone()));
    let result = move |read: fn(&model::shop::ActionResult) -> bool| {
        shop.results.recent.with_untracked(|results| {
            results
                .iter()
                .any(|result| result.action > before && result.trigger == stop.trigger && read(result))
        })
    };
    if !wait_in_tour(shop, number, || result(|_| true)).await {
        return false;
    }
    if stop.adds_order {
        add_order(shop, number).await;
    }
    let player = shop.playlist.player;
    let has_outcome =
        || untrack(|| player.has_ended() && player.with_shown(|shown| shown.caption.tone != Tone::Plain));
    wait_in_tour(shop, number, || has_outcome() && result(|result| result.settled || result.ongoing)).await;
    sleep(player.tour_pause_ms()).await;
    wait_in_tour(shop, number, || true).await
}

/// Waits for a condition, and for the end of a pause; false if the tour has ended meanwhile.
async fn wait_in_tour(shop: Shop, number: u64, is_met: impl Fn() -> bool) -> bool {
    let mut looks = 0;
    while looks < LOOKS_MAX {
        if matches!(shop.connection.phase.get_untracked(), Phase::Gone(_))
            || shop.connection.problem.with_untracked(Option::is_some)
        {
            shop.commands.end_tour();
        }
        if untrack(|| shop.tour.current()).is_none_or(|tour| tour.number != number) {
            return false;
        }
        if !untrack(|| shop.playlist.player.is_paused()) {
            if is_met() {
                break;
            }
            looks += 1;
        }
        sleep(LOOK_EVERY_MS).await;
    }
    true
}
