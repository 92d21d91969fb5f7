//! Lists the scenes. A scene is one idea, with the settings and presses of each side of its switch.
//!
//! The dashboard, the tour, the tips, the home page and the lessons all take their scenes from here.

mod afterwards;
mod duplicates;
mod in_lessons;
mod ordering;
mod outbox;
mod writes;

use super::{Action, Protections, Settings};
use crate::teaching::lesson_file::Lessons;

const ON: Protections = Protections::ON;

/// The scenes that have an address, in the order in which Next visits them.
pub static CHAPTERS: &[Chapter] = &[
    Chapter {
        title: "Concurrent writes",
        scenes: &[
            &writes::LOST_UPDATE,
            &writes::ROW_LOCK,
            &writes::MUTEX,
            &writes::FENCING,
            &writes::HOT_KEY,
            &writes::COMPENSATION,
        ],
    },
    Chapter {
        title: "Order of messages",
        scenes: &[
            &ordering::LATE_EVENT,
            &ordering::GAP,
            &ordering::PARTITIONING,
            &ordering::NEW_PARTITION,
            &ordering::DEAD_LETTER,
        ],
    },
    Chapter { title: "Duplicates", scenes: &[&duplicates::RETRIED_REQUEST, &duplicates::SECOND_DELIVERY] },
    Chapter { title: "Outbox", scenes: &[&outbox::DUAL_WRITE, &outbox::BROKER_OUTAGE, &outbox::RELAY_CRASH] },
    Chapter { title: "Afterwards", scenes: &[&afterwards::READ_YOUR_WRITE, &afterwards::REPLAY] },
];

/// The tour's scenes, which go through the shop from left to right.
pub static TOUR: [&SceneSpec; 4] =
    [&writes::LOST_UPDATE, &outbox::BROKER_OUTAGE, &duplicates::SECOND_DELIVERY, &ordering::LATE_EVENT];

/// The scenes about one topic.
#[derive(Debug)]
pub struct Chapter {
    /// The heading in the list of scenes.
    pub title: &'static str,
    /// The scenes.
    pub scenes: &'static [&'static SceneSpec],
}

/// One scene of the registry.
#[derive(Debug, PartialEq, Eq)]
pub struct SceneSpec {
    /// The scene's name in an address.
    pub name: &'static str,
    /// The scene's heading.
    pub title: &'static str,
    /// The situation, in a sentence or two.
    pub about: &'static str,
    /// The lesson that explains the scene.
    pub lesson: &'static str,
    /// The recipe that has the fix as code for a service.
    pub recipe: Option<&'static str>,
    /// The label of the button that plays the scene.
    pub button: &'static str,
    /// The indexes of the sides through which the primary button leads. The first is the side that goes wrong.
    pub path: &'static [usize],
    /// The two or three sides of the scene's switch.
    pub sides: &'static [SideSpec],
    /// Whether the playground has a script for each of the scene's two sides.
    has_twin: bool,
}

impl SceneSpec {
    /// The scenes of all chapters.
    pub fn all() -> impl Iterator<Item = &'static Self> + Clone {
        CHAPTERS.iter().flat_map(|chapter| chapter.scenes).copied()
    }

    /// The scene with which a newcomer begins.
    pub fn first() -> &'static Self {
        CHAPTERS[0].scenes[0]
    }

    /// The scene with this address.
    pub fn named(name: &str) -> Option<&'static Self> {
        Self::all().find(|scene| scene.name == name)
    }

    /// The index of the side on which the scene opens.
    pub const fn first_side(&self) -> usize {
        self.path[0]
    }

    /// The name of the playground's script that has the statements of one side.
    pub fn twin(&self, side: usize) -> Option<String> {
        let suffix = if side == self.first_side() { "" } else { "-fixed" };
        self.has_twin.then(|| format!("scene-{}{suffix}", self.name))
    }

    /// The scenes with which a lesson can open.
    pub fn openings() -> impl Iterator<Item = &'static Self> {
        Self::all().chain(&in_lessons::ALL)
    }

    /// The scene that a lesson's file names.
    pub fn opening(name: &str) -> Option<&'static Self> {
        Self::openings().find(|scene| scene.name == name)
    }

    /// The scene with which a built-in lesson opens.
    pub fn of_lesson(lesson: &str) -> Option<&'static Self> {
        Self::opening(Lessons::built_in().get(lesson)?.scene.as_deref()?)
    }

    /// The two sides that a lesson shows.
    pub fn lesson_sides(&self) -> &'static [SideSpec] {
        &self.sides[..2]
    }

    /// The place in the scene's lesson that explains it, as the end of an address; empty for the whole lesson.
    pub fn lesson_anchor(&self) -> &'static str {
        self.sides[0].presses.last().map_or("", |press| press.trigger().description().lesson_anchor)
    }
}

/// The state of the data at the end of a side.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ending {
    Intact,
    Broken,
}

/// One side of a scene's switch.
#[derive(Debug, PartialEq, Eq)]
pub struct SideSpec {
    /// The side's label on the switch.
    pub label: &'static str,
    /// The shop's switches.
    pub protections: Protections,
    /// The replicas of the order service.
    pub replicas: u64,
    /// The triggers, in order; none if the side is a lab's run.
    pub presses: &'static [Action],
    /// Whether an ordinary order follows the first press, to show what the fault means for other orders.
    pub adds_order: bool,
    /// The reason why this side ends as it does, in a sentence.
    pub reason: &'static str,
    /// The end of the sentence "Cost:"; `None` for a side that is simply wrong.
    pub cost: Option<&'static str>,
    ending: Ending,
}

const fn side(
    label: &'static str,
    protections: Protections,
    presses: &'static [Action],
    ending: Ending,
) -> SideSpec {
    SideSpec { label, protections, replicas: 1, presses, adds_order: false, reason: "", cost: None, ending }
}

impl SideSpec {
    /// Whether this side is meant to damage the data, or to answer wrongly. The verdict itself comes from the tables.
    pub fn breaks(&self) -> bool {
        self.ending == Ending::Broken
    }

    /// The settings of this side's shop, which has no background orders.
    pub fn settings(&self) -> Settings {
        let mut settings = Settings { protections: self.protections.into(), ..Settings::default() };
        (settings.traffic.orders_per_s, settings.traffic.replicas) = (Some(0), Some(self.replicas));
        settings
    }
}
