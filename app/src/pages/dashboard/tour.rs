//! Runs the tour with real triggers, and puts the switches and the traffic back when it ends.
//!
//! Background orders stop meanwhile, so that the tour's missing protections harm only its own orders.

use std::collections::VecDeque;

use lab::shop::scenes::TOUR;
use lab::shop::{Action, Link, OrderRequest, Patch, Protections, ProtectionsPatch, TourStop, Traffic};
use leptos::ev::{click, keydown};
use leptos::prelude::*;
use leptos::task::spawn_local;
use wasm_bindgen::JsCast;

use super::commands::Command;
use super::scene_link::scene_address;
use super::state::{Phase, Shop};
use super::{storage, testids};
use crate::client::systems;
use crate::parts::shop_stage::change;
use crate::parts::widgets::Button;
use crate::platform::browser::sleep;
use crate::platform::reactive::{effect, flag, piece, piece_when, text};
use crate::state::address;
use crate::words::dashboard::stage::{self as words, Tone};
use crate::words::dashboard::{DISMISS, scenes};

/// Starts the tour when the page opens.
const KEY: &str = "tour";
/// The controls that a press does not end the tour on: its own button, and those that pause or step its scene.
const KEEPS_TOUR: &str =
    ".dash-tour,.shop-told,[data-testid=stage-pause],[data-testid=stage-back],[data-testid=stage-next]";
const LOOK_EVERY_MS: u32 = 50;
/// The tour goes on after this many looks, even if a scene has no outcome: about twenty seconds.
const LOOKS_MAX: u32 = 400;
const RESTORE: Action = Action::Restore { target: Link::Broker };

/// A tour in progress.
#[derive(Debug, Clone, Copy)]
pub struct Tour {
    /// Tells it from a later tour.
    number: u64,
    /// The switches before it.
    pub protections: Protections,
    /// The traffic before it.
    pub traffic: Traffic,
    /// The last trigger before it.
    last_action: u64,
    has_cut_broker: bool,
}

/// The rate that the user has set; `None` for automatic traffic.
fn chosen_rate(traffic: Traffic) -> Option<u64> {
    (!traffic.automatic).then_some(traffic.orders_per_s)
}

impl Shop {
    fn start_tour(self) {
        let (last_action, now_ms) = (self.scenes.newest_action(), self.clock_ms.get_untracked());
        let (number, setup) = (last_action + now_ms, self.expected_setup());
        let (protections, traffic) = (setup.protections, setup.traffic);
        for target in self.down.with_untracked(|down| down.cut.clone()) {
            self.act(Action::Restore { target });
        }
        self.pause(false);
        change(self.problem, None);
        change(self.offer, None);
        self.tour.set_value(Some(Tour { number, protections, traffic, last_action, has_cut_broker: false }));
        self.toured.set(0);
        self.is_touring.set(true);
        let undo = self.id.get_untracked().map(|id| (id, protections));
        storage::set(storage::TOUR, &serde_json::to_string(&undo).unwrap_or_default());
        storage::set(
            storage::TOUR_TRAFFIC,
            &serde_json::to_string(&chosen_rate(traffic)).unwrap_or_default(),
        );
        self.notices.update(|notices| notices.mark_tour(now_ms));
        self.enqueue_traffic(Some(0));
        spawn_local(async move {
            let is_quiet = || {
                self.commands.with_value(VecDeque::is_empty)
                    && self
                        .sample
                        .with_untracked(|now| now.gauges.outbox_depth + now.gauges.consumer_lag == 0)
            };
            if !self.wait_in_tour(number, is_quiet).await {
                return;
            }
            for scene in TOUR {
                for stop in TourStop::all_of(scene) {
                    if !self.play_stop(number, &stop).await {
                        return;
                    }
                }
                self.toured.update(|scenes| *scenes += 1);
            }
            self.end_tour();
        });
    }

