//! Draws an order's way from the stock to the payment, and the way back on which its compensation returns the unit.

use lab::shop::{Protection, StepKind};

use super::{DOOR, area};
use crate::parts::shop_stage::layout::at;
use crate::parts::shop_stage::picture::{EventChip, Picture, Place};
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::sprite::{Sprite, stock_card};
use crate::words::dashboard::stage::{self as words, EventName, Tone};

/// How often the unit was returned.
pub fn returns(picture: &Picture) -> usize {
    picture.events.iter().filter(|chip| chip.last == StepKind::Compensated).count()
}

pub fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let mut sprites = vec![Sprite::boxed(
        "is-part",
        words::PAYMENT,
        area(at((700, 84), (60, 320)), at((176, 114), (240, 76))),
    )];
    let request = picture.requests.first();
    let cancelled =
        picture.events.iter().rfind(|chip| chip.is_cancelled && picture.request(chip.order).is_some());
    let is_stranded = returns(picture) == 0
        && cancelled.is_some_and(|chip| matches!(chip.place, Place::Applied | Place::Lost));
    sprites.extend(stock(picture, is_stranded));
    let Some(request) = request else { return sprites };
    if request.wrote.is_none() {
        sprites.push(Sprite::request(request.order, "stock", at((198, 90), (36, 78))).coming_from(DOOR));
        return sprites;
    }
    let (bend, placed) =
        (at((504, 72), (84, 214)), EventName { order: request.order, version: 1, is_cancelled: false });
    sprites.extend([
        Sprite::arrow(Tone::Plain, at((312, 124), (120, 110)), bend).with_class("is-headless", true),
        Sprite::arrow(Tone::Plain, bend, at((696, 120), (120, 316))),
        Sprite { text: placed.chip(false), ..Sprite::request(request.order, "service", bend) },
        Sprite::label(Tone::Plain, words::TAKES_UNIT, bend.moved((0, -28), (2, -26)))
            .with_class("has-ground", true),
    ]);
    if request.last == StepKind::Declined {
        sprites.push(Sprite::mark(Tone::Bad, words::DECLINED, at((788, 146), (180, 368))));
    }
    if let Some(chip) = cancelled {
        let has_undo =
            returns(picture) > 0 || !is_stranded && scene.protections.is_on(Protection::Compensation);
        sprites.extend(way_back(chip, has_undo, is_stranded));
    }
    sprites
}

fn stock(picture: &Picture, is_stranded: bool) -> Vec<Sprite> {
    let mut amounts = Vec::new();
    if let Some((stock, taken)) =
        picture.stock().zip(picture.requests.first().and_then(|request| request.wrote))
    {
        amounts.extend([stock.first_amount, taken.amount]);
        amounts.extend((returns(picture) > 0).then_some(stock.row.amount));
    }
    let damage =
        is_stranded.then_some(words::STRANDED).or((returns(picture) > 1).then_some(words::RETURNED_TWICE));
    stock_card(picture.stock(), &words::amounts(&amounts), damage, at((198, 141), (180, 78)))
}

/// Draws the event "cancelled". Only a compensation leads from it to the stock.
fn way_back(chip: &EventChip, has_undo: bool, is_stranded: bool) -> Vec<Sprite> {
    let bend = at((504, 210), (276, 214));
    let (position, note) = match chip.place {
        Place::Outbox => (at((616, 182), (252, 282)), words::IN_OUTBOX),
        Place::Lost => (bend, words::LOST),
        Place::Applied | Place::Dropped(_) | Place::Ignored(_) => (bend, ""),
        _ => (at((560, 196), (264, 250)), words::ON_ITS_WAY),
    };
    let tone = match chip.last {
        StepKind::Compensated => Tone::Good,
        _ if is_stranded => Tone::Bad,
        _ => Tone::Plain,
    };
    let mut sprites = vec![
        Sprite::arrow(tone, at((698, 162), (240, 318)), bend).with_class("is-dashed is-headless", true),
        Sprite::event(chip, &chip.name().chip(false), position)
            .with_class("is-in-front", true)
            .coming_from(at((788, 176), (240, 350))),
        Sprite::label(Tone::Plain, note, position.moved((14, 25), (56, 21))),
    ];
    if has_undo {
        sprites.push(Sprite::arrow(tone, bend, at((314, 160), (240, 112))).with_class("is-dashed", true));
    }
    if tone != Tone::Plain {
        let text = if has_undo { words::UNDO } else { words::NO_UNDO };
        sprites
            .push(Sprite::label(tone, text, bend.moved((0, 30), (-10, -52))).with_class("has-ground", true));
    }
    sprites
}
