//! Positions the map's columns side by side, or stacks them on narrow screens.

use model::view::fold::{FoldedRun, PROVIDER};

use super::{Column, Frame, GAP, HEIGHTS, Layout, STACK_BELOW_PX, grouped, lock_service};
use crate::pictures::diagram::picture::DiagramOptions;

/// The gap between boxes in a crowded column, which must fit into view.
const CROWD_GAP: f64 = 5.0;
/// The gap between boxes in an uncrowded column, which leaves space for a violation's label.
const LABEL_GAP: f64 = 24.0;
/// The gap between two stacked columns.
const COLUMN_GAP: f64 = 44.0;
/// The fraction of a column's width that is left for the arrows after it.
const GAP_SHARE: f64 = 0.33;
/// Replaces [`ALLEY_SHARE`] if there are so many columns that the boxes' names would not fit.
const NARROW_GAP_SHARE: f64 = 0.24;
/// The minimum gap between two columns, so that an arrow's direction is visible.
const COLUMN_GAP_MIN: f64 = 24.0;
/// With more columns than this, or one fewer in large type, the gaps are narrow.
const COLUMNS_WIDE: usize = 6;
/// With more stacked columns than this, they move closer together, because a phone shows few at once.
const COLUMNS_HIGH: usize = 4;
/// The maximum width of a column, including its arrows.
const COLUMN_WIDTH_MAX: f64 = 460.0;
/// The space above a column for its heading.
const HEADING_HEIGHT: f64 = 22.0;
/// The gap between a box and the heading above it.
const HEADING_GAP: f64 = 7.0;
/// The minimum height of a box that shows more than its name.
const TWO_LINES: f64 = 48.0;
/// A column with more boxes than this is crowded.
pub const CROWD: usize = 8;
/// The number of stacked boxes before a crowded column wraps; in a presentation, only as many as fit into view.
const CROWD_HIGH: usize = 16;
/// The minimum width of a box, which fits its name.
const NAME_WIDTH: f64 = 96.0;

/// Computes the position of each box and of each column's heading.
pub(super) fn layout_of(folded: &FoldedRun, look: &DiagramOptions) -> Layout {
    let groups = grouped(folded);
    let nowhere =
        Frame { x: 0.0, y: 0.0, w: 0.0, h: 0.0, is_compact: false, is_large: look.large, is_stacked: false };
    let mut plan = Layout {
        frames: vec![nowhere; folded.lanes.len() + lock_service::place(folded).iter().len()],
        height: GAP,
        headings: Vec::new(),
        vacant: Vec::new(),
        broker: None,
    };
    if look.width < STACK_BELOW_PX {
        let mut tight = plan.clone();
        stacked(&groups, look, false, &mut plan);
        // An audience cannot scroll, so a presentation must fit.
        if look.large && look.room.is_some_and(|room| plan.height > room) {
            stacked(&groups, look, true, &mut tight);
            plan = tight;
        }
    } else {
        side_by_side(&groups, look, &mut plan);
    }
    // These get their own headings. The point of some runs is that no transaction covers the provider, or that the
    // database knows nothing of a lease.
    let outside =
        [(folded.lane(PROVIDER), Column::Provider), (lock_service::place(folded), Column::LockService)];
    for (place, column) in outside {
        let (Some(place), Some((_, storage))) = (place, groups.last()) else { continue };
        if storage.len() == 1 {
            plan.headings.pop();
        }
        let Frame { x, y, .. } = plan.frames[place];
        let beside = plan
            .headings
            .last()
            .map(|((_, y), _)| *y)
            .filter(|_| storage.len() > 1 && plan.frames[storage[0]].y == y);
        plan.headings.push(((x, beside.unwrap_or(y - HEADING_GAP)), column));
    }
    plan
}

/// The position of a database between the publishers and the broker. They write to both, and the two are not connected, so
/// it stands aside; otherwise it would seem to feed the broker.
fn bypassed_column(groups: &[(Column, Vec<usize>)]) -> Option<usize> {
    let is_it = |three: &[(Column, Vec<usize>)]| three[1].0 == Column::Outbox && three[2].0 == Column::Broker;
    groups.windows(3).position(is_it).map(|before| before + 1)
}

