//! Shows a process that crashes while it has an event.

use model::shop::{Action, KAFKA, Process, Protection, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};
use crate::dashboard::stage::close_up::copies::FROM_RELAY;
use crate::dashboard::stage::close_up::dual_write::DUAL_WRITE;
use crate::dashboard::stage::picture::{LAST_VERSION, Picture, Place};
use crate::dashboard::stage::scene::Scene;
use crate::dashboard::stage::script::{Script, Shot};
use crate::dashboard::stage::sentences::{Caption, EventName, Tone};
use crate::dashboard::text::verdicts::first_order;

pub const CRASH_SERVICE: TriggerView = TriggerView {
    trigger: Trigger::CrashService,
    label: "Crash service",
    button: Some(TriggerButton {
        action: &Action::Crash { target: Process::Service },
        group: Group::Below(Concern::Outbox),
        key: Some("5"),
        help: |_| "Crash service: a simulated crash after the commit, before the event is published. Protection: outbox.",
    }),
    fault: |result| format!("it commits {} as shipped, then dies", first_order(result)),
    success: |_| None,
    script: |_| Script {
        shot: |scene| Shot::behind_broker(scene, &DUAL_WRITE),
        ending: fate_of_event,
        ..script(Process::Service)
    },
};

pub const CRASH_RELAY: TriggerView = TriggerView {
    trigger: Trigger::CrashRelay,
    label: "Crash relay",
    button: Some(TriggerButton {
        action: &Action::Crash { target: Process::Relay },
        group: Group::Below(Concern::Outbox),
        key: None,
        help: |_| "It dies after publishing an event, before marking it as sent.",
    }),
    fault: |_| "it publishes, then dies before marking the rows".to_owned(),
    success: |_| None,
    script: |_| Script { shot: |scene| Shot::behind_broker(scene, &FROM_RELAY), ..script(Process::Relay) },
};

pub const CRASH_CONSUMER: TriggerView = TriggerView {
    trigger: Trigger::CrashConsumer,
    label: "Crash consumer",
    button: Some(TriggerButton {
        action: &Action::Crash { target: Process::Consumer },
        group: Group::Menu,
        key: None,
        help: |broker| match broker {
            KAFKA => "It dies after its transaction, before it commits the offset.",
            _ => "It dies after its commit, before its acknowledgement.",
        },
    }),
    fault: |result| format!("it ships {}, then dies before its ack", first_order(result)),
    success: |_| None,
    script: |_| script(Process::Consumer),
};

fn script(process: Process) -> Script {
    let guard = if process == Process::Service { Protection::Publishing } else { Protection::Dedup };
    Script {
        guard: Some(guard),
        ..Script::new(
            Tone::Plain
                .says("An order", format!("A customer orders, and the {} will crash.", process.name())),
        )
    }
}

/// Tells what became of the event that the service had when it crashed.
fn fate_of_event(scene: &Scene, picture: &Picture) -> Option<Caption> {
    let chip = picture.event(scene.main_order()?, LAST_VERSION).filter(|_| picture.crashed.is_some())?;
    match chip.place {
        Place::Lost => Some(never_shipped(chip.order)),
        Place::Applied if chip.in_outbox => Some(relayed(chip.name())),
        _ => None,
    }
}

fn relayed(event: EventName) -> Caption {
    Tone::Good.says(
        "The relay sends it",
        format!("The crash lost nothing: the relay has published {event} from the outbox."),
    )
}

fn never_shipped(order: u64) -> Caption {
    Tone::Bad.says(
        "No parcel",
        format!("Order {order} is stored as shipped, but its event is lost, so no parcel leaves."),
    )
}
