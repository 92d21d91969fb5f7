//! Holds the texts about finding and repairing damage, and the labels of the close-ups about the view.

use model::shop::{Action, ActionResult, AnomalyKind};

use super::{many, texts};

pub(crate) const FIND: &str = "Find it";
pub(crate) const REPAIR: &str = "Repair";

/// The changes that a repair has made.
pub fn changes(result: &ActionResult) -> Option<String> {
    let Action::Repair { anomaly } = result.trigger else { return None };
    Some(match (anomaly, result.repair.as_ref()?.changed) {
        (_, 0) => "Nothing changed".to_owned(),
        (AnomalyKind::LostUpdates, count) => many(count, "product recounted", "products recounted"),
        (AnomalyKind::StaleViews, count) => many(count, "view rebuilt", "views rebuilt"),
        (AnomalyKind::LostEvents, count) => many(count, "event sent again", "events sent again"),
        (_, count) => many(count, "unit returned", "units returned"),
    })
}

pub mod labels {
    use super::{many, texts};

    texts! {
        BUYER = "buyer";
        ON_ITS_WAY = "on its way";
        BROKER_DOWN = "broker down";
        WRITES = "1. writes";
        READS_NOTHING = "2. reads: no row";
        WAITS = "2. waits for v1";
        APPLIES = "3. applies it";
        APPLIES_LATE = "3. too late";
        NO_ROW = "no row";
        AFTER_THE_READ = "after the read";
        MY_ORDERS = "My orders";
        NO_ORDERS = "No orders yet";
        ONE_ORDER = "1 order";
        TRY_LATER = "503: try later";
        LOADING = "Loading\u{2026}";

        VIEW_HANDLER = "view handler";
        NOT_NEWER = "not newer";
        STALE = "stale";
        STILL_STALE = "still stale";
        REPAIRED = "repaired";
    }

    pub fn waited(ms: u32) -> String {
        format!("2. waited {:.1} s", f64::from(ms) / 1_000.0)
    }

    pub fn parcels(count: usize) -> String {
        many(count as u64, "parcel", "parcels")
    }
}
