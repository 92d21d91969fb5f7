//! Runs a learner's query on a private copy of an incident's rows, and grades it as an answer to "Who else was hit?".

use std::time::Duration;

use app::routes::address::Pairs;
use axum::Json;
use axum::extract::{Path, Query, Request, State};
use model::shop::incidents::{Plan, QueryRequest, QueryResult, ScopeGrade};
use shop::ShopError;
use sql_check::{Failure, Options, ScriptError};
use text::clip;
use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::{CaseShop, unknown_seed};
use crate::http::json_body;
use crate::http::problem::{ApiError, ScriptProblem};
use crate::state::AppState;

const BODY_BYTES_MAX: usize = 16 * 1024;
const QUERY_TIME_MAX: Duration = Duration::from_secs(1);
/// The most queries that run at once. Each has two threads.
const QUERIES_MAX: usize = 8;
/// The longest that a query waits for its turn.
const TURN_WAIT_MAX: Duration = Duration::from_secs(5);
static QUERIES: Semaphore = Semaphore::const_new(QUERIES_MAX);

pub(super) async fn run(
    State(state): State<AppState>,
    Path((name, number)): Path<(String, String)>,
    Query(query): Query<Pairs>,
    request: Request,
) -> Result<Json<QueryResult>, ApiError> {
    let shop = CaseShop::find(&name, &number, &query)?;
    let sql = read_sql(request).await?;
    execute(&state, shop, &sql).await.map(Json)
}

/// Answers like [`run`], with a grade. A right query must also be right on another seed, which a list of ids is not.
pub(super) async fn grade(
    State(state): State<AppState>,
    Path((name, number)): Path<(String, String)>,
    Query(query): Query<Pairs>,
    request: Request,
) -> Result<Json<QueryResult>, ApiError> {
    let shop = CaseShop::find(&name, &number, &query)?;
    let sql = read_sql(request).await?;
    let mut result = execute(&state, shop, &sql).await?;
    let mut grade = compare(shop, &result)?;
    if grade.is_right() {
        let other = shop.for_grading();
        let second = compare(other, &execute(&state, other, &sql).await?)?;
        if !second.is_right() {
            grade = second;
            grade.is_other_seed = true;
        }
    }
    grade.surplus = grade.surplus.as_deref().map(clip);
    result.grade = Some(grade);
    Ok(Json(result))
}

async fn read_sql(request: Request) -> Result<String, ApiError> {
    let body = json_body::body(request, BODY_BYTES_MAX).await?;
    let parsed = serde_json::from_slice::<QueryRequest>(&body);
    parsed.map(|request| request.sql).map_err(|error| ApiError::BrokenBody(error.to_string()))
}

async fn execute(state: &AppState, shop: CaseShop, sql: &str) -> Result<QueryResult, ApiError> {
    let file = shop.run(state).await.map_err(ShopError::Unavailable)?;
    let _turn = timeout(TURN_WAIT_MAX, QUERIES.acquire()).await.map_err(|_| {
        ApiError::QueueFull(format!(
            "The server runs at most {QUERIES_MAX} queries at once; try again shortly."
        ))
    })?;
    let options = Options { statement_timeout: QUERY_TIME_MAX, ..Options::default() };
    let table = match sql_check::query(file.tables.to_sql(), sql.to_owned(), &options).await {
        Ok(table) => table,
        Err(Failure::Script(error)) => return Err(ScriptProblem::BadScript(error).into()),
        Err(failure) => return Err(ApiError::EngineUnreachable(failure.to_string())),
    };
    Ok(QueryResult { columns: table.columns, rows: table.rows, ..QueryResult::default() })
}

fn compare(
    CaseShop { incident, index, seed }: CaseShop,
    result: &QueryResult,
) -> Result<ScopeGrade, ApiError> {
    let plan = Plan::new(incident, &incident.cases[index], seed.ok_or_else(|| unknown_seed(""))?);
    result.compare(incident.scope, &plan.victims(incident.scope)).ok_or_else(|| {
        let names = incident.scope.columns().join(" or ");
        let message = format!("an answer needs a single column, or a column named {names}");
        ScriptProblem::BadScript(ScriptError { line: 1, column: 1, message }).into()
    })
}
