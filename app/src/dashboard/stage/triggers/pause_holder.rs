//! Shows the holder of a lock that pauses for longer than its lease, and then writes.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::parts::shop_stage::close_up::lock_service;
use crate::parts::shop_stage::picture::Picture;
use crate::parts::shop_stage::scene::Scene;
use crate::parts::shop_stage::script::{Cue, Script, Shot};
use crate::words::dashboard::result::{first_order, none_lost};
use crate::words::dashboard::stage::{Caption, Tone, requests};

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
        StepKind::Paused => Some(requests::paused(order, cue.after.request(order)?.read?.amount)),
        StepKind::Locked => Some(requests::lease_expired(expired?.holder.order, order)),
        StepKind::Conflict => Some(requests::fenced(order, step.token?, step.fence?)),
        StepKind::Committed => Some(requests::unfenced(order, step.overwrote?)),
        _ => None,
    }
}

fn ending(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let stock = picture.stock().filter(|_| scene.is_answered(picture))?;
    let holder = picture.request(picture.leases.iter().find(|lease| lease.has_expired)?.holder.order)?;
    let (sold, fall) = (picture.sold(), stock.first_amount - stock.row.amount);
    if stock.has_lost_update {
        return Some(requests::lock_failed(sold, fall));
    }
    holder.has_conflicted.then(|| requests::fence_held(holder.order, sold, fall))
}
