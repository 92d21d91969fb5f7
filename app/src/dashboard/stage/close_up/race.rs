//! Draws orders that want the same stock row, with a trail for each attempt: its wait, its read, and its write.

use model::shop::{StepKind, Stock, StockRow, Trace};

use super::grid::{Column, Grid, Row, Size};
use super::shapes::Sheet;
use super::{CloseUp, sales, tone_of_write, updates_lost_by};
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{Picture, Request};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, RETRY, Tone, retries};
use crate::dashboard::stage::sprite::Sprite;
use crate::dashboard::text::many;

pub const RACE: CloseUp = CloseUp {
    zones: &[Zone::Service],
    select: |scene, steps| {
        let drawn: Vec<u64> = (0..replicas(scene)).flat_map(|replica| orders_of(scene, replica)).collect();
        steps.retain(|played| drawn.contains(&played.order) && !played.is_of_event());
    },
    draw,
};

/// The trails that fit.
const TRAILS_MAX: u64 = 4;
/// With optimistic locking, the winner and one loser are drawn, and the loser's retry has a trail of its own.
const OPTIMISTIC_ORDERS: usize = 2;

/// The number of replicas that are drawn. They matter only for the question of who shares a lock.
pub fn replicas(scene: &Scene) -> u8 {
    let has_two = scene.replicas > 1 || scene.all_steps().any(|step| step.replica > Some(0));
    if has_two && takes_lock(scene.protections.stock) { 2 } else { 1 }
}

fn orders_per_replica(scene: &Scene) -> usize {
    match scene.protections.stock {
        Stock::Optimistic => OPTIMISTIC_ORDERS,
        _ => scene.order_count().clamp(1, TRAILS_MAX).div_ceil(replicas(scene).into()) as usize,
    }
}

/// The drawn orders of a replica: those that wrote first.
fn orders_of(scene: &Scene, replica: u8) -> Vec<u64> {
    let is_alone = replicas(scene) == 1;
    let is_here = |trace: &&Trace| is_alone || trace.steps.iter().any(|step| step.replica == Some(replica));
    let written_version = |trace: &Trace| {
        let commit = trace.steps.iter().find(|step| step.kind == StepKind::Committed);
        commit.and_then(|step| step.stock).map_or(i64::MAX, |row| row.version)
    };
    let mut orders: Vec<_> =
        scene.traces.iter().filter(is_here).map(|trace| (written_version(trace), trace.order_id)).collect();
    orders.sort_unstable();
    orders.into_iter().take(orders_per_replica(scene)).map(|(_, order)| order).collect()
}

/// The stations of an attempt.
struct Way {
    protection: Stock,
    order: Column,
    wait: Column,
    lock: Column,
    read: Column,
    write: Column,
    check: Column,
    stock: Column,
}

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, replicas) = (Sheet::default(), replicas(scene));
    let undrawn = scene.order_count().saturating_sub(orders_per_replica(scene) as u64 * u64::from(replicas));
    let grid = if undrawn > 0 { Grid::BELOW_STRIP } else { Grid::WHOLE };
    if undrawn > 0 {
        let [strip] = Grid::strip();
        sheet.note(strip, Tone::Plain, &undrawn_text(undrawn));
    }
    let way = Way::new(grid, scene.protections.stock);
    let server = Size::TRAIL.titled();
    let [first, _, second] = grid.rows([server, Size::GAP.when(replicas > 1), server.when(replicas > 1)]);
    let (all, is_optimistic) = (first.to(second), way.protection == Stock::Optimistic);
    let trails = orders_per_replica(scene) + usize::from(is_optimistic);
    if is_in_database(way.protection) {
        sheet.part(way.wait.to(way.stock).at(all), labels::DATABASE);
    }
    way.shared_gate(&mut sheet, all, first.split(trails)[0]);
    sales(&mut sheet, way.stock.at(all), scene, picture);

    for (replica, room) in (0..replicas).zip([first, second]) {
        let rows = room.split(trails);
        let is_numbered = replicas > 1 || way.protection == Stock::Mutex;
        let title = if is_numbered { sentences::replica(replica) } else { labels::SERVICE.to_owned() };
        let last = if is_in_database(way.protection) { way.order } else { way.check };
        sheet.part(way.order.to(last).at(room), &title);
        if way.protection == Stock::Mutex {
            sheet.gate(way.lock.at(room), rows[0], true, labels::MUTEX);
        }
        if scene.is_unplayed(picture) {
            rows[..orders_per_replica(scene)].iter().for_each(|row| way.outline(&mut sheet, *row));
        }
        for (index, order) in orders_of(scene, replica).into_iter().enumerate() {
            let Some(request) = picture.request(order) else { continue };
            let has_retried = is_optimistic && index > 0 && request.has_conflicted && request.retries > 0;
            let lost = updates_lost_by(scene, request);
            if lost > 0 && undrawn == 0 {
                sheet.note(way.write.at(rows[index]).above(), Tone::Bad, &labels::overwrites(lost));
            }
            if has_retried {
                way.first_attempt(&mut sheet, request, rows[index], rows[index + 1]);
            }
            way.attempt(&mut sheet, request, rows[index + usize::from(has_retried)], tone_of_write(lost > 0));
        }
    }
    sheet.sprites
}

const fn takes_lock(protection: Stock) -> bool {
    matches!(protection, Stock::Mutex | Stock::RowLock | Stock::DistributedLock | Stock::UnfencedLock)
}

/// Whether the orders first meet in the database, and not at a lock that the service takes.
const fn is_in_database(protection: Stock) -> bool {
    !takes_lock(protection) || matches!(protection, Stock::RowLock)
}

