//! Turns a folded run and the view settings into shapes and selectable points.

mod bands;
mod clock;
mod columns;
mod hatches;
mod labels;
mod leases;
mod links;
mod look;
mod numbers;
mod overlap;
mod rings;
mod rows;
mod spans;
mod violations;

use model::spec::names::{ACCOUNTS, BUFFER, OUTBOX, PARCELS, PAYMENTS, RESERVATIONS, SHIPMENTS, STOCK, VIEW};
use model::view::fold::{FoldedRun, LaneKind, PROVIDER};

pub use columns::{HistogramExtent, stands_alone};
pub use look::DiagramOptions;
pub use model::journal::wire::View;
pub use violations::{Badge, Violation, decisive};

use self::columns::{Columns, Key};
use super::axis::{Axis, BY_ENTRY_MAX, Scale, Zoom};
use super::lanes::LaneLayout;
use super::marks::CROWD_PX;
use super::shape::{Anchor, Fill, Ink, Point, Shape};
use super::{labels as diagram_labels, map};

/// The unit of a service's table of active reservations.
const TAKEN: &str = "taken";

/// The maximum distance of a click from the mark that it selects: half of a 44-pixel touch target.
const HIT_RADIUS_PX: f64 = 22.0;
/// Below this width, the lanes' names get less space.
const NARROW_PX: f64 = 560.0;
/// The approximate width of a character, good enough to truncate a label inside its bar.
const LETTER_PX: f64 = 6.4;
/// The approximate width of a character of a name in small type, which has no capitals or spaces.
const THIN_LETTER_PX: f64 = 5.8;
/// The most positions for marks on all lanes together. Beyond that, marks are merged, so that drawing fits into one
/// animation frame.
const CELLS_MAX: f64 = 2_000.0;
/// The width of a mark, and so the widest cell in which marks are merged.
const MARK_PX: f64 = 12.0;
/// The number of characters that are kept at the end of a shortened name.
const NAME_END: usize = 3;
/// The line height of a name.
const LINE_PX: f64 = 16.0;
/// The minimum height of a lane whose name may have three lines.
const THREE_LINES_PX: f64 = 54.0;

/// The minimum height of a lane with a name in large type, which would otherwise touch the next name.
const LARGE_NAME_PX: f64 = 19.0;

/// The number of entries that take no space on the axis: the header, the setup and the verdict.
const UNDRAWN: usize = 3;
/// The prefix of the name of a partition's lane.
const PARTITION: &str = "partition ";

/// A diagram: its shapes, and the positions at which entries can be selected.
#[derive(Debug, Clone, PartialEq)]
pub struct Picture {
    /// The width.
    pub width: f64,
    /// The height that the lanes need.
    pub height: f64,
    /// The visible range of the run, as fractions of the axis.
    pub part: (f64, f64),
    /// The extent of the histograms, if lanes are drawn as histograms.
    pub columns: Option<HistogramExtent>,
    /// The shapes, from back to front.
    pub shapes: Vec<Shape>,
    /// The position of each visible entry.
    pub spots: Vec<(u64, Point)>,
    /// The positions of the dots that show reads and writes on the rows. They can be clicked too.
    pub dots: Vec<(u64, Point)>,
    /// Rectangles, given by two opposite corners, in which any click selects an entry.
    pub areas: Vec<(u64, Point, Point)>,
}

impl Picture {
    /// Creates a diagram in which nothing can be selected.
    pub fn plain(width: f64, height: f64, shapes: Vec<Shape>) -> Self {
        let (spots, dots, areas) = (Vec::new(), Vec::new(), Vec::new());
        Self { width, height, part: (0.0, 1.0), columns: None, shapes, spots, dots, areas }
    }

    /// Draws a folded run.
    pub fn of(folded: &FoldedRun, look: &DiagramOptions) -> Self {
        if look.view == View::Map {
            return map::draw(folded, look);
        }
        let is_narrow = look.width < NARROW_PX;
        let gutter = if is_narrow { 76.0 } else { 112.0 };
        let scale = scale(folded, look, gutter);
        let columns = Columns::of(folded, &scale);
        let key = columns.as_ref().map(|columns| Key::of(columns, folded, look)).unwrap_or_default();
        let mut places =
            LaneLayout::of(folded, look.large, is_narrow, look.room.map(|room| room - key.height));
        places.lower(key.height);
        if look.axis == Axis::Time {
            places.height += clock::HEIGHT;
        }
        let cell = folded.lanes.len() as f64 * look.width / CELLS_MAX;
        let mut drawing = Drawing {
            folded,
            look,
            scale,
            places,
            gutter,
            top: key.height,
            has_histograms: columns.is_some(),
            cell: cell.clamp(1.0, MARK_PX),
            shapes: Vec::new(),
            spots: Vec::new(),
            dots: Vec::new(),
            ends: Vec::new(),
            proven: Vec::new(),
        };
        drawing.bands();
        drawing.clock();
        drawing.lanes();
        drawing.rows();
        drawing.spans();
        if let Some(columns) = &columns {
            drawing.columns(columns);
        }
        drawing.flights(false);
        let below_words = drawing.shapes.len();
        drawing.marks();
        drawing.veil();
        drawing.arcs(below_words);
        drawing.breaches();
        drawing.saves();
        drawing.rings();
        drawing.numbers();
        drawing.names();
        drawing.edge_hints();
        drawing.remove_overlaps();
        drawing.shapes.extend(key.shapes);
        Self {
            width: look.width,
            height: drawing.places.height,
            part: scale.part,
            columns: columns.map(|columns| columns.reach),
            shapes: drawing.shapes,
            spots: drawing.spots,
            areas: Vec::new(),
            dots: drawing.dots,
        }
    }

