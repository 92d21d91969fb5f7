//! Records what happens only in the shop, and so has no event in the labs' journals, as a note with data.

use lab_runner::journal::recorder::Draft;
use model::journal::event::{Entry, Event};
use model::shop::ReadOutcome;
use serde::{Deserialize, Serialize};

/// The key of a mark among an entry's `raw` fields.
const RAW_KEY: &str = "shop";

/// A step of an order. Replicas, writers and partitions count from 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Mark {
    /// One of several replicas serves the request. The entry that begins the request has this mark.
    Routed {
        replica: u8,
    },
    ResponseLost,
    MutexAwaited {
        replica: u8,
    },
    MutexLocked {
        replica: u8,
    },
    Queued {
        writer: u8,
        ahead: u32,
    },
    FenceSeen {
        fence: i64,
    },
    PaymentDeclined,
    KeyMoved {
        from: u64,
        to: u64,
        hash: u64,
    },
    ReplayBegan,
    /// A replay has offered a version to the view. `from` is the view's version before, if the view has taken it.
    Projected {
        version: u64,
        from: Option<u64>,
    },
    ViewAwaited,
    ViewRead {
        outcome: ReadOutcome,
        wait_ms: u32,
    },
    Resent {
        after_ms: u32,
    },
    /// `wait_ms` is the wait before the next try, if there is one.
    CarrierRefused {
        wait_ms: Option<u32>,
    },
}

impl Mark {
    /// The mark in an entry, if it has one.
    pub(crate) fn of(entry: &Entry) -> Option<Self> {
        serde_json::from_str(entry.raw.get(RAW_KEY)?).ok()
    }

    /// The journal entry for this mark.
    pub(super) fn draft(self) -> Draft {
        let mut draft = Draft::of_run(0, Event::Note { text: self.sentence() });
        draft.raw.insert(RAW_KEY.into(), serde_json::to_string(&self).unwrap_or_default());
        draft
    }

    fn sentence(self) -> String {
        match self {
            Self::Routed { replica } => format!("Replica {} serves the request.", replica + 1),
            Self::ResponseLost => {
                "The response is lost on its way. The customer retries with the same key.".into()
            }
            Self::MutexAwaited { replica } => format!("Waits for the mutex of replica {}.", replica + 1),
            Self::MutexLocked { replica } => format!("Locks the mutex of replica {}.", replica + 1),
            Self::Queued { writer, ahead } => {
                format!("Joins the queue of writer {} at position {}.", writer + 1, ahead + 1)
            }
            Self::FenceSeen { fence } => format!("The row has seen token {fence}."),
            Self::Resent { after_ms } => {
                format!("The customer had no response within {after_ms} ms, and has sent the request again.")
            }
            Self::CarrierRefused { wait_ms: Some(wait_ms) } => {
                format!("The carrier refuses the shipment. The next try is in {wait_ms} ms.")
            }
            Self::CarrierRefused { wait_ms: None } => "The carrier refuses the last try.".into(),
            Self::PaymentDeclined => "The payment is declined.".into(),
            Self::ReplayBegan => "The order's events are replayed.".into(),
            Self::Projected { version, .. } => format!("Replays version {version} into the view."),
            Self::ViewAwaited => "Waits for the order to reach the view.".into(),
            Self::ViewRead { outcome, .. } => format!("Reads the view: {}.", outcome.name()),
            Self::KeyMoved { from, to, .. } => {
                format!("The order's key moves from partition {from} to the new partition {to}.")
            }
        }
    }
}
