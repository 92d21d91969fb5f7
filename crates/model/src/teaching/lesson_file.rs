//! Defines the contents of a lesson's file, and the set of lessons that a server offers.
//!
//! `docs/teach/lessons.md` describes the format.

mod built_in;
pub mod parse;
mod values;

use std::sync::{Arc, LazyLock};

use serde::Deserialize;

pub use self::values::{Next, NextKind, check_name};
use super::lesson::Fact;

/// The lessons of a server, in teaching order.
#[derive(Debug, Clone, Default)]
pub struct Lessons(Vec<LessonFile>);

impl Lessons {
    /// The lessons of `app/lessons`. A call from the page's code would add the files and their parser to its download.
    pub fn built_in() -> &'static Arc<Self> {
        static ALL: LazyLock<Arc<Lessons>> = LazyLock::new(|| Arc::new(Lessons(built_in::all())));
        &ALL
    }

    /// All lessons.
    pub fn iter(&self) -> impl Iterator<Item = &LessonFile> {
        self.0.iter()
    }

    /// The lesson with this name.
    pub fn get(&self, name: &str) -> Option<&LessonFile> {
        self.iter().find(|lesson| lesson.name == name)
    }

    /// The question at `lesson/id` or `lesson/number`.
    pub fn question(&self, key: &str) -> Option<&Question> {
        let (lesson, key) = key.split_once('/')?;
        let lesson = self.get(lesson)?;
        match key.parse::<usize>() {
            Ok(number) => lesson.numbered().nth(number.checked_sub(1)?),
            Err(_) => lesson.questions.iter().find(|question| question.id == key),
        }
    }

    /// Adds a teacher's lesson, or replaces the one with its name.
    pub fn insert(&mut self, mut lesson: LessonFile) {
        lesson.is_own = true;
        match self.0.iter_mut().find(|known| known.name == lesson.name) {
            Some(known) => {
                lesson.keep_numbers_of(known);
                *known = lesson;
            }
            None => self.0.push(lesson),
        }
    }
}

/// One lesson. In its prose, backticks mark code and asterisks mark terms of the glossary.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table")]
pub struct LessonFile {
    /// The name of the file, without its extension.
    #[serde(skip)]
    pub name: String,
    /// Whether the file is a teacher's, which our tests have not seen.
    #[serde(skip)]
    pub is_own: bool,
    /// The heading.
    #[serde(deserialize_with = "values::line")]
    pub title: String,
    /// The sentence in the list of lessons.
    #[serde(default, deserialize_with = "values::line")]
    pub aim: String,
    /// The paragraphs above the scene.
    #[serde(default, deserialize_with = "values::paragraphs")]
    pub idea: Vec<String>,
    /// The scene with which the lesson opens.
    pub scene: Option<String>,
    /// The runs of a scene that does not play in the shop.
    #[serde(default, rename = "side")]
    pub sides: Vec<Side>,
    /// The recipe that has the lesson's fix.
    pub recipe: Option<String>,
    /// The challenge to which the lesson links.
    pub challenge: Option<String>,
    /// The ids of the questions that finish the lesson, in the page's order.
    #[serde(default)]
    pub main: Vec<String>,
    /// Earlier values of `main`, whose stored answers still finish the lesson.
    #[serde(default)]
    pub former_main: Vec<Vec<String>>,
    /// The steps that follow the lesson on the path.
    #[serde(default)]
    pub then: Vec<Next>,
    /// The sections without a question.
    #[serde(default, rename = "note")]
    pub notes: Vec<Note>,
    /// The questions.
    #[serde(rename = "question")]
    pub questions: Vec<Question>,
}

impl LessonFile {
    /// The questions that have a number, from number 1. Stored progress, votes and talks use these numbers.
    pub fn numbered(&self) -> impl Iterator<Item = &Question> {
        self.questions.iter().filter(|question| !question.hidden)
    }

    /// The number of the question with this id.
    pub fn number(&self, id: &str) -> Option<usize> {
        self.numbered().position(|question| question.id == id).map(|index| index + 1)
    }

    /// The numbers of the main questions, in the page's order.
    pub fn main_numbers(&self) -> Vec<usize> {
        self.main.iter().filter_map(|id| self.number(id)).collect()
    }

    /// The numbers of the page's other questions.
    pub fn deeper_numbers(&self) -> Vec<usize> {
        let deeper =
            self.numbered().filter(|question| !question.is_removed && !self.main.contains(&question.id));
        deeper.filter_map(|question| self.number(&question.id)).collect()
    }

    /// The sets of questions whose answers finish the lesson, by number.
    pub fn finished_by(&self) -> Vec<Vec<usize>> {
        let sets = self.former_main.iter().chain([&self.main]).filter(|ids| !ids.is_empty());
        sets.filter_map(|ids| ids.iter().map(|id| self.number(id)).collect::<Option<Vec<_>>>()).collect()
    }

