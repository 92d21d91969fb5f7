//! Draws a timeline in the places that the page gives it: lanes, bands, arrows, chips and levels.

use super::canvas::{
    Anchor, Area, BAD, BAD_GROUND, Canvas, EDGE, LEASE, LEASE_GROUND, LEVEL, LINE, MESSAGE, OUTAGE_GROUND,
    PAPER, QUIET, STEP_GROUND, SUNKEN, Stroke, TEXT,
};
use super::font::{self, Font, TextLine};
use super::key;
use super::marks::{self, ChipStyle};
use crate::pictures::share::numbers_of;
use crate::pictures::timeline::geometry::{
    ArrowHead, Geometry, HALF_HEIGHT, Look, Placed, PlacedBand, PlacedLevel, StrokeKind,
};
use crate::pictures::timeline::{BandKind, Timeline};

/// The height of a lane, in pixels.
const LANE: f64 = 76.0;
/// The size of a chip's letters, which is also the least length of the layout's em.
const LETTERS: f64 = 15.0;
/// The chips of a stretched run grow by at most this factor.
const CHIP_STRETCH_MAX: f64 = 1.2;
const NAME_WIDTH_MAX: f64 = 170.0;
const NAME_LINES_MAX: usize = 4;
const NAME: Font = Font::bold(16.0, TEXT);
const COLUMN_NAME: Font = Font::regular(14.0, QUIET);
/// The room between the names and the lanes.
const NAME_GAP: f64 = 14.0;
/// The room between a text and the edge of its chip, band or plateau.
const INSET: f64 = 6.0;

/// A drawn timeline with its size in pixels.
pub(super) struct Picture {
    pub canvas: Canvas,
    pub width: f64,
    pub height: f64,
}

/// Turns the geometry's ems and lanes into pixels, and draws.
struct Painter<'a> {
    timeline: &'a Timeline,
    geometry: &'a Geometry<'a>,
    canvas: Canvas,
    /// The place at which the lanes begin.
    origin: f64,
    em: f64,
    width: f64,
}

/// Draws the timeline with its key, at least `width_min` wide.
pub(super) fn draw(timeline: &Timeline, width_min: f64) -> Picture {
    let geometry = Geometry::of(timeline);
    let origin = names_width(timeline, &geometry) + NAME_GAP;
    let length = geometry.layout.width.max(1.0);
    let em = ((width_min - origin) / length).max(LETTERS);
    let width = origin + length * em;
    let mut painter = Painter { timeline, geometry: &geometry, canvas: Canvas::default(), origin, em, width };

    painter.lanes();
    geometry.bands.iter().for_each(|band| painter.band(band));
    painter.strokes();
    painter.caption();
    geometry.levels.iter().for_each(|level| painter.level(level));
    (0..geometry.layout.chips.len()).for_each(|index| painter.chip(index));

    let mut canvas = painter.canvas;
    let key_top = geometry.height * LANE + 8.0;
    let key_height = key::draw(&mut canvas, &geometry, key_top, width);
    Picture { canvas, width, height: key_top + key_height }
}

fn names_width(timeline: &Timeline, geometry: &Geometry<'_>) -> f64 {
    let lanes = (0..timeline.lanes.len()).map(|lane| NAME.width(&font::plain(&timeline.lane_name(lane))));
    let levels = geometry.levels.iter().flat_map(|PlacedLevel { level, .. }| {
        [NAME.width(&font::plain(&level.name)), COLUMN_NAME.width(&font::plain(&level.column))]
    });
    // The extra pixel keeps a rounding error from wrapping the longest name.
    lanes.chain(levels).fold(0.0, f64::max).min(NAME_WIDTH_MAX) + 1.0
}

