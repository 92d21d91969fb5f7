//! Paints the flow's marks and backlogs in each animation frame, and finds the mark under a press.

use std::f64::consts::TAU;

use leptos::html::Canvas;
use leptos::prelude::*;
use model::shop::Protection;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, HtmlCanvasElement, MouseEvent};

use super::faults::Shape;
use super::layout::{self, Point, at};
use super::legs::Tone;
use super::playback::{Mark, Stations};
use super::{Flow, Followed, Host};
use crate::platform::browser;
use crate::platform::reactive::effect;

const DESCRIPTION: &str = "Orders take a unit of stock. Their events pass the outbox, the broker and the consumers, and reach the tables.";

/// The canvas's size and colours are read this often, because reading them makes the browser lay out the page.
const MEASURE_EVERY_MS: f64 = 500.0;
/// A longer time between two frames means that the page was hidden.
const FRAME_MS_MAX: f64 = 250.0;
/// The most device pixels per CSS pixel.
const DEVICE_PIXELS_MAX: f64 = 2.0;
/// The squares in one layer of the outbox's pile, and its layers when it is full.
const PILE: (u64, u64) = (10, 25);
/// The most squares of a partition's backlog.
const QUEUED_MAX: u64 = 11;
/// A smaller lag belongs to the events that are passing, which have their own marks.
const QUEUED_MIN: u64 = 4;
/// Half the length of a passing event's dash, along the flow and across it.
const DASH: Point = at(3.0, 1.6);
/// A press finds a mark within this distance, in em.
const REACH_EM: f64 = 2.5;

/// The canvas as the style sheet has laid it out. It extends 1 em beyond the field on each side.
#[derive(Clone, PartialEq)]
struct Surface {
    width: f64,
    height: f64,
    em: f64,
    pixel_ratio: f64,
    healthy: String,
    fault: String,
    wrong: String,
    paper: String,
    is_still: bool,
}

impl Surface {
    fn of(canvas: &HtmlCanvasElement) -> Option<Self> {
        let style = window().get_computed_style(canvas).ok()??;
        let property = |name| style.get_property_value(name).unwrap_or_default();
        Some(Self {
            width: canvas.client_width().into(),
            height: canvas.client_height().into(),
            em: property("font-size").trim_end_matches("px").parse().ok()?,
            pixel_ratio: window().device_pixel_ratio().clamp(1.0, DEVICE_PIXELS_MAX),
            healthy: property("color"),
            fault: property("--ink-read"),
            wrong: property("--ink-trouble"),
            paper: property("--ink-paper"),
            is_still: browser::prefers_less_motion(),
        })
    }

    fn pixel(&self, point: Point) -> (f64, f64) {
        let (along, across) = (point.along / 1_000.0, point.across / 100.0);
        let (x, y) = if self.width > self.height { (along, across) } else { (across, along) };
        (self.em + x * (self.width - 2.0 * self.em), self.em + y * (self.height - 2.0 * self.em))
    }
}

/// The canvas's drawing surface and the state of its last frame.
#[derive(Default)]
struct Painted {
    surface: Option<Surface>,
    marks: Vec<Mark>,
    backlog: Vec<Point>,
    is_past: bool,
    frame_ms: f64,
    measured_ms: f64,
}

/// Renders the canvas, which keeps the flow moving for as long as it is on the page.
pub fn marks(flow: Flow, host: Host) -> AnyView {
    let (canvas, painted) = (NodeRef::<Canvas>::new(), StoredValue::<Painted>::default());
    effect(move || {
        if let Some(canvas) = canvas.get() {
            untrack(|| animate(flow, host, canvas, painted));
        }
    });
    let follow = move |event: MouseEvent| {
        let order =
            painted.with_value(|painted| nearest(painted, event.offset_x().into(), event.offset_y().into()));
        if let Some(order) = order {
            host.follow.run(order);
        }
    };
    view! { <canvas node_ref=canvas role="img" aria-label=DESCRIPTION on:click=follow></canvas> }.into_any()
}

