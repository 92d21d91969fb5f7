//! Draws a service that commits "shipped" and crashes, with the event in its memory or in the outbox.
//!
//! The rows follow the time: the commit with its event, then the crash, and then the publish.

use model::shop::{Process, Protection};
use model::spec::names::{ORDERS, OUTBOX, SHIPMENTS};

use super::CloseUp;
use super::grid::{Column, Grid, Row, Size};
use super::order::{self, select_main};
use super::shapes::Sheet;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

const COMMIT: &str = "1. commit";

pub const DUAL_WRITE: CloseUp = CloseUp {
    zones: &[Zone::Service, Zone::Outbox, Zone::Relay, Zone::Broker, Zone::Results],
    select: select_main,
    draw,
};

/// The stations and rows of the event.
struct Way {
    has_outbox: bool,
    service: Column,
    write: Column,
    database: Column,
    broker: Column,
    shipments: Column,
    created: Row,
    published: Row,
}

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, has_outbox) = (Sheet::default(), scene.protections.is_on(Protection::Publishing));
    let [service, write, database, _, broker, _, shipments] = Grid::WHOLE.columns([
        Size::TABLE.titled(),
        Size::ROW,
        Size::TABLE.titled(),
        Size::GAP,
        Size::ROW.titled(),
        Size::ARROW,
        Size::ROW.titled(),
    ]);
    let [state, _, created, crash, published] =
        Grid::WHOLE.rows([Size::LINE.titled(), Size::GAP, Size::TRAIL.titled(), Size::RETURN, Size::LINE]);
    let way = Way { has_outbox, service, write, database, broker, shipments, created, published };
    let (order, all) = (scene.main_order().unwrap_or_default(), state.to(published));
    let is_repaired = picture.repaired.parcels.contains(&order);
    let lacks_parcel = !is_repaired && picture.has(order, LAST_VERSION, |place| place == Place::Lost);
    sheet.part(service.at(all), labels::SERVICE);
    sheet.table(database.at(state), Tone::Plain, ORDERS);
    sheet.lane(broker.at(created.to(published)), Tone::Plain, labels::BROKER);
    sheet.table(
        shipments.at(created.to(published)),
        if lacks_parcel { Tone::Bad } else { Tone::Plain },
        SHIPMENTS,
    );
    if has_outbox {
        sheet.table(database.at(created), Tone::Good, OUTBOX);
        sheet.station(database.at(published), sentences::RELAY);
    }
    if scene.is_unplayed(picture) {
        sheet.plan(
            &[(service.at(state), labels::ORDER), (write.at(state), COMMIT)],
            database.at(state).entry(),
        );
        sheet.planned(service.at(created), sentences::EVENT);
        sheet.mark(service.at(crash), Tone::Plain, sentences::WILL_CRASH);
        sheet.no_rows(database.at(state));
        sheet.note(broker.at(published), Tone::Plain, sentences::EMPTY);
        sheet.no_rows(shipments.at(published));
        if has_outbox {
            sheet.no_rows(database.at(created));
        } else {
            sheet.plan(&[(service.at(published), "publish")], broker.at(published).entry());
        }
    }

    let Some(request) = picture.request(order) else { return sheet.sprites };
    sheet.request(service.at(state), order, "service", &sentences::order(order));
    if let Some(newest) = picture.newest_event(order) {
        sheet.trail(Tone::Good, service.at(state).centre(), database.at(state).entry());
        sheet.mark(write.at(state), Tone::Good, COMMIT);
        sheet.row(database.at(state), format!("order-{order}"), order, &newest.name().chip(false), false);
    } else if request.has_ended() {
        sheet.mark(write.at(state), Tone::Plain, labels::refusal(request.last));
    }
    if picture.crashed.is_some_and(|crash| crash.process == Process::Service) {
        sheet.mark(service.at(crash), Tone::Bad, "2.\u{a0}crash");
    }
    if let Some(chip) = picture.event(order, LAST_VERSION) {
        way.event(&mut sheet, chip);
    }

    let (sent, parcel) = (broker.at(published), shipments.at(published));
    if is_repaired {
        sheet.station(sent, "sent by repair");
        sheet.trail(Tone::Good, sent.exit(), parcel.entry());
        sheet.row(parcel, format!("parcel-{order}"), order, &sentences::shipment(order, 1, 1), false);
        sheet.repaired(shipments.at(created.to(crash)));
    } else if lacks_parcel {
        sheet.note(sent, Tone::Bad, "no event");
        sheet.note(parcel, Tone::Bad, "no parcel");
    } else if let Some(shipped) =
        picture.copies(order, LAST_VERSION).filter(|copy| copy.shipment.is_some()).last()
    {
        sheet.trail(Tone::Good, sent.exit(), parcel.entry());
        order::shipment_row(&mut sheet, parcel, picture, shipped);
    }
    sheet.sprites
}

impl Way {
    /// Draws the event's way from the service to the broker.
    fn event(&self, sheet: &mut Sheet, chip: &EventChip) {
        let (memory, outbox) = (self.service.at(self.created), self.database.at(self.created));
        let (name, broker) = (chip.name().chip(false), self.broker.at(self.published));
        let cell = match chip.place {
            Place::Sending | Place::Lost => memory,
            Place::Outbox => outbox,
            Place::Applied => self.shipments.at(self.published),
            _ => broker,
        };
        sheet.event(cell, chip, &name);
        sheet.imprint(memory, chip.order, &name);
        if self.has_outbox {
            sheet.trail(Tone::Good, memory.centre(), outbox.entry());
            sheet.mark(self.write.at(self.created), Tone::Good, "same commit");
            sheet.imprint(outbox, chip.order, &name);
            sheet.note(outbox.below(), Tone::Good, "a stored row");
        } else {
            sheet.note(memory.below(), Tone::Plain, labels::IN_MEMORY);
        }
        let publisher = if self.has_outbox { self.database } else { self.service }.at(self.published);
        if chip.place == Place::Lost {
            let missed = self.write.to(self.database).at(self.published);
            sheet.dashed_trail(Tone::Bad, publisher.centre(), missed.centre());
            sheet.mark(missed, Tone::Bad, "3. publish: never happens");
        } else if !chip.place.is_unpublished() {
            if self.has_outbox {
                sheet.trail(Tone::Good, outbox.bottom(), publisher.centre());
            }
            sheet.trail(Tone::Good, publisher.centre(), broker.entry());
            sheet.imprint(broker, chip.order, &name);
        }
    }
}
