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
    /// The lesson's aim, in a sentence.
    pub aim: String,
    /// The lab that it belongs to.
    pub lab: String,
    /// The parts, in order; empty if a page only names the lesson.
    pub parts: Vec<LessonPart>,
    /// The name of the challenge that follows it; may be empty.
    pub challenge: String,
}

/// Some paragraphs, and a run that shows what they are about.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Part"))]
pub struct LessonPart {
    /// Paragraphs. Backticks mark code, and asterisks mark a glossary term.
    pub text: Vec<String>,
    /// The question before the run.
    pub question: String,
    /// The possible answers. One of them is true of the run.
    pub answers: Vec<LessonAnswer>,
    /// The run.
    pub spec: Spec,
    /// The paragraphs after the run, marked up as in `text`.
    pub after: Vec<String>,
}

/// A possible answer, and how a run shows whether it is correct.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Answer"))]
pub struct LessonAnswer {
    /// The answer's text.
    pub text: String,
    /// The fact that the journal shows if the answer is correct.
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
    /// The journal has exactly this many entries of a kind.
    Times {
        /// The event's name, as in a journal.
        event: String,
        /// The actor; empty for any actor.
        actor: String,
        /// The number of entries.
        times: u64,
    },
    /// An actor read a row in this state.
    Found {
        /// The reader.
        actor: String,
        /// The table.
        table: String,
        /// The row's state; empty where no row was found.
        state: String,
    },
}
