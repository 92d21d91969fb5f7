//! Runs scripts for HTTP callers: who may use which database, how many run at once, and for how long.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use lab_runner::LabRunner;
use lab_runner::runs::PostgresState;
use model::spec::FieldError;
use parking_lot::{Mutex, MutexGuard};
use sql_check::{Database, Failure, Options, Pool, Progress};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use super::body::wrong;
use super::databases::Probes;
use crate::api::exercises::grades::Grades;
use crate::api::exercises::queue::FairQueue;
use crate::http::problem::{ApiError, ScriptProblem};
use crate::support::engines::Engines;

/// Scripts that run at once. Each has a thread, a scratch database and its connections.
pub(crate) const RUNNING_MAX: usize = 4;
/// Scripts of guests among them, so that one place is left to the teacher.
pub const GUESTS_RUNNING_MAX: usize = RUNNING_MAX - 1;
/// Scripts that run or wait before a guest's is refused. The server's owner may add `RUNNING_MAX` more.
pub const ADMITTED_MAX: usize = 40;
/// The longest wait for a place.
pub(crate) const WAIT_MAX: Duration = Duration::from_secs(15);
/// The longest that a script runs.
pub(crate) const TIME_MAX: Duration = crate::support::limits::SCRIPT_TIME_MAX;
/// The same for a guest.
pub const GUEST_TIME_MAX: Duration = Duration::from_secs(10);

/// Who sent a script.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::api) enum Caller {
    /// The user of a server that is not shared, or the teacher of one that is.
    Owner,
    Guest,
}

impl Caller {
    pub(in crate::api) fn time_limit(self) -> Duration {
        match self {
            Self::Owner => TIME_MAX,
            Self::Guest => GUEST_TIME_MAX,
        }
    }
}

/// The scripts that run or wait on this server.
pub struct Runner {
    engines: Engines,
    stop: CancellationToken,
    places: Arc<Semaphore>,
    guests_places: Arc<Semaphore>,
    admitted: Mutex<HashMap<String, Admitted>>,
    /// Everything that has a scratch database to drop.
    pub(in crate::api) tasks: TaskTracker,
    pub(super) probes: Probes,
    /// Exercises have their own places, so that the playground cannot hold them up.
    pub(in crate::api) exercises: FairQueue,
    pub(in crate::api) grades: Grades,
    /// Provides PostgreSQL, if the engines have none.
    lab: Option<LabRunner>,
    /// The scratch databases of exercises.
    pub(in crate::api) pool: Pool,
}

struct Admitted {
    progress: watch::Receiver<Progress>,
    cancel: CancellationToken,
}

impl Runner {
    /// A runner on SQLite and these engines. `stop` cancels all its scripts.
    pub fn new(engines: Engines, stop: CancellationToken) -> Self {
        Self {
            engines,
            stop,
            places: Arc::new(Semaphore::new(RUNNING_MAX)),
            guests_places: Arc::new(Semaphore::new(GUESTS_RUNNING_MAX)),
            admitted: Mutex::default(),
            tasks: TaskTracker::new(),
            probes: Probes::default(),
            exercises: FairQueue::default(),
            grades: Grades::default(),
            lab: None,
            pool: Pool::default(),
        }
    }

    /// Lets scripts use the PostgreSQL that this lab starts on demand.
    pub(crate) fn with_postgres_of(self, lab: LabRunner) -> Self {
        Self { lab: Some(lab), ..self }
    }

    /// The state of the lab's PostgreSQL.
    pub(in crate::api) fn postgres_state(&self) -> PostgresState {
        self.lab.as_ref().map_or(PostgresState::Missing, LabRunner::postgres_state)
    }

    /// Waits for the database's start, if this is its first use.
    pub(in crate::api) async fn start(&self, database: Database) {
        if let (Database::Postgres, Some(lab)) = (database, &self.lab) {
            lab.start_postgres().await;
        }
    }

    /// The engines, with the lab's PostgreSQL once that has started.
    fn engines(&self) -> Engines {
        let started = || self.lab.as_ref()?.postgres_url().map(str::to_owned);
        Engines { postgres: self.engines.postgres.clone().or_else(started), ..self.engines.clone() }
    }

    /// Waits until all scripts have ended and dropped their scratch databases.
    pub async fn close(&self) {
        self.tasks.close();
        self.tasks.wait().await;
        self.pool.close().await;
    }

    /// Whether the server was given this database, or can start it.
    pub(crate) fn has(&self, database: Database) -> bool {
        self.permit(database, Caller::Owner).is_ok()
    }

    /// Refuses a database that this caller may not use, or that the server does not have.
    pub(in crate::api) fn permit(&self, database: Database, caller: Caller) -> Result<(), ApiError> {
        let missing =
            |message: String| ApiError::EngineMissing(FieldError { field: "database".into(), message });
        let url = match database {
            Database::Sqlite => return Ok(()),
            _ if caller == Caller::Guest => return Err(ScriptProblem::SqliteOnly(database).into()),
            Database::Postgres => match self.postgres_state() {
                PostgresState::Missing => &self.engines.postgres,
                state => return state.why_unavailable().map_or(Ok(()), |why| Err(missing(why.to_owned()))),
            },
            Database::Mysql => &self.engines.mysql,
        };
        if url.is_some() {
            return Ok(());
        }
        let temporary = match database {
            Database::Postgres => ", or with `--engine postgres=temporary` for a throw-away server",
            _ => "",
        };
        let message = format!(
            "This server has no {}. Start it with `--engine {database}={database}://user:password@host/database`{temporary}.",
            database.title()
        );
        Err(missing(message))
    }

