//! Draws a picture of the whole shop: the requests, the events on their way, and the rows that they write.

mod events;
mod requests;

use model::shop::Process;

pub use self::events::stall_mark;
pub use self::requests::STOCK_LINES;

use super::layout::{Plan, Spot, TABLE_ROWS};
use super::picture::{Crash, Picture, Tables};
use super::scene::Scene;
use super::sentences::{self, EventName, Tone};
use super::sprite::Sprite;

pub fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let plan = scene.plan(picture);
    let mut sprites = requests::draw(scene, plan, picture);
    sprites.extend(events::draw(scene, plan, picture));
    sprites.extend(rows(scene, plan, &picture.tables));
    if let Some(Crash { process, consumer }) = picture.crashed {
        let at = match process {
            Process::Service => plan.point(Spot::ServiceExit),
            Process::Relay => events::above(plan.point(Spot::Relay)),
            Process::Consumer => events::above(plan.point(Spot::Consumer(consumer))),
        };
        sprites.push(Sprite::mark(Tone::Bad, "crash", at));
    }
    sprites
}

fn rows(scene: &Scene, plan: Plan, tables: &Tables) -> Vec<Sprite> {
    let row = |key: String, order: u64, text: &str, spot, is_wrong| {
        let is_earlier = scene.traces.iter().all(|trace| trace.order_id != order);
        Sprite { key, ..Sprite::new("shop-row", text, plan.point(spot)) }
            .of_order(order)
            .with_class("is-earlier", is_earlier)
            .with_class("is-wrong", is_wrong)
    };
    let mut sprites = Vec::new();
    for (index, view) in tables.views.iter().take(TABLE_ROWS).enumerate() {
        let event = EventName { order: view.order, version: view.version, is_cancelled: view.is_cancelled };
        let (key, text) = (format!("view-{}", view.order), event.chip(plan.has_buffer));
        sprites.push(row(key, view.order, &text, Spot::View(index), view.is_wrong()));
    }
    for (index, shipment) in tables.shipments.iter().take(TABLE_ROWS).enumerate() {
        let count = tables.shipments_of(shipment.order);
        let nth = tables.shipments[index..].iter().filter(|other| other.order == shipment.order).count();
        let (key, text) =
            (format!("shipment-{}", shipment.id), sentences::shipment(shipment.order, nth, count));
        sprites.push(row(key, shipment.order, &text, Spot::Shipment(index), count > 1));
    }
    sprites
}
