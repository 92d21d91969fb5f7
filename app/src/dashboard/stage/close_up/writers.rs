//! Draws the writers, each with the queue for its products and the time that an order took there.

use model::shop::{HOT_KEY_ORDERS, StepKind, WRITERS};

use super::grid::{Cell, Column, Grid, Row, Size};
use super::shapes::Sheet;
use super::{CloseUp, sales, select_requests};
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{Picture, Request};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::Subject;
use crate::dashboard::stage::sentences::{self, Tone, writer};
use crate::dashboard::stage::sprite::Sprite;
use crate::dashboard::text::number;

pub const QUEUES: CloseUp = CloseUp { zones: &[Zone::Service], select: select_requests, draw };

/// A queue of this length is drawn as a backlog. A shorter wait is behind background orders, which are not drawn.
const BACKLOG_MIN: u32 = 4;

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    // A burst is about the stock row, and a hot key about the other products.
    let (mut sheet, is_burst) = (Sheet::default(), scene.subject() == Subject::Race);
    let [tail, head, writer, outcome, stock] = Grid::WHOLE.columns([
        if is_burst { Size::WORD } else { Size::TABLE }.titled(),
        Size::LABEL,
        Size::TABLE,
        Size::LABEL,
        Size::TABLE.titled().when(is_burst),
    ]);
    let (lane, gap) = (Size::TRAIL.titled(), Size::GAP);
    let [first, _, second, _, third, _, last] = Grid::WHOLE.rows([lane, gap, lane, gap, lane, gap, lane]);
    let rows: [Row; WRITERS as usize] = [first, second, third, last];
    if is_burst {
        sales(&mut sheet, stock.at(first.to(last)), scene, picture);
    }
    let hot_product = picture.requests.first().map_or("", |request| &request.product);
    for (index, row) in (0..).zip(rows) {
        let requests = picture.requests.iter().filter(|request| request.writer == Some(index));
        let done = requests.clone().filter(|request| request.has_ended()).count();
        let (hot, others): (Vec<_>, Vec<_>) = requests.partition(|request| request.product == hot_product);
        let (neighbour, outcome) = (others.first(), outcome.at(row));
        let has_backlog = neighbour.is_some_and(|request| request.ahead >= BACKLOG_MIN);
        let products: Vec<_> =
            hot.first().into_iter().chain(neighbour).map(|it| it.product.as_str()).collect();
        let tone = if has_backlog { Tone::Bad } else { Tone::Plain };
        sheet.lane(tail.to(head).at(row), tone, &queue_for(&products));
        sheet.station(writer.at(row), &writer_done(index, done));
        if scene.is_unplayed(picture) {
            sheet.plan(&[(head.at(row), "its orders")], writer.at(row).centre());
            sheet.note(outcome, Tone::Plain, "one at a time");
        }
        backlog(&mut sheet, head, row, &hot);
        if !is_burst && !hot.is_empty() {
            sheet.station(head.at(row).above(), &hot_orders(hot.len(), hot_product));
        }

        let took_ms = |product: &str| scene.findings.slowest_ms.get(product).copied();
        if let Some(request) = neighbour {
            let cell = if hot.is_empty() { head } else { tail }.at(row);
            sheet.request(
                cell,
                request.order,
                place(request),
                &labels::order_for(request.order, &request.product),
            );
            if request.wrote.is_some() {
                sheet.trail(tone, head.at(row).exit(), outcome.centre());
                wait(&mut sheet, outcome, request, took_ms(&request.product));
            }
        } else if is_burst && done > 0 {
            sheet.trail(Tone::Good, head.at(row).exit(), outcome.exit());
            if let Some(ms) = took_ms(hot_product).filter(|_| scene.is_answered(picture)) {
                sheet.mark(outcome, Tone::Good, &slowest(ms));
            }
        }
    }
    sheet.sprites
}

const fn place(request: &Request) -> &'static str {
    match request.last {
        StepKind::Queued => "queue",
        _ if request.has_ended() => "service",
        _ => "writer",
    }
}

/// Draws a slim chip for each order of the busiest product. A finished order leaves its outline.
fn backlog(sheet: &mut Sheet, queue: Column, row: Row, requests: &[&Request]) {
    // The slot at the lane's edge stays empty.
    let slots = queue.split(requests.len().max(HOT_KEY_ORDERS as usize) + 1);
    for (request, slot) in requests.iter().zip(slots.iter().rev().skip(1)) {
        let chip = Sprite::request(request.order, place(request), slot.at(row).centre())
            .with_class("is-slim", true)
            .coming_from(queue.at(row).entry());
        sheet.put(slot.at(row), Sprite { text: String::new(), ..chip });
    }
}

/// Says how long the order of another product has waited.
fn wait(sheet: &mut Sheet, cell: Cell, request: &Request, took_ms: Option<u64>) {
    let (tone, reason) = if request.ahead >= BACKLOG_MIN {
        (Tone::Bad, waited_behind(request.ahead))
    } else {
        (Tone::Good, "no backlog".to_owned())
    };
    sheet.note(cell.above(), tone, &reason);
    sheet.mark(cell, tone, &took_ms.map_or_else(|| sentences::COMMITS.to_owned(), duration));
}

/// A writer, with the number of the scene's orders that it has finished.
fn writer_done(index: u8, done: usize) -> String {
    if done == 0 { writer(index) } else { format!("{}: {done} done", writer(index)) }
}

/// The products of a writer's queue.
fn queue_for(products: &[&str]) -> String {
    if products.is_empty() { "queue".to_owned() } else { format!("queue for {}", products.join(", ")) }
}

/// Names the slim chips in the hot product's queue.
fn hot_orders(count: usize, product: &str) -> String {
    format!("hot: {count} \u{d7} {product}")
}

/// The orders that a request found at its writer.
fn waited_behind(ahead: u32) -> String {
    format!("waited behind {ahead}")
}

/// The time from a request to its response.
fn duration(ms: u64) -> String {
    format!("{}\u{a0}ms", number(ms as f64))
}

/// The longest such time among several orders.
fn slowest(ms: u64) -> String {
    format!("within {}", duration(ms))
}
