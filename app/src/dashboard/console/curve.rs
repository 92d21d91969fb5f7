//! Draws a rolling curve with its markers, and shows its value under the pointer.

use std::fmt::Write;

use leptos::prelude::*;
use model::shop::RANDOM_RESTORE;

use crate::dashboard::state::Measurements;
use crate::dashboard::state::history::{KEPT_MS, Series};
use crate::dashboard::state::notices::Marker;
use crate::dashboard::text::number;
use crate::platform::browser;
use crate::platform::reactive::{Each, piece, text};

/// The time that a curve shows.
pub const SPAN_MS: u64 = KEPT_MS;
/// The time that one point of a curve covers.
const PERIOD_MS: u64 = 1_000;
/// The width and height of the plot in its own units.
const SIZE: i64 = 10_000;
/// The rows of labels above the plot. The style sheet leaves room for them.
const LABEL_ROWS: usize = 2;
/// The width of one character of a label, and of the room around it, in pixels; both a little generous.
const LABEL_PX: (u64, u64) = (7, 18);
/// The room that a label leaves at the left edge for the scale, in pixels.
const SCALE_PX: u64 = 20;
/// The plot takes at least this share of the window's width.
const PLOT_SHARE_MIN: f64 = 0.21;
/// The page is never wider than this, in pixels.
const PAGE_PX_MAX: f64 = 1_600.0;
/// A phone gives a plot at least this width, in pixels.
const PLOT_PX_MIN: f64 = 230.0;
/// Points that are further apart are not joined, because samples are missing between them.
const GAP_MS: u64 = 2_500;

/// The series of one plot, which share its scale.
#[derive(Debug, Clone, Copy)]
pub struct Lines {
    pub first: Series,
    pub second: Option<Series>,
    /// The red series, which is drawn only where it is above zero.
    pub damage: Option<Series>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Reading {
    at_ms: u64,
    value: f64,
}

/// The SVG paths of one series.
#[derive(Debug, Clone, Default, PartialEq)]
struct Paths {
    line: String,
    area: String,
}

/// A curve at one moment.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Plot {
    first: Paths,
    second: Paths,
    damage: Paths,
    now_ms: u64,
    /// The points of the first series.
    readings: Vec<Reading>,
    /// The value at the top edge.
    pub top: f64,
    /// The highest value of the first series.
    pub peak: f64,
}

impl Plot {
    /// Plots the last minute (tracked).
    pub fn of(measurements: Measurements, lines: Lines) -> Self {
        measurements.with_history(|history, now_ms| {
            let read =
                |series| peaks(history.between(series, now_ms.saturating_sub(SPAN_MS), now_ms), PERIOD_MS);
            let [first, second, damage] = [Some(lines.first), lines.second, lines.damage]
                .map(|series| series.map(read).unwrap_or_default());
            let peak_of = |readings: &[Reading]| readings.iter().map(|it| it.value).fold(0.0, f64::max);
            let peak = peak_of(&first);
            let top = round_top(peak.max(peak_of(&second)).max(peak_of(&damage)));
            let frame = Self { now_ms, top, peak, ..Self::default() };
            Self {
                first: frame.paths(&first, is_continuous),
                second: frame.paths(&second, is_continuous),
                damage: frame
                    .paths(&damage, |one, next| is_continuous(one, next) && one.value + next.value > 0.0),
                readings: first,
                ..frame
            }
        })
    }

    pub fn shows_damage(&self) -> bool {
        !self.damage.line.is_empty()
    }

    /// The time at a share of the width, unless that is before the shop's start.
    fn time_at(&self, share: f64) -> Option<u64> {
        self.now_ms.checked_sub(((1.0 - share) * SPAN_MS as f64) as u64)
    }

    /// The first series' value nearest to this share of the width, unless the curve has a gap there.
    fn value_at(&self, share: f64) -> Option<f64> {
        let at_ms = self.time_at(share)?;
        let nearest = self.readings.iter().min_by_key(|reading| reading.at_ms.abs_diff(at_ms))?;
        (nearest.at_ms.abs_diff(at_ms) <= PERIOD_MS).then_some(nearest.value)
    }

    fn paths(&self, readings: &[Reading], are_joined: fn(&Reading, &Reading) -> bool) -> Paths {
        let x = |reading: &Reading| SIZE - (self.now_ms - reading.at_ms) as i64 * SIZE / SPAN_MS as i64;
        let mut paths = Paths::default();
        for stretch in readings.chunk_by(are_joined).filter(|stretch| stretch.len() > 1) {
            let mut line = String::new();
            for reading in stretch {
                let command = if line.is_empty() { 'M' } else { 'L' };
                let y = SIZE - (reading.value / self.top * SIZE as f64) as i64;
                let _ = write!(line, "{command}{},{y}", x(reading));
            }
            let _ = write!(paths.area, "{line}V{SIZE}H{}Z", x(&stretch[0]));
            paths.line += &line;
        }
        paths
    }
}

fn is_continuous(one: &Reading, next: &Reading) -> bool {
    next.at_ms - one.at_ms <= GAP_MS
}

