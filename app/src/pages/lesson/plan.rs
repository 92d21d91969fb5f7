//! Defines how a lesson's page is arranged, and the recording of its scene that the server makes for it.

mod list;

use std::sync::LazyLock;

use lab::event::Entry;
use lab::shop::scenes::{SceneSpec, SideSpec};
use lab::shop::{Action, ActionResult, Settings, Trace};
use serde::{Deserialize, Serialize};

use crate::platform::embedded::Embedded;

/// The path of a lesson's [`Recording`], before the lesson's name.
pub const RECORDINGS: &str = "/lesson-scenes";
/// The path of the comparison that all learners share. A POST measures it again.
pub const COMPARISON: &str = "/lesson-comparison";

/// A lesson's opening scene and main questions.
#[derive(Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The lesson's name.
    pub lesson: &'static str,
    pub(super) idea: &'static str,
    pub(super) scene: &'static SceneSpec,
    /// The two sides of the scene's switch.
    pub sides: [Side; 2],
    /// The index of the side that the page opens with: the one that goes wrong.
    pub(super) first_side: usize,
    /// The numbers of the parts that make the lesson, in the page's order. The other parts follow under "Go deeper".
    pub questions: &'static [usize],
}

impl Plan {
    /// The plan of the lesson with this name.
    pub fn of(lesson: &str) -> Option<&'static Self> {
        PLANS.iter().find(|plan| plan.lesson == lesson)
    }

    /// Whether the answered questions finish the lesson.
    pub(crate) fn is_done(&self, is_answered: impl Fn(usize) -> bool) -> bool {
        let former = list::FORMER.iter().filter(|(lesson, _)| *lesson == self.lesson);
        let mut sets = former.map(|(_, questions)| *questions).chain([self.questions]);
        sets.any(|questions| questions.iter().copied().all(&is_answered))
    }
}

static PLANS: LazyLock<Vec<Plan>> = LazyLock::new(|| {
    let plan = |(lesson, idea, questions)| {
        let scene = SceneSpec::of_lesson(lesson)?;
        let sides = scene.sides.first_chunk()?.each_ref().map(|spec| Side { triggers: spec.presses, spec });
        let first_side = sides.iter().position(Side::breaks).unwrap_or(scene.first_side());
        Some(Plan { lesson, idea, scene, sides, first_side, questions })
    };
    list::ALL.into_iter().filter_map(plan).collect()
});

/// One side of the switch of a lesson's scene.
#[derive(Debug)]
#[non_exhaustive]
pub struct Side {
    /// The triggers, in order; none if the side is a lab's run.
    pub triggers: &'static [Action],
    pub(super) spec: &'static SideSpec,
}

impl Side {
    /// Whether the lesson says that this side damages the data. A recording that ends otherwise must not be shown.
    pub fn breaks(&self) -> bool {
        self.spec.breaks()
    }

    /// The settings of the shop on which this side is recorded.
    pub fn settings(&self) -> Settings {
        self.spec.settings()
    }
}

/// A trigger's result, and the traces of its orders.
pub type RecordedTrigger = (ActionResult, Vec<Trace>);

/// The recorded run for each side of a scene's switch.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Recording {
    /// The triggers of each side.
    Shop(Vec<Vec<RecordedTrigger>>),
    /// The journal of each side.
    Runs(Vec<Vec<Entry>>),
}

impl Embedded for Recording {
    const ELEMENT: &'static str = "lesson-recording";
}
