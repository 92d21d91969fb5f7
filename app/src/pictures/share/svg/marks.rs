//! Defines the looks that the timeline and its key share. They follow `style/parts/timeline.css`.

use super::canvas::{
    BAD, BAD_GROUND, Canvas, EDGE, GOOD, GOOD_GROUND, MESSAGE, MESSAGE_GROUND, PAPER, QUIET, STEP_GROUND,
    Stroke, TEXT, WAIT, WAIT_GROUND,
};
use super::font::Font;
use crate::pictures::timeline::geometry::Look;

pub(super) const MESSAGE_ARROW: Stroke = Stroke::solid(MESSAGE, 2.0);
pub(super) const REPEAT_ARROW: Stroke = Stroke { dashes: "6 4", ..MESSAGE_ARROW };
pub(super) const UNDO_ARROW: Stroke = Stroke::solid(GOOD, 2.0);
pub(super) const BOLT_WIDTH: f64 = 10.0;

/// The colours of a chip.
#[derive(Debug, Clone, Copy)]
pub(super) struct ChipStyle {
    pub ground: &'static str,
    pub border: Option<Stroke>,
    /// Whether the chip is a fault or a part of the cause.
    pub is_marked: bool,
    ink: &'static str,
}

impl ChipStyle {
    pub fn of(look: Look, is_cause: bool) -> Self {
        let is_marked = is_cause || look == Look::Fault;
        let ground = match look {
            Look::Message => MESSAGE_GROUND,
            _ if is_marked => BAD_GROUND,
            Look::Wait | Look::Failure => WAIT_GROUND,
            Look::Undo => GOOD_GROUND,
            Look::Folded | Look::Gap | Look::Asked => PAPER,
            Look::Plain | Look::Uncommitted | Look::Fault => STEP_GROUND,
        };
        let dashes = match look {
            Look::Uncommitted => Some("5 3"),
            Look::Folded | Look::Gap | Look::Asked => Some("1.5 3"),
            _ => is_marked.then_some("none"),
        };
        let ink = match look {
            _ if is_marked => BAD,
            // A refusal is often a protection at work, so it must not look like damage.
            Look::Failure => WAIT,
            Look::Undo => GOOD,
            Look::Folded | Look::Gap => QUIET,
            _ => TEXT,
        };
        let colour = if is_marked { BAD } else { EDGE };
        Self { ground, border: dashes.map(|dashes| Stroke { colour, width: 1.5, dashes }), is_marked, ink }
    }

    pub const fn font(self, size: f64) -> Font {
        Font { size, is_bold: self.is_marked, colour: self.ink }
    }
}

/// Draws the sign of a fault, with its middle at the height `y`.
pub(super) fn bolt(canvas: &mut Canvas, left: f64, y: f64) {
    canvas.shape(&format!("M{:.1} {:.1}l-7 9.3h4.2l-1.4 6.7l7.2-9.6h-4.4z", left + 7.0, y - 8.0), BAD);
}

/// Draws a triangle that points in a direction of length 1.
pub(super) fn arrow_head(canvas: &mut Canvas, tip: (f64, f64), direction: (f64, f64), colour: &str) {
    const LENGTH: f64 = 8.0;
    const HALF_WIDTH: f64 = 5.0;
    let (x, y) = tip;
    let (right, down) = direction;
    let corner = |side: f64| {
        format!("{:.1} {:.1}", x - LENGTH * right + side * down, y - LENGTH * down + side * right)
    };
    canvas.shape(&format!("M{x:.1} {y:.1}L{}L{}z", corner(HALF_WIDTH), corner(-HALF_WIDTH)), colour);
}
