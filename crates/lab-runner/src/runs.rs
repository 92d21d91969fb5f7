//! Admits runs, gives each its backends when a slot is free, and tracks its state.

mod admission;
mod cleanup;
mod constructors;
mod headless;
mod manual;
mod persistence;
mod postgres;
mod provisioning;
pub(crate) mod runner;
mod slots;
mod standing;
mod validation;

use std::collections::HashMap;
use std::sync::{Arc, OnceLock};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use model::journal::event::Entry;
use model::journal::verdict::Verdict;
use model::journal::wire::{RunState, RunSummary};
use model::spec::Spec;
use model::spec::catalog::Catalog;
use model::teaching::lesson_file::Lessons;
use tokio::sync::{OwnedSemaphorePermit, mpsc};
use tokio_util::sync::{CancellationToken, DropGuard};
use tokio_util::task::TaskTracker;
use uuid::Uuid;

use crate::backends::broker::shop_brokers::ShopBrokers;
use crate::content::{catalog, lessons};
use crate::journal::recorder::{self, Recorder};
use crate::journal::{self, Durability, Feed, Journal};
use crate::runs::runner::Run;
use crate::schedule::listener::UserWaitLimits;
use crate::{Config, Error, OpenError, StartError};
pub use admission::Priority;
use admission::{ActiveRun, Admitted};
use parking_lot::Mutex;
pub use postgres::{PostgresStarter, PostgresState};
pub use provisioning::LOCK_FILE;
use provisioning::{Manual, Provisioner, Reserved};
use slots::{RunSlots, SlotRequest};
pub use standing::StandingEngines;

/// The reason recorded for a run that the user cancelled.
const CANCELLED: &str = "cancelled";
/// The reason recorded for a run that ended with the program.
const STOPPED: &str = "the program was stopped";
/// The most entries in one append.
const CHUNK_MAX: usize = 512;
/// How long the reader of a run's entries waits for more. Waking it costs the run more than writing an entry does.
const GATHER: Duration = Duration::from_millis(1);

/// The entry point: starts runs and reads their journals. It is cheap to clone.
#[derive(Clone)]
pub struct LabRunner {
    inner: Arc<Inner>,
    content: Arc<Content>,
}

/// The lessons, and the catalog that lists them.
struct Content {
    lessons: Arc<Lessons>,
    catalog: Arc<Catalog>,
    /// Replaces `catalog` once PostgreSQL has failed to start.
    catalog_without_postgres: OnceLock<Arc<Catalog>>,
}

struct Inner {
    provisioner: Provisioner,
    shop_brokers: ShopBrokers,
    journal: Journal,
    /// The number of headless runs that have ended.
    headless_runs: std::sync::atomic::AtomicU64,
    turns: RunSlots,
    patience: UserWaitLimits,
    open: Mutex<HashMap<String, ActiveRun>>,
    over: Mutex<manual::FinishedControls>,
    tasks: TaskTracker,
    /// Ends the background tasks, at the latest when the last handle is dropped.
    closing: DropGuard,
    /// Held for as long as the lab is open, so that no second server takes the same folder.
    _folder_lock: std::fs::File,
}

/// The result of deleting a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DeleteResult {
    /// The run was deleted.
    Done,
    /// The run was not deleted, because it is running or queued.
    GoesOn,
    /// There is no run with this id.
    Unknown,
}

