//! Records what the pages of a static site play: the scenes, the lessons' runs, the incidents, and the comparison.

use std::time::Duration;

use app::learn::lesson::plan::{COMPARISON, RECORDINGS};
use app::platform::static_site::StaticSite;
use axum::Router;
use axum::http::StatusCode;
use futures::future::try_join_all;
use indicatif::ProgressBar;
use model::shop::EngineNames;
use model::shop::comparison::Comparison;
use model::shop::incidents::INCIDENTS;

use super::{Files, get, scenes};
use crate::pages::ideas;
use crate::state::AppState;

/// The attempts at one recording. On a busy machine a fault can miss its moment, and the server then refuses the run.
const ATTEMPTS_MAX: usize = 3;
const POLL_EVERY: Duration = Duration::from_millis(250);
/// The engine ends a comparison long before this many polls.
const POLLS_MAX: usize = 1_200;

/// Returns the files that pages read, and the engines of the scenes.
///
/// A scene mostly waits, so the lessons and the incidents are recorded meanwhile. The comparison measures speed, and runs alone.
pub(super) async fn record_all(
    state: &AppState,
    router: &Router,
    progress: &ProgressBar,
) -> Result<(Files, EngineNames), String> {
    progress.set_message("Recording the scenes, lessons and incidents");
    let ((mut files, engines), lessons, incidents) = tokio::try_join!(
        scenes::record_all(state, progress),
        record_lessons(state, router, progress),
        record_incidents(router, progress)
    )?;
    files.extend(lessons);
    files.extend(incidents);
    progress.set_message("Comparing the locks");
    files.insert(StaticSite::data_file(COMPARISON), compare(router).await?.into_bytes());
    Ok((files, engines))
}

async fn record_lessons(state: &AppState, router: &Router, progress: &ProgressBar) -> Result<Files, String> {
    let mut paths = ideas::paths();
    for lesson in state.lab.lessons().iter() {
        paths.extend(lesson.scene.as_ref().map(|_| format!("{RECORDINGS}/{}", lesson.name)));
        let numbers = 1..=lesson.numbered().count();
        paths.extend(numbers.map(|number| format!("/question-runs/{}/{number}", lesson.name)));
    }
    record_paths(router, paths, progress).await
}

/// Records every case, and every fix for it. The incidents run side by side.
async fn record_incidents(router: &Router, progress: &ProgressBar) -> Result<Files, String> {
    let mut recordings = Vec::new();
    for incident in &INCIDENTS {
        let mut paths = Vec::new();
        for index in 0..incident.cases.len() {
            paths.push(incident.case_path(index));
            paths.extend(incident.choices.iter().map(|choice| incident.attempt_path(index, choice)));
        }
        recordings.push(record_paths(router, paths, progress));
    }
    Ok(try_join_all(recordings).await?.into_iter().flatten().collect())
}

async fn record_paths(router: &Router, paths: Vec<String>, progress: &ProgressBar) -> Result<Files, String> {
    progress.inc_length(paths.len() as u64);
    let mut files = Files::new();
    for path in paths {
        let json = with_attempts(|| get(router, &path, StatusCode::OK)).await?;
        files.insert(StaticSite::data_file(&path), json.into_bytes());
        progress.inc(1);
    }
    Ok(files)
}

/// Repeats a recording that fails, and returns the first success or the last failure.
pub(super) async fn with_attempts<T, Attempt>(record: impl Fn() -> Attempt) -> Result<T, String>
where
    Attempt: Future<Output = Result<T, String>>,
{
    for _ in 1..ATTEMPTS_MAX {
        if let Ok(recording) = record().await {
            return Ok(recording);
        }
    }
    record().await
}

/// Returns the comparison once it has finished. It can be `overloaded` from its first row on, and still goes on.
async fn compare(router: &Router) -> Result<String, String> {
    for _ in 0..POLLS_MAX {
        let json = get(router, COMPARISON, StatusCode::OK).await?;
        let comparison: Comparison = serde_json::from_str(&json).map_err(|error| error.to_string())?;
        if let Some(error) = comparison.error {
            return Err(format!("The comparison of the locks failed. {error}"));
        }
        if comparison.finished {
            if comparison.overloaded {
                tracing::warn!(
                    "the site's comparison of locks has no conclusion: export again on an idle machine"
                );
            }
            return Ok(json);
        }
        tokio::time::sleep(POLL_EVERY).await;
    }
    Err("The comparison of the locks did not end in time.".to_owned())
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use axum::{Json, routing};

    use super::*;

    #[tokio::test]
    async fn an_overloaded_comparison_is_exported_only_once_it_has_finished() {
        let polls = Arc::new(AtomicUsize::new(0));
        let answer = move || {
            let finished = polls.fetch_add(1, Ordering::Relaxed) > 0;
            std::future::ready(Json(Comparison { overloaded: true, finished, ..Comparison::default() }))
        };
        let json =
            compare(&Router::new().route(COMPARISON, routing::get(answer))).await.expect("a comparison");
        let exported: Comparison = serde_json::from_str(&json).expect("its JSON");
        assert!(exported.finished && exported.overloaded, "{exported:?}");
    }
}