    /// Gives each question the number that it has in the replaced lesson, and keeps the removed ones for talks.
    fn keep_numbers_of(&mut self, replaced: &Self) {
        let own = std::mem::take(&mut self.questions);
        for old in replaced.numbered() {
            let new = own.iter().find(|new| new.id == old.id);
            let is_removed = new.is_none_or(|new| new.hidden);
            self.questions.push(Question { hidden: false, is_removed, ..new.unwrap_or(old).clone() });
        }
        for question in own.iter().chain(&replaced.questions) {
            if self.questions.iter().all(|known| known.id != question.id) {
                self.questions.push(question.clone());
            }
        }
    }
}

/// One side of the switch of a scene that plays a lab's runs.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a [[side]] table")]
pub struct Side {
    /// The sentence after the verdict.
    #[serde(deserialize_with = "values::line")]
    pub ending: String,
    /// The side's run.
    pub run: Run,
}

/// A section without a question.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a [[note]] table")]
pub struct Note {
    /// The section's anchor is `note-` and this id.
    #[serde(deserialize_with = "values::id")]
    pub id: String,
    /// The heading.
    #[serde(deserialize_with = "values::line")]
    pub title: String,
    /// The paragraphs.
    #[serde(deserialize_with = "values::paragraphs")]
    pub text: Vec<String>,
}

/// A run whose result the reader predicts.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a [[question]] table")]
pub struct Question {
    /// The question's name within its lesson.
    #[serde(deserialize_with = "values::id")]
    pub id: String,
    /// Whether only its id reaches the question, which then has no number and is not on the lesson's page.
    #[serde(default)]
    pub hidden: bool,
    /// Whether a teacher's file has taken this built-in question off the lesson's page.
    #[serde(skip)]
    is_removed: bool,
    /// The paragraphs before the question.
    #[serde(default, deserialize_with = "values::paragraphs")]
    pub text: Vec<String>,
    /// The question itself.
    #[serde(deserialize_with = "values::line")]
    pub ask: String,
    /// The possible answers.
    pub answers: Vec<Answer>,
    /// The paragraphs after the run.
    #[serde(deserialize_with = "values::paragraphs")]
    pub explanation: Vec<String>,
    /// The facts on which the explanation relies.
    #[serde(default, deserialize_with = "values::facts")]
    pub shows: Vec<Fact>,
    /// The run.
    pub run: Run,
    /// The run's picture.
    #[serde(default)]
    pub picture: Picture,
}

impl Question {
    /// The index of the answer that is marked as right.
    pub fn right(&self) -> usize {
        self.answers.iter().position(|answer| answer.right).unwrap_or_default()
    }
}

/// A possible answer.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, expecting = "a table with a text and a fact")]
pub struct Answer {
    /// The answer's words.
    #[serde(deserialize_with = "values::line")]
    pub text: String,
    /// The fact that the journal shows if the answer is right.
    #[serde(deserialize_with = "values::fact")]
    pub fact: Fact,
    /// Whether the explanation takes this answer to be right.
    #[serde(default)]
    pub right: bool,
}

/// A run, given either as a link or by the other fields.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "keys such as run.link")]
pub struct Run {
    /// The address of a lab's page.
    pub link: Option<String>,
    /// The scenario's name.
    pub scenario: String,
    /// The strategy's name.
    pub strategy: String,
    /// Settings, faults and first steps, in the format of a strategy's counterexample.
    pub given: Vec<String>,
}

/// The step at which a question's picture stops, and what the picture shows.
#[derive(Debug, Clone, Default, Deserialize)]
#[serde(default, deny_unknown_fields, expecting = "keys such as picture.before")]
pub struct Picture {
    /// The step that the question is about.
    pub before: Option<String>,
    /// The last step that is shown, where naming the next one would give the answer away.
    pub after: Option<String>,
    /// Steps and events that are drawn, although a picture usually leaves them out.
    pub with: Vec<String>,
    /// Steps and events that are left out.
    pub without: Vec<String>,
    /// The picture's subject.
    pub about: Option<Emphasis>,
}

/// A subject that needs other lanes or values than its scenario usually has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Emphasis {
    /// The backlog of each partition. Messages in a row share a chip.
    Backlogs,
    /// Messages in a row share a chip.
    Batches,
    /// The count of conflicts. All actors share one lane, and their conflicts another.
    Contention,
    /// Each step of an actor, however minor, because a player has pressed a button for it.
    EveryStep,
    /// The latest holder of the lease.
    Holder,
    /// The unsent rows of the outbox.
    Outbox,
    /// The results of reads. No value is drawn, because that would be the answer.
    Reads,
}
