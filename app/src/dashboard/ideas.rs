//! Defines the ideas of a scene's What if tab, as the server sends them. Their texts are in `app/ideas.json`.

use std::collections::BTreeMap;

use model::spec::Spec;
use model::spec::catalog::Catalog;
use serde::{Deserialize, Serialize};

use super::recording::Recording;
use crate::parts::run_timeline::RunPicture;
use crate::platform::embedded::Embedded;
use crate::state::draft::{START_KEY, encode};
use crate::words::dashboard::what_if as words;

/// The path below which the server has each [`IdeaRun`], under its idea's id.
pub const IDEA_RUNS: &str = "/idea-runs";

/// The ideas of all scenes, without their answers. An idea has the id of a lesson's question.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct IdeaMenu {
    /// The ids of each scene's ideas.
    pub scenes: BTreeMap<String, Vec<String>>,
    /// By id, the words that follow "What if".
    pub questions: BTreeMap<String, String>,
}

impl Embedded for IdeaMenu {
    const ELEMENT: &'static str = "idea-menu";
}

/// The short answer to an idea.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Label {
    /// Every invariant has a tested guarantee that covers the run.
    Works,
    /// The idea is meant as a fix, and its run breaks an invariant.
    StillBroken,
    /// The idea changes the circumstances, and its run breaks an invariant.
    Breaks,
}

/// The texts of an idea. Backticks mark code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Idea {
    /// The words that follow "What if".
    pub what_if: String,
    /// The setting of the run, which is shown while it plays.
    pub situation: String,
    /// The answer that the run and the strategy's guarantees must support.
    pub label: Label,
    /// The answer in a sentence.
    pub verdict: String,
    /// The cause of the answer.
    pub reason: String,
    /// For an idea that works, the words that follow "Only if".
    pub only_if: Option<String>,
    /// The answer on other databases or brokers, if it differs.
    pub elsewhere: Option<String>,
    /// The idea's listing. A line begins with `+ ` if the idea adds or changes it, and otherwise with two spaces.
    /// After that, `--` begins a step that is not SQL.
    #[serde(default)]
    pub code: Vec<String>,
}

/// An idea with its recorded run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct IdeaRun {
    pub(crate) idea: Idea,
    /// The spec, with which the API repeats the run.
    spec: Spec,
    /// The address that repeats the run in its lab.
    pub(crate) lab_address: String,
    /// The title of the run's database.
    pub(crate) database: String,
    /// For an idea that works, the assumptions of its guarantees.
    pub(crate) assumptions: Vec<String>,
    /// How the run's setting differs from that of the scenes.
    #[serde(default)]
    pub(crate) premise: Option<String>,
    /// `None` if the server lacks the database.
    pub(crate) picture: Option<RunPicture>,
}

impl IdeaRun {
    /// Joins an idea with the recording of its question.
    pub fn new(
        idea: Idea,
        spec: Spec,
        recording: Recording,
        assumptions: Vec<String>,
        catalog: &Catalog,
    ) -> Self {
        let query = encode(&model::spec::query::pairs(&spec, catalog));
        let store = catalog.engines_of("store").find(|card| card.name == spec.engine.store);
        let mut picture = recording.picture.map(RunPicture::without_idle_lanes);
        for level in picture.iter_mut().flat_map(|picture| &mut picture.levels) {
            level.column = words::column_in_shop(&level.column).to_owned();
        }
        Self {
            premise: words::premise(&spec),
            lab_address: format!("/labs/{}{query}&{START_KEY}=1", spec.lab),
            database: store.map(|card| card.title.clone()).unwrap_or_default(),
            picture,
            idea,
            spec,
            assumptions,
        }
    }
}
