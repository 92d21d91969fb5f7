//! Draws the key below a timeline, for a reader who has never seen one. It names only the marks that the picture has.

use super::canvas::{Anchor, Area, Canvas, EDGE, QUIET, Stroke};
use super::font::{self, Font};
use super::marks::{self, ChipStyle};
use crate::pictures::timeline::geometry::{Geometry, Look};

const FONT: Font = Font::regular(13.0, QUIET);
const ROW: f64 = 24.0;
const SAMPLE_WIDTH: f64 = 26.0;
const SAMPLE_GAP: f64 = 7.0;
const ENTRY_GAP: f64 = 22.0;

/// The small drawing before an entry's words.
enum Sample {
    Arrow(Stroke),
    Chip(ChipStyle),
    Bolt,
}

/// Draws the key, and returns its height.
pub(super) fn draw(canvas: &mut Canvas, geometry: &Geometry<'_>, top: f64, width: f64) -> f64 {
    let mut left = 0.0;
    let mut height = ROW;
    for (sample, words) in entries(geometry) {
        let text = font::plain(words);
        let entry_width = SAMPLE_WIDTH + SAMPLE_GAP + FONT.width(&text);
        if left + entry_width > width {
            left = 0.0;
            height += ROW;
        }
        let y = top + height - ROW / 2.0;
        sample.draw(canvas, left, y);
        canvas.text(left + SAMPLE_WIDTH + SAMPLE_GAP, y, Anchor::Start, FONT, &text);
        left += entry_width + ENTRY_GAP;
    }
    height
}

fn entries(Geometry { layout, arrows, .. }: &Geometry<'_>) -> Vec<(Sample, &'static str)> {
    let has_look = |look| layout.chips.iter().any(|placed| placed.chip.look == look);
    let has_cause = layout.chips.iter().any(|placed| placed.chip.is_cause && placed.chip.look != Look::Fault);
    let has_message = arrows.iter().any(|arrow| !arrow.is_repeat && !arrow.is_undo);
    let all = [
        (true, Sample::Arrow(Stroke::solid(EDGE, 1.5)), "order of steps"),
        (has_cause, Sample::Chip(ChipStyle::of(Look::Plain, true)), "cause"),
        (has_look(Look::Fault), Sample::Bolt, "fault"),
        (
            has_look(Look::Uncommitted),
            Sample::Chip(ChipStyle::of(Look::Uncommitted, false)),
            "not committed yet",
        ),
        (has_message, Sample::Arrow(marks::MESSAGE_ARROW), "message"),
        (
            arrows.iter().any(|arrow| arrow.is_repeat),
            Sample::Arrow(marks::REPEAT_ARROW),
            "the same message again",
        ),
        (arrows.iter().any(|arrow| arrow.is_undo), Sample::Arrow(marks::UNDO_ARROW), "undoes"),
    ];
    all.into_iter().filter(|(is_drawn, ..)| *is_drawn).map(|(_, sample, words)| (sample, words)).collect()
}

impl Sample {
    fn draw(self, canvas: &mut Canvas, left: f64, y: f64) {
        let right = left + SAMPLE_WIDTH;
        match self {
            Self::Arrow(stroke) => {
                canvas.line(&format!("M{left:.1} {y:.1}H{:.1}", right - 4.0), stroke);
                marks::arrow_head(canvas, (right, y), (1.0, 0.0), stroke.colour);
            }
            Self::Chip(style) => {
                let area = Area::around(left + SAMPLE_WIDTH / 2.0, y, SAMPLE_WIDTH, 14.0);
                canvas.rectangle(area, 4.0, style.ground, style.border);
            }
            Self::Bolt => marks::bolt(canvas, right - marks::BOLT_WIDTH, y),
        }
    }
}
