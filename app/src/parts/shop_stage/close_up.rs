//! Draws the inside of the order service when it fills the stage, with parts that appear only while they matter.
//!
//! A close-up has x from 84 to 880 and y from 24 to 258; on a phone, x from 0 to 360 and y from 38 to 408.

pub mod attempts;
pub mod lock_service;
pub mod payment;
pub mod replicas;
pub mod writers;

use lab::shop::StepKind;

use super::layout::{Area, Both, Point, at};
use super::picture::{Picture, Request};
use super::sprite::{Sprite, stock_card};
use crate::words::dashboard::stage::{self as words, Tone};

/// The point from which requests enter.
const DOOR: Both<Point> = at((40, 141), (180, 8));
/// The centre of the stock row, and the point at which writes reach it.
const STOCK: Both<Point> = at((766, 141), (180, 358));
const STOCK_EDGE: Both<Point> = STOCK.moved((-116, 0), (0, -32));

/// A rectangle from its top left corner and its size.
const fn area(corner: Both<Point>, size: Both<Point>) -> Both<Area> {
    Both {
        wide: Area::new(corner.wide.x, corner.wide.y, size.wide.x, size.wide.y),
        narrow: Area::new(corner.narrow.x, corner.narrow.y, size.narrow.x, size.narrow.y),
    }
}

/// Draws the stock row with what the drawn requests have sold, so that a lost update can be counted.
fn sales(picture: &Picture) -> Vec<Sprite> {
    let detail = picture.stock().map(|stock| words::sold(stock.first_amount, picture.sold()));
    let mut sprites = stock_card(picture.stock(), &detail.unwrap_or_default(), None, STOCK);
    let refused = picture.requests.iter().filter(|request| request.last == StepKind::SoldOut).count();
    if refused > 0 {
        sprites.push(Sprite::label(Tone::Plain, &words::refused(refused), STOCK.moved((0, 44), (0, 40))));
    }
    sprites
}

const fn tone_of_write(request: &Request) -> Tone {
    if request.has_overwritten { Tone::Bad } else { Tone::Good }
}

/// The requests whose last step is of a kind, in the order in which they took it.
fn queue<'a>(requests: &[&'a Request], kind: StepKind) -> Vec<&'a Request> {
    let mut queue: Vec<&Request> = Vec::new();
    for request in requests.iter().filter(|request| request.last == kind) {
        queue.insert(queue.partition_point(|other| other.last_seq < request.last_seq), request);
    }
    queue
}
