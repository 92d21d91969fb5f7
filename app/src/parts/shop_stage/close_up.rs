//! Defines a close-up: a drawing of the few parts that a scene is about, in which each attempt leaves a labelled trail.
//!
//! A close-up names its columns and rows (`grid`), and puts shapes into their cells (`shapes`).

mod grid;
mod order;
mod shapes;

pub mod buyers;
pub mod copies;
pub mod dead_letter;
pub mod dual_write;
pub mod lock_service;
pub mod outage;
pub mod overtaking;
pub mod payment;
pub mod race;
pub mod read_back;
pub mod replay;
pub mod retry;
pub mod writers;

use self::grid::Cell;
use self::shapes::Sheet;
use super::layout::Zone;
use super::picture::{Picture, Request};
use super::scene::{OrderStep, Scene};
use super::script::Draw;
use crate::words::dashboard::stage::{self as words, Tone, labels};

/// One kind of close-up.
#[derive(Debug)]
pub struct CloseUp {
    /// The parts of the shop that the close-up enlarges.
    pub zones: &'static [Zone],
    /// Removes the steps that the close-up has no place for.
    pub select: fn(&Scene, &mut Vec<OrderStep<'_>>),
    pub draw: Draw,
}

/// Keeps the steps from a request to its response.
fn select_requests(_: &Scene, steps: &mut Vec<OrderStep<'_>>) {
    steps.retain(|played| !played.is_of_event());
}

/// Draws the stock row with what the orders have sold, so that a lost update can be counted.
fn sales(sheet: &mut Sheet, cell: Cell, scene: &Scene, picture: &Picture) {
    let Some(stock) = picture.stock() else { return sheet.stock(cell, None, "", None) };
    let total = scene.sales(picture);
    let are_all_drawn = picture.requests.len() as u64 >= scene.order_count();
    let sold = total.map(|total| total.sold).or(are_all_drawn.then(|| picture.sold()));
    let damage = stock.has_lost_update.then_some(words::LOST_UPDATE);
    sheet.stock(cell, Some(stock), &labels::sold(stock.first_amount, sold), damage);
    if let Some(total) = total.filter(|total| total.refused > 0 && damage.is_none()) {
        sheet.note(cell.below(), Tone::Plain, &labels::refused(total.refused));
    }
}

const fn tone_of_write(request: &Request) -> Tone {
    if request.has_overwritten { Tone::Bad } else { Tone::Good }
}
