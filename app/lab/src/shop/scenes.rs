//! Defines a scene: one idea, with the settings and presses of each side of its switch.
//!
//! The tour, the tips, the home page and the lessons all take their scenes from `list`.

mod list;

pub use self::list::{SCENES, TIPS, TOUR};
use super::{Action, Protections, Settings};

/// One scene of the registry.
#[derive(Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct SceneSpec {
    /// The scene's name in an address.
    pub name: &'static str,
    /// The lesson that explains the scene.
    pub lesson: &'static str,
    /// The label of the button that plays the scene.
    pub button: &'static str,
    /// The two or three sides of the scene's switch.
    pub sides: &'static [SideSpec],
}

impl SceneSpec {
    /// The scene with which a lesson opens: the first that names the lesson.
    pub fn of_lesson(lesson: &str) -> Option<&'static Self> {
        SCENES.iter().copied().find(|scene| scene.lesson == lesson)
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
#[non_exhaustive]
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
    ending: Ending,
}

impl SideSpec {
    /// Whether this side is meant to damage the data. The verdict itself always comes from the audit.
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
