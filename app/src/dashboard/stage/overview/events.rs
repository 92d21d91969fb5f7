//! Draws the events between the order service and the tables, and the buffer in which early ones wait.

use model::shop::{Routing, StepKind};

use crate::dashboard::stage::layout::{Both, OUTBOX_SLOTS, Part, Plan, Point, Spot};
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::Subject;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

pub fn draw(scene: &Scene, plan: Plan, picture: &Picture) -> Vec<Sprite> {
    let mut sprites = if plan.has_buffer { buffer(scene, plan, picture) } else { Vec::new() };
    for chip in &picture.events {
        let spot = spot(scene, picture, chip);
        // In manual mode, what a gate stopped before the last switch would contradict that gate.
        let is_cleared = scene.subject() == Subject::Manual
            && chip.since_seq <= scene.played_seq
            && matches!(chip.place, Place::Dropped(_) | Place::Ignored(_));
        // The outbox counts the events that it has no room for.
        if is_cleared || matches!(spot, Spot::Outbox(OUTBOX_SLOTS..)) {
            continue;
        }
        let text = chip.name().chip(plan.has_buffer && chip.place != Place::Outbox);
        let origin =
            (chip.copy == 0 && chip.last == StepKind::Committed).then(|| plan.point(Spot::ServiceExit));
        sprites.push(Sprite { origin, ..Sprite::event(chip, &text, plan.point(spot)) });
        sprites.extend(label(plan, picture, chip, plan.point(spot)));
    }
    sprites
}

/// The position of a label above a chip.
pub const fn above(chip: Both<Point>) -> Both<Point> {
    chip.moved((0, -22), (0, -19))
}

/// Marks the consumer that stalls on the event of a version. The journal says so only when the stall has ended.
pub fn stall_mark(scene: &Scene, picture: &Picture, version: u8) -> Vec<Sprite> {
    let is_stalled =
        |chip: &&EventChip| (chip.version, chip.copy, chip.last) == (version, 0, StepKind::Delivered);
    let mark = |chip| {
        Sprite::mark(
            Tone::Plain,
            sentences::STALLS,
            above(scene.plan(picture).point(spot(scene, picture, chip))),
        )
    };
    picture.events.iter().filter(is_stalled).map(mark).collect()
}

fn label(plan: Plan, picture: &Picture, chip: &EventChip, at: Both<Point>) -> Option<Sprite> {
    let is_newest =
        picture.events.iter().all(|other| other.place != chip.place || other.since_seq <= chip.since_seq);
    let before = at.moved((if plan.has_buffer { -104 } else { -92 }, 0), (0, -19));
    Some(match chip.place {
        Place::Lost if is_newest => Sprite::mark(Tone::Bad, sentences::LOST, above(at)),
        Place::Delayed(_) => Sprite::mark(Tone::Plain, sentences::DELAYED, before),
        Place::DeadLetter if is_newest => {
            Sprite::mark(Tone::Bad, "dead letter", before.moved((-8, 0), (-4, 0)))
        }
        Place::Partition(_) if chip.last == StepKind::Rejected => {
            Sprite::mark(Tone::Bad, "unreadable", above(at))
        }
        Place::Partition(_) if chip.copy > 0 => Sprite::mark(Tone::Plain, "duplicate", above(at)),
        Place::Dropped(consumer) if is_newest => {
            Sprite::mark(Tone::Good, sentences::DROPPED, plan.point(Spot::BetweenGates(consumer)))
        }
        Place::Ignored(_) if is_newest => {
            let text = if chip.last == StepKind::LateIgnored { sentences::IGNORED } else { "ignored" };
            Sprite::mark(Tone::Good, text, at.moved((0, 22), (0, -19)))
        }
        _ => return None,
    })
}

/// The orders with events in the buffer, each once.
fn buffered_orders(picture: &Picture) -> Vec<u64> {
    let is_waiting =
        |order: &u64| picture.events.iter().any(|chip| chip.order == *order && chip.place == Place::Buffer);
    picture.requests.iter().map(|request| request.order).filter(is_waiting).collect()
}