/// The order of the mark nearest to a pixel. A fault is preferred to the healthy marks around it.
fn nearest(painted: &Painted, x: f64, y: f64) -> Option<Followed> {
    let surface = painted.surface.as_ref()?;
    let distance = |mark: &&Mark| {
        let pixel = surface.pixel(mark.point);
        (pixel.0 - x).hypot(pixel.1 - y) / surface.em - if mark.tone == Tone::Healthy { 0.0 } else { 1.0 }
    };
    let near = painted.marks.iter().filter(|mark| mark.order > 0 && distance(mark) < REACH_EM);
    near.min_by(|one, other| distance(one).total_cmp(&distance(other)))
        .map(|mark| Followed { order: mark.order, protections: mark.gates })
}

fn animate(flow: Flow, host: Host, canvas: HtmlCanvasElement, painted: StoredValue<Painted>) {
    if painted.try_update_value(|painted| draw_frame(flow, host, &canvas, painted)).is_some() {
        request_animation_frame(move || animate(flow, host, canvas, painted));
    }
}

fn draw_frame(flow: Flow, host: Host, canvas: &HtmlCanvasElement, painted: &mut Painted) {
    let now_ms = js_sys::Date::now();
    let elapsed_ms = (now_ms - std::mem::replace(&mut painted.frame_ms, now_ms)).clamp(0.0, FRAME_MS_MAX);
    let mut has_changed = false;
    if (now_ms - painted.measured_ms).abs() > MEASURE_EVERY_MS {
        let surface = Surface::of(canvas);
        has_changed = surface != painted.surface;
        (painted.surface, painted.measured_ms) = (surface, now_ms);
    }
    let Some(surface) = &painted.surface else { return };
    let moment = untrack(|| flow.moment());
    // The past has its own pause. A live picture that is paused keeps the marks that it has.
    if moment.is_some() || painted.is_past || !host.is_paused.get_untracked() {
        flow.advance(elapsed_ms);
        let is_moving = moment.is_none_or(|moment| moment.is_playing);
        let marks = if surface.is_still && is_moving { Vec::new() } else { flow.marks() };
        let backlog = flow.stations.with_untracked(backlog);
        has_changed |= marks != painted.marks || backlog != painted.backlog;
        (painted.marks, painted.backlog, painted.is_past) = (marks, backlog, moment.is_some());
    }
    if has_changed {
        paint(canvas, surface, &painted.marks, &painted.backlog);
    }
}

/// The squares of the events that wait in the outbox and in the partitions.
fn backlog(Stations { around, is_delivery_cut }: &Stations) -> Vec<Point> {
    let (per_layer, layers) = PILE;
    let mut squares = Vec::new();
    let pitch = (layout::TANK_LENGTH - 8.0) / per_layer as f64;
    for index in 0..(around.outbox_depth * per_layer * layers).div_ceil(around.outbox_scale) {
        let along = layout::OUTBOX.along + 4.0 + ((index % per_layer) as f64 + 0.5) * pitch;
        squares.push(at(along, layout::level(index / per_layer * 2 + 1, layers * 2)));
    }
    let partitions = around.partitions();
    for partition in 0..partitions.unwrap_or(1) {
        let lag = around.lag(partitions.map(|_| partition));
        if lag >= QUEUED_MIN || *is_delivery_cut {
            let across = layout::lane(partition, partitions);
            let places = 1..=lag.min(QUEUED_MAX);
            squares.extend(
                places.map(|place| at(layout::BROKER_EXIT.along - place as f64 * layout::GAP, across)),
            );
        }
    }
    squares
}

