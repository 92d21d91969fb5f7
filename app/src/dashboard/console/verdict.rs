//! Puts a trigger's verdict on the stage, with the one button that leads on from it.

use leptos::prelude::*;
use model::shop::{Action, Patch, Protection, Protections, ProtectionsPatch, Stock};

use super::offer::{send_or_offer, switch_and_send};
use super::stage::reveal_stage;
use crate::dashboard::stage::{Subject, VerdictCaption, triggers};
use crate::dashboard::state::pair::{FollowUp, Pair};
use crate::dashboard::state::{Commands, LiveStatus, Measurements, Playlist, Results, Shop};
use crate::dashboard::testids;
use crate::dashboard::text::protections;
use crate::dashboard::text::verdicts::{self, OrdersState};
use crate::platform::browser;
use crate::platform::reactive::{piece_when, text};
use crate::ui::widgets::Button;

/// The verdict on the scene that the stage shows, once that has been played and judged (tracked).
pub fn of_scene(results: Results, playlist: Playlist) -> Option<VerdictCaption> {
    let player = playlist.player;
    let (action, subject) = player.with_shown(|shown| (shown.action, shown.subject));
    if !player.has_ended() || subject == Subject::Manual && playlist.has_held.get() {
        return None;
    }
    results.recent.with(|results| {
        let result = results.iter().rfind(|result| match subject {
            // Held events can return to the stage after another trigger.
            Subject::Manual => result.trigger == Action::Hold {},
            _ => Some(result.action) == action,
        })?;
        let (outcome, headline) = triggers::headline(result);
        let is_judged =
            outcome != OrdersState::Waiting && (!result.orders.is_empty() || result.counters.refused > 0);
        let sentence = format!("{}.", headline.trim_end_matches('.'));
        (is_judged || result.error.is_some())
            .then_some(VerdictCaption { sentence, is_broken: outcome == OrdersState::Broken })
    })
}

/// Renders the stage's button: the next step after its trigger, or else the offer of random faults.
pub fn stage_button(shop: Shop) -> AnyView {
    let offers_faults = move || {
        let is_idle =
            !shop.playlist.shows_trigger() && !shop.tour.is_running() && !shop.layout.wants_sale.get();
        is_idle && !shop.status.has_random_faults()
    };
    view! {
        {next_button(shop, move || shop.playlist.shows_trigger() && !shop.playlist.shows_repair())}
        {piece_when(offers_faults, move || start_random_faults(shop.commands))}
    }
    .into_any()
}

/// Renders the next step after the latest trigger, while `is_here` holds.
pub fn next_button(shop: Shop, is_here: impl Fn() -> bool + Send + Sync + 'static) -> AnyView {
    let pair = Memo::new(move |_| shop.results.recent.with(|results| Pair::of(results)));
    let button = move || {
        let label = text(move || {
            pair.with(|pair| pair.as_ref().map(|pair| label(shop.status, pair)).unwrap_or_default())
        });
        Button::changing(testids::RESULT_NEXT, label)
            .primary()
            .enabled(shop.connection.control_flag())
            .on_press(move || {
                take_step(shop.measurements, shop.results, shop.commands);
                reveal_stage();
            })
    };
    piece_when(move || is_here() && pair.with(Option::is_some), button).into_any()
}

fn start_random_faults(commands: Commands) -> AnyView {
    let button = Button::new(testids::RANDOM_FAULTS_START, "Start random faults").primary();
    button.enabled(commands.allowed_flag()).on_press(move || {
        let has_traffic = commands.expected_setup().traffic.orders_per_s > 0;
        commands.set_traffic(|traffic| {
            traffic.random_faults = Some(true);
            traffic.automatic = (!has_traffic).then_some(true);
        });
        browser::move_keyboard_focus(testids::RANDOM_FAULTS);
    })
}

fn label(status: LiveStatus, pair: &Pair) -> String {
    match pair.next_step() {
        FollowUp::Send(trigger) => verdicts::send(&trigger).to_owned(),
        FollowUp::ShowCost(trigger) => show_cost(triggers::of(&trigger).label),
        FollowUp::Choose(stock) => choose_and_repeat(stock),
        FollowUp::AddReplica => "Add a second replica and repeat".to_owned(),
        FollowUp::KeepIds => "Keep ids for ever and repeat".to_owned(),
        FollowUp::Switch(protections, is_on) => {
            let is_switched = protections.iter().all(|it| status.is_on(*it) == is_on);
            switch_and_repeat(&protections, is_on, is_switched)
        }
    }
}

/// Takes the step that the button offers.
pub fn take_step(measurements: Measurements, results: Results, commands: Commands) {
    let Some(pair) = results.recent.with_untracked(|results| Pair::of(results)) else { return };
    commands.end_tour();
    let mut all = commands.expected_setup().protections;
    let mut patch = Patch::default();
    match pair.next_step() {
        FollowUp::Send(trigger) | FollowUp::ShowCost(trigger) => {
            return send_or_offer(measurements, commands, trigger);
        }
        FollowUp::Choose(stock) => all.stock = stock,
        FollowUp::AddReplica => (all.stock, patch.traffic.replicas) = (Stock::Mutex, Some(2)),
        FollowUp::KeepIds => patch.traffic.inbox_keeps_s = Some(None),
        FollowUp::Switch(protections, is_on) => {
            let wanted = if is_on { Protections::ON } else { Protections::OFF };
            for protection in protections {
                // A switch that is on stays as it is: the stock has several protections.
                if all.is_on(protection) != is_on {
                    all = all
                        .with(ProtectionsPatch::of(protection, wanted.value(protection)).unwrap_or_default());
                }
            }
        }
    }
    patch.protections = all.into();
    switch_and_send(measurements, commands, vec![patch], pair.latest.trigger);
}

/// The button that moves switches, unless the user has done so, and repeats the trigger.
fn switch_and_repeat(protections: &[Protection], is_on: bool, is_switched: bool) -> String {
    let names = match protections {
        [one] => protections::switch_name(*one).to_owned(),
        [_, _] => "both protections".to_owned(),
        all => format!("{} protections", all.len()),
    };
    let position = verdicts::position(is_on);
    if is_switched {
        format!("Repeat with {names} {position}")
    } else {
        format!("Switch {names} {position} and repeat")
    }
}

/// The button that chooses another protection of the stock, and repeats the trigger.
fn choose_and_repeat(stock: Stock) -> String {
    match stock {
        Stock::DistributedLock | Stock::UnfencedLock => {
            format!("Switch fencing {} and repeat", verdicts::position(stock == Stock::DistributedLock))
        }
        _ => format!("Use {} and repeat", protections::stock_name(stock).to_lowercase()),
    }
}

/// The button that sends the trigger which shows a protection's cost.
fn show_cost(trigger: &str) -> String {
    format!("See its cost: {trigger}")
}
