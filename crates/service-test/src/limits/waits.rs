//! The scheduler's wall-clock timeouts and polling intervals. Simulated time is in `run::clock`.
//!
//! A wait that is too short usually causes a retry, an error or an undecided verdict. Those under "Timers"
//! limit which background work a test can observe. `settle_ms` overrides most uses of [`TIMER`] and of the
//! `SETTLE` waits, and replaces [`GRACE`].

use std::time::Duration;

use tokio::time::Instant;

/// An `Instant` that defaults to now, so that structs containing it can derive `Default`.
pub(crate) struct Moment(pub Instant);

impl Default for Moment {
    fn default() -> Self {
        Self(Instant::now())
    }
}

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

// Timers

/// How long to wait for a timer that the service may have set, for example during the setup's requests.
pub(crate) const TIMER: Duration = ms(1_100);
/// How long to watch for unknown timers and pollers before giving a verdict.
pub(crate) const SETTLE: Duration = ms(2_200);
/// The wait for timers before a verdict if even the serial run fails, which suggests a slow relay.
pub(crate) const SETTLE_IF_ALWAYS_BROKEN: Duration = ms(5_500);
/// The wait for timers before a verdict if runs fill an outbox or job table that no worker has read.
pub(crate) const SETTLE_WITH_BACKLOG: Duration = ms(10_500);
/// The wait before reporting a violation if a query such as `count(*)` may be the start of a slow repair job.
pub(crate) const SETTLE_AFTER_STRAY_COUNT: Duration = ms(10_500);
/// The grace period: how long processes run unscheduled before missing work is reported as lost.
pub(crate) const GRACE: Duration = ms(60_000);
/// How often to check during the grace period whether the missing work has been done.
pub(crate) const GRACE_LOOK: Duration = ms(250);

// Injected outages

/// The longest injected outage. Most retry loops give up sooner. It is doubled for code that gave up in an
/// earlier run, so that jitter cannot change the outcome.
pub(crate) const OUTAGE: Duration = ms(20_000);
/// The delay before failing a retry, so that a tight retry loop does not exhaust the ephemeral ports.
pub(crate) const FAILED_RETRY: Duration = ms(2);

// Waiting for an actor's next operation

/// How long to wait for a short timer after a request or job first completes a given code path.
pub(crate) const AFTER_NEW_PATH: Duration = ms(15);
/// How long to wait for a delayed Kafka publish (`linger.ms`) after a code path first completes.
pub(crate) const PRODUCER_BATCH: Duration = ms(200);
/// How long a process may be silent before the proxy answers its held polls, to free pooled connections.
pub(crate) const DISMISS_PAUSE: Duration = ms(50);
/// The longest interval, after doubling, at which the proxy answers held polls while a job stays silent.
pub(crate) const DISMISS_PAUSE_MAX: Duration = ms(1_000);
/// If an operation repeatedly arrives this soon after a request or job seemed done, it is attributed to it.
pub(crate) const JUST_MISSED: Duration = ms(100);
/// How long to wait for a process to exit after it closed a request without responding.
pub(crate) const EXIT: Duration = ms(500);
/// How long to wait for log output after a violation that nothing can repair, such as a 5xx or an exit.
pub(crate) const OUTPUT: Duration = ms(50);
/// How long a worker has to continue after the database rejected its SQL as invalid.
pub(crate) const AFTER_SQL_ERROR: Duration = ms(4_000);
/// How long a retry loop may run while another actor is paused, before it counts as endless.
pub(crate) const LOOP: Duration = ms(12_000);
/// How long a request or a job may repeat its own steps while no other actor moves. `timeout_ms` can raise it.
pub(crate) const ENDLESS: Duration = ms(20_000);
/// How long a Redis command may repeat without effect before the run is aborted. Longer than [`LOOP`].
pub(crate) const KEY_LOOP: Duration = ms(15_000);

/// The timeout for an operation that took `delay` to arrive at the same point of an earlier run.
pub(crate) fn for_expected(delay: Duration) -> Duration {
    (3 * delay).max(ms(400))
}

/// The timeout for a silent request after warm-up: between 30% and 100% of the test file's `timeout`.
pub(crate) fn for_silence(longest_silence: Duration, timeout: Duration) -> Duration {
    (5 * longest_silence).clamp(timeout * 3 / 10, timeout)
}

// Running SQL statements

/// How long a statement may run before the first check for a lock wait.
pub(crate) const LOCK_LOOK: Duration = ms(1);
/// The upper bound on the interval between lock-wait checks, which doubles after each check.
pub(crate) const LOCK_LOOK_MAX: Duration = ms(10);
/// How long a driver may take from preparing a statement to executing it.
pub(crate) const EXECUTE_PREPARED: Duration = ms(1_000);
/// How long a stress run waits for one wave of concurrent statements before starting the next.
pub(crate) const WAVE: Duration = ms(3);

