//! Shows a race by hand: its sentence, its picture with a button for each buyer, and the code of the latest step.
//!
//! The style is `style/pages/race.css`.

mod control;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::shop::{Race, Setting, Stock};

pub use self::control::RaceControl;
use super::code::listing_at;
use crate::dashboard::scene_link::scene_address;
use crate::dashboard::stage::race_picture;
use crate::dashboard::testids;
use crate::dashboard::text::{protections, race, scenes};
use crate::frame::clicker::{Control, Sentence};
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, flag, piece, text};
use crate::ui::widgets::{Button, Choice, choice};

pub const RACE_AGAIN: &str = "Race again";
const CLOSE: &str = "Leave the race";
const SEE_FENCING: &str = "See a lock that expires";
const CODE_BEFORE: &str = "Each step shows its statements here.";

const FIRST_BUTTON: &str = "race-step-1";

/// The label of the button that leads on, and its action.
type NextScene = (StoredValue<String>, Callback<()>);

/// The page around a race.
pub struct Host {
    /// The protection with which a broken order is repeated.
    pub fix: Signal<Stock>,
    pub leave: Callback<()>,
    /// The scene that follows a race with a working protection.
    pub next: Option<NextScene>,
    /// The links below the code.
    pub links: AnyView,
}

/// Renders the race.
pub fn stage(control: RaceControl, Host { fix, leave, next, links }: Host) -> AnyView {
    let buyer = move |number: u64| {
        let label = text(move || control.read(|race| race::button(race, number)));
        let button = Button::changing(&format!("race-step-{number}"), label).with_id().primary();
        let state =
            attribute(move || control.read(|race| race.buyer(number)).map(|buyer| buyer.state.name()));
        view! {
            <div role="group" aria-label=race::lane(number, 1) data-testid=format!("race-buyer-{number}") data-state=state>
                {button.enabled(flag(move || control.can_step(number))).on_press(move || control.step(number))}
            </div>
        }
    };
    if untrack(|| control.shop.connection.can_control()) {
        // A scene's button that started the race has gone with its animation.
        request_animation_frame(|| browser::focus(FIRST_BUTTON));
    }
    view! {
        <div
            class="scene-stage race panel"
            role="group"
            aria-label="Race by hand"
            data-testid="race"
            data-steps=text(move || control.read(|race| race.steps.len()).to_string())
        >
            {head(control, fix, next)}
            <div class="scene-picture">
                {race_picture(control.race)}
                <div class="race-buyers">{buyer(1)}{buyer(2)}</div>
            </div>
            {controls(control, leave)}
            <section class="scene-code" aria-label=scenes::CODE data-testid=testids::SCENE_CODE>
                {piece(move || code(control))}
                <p class="race-note quiet">{text(move || control.read(race::note))}</p>
                <p class="race-note quiet">{scenes::SIMULATED}</p>
                {links}
            </section>
        </div>
    }
    .into_any()
}

/// Whether the user has stepped a race to its end, and lost an update.
pub fn is_broken(race: &Race) -> bool {
    race.interruption.is_none() && race.lost_updates > Some(0)
}

/// The verdict and the caption above the picture.
pub fn sentence(control: RaceControl) -> Sentence {
    control.read(|race| Sentence::captioned(race::verdict(race), race::caption(race), tone(race)))
}

/// The desk's button for each buyer.
pub fn buyer_controls(control: RaceControl) -> Vec<Control> {
    let buyer = |number: u64| {
        let label = format!("{}: {}", race::lane(number, 1), control.read(|race| race::button(race, number)));
        Control::new(format!("race-step-{number}"), label, move || control.step(number))
            .enabled(control.can_step(number))
    };
    vec![buyer(1), buyer(2)]
}

/// The protection that the desk switches on or off, because it has no list of them all.
pub const fn stock_to_switch(current: Stock) -> Stock {
    match current {
        Stock::None => Stock::Optimistic,
        protection => protection,
    }
}

/// The desk's switch that starts a race with or without a protection.
pub fn stock_control(control: RaceControl) -> Control {
    let current = control.shop.status.protections().stock;
    let protection = stock_to_switch(current);
    let is_on = current == protection;
    let flip = move || control.start_with(if is_on { Stock::None } else { protection });
    Control::new("protection-stock", protections::stock_name(protection), flip).switched(is_on)
}

fn tone(race: &Race) -> &'static str {
    match race.lost_updates {
        _ if is_broken(race) => "bad",
        Some(0) if race.interruption.is_none() && !race::can_break(race) => "good",
        _ => "plain",
    }
}