/// Draws the buffer, with the versions that one order's view has got and those that it waits for.
fn buffer(scene: &Scene, plan: Plan, picture: &Picture) -> Vec<Sprite> {
    let mut sprites = vec![Sprite::boxed("is-buffer", sentences::BUFFER, plan.area(Part::Buffer))];
    let newest = picture.requests.last().map(|request| request.order);
    let Some(order) = buffered_orders(picture).first().copied().or(newest) else { return sprites };
    let is_buffered = |version| picture.has(order, version, |place| place == Place::Buffer);
    let steps = scene.traces.iter().filter(|trace| trace.order_id == order).flat_map(|trace| &trace.steps);
    let has_waited = |version| steps.clone().any(|step| step.from_buffer && step.version == Some(version));
    let reached = picture.tables.view_of(order).map_or(0, |view| view.version);
    for version in (1..=LAST_VERSION).filter(|version| !is_buffered(*version)) {
        let at = plan.point(Spot::Buffered { row: 0, column: usize::from(version - 1) });
        if picture.has(order, version, |place| place == Place::Applied) {
            sprites.push(Sprite::label(Tone::Good, &version_applied(version, has_waited(version)), at));
        } else if version > reached && (version..=LAST_VERSION).any(is_buffered) {
            sprites.push(Sprite::new("shop-chip is-ghost is-gap", &sentences::missing(version), at));
        }
    }
    sprites
}

fn spot(scene: &Scene, picture: &Picture, chip: &EventChip) -> Spot {
    let is_shared = scene.protections.routing == Routing::SharedQueue && !scene.is_always_partitioned;
    let lane = |lane| (!is_shared).then_some(lane);
    let is_beside = |other: &EventChip| match (other.place, chip.place) {
        (Place::Partition(one), Place::Partition(other)) => lane(one) == lane(other),
        (one, other) => one == other,
    };
    let ahead =
        picture.events.iter().filter(|other| is_beside(other) && other.since_seq < chip.since_seq).count();
    let column = usize::from(chip.version.saturating_sub(1));
    match chip.place {
        Place::Sending => Spot::Sending(ahead),
        Place::Outbox => Spot::Outbox(ahead),
        Place::AtRelay => Spot::AtRelay,
        Place::Lost => Spot::Floor(ahead),
        Place::Partition(partition) => Spot::Lane(lane(partition), ahead),
        Place::Delayed(partition) => Spot::Delayed(lane(partition)),
        Place::Held => {
            let row = scene.traces.iter().position(|trace| trace.order_id == chip.order).unwrap_or(0);
            Spot::Held { row, column }
        }
        Place::Buffer => {
            let row = buffered_orders(picture).iter().position(|order| *order == chip.order).unwrap_or(0);
            Spot::Buffered { row, column }
        }
        Place::DeadLetter => Spot::DeadLetter,
        Place::Consumer(consumer) => Spot::Consumer(consumer),
        Place::AtInbox(consumer) => Spot::AtInbox(consumer),
        // The view and its gate lie behind the first half of the consumers.
        Place::AtVersionCheck(consumer) | Place::Ignored(consumer) => {
            Spot::BetweenGates(consumer % scene.consumer_count().div_ceil(2))
        }
        Place::Dropped(consumer) => Spot::Dropped(consumer),
        // A copy that only shipped again goes to that row. Each comes to rest behind its row.
        Place::Applied => {
            let tables = &picture.tables;
            let shipment =
                tables.shipments.iter().position(|row| row.order == chip.order).filter(|_| chip.copy > 0);
            let view = tables.views.iter().position(|row| row.order == chip.order).unwrap_or(0);
            shipment.map_or(Spot::View(view), Spot::Shipment)
        }
    }
}

/// A version that has reached the view.
fn version_applied(version: u8, has_waited: bool) -> String {
    if has_waited { format!("v{version} waited, applied") } else { format!("v{version} applied") }
}
