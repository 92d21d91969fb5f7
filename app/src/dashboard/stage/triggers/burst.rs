//! Shows many orders for one stock row: a burst, or a flash sale.

use model::shop::{Action, BURST_CLIENTS_DEFAULT, Protection, StepKind, Stock, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::{race, writers};
use crate::dashboard::stage::picture::{Picture, Request};
use crate::dashboard::stage::scene::{Sales, Scene};
use crate::dashboard::stage::script::{Cue, Script, Shot, Subject};
use crate::dashboard::stage::sentences::{Caption, Tone, writer};
use crate::dashboard::text;
use crate::dashboard::text::verdicts::none_lost;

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
    label: text::FLASH_SALE,
    button: None,
    fault: |_| "customers compete for a few tickets".to_owned(),
    success: none_lost,
    script: |_| flash_sale(),
};

pub const HOLD_WRITES: TriggerView = TriggerView {
    trigger: Trigger::HoldWrites,
    label: crate::dashboard::text::race::HOLD,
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
            Some(routed(cue.after.request(cue.order)?.writer?))
        }
        (StepKind::Committed, _) if cue.step.overwrote.is_some() => same_write(cue),
        (StepKind::Read, Stock::Mutex) => tell_mutex(cue),
        (_, Stock::Mutex | Stock::SingleWriter) => None,
        // A lesson asks how the database reports a conflict, so its scene does not say that.
        (StepKind::Conflict, Stock::Optimistic) if cue.scene.is_side => Some(stale_read(cue.order)),
        _ => tell_race(cue),
    }
}

fn tell_race(cue: &Cue<'_>) -> Option<Caption> {
    match (cue.step.kind, cue.scene.protections.stock) {
        (StepKind::Read, _) => Some(same_read(rival(cue)?.order, cue.order, cue.step.stock?.amount)),
        (StepKind::Committed, Stock::AtomicUpdate) => Some(atomic()),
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
        StepKind::Waited => Some(waits(order)),
        StepKind::Conflict if stock == Stock::Optimistic => {
            // The commit that caused the conflict may not be in the picture yet.
            let read = request.read?.version;
            (cue.after.stock()?.row.version > read).then(|| conflict(order, read))
        }
        StepKind::Committed if is_safe_write && request.has_conflicted => Some(retried(order)),
        StepKind::Committed if is_safe_write && request.has_waited && request.read.is_some() => {
            Some(took_turn(order))
        }
        _ => None,
    }
}

/// Tells a read under a mutex.
fn tell_mutex(cue: &Cue<'_>) -> Option<Caption> {
    let (request, amount) = (cue.after.request(cue.order)?, cue.step.stock?.amount);
    if race::replicas(cue.scene) > 1 {
        return Some(two_mutexes(rival(cue)?.order, cue.order, amount));
    }
    (request.has_waited && cue.before.sold() == 1).then(|| mutex_turn(cue.order, amount))
}

/// Tells a lost update by a drawn order that has written the same amount.
fn same_write(cue: &Cue<'_>) -> Option<Caption> {
    let amount = cue.step.stock?.amount;
    let other =
        cue.before.requests.iter().find(|other| other.wrote.is_some_and(|row| row.amount == amount))?;
    Some(same_write_text(other.order, cue.order, amount))
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let Sales { sold, fall, .. } =
        scene.sales(picture).filter(|sales| scene.is_close_up() && sales.sold > 0)?;
    let (has_lost_update, is_alone) = (picture.stock()?.has_lost_update, race::replicas(scene) == 1);
    match scene.protections.stock {
        Stock::Mutex if has_lost_update => Some(mutexes_failed(sold, fall)),
        Stock::Mutex => is_alone.then(|| mutex_held(sold, fall)),
        Stock::SingleWriter => Some(writer_held(sold, fall)),
        _ if !is_alone && !has_lost_update => Some(lock_shared(sold, fall)),
        // The trails of a few orders need no sum.
        _ if scene.is_answered(picture) => None,
        _ if has_lost_update => Some(updates_lost(sold, fall)),
        _ => Some(none_lost_text(sold, fall)),
    }
}

fn same_read(first: u64, second: u64, amount: i64) -> Caption {
    Tone::Plain
        .says("The same read", format!("Buyers {first} and {second} both read {amount} from the stock row."))
}

fn conflict(order: u64, version: i64) -> Caption {
    Tone::Plain.says(
        "Conflict: 0 rows",
        format!("Conflict: the UPDATE of buyer {order} asked for version {version}, and changed 0 rows."),
    )
}

fn retried(order: u64) -> Caption {
    Tone::Good.says(
        "The retry commits",
        format!("Buyer {order} hits a conflict, retries with a fresh read, and commits."),
    )
}

fn waits(order: u64) -> Caption {
    Tone::Plain.says("The lock is taken", format!("Buyer {order} found the stock locked, and had to wait."))
}

fn took_turn(order: u64) -> Caption {
    Tone::Good.says(
        "Each in its turn",
        format!("Buyer {order} waited for the lock, so it read the new stock before it wrote."),
    )
}

fn atomic() -> Caption {
    Tone::Good
        .says("One UPDATE each", "Each buyer takes its unit in one UPDATE, so no read can go out of date.")
}

fn updates_lost(sold: usize, fall: i64) -> Caption {
    Tone::Bad.says(
        "All buyers",
        format!("Lost updates among all buyers: {sold} sold, but the stock fell by {fall}."),
    )
}

fn none_lost_text(sold: usize, fall: i64) -> Caption {
    Tone::Good
        .says("All buyers", format!("No buyer overwrote another: {sold} sold, and the stock fell by {fall}."))
}

fn lock_shared(sold: usize, fall: i64) -> Caption {
    Tone::Good.says(
        "The stock is right",
        format!("Both servers wait for the same lock: {sold} sold, and the stock fell by {fall}."),
    )
}

fn two_mutexes(first: u64, second: u64, amount: i64) -> Caption {
    Tone::Plain.says(
        "Two mutexes",
        format!("Each server has its own mutex, so buyers {first} and {second} both read {amount}."),
    )
}

fn same_write_text(first: u64, second: u64, amount: i64) -> Caption {
    Tone::Bad.says(
        "A lost update",
        format!("Lost update: buyers {first} and {second} each sold a unit, and both wrote {amount}."),
    )
}

fn mutexes_failed(sold: usize, fall: i64) -> Caption {
    Tone::Bad.says(
        "The stock is wrong",
        format!("A mutex guards only its own server: {sold} sold, but the stock fell by {fall}."),
    )
}

fn mutex_turn(order: u64, amount: i64) -> Caption {
    Tone::Good.says(
        "A fresh read",
        format!("Buyer {order} waited for the mutex, so it read the new stock: {amount}."),
    )
}

fn mutex_held(sold: usize, fall: i64) -> Caption {
    Tone::Good.says(
        "The stock is right",
        format!("On one server, all buyers share the mutex: {sold} sold, and the stock fell by {fall}."),
    )
}

fn routed(index: u8) -> Caption {
    Tone::Plain.says(
        "One writer",
        format!("Every order for this product goes to {}, which runs one at a time.", writer(index)),
    )
}

fn writer_held(sold: usize, fall: i64) -> Caption {
    Tone::Good.says(
        "No lock, no conflict",
        format!("One writer needs no lock and no retry: {sold} sold, and the stock fell by {fall}."),
    )
}

fn stale_read(order: u64) -> Caption {
    Tone::Plain.says("Conflict", format!("Conflict: the row has changed since buyer {order} read it."))
}
