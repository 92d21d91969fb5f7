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

use lab::fold::{LaneKind, PROVIDER, Stage};
use lab::names::{ACCOUNTS, BUFFER, OUTBOX, PARCELS, PAYMENTS, RESERVATIONS, SHIPMENTS, STOCK, VIEW};

pub use columns::{Reach, stands_alone};
pub use lab::wire::View;
pub use look::Look;
pub use violations::{Breach, Sign, decisive};

use self::columns::{Columns, Key};
use super::axis::{Axis, BY_ENTRY_MAX, Scale, Zoom};
use super::lanes::Places;
use super::map;
use super::marks::CROWD_PX;
use super::shape::{Anchor, Fill, Ink, Point, Shape};
use crate::words::stage as words;

/// A pick counts when it is at most this far from a mark: half of a touch target of 44 pixels.
const PICK_PX: f64 = 22.0;
/// Below this width the names of lanes get less room.
const NARROW_PX: f64 = 560.0;
/// A rough width of one letter, enough to cut a label before it leaves its bar.
const LETTER_PX: f64 = 6.4;
/// The same in a name in small type, which has no capitals and no spaces.
const THIN_LETTER_PX: f64 = 5.8;
/// Over so many places for marks, on all lanes together, a picture is thinned: an animation frame must suffice.
const CELLS_MAX: f64 = 2_000.0;
/// The width of a mark; thinning goes no further.
const MARK_PX: f64 = 12.0;
/// How many letters of a name's end are kept where it is cut.
const NAME_END: usize = 3;
/// From one line of a name to the next.
const LINE_PX: f64 = 16.0;
/// A lane that is so high has room for three of them.
const THREE_LINES_PX: f64 = 54.0;

/// In a lower lane a large name would run into the next one.
const LARGE_NAME_PX: f64 = 19.0;

/// So many entries of a run take no room on its axis: the header, the setup and the verdict.
const UNDRAWN: usize = 3;
/// How the name of a partition's lane begins.
const PARTITION: &str = "partition ";

/// Shapes, and where the entries are.
#[derive(Debug, Clone, PartialEq)]
pub struct Picture {
    /// The width.
    pub width: f64,
    /// The height that the lanes need.
    pub height: f64,
    /// What of the run is in view, as shares of the axis.
    pub part: (f64, f64),
    /// How far its columns reach, if marks are counted.
    pub columns: Option<Reach>,
    /// The shapes, from back to front.
    pub shapes: Vec<Shape>,
    /// The place of each entry in view.
    pub spots: Vec<(u64, Point)>,
    /// The dots on the rows that stand for what was read and written there: they can be pressed, too.
    pub dots: Vec<(u64, Point)>,
    /// Areas that stand for an entry wherever they are pressed: two opposite corners each.
    pub areas: Vec<(u64, Point, Point)>,
}

impl Picture {
    /// Shapes on which nothing can be picked.
    pub fn plain(width: f64, height: f64, shapes: Vec<Shape>) -> Self {
        let (spots, dots, areas) = (Vec::new(), Vec::new(), Vec::new());
        Self { width, height, part: (0.0, 1.0), columns: None, shapes, spots, dots, areas }
    }

    /// Draws a stage.
    pub fn of(stage: &Stage, look: &Look) -> Self {
        if look.view == View::Map {
            return map::draw(stage, look);
        }
        let is_narrow = look.width < NARROW_PX;
        let gutter = if is_narrow { 76.0 } else { 112.0 };
        let scale = scale(stage, look, gutter);
        let columns = Columns::of(stage, &scale);
        let key = columns.as_ref().map(|columns| Key::of(columns, stage, look)).unwrap_or_default();
        let mut places = Places::of(stage, look.large, is_narrow, look.room.map(|room| room - key.height));
        places.lower(key.height);
        if look.axis == Axis::Time {
            places.height += clock::HEIGHT;
        }
        let cell = stage.lanes.len() as f64 * look.width / CELLS_MAX;
        let mut pen = Pen {
            stage,
            look,
            scale,
            places,
            gutter,
            top: key.height,
            is_counted: columns.is_some(),
            cell: cell.clamp(1.0, MARK_PX),
            shapes: Vec::new(),
            spots: Vec::new(),
            dots: Vec::new(),
            ends: Vec::new(),
            proven: Vec::new(),
        };
        pen.bands();
        pen.clock();
        pen.lanes();
        pen.rows();
        pen.spans();
        if let Some(columns) = &columns {
            pen.columns(columns);
        }
        pen.flights(false);
        let below_words = pen.shapes.len();
        pen.marks();
        pen.veil();
        pen.arcs(below_words);
        pen.breaches();
        pen.saves();
        pen.rings();
        pen.numbers();
        pen.names();
        pen.beyond();
        pen.legible();
        pen.shapes.extend(key.shapes);
        Self {
            width: look.width,
            height: pen.places.height,
            part: scale.part,
            columns: columns.map(|columns| columns.reach),
            shapes: pen.shapes,
            spots: pen.spots,
            areas: Vec::new(),
            dots: pen.dots,
        }
    }

