//! Shows the dashboard's title, the system's state and the banners about it.

use lab::shop::load::Throttle;
use lab::shop::{Action, Engines};
use leptos::prelude::*;

use super::costs::Costs;
use super::setup::{SYSTEM_KEY, Setup};
use super::state::{Phase, Shop};
use super::{PAGE, buy, sale, session, settings, testids, tour};
use crate::client::systems::TEACHER;
use crate::parts::widgets::{self, Button};
use crate::platform::reactive::{piece, piece_when, text};
use crate::words::dashboard as words;

const QUIET: &str = "button quiet-button";

/// Renders the title, the status and the page's tools.
pub fn head(shop: Shop, costs: Costs) -> AnyView {
    let pause = text(move || if shop.is_paused.get() { words::RESUME } else { words::PAUSE });
    // A guest with their own system needs a link back to the teacher's.
    let is_away = move || shop.has_teacher.get() && shop.can_control();
    let to_teacher = || view! { <a class=QUIET href=teacher_address()>{words::TEACHERS_SHOP}</a> };
    view! {
        <div class="dash-head">
            <h1>{words::HEADING}</h1>
            {status(shop)}
            <span class="dash-engines quiet">{text(move || shop.versions.with(words::engines))}</span>
            <div class="dash-starts">{tour::button(shop)}{costs.button()}</div>
            <div class="dash-tools">
                {piece_when(is_away, to_teacher)}
                {Button::new(testids::SALE_OPEN, words::sale::TITLE)
                    .class(QUIET)
                    .enabled(shop.control_flag())
                    .on_press(move || sale::open(shop))}
                {Button::changing(testids::PAUSE, pause)
                    .class(QUIET)
                    .on_press(move || shop.pause(!shop.is_paused.get_untracked()))}
                {Button::new("trigger-reset", words::RESET).class(QUIET).enabled(shop.control_flag()).on_press(move || shop.act(Action::Reset {}))}
                {Button::new(testids::SETTINGS, words::SETTINGS).class(QUIET).on_press(|| widgets::open(settings::DIALOG))}
                {present_button(shop)}
            </div>
        </div>
    }
    .into_any()
}

/// Renders the button that enters and leaves the projector's view.
pub fn present_button(shop: Shop) -> AnyView {
    let label = text(move || if shop.is_presenting.get() { words::STOP_PRESENTING } else { words::PRESENT });
    Button::changing(testids::PRESENT, label)
        .class("button quiet-button dash-present")
        .on_press(move || shop.is_presenting.update(|is_on| *is_on = !*is_on))
}

/// The state of the connection, in a word or two.
pub fn status(shop: Shop) -> AnyView {
    let state = Memo::new(move |_| match shop.phase.get() {
        Phase::Starting => ("idle", words::STARTING),
        Phase::Waiting => ("idle", words::WAITING),
        Phase::Reconnecting => ("bad", words::RECONNECTING),
        Phase::Gone(_) => ("bad", words::STOPPED),
        Phase::Live if shop.is_paused.get() => ("idle", words::PAUSED),
        Phase::Live if shop.down.with(|down| !down.cut.is_empty() || !down.unreachable.is_empty()) => {
            ("bad", words::DEGRADED)
        }
        Phase::Live if matches!(shop.throttle.get(), Some(Throttle::Busy { .. })) => {
            ("idle", words::triggers::LIVE_BUT_BUSY)
        }
        Phase::Live => ("good", words::LIVE),
    });
    view! {
        <span class="dash-status" role="status" data-testid=testids::STATUS data-tone=text(move || state.get().0)>
            {text(move || state.get().1)}
        </span>
    }
    .into_any()
}

/// Renders the banners for a stopped system, a guest and an error.
pub fn banners(shop: Shop) -> AnyView {
    let is_guest = move || match shop.phase.get() {
        Phase::Waiting => true,
        Phase::Live | Phase::Reconnecting => !shop.is_owner.get(),
        Phase::Starting | Phase::Gone(_) => false,
    };
    let problem = move || {
        view! {
            <div class="dash-banner" data-tone="bad" role="alert" data-testid=testids::PROBLEM>
                <p>{text(move || shop.problem.get().unwrap_or_default())}</p>
                {Button::new("dismiss-problem", words::DISMISS).class(QUIET).on_press(move || shop.problem.set(None))}
            </div>
        }
    };
    view! {
        <p class="dash-banner dash-no-script">{words::NO_SCRIPT}</p>
        {gone(shop, true)}
        {piece_when(is_guest, move || guest(shop))}
        {piece_when(move || shop.problem.with(Option::is_some), problem)}
    }
    .into_any()
}

/// Says that the system is gone, and may offer a new one with the same settings.
pub fn gone(shop: Shop, offers_start: bool) -> AnyView {
    let reason = move || match shop.phase.get() {
        Phase::Gone(reason) => Some(reason),
        _ => None,
    };
    let banner = move || {
        let start = Button::new(testids::START, words::START_AGAIN).primary();
        // The address may name an engine that this server does not have.
        let has_other_engine = move || shop.setup.with(|setup| setup.engine != Engines::default());
        let on_defaults = move || {
            Button::new("system-start-default", words::START_ON_DEFAULTS).on_press(move || {
                session::start(shop, Setup { engine: Engines::default(), ..shop.setup.get_untracked() });
            })
        };
        let offers = (offers_start && !shop.is_follower).then(|| {
            let start = start.on_press(move || session::start(shop, shop.setup.get_untracked()));
            (start, piece_when(has_other_engine, on_defaults))
        });
        view! {
            <div class="dash-banner" data-tone="bad" role="alert" data-testid=testids::GONE>
                <p>{text(move || reason().unwrap_or_default())}</p>
                {offers}
            </div>
        }
    };
    piece_when(move || reason().is_some(), banner).into_any()
}

fn guest(shop: Shop) -> AnyView {
    let sentence =
        move || if shop.phase.get() == Phase::Waiting { words::NO_TEACHER } else { words::WATCHING };
    let start = (!shop.is_follower).then(|| {
        Button::new(testids::START, words::START_OWN).on_press(move || session::start(shop, Setup::default()))
    });
    view! {
        <div class="dash-banner" data-testid=testids::GUEST>
            <p>{text(sentence)}</p>
            {(!shop.is_for_scenes).then(|| piece(move || view! { <a class="button primary" href=buy::address(shop)>{words::sale::BUY}</a> }))}
            {start}
        </div>
    }
    .into_any()
}

/// The address at which a guest watches the teacher's system.
pub fn teacher_address() -> String {
    format!("{PAGE}?{SYSTEM_KEY}={TEACHER}")
}
