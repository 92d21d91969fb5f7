//! Keeps the released views of the built-in lessons, which know nothing of a teacher's files.

use std::sync::LazyLock;

use lab::catalog::Catalog;
use lab::event::Entry;
use lab::shop::scenes::{SceneSpec, SideSpec};
use lab::shop::{Action, Settings};
use lab::teaching::lesson_file::{LessonFile, Lessons};

use crate::pages::recording::{Recording, question_key};

/// A lesson's opening scene and main questions.
#[derive(Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The lesson's name.
    pub lesson: &'static str,
    /// The two sides of the scene's switch.
    pub sides: [Side; 2],
    /// The numbers of the parts that make the lesson, in the page's order.
    pub questions: &'static [usize],
}

impl Plan {
    /// The plan of the built-in lesson with this name.
    pub fn of(lesson: &str) -> Option<&'static Self> {
        static PLANS: LazyLock<Vec<Plan>> =
            LazyLock::new(|| Lessons::built_in().iter().filter_map(plan).collect());
        PLANS.iter().find(|plan| plan.lesson == lesson)
    }
}

fn plan(file: &'static LessonFile) -> Option<Plan> {
    let sides = SceneSpec::of_lesson(&file.name)?.sides.first_chunk::<2>()?;
    let sides = sides.each_ref().map(|spec| Side { triggers: spec.presses, spec });
    Some(Plan { lesson: &file.name, sides, questions: file.main_numbers().leak() })
}

/// One side of the switch of a lesson's scene.
#[derive(Debug)]
#[non_exhaustive]
pub struct Side {
    /// The triggers, in order; none if the side is a lab's run.
    pub triggers: &'static [Action],
    spec: &'static SideSpec,
}

impl Side {
    /// Whether the lesson says that this side damages the data.
    pub fn breaks(&self) -> bool {
        self.spec.breaks()
    }

    /// The settings of the shop on which this side is recorded.
    pub fn settings(&self) -> Settings {
        self.spec.settings()
    }
}

impl Recording {
    /// Draws the run of a built-in question, whose number starts at 1. Returns `None` if the run has no verdict.
    pub fn of_question(lesson: &str, number: usize, entries: &[Entry], catalog: &Catalog) -> Option<Self> {
        Self::of_asked(Lessons::built_in().question(&question_key(lesson, number))?, entries, catalog)
    }
}

/// The name of a built-in lesson's recipe.
pub fn of_lesson(lesson: &str) -> Option<&'static str> {
    Lessons::built_in().get(lesson)?.recipe.as_deref()
}

/// The lessons that had a recipe when this list was released, each with that recipe.
pub const LESSONS: &[(&str, &str)] = &[
    ("versions", "optimistic-locking"),
    ("wait-your-turn", "row-locks"),
    ("leases", "fenced-lease"),
    ("another-service", "idempotency-keys"),
    ("once-more", "inbox"),
    ("out-of-order", "version-check"),
    ("two-systems", "outbox"),
    ("relay", "outbox"),
    ("undo", "saga"),
];
