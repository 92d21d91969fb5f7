//! Draws the selected metric as a rolling chart, with markers for triggers, switches and anomalies.

use std::fmt::Write;
use std::sync::Arc;

use lab::shop::NoticeKind;
use leptos::prelude::*;

use super::metrics::view_of;
use crate::pages::dashboard::state::Measurements;
use crate::pages::dashboard::state::history::{KEPT_MS, Series};
use crate::pages::dashboard::state::notices::Marker;
use crate::pages::dashboard::testids;
use crate::parts::switch::Switch;
use crate::platform::browser;
use crate::platform::reactive::{Each, piece, text};
use crate::words::dashboard::{metrics as words, number};

/// The time spans that can be chosen.
const SPANS_MS: [u64; 2] = [60_000, KEPT_MS];
/// The width and height of the plot in its own units.
const SIZE: i64 = 10_000;
/// The rows of labels above the plot. The style sheet leaves room for them.
const LABEL_ROWS: usize = 2;
/// The width of one character of a label, and of the room around it, in pixels; both a little generous.
const LABEL_PX: (u64, u64) = (7, 18);
/// The plot takes at least this share of the window's width.
const PLOT_SHARE_MIN: f64 = 0.25;
/// The page is never wider than this, in pixels.
const PAGE_PX_MAX: f64 = 1_600.0;

/// The SVG paths of the chart at one moment.
#[derive(Debug, Clone, Default, PartialEq)]
struct Plot {
    line: String,
    area: String,
    second: String,
    /// The value at the top edge.
    top: f64,
    peak: f64,
}

/// Renders the chart of the selected metric.
pub fn panel(measurements: Measurements) -> AnyView {
    let span = RwSignal::new(0_usize);
    let span_ms = move || SPANS_MS[span.get()];
    let plot = Memo::new(move |_| plot(measurements, span_ms()));
    let names = move || &view_of(measurements.metric.get()).names;
    // Markers are placed by the style sheet from their own time and this clock, so they are built only when they change.
    let clock =
        move || format!("--now:{};--span:{}", measurements.sample.with(|sample| sample.at_ms), span_ms());
    let markers = Memo::new(move |_| {
        measurements.notices.with(|notices| {
            notices.markers.iter().chain(&notices.anomaly_markers).cloned().collect::<Vec<_>>()
        })
    });
    let levels = [1.0, 0.5, 0.0]
        .map(|share| view! { <span>{text(move || number(plot.with(|plot| plot.top) * share))}</span> });
    let times = [4, 3, 2, 1, 0]
        .map(|quarters| view! { <span>{text(move || words::ago(span_ms() * quarters / 4))}</span> });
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
                    name=words::SPAN
                    sides=&words::SPANS
                    chosen=Arc::new(move || span.get())
                    turn=Callback::new(move |chosen| span.set(chosen))
                />
            </div>
            <div class="dash-graph" role="img" aria-label=text(move || words::summary(names().chart, plot.with(|plot| plot.peak)))>
                <div class="dash-levels">{levels.each()}</div>
                <div class="dash-plot">
                    <svg viewBox=format!("0 0 {SIZE} {SIZE}") preserveAspectRatio="none">
                        <path class="is-area" d=text(move || plot.with(|plot| plot.area.clone()))></path>
                        <path class="is-second" d=text(move || plot.with(|plot| plot.second.clone()))></path>
                        <path class="is-first" d=text(move || plot.with(|plot| plot.line.clone()))></path>
                    </svg>
                    <div class="dash-markers" style=text(clock)>
                        {piece(move || draw_markers(markers.get(), span_ms()))}
                    </div>
                </div>
                <div class="dash-times">{times.each()}</div>
            </div>
        </section>
    }
    .into_any()
}

