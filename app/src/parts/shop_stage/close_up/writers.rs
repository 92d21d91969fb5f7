//! Draws the writers, each with the queue for its products.

use lab::shop::{StepKind, WRITERS};

use super::{DOOR, STOCK_EDGE, area, queue, sales};
use crate::parts::shop_stage::layout::{Both, Point, at, nth};
use crate::parts::shop_stage::picture::{Picture, Request};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::script::Subject;
use crate::parts::shop_stage::sprite::Sprite;
use crate::words::dashboard::stage::{self as words, Tone};

/// The chips of the first product that fit into a queue.
const QUEUE_SLOTS: usize = 2;
/// A queue of this length is drawn as a backlog.
const BACKLOG_MIN: u32 = 4;

pub fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    // A burst is about the stock row, and a hot key about the waits.
    let is_burst = scene.subject() == Subject::Race;
    let mut sprites = if is_burst { sales(picture) } else { Vec::new() };
    let hot = picture.requests.first().map_or("", |request| &request.product);
    for index in 0..WRITERS {
        let row = i32::from(index);
        let corner = at((84, 44 + 59 * row), (0, 60 + row * if is_burst { 66 } else { 92 }));
        let requests: Vec<_> =
            picture.requests.iter().filter(|request| request.writer == Some(index)).collect();
        sprites.extend(lane(&requests, corner, is_burst));
        sprites.extend(chips(&requests, hot, corner));
        let done = requests.iter().filter(|request| request.has_ended()).count();
        sprites.push(Sprite::boxed(
            "is-writer",
            "",
            area(corner.moved((400, 0), (262, 0)), at((116, 34), (98, 32))),
        ));
        sprites.push(Sprite::label(
            Tone::Plain,
            &words::writer_done(index, done),
            corner.moved((458, -9), (308, -9)),
        ));
        if is_burst && done > 0 {
            sprites.push(Sprite::arrow(
                Tone::Good,
                corner.moved((518, 17), (256, 32)),
                STOCK_EDGE.moved((0, 0), (76, 0)),
            ));
        }
    }
    sprites
}

/// Draws a queue with its products and its length.
fn lane(requests: &[&Request], corner: Both<Point>, is_burst: bool) -> Vec<Sprite> {
    let mut products = Vec::new();
    for request in requests {
        if !products.contains(&request.product.as_str()) {
            products.push(request.product.as_str());
        }
    }
    let longest = requests.iter().map(|request| request.ahead).max().unwrap_or(0);
    let tone = if longest >= BACKLOG_MIN && !is_burst { Tone::Bad } else { Tone::Plain };
    let mut sprites = vec![
        Sprite::boxed("is-part", "", area(corner, at((388, 34), (256, 32)))).toned(tone),
        Sprite::note(&words::queue_for(&products), corner.moved((2, -9), (2, -9))),
    ];
    if longest >= BACKLOG_MIN && queue(requests, StepKind::Queued).is_empty() {
        sprites.push(Sprite::label(tone, &words::longest_queue(longest), corner.moved((194, 17), (128, 16))));
    }
    sprites
}

/// Draws the head of a queue, and the order at its writer. An order for another product than `hot` is always drawn.
fn chips(requests: &[&Request], hot: &str, corner: Both<Point>) -> Vec<Sprite> {
    let chip = |request: &Request, place, at| {
        let chip = Sprite::request(request.order, place, at).coming_from(DOOR);
        if request.product == hot {
            chip
        } else {
            Sprite { text: words::order_for(request.order, &request.product), ..chip }
        }
    };
    let (waiting, mut sprites) = (queue(requests, StepKind::Queued), Vec::new());
    let mut undrawn = 0;
    for (index, request) in waiting.iter().enumerate() {
        let slot = nth(index, QUEUE_SLOTS + 1);
        if request.product != hot {
            sprites.push(chip(request, "queue", corner.moved((322 - 85 * slot, 17), (204 - 52 * slot, 16))));
        } else if index < QUEUE_SLOTS {
            sprites.push(chip(request, "queue", corner.moved((354 - 62 * slot, 17), (230 - 49 * slot, 16))));
        } else {
            undrawn += 1;
        }
    }
    sprites.push(
        Sprite::label(Tone::Plain, &words::more(undrawn), corner.moved((198, 17), (126, 16)))
            .with_class("is-strong", true),
    );
    if let Some(current) = queue(requests, StepKind::Read).last() {
        sprites.push(chip(current, "writer", corner.moved((458, 17), (311, 16))));
    }
    if let Some(other) = requests.iter().find(|request| request.product != hot && request.wrote.is_some()) {
        // A short wait is behind background orders, which are not drawn.
        let (tone, wait) = if other.ahead >= BACKLOG_MIN {
            (Tone::Bad, words::waited_behind(other.ahead))
        } else {
            (Tone::Good, words::NO_BACKLOG.to_owned())
        };
        sprites.push(chip(other, "service", corner.moved((586, 17), (160, 48))));
        sprites.push(Sprite::mark(tone, &wait, corner.moved((726, 17), (290, 48))));
    }
    sprites
}
