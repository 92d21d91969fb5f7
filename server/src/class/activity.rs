//! What the teacher currently asks of the guests, and the page on which they do it.

use model::shop::incidents::INCIDENTS as ALL_INCIDENTS;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::buy::{BUY, INVITATION};
use super::links::{DASHBOARD, LESSONS, path_of, query_value};
use super::slides::Slide;
use super::welcome::WELCOME;
use crate::state::AppState;

/// The path prefix of an exercise's page.
pub(super) const EXERCISES: &str = "/exercises/";
/// The path prefix of a challenge's page.
pub(super) const CHALLENGES: &str = "/challenges/";
/// The path prefix of an incident's page.
pub(super) const INCIDENTS: &str = "/incidents/";
/// The key in a dashboard's address that opens the flash sale.
pub(super) const SALE_KEY: &str = "sale";
/// The key in a dashboard's address that names a scene.
pub(super) const SCENE_KEY: &str = "scene";

/// The kind of an activity.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "RoomActivityKind")]
pub(crate) enum Kind {
    /// Nothing has been asked yet.
    Wait,
    Watch,
    Vote,
    Buy,
    Challenge,
    Exercise,
    Incident,
}

/// What the teacher asks of the guests.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[schemars(rename = "RoomActivity")]
pub(crate) struct Activity {
    pub kind: Kind,
    /// The title of the stop or the task; otherwise empty.
    pub title: String,
    /// The address at which a guest takes part.
    pub page: String,
    /// The sentence for a guest who is on another page.
    pub prompt: String,
    /// What the guests' page shows while they watch, if it is more than the title.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub slide: Option<Slide>,
    /// Buy stays off until a flash sale opens.
    pub awaits_sale: bool,
    /// Whether the stop shows a scene. Its shop knows that only once the scene is played.
    #[serde(skip)]
    pub is_scene: bool,
}

impl Default for Activity {
    fn default() -> Self {
        Self::new(Kind::Wait, "", WELCOME, String::new())
    }
}

impl Activity {
    fn new(kind: Kind, title: &str, page: &str, prompt: String) -> Self {
        Self {
            kind,
            title: title.to_owned(),
            page: page.to_owned(),
            prompt,
            slide: None,
            awaits_sale: false,
            is_scene: false,
        }
    }

    pub(crate) fn watch(title: &str) -> Self {
        Self::new(Kind::Watch, title, WELCOME, format!("The class is now at: {title}"))
    }

    /// A vote has no title, because its stop's title may give the answer away.
    pub(crate) fn vote() -> Self {
        Self::new(Kind::Vote, "", WELCOME, "The teacher has asked a question.".to_owned())
    }

    pub(crate) fn buy() -> Self {
        Self::new(Kind::Buy, "", BUY, "The teacher's shop is open.".to_owned())
    }

    /// The activity of a talk's stop that holds no vote.
    pub(crate) fn of_stop(state: &AppState, title: &str, link: &str) -> Self {
        let path = path_of(link);
        let awaits_sale = path == DASHBOARD && query_value(link, SALE_KEY).is_some();
        if awaits_sale || path == INVITATION {
            return Self { awaits_sale, ..Self::buy() };
        }
        let is_scene = query_value(link, SCENE_KEY).is_some() || path.starts_with(LESSONS);
        match Self::task(state, path) {
            // The link may name a case.
            Some(task) if task.kind == Kind::Incident => Self { page: link.to_owned(), ..task },
            Some(task) => task,
            None => Self { slide: Slide::at(path), is_scene, ..Self::watch(title) },
        }
    }

    /// The page without its query, under which the guests' work is kept.
    pub(crate) fn path(&self) -> &str {
        path_of(&self.page)
    }

    /// The task at this path, if guests can do it.
    pub(crate) fn task(state: &AppState, path: &str) -> Option<Self> {
        Self::tasks(state).into_iter().find(|task| task.page == path)
    }

    /// All exercises, challenges and incidents that can be assigned.
    pub(crate) fn tasks(state: &AppState) -> Vec<Self> {
        let task = |kind, prefix: &str, name: &str, title: &str| {
            Self::new(kind, title, &format!("{prefix}{name}"), format!("The class is working on: {title}"))
        };
        let catalog = state.lab.catalog();
        let exercises = state.exercises.all().iter().map(|exercise| &exercise.about);
        let exercises = exercises.filter(|it| state.scripts.has(it.database));
        let exercises = exercises.map(|it| task(Kind::Exercise, EXERCISES, &it.name, &it.title));
        let challenges = catalog.challenges.iter();
        let challenges = challenges.map(|it| task(Kind::Challenge, CHALLENGES, &it.name, &it.title));
        let incidents = ALL_INCIDENTS.iter().map(|it| task(Kind::Incident, INCIDENTS, it.name, it.title));
        exercises.chain(challenges).chain(incidents).collect()
    }

    /// Whether this is an exercise, a challenge or an incident.
    pub(crate) fn is_task(&self) -> bool {
        matches!(self.kind, Kind::Exercise | Kind::Challenge | Kind::Incident)
    }
}
