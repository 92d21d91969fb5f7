//! Draws the replicas of the order service: each with its mutex, its queue, its holder and its last write.

use lab::shop::StepKind;

use super::{DOOR, STOCK_EDGE, area, queue, sales, tone_of_write};
use crate::parts::shop_stage::layout::{Both, Point, at, nth};
use crate::parts::shop_stage::picture::{Picture, Request};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::sprite::Sprite;
use crate::words::dashboard::stage::{self as words, Tone};

/// The chips that fit in front of a mutex.
const QUEUE_SLOTS: usize = 3;

/// The number of replicas in a scene.
pub fn count(scene: &Scene) -> u8 {
    if scene.replicas > 1 || scene.all_steps().any(|step| step.replica > Some(0)) { 2 } else { 1 }
}

pub fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (count, mut sprites) = (count(scene), sales(picture));
    for index in 0..count {
        // -1 and 1 for two replicas, and 0 for one.
        let side = 2 * i32::from(index) + 1 - i32::from(count);
        let corner = at((84, 85 + 61 * side), (92 + 92 * side, 40));
        let requests: Vec<_> =
            picture.requests.iter().filter(|request| request.replica == Some(index)).collect();
        sprites.push(Sprite::boxed(
            "is-part",
            &words::replica(index),
            area(corner, at((490, 112), (176, 236))),
        ));
        sprites.extend(mutex(&requests, corner));
        if let Some(last) = queue(&requests, StepKind::Committed).last() {
            let (tone, chip) = (tone_of_write(last), corner.moved((278, 88), (48, 184)));
            sprites.extend(reader(last, "service", chip));
            sprites
                .extend(last.wrote.map(|row| {
                    Sprite::mark(tone, &words::wrote(row.amount), chip.moved((156, 0), (40, 32)))
                }));
            sprites.push(Sprite::arrow(
                tone,
                corner.moved((490, 88), (88, 236)),
                STOCK_EDGE.moved((0, 12 * side), (40 * side, 0)),
            ));
        }
    }
    sprites
}

fn mutex(requests: &[&Request], corner: Both<Point>) -> Vec<Sprite> {
    let holder = requests
        .iter()
        .filter(|request| matches!(request.last, StepKind::Locked | StepKind::Read))
        .max_by_key(|request| request.last_seq);
    let mut sprites = vec![
        Sprite::boxed("is-bar", "", area(corner.moved((226, 32), (10, 114)), at((6, 72), (156, 5)))),
        Sprite::new("shop-note is-lock has-sign", words::MUTEX, corner.moved((222, 17), (56, 101))),
    ];
    if let Some(holder) = holder {
        sprites.extend(reader(holder, "mutex", corner.moved((278, 52), (48, 142))));
    }
    let waiting = queue(requests, StepKind::Waited);
    for (index, request) in waiting.iter().take(QUEUE_SLOTS).enumerate() {
        let slot = nth(index, QUEUE_SLOTS);
        sprites.push(
            Sprite::request(
                request.order,
                "queue",
                corner.moved((184 - 66 * slot, 52), (144 - 56 * slot, 70)),
            )
            .coming_from(DOOR),
        );
    }
    if !waiting.is_empty() {
        sprites.push(Sprite::label(
            Tone::Plain,
            &words::waiting(waiting.len()),
            corner.moved((118, 84), (88, 44)),
        ));
    }
    sprites
}

/// Draws a request with the amount that it has read.
fn reader(request: &Request, place: &'static str, at: Both<Point>) -> Vec<Sprite> {
    let mut sprites = vec![Sprite::request(request.order, place, at).coming_from(DOOR)];
    sprites.extend(
        request.read.map(|row| Sprite::note(&words::read_amount(row.amount), at.moved((40, 0), (38, 0)))),
    );
    sprites
}
