//! Draws the parts that the close-ups of events share: an order's commits, and its rows in the tables.

use model::shop::StepKind;

use super::grid::{Cell, Grid};
use super::shapes::Sheet;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::{OrderStep, Scene};
use crate::dashboard::stage::sentences::{self, EventName, Tone};

/// Keeps the steps of the scene's main order.
pub fn select_main(scene: &Scene, steps: &mut Vec<OrderStep<'_>>) {
    let main = scene.main_order();
    steps.retain(|played| Some(played.order) == main);
}

/// The cell of the strip in which an event is committed, and where its chip waits for the broker.
pub fn origin(version: u8) -> Cell {
    Grid::strip::<{ LAST_VERSION as usize + 1 }>()[usize::from(version.min(LAST_VERSION))]
}

/// Draws the strip at the top: an order, and the versions that it has committed so far.
pub fn commits(sheet: &mut Sheet, scene: &Scene, picture: &Picture, order: u64) {
    if scene.is_unplayed(picture) {
        sheet.plan(&[(origin(0), labels::ORDER)], origin(LAST_VERSION).centre());
        (1..=LAST_VERSION)
            .for_each(|version| sheet.planned(origin(version), &sentences::event_text(version)));
    }
    let Some(request) = picture.request(order) else { return };
    sheet.request(origin(0), order, "service", &sentences::order(order));
    if request.has_ended() && request.wrote.is_none() {
        sheet.mark(origin(1), Tone::Plain, labels::refusal(request.last));
    }
    for chip in (1..=LAST_VERSION).filter_map(|version| picture.event(order, version)) {
        sheet.trail(Tone::Plain, origin(chip.version - 1).centre(), origin(chip.version).centre());
        sheet.station(origin(chip.version), &labels::commit(chip.name()));
    }
}

/// The places of an event's chip in one row.
pub struct Route {
    pub broker: Cell,
    pub consumer: Cell,
    /// The table row that the event writes.
    pub written: Cell,
}

impl Route {
    /// Draws a chip in its place, with its imprint in the broker once it has left.
    pub fn chip(&self, sheet: &mut Sheet, chip: &EventChip, text: &str) {
        let cell = match chip.place {
            Place::Applied => self.written,
            place if place.is_unpublished() => origin(chip.version),
            place if place.is_in_broker() => self.broker,
            _ => self.consumer,
        };
        sheet.event(cell, chip, text);
        if chip.has_taken(StepKind::Delivered) {
            sheet.imprint(self.broker, chip.order, text);
        }
    }
}

/// Draws an order's row of `order_view`, if it has one.
pub fn view_row(sheet: &mut Sheet, cell: Cell, picture: &Picture, order: u64, shows_version: bool) {
    let Some(view) = picture.tables.view_of(order) else { return };
    let event = EventName { order, version: view.version, is_cancelled: view.is_cancelled };
    sheet.row(cell, format!("view-{order}"), order, &event.chip(shows_version), view.is_wrong());
}

/// Draws the row of `shipments` that an event has written, if any.
pub fn shipment_row(sheet: &mut Sheet, cell: Cell, picture: &Picture, chip: &EventChip) {
    let Some(id) = chip.shipment else { return };
    let count = picture.tables.shipments_of(chip.order);
    let nth = picture.tables.shipments.iter().filter(|row| row.order == chip.order && row.id <= id).count();
    sheet.row(
        cell,
        format!("shipment-{id}"),
        chip.order,
        &sentences::shipment(chip.order, nth, count),
        nth > 1,
    );
}
