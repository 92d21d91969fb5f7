//! Arranges the shop as a small map beside a close-up, or below it on a phone.

use super::{Area, Both, Part, Plan, Zone};

/// The first part's place. The others follow downwards, and on a phone in lines.
const FIRST: Both<Area> = Both { wide: Area::new(930, 2, 270, 32), narrow: Area::new(0, 418, 86, 23) };
const GAP: i32 = 5;
const PARTS_PER_LINE: i32 = 4;
/// A partition is a small bar at the end of the broker's place.
const LANE_WIDTH: i32 = 3;

pub fn area(plan: Plan, part: Part) -> Both<Area> {
    let zone = if let Part::Zone(zone) = part { zone } else { Zone::Broker };
    let moved = |area: Area, right: i32, down: i32| Area {
        left: area.left + right * (area.width + GAP),
        top: area.top + down * (area.height + GAP),
        ..area
    };
    let index = zone as i32;
    let wide = moved(FIRST.wide, 0, index);
    let narrow = moved(FIRST.narrow, index % PARTS_PER_LINE, index / PARTS_PER_LINE);
    let Part::Lane(lane) = part else { return Both { wide, narrow } };
    let from_end = i32::from(plan.partitions) - i32::from(lane.unwrap_or(0)) + 1;
    let bar = |broker: Area| {
        Area::new(broker.right() - GAP * from_end, broker.top + GAP, LANE_WIDTH, broker.height - 2 * GAP)
    };
    Both { wide: bar(wide), narrow: bar(narrow) }
}
