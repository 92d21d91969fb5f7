//! Draws a race by hand, with a trail for each attempt of the two buyers. The first column is left to their buttons.

use lab::shop::{Race, StepKind, Stock, StockRow, TraceStep};

use super::grid::{Column, Grid, Row, Size};
use super::shapes::Sheet;
use crate::parts::shop_stage::picture::StockLine;
use crate::parts::shop_stage::sprite::Sprite;
use crate::words::dashboard::race as words;
use crate::words::dashboard::stage::{self, Tone, labels};

/// The stations of an attempt.
struct Way {
    protection: Stock,
    button: Column,
    wait: Column,
    lock: Column,
    read: Column,
    write: Column,
    check: Column,
    stock: Column,
}

pub fn draw(race: &Race) -> Vec<Sprite> {
    let (mut sheet, way) = (Sheet::default(), Way::new(race.stock));
    let [first, _, second] = Grid::WHOLE.rows([Size::TRAIL.titled(), Size::GAP, Size::TRAIL.titled()]);
    let has_own_mutex = race.stock == Stock::Mutex && race.replicas > 1;
    for (buyer, room) in [(1, first), (2, second)] {
        sheet.part(way.button.to(way.check).at(room), &words::lane(buyer, race.replicas));
        if has_own_mutex {
            sheet.gate(way.lock.at(room), room.split(2)[0], true, labels::MUTEX);
        }
        let steps: Vec<&TraceStep> =
            race.events.iter().filter(|event| event.buyer == buyer).map(|event| &event.step).collect();
        match steps.iter().position(|step| step.kind == StepKind::Conflict) {
            Some(conflict) => {
                let rows = room.split(2);
                way.attempt(&mut sheet, &steps[..=conflict], rows[0]);
                way.attempt(&mut sheet, &steps[conflict + 1..], rows[1]);
                sheet.mark(way.wait.at(rows[1]), Tone::Plain, &labels::retry(1));
            }
            None => way.attempt(&mut sheet, &steps, room),
        }
    }
    let all = first.to(second);
    if let Some(name) = words::gate(race.stock).filter(|_| !has_own_mutex) {
        sheet.gate(way.lock.at(all), first, true, name);
    } else if race.stock == Stock::Optimistic {
        sheet.gate(way.check.at(all), first, true, stage::VERSION_GATE);
    }
    let (units, written) = (race.units.cast_signed(), words::commits(race));
    let stock = StockLine {
        product: race.product.clone(),
        row: written.last().copied().unwrap_or(StockRow::new(units, 0)),
        first_amount: units,
        has_lost_update: race.lost_updates > Some(0),
    };
    let damage = stock.has_lost_update.then_some(stage::LOST_UPDATE);
    // Buyers who were let go after a failure change the row unseen.
    let known = Some(&stock).filter(|_| !race.buyers.is_empty());
    sheet.stock(way.stock.at(all), known, &labels::sold(units, Some(written.len())), damage);
    if race.stock == Stock::Optimistic && known.is_some() {
        sheet.note(way.stock.at(all).below(), Tone::Plain, &words::version(stock.row.version));
    }
    sheet.sprites
}

impl Way {
    fn new(protection: Stock) -> Self {
        let is_optimistic = protection == Stock::Optimistic;
        let [button, wait, lock, read, write, check, _, stock] = Grid::WHOLE.columns([
            Size::TABLE.titled(),
            Size::WORD,
            Size::GATE.when(!is_optimistic),
            Size::TABLE,
            Size::TABLE,
            Size::GATE.when(is_optimistic),
            Size::ARROW,
            Size::LABEL.titled(),
        ]);
        Self { protection, button, wait, lock, read, write, check, stock }
    }

    /// Draws the steps that an attempt has taken, and the rest of its way as a dashed line.
    fn attempt(&self, sheet: &mut Sheet, steps: &[&TraceStep], row: Row) {
        let (start, end, write) = (self.wait.at(row).entry(), self.stock.at(row).entry(), self.write.at(row));
        let version = |row: StockRow| (self.protection == Stock::Optimistic).then_some(row.version);
        let mut reached = None;
        for step in steps {
            match (step.kind, step.stock) {
                (StepKind::Waited, _) => {
                    let label = if steps.len() == 1 { stage::WAITS } else { labels::WAITED };
                    sheet.mark(self.wait.at(row), Tone::Plain, label);
                    reached = Some(self.lock.at(row).centre());
                }
                (StepKind::Read, Some(read)) => {
                    sheet.station(self.read.at(row), &labels::read(read.amount, version(read)));
                    reached = Some(write.entry());
                }
                (_, Some(written)) => {
                    let tone = if step.overwrote.is_some() { Tone::Bad } else { Tone::Good };
                    let label = match self.protection {
                        Stock::AtomicUpdate => labels::subtracted(written.amount),
                        _ => labels::wrote(written.amount, version(written)),
                    };
                    sheet.mark(write, tone, &label);
                    if tone == Tone::Bad {
                        sheet.note(write.above(), tone, stage::OVERWRITES);
                    }
                    return sheet.trail(tone, start, end);
                }
                (_, None) => {
                    sheet.mark(write, Tone::Bad, words::NO_ROW);
                    return sheet.trail(Tone::Bad, start, self.check.at(row).centre());
                }
            }
        }
        if let Some(reached) = reached {
            sheet.trail(Tone::Plain, start, reached);
        }
        sheet.dashed_trail(Tone::Plain, reached.unwrap_or(start), end);
    }
}