impl LabRunner {
    /// Opens the journal in the data folder, and connects to the configured backends.
    ///
    /// # Errors
    /// When the folder or a configured backend cannot be used.
    pub async fn open(mut config: Config) -> Result<Self, OpenError> {
        let starter = config.postgres_starter.take().filter(|_| config.postgres.is_none());
        let folder_lock = provisioning::lock_folder(&config.data)?;
        let provisioner = Provisioner::open(&config, starter.is_some()).await?;
        let journal = Journal::open(&config.data, Durability::default()).await?;
        let Config { shop_brokers, patience, .. } = config;
        let (tasks, closing) = (TaskTracker::new(), CancellationToken::new());
        tasks.spawn(provisioner.sweeper().run(closing.clone()));
        tasks.spawn(closing.clone().run_until_cancelled_owned(shop_brokers.clone().remove_leftovers()));
        if let Some(starter) = starter {
            tasks.spawn(provisioner.postgres.clone().provide(starter, closing.clone()));
        }
        let content = Content {
            lessons: Lessons::built_in().clone(),
            catalog: Arc::new(catalog_of(&provisioner, &shop_brokers)),
            catalog_without_postgres: OnceLock::new(),
        };
        let inner = Inner {
            provisioner,
            shop_brokers,
            journal,
            headless_runs: Default::default(),
            turns: RunSlots::new(),
            patience,
            open: Mutex::default(),
            over: Mutex::default(),
            tasks,
            closing: closing.drop_guard(),
            _folder_lock: folder_lock,
        };
        Ok(Self { inner: Arc::new(inner), content: Arc::new(content) })
    }

    /// Offers these lessons in place of the built-in ones. Earlier clones of the lab keep theirs.
    #[must_use]
    pub fn with_lessons(self, lessons: Arc<Lessons>) -> Self {
        let catalog = listing(&lessons, Catalog::clone(&self.content.catalog));
        let content = Content { lessons, catalog, catalog_without_postgres: OnceLock::new() };
        Self { inner: self.inner, content: Arc::new(content) }
    }

    /// Returns the files of the catalog's lessons.
    pub fn lessons(&self) -> Arc<Lessons> {
        self.content.lessons.clone()
    }

    /// Checks that a data folder is writable, is not in use, and has no damaged journal.
    ///
    /// # Errors
    /// A sentence with the remedy.
    pub fn check_folder(folder: &std::path::Path) -> Result<(), OpenError> {
        provisioning::lock_folder(folder).and_then(|_lock| journal::check_folder(folder))
    }

    /// Returns the catalog of scenarios, strategies and backends.
    pub fn catalog(&self) -> Arc<Catalog> {
        let Content { lessons, catalog, catalog_without_postgres } = &*self.content;
        if self.postgres_state() == PostgresState::Failed {
            let build = || listing(lessons, catalog_of(&self.inner.provisioner, &self.inner.shop_brokers));
            return catalog_without_postgres.get_or_init(build).clone();
        }
        catalog.clone()
    }

    /// Whether PostgreSQL can be used, or is still to be started.
    pub fn postgres_state(&self) -> PostgresState {
        self.inner.provisioner.postgres.state()
    }

    /// Starts PostgreSQL if it is idle, and waits until it is ready or has failed.
    pub async fn start_postgres(&self) {
        self.inner.provisioner.postgres.demand().await;
    }

    /// The URL of PostgreSQL, with its password, once it is ready.
    pub fn postgres_url(&self) -> Option<&str> {
        self.inner.provisioner.postgres.connected().map(|connected| connected.url.as_str())
    }

    /// Starts a run, or queues it if all slots are taken.
    ///
    /// # Errors
    /// When one of its backends is missing or does not respond, or too many runs are queued.
    pub async fn start(&self, spec: Spec) -> Result<RunSummary, StartError> {
        self.start_as(Priority::InTurn, spec).await
    }

    /// Like [`LabRunner::start`], with a priority.
    ///
    /// # Errors
    /// As [`LabRunner::start`].
    pub async fn start_as(&self, rank: Priority, spec: Spec) -> Result<RunSummary, StartError> {
        self.check(&spec).await?;
        let lab = self.clone();
        // In its own task, so that a client that disconnects cannot leave a run admitted but never executed.
        let admitted = self.inner.tasks.spawn(async move { lab.open_run(rank, spec).await });
        admitted.await.map_err(|error| StartError::Broken(error.to_string()))?
    }

    async fn open_run(&self, rank: Priority, spec: Spec) -> Result<RunSummary, StartError> {
        let id = Uuid::now_v7().to_string();
        let (admitted, state) = self.admit(&id, &spec, rank)?;
        let run = RunSummary {
            id: id.clone(),
            state,
            spec,
            created_ms: now_ms(),
            entries: 0,
            verdict: None,
            pinned: false,
            position: None,
        };
        if let Err(error) = self.inner.journal.create(&run).await {
            self.dismiss(&id);
            return Err(error.into());
        }
        let shown = self.with_position(run.clone());
        let lab = self.clone();
        self.inner.tasks.spawn(async move { lab.run_to_end(run, admitted).await });
        Ok(shown)
    }

