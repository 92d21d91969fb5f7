//! Shows the console's stage: the flow, a scene with the live shop around it, or a race.

use leptos::prelude::*;
use model::shop::{DISK, Link, Process};

use super::{flow, manual, race, verdict};
use crate::dashboard::dialogs::steps;
use crate::dashboard::scene::race::RaceControl;
use crate::dashboard::stage::{self, Extras, Subject, Surroundings, TOOL, Zone, sentences};
use crate::dashboard::state::history::History;
use crate::dashboard::state::{LiveStatus, Measurements, Playlist, Shop};
use crate::dashboard::text::protections;
use crate::dashboard::{damage, testids};
use crate::pictures::system_flow::Trouble;
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, piece, piece_when, text};
use crate::ui::widgets::Button;

const OUTRUN: &str =
    "Orders make events faster than the relay publishes them. Raise its batch or its speed limit.";
const STORM: &str = "A retry storm: customers time out and send again faster than the shop serves them. \
                     Let them wait longer, or lower the traffic.";
/// A storm is judged over this long, in milliseconds.
const STORM_MS: u64 = 3_000;
const DRAINING: &str = "The relay is catching up.";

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
        traffic.random_faults && traffic.orders_per_s == 0 && !shop.tour.is_running()
    };
    let start_traffic = move || {
        Button::new(testids::TRAFFIC_START, "Start the traffic")
            .class("link-button")
            .enabled(shop.commands.allowed_flag())
            .on_press(move || shop.commands.set_traffic(|traffic| traffic.automatic = Some(true)))
    };
    let note = Memo::new(move |_| match note(shop.status, shop.measurements, shop.playlist) {
        note if note.is_empty() && lacks_traffic() => {
            "Random faults affect background orders, so they need some traffic.".to_owned()
        }
        note => note,
    });
    // The flow's own sentence tells of an overload, and of an outage when the picture reaches it.
    let is_told = flag(move || {
        let outage = shop.measurements.around.with(|around| around.outage);
        shop.playlist.shows_flow()
            && note.with(|note| {
                [DRAINING, STORM, OUTRUN].contains(&note.as_str()) || Some(note.as_str()) == outage
            })
    });
    let head_or_scene = piece(move || {
        let shows_scene = shop.playlist.shows_scene();
        untrack(|| if shows_scene { scene(shop) } else { flow::head(shop) })
    });
    let stage = view! {
        {piece_when(move || shop.playlist.shows_race(), move || race::on_dashboard(control))}
        <div hidden=flag(move || shop.playlist.shows_race())>
            {stage::frame(player, (head_or_scene, flow::picture(shop)).into_any())}
        </div>
    };
    view! {
        <section class="dash-shop panel" class:is-past=flag(move || shop.playlist.shows_flow() && shop.flow.moment().is_some()) aria-label="Order flow">
            {manual::around(shop, stage.into_any())}
            <div class="dash-note">
                <p role="status" class:visually-hidden=is_told data-testid=testids::FLOW_NOTE>{text(move || note.get())}</p>
                {piece_when(lacks_traffic, start_traffic)}
            </div>
        </section>
    }
    .into_any()
}

fn scene(shop: Shop) -> AnyView {
    let Shop { playlist, measurements, status, .. } = shop;
    let back = move || {
        Button::new(testids::FLOW_BACK, "Back to the flow")
            .class(TOOL)
            .with_id()
            .on_press(move || flow::come_back(playlist, measurements))
    };
    let extras = Extras {
        verdict: Memo::new(move |_| verdict::of_scene(shop.results, playlist)),
        button: verdict::stage_button(shop),
        tools: (tools(shop), piece_when(move || !playlist.has_held.get(), back)).into_any(),
    };
    let around = Memo::new(move |_| surroundings(status, measurements, playlist));
    // A repair has no steps to draw, so its rows take the picture's place.
    let repair = Memo::new(move |_| playlist.repair());
    let is_repair = Memo::new(move |_| repair.with(Option::is_some));
    let picture = piece(move || {
        match is_repair.get() {
        true => view! { <div class="dash-repaired after-panel" tabindex="0" role="group" aria-label="Repaired rows" data-testid="stage-repaired">{piece(move || repair.get().and_then(damage::outcome))}</div> }.into_any(),
        false => untrack(|| stage::scene_picture(playlist.player, around)),
    }
    });
    (stage::head(playlist.player, Some(extras)), picture).into_any()
}

