//! Positions the map's columns side by side, or stacks them on narrow screens.

use lab::fold::{PROVIDER, Stage};

use super::{Column, Frame, GAP, HEIGHTS, Plan, UPRIGHT_PX, grouped, lock_service};
use crate::stage::picture::Look;

/// The gap between boxes in a crowded column, which must fit into view.
const CROWD_GAP: f64 = 5.0;
/// The same where a box may need a sign below it, and there are few.
const SIGN_GAP: f64 = 24.0;
/// Room between two columns that lie under each other.
const ALLEY: f64 = 44.0;
/// The share of a column's width that is left to the arrows behind it.
const ALLEY_SHARE: f64 = 0.33;
/// The same where there are so many columns that the boxes would have no room for their names.
const NARROW_ALLEY_SHARE: f64 = 0.24;
/// An arrow between two columns needs so much to show its way.
const ALLEY_MIN: f64 = 24.0;
/// More columns than these are many; in large type these are, too.
const COLUMNS_WIDE: usize = 6;
/// More columns than these below each other move closer together: a phone shows few at once.
const COLUMNS_HIGH: usize = 4;
/// No column is wider, its arrows included.
const COLUMN_WIDTH_MAX: f64 = 460.0;
/// Room above a column for what it is.
const HEAD: f64 = 22.0;
/// From a box up to the words over it.
const HEAD_ABOVE: f64 = 7.0;
/// A lower box has room for its name alone.
const TWO_LINES: f64 = 48.0;
/// A column with more boxes than this is crowded.
pub const CROWD: usize = 8;
/// The number of stacked boxes before a crowded column wraps; in a presentation, only as many as fit into view.
const CROWD_HIGH: usize = 16;
/// No box is narrower than its name.
const NAME_WIDTH: f64 = 96.0;

/// The place of each box and of each column's name.
pub(super) fn laid_out(stage: &Stage, look: &Look) -> Plan {
    let groups = grouped(stage);
    let nowhere =
        Frame { x: 0.0, y: 0.0, w: 0.0, h: 0.0, is_crowd: false, is_large: look.large, is_upright: false };
    let mut plan = Plan {
        frames: vec![nowhere; stage.lanes.len() + lock_service::place(stage).iter().len()],
        height: GAP,
        heads: Vec::new(),
        vacant: Vec::new(),
        broker: None,
    };
    if look.width < UPRIGHT_PX {
        let mut tight = plan.clone();
        below_each_other(&groups, look, false, &mut plan);
        // A room full of people does not scroll.
        if look.large && look.room.is_some_and(|room| plan.height > room) {
            below_each_other(&groups, look, true, &mut tight);
            plan = tight;
        }
    } else {
        side_by_side(&groups, look, &mut plan);
    }
    // That no transaction reaches the provider, and that the database knows of no lease, is all that some runs are about.
    let outside =
        [(stage.lane(PROVIDER), Column::Provider), (lock_service::place(stage), Column::LockService)];
    for (place, column) in outside {
        let (Some(place), Some((_, kept))) = (place, groups.last()) else { continue };
        if kept.len() == 1 {
            plan.heads.pop();
        }
        let Frame { x, y, .. } = plan.frames[place];
        let beside =
            plan.heads.last().map(|((_, y), _)| *y).filter(|_| kept.len() > 1 && plan.frames[kept[0]].y == y);
        plan.heads.push(((x, beside.unwrap_or(y - HEAD_ABOVE)), column));
    }
    plan
}

/// The position of a database between the publishers and the broker. They write to both, and the two are not connected, so
/// it stands aside; otherwise it would seem to feed the broker.
fn passed_by(groups: &[(Column, Vec<usize>)]) -> Option<usize> {
    let is_it = |three: &[(Column, Vec<usize>)]| three[1].0 == Column::Outbox && three[2].0 == Column::Broker;
    groups.windows(3).position(is_it).map(|before| before + 1)
}

/// Puts down the boxes of a column, each by its place in it.
fn put(column: Column, lanes: &[usize], frame: &dyn Fn(usize) -> Frame, plan: &mut Plan) {
    if column == Column::Broker {
        plan.broker = Some(frame(0));
    }
    if lanes.is_empty() {
        plan.vacant.push(frame(0));
    }
    for (place, &lane) in lanes.iter().enumerate() {
        plan.frames[lane] = frame(place);
    }
}

