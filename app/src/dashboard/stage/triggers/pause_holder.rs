//! Shows the holder of a lock that pauses for longer than its lease, and then writes.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::lock_service;
use crate::dashboard::stage::picture::Picture;
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, Tone};
use crate::dashboard::text::verdicts::{first_order, none_lost};

pub const PAUSE_HOLDER: TriggerView = TriggerView {
    trigger: Trigger::PauseHolder,
    label: "Pause holder",
    button: Some(TriggerButton {
        action: &Action::PauseHolder {},
        group: Group::Below(Concern::Writes),
        key: None,
        help: |_| "Pause holder: an order pauses until its lock has expired, and then writes. Protection: a distributed lock with fencing.",
    }),
    fault: |result| format!("{} outlasts its lock, and another order takes it", first_order(result)),
    success: none_lost,
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Stock),
        tell,
        ending,
        shot: |_| Shot::CloseUp(&lock_service::LOCK_SERVICE),
        ..Script::new(
            Tone::Plain.says("The lock is taken", "An order asks the lock service for the stock's lock."),
        )
    }
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let (order, step) = (cue.order, cue.step);
    let expired = cue.after.leases.iter().find(|lease| lease.has_expired);
    match step.kind {
        StepKind::Paused => Some(paused(order, cue.after.request(order)?.read?.amount)),
        StepKind::Locked => Some(lease_expired(expired?.holder.order, order)),
        StepKind::Conflict => Some(fenced(order, step.token?, step.fence?)),
        StepKind::Committed => Some(unfenced(order, step.overwrote?)),
        _ => None,
    }
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let stock = picture.stock().filter(|_| scene.is_answered(picture))?;
    let holder = picture.request(picture.leases.iter().find(|lease| lease.has_expired)?.holder.order)?;
    let (sold, fall) = (picture.sold(), stock.first_amount - stock.row.amount);
    if stock.has_lost_update {
        return Some(lock_failed(sold, fall));
    }
    holder.has_conflicted.then(|| fence_held(holder.order, sold, fall))
}

fn paused(order: u64, amount: i64) -> Caption {
    Tone::Plain.says(
        "The holder pauses",
        format!("Buyer {order} got the lock and read {amount}. Then its process pauses."),
    )
}

fn lease_expired(holder: u64, next: u64) -> Caption {
    Tone::Plain.says(
        "Its lease expires",
        format!("The lease of buyer {holder} has expired, so buyer {next} gets the lock."),
    )
}

fn fenced(order: u64, token: i64, fence: i64) -> Caption {
    Tone::Good.says("The fence stops it", format!("Buyer {order} wakes up with token {token}. The row has seen {fence}, so the write changes nothing."))
}

fn unfenced(order: u64, other: u64) -> Caption {
    Tone::Bad.says(
        "It writes anyway",
        format!("Buyer {order} wakes up without the lock, and overwrites the write of buyer {other}."),
    )
}

fn lock_failed(sold: usize, fall: i64) -> Caption {
    Tone::Bad.says(
        "A lost update",
        format!("No fence stopped the expired holder: {sold} sold, but the stock fell by {fall}."),
    )
}

fn fence_held(order: u64, sold: usize, fall: i64) -> Caption {
    Tone::Good
        .says(
            "It retries",
            format!("The fence made buyer {order} start again: {sold} sold, and the stock fell by {fall}."),
        )
        .about(order)
}