impl Way {
    fn new(grid: Grid, protection: Stock) -> Self {
        let has_lock = takes_lock(protection);
        let is_in_database = is_in_database(protection);
        let [order, _, wait, lock, read, write, check, _, stock] = grid.columns([
            Size::CHIP.titled(),
            Size::GAP.when(is_in_database),
            if is_in_database { Size::WORD.when(has_lock).titled() } else { Size::WORD.when(has_lock) },
            Size::GATE.when(has_lock),
            if has_lock { Size::WORD } else { Size::LABEL },
            if has_lock { Size::TABLE } else { Size::LABEL },
            Size::GATE.when(protection == Stock::Optimistic),
            Size::ARROW,
            Size::TABLE.titled(),
        ]);
        Self { protection, order, wait, lock, read, write, check, stock }
    }

    /// Draws the gate that all replicas share, if the protection has one.
    fn shared_gate(&self, sheet: &mut Sheet, all: Row, first_trail: Row) {
        let (column, name) = match self.protection {
            Stock::Optimistic => (self.check, "optimistic locking"),
            Stock::RowLock => (self.lock, labels::LOCK),
            Stock::DistributedLock | Stock::UnfencedLock => (self.lock, labels::LOCK_SERVICE),
            Stock::None | Stock::AtomicUpdate | Stock::Mutex | Stock::SingleWriter => return,
        };
        sheet.gate(column.at(all), first_trail, true, name);
    }

    /// Draws the steps that an order will take, before the scene is played.
    fn outline(&self, sheet: &mut Sheet, row: Row) {
        let steps = [(self.order, labels::BUYER), (self.read, labels::READ), (self.write, labels::WRITE)];
        sheet.plan(&steps.map(|(column, text)| (column.at(row), text)), self.stock.at(row).entry());
    }

    /// Draws a request's latest attempt.
    fn attempt(&self, sheet: &mut Sheet, request: &Request, row: Row, write_tone: Tone) {
        let place = match request.last {
            StepKind::Waited => "queue",
            StepKind::Locked | StepKind::Read if self.protection == Stock::Mutex => "mutex",
            StepKind::Read => "stock",
            _ => "service",
        };
        let (start, write) = (self.order.at(row), self.write.at(row));
        sheet.request(start, request.order, place, &labels::buyer(request.order));
        if request.has_waited && takes_lock(self.protection) {
            let text = if request.last == StepKind::Waited { sentences::WAITS } else { labels::WAITED };
            sheet.mark(self.wait.at(row), Tone::Plain, text);
        }
        self.show_read(sheet, request.read, row);
        let (tone, head) = match (request.wrote, request.last) {
            (Some(written), _) => {
                sheet.mark(write, write_tone, &self.write_label(written));
                (write_tone, self.stock.at(row).entry())
            }
            (_, StepKind::Conflict) => return self.conflict(sheet, request.read, row),
            (_, StepKind::SoldOut | StepKind::Failed) => {
                sheet.mark(write, Tone::Plain, labels::refusal(request.last));
                (Tone::Plain, write.centre())
            }
            (_, StepKind::Read) => (Tone::Plain, write.entry()),
            (_, StepKind::Locked) => (Tone::Plain, self.read.at(row).centre()),
            (_, StepKind::Waited) if takes_lock(self.protection) => (Tone::Plain, self.lock.at(row).centre()),
            _ => return,
        };
        sheet.trail(tone, start.centre(), head);
    }

    /// Draws an attempt that met a conflict, and the way to its retry.
    fn first_attempt(&self, sheet: &mut Sheet, request: &Request, row: Row, retry: Row) {
        sheet.imprint(self.order.at(row), request.order, &labels::buyer(request.order));
        self.show_read(sheet, request.stale_read, row);
        self.conflict(sheet, request.stale_read, row);
        sheet.dashed_trail(Tone::Plain, self.order.at(row).centre(), self.order.at(retry).centre());
        sheet.mark(self.order.at(row.to(retry)), Tone::Plain, &retry_text(request.retries));
    }

    fn show_read(&self, sheet: &mut Sheet, read: Option<StockRow>, row: Row) {
        if let Some(read) = read {
            sheet.station(self.read.at(row), &labels::read(read.amount, self.checked_version(read)));
        }
    }

    fn write_label(&self, written: StockRow) -> String {
        match self.protection {
            Stock::AtomicUpdate => labels::subtracted(written.amount),
            _ => labels::wrote(written.amount, self.checked_version(written)),
        }
    }

    fn conflict(&self, sheet: &mut Sheet, read: Option<StockRow>, row: Row) {
        sheet.trail(Tone::Bad, self.order.at(row).centre(), self.check.at(row).centre());
        sheet.mark(self.write.at(row), Tone::Bad, sentences::CONFLICT);
        if let Some(version) = read.and_then(|read| self.checked_version(read)) {
            sheet.note(self.write.at(row).below(), Tone::Bad, &outdated(version));
        }
    }

    /// A row's version, if the protection looks at it.
    fn checked_version(&self, row: StockRow) -> Option<i64> {
        (self.protection == Stock::Optimistic).then_some(row.version)
    }
}

/// The orders of a burst that have no trail.
fn undrawn_text(count: u64) -> String {
    format!("Not drawn: {} for the same row", many(count, "more buyer", "more buyers"))
}

/// The reason for a conflict.
fn outdated(version: i64) -> String {
    format!("version {version} is old")
}

/// A request's latest retry.
fn retry_text(count: u32) -> String {
    if count > 1 { retries(count) } else { RETRY.to_owned() }
}
