//! Shows what all pages of a shop have at their top: the connection's state, its banners and the button Present.

use leptos::prelude::*;
use model::shop::load::Throttle;
use model::shop::{DISK, Engines};

use super::setup::{BUY_KEY, SHOP_KEY, Setup};
use super::state::{Layout, LiveStatus, Measurements, Phase, Shop, ShopConnection};
use super::{PAGE, session, testids, text};
use crate::client::shops::TEACHER;
use crate::platform::reactive::{piece, piece_when, text};
use crate::ui::widgets::Button;

pub const QUIET: &str = "button quiet-button";

/// Renders the button that enters and leaves the projector's view.
pub fn present_button(layout: Layout) -> AnyView {
    let label = text(move || if layout.is_presenting.get() { "Stop presenting" } else { "Present" });
    Button::changing(testids::PRESENT, label)
        .class("button quiet-button dash-present")
        .on_press(move || layout.toggle_presenting())
}

/// The state of the connection, in a word or two.
pub fn badge(connection: ShopConnection, status: LiveStatus, measurements: Measurements) -> AnyView {
    let state = Memo::new(move |_| match connection.phase.get() {
        Phase::Starting => ("idle", "Starting"),
        Phase::Waiting => ("idle", "Waiting"),
        Phase::Reconnecting => ("bad", "Reconnecting"),
        Phase::Gone(_) => ("bad", "Stopped"),
        Phase::Live if measurements.is_frozen.get() => ("idle", "Frozen; the shop runs on"),
        Phase::Live if status.down.with(|down| down.unreachable.contains_key(DISK)) => ("bad", "Disk full"),
        Phase::Live
            if !status.cut_by_user().is_empty() || status.down.with(|down| !down.unreachable.is_empty()) =>
        {
            ("bad", "Outage")
        }
        Phase::Live if matches!(status.throttle.get(), Some(Throttle::Busy { .. })) => {
            ("idle", "Live, server busy")
        }
        Phase::Live => ("good", "Live"),
    });
    view! {
        <span class="dash-status" role="status" data-testid=testids::STATUS data-tone=text(move || state.get().0)>
            {text(move || state.get().1)}
        </span>
    }
    .into_any()
}

/// Renders the banners for a stopped shop, a guest and an error.
pub fn all(shop: Shop) -> AnyView {
    let is_guest = move || match shop.connection.phase.get() {
        Phase::Waiting => true,
        Phase::Live | Phase::Reconnecting => !shop.connection.is_owner.get(),
        Phase::Starting | Phase::Gone(_) => false,
    };
    let problem = move || {
        view! {
            <div class="dash-banner" data-tone="bad" role="alert" data-testid=testids::PROBLEM>
                <p>{text(move || shop.connection.problem.get().unwrap_or_default())}</p>
                {Button::new("dismiss-problem", text::DISMISS).class(QUIET).on_press(move || shop.connection.dismiss_problem())}
            </div>
        }
    };
    view! {
        <p class="dash-banner dash-no-script">{text::NO_SCRIPT}</p>
        {gone(shop, true)}
        {piece_when(is_guest, move || guest(shop))}
        {piece_when(move || shop.connection.problem.with(Option::is_some), problem)}
    }
    .into_any()
}

/// Says that the shop is gone, and may offer a new one with the same settings.
pub fn gone(shop: Shop, offers_start: bool) -> AnyView {
    let reason = move || match shop.connection.phase.get() {
        Phase::Gone(reason) => Some(reason),
        _ => None,
    };
    let banner = move || {
        let start = Button::new(testids::START, "Start a new shop with the same settings").primary();
        // The address may name an engine that this server does not have.
        let has_other_engine = move || shop.status.setup.with(|setup| setup.engine != Engines::default());
        let on_defaults = move || {
            Button::new("system-start-default", "Use the built-in engines").on_press(move || {
                session::start(
                    shop,
                    Setup { engine: Engines::default(), ..shop.status.setup.get_untracked() },
                );
            })
        };
        let offers = (offers_start && !shop.connection.is_follower).then(|| {
            let start = start.on_press(move || session::start(shop, shop.status.setup.get_untracked()));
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
    let sentence = move || {
        if shop.connection.phase.get() == Phase::Waiting {
            text::NO_TEACHER
        } else {
            "You are watching this shop. Only its owner can use the triggers and switches."
        }
    };
    let start = (!shop.connection.is_follower).then(|| {
        Button::new(testids::START, "Start my own shop")
            .on_press(move || session::start(shop, Setup::default()))
    });
    view! {
        <div class="dash-banner" data-testid=testids::GUEST>
            <p>{text(sentence)}</p>
            {(!shop.connection.is_for_scenes).then(|| piece(move || view! { <a class="button primary" href=buy_address(shop.connection)>{text::BUY}</a> }))}
            {start}
        </div>
    }
    .into_any()
}

/// The address at which a guest watches the teacher's shop.
pub fn teacher_address() -> String {
    format!("{PAGE}?{SHOP_KEY}={TEACHER}")
}

/// The address of the customer's view of the shop on the screen.
pub fn buy_address(connection: ShopConnection) -> String {
    match connection.id.get() {
        Some(id) => format!("{PAGE}?{BUY_KEY}&{SHOP_KEY}={id}"),
        None => format!("{PAGE}?{BUY_KEY}"),
    }
}
