//! Reads the parameters that choose the protection of each stage of the shop.

use super::Tools;

/// The setting for how a service recognises a repeated request; its values are in the order of [`Recognises`].
pub(crate) const REQUEST_SETTING: &str = "request";
/// The setting for how an order's event gets to the broker; its values are in the order of [`HandsOn`].
pub(crate) const HANDED_ON_SETTING: &str = "handed_on";
/// The setting for the queue: 0 for one that all consumers share, 1 for partitions by order.
pub(crate) const QUEUE_SETTING: &str = model::spec::settings::QUEUE;
/// The setting for how a consumer handles duplicates: 0 does nothing, and 1 uses an inbox.
pub(crate) const RECEIPT_SETTING: &str = "receipt";
/// The setting for how a consumer orders events: 0 by arrival, 1 by version.
pub(crate) const SEQUENCE_SETTING: &str = "sequence";

/// How a service recognises a repeated request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Recognises {
    /// Not at all.
    Nothing,
    /// By its key, which is looked up first and stored with the order.
    LookedUp,
    /// By its key, but the customer makes a new key for each attempt.
    NewKeys,
    /// By its key, which is inserted first, in the order's transaction.
    Claimed,
}

/// How an order's event gets to the broker.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HandsOn {
    /// Published after the order is committed.
    AfterCommit,
    /// Published before the order is committed.
    BeforeCommit,
    /// Written to the outbox, and published by a relay.
    Outbox,
}

impl Tools {
    /// Returns how the spec has a service recognise repeated requests.
    pub(crate) fn recognises(&self) -> Recognises {
        match self.spec.setting(REQUEST_SETTING) {
            0 => Recognises::Nothing,
            1 => Recognises::LookedUp,
            2 => Recognises::NewKeys,
            _ => Recognises::Claimed,
        }
    }

    /// Returns how the spec has events reach the broker.
    pub(crate) fn hands_on(&self) -> HandsOn {
        match self.spec.setting(HANDED_ON_SETTING) {
            0 => HandsOn::AfterCommit,
            1 => HandsOn::BeforeCommit,
            _ => HandsOn::Outbox,
        }
    }

    /// Whether consumers have an inbox.
    pub(crate) fn has_inbox(&self) -> bool {
        self.spec.setting(RECEIPT_SETTING) > 0
    }

    /// Whether consumers compare versions.
    pub(crate) fn minds_versions(&self) -> bool {
        self.spec.setting(SEQUENCE_SETTING) > 0
    }
}