fn side_by_side(groups: &[(Column, Vec<usize>)], look: &Look, plan: &mut Plan) {
    let count = groups.len().max(1) as f64;
    let is_many = groups.len() + usize::from(look.large) > COLUMNS_WIDE;
    let alley = if is_many { NARROW_ALLEY_SHARE } else { ALLEY_SHARE };
    let room = look.width - 2.0 * GAP;
    let column = (room / (count - alley)).min(COLUMN_WIDTH_MAX);
    // Where room is short, arrows get shorter before a name is cut.
    let shared = column * (1.0 - alley);
    let whole = shared.max(NAME_WIDTH.min((room - (count - 1.0) * ALLEY_MIN) / count));
    let column = column - (whole - shared) / (count - 1.0).max(1.0);
    let height = |lanes: &Vec<usize>| {
        let high = high(lanes.len(), whole, look);
        let (h, gap, _) = fitting(lanes.len(), high, look);
        lanes.len().clamp(1, high) as f64 * (h + gap)
    };
    // The data that many actors share is centred beside them.
    let crowd = groups.iter().map(|(_, lanes)| lanes).filter(|lanes| lanes.len() > CROWD).map(height);
    let crowd = crowd.fold(0.0, f64::max);
    for (number, (kind, lanes)) in groups.iter().enumerate() {
        let left = GAP + number as f64 * column;
        let aside = if passed_by(groups) == Some(number) {
            height(&groups[number - 1].1).max(height(&groups[number + 1].1))
        } else {
            ((crowd - height(lanes)) / 2.0).max(0.0)
        };
        plan.heads.push(((left, HEAD - 6.0 + aside), *kind));
        let high = high(lanes.len(), whole, look);
        let (h, gap, is_crowd) = fitting(lanes.len(), high, look);
        let wide = lanes.len().div_ceil(high).max(1);
        let w = (whole - GAP * (wide - 1) as f64) / wide as f64;
        let frame = |place: usize| {
            let (across, down) = ((place / high) as f64, (place % high) as f64);
            let (x, y) = (left + across * (w + GAP), HEAD + GAP / 2.0 + aside + down * (h + gap));
            Frame { x, y, w, h, is_crowd, is_large: look.large, is_upright: false }
        };
        put(*kind, lanes, &frame, plan);
        plan.height = plan.height.max(frame(0).y + height(lanes));
    }
}

/// Where it `is_tight`, a box has its name alone, and arrows have no more room than the name of the next column takes.
fn below_each_other(groups: &[(Column, Vec<usize>)], look: &Look, is_tight: bool, plan: &mut Plan) {
    let mut top = GAP;
    for (number, (kind, lanes)) in groups.iter().enumerate() {
        let is_passed_by = passed_by(groups) == Some(number);
        let left = if is_passed_by { look.width / 2.0 + SIGN_GAP } else { GAP };
        plan.heads.push(((left, top + HEAD - 12.0), *kind));
        // Locks and leases stand on the upper edges of their boxes.
        top += if is_tight { HEAD - 4.0 } else { HEAD + 2.0 };
        let h = if is_tight { HEIGHTS[1] } else { box_height(lanes.len(), look) };
        let across = match lanes.len() {
            _ if is_passed_by => 1,
            // They take two rows either way.
            4 => 2,
            boxes => boxes.clamp(1, 3),
        };
        let is_crowd = is_tight || lanes.len() > CROWD;
        let gap = if is_crowd { GAP } else { SIGN_GAP };
        let w = (look.width - left) / across as f64 - GAP;
        let frame = |place: usize| {
            let (x, y) =
                ((place % across) as f64 * (w + GAP) + left, (place / across) as f64 * (h + gap) + top);
            Frame { x, y, w, h, is_crowd, is_large: look.large, is_upright: true }
        };
        put(*kind, lanes, &frame, plan);
        top += lanes.len().max(1).div_ceil(across) as f64 * (h + gap)
            + if is_tight || groups.len() > COLUMNS_HIGH { 0.0 } else { ALLEY - HEAD };
    }
    plan.height = top;
}

/// How many boxes stand above each other in a column of this width.
fn high(boxes: usize, width: f64, look: &Look) -> usize {
    if boxes <= CROWD {
        return CROWD;
    }
    let seen = look.room.map_or(CROWD_HIGH, |room| ((room - HEAD - GAP) / (HEIGHTS[1] + CROWD_GAP)) as usize);
    let wide_max = (width / NAME_WIDTH).max(1.0) as usize;
    let high = seen.clamp(1, CROWD_HIGH).max(boxes.div_ceil(wide_max));
    // As many in each.
    boxes.div_ceil(boxes.div_ceil(high))
}

/// How high the boxes of a column are, what lies between them, and whether they have room for their names alone. A room full of
/// people must see all of them.
fn fitting(boxes: usize, high: usize, look: &Look) -> (f64, f64, bool) {
    let is_crowd = boxes > CROWD;
    let (h, gap) = (box_height(boxes, look), if is_crowd { CROWD_GAP } else { SIGN_GAP });
    let needed = boxes.min(high) as f64 * (h + gap);
    let share = look.room.map_or(1.0, |room| (room - HEAD - GAP) / needed.max(1.0)).min(1.0);
    let fitted = (h * share).max(HEIGHTS[1]);
    (fitted, (gap * share).max(gap.min(GAP)), is_crowd || fitted < TWO_LINES)
}

fn box_height(boxes: usize, look: &Look) -> f64 {
    let height = HEIGHTS[usize::from(boxes > CROWD)];
    if look.large { height * 1.25 } else { height }
}
