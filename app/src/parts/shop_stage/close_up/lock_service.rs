//! Draws the lock service: each lease with its holder, and the holder's write on its way through the fence.

use lab::shop::{StepKind, Stock};

use super::{DOOR, STOCK_EDGE, area, sales, tone_of_write};
use crate::parts::shop_stage::layout::{Both, Point, at, nth};
use crate::parts::shop_stage::picture::{Lease, Picture};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::sprite::Sprite;
use crate::words::dashboard::stage::{self as words, Tone};

/// The leases that are drawn: the paused holder's, the next holder's, and that of the retry.
const LINES: usize = 3;

/// The centre of the holder's chip in a line.
fn holder_at(line: usize) -> Both<Point> {
    let line = nth(line, LINES - 1);
    at((336, 88 + 68 * line), (62 + 118 * line, 152))
}

pub fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let mut sprites = sales(picture);
    sprites.push(Sprite::boxed(
        "is-part",
        words::LOCK_SERVICE,
        area(at((84, 24), (0, 40)), at((172, 234), (360, 72))),
    ));
    sprites.extend(fence(scene, picture));
    let leases = &picture.leases[picture.leases.len().saturating_sub(LINES)..];
    for (line, lease) in leases.iter().enumerate() {
        sprites.extend(grant(lease, holder_at(line)));
        sprites.extend(attempt(lease, leases.get(line + 1), line));
    }
    let is_new = |order| picture.leases.iter().all(|lease| lease.holder.order != order);
    if let Some(request) =
        picture.requests.iter().find(|request| is_new(request.order) && leases.len() < LINES)
    {
        let chip = holder_at(leases.len());
        sprites.push(Sprite::request(request.order, "queue", chip).coming_from(DOOR));
        if request.has_waited && !request.has_ended() {
            sprites.push(Sprite::mark(Tone::Plain, words::WAITS_FOR_LOCK, chip.moved((100, 0), (0, 28))));
        }
    }
    sprites
}

fn fence(scene: &Scene, picture: &Picture) -> [Sprite; 2] {
    // A holder raises the fence with the statement that reads the row.
    let raised = picture.leases.iter().rfind(|lease| lease.holder.read.is_some());
    let (tone, text) = match raised {
        _ if scene.protections.stock == Stock::UnfencedLock => (Tone::Bad, words::NO_FENCE.to_owned()),
        Some(lease) => (Tone::Good, words::fence(lease.token)),
        None => (Tone::Good, words::FENCE.to_owned()),
    };
    [
        Sprite::boxed("is-bar", "", area(at((590, 46), (0, 274)), at((7, 210), (360, 6)))).toned(tone),
        Sprite::label(tone, &text, at((594, 33), (50, 312))),
    ]
}

/// Draws a lease as the lock service sees it.
fn grant(lease: &Lease, holder: Both<Point>) -> [Sprite; 2] {
    let (tone, state) = match (lease.has_expired, lease.is_in_use()) {
        (true, _) => (Tone::Bad, words::LEASE_EXPIRED),
        (false, true) => (Tone::Good, words::LEASE_HELD),
        (false, false) => (Tone::Plain, words::LEASE_RELEASED),
    };
    [
        Sprite::label(tone, &words::lease(lease.token, state), holder.moved((-166, -14), (0, -72))),
        Sprite::boxed("is-lease", "", area(holder.moved((-240, -2), (-52, -60)), at((148, 10), (104, 9))))
            .toned(tone),
    ]
}

/// Draws what the holder does under a lease.
fn attempt(lease: &Lease, next: Option<&Lease>, line: usize) -> Vec<Sprite> {
    let (holder, chip) = (&lease.holder, holder_at(line));
    let mut sprites = vec![Sprite {
        key: format!("holder-{}", lease.token),
        text: words::holder(holder.order, lease.token),
        ..Sprite::request(holder.order, "lock", chip)
    }];
    let above = chip.moved((0, -25), (0, -23));
    if holder.last == StepKind::Paused {
        sprites.push(Sprite::mark(Tone::Plain, words::PAUSED, above));
    } else if lease.has_expired {
        sprites.push(Sprite::label(Tone::Bad, words::WOKE_UP, above));
    } else if holder.has_conflicted {
        sprites.push(Sprite::label(Tone::Plain, words::RETRIES, above));
    }
    sprites.extend(holder.read.map(|row| {
        Sprite::label(Tone::Plain, &words::read_amount(row.amount), chip.moved((92, 0), (0, 25)))
    }));
    let (tail, mark) = (chip.moved((124, 0), (0, 38)), chip.moved((182, 0), (0, 70)));
    if let Some(row) = holder.wrote {
        let (tone, side, passed) =
            (tone_of_write(holder), nth(line, LINES) - 1, chip.moved((270, 0), (0, 134)));
        sprites.extend([
            Sprite::arrow(tone, tail, passed).with_class("is-headless", true),
            Sprite::arrow(tone, passed, STOCK_EDGE.moved((0, 15 * side), (36 * side, 0))),
            Sprite::mark(tone, &words::wrote(row.amount), mark),
        ]);
    } else if holder.last == StepKind::Conflict {
        sprites.push(Sprite::arrow(Tone::Bad, tail, chip.moved((252, 0), (0, 120))));
        sprites.push(Sprite::mark(Tone::Bad, words::REJECTED, mark));
        if let Some(next) = next.filter(|_| lease.has_expired) {
            let reason = words::older_token(lease.token, next.token);
            sprites.push(
                Sprite::label(Tone::Bad, &reason, mark.moved((0, -25), (0, 22)))
                    .with_class("has-ground", true),
            );
        }
    }
    sprites
}
