//! Keeps a system running while it is searched and afterwards, and makes the runs that a user asks for.
//!
//! A run is made at full speed from the saved state, also between two runs of the search. So nothing is held while the
//! user watches or thinks, and no timeout of the service expires.
//!
//! The search and the user share one world, because two would run the setup's command twice in one folder. A world is
//! searched only once, so that its verdict is that of the command line.

mod desk;
mod runs;

use script::{Failure, Progress};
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

/// Requests that wait for their turn, and updates that wait to be read.
const REQUESTS_MAX: usize = 4;
const UPDATES_MAX: usize = 16;

/// A running system. Dropping it ends the processes too, but does not wait for that.
pub struct Live {
    requests: mpsc::Sender<Request>,
    updates: mpsc::Receiver<Update>,
    cancel: CancellationToken,
    worker: Option<JoinHandle<Result<(), Failure>>>,
    _cancel_on_drop: DropGuard,
}

/// What a user asks of a live system.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub enum Request {
    /// Makes a whole run. [`Update::Steps`] may precede its [`Update::Ran`].
    Run(RunPlan),
    /// Makes these moves from the saved state, each the `choice` of a [`crate::Move`]. [`Update::Ran`] answers it.
    Play(Vec<usize>),
    /// Ends the search after its present run.
    StopSearch,
}

/// What a live system tells.
#[derive(Debug)]
#[non_exhaustive]
pub enum Update {
    /// The system runs, has these parts, and offers these triggers. It comes again when more is known.
    Ready(Flow, Vec<Trigger>),
    /// The search has made a run.
    Progress(Progress),
    /// The search has ended, perhaps with a counterexample.
    Searched(Box<Tested>, Option<Box<Watched>>),
    /// The steps so far of the run that was asked for.
    Steps(Box<Watched>),
    /// The run or the moves that were asked for.
    Ran(Result<Box<Watched>, Failure>),
    /// The processes have ended, for this reason. Nothing follows.
    Ended(Failure),
}

/// A run that can be asked for.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Trigger {
    /// What it does in general.
    pub kind: TriggerKind,
    /// What it does here. Code stands between backticks.
    pub title: String,
    /// Pass it to [`Request::Run`].
    pub plan: RunPlan,
}

/// Describes a run, so that it can be made, also by a system that was started after an edit.
#[derive(Debug, Clone)]
#[non_exhaustive]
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

/// A run of a live system, or its first steps.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Watched {
    /// Its steps, its verdict if it has ended, and in a manual run the next moves.
    pub stepped: Stepped,
    /// Its flow.
    pub flow: Flow,
    /// The trigger that made it, once it has ended.
    pub trigger: Option<Trigger>,
    /// Why it cannot be judged.
    pub doubts: Vec<String>,
    /// Says which message or work its crash has lost, whatever the invariants say. Code stands between backticks.
    pub loss: Option<String>,
    /// The name of its fault, if the test file does not list that, so that no search tries it.
    pub unlisted_fault: Option<&'static str>,
    /// It repeats this run; none before the end, and for a burst without the scheduler.
    pub plan: Option<RunPlan>,
}

/// What a live system is started for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    /// It is searched, and offers triggers and every fault.
    Dashboard,
    /// It only plays moves, with the faults of the file.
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

    /// Tells whether the request was taken. It is not if too many wait, or the system has ended.
    pub fn ask(&self, request: Request) -> bool {
        // However often a stop is asked for, there is room for a run.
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

    /// Why the worker has ended.
    async fn join(&mut self) -> Failure {
        let Some(worker) = &mut self.worker else { return Failure::Cancelled };
        let result = worker.await;
        self.worker = None;
        result.ok().and_then(Result::err).unwrap_or(Failure::Cancelled)
    }
}