impl Painter<'_> {
    fn x(&self, ems: f64) -> f64 {
        self.origin + ems * self.em
    }

    fn lanes(&mut self) {
        for lane in 0..self.timeline.lanes.len() {
            let y = (lane as f64 + 0.5) * LANE;
            let name = font::plain(&self.timeline.lane_name(lane));
            self.canvas.label(
                0.0,
                y,
                Anchor::Start,
                NAME,
                &NAME.wrap(&name, self.origin - NAME_GAP, NAME_LINES_MAX),
            );
            self.canvas.line(&format!("M{:.1} {y}H{:.1}", self.origin, self.width), Stroke::solid(LINE, 2.0));
        }
    }

    fn band(&mut self, placed: &PlacedBand<'_>) {
        let (colour, ground, dashes) = match placed.band.kind {
            BandKind::Lease => (LEASE, LEASE_GROUND, "none"),
            BandKind::LeaseInDoubt => (LEASE, "none", "4 3"),
            BandKind::Pause => (QUIET, SUNKEN, "1.5 3"),
            BandKind::Outage => (BAD, OUTAGE_GROUND, "none"),
        };
        let area = Area {
            left: self.x(placed.left),
            top: placed.top() * LANE,
            width: (placed.right - placed.left) * self.em,
            height: (placed.bottom() - placed.top()) * LANE,
        };
        self.canvas.rectangle(area, 4.0, ground, Some(Stroke { colour, width: 1.0, dashes }));

        let font = Font::bold(11.5, colour);
        let label = font.wrap(&font::plain(&placed.band.label), area.width - INSET, 1);
        // A pause lies between two chips. The other bands enclose chips, and have their words above them.
        let y = area.top + 7.5;
        if placed.band.kind == BandKind::Pause {
            self.canvas.label(
                area.left + area.width / 2.0,
                area.top + area.height / 2.0,
                Anchor::Middle,
                font,
                &label,
            );
        } else {
            self.canvas.label(area.left + INSET / 2.0, y, Anchor::Start, font, &label);
        }
        if let Some(ending) = placed.ending {
            let right = area.left + area.width;
            self.canvas
                .line(&format!("M{right:.1} {:.1}v{:.1}", area.top, area.height), Stroke::solid(BAD, 3.0));
            self.canvas.text(
                right + INSET,
                y,
                Anchor::Start,
                Font { colour: BAD, ..font },
                &font::plain(ending),
            );
        }
    }

    fn strokes(&mut self) {
        let point = |x: f64, y: f64| format!("{:.1} {:.1}", self.x(x), y * LANE);
        for stroke in self.geometry.strokes(&point) {
            let path = &stroke.path;
            match stroke.kind {
                StrokeKind::Area => self.canvas.shape(path, STEP_GROUND),
                StrokeKind::WrongArea => self.canvas.shape(path, BAD_GROUND),
                StrokeKind::Level => self.canvas.line(path, Stroke::solid(LEVEL, 2.5)),
                StrokeKind::WrongLevel => self.canvas.line(path, Stroke::solid(BAD, 2.5)),
                StrokeKind::Guide => {
                    self.canvas.line(path, Stroke { colour: EDGE, width: 1.0, dashes: "2 3" })
                }
                StrokeKind::Message => self.canvas.line(path, marks::MESSAGE_ARROW),
                StrokeKind::Repeat => self.canvas.line(path, marks::REPEAT_ARROW),
                StrokeKind::Undo => self.canvas.line(path, marks::UNDO_ARROW),
            }
        }
    }

    fn caption(&mut self) {
        let Some(caption) = self.geometry.caption() else { return };
        let font = Font::bold(13.0, MESSAGE);
        let text = font::plain(caption.text);
        let x = self.x(caption.x);
        let y = caption.y * LANE;
        self.canvas.rectangle(Area::around(x, y, font.width(&text) + 2.0 * INSET, 14.0), 0.0, PAPER, None);
        self.canvas.text(x, y, Anchor::Middle, font, &text);
    }

    fn level(&mut self, PlacedLevel { level, floor, plateaus, .. }: &PlacedLevel<'_>) {
        let names_width = self.origin - NAME_GAP;
        let name = NAME.wrap(&font::plain(&level.name), names_width, 2);
        let column = COLUMN_NAME.wrap(&font::plain(&level.column), names_width, 2);
        let column_height = 16.0 * column.len() as f64;
        let name_y = floor * LANE - column_height - 9.0 * name.len() as f64;
        self.canvas.label(0.0, name_y, Anchor::Start, NAME, &name);
        self.canvas.label(0.0, floor * LANE - column_height / 2.0, Anchor::Start, COLUMN_NAME, &column);

        let end = self.x(self.geometry.layout.width);
        for (index, plateau) in plateaus.iter().enumerate() {
            let next = plateaus.get(index + 1);
            let left = self.x(plateau.x) + INSET;
            let right = next.map_or(end, |next| self.x(next.x));
            let y = plateau.y * LANE;
            let font = Font::bold(LETTERS + 1.0, if plateau.is_wrong { BAD } else { TEXT });
            let value = [font::plain(plateau.value)];
            let font = Font { size: font.shrunk_to(&value, right - left - 2.0).size.max(11.0), ..font };
            self.canvas.label(left, y - 14.0, Anchor::Start, font, &font.wrap(&value[0], right - left, 1));
            if let (Some(anomaly), None) = (&level.anomaly, next) {
                self.anomaly(anomaly, left + font.width(&value[0]) + INSET, y);
            }
        }
    }

    /// Names the anomaly, to the right of `left` and above a plateau at the height `y`.
    fn anomaly(&mut self, name: &str, left: f64, y: f64) {
        let font = Font::bold(14.0, PAPER);
        let lines = font.wrap(&font::plain(name), self.width - left - 2.0 * INSET, 2);
        let width = lines.iter().map(|line| font.width(line)).fold(0.0, f64::max) + 2.0 * INSET;
        let height = 16.0 * lines.len() as f64 + INSET;
        let area = Area { left, top: y - 4.0 - height, width, height };
        self.canvas.rectangle(area, 4.0, BAD, None);
        self.canvas.label(left + width / 2.0, area.top + height / 2.0, Anchor::Middle, font, &lines);
    }

    fn chip(&mut self, index: usize) {
        let placed @ Placed { chip, .. } = &self.geometry.layout.chips[index];
        let x = self.x(placed.middle());
        let width = placed.width * self.em.min(CHIP_STRETCH_MAX * LETTERS);
        // A gap stands for steps of several lanes, and crosses them all.
        let lanes =
            if chip.look == Look::Gap { 0..self.timeline.lanes.len() } else { chip.lane..chip.lane + 1 };
        let y = (lanes.start + lanes.end) as f64 / 2.0 * LANE;
        let area = Area::around(x, y, width, (lanes.len() as f64 - 1.0 + 2.0 * HALF_HEIGHT) * LANE);
        let style = ChipStyle::of(chip.look, chip.is_cause);
        self.canvas.rectangle(area, 6.0, style.ground, style.border);

        let lines: Vec<TextLine> = chip.label.lines().map(font::plain).collect();
        let bolt_width = if chip.look == Look::Fault { marks::BOLT_WIDTH + 4.0 } else { 0.0 };
        let font = style.font(LETTERS).shrunk_to(&lines, width - bolt_width - 2.0 * INSET);
        self.canvas.label(x + bolt_width / 2.0, y, Anchor::Middle, font, &lines);
        if chip.look == Look::Fault {
            let text_width = lines.iter().map(|line| font.width(line)).fold(0.0, f64::max);
            marks::bolt(&mut self.canvas, x - (text_width + bolt_width) / 2.0, y);
        }
        self.step_number(&numbers_of(self.timeline, chip), area, style);

        let bottom = area.top + area.height;
        match self.geometry.arrow_head(index) {
            Some(ArrowHead::Before) => {
                marks::arrow_head(&mut self.canvas, (x, area.top), (0.0, 1.0), MESSAGE)
            }
            Some(ArrowHead::After) => marks::arrow_head(&mut self.canvas, (x, bottom), (0.0, -1.0), MESSAGE),
            Some(ArrowHead::Undone) => {
                marks::arrow_head(&mut self.canvas, (x, area.top), (0.0, 1.0), marks::UNDO_ARROW.colour)
            }
            None => {}
        }
    }

    /// Writes a chip's numbers on its corner, since the cause cites them.
    fn step_number(&mut self, numbers: &str, chip: Area, style: ChipStyle) {
        if numbers.is_empty() {
            return;
        }
        let font = Font::bold(10.5, if style.is_marked { PAPER } else { QUIET });
        let text = font::plain(numbers);
        let width = (font.width(&text) + 7.0).max(15.0);
        let badge = Area { left: chip.left - 3.0, top: chip.top - 9.0, width, height: 14.0 };
        if style.is_marked {
            self.canvas.rectangle(badge, 7.0, BAD, None);
        } else {
            self.canvas.rectangle(badge, 7.0, PAPER, Some(Stroke::solid(LINE, 1.0)));
        }
        self.canvas.text(badge.left + width / 2.0, badge.top + 7.0, Anchor::Middle, font, &text);
    }
}
