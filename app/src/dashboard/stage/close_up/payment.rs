//! Draws an order that takes a unit and is declined, and the consumer whose compensation returns that unit.

use model::shop::{Publishing, StepKind};
use model::spec::names::OUTBOX;

use super::CloseUp;
use super::grid::{Cell, Grid, Size};
use super::shapes::Sheet;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, EventName, Tone};
use crate::dashboard::stage::sprite::Sprite;

const TAKES_UNIT: &str = "takes a unit, and commits";
const CANCELLED: &str = "cancelled";

pub const PAYMENT: CloseUp = CloseUp {
    zones: &[Zone::Service, Zone::Broker, Zone::Consumers],
    select: |_, steps| steps.retain(|played| !played.is_of_event() || played.step.cancelled),
    draw,
};

/// How often the unit was returned.
pub fn returns(picture: &Picture) -> usize {
    picture.events.iter().filter(|chip| chip.last == StepKind::Compensated).count()
}

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, part) = (Sheet::default(), Size::TRAIL.titled());
    let [source, _, transit, _, handling, _, table] = Grid::WHOLE.columns([
        Size::LABEL.titled(),
        Size::ARROW,
        Size::TABLE.titled(),
        Size::ARROW,
        Size::LABEL.titled(),
        Size::ARROW,
        Size::TABLE.titled(),
    ]);
    let [taking, _, paying, _, undoing] =
        Grid::WHOLE.rows([Size::LINE.titled(), Size::ARROW, part, Size::ARROW, part]);
    let (service, payment, take) = (source.at(taking), source.at(paying), transit.to(handling).at(taking));
    let (outbox, broker, consumer) = (transit.at(paying), transit.at(undoing), handling.at(undoing));
    sheet.part(service, labels::SERVICE);
    sheet.part(payment, "payment (simulated)");
    if scene.protections.publishing == Publishing::AfterCommit {
        sheet.part(outbox, labels::IN_MEMORY);
    } else {
        sheet.table(outbox, Tone::Plain, OUTBOX);
    }
    sheet.lane(broker, Tone::Plain, labels::BROKER);
    sheet.part(consumer, labels::CONSUMER);
    if scene.is_unplayed(picture) {
        sheet.starting_stock(table.at(taking.to(undoing)));
        sheet.plan(&[(service, labels::ORDER), (take, TAKES_UNIT)], table.at(taking).entry());
        sheet.mark(payment, Tone::Plain, "will decline");
        sheet.plan(&[(outbox, CANCELLED)], broker.top());
        sheet.plan(&[(broker, CANCELLED)], consumer.centre());
        return sheet.sprites;
    }
    let cancelled =
        picture.events.iter().find(|chip| chip.is_cancelled && picture.request(chip.order).is_some());
    let is_stranded = returns(picture) == 0
        && cancelled.is_some_and(|chip| matches!(chip.place, Place::Applied | Place::Lost));
    stock(&mut sheet, table.at(taking.to(undoing)), picture, is_stranded);

    let Some(request) = picture.requests.first() else { return sheet.sprites };
    if request.wrote.is_none() {
        sheet.request(service, request.order, "stock", &sentences::number_of(request.order));
        if request.has_ended() {
            sheet.mark(take, Tone::Plain, labels::refusal(request.last));
        }
        return sheet.sprites;
    }
    sheet.request(service, request.order, "service", &EventName::new(request.order, 1).chip(false));
    sheet.trail(Tone::Plain, service.centre(), table.at(taking).entry());
    sheet.station(take, TAKES_UNIT);
    if request.last == StepKind::Declined {
        sheet.trail(Tone::Plain, service.bottom(), payment.top());
        sheet.mark(payment, Tone::Bad, sentences::DECLINED);
    }

    let Some(chip) = cancelled else { return sheet.sprites };
    let name = chip.name().chip(false);
    sheet.trail(Tone::Plain, payment.exit(), outbox.entry());
    if chip.place.is_unpublished() {
        sheet.event(outbox, chip, &name);
        sheet.note(outbox.below(), Tone::Plain, if is_stranded { sentences::LOST } else { "not sent yet" });
        return sheet.sprites;
    }
    sheet.imprint(outbox, chip.order, &name);
    sheet.note(outbox.below(), Tone::Plain, "by the service");
    sheet.trail(Tone::Plain, outbox.bottom(), broker.top());
    if chip.place.is_in_broker() {
        sheet.event(broker, chip, &name);
        return sheet.sprites;
    }
    sheet.imprint(broker, chip.order, &name);
    sheet.trail(Tone::Plain, broker.centre(), consumer.entry());
    sheet.put(consumer, Sprite::event(chip, &name, consumer.centre()).with_class("is-in-front", true));
    if returns(picture) > 0 {
        sheet.trail(Tone::Good, consumer.centre(), table.at(undoing).entry());
        sheet.mark(consumer.below(), Tone::Good, "returns unit");
    } else if is_stranded {
        sheet.mark(consumer.below(), Tone::Bad, "no undo");
    }
    sheet.sprites
}

fn stock(sheet: &mut Sheet, cell: Cell, picture: &Picture, is_stranded: bool) {
    let mut amounts = Vec::new();
    if let Some((stock, taken)) =
        picture.stock().zip(picture.requests.first().and_then(|request| request.wrote))
    {
        amounts.extend([stock.first_amount, taken.amount]);
        amounts.extend((returns(picture) > 0).then_some(stock.row.amount));
    }
    let history = labels::history(amounts.iter().chain(&picture.repaired.stock).map(i64::to_string));
    if let Some((stock, amount)) = picture.stock().zip(picture.repaired.stock) {
        return sheet.repaired_stock(cell, &stock.product, amount, &history);
    }
    let damage =
        is_stranded.then_some("unit stranded").or((returns(picture) > 1).then_some("returned twice"));
    sheet.stock(cell, picture.stock(), &history, damage);
}