    /// The entry at a place, or the nearest one within reach.
    pub fn hit(&self, (x, y): Point) -> Option<u64> {
        let is_in = |&&(_, (left, top), (right, bottom)): &&(u64, Point, Point)| {
            (left..right).contains(&x) && (top..bottom).contains(&y)
        };
        if let Some((seq, ..)) = self.areas.iter().find(is_in) {
            return Some(*seq);
        }
        let distance = |&(_, (spot_x, spot_y)): &(u64, Point)| (spot_x - x).hypot(spot_y - y);
        // What lasts begins where a mark stands, and lies below it: of two that are equally near, the mark is meant.
        let spots = self.spots.iter().rev().chain(&self.dots);
        let near = spots.map(|spot| (distance(spot), spot.0)).filter(|(far, _)| *far <= PICK_PX);
        near.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, seq)| seq)
    }
}

/// What is in view, between the names and what is said behind the rows.
fn scale(stage: &Stage, look: &Look, gutter: f64) -> Scale {
    let end: f64 = match (look.width < NARROW_PX, look.large) {
        (true, false) => 48.0,
        (true, true) => 60.0,
        (false, _) => 58.0,
    };
    // Nothing is said behind the rows of orders and shipments, and their runs are long.
    let is_bare = look.width < NARROW_PX && stage.lane(SHIPMENTS).is_some();
    let end = if is_bare { end / 3.0 } else { end.max(rows::room_behind(stage, look.large)) };
    let ends = (gutter + 10.0, (look.width - end).max(gutter + 60.0));
    // Where a run that is over is not in view as a whole, what was broken is.
    let broken = || look.breaches.first().filter(|_| stage.is_over && look.axis == Axis::Entries);
    let focus = look.focus.or_else(|| broken().map(|breach| breach.seq));
    // A range that the user chose moves only to reveal the selected entry.
    let focus = if matches!(look.zoom, Zoom::Part(..)) { look.focus } else { focus };
    // Evidence is seen as a whole, too: what lies between steps back.
    let is_proof = !look.lit.is_empty() && stage.seq <= BY_ENTRY_MAX as u64;
    // So is a finished run, whose causes are at its start, unless its marks are too dense.
    let fits = |length: usize| length.saturating_sub(UNDRAWN) as f64 * CROWD_PX <= ends.1 - ends.0;
    let is_whole = is_proof || look.axis == Axis::Entries && look.length.is_some_and(fits);
    let zoom = if is_whole && look.zoom == Zoom::Auto { Zoom::Whole } else { look.zoom };
    Scale::of(stage, look.axis, zoom, focus, ends)
}

struct Pen<'a> {
    stage: &'a Stage,
    look: &'a Look,
    scale: Scale,
    places: Places,
    gutter: f64,
    /// Where the lanes begin, below the key of columns.
    top: f64,
    /// Whether the actors' marks are counted in columns.
    is_counted: bool,
    /// Marks of a kind on a lane that are nearer than this are drawn as one.
    cell: f64,
    shapes: Vec<Shape>,
    spots: Vec<(u64, Point)>,
    dots: Vec<(u64, Point)>,
    /// What is said behind the rows, once more.
    ends: Vec<Shape>,
    /// The lines and amounts of the rows that the evidence is about, once more.
    proven: Vec<Shape>,
}

