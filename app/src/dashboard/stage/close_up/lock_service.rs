//! Draws the lock service: each lease with its holder, and the holder's write on its way through the fence.

use model::shop::{StepKind, Stock};

use super::grid::{Cell, Column, Grid, Row, Size};
use super::shapes::Sheet;
use super::{CloseUp, sales, select_requests, tone_of_write};
use crate::dashboard::stage::labels;
use crate::dashboard::stage::layout::Zone;
use crate::dashboard::stage::picture::{Lease, Picture};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::sentences::{self, Tone};
use crate::dashboard::stage::sprite::Sprite;

pub const LOCK_SERVICE: CloseUp = CloseUp { zones: &[Zone::Service], select: select_requests, draw };

/// The paused holder and the next one. With a fence, the retry takes one more lease.
const HOLDERS: usize = 2;

/// The stations of a holder's attempt.
struct Way {
    holder: Column,
    read: Column,
    write: Column,
    fence: Column,
    stock: Column,
}

fn draw(scene: &Scene, picture: &Picture) -> Vec<Sprite> {
    let (mut sheet, is_fenced) = (Sheet::default(), scene.protections.stock != Stock::UnfencedLock);
    let [service, _, holder, _, read, write, fence, _, stock] = Grid::WHOLE.columns([
        Size::ROW.titled(),
        Size::GAP,
        Size::TABLE.titled(),
        Size::GAP,
        Size::WORD.titled(),
        Size::NOTES,
        Size::GATE,
        Size::GAP,
        Size::TABLE.titled(),
    ]);
    let [all] = Grid::WHOLE.rows([Size::TRAIL.titled()]);
    let (way, rows) =
        (Way { holder, read, write, fence, stock }, all.split(HOLDERS + usize::from(is_fenced)));
    sheet.part(service.at(all), labels::LOCK_SERVICE);
    sheet.part(holder.at(all), labels::SERVICE);
    sheet.part(read.to(stock).at(all), labels::DATABASE);
    // A holder raises the fence with the statement that reads the row.
    let raised = picture.leases.iter().rfind(|lease| lease.holder.read.is_some()).map(|lease| lease.token);
    sheet.gate(fence.at(all), rows[0], is_fenced, &fence_text(is_fenced, raised));
    sales(&mut sheet, stock.at(all), scene, picture);
    if scene.is_unplayed(picture) {
        for (row, name) in rows.iter().zip([labels::BUYER, "next buyer"]) {
            let steps = [(service, "a lease"), (holder, name), (read, labels::READ), (write, labels::WRITE)];
            sheet.plan(&steps.map(|(column, text)| (column.at(*row), text)), fence.at(*row).centre());
        }
        sheet.mark(holder.at(rows[0]).above(), Tone::Plain, "will pause");
    }

    let leases = &picture.leases[picture.leases.len().saturating_sub(rows.len())..];
    for (index, lease) in leases.iter().enumerate() {
        grant(&mut sheet, service.at(rows[index]), lease);
        way.attempt(&mut sheet, rows[index], lease, leases.get(index + 1));
    }
    let is_new = |order| picture.leases.iter().all(|lease| lease.holder.order != order);
    let waiting = picture.requests.iter().filter(|request| is_new(request.order));
    for (request, row) in waiting.zip(&rows[leases.len()..]) {
        sheet.request(holder.at(*row), request.order, "queue", &labels::buyer(request.order));
        if request.has_ended() {
            sheet.mark(holder.at(*row).below(), Tone::Plain, labels::refusal(request.last));
        } else if request.has_waited {
            sheet.mark(holder.at(*row).below(), Tone::Plain, sentences::WAITS_FOR_LOCK);
        }
    }
    sheet.sprites
}

/// Draws a lease as the lock service sees it.
fn grant(sheet: &mut Sheet, cell: Cell, lease: &Lease) {
    let (tone, state) = match (lease.has_expired, lease.is_in_use()) {
        (true, _) => (Tone::Bad, "expired"),
        (false, true) => (Tone::Good, "held"),
        (false, false) => (Tone::Plain, "released"),
    };
    sheet.note(cell, tone, &lease_text(lease.token, state));
}

impl Way {
    /// Draws what the holder does under a lease.
    fn attempt(&self, sheet: &mut Sheet, row: Row, lease: &Lease, next: Option<&Lease>) {
        let (holder, start, write) = (&lease.holder, self.holder.at(row), self.write.at(row));
        let (key, text) = (format!("holder-{}", lease.token), labels::buyer(holder.order));
        let chip = Sprite::request(holder.order, "lock", start.centre()).coming_from(start.entry());
        sheet.put(start, Sprite { key, text, ..chip });
        sheet.note(start.below(), Tone::Plain, &token(lease.token));
        if holder.last == StepKind::Paused {
            sheet.mark(start.above(), Tone::Plain, sentences::PAUSED);
        } else if lease.has_expired {
            sheet.note(start.above(), Tone::Bad, "paused too long");
        } else if holder.has_conflicted {
            sheet.note(start.above(), Tone::Plain, "retries");
        }
        let Some(read) = holder.read else { return };
        sheet.station(self.read.at(row), &labels::read(read.amount, None));
        if let Some(written) = holder.wrote {
            let tone = tone_of_write(holder.has_overwritten);
            sheet.trail(tone, start.centre(), self.stock.at(row).entry());
            sheet.mark(write, tone, &labels::wrote(written.amount, None));
            if holder.has_overwritten {
                sheet.note(write.above(), Tone::Bad, "last, no lock");
            }
        } else if holder.last == StepKind::Conflict {
            sheet.trail(Tone::Bad, start.centre(), self.fence.at(row).centre());
            sheet.mark(write, Tone::Bad, "rejected");
            if let Some(next) = next.filter(|_| lease.has_expired) {
                sheet.note(write.above(), Tone::Bad, &older_token(lease.token, next.token));
            }
        } else {
            sheet.trail(Tone::Plain, start.centre(), self.read.at(row).centre());
        }
    }
}

/// A lease in the lock service.
fn lease_text(token: i64, state: &str) -> String {
    format!("token {token}: {state}")
}

/// The note below a lease's holder.
fn token(token: i64) -> String {
    format!("has token {token}")
}

/// The fence, with the token to which a holder has raised it.
fn fence_text(is_on: bool, raised: Option<i64>) -> String {
    match raised {
        _ if !is_on => "no fence".to_owned(),
        Some(token) => format!("fence, now at {token}"),
        None => "fence".to_owned(),
    }
}

/// The reason why the fence stops a write.
fn older_token(token: i64, newer: i64) -> String {
    format!("token {token} < {newer}")
}
