//! Puts the flow on the console: its sentence, an outage's verdict, and what a press on a mark or a row opens.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::load::Throttle;
use model::shop::{FlowRow, RowFilter, Trace};

use super::{rewind, stage, switches, verdict};
use crate::client::shops;
use crate::client::transport::Failure;
use crate::dashboard::dialogs::{rows, why};
use crate::dashboard::stage::flow::{self, Followed, Host};
use crate::dashboard::stage::{Subject, Surroundings, VerdictCaption, Zone, sentences};
use crate::dashboard::state::{Dialogs, Measurements, Phase, Playlist, Shop, ShopConnection};
use crate::dashboard::testids;
use crate::dashboard::text::protections::{EARLIER_ROWS, IS_DRAINING};
use crate::pictures::system_flow::Trouble;
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, text};
use crate::ui::widgets::Button;

const EVERY_MARK: &str = "Every mark is a real order (\u{25cf}) or event (\u{25a0}), up to 4 s behind the cards. Press one to follow it.";
const OLD_ROWS: &str =
    "The red rows are from before the fix. A protection does not repair data: press a row to see what does.";
const FROZEN: &str =
    "The page is frozen, and the shop runs on. Press a mark to follow its order, or Space to go on.";

/// The page asks this often for the later steps of a followed order, which may still have been on its way.
const STEPS_POLL_MS: u32 = 1_500;
const STEPS_POLLS_MAX: u32 = 20;

/// Renders the picture.
pub fn picture(shop: Shop) -> AnyView {
    let Shop { connection, playlist, measurements, dialogs, .. } = shop;
    let host = Host {
        is_shown: Signal::derive(move || playlist.shows_flow()),
        is_paused: Signal::derive(move || playlist.player.is_paused()),
        follow: Callback::new(move |followed| follow(connection, playlist, followed)),
        flip: Callback::new(move |protection| {
            // A gate of the past may have moved since.
            if untrack(|| shop.flow.moment()).is_none() {
                switches::flip(shop.status, shop.commands, protection);
            }
        }),
        open: Callback::new(move |(table, wrong)| open(dialogs, table, wrong)),
    };
    flow::picture(shop.flow, host, text(move || measurements.damage.get().open.total().to_string()))
}

/// Opens Why? for a wrong row, and else the table.
fn open(dialogs: Dialogs, table: &'static str, wrong: Option<FlowRow>) {
    let Some(FlowRow { anomaly: Some(kind), evidence, order_id, product, .. }) = wrong else {
        return rows::open(dialogs, table, RowFilter::default());
    };
    let row = RowFilter { order_id, product: product.map(String::from), ..RowFilter::default() };
    why::open_row(dialogs, kind, evidence, row);
}

/// The order's trace, after that of the order whose request it repeats or whose write it replaces.
async fn traces(id: &str, order: u64) -> Result<Vec<Trace>, Failure> {
    let own = shops::trace(id, order).await?;
    if let Some(other) = own.steps.iter().find_map(|step| step.other_order.or(step.overwrote))
        && let Ok(earlier) = shops::trace(id, other).await
    {
        return Ok(vec![earlier, own]);
    }
    Ok(vec![own])
}

/// Plays one order step by step, in place of the flow.
pub fn follow(connection: ShopConnection, playlist: Playlist, Followed { order, protections }: Followed) {
    let Some(id) = connection.id.get_untracked() else { return };
    spawn_local(async move {
        match traces(&id, order).await {
            _ if !untrack(|| playlist.shows_flow()) => return,
            Ok(traces) => playlist.follow(order, traces, protections),
            Err(failure) if failure.is_missing() => {
                return connection.report_problem(sentences::NO_STEPS.to_owned());
            }
            Err(failure) => return connection.report_problem(failure.detail),
        }
        pass_focus(testids::FLOW_FOLLOW, testids::FLOW_BACK);
        for _ in 0..STEPS_POLLS_MAX {
            browser::sleep(STEPS_POLL_MS).await;
            if !playlist.is_following(order) {
                return;
            }
            let Ok(trace) = shops::trace(&id, order).await else { return };
            playlist.follow_further(trace);
        }
    });
}

/// Leaves a scene for the live flow.
pub fn come_back(playlist: Playlist, measurements: Measurements) {
    measurements.freeze(false);
    playlist.return_to_flow();
    pass_focus(testids::FLOW_BACK, testids::FLOW_FOLLOW);
}