impl Pen<'_> {
    /// The entry that happens now.
    fn now(&self) -> u64 {
        self.look.now.unwrap_or(self.stage.seq)
    }

    fn lanes(&mut self) {
        for (place, lane) in self.places.lanes.iter().zip(&self.stage.lanes) {
            if lane.kind == LaneKind::Actor {
                let y = place.middle();
                self.shapes.push(Shape::rule((self.gutter, y), (self.look.width, y), Ink::Grid));
            }
        }
    }

    /// Says at its edges that a run which is over has more than what is in view.
    fn beyond(&mut self) {
        let (from, to) = self.scale.part;
        let edges = [
            (from > 0.0, 0.0, words::EARLIER, Anchor::Start),
            (to < 1.0, self.look.width, words::LATER, Anchor::End),
        ];
        for (_, x, words, anchor) in
            edges.into_iter().filter(|(has_more, ..)| *has_more && self.stage.is_over)
        {
            let (at, words) = ((x, self.top + LINE_PX - 3.0), words.to_owned());
            self.shapes.push(Shape::Text { at, words, ink: Ink::Faint, anchor, large: false });
        }
    }

    /// The names come last and on their own ground: nothing may run into them.
    fn names(&mut self) {
        // A ring around the first entry reaches this far.
        let (w, h) = (self.gutter - 3.0, self.places.height);
        self.shapes.push(Shape::Bar { x: 0.0, y: 0.0, w, h, ink: Ink::Paper, fill: Fill::Solid });
        if !self.scale.is_even() {
            self.uneven();
        }
        let letters = ((self.gutter - 4.0) / (LETTER_PX + 0.8)) as usize;
        let thin_letters = (self.gutter / THIN_LETTER_PX) as usize;
        let stage = self.stage;
        for (lane, place) in stage.lanes.iter().zip(self.places.lanes.clone()) {
            // A row's name is its table and its key; where both do not fit side by side, they stand in two lines.
            let is_low = place.height < 2.0 * LINE_PX;
            let numbered = lane
                .name
                .strip_prefix(PARTITION)
                .filter(|_| lane.name.len() > letters)
                .map(words::short_partition);
            let lines = match lane.name.split_once(' ') {
                // A number on a line of its own would be read as an amount.
                _ if numbered.is_some() => numbered.as_deref().into_iter().collect(),
                // Where there is no room for two, the key says which row it is.
                Some((_, key)) if lane.name.len() > letters && is_low => vec![key],
                Some((table, key)) if lane.name.len() > letters => vec![table, key],
                _ => vec![lane.name.as_str()],
            };
            let count = lines.len();
            // The actor of the current step.
            let ink = if lane.last_seq > 0 && lane.last_seq == self.now() { Ink::Lit } else { Ink::Text };
            // Each line needs its height, or it runs into the next lane's.
            let is_high = place.height >= if count == 1 { 2.0 * LINE_PX } else { THREE_LINES_PX };
            let is_counted = lane.kind == LaneKind::Row && is_high;
            let rows = if is_counted { count } else { count - 1 };
            let first = place.middle() + 4.0 - rows as f64 * LINE_PX / 2.0;
            for (number, line) in lines.into_iter().enumerate() {
                let at = (0.0, first + number as f64 * LINE_PX);
                // A whole name in small type says more than half of it in large.
                let is_thin = !self.look.large && (letters + 1..=thin_letters).contains(&line.len());
                let words = if is_thin { line.to_owned() } else { squeeze(line, letters) };
                let large = place.height >= LARGE_NAME_PX && !is_thin;
                self.shapes.push(Shape::Text { at, words, ink, anchor: Anchor::Start, large });
            }
            let counted = match counted(stage, &lane.name) {
                _ if !is_counted => "",
                _ if self.look.shares_queue && lane.name.starts_with(PARTITION) => words::SHARED_QUEUE,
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

/// What the line of a row, a table or a partition counts.
pub(super) fn counted(stage: &Stage, name: &str) -> &'static str {
    let is_key = name.contains(' ');
    match name {
        _ if map::is_partition(name) => words::MESSAGES,
        _ if name.starts_with(STOCK) => words::LEFT,
        _ if name.starts_with(ACCOUNTS) => words::BALANCE,
        _ if stage.rows.contains_key(name) => words::VALUE,
        OUTBOX | BUFFER => words::WAITING,
        RESERVATIONS | PARCELS => words::TAKEN,
        PAYMENTS if stage.lane(RESERVATIONS).is_some() => words::TAKEN,
        PROVIDER => words::CHARGES,
        _ if name.starts_with(VIEW) => words::VERSION,
        _ if is_key => words::VALUE,
        _ => words::ROWS,
    }
}

fn half(height: f64) -> f64 {
    (height * 0.24).clamp(7.0, 16.0)
}

/// The words, or as much of them as so many letters hold.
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
