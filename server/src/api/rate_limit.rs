//! Limits how fast one session can start runs, and how many it can have open.
//!
//! Limits apply to sessions, not addresses, because a class shares one address. A client that discards its session
//! evades them, and then meets the limit of the engine's queue.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use uuid::Uuid;

/// How many runs may be asked for at once: a page that compares strategies asks for six, and again with each change.
pub const BURST: u32 = 60;
/// How long it takes until one more may be asked for.
pub const REFILL: Duration = Duration::from_secs(1);
/// How many runs of one session may go on or wait: a page that compares strategies has six, and a program that measures has more.
pub const OPEN_MAX: usize = 48;
/// The most sessions that are remembered; the one that was quiet for longest is forgotten first.
const SESSIONS_MAX: usize = 1_024;

/// A token bucket for each session.
#[derive(Debug, Default)]
pub struct RateLimiter {
    sessions: Mutex<HashMap<Uuid, Bucket>>,
}

/// Holds the runs that a session may still ask for, as they were at a moment.
#[derive(Debug, Clone)]
struct Bucket {
    left: u32,
    at: Instant,
    /// The runs that were running or queued at the last check.
    open: Vec<String>,
    /// How many are being started.
    starting: usize,
}

/// A session's place for one run more, held while it is started.
#[derive(Debug)]
pub struct Place<'a> {
    limiter: &'a RateLimiter,
    session: Uuid,
    run: Option<String>,
}

impl Place<'_> {
    /// The run is there, and keeps the place until it is over.
    pub fn taken_by(mut self, run: &str) {
        self.run = Some(run.to_owned());
    }
}

impl Drop for Place<'_> {
    fn drop(&mut self) {
        if let Some(bucket) = self.limiter.lock().get_mut(&self.session) {
            bucket.starting = bucket.starting.saturating_sub(1);
            bucket.open.extend(self.run.take());
        }
    }
}

impl RateLimiter {
    /// Takes one run out of a session's bucket.
    ///
    /// # Errors
    /// How long to wait, when the bucket is empty.
    pub fn take(&self, session: Uuid, now: Instant) -> Result<(), Duration> {
        let mut sessions = self.lock();
        if sessions.len() >= SESSIONS_MAX && !sessions.contains_key(&session) {
            let quietest = sessions.iter().min_by_key(|(_, bucket)| bucket.at).map(|(id, _)| *id);
            quietest.map(|id| sessions.remove(&id));
        }
        sessions
            .entry(session)
            .or_insert_with(|| Bucket { left: BURST, at: now, open: Vec::new(), starting: 0 })
            .take(now)
    }

    /// A place for one run more beside those of the session that are still open; `None` when it has as many as one may.
    pub fn place(&self, session: Uuid, is_open: impl Fn(&str) -> bool) -> Option<Place<'_>> {
        if let Some(bucket) = self.lock().get_mut(&session) {
            bucket.open.retain(|run| is_open(run));
            if bucket.open.len() + bucket.starting >= OPEN_MAX {
                return None;
            }
            bucket.starting += 1;
        }
        Some(Place { limiter: self, session, run: None })
    }

    /// The map is whole after every line that changes it, so a panic elsewhere spoils nothing.
    fn lock(&self) -> MutexGuard<'_, HashMap<Uuid, Bucket>> {
        self.sessions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Bucket {
    fn take(&mut self, now: Instant) -> Result<(), Duration> {
        let passed = now.saturating_duration_since(self.at);
        let drops = u32::try_from(passed.as_nanos() / REFILL.as_nanos()).unwrap_or(u32::MAX);
        self.left = self.left.saturating_add(drops).min(BURST);
        // What is left of a second counts towards the next drop, unless the bucket is full.
        self.at = if self.left == BURST { now } else { self.at + REFILL * drops };
        if self.left == 0 {
            return Err(REFILL.saturating_sub(now.saturating_duration_since(self.at)));
        }
        self.left -= 1;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_is_refused_and_a_pause_helps() {
        let (limiter, session, start) = (RateLimiter::default(), Uuid::from_u128(1), Instant::now());
        for _ in 0..BURST {
            assert_eq!(limiter.take(session, start), Ok(()));
        }
        assert_eq!(limiter.take(session, start + REFILL / 4), Err(REFILL / 4 * 3));
        assert_eq!(limiter.take(session, start + REFILL), Ok(()));
        assert!(limiter.take(session, start + REFILL).is_err());
    }

    #[test]
    fn a_session_has_so_many_open_runs_and_may_have_more_when_some_are_over() {
        let (limiter, session) = (RateLimiter::default(), Uuid::from_u128(1));
        assert_eq!(limiter.take(session, Instant::now()), Ok(()));
        for run in 0..OPEN_MAX {
            limiter.place(session, |_| true).expect("there is room").taken_by(&run.to_string());
        }
        assert!(limiter.place(session, |_| true).is_none());
        assert!(limiter.place(Uuid::from_u128(2), |_| true).is_some());
        let held = limiter.place(session, |run| run != "3").expect("one is over");
        assert!(limiter.place(session, |_| true).is_none(), "one is being started");
        drop(held);
        assert!(limiter.place(session, |_| true).is_some(), "it did not start");
    }

    #[test]
    fn one_session_does_not_spend_for_another() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        for _ in 0..=BURST {
            let _ = limiter.take(Uuid::from_u128(1), now);
        }
        assert_eq!(limiter.take(Uuid::from_u128(2), now), Ok(()));
    }

    #[test]
    fn no_more_sessions_are_remembered_than_the_bound() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        for session in 0..2 * SESSIONS_MAX as u128 {
            let _ = limiter.take(Uuid::from_u128(session), now);
        }
        assert_eq!(limiter.sessions.lock().unwrap().len(), SESSIONS_MAX);
    }
}
