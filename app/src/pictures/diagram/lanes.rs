//! Computes the vertical position of each lane, and of a row's amount within its lane.

use model::view::fold::{FoldedRun, Lane, LaneKind};

/// The margin above the first lane, for the labels of bars.
const TOP: f64 = 14.0;
/// The margin below the last lane.
const BOTTOM: f64 = 8.0;
/// The gap between the actors' lanes and the rows' lanes.
const GAP: f64 = 18.0;
/// The minimum height of a row's lane, so that changes of its amount are visible.
const ROW_HEIGHT_MIN: f64 = 56.0;
/// With more actors than this, their lanes get lower to leave space for the rows.
const TALL_ACTORS_MAX: usize = 6;
/// With more rows than this, their lanes get lower, because the last row is often the one that matters.
const TALL_ROWS_MAX: usize = 4;
/// The minimum height of a row's lane if there are more than [`ROWS_HIGH`].
const ROW_HEIGHT_LOW: f64 = 42.0;
/// The margin above a row's highest amount and below its lowest, and the most of a low lane's height that it may take.
const ROW_MARGIN: f64 = 14.0;
const ROW_MARGIN_SHARE: f64 = 0.25;

/// The space below a row for its lock holder, in addition to the row's margin.
const LOCK_ROOM: f64 = 8.0;
/// The gap between a row's lowest amount and its lock's bar. Further down, the bar would seem to belong to the next
/// row.
const LOCK_GAP: f64 = 2.0;

/// The approximate height that does not shrink with the lanes.
const FIXED: f64 = TOP + GAP + BOTTOM;
/// The smallest factor by which lanes are shrunk to fit.
const SHRINK_FACTOR_MIN: f64 = 0.5;
/// The height of a lane's name, and so the minimum height of a lane.
const NAME_HEIGHT: f64 = 15.0;

/// The most lanes that fit on a laptop's screen.
const VISIBLE_LANES_MAX: usize = 20;

/// The vertical layout of all lanes.
#[derive(Debug, Clone, PartialEq)]
pub struct LaneLayout {
    /// The bounds of each lane, in the folded run's order.
    pub lanes: Vec<LaneBounds>,
    /// The total height.
    pub height: f64,
}

/// The vertical bounds of one lane.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct LaneBounds {
    /// The y coordinate of the lane's upper edge.
    pub top: f64,
    /// The lane's height.
    pub height: f64,
    low: i64,
    high: i64,
    is_row: bool,
}

impl LaneLayout {
    /// Lays out a folded run's lanes. `large` is for a presentation and `narrow` for a phone. If the lanes are higher than
    /// `height_max`, they shrink, within a limit.
    pub fn of(folded: &FoldedRun, large: bool, narrow: bool, height_max: Option<f64>) -> Self {
        let rows = folded.lanes.iter().filter(|lane| lane.kind == LaneKind::Row).count();
        let height =
            lane_height(folded.lanes.len(), large, narrow || folded.lanes.len() - rows > TALL_ACTORS_MAX);
        let row_height = height.max(if rows > TALL_ROWS_MAX { ROW_HEIGHT_LOW } else { ROW_HEIGHT_MIN });
        let places = Self::with(folded, rows, height, row_height);
        match height_max {
            Some(height_max) if places.height > height_max => {
                let share = ((height_max - FIXED) / (places.height - FIXED)).max(SHRINK_FACTOR_MIN);
                Self::with(folded, rows, (height * share).max(NAME_HEIGHT), row_height * share)
            }
            _ => places,
        }
    }

