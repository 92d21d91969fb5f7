//! Places the levels of a timeline: each value as a plateau, below the lanes.

use super::layout::Layout;
use super::{Level, Timeline};

/// The room above a level's highest value, for the label, and below its lowest, as shares of its height.
const HEADROOM: f64 = 0.43;
const FOOTROOM: f64 = 0.1;

/// A level with its place.
pub(crate) struct PlacedLevel<'a> {
    pub level: &'a Level,
    pub plateaus: Vec<Plateau<'a>>,
    /// The place of the lowest value, in lanes from the top of the picture.
    pub floor: f64,
    /// The level's column on a phone.
    pub column: usize,
}

/// A stretch of a level with one value.
pub(crate) struct Plateau<'a> {
    /// The chip at which the plateau begins; none at the start of the run.
    pub chip: Option<usize>,
    pub value: &'a str,
    /// The number that the plateau's height stands for.
    height: f64,
    pub x: f64,
    /// In lanes, from the top of the picture.
    pub y: f64,
    /// Its height above the level's floor, from 0 to 1.
    pub(super) share: f64,
    pub is_wrong: bool,
}

/// The height of each level, in lanes.
pub(super) fn height(timeline: &Timeline) -> f64 {
    if timeline.more_levels.is_empty() { 1.5 } else { 1.1 }
}

/// Places the levels. Levels that measure the same thing share one scale, which includes zero.
pub(super) fn place<'a>(timeline: &'a Timeline, layout: &Layout) -> Vec<PlacedLevel<'a>> {
    let lanes = timeline.lanes.len();
    let size = height(timeline);
    let place_one = |(index, level): (usize, &'a Level)| {
        let peers = timeline.levels().filter(|other| other.column == level.column);
        let heights = peers.flat_map(|peer| plateaus(peer, layout)).map(|plateau| plateau.height);
        let (low, high) = heights.fold((0.0, 0.0), |(low, high), height| (height.min(low), height.max(high)));
        let floor = lanes as f64 + (index as f64 + 1.0 - FOOTROOM) * size;
        let mut plateaus = plateaus(level, layout);
        for plateau in &mut plateaus {
            plateau.share = if high > low { (plateau.height - low) / (high - low) } else { 0.0 };
            plateau.y = floor - plateau.share * (1.0 - HEADROOM - FOOTROOM) * size;
        }
        PlacedLevel { level, plateaus, floor, column: lanes + index }
    };
    timeline.levels().enumerate().map(place_one).collect()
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
        share: 0.0,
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
