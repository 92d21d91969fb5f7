//! Offers the console to a talk's clicker, which switches on the protections that the page's address names.
//!
//! An open comparison or flash sale makes its own offer instead.

use leptos::prelude::*;
use model::shop::{Ordering, Protection, Protections};

use super::{integrity, switches};
use crate::dashboard::compare::Compare;
use crate::dashboard::sale::SaleControl;
use crate::dashboard::scene::clicker::offer_on_shop;
use crate::dashboard::scene::race::{self, RaceControl};
use crate::dashboard::state::Shop;
use crate::dashboard::text::protections;
use crate::frame::clicker::{Control, Offer, Sentence, Step};
use crate::routes::address;

pub fn offer(shop: Shop, race: RaceControl, compare: Compare, sale: SaleControl) {
    let is_named = |protection: &Protection| address::initial_value(protection.name()).is_some();
    let named = StoredValue::new(Protection::ALL.iter().copied().filter(is_named).collect());
    let own_offer = move || {
        let (tone, text) = integrity::summary(shop);
        Offer {
            next: next_step(shop, named),
            sentence: Sentence { text, tone },
            controls: controls(shop, race),
            ..Offer::default()
        }
    };
    offer_on_shop(shop.connection, move || {
        compare.offer().or_else(|| sale.offer()).unwrap_or_else(own_offer)
    });
}

/// Each protection is switched on only once, so that a press which fails does not hold up the talk.
fn next_step(shop: Shop, named: StoredValue<Vec<Protection>>) -> Step {
    let Some(off) = named.get_value().into_iter().find(|protection| !shop.status.is_on(*protection)) else {
        return Step::Leave;
    };
    Step::own(format!("Switch on {}", protections::switch_name(off)), move || {
        named.update_value(|named| named.retain(|protection| *protection != off));
        shop.commands.switch(off, Protections::ON);
    })
}

fn controls(shop: Shop, race: RaceControl) -> Vec<Control> {
    let Shop { status, commands, .. } = shop;
    let switch = |&protection: &Protection| {
        let label = match protection {
            Protection::Stock => protections::stock_name(race::stock_to_switch(status.protections().stock)),
            _ => protections::switch_name(protection),
        };
        let flip = move || switches::flip(status, commands, protection);
        Control::new(format!("protection-{}", protection.name()), label, flip)
            .switched(status.is_on(protection))
    };
    let flip_buffer = move || switches::flip_buffer(status, commands);
    let buffer = Control::new("protection-buffer", protections::BUFFER, flip_buffer)
        .switched(status.protections().ordering == Ordering::Buffer);
    let buyers = if shop.playlist.shows_race() { race::buyer_controls(race) } else { Vec::new() };
    buyers.into_iter().chain(Protection::ALL.iter().map(switch)).chain([buffer]).collect()
}
