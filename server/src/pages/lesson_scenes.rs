//! Records the scene with which a lesson opens, once for all learners.

use std::time::Duration;

use app::learn::lesson::plan::{RECORDINGS, Recording};
use app::routes::route::Route;
use axum::Json;
use axum::extract::{Path, State};
use futures::future::join_all;
use lab_runner::LabRunner;
use model::journal::event::{Entry, Event};
use model::shop::scenes::{SceneSpec, SideSpec};
use model::spec::{Pace, Spec};
use model::teaching::lesson_file::LessonFile;
use shop::{ShopError, record_side};
use tokio::time::timeout;

use super::shared_runs::{IfAbandoned, SharedRuns};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// How long a lesson's page waits for its recording. The page is then served without it, and fetches it.
const PAGE_WAIT_MAX: Duration = Duration::from_secs(10);
/// How long that fetch waits.
const FETCH_WAIT_MAX: Duration = Duration::from_secs(75);

/// The recordings, by the name of their lesson.
#[derive(Debug, Default)]
pub(super) struct LessonScenes(SharedRuns<Recording>);

impl LessonScenes {
    /// Returns the recording for a lesson's document, if it is ready in time.
    pub(super) async fn of_page(&self, lab: &LabRunner, page: Route, name: &str) -> Option<Recording> {
        let lessons = lab.lessons();
        let lesson = lessons.get(name).filter(|lesson| page == Route::Lesson && lesson.scene.is_some())?;
        self.wait(lab, lesson, PAGE_WAIT_MAX).await.ok()
    }

    async fn wait(&self, lab: &LabRunner, lesson: &LessonFile, limit: Duration) -> Result<Recording, String> {
        let lab = lab.clone();
        let file = lesson.clone();
        let work = async move {
            let recorded = record(&lab, &file).await.map_err(|error| error.to_string());
            recorded.inspect_err(|error| tracing::warn!(lesson = file.name, error, "a lesson has no scene"))
        };
        // The recording outlives this wait: it has to stop its shops, and a page that gives up fetches it later.
        let recording = self.0.join_or_start(lesson.name.clone(), IfAbandoned::Finish, work);
        match timeout(limit, recording).await {
            Ok(recorded) => recorded,
            Err(_elapsed) => Err("The recording did not end in time.".to_owned()),
        }
    }
}

/// Answers with a lesson's recording.
pub(super) async fn recording(
    State(state): State<AppState>,
    Path(name): Path<String>,
) -> Result<Json<Recording>, ApiError> {
    let lessons = state.lab.lessons();
    let lesson = lessons.get(&name).filter(|lesson| lesson.scene.is_some());
    let lesson = lesson.ok_or_else(|| ApiError::NoSuchPath(format!("{RECORDINGS}/{name}")))?;
    let outcome = state.samples.lesson_scenes.wait(&state.lab, lesson, FETCH_WAIT_MAX).await;
    Ok(Json(outcome.map_err(ShopError::Unavailable)?))
}

async fn record(lab: &LabRunner, lesson: &LessonFile) -> Result<Recording, ShopError> {
    let sides = lesson.scene.as_deref().and_then(SceneSpec::opening).map_or(&[][..], SceneSpec::lesson_sides);
    if lesson.sides.is_empty() {
        return record_shops(lab, sides).await;
    }
    let mut journals = Vec::new();
    for (side, written) in sides.iter().zip(&lesson.sides) {
        let spec = lab_runner::content::lessons::spec(&written.run, &lab.catalog())
            .map_err(ShopError::Unavailable)?;
        let entries = lab.run_headless(Spec { pace: Pace::Instant, ..spec }, |_| ()).await?;
        check_ending(side, is_broken(&entries))?;
        journals.push(entries);
    }
    Ok(Recording::Runs(journals))
}

async fn record_shops(lab: &LabRunner, specs: &'static [SideSpec]) -> Result<Recording, ShopError> {
    let shops: Vec<_> = specs.iter().map(|side| record_side(lab.clone(), side)).collect();
    let mut sides = Vec::new();
    for (triggers, side) in join_all(shops).await.into_iter().zip(specs) {
        let triggers = triggers?;
        let result = triggers.last().map(|(result, _)| result).filter(|result| result.error.is_none());
        check_ending(side, result.map(|result| result.anomalies.total() > 0))?;
        sides.push(triggers);
    }
    Ok(Recording::Shop(sides))
}

/// Whether a run broke an invariant; `None` if it is undecided.
fn is_broken(entries: &[Entry]) -> Option<bool> {
    let Event::Verdict(verdict) = &entries.last()?.event else { return None };
    (verdict.is_broken() || verdict.holds()).then(|| verdict.is_broken())
}

/// Refuses a recording in which the fault missed, because every learner would be shown it.
fn check_ending(side: &SideSpec, is_broken: Option<bool>) -> Result<(), ShopError> {
    if is_broken == Some(side.breaks()) {
        return Ok(());
    }
    Err(ShopError::Unavailable(
        "The recording did not end as the lesson describes; the machine may be too busy.".into(),
    ))
}