fn head(control: RaceControl, fix: Signal<Stock>, next: Option<NextScene>) -> AnyView {
    let verdict = Memo::new(move |_| control.read(race::verdict));
    let steps = piece(move || {
        let steps: Vec<String> = control.read(|race| race.events.iter().map(race::step).collect());
        steps.into_iter().map(|step| view! { <li>{step}</li> }).each()
    });
    view! {
        <div class="shop-head has-steps" data-tone=text(move || control.read(tone))>
            <p class="shop-sentence" class:has-verdict=flag(move || verdict.with(Option::is_some)) aria-live="polite" aria-atomic="true">
                <b data-testid="race-verdict">{text(move || verdict.get().unwrap_or_default())}</b>
                " "
                <span class="shop-caption" data-testid="race-caption">{text(move || control.read(race::caption))}</span>
            </p>
            {piece(move || control.race.get().filter(|race| !race.is_running()).map(|race| next_button(control, &race, fix.get(), next)))}
            <ol class="race-steps" aria-label="Steps so far">{steps}</ol>
        </div>
    }
    .into_any()
}

/// Renders the one button that leads on from a race that has ended.
fn next_button(control: RaceControl, race: &Race, fix: Stock, next: Option<NextScene>) -> AnyView {
    let has_passed_unfenced = race.stock == Stock::UnfencedLock && race.interruption.is_none();
    if let Some(fencing) = SceneSpec::named("fencing").filter(|_| has_passed_unfenced) {
        let address = scene_address(fencing, control.shop.status.setup.get_untracked().engine_pairs());
        return view! { <a class="button primary" href=address rel="external" data-testid="race-next">{SEE_FENCING}</a> }.into_any();
    }
    let has_worked = race.interruption.is_none() && !race::can_break(race) && race::have_met(race);
    if let Some((label, open)) = next.filter(|_| has_worked) {
        let button = Button::changing("race-next", text(move || label.get_value())).primary();
        return button.enabled(control.shop.connection.control_flag()).on_press(move || open.run(()));
    }
    let is_broken = is_broken(race);
    let label = text(move || if is_broken { race::repeat_with(fix) } else { RACE_AGAIN.to_owned() });
    Button::changing("race-next", label).primary().enabled(control.shop.connection.control_flag()).on_press(
        move || {
            browser::move_keyboard_focus(FIRST_BUTTON);
            if is_broken { control.repeat_with(fix) } else { control.start() }
        },
    )
}

fn controls(control: RaceControl, leave: Callback<()>) -> AnyView {
    let shop = control.shop;
    let is_running = flag(move || shop.connection.can_control() && control.read(Race::is_running));
    view! {
        <div class="race-controls">
            {Button::new("race-again", race::AGAIN).enabled(shop.connection.control_flag()).on_press(move || control.start())}
            {Button::new("race-finish", "Let both finish").enabled(is_running).on_press(move || control.finish())}
            // The full dashboard has these switches below the race.
            {shop.connection.is_for_scenes.then(|| switches(control))}
            {Button::new("race-leave", CLOSE).class("link-button").enabled(shop.connection.control_flag()).on_press(move || leave.run(()))}
        </div>
    }
    .into_any()
}

fn switches(control: RaceControl) -> AnyView {
    let shop = control.shop;
    let stocks = Stock::ALL
        .iter()
        .map(|stock| Choice { value: stock.name().into(), label: protections::stock_name(*stock).into() });
    let stock = choice(
        shop.connection.control_flag(),
        ("protection-stock", protections::switch_name(model::shop::Protection::Stock)),
        stocks.collect(),
        str::to_owned,
        text(move || shop.status.protections().stock.name()),
        Callback::new(move |name: String| {
            Stock::named(&name).into_iter().for_each(|stock| control.start_with(stock))
        }),
    );
    let replicas = choice(
        shop.connection.control_flag(),
        (testids::REPLICAS, protections::REPLICAS),
        Setting::Replicas
            .range()
            .map(|count| Choice { value: count.to_string(), label: race::servers(count) })
            .collect(),
        str::to_owned,
        text(move || shop.status.replicas().to_string()),
        Callback::new(move |count: String| {
            control.start_after(|shop| {
                shop.commands.set_traffic(|traffic| traffic.replicas = count.parse().ok())
            });
        }),
    );
    view! { {stock}{replicas} }.into_any()
}

fn code(control: RaceControl) -> AnyView {
    let Some(listing) = control.read(|race| race.code.clone()) else {
        return view! { <h2>{scenes::CODE}</h2><p class="scene-waiting">{CODE_BEFORE}</p> }.into_any();
    };
    let latest = listing.lines.iter().map(|line| line.seq).max();
    listing_at(listing, Memo::new(move |_| latest))
}
