//! Handlers that list the exercises, play their starters and grade attempts.

mod calls;
pub(super) mod grades;
pub(super) mod queue;

use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::Json;
use axum::extract::{FromRequestParts, Path, Request, State};
use axum::http::HeaderMap;
use axum::http::request::Parts;
use check_report::exercise::{About, Grade, QueuePlace};
use serde_json::{Value, json};
use sql_check::{Database, Failure, Options, Played, Verdict};
use uuid::Uuid;

pub(super) use self::calls::{ATTEMPT, LIST, PLAY, SHOW};
pub(super) use self::calls::{QUEUE, schemas};
use self::grades::Answer;
use self::queue::{Lane, WAIT_MAX};
use super::many_runs::{WithSession, with_session};
use super::scripts::body::Fields;
use super::scripts::runner::Caller;
use super::scripts::{finish, trim};
use super::token::{Session, known_session};
use crate::class::roster::{Graded, guest_id};
use crate::exercises::{Exercise, Library};
use crate::http::problem::{ApiError, ScriptProblem};
use crate::state::AppState;

/// The path of all calls on exercises.
pub(super) const EXERCISES: &str = "/api/v1/exercises";
/// Runs and preemptions bound an attempt. This only ends one that would hold its turn for too long, and gives it no grade.
const TIME_MAX: Duration = Duration::from_secs(120);

/// The exercise that the path names. It owns its library, so that a task can take it along.
#[derive(Clone)]
struct Named {
    library: Arc<Library>,
    index: usize,
}

impl Named {
    fn exercise(&self) -> &Exercise {
        &self.library.all()[self.index]
    }

    /// Starts the temporary PostgreSQL if the exercise needs it. If that fails, the built-in one on SQLite takes its place.
    async fn ready(self, state: &AppState) -> Self {
        let database = self.exercise().about.database;
        state.scripts.start(database).await;
        let is_lost =
            database == Database::Postgres && !state.scripts.has(database) && self.exercise().is_built_in();
        if is_lost { Self { library: Arc::default(), ..self } } else { self }
    }
}

impl FromRequestParts<AppState> for Named {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let name = Path::<String>::from_request_parts(parts, state).await.map(|Path(name)| name);
        let (name, library) = (name.unwrap_or_default(), Arc::clone(&state.exercises));
        let index = library.all().iter().position(|exercise| exercise.about.name == name);
        index.map(|index| Self { library, index }).ok_or_else(|| ApiError::NoSuchPath(super::path_of(parts)))
    }
}

/// Who waits for a result.
struct Learner {
    session: Session,
    caller: Caller,
    /// The guest, or else the session.
    id: Uuid,
}

impl FromRequestParts<AppState> for Learner {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &AppState) -> Result<Self, ApiError> {
        let session = Session::from_request_parts(parts, state).await?;
        let caller = Caller::from_request_parts(parts, state).await?;
        Ok(Self { id: guest_id(&parts.headers).unwrap_or_else(|| session.id()), session, caller })
    }
}

/// `GET /exercises`.
async fn list(State(state): State<AppState>) -> Json<Value> {
    let all: Vec<&About> = state.exercises.all().iter().map(|exercise| &exercise.about).collect();
    Json(json!({ "exercises": all }))
}

/// `GET /exercises/{name}`.
async fn show(named: Named) -> Json<About> {
    Json(named.exercise().about.clone())
}

/// `POST /exercises/{name}/play`.
async fn play(
    State(state): State<AppState>,
    named: Named,
    learner: Learner,
    request: Request,
) -> Result<WithSession<Played>, ApiError> {
    let choices = Fields::read(request, &["choices"]).await?.choices()?;
    let named = named.ready(&state).await;
    let (database, pool) = (named.exercise().about.database, state.scripts.pool.clone());
    let work = |options: Options| async move { named.exercise().play_in(&pool, &choices, &options).await };
    let mut played = run(&state, &learner, database, None, || None, work).await?;
    trim(&mut played.interleaving.steps, played.interleaving.ending.as_mut());
    Ok(with_session(&learner.session, played))
}

