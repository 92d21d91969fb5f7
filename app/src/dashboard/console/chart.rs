//! Draws the selected metric as a rolling chart, with markers for triggers, switches and anomalies.

use std::sync::Arc;

use leptos::prelude::*;

use super::curve::{self, Lines, Plot};
use super::metrics::{self, view_of};
use crate::dashboard::state::Measurements;
use crate::dashboard::state::history::KEPT_MS;
use crate::dashboard::testids;
use crate::dashboard::text::number;
use crate::platform::reactive::{Each, text};
use crate::ui::switch::Switch;

/// The spans of the chart.
const SPANS: [&str; 2] = ["1 min", "5 min"];

/// The time spans that can be chosen.
const SPANS_MS: [u64; 2] = [60_000, KEPT_MS];
/// The most points of one line.
const POINTS_MAX: u64 = 300;
const REDRAW_MS: u64 = 600;

/// Renders the chart of the selected metric.
pub fn panel(measurements: Measurements) -> AnyView {
    let span = RwSignal::new(0_usize);
    let span_ms = move || SPANS_MS[span.get()];
    let redraw = measurements.every(REDRAW_MS);
    let plot = Memo::new(move |_| {
        let (_, span_ms) = (redraw.get(), span_ms());
        let (first, second) = view_of(measurements.metric.get()).series;
        untrack(|| {
            Plot::of(measurements, Lines { first, second, damage: None }, span_ms, span_ms / POINTS_MAX)
        })
    });
    let names = move || &view_of(measurements.metric.get()).names;
    let markers = Memo::new(move |_| {
        measurements.notices.with(|notices| {
            notices.markers(|_| true).into_iter().chain(notices.anomaly_markers.iter().cloned()).collect()
        })
    });
    let levels = [1.0, 0.5, 0.0]
        .map(|share| view! { <span>{text(move || number(plot.with(|plot| plot.top) * share))}</span> });
    let times = [4, 3, 2, 1, 0]
        .map(|quarters| view! { <span>{text(move || metrics::ago(span_ms() * quarters / 4))}</span> });
    view! {
        <section class="dash-chart panel" aria-labelledby="chart-title" data-testid=testids::CHART>
            <div class="dash-panel-head">
                <h2 id="chart-title">{text(move || names().chart)}</h2>
                <p class="dash-legend">
                    <span class="is-first">{text(move || names().first)}</span>
                    <span class="is-second">{text(move || names().second)}</span>
                </p>
                <Switch
                    testid=testids::CHART_SPAN
                    name="Time span"
                    sides=&SPANS
                    chosen=Arc::new(move || span.get())
                    turn=Callback::new(move |chosen| span.set(chosen))
                />
            </div>
            <div class="dash-graph" role="img" aria-label=text(move || metrics::summary(names().chart, plot.with(|plot| plot.peak)))>
                <div class="dash-levels">{levels.each()}</div>
                {curve::show(plot, markers)}
                <div class="dash-times">{times.each()}</div>
            </div>
        </section>
    }
    .into_any()
}
