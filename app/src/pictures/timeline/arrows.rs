//! Routes the arrows of a timeline: a message between two lanes, and a compensation back to the step that it undoes.

use super::Timeline;
use super::chips::Look;
use super::geometry::{Point, Stroke, StrokeKind};
use super::layout::Layout;

/// Half a chip's share of its lane, on a wide screen and on a phone.
pub(crate) const HALF_HEIGHT: f64 = 0.29;
const HALF_WIDTH: f64 = 0.42;
/// On a phone, chips are narrower in a run with a compensation. The style sheet has this too.
const HALF_WIDTH_BESIDE_UNDO: f64 = 0.36;
/// Where arrows run side by side between two lanes: from -1 at the chips of the lane that they leave, to 1 at the next.
const TRACKS: [f64; 3] = [0.15, -0.25, -0.65];
/// The length of an arrow that has room for a caption, in em.
const CAPTIONED_LENGTH_MIN: f64 = 13.0;

/// A message between two chips, or a step and its compensation.
pub(crate) struct Arrow {
    /// The index of the earlier chip.
    pub from: usize,
    pub to: usize,
    pub is_repeat: bool,
    /// Whether `to` undoes `from`, so that the arrow points back.
    pub is_undo: bool,
    /// One of [`TRACKS`].
    track: f64,
}

/// The side of a chip at which an arrow ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ArrowHead {
    /// The message comes from an earlier lane.
    Before,
    After,
    /// A compensation points back at the chip.
    Undone,
}

/// Words on an arrow, and the place of their middle.
pub(crate) struct Caption {
    pub x: f64,
    pub y: f64,
    pub text: &'static str,
}

/// The direction in which time runs.
#[derive(Clone, Copy)]
pub(super) enum Course {
    Across,
    Down,
}

/// An arrow that begins or ends in a fold is left out.
pub(super) fn of(timeline: &Timeline, layout: &Layout) -> Vec<Arrow> {
    let find = |moment| layout.find(moment).filter(|index| !layout.chips[*index].chip.look.is_fold());
    let lane = |chip: usize| layout.chips[chip].chip.lane;
    let mut arrows: Vec<Arrow> = Vec::new();
    for (index, moment) in timeline.moments.iter().enumerate() {
        let Some((from, to)) = moment.source.and_then(find).zip(find(index)) else { continue };
        let is_undo = layout.chips[to].chip.look == Look::Undo;
        if from < to && (is_undo || lane(from) != lane(to)) {
            let beside =
                arrows.iter().filter(|other| lane(other.from) == lane(from) && other.to > from).count();
            let track = TRACKS[beside % TRACKS.len()];
            arrows.push(Arrow { from, to, is_repeat: moment.is_repeat, is_undo, track });
        }
    }
    arrows
}

pub(super) fn head(arrows: &[Arrow], layout: &Layout, chip: usize) -> Option<ArrowHead> {
    if arrows.iter().any(|arrow| arrow.from == chip && arrow.is_undo) {
        return Some(ArrowHead::Undone);
    }
    let arrow = arrows.iter().find(|arrow| arrow.to == chip && !arrow.is_undo)?;
    let lane = |chip: usize| layout.chips[chip].chip.lane;
    Some(if lane(arrow.from) < lane(chip) { ArrowHead::Before } else { ArrowHead::After })
}

/// Names the first arrow of a repeated message that is long enough.
pub(super) fn caption(arrows: &[Arrow], layout: &Layout) -> Option<Caption> {
    let middle = |chip: usize| layout.chips[chip].middle();
    let has_room = |arrow: &Arrow| middle(arrow.to) - middle(arrow.from) > CAPTIONED_LENGTH_MIN;
    let arrow = arrows.iter().find(|arrow| arrow.is_repeat && has_room(arrow))?;
    let (_, y) = arrow.gutter(layout, HALF_HEIGHT);
    Some(Caption { x: middle(arrow.to) - CAPTIONED_LENGTH_MIN / 2.0, y, text: "the same message" })
}

impl Arrow {
    pub(super) fn stroke(&self, layout: &Layout, course: Course, point: Point<'_>) -> Stroke {
        let times = [self.from, self.to].map(|chip| match course {
            Course::Across => layout.chips[chip].middle(),
            Course::Down => chip as f64 + 0.5,
        });
        let path = match (self.is_undo, course) {
            (true, Course::Across) => self.arch(layout, times, HALF_HEIGHT, 0.45, point),
            (true, Course::Down) => self.arch(layout, times, HALF_WIDTH_BESIDE_UNDO, 0.13, point),
            (false, Course::Across) => self.path(layout, times, HALF_HEIGHT, 1.4, point),
            (false, Course::Down) => self.path(layout, times, HALF_WIDTH, 0.2, point),
        };
        let kind = match (self.is_undo, self.is_repeat) {
            (true, _) => StrokeKind::Undo,
            (false, true) => StrokeKind::Repeat,
            (false, false) => StrokeKind::Message,
        };
        Stroke { kind, path }
    }

    /// The direction in which the arrow crosses the lanes, and the place between two lanes where it runs along them.
    fn gutter(&self, layout: &Layout, half: f64) -> (f64, f64) {
        let [from, to] = [self.from, self.to].map(|chip| layout.chips[chip].chip.lane as f64);
        let direction = (to - from).signum();
        (direction, from + 0.5 + direction * (0.5 + self.track * (0.5 - half)))
    }

    /// A message leaves its chip, runs between two lanes, and crosses the others at its target.
    fn path(
        &self,
        layout: &Layout,
        [start, end]: [f64; 2],
        half: f64,
        radius: f64,
        point: Point<'_>,
    ) -> String {
        let (direction, gutter) = self.gutter(layout, half);
        let edge = |chip: usize, side: f64| layout.chips[chip].chip.lane as f64 + 0.5 + side * half;
        let radius = radius.min((end - start) / 2.0);
        let bend = gutter + direction * (0.5 - half) * (1.0 - TRACKS[0]);
        format!(
            "M{}Q{} {}L{}Q{} {}L{}",
            point(start, edge(self.from, direction)),
            point(start, gutter),
            point(start + radius, gutter),
            point(end - radius, gutter),
            point(end, gutter),
            point(end, bend),
            point(end, edge(self.to, -direction)),
        )
    }

    /// A compensation arches back over the steps between, by about `rise` lanes. An arch that spans another is higher.
    fn arch(
        &self,
        layout: &Layout,
        [start, end]: [f64; 2],
        half: f64,
        rise: f64,
        point: Point<'_>,
    ) -> String {
        let [from, to] = [self.from, self.to].map(|chip| layout.chips[chip].chip.lane as f64 + 0.5 - half);
        let top = from - rise * (1.0 - 1.3 * self.track);
        format!(
            "M{}L{}C{} {} {}",
            point(end, to),
            point(end, from),
            point(end, top),
            point(start, top),
            point(start, from)
        )
    }
}
