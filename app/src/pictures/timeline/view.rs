//! Renders a timeline: its chips, bands and values as HTML, and its arrows and levels as SVG behind them.
//!
//! Everything has two places. On a wide screen time runs to the right, and on a phone downwards, one chip in each row.

use std::fmt::Write;

use leptos::prelude::*;

use super::geometry::{
    ArrowHead, Caption, Geometry, Layout, Look, PlacedBand, PlacedLevel, Plateau, Stroke, StrokeKind,
};
use super::{BandKind, Level, Timeline, details};
use crate::platform::reactive::Each;

/// The id of the selected chip of an unfinished run.
const LATEST: &str = "timeline-latest";

/// The picture, and below it the details of the selected step.
#[component]
pub fn TimelineView(
    /// The run.
    timeline: Timeline,
    /// Whether the page describes the selected step itself.
    #[prop(optional)]
    without_details: bool,
) -> impl IntoView {
    let geometry = Geometry::of(&timeline);
    let Geometry { layout, levels, height, level_height, .. } = &geometry;
    let selected = selected(&timeline, &geometry);
    let chips = layout.chips.iter().enumerate().map(|(index, placed)| {
        let has_details = !without_details && placed.chip.look != Look::Asked;
        let details = has_details.then(|| details::view(&timeline, &placed.chip));
        (chip(&timeline, &geometry, index, selected == Some(index)), details)
    });
    let chips = chips.each();
    let bands = geometry.bands.iter().map(|placed| band(&timeline, placed)).each();
    let values = levels.iter().map(|level| values(level, layout)).each();
    let lanes = timeline.lanes.len();
    let style = format!(
        "--width:{:.2};--lanes:{lanes};--height:{height:.2};--level-height:{level_height};--rows:{};--columns:{}",
        layout.width.max(1.0),
        layout.chips.len(),
        lanes + levels.len(),
    );
    let caption = geometry.caption().map(|Caption { x, y, text }| {
        view! { <span class="timeline-caption" style=format!("--x:{x:.2};--y:{y}")>{text}</span> }
    });
    let omission = timeline.omission.clone().map(|sentence| {
        view! { <p class="timeline-omission" data-testid="timeline-omission">{sentence}</p> }
    });
    // The form keeps the radio buttons of several timelines apart. With this method it cannot be submitted.
    view! {
        <form class="run-timeline" method="dialog" data-testid="run-timeline" style=style>
            {omission}
            <div class="timeline-scroller">
                <div class="timeline-picture" role="radiogroup" aria-label="Timeline">
                    {names(&timeline)}{bands}{drawings(&geometry, lanes)}{caption}{chips}{values}
                </div>
            </div>
        </form>
    }
    .into_any()
}

fn names(timeline: &Timeline) -> AnyView {
    let lanes = timeline.lanes.iter().enumerate();
    let lanes = lanes.map(|(lane, name)| view! { <b title=name.clone()>{timeline.lane_name(lane)}</b> });
    let levels = timeline.levels().map(|Level { name, column, .. }| {
        view! { <p class="timeline-level-name"><b>{name.clone()}</b>" "<span>{column.clone()}</span></p> }
    });
    view! { <div class="timeline-names">{lanes.each()}{levels.each()}</div> }.into_any()
}

/// The chip that the page selects. Otherwise the last step of the cause, or else the one that made the value wrong.
fn selected(timeline: &Timeline, Geometry { layout, levels, .. }: &Geometry<'_>) -> Option<usize> {
    if let Some(selection) = &timeline.selection {
        return layout.find(selection.selected?);
    }
    if timeline.playback.is_some() {
        return None;
    }
    let latest = layout.chips.len().checked_sub(1);
    if timeline.is_unfinished {
        return latest;
    }
    let mut plateaus = levels.iter().flat_map(|level| &level.plateaus);
    let wrong = plateaus.find(|plateau| plateau.is_wrong).and_then(|plateau| plateau.chip);
    let cause = layout.chips.iter().rposition(|placed| placed.chip.is_cause);
    cause.or(wrong).or(latest)
}

fn chip(timeline: &Timeline, geometry: &Geometry<'_>, index: usize, is_selected: bool) -> AnyView {
    let placed = &geometry.layout.chips[index];
    let chip = &placed.chip;
    let look = match chip.look {
        Look::Plain => "plain",
        Look::Uncommitted => "uncommitted",
        Look::Message => "message",
        Look::Wait => "wait",
        Look::Failure => "failure",
        Look::Fault => "fault",
        Look::Undo => "undo",
        Look::Asked => "asked",
        Look::Folded => "folded",
        Look::Gap => "gap",
    };
    let side = geometry.arrow_head(index).map(|head| match head {
        ArrowHead::Before => "before",
        ArrowHead::After => "after",
        ArrowHead::Undone => "undone",
    });
    let style =
        format!("--x:{:.2};--size:{:.2};--row:{index};--y:{}", placed.middle(), placed.width, chip.lane);
    let actor = timeline.lanes.get(chip.lane).cloned().unwrap_or_default();
    let name = chip_text(&actor, &chip.label.replace('\n', " "), chip.is_cause);
    let id = (is_selected && timeline.is_unfinished).then_some(LATEST);
    let mut highlighted = timeline.selection.iter().flat_map(|selection| &selection.highlighted);
    let is_highlighted = highlighted.any(|moment| chip.moments.contains(moment));
    let is_beside_band = geometry.bands.iter().any(|placed| placed.band.lane == chip.lane);
    let entry = timeline.moments[chip.moments.clone()].first().and_then(|moment| moment.entry);
    view! {
        <label
            class="timeline-chip"
            id=id
            style=style
            data-testid="timeline-step"
            data-actor=actor
            data-look=look
            data-cause=chip.is_cause.then_some("true")
            data-highlighted=is_highlighted.then_some("true")
            data-beside-band=is_beside_band.then_some("true")
            data-arrow=side
        >
            <input
                type="radio"
                name="step"
                value=entry.map(|seq| seq.to_string())
                aria-label=name
                checked=is_selected
                prop:checked=is_selected
            />
            <span>{chip.label.clone()}</span>
        </label>
    }
    .into_any()
}

