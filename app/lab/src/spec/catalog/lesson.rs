//! Defines a lesson: short parts, each with a run whose result the reader predicts.

use serde::{Deserialize, Serialize};

use crate::spec::Spec;

/// A lesson.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Lesson {
    /// The name in an address.
    pub name: String,
    /// The title.
    pub title: String,
    /// What one knows afterwards, in a sentence.
    pub aim: String,
    /// The lab that it belongs to.
    pub lab: String,
    /// The parts, in order; none where a page only names the lesson.
    pub parts: Vec<Part>,
    /// The challenge that comes after it, or nothing.
    pub challenge: String,
}

/// Some paragraphs, and a run that shows what they are about.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Part {
    /// Paragraphs. What stands between backticks is code, what stands between asterisks is a term.
    pub text: Vec<String>,
    /// What is asked before the run.
    pub question: String,
    /// What may be answered. One of them is true of the run.
    pub answers: Vec<Answer>,
    /// The run.
    pub spec: Spec,
    /// What to read afterwards: paragraphs, as in `text`.
    pub after: Vec<String>,
}

/// What may be answered, and how a run shows whether it is so.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Answer {
    /// The words.
    pub text: String,
    /// What a journal shows if it is so.
    pub fact: Fact,
}

/// Something that a judged journal shows or does not show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Fact {
    /// Every invariant holds.
    AllHold,
    /// This invariant is broken.
    Breaks(String),
    /// There are so many entries of this kind.
    Times {
        /// The event's name, as in a journal.
        event: String,
        /// Of this actor; of any actor when empty.
        actor: String,
        /// How many.
        times: u64,
    },
    /// An actor read a row in this state.
    Found {
        /// Who looked.
        actor: String,
        /// The table.
        table: String,
        /// The row's state; empty where no row was found.
        state: String,
    },
}
