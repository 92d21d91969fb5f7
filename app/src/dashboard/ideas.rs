//! Defines the ideas of a scene's What if tab, as the server sends them. Their texts are in `app/ideas.json`.

use std::collections::BTreeMap;

use model::spec::Spec;
use model::spec::catalog::Catalog;
use serde::{Deserialize, Serialize};

use super::text::many;
use crate::labs::recording::Recording;
use crate::labs::state::draft::START_KEY;
use crate::pictures::run_timeline::RunPicture;
use crate::platform::embedded::Embedded;
use crate::routes::address::encode;

pub(crate) const TAB: &str = "What if";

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
            level.column = column_in_shop(&level.column).to_owned();
        }
        Self {
            premise: premise_text(&spec),
            lab_address: format!("/labs/{}{query}&{START_KEY}=1", spec.lab),
            database: store.map(|card| card.title.clone()).unwrap_or_default(),
            picture,
            idea,
            spec,
            assumptions,
        }
    }
}

/// The shop's name for a column of a lab.
fn column_in_shop(column: &str) -> &str {
    if column == "quantity" { "amount" } else { column }
}

/// Says how an idea's run, which comes from a lab, differs from the shop of the scenes.
fn premise_text(spec: &Spec) -> Option<String> {
    let difference = match spec.scenario.as_str() {
        "stock" => {
            &format!("the stock starts at {}, not 10", many(spec.setting("quantity"), "unit", "units"))
        }
        "order-status" if spec.setting("deltas") == 1 => "an order has two events, which carry changes",
        "order-status" => "an order has two events, not three",
        "payments" => "the work is to charge a payment",
        "checkout" => "a coordinator calls each service, without events",
        "order-placed" => "a warehouse ships a parcel for every event",
        "shop" => "the retry comes while the first request still runs",
        _ => return None,
    };
    Some(format!("Unlike in the scene, {difference}."))
}