    /// Ends the tour, if there is one, and undoes its switches and its outage.
    pub fn end_tour(self) {
        let Some(tour) = self.tour.try_update_value(Option::take).flatten() else { return };
        change(self.is_touring, false);
        if tour.has_cut_broker {
            self.enqueue(Command::Act(RESTORE));
        }
        self.enqueue(Command::Settle { after: tour.last_action });
        self.enqueue_switches(tour.protections);
        self.enqueue_traffic(chosen_rate(tour.traffic));
        storage::set(storage::TOUR, "");
    }

    /// Undoes a tour that was cut off when its page closed. Switches that the address names stay as they are.
    fn undo_abandoned_tour(self, keeps_switches: bool) {
        let stored = storage::get(storage::TOUR)
            .and_then(|json| serde_json::from_str::<(String, ProtectionsPatch)>(&json).ok());
        let Some((_, protections)) = stored.filter(|(id, _)| self.id.get_untracked().as_ref() == Some(id))
        else {
            return;
        };
        storage::set(storage::TOUR, "");
        if untrack(|| self.is_down(Link::Broker)) {
            self.enqueue(Command::Act(RESTORE));
        }
        if !keeps_switches {
            self.enqueue(Command::Patch(protections.into()));
            if let Some(orders_per_s) =
                storage::get(storage::TOUR_TRAFFIC).and_then(|rate| serde_json::from_str(&rate).ok())
            {
                self.enqueue_traffic(orders_per_s);
            }
        }
    }

    fn enqueue_switches(self, protections: Protections) {
        self.enqueue(Command::Patch(protections.into()));
    }

    /// Sets a rate, or with `None` returns to automatic traffic.
    fn enqueue_traffic(self, orders_per_s: Option<u64>) {
        let mut patch = Patch::default();
        patch.traffic.orders_per_s = orders_per_s;
        patch.traffic.automatic = Some(orders_per_s.is_none());
        self.enqueue(Command::Patch(patch));
    }

    /// Orders the product of the scene's order once more, so that both stand under one stock row.
    async fn add_order(self, number: u64) {
        let product = || {
            self.scenes.player.with_scene(|scene| {
                scene
                    .traces
                    .first()?
                    .steps
                    .iter()
                    .find_map(|step| step.product.as_ref().map(ToString::to_string))
            })
        };
        if self.wait_in_tour(number, || product().is_some()).await
            && let Some(id) = self.id.get_untracked()
        {
            // If the order fails, the outbox only has fewer chips.
            let _ = systems::order(&id, &OrderRequest { product: product(), customer: None }).await;
        }
    }

    /// Plays one scene; false if the tour has ended meanwhile.
    async fn play_stop(self, number: u64, stop: &TourStop) -> bool {
        let before = self.scenes.newest_action();
        self.tour.update_value(|tour| {
            tour.iter_mut().for_each(|tour| tour.has_cut_broker = matches!(stop.trigger, Action::Cut { .. }));
        });
        self.enqueue_switches(stop.protections);
        self.enqueue(Command::Act(stop.trigger.clone()));
        let result = move |read: fn(&lab::shop::ActionResult) -> bool| {
            self.results.with_untracked(|results| {
                results
                    .iter()
                    .any(|result| result.action > before && result.trigger == stop.trigger && read(result))
            })
        };
        if !self.wait_in_tour(number, || result(|_| true)).await {
            return false;
        }
        if stop.adds_order {
            self.add_order(number).await;
        }
        let player = self.scenes.player;
        let has_outcome = || {
            player.has_ended.get_untracked()
                && player.shown.with_untracked(|shown| shown.caption.tone != Tone::Plain)
        };
        self.wait_in_tour(number, || has_outcome() && result(|result| result.settled || result.ongoing))
            .await;
        sleep(player.tour_pause_ms()).await;
        self.wait_in_tour(number, || true).await
    }

