//! Every wait of the scheduler in real time, with its reason. The time of a run is in `run::clock`.
//!
//! A wait that is too short makes a run begin again, or a verdict undecided. Only those under "Timers" decide what a test
//! can see, and `settle_ms` replaces them.

use std::time::Duration;

use tokio::time::Instant;

/// A point in time, which is the present by default.
pub struct Moment(pub Instant);

impl Default for Moment {
    fn default() -> Self {
        Self(Instant::now())
    }
}

const fn ms(milliseconds: u64) -> Duration {
    Duration::from_millis(milliseconds)
}

// Timers

/// How long a timer that nothing has announced is awaited, as after the setup's requests.
pub const TIMER: Duration = ms(1_100);
/// Before a verdict, timers and pollers get this long to show themselves.
pub const SETTLE: Duration = ms(2_200);
/// The same if even the first run is broken, since a slow relay is then likely.
pub const SETTLE_IF_ALWAYS_BROKEN: Duration = ms(5_500);
/// The same if runs fill an outbox or a job table, and nothing has taken it up.
pub const SETTLE_WITH_BACKLOG: Duration = ms(10_500);
/// The wait before a verdict after an irregular count, since a timer that repairs may have sent it.
pub const SETTLE_AFTER_STRAY_COUNT: Duration = ms(10_500);
/// How long the processes run free before work that may only be late counts as lost.
pub const GRACE: Duration = ms(60_000);
/// Between two looks at whether that work has been done.
pub const GRACE_LOOK: Duration = ms(250);

// An outage

/// The longest outage. Most retry loops give up sooner.
pub const OUTAGE: Duration = ms(20_000);
/// How long a retry takes to fail, so that a loop without a pause does not use up the ports.
pub const FAILED_RETRY: Duration = ms(2);

// An actor that was released

/// The wait for a short timer at the end of a new path.
pub const AFTER_NEW_PATH: Duration = ms(15);
/// The same with Kafka, whose producers collect records before they send them.
pub const PRODUCER_BATCH: Duration = ms(200);
/// After this much silence, a parked poll may be what keeps a process from its connection.
pub const DISMISS_PAUSE: Duration = ms(50);
/// While a job is silent, that pause doubles up to this.
pub const DISMISS_PAUSE_MAX: Duration = ms(1_000);
/// What comes this soon after an actor seemed quiet is taken to be that actor's.
pub const JUST_MISSED: Duration = ms(100);
/// How long a process gets to end after it has dropped a request.
pub const EXIT: Duration = ms(500);
/// The last lines of a process's output may still be on their way.
pub const OUTPUT: Duration = ms(50);
/// How long a worker gets to go on after the server has refused its SQL as wrong.
pub const AFTER_SQL_ERROR: Duration = ms(4_000);
/// How long a loop may run beside a paused actor.
pub const LOOP: Duration = ms(12_000);
/// How long a command of Redis may be repeated without effect. It outlasts such a loop.
pub const KEY_LOOP: Duration = ms(15_000);

/// How long to wait for something that came after `delay` in the same state before.
pub fn for_expected(delay: Duration) -> Duration {
    (3 * delay).max(ms(400))
}

/// The longest that a request may be silent once the service is warm: a part of the file's `timeout`.
pub fn for_silence(longest_silence: Duration, timeout: Duration) -> Duration {
    (5 * longest_silence).clamp(timeout * 3 / 10, timeout)
}

// A statement

/// How long a statement gets before the lock watch is asked about it.
pub const LOCK_LOOK: Duration = ms(1);
/// The pause between two looks doubles up to this.
pub const LOCK_LOOK_MAX: Duration = ms(10);
/// How long a driver may take from preparing a statement to executing it.
pub const EXECUTE_PREPARED: Duration = ms(1_000);
/// How long a wave of a burst may run before the next starts beside it, as when a statement waits for a lock.
pub const WAVE: Duration = ms(3);

// A consumer

/// Longer than the 5 s after which the clients of Kafka commit by default.
pub const AUTO_COMMIT: Duration = ms(7_000);
/// A commit that comes this long after its process fell idle is a timer's.
pub const LATE_COMMIT: Duration = ms(250);
/// A consumer may sleep between two polls, and learns of a rebalance only from its next heartbeat.
pub const POLL_ALLOWANCE: Duration = ms(10_000);
/// A handler in a thread of its own gets this long to go on, before its message counts as failed.
pub const DELETE: Duration = ms(3_000);
/// While a consumer is silent, the pause before its fetches are answered doubles up to this.
pub const FETCH_PAUSE_MAX: Duration = ms(400);

// An idle process

/// Without `/proc`, a process that is quiet for this long counts as idle.
pub const QUIET: Duration = ms(25);
/// A process that never sleeps, such as one with a busy thread, counts as idle after this time.
pub const IDLE: Duration = ms(2_000);
/// Between two looks at its threads.
pub const IDLE_LOOK: Duration = ms(1);
/// A timer takes over a millisecond, so the first pauses block the thread.
pub const SHORT_IDLE_LOOK: Duration = Duration::from_micros(40);

// Learning a poller

/// Between two looks at whether the study is over.
pub const STUDY_LOOK: Duration = ms(20);
/// A statement is a poll only if it is repeated for this long. A few equal reads in a row are not.
pub const POLL_SPAN: Duration = ms(300);
/// How long work that was queued may take to end, before a process counts as working for ever.
pub const DRAIN: Duration = ms(20_000);
/// How long a worker that listens for notifications is watched for a poll as well.
pub const LISTENER_STUDY: Duration = ms(2_500);
/// The same if the database has the tables of a library that we know.
pub const LIBRARY_STUDY: Duration = ms(25_000);

