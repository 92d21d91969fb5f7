//! Measures the comparison in the lesson on optimistic locking, once for all learners.
//!
//! The measurement has a shop of its own on SQLite, so that opening a lesson puts no load on a user's database server.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use engine::Priority;
use engine::shop::{COMPARISON_ROW_TIME, SystemError, Systems};
use lab::shop::Settings;
use lab::shop::comparison::Comparison;

use crate::state::AppState;

/// How often the shared copy is brought up to date.
const COPY_EVERY: Duration = Duration::from_millis(250);
/// A failed or overloaded measurement is forgotten after this long, so that the next learner starts a new one.
const SPOILED_KEPT_FOR: Duration = Duration::from_secs(60);

/// The latest comparison, as far as it has come.
#[derive(Debug, Default)]
pub(super) struct LessonComparison(Mutex<Option<Comparison>>);

fn latest(state: &AppState) -> MutexGuard<'_, Option<Comparison>> {
    state.samples.lesson_comparison.0.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Answers with the comparison so far. The first request starts it.
pub(super) async fn read(State(state): State<AppState>) -> Json<Comparison> {
    Json(latest(&state).get_or_insert_with(|| start(state.clone())).clone())
}

/// Measures again. While a measurement runs, the caller joins it instead.
pub(super) async fn repeat(State(state): State<AppState>) -> Json<Comparison> {
    latest(&state).take_if(|comparison| comparison.finished);
    read(State(state)).await
}

fn start(state: AppState) -> Comparison {
    tokio::spawn(async move {
        let systems = Systems::new(state.lab.clone());
        if let Some(Err(error)) = state.stop.run_until_cancelled(measure(&state, &systems)).await {
            latest(&state).get_or_insert_default().finish(Some(error.to_string()));
        }
        systems.close().await;
        state.stop.run_until_cancelled(tokio::time::sleep(SPOILED_KEPT_FOR)).await;
        latest(&state).take_if(|comparison| comparison.overloaded || comparison.error.is_some());
    });
    Comparison::default()
}

/// Copies the rows until the comparison has finished. The engine limits how long that takes.
async fn measure(state: &AppState, systems: &Systems) -> Result<(), SystemError> {
    let mut settings = Settings::default();
    settings.traffic.orders_per_s = Some(0);
    let system = systems.start(settings, Priority::InTurn).await?;
    let mut comparison = system.compare(Priority::InTurn, COMPARISON_ROW_TIME)?;
    while !comparison.finished {
        tokio::time::sleep(COPY_EVERY).await;
        comparison = system.comparison(comparison.id).ok_or(SystemError::Stopped)?;
        *latest(state) = Some(comparison.clone());
    }
    Ok(())
}