/// Stores the boxes of a column; `frame` gives the box for each index.
fn store_boxes(column: Column, lanes: &[usize], frame: &dyn Fn(usize) -> Frame, plan: &mut Layout) {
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

fn side_by_side(groups: &[(Column, Vec<usize>)], look: &DiagramOptions, plan: &mut Layout) {
    let count = groups.len().max(1) as f64;
    let is_many = groups.len() + usize::from(look.large) > COLUMNS_WIDE;
    let gap_share = if is_many { NARROW_GAP_SHARE } else { GAP_SHARE };
    let room = look.width - 2.0 * GAP;
    let column = (room / (count - gap_share)).min(COLUMN_WIDTH_MAX);
    // If space is short, arrows are shortened before names are truncated.
    let shared = column * (1.0 - gap_share);
    let whole = shared.max(NAME_WIDTH.min((room - (count - 1.0) * COLUMN_GAP_MIN) / count));
    let column = column - (whole - shared) / (count - 1.0).max(1.0);
    let height = |lanes: &Vec<usize>| {
        let stack_height = stack_height(lanes.len(), whole, look);
        let (h, gap, _) = box_sizes(lanes.len(), stack_height, look);
        lanes.len().clamp(1, stack_height) as f64 * (h + gap)
    };
    // The data that many actors share is centred beside them.
    let crowd = groups.iter().map(|(_, lanes)| lanes).filter(|lanes| lanes.len() > CROWD).map(height);
    let crowd = crowd.fold(0.0, f64::max);
    for (number, (kind, lanes)) in groups.iter().enumerate() {
        let left = GAP + number as f64 * column;
        let aside = if bypassed_column(groups) == Some(number) {
            height(&groups[number - 1].1).max(height(&groups[number + 1].1))
        } else {
            ((crowd - height(lanes)) / 2.0).max(0.0)
        };
        plan.headings.push(((left, HEADING_HEIGHT - 6.0 + aside), *kind));
        let stack_height = stack_height(lanes.len(), whole, look);
        let (h, gap, is_compact) = box_sizes(lanes.len(), stack_height, look);
        let wide = lanes.len().div_ceil(stack_height).max(1);
        let w = (whole - GAP * (wide - 1) as f64) / wide as f64;
        let frame = |place: usize| {
            let (across, down) = ((place / stack_height) as f64, (place % stack_height) as f64);
            let (x, y) = (left + across * (w + GAP), HEADING_HEIGHT + GAP / 2.0 + aside + down * (h + gap));
            Frame { x, y, w, h, is_compact, is_large: look.large, is_stacked: false }
        };
        store_boxes(*kind, lanes, &frame, plan);
        plan.height = plan.height.max(frame(0).y + height(lanes));
    }
}

/// Stacks the columns. With `is_tight`, a box shows only its name, and arrows get only the height of the next heading.
fn stacked(groups: &[(Column, Vec<usize>)], look: &DiagramOptions, is_tight: bool, plan: &mut Layout) {
    let mut top = GAP;
    for (number, (kind, lanes)) in groups.iter().enumerate() {
        let is_bypassed = bypassed_column(groups) == Some(number);
        let left = if is_bypassed { look.width / 2.0 + LABEL_GAP } else { GAP };
        plan.headings.push(((left, top + HEADING_HEIGHT - 12.0), *kind));
        // Locks and leases are drawn on the upper edges of their boxes.
        top += if is_tight { HEADING_HEIGHT - 4.0 } else { HEADING_HEIGHT + 2.0 };
        let h = if is_tight { HEIGHTS[1] } else { box_height(lanes.len(), look) };
        let across = match lanes.len() {
            _ if is_bypassed => 1,
            // Four boxes need two rows anyway.
            4 => 2,
            boxes => boxes.clamp(1, 3),
        };
        let is_compact = is_tight || lanes.len() > CROWD;
        let gap = if is_compact { GAP } else { LABEL_GAP };
        let w = (look.width - left) / across as f64 - GAP;
        let frame = |place: usize| {
            let (x, y) =
                ((place % across) as f64 * (w + GAP) + left, (place / across) as f64 * (h + gap) + top);
            Frame { x, y, w, h, is_compact, is_large: look.large, is_stacked: true }
        };
        store_boxes(*kind, lanes, &frame, plan);
        top += lanes.len().max(1).div_ceil(across) as f64 * (h + gap)
            + if is_tight || groups.len() > COLUMNS_HIGH { 0.0 } else { COLUMN_GAP - HEADING_HEIGHT };
    }
    plan.height = top;
}

/// Returns the number of boxes that are stacked in a column of this width before it wraps.
fn stack_height(boxes: usize, width: f64, look: &DiagramOptions) -> usize {
    if boxes <= CROWD {
        return CROWD;
    }
    let seen = look
        .room
        .map_or(CROWD_HIGH, |room| ((room - HEADING_HEIGHT - GAP) / (HEIGHTS[1] + CROWD_GAP)) as usize);
    let wide_max = (width / NAME_WIDTH).max(1.0) as usize;
    let stack_height = seen.clamp(1, CROWD_HIGH).max(boxes.div_ceil(wide_max));
    // Spread the boxes evenly.
    boxes.div_ceil(boxes.div_ceil(stack_height))
}

/// Returns the height of a column's boxes, the gap between them, and whether they fit only their names. In a
/// presentation, all boxes must be visible.
fn box_sizes(boxes: usize, stack_height: usize, look: &DiagramOptions) -> (f64, f64, bool) {
    let is_compact = boxes > CROWD;
    let (h, gap) = (box_height(boxes, look), if is_compact { CROWD_GAP } else { LABEL_GAP });
    let needed = boxes.min(stack_height) as f64 * (h + gap);
    let share = look.room.map_or(1.0, |room| (room - HEADING_HEIGHT - GAP) / needed.max(1.0)).min(1.0);
    let fitted = (h * share).max(HEIGHTS[1]);
    (fitted, (gap * share).max(gap.min(GAP)), is_compact || fitted < TWO_LINES)
}

fn box_height(boxes: usize, look: &DiagramOptions) -> f64 {
    let height = HEIGHTS[usize::from(boxes > CROWD)];
    if look.large { height * 1.25 } else { height }
}
