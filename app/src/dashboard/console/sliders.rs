//! Shows a setting as a slider or a select. A value that is not the default is marked.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::load::Throttle;
use model::shop::{Setting, TrafficPatch};

use crate::dashboard::state::{Commands, LiveStatus};
use crate::dashboard::stops::{position_of, positions};
use crate::dashboard::testids;
use crate::dashboard::text::number;
use crate::platform::browser;
use crate::platform::reactive::{Live, effect, flag, text};
use crate::ui::widgets::{Choice, choice};

/// A slider that is held still for this long takes effect before it is released.
const HELD_MS: u32 = 400;

fn testid(setting: Setting) -> String {
    match setting {
        Setting::OrdersPerS => testids::TRAFFIC.to_owned(),
        Setting::PaymentCheckMs => testids::PAYMENT_CHECK.to_owned(),
        Setting::RelayLimitPerS => testids::RELAY_LIMIT.to_owned(),
        Setting::Replicas => testids::REPLICAS.to_owned(),
        _ => format!("setting-{}", setting.name()),
    }
}

const fn help(setting: Setting) -> &'static str {
    match setting {
        Setting::OrdersPerS => {
            "Background orders. A busy server lowers the default rate, so that presses stay fast. A rate that you set is kept."
        }
        Setting::HotShare => "The share of background orders that want one product.",
        Setting::PaymentCheckMs => {
            "A simulated wait between reading the stock and writing it. A longer one makes more orders overlap."
        }
        Setting::Attempts => "How often an order tries before it gives up, under optimistic locking.",
        Setting::Backoff => "The wait between two attempts. No wait is longer than 200 ms.",
        Setting::BackoffMs => "The first wait. An exponential back-off doubles it with each attempt.",
        Setting::Replicas => "Copies of the order service. They share everything but their mutexes.",
        Setting::RelayPollMs => {
            "The time between two reads of the outbox. The relay takes one batch each time."
        }
        Setting::RelayBatch => {
            "The most events in one read. An automatic batch is what the speed limit allows."
        }
        Setting::RelayLimitPerS => {
            "The most events a second. The automatic limit is three times the event rate."
        }
        Setting::Consumers => "The consumers share the partitions. A partition has only one consumer.",
        Setting::HandlerMs => "A consumer's simulated work for each event.",
        Setting::HandlerAttempts => {
            "How often a consumer tries a failing event before it makes it a dead letter."
        }
        Setting::HandlerRetryMs => "The wait between two of those tries. The event's partition waits too.",
        Setting::InboxKeepsS => "How long the inbox remembers an event. A later copy is handled again.",
        Setting::DuplicateDelayS => "How late the copy of Duplicate, or of a random fault, comes.",
        Setting::ClientTimeoutMs => "A customer with no response by then sends again, three times in all.",
    }
}

/// Renders a setting's row: its name, its control and its value.
pub fn row(status: LiveStatus, commands: Commands, setting: Setting) -> AnyView {
    let current = move || status.traffic().get(setting);
    let control = match setting {
        Setting::Backoff | Setting::Replicas => select(commands, setting, Signal::derive(current)),
        _ => slider(status, commands, setting),
    };
    view! {
        <div
            class="console-setting"
            class:is-changed=flag(move || setting != Setting::OrdersPerS && current() != setting.default_value())
            title=help(setting)
        >
            <label for=testid(setting)>{setting.label()}</label>
            {control}
        </div>
    }
    .into_any()
}

fn send(commands: Commands, setting: Setting, value: Option<u64>) {
    commands.change(TrafficPatch::default().and(setting, value).into());
}

fn select(commands: Commands, setting: Setting, current: Signal<Option<u64>>) -> AnyView {
    let option = |it| Choice { value: setting.format(it), label: setting.describe(Some(it)) };
    let current = text(move || setting.format(current.get().unwrap_or_default()));
    let choose = Callback::new(move |name: String| send(commands, setting, setting.parse(&name)));
    let names = (&*testid(setting), setting.label());
    choice(
        commands.allowed_flag(),
        names,
        setting.range().map(option).collect(),
        str::to_owned,
        current,
        choose,
    )
}

fn slider(status: LiveStatus, commands: Commands, setting: Setting) -> AnyView {
    let expected = move || commands.expected_setup().traffic.get(setting);
    // While the slider is dragged, and until the server has answered, it shows its own value.
    let shown = RwSignal::new(expected());
    effect(move || {
        status.setup.with(|_| ());
        shown.set(expected());
    });
    let apply = move |value| {
        if shown.try_get_untracked() == Some(value) && value != expected() {
            send(commands, setting, value);
        }
    };
    let value_of = move |event: &web_sys::Event| {
        let chosen = event_target_value(event).parse::<u64>().ok();
        positions(setting)
            .into_iter()
            .find(|(position, _)| Some(*position) == chosen)
            .and_then(|(_, value)| value)
    };
    let drag = move |event| {
        let value = value_of(&event);
        shown.set(value);
        spawn_local(async move {
            browser::sleep(HELD_MS).await;
            apply(value);
        });
    };
    let is_in_force = move || shown.get() == status.traffic().get(setting);
    let throttle = move || status.throttle.get().filter(|_| setting == Setting::OrdersPerS && is_in_force());
    let label: Live<String> = text(move || match (throttle(), shown.get()) {
        (Some(throttle), _) => throttled_rate(throttle),
        (None, Some(rate)) if setting == Setting::OrdersPerS => rate_text(rate),
        (None, value) => setting.describe(value),
    });
    let (all, position) = (positions(setting), move || position_of(setting, shown.get()).to_string());
    view! {
        <input
            type="range"
            id=testid(setting)
            data-testid=testid(setting)
            min=all[0].0.to_string()
            max=all[all.len() - 1].0.to_string()
            step=(all[1].0 - all[0].0).to_string()
            value=untrack(position)
            prop:value=text(position)
            aria-valuetext=label.clone()
            disabled=flag(move || !commands.are_allowed())
            on:input=drag
            on:change=move |event| apply(value_of(&event))
        />
        <span data-testid=if setting == Setting::OrdersPerS { "traffic-rate".to_owned() } else { testid(setting) + "-value" }>
            <span aria-hidden="true">{label}</span>
            <small>{text(move || throttle().map(throttle_cause).unwrap_or_default())}</small>
        </span>
    }
    .into_any()
}

fn rate_text(orders_per_s: u64) -> String {
    format!("{} orders/s", number(orders_per_s as f64))
}

/// The rate in force while the server has lowered it.
fn throttled_rate(throttle: Throttle) -> String {
    let tenths = throttle.orders_per_min() / 6;
    if (1..100).contains(&tenths) {
        format!("{}.{} orders/s", tenths / 10, tenths % 10)
    } else {
        rate_text(tenths / 10)
    }
}

/// The reason for a lowered rate.
fn throttle_cause(throttle: Throttle) -> &'static str {
    match throttle {
        Throttle::Busy { .. } => "server is busy",
        Throttle::Unwatched => "page was hidden",
        Throttle::Comparing => "Compare runs",
    }
}
