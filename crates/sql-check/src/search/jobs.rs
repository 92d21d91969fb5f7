//! Runs upcoming branches ahead of their turn, each job on a thread and a scratch database of its own.

use std::collections::{HashMap, HashSet, VecDeque};
use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{Notify, mpsc};
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

use super::descent::{self, Descent};
use super::frontier::{Branch, Frontier, Visited};
use super::state::States;
use crate::database::{Hints, Keep};
use crate::findings::Wanted;
use crate::harness::{Harness, needs_one_job};
use crate::syntax::statement::Kind;
use crate::{Database, Failure, Options, Script, worker};

/// A search that ends within this many runs is not worth another database.
const RUNS_ALONE: u64 = 16;
/// For each job: the branches that are offered ahead of their turn.
const AHEAD: usize = 8;
/// For each job: the results that may wait for their turn. Beyond that, those that are not upcoming are dropped.
const RESULTS_MAX: usize = 4 * AHEAD;

/// The connections of a job besides those of its sessions: two for the administrator, one for the setup, and one while a
/// session reconnects.
const OWN_CONNECTIONS: usize = 4;
const FREE_ON_POSTGRES: &str = "select least(
    current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int
        - (select count(*) from pg_catalog.pg_stat_activity where datid is not null),
    (select rolconnlimit - (select count(*) from pg_catalog.pg_stat_activity where usesysid = r.oid)
        from pg_catalog.pg_roles r where rolname = session_user and rolconnlimit >= 0))";

/// A branch's id and its result.
type Done = (u64, Result<Descent, Failure>);

/// What all jobs share.
struct Shared {
    states: States,
    wanted: Wanted,
    visited: Arc<Visited>,
    /// Branches that no job has taken, the most urgent first.
    offered: Mutex<VecDeque<Branch>>,
    has_offers: Notify,
}

impl Shared {
    fn offered(&self) -> MutexGuard<'_, VecDeque<Branch>> {
        self.offered.lock()
    }

    async fn run(&self, harness: &mut Harness<'_>, branch: &Branch) -> Result<Descent, Failure> {
        descent::run(harness, branch, &self.states, &self.visited, self.wanted).await
    }
}

/// The caller's own harness is the first job.
pub(super) struct Jobs {
    script: Script,
    count: usize,
    runs: u64,
    shared: Arc<Shared>,
    others: JoinSet<Result<Vec<String>, Failure>>,
    stop: CancellationToken,
    receiver: Option<mpsc::Receiver<Done>>,
    /// The branches that are offered or running.
    issued: HashSet<u64>,
    results: HashMap<u64, Result<Descent, Failure>>,
}

impl Jobs {
    pub(super) fn new(
        script: &Script,
        count: usize,
        states: States,
        wanted: Wanted,
        visited: Arc<Visited>,
    ) -> Self {
        Self {
            script: script.clone(),
            count: if needs_one_job(script) { 1 } else { count.clamp(1, Options::JOBS_MAX) },
            runs: 0,
            shared: Arc::new(Shared {
                states,
                wanted,
                visited,
                offered: Mutex::default(),
                has_offers: Notify::new(),
            }),
            others: JoinSet::new(),
            stop: CancellationToken::new(),
            receiver: None,
            issued: HashSet::new(),
            results: HashMap::new(),
        }
    }

    /// The result of `branch`. While another job has it, this one runs later branches.
    pub(super) async fn run(
        &mut self,
        harness: &mut Harness<'_>,
        branch: &Branch,
        frontier: &Frontier,
    ) -> Result<Descent, Failure> {
        self.runs += 1;
        if self.count == 1 || self.runs <= RUNS_ALONE {
            return self.shared.run(harness, branch).await;
        }
        if self.receiver.is_none() {
            let free = free_connections(harness).await?;
            self.count = affordable(self.count, free, harness.script.sessions.len());
            self.start(harness.options).await;
        }
        self.offer(branch, frontier);
        loop {
            while let Some(done) = self.receiver.as_mut().and_then(|receiver| receiver.try_recv().ok()) {
                self.keep(done);
            }
            if let Some(result) = self.results.remove(&branch.id) {
                return result;
            }
            let offered = self.shared.offered().pop_front();
            let done = match (offered, &mut self.receiver) {
                // After a failure this harness cannot run the earlier branches any more.
                (Some(offered), _) => Some((offered.id, Ok(self.shared.run(harness, &offered).await?))),
                (None, Some(receiver)) => harness
                    .options
                    .cancel
                    .run_until_cancelled(receiver.recv())
                    .await
                    .ok_or(Failure::Cancelled)?,
                (None, None) => None,
            };
            match done {
                Some(done) => self.keep(done),
                None => return self.shared.run(harness, branch).await,
            }
        }
    }

