//! Draws each row's amount over time as a stepped band.

use model::spec::names::{LEDGER, PAYMENTS, STOCK, VIEW};
use model::view::fold::{FoldedRun, Lane, LaneKind, Level, PROVIDER};

use super::Drawing;
use crate::pictures::diagram::lanes::LaneBounds;
use crate::pictures::diagram::marks::half_width;
use crate::pictures::diagram::shape::{Anchor, Ink, Point, Shape};
use crate::pictures::diagram::{labels, map};

/// The height of an amount's digits.
const AMOUNT_PX: f64 = 8.0;
/// The line height of the totals after a row.
const LINE_PX: f64 = 14.0;
/// The number of points in the vertical stroke that summarizes one pixel.
const STROKE_POINTS: usize = 3;
/// The width of a bold digit, and of one in large type.
const DIGIT_PX: [f64; 2] = [8.4, 11.6];
/// The average width of a bold letter.
const BOLD_LETTER_PX: f64 = 7.4;
/// The minimum gap between two amounts, normally and in a histogram, where a few say as much as many.
const BETWEEN_PX: [f64; 2] = [8.0, 56.0];

/// Returns the width of the sales total of the largest stock. It is reserved from the start, so that the axis does not
/// jump when the run ends.
pub(super) fn totals_width(folded: &FoldedRun, large: bool) -> f64 {
    let stocks = folded.lanes.iter().filter(|lane| lane.name.starts_with(STOCK));
    let first = stocks.filter_map(|lane| lane.levels.first()).map(|level| level.amount);
    let most = first.chain(folded.sold.values().copied()).fold(0, i64::max);
    2.0 * half_width(&sold_yet_left(most, most, most)[1], large)
}

