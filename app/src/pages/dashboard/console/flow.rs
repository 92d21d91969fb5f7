//! Shows the stage with the live state of the shop around it.

use lab::shop::{Anomalies, Link, Process, Protection};
use leptos::prelude::*;

use super::{manual, race, verdict};
use crate::pages::dashboard::dialogs::steps;
use crate::pages::dashboard::scene::race::RaceControl;
use crate::pages::dashboard::state::history::{History, Series, has_backlog};
use crate::pages::dashboard::state::{LiveStatus, Measurements, Playlist, Shop};
use crate::pages::dashboard::testids;
use crate::parts::shop_stage::{self, Extras, Subject, Surroundings, TOOL, Zone};
use crate::parts::system_flow::Trouble;
use crate::parts::widgets::Button;
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, piece_when, text};
use crate::words::dashboard::{brokers, cards, flow as words, stage};

/// The id of the element around the stage.
pub const STAGE: &str = "dashboard-stage";

/// Scrolls the stage into view, unless all of it is.
pub fn reveal_stage() {
    browser::scroll_soon(STAGE, false);
}

/// Renders the stage, or a race in its place.
pub fn diagram(shop: Shop, control: RaceControl) -> AnyView {
    let player = shop.playlist.player;
    let is_paused = Memo::new(move |_| shop.measurements.is_frozen.get());
    effect(move || {
        let is_paused = is_paused.get();
        untrack(|| player.pause(is_paused));
    });
    let lacks_traffic = move || {
        let traffic = shop.status.setup.with(|setup| setup.traffic);
        traffic.random_faults && traffic.orders_per_s == 0 && !shop.tour.is_running.get()
    };
    let start_traffic = move || {
        Button::new(testids::TRAFFIC_START, cards::START_TRAFFIC)
            .class("link-button")
            .enabled(shop.commands.allowed_flag())
            .on_press(move || shop.commands.set_traffic(|traffic| traffic.automatic = Some(true)))
    };
    let note = Memo::new(move |_| match note(shop.status, shop.measurements, shop.playlist) {
        note if note.is_empty() && lacks_traffic() => cards::NEEDS_TRAFFIC.to_owned(),
        note => note,
    });
    let has_order = flag(move || player.shown.with(|shown| shown.orders > 0));
    let show_steps = move || {
        if let Some(order) = player.shown.with_untracked(|shown| shown.order) {
            steps::open(shop.dialogs, order);
        }
    };
    let tools = view! {
        {Button::new(testids::REPLAY, stage::REPLAY).class(TOOL).on_press(move || shop.playlist.replay())}
        {Button::new(testids::STEPS, stage::STEPS).class(TOOL).enabled(has_order).on_press(show_steps)}
    };
    let extras = Extras {
        verdict: Memo::new(move |_| verdict::of_scene(shop.results, shop.playlist)),
        button: verdict::button(shop),
        tools: tools.into_any(),
    };
    let around = Memo::new(move |_| surroundings(shop.status, shop.measurements, shop.playlist));
    let stage = view! {
        {piece_when(move || control.is_shown(), move || race::on_dashboard(control))}
        <div hidden=flag(move || control.is_shown() && !shop.playlist.has_held.get())>
            {shop_stage::stage(player, around, Some(extras))}
        </div>
    };
    view! {
        <section class="dash-shop panel" aria-label=words::TITLE>
            {manual::around(shop, stage.into_any())}
            <div class="dash-note">
                <p role="status" data-testid=testids::FLOW_NOTE>{text(move || note.get())}</p>
                {piece_when(lacks_traffic, start_traffic)}
            </div>
        </section>
    }
    .into_any()
}

/// Returns the most important note about the flow, or an empty string. Screen readers announce it, so the
/// frequent random outages get none.
fn note(status: LiveStatus, measurements: Measurements, playlist: Playlist) -> String {
    let down = status.down.get();
    if let Some((engine, error)) = down.unreachable.first_key_value() {
        return words::unreachable(engine, error);
    }
    let note = if down.cut.contains(&Link::Database) {
        words::DATABASE_CUT
    } else if status.cut_by_user().contains(&Link::Broker) {
        match (brokers::is_external(&status.broker_name()), status.is_on(Protection::Publishing)) {
            (true, true) => brokers::CUT,
            (true, false) => brokers::CUT_DIRECT,
            (false, true) => words::BROKER_CUT,
            (false, false) => words::BROKER_CUT_DIRECT,
        }
    } else if measurements.with_history(|history, now_ms| history.is_relay_outrun(now_ms)) {
        words::OUTRUN
    } else if !status.has_random_faults() && measurements.with_history(History::is_draining) {
        words::DRAINING
    } else if playlist.has_held.get() && playlist.player.shown.with(|shown| shown.subject != Subject::Manual)
    {
        stage::STILL_HELD
    } else {
        ""
    };
    note.to_owned()
}

