//! Draws two orders for one stock row, with a line for each attempt: its read, and what became of its write.

use lab::shop::{StepKind, Stock, StockRow};

use super::{DOOR, STOCK, STOCK_EDGE, sales, tone_of_write};
use crate::parts::shop_stage::layout::{Both, Point, at, nth};
use crate::parts::shop_stage::picture::{Picture, Request};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::sprite::Sprite;
use crate::words::dashboard::stage::{self as words, Tone};

/// The orders that fit.
pub const ORDERS: usize = 2;
/// One attempt of each order, and one retry.
const LINES: usize = ORDERS + 1;

/// The place of one attempt.
#[derive(Clone, Copy)]
struct Line {
    /// -1, 0 or 1, from the first line to the last.
    side: i32,
    shows_version: bool,
}

pub fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (shows_version, mut sprites) = (scene.protections.stock == Stock::Optimistic, sales(picture));
    if let Some(stock) = picture.stock().filter(|_| shows_version) {
        sprites.push(Sprite::label(
            Tone::Plain,
            &words::version(stock.row.version),
            STOCK.moved((0, 44), (0, 40)),
        ));
    }
    let line = |index| Line { side: nth(index, LINES - 1) - 1, shows_version };
    let winner = scene
        .steps()
        .iter()
        .find(|played| played.step.kind == StepKind::Committed)
        .map(|played| played.order);
    for request in picture.requests.iter().take(ORDERS) {
        if Some(request.order) == winner {
            sprites.extend(line(0).attempt(request));
            continue;
        }
        let is_retry = request.has_conflicted && request.retries > 0;
        if is_retry {
            sprites.extend(line(1).failed_attempt(request, line(2)));
        }
        sprites.extend(line(if is_retry || !shows_version { 2 } else { 1 }).attempt(request));
    }
    sprites
}

impl Line {
    const fn chip(self) -> Both<Point> {
        at((140, 141 + 72 * self.side), (180 + 120 * self.side, 84))
    }

    const fn tail(self) -> Both<Point> {
        self.chip().moved((180, 0), (0, 46))
    }

    const fn mark(self) -> Both<Point> {
        self.chip().moved((320, 0), (0, 120))
    }

    fn read(self, row: StockRow) -> Sprite {
        let text = if self.shows_version {
            words::read_row(row.amount, row.version)
        } else {
            words::read_amount(row.amount)
        };
        Sprite::label(Tone::Plain, &text, self.chip().moved((106, 0), (0, 28)))
    }

    fn attempt(self, request: &Request) -> Vec<Sprite> {
        let mut sprites = vec![Sprite::request(request.order, "service", self.chip()).coming_from(DOOR)];
        sprites.extend(request.read.map(|row| self.read(row)));
        if request.has_waited {
            let text = if request.read.is_none() { words::WAITS_FOR_LOCK } else { words::WAITED_FOR_LOCK };
            sprites.push(Sprite::mark(Tone::Plain, text, self.chip().moved((10, -27), (0, -26))));
        }
        if let Some(row) = request.wrote {
            let (tone, bend) = (tone_of_write(request), self.chip().moved((420, 0), (0, 176)));
            sprites.extend([
                Sprite::arrow(tone, self.tail(), bend).with_class("is-headless", true),
                Sprite::arrow(tone, bend, STOCK_EDGE.moved((0, 15 * self.side), (36 * self.side, 0))),
                Sprite::mark(tone, &words::wrote(row.amount), self.mark()),
            ]);
        } else if request.last == StepKind::Conflict {
            sprites.extend(self.conflict());
        }
        sprites
    }

    fn conflict(self) -> [Sprite; 2] {
        [
            Sprite::arrow(Tone::Bad, self.tail(), self.mark()).with_class("is-headless", true),
            Sprite::mark(Tone::Bad, words::CONFLICT, self.mark()),
        ]
    }

    /// Draws an attempt that met a conflict, and the way back to the start of its retry.
    fn failed_attempt(self, request: &Request, retry: Self) -> Vec<Sprite> {
        let (turn, start) =
            (self.mark().moved((-10, 14), (26, -12)), retry.chip().moved((34, -16), (-40, 42)));
        let mut sprites = vec![
            Sprite::new("shop-chip is-request is-ghost", &words::number_of(request.order), self.chip()),
            Sprite::arrow(Tone::Plain, turn, start).with_class("is-dashed", true),
            Sprite::mark(Tone::Plain, words::RETRY, turn.moved((-138, 21), (26, -31))),
        ];
        sprites.extend(request.stale_read.map(|row| self.read(row)));
        sprites.extend(self.conflict());
        sprites
    }
}