/// Draws markers that are sorted newest first within their kind.
fn draw_markers(markers: Vec<Marker>, span_ms: u64) -> Vec<AnyView> {
    if markers.is_empty() {
        return Vec::new();
    }
    let plot_px = (browser::width().min(PAGE_PX_MAX) * PLOT_SHARE_MIN).max(1.0) as u64;
    let (anomalies, labelled): (Vec<_>, Vec<_>) =
        markers.into_iter().partition(|it| it.kind == NoticeKind::Anomaly);
    let rows = label_rows(labelled.iter().map(|it| (it.at_ms, it.label.len() as u64)), span_ms / plot_px);
    let all = labelled.into_iter().zip(rows).chain(anomalies.into_iter().map(|it| (it, Some(0))));
    all.map(|(Marker { at_ms, kind, label, .. }, row)| {
        view! {
            <div class="dash-marker" data-kind=kind.name() style=format!("--at:{at_ms};--row:{}", row.unwrap_or(0))>
                {row.map(|_| view! { <span>{label}</span> })}
            </div>
        }
    })
    .each()
}

/// Gives each label, by its time and length and newest first, the first row in which it covers no other. A label ends
/// at its time. One that fits nowhere gets no row.
fn label_rows(labels: impl Iterator<Item = (u64, u64)>, ms_per_px: u64) -> Vec<Option<usize>> {
    let mut free_before_ms = [u64::MAX; LABEL_ROWS];
    let place = |(at_ms, length): (u64, u64)| {
        let row = free_before_ms.iter().position(|free_ms| at_ms < *free_ms)?;
        free_before_ms[row] = at_ms.saturating_sub((length * LABEL_PX.0 + LABEL_PX.1) * ms_per_px);
        Some(row)
    };
    labels.map(place).collect()
}

fn plot(measurements: Measurements, span_ms: u64) -> Plot {
    let (first, second) = view_of(measurements.metric.get()).series;
    measurements.with_history(|history, now_ms| {
        let points = |series: Series| -> Vec<(i64, f64)> {
            let points = history.between(series, now_ms.saturating_sub(span_ms), now_ms);
            points
                .map(|(at_ms, value)| (SIZE - (now_ms - at_ms) as i64 * SIZE / span_ms as i64, value))
                .collect()
        };
        let (first, second) = (points(first), second.map(points).unwrap_or_default());
        let peak_of = |points: &[(i64, f64)]| points.iter().map(|(_, value)| *value).fold(0.0, f64::max);
        let peak = peak_of(&first);
        let top = round_top(peak.max(peak_of(&second)));
        let line = path(&first, top);
        let area = first.first().map(|(left, _)| format!("{line}V{SIZE}H{left}Z")).unwrap_or_default();
        Plot { line, area, second: path(&second, top), top, peak }
    })
}

fn path(points: &[(i64, f64)], top: f64) -> String {
    let mut path = String::new();
    for (x, value) in points {
        let command = if path.is_empty() { 'M' } else { 'L' };
        let _ = write!(path, "{command}{x},{}", SIZE - (value / top * SIZE as f64) as i64);
    }
    path
}

/// A round number with some room above the peak, whose half is whole too.
fn round_top(peak: f64) -> f64 {
    let wanted = (peak * 1.15).max(4.0);
    let decade = 10_f64.powi(wanted.log10().floor() as i32);
    [2.0, 3.0, 4.0, 6.0, 8.0]
        .into_iter()
        .map(|step| step * decade)
        .find(|top| *top >= wanted)
        .unwrap_or(10.0 * decade)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_never_overlap() {
        let labels = [(60_000, 9), (59_900, 9), (59_800, 9), (59_700, 9), (50_000, 9)];
        assert_eq!(label_rows(labels.into_iter(), 100), [Some(0), Some(1), None, None, Some(0)]);
    }

    #[test]
    fn scale_is_round_and_above_the_peak() {
        assert_eq!(
            [0.0, 5.0, 21.0, 95.0, 600.0, 800.0].map(round_top),
            [4.0, 6.0, 30.0, 200.0, 800.0, 1_000.0]
        );
    }
}