fn surroundings(status: LiveStatus, measurements: Measurements, playlist: Playlist) -> Surroundings {
    let (shown, gauges) =
        (playlist.player.shown.get(), measurements.sample.with(|sample| sample.gauges.clone()));
    // A scene plays with the gates that its orders met, even if the user has switched one since.
    let has_own_gates = shown.subject != Subject::Manual && shown.orders > 0;
    let is_in_past = has_own_gates && !playlist.player.has_ended.get();
    let rate = |series| measurements.value(Series::Rate(series));
    let requests = rate(|counters| counters.orders + counters.refused + counters.requests_replayed);
    let orders = measurements.sample.with(|sample| sample.counters.orders);
    let figure = |zone| match zone {
        Zone::Customers => stage::per_second(requests),
        Zone::Service => stage::orders(orders),
        // The drawn events leave the outbox later than the real ones.
        Zone::Outbox => stage::figure(gauges.outbox_depth.max(shown.unsent as u64) as f64, words::UNSENT),
        Zone::Broker => stage::lag(gauges.consumer_lag),
        Zone::Consumers => stage::figure(rate(|counters| counters.handled), words::EVENTS_PER_S),
        Zone::Relay | Zone::Results => String::new(),
    };
    Surroundings {
        protections: if has_own_gates && !shown.is_switched {
            shown.protections
        } else {
            status.protections()
        },
        is_broker_cut: status.is_down(Link::Broker) || is_in_past && shown.subject == Subject::Outage,
        has_traffic: requests >= 1.0 && !measurements.is_frozen.get(),
        outbox_depth: gauges.outbox_depth,
        figures: Zone::ALL.map(figure),
        troubles: Zone::ALL
            .map(|zone| trouble(status, measurements, playlist, zone, shown.crashed.filter(|_| is_in_past))),
        partition_lag: gauges.partition_lag,
        lanes: measurements.broker.with(|broker| broker.lanes.clone()),
        is_always_partitioned: status.is_on_kafka(),
    }
}

/// The problem of a part of the shop. A crash is shown when the scene reaches it.
fn trouble(
    status: LiveStatus,
    measurements: Measurements,
    playlist: Playlist,
    zone: Zone,
    crashed: Option<Process>,
) -> Option<Trouble> {
    let crash = |process| (crashed == Some(process)).then_some(Trouble::Down(words::CRASHED));
    let without_database = status.is_down(Link::Database).then_some(Trouble::Down(words::NO_DATABASE));
    // The relay keeps running until the outbox is empty, even after the outbox was switched off.
    let is_empty = measurements.sample.with(|sample| sample.gauges.outbox_depth == 0);
    let unused =
        (is_empty && !status.is_on(Protection::Publishing)).then_some(Trouble::Unused(words::UNUSED));
    match zone {
        Zone::Customers => None,
        Zone::Service => crash(Process::Service).or(without_database),
        Zone::Outbox if measurements.sample.with(has_backlog) => {
            Some(Trouble::Behind(if measurements.with_history(History::is_draining) {
                words::IS_DRAINING
            } else {
                words::BACKLOG
            }))
        }
        Zone::Outbox => unused,
        Zone::Relay => crash(Process::Relay).or(unused),
        Zone::Broker if status.is_down(Link::Broker) => Some(Trouble::Down(words::UNREACHABLE)),
        Zone::Broker => measurements
            .sample
            .with(|sample| sample.gauges.dead_letters > 0)
            .then_some(Trouble::Behind(words::DEAD_LETTERS)),
        Zone::Consumers => {
            let stalled =
                status.down.with(|down| !down.stalled.is_empty()).then_some(Trouble::Behind(words::STALLED));
            crash(Process::Consumer).or(without_database).or(stalled)
        }
        Zone::Results => wrong_rows(measurements, playlist),
    }
}

fn wrong_rows(measurements: Measurements, playlist: Playlist) -> Option<Trouble> {
    let has_wrong_rows = |found: Anomalies| found.double_shipments + found.stale_views > 0;
    match measurements.audit.with(|audit| (has_wrong_rows(audit.new), has_wrong_rows(audit.earlier))) {
        (true, _) if !playlist.is_unfinished() => Some(Trouble::Down(words::WRONG_ROWS)),
        (_, true) => Some(Trouble::Behind(words::EARLIER_ROWS)),
        _ => None,
    }
}