/// `POST /exercises/{name}/attempts`.
async fn attempt(
    State(state): State<AppState>,
    named: Named,
    learner: Learner,
    headers: HeaderMap,
    request: Request,
) -> Result<WithSession<Grade>, ApiError> {
    let sql = Fields::read(request, &["sql"]).await?.text("sql", "the handler's SQL")?;
    let result = grade(&state, &learner, named.clone(), &sql).await;
    let graded = match &result {
        Ok(grade) => Some(Graded::checked(grade)),
        Err(ApiError::Script(problem @ ScriptProblem::BadScript(_))) => {
            Some(Graded::refused(problem.to_string()))
        }
        Err(_) => None,
    };
    if let Some(graded) = graded {
        state.class.roster.record_attempt(&headers, &named.exercise().about.name, &sql, graded);
    }
    Ok(with_session(&learner.session, result?))
}

/// `GET /exercises/{name}/queue`. A page asks often, so it does not count against the session's rate limit.
async fn queue_place(State(state): State<AppState>, _: Named, headers: HeaderMap) -> Json<QueuePlace> {
    let learner = guest_id(&headers).or_else(|| known_session(&headers));
    Json(state.scripts.exercises.place(learner.unwrap_or_default()))
}

async fn grade(state: &AppState, learner: &Learner, named: Named, sql: &str) -> Result<Grade, ApiError> {
    let named = named.ready(state).await;
    let handler = named.exercise().handler(sql).map_err(ScriptProblem::BadScript)?;
    if learner.caller == Caller::Guest {
        handler.admit_guest().map_err(ScriptProblem::BadScript)?;
    }
    let (database, answer) = (named.exercise().about.database, Answer::new(named.exercise(), &handler));
    let (runner, remembered, caller) = (Arc::clone(&state.scripts), answer.clone(), learner.caller);
    let work = |options: Options| async move {
        let started = Instant::now();
        let mut grade = named.exercise().grade_in(&runner.pool, &handler, &options).await?;
        let is_interrupted = started.elapsed() >= TIME_MAX || options.cancel.is_cancelled();
        if is_interrupted && grade.report.verdict == Verdict::Undecided {
            return Err(Failure::Cancelled);
        }
        finish(&mut grade.report, caller, false);
        if !is_interrupted {
            runner.grades.remember(remembered, &grade);
        }
        Ok(grade)
    };
    let known = || state.scripts.grades.get(&answer);
    run(state, learner, database, Some(&answer), known, work).await
}

/// Waits for the learner's turn and runs `work`, unless its result is `known` before. Dropping the future, as when the
/// caller disconnects, cancels the work.
async fn run<T, F>(
    state: &AppState,
    learner: &Learner,
    database: Database,
    answer: Option<&Answer>,
    known: impl Fn() -> Option<T>,
    work: impl FnOnce(Options) -> F,
) -> Result<T, ApiError>
where
    T: Send + 'static,
    F: Future<Output = Result<T, Failure>> + Send + 'static,
{
    let (runner, caller) = (&state.scripts, learner.caller);
    // Guests may use PostgreSQL here, because a handler is confined as no other script is.
    if !runner.has(database) {
        runner.permit(database, caller)?;
    }
    let options = Options { time_limit: Some(TIME_MAX), ..runner.options() };
    let cancel = options.cancel.clone();
    let _cancel_on_drop = cancel.clone().drop_guard();
    let lane = match (caller, answer) {
        (Caller::Owner, _) => Lane::Owner,
        (Caller::Guest, Some(_)) => Lane::GuestAttempts,
        (Caller::Guest, None) => Lane::GuestSteps,
    };
    let ticket =
        runner.exercises.join(lane, learner.id, answer.map(|answer| Arc::clone(&answer.canonical)))?;
    let waited = cancel.run_until_cancelled(tokio::time::timeout(WAIT_MAX, ticket.wait(known))).await;
    let no_turn =
        |_| ApiError::QueueFull(format!("No place became free in {} s; try again.", WAIT_MAX.as_secs()));
    if let Some(result) = waited.ok_or(ApiError::Stopping)?.map_err(no_turn)? {
        return Ok(result);
    }
    let working = work(options);
    // In a task, so that the turn lasts until the scratch database is emptied or dropped.
    let task = runner.tasks.spawn(async move {
        let _turn = ticket;
        working.await
    });
    let result = task.await.map_err(|error| ApiError::Broken(format!("an exercise failed: {error}")))?;
    result.map_err(|failure| match failure {
        Failure::Cancelled if !cancel.is_cancelled() => ScriptProblem::TimedOut(TIME_MAX.as_secs()).into(),
        failure => runner.error(failure, caller, &cancel),
    })
}
