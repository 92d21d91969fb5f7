//! Shows many orders for one stock row: a burst, or a flash sale.

use model::shop::{Action, BURST_CLIENTS_DEFAULT, Protection, StepKind, Stock, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::parts::shop_stage::close_up::{race, writers};
use crate::parts::shop_stage::picture::{Picture, Request};
use crate::parts::shop_stage::scene::{Sales, Scene};
use crate::parts::shop_stage::script::{Cue, Script, Shot, Subject};
use crate::words::dashboard::result::none_lost;
use crate::words::dashboard::sale;
use crate::words::dashboard::stage::{Caption, Tone, requests};

pub const BURST: TriggerView = TriggerView {
    trigger: Trigger::Burst,
    label: "Burst",
    button: Some(TriggerButton {
        action: &Action::Burst { clients: None },
        group: Group::Card(Concern::Writes),
        key: Some("1"),
        help: |_| "Burst: 16 customers order one product at the same moment. Protection: a lock, or an atomic update.",
    }),
    fault: |result| format!("{} customers order one product at once", clients(&result.trigger)),
    success: none_lost,
    script: |action| script(clients(action)),
};

pub const FLASH_SALE: TriggerView = TriggerView {
    trigger: Trigger::FlashSale,
    label: sale::TITLE,
    button: None,
    fault: |_| "customers compete for a few tickets".to_owned(),
    success: none_lost,
    script: |_| flash_sale(),
};

pub const HOLD_WRITES: TriggerView = TriggerView {
    trigger: Trigger::HoldWrites,
    label: crate::words::dashboard::race::HOLD,
    button: None,
    fault: |_| "you order the steps of two buyers".to_owned(),
    success: none_lost,
    script: |_| script(2),
};

pub const STEP: TriggerView = TriggerView { trigger: Trigger::Step, ..HOLD_WRITES };

// The button's help names the number.
const _: () = assert!(BURST_CLIENTS_DEFAULT == 16);

const fn clients(action: &Action) -> u64 {
    if let Action::Burst { clients: Some(clients) } = action { *clients } else { BURST_CLIENTS_DEFAULT }
}

fn script(clients: u64) -> Script {
    Script {
        opening: Tone::Plain
            .says("Orders at once", format!("{clients} customers order one product at once.")),
        tell,
        ending,
        shot,
        orders: clients,
        drawn_max: clients as usize,
        ..flash_sale()
    }
}

fn flash_sale() -> Script {
    Script {
        subject: Subject::Race,
        guard: Some(Protection::Stock),
        tell: tell_race,
        ..Script::new(
            Tone::Plain
                .says("Flash sale", "Flash sale: every press of Buy is an order for the same stock row."),
        )
    }
}

fn shot(scene: &Scene) -> Shot {
    match scene.protections.stock {
        Stock::SingleWriter => Shot::close_up(scene, &writers::QUEUES),
        _ => Shot::close_up(scene, &race::RACE),
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    match (cue.step.kind, cue.scene.protections.stock) {
        _ if !cue.scene.is_close_up() => tell_race(cue),
        (StepKind::Read, Stock::SingleWriter) if cue.before.sold() > 0 => {
            Some(requests::routed(cue.after.request(cue.order)?.writer?))
        }
        (StepKind::Committed, _) if cue.step.overwrote.is_some() => same_write(cue),
        (StepKind::Read, Stock::Mutex) => tell_mutex(cue),
        (_, Stock::Mutex | Stock::SingleWriter) => None,
        // A lesson asks how the database reports a conflict, so its scene does not say that.
        (StepKind::Conflict, Stock::Optimistic) if cue.scene.is_side => Some(requests::stale_read(cue.order)),
        _ => tell_race(cue),
    }
}

fn tell_race(cue: &Cue<'_>) -> Option<Caption> {
    match (cue.step.kind, cue.scene.protections.stock) {
        (StepKind::Read, _) => {
            Some(requests::same_read(rival(cue)?.order, cue.order, cue.step.stock?.amount))
        }
        (StepKind::Committed, Stock::AtomicUpdate) => Some(requests::atomic()),
        _ => tell_contention(cue),
    }
}

/// Another request that has read the row which this step reads, and has not written yet.
fn rival<'a>(cue: &Cue<'a>) -> Option<&'a Request> {
    cue.before.requests.iter().find(|other| other.last == StepKind::Read && other.read == cue.step.stock)
}

/// Tells how a protection of the stock deals with a request that meets another.
pub fn tell_contention(cue: &Cue<'_>) -> Option<Caption> {
    let (order, request, stock) = (cue.order, cue.after.request(cue.order)?, cue.scene.protections.stock);
    let is_safe_write = cue.step.stock.is_some() && !request.has_overwritten;
    match cue.step.kind {
        StepKind::Waited => Some(requests::waits(order)),
        StepKind::Conflict if stock == Stock::Optimistic => {
            // The commit that caused the conflict may not be in the picture yet.
            let read = request.read?.version;
            (cue.after.stock()?.row.version > read).then(|| requests::conflict(order, read))
        }
        StepKind::Committed if is_safe_write && request.has_conflicted => Some(requests::retried(order)),
        StepKind::Committed if is_safe_write && request.has_waited && request.read.is_some() => {
            Some(requests::took_turn(order))
        }
        _ => None,
    }
}

/// Tells a read under a mutex.
fn tell_mutex(cue: &Cue<'_>) -> Option<Caption> {
    let (request, amount) = (cue.after.request(cue.order)?, cue.step.stock?.amount);
    if race::replicas(cue.scene) > 1 {
        return Some(requests::two_mutexes(rival(cue)?.order, cue.order, amount));
    }
    (request.has_waited && cue.before.sold() == 1).then(|| requests::mutex_turn(cue.order, amount))
}

/// Tells a lost update by a drawn order that has written the same amount.
fn same_write(cue: &Cue<'_>) -> Option<Caption> {
    let amount = cue.step.stock?.amount;
    let other =
        cue.before.requests.iter().find(|other| other.wrote.is_some_and(|row| row.amount == amount))?;
    Some(requests::same_write(other.order, cue.order, amount))
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let Sales { sold, fall, .. } =
        scene.sales(picture).filter(|sales| scene.is_close_up() && sales.sold > 0)?;
    let (has_lost_update, is_alone) = (picture.stock()?.has_lost_update, race::replicas(scene) == 1);
    match scene.protections.stock {
        Stock::Mutex if has_lost_update => Some(requests::mutexes_failed(sold, fall)),
        Stock::Mutex => is_alone.then(|| requests::mutex_held(sold, fall)),
        Stock::SingleWriter => Some(requests::writer_held(sold, fall)),
        _ if !is_alone && !has_lost_update => Some(requests::lock_shared(sold, fall)),
        // The trails of a few orders need no sum.
        _ if scene.is_answered(picture) => None,
        _ if has_lost_update => Some(requests::updates_lost(sold, fall)),
        _ => Some(requests::none_lost(sold, fall)),
    }
}