    /// The only source of options for scripts that arrive over HTTP.
    pub(in crate::api) fn options(&self) -> Options {
        Options { untrusted: true, cancel: self.stop.child_token(), ..self.engines().script_options() }
    }

    /// A database's error as a sentence without passwords.
    pub(super) fn masked(&self, sentence: &str) -> String {
        format!("{}.", self.engines().mask(sentence).trim_end_matches('.'))
    }

    /// The response to a script's failure. `cancel` is the token of its options.
    pub(in crate::api) fn error(
        &self,
        failure: Failure,
        caller: Caller,
        cancel: &CancellationToken,
    ) -> ApiError {
        match failure {
            Failure::Script(error) => ScriptProblem::BadScript(error).into(),
            Failure::Choice(sentence) => ScriptProblem::BadChoice(sentence).into(),
            Failure::Engine(sentence) => ApiError::EngineUnreachable(self.masked(&sentence)),
            Failure::Cancelled if self.stop.is_cancelled() => ApiError::Stopping,
            Failure::Cancelled if cancel.is_cancelled() => ScriptProblem::Cancelled.into(),
            Failure::Cancelled => ScriptProblem::TimedOut(caller.time_limit().as_secs()).into(),
        }
    }

    /// Registers a script under `id`, or under a random one.
    pub(super) fn admit(
        &self,
        database: Database,
        caller: Caller,
        id: Option<String>,
    ) -> Result<Ticket<'_>, ApiError> {
        self.permit(database, caller)?;
        let id = id.unwrap_or_else(|| Uuid::new_v4().to_string());
        let mut admitted = self.admitted();
        let max = if caller == Caller::Guest { ADMITTED_MAX } else { ADMITTED_MAX + RUNNING_MAX };
        if admitted.len() >= max {
            return Err(ApiError::QueueFull(format!(
                "The limit of {max} scripts that run or wait is reached; try again in a few seconds."
            )));
        }
        if admitted.contains_key(&id) {
            return Err(wrong(
                "id",
                format!("A check with the id {id} is still running; choose another id."),
            ));
        }
        let options = Options { time_limit: Some(caller.time_limit()), ..self.options() };
        let (sender, progress) = watch::channel(Progress::default());
        admitted.insert(id.clone(), Admitted { progress, cancel: options.cancel.clone() });
        Ok(Ticket { runner: self, id, database, caller, options, progress: sender })
    }

    /// How far a check is, if it runs or waits.
    pub(super) fn progress(&self, id: &str) -> Option<Progress> {
        self.admitted().get(id).map(|check| *check.progress.borrow())
    }

    /// Cancels a check, and returns how far it was.
    pub(super) fn cancel(&self, id: &str) -> Option<Progress> {
        self.admitted().get(id).map(|check| {
            check.cancel.cancel();
            *check.progress.borrow()
        })
    }

    fn admitted(&self) -> MutexGuard<'_, HashMap<String, Admitted>> {
        self.admitted.lock()
    }

    async fn place(&self, caller: Caller) -> Option<(OwnedSemaphorePermit, Option<OwnedSemaphorePermit>)> {
        let as_guest = match caller {
            Caller::Guest => Some(self.guests_places.clone().acquire_owned().await.ok()?),
            Caller::Owner => None,
        };
        Some((self.places.clone().acquire_owned().await.ok()?, as_guest))
    }
}

/// An admitted script. Dropping it, as when the caller disconnects, cancels the script.
pub(super) struct Ticket<'a> {
    runner: &'a Runner,
    id: String,
    database: Database,
    caller: Caller,
    options: Options,
    progress: watch::Sender<Progress>,
}

impl Ticket<'_> {
    /// A callback that publishes the progress under the ticket's id.
    pub(super) fn on_progress(&self) -> impl FnMut(Progress) + Send + use<> {
        let sender = self.progress.clone();
        move |progress| {
            sender.send_replace(progress);
        }
    }

    /// Waits for the database and for a place, and runs `work`. Returns its result, and whether it reached the time limit.
    pub(super) async fn run<T, F>(mut self, work: impl FnOnce(Options) -> F) -> Result<(T, bool), ApiError>
    where
        T: Send + 'static,
        F: Future<Output = Result<T, Failure>> + Send + 'static,
    {
        self.options
            .cancel
            .run_until_cancelled(self.runner.start(self.database))
            .await
            .ok_or_else(|| self.error(Failure::Cancelled))?;
        // The start may have failed.
        self.runner.permit(self.database, self.caller)?;
        self.options.postgres = self.runner.engines().postgres;
        let place = tokio::select! {
            place = timeout(WAIT_MAX, self.runner.place(self.caller)) => place.ok().flatten(),
            () = self.options.cancel.cancelled() => return Err(self.error(Failure::Cancelled)),
        };
        let Some(place) = place else {
            return Err(ApiError::QueueFull(format!(
                "The server runs at most {RUNNING_MAX} scripts at once, and no place became free in {} s; try again.",
                WAIT_MAX.as_secs()
            )));
        };
        let (started, working) = (Instant::now(), work(self.options.clone()));
        // In a task, so that the place stays taken until the scratch database is dropped.
        let task = self.runner.tasks.spawn(async move {
            let _place = place;
            working.await
        });
        let result = task.await.map_err(|error| ApiError::Broken(format!("a script failed: {error}")))?;
        let value = result.map_err(|failure| self.error(failure))?;
        Ok((value, started.elapsed() >= self.caller.time_limit()))
    }

    fn error(&self, failure: Failure) -> ApiError {
        self.runner.error(failure, self.caller, &self.options.cancel)
    }
}

impl Drop for Ticket<'_> {
    fn drop(&mut self) {
        self.options.cancel.cancel();
        self.runner.admitted().remove(&self.id);
    }
}
