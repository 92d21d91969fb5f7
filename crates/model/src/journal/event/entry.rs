//! Defines an entry, which is one line of a journal.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Event, Sql, Text};
use crate::spec::schedule::Choice;

/// The most entries that one run may write; a run that reaches it ends as interrupted.
pub const ENTRIES_MAX: u64 = 2_000_000;

/// The key in the header's `raw` fields for the size of the strategy's source, in bytes.
pub const SOURCE_BYTES: &str = "source_bytes";

/// One line of a journal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Entry {
    /// The sequence number in the journal, from 1, without gaps.
    #[cfg_attr(feature = "schema", schemars(range(min = 1)))]
    pub seq: u64,
    /// Run time in microseconds at which the step ended: virtual in scheduled runs, elapsed time in live ones.
    pub at_us: u64,
    /// Elapsed real time in microseconds.
    pub wall_us: u64,
    /// The actor; `None` for the run itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(description = "Who did it; left out for the run itself."))]
    pub actor: Option<Text>,
    /// The step as a choice names it, without the actor: `write#2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<Text>,
    /// The line of the strategy's `source` that took the step, from 1; absent for steps taken elsewhere. It refers to
    /// the source at the time of the run, whose size is `source_bytes` in the header's `raw`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// Run time at which the step was granted its turn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_us: Option<u64>,
    /// The operation that it belongs to. A request that is carried out again is another operation, whose id is the
    /// request's, `~`, and the number of the delivery or attempt (`buyer-1.1~2`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation: Option<Text>,
    /// The attempt at the operation, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u64>,
    /// Earlier entries that this one follows from: a conflict names the write that beat it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<u64>,
    /// The event.
    pub event: Event,
    /// The SQL that really ran, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sql: Vec<Sql>,
    /// Details that may differ between two runs of one spec: pids, server messages, durations, connection names.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub raw: BTreeMap<String, String>,
}

impl Entry {
    /// The offset that this acknowledgement commits, if its consumer commits offsets.
    pub fn committed_offset(&self) -> Option<u64> {
        self.raw.get(super::COMMITTED_OFFSET)?.parse().ok()
    }

    /// Whether it only announces a crash or a pause, whose own entry comes later.
    pub fn is_announcement(&self) -> bool {
        matches!(self.event, Event::Vanished | Event::PauseBegan { .. })
    }

    /// Returns the entry's step as a choice of a schedule; `None` for an entry without an actor or a step.
    #[must_use]
    pub fn choice(&self) -> Option<Choice> {
        format!("{}/{}", self.actor.as_ref()?, self.step.as_ref()?).parse().ok()
    }

    /// For a serialization failure: true if the row itself was changed concurrently, false if no serial order exists,
    /// and `None` if the database did not say.
    ///
    /// PostgreSQL uses 40001 for both and distinguishes them only in its message, which may be localized.
    #[must_use]
    pub fn is_row_changed(&self) -> Option<bool> {
        let message = self.raw.get("message")?;
        let is_said = |words: &str| message.contains(words);
        if is_said("concurrent update") || is_said("concurrent delete") {
            return Some(true);
        }
        is_said("read/write dependencies").then_some(false)
    }
}
