//! Draws each copy of "shipped" on its way through the inbox to the shipments, and the relay that may have made it.

use model::shop::{HeldEvent, Protection, StepKind};
use model::spec::names::{INBOX, OUTBOX, SHIPMENTS};

use super::CloseUp;
use super::grid::{Cell, Column, Grid, Row, Size};
use super::order::{self, Route, select_main};
use super::shapes::Sheet;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, EventName, Tone};
use crate::dashboard::stage::sprite::Sprite;

pub const FROM_BROKER: CloseUp = CloseUp {
    zones: &[Zone::Broker, Zone::Consumers, Zone::Results],
    select: select_main,
    draw: |scene, picture| draw(scene, picture, false),
};

pub const FROM_RELAY: CloseUp = CloseUp {
    zones: &[Zone::Outbox, Zone::Relay, Zone::Broker, Zone::Consumers, Zone::Results],
    select: select_main,
    draw: |scene, picture| draw(scene, picture, true),
};

/// The trails: one for the event and one for its copy, and a third if a broker delivers once more.
const TRAILS_MIN: usize = 2;
const TRAILS_MAX: usize = 3;
/// The inbox shows the ids of the order's last events.
const INBOX_ROWS: u8 = 2;

/// The stations of a copy.
struct Way {
    has_inbox: bool,
    outbox: Column,
    relay: Column,
    broker: Column,
    consumer: Column,
    gate: Column,
    shipments: Column,
}

fn draw(scene: &Scene, picture: &Picture, shows_relay: bool) -> Vec<Sprite> {
    let (mut sheet, grid) = (Sheet::default(), Grid::BELOW_STRIP);
    let has_inbox = scene.protections.is_on(Protection::Dedup);
    let [outbox, relay, broker, _, consumer, gate, _, shipments] = grid.columns([
        Size::NOTES.titled().when(shows_relay),
        Size::NOTES.when(shows_relay),
        if shows_relay { Size::CHIP } else { Size::TABLE }.titled(),
        Size::GAP,
        if shows_relay { Size::TABLE } else { Size::LABEL }.titled(),
        Size::GATE,
        if shows_relay { Size::GAP } else { Size::ARROW },
        if shows_relay { Size::ROW } else { Size::TABLE }.titled(),
    ]);
    let [trails, gap, foot] = grid.rows([Size::TWO_TRAILS.titled(), Size::GAP, Size::TRAIL.titled()]);
    let trails = if has_inbox { trails } else { trails.to(foot) };
    let way = Way { has_inbox, outbox, relay, broker, consumer, gate, shipments };
    let order = scene.main_order().unwrap_or_default();
    let copies: Vec<_> = picture.copies(order, LAST_VERSION).collect();
    let rows = trails.split(copies.len().clamp(TRAILS_MIN, TRAILS_MAX));

    order::commits(&mut sheet, scene, picture, order);
    sheet.lane(broker.at(trails), Tone::Plain, labels::BROKER);
    sheet.part(consumer.to(gate).at(trails), labels::CONSUMER);
    sheet.table(shipments.at(trails), Tone::Plain, SHIPMENTS);
    if has_inbox {
        sheet.gate(gate.at(trails.to(gap)), rows[0], true, sentences::INBOX_GATE);
        inbox(&mut sheet, consumer.to(gate).at(foot), picture, order);
    } else {
        sheet.gate(gate.at(trails), rows[0], false, sentences::NO_INBOX);
    }
    if shows_relay {
        sheet.table(outbox.at(trails), Tone::Plain, OUTBOX);
        sheet.station(relay.at(rows[0]), sentences::RELAY);
    }
    if scene.is_unplayed(picture) {
        let source = if shows_relay { outbox } else { broker };
        sheet.plan(&[(source.at(rows[0]), &sentences::event_text(LAST_VERSION))], gate.at(rows[0]).centre());
        if shows_relay {
            sheet.mark(relay.at(rows[0]).below(), Tone::Plain, sentences::WILL_CRASH);
        } else {
            sheet.plan(&[(broker.at(rows[1]), "its copy")], gate.at(rows[1]).centre());
        }
        sheet.no_rows(shipments.at(trails));
        if has_inbox {
            sheet.no_rows(consumer.to(gate).at(foot));
        }
    }
    for (chip, row) in copies.iter().zip(rows) {
        if shows_relay {
            way.publish(&mut sheet, row, chip, copies.get(chip.copy + 1).copied());
        } else if !chip.place.is_unpublished() {
            let note = if chip.copy == 0 { "first delivery" } else { "the same event again" };
            sheet.note(broker.at(row).below(), Tone::Plain, note);
        }
        if !(shows_relay && chip.place == Place::Outbox) {
            way.deliver(&mut sheet, row, picture, chip);
        }
    }
    sheet.sprites
}