    /// Lists runs, newest first; `before` is the last id of the previous page. A page of very long specs holds fewer
    /// than `limit`, and the last page is empty.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn runs(&self, before: Option<&str>, limit: usize) -> Result<Vec<RunSummary>, Error> {
        let runs = self.inner.journal.runs(before, limit).await?;
        Ok(runs.into_iter().map(|run| self.with_position(run)).collect())
    }

    /// Lists up to `limit` pinned runs, newest first.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn pinned(&self, limit: usize) -> Result<Vec<RunSummary>, Error> {
        self.inner.journal.pinned(limit).await
    }

    /// Whether there is any run older than this one.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn has_older(&self, id: &str) -> Result<bool, Error> {
        self.inner.journal.has_older(id).await
    }

    /// Returns one run's summary.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn run(&self, id: &str) -> Result<Option<RunSummary>, Error> {
        Ok(self.inner.journal.run(id).await?.map(|run| self.with_position(run)))
    }

    /// Checks that the journal can store runs.
    ///
    /// # Errors
    /// When the journal cannot be read, or could not be written lately and still cannot.
    pub async fn check_journal(&self) -> Result<(), StartError> {
        self.inner.journal.runs(None, 1).await?;
        Ok(self.inner.journal.settle().await?)
    }

    /// Returns up to `limit` entries after a sequence number, in order.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn entries(&self, id: &str, after: u64, limit: usize) -> Result<Vec<Entry>, Error> {
        self.inner.journal.entries(id, after, limit).await
    }

    /// Returns a run's live feed after a sequence number, or `None` if there is no such run.
    ///
    /// # Errors
    /// When the journal cannot be read.
    pub async fn feed(&self, id: &str, after: u64) -> Result<Option<Feed>, Error> {
        self.inner.journal.feed(id, after).await
    }

    /// Cancels a running or queued run. Returns false if there is none.
    pub fn cancel(&self, id: &str) -> bool {
        self.lock_open().get(id).inspect(|open| open.cancel.cancel()).is_some()
    }

    /// Cancels all running and queued runs.
    pub fn cancel_all(&self) {
        self.lock_open().values().for_each(|open| open.cancel.cancel());
    }

    /// Deletes a run if it is over. The journal decides that, because a feed may report the end while the run is still
    /// listed as open.
    ///
    /// # Errors
    /// When the journal cannot be read or written.
    pub async fn forget(&self, id: &str) -> Result<DeleteResult, Error> {
        match self.inner.journal.run(id).await? {
            None => Ok(DeleteResult::Unknown),
            Some(run) if !run.state.is_over() => Ok(DeleteResult::GoesOn),
            Some(_) => self.inner.journal.forget(id).await.map(|()| DeleteResult::Done),
        }
    }

    /// Pins a run, so that it stays when older ones are evicted, or unpins it. Returns false if pinned runs already
    /// take too much space.
    ///
    /// # Errors
    /// When the journal cannot be read or written.
    pub async fn pin(&self, id: &str, pinned: bool) -> Result<bool, Error> {
        self.inner.journal.pin(id, pinned).await
    }

    /// Interrupts all runs, and waits until their last entries are stored.
    pub async fn close(&self) {
        self.inner.closing.token().cancel();
        self.inner.tasks.close();
        self.inner.tasks.wait().await;
        if let Err(error) = self.inner.journal.checkpoint().await {
            tracing::warn!(%error, "the latest runs stay in the journal's write-ahead log");
        }
    }

    /// Checks that the spec can run, and that its backends are available.
    async fn check(&self, spec: &Spec) -> Result<(), StartError> {
        validation::check_strategy_supported(spec, &self.content.catalog)?;
        validation::check_fault_actors(spec)?;
        self.inner.provisioner.check(spec).await
    }

    /// Takes a run from the queue to its verdict. Whatever goes wrong, the journal records why, and the run is marked
    /// as over.
    async fn run_to_end(&self, run: RunSummary, admitted: Admitted) {
        let stored = match self.execute(&run, admitted).await {
            Ok((finished, verdict)) => {
                let state = if finished { RunState::Finished } else { RunState::Interrupted };
                self.inner.journal.mark(&run.id, state, verdict).await
            }
            Err(error) => self.inner.journal.cut_off(&run.id, &error.to_string()).await,
        };
        if let Err(error) = stored {
            tracing::error!(run = run.id, %error, "a run could not be marked as over");
        }
        self.dismiss(&run.id);
    }

    async fn execute(&self, run: &RunSummary, admitted: Admitted) -> Result<(bool, Option<Verdict>), Error> {
        let (sender, receiver) = recorder::queue();
        let cancel = admitted.cancel.clone();
        let (ready, _turn) = tokio::select! {
            prepared = self.prepare(run, sender, admitted) => prepared.map_err(|error| Error::new(error.to_string()))?,
            () = cancel.cancelled() => {
                return Err(Error::new(format!("{} while it waited for its turn", self.why_cancelled())));
            }
        };
        let lab = self.clone();
        let running = self.inner.tasks.spawn(ready.execute(move || lab.why_cancelled()));
        let stored = persistence::persist(self.inner.journal.clone(), run, receiver).await;
        if stored.is_err() {
            // Its entries can no longer be stored, so it ends, and removes its database first.
            cancel.cancel();
        }
        let finished = running.await.map_err(|error| Error::new(error.to_string()))?;
        // A failure to store is the cause of the run's own error.
        let verdict = stored?;
        Ok((finished?, verdict))
    }

    /// Waits for the run's connections first and for a slot second, so that it does not block runs that need no
    /// connections.
    async fn prepare(
        &self,
        run: &RunSummary,
        sender: mpsc::Sender<Entry>,
        admitted: Admitted,
    ) -> Result<(Run, (OwnedSemaphorePermit, Manual)), StartError> {
        let manual = self.inner.provisioner.reserve_manual(&run.spec).await?;
        let reserved = self.inner.provisioner.reserve(&run.spec).await?;
        let SlotRequest { queue, weight } = self.turn_of(run);
        let turn = self.inner.turns.of(queue).clone().acquire_many_owned(weight).await;
        let turn = turn.map_err(|error| StartError::Broken(error.to_string()))?;
        self.mark_started(&run.id);
        if run.state == RunState::Queued {
            self.inner.journal.mark(&run.id, RunState::Running, None).await?;
        }
        let spec = Arc::new(run.spec.clone());
        Ok((self.ready(&run.id, spec, reserved, sender, admitted).await?, (turn, manual)))
    }

    /// Returns the reason for a cancellation, for the run's journal.
    fn why_cancelled(&self) -> &'static str {
        if self.inner.closing.token().is_cancelled() { STOPPED } else { CANCELLED }
    }

    async fn ready(
        &self,
        id: &str,
        spec: Arc<Spec>,
        reserved: Reserved,
        sender: mpsc::Sender<Entry>,
        admitted: Admitted,
    ) -> Result<Run, StartError> {
        let run_database = self.inner.provisioner.take(id, &spec, reserved).await?;
        let locks = self.inner.provisioner.locks(id, &spec).await?;
        let broker = self.inner.provisioner.broker(id, &spec).await?;
        let account = self.inner.provisioner.account(id, &spec).await?;
        let recorder = Recorder::new(sender, !spec.is_scheduled());
        let Admitted { cancel, listener } = admitted;
        let listener = Some(listener);
        Ok(Run { spec, run_database, locks, broker, account, recorder, cancel, listener })
    }
}

fn catalog_of(provisioner: &Provisioner, shop_brokers: &ShopBrokers) -> Catalog {
    let mut catalog = catalog::catalog(provisioner.missing());
    catalog.engines.extend(shop_brokers.cards());
    catalog
}

/// Makes a catalog list these lessons.
fn listing(files: &Lessons, catalog: Catalog) -> Arc<Catalog> {
    Arc::new(Catalog { lessons: lessons::cards(files, &catalog), ..catalog })
}

fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}
