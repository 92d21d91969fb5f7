//! Defines a close-up: a drawing of the few parts that a scene is about, in which each attempt leaves a labelled trail.
//!
//! A close-up names its columns and rows (`grid`), and puts shapes into their cells (`shapes`).

mod grid;
mod order;
mod shapes;

pub(crate) mod buyers;
pub(crate) mod copies;
pub(crate) mod dead_letter;
pub(crate) mod dual_write;
pub(crate) mod lock_service;
pub(crate) mod outage;
pub(crate) mod overtaking;
pub(crate) mod payment;
pub(crate) mod race;
pub(crate) mod read_back;
pub(crate) mod replay;
pub(crate) mod retry;
pub(crate) mod writers;

use model::shop::StepKind;

use self::grid::Cell;
use self::shapes::Sheet;
use super::labels;
use super::layout::Zone;
use super::picture::{Picture, Request};
use super::scene::{OrderStep, Scene};
use super::script::Draw;
use super::sentences::{self, Tone};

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
    if scene.is_unplayed(picture) {
        return sheet.starting_stock(cell);
    }
    let Some(stock) = picture.stock() else { return sheet.stock(cell, None, "", None) };
    let total = scene.sales(picture);
    let are_all_drawn = picture.requests.len() as u64 >= scene.order_count();
    let sold = total.map(|total| total.sold).or(are_all_drawn.then(|| picture.sold()));
    if let Some(amount) = picture.repaired.stock {
        return sheet.repaired_stock(cell, &stock.product, amount, &labels::sold(stock.first_amount, sold));
    }
    let damage = stock.has_lost_update.then_some(sentences::LOST_UPDATE);
    sheet.stock(cell, Some(stock), &labels::sold(stock.first_amount, sold), damage);
    if let Some(total) = total.filter(|total| total.refused > 0 && damage.is_none()) {
        sheet.note(cell.below(), Tone::Plain, &refused(total.refused));
    }
}

/// The updates that a request's write has cost the stock, counted as the audit counts them: in units.
///
/// A write can replace a row that it never read, and still lower the amount by one. It then loses nothing more.
fn updates_lost_by(scene: &Scene, request: &Request) -> i64 {
    let Some(written) = request.wrote.filter(|_| request.has_overwritten) else { return 0 };
    let commits = scene.all_steps().filter(|step| step.kind == StepKind::Committed);
    let replaced = commits.filter_map(|step| step.stock).find(|row| row.version + 1 == written.version);
    replaced.map_or(1, |replaced| (written.amount + 1 - replaced.amount).max(0))
}

const fn tone_of_write(loses_update: bool) -> Tone {
    if loses_update { Tone::Bad } else { Tone::Good }
}

/// The requests that placed no order.
fn refused(count: usize) -> String {
    format!("{count} refused")
}