    /// Lays out the lanes with the given heights for actors and rows.
    fn with(folded: &FoldedRun, rows: usize, height: f64, row_height: f64) -> Self {
        let mut top = TOP;
        let mut before = None;
        let mut lanes = vec![LaneBounds::default(); folded.lanes.len()];
        for number in drawing_order(&folded.lanes) {
            let lane = &folded.lanes[number];
            let is_row = lane.kind == LaneKind::Row;
            if is_row && before == Some(LaneKind::Actor) {
                top += GAP;
            }
            before = Some(lane.kind);
            let height = if is_row { row_height } else { height };
            let (low, high) = amounts(lane);
            lanes[number] = LaneBounds { top, height, low, high, is_row };
            top += height;
            if is_row && lane.has_locks {
                top += LOCK_ROOM;
            }
        }
        let mut places = Self { lanes, height: top + BOTTOM };
        if folded.lanes.len() > VISIBLE_LANES_MAX && rows <= TALL_ROWS_MAX {
            places.put_rows_first(folded);
        }
        places
    }

    /// Moves all lanes down by `by` pixels.
    pub fn lower(&mut self, by: f64) {
        self.lanes.iter_mut().for_each(|place| place.top += by);
        self.height += by;
    }

    /// If not all lanes fit, the contended rows come before the actors.
    fn put_rows_first(&mut self, folded: &FoldedRun) {
        let actors = folded.lanes.partition_point(|lane| lane.kind == LaneKind::Actor);
        let Some(first) = self.lanes.iter().skip(actors).map(|place| place.top).reduce(f64::min) else {
            return;
        };
        let (up, down) = (first - TOP, self.height - BOTTOM + GAP - first);
        for (number, place) in self.lanes.iter_mut().enumerate() {
            place.top += if number < actors { down } else { -up };
        }
    }

    /// Returns the y coordinate of a lane's marks: the middle of an actor's lane, or the zero line of a row's, below
    /// its amounts. Returns 0 for an unknown lane.
    pub fn middle(&self, lane: usize) -> f64 {
        self.lanes.get(lane).map_or(0.0, |place| if place.is_row { place.ground() } else { place.middle() })
    }
}

impl LaneBounds {
    /// Returns the y coordinate of the lane's middle.
    pub fn middle(&self) -> f64 {
        self.top + self.height / 2.0
    }

    /// The upper edge of the bar that names a row's lock holder.
    pub fn lock(&self) -> f64 {
        self.level(self.low) + LOCK_GAP
    }

    /// Returns the y coordinate of the amount 0.
    pub fn ground(&self) -> f64 {
        self.level(0)
    }

    /// Returns the y coordinate of an amount.
    pub fn level(&self, amount: i64) -> f64 {
        let margin = ROW_MARGIN.min(self.height * ROW_MARGIN_SHARE);
        let share = (amount - self.low) as f64 / (self.high - self.low).max(1) as f64;
        self.top + self.height - margin - (self.height - 2.0 * margin) * share
    }
}

/// Returns the lanes' indexes in drawing order. That is their order of appearance, except that rows and partitions
/// whose names differ only in a number are grouped and sorted by it.
fn drawing_order(lanes: &[Lane]) -> Vec<usize> {
    let stem_length = |lane: &Lane| lane.name.trim_end_matches(|sign: char| sign.is_ascii_digit()).len();
    let mut order: Vec<usize> = Vec::with_capacity(lanes.len());
    for (number, lane) in lanes.iter().enumerate() {
        let has_same_stem = |other: &Lane| {
            lane.kind == LaneKind::Row && other.name[..stem_length(other)] == lane.name[..stem_length(lane)]
        };
        // Of two numbers the longer one is the higher.
        let is_higher = |other: &Lane| (other.name.len(), &other.name) > (lane.name.len(), &lane.name);
        let before = order.iter().position(|&other| has_same_stem(&lanes[other]) && is_higher(&lanes[other]));
        let behind = || order.iter().rposition(|&other| has_same_stem(&lanes[other])).map(|last| last + 1);
        order.insert(before.or_else(behind).unwrap_or(number), number);
    }
    order
}

