//! Runs the tour with real triggers, and puts the switches back when it ends.

use lab::system::{Action, Link, OrderRequest, Patch, Protections, TOUR, TourStop};
use leptos::ev::{click, keydown};
use leptos::prelude::*;
use leptos::task::spawn_local;
use wasm_bindgen::JsCast;

use super::commands::Command;
use super::state::{Phase, Shop};
use super::{storage, testids};
use crate::client::systems;
use crate::parts::shop_stage::change;
use crate::parts::widgets::Button;
use crate::platform::browser::sleep;
use crate::platform::reactive::{effect, flag, text};
use crate::state::address;
use crate::words::dashboard::stage::{self as words, Tone};

/// Starts the tour when the page opens.
const KEY: &str = "tour";
/// The controls that a press does not end the tour on: its own button, and the stage's Pause.
const KEEPS_TOUR: &str = ".dash-tour,[data-testid=stage-pause]";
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
    has_cut_broker: bool,
}

impl Shop {
    fn start_tour(self) {
        let number = self.scenes.newest_action() + self.clock_ms.get_untracked();
        let protections = untrack(|| self.protections());
        for target in self.down.with_untracked(|down| down.cut.clone()) {
            self.act(Action::Restore { target });
        }
        self.pause(false);
        change(self.problem, None);
        self.tour.set_value(Some(Tour { number, protections, has_cut_broker: false }));
        self.is_touring.set(true);
        let undo = self.id.get_untracked().map(|id| (id, protections));
        storage::set(storage::TOUR, &serde_json::to_string(&undo).unwrap_or_default());
        spawn_local(async move {
            for stop in TOUR.into_iter().flatten() {
                if !self.play_stop(number, stop).await {
                    return;
                }
            }
            self.end_tour();
        });
    }

    /// Ends the tour, if there is one, and undoes its switches and its outage.
    pub fn end_tour(self) {
        let Some(tour) = self.tour.try_update_value(Option::take).flatten() else { return };
        change(self.is_touring, false);
        if tour.has_cut_broker {
            self.enqueue(Command::Act(RESTORE.into()));
        }
        self.enqueue_switches(tour.protections);
        storage::set(storage::TOUR, "");
    }

    /// Undoes a tour that was cut off when its page closed. Switches that the address names stay as they are.
    fn undo_abandoned_tour(self, keeps_switches: bool) {
        let stored = storage::get(storage::TOUR)
            .and_then(|json| serde_json::from_str::<(String, Protections)>(&json).ok());
        let Some((_, protections)) = stored.filter(|(id, _)| self.id.get_untracked().as_ref() == Some(id))
        else {
            return;
        };
        storage::set(storage::TOUR, "");
        if untrack(|| self.is_down(Link::Broker)) {
            self.enqueue(Command::Act(RESTORE.into()));
        }
        if !keeps_switches {
            self.enqueue_switches(protections);
            self.setup.update(|setup| setup.protections = protections);
        }
    }

    fn enqueue_switches(self, protections: Protections) {
        self.enqueue(Command::Patch(Patch { protections: protections.into(), ..Patch::default() }));
    }

    /// Plays one scene; false if the tour has ended meanwhile.
    async fn play_stop(self, number: u64, stop: &TourStop) -> bool {
        let before = self.scenes.newest_action();
        self.tour.update_value(|tour| {
            tour.iter_mut().for_each(|tour| tour.has_cut_broker = matches!(stop.trigger, Action::Cut { .. }));
        });
        self.enqueue_switches(stop.protections);
        self.enqueue(Command::Act(stop.trigger.clone().into()));
        let result = move |read: fn(&lab::system::ActionResult) -> bool| {
            self.results.with_untracked(|results| {
                results
                    .iter()
                    .any(|result| result.action > before && result.trigger == stop.trigger && read(result))
            })
        };
        if !self.wait_in_tour(number, || result(|_| true)).await {
            return false;
        }
        if stop.adds_order
            && let Some(id) = self.id.get_untracked()
        {
            // Without it, the outbox only has fewer chips.
            let _ = systems::order(&id, &OrderRequest::default()).await;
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
    view! {
        <span class="dash-trigger dash-tour" class:is-running=flag(move || shop.is_touring.get()) title=words::TOUR_HELP>
            {button.on_press(move || if shop.is_touring.get_untracked() { shop.end_tour() } else { shop.start_tour() })}
        </span>
    }
    .into_any()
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
            if !is_click && !matches!(key.as_str(), "Shift" | "Control" | "Alt" | "Meta") {
                shop.end_tour();
            }
        });
        on_cleanup(move || {
            clicks.remove();
            keys.remove();
        });
    });
}
