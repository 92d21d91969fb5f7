//! Draws a buyer who writes to `orders` and reads from `order_view`, and the event that has to get there first.

use model::shop::StepKind;
use model::spec::names::{ORDERS, VIEW};

use super::CloseUp;
use super::grid::{Cell, Grid, Size};
use super::order::{self, select_main};
use super::shapes::Sheet;
use crate::dashboard::stage::labels::{CONSUMER, ORDER, READ, WRITE, refusal};
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{Picture, Place};
use crate::dashboard::stage::scene::{OrderStep, Scene};
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

const PLACED: u8 = 1;

pub const WITH_LAG: CloseUp = CloseUp {
    zones: &[Zone::Service, Zone::Outbox, Zone::Relay, Zone::Broker, Zone::Consumers, Zone::Results],
    select,
    draw: |scene, picture| draw(scene, picture, false),
};
pub const IN_OUTAGE: CloseUp = CloseUp { draw: |scene, picture| draw(scene, picture, true), ..WITH_LAG };

/// Keeps the request, its first event and the read. A read that gives up ends the explanation.
fn select(scene: &Scene, steps: &mut Vec<OrderStep<'_>>) {
    select_main(scene, steps);
    let end =
        scene.all_steps().find(|step| step.kind == StepKind::ViewTimedOut).map_or(u64::MAX, |step| step.seq);
    steps.retain(|played| played.step.version <= Some(PLACED) && played.step.seq <= end);
}

fn draw(scene: &Scene, picture: &Picture, is_cut: bool) -> Vec<Sprite> {
    let mut sheet = Sheet::default();
    let [buyer, call, tables, _, transport] = Grid::WHOLE.columns([
        Size::TABLE.titled(),
        Size::LABEL,
        Size::TABLE.titled(),
        Size::ARROW,
        Size::TABLE.titled(),
    ]);
    let [write, between, read] = Grid::WHOLE.rows([Size::TRAIL.titled(), Size::RETURN, Size::TRAIL.titled()]);
    let (source, view, queue, consumer) =
        (tables.at(write), tables.at(read), transport.at(write), transport.at(read));
    sheet.part(buyer.at(write.to(read)), "buyer");
    sheet.table(source, Tone::Plain, ORDERS);
    sheet.table(view, Tone::Plain, VIEW);
    sheet.lane(queue, Tone::Plain, "on its way");
    sheet.part(consumer, CONSUMER);
    if scene.is_unplayed(picture) {
        sheet.plan(&[(buyer.at(write), ORDER), (call.at(write), WRITE)], source.entry());
        sheet.plan(&[(buyer.at(read), "My orders"), (call.at(read), READ)], view.entry());
        sheet.plan(&[(queue, sentences::EVENT)], consumer.top());
        sheet.no_rows(source);
        sheet.no_rows(view);
    }

    let order = scene.main_order().unwrap_or_default();
    let Some(request) = picture.request(order) else { return sheet.sprites };
    sheet.request(buyer.at(write), order, "service", &sentences::order(order));
    let Some(chip) = picture.event(order, PLACED) else {
        if request.has_ended() {
            sheet.mark(call.at(write), Tone::Plain, refusal(request.last));
        }
        return sheet.sprites;
    };
    let name = chip.name().chip(true);
    sheet.trail(Tone::Good, buyer.at(write).exit(), source.entry());
    sheet.mark(call.at(write), Tone::Good, "1. writes");
    sheet.row(source, format!("order-{order}"), order, &name, false);
    sheet.dashed_trail(Tone::Plain, source.exit(), queue.entry());

    let is_delivered = chip.has_taken(StepKind::Delivered);
    if is_delivered {
        sheet.imprint(queue, order, &name);
        sheet.dashed_trail(Tone::Plain, queue.bottom(), consumer.top());
    } else if is_cut && chip.place.is_unpublished() {
        sheet.mark(transport.at(between), Tone::Bad, "broker down");
    }
    if chip.place == Place::Applied {
        sheet.event(view, chip, &name);
        sheet.dashed_trail(Tone::Plain, consumer.entry(), view.exit());
        let is_late = picture.read.as_ref().is_some_and(|read| read.kind == StepKind::ViewMissed);
        sheet.station(consumer, if is_late { "3. too late" } else { "3. applies it" });
        if is_late {
            sheet.note(view.below(), Tone::Bad, "after the read");
        }
        order::view_row(&mut sheet, view, picture, order, true);
    } else {
        sheet.event(if is_delivered { consumer } else { queue }, chip, &name);
        sheet.note(view, Tone::Plain, "no row");
    }
    draw_read(&mut sheet, picture, buyer.at(read), call.at(read));
    sheet.sprites
}

/// Draws the read's trail, and the answer on the buyer's screen.
fn draw_read(sheet: &mut Sheet, picture: &Picture, screen: Cell, call: Cell) {
    let Some(read) = &picture.read else { return };
    let waited = format!("2. waited {:.1} s", f64::from(read.wait_ms.unwrap_or(0)) / 1_000.0);
    let (tone, step, answer) = match read.kind {
        StepKind::ViewMissed => (Tone::Bad, "2. reads: no row", "No orders yet"),
        StepKind::ViewFound => (Tone::Good, waited.as_str(), "1 order"),
        StepKind::ViewTimedOut => (Tone::Plain, waited.as_str(), "503: try later"),
        _ => (Tone::Plain, "2. waits for v1", "Loading\u{2026}"),
    };
    sheet.trail(tone, call.exit(), screen.exit());
    sheet.mark(call, tone, step);
    sheet.note(screen.above(), Tone::Plain, "My orders");
    sheet.mark(screen, tone, answer);
}