fn paint(canvas: &HtmlCanvasElement, surface: &Surface, marks: &[Mark], backlog: &[Point]) -> Option<()> {
    let context: CanvasRenderingContext2d = canvas.get_context("2d").ok()??.unchecked_into();
    let ratio = surface.pixel_ratio;
    let (width, height) = ((surface.width * ratio) as u32, (surface.height * ratio) as u32);
    if (canvas.width(), canvas.height()) != (width, height) {
        canvas.set_width(width);
        canvas.set_height(height);
    }
    context.set_transform(ratio, 0.0, 0.0, ratio, 0.0, 0.0).ok()?;
    context.clear_rect(0.0, 0.0, surface.width, surface.height);
    context.set_fill_style_str(&surface.healthy);
    context.set_stroke_style_str(&surface.healthy);
    context.set_line_width(surface.em * 0.12);
    let radius = surface.em * 0.26;
    for point in backlog {
        paint_shape(&context, Shape::Event, surface.pixel(*point), radius);
    }
    for mark in marks.iter().filter(|mark| mark.tone == Tone::Healthy) {
        if let Some(ends) = dash(mark) {
            outline(&context, ends.map(|end| surface.pixel(end)));
            context.stroke();
        } else {
            paint_shape(&context, mark.shape, surface.pixel(mark.point), radius);
        }
    }
    for mark in marks.iter().filter(|mark| mark.tone != Tone::Healthy) {
        paint_fault(&context, surface, mark);
    }
    Some(())
}

/// The ends of the dash that stands for a mark inside the outbox or a partition. A square there is a waiting event.
fn dash(mark: &Mark) -> Option<[Point; 2]> {
    let Point { along, across } = mark.point;
    let is_in_outbox = mark.gates.is_on(Protection::Publishing)
        && (layout::OUTBOX.along..layout::OUTBOX.along + layout::TANK_LENGTH).contains(&along)
        && across > layout::TANK_RIM;
    if is_in_outbox {
        return Some([at(along, across - DASH.across), at(along, across + DASH.across)]);
    }
    let is_in_partition = (layout::BROKER_ENTRY.along..layout::BROKER_EXIT.along).contains(&along);
    is_in_partition.then(|| [at(along - DASH.along, across), at(along + DASH.along, across)])
}

fn paint_fault(context: &CanvasRenderingContext2d, surface: &Surface, mark: &Mark) {
    let colour = if mark.tone == Tone::Wrong { &surface.wrong } else { &surface.fault };
    context.set_stroke_style_str(colour);
    if !mark.trail.is_empty() {
        context.save();
        let _ = context.set_line_dash(&js_sys::Array::of1(&(surface.em * 0.25).into()));
        context.set_line_width(surface.em * 0.11);
        outline(context, mark.trail.iter().chain([&mark.point]).map(|point| surface.pixel(*point)));
        context.stroke();
        context.restore();
    }
    let is_hollow = matches!(mark.shape, Shape::RequestCopy | Shape::EventCopy);
    context.set_fill_style_str(if is_hollow { &surface.paper } else { colour });
    context.set_line_width(surface.em * 0.19);
    paint_shape(context, mark.shape, surface.pixel(mark.point), surface.em * 0.46);
}

fn paint_shape(context: &CanvasRenderingContext2d, shape: Shape, (x, y): (f64, f64), radius: f64) {
    let (left, top, side, corner) = (x - radius, y - radius, 2.0 * radius, radius * 1.45);
    match shape {
        Shape::Event => context.fill_rect(left, top, side, side),
        Shape::EventCopy => {
            context.fill_rect(left, top, side, side);
            context.stroke_rect(left, top, side, side);
        }
        Shape::Request | Shape::RequestCopy => {
            context.begin_path();
            let _ = context.arc(x, y, radius * 1.05, 0.0, TAU);
            context.fill();
            context.stroke();
        }
        Shape::Late => {
            outline(context, [(x - corner, y), (x, y - corner), (x + corner, y), (x, y + corner)]);
            context.fill();
        }
        Shape::Lost => {
            outline(context, [(left, top), (left + side, top + side)]);
            context.move_to(left + side, top);
            context.line_to(left, top + side);
            context.stroke();
        }
    }
}

fn outline(context: &CanvasRenderingContext2d, pixels: impl IntoIterator<Item = (f64, f64)>) {
    context.begin_path();
    for (x, y) in pixels {
        context.line_to(x, y);
    }
}
