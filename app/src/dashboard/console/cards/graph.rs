//! Shows the last minute of a card in two curves, with their markers: its protection at work, and its cost.

use leptos::prelude::*;
use model::shop::{ActionResult, NoticeKind, Protection, Setting};

use super::list::{CARDS, ConsoleCard, Line};
use crate::dashboard::console::curve::{self, Lines, Plot, SPAN_MS};
use crate::dashboard::console::rewind;
use crate::dashboard::stage::triggers::{self, Concern, Group};
use crate::dashboard::state::history::Series;
use crate::dashboard::state::notices::Marker;
use crate::dashboard::state::{Phase, Shop};
use crate::dashboard::text::number;
use crate::platform::reactive::{Live, flag, text};

const REDRAW_MS: u64 = 400;

/// One of a card's curves.
struct Graph {
    testid: String,
    first: &'static Line,
    second: Live<Option<&'static Line>>,
    damage: Option<Line>,
    /// The text after each value.
    unit: &'static str,
    /// Whether presses are marked too, and not only settings and switches.
    marks_presses: bool,
}

/// Renders the curve of the card's protection at work in blue, and of its damage in red.
pub fn protection(shop: Shop, card: &'static ConsoleCard) -> AnyView {
    let graph = Graph {
        testid: format!("curve-{}", card.name),
        first: &card.line,
        second: std::sync::Arc::new(move || (card.second_line)(shop.status.protections())),
        damage: Some(Line { label: card.damage_legend, series: Series::Damage(card.anomalies) }),
        unit: if matches!(card.line.series, Series::Level(_)) { "" } else { "/s" },
        marks_presses: true,
    };
    show(shop, card, graph)
}

/// Renders the curve of the card's cost.
pub fn cost(shop: Shop, card: &'static ConsoleCard) -> AnyView {
    let graph = Graph {
        testid: format!("cost-curve-{}", card.name),
        first: &card.cost.line,
        second: std::sync::Arc::new(|| card.cost.second_line.as_ref()),
        damage: None,
        unit: card.cost.unit,
        marks_presses: false,
    };
    show(shop, card, graph)
}

fn show(shop: Shop, card: &'static ConsoleCard, graph: Graph) -> AnyView {
    let Shop { connection, measurements, results, .. } = shop;
    let Graph { testid, first, second, damage, unit, marks_presses } = graph;
    let second_label = text({
        let second = second.clone();
        move || second().map_or("", |line| line.label)
    });
    let redraw = measurements.every(REDRAW_MS);
    let plot = Memo::new(move |_| {
        let _ = redraw.get();
        let series = |line: &Line| line.series;
        let lines =
            Lines { first: first.series, second: second().map(series), damage: damage.as_ref().map(series) };
        untrack(|| Plot::of(measurements, lines))
    });
    let markers = Memo::new(move |_| {
        let is_wanted = |marker: &Marker, results: &[ActionResult]| {
            let concern = concern_of(marker, results);
            let is_marked = marks_presses || marker.kind == NoticeKind::Switch || has_lasting_cost(marker);
            is_marked && concern.is_none_or(|concern| concern == card.concern)
        };
        results
            .recent
            .with(|results| measurements.notices.with(|all| all.markers(|it| is_wanted(it, results))))
    });
    let is_live = move || connection.phase.get() == Phase::Live;
    let summary = move || {
        format!("{}: the peak in view is {}{unit}.", first.label, number(plot.with(|plot| plot.peak)))
    };
    view! {
        <div class="console-graph" class:is-stale=flag(move || !is_live()) role="img" aria-label=text(summary) data-testid=testid>
            <span class="console-scale">{text(move || number(plot.with(|plot| plot.top)) + unit)}</span>
            {curve::show(plot, markers, unit, Callback::new(move |at_ms| rewind::play_from(shop, at_ms)))}
            <div class="console-axis">
                <span>{format!("\u{2212}{} s", SPAN_MS / 1_000)}</span>
                <p class="dash-legend">
                    <span class="is-first">{first.label}</span>
                    <span class="is-second">{second_label}</span>
                    <span class="is-damage" hidden=flag(move || !plot.with(Plot::shows_damage))>{damage.map(|line| line.label)}</span>
                </p>
                <span>{text(move || if is_live() { "now" } else { "no data" })}</span>
            </div>
        </div>
    }
    .into_any()
}

/// Whether a press explains a cost's curve as much as a setting does.
fn has_lasting_cost(marker: &Marker) -> bool {
    ["spike", "carrier-down", "cut", "restore"].contains(&marker.name.as_str())
}

/// The card to which a marker belongs. One that belongs to none shows on all of them.
fn concern_of(marker: &Marker, results: &[ActionResult]) -> Option<Concern> {
    match marker.kind {
        NoticeKind::Fault => Some(Concern::Outbox),
        NoticeKind::Switch if let Some(setting) = Setting::named(&marker.name) => {
            CARDS.iter().find(|card| card.settings.contains(&setting)).map(|card| card.concern)
        }
        NoticeKind::Switch => Protection::named(&marker.name).map(Concern::of),
        // A spike's cost is the response time, which another card shows.
        _ if marker.name == "spike" => None,
        // A press's notice comes just before its result. The tour has no result.
        _ => {
            let trigger = &results.iter().rfind(|result| result.action == marker.id)?.trigger;
            match triggers::of(trigger).button.as_ref().map(|button| button.group) {
                Some(Group::Card(own) | Group::Below(own)) => Some(own),
                _ => trigger.description().protections.first().copied().map(Concern::of),
            }
        }
    }
}
