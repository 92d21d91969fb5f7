//! Shows the protections, the replicas and the relay's speed limit, each with a line about its effect.

use leptos::prelude::*;
use model::shop::load::BUFFER_DEPTH_MAX;
use model::shop::{Ordering, Protection, Protections, ProtectionsPatch, REPLICAS, Stock};

use crate::pages::dashboard::state::{Commands, LiveStatus, Measurements};
use crate::pages::dashboard::testids;
use crate::parts::widgets::{Button, Choice, choice};
use crate::platform::reactive::{Live, attribute, flag, press, text};
use crate::words::dashboard::{cards, flow as words, with_key};

/// The relay's speed limits that can be chosen, in events a second. The empty one is automatic, and 0 is no limit.
const RELAY_LIMITS: [&str; 6] = ["", "30", "100", "300", "1000", "0"];

/// The key that flips a switch.
const fn key(protection: Protection) -> &'static str {
    match protection {
        Protection::Stock => "s",
        Protection::Requests => "k",
        Protection::Publishing => "o",
        Protection::Routing => "r",
        Protection::Dedup => "i",
        Protection::Ordering => "v",
        Protection::Compensation => "c",
    }
}

/// Flips the switch that has this key; false if none has.
pub fn press_key(status: LiveStatus, commands: Commands, pressed: &str) -> bool {
    Protection::ALL.iter().find(|it| key(**it) == pressed).map(|it| flip(status, commands, *it)).is_some()
}

pub fn flip(status: LiveStatus, commands: Commands, protection: Protection) {
    let is_on = untrack(|| status.is_on(protection));
    commands.switch(protection, if is_on { Protections::OFF } else { Protections::ON });
}

pub fn all(status: LiveStatus, commands: Commands) -> AnyView {
    let button = |testid, label| Button::new(testid, label).enabled(commands.allowed_flag());
    let all_on = move || {
        commands.end_tour();
        let setup = commands.expected_setup();
        commands.set_protections(setup.protections.all_on(setup.traffic.replicas).into());
    };
    let count = move || Protection::ALL.iter().filter(|protection| status.is_safe(**protection)).count();
    view! {
        <div class="dash-all">
            <span class="quiet">{text(move || words::protections_on(count()))}</span>
            {button(testids::ALL_ON, words::ALL_ON).on_press(all_on)}
            {button(testids::ALL_OFF, words::ALL_OFF).on_press(move || commands.set_protections(Protections::OFF.into()))}
        </div>
    }
    .into_any()
}

fn testid(protection: Protection) -> String {
    format!("protection-{}", protection.name())
}

fn with_effect(
    status: LiveStatus,
    measurements: Measurements,
    protection: Protection,
    control: AnyView,
) -> AnyView {
    let caption = text(move || {
        measurements.sample.with(|sample| {
            words::switch_effect(protection, status.protections(), sample, status.is_on_sqlite())
        })
    });
    captioned(control, caption, text(move || if status.is_safe(protection) { "on" } else { "off" }))
}

fn captioned(control: AnyView, caption: Live<String>, state: Live<String>) -> AnyView {
    view! { <div class="dash-control" data-state=state>{control}<p>{caption}</p></div> }.into_any()
}

/// A control with two positions.
struct Toggle {
    testid: String,
    label: &'static str,
    help: &'static str,
    key: Option<&'static str>,
    is_on: Live<bool>,
}

impl Toggle {
    fn on_flip(self, commands: Commands, flip: impl Fn() + 'static) -> AnyView {
        let Self { testid, label, help, key, is_on } = self;
        let id = testid.clone();
        view! {
            <button
                type="button"
                class="dash-switch"
                role="switch"
                id=id
                data-testid=testid
                title=key.map_or_else(|| help.to_owned(), |key| with_key(help, key))
                aria-keyshortcuts=key
                aria-checked=text(move || is_on().to_string())
                aria-disabled=attribute(move || (!commands.are_allowed()).then_some("true"))
                on:click=press(flip)
            >
                {label}
            </button>
        }
        .into_any()
    }
}

