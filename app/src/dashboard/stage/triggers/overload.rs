//! Shows the two triggers that strike the traffic, and so play in the flow: a spike, and an outage of the carrier.

use model::shop::{Action, Trigger};

use super::{Concern, Group, TriggerButton, TriggerView};

pub const SPIKE: TriggerView = TriggerView {
    trigger: Trigger::Spike,
    label: "Spike",
    button: Some(TriggerButton {
        action: &Action::Spike {},
        group: Group::Below(Concern::Duplicates),
        key: None,
        help: |_| "Spike: 16 more customers arrive at once. Those who time out send again.",
    }),
    fault: |_| "more customers arrive at once".to_owned(),
    success: |_| None,
    script: |_| super::idle(),
};

pub const CARRIER_DOWN: TriggerView = TriggerView {
    trigger: Trigger::CarrierDown,
    label: "Carrier down",
    button: Some(TriggerButton {
        action: &Action::CarrierDown {},
        group: Group::Below(Concern::Ordering),
        key: None,
        help: |_| "Carrier down: the simulated carrier refuses every shipment for 3 s. Do the handler's tries outlast that?",
    }),
    fault: |_| "the carrier refuses shipments".to_owned(),
    success: |_| None,
    script: |_| super::idle(),
};
