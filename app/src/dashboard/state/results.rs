//! Holds what the user's presses have led to: the triggers' results, a race by hand and a scene's play.

use leptos::prelude::*;
use model::shop::{ActionResult, Race, ScenePlay};

use super::ReadOnly;

/// The results of this many triggers are kept, to find the counterpart of the latest.
const RESULTS_MAX: usize = 100;

/// The outcome of the user's presses. Copies share it.
#[derive(Clone, Copy, Default)]
pub struct Results {
    /// The results of recent triggers, oldest first.
    pub recent: ReadOnly<Vec<ActionResult>>,
    pub race: ReadOnly<Option<Race>>,
    /// The scene that the shop has open.
    pub play: ReadOnly<Option<ScenePlay>>,
}

impl Results {
    /// Whether the results of all triggers after this one are final.
    pub fn has_settled_after(self, action: u64) -> bool {
        self.recent.with_untracked(|results| {
            results.iter().all(|result| result.action <= action || !result.is_open())
        })
    }

    /// Adds a result, or replaces an earlier state of it.
    pub(super) fn record(self, result: ActionResult) {
        self.recent.update(|known| {
            match known.binary_search_by_key(&result.action, |other| other.action) {
                Ok(index) => known[index] = result,
                Err(index) => known.insert(index, result),
            }
            let surplus = known.len().saturating_sub(RESULTS_MAX);
            known.drain(..surplus);
        });
    }
}
