//! Shows the triggers that inject no fault: a restock, the end of a sale, and a reset.

use model::shop::{Action, Trigger};
use model::spec::names::STOCK;

use super::{Group, TriggerButton, TriggerView};
use crate::dashboard::stage::script::Script;
use crate::dashboard::stage::sentences::Tone;
use crate::dashboard::text;

pub const RESTOCK: TriggerView = TriggerView {
    trigger: Trigger::Restock,
    label: "Restock",
    button: Some(TriggerButton {
        action: &Action::Restock { amount: None, product: None },
        group: Group::Menu,
        key: None,
        help: |_| "Adds units of every product.",
    }),
    fault: |_| "units are added to the stock".to_owned(),
    success: |result| result.rows_of(STOCK).first().map(|_| "The stock is refilled".to_owned()),
    script: |_| Script::new(Tone::Plain.says("Restock", "Units are added to the stock.")),
};

pub const END_SALE: TriggerView = TriggerView {
    trigger: Trigger::EndSale,
    label: text::FLASH_SALE,
    button: None,
    fault: |_| "the sale has ended".to_owned(),
    success: |_| None,
    script: |_| Script::new(Tone::Plain.says("Sale ended", "The flash sale has ended.")),
};

pub const RESET: TriggerView = TriggerView {
    trigger: Trigger::Reset,
    label: text::RESET,
    button: None,
    fault: |_| "the tables are emptied".to_owned(),
    success: |_| None,
    script: |_| super::idle(),
};
