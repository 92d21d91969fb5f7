//! Draws the levels of a timeline: each value as a plateau, in a band below the lanes.

use std::fmt::Write;

use leptos::prelude::*;

use super::layout::Layout;
use super::{Level, Timeline};
use crate::platform::reactive::Each;

/// The room in a band above its highest value, for the label, and below its lowest, as shares of its height.
const HEADROOM: f64 = 0.43;
const FOOTROOM: f64 = 0.1;

/// A level with its place.
pub(super) struct Band<'a> {
    pub level: &'a Level,
    pub plateaus: Vec<Plateau<'a>>,
    /// The place of the lowest value, in lanes from the top of the picture.
    pub floor: f64,
    /// The band's column on a phone.
    pub column: usize,
}

/// A stretch of a level with one value.
pub(super) struct Plateau<'a> {
    /// The chip at which the plateau begins; none at the start of the run.
    pub chip: Option<usize>,
    value: &'a str,
    /// The number that the plateau's height stands for.
    height: f64,
    pub x: f64,
    /// In lanes, from the top of the picture.
    pub y: f64,
    pub is_wrong: bool,
}

/// The height of each band, in lanes.
pub(super) fn band_height(timeline: &Timeline) -> f64 {
    if timeline.more_levels.is_empty() { 1.5 } else { 1.1 }
}

/// Places the levels. Levels that measure the same thing share one scale, which includes zero.
pub(super) fn bands<'a>(timeline: &'a Timeline, layout: &Layout) -> Vec<Band<'a>> {
    let (lanes, size) = (timeline.lanes.len(), band_height(timeline));
    let band = |(index, level): (usize, &'a Level)| {
        let peers = timeline.levels().filter(|other| other.column == level.column);
        let heights = peers.flat_map(|peer| plateaus(peer, layout)).map(|plateau| plateau.height);
        let (low, high) = heights.fold((0.0, 0.0), |(low, high), height| (height.min(low), height.max(high)));
        let floor = lanes as f64 + (index as f64 + 1.0 - FOOTROOM) * size;
        let mut plateaus = plateaus(level, layout);
        for plateau in &mut plateaus {
            let share = if high > low { (plateau.height - low) / (high - low) } else { 0.0 };
            plateau.y = floor - share * (1.0 - HEADROOM - FOOTROOM) * size;
        }
        Band { level, plateaus, floor, column: lanes + index }
    };
    timeline.levels().enumerate().map(band).collect()
}

/// Unless the level gives heights, numbers are drawn to scale, and other values rise in the order in which they appear.
fn plateaus<'a>(level: &'a Level, layout: &Layout) -> Vec<Plateau<'a>> {
    let wrong_from = level.wrong_from().filter(|_| layout.is_whole);
    let plateau = |index: usize, chip: Option<usize>, value, is_wrong| Plateau {
        chip,
        value,
        height: level.heights.get(index).map_or(0.0, |height| *height as f64),
        x: chip.map_or(0.0, |chip| layout.chips[chip].middle()),
        y: 0.0,
        is_wrong,
    };
    let start = level.start.as_deref().unwrap_or("no row");
    let mut all = vec![plateau(0, None, start, wrong_from.is_some() && level.changes.is_empty())];
    for (index, (moment, value)) in level.changes.iter().enumerate() {
        let Some(chip) = layout.find(*moment) else { continue };
        // A value is repeated only to mark where it becomes wrong, which would give the end away.
        if !layout.is_whole && all.last().is_some_and(|last| last.value == value) {
            continue;
        }
        all.pop_if(|last| last.chip == Some(chip));
        all.push(plateau(index + 1, Some(chip), value, wrong_from.is_some_and(|first| index >= first)));
    }
    if level.heights.is_empty() {
        let number = |value: &str| value.parse::<f64>().ok().filter(|number| number.is_finite());
        let numbers: Option<Vec<f64>> = all.iter().map(|plateau| number(plateau.value)).collect();
        let heights = numbers.unwrap_or_else(|| {
            let rank = |own: &Plateau<'_>| all.iter().position(|first| first.value == own.value);
            all.iter().map(|own| rank(own).unwrap_or(0) as f64).collect()
        });
        all.iter_mut().zip(heights).for_each(|(plateau, height)| plateau.height = height);
    }
    all
}

/// Renders the labels of a band's values.
pub(super) fn values(band: &Band<'_>, timeline: &Timeline, layout: &Layout) -> AnyView {
    let Band { level, plateaus, floor, column } = band;
    let range = (1.0 - HEADROOM - FOOTROOM) * band_height(timeline);
    let value = |(index, plateau): (usize, &Plateau<'_>)| {
        let next = plateaus.get(index + 1);
        let anomaly = level.anomaly.clone().filter(|_| next.is_none() && layout.is_whole);
        let anomaly = anomaly.map(|name| view! { <strong data-testid="timeline-anomaly">{name}</strong> });
        let Plateau { x, y, .. } = plateau;
        let (row, share) = (plateau.chip.unwrap_or(0), (floor - y) / range);
        let mut style = format!("--x:{x:.2};--y:{y:.2};--row:{row};--band:{column};--share:{share:.2}");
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
