//! Draws the orders that commit while the broker is cut off, and what becomes of their events when it is back.

use model::shop::Protection;
use model::spec::names::{OUTBOX, VIEW};

use super::grid::{Column, Grid, Row, Size};
use super::shapes::Sheet;
use super::{CloseUp, order};
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, EventName, Tone};
use crate::dashboard::stage::sprite::Sprite;

pub const OUTAGE: CloseUp = CloseUp {
    zones: &[Zone::Service, Zone::Outbox, Zone::Relay, Zone::Broker, Zone::Results],
    select: |scene, steps| {
        steps.retain(|played| {
            scene.traces.iter().take(ORDERS_MAX).any(|trace| trace.order_id == played.order)
        });
    },
    draw,
};

/// The orders that fit.
pub const ORDERS_MAX: usize = 2;

/// The stations of an order's events.
struct Way {
    is_back: bool,
    /// The outbox, or the service's memory.
    store: Column,
    link: Column,
    broker: Column,
    view: Column,
}

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, is_back) = (Sheet::default(), scene.is_broker_back(picture));
    let [service, _, store, link, broker, _, view] = Grid::WHOLE.columns([
        Size::ROW.titled(),
        Size::ARROW,
        Size::TABLE.titled(),
        Size::LABEL,
        Size::TABLE.titled(),
        Size::ARROW,
        Size::ROW.titled(),
    ]);
    let [all] = Grid::WHOLE.rows([Size::TRAIL.titled()]);
    let way = Way { is_back, store, link, broker, view };
    sheet.part(service.at(all), labels::SERVICE);
    if scene.protections.is_on(Protection::Publishing) {
        sheet.table(store.at(all), Tone::Good, OUTBOX);
    } else {
        sheet.part(store.at(all), labels::IN_MEMORY);
    }
    match scene.action {
        None => sheet.lane(broker.at(all), Tone::Plain, labels::BROKER),
        Some(_) if is_back => sheet.lane(broker.at(all), Tone::Plain, "broker: back"),
        Some(_) => sheet.lane(broker.at(all), Tone::Bad, "broker: cut off"),
    }
    sheet.table(view.at(all), Tone::Plain, VIEW);
    if scene.is_unplayed(picture) {
        for (row, name) in all.split(ORDERS_MAX).into_iter().zip([labels::ORDER, sentences::NEXT_ORDER]) {
            sheet.plan(&[(service.at(row), name), (store.at(row), "its events")], broker.at(row).entry());
        }
        if scene.action.is_none() {
            sheet.mark(broker.at(all), Tone::Plain, "will be cut off");
        }
        sheet.no_rows(view.at(all));
    }

    for (trace, row) in scene.traces.iter().zip(all.split(scene.traces.len().min(ORDERS_MAX))) {
        let (order, cell) = (trace.order_id, service.at(row));
        if let Some(newest) = picture.newest_event(order) {
            sheet.request(cell, order, "service", &newest.name().chip(false));
            sheet.trail(Tone::Plain, cell.exit(), store.at(row).entry());
            way.events(&mut sheet, row, picture, order);
        } else if let Some(request) = picture.request(order) {
            sheet.request(cell, order, "service", &sentences::order(order));
            if request.has_ended() {
                sheet.mark(store.at(row), Tone::Plain, labels::refusal(request.last));
            }
        }
    }
    sheet.sprites
}

impl Way {
    fn events(&self, sheet: &mut Sheet, row: Row, picture: &Picture, order: u64) {
        let [store, link, broker, view] =
            [self.store, self.link, self.broker, self.view].map(|it| it.at(row));
        let chips: Vec<_> = (1..=LAST_VERSION).filter_map(|version| picture.event(order, version)).collect();
        for (chip, (stored, sent)) in
            chips.iter().zip(store.lines(LAST_VERSION).zip(broker.lines(LAST_VERSION)))
        {
            let name = chip.name().chip(false);
            let cell = match chip.place {
                Place::AtRelay => link,
                Place::Applied => view,
                place if place.is_unpublished() => stored,
                _ => sent,
            };
            sheet.event(cell, chip, &name);
            if !chip.place.is_unpublished() {
                sheet.imprint(stored, order, &sent_text(chip.name()));
            }
            if chip.place == Place::Applied {
                sheet.imprint(sent, order, &name);
            }
        }
        self.link(sheet, row, &chips);
        if picture.repaired.views.contains(&order) {
            // The table has room for only one line on a phone.
            let halves = row.split(2);
            order::view_row(sheet, self.view.at(halves[0]), picture, order, false);
            sheet.repaired(self.view.at(halves[1]));
        } else if picture.tables.view_of(order).is_some() {
            sheet.trail(Tone::Good, broker.exit(), view.entry());
            order::view_row(sheet, view, picture, order, false);
        } else if chips.iter().any(|chip| chip.place == Place::Lost) {
            sheet.note(view, Tone::Bad, &missing_order(order));
        }
    }

    /// Says what happened to an order's events during the outage, and after it.
    fn link(&self, sheet: &mut Sheet, row: Row, chips: &[&EventChip]) {
        let link = self.link.at(row);
        let lost = chips.iter().filter(|chip| chip.place == Place::Lost).count();
        let sent = chips.iter().filter(|chip| !chip.place.is_unpublished()).count();
        if lost > 0 {
            sheet.mark(link.above(), Tone::Bad, &lost_in_outage(lost));
        } else if chips.iter().any(|chip| chip.in_outbox) {
            sheet.mark(link.above(), Tone::Plain, "outage: rows wait");
            sheet.station(link, sentences::RELAY);
        }
        if sent > 0 {
            sheet.trail(Tone::Good, link.entry(), link.exit());
        } else {
            sheet.dashed_trail(if lost > 0 { Tone::Bad } else { Tone::Plain }, link.entry(), link.centre());
        }
        if self.is_back && sent + lost > 0 {
            sheet.mark(link.below(), if lost > 0 { Tone::Bad } else { Tone::Good }, &sent_afterwards(sent));
        }
    }
}

/// The events of an order whose publish failed.
fn lost_in_outage(count: usize) -> String {
    format!("outage: {count} lost")
}

/// The events of an order that the broker has got after its outage.
fn sent_afterwards(count: usize) -> String {
    format!("later: {count} sent")
}

/// An event that has reached the broker.
fn sent_text(event: EventName) -> String {
    format!("{}: sent", event.status())
}

/// An order that has no row in the view.
fn missing_order(order: u64) -> String {
    format!("#{order} is missing")
}