impl Drawing<'_> {
    /// Draws the amount of each row as a stepped band.
    pub(super) fn rows(&mut self) {
        let folded = self.folded;
        for (number, (place, lane)) in self.places.lanes.clone().iter().zip(&folded.lanes).enumerate() {
            let (left, right) = (self.scale.left, self.scale.right);
            // A table's background exists before its first row, so that the first write has something to point to.
            if lane.kind == LaneKind::Row {
                self.shapes.push(Shape::rule((left, place.ground()), (right, place.ground()), Ink::Grid));
            }
            let (mut line, mut words) = self.stepped(*place, &lane.levels);
            let Some(&(_, y)) = line.last() else {
                self.hatches(*place, lane);
                self.empty(*place, lane);
                continue;
            };
            let end = self.scale.at(self.folded.seq, self.folded.end_us);
            // Extend the line, so that the latest change is visible, and in a finished run to the right edge.
            let latest = (end + self.scale.entry_px(self.folded) / 2.0).min(right);
            let now = if self.folded.is_over { right } else { latest };
            if self.is_rolled_back(lane) && end <= right + 1.0 {
                let gone = words.pop().map(|(at, _)| (at.0 + 2.0, at.1));
                let label = |at| Shape::Text {
                    at,
                    words: map::NO_ROW.into(),
                    ink: Ink::Faint,
                    anchor: Anchor::Start,
                    large: false,
                };
                self.shapes.extend(gone.map(label));
            } else {
                line.push((now, y));
            }
            let first = self.shapes.len();
            self.band(line, place.ground(), map::is_partition(&lane.name));
            self.hatches(*place, lane);
            let mut others = folded.lanes.iter().zip(&self.places.lanes);
            let is_under_a_lock = others.any(|(lane, other)| lane.has_locks && other.top < place.top);
            self.amounts(words, if is_under_a_lock { place.top } else { f64::MIN });
            self.copy_if_in_evidence(number, first);
            if end <= right + 1.0 {
                self.sold(&lane.name, (now, y));
                self.counted(&lane.name, (now, y));
                self.together(&lane.name, (now, y));
                self.charged(&lane.name, lane.levels.last().map_or(0, |level| level.amount), (now, y));
            }
        }
    }

    /// In a finished run, shows 0 for a table to which nothing was committed, because that may be the point.
    fn empty(&mut self, place: LaneBounds, lane: &Lane) {
        let is_table = lane.kind == LaneKind::Row && !lane.name.contains(' ');
        if is_table && self.folded.is_over && self.scale.part.1 >= 1.0 {
            let (right, y) = (self.scale.right, place.ground());
            self.band(vec![(self.scale.left, y), (right, y)], y, false);
            self.amounts(vec![((right - 4.0 - self.amount_px(0), y - 4.0), 0)], f64::MIN);
            self.charged(&lane.name, 0, (right, y - LINE_PX));
        }
    }

    /// Whether a row's insert was rolled back. Such a row does not exist, so it must not show 0.
    fn is_rolled_back(&self, lane: &Lane) -> bool {
        super::counted(self.folded, &lane.name) == labels::VALUE && !self.folded.rows.contains_key(&lane.name)
    }

    /// Returns the visible part of a row's line, and the amounts that have space for a label.
    fn stepped(&self, place: LaneBounds, levels: &[Level]) -> (Vec<Point>, Vec<(Point, i64)>) {
        let (left, right) = (self.scale.left, self.scale.right);
        let mut line = Steps::default();
        let mut words = Vec::new();
        let (mut free_from, mut unlabelled, mut earlier) = (f64::MIN, None, None);
        let mut peak = levels.iter().map(|level| level.amount).max();
        for level in levels {
            let x = self.scale.at(level.seq, level.at_us);
            let y = place.level(level.amount);
            if x > right + 1.0 {
                break;
            }
            if x < left {
                // Before the view: only the latest of these amounts matters.
                line = Steps { points: vec![(left, y)], ..Steps::default() };
                earlier = Some(((left + 4.0, y - 4.0), level.amount));
                continue;
            }
            line.step(x, y);
            let label = ((x + 4.0, y - 4.0), level.amount);
            // The first peak is always labelled, if necessary in place of the previous amount.
            let is_peak = peak.take_if(|peak| *peak == level.amount).is_some();
            if is_peak && x < free_from && !words.is_empty() {
                words.pop();
                free_from = x;
            }
            unlabelled = (x < free_from).then_some(label);
            if unlabelled.is_none() {
                free_from = x + self.amount_px(level.amount) + BETWEEN_PX[usize::from(self.has_histograms)];
                words.push(label);
            }
        }
        // The final amount is always labelled, in place of any label that it would overlap.
        if let Some(((x, y), amount)) = unlabelled.or_else(|| words.pop()) {
            // It must end before the row's totals.
            let x = x.min(right - 4.0 - self.amount_px(amount));
            words.retain(|((before, _), amount)| before + self.amount_px(*amount) + BETWEEN_PX[0] <= x);
            words.push(((x, y), amount));
        }
        let next_x = words.first().map_or(right, |((x, _), _)| *x);
        words
            .extend(earlier.filter(|((x, _), amount)| x + self.amount_px(*amount) + BETWEEN_PX[0] <= next_x));
        (line.points, words)
    }

    /// Copies a row's shapes, from index `first` on, if the evidence is about that row.
    fn copy_if_in_evidence(&mut self, row: usize, first: usize) {
        if self
            .look
            .lit
            .iter()
            .any(|seq| self.folded.mark_of(*seq).is_some_and(|mark| mark.row_lane == Some(row)))
        {
            let is_said = |shape: &&Shape| matches!(shape, Shape::Line { .. } | Shape::Text { .. });
            self.proven.extend(self.shapes[first..].iter().filter(is_said).cloned());
        }
    }

    /// Draws the number of recorded sales after a stock's row, because an empty row may have been sold twice.
    fn sold(&mut self, row: &str, (x, y): Point) {
        let sold = row.strip_prefix(STOCK).and_then(|key| self.folded.sold.get(key.trim_start()));
        let (Some(&sold), Some(lane)) = (sold, self.folded.lane(row)) else { return };
        let of = self.folded.lanes[lane].levels.first().map_or(0, |level| level.amount);
        let left = self.folded.lanes[lane].levels.last().map_or(0, |level| level.amount);
        let is_too_much_left = sold <= of && sold + left > of;
        let ink = if sold > of || is_too_much_left { Ink::Trouble } else { Ink::Faint };
        let lines: &[String] =
            if is_too_much_left { &sold_yet_left(sold, of, left) } else { &sold_text(sold, of) };
        let place = self.places.lanes[lane];
        let rows = self.folded.lanes.iter().filter(|lane| lane.kind == LaneKind::Row).count();
        // A second line beside another row would seem to belong to that row.
        if rows > 1 && place.height < LINE_PX * lines.len() as f64 {
            return self.draw_total((x, place.ground()), &lines[..1], ink);
        }
        self.draw_total((x, (y - 6.0).min(place.ground() - LINE_PX)), lines, ink);
    }

    /// In a finished run, draws the sum of two accounts. Either may be negative as long as the other covers it.
    fn together(&mut self, row: &str, (x, y): Point) {
        let Some(person) = row.strip_suffix(".b").filter(|_| self.folded.is_over) else { return };
        let balance = |name: &str| Some(self.folded.lanes[self.folded.lane(name)?].levels.last()?.amount);
        let (Some(a), Some(b)) = (balance(&format!("{person}.a")), balance(row)) else { return };
        let sum = a.saturating_add(b);
        self.draw_total(
            (x, y - LINE_PX),
            &together_text(sum),
            if sum < 0 { Ink::Trouble } else { Ink::Faint },
        );
    }

    /// Draws the number of steps that a view has counted. Its line shows the version, which may be right while the
    /// count is wrong.
    fn counted(&mut self, row: &str, (x, y): Point) {
        let Some(&steps) = row.strip_prefix(VIEW).and_then(|key| self.folded.steps.get(key.trim_start()))
        else {
            return;
        };
        let ink = if steps == self.folded.steps_told { Ink::Faint } else { Ink::Trouble };
        self.draw_total((x, y + 4.0), &steps_text(steps, self.folded.steps_told), ink);
    }

    /// In a finished run, draws the number of charges: if there are too many, if there are none and that is a
    /// violation, or if a protection kept it right.
    fn charged(&mut self, table: &str, charges: i64, (x, y): Point) {
        if !self.folded.is_over || !matches!(table, LEDGER | PROVIDER) {
            return;
        }
        let asked = self.folded.published() as i64;
        // An extra and a missing charge would cancel out, and some strategies charge in a second table.
        let is_right =
            charges == asked && !self.look.saves.is_empty() && self.folded.lane(PAYMENTS).is_none();
        let is_none = charges == 0 && !self.look.breaches.is_empty() && self.folded.lane(PAYMENTS).is_none();
        let is_wrong = asked > 0 && (charges > asked || is_none);
        if is_wrong || is_right {
            let ink = if is_wrong { Ink::Trouble } else { Ink::Faint };
            self.draw_total((x, y + 4.0), &charged_text(charges, asked), ink);
        }
    }

    fn draw_total(&mut self, (x, top): Point, lines: &[String], ink: Ink) {
        // A wrong total is the point of the diagram, so it is large if it fits.
        let fits = |words: &String| x + 5.0 + words.len() as f64 * BOLD_LETTER_PX <= self.look.width;
        let large = ink == Ink::Trouble && !self.look.large && lines.iter().all(fits);
        for (number, words) in lines.iter().cloned().enumerate() {
            let at = (x + 5.0, top + LINE_PX * number as f64);
            let text = Shape::Text { at, words, ink, anchor: Anchor::Start, large };
            self.ends.push(text.clone());
            self.shapes.push(text);
        }
    }

    /// Draws a row's band. A queue has the colour of messages, so that its depth does not look like a row's amount.
    fn band(&mut self, line: Vec<Point>, ground: f64, is_queue: bool) {
        let (ink, below) = if is_queue { (Ink::Message, Ink::Operation) } else { (Ink::Row, Ink::Level) };
        let (Some(first), Some(last)) = (line.first(), line.last()) else {
            return;
        };
        let corners = [(last.0, ground), (first.0, ground)];
        let area = |ink, clip: fn(f64, f64) -> f64| {
            let line = line.iter().map(|(x, y)| (*x, clip(*y, ground)));
            Shape::Area { points: line.chain(corners).collect(), ink }
        };
        self.shapes.push(area(below, f64::min));
        // Negative amounts have their own colour.
        if line.iter().any(|(_, y)| *y > ground) {
            self.shapes.push(area(Ink::Outage, f64::max));
        }
        self.shapes.push(Shape::Line { points: line, ink, width: 2.0, dashed: false });
    }

    fn amount_px(&self, amount: i64) -> f64 {
        amount.to_string().len() as f64 * DIGIT_PX[usize::from(self.look.large)]
    }

    /// Draws amounts. One that would extend above the ceiling goes below its line.
    fn amounts(&mut self, amounts: Vec<(Point, i64)>, ceiling: f64) {
        for ((x, y), amount) in amounts {
            let at = (x, if y - AMOUNT_PX < ceiling { y + AMOUNT_PX + 9.0 } else { y });
            let words = amount.to_string();
            let (ink, anchor) = (Ink::Text, Anchor::Start);
            self.shapes.push(Shape::Text { at, words, ink, anchor, large: true });
        }
    }
}