// Broker consumers

/// How long to wait for a Kafka auto-commit. The clients' default interval is 5 s.
pub(crate) const AUTO_COMMIT: Duration = ms(7_000);
/// An offset commit that arrives this long after its process went idle is treated as an auto-commit.
pub(crate) const LATE_COMMIT: Duration = ms(250);
/// Extra timeout for consumers, which may sleep between polls and notice a rebalance only on a heartbeat.
pub(crate) const POLL_ALLOWANCE: Duration = ms(10_000);
/// How long an SQS handler has to continue or delete its message before it counts as failed.
pub(crate) const DELETE: Duration = ms(3_000);
/// How long a Kafka consumer must leave a partition out of its fetches before that counts as a pause.
pub(crate) const PARTITION_PAUSE: Duration = ms(3_500);
/// The upper bound on the doubling delay before a silent consumer's pending fetches are answered.
pub(crate) const FETCH_PAUSE_MAX: Duration = ms(400);

// Detecting idle processes

/// Without `/proc`, a process that is quiet for this long counts as idle.
pub(crate) const QUIET: Duration = ms(25);
/// A process that never sleeps, such as one with a busy thread, counts as idle after this time.
pub(crate) const IDLE: Duration = ms(2_000);
/// How often to check whether all threads of a process are asleep.
pub(crate) const IDLE_LOOK: Duration = ms(1);
/// The interval of the first idle checks, which block the thread because tokio's timers take over 1 ms.
pub(crate) const SHORT_IDLE_LOOK: Duration = Duration::from_micros(40);

// Discovering pollers

/// How long poller discovery waits for an operation before it answers held polls to free their connections.
pub(crate) const STUDY_LOOK: Duration = ms(20);
/// A statement is a poll only if it is repeated for this long. A few equal reads in a row are not.
pub(crate) const POLL_SPAN: Duration = ms(300);
/// A poll that repeats faster than this is watched for no more polls than one with this interval.
pub(crate) const SHORTEST_POLL: Duration = ms(5);
/// How long a process has to drain its queued work before it is considered permanently busy.
pub(crate) const DRAIN: Duration = ms(20_000);
/// How long a worker that listens for notifications is watched for a poll as well.
pub(crate) const LISTENER_STUDY: Duration = ms(2_500);
/// How long to watch a listening worker for polls if the database has a known job library's tables.
pub(crate) const LIBRARY_STUDY: Duration = ms(25_000);

/// The longest timer interval that the scheduler tries to discover.
pub(crate) fn longest_timer(settle: Option<Duration>) -> Duration {
    (2 * settle.unwrap_or_default()).max(ms(6_000))
}

/// How long to wait for a timer to fire again, given that it first fired within `age` of being set.
pub(crate) fn for_repeat(age: Duration, longest: Duration) -> Duration {
    (age * 5 / 4).clamp(ms(1_300), longest)
}

/// How long to wait for a monitoring query that repeats within `interval`. Covers one-minute timers.
pub(crate) fn for_metric(interval: Duration) -> Duration {
    for_repeat(interval, ms(65_000))
}

/// How long to wait for deferred work after a request or job, once `last_wait` has proved too short.
pub(crate) fn for_missed_timer(last_wait: Duration, since_new_path: Duration) -> Duration {
    (3 * last_wait).max(since_new_path * 5 / 4 + ms(250))
}

/// How long a worker may take from one empty poll to the next before the verdict is undecided.
pub(crate) fn between_idle_polls(settle: Option<Duration>) -> Duration {
    longest_timer(settle) + ms(1_000)
}

/// The timeout for a series of empty polls that should take `expected`. It shortens the watch of a worker that
/// backs off.
pub(crate) fn for_idle_polls(expected: Duration) -> Duration {
    2 * expected + ms(6_000)
}

/// How long a job is paused to see whether its process polls again meanwhile.
pub(crate) fn for_handover(interval: Duration) -> Duration {
    (interval * 5 / 4 + ms(50)).min(ms(2_600))
}

/// The timeout for the next occurrence of an operation that repeats every `interval`.
pub(crate) fn for_next_round(interval: Duration) -> Duration {
    2 * interval + ms(1_000)
}

// Process startup, setup and reset

