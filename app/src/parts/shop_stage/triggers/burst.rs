//! Shows many orders for one stock row: a burst, or a flash sale.

use lab::shop::{Action, BURST_CLIENTS_DEFAULT, Protection, StepKind, Stock, Trigger};

use super::{Group, TriggerButton, TriggerView};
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
        group: Group::Service,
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
        ..flash_sale()
    }
}

/// A close-up of two orders. The lesson asks how the database reports a conflict, so no sentence says that.
pub fn two_orders() -> Script {
    Script {
        tell: |cue| match cue.step.kind {
            StepKind::Conflict => Some(requests::stale_read(cue.order)),
            _ => tell_race(cue),
        },
        ending: |_, _| None,
        shot: |_| Shot::CloseUp(&race::RACE),
        ..script(2)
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
        // The orders after a switch take no mutex, or pass no writer.
        _ if scene.findings.switched.contains(&Protection::Stock) => Shot::Whole,
        Stock::Mutex => Shot::CloseUp(&race::RACE),
        Stock::SingleWriter => Shot::CloseUp(&writers::QUEUES),
        _ => Shot::Whole,
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    match cue.scene.protections.stock {
        _ if !cue.scene.is_close_up() => tell_race(cue),
        Stock::Mutex => tell_mutex(cue),
        _ => (cue.step.kind == StepKind::Read && cue.before.sold() > 0)
            .then_some(requests::routed(cue.after.request(cue.order)?.writer?)),
    }
}

/// Another request that has read the row which this step reads, and has not written yet.
fn rival<'a>(cue: &Cue<'a>) -> Option<&'a Request> {
    cue.before.requests.iter().find(|other| other.last == StepKind::Read && other.read == cue.step.stock)
}

fn tell_race(cue: &Cue<'_>) -> Option<Caption> {
    match (cue.step.kind, cue.scene.protections.stock) {
        (StepKind::Read, _) => Some(requests::same_read(rival(cue)?.order, cue.order)),
        (StepKind::Committed, Stock::AtomicUpdate) => Some(requests::atomic()),
        _ => tell_contention(cue),
    }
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

fn tell_mutex(cue: &Cue<'_>) -> Option<Caption> {
    let (request, amount) = (cue.after.request(cue.order)?, cue.step.stock?.amount);
    let is_alone = race::replicas(cue.scene) == 1;
    match cue.step.kind {
        StepKind::Read if is_alone => {
            (request.has_waited && cue.before.sold() == 1).then(|| requests::mutex_turn(cue.order, amount))
        }
        StepKind::Read => Some(requests::two_mutexes(rival(cue)?.order, cue.order, amount)),
        StepKind::Committed if is_alone => (cue.before.sold() > 1).then(requests::one_at_a_time),
        StepKind::Committed if cue.before.stock()?.has_lost_update => Some(requests::side_by_side()),
        StepKind::Committed => {
            let other = cue.after.request(cue.step.overwrote?)?;
            (other.wrote?.amount == amount).then(|| requests::same_write(other.order, cue.order, amount))
        }
        _ => None,
    }
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let stock = picture.stock().filter(|_| scene.is_close_up())?;
    let Sales { sold, fall, .. } = scene.sales(picture)?;
    match scene.protections.stock {
        Stock::Mutex if stock.has_lost_update => Some(requests::mutexes_failed(sold, fall)),
        Stock::Mutex => (race::replicas(scene) == 1).then(|| requests::mutex_held(sold, fall)),
        _ => Some(requests::writer_held(sold, fall)),
    }
}