/// A stepped line. All changes within one pixel become one stroke from the lowest to the highest amount.
#[derive(Default)]
struct Steps {
    points: Vec<Point>,
    /// The x coordinate at which the current pixel began, and the number of points before it.
    pixel: Option<(f64, usize)>,
}

impl Steps {
    fn step(&mut self, x: f64, y: f64) {
        let before = self.points.last().map_or(y, |last| last.1);
        match self.pixel {
            Some((began, first)) if x - began < 1.0 && self.points.len() - first >= STROKE_POINTS => {
                let within = self.points[first..].iter().map(|point| point.1).chain([y]);
                let (low, high) = within.fold((y, y), |(low, high), y| (f64::min(low, y), f64::max(high, y)));
                self.points.truncate(first);
                self.points.extend([(began, low), (began, high), (began, y)]);
            }
            Some((began, _)) if x - began < 1.0 => self.points.extend([(x, before), (x, y)]),
            _ => {
                self.points.push((x, before));
                self.pixel = Some((x, self.points.len()));
                self.points.push((x, y));
            }
        }
    }
}

/// The sum of two accounts that cover each other.
fn together_text(sum: i64) -> [String; 2] {
    ["a + b:".to_owned(), sum.to_string()]
}

/// Units sold out of the initial stock, at the end of a row.
fn sold_text(sold: i64, of: i64) -> [String; 2] {
    [format!("{sold} sold"), format!("of {of}")]
}

