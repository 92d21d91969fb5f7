//! Puts the flow on the console: its sentence, an outage's verdict, and what a press on a mark or a row opens.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::{FlowRow, RowFilter, Trace};

use super::{switches, verdict};
use crate::client::shops;
use crate::client::transport::Failure;
use crate::pages::dashboard::dialogs::{rows, why};
use crate::pages::dashboard::state::{Dialogs, Measurements, Phase, Playlist, Shop, ShopConnection};
use crate::pages::dashboard::testids;
use crate::parts::shop_stage::flow::{self, Followed, Host};
use crate::parts::shop_stage::{Subject, Surroundings, Verdict, Zone};
use crate::parts::system_flow::Trouble;
use crate::parts::widgets::Button;
use crate::platform::browser;
use crate::platform::reactive::{effect, flag, text};
use crate::words::dashboard::flow::{EARLIER_ROWS, IS_DRAINING};
use crate::words::dashboard::{live_flow as words, stage};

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
        flip: Callback::new(move |protection| switches::flip(shop.status, shop.commands, protection)),
        open: Callback::new(move |(table, wrong)| open(dialogs, table, wrong)),
    };
    flow::picture(shop.flow, host, text(move || measurements.damage.get().open.total().to_string()))
}

/// Opens Why? for a wrong row, or its table if the evidence is no longer kept.
fn open(dialogs: Dialogs, table: &'static str, wrong: Option<FlowRow>) {
    let row = wrong.unwrap_or_default();
    if let Some(evidence) = row.evidence {
        return why::open(dialogs, evidence);
    }
    let filter =
        RowFilter { order_id: row.order_id, product: row.product.map(String::from), ..RowFilter::default() };
    rows::open(dialogs, table, filter);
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
            Ok(traces) => playlist.follow(traces, protections),
            Err(failure) if failure.is_missing() => {
                return connection.report_problem(stage::NO_STEPS.to_owned());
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
    let verdict = Memo::new(move |shown: Option<&Option<Verdict>>| {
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
        Phase::Reconnecting => Some(words::DISCONNECTED),
        Phase::Starting => Some(words::CONNECTING),
        Phase::Waiting | Phase::Gone(_) => Some(words::STOPPED),
        Phase::Live if shop.measurements.is_frozen.get() => Some(words::FROZEN),
        Phase::Live if playlist.player.is_paused() => Some(words::PAUSED),
        Phase::Live => {
            flow.with_shown(|around| around.outage.or(is_draining(around).then_some(words::DRAINS)))
        }
    });
    let has_only_old_rows = move || {
        flow.with_shown(|around| {
            around.troubles[Zone::Results as usize] == Some(Trouble::Behind(EARLIER_ROWS))
        }) && shop.measurements.audit.with(|audit| audit.new.total() == 0)
    };
    let sentence = move || match news.get() {
        Some(news) => news,
        None if verdict.with(Option::is_some) => "",
        None if has_only_old_rows() => words::OLD_ROWS,
        None if shop.status.setup.with(|setup| setup.traffic.orders_per_s == 0) => words::NO_TRAFFIC,
        None if is_still.get() => words::NO_MOTION,
        None => words::EVERY_MARK,
    };
    let tone =
        move || verdict.get().map_or("plain", |verdict| if verdict.is_broken { "bad" } else { "good" });
    let follow_fault = Button::new(testids::FLOW_FOLLOW, words::FOLLOW_FAULT)
        .with_id()
        .enabled(flag(move || flow.newest_fault().is_some()))
        .on_press(move || {
            if let Some(fault) = untrack(|| flow.newest_fault()) {
                follow(connection, playlist, fault);
            }
        });
    view! {
        <div class="live-head" data-tone=text(tone)>
            <p class:is-news=flag(move || news.get().is_some())>
                <b data-testid="stage-verdict">{text(move || verdict.get().map(|verdict| verdict.sentence).unwrap_or_default())}</b>
                " "
                <span data-testid="stage-caption">{text(sentence)}</span>
                " "
                <em>{text(move || words::one_in(flow.one_in()))}</em>
            </p>
            {follow_fault}
            {verdict::stage_button(shop)}
        </div>
    }
    .into_any()
}
