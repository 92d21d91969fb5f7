//! Keeps statements in flight on the sessions' connections, and finds out which of them wait for a lock.
//!
//! Both `check` and `isolation` are built on it. It knows nothing of programs or permutations.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use futures::future::LocalBoxFuture;
use futures::stream::FuturesUnordered;
use futures::{FutureExt, StreamExt};
use tokio_util::sync::CancellationToken;

use super::database::{Answer, Cause, Connection, Hints, Keep, Scratch, Waits};
use super::syntax::statement::Kind;
use super::{Failure, Options};

/// How long a statement gets before the lock watch is asked about it.
pub(crate) const FIRST_PAUSE: Duration = Duration::from_millis(1);
/// The pause between two looks doubles up to this.
pub(crate) const PAUSE_MAX: Duration = Duration::from_millis(10);
/// A statement is slow from here on.
const SLOW_AFTER: Duration = Duration::from_millis(100);

/// A query string for one session.
pub(crate) struct Job {
    pub sql: String,
    pub hints: Hints,
    /// Send BEGIN first.
    pub begins: bool,
    /// Send ROLLBACK after an error.
    pub rolls_back: bool,
}

impl Job {
    /// A bare COMMIT or ROLLBACK.
    pub(crate) fn ending(kind: Kind) -> Self {
        let sql = if kind == Kind::Commit { "commit" } else { "rollback" };
        Self { sql: sql.into(), hints: Hints::own(kind, Keep::Nothing), begins: false, rolls_back: true }
    }

    async fn run(self, connection: &mut Connection) -> Result<Answer, Failure> {
        if self.begins {
            connection.execute("begin", Hints::own(Kind::Begin, Keep::Nothing)).await?;
        }
        let answer = connection.execute(&self.sql, self.hints).await?;
        let has_failed = answer.error.as_ref().is_some_and(|error| error.cause != Cause::Script);
        if self.rolls_back && has_failed && connection.in_transaction() {
            connection.execute("rollback", Hints::own(Kind::Rollback, Keep::Nothing)).await?;
        }
        Ok(answer)
    }
}

type Flight = LocalBoxFuture<'static, (usize, Connection, Result<Answer, Failure>)>;

pub(crate) struct Scheduler {
    /// Each session's connection, unless a job has it.
    idle: Vec<Option<Connection>>,
    /// By session: whether a job has run since the connection was new or reset.
    is_used: Vec<bool>,
    flights: FuturesUnordered<Flight>,
    /// Answers that have not been taken, oldest first.
    pub answers: VecDeque<(usize, Answer)>,
    /// Whether a job has started since the last look.
    is_fresh: bool,
    pub timeout: Duration,
    /// What all statements so far have taken beyond [`SLOW_AFTER`].
    pub slow_time: Duration,
    pub cancel: CancellationToken,
    pub scratch: Scratch,
}

impl Scheduler {
    pub(crate) fn new(scratch: Scratch, options: &Options) -> Self {
        Self {
            idle: Vec::new(),
            is_used: Vec::new(),
            flights: FuturesUnordered::new(),
            answers: VecDeque::new(),
            is_fresh: false,
            timeout: options.statement_timeout,
            slow_time: Duration::ZERO,
            cancel: options.cancel.clone(),
            scratch,
        }
    }

    /// Connects one more session.
    pub(crate) async fn add_session(&mut self) -> Result<&mut Connection, Failure> {
        let session = self.idle.len();
        let connection = self.scratch.connect(Some(session)).await?;
        self.idle.push(None);
        self.is_used.push(false);
        Ok(self.idle[session].insert(connection))
    }

    /// The session's connection, unless a job is running on it.
    pub(crate) fn connection(&self, session: usize) -> Option<&Connection> {
        self.idle[session].as_ref()
    }

    pub(crate) fn running(&self) -> impl Iterator<Item = usize> {
        (0..self.idle.len()).filter(|session| self.idle[*session].is_none())
    }

    /// Does to an idle session's connection what disconnecting would.
    pub(crate) async fn reset(&mut self, session: usize) -> Result<(), Failure> {
        let Some(connection) = self.idle[session].as_mut().filter(|_| self.is_used[session]) else {
            return Ok(());
        };
        self.is_used[session] = false;
        if connection.in_transaction() {
            Job::ending(Kind::Rollback).run(connection).await?;
        }
        self.scratch.reset(connection, Some(session)).await
    }

    pub(crate) async fn reset_all(&mut self) -> Result<(), Failure> {
        for session in 0..self.idle.len() {
            self.reset(session).await?;
        }
        Ok(())
    }

    /// Gives the idle sessions new connections, which have the database's present settings.
    pub(crate) async fn reconnect(&mut self) -> Result<(), Failure> {
        self.reset_all().await?;
        for (session, idle) in self.idle.iter_mut().enumerate() {
            if let Some(connection) = idle {
                std::mem::replace(connection, self.scratch.connect(Some(session)).await?).close().await;
            }
        }
        Ok(())
    }

    /// Rolls back an idle session's transaction at once.
    pub(crate) async fn roll_back(&mut self, session: usize) -> Result<(), Failure> {
        match &mut self.idle[session] {
            Some(connection) => Job::ending(Kind::Rollback).run(connection).await.map(drop),
            None => Ok(()),
        }
    }

