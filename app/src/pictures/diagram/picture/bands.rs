//! Draws outages as background bands and load changes as lines.

use model::journal::event::Load;
use model::view::fold::Outage;

use super::{Drawing, LETTER_PX};
use crate::pictures::diagram::shape::{Anchor, Fill, Ink, Shape};
use crate::pictures::{load_labels, outage_labels};

/// The y coordinate of the first line of labels, and the line height.
const WORDS_Y: f64 = 11.0;
const LINE_PX: f64 = 13.0;
/// The gap between a band's edge and its label.
const INDENT_PX: f64 = 4.0;
/// The most lines of labels. More would cover the marks of the second lane.
const LINES_MAX: usize = 3;
/// The minimum width of a band, so that an outage between two entries is visible.
const WIDTH_MIN: f64 = 3.0;

impl Drawing<'_> {
    pub(super) fn bands(&mut self) {
        let end = (self.folded.seq, self.folded.end_us);
        // The right end of the labels on each line.
        let mut lines: Vec<f64> = Vec::new();
        for outage in &self.folded.outages {
            let x = |(seq, at_us)| self.scale.at(seq, at_us);
            let (from, to) = (x(outage.from), x(outage.until.unwrap_or(end)));
            if !self.scale.shows(from, to) {
                continue;
            }
            let (from, to) = (from.max(self.scale.left), to.min(self.scale.right));
            let (w, h) = ((to - from).max(WIDTH_MIN), self.places.height);
            self.shapes.push(Shape::Bar {
                x: from,
                y: self.top,
                w,
                h: h - self.top,
                ink: Ink::Outage,
                fill: Fill::Solid,
            });
            self.shapes.push(Shape::rule((from, self.top), (from, h), Ink::Trouble));
            self.top_label(
                &mut lines,
                from,
                outage_labels::is_down(&outage_labels::port(outage.port), outage.manner),
                Ink::Trouble,
            );
        }
        // If one outage ends during another, no band's edge shows that, so draw a line.
        for outage in &self.folded.outages {
            let Some((seq, at_us)) = outage.until else { continue };
            let goes_on =
                |other: &Outage| other.from.0 < seq && other.until.is_none_or(|until| until.0 > seq);
            let x = self.scale.at(seq, at_us);
            if self.folded.outages.iter().any(goes_on) && (self.scale.left..=self.scale.right).contains(&x) {
                self.shapes.push(Shape::rule((x, self.top), (x, self.places.height), Ink::Done));
                self.top_label(&mut lines, x, is_back(&outage_labels::port(outage.port)), Ink::Done);
            }
        }
        for ((seq, at_us), load) in &self.folded.loads {
            let x = self.scale.at(*seq, *at_us);
            if (self.scale.left..=self.scale.right).contains(&x) {
                self.shapes.push(Shape::rule((x, self.top), (x, self.places.height), Ink::Faint));
                self.top_label(&mut lines, x, mark(load), Ink::Faint);
            }
        }
    }

    /// Draws a label at the top, on the first line that has space for it. If none has, the label is left out.
    fn top_label(&mut self, lines: &mut Vec<f64>, from: f64, words: String, ink: Ink) {
        let wide = words.chars().count() as f64 * LETTER_PX;
        // An outage that has just begun is at the right edge, so its label moves left.
        let from = from.min(self.look.width - wide - INDENT_PX).max(0.0);
        let line = lines.iter().position(|reach| *reach < from).unwrap_or(lines.len());
        if line >= LINES_MAX {
            return;
        }
        lines.resize(lines.len().max(line + 1), 0.0);
        lines[line] = from + wide;
        let (at, anchor) = ((from + INDENT_PX, self.top + WORDS_Y + line as f64 * LINE_PX), Anchor::Start);
        self.shapes.push(Shape::Text { at, words, ink, anchor, large: false });
    }
}

/// The label in the diagram where the load changed.
fn mark(load: &Load) -> String {
    format!("{} {}", load_labels::who(&load.actors, load.count), load_labels::share(load.percent))
}

/// The label where one outage ends while another continues.
fn is_back(port: &str) -> String {
    format!("{port} is back")
}