/// Keeps the highest reading of each period, so that no spike is lost, and the newest reading.
fn peaks(values: impl Iterator<Item = (u64, f64)>, period_ms: u64) -> Vec<Reading> {
    let (mut kept, mut newest) = (Vec::<Reading>::new(), None);
    for (at_ms, value) in values.filter(|(_, value)| !value.is_nan()) {
        let reading = Reading { at_ms, value };
        match kept.last_mut().filter(|peak| peak.at_ms / period_ms == at_ms / period_ms) {
            Some(peak) if peak.value <= value => *peak = reading,
            Some(_) => {}
            None => kept.push(reading),
        }
        newest = Some(reading);
    }
    kept.extend(newest);
    kept.dedup();
    kept
}

/// Renders a plot. It fills its place, and the markers' labels stand above it. `on_press` gets the time under a press.
pub fn show(
    plot: Memo<Plot>,
    markers: Memo<Vec<Marker>>,
    unit: &'static str,
    on_press: Callback<u64>,
) -> AnyView {
    let path = |read: fn(&Plot) -> &String| text(move || plot.with(|plot| read(plot).clone()));
    // Markers are placed by the style sheet from their own time and this clock, so they are built only when they change.
    let clock = move || plot.with(|plot| format!("--now:{};--span:{SPAN_MS}", plot.now_ms));
    let pointer = RwSignal::new(None);
    let share_of = |event: &web_sys::MouseEvent| {
        f64::from(event.offset_x()) / f64::from(event_target::<web_sys::Element>(event).client_width().max(1))
    };
    let point_at = move |event: web_sys::PointerEvent| pointer.set(Some(share_of(&event)));
    let press =
        move |event| on_press.run(plot.with_untracked(|plot| plot.time_at(share_of(&event))).unwrap_or(0));
    let reading = move || {
        let share = pointer.get()?;
        let value = plot.with(|plot| plot.value_at(share))?;
        let value = if value < 10.0 && value.fract() > 0.0 { format!("{value:.1}") } else { number(value) };
        let class = if share < 0.5 { "dash-reading" } else { "dash-reading is-right" };
        Some(
            view! { <div class=class style=format!("--at:{share}")><b data-testid="curve-value">{value}{unit}</b></div> },
        )
    };
    view! {
        <div class="dash-plot" on:click=press on:pointermove=point_at on:pointerleave=move |_| pointer.set(None)>
            <svg viewBox=format!("0 0 {SIZE} {SIZE}") preserveAspectRatio="none">
                <path class="is-area" d=path(|plot| &plot.first.area)></path>
                <path class="is-damage-area" d=path(|plot| &plot.damage.area)></path>
                <path class="is-second" d=path(|plot| &plot.second.line)></path>
                <path class="is-first" d=path(|plot| &plot.first.line)></path>
                <path class="is-damage" d=path(|plot| &plot.damage.line)></path>
            </svg>
            <div class="dash-markers" style=text(clock)>{piece(move || draw_markers(markers.get()))}</div>
            {piece(reading)}
        </div>
    }
    .into_any()
}

/// Draws markers that are sorted newest first.
fn draw_markers(markers: Vec<Marker>) -> Vec<AnyView> {
    if markers.is_empty() {
        return Vec::new();
    }
    let plot_px = (browser::width().min(PAGE_PX_MAX) * PLOT_SHARE_MIN).max(PLOT_PX_MIN) as u64;
    // The end of a random outage gets no label, which would crowd out those of the user's presses.
    let (unlabelled, labelled): (Vec<_>, Vec<_>) =
        markers.into_iter().partition(|it| it.name == RANDOM_RESTORE);
    let ms_per_px = SPAN_MS / plot_px;
    let rows = label_rows(labelled.iter().map(|it| (it.at_ms, it.label.len() as u64)), ms_per_px);
    let all = labelled.into_iter().zip(rows).chain(unlabelled.into_iter().map(|marker| (marker, None)));
    all.map(|(Marker { at_ms, kind, label, .. }, row)| {
        let room_px = label_px(label.len() as u64) + SCALE_PX;
        let style = format!("--at:{at_ms};--row:{};--room:{}", row.unwrap_or(0), room_px * ms_per_px);
        view! {
            <div class="dash-marker" data-kind=kind.name() style=style>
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
        free_before_ms[row] = at_ms.saturating_sub(label_px(length) * ms_per_px);
        Some(row)
    };
    labels.map(place).collect()
}

fn label_px(characters: u64) -> u64 {
    characters * LABEL_PX.0 + LABEL_PX.1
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
    fn missing_samples_leave_a_gap() {
        let readings = peaks([0, 1_200, 58_800, 60_000].map(|at_ms| (at_ms, 2.0)).into_iter(), 1);
        let plot = Plot { now_ms: 60_000, top: 4.0, ..Plot::default() };
        assert_eq!(plot.paths(&readings, is_continuous).line, "M0,5000L200,5000M9800,5000L10000,5000");
        let plot = Plot { readings, ..plot };
        assert_eq!([0.0, 0.5].map(|share| plot.value_at(share)), [Some(2.0), None]);
    }

    #[test]
    fn fewer_points_keep_each_spike_and_the_newest_value() {
        let values = [(0, 0.0), (400, 9.0), (800, 0.0), (1_200, 3.0), (1_600, 1.0)];
        let kept: Vec<f64> = peaks(values.into_iter(), 1_000).iter().map(|it| it.value).collect();
        assert_eq!(kept, [9.0, 3.0, 1.0]);
    }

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
