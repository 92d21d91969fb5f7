//! Draws a line chart with each line's name at its end.

use super::picture::Picture;
use super::shape::{Anchor, Fill, Ink, Point, Shape};

/// The plot's width in SVG units, normally and on a phone, where the names go below it.
const WIDTH: f64 = 760.0;
const NARROW: f64 = 340.0;
const HEIGHT: f64 = 300.0;
/// The margins: for numbers on the left, names on the right, and axis titles above and below.
const LEFT: f64 = 64.0;
const RIGHT: f64 = 200.0;
/// The right margin on a phone, which holds only numbers.
const RIGHT_NARROW: f64 = 56.0;
const TOP: f64 = 28.0;
const BOTTOM: f64 = 40.0;
/// The colours of the lines, repeated as needed. The colour of problems is left out, because a line's position says nothing
/// about its result.
const INKS: [Ink; 6] = [Ink::Read, Ink::Done, Ink::Wait, Ink::Transaction, Ink::Text, Ink::Message];
/// The minimum vertical distance between the names of two lines.
const NAME_PX: f64 = 15.0;
/// The radius of the topmost line's dots, and the most that the dots of lower lines are larger.
const DOT_PX: f64 = 3.0;
const DOT_GROWS_PX: f64 = 4.5;
/// The number of intervals of the horizontal grid.
const GRID_LINES: f64 = 4.0;

/// One series of the chart.
pub struct Line {
    /// The name.
    pub name: String,
    /// The y values, in the order of the x values.
    pub heights: Vec<f64>,
    /// Whether it is dashed.
    pub dashed: bool,
    /// The index of the series, which gives it the same colour in every plot.
    pub place: usize,
}

/// Draws a chart over evenly spaced x `values`, for a window of this width in pixels.
pub fn plot(window: f64, values: &[u64], lines: &[Line], x_title: &str, y_title: &str) -> Picture {
    let is_narrow = window < WIDTH;
    let (width, right) = if is_narrow { (NARROW, NARROW - RIGHT_NARROW) } else { (WIDTH, WIDTH - RIGHT) };
    let mut height = HEIGHT;
    let most = rounded(lines.iter().flat_map(|line| &line.heights).copied().fold(1.0, f64::max));
    let step = (right - LEFT) / values.len().saturating_sub(1).max(1) as f64;
    let at = |place: usize, height: f64| -> Point {
        (LEFT + place as f64 * step, HEIGHT - BOTTOM - (HEIGHT - TOP - BOTTOM) * height / most)
    };
    let mut shapes = frame(right, values, most, step, x_title, y_title);
    let mut names: Vec<(f64, Ink, String)> = Vec::new();
    for (above, line) in (0..lines.len()).rev().zip(lines) {
        let ink = INKS[line.place % INKS.len()];
        let points: Vec<Point> =
            line.heights.iter().enumerate().map(|(place, height)| at(place, *height)).collect();
        // Lines that overlap are told apart by their last value.
        if let Some(((_, y), last)) = points.last().zip(line.heights.last()) {
            let words = format!("{last:.0} {}", line.name);
            names.push((*y, ink, if is_narrow { format!("{last:.0}") } else { words.clone() }));
            if is_narrow {
                height += NAME_PX + 3.0;
                shapes.push(Shape::Text {
                    at: (0.0, height - 4.0),
                    words,
                    ink,
                    anchor: Anchor::Start,
                    large: false,
                });
            }
        }
        // A line under another has larger dots, so that it stays visible.
        let r = DOT_PX + above as f64 * (DOT_GROWS_PX / (lines.len() - 1).max(2) as f64);
        let dots = points.iter().map(|&at| Shape::Circle { at, r, ink, fill: Fill::Solid });
        shapes.extend(dots.collect::<Vec<_>>());
        shapes.push(Shape::Line { points, ink, width: 2.5, dashed: line.dashed });
    }
    names.sort_by(|(one, ..), (other, ..)| other.total_cmp(one));
    shapes.extend(line_names(right + 12.0, names));
    Picture::plain(width, height, shapes)
}

/// Rounds up to a maximum whose quarters are easy to read: 4, 8 or 20 times a power of ten.
fn rounded(most: f64) -> f64 {
    let mut unit = 1.0;
    loop {
        if let Some(round) =
            [4.0, 8.0, 20.0].map(|times| times * unit).into_iter().find(|round| *round >= most)
        {
            return round;
        }
        unit *= 10.0;
    }
}

/// Draws the grid, its numbers and the axis titles.
fn frame(right: f64, values: &[u64], most: f64, step: f64, x_title: &str, y_title: &str) -> Vec<Shape> {
    let words = |at: Point, words: String, anchor: Anchor| Shape::Text {
        at,
        words,
        ink: Ink::Faint,
        anchor,
        large: false,
    };
    let bottom = HEIGHT - BOTTOM;
    let mut shapes = Vec::new();
    for line in 0..=GRID_LINES as u32 {
        let share = f64::from(line) / GRID_LINES;
        let y = bottom - (bottom - TOP) * share;
        shapes.push(Shape::rule((LEFT, y), (right, y), Ink::Grid));
        shapes.push(words((LEFT - 8.0, y + 4.0), format!("{:.0}", most * share), Anchor::End));
    }
    for (place, value) in values.iter().enumerate() {
        shapes.push(words((LEFT + place as f64 * step, bottom + 18.0), value.to_string(), Anchor::Middle));
    }
    shapes.push(words((LEFT, TOP - 14.0), y_title.to_owned(), Anchor::Start));
    shapes.push(words(((LEFT + right) / 2.0, HEIGHT - 6.0), x_title.to_owned(), Anchor::Middle));
    shapes
}

/// Places the names at the ends of their lines, from the lowest up, so that none overlaps another or goes below the
/// axis.
fn line_names(x: f64, names: Vec<(f64, Ink, String)>) -> Vec<Shape> {
    let mut free = f64::INFINITY;
    let mut shapes = Vec::new();
    for (left, (y, ink, words)) in (1..=names.len()).rev().zip(names) {
        let y = y.min(free).max(NAME_PX * left as f64);
        free = y - NAME_PX;
        shapes.push(Shape::Text { at: (x, y + 4.0), words, ink, anchor: Anchor::Start, large: false });
    }
    shapes
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_rise_and_names_do_not_overlap() {
        let line = |name: &str, heights: [f64; 2]| Line {
            name: name.into(),
            heights: heights.into(),
            dashed: false,
            place: 0,
        };
        let lines = [line("one", [10.0, 100.0]), line("other", [10.0, 99.0])];
        let picture = plot(1_440.0, &[1, 16], &lines, "askers", "a second");
        let drawn: Vec<&Vec<Point>> = picture
            .shapes
            .iter()
            .filter_map(|shape| match shape {
                Shape::Line { points, width: 2.5, .. } => Some(points),
                _ => None,
            })
            .collect();
        assert!(drawn.iter().all(|points| points[1].1 < points[0].1), "{drawn:?}");
        let names: Vec<f64> = picture
            .shapes
            .iter()
            .filter_map(|shape| match shape {
                Shape::Text { at, words, .. } if words == "100 one" || words == "99 other" => Some(at.1),
                _ => None,
            })
            .collect();
        assert!(names.len() == 2 && (names[0] - names[1]).abs() >= NAME_PX, "{names:?}");
    }
}