/// Renders Replay and "Steps and SQL".
fn tools(shop: Shop) -> AnyView {
    let playlist = shop.playlist;
    let order = Memo::new(move |_| playlist.player.with_shown(|shown| shown.order));
    let show_steps = move || {
        if let Some(order) = order.get_untracked() {
            steps::open(shop.dialogs, order);
        }
    };
    view! {
        {Button::new(testids::REPLAY, "Replay").class(TOOL).on_press(move || playlist.play_again())}
        {Button::new(testids::STEPS, sentences::STEPS).class(TOOL).enabled(flag(move || order.get().is_some())).on_press(show_steps)}
    }
    .into_any()
}

/// Names the shop's overload, if it has one (tracked).
pub fn overload(measurements: Measurements) -> Option<&'static str> {
    measurements.with_history(|history, now_ms| {
        let rate = |read| history.mean_rate(read, now_ms, STORM_MS);
        let is_storm = rate(|all| all.timed_out) > 1.0 + 2.0 * rate(|all| all.answered_in_time);
        is_storm.then_some(STORM).or_else(|| history.is_relay_outrun(now_ms).then_some(OUTRUN))
    })
}

/// Returns the most important note about the flow, or an empty string. Screen readers announce it, so the
/// frequent random outages get none.
fn note(status: LiveStatus, measurements: Measurements, playlist: Playlist) -> String {
    let down = status.down.get();
    if let Some(sentence) = down.unreachable.get(DISK) {
        return sentence.clone();
    }
    if let Some((engine, error)) = down.unreachable.first_key_value() {
        return unreachable(engine, error);
    }
    let note = if down.cut.contains(&Link::Database) {
        "The database is cut off, so orders fail. Restore it under More faults."
    } else if status.cut_by_user().contains(&Link::Broker) {
        measurements.around.with(|around| around.outage).unwrap_or_default()
    } else if let Some(overload) = overload(measurements) {
        overload
    } else if !status.has_random_faults() && measurements.with_history(History::is_draining) {
        DRAINING
    } else if playlist.has_held.get() && playlist.player.with_shown(|shown| shown.subject != Subject::Manual)
    {
        "Events are still held. They come back after this scene."
    } else {
        ""
    };
    note.to_owned()
}

/// The live shop, with the parts that the scene shows as its own orders met them.
fn surroundings(status: LiveStatus, measurements: Measurements, playlist: Playlist) -> Surroundings {
    let (shown, mut around) = (playlist.player.with_shown(Clone::clone), measurements.around.get());
    let has_own_gates = shown.subject != Subject::Manual && shown.orders > 0;
    let is_in_past = has_own_gates && !playlist.player.has_ended();
    around.protections =
        if has_own_gates && !shown.is_switched { shown.protections } else { status.protections() };
    around.is_broker_cut |= is_in_past && shown.subject == Subject::Outage;
    if shown.subject == Subject::Background {
        around.is_broker_cut =
            playlist.player.with_scene(|scene| scene.meets_cut(shown.seq, around.is_broker_cut));
        around.troubles[Zone::Broker as usize] =
            around.is_broker_cut.then_some(Trouble::Down(protections::UNREACHABLE));
    }
    // The drawn events leave the outbox later than the real ones.
    let unsent = around.outbox_depth.max(shown.unsent as u64);
    around.figures[Zone::Outbox as usize] = sentences::figure(unsent as f64, protections::UNSENT);
    // The badge must not give away how the scene ends.
    around.troubles[Zone::Results as usize]
        .take_if(|trouble| matches!(trouble, Trouble::Down(_)) && playlist.is_unfinished());
    if let Some(process) = shown.crashed.filter(|_| is_in_past) {
        let zone = match process {
            Process::Service => Zone::Service,
            Process::Relay => Zone::Relay,
            Process::Consumer => Zone::Consumers,
        };
        around.troubles[zone as usize] = Some(Trouble::Down("Crashed"));
    }
    around
}

/// The note for an engine that is down although no trigger cut it.
fn unreachable(engine: &str, error: &str) -> String {
    format!("The {} does not answer: {error}", if engine == "locks" { "lock service" } else { engine })
}
