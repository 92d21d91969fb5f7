//! Defines an entry, which is one line of a journal.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Event, Sql, Text};
use crate::spec::schedule::Choice;

/// The most entries that one run may write; a run that reaches it ends as interrupted.
pub const ENTRIES_MAX: u64 = 2_000_000;

/// Under this key the first entry's `raw` has the length of the strategy's source, in bytes.
pub const SOURCE_BYTES: &str = "source_bytes";

/// One line of a journal.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Entry {
    /// Place in the journal, from 1, without gaps.
    #[cfg_attr(feature = "schema", schemars(range(min = 1)))]
    pub seq: u64,
    /// Run time in microseconds at which the step ended: virtual in scheduled runs, elapsed time in live ones.
    pub at_us: u64,
    /// Elapsed real time in microseconds.
    pub wall_us: u64,
    /// Who did it; `None` for the run itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(description = "Who did it; left out for the run itself."))]
    pub actor: Option<Text>,
    /// The step as a choice names it, without the actor: `write#2`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub step: Option<Text>,
    /// The line of the strategy's `source` in the catalog from which it was done, from 1; left out for what was done from
    /// elsewhere. It is a line of the source as it was then: `source_bytes` in the first entry's `raw` says how long that was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
    /// Run time at which the step was granted its turn.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_us: Option<u64>,
    /// The operation it belongs to. Where a request came again and was carried out again, that is another operation: its
    /// name is the request's, `~`, and which delivery or try of the request it was (`buyer-1.1~2`).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub operation: Option<Text>,
    /// Which attempt at the operation, from 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub attempt: Option<u64>,
    /// Earlier entries that this one follows from: a conflict names the write that beat it.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<u64>,
    /// What happened.
    pub event: Event,
    /// The SQL that really ran, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sql: Vec<Sql>,
    /// What two runs of the same spec need not share: pids, server messages, durations, connection names.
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

    /// The move in which it was written, as a schedule names it; nothing for what the run itself says.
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