    fn keep(&mut self, (id, result): Done) {
        self.issued.remove(&id);
        self.results.insert(id, result);
    }

    /// Replaces the offers with `branch` and those that follow it.
    fn offer(&mut self, branch: &Branch, frontier: &Frontier) {
        let mut upcoming = frontier.upcoming(AHEAD * self.count);
        upcoming.insert(0, branch.clone());
        if self.results.len() > RESULTS_MAX * self.count {
            self.results.retain(|id, _| upcoming.iter().any(|branch| branch.id == *id));
        }
        let mut offered = self.shared.offered();
        for withdrawn in offered.drain(..) {
            self.issued.remove(&withdrawn.id);
        }
        upcoming.retain(|branch| !self.results.contains_key(&branch.id) && self.issued.insert(branch.id));
        offered.extend(upcoming);
        self.shared.has_offers.notify_waiters();
    }

    async fn start(&mut self, options: &Options) {
        let (sender, receiver) = mpsc::channel(AHEAD * self.count);
        (self.receiver, self.stop) = (Some(receiver), options.cancel.child_token());
        for _ in 1..self.count {
            let (script, shared, sender) = (self.script.clone(), Arc::clone(&self.shared), sender.clone());
            let options = Options { cancel: self.stop.clone(), time_limit: None, ..options.clone() };
            self.others.spawn(async move {
                worker::run(&options, async move |options| {
                    let work = async |harness: &mut Harness<'_>| match work(harness, &shared, &sender).await {
                        Err(Failure::Cancelled) => Ok(()),
                        ended => ended,
                    };
                    Harness::with_warnings(&script, &options, work).await.map(|((), warnings)| warnings)
                })
                .await
            });
        }
        // A run on SQLite never yields, so the tasks would not start their threads.
        tokio::task::yield_now().await;
    }

    /// Ends the other jobs, and waits until their databases are dropped. Fails if one could not be created. The result
    /// warns of those that could not be dropped.
    pub(super) async fn stop(mut self) -> Result<Vec<String>, Failure> {
        self.stop.cancel();
        self.receiver = None;
        let mut warnings = Vec::new();
        let mut result = Ok(());
        while let Some(ended) = self.others.join_next().await {
            if let Ok(Ok(left)) = ended {
                warnings.extend(left);
            } else if let Ok(Err(Failure::Engine(sentence))) = ended {
                result = Err(Failure::Engine(format!(
                    "{sentence} This was one of {} jobs; try fewer.",
                    self.count
                )));
            }
        }
        result.map(|()| warnings)
    }
}

/// How many more connections the server accepts. An answer that cannot be read counts as none.
async fn free_connections(harness: &mut Harness<'_>) -> Result<usize, Failure> {
    let database = harness.script.database;
    let mut number = async |sql: &str| {
        let answer = harness.execute(sql, Hints::own(Kind::Read, Keep::Result)).await?;
        Ok::<_, Failure>(answer.rows.first().and_then(|row| row.last()?.lossy().parse::<usize>().ok()))
    };
    let free = match database {
        Database::Sqlite => Some(usize::MAX),
        Database::Postgres => number(FREE_ON_POSTGRES).await?,
        Database::Mysql => {
            let used = number("show global status like 'Threads_connected'").await?;
            number("select @@max_connections").await?.zip(used).and_then(|(all, used)| all.checked_sub(used))
        }
    };
    Ok(free.unwrap_or_default())
}

/// How many of the `wanted` jobs fit if the further ones leave half of the free connections to other applications.
fn affordable(wanted: usize, free: usize, sessions: usize) -> usize {
    wanted.min(1 + free / 2 / (sessions + OWN_CONNECTIONS))
}

/// Runs offered branches until the search ends or one of them fails.
async fn work(
    harness: &mut Harness<'_>,
    shared: &Shared,
    sender: &mpsc::Sender<Done>,
) -> Result<(), Failure> {
    // A harness takes its first run for the one in which the sessions go one after another.
    shared.run(harness, &Frontier::default().root()).await?;
    loop {
        let has_offers = shared.has_offers.notified();
        let offered = shared.offered().pop_front();
        let Some(branch) = offered else {
            harness.options.cancel.run_until_cancelled(has_offers).await.ok_or(Failure::Cancelled)?;
            continue;
        };
        let result = shared.run(harness, &branch).await;
        let has_failed = result.is_err();
        if sender.send((branch.id, result)).await.is_err() || has_failed {
            return Ok(());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::affordable;

    #[test]
    fn jobs_leave_half_of_the_free_connections() {
        assert_eq!([0, 15, 80, usize::MAX].map(|free| affordable(16, free, 4)), [1, 1, 6, 16]);
    }
}
