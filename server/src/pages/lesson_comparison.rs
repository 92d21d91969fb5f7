//! Measures the comparison in the lesson on optimistic locking, once for all learners.
//!
//! The measurement runs on PostgreSQL if the server has one, because SQLite has no row locks.
//!
//! It does not use `SharedRuns`, because no request waits for its result: the page polls the rows while they grow, and a
//! learner can replace a finished measurement.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use model::shop::Engines;
use model::shop::comparison::Comparison;
use shop::{RunningComparison, ShopError};

use crate::state::AppState;

/// How often the shared copy is brought up to date.
const COPY_EVERY: Duration = Duration::from_millis(250);
/// How many times the measurement asks for its turn while another comparison runs: for a minute and a half.
const TRIES_MAX: usize = 360;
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
        if let Some(Err(error)) = state.stop.run_until_cancelled(measure(&state)).await {
            latest(&state).get_or_insert_default().finish(Some(error.to_string()));
        }
        state.stop.run_until_cancelled(tokio::time::sleep(SPOILED_KEPT_FOR)).await;
        latest(&state).take_if(|comparison| comparison.overloaded || comparison.error.is_some());
    });
    Comparison::default()
}

/// Copies the rows until the comparison has finished. The engine limits how long that takes.
async fn measure(state: &AppState) -> Result<(), ShopError> {
    let running = start_in_turn(state).await?;
    while !latest(state).insert(running.report()).finished {
        tokio::time::sleep(COPY_EVERY).await;
    }
    Ok(())
}

async fn start_in_turn(state: &AppState) -> Result<RunningComparison, ShopError> {
    let mut engines = Engines::default();
    state.lab.start_postgres().await;
    if state.lab.postgres_url().is_some() {
        engines.store = "postgres".into();
    }
    for _ in 1..TRIES_MAX {
        match state.shops.compare(engines.clone(), state.stop.clone()) {
            Err(ShopError::Busy(_)) => tokio::time::sleep(COPY_EVERY).await,
            started => return started,
        }
    }
    state.shops.compare(engines, state.stop.clone())
}
