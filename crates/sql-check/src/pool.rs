//! Lets untrusted scripts that follow each other closely share scratch databases on PostgreSQL.
//!
//! A new database and its connections cost more than a small check. Each thread of a pool keeps its database, emptied,
//! for the next script, and drops it once none comes.

use std::sync::Arc;
use std::time::Duration;

use futures::future::LocalBoxFuture;
use parking_lot::Mutex;
use tokio::sync::{mpsc, oneshot};
use tokio_util::task::TaskTracker;

use super::harness::{Harness, Spare};
use super::{Checked, Database, Failure, Options, Played, Script, search, worker};

/// How long a thread keeps its database without work.
const IDLE_MAX: Duration = Duration::from_secs(2);
/// The scripts that one database serves. Each leaves dead rows in its catalog.
const USES_MAX: usize = 100;

type Job = Box<dyn for<'a> FnOnce(&'a mut Spare) -> LocalBoxFuture<'a, ()> + Send>;

/// A thread that waits for a job.
struct Idle {
    /// The server of its database.
    url: Option<String>,
    jobs: mpsc::Sender<Job>,
}

/// Runs scripts as [`crate::check`] and [`crate::play`] do, with as many threads as run at once.
///
/// Between two scripts a database loses its schemas, and its connections are reset. Anything else that a login can leave
/// there stays, such as a large object, so use a pool only for scripts that cannot. A script ends with an error once its
/// database is larger than `crate::limits::POOLED_BYTES_MAX`.
#[derive(Clone, Default)]
pub struct Pool {
    idle: Arc<Mutex<Vec<Idle>>>,
    threads: TaskTracker,
}

impl Pool {
    /// As [`crate::check`].
    ///
    /// # Errors
    /// As [`crate::check`].
    pub async fn check(&self, script: &Script, options: &Options) -> Result<Checked, Failure> {
        let searched = script.clone();
        let search =
            async move |harness: &mut Harness<'_>| search::search(&searched, harness, &mut |_| ()).await;
        self.run(script.clone(), options, search).await
    }

    /// As [`crate::play`].
    ///
    /// # Errors
    /// As [`crate::play`].
    pub async fn play(
        &self,
        script: &Script,
        options: &Options,
        choices: &[usize],
    ) -> Result<Played, Failure> {
        let choices = choices.to_vec();
        let play = async move |harness: &mut Harness<'_>| search::given::play(harness, &choices).await;
        self.run(script.clone(), options, play).await
    }

    /// Waits until the scripts that run have ended, and all databases are dropped.
    pub async fn close(&self) {
        self.threads.close();
        self.idle.lock().clear();
        self.threads.wait().await;
    }

    async fn run<T: Send + 'static>(
        &self,
        script: Script,
        options: &Options,
        work: impl AsyncFnOnce(&mut Harness<'_>) -> Result<T, Failure> + Send + 'static,
    ) -> Result<T, Failure> {
        if script.0.database != Database::Postgres || !options.untrusted {
            return worker::run(options, async move |options| Harness::with(&script, &options, work).await)
                .await;
        }
        let (url, cancel) = (options.postgres.clone(), options.cancel.child_token());
        let own_options = Options { cancel: cancel.clone(), ..options.clone() };
        let (sender, receiver) = oneshot::channel();
        let job: Job = Box::new(move |spare| {
            Box::pin(async move {
                drop(sender.send(Harness::with_spare(&script, &own_options, spare, work).await))
            })
        });
        let jobs = self.start(job, url.as_deref())?;
        let result = worker::result(receiver, options.time_limit, cancel).await;
        if !self.threads.is_closed() {
            self.idle.lock().push(Idle { url, jobs });
        }
        result
    }

    /// Gives a job to the thread that was busy last, or to a new one. Returns that thread's queue.
    fn start(&self, mut job: Job, url: Option<&str>) -> Result<mpsc::Sender<Job>, Failure> {
        let mut idle = self.idle.lock();
        idle.retain(|thread| !thread.jobs.is_closed());
        while let Some(index) = idle.iter().rposition(|thread| thread.url.as_deref() == url) {
            let jobs = idle.remove(index).jobs;
            match jobs.try_send(job) {
                Ok(()) => return Ok(jobs),
                Err(refused) => job = refused.into_inner(),
            }
        }
        let ((jobs, queue), token) = (mpsc::channel(1), self.threads.token());
        worker::spawn(async move || {
            serve(job, queue).await;
            drop(token);
        })?;
        Ok(jobs)
    }
}

/// The work of one thread.
async fn serve(first: Job, mut queue: mpsc::Receiver<Job>) {
    let (mut spare, mut next, mut uses) = (Spare::default(), Some(first), 0);
    while let Some(job) = next {
        job(&mut spare).await;
        uses += 1;
        if uses % USES_MAX == 0 {
            spare.remove().await;
        }
        next = tokio::time::timeout(IDLE_MAX, queue.recv()).await.unwrap_or_else(|_| {
            // A job that came at the last moment is still served.
            queue.close();
            queue.try_recv().ok()
        });
    }
    spare.remove().await;
}
