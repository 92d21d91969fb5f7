//! Shows the last minute of a card: its protection at work in blue, its damage in red, and its markers.

use leptos::prelude::*;
use model::shop::{ActionResult, NoticeKind, Protection};

use super::list::ConsoleCard;
use crate::dashboard::console::curve::{self, Lines, Plot};
use crate::dashboard::console::metrics::{self, view_of};
use crate::dashboard::stage::triggers::{self, Concern, Group};
use crate::dashboard::state::history::Series;
use crate::dashboard::state::notices::Marker;
use crate::dashboard::state::{LiveStatus, Measurements, Phase, Results, ShopConnection};
use crate::dashboard::text::number;
use crate::platform::reactive::{flag, text};

const SPAN_MS: u64 = 60_000;
/// The time that one point of the curve covers.
const PERIOD_MS: u64 = 1_000;
const REDRAW_MS: u64 = 400;

/// Renders a card's curve with its legend.
pub fn show(
    connection: ShopConnection,
    status: LiveStatus,
    measurements: Measurements,
    results: Results,
    card: &'static ConsoleCard,
) -> AnyView {
    let main = view_of(card.metrics[0]);
    let second = move || (card.second_line)(status.protections());
    let redraw = measurements.every(REDRAW_MS);
    let plot = Memo::new(move |_| {
        let _ = redraw.get();
        let damage = Some(Series::Damage(card.anomalies));
        let lines = Lines { first: main.series.0, second: second().map(|line| line.series), damage };
        untrack(|| Plot::of(measurements, lines, SPAN_MS, PERIOD_MS))
    });
    let markers = Memo::new(move |_| {
        results.recent.with(|results| {
            measurements.notices.with(|notices| notices.markers(|it| belongs_to(card.concern, it, results)))
        })
    });
    let is_live = move || connection.phase.get() == Phase::Live;
    let unit = if matches!(main.series.0, Series::Level(_)) { "" } else { "/s" };
    view! {
        <div
            class="console-graph"
            class:is-stale=flag(move || !is_live())
            role="img"
            aria-label=text(move || metrics::summary(main.names.chart, plot.with(|plot| plot.peak)))
            data-testid=format!("curve-{}", card.name)
        >
            <span class="console-scale">{text(move || number(plot.with(|plot| plot.top)) + unit)}</span>
            {curve::show(plot, markers)}
            <div class="console-axis">
                <span>{metrics::ago(SPAN_MS)}</span>
                <p class="dash-legend">
                    <span class="is-first">{card.legend}</span>
                    <span class="is-second" hidden=flag(move || second().is_none())>{text(move || second().map_or("", |line| line.label))}</span>
                    <span class="is-damage" hidden=flag(move || !plot.with(Plot::shows_damage))>{card.damage_legend}</span>
                </p>
                <span>{text(move || if is_live() { metrics::ago(0) } else { "no data".to_owned() })}</span>
            </div>
        </div>
    }
    .into_any()
}

/// Whether a card shows a marker. A press or a switch that belongs to no card shows on all of them.
fn belongs_to(concern: Concern, marker: &Marker, results: &[ActionResult]) -> bool {
    let is_own = |protection: Protection| Concern::of(protection) == concern;
    match marker.kind {
        NoticeKind::Fault => concern == Concern::Outbox,
        NoticeKind::Switch => Protection::named(&marker.name).is_none_or(is_own),
        _ => {
            // A press's notice comes just before its result. The tour has no result, and no name.
            let Some(result) = results.iter().rfind(|result| result.action == marker.id) else {
                return marker.name.is_empty();
            };
            let protections = result.trigger.description().protections;
            match triggers::of(&result.trigger).button.as_ref().map(|button| button.group) {
                Some(Group::Card(own) | Group::CardFoot(own) | Group::Below(own)) => own == concern,
                _ => protections.is_empty() || protections.iter().copied().any(is_own),
            }
        }
    }
}
