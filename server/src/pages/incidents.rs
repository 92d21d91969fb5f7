//! Runs each case of an incident, and each fix for it, once for all learners.

mod query;

use app::routes::address::{Pairs, value};
use axum::extract::{Path, Query, State};
use axum::http::HeaderMap;
use axum::routing::{get, post};
use axum::{Json, Router};
use futures::FutureExt;
use futures::future::BoxFuture;
use model::shop::incidents::{Attempt, CASE_KEY, CaseFile, Incident, PAGE, RUNS, SEED_KEY, Seed};
use shop::{ShopError, record_attempt, record_case, record_seeded_attempt, record_seeded_case};
use text::clip;
use tokio::sync::Semaphore;

use super::shared_runs::{IfAbandoned, SharedRun, SharedRuns};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The most shops that run cases at once. Each has a dozen connections, and mostly waits.
const SHOPS_MAX: usize = 8;
static SHOPS: Semaphore = Semaphore::const_new(SHOPS_MAX);

/// The runs of all incidents, by their paths. Only the paths of known cases, seeds and fixes become keys.
///
/// A run finishes even if its learner leaves, because it has to stop its shop.
#[derive(Debug, Default)]
pub(super) struct IncidentRuns {
    cases: SharedRuns<CaseFile>,
    attempts: SharedRuns<Attempt>,
}

/// Waits until fewer than [`SHOPS_MAX`] shops run, and then records.
async fn in_turn<T>(record: BoxFuture<'static, Result<T, ShopError>>) -> Result<T, String> {
    let _shop = SHOPS.acquire().await;
    let recorded = record.await.map_err(|error| error.to_string());
    recorded.inspect_err(|error| tracing::warn!(%error, "a run of an incident failed"))
}

pub(super) fn routes() -> Router<AppState> {
    Router::new()
        .route(&format!("{RUNS}/{{incident}}/{{case}}"), get(case_file))
        .route(&format!("{RUNS}/{{incident}}/{{case}}/query"), post(query::run))
        .route(&format!("{RUNS}/{{incident}}/{{case}}/scope"), post(query::grade))
        .route(&format!("{RUNS}/{{incident}}/{{case}}/{{fix}}"), get(attempt).post(deploy))
}

/// Starts the cases that an incident's page may ask for, so that they run while the page loads.
pub(super) fn prepare(state: &AppState, name: &str, query: &[(String, String)]) {
    let Some(incident) = Incident::named(name) else { return };
    let number = value(query, CASE_KEY);
    let Ok(seed) = seed_in(query) else { return };
    let seed = if number.is_none() { seed.or(Some(Seed::FIRST)) } else { seed };
    for index in 0..incident.cases.len() {
        if number.as_ref().is_none_or(|number| incident.case_index(number) == Some(index)) {
            drop(CaseShop { incident, index, seed }.run(state));
        }
    }
}

fn seed_in(query: &[(String, String)]) -> Result<Option<Seed>, ApiError> {
    let Some(number) = value(query, SEED_KEY) else { return Ok(None) };
    Seed::parse(&number).map(Some).ok_or_else(|| unknown_seed(&number))
}

fn unknown_seed(number: &str) -> ApiError {
    ApiError::NoSuchPath(format!("{SEED_KEY}={}: the seeds are 1 to {}", clip(number), Seed::ALL.len()))
}

/// Names the shop of one case and seed.
#[derive(Clone, Copy)]
struct CaseShop {
    incident: &'static Incident,
    index: usize,
    seed: Option<Seed>,
}

impl CaseShop {
    /// The shop that an address names.
    fn find(name: &str, number: &str, query: &[(String, String)]) -> Result<Self, ApiError> {
        let found = Incident::named(name).and_then(|incident| Some((incident, incident.case_index(number)?)));
        let (incident, index) = found.ok_or_else(|| {
            let (name, number) = (clip(name), clip(number));
            ApiError::NoSuchPath(format!(
                "{RUNS}/{name}/{number}: {PAGE} lists the incidents and their cases"
            ))
        })?;
        Ok(Self { incident, index, seed: seed_in(query)? })
    }

    /// The second shop in which an answer must be right.
    fn for_grading(self) -> Self {
        Self { seed: self.seed.map(Seed::next), ..self }
    }

    fn run(self, state: &AppState) -> SharedRun<CaseFile> {
        let Self { incident, index, seed } = self;
        let lab = state.lab.clone();
        let case = &incident.cases[index];
        let record = match seed {
            Some(seed) => record_seeded_case(lab, incident, case, seed).boxed(),
            None => record_case(lab, incident, case).boxed(),
        };
        let path = Seed::add_to(seed, &incident.case_path(index));
        state.samples.incidents.cases.join_or_start(path, IfAbandoned::Finish, in_turn(record))
    }

    fn run_attempt(self, state: &AppState, fix: &str) -> Result<SharedRun<Attempt>, ApiError> {
        let Self { incident, index, seed } = self;
        let choice = incident.choices.iter().copied().find(|choice| choice.name == fix).ok_or_else(|| {
            let fixes: Vec<&str> = incident.choices.iter().map(|choice| choice.name).collect();
            let path = incident.case_path(index);
            ApiError::NoSuchPath(format!("{path}/{}: the fixes are {}", clip(fix), fixes.join(", ")))
        })?;
        let lab = state.lab.clone();
        let case = &incident.cases[index];
        let record = match seed {
            Some(seed) => record_seeded_attempt(lab, incident, case, seed, choice).boxed(),
            None => record_attempt(lab, incident, case, choice).boxed(),
        };
        let path = Seed::add_to(seed, &incident.attempt_path(index, choice));
        Ok(state.samples.incidents.attempts.join_or_start(path, IfAbandoned::Finish, in_turn(record)))
    }
}

/// Answers with a case, and then records the shop for its grading in the background.
async fn case_file(
    State(state): State<AppState>,
    Path((name, number)): Path<(String, String)>,
    Query(query): Query<Pairs>,
) -> Result<Json<CaseFile>, ApiError> {
    let shop = CaseShop::find(&name, &number, &query)?;
    let file = shop.run(&state).await.map_err(ShopError::Unavailable)?;
    drop(shop.for_grading().run(&state));
    Ok(Json(file))
}

async fn attempt(
    State(state): State<AppState>,
    Path((name, number, fix)): Path<(String, String, String)>,
    Query(query): Query<Pairs>,
) -> Result<Json<Attempt>, ApiError> {
    let run = CaseShop::find(&name, &number, &query)?.run_attempt(&state, &fix)?;
    Ok(Json(run.await.map_err(ShopError::Unavailable)?))
}

/// Answers like [`attempt`], and counts the attempt for a guest of the class. A run that fails counts for nothing.
async fn deploy(
    State(state): State<AppState>,
    Path(path): Path<(String, String, String)>,
    query: Query<Pairs>,
    headers: HeaderMap,
) -> Result<Json<Attempt>, ApiError> {
    let page = format!("{PAGE}/{}", path.0);
    let graded = attempt(State(state.clone()), Path(path), query).await?;
    state.class.roster.record_fix(&headers, &page, graded.solution.is_some());
    Ok(graded)
}
