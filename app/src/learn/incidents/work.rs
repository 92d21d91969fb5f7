//! Stores a learner's work on the latest case of each incident, so that a reload or a detour keeps it.

use model::shop::incidents::{Attempt, QueryResult, Solution};
use serde::{Deserialize, Serialize};

use super::solved_key;
use crate::platform::browser;

/// What the learner has done on one case.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Work {
    /// The index of the case, and the number of its seed.
    pub shop: (usize, Option<String>),
    /// Each fix that was graded, by its name, and whether it helped.
    pub grades: Vec<(String, bool)>,
    /// The fixes that were graded, up to the one that solved the case.
    pub tries: u32,
    /// The fix that was graded last.
    pub latest: Option<(String, Attempt)>,
    /// The solution stays while the learner tries the other fixes.
    pub solution: Option<Solution>,
    /// None until the learner edits the first query.
    pub sql: Option<String>,
    /// The number of graded queries, up to the first right one. An error has no grade.
    pub query_tries: u32,
    /// The first right query's result.
    pub answer: Option<QueryResult>,
    /// Whether the learner has asked for the answer.
    pub has_given_up: bool,
}

impl Work {
    /// The stored work; none if it is damaged.
    pub fn load(incident: &str) -> Option<Self> {
        serde_json::from_str(&browser::load_text(&solved_key(incident))?).ok()
    }

    pub fn save(&self, incident: &str) {
        browser::save_text(&solved_key(incident), &serde_json::to_string(self).unwrap_or_default());
    }
}
