//! Shows a new partition, to which an order's key moves while one of its events waits in the old one.

use model::shop::{Action, Protection, StepKind, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::overtaking::NEW_PARTITION;
use crate::dashboard::stage::moments::overtaking;
use crate::dashboard::stage::picture::{EventChip, LAST_VERSION, Picture, Place};
use crate::dashboard::stage::script::{Cue, Script, Shot};
use crate::dashboard::stage::sentences::{Caption, EventName, Tone};
use crate::dashboard::text::verdicts::{first_order, view_says};

pub const ADD_PARTITION: TriggerView = TriggerView {
    trigger: Trigger::AddPartition,
    label: "Add partition",
    button: Some(TriggerButton {
        action: &Action::AddPartition {},
        group: Group::Below(Concern::Ordering),
        key: None,
        help: |_| "Add partition: an order's key moves while its event waits in the old partition. Protection: version check, or buffer.",
    }),
    fault: |result| format!("{} moves to the new partition while its event waits", first_order(result)),
    success: view_says,
    script: |_| script(),
};

fn script() -> Script {
    Script {
        guard: Some(Protection::Ordering),
        tell,
        shot: |scene| Shot::behind_broker(scene, &NEW_PARTITION),
        ..Script::new(
            Tone::Plain
                .says("An order", "A customer orders. The hash of the order's key picks the partition."),
        )
    }
}

/// The event that waits in the old partition, once the one before it has been handled.
fn waiting(picture: &Picture) -> Option<&EventChip> {
    let chip = picture.events.iter().find(|chip| chip.version == LAST_VERSION - 1)?;
    (matches!(chip.place, Place::Partition(_)) && picture.tables.view_of(chip.order).is_some())
        .then_some(chip)
}

fn tell(cue: &Cue<'_>) -> Option<Caption> {
    let chip = waiting(cue.after)?;
    match cue.step.kind {
        _ if waiting(cue.before).is_none() => Some(behind(chip.name(), chip.partition)),
        StepKind::Published if cue.step.partition == cue.after.new_partition => {
            Some(key_moved(cue.event(), cue.step.partition?))
        }
        _ => overtaking(cue),
    }
}

fn behind(event: EventName, partition: u8) -> Caption {
    Tone::Plain
        .says("An event waits", format!("{event} waits in partition {partition}, whose consumer is behind."))
}

fn key_moved(event: EventName, partition: u8) -> Caption {
    Tone::Plain.says(
        "The key moves",
        format!("A new partition moves the key: {event} goes to partition {partition}."),
    )
}