    /// Rolls back the open transactions of the idle sessions.
    pub(crate) async fn roll_back_all(&mut self) -> Result<(), Failure> {
        for connection in self.idle.iter_mut().flatten().filter(|connection| connection.in_transaction()) {
            Job::ending(Kind::Rollback).run(connection).await?;
        }
        Ok(())
    }

    /// Starts a job on an idle session. It makes progress in [`Self::wait`].
    pub(crate) fn start(&mut self, session: usize, job: Job) -> Result<(), Failure> {
        let busy = || Failure::Choice(format!("Session {session} is still running a statement."));
        let mut connection = self.idle[session].take().ok_or_else(busy)?;
        (self.is_fresh, self.is_used[session]) = (true, true);
        self.flights.push(Box::pin(async move {
            let answer = job.run(&mut connection).await;
            (session, connection, answer)
        }));
        Ok(())
    }

    /// Waits at most `pause` for a job to end, and tells whether one did.
    pub(crate) async fn wait(&mut self, pause: Duration) -> Result<bool, Failure> {
        if self.cancel.is_cancelled() {
            return Err(Failure::Cancelled);
        }
        let ended = match self.flights.next().now_or_never() {
            None if !pause.is_zero() => tokio::time::timeout(pause, self.flights.next()).await.ok(),
            ended => ended,
        };
        let Some(Some((session, connection, answer))) = ended else { return Ok(false) };
        self.idle[session] = Some(connection);
        self.answers.push_back((session, answer?));
        Ok(true)
    }

    /// Asks the lock watch about the running jobs.
    pub(crate) async fn look(&mut self) -> Result<Waits, Failure> {
        let mut waits = self.scratch.waits().await?;
        waits.retain(|(session, _)| self.idle[*session].is_none());
        Ok(waits)
    }

    /// Waits until every job has ended or waits for a lock, and the database has resolved any deadlock.
    /// After the statement timeout it gives up, and returns a session that is still running.
    ///
    /// Time counts only as the pauses between two looks. A busy machine answers the looks late too, so it gives a
    /// statement longer, and a machine that stalls uses up one pause.
    pub(crate) async fn settle(&mut self) -> Result<Result<Waits, usize>, Failure> {
        let (started, mut worked) = (Instant::now(), Duration::ZERO);
        let settled = self.watch(&mut worked).await;
        // SQLite works on this thread, without pauses.
        if matches!(self.scratch, Scratch::Sqlite(_)) {
            worked = started.elapsed();
        }
        self.slow_time += worked.saturating_sub(SLOW_AFTER);
        settled
    }

    /// Adds to `worked` the pauses after which a job was neither done nor waiting for a lock.
    async fn watch(&mut self, worked: &mut Duration) -> Result<Result<Waits, usize>, Failure> {
        let (mut paused, mut earlier) = (Duration::ZERO, None);
        let is_fresh = std::mem::take(&mut self.is_fresh) && !matches!(self.scratch, Scratch::Sqlite(_));
        let mut pause = if is_fresh { FIRST_PAUSE } else { Duration::ZERO };
        while !self.flights.is_empty() {
            if self.wait(pause).await? {
                // An answer that ends the whole check must not wait for the statements that it blocks.
                if self.answers.iter().any(|(_, answer)| {
                    answer.error.as_ref().is_some_and(|error| error.cause == Cause::Script)
                }) {
                    break;
                }
                (earlier, pause) = (None, Duration::ZERO);
                continue;
            }
            let waits = self.look().await?;
            paused += pause;
            if waits.len() < self.flights.len() {
                *worked += pause;
            }
            if waits.len() == self.flights.len() && !has_cycle(&waits) {
                // A look is not atomic: one waiter may have moved and released another meanwhile. MySQL also shows a
                // wait before it has checked for a deadlock, and for a moment after the lock was granted.
                (pause, earlier) = match self.scratch {
                    _ if earlier.as_ref() == Some(&waits) => return Ok(Ok(waits)),
                    Scratch::Mysql(_) => (FIRST_PAUSE, Some(waits)),
                    Scratch::Postgres(_) if waits.len() > 1 => (Duration::ZERO, Some(waits)),
                    _ => return Ok(Ok(waits)),
                };
            } else if paused > self.timeout {
                let is_waiting = |session: &usize| waits.iter().any(|(waiter, _)| waiter == session);
                return Ok(Err(self.running().min_by_key(is_waiting).unwrap_or_default()));
            } else {
                (earlier, pause) = (None, (pause * 2).clamp(FIRST_PAUSE, PAUSE_MAX));
            }
        }
        Ok(Ok(Waits::new()))
    }

    /// Takes the connections of the idle sessions away. No job can start afterwards.
    pub(crate) fn take_idle(&mut self) -> Vec<Connection> {
        self.idle.drain(..).flatten().collect()
    }

    /// Closes the connections and drops the scratch database.
    pub(crate) async fn close(self) -> Result<(), Failure> {
        drop((self.flights, self.idle));
        self.scratch.remove().await
    }
}

/// Whether the waits contain a deadlock: what remains after removing every waiter whose blockers can all move.
pub fn has_cycle(waits: &Waits) -> bool {
    let mut stuck: Vec<&(usize, Vec<usize>)> = waits.iter().collect();
    loop {
        let waiters: Vec<usize> = stuck.iter().map(|(waiter, _)| *waiter).collect();
        stuck.retain(|(_, blockers)| blockers.iter().any(|blocker| waiters.contains(blocker)));
        if stuck.len() == waiters.len() {
            return !stuck.is_empty();
        }
    }
}
