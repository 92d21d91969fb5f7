//! Places all that a timeline draws, for the page's HTML and for the SVG that is shared.
//!
//! Time is measured in em, and the other axis in lanes. On a phone, time is measured in rows: one for each chip.

use super::Timeline;
use super::arrows::{self, Course};
pub(crate) use super::arrows::{Arrow, ArrowHead, Caption, HALF_HEIGHT};
use super::bands;
pub(crate) use super::bands::PlacedBand;
pub(crate) use super::chips::{Chip, Look, step_numbers};
pub(crate) use super::layout::{Layout, Placed};
use super::levels;
pub(crate) use super::levels::{PlacedLevel, Plateau};

/// Writes a time and a place across the lanes as the coordinates of an SVG path.
pub(crate) type Point<'a> = &'a dyn Fn(f64, f64) -> String;

/// A timeline in which everything has its place.
pub(crate) struct Geometry<'a> {
    pub layout: Layout,
    pub arrows: Vec<Arrow>,
    pub levels: Vec<PlacedLevel<'a>>,
    pub bands: Vec<PlacedBand<'a>>,
    /// The height of the lanes and the levels together.
    pub height: f64,
    /// The height of each level.
    pub level_height: f64,
}

/// A line or an area behind the chips.
pub(crate) struct Stroke {
    pub kind: StrokeKind,
    /// The `d` of an SVG path.
    pub path: String,
}

/// What a stroke stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum StrokeKind {
    Message,
    /// A message that was received before.
    Repeat,
    /// From a compensation back to the step that it undoes.
    Undo,
    /// From a chip to the change of a level that it makes.
    Guide,
    /// The area below a level's line.
    Area,
    WrongArea,
    Level,
    WrongLevel,
}

impl<'a> Geometry<'a> {
    pub fn of(timeline: &'a Timeline) -> Self {
        let layout = Layout::of(timeline);
        let levels = levels::place(timeline, &layout);
        let level_height = levels::height(timeline);
        Self {
            arrows: arrows::of(timeline, &layout),
            bands: bands::place(timeline, &layout),
            height: timeline.lanes.len() as f64 + levels.len() as f64 * level_height,
            level_height,
            levels,
            layout,
        }
    }

    /// The strokes of the picture in which time runs to the right, in the order in which they are drawn.
    pub fn strokes(&self, point: Point<'_>) -> Vec<Stroke> {
        let mut strokes = Vec::new();
        for PlacedLevel { plateaus, floor, .. } in &self.levels {
            for (index, &Plateau { chip, x, y, is_wrong, .. }) in plateaus.iter().enumerate() {
                let end = plateaus.get(index + 1).map_or(self.layout.known_until(), |next| next.x);
                let before = plateaus[index.saturating_sub(1)].y;
                let area = if is_wrong { StrokeKind::WrongArea } else { StrokeKind::Area };
                strokes.push(polyline(area, &[(x, *floor), (x, y), (end, y), (end, *floor)], point));
                if let Some(chip) = chip {
                    strokes.push(polyline(StrokeKind::Guide, &[(x, self.centre(chip)), (x, y)], point));
                }
                let line = if is_wrong { StrokeKind::WrongLevel } else { StrokeKind::Level };
                strokes.push(polyline(line, &[(x, before), (x, y), (end, y)], point));
            }
        }
        strokes.extend(self.arrows.iter().map(|arrow| arrow.stroke(&self.layout, Course::Across, point)));
        strokes
    }

    /// The strokes of the picture in which time runs downwards. Its levels are bars, which need only their guides.
    pub(super) fn upright_strokes(&self, point: Point<'_>) -> Vec<Stroke> {
        let mut strokes = Vec::new();
        for level in &self.levels {
            for chip in level.plateaus.iter().filter_map(|plateau| plateau.chip) {
                let row = chip as f64 + 0.5;
                let ends = [(row, self.centre(chip)), (row, level.column as f64)];
                strokes.push(polyline(StrokeKind::Guide, &ends, point));
            }
        }
        strokes.extend(self.arrows.iter().map(|arrow| arrow.stroke(&self.layout, Course::Down, point)));
        strokes
    }

    /// The head of the arrow that ends at a chip.
    pub fn arrow_head(&self, chip: usize) -> Option<ArrowHead> {
        arrows::head(&self.arrows, &self.layout, chip)
    }

    /// The words on the arrow of a repeated message.
    pub fn caption(&self) -> Option<Caption> {
        arrows::caption(&self.arrows, &self.layout)
    }

    /// The middle of a chip's lane.
    fn centre(&self, chip: usize) -> f64 {
        self.layout.chips[chip].chip.lane as f64 + 0.5
    }
}

fn polyline(kind: StrokeKind, corners: &[(f64, f64)], point: Point<'_>) -> Stroke {
    let corners = Vec::from_iter(corners.iter().map(|(time, across)| point(*time, *across)));
    Stroke { kind, path: format!("M{}", corners.join("L")) }
}
