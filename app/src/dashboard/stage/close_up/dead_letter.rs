//! Draws an event that fails until it is a dead letter, its redrive, and the event of another order that goes on.

use model::shop::StepKind;
use model::spec::names::VIEW;

use super::CloseUp;
use super::grid::{Grid, Size};
use super::order::{self, Route};
use super::shapes::Sheet;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

pub const DEAD_LETTER: CloseUp = CloseUp {
    zones: &[Zone::Broker, Zone::Consumers, Zone::Results],
    select: |scene, steps| {
        let drawn = [scene.main_order(), other_order(scene)];
        steps.retain(|played| drawn.contains(&Some(played.order)));
    },
    draw,
};

/// An order of the scene whose events can all be read.
pub fn other_order(scene: &Scene) -> Option<u64> {
    let readable =
        scene.traces.iter().filter(|trace| trace.steps.iter().all(|step| step.kind != StepKind::Rejected));
    readable.map(|trace| trace.order_id).find(|order| Some(*order) != scene.main_order())
}

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, grid) = (Sheet::default(), Grid::BELOW_STRIP);
    let [broker, _, consumer, outcome, tables] =
        grid.columns([Size::TABLE.titled(), Size::GAP, Size::CHIP, Size::LABEL, Size::LABEL.titled()]);
    let [failing, back, _, redriven, passing] =
        grid.rows([Size::TRAIL.titled(), Size::RETURN, Size::GAP, Size::TRAIL.titled(), Size::TRAIL]);
    let route = |row| Route { broker: broker.at(row), consumer: outcome.at(row), written: tables.at(row) };
    let order = scene.main_order().unwrap_or_default();
    let is_dead = picture.has(order, LAST_VERSION, |place| place == Place::DeadLetter);

    order::commits(&mut sheet, scene, picture, order);
    sheet.lane(broker.at(failing.to(passing)), Tone::Plain, labels::BROKER);
    sheet.lane(
        tables.at(failing.to(back)),
        if is_dead { Tone::Bad } else { Tone::Plain },
        "dead-letter queue",
    );
    sheet.table(tables.at(redriven.to(passing)), Tone::Plain, VIEW);
    sheet.station(consumer.at(failing), labels::CONSUMER);
    order::view_row(&mut sheet, tables.at(redriven), picture, order, false);
    if scene.is_unplayed(picture) {
        sheet.plan(
            &[(broker.at(failing), &sentences::event_text(LAST_VERSION))],
            outcome.at(failing).centre(),
        );
        sheet.mark(outcome.at(failing), Tone::Plain, "will fail");
        sheet.plan(
            &[(broker.at(passing), sentences::NEXT_ORDER), (consumer.at(passing), labels::CONSUMER)],
            outcome.at(passing).centre(),
        );
        sheet.note(tables.at(failing.to(back)), Tone::Plain, sentences::EMPTY);
        sheet.no_rows(tables.at(redriven.to(passing)));
    }

    let pass = |sheet: &mut Sheet, row, chip: &EventChip, text| {
        let route = route(row);
        route.chip(sheet, chip, &chip.name().chip(false));
        sheet.station(consumer.at(row), labels::CONSUMER);
        if chip.place == Place::Applied {
            sheet.trail(Tone::Good, route.broker.centre(), route.written.entry());
            sheet.mark(route.consumer, Tone::Good, text);
        }
    };
    if let Some(chip) = picture.event(order, LAST_VERSION) {
        failures(&mut sheet, &route(failing), chip);
        if is_dead {
            sheet.note(outcome.at(redriven), Tone::Bad, &not_shipped(order));
        } else if chip.has_taken(StepKind::DeadLettered) {
            sheet.dashed_trail(Tone::Plain, tables.at(back).entry(), broker.at(back).exit());
            sheet.mark(outcome.at(back), Tone::Plain, "redrive");
            pass(&mut sheet, redriven, chip, "applied at last");
        } else if chip.place == Place::Applied {
            pass(&mut sheet, redriven, chip, labels::APPLIED);
        }
    }
    if let Some(other) = other_order(scene) {
        order::view_row(&mut sheet, tables.at(passing), picture, other, false);
        if let Some(chip) = picture.event(other, LAST_VERSION).filter(|chip| !chip.place.is_unpublished()) {
            pass(&mut sheet, passing, chip, "others go on");
        }
    }
    sheet.sprites
}

/// Draws an event's failed deliveries. The route ends in the dead-letter queue.
fn failures(sheet: &mut Sheet, route: &Route, chip: &EventChip) {
    let name = chip.name().chip(false);
    let is_failure = |kind: &&StepKind| matches!(kind, StepKind::Rejected | StepKind::DeadLettered);
    let count = chip.steps.iter().filter(is_failure).count();
    if chip.has_taken(StepKind::DeadLettered) {
        sheet.imprint(route.broker, chip.order, &name);
        sheet.trail(Tone::Bad, route.broker.centre(), route.written.entry());
        sheet.mark(route.consumer, Tone::Bad, &failures_text(count));
        if chip.place == Place::DeadLetter {
            sheet.event(route.written, chip, &name);
        } else {
            sheet.imprint(route.written, chip.order, &name);
            sheet.note(route.written.below(), Tone::Plain, "taken out");
        }
    } else if chip.place != Place::Applied {
        route.chip(sheet, chip, &name);
        if count > 0 {
            sheet.trail(Tone::Bad, route.broker.centre(), route.consumer.centre());
            sheet.mark(route.consumer.below(), Tone::Bad, &failures_text(count));
        }
    }
}

/// The deliveries in which an event could not be read.
fn failures_text(count: usize) -> String {
    if count == 1 { "failed once".to_owned() } else { format!("failed {count} times") }
}

/// The cost of a dead letter.
fn not_shipped(order: u64) -> String {
    format!("no parcel for #{order}")
}
