//! Lets the user race a scene's writes or deliver its events by hand, in place of its animation.

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::shop::{Action, Race, Stock};

use super::code;
use super::delivery::{self, DeliveryControl};
use super::playback::{Playback, UNCONFIRMED};
use super::race::{self, Host, RaceControl};
use super::route::Stop;
use crate::dashboard::testids;
use crate::dashboard::text::race as text_race;
use crate::dashboard::text::scenes::EDIT;
use crate::frame::clicker::{Offer, Step};
use crate::platform::browser;
use crate::platform::reactive::{effect, piece_when};
use crate::routes::address;
use crate::ui::widgets::Button;

/// Opens a scene as a race by hand.
pub const RACE_KEY: &str = "race";

/// A scene's race and its delivery. Copies share them.
#[derive(Clone, Copy)]
pub struct Manual {
    playback: Playback,
    pub control: RaceControl,
    pub delivery: DeliveryControl,
    /// The side whose race starts once the shop has opened its scene.
    wanted: RwSignal<Option<Stop>>,
    /// Whether the shop has been asked for that race, and has not reported it yet.
    is_requested: RwSignal<bool>,
}

fn can_be_raced(scene: &SceneSpec) -> bool {
    scene.sides.iter().all(|side| matches!(side.presses, [Action::Burst { .. }]))
}

impl Manual {
    pub fn new(playback: Playback, first: Stop) -> Self {
        let shop = playback.shop;
        let is_asked = address::initial_value(RACE_KEY).is_some_and(|value| value != "0");
        let control = RaceControl::new(shop);
        let wanted = RwSignal::new((is_asked && can_be_raced(first.scene)).then_some(first));
        let is_requested = RwSignal::new(false);
        effect(move || {
            if is_requested.get() && (control.is_shown() || shop.connection.problem.with(Option::is_some)) {
                is_requested.set(false);
            }
        });
        effect(move || {
            if playback.play.with(|play| play.number == UNCONFIRMED) {
                is_requested.set(false);
                // The request that is on its way resets the shop.
                return control.hide();
            }
            let Some(stop) = wanted.get().filter(|_| shop.connection.can_control()) else { return };
            wanted.set(None);
            untrack(|| {
                let is_resumed = browser::is_reloaded() && control.is_shown();
                if stop.scene == playback.stop.get().scene && !is_resumed {
                    is_requested.set(true);
                    control.start_after(|shop| {
                        shop.commands.set_protections(stop.side().protections.into());
                        shop.commands.set_traffic(|traffic| traffic.replicas = Some(stop.side().replicas));
                    });
                }
            });
        });
        Self { playback, control, delivery: DeliveryControl::new(playback, first), wanted, is_requested }
    }

    /// Whether a race is shown, or about to be (tracked).
    pub fn is_on(self) -> bool {
        self.control.is_shown() || self.wanted.with(Option::is_some) || self.is_requested.get()
    }

    /// Renders the button that starts the race or the delivery, in the scenes that have one.
    pub fn offer(self) -> AnyView {
        let playback = self.playback;
        let start = move || {
            let stop = playback.stop.get_untracked();
            playback.open(stop.scene);
            self.wanted.set(Some(stop));
        };
        let button = move || {
            Button::new(testids::HOLD_WRITES, "Race it yourself").class("button live-only").on_press(start)
        };
        let race = piece_when(move || can_be_raced(playback.stop.get().scene), button);
        view! { {race}{delivery::offer(self.delivery)} }.into_any()
    }

    pub fn stage(self) -> AnyView {
        let leave = Callback::new(move |()| self.playback.open(self.playback.stop.get_untracked().scene));
        let next = untrack(|| self.fixed_side().next());
        let next = next.map(|Stop { scene, .. }| {
            let label = StoredValue::new(self.playback.finish_label(scene));
            (label, Callback::new(move |()| self.playback.finish(scene)))
        });
        race::stage(
            self.control,
            Host {
                fix: Signal::derive(move || self.fix()),
                leave,
                next,
                links: code::links(self.playback, EDIT),
            },
        )
    }

    /// The scene's last side, which has its fix.
    fn fixed_side(self) -> Stop {
        let scene = self.playback.stop.get().scene;
        Stop { scene, index: scene.sides.len() - 1 }
    }

    fn fix(self) -> Stock {
        self.fixed_side().side().protections.stock
    }

    /// The offer of a race that is shown, or about to be.
    pub fn race_offer(self) -> Offer {
        let control = self.control;
        if !control.is_shown() {
            return Offer { next: Step::Wait, ..Offer::default() };
        }
        let (next, previous) = if control.is_busy() {
            (Step::Wait, Step::Wait)
        } else if control.can_undo() {
            (self.next_step(), Step::back(move || control.undo()))
        } else {
            (self.next_step(), Step::Leave)
        };
        let mut controls = race::buyer_controls(control);
        controls.push(race::stock_control(control));
        Offer { next, previous, sentence: race::sentence(control), controls, ..Offer::default() }
    }

    /// A clicker's step: through the order that breaks, the same with the fix, and on to the next scene.
    fn next_step(self) -> Step {
        let control = self.control;
        if control.can_step(1) || control.can_step(2) {
            return Step::own("Step a buyer", move || control.step_in_turn());
        }
        if control.read(Race::is_running) {
            return Step::Wait;
        }
        if control.read(race::is_broken) {
            let fix = self.fix();
            return Step::own(text_race::repeat_with(fix), move || control.start_with_fix(fix));
        }
        match self.fixed_side().next() {
            Some(next) if !control.read(text_race::can_break) => self.playback.finish_step(next.scene),
            _ => Step::own(race::RACE_AGAIN, move || control.start()),
        }
    }
}
