//! The reasons for the verdict on a search or on one interleaving.

use serde::{Deserialize, Serialize};
use text::{clip_to, one_line};

use crate::{Cause, Database, Ending, Interleaving, Step, Table, Verdict};

/// Characters of an error's message in a headline.
const MESSAGE_CHARACTERS_MAX: usize = 120;

/// An [`Interleaving`] with its verdict. As JSON it is one object, with the fields of both.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Played {
    /// The database that the script ran on.
    pub database: Database,
    /// The names of the sessions.
    pub sessions: Vec<String>,
    /// The verdict on this one interleaving, once all sessions have ended.
    pub verdict: Option<Verdict>,
    /// The invariants that it breaks.
    pub broken_invariants: Vec<String>,
    /// The steps and the ending.
    #[serde(flatten)]
    pub interleaving: Interleaving,
    /// Explains the ending.
    pub explanation: Option<Explanation>,
    /// Before the ending: the first committed rows of the first tables. It is empty if a session may lock a whole table.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub rows: Vec<Table>,
    /// Before the ending, for each session: the line of the statement that it runs next, or waits in.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub next_lines: Vec<Option<usize>>,
}

impl Played {
    /// Takes the verdict from the interleaving's ending.
    pub fn new(database: Database, sessions: Vec<String>, interleaving: Interleaving) -> Self {
        let verdict = interleaving.ending.as_ref().map(Ending::verdict);
        let broken_invariants = interleaving.ending.as_ref().map(Ending::broken).unwrap_or_default();
        Self { database, sessions, verdict, broken_invariants, interleaving, ..Self::default() }
    }
}

/// What a reader needs to understand an ending.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Explanation {
    /// None unless the steps establish it.
    pub cause: Option<Cause>,
    /// The values that the broken invariants compared, where their queries show them.
    pub values: Vec<InvariantValue>,
    /// The tables that a step wrote, or whose rows are not those of the setup.
    pub written_tables: Vec<String>,
    /// Those of them that are small, as the setup left them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub initial_tables: Vec<Table>,
}

impl Explanation {
    /// Those of `tables` that were written.
    pub fn written<'a>(&self, tables: &'a [Table]) -> Vec<&'a Table> {
        tables.iter().filter(|table| self.written_tables.contains(&table.name)).collect()
    }

    /// What the invariant with this name compared.
    pub fn value_of(&self, invariant: &str) -> Option<&str> {
        self.values.iter().find(|value| value.invariant == invariant).map(|value| value.found.as_str())
    }
}

/// The values behind a false invariant.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct InvariantValue {
    /// The invariant's name.
    pub invariant: String,
    /// For example ``"`count(*)` is 2, expected <= 1"``.
    pub found: String,
}

/// An interleaving in which a session ends with an error that it never has when the sessions run one after another.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ErrorExample {
    /// The session that failed.
    pub session: String,
    /// The line at which it failed.
    pub line: usize,
    /// As in [`crate::StepError`].
    pub code: String,
    /// The server's message.
    pub message: String,
    /// The transcript.
    pub steps: Vec<Step>,
    /// The session of each step; empty if the run had no scheduler.
    pub choices: Vec<usize>,
    /// None unless the steps establish it.
    pub cause: Option<Cause>,
}

impl ErrorExample {
    /// Names the error, as a clause.
    pub fn headline(&self) -> String {
        let message = clip_to(&one_line(&self.message), MESSAGE_CHARACTERS_MAX);
        format!("{} can fail on line {} with {}: {message}", self.session, self.line, self.code)
    }
}

/// How far a search came that left interleavings out.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unfinished {
    /// Why, as a clause.
    pub reason: String,
    /// Every interleaving with at most this many preemptions ran, or is equivalent to one that ran. A preemption is a
    /// switch away from a session that could have gone on.
    pub preemptions_covered: Option<usize>,
}

impl Unfinished {
    /// What a search without a violation has shown, as a sentence.
    pub fn coverage(&self) -> Option<String> {
        const PREEMPTION: &str = "A preemption is a switch away from a session that could have gone on.";
        Some(match self.preemptions_covered? {
            0 => format!("Covered: no violation without preemptions. {PREEMPTION}"),
            1 => format!("Covered: no violation with up to 1 preemption. {PREEMPTION}"),
            most => format!("Covered: no violation with up to {most} preemptions. {PREEMPTION}"),
        })
    }
}
