//! Records the run of each lesson's question and each lab's classic failure once, and shares it with every visitor.
//!
//! These runs are not stored or listed. A failed recording is made again on the next request.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use app::labs::recording::{Recording, Recordings, question_key};
use app::routes::route::Route;
use axum::Json;
use axum::extract::{Path, State};
use lab_runner::LabRunner;
use model::journal::event::Entry;
use model::spec::{Pace, Spec};
use model::teaching::lesson_file::Question;

use super::shared_runs::{IfAbandoned, SharedRun, SharedRuns};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The time limit of a recording, which may have to start its database.
const RECORDING_MAX: Duration = Duration::from_secs(60);
/// How long a lesson waits for its recordings. The browser fetches those that take longer.
const LESSON_WAIT_MAX: Duration = Duration::from_millis(700);
/// How long a lab waits for its pictures. It is then served without them.
const LAB_WAIT_MAX: Duration = Duration::from_secs(3);
/// The reason for refusing a run that does not show what its texts say.
pub(super) const DISTURBED: &str = "The run was disturbed, and did not go as planned.";

type Pending = SharedRun<Arc<Recording>>;

/// The recordings, by the full id of their question or the name of their scenario.
#[derive(Debug, Default)]
pub(crate) struct Recorder(SharedRuns<Arc<Recording>>);

impl Recorder {
    /// Returns the recordings of a page that are ready in time.
    pub(crate) async fn of_page(&self, lab: &LabRunner, route: Route, name: &str) -> Recordings {
        let (all, wait_max) = match route {
            Route::Lesson => (self.questions(lab, name), LESSON_WAIT_MAX),
            Route::Workbench => (self.examples(lab, name), LAB_WAIT_MAX),
            _ => return Recordings::default(),
        };
        let deadline = tokio::time::Instant::now() + wait_max;
        let mut ready = BTreeMap::new();
        for (key, pending) in all {
            if let Ok(Ok(recording)) = tokio::time::timeout_at(deadline, pending).await {
                ready.insert(key, recording);
            }
        }
        Recordings::new(ready)
    }

    /// A page waits only for runs on the embedded engines. The browser asks for the others, until they are made.
    fn questions(&self, lab: &LabRunner, name: &str) -> Vec<(String, Pending)> {
        let (catalog, lessons) = (lab.catalog(), lab.lessons());
        let parts =
            catalog.lessons.iter().filter(|lesson| lesson.name == name).flat_map(|lesson| &lesson.parts);
        let mut all = Vec::new();
        for (part, number) in parts.zip(1..) {
            let key = question_key(name, number);
            let Some(question) = lessons.question(&key) else { continue };
            if is_quick(&part.spec)
                || catalog.missing_engine(&part.spec).is_some()
                || self.0.has_succeeded(&full_id(name, question))
            {
                all.push((key, self.question(lab, name, question)));
            }
        }
        all
    }

    fn question(&self, lab: &LabRunner, lesson: &str, question: &Question) -> Pending {
        let key = full_id(lesson, question);
        let lab = lab.clone();
        let question = question.clone();
        self.0.join_or_start(key, IfAbandoned::Finish, async move {
            let catalog = lab.catalog();
            let right = question.right();
            let spec = lab_runner::content::lessons::spec(&question.run, &catalog)?;
            if catalog.missing_engine(&spec).is_some() {
                return Ok(Arc::new(Recording::without_run(right)));
            }
            let entries = run(&lab, &spec).await?;
            // The text after the question explains only the expected result.
            let recording = Recording::of_asked(&question, &entries, &catalog);
            let expected = recording.filter(|recording| recording.right == Some(right));
            expected.map(Arc::new).ok_or_else(|| DISTURBED.to_owned())
        })
    }

    fn examples(&self, lab: &LabRunner, name: &str) -> Vec<(String, Pending)> {
        let catalog = lab.catalog();
        let mut all = Vec::new();
        for card in catalog.scenarios.iter().filter(|card| card.lab == name) {
            let spec =
                super::excerpt::available_example(&catalog, card).unwrap_or_else(|| card.example.clone());
            if is_quick(&spec) {
                let lab = lab.clone();
                let record = async move {
                    let entries = run(&lab, &spec).await?;
                    Ok(Arc::new(Recording::of_example(&entries, &lab.catalog())))
                };
                let pending = self.0.join_or_start(card.name.clone(), IfAbandoned::Finish, record);
                all.push((card.name.clone(), pending));
            }
        }
        all
    }
}

fn full_id(lesson: &str, question: &Question) -> String {
    format!("{lesson}/{}", question.id)
}

/// Whether a run needs neither a server, which it might have to start, nor real time.
fn is_quick(spec: &Spec) -> bool {
    spec.engine.store == "sqlite" && spec.engine.locks == "lease-table"
}

pub(super) async fn run(lab: &LabRunner, spec: &Spec) -> Result<Vec<Entry>, String> {
    let run = lab.run_headless(Spec { pace: Pace::Instant, ..spec.clone() }, |_| ());
    let ended = tokio::time::timeout(RECORDING_MAX, run).await;
    let ended = ended.map_err(|_| format!("The run took more than {} s.", RECORDING_MAX.as_secs()))?;
    ended.map_err(|error| {
        tracing::warn!(strategy = spec.strategy, %error, "a page's run was not recorded");
        match ApiError::from(error) {
            ApiError::Broken(_) => "The server's log says why.".to_owned(),
            refusal => refusal.to_string(),
        }
    })
}

/// Answers with the recording of a question, as soon as it is made.
pub(super) async fn question_run(
    State(state): State<AppState>,
    Path((lesson, id_or_number)): Path<(String, String)>,
) -> Result<Json<Recording>, ApiError> {
    let (lessons, key) = (state.lab.lessons(), format!("{lesson}/{id_or_number}"));
    let question =
        lessons.question(&key).ok_or_else(|| ApiError::NoSuchPath(format!("/question-runs/{key}")))?;
    let pending = state.samples.recorder.question(&state.lab, &lesson, question);
    let recording = pending.await.map_err(ApiError::EngineUnreachable)?;
    Ok(Json(Recording::clone(&recording)))
}