/// Moves the focus from a button that is about to go to the one that takes its place.
fn pass_focus(from: &str, to: &'static str) {
    if browser::focused().as_deref() == Some(from) {
        request_animation_frame(move || browser::focus(to));
    }
}

fn is_draining(around: &Surroundings) -> bool {
    around.troubles[Zone::Outbox as usize] == Some(Trouble::Behind(IS_DRAINING))
}

/// Renders the line above the picture. Screen readers hear of outages from the note below it.
pub fn head(shop: Shop) -> AnyView {
    let Shop { connection, playlist, flow, .. } = shop;
    // The verdict waits until the picture has reached the cut, or its end.
    let verdict = Memo::new(move |shown: Option<&Option<VerdictCaption>>| {
        if flow.moment().is_some() {
            return None;
        }
        if shop.measurements.is_frozen.get() {
            return shown.cloned().flatten();
        }
        let is_of_cut = playlist.player.with_shown(|shown| shown.subject == Subject::Outage);
        let is_reached = flow.with_shown(|around| around.is_broker_cut == is_of_cut && !is_draining(around));
        if is_reached { verdict::of_scene(shop.results, playlist) } else { None }
    });
    let is_still = RwSignal::new(false);
    effect(move || is_still.set(browser::prefers_less_motion()));
    let news = Memo::new(move |_| match connection.phase.get() {
        Phase::Reconnecting => Some("The connection is lost, so the marks have stopped."),
        Phase::Starting => Some("The flow begins when the shop runs."),
        Phase::Waiting | Phase::Gone(_) => Some("The shop is not running, so no marks move."),
        Phase::Live if shop.measurements.is_frozen.get() => Some(FROZEN),
        Phase::Live if shop.status.throttle.get() == Some(Throttle::Comparing) => {
            Some("The traffic pauses while Compare measures.")
        }
        Phase::Live if playlist.player.is_paused() => {
            Some("The picture is paused, and the shop runs on. Press a mark to follow its order.")
        }
        Phase::Live => flow.with_shown(|around| {
            around
                .outage
                .or_else(|| stage::overload(shop.measurements))
                .or(is_draining(around).then_some("The relay drains the outbox into the broker."))
        }),
    });
    let has_only_old_rows = move || {
        flow.with_shown(|around| {
            around.troubles[Zone::Results as usize] == Some(Trouble::Behind(EARLIER_ROWS))
        }) && shop.measurements.audit.with(|audit| audit.new.total() == 0)
    };
    let sentence = move || match news.get() {
        Some(news) => news,
        None if verdict.with(Option::is_some) => "",
        None if has_only_old_rows() => OLD_ROWS,
        None if shop.status.setup.with(|setup| setup.traffic.orders_per_s == 0) => {
            "The shop has no background orders. Press a trigger, or start the tour."
        }
        None if is_still.get() => {
            "The levels, rows and labels come from real orders, up to 4 s behind the cards."
        }
        None => EVERY_MARK,
    };
    let tone =
        move || verdict.get().map_or("plain", |verdict| if verdict.is_broken { "bad" } else { "good" });
    let follow_fault = Button::new(testids::FLOW_FOLLOW, "Follow a fault")
        .with_id()
        .enabled(flag(move || flow.newest_fault().is_some()))
        .on_press(move || {
            if let Some(fault) = untrack(|| flow.newest_fault()) {
                follow(connection, playlist, fault);
            }
        });
    view! {
        <div class="live-head" data-tone=text(tone)>
            <p class:is-news=flag(move || news.get().is_some() || flow.moment().is_some())>
                <b data-testid="stage-verdict">{text(move || verdict.get().map(|verdict| verdict.sentence).unwrap_or_default())}</b>
                " "
                <span data-testid="stage-caption">{text(move || rewind::sentence(shop).unwrap_or_else(|| sentence().to_owned()))}</span>
                " "
                <em>{text(move || one_in(flow.one_in()))}</em>
            </p>
            {rewind::bar(shop)}
            {follow_fault}
            {verdict::stage_button(shop)}
        </div>
    }
    .into_any()
}

/// Says how many orders are drawn; empty if all are.
fn one_in(orders: u64) -> String {
    if orders > 1 { format!("1 in {orders} orders is drawn.") } else { String::new() }
}