/// Units sold and left, if the row shows more stock than can be left.
fn sold_yet_left(sold: i64, of: i64, left: i64) -> [String; 3] {
    [format!("{sold} sold"), format!("of {of}, yet"), format!("{left} left")]
}

/// Charges made and charges requested, at the end of the provider's lane.
fn charged_text(charges: i64, asked: i64) -> [String; 2] {
    [format!("{charges} for"), format!("{asked} asked")]
}

/// Steps counted and steps published, at the end of a view's lane.
fn steps_text(steps: i64, told: i64) -> [String; 2] {
    [crate::ui::units::count(steps.unsigned_abs(), "step", "steps"), format!("of {told}")]
}

#[cfg(test)]
mod tests {
    use super::super::tests::{look, lost_update};
    use super::super::{DiagramOptions, Picture};
    use super::*;
    use crate::pictures::diagram::axis::Zoom;

    fn shows_text(folded: &FoldedRun, look: &DiagramOptions, label: &str) -> bool {
        Picture::of(folded, look)
            .shapes
            .iter()
            .any(|shape| matches!(shape, Shape::Text { words, .. } if words == label))
    }

    #[test]
    fn unchanged_row_shows_its_amount() {
        let mut folded = lost_update();
        folded.seq = 100;
        assert!(shows_text(&folded, &DiagramOptions { zoom: Zoom::Part(0.5, 1.0), ..look(900.0) }, "0"));
    }

    #[test]
    fn row_shows_stock_that_contradicts_its_sales() {
        let mut folded = lost_update();
        folded.lanes[2].levels.iter_mut().for_each(|level| level.amount += 9);
        for (sold, is_wrong) in [(1, false), (2, true)] {
            folded.sold.insert("sku-1".into(), sold);
            assert_eq!(shows_text(&folded, &look(900.0), "9 left"), is_wrong);
        }
    }

    #[test]
    fn low_rows_show_sales_on_one_line() {
        let mut folded = lost_update();
        folded.lanes[2].levels.iter_mut().for_each(|level| level.amount += 9);
        folded.sold.insert("sku-1".into(), 2);
        folded.lanes.push(model::view::fold::Lane { name: "stock sku-2".into(), ..folded.lanes[2].clone() });
        assert!(shows_text(&folded, &look(900.0), "9 left"));
        let low = DiagramOptions { room: Some(100.0), ..look(900.0) };
        assert!(shows_text(&folded, &low, "2 sold") && !shows_text(&folded, &low, "9 left"));
    }
}