/// Draws the inbox's rows. An id commits with the first outcome of its event.
fn inbox(sheet: &mut Sheet, cell: Cell, picture: &Picture, order: u64) {
    sheet.table(cell, Tone::Good, INBOX);
    for (version, line) in (LAST_VERSION + 1 - INBOX_ROWS..).zip(cell.lines(INBOX_ROWS)) {
        let Some(chip) = picture.copies(order, version).find(|chip| chip.place.is_handled()) else {
            continue;
        };
        let is_hit = picture.has(order, version, |place| matches!(place, Place::Dropped(_)));
        sheet.note(line, if is_hit { Tone::Good } else { Tone::Plain }, &event_id(chip.name()));
    }
}

impl Way {
    /// Draws a copy's way from the outbox's row to the broker. A crash of the relay is the first step of the `next` copy.
    fn publish(&self, sheet: &mut Sheet, row: Row, chip: &EventChip, next: Option<&EventChip>) {
        let (stored, relay, name) = (self.outbox.at(row), self.relay.at(row), chip.name().chip(false));
        if next.is_some_and(|next| next.has_taken(StepKind::Crashed)) {
            sheet.mark(relay.below(), Tone::Bad, "crashes");
            sheet.note(stored.below(), Tone::Bad, "not marked as sent");
        }
        if chip.has_taken(StepKind::Crashed) {
            sheet.note(stored.below(), Tone::Plain, "the same row");
            sheet.station(relay, "restarted");
        }
        if chip.place == Place::Outbox {
            sheet.event(stored, chip, &name);
        } else if chip.has_taken(StepKind::Published) {
            sheet.imprint(stored, chip.order, &name);
            sheet.trail(Tone::Plain, stored.exit(), relay.exit());
        }
    }

    fn deliver(&self, sheet: &mut Sheet, row: Row, picture: &Picture, chip: &EventChip) {
        let route = Route {
            broker: self.broker.at(row),
            consumer: self.consumer.at(row),
            written: self.shipments.at(row),
        };
        route.chip(sheet, chip, &chip.name().chip(false));
        order::shipment_row(sheet, route.written, picture, chip);
        let start = route.broker.centre();
        match chip.place {
            Place::Applied => {
                let mut parcels = picture.copies(chip.order, chip.version).filter_map(|copy| copy.shipment);
                let (tone, text) = if parcels.any(|id| Some(id) < chip.shipment) {
                    (Tone::Bad, labels::SHIPS_AGAIN)
                } else {
                    (Tone::Good, if self.has_inbox { labels::NEW_ID } else { labels::SHIPS })
                };
                sheet.trail(tone, start, route.written.entry());
                sheet.mark(route.consumer, tone, text);
            }
            Place::Dropped(_) => {
                sheet.dashed_trail(Tone::Plain, start, self.gate.at(row).centre());
                sheet.note(route.consumer.above(), Tone::Good, labels::KNOWN_ID);
                sheet.mark(route.consumer.below(), Tone::Good, sentences::DROPPED);
            }
            _ if chip.has_taken(StepKind::Delivered) => {
                sheet.trail(Tone::Plain, start, route.consumer.centre())
            }
            _ => {}
        }
    }
}

/// A row of the inbox.
fn event_id(event: EventName) -> String {
    HeldEvent::new(event.order, event.version.into()).event
}
