//! Computes the vertical position of each lane, and of a row's amount within its lane.

use lab::fold::{Lane, LaneKind, Stage};

/// Room above the first lane, for words over bars.
const TOP: f64 = 14.0;
/// Room below the last lane.
const BOTTOM: f64 = 8.0;
/// Room between the actors and the rows.
const GAP: f64 = 18.0;
/// A lane of a row is at least this high, so that steps can be told apart.
const ROW_HEIGHT_MIN: f64 = 56.0;
/// More actors than these make room for the rows below them.
const ACTORS_HIGH: usize = 6;
/// Where there are more rows than these, they make room for each other: the last one is often the one that matters.
const ROWS_HIGH: usize = 4;
/// Their height then.
const ROW_HEIGHT_LOW: f64 = 42.0;
/// Room inside a row's lane above its highest and below its lowest amount, and the share of a low lane that it may take.
const ROW_MARGIN: f64 = 14.0;
const ROW_MARGIN_SHARE: f64 = 0.25;

/// The room below a row for its lock holder, in addition to the row's margin.
const LOCK_ROOM: f64 = 8.0;
/// From a row's lowest amount to the lock's bar: further down it would be read as the next row's.
const LOCK_GAP: f64 = 2.0;

/// What does not shrink with the lanes, roughly.
const FIXED: f64 = TOP + GAP + BOTTOM;
/// Lanes are never lower than this share of what they would be.
const LOWEST: f64 = 0.5;
/// Nor lower than their names.
const NAME_HEIGHT: f64 = 15.0;

/// Of more lanes than these some are out of sight on a laptop.
const LANES_IN_SIGHT: usize = 20;

/// The vertical places of all lanes.
#[derive(Debug, Clone, PartialEq)]
pub struct Places {
    /// One place for each lane, in the stage's order.
    pub lanes: Vec<Place>,
    /// The height of all.
    pub height: f64,
}

/// Where one lane lies.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct Place {
    /// Its upper edge.
    pub top: f64,
    /// Its height.
    pub height: f64,
    low: i64,
    high: i64,
    is_row: bool,
}

impl Places {
    /// The places of a stage's lanes. `large` is for reading from the back of a room, `narrow` for a phone. Where they would
    /// be higher than the room that there is, they are lower, down to a bound.
    pub fn of(stage: &Stage, large: bool, narrow: bool, room: Option<f64>) -> Self {
        let rows = stage.lanes.iter().filter(|lane| lane.kind == LaneKind::Row).count();
        let height = lane_height(stage.lanes.len(), large, narrow || stage.lanes.len() - rows > ACTORS_HIGH);
        let row_height = height.max(if rows > ROWS_HIGH { ROW_HEIGHT_LOW } else { ROW_HEIGHT_MIN });
        let places = Self::with(stage, rows, height, row_height);
        match room {
            Some(room) if places.height > room => {
                let share = ((room - FIXED) / (places.height - FIXED)).max(LOWEST);
                Self::with(stage, rows, (height * share).max(NAME_HEIGHT), row_height * share)
            }
            _ => places,
        }
    }

    /// The places of lanes that are so high.
    fn with(stage: &Stage, rows: usize, height: f64, row_height: f64) -> Self {
        let mut top = TOP;
        let mut before = None;
        let mut lanes = vec![Place::default(); stage.lanes.len()];
        for number in from_the_top(&stage.lanes) {
            let lane = &stage.lanes[number];
            let is_row = lane.kind == LaneKind::Row;
            if is_row && before == Some(LaneKind::Actor) {
                top += GAP;
            }
            before = Some(lane.kind);
            let height = if is_row { row_height } else { height };
            let (low, high) = amounts(lane);
            lanes[number] = Place { top, height, low, high, is_row };
            top += height;
            if is_row && lane.has_locks {
                top += LOCK_ROOM;
            }
        }
        let mut places = Self { lanes, height: top + BOTTOM };
        if stage.lanes.len() > LANES_IN_SIGHT && rows <= ROWS_HIGH {
            places.put_rows_first(stage);
        }
        places
    }

    /// Makes so much room above the lanes.
    pub fn lower(&mut self, by: f64) {
        self.lanes.iter_mut().for_each(|place| place.top += by);
        self.height += by;
    }

    /// If not all lanes fit, the contended rows come before the actors.
    fn put_rows_first(&mut self, stage: &Stage) {
        let actors = stage.lanes.partition_point(|lane| lane.kind == LaneKind::Actor);
        let Some(first) = self.lanes.iter().skip(actors).map(|place| place.top).reduce(f64::min) else {
            return;
        };
        let (up, down) = (first - TOP, self.height - BOTTOM + GAP - first);
        for (number, place) in self.lanes.iter_mut().enumerate() {
            place.top += if number < actors { down } else { -up };
        }
    }

