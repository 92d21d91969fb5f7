//! Draws a service that commits "shipped" and crashes, with the event in its memory or in the outbox.

use lab::names::{ORDERS, OUTBOX, SHIPMENTS};
use lab::shop::{Process, Protection};

use super::CloseUp;
use super::grid::{Grid, Size};
use super::order::{self, select_main};
use super::shapes::Sheet;
use crate::parts::shop_stage::layout::Zone;
use crate::parts::shop_stage::picture::{LAST_VERSION, Picture, Place};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::sprite::Sprite;
use crate::words::dashboard::stage::{self as words, Tone, labels};

pub const DUAL_WRITE: CloseUp = CloseUp {
    zones: &[Zone::Service, Zone::Outbox, Zone::Relay, Zone::Broker, Zone::Results],
    select: select_main,
    draw,
};

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, has_outbox) = (Sheet::default(), scene.protections.is_on(Protection::Publishing));
    let [service, write, database, relay, end] = Grid::WHOLE.columns([
        Size::TABLE.titled(),
        Size::LABEL,
        Size::TABLE.titled(),
        Size::CHIP,
        Size::TABLE.titled(),
    ]);
    let [state, between, event] =
        Grid::WHOLE.rows([Size::TRAIL.titled(), Size::RETURN, Size::TRAIL.titled()]);
    let (outbox, broker, shipments) = (database.at(event), end.at(event), end.at(state));
    let order = scene.main_order().unwrap_or_default();
    let is_lost = picture.has(order, LAST_VERSION, |place| place == Place::Lost);
    sheet.part(service.at(state.to(event)), labels::SERVICE);
    sheet.table(database.at(state), Tone::Plain, ORDERS);
    sheet.lane(broker, Tone::Plain, labels::BROKER);
    sheet.table(shipments, if is_lost { Tone::Bad } else { Tone::Plain }, SHIPMENTS);
    if has_outbox {
        sheet.table(outbox, Tone::Good, OUTBOX);
        sheet.station(relay.at(event), words::RELAY);
    }

    let Some(request) = picture.request(order) else { return sheet.sprites };
    sheet.request(service.at(state), order, "service", &words::order(order));
    if let Some(newest) = picture.newest_event(order) {
        sheet.trail(Tone::Good, service.at(state).centre(), database.at(state).entry());
        sheet.mark(write.at(state), Tone::Good, labels::COMMIT);
        sheet.row(database.at(state), format!("order-{order}"), order, &newest.name().chip(false), false);
    } else if request.has_ended() {
        sheet.mark(write.at(state), Tone::Plain, labels::refusal(request.last));
    }
    if picture.crashed.is_some_and(|crash| crash.process == Process::Service) {
        sheet.mark(service.at(between), Tone::Bad, labels::THEN_CRASH);
    }

    let Some(chip) = picture.event(order, LAST_VERSION) else { return sheet.sprites };
    let (name, memory) = (chip.name().chip(false), service.at(event));
    let cell = match chip.place {
        Place::Sending | Place::Lost => memory,
        Place::Outbox => outbox,
        Place::Applied => shipments,
        _ => broker,
    };
    sheet.event(cell, chip, &name);
    sheet.imprint(memory, order, &name);
    if has_outbox {
        sheet.trail(Tone::Good, memory.centre(), outbox.entry());
        sheet.mark(write.at(event), Tone::Good, labels::SAME_COMMIT);
        sheet.imprint(outbox, order, &name);
        sheet.note(outbox.below(), Tone::Good, labels::STORED);
    } else {
        sheet.note(memory.below(), Tone::Plain, labels::IN_MEMORY);
    }
    if is_lost {
        let missed = write.to(relay).at(event);
        sheet.dashed_trail(Tone::Bad, memory.centre(), missed.centre());
        sheet.mark(missed, Tone::Bad, labels::NEVER_PUBLISHED);
        sheet.note(broker, Tone::Bad, labels::NO_EVENT);
        sheet.note(shipments, Tone::Bad, labels::NO_PARCEL);
    } else if !chip.place.is_unpublished() {
        sheet.trail(Tone::Good, if has_outbox { outbox } else { memory }.exit(), broker.entry());
        sheet.imprint(broker, order, &name);
    }
    if let Some(shipped) = picture.copies(order, LAST_VERSION).filter(|copy| copy.shipment.is_some()).last() {
        sheet.trail(Tone::Good, broker.top(), shipments.bottom());
        order::shipment_row(&mut sheet, shipments, picture, shipped);
    }
    sheet.sprites
}
