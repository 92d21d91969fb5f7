//! Draws a race by hand as a timeline, with a lane for each buyer and a column for each step.
//!
//! The first column is left to the buyers' buttons.

use model::shop::{Race, StepKind, Stock, StockRow, TraceStep};

use super::grid::{Cell, Column, Grid, Row, Size};
use super::shapes::Sheet;
use super::tone_of_write;
use crate::dashboard::stage::labels;
use crate::dashboard::stage::picture::StockLine;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;
use crate::dashboard::text::race;

/// Each of the two buyers reads and writes.
const PLAIN_STEPS: usize = 4;

pub fn draw(race: &Race) -> Vec<Sprite> {
    let mut sheet = Sheet::default();
    let [button, _, time, _, table] = Grid::WHOLE.columns([
        Size::TABLE.titled(),
        Size::GAP,
        Size::TIMELINE,
        Size::ARROW,
        Size::TABLE.titled(),
    ]);
    let [first, between, second] = Grid::WHOLE.rows([Size::TRAIL.titled(), Size::GAP, Size::TRAIL.titled()]);
    sheet.trail(Tone::Plain, time.at(between).entry(), time.at(between).exit());
    sheet.station(time.at(between), "time");
    for (buyer, row) in [(1, first), (2, second)] {
        sheet.part(button.to(time).at(row), &race::lane(buyer, race.replicas));
        lane(&mut sheet, race, buyer, row, time, table);
    }
    stock(&mut sheet, table.at(first.to(second)), race);
    sheet.sprites
}

/// Draws the steps that a buyer has taken, and the rest of the way as a dashed line.
fn lane(sheet: &mut Sheet, race: &Race, buyer: u64, row: Row, time: Column, table: Column) {
    let columns = time.split(race.events.len().max(PLAIN_STEPS));
    let own = race.events.iter().zip(columns).filter(|(event, _)| event.buyer == buyer);
    let steps: Vec<(&TraceStep, Cell)> = own.map(|(event, column)| (&event.step, column.at(row))).collect();
    for (index, (taken, cell)) in steps.iter().enumerate() {
        step(sheet, *cell, race.stock, taken, index + 1 == steps.len());
    }
    let (start, end) = (time.at(row).entry(), table.at(row).entry());
    match steps.last() {
        Some((last, _)) if last.kind == StepKind::Committed => {
            sheet.trail(tone_of_write(last.overwrote.is_some()), start, end);
        }
        Some((_, cell)) => {
            sheet.trail(Tone::Plain, start, cell.centre());
            sheet.dashed_trail(Tone::Plain, cell.centre(), end);
        }
        None => sheet.dashed_trail(Tone::Plain, start, end),
    }
}

fn step(sheet: &mut Sheet, cell: Cell, protection: Stock, step: &TraceStep, is_latest: bool) {
    let label = |text: String, row: StockRow| match protection {
        Stock::Optimistic => at_version(&text, row.version),
        Stock::AtomicUpdate => labels::subtracted(row.amount),
        _ => text,
    };
    match (step.kind, step.stock) {
        (StepKind::Waited, _) => {
            sheet.mark(cell, Tone::Plain, if is_latest { sentences::WAITS } else { labels::WAITED });
        }
        (StepKind::Read, Some(read)) => {
            sheet.station(cell, &label(labels::read(read.amount, None), read));
            if let Some(gate) = race::gate(protection) {
                sheet.note(cell.below(), Tone::Good, &passed(gate));
            }
        }
        (_, Some(written)) => {
            let tone = tone_of_write(step.overwrote.is_some());
            sheet.mark(cell, tone, &label(labels::wrote(written.amount, None), written));
            if tone == Tone::Bad {
                sheet.note(cell.below(), tone, sentences::OVERWRITES);
            }
        }
        (_, None) => sheet.mark(cell, Tone::Bad, "conflict: 0\u{a0}rows"),
    }
}

fn stock(sheet: &mut Sheet, cell: Cell, race: &Race) {
    let (units, written) = (race.units.cast_signed(), race::commits(race));
    let stock = StockLine {
        product: race.product.clone(),
        row: written.last().copied().unwrap_or(StockRow { amount: units, version: 0 }),
        first_amount: units,
        has_lost_update: race.lost_updates > Some(0),
    };
    let damage = stock.has_lost_update.then_some(sentences::LOST_UPDATE);
    // Buyers who were let go after a failure change the row unseen.
    let known = (!race.buyers.is_empty()).then_some(&stock);
    sheet.stock(cell, known, &labels::sold(units, Some(written.len())), damage);
    if race.stock == Stock::Optimistic && known.is_some() {
        sheet.note(cell.below(), Tone::Plain, &version_text(stock.row.version));
    }
}

/// The version of the stock row.
fn version_text(version: i64) -> String {
    format!("version {version}")
}

/// A read or a write with the row's version, where there is little room.
fn at_version(step: &str, version: i64) -> String {
    format!("{step}, v{version}")
}

/// The lock, the mutex or the queue that protects a read.
fn passed(gate: &str) -> String {
    format!("with {gate}")
}