    /// Returns the entry at a point, or the nearest one within reach.
    pub fn hit(&self, (x, y): Point) -> Option<u64> {
        let is_in = |&&(_, (left, top), (right, bottom)): &&(u64, Point, Point)| {
            (left..right).contains(&x) && (top..bottom).contains(&y)
        };
        if let Some((seq, ..)) = self.areas.iter().find(is_in) {
            return Some(*seq);
        }
        let distance = |&(_, (spot_x, spot_y)): &(u64, Point)| (spot_x - x).hypot(spot_y - y);
        // A span starts at a mark and lies under it. If both are equally near, the mark wins.
        let spots = self.spots.iter().rev().chain(&self.dots);
        let near = spots.map(|spot| (distance(spot), spot.0)).filter(|(far, _)| *far <= HIT_RADIUS_PX);
        near.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, seq)| seq)
    }
}

/// Computes the scale for the space between the lanes' names and the rows' totals.
fn scale(folded: &FoldedRun, look: &DiagramOptions, gutter: f64) -> Scale {
    let end: f64 = match (look.width < NARROW_PX, look.large) {
        (true, false) => 48.0,
        (true, true) => 60.0,
        (false, _) => 58.0,
    };
    // Rows of orders and shipments have no totals, and their runs are long.
    let is_bare = look.width < NARROW_PX && folded.lane(SHIPMENTS).is_some();
    let end = if is_bare { end / 3.0 } else { end.max(rows::totals_width(folded, look.large)) };
    let ends = (gutter + 10.0, (look.width - end).max(gutter + 60.0));
    // If a finished run does not fit, its violation is kept in view.
    let broken = || look.breaches.first().filter(|_| folded.is_over && look.axis == Axis::Entries);
    let focus = look.focus.or_else(|| broken().map(|breach| breach.seq));
    // A range that the user chose moves only to reveal the selected entry.
    let focus = if matches!(look.zoom, Zoom::Part(..)) { look.focus } else { focus };
    // Evidence is shown with the whole run; the entries between its items are dimmed.
    let is_proof = !look.lit.is_empty() && folded.seq <= BY_ENTRY_MAX as u64;
    // A finished run is shown whole too, because the causes are at its start, unless its marks would be too dense.
    let fits = |length: usize| length.saturating_sub(UNDRAWN) as f64 * CROWD_PX <= ends.1 - ends.0;
    let is_whole = is_proof || look.axis == Axis::Entries && look.length.is_some_and(fits);
    let zoom = if is_whole && look.zoom == Zoom::Auto { Zoom::Whole } else { look.zoom };
    Scale::of(folded, look.axis, zoom, focus, ends)
}

struct Drawing<'a> {
    folded: &'a FoldedRun,
    look: &'a DiagramOptions,
    scale: Scale,
    places: LaneLayout,
    gutter: f64,
    /// The y coordinate at which the lanes begin, below the histograms' legend.
    top: f64,
    /// Whether the actors' lanes are drawn as histograms.
    has_histograms: bool,
    /// The distance within which marks of one kind on a lane are merged.
    cell: f64,
    shapes: Vec<Shape>,
    spots: Vec<(u64, Point)>,
    dots: Vec<(u64, Point)>,
    /// Copies of the rows' totals, to be drawn again above the veil.
    ends: Vec<Shape>,
    /// Copies of the lines and amounts of the rows in the evidence, to be drawn again above the veil.
    proven: Vec<Shape>,
}