    /// Where the marks of a lane stand: in the middle of an actor's, and on the ground of a row's, below its figures. 0 for
    /// a lane that is not there.
    pub fn middle(&self, lane: usize) -> f64 {
        self.lanes.get(lane).map_or(0.0, |place| if place.is_row { place.ground() } else { place.middle() })
    }
}

impl Place {
    /// Its middle.
    pub fn middle(&self) -> f64 {
        self.top + self.height / 2.0
    }

    /// The upper edge of the bar that names a row's lock holder.
    pub fn lock(&self) -> f64 {
        self.level(self.low) + LOCK_GAP
    }

    /// Where nothing at all stands.
    pub fn ground(&self) -> f64 {
        self.level(0)
    }

    /// Where an amount stands.
    pub fn level(&self, amount: i64) -> f64 {
        let margin = ROW_MARGIN.min(self.height * ROW_MARGIN_SHARE);
        let share = (amount - self.low) as f64 / (self.high - self.low).max(1) as f64;
        self.top + self.height - margin - (self.height - 2.0 * margin) * share
    }
}

/// The lanes as they came, but rows and partitions that differ in a number alone stand together, and by that number.
fn from_the_top(lanes: &[Lane]) -> Vec<usize> {
    let kin = |lane: &Lane| lane.name.trim_end_matches(|sign: char| sign.is_ascii_digit()).len();
    let mut order: Vec<usize> = Vec::with_capacity(lanes.len());
    for (number, lane) in lanes.iter().enumerate() {
        let is_kin =
            |other: &Lane| lane.kind == LaneKind::Row && other.name[..kin(other)] == lane.name[..kin(lane)];
        // Of two numbers the longer one is the higher.
        let is_higher = |other: &Lane| (other.name.len(), &other.name) > (lane.name.len(), &lane.name);
        let before = order.iter().position(|&other| is_kin(&lanes[other]) && is_higher(&lanes[other]));
        let behind = || order.iter().rposition(|&other| is_kin(&lanes[other])).map(|last| last + 1);
        order.insert(before.or_else(behind).unwrap_or(number), number);
    }
    order
}

/// Lower lanes when there are many, so that 16 and the row that they fight for are in sight on a laptop, below a verdict;
/// beyond that the stage scrolls.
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

/// The range of a row's amounts, with 0 in it: what is left is read against nothing left.
fn amounts(lane: &Lane) -> (i64, i64) {
    let amounts = lane.levels.iter().map(|level| level.amount);
    amounts.fold((0, 0), |(low, high), amount| (low.min(amount), high.max(amount)))
}

#[cfg(test)]
mod tests {
    use lab::fold::Level;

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

    fn stage(actors: usize, amounts: &[i64]) -> Stage {
        let mut lanes: Vec<Lane> = (0..actors).map(|_| lane("buyer", LaneKind::Actor, &[])).collect();
        lanes.push(lane("stock", LaneKind::Row, amounts));
        let mut stage = Stage::default();
        stage.lanes = lanes;
        stage
    }

    #[test]
    fn lanes_do_not_overlap() {
        for actors in [2, 8, 16, 64] {
            let places = Places::of(&stage(actors, &[1]), false, false, None);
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
    fn rows_of_a_kind_stand_together_and_by_their_numbers() {
        let names = ["partition 1", "view order-10", "partition 0", "inbox", "view order-2", "partition 2"];
        let lanes = names.map(|name| lane(name, LaneKind::Row, &[]));
        let sorted: Vec<_> = from_the_top(&lanes).into_iter().map(|number| names[number]).collect();
        assert_eq!(
            sorted,
            ["partition 0", "partition 1", "partition 2", "view order-2", "view order-10", "inbox"]
        );
    }

    #[test]
    fn a_picture_for_a_room_is_as_high_as_the_room_that_there_is() {
        let stage = stage(5, &[1]);
        assert!(Places::of(&stage, true, false, None).height > 400.0);
        assert!(Places::of(&stage, true, false, Some(400.0)).height <= 400.0);
    }

    #[test]
    fn the_row_is_in_sight_with_the_first_of_its_buyers_however_many_there_are() {
        // What is left of a laptop's screen below a verdict.
        let in_sight = 480.0;
        for actors in [2, 8, 16, 64] {
            let places = Places::of(&stage(actors, &[1]), false, false, None);
            let [first, row] = [0, actors].map(|lane| places.lanes[lane].top + places.lanes[lane].height);
            assert!(first < in_sight && row < in_sight, "{actors} actors: {first}, {row}");
        }
    }

    #[test]
    fn amounts_stand_inside_their_lane_in_order_however_low_it_is() {
        for room in [None, Some(100.0)] {
            let places = Places::of(&stage(14, &[10, 3, -2]), true, false, room);
            let row = places.lanes[14];
            assert!(row.top < row.level(10), "{row:?}");
            assert!(row.level(10) < row.level(3) && row.level(3) < row.ground(), "{row:?}");
            assert!(row.ground() < row.level(-2) && row.level(-2) < row.top + row.height, "{row:?}");
        }
    }
}
