//! Keeps the system under test running during and after its search, and executes runs on request.
//!
//! Each run starts from the saved state and executes at full speed, if necessary between two search runs.
//! Nothing is paused while the user watches, so none of the service's timeouts expire.
//!
//! The search and the user share one system, because two would run the setup command twice in one folder. The
//! system is searched only once, so that its verdict matches the command line's.

mod desk;
mod runs;

use sql_check::{Failure, Progress};
use tokio::sync::mpsc;
use tokio::task::JoinHandle;
use tokio::time::Instant;
use tokio_util::sync::{CancellationToken, DropGuard};

pub(super) use desk::Desk;

use super::schedule::Schedule;
use super::triggers::{Recipe, TriggerKind, TriggerName};
use super::{Explorer, with_world};
use crate::Options;
use crate::file::TestFile;
use crate::report::{Flow, Stepped, Tested};
use crate::world::World;

/// The capacity of the queue of user requests.
const REQUESTS_MAX: usize = 4;
const UPDATES_MAX: usize = 16;

/// A handle to a running system under test. Dropping it stops the processes without waiting for them.
pub struct Live {
    requests: mpsc::Sender<Request>,
    updates: mpsc::Receiver<Update>,
    cancel: CancellationToken,
    worker: Option<JoinHandle<Result<(), Failure>>>,
    _cancel_on_drop: DropGuard,
}

/// A command from the user to a [`Live`] system.
#[derive(Debug, Clone)]
pub enum Request {
    /// Executes a whole run. Progress arrives as [`Update::Steps`], and the result as [`Update::Ran`].
    Run(RunPlan),
    /// Resets the system and plays these [`crate::Move`] choices. The reply is [`Update::Ran`].
    Play(Vec<usize>),
    /// Ends the search after its present run.
    StopSearch,
}

/// An event that a [`Live`] system sends to its user.
#[derive(Debug)]
pub enum Update {
    /// The system has started, with this topology and these scenarios. Resent if the search restarts.
    Ready(Flow, Vec<Trigger>),
    /// The search has made a run.
    Progress(Progress),
    /// The search has ended, perhaps with a counterexample.
    Searched(Box<Tested>, Option<Box<Watched>>),
    /// The steps completed so far in the requested run.
    Steps(Box<Watched>),
    /// The result of a [`Request::Run`] or [`Request::Play`].
    Ran(Result<Box<Watched>, Failure>),
    /// The system has shut down for this reason. This is the last update.
    Ended(Failure),
}

/// A predefined scenario that the user can run, such as a crash at a particular step.
#[derive(Debug, Clone)]
pub struct Trigger {
    /// The category of fault or reordering that the trigger causes.
    pub kind: TriggerKind,
    /// A description of the scenario in this system, with code in backticks.
    pub title: String,
    /// The plan to pass to [`Request::Run`] to run this trigger.
    pub plan: RunPlan,
}

/// An opaque description of a run, which can also be used after the service is edited and restarted.
#[derive(Debug, Clone)]
pub struct RunPlan(Plan);

#[derive(Debug, Clone)]
enum Plan {
    Trigger(TriggerName),
    Moves { schedule: Schedule, has_fault: bool },
}

impl Trigger {
    fn of(recipe: &Recipe) -> Self {
        Self {
            kind: recipe.name.kind,
            title: recipe.name.title.clone(),
            plan: RunPlan(Plan::Trigger(recipe.name.clone())),
        }
    }
}

/// A complete or partial run of a [`Live`] system, prepared for display.
#[derive(Debug, Clone)]
pub struct Watched {
    /// The run's steps, its verdict once it has ended, and the next moves in manual mode.
    pub stepped: Stepped,
    /// The run as a data flow between the system's components.
    pub flow: Flow,
    /// The predefined scenario that was run, if any. Set only once the run has ended.
    pub trigger: Option<Trigger>,
    /// The reasons why the run's result is inconclusive.
    pub doubts: Vec<String>,
    /// Describes any message or work lost in a crash, even if the invariants hold. Code is in backticks.
    pub loss: Option<String>,
    /// The name of the injected fault if the test file does not list it, so the search never tries it.
    pub unlisted_fault: Option<&'static str>,
    /// A plan that replays this run. `None` for an unfinished run or an unscheduled stress run.
    pub plan: Option<RunPlan>,
}

/// What the system under test is kept running for: the dashboard, or manual stepping.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// Runs the search, and offers predefined scenarios, also with faults that the test file does not list.
    Dashboard,
    /// Supports only manual stepping, with the test file's faults.
    Stepping,
}

impl Live {
    /// Begins to set the system up, and then searches it as [`crate::test()`] does.
    pub fn start(file: &TestFile, options: &Options) -> Self {
        Self::start_for(Purpose::Dashboard, file, options)
    }

    pub(super) fn start_for(purpose: Purpose, file: &TestFile, options: &Options) -> Self {
        let (file, cancel) = (file.clone(), options.cancel.child_token());
        let options = Options { cancel: cancel.clone(), ..options.clone() };
        let (requests, asked) = mpsc::channel(REQUESTS_MAX);
        let (told, updates) = mpsc::channel(UPDATES_MAX);
        let work = async move |world: &mut World, options: &Options, started: Instant| {
            let desk = Desk::new(world, purpose, asked, told);
            let mut explorer = Explorer::new(world, options, started);
            let result = options.cancel.run_until_cancelled(explorer.keep_live(desk)).await;
            result.unwrap_or(Err(Failure::Cancelled))
        };
        let worker = tokio::spawn(async move { with_world(&file, &options, work).await.map(drop) });
        Self { requests, updates, worker: Some(worker), _cancel_on_drop: cancel.clone().drop_guard(), cancel }
    }

    /// Queues a request. Returns false if the queue is full or the system has shut down.
    pub fn ask(&self, request: Request) -> bool {
        // Keep the last queue slot free, so that repeated stop requests cannot block a run request.
        let is_surplus = matches!(request, Request::StopSearch) && self.requests.capacity() <= 1;
        !is_surplus && self.requests.try_send(request).is_ok()
    }

    /// Waits for the next update. It is cancel safe.
    pub async fn next(&mut self) -> Update {
        match self.updates.recv().await {
            Some(update) => update,
            None => Update::Ended(self.join().await),
        }
    }

    /// Ends the processes, and waits until the scratch database is dropped.
    pub async fn stop(&mut self) {
        self.cancel.cancel();
        self.join().await;
    }

    /// Waits for the background task to finish, and returns the reason why it stopped.
    async fn join(&mut self) -> Failure {
        let Some(worker) = &mut self.worker else { return Failure::Cancelled };
        let result = worker.await;
        self.worker = None;
        result.ok().and_then(Result::err).unwrap_or(Failure::Cancelled)
    }
}
