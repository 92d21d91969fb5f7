//! Defines how a lesson's page is arranged, and the recording of its scene that the server makes for it.

mod list;

use lab::event::Entry;
use lab::shop::{Action, ActionResult, Settings, Trace};
use serde::{Deserialize, Serialize};

use crate::pages::dashboard;
use crate::platform::embedded::Embedded;
use crate::state::address::Pairs;
use crate::words::opening::Texts;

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
    pub(super) texts: &'static Texts,
    /// The two sides of the scene's switch.
    pub sides: [Side; 2],
    /// The index of the side that the page opens with.
    pub(super) first_side: usize,
    /// The numbers of the parts that make the lesson, in the page's order. The other parts follow under "Go deeper".
    pub questions: &'static [usize],
}

impl Plan {
    /// The plan of the lesson with this name.
    pub fn of(lesson: &str) -> Option<&'static Self> {
        list::ALL.iter().find(|plan| plan.lesson == lesson)
    }
}

/// The state of the data at the end of a scene.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Ending {
    Intact,
    Broken,
}

/// One side of a scene's switch.
#[derive(Debug)]
#[non_exhaustive]
pub struct Side {
    /// The shop's settings, as in the dashboard's address.
    query: &'static str,
    /// The triggers, in order; none if the side is a lab's run.
    pub triggers: &'static [Action],
    ending: Ending,
}

impl Side {
    /// Whether the lesson says that this side damages the data. A recording that ends otherwise must not be shown.
    pub fn breaks(&self) -> bool {
        self.ending == Ending::Broken
    }

    /// The settings of the shop on which this side is recorded.
    pub fn settings(&self) -> Settings {
        dashboard::scene_link::settings(self.pairs())
    }

    /// The address at which the dashboard plays this side live.
    pub(super) fn dashboard_address(&self) -> Option<String> {
        Some(dashboard::scene_link::address(self.pairs(), self.triggers.first()?))
    }

    fn pairs(&self) -> Pairs {
        let pairs = self.query.split('&').filter_map(|pair| pair.split_once('='));
        pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect()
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