pub fn switch(
    status: LiveStatus,
    measurements: Measurements,
    commands: Commands,
    protection: Protection,
) -> AnyView {
    if protection == Protection::Stock {
        return stock(status, measurements, commands);
    }
    let toggle = Toggle {
        testid: testid(protection),
        label: words::switch_name(protection),
        help: words::switch_help(protection),
        key: Some(key(protection)),
        is_on: flag(move || status.is_on(protection)),
    };
    with_effect(
        status,
        measurements,
        protection,
        toggle.on_flip(commands, move || flip(status, commands, protection)),
    )
}

/// Renders the switch of the random faults.
pub fn random_faults(status: LiveStatus, commands: Commands) -> AnyView {
    let toggle = Toggle {
        testid: testids::RANDOM_FAULTS.to_owned(),
        label: cards::RANDOM_FAULTS,
        help: cards::RANDOM_FAULTS_HELP,
        key: None,
        is_on: flag(move || status.has_random_faults()),
    };
    let flip = move || {
        let is_on = commands.expected_setup().traffic.random_faults;
        commands.set_traffic(|traffic| traffic.random_faults = Some(!is_on));
    };
    view! { <div class="dash-control dash-random">{toggle.on_flip(commands, flip)}</div> }.into_any()
}

/// The buffer is a stricter version check, so the plain check remains when it is switched off.
pub fn buffer(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let is_on = move || status.protections().ordering == Ordering::Buffer;
    let flip = move || {
        let patch = ProtectionsPatch {
            ordering: Some(if untrack(is_on) { Ordering::VersionCheck } else { Ordering::Buffer }),
            ..ProtectionsPatch::default()
        };
        commands.set_protections(patch);
    };
    let toggle = Toggle {
        testid: testids::BUFFER.to_owned(),
        label: words::BUFFER,
        help: words::BUFFER_HELP,
        key: None,
        is_on: flag(is_on),
    };
    let caption = text(move || {
        if measurements.sample.with(|sample| sample.gauges.buffer_depth >= BUFFER_DEPTH_MAX) {
            return words::BUFFER_FULL.to_owned();
        }
        words::buffer_effect(is_on(), measurements.sample.with(|sample| sample.counters.events_buffered))
    });
    captioned(toggle.on_flip(commands, flip), caption, text(move || if is_on() { "on" } else { "optional" }))
}

fn stock(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let choices = Stock::ALL
        .iter()
        .map(|stock| Choice { value: stock.name().into(), label: words::stock_name(*stock).into() });
    let choose = Callback::new(move |name: String| {
        commands.set_protections(ProtectionsPatch::of(Protection::Stock, &name).unwrap_or_default());
    });
    let current = text(move || status.protections().stock.name());
    let (testid, label) = (testid(Protection::Stock), words::switch_name(Protection::Stock));
    let select =
        choice(commands.allowed_flag(), (&testid, label), choices.collect(), str::to_owned, current, choose);
    with_effect(status, measurements, Protection::Stock, select)
}

pub fn replicas(status: LiveStatus, commands: Commands) -> AnyView {
    let choices = REPLICAS.map(|count| Choice { value: count.to_string(), label: words::replicas(count) });
    let choose = Callback::new(move |count: String| {
        commands.set_traffic(|traffic| traffic.replicas = count.parse().ok())
    });
    let (names, current) =
        ((testids::REPLICAS, words::REPLICAS), text(move || status.replicas().to_string()));
    let select = choice(commands.allowed_flag(), names, choices.collect(), str::to_owned, current, choose);
    view! { <div class="dash-control" data-state="plain">{select}</div> }.into_any()
}

/// Renders the select for the relay's speed limit.
pub fn relay_limit(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let choices = RELAY_LIMITS.map(|value| Choice { value: value.into(), label: words::relay_limit(value) });
    let limit = move || status.setup.with(|setup| setup.traffic.relay_limit_per_s);
    let current = text(move || limit().map(|limit| limit.to_string()).unwrap_or_default());
    let choose = Callback::new(move |value: String| {
        commands.set_traffic(|traffic| traffic.relay_limit_per_s = Some(value.parse().ok()));
    });
    let names = (testids::RELAY_LIMIT, words::RELAY_LIMIT);
    let select = choice(commands.allowed_flag(), names, choices.into(), words::relay_limit, current, choose);
    let caption = text(move || {
        words::limit_in_force(measurements.sample.with(|sample| sample.gauges.relay_limit_per_s))
    });
    captioned(select, caption, text(|| "plain"))
}
