//! Draws the histogram's legend and scale inside the diagram, because the scale changes with the zoom.

use model::view::fold::FoldedRun;

use super::{Category, Columns};
use crate::pictures::diagram::axis::Axis;
use crate::pictures::diagram::labels;
use crate::pictures::diagram::marks::half_width;
use crate::pictures::diagram::picture::DiagramOptions;
use crate::pictures::diagram::shape::{Anchor, Ink, Shape};
use crate::ui::units::{count, duration};

/// The line height.
const LINE_PX: f64 = 20.0;
/// The size of a sample.
const SAMPLE_PX: f64 = 8.0;
/// The distance from the start of a sample to its label, and from the label to the next sample.
const BETWEEN_PX: f64 = 20.0;

/// The legend: samples with their labels, wrapped over lines from the diagram's upper left corner.
#[derive(Debug, Default)]
pub struct Key {
    pub shapes: Vec<Shape>,
    pub height: f64,
}

impl Key {
    pub(in crate::pictures::diagram::picture) fn of(
        columns: &Columns,
        folded: &FoldedRun,
        look: &DiagramOptions,
    ) -> Self {
        let scale = columns_text(columns.slices.length, look.axis == Axis::Time, columns.reach.highest());
        let mut key = Self { shapes: Vec::new(), height: LINE_PX };
        let mut x = key.append_text(0.0, &scale, look);
        for (counted, meaning) in Category::ALL.into_iter().zip(labels::counted(folded.has_messages())) {
            if !columns.has(counted) {
                continue;
            }
            if x + BETWEEN_PX + 2.0 * half_width(meaning, look.large) > look.width {
                (x, key.height) = (0.0, key.height + LINE_PX);
            }
            let line =
                key.height - LINE_PX / 2.0 + SAMPLE_PX * if counted.is_below_line() { -0.5 } else { 0.5 };
            key.shapes.push(Shape::rule((x, line), (x + 2.0 * SAMPLE_PX, line), Ink::Faint));
            key.shapes.push(counted.bar(x + SAMPLE_PX / 2.0, SAMPLE_PX, line, SAMPLE_PX));
            x = key.append_text(x + BETWEEN_PX, meaning, look);
        }
        key
    }

    /// Appends a text to the last line, and returns the x coordinate for the next item.
    fn append_text(&mut self, x: f64, words: &str, look: &DiagramOptions) -> f64 {
        let (at, anchor) = ((x, self.height - LINE_PX / 2.0 + 4.0), Anchor::Start);
        self.shapes.push(Shape::Text { at, words: words.to_owned(), ink: Ink::Text, anchor, large: false });
        x + 2.0 * half_width(words, look.large) + BETWEEN_PX
    }
}

/// The note above columns: their width in microseconds or entries, and the highest count.
fn columns_text(length: u64, is_time: bool, highest: u32) -> String {
    let length = if is_time { duration(length) } else { count(length, "entry", "entries") };
    format!("A column counts {length}; the highest is {highest}")
}