/// The longest timer that is learned.
pub fn longest_timer(settle: Option<Duration>) -> Duration {
    (2 * settle.unwrap_or_default()).max(ms(6_000))
}

/// A timer that has fired once, at most `age` after it was set, gets a quarter more than that to fire again.
pub fn for_repeat(age: Duration, longest: Duration) -> Duration {
    (age * 5 / 4).clamp(ms(1_300), longest)
}

/// How long a metric is awaited whose interval is at most this. The limit outlasts a timer of one minute.
pub fn for_metric(interval: Duration) -> Duration {
    for_repeat(interval, ms(65_000))
}

/// The wait at the end of each new path, after a timer came too late for the last such wait.
pub fn for_missed_timer(last_wait: Duration, since_new_path: Duration) -> Duration {
    (3 * last_wait).max(since_new_path * 5 / 4 + ms(250))
}

/// How long a job is paused to see whether its process polls again meanwhile.
pub fn for_handover(interval: Duration) -> Duration {
    (interval * 5 / 4 + ms(50)).min(ms(2_600))
}

/// How long a process gets to send something that it sends at this interval.
pub fn for_next_round(interval: Duration) -> Duration {
    2 * interval + ms(1_000)
}

// Starts, the setup and the reset

/// Between two attempts to reach a process that starts.
pub const READY_LOOK: Duration = ms(3);
/// Between two looks at what a starting process waits for, and where it connects.
pub const START_LOOK: Duration = ms(100);
/// Once some consumer has subscribed, the others get this long.
pub const SUBSCRIBE: Duration = ms(5_000);
/// A client that was told that a queue or a topic is missing gets this long to create it.
pub const DECLARE: Duration = ms(2_000);
/// A `ready` path that is unknown for this long will stay so.
pub const NOT_FOUND: Duration = ms(3_000);
/// Between two looks at where the setup's command connects.
pub const SETUP_LOOK: Duration = ms(10);
/// When the user is first told that the command still runs. Each later notice comes after twice the time.
pub const SLOW_SETUP: Duration = ms(5_000);
/// How long a request that runs free may wait for a job before parked polls are answered.
pub const FREE_DISMISS_PAUSE: Duration = ms(200);
/// The longest that work which passes may keep a statement or a transaction open when a run ends.
pub const QUIESCE: Duration = ms(3_000);
/// How long a worker gets to pop again after its pop has timed out.
pub const NEXT_POP: Duration = ms(3_000);

/// How long idle processes are watched for pollers before the first run. A poller that is learned later costs a restart, so
/// this is worth a part of a slow start.
pub fn before_first_run(start: Duration) -> Duration {
    if start < ms(6_000) { Duration::ZERO } else { (start / 4).min(ms(5_500)) }
}

// The search

/// Some clocks count whole seconds.
pub const CLOCK_TICK: Duration = ms(1_050);
/// After this long, each kind of burst is made only once.
pub const BURSTS: Duration = ms(10_000);
/// How long the search goes on for a race after a finding in a serial order.
pub const AFTER_SERIAL_FINDING: Duration = ms(30_000);

/// When a search is ended in the middle of a run. Until then, it may finish its run and confirm a finding.
pub fn longest_search(max_time: Duration) -> Duration {
    max_time.saturating_add((max_time / 2).max(ms(10_000)))
}

/// How long a call waits for a service that does not listen yet.
pub const CALLEE_START: Duration = Duration::from_secs(60);

/// The waits of sampling. Unless one says otherwise, it counts only time in which the processes sleep.
pub mod sampling {
    use super::{Duration, ms};

    /// Between two looks at whether they do, in real time.
    pub const LOOK: Duration = ms(50);
    /// How long the search may go without a completed run after a sign of trouble, and without one.
    pub const ATTEMPT: Duration = ms(8_000);
    pub const LONG_ATTEMPT: Duration = ms(45_000);
    /// A study that takes longer, in real time, is a sign of trouble. It learns a poll of 5 s sooner.
    pub const STUDY: Duration = ms(12_000);
    /// So is a poll that comes this much too late after a start.
    pub const LATE_POLL: Duration = ms(3_000);
    /// If the search may yet come to a verdict, sampling tries only its likeliest plans after this much real time.
    pub const INTERLUDE: Duration = ms(90_000);

    /// A job that has been silent for this long after an effect has probably ended.
    pub const GAP: Duration = ms(300);
    /// How long a step is held for a conflicting one. It outlasts a poll of 2 s.
    pub const HOLD: Duration = ms(3_200);
    /// The silence after which a run that has done its work ends.
    pub const QUIET: Duration = ms(1_000);
    /// The same for the first run, whose work is not known, and after a fault.
    pub const LONG_QUIET: Duration = ms(3_200);
    /// The silence after which work that is missing or unfinished is given up. It outlasts two timers of 5 s.
    pub const PATIENCE: Duration = ms(12_000);
    /// How long the processes run free before a violation counts.
    pub const REST: Duration = ms(5_500);
    /// A claim that is rewritten sooner, in real time, was raced for and has not expired.
    pub const SHORTEST_LEASE: Duration = ms(500);
}