fn band(timeline: &Timeline, placed: &PlacedBand<'_>) -> AnyView {
    let PlacedBand { band, left, right, rows, ending, .. } = placed;
    let kind = match band.kind {
        BandKind::Lease => "lease",
        BandKind::LeaseInDoubt => "lease-in-doubt",
        BandKind::Pause => "pause",
        BandKind::Outage => "outage",
    };
    let style = format!(
        "--x:{left:.2};--until:{right:.2};--top:{:.2};--bottom:{:.2};--y:{};--row:{};--until-row:{}",
        placed.top(),
        placed.bottom(),
        band.lane,
        rows.start,
        rows.end,
    );
    let actor = timeline.lanes.get(band.lane).cloned().unwrap_or_default();
    // A screen reader does not see the lane on which the band lies.
    let owner = format!("{actor}: ");
    let ending = ending.map(|word| view! { " "<b>{word.to_owned()}</b> });
    view! {
        <p class="timeline-band" style=style data-testid="timeline-band" data-kind=kind data-actor=actor>
            <i class="visually-hidden">{owner}</i>
            <span>{band.label.clone()}</span>
            {ending}
        </p>
    }
    .into_any()
}

/// Renders the labels of a level's values.
fn values(PlacedLevel { level, plateaus, column, .. }: &PlacedLevel<'_>, layout: &Layout) -> AnyView {
    let value = |(index, plateau): (usize, &Plateau<'_>)| {
        let next = plateaus.get(index + 1);
        let anomaly = if next.is_none() && layout.is_whole { level.anomaly.clone() } else { None };
        let anomaly = anomaly.map(|name| view! { <strong data-testid="timeline-anomaly">{name}</strong> });
        let Plateau { x, y, share, .. } = plateau;
        let row = plateau.chip.unwrap_or(0);
        let mut style = format!("--x:{x:.2};--y:{y:.2};--row:{row};--level:{column};--share:{share:.2}");
        if let Some(next) = next {
            let _ = write!(style, ";--until:{:.2};--until-row:{}", next.x, next.chip.unwrap_or(0));
        } else if let Some(row) = layout.asked() {
            let _ = write!(style, ";--until-row:{row}");
        }
        view! {
            <p class="timeline-value" style=style data-wrong=plateau.is_wrong.then_some("true")>
                <b data-testid="timeline-value">{plateau.value.to_owned()}</b>{anomaly}
            </p>
        }
    };
    let name = [level.name.as_str(), &level.column].join(" ");
    view! { <div role="group" aria-label=name>{plateaus.iter().enumerate().map(value).each()}</div> }
        .into_any()
}

/// The lines of both directions. They are stretched to the picture's size.
fn drawings(geometry: &Geometry<'_>, lanes: usize) -> AnyView {
    let across = |time: f64, lane: f64| format!("{time:.2} {lane:.2}");
    let down = |time: f64, lane: f64| format!("{lane:.2} {time:.2}");
    let drawing = |class: &'static str, size: String, strokes: Vec<Stroke>| {
        let paths = strokes.into_iter().map(path).each();
        view! { <svg class=class viewBox=format!("0 0 {size}") preserveAspectRatio="none" aria-hidden="true">{paths}</svg> }
    };
    let rows = geometry.layout.chips.len().max(1) as f64;
    let columns = (lanes + geometry.levels.len()) as f64;
    let width = geometry.layout.width.max(1.0);
    let wide = drawing("timeline-across", across(width, geometry.height), geometry.strokes(&across));
    let narrow = drawing("timeline-down", down(rows, columns), geometry.upright_strokes(&down));
    (wide, narrow).into_any()
}

fn path(Stroke { kind, path }: Stroke) -> AnyView {
    let line = match kind {
        StrokeKind::Message => "message",
        StrokeKind::Repeat => "repeat",
        StrokeKind::Undo => "undo",
        StrokeKind::Guide => "guide",
        StrokeKind::Area => "area",
        StrokeKind::WrongArea => "wrong-area",
        StrokeKind::Level => "level",
        StrokeKind::WrongLevel => "wrong-level",
    };
    view! { <path data-line=line d=path></path> }.into_any()
}

/// The name of a chip for screen readers.
fn chip_text(actor: &str, label: &str, is_cause: bool) -> String {
    format!("{actor}: {label}{}", if is_cause { " (cause)" } else { "" })
}
