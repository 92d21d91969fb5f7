//! Defines how a lesson's page is arranged, and the recording of its scene that the server makes for it.

use model::journal::event::Entry;
use model::shop::{ActionResult, Trace};
use model::teaching::lesson_file::{LessonFile, Note};
use serde::{Deserialize, Serialize};

use crate::platform::embedded::Embedded;

/// The path of a lesson's [`Recording`], before the lesson's name.
pub const RECORDINGS: &str = "/lesson-scenes";
/// The path of the comparison that all learners share. A POST measures it again.
pub const COMPARISON: &str = "/lesson-comparison";

/// The parts of a lesson's file that its page needs beside the catalog. The server provides this as a context.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct LessonPage {
    pub(super) is_own: bool,
    pub(super) idea: Vec<String>,
    pub(super) scene: Option<String>,
    /// The sentence after each side's verdict, if the scene plays a lab's runs.
    pub(super) endings: Vec<String>,
    pub(super) recipe: Option<String>,
    /// The numbers of the questions that make the lesson, in the page's order.
    pub(super) main: Vec<usize>,
    /// The numbers of the questions under "Go deeper".
    pub(super) deeper: Vec<usize>,
    /// The id, the heading and the paragraphs of each note.
    pub(super) notes: Vec<(String, String, Vec<String>)>,
}

impl LessonPage {
    /// Arranges a lesson.
    pub fn of(lesson: &LessonFile) -> Self {
        let note = |note: &Note| (note.id.clone(), note.title.clone(), note.text.clone());
        Self {
            is_own: lesson.is_own,
            idea: lesson.idea.clone(),
            scene: lesson.scene.clone(),
            endings: lesson.sides.iter().map(|side| side.ending.clone()).collect(),
            recipe: lesson.recipe.clone(),
            main: lesson.main_numbers(),
            deeper: lesson.deeper_numbers(),
            notes: lesson.notes.iter().map(note).collect(),
        }
    }
}

impl Embedded for LessonPage {
    const ELEMENT: &'static str = "lesson-page";
}

/// A trigger's result, and the traces of its orders.
pub type RecordedTrigger = (ActionResult, Vec<Trace>);

/// The recorded run for each side of a scene's switch.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Recording {
    /// The triggers of each side.
    Shop(Vec<Vec<RecordedTrigger>>),
    /// The journal of each side.
    Runs(Vec<Vec<Entry>>),
}

impl Embedded for Recording {
    const ELEMENT: &'static str = "lesson-recording";
}