    /// Waits for a condition, and for the end of a pause; false if the tour has ended meanwhile.
    async fn wait_in_tour(self, number: u64, is_met: impl Fn() -> bool) -> bool {
        let mut looks = 0;
        while looks < LOOKS_MAX {
            if matches!(self.phase.get_untracked(), Phase::Gone(_))
                || self.problem.with_untracked(Option::is_some)
            {
                self.end_tour();
            }
            if self.tour.get_value().is_none_or(|tour| tour.number != number) {
                return false;
            }
            if !self.scenes.player.is_paused.get_untracked() {
                if is_met() {
                    break;
                }
                looks += 1;
            }
            sleep(LOOK_EVERY_MS).await;
        }
        true
    }
}

/// Tidies up after an abandoned tour once the system runs, and starts one if the address asks for it.
pub fn prepare(shop: Shop, address_has_settings: bool) {
    let wants_tour = address::initial_value(KEY).is_some_and(|value| value != "0");
    let mut is_due = true;
    effect(move || {
        if shop.phase.get() == Phase::Live && shop.can_control() && std::mem::take(&mut is_due) {
            untrack(|| {
                shop.undo_abandoned_tour(address_has_settings);
                if wants_tour {
                    shop.start_tour();
                }
            });
        }
    });
    end_on_any_press(shop);
}

/// Renders the tour's button.
pub fn button(shop: Shop) -> AnyView {
    let label = text(move || if shop.is_touring.get() { words::END_TOUR } else { words::TOUR });
    let button = Button::changing(testids::TOUR, label).primary().enabled(shop.control_flag());
    let progress = move || {
        let played = shop.toured.get();
        let scene = TOUR.get(played).filter(|_| shop.is_touring.get())?;
        Some(
            view! { <span class="dash-tour-progress" data-testid="tour-progress"><b>{scenes::position(played + 1, TOUR.len())}</b>" "{scene.title}</span> },
        )
    };
    view! {
        {piece(progress)}
        <span class="dash-tour" class:is-running=flag(move || shop.is_touring.get()) title=words::TOUR_HELP>
            {button.on_press(move || if shop.is_touring.get_untracked() { shop.end_tour() } else { shop.start_tour() })}
        </span>
    }
    .into_any()
}

/// Renders the banner that follows a whole tour.
pub fn ending(shop: Shop) -> AnyView {
    let banner = move || {
        view! {
            <div class="dash-banner" role="status" data-testid="tour-ending">
                <p>{scenes::TOUR_ENDED}</p>
                <a class="button primary" href=scene_address(TOUR[0], shop.setup.get_untracked().engine_pairs())>{scenes::TO_FIRST}</a>
                {Button::new("tour-dismiss", DISMISS).class("button quiet-button").on_press(move || shop.toured.set(0))}
            </div>
        }
    };
    piece_when(move || shop.toured.get() == TOUR.len(), banner).into_any()
}

fn end_on_any_press(shop: Shop) {
    let is_on_button = |event: &web_sys::Event| {
        let target = event.target().and_then(|target| target.dyn_into::<web_sys::Element>().ok());
        target.is_some_and(|target| target.closest(KEEPS_TOUR).is_ok_and(|found| found.is_some()))
    };
    effect(move || {
        let clicks = window_event_listener(click, move |event| {
            if !is_on_button(&event) {
                shop.end_tour();
            }
        });
        // On the button, Enter and Space become a click. A modifier may be the start of a screenshot.
        let keys = window_event_listener(keydown, move |event| {
            let key = event.key();
            let is_click = is_on_button(&event) && matches!(key.as_str(), "Enter" | " ");
            if !is_click
                && !matches!(key.as_str(), "Shift" | "Control" | "Alt" | "Meta" | "ArrowLeft" | "ArrowRight")
            {
                shop.end_tour();
            }
        });
        on_cleanup(move || {
            clicks.remove();
            keys.remove();
        });
    });
}
