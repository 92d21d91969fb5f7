//! Holds the texts about finding and repairing damage.

use model::shop::{Action, ActionResult, AnomalyKind};

use super::many;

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