impl Drawing<'_> {
    /// Returns the current entry.
    fn now(&self) -> u64 {
        self.look.now.unwrap_or(self.folded.seq)
    }

    fn lanes(&mut self) {
        for (place, lane) in self.places.lanes.iter().zip(&self.folded.lanes) {
            if lane.kind == LaneKind::Actor {
                let y = place.middle();
                self.shapes.push(Shape::rule((self.gutter, y), (self.look.width, y), Ink::Grid));
            }
        }
    }

    /// Marks the edges beyond which a finished run has more entries.
    fn edge_hints(&mut self) {
        let (from, to) = self.scale.part;
        let edges = [
            (from > 0.0, 0.0, "\u{2026} earlier", Anchor::Start),
            (to < 1.0, self.look.width, "later \u{2026}", Anchor::End),
        ];
        for (_, x, words, anchor) in
            edges.into_iter().filter(|(has_more, ..)| *has_more && self.folded.is_over)
        {
            let (at, words) = ((x, self.top + LINE_PX - 3.0), words.to_owned());
            self.shapes.push(Shape::Text { at, words, ink: Ink::Faint, anchor, large: false });
        }
    }

    /// Draws the lanes' names. They come last and have their own background, so that nothing overlaps them.
    fn names(&mut self) {
        // A ring around the first entry reaches this far.
        let (w, h) = (self.gutter - 3.0, self.places.height);
        self.shapes.push(Shape::Bar { x: 0.0, y: 0.0, w, h, ink: Ink::Paper, fill: Fill::Solid });
        if !self.scale.is_even() {
            self.uneven();
        }
        let letters = ((self.gutter - 4.0) / (LETTER_PX + 0.8)) as usize;
        let thin_letters = (self.gutter / THIN_LETTER_PX) as usize;
        let folded = self.folded;
        for (lane, place) in folded.lanes.iter().zip(self.places.lanes.clone()) {
            // A row's name is its table and its key. If they do not fit on one line, they take two.
            let is_low = place.height < 2.0 * LINE_PX;
            let numbered =
                lane.name.strip_prefix(PARTITION).filter(|_| lane.name.len() > letters).map(short_partition);
            let lines = match lane.name.split_once(' ') {
                // A number on its own line would look like an amount.
                _ if numbered.is_some() => numbered.as_deref().into_iter().collect(),
                // If only one line fits, the key identifies the row.
                Some((_, key)) if lane.name.len() > letters && is_low => vec![key],
                Some((table, key)) if lane.name.len() > letters => vec![table, key],
                _ => vec![lane.name.as_str()],
            };
            let count = lines.len();
            // The actor of the current step.
            let ink = if lane.last_seq > 0 && lane.last_seq == self.now() { Ink::Lit } else { Ink::Text };
            // Each line needs its height, or it runs into the next lane's.
            let is_high = place.height >= if count == 1 { 2.0 * LINE_PX } else { THREE_LINES_PX };
            let shows_unit = lane.kind == LaneKind::Row && is_high;
            let rows = if shows_unit { count } else { count - 1 };
            let first = place.middle() + 4.0 - rows as f64 * LINE_PX / 2.0;
            for (number, line) in lines.into_iter().enumerate() {
                let at = (0.0, first + number as f64 * LINE_PX);
                // A whole name in small type is more useful than half of it in large type.
                let is_thin = !self.look.large && (letters + 1..=thin_letters).contains(&line.len());
                let words = if is_thin { line.to_owned() } else { squeeze(line, letters) };
                let large = place.height >= LARGE_NAME_PX && !is_thin;
                self.shapes.push(Shape::Text { at, words, ink, anchor: Anchor::Start, large });
            }
            let counted = match counted(folded, &lane.name) {
                _ if !shows_unit => "",
                _ if self.look.shares_queue && lane.name.starts_with(PARTITION) => {
                    diagram_labels::SHARED_QUEUE
                }
                counted => counted,
            };
            if !counted.is_empty() {
                let at = (0.0, first + count as f64 * LINE_PX - 1.0);
                let (words, anchor) = (counted.to_owned(), Anchor::Start);
                self.shapes.push(Shape::Text { at, words, ink: Ink::Faint, anchor, large: false });
            }
        }
    }
}

/// Returns the unit of the amounts of a row, a table or a partition.
pub(super) fn counted(folded: &FoldedRun, name: &str) -> &'static str {
    let is_key = name.contains(' ');
    match name {
        _ if map::is_partition(name) => "messages",
        _ if name.starts_with(STOCK) => "left",
        _ if name.starts_with(ACCOUNTS) => "balance",
        _ if folded.rows.contains_key(name) => diagram_labels::VALUE,
        OUTBOX | BUFFER => "waiting",
        RESERVATIONS | PARCELS => TAKEN,
        PAYMENTS if folded.lane(RESERVATIONS).is_some() => TAKEN,
        PROVIDER => "charges",
        _ if name.starts_with(VIEW) => "version",
        _ if is_key => diagram_labels::VALUE,
        _ => "rows",
    }
}

fn half(height: f64) -> f64 {
    (height * 0.24).clamp(7.0, 16.0)
}

/// Truncates a text to at most `letters` characters, including the ellipsis.
pub fn clip(words: &str, letters: usize) -> String {
    if words.chars().count() <= letters {
        return words.to_owned();
    }
    words.chars().take(letters.saturating_sub(1)).chain(['\u{2026}']).collect()
}

/// Shortens a name to so many letters, keeping the end that distinguishes it.
pub fn squeeze(name: &str, letters: usize) -> String {
    let count = name.chars().count();
    if count <= letters || letters <= 2 * NAME_END {
        return clip(name, letters);
    }
    // A trailing number is enough to distinguish it.
    let end = name.rsplit_once('-').map_or(NAME_END, |(_, number)| NAME_END.min(number.len() + 1));
    let (head, end) = (name.chars().take(letters - end - 1), name.chars().skip(count - end));
    head.chain(['\u{2026}']).chain(end).collect()
}

#[cfg(test)]
mod tests;

/// The short name of a partition's lane.
fn short_partition(number: &str) -> String {
    format!("part. {number}")
}