/// The interval between readiness probes of a starting process.
pub(crate) const READY_LOOK: Duration = ms(3);
/// How often to check what a starting process is blocked on and where it connects.
pub(crate) const START_LOOK: Duration = ms(100);
/// How long to wait for the remaining consumers after the first one has subscribed.
pub(crate) const SUBSCRIBE: Duration = ms(5_000);
/// A client that was told that a queue or a topic is missing gets this long to create it.
pub(crate) const DECLARE: Duration = ms(2_000);
/// How long after a process starts listening its `ready` path may still answer 401, 403, 404 or 405.
pub(crate) const NOT_FOUND: Duration = ms(3_000);
/// How often to check the setup command's connections.
pub(crate) const SETUP_LOOK: Duration = ms(10);
/// The delay before the first notice that the setup is still running. The delay doubles each time.
pub(crate) const SLOW_SETUP: Duration = ms(5_000);
/// How long a request outside a run waits before the proxy answers held polls, which may be blocking it.
pub(crate) const FREE_DISMISS_PAUSE: Duration = ms(200);
/// How long to wait at the end of a run for unscheduled statements and transactions to finish.
pub(crate) const QUIESCE: Duration = ms(3_000);
/// How long an idle worker has to send its next blocking Redis pop, or its next poll of a queue.
pub(crate) const NEXT_POP: Duration = ms(3_000);
/// Caps a blocking Redis pop's own timeout between runs, and on a queue library's control keys.
pub(crate) const PARKED_POP: Duration = ms(1_000);
/// Caps a blocking Redis pop's own timeout while a worker's empty polls are watched.
pub(crate) const IDLE_POP: Duration = ms(180);

/// How long to watch for pollers before the first run, given the processes' startup time. Discovering a
/// poller later forces a restart, so a slow startup justifies a longer watch.
pub(crate) fn before_first_run(start: Duration) -> Duration {
    if start < ms(6_000) { Duration::ZERO } else { (start / 4).min(ms(5_500)) }
}

// The search

/// A delay long enough for timestamps with one-second resolution to differ between two runs.
pub(crate) const CLOCK_TICK: Duration = ms(1_050);
/// The time budget for repeating one kind of stress run. Each kind runs at least once.
pub(crate) const BURSTS: Duration = ms(10_000);
/// How long the search keeps looking for a race after finding a violation in a serial run.
pub(crate) const AFTER_SERIAL_FINDING: Duration = ms(30_000);

/// The search's hard time limit: `max_time` plus an allowance to finish a run and confirm a finding.
pub(crate) fn longest_search(max_time: Duration) -> Duration {
    max_time.saturating_add((max_time / 2).max(ms(10_000)))
}

/// How long a call waits for a service that does not listen yet.
pub(crate) const CALLEE_START: Duration = Duration::from_secs(60);

/// Timeouts for sampled runs. Unless noted, they count idle time, during which all processes sleep.
pub(crate) mod sampling {
    use super::{Duration, ms};

    /// How often to check whether the processes are asleep, in wall-clock time.
    pub(crate) const LOOK: Duration = ms(50);
    /// How long the search may go without completing a run, once a worker has proved hard to schedule, before
    /// it falls back to real-time runs.
    pub(crate) const ATTEMPT: Duration = ms(8_000);
    /// How long any search may go without completing a run before it falls back to real-time runs.
    pub(crate) const LONG_ATTEMPT: Duration = ms(45_000);
    /// If discovering pollers takes longer (wall clock), the search may fall back to real-time runs.
    pub(crate) const STUDY: Duration = ms(12_000);
    /// If a started worker's first poll is this overdue, the search may fall back to real-time runs.
    pub(crate) const LATE_POLL: Duration = ms(3_000);
    /// The wall-clock budget for real-time runs before the search is retried. The first few may exceed it.
    pub(crate) const INTERLUDE: Duration = ms(90_000);

    /// A job that is silent for this long after a write or call has probably finished.
    pub(crate) const GAP: Duration = ms(300);
    /// How long a step is held while waiting for a conflicting step. Covers a 2 s polling interval.
    pub(crate) const HOLD: Duration = ms(3_200);
    /// The idle period that ends a run once all expected work is done.
    pub(crate) const QUIET: Duration = ms(1_000);
    /// The idle period that ends a run whose expected work is unknown: the first, or one with a fault.
    pub(crate) const LONG_QUIET: Duration = ms(3_200);
    /// How long to wait for missing or unfinished work. Covers two consecutive 5 s timers.
    pub(crate) const PATIENCE: Duration = ms(12_000);
    /// How long a real-time run with a violation must stay idle before it ends, in case a timer repairs it.
    pub(crate) const REST: Duration = ms(5_500);
    /// The shortest plausible lease, in wall-clock time. A job claim overwritten sooner was not an expiry.
    pub(crate) const SHORTEST_LEASE: Duration = ms(500);
}