/// Returns the height of an actor's lane. Many lanes are lower, so that 16 actors and their contended row fit on a
/// laptop below the verdict. With more, the diagram scrolls.
fn lane_height(lanes: usize, large: bool, is_tight: bool) -> f64 {
    let height = match lanes {
        0..=6 => 72.0,
        7..=12 if is_tight => 40.0,
        7..=10 => 56.0,
        11..=12 => 40.0,
        _ => 24.0,
    };
    if large { height * 1.25 } else { height }
}

/// Returns the range of a row's amounts. It includes 0, so that an amount can be compared with an empty row.
fn amounts(lane: &Lane) -> (i64, i64) {
    let amounts = lane.levels.iter().map(|level| level.amount);
    amounts.fold((0, 0), |(low, high), amount| (low.min(amount), high.max(amount)))
}

#[cfg(test)]
mod tests {
    use model::view::fold::Level;

    use super::*;

    fn lane(name: &str, kind: LaneKind, amounts: &[i64]) -> Lane {
        let levels = amounts.iter().map(|&amount| Level { seq: 1, at_us: 0, amount }).collect();
        Lane {
            name: name.into(),
            kind,
            spans: Vec::new(),
            levels,
            last_seq: 0,
            last_kind: None,
            touched_by: None,
            has_locks: false,
        }
    }

    fn folded(actors: usize, amounts: &[i64]) -> FoldedRun {
        let mut lanes: Vec<Lane> = (0..actors).map(|_| lane("buyer", LaneKind::Actor, &[])).collect();
        lanes.push(lane("stock", LaneKind::Row, amounts));
        let mut folded = FoldedRun::default();
        folded.lanes = lanes;
        folded
    }

    #[test]
    fn lanes_do_not_overlap() {
        for actors in [2, 8, 16, 64] {
            let places = LaneLayout::of(&folded(actors, &[1]), false, false, None);
            let mut lanes = places.lanes;
            lanes.sort_by(|one, other| one.top.total_cmp(&other.top));
            for pair in lanes.windows(2) {
                assert!(pair[0].top + pair[0].height <= pair[1].top, "{actors} actors");
            }
            let last = lanes.last().expect("there are lanes");
            assert!(last.top + last.height <= places.height);
        }
    }

    #[test]
    fn similar_rows_are_sorted_by_number() {
        let names = ["partition 1", "view order-10", "partition 0", "inbox", "view order-2", "partition 2"];
        let lanes = names.map(|name| lane(name, LaneKind::Row, &[]));
        let sorted: Vec<_> = drawing_order(&lanes).into_iter().map(|number| names[number]).collect();
        assert_eq!(
            sorted,
            ["partition 0", "partition 1", "partition 2", "view order-2", "view order-10", "inbox"]
        );
    }

    #[test]
    fn lanes_shrink_to_the_available_height() {
        let folded = folded(5, &[1]);
        assert!(LaneLayout::of(&folded, true, false, None).height > 400.0);
        assert!(LaneLayout::of(&folded, true, false, Some(400.0)).height <= 400.0);
    }

    #[test]
    fn row_and_first_buyer_are_both_visible() {
        // The height that a laptop's screen has below the verdict.
        let in_sight = 480.0;
        for actors in [2, 8, 16, 64] {
            let places = LaneLayout::of(&folded(actors, &[1]), false, false, None);
            let [first, row] = [0, actors].map(|lane| places.lanes[lane].top + places.lanes[lane].height);
            assert!(first < in_sight && row < in_sight, "{actors} actors: {first}, {row}");
        }
    }

    #[test]
    fn amounts_stay_ordered_inside_their_lane() {
        for height_max in [None, Some(100.0)] {
            let places = LaneLayout::of(&folded(14, &[10, 3, -2]), true, false, height_max);
            let row = places.lanes[14];
            assert!(row.top < row.level(10), "{row:?}");
            assert!(row.level(10) < row.level(3) && row.level(3) < row.ground(), "{row:?}");
            assert!(row.ground() < row.level(-2) && row.level(-2) < row.top + row.height, "{row:?}");
        }
    }
}
