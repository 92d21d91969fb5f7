//! Shows the protections' switches, each with a line about its effect.

use leptos::prelude::*;
use model::shop::load::BUFFER_DEPTH_MAX;
use model::shop::{Ordering, Patch, Protection, Protections, ProtectionsPatch, Sample, Stock};

use crate::dashboard::state::{Commands, LiveStatus, Measurements};
use crate::dashboard::testids;
use crate::dashboard::text::{protections, with_key};
use crate::platform::reactive::{Live, attribute, flag, press, text};
use crate::ui::units::count;
use crate::ui::widgets::{Button, Choice, choice};

const RANDOM_FAULTS_HELP: &str = "Gives background orders simulated contention, duplicates, reorderings, lost responses and short broker outages.";
/// Describes what the buffer does.
const BUFFER_HELP: &str = "An early event waits in a table for the versions before it, so the view skips none. While 1,000 events wait, further ones skip their gaps.";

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

/// Renders All on and All off.
pub fn all(commands: Commands) -> AnyView {
    let button = |testid, label| Button::new(testid, label).enabled(commands.allowed_flag());
    let all_on = move || {
        commands.end_tour();
        let setup = commands.expected_setup();
        let mut patch = Patch::from(setup.protections.all_on(setup.traffic.replicas));
        // An inbox that forgets is no full protection.
        patch.traffic.inbox_keeps_s = Some(None);
        commands.change(patch);
    };
    view! {
        {button(testids::ALL_ON, "All on").on_press(all_on)}
        {button(testids::ALL_OFF, "All off").on_press(move || commands.set_protections(Protections::OFF.into()))}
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
        measurements
            .sample
            .with(|sample| switch_effect(protection, status.protections(), sample, status.is_on_sqlite()))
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
        label: protections::switch_name(protection),
        help: protections::switch_help(protection),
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
        label: "Random faults",
        help: RANDOM_FAULTS_HELP,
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
pub fn flip_buffer(status: LiveStatus, commands: Commands) {
    let is_on = untrack(|| status.protections().ordering == Ordering::Buffer);
    let ordering = Some(if is_on { Ordering::VersionCheck } else { Ordering::Buffer });
    commands.set_protections(ProtectionsPatch { ordering, ..ProtectionsPatch::default() });
}

/// Renders the buffer's switch.
pub fn buffer(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let is_on = move || status.protections().ordering == Ordering::Buffer;
    let flip = move || flip_buffer(status, commands);
    let toggle = Toggle {
        testid: testids::BUFFER.to_owned(),
        label: protections::BUFFER,
        help: BUFFER_HELP,
        key: None,
        is_on: flag(is_on),
    };
    let caption = text(move || {
        if measurements.sample.with(|sample| sample.gauges.buffer_depth >= BUFFER_DEPTH_MAX) {
            return "Full: gaps are skipped".to_owned();
        }
        buffer_effect(is_on(), measurements.sample.with(|sample| sample.counters.events_buffered))
    });
    captioned(toggle.on_flip(commands, flip), caption, text(move || if is_on() { "on" } else { "optional" }))
}

fn stock(status: LiveStatus, measurements: Measurements, commands: Commands) -> AnyView {
    let choices = Stock::ALL
        .iter()
        .map(|stock| Choice { value: stock.name().into(), label: protections::stock_name(*stock).into() });
    let choose = Callback::new(move |name: String| {
        commands.set_protections(ProtectionsPatch::of(Protection::Stock, &name).unwrap_or_default());
    });
    let current = text(move || status.protections().stock.name());
    let (testid, label) = (testid(Protection::Stock), protections::switch_name(Protection::Stock));
    let select =
        choice(commands.allowed_flag(), (&testid, label), choices.collect(), str::to_owned, current, choose);
    with_effect(status, measurements, Protection::Stock, select)
}

/// The line below the buffer's switch.
fn buffer_effect(is_on: bool, buffered: u64) -> String {
    if is_on { count(buffered, "event buffered", "events buffered") } else { "Gaps are skipped".to_owned() }
}

/// The line below a switch: what it has done so far, or what happens without it.
fn switch_effect(protection: Protection, all: Protections, sample: &Sample, is_sqlite: bool) -> String {
    let counters = &sample.counters;
    let fixed = match (protection, all.is_on(protection)) {
        (Protection::Stock, false) => "Updates can be lost",
        (Protection::Stock, true) => match all.stock {
            Stock::RowLock if is_sqlite => "Locks the whole database",
            Stock::RowLock | Stock::DistributedLock => {
                return count(counters.lock_waits, "lock wait", "lock waits");
            }
            Stock::AtomicUpdate => "One conditional UPDATE",
            Stock::Mutex => "Guards one replica only",
            Stock::UnfencedLock => "A late holder still writes",
            Stock::SingleWriter => "Orders queue by product",
            Stock::None | Stock::Optimistic => {
                return count(counters.conflicts, "conflict caught", "conflicts caught");
            }
        },
        (Protection::Requests, false) => "A retry orders again",
        (Protection::Requests, true) => {
            return count(counters.requests_replayed, "response replayed", "responses replayed");
        }
        (Protection::Publishing, false) => "Events can be lost",
        (Protection::Publishing, true) => "Commits with the order",
        (Protection::Routing, false) => "One shared queue",
        (Protection::Routing, true) => "One consumer per order",
        (Protection::Dedup, false) => "A duplicate ships again",
        (Protection::Dedup, true) => {
            return count(counters.duplicates_dropped, "duplicate dropped", "duplicates dropped");
        }
        (Protection::Ordering, false) => "Last write wins",
        (Protection::Ordering, true) if all.ordering == Ordering::Buffer => "Only the next version",
        (Protection::Ordering, true) => {
            return count(counters.stale_events_ignored, "late event ignored", "late events ignored");
        }
        (Protection::Compensation, false) => "Units stay taken",
        (Protection::Compensation, true) => {
            return count(counters.compensations, "unit returned", "units returned");
        }
    };
    fixed.to_owned()
}
