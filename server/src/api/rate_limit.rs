//! Limits how fast one session can start runs, and how many it can have open.
//!
//! Limits apply to sessions, not addresses, because a class shares one address. A client that discards its session
//! evades them, and then meets the limit of the engine's queue.

use std::collections::HashMap;
use std::time::{Duration, Instant};

use parking_lot::{Mutex, MutexGuard};
use uuid::Uuid;

/// The number of runs that a session can start in one burst. A comparison page starts six, and six more with each
/// change.
pub(crate) const BURST: u32 = 60;
/// The time until a session's bucket gains one token.
pub(crate) const REFILL: Duration = Duration::from_secs(1);
/// The maximum number of running or queued runs of one session. A comparison page has six; a benchmark has more.
pub(crate) const OPEN_MAX: usize = 48;
/// The maximum number of stored sessions. The one that was idle longest is evicted first.
const SESSIONS_MAX: usize = 1_024;

/// A token bucket for each session.
#[derive(Debug, Default)]
pub struct RateLimiter {
    sessions: Mutex<HashMap<Uuid, Bucket>>,
}

/// One session's tokens as of `at`, and its open runs.
#[derive(Debug, Clone)]
struct Bucket {
    tokens: u32,
    at: Instant,
    /// The runs that were running or queued at the last check.
    open: Vec<String>,
    /// The number of runs that are being started.
    starting: usize,
}

/// Reserves one of a session's open runs while that run is being started.
#[derive(Debug)]
pub struct RunSlot<'a> {
    limiter: &'a RateLimiter,
    session: Uuid,
    run: Option<String>,
}

impl RunSlot<'_> {
    /// Assigns the slot to a started run, which keeps it until it ends.
    pub(crate) fn taken_by(mut self, run: &str) {
        self.run = Some(run.to_owned());
    }
}

impl Drop for RunSlot<'_> {
    fn drop(&mut self) {
        if let Some(bucket) = self.limiter.lock().get_mut(&self.session) {
            bucket.starting = bucket.starting.saturating_sub(1);
            bucket.open.extend(self.run.take());
        }
    }
}

impl RateLimiter {
    /// Takes one token from a session's bucket.
    ///
    /// # Errors
    /// The time to wait, if the bucket is empty.
    pub fn take(&self, session: Uuid, now: Instant) -> Result<(), Duration> {
        let mut sessions = self.lock();
        if sessions.len() >= SESSIONS_MAX && !sessions.contains_key(&session) {
            let idlest = sessions.iter().min_by_key(|(_, bucket)| bucket.at).map(|(id, _)| *id);
            idlest.map(|id| sessions.remove(&id));
        }
        sessions
            .entry(session)
            .or_insert_with(|| Bucket { tokens: BURST, at: now, open: Vec::new(), starting: 0 })
            .take(now)
    }

    /// Reserves a slot for one more run. Returns `None` if the session has [`OPEN_MAX`] open runs.
    pub fn place(&self, session: Uuid, is_open: impl Fn(&str) -> bool) -> Option<RunSlot<'_>> {
        if let Some(bucket) = self.lock().get_mut(&session) {
            bucket.open.retain(|run| is_open(run));
            if bucket.open.len() + bucket.starting >= OPEN_MAX {
                return None;
            }
            bucket.starting += 1;
        }
        Some(RunSlot { limiter: self, session, run: None })
    }

    /// Each update is complete in itself, so a poisoned lock is safe to use.
    fn lock(&self) -> MutexGuard<'_, HashMap<Uuid, Bucket>> {
        self.sessions.lock()
    }
}

impl Bucket {
    fn take(&mut self, now: Instant) -> Result<(), Duration> {
        let elapsed = now.saturating_duration_since(self.at);
        let refills = u32::try_from(elapsed.as_nanos() / REFILL.as_nanos()).unwrap_or(u32::MAX);
        self.tokens = self.tokens.saturating_add(refills).min(BURST);
        // The remainder of an interval counts towards the next token, unless the bucket is full.
        self.at = if self.tokens == BURST { now } else { self.at + REFILL * refills };
        if self.tokens == 0 {
            return Err(REFILL.saturating_sub(now.saturating_duration_since(self.at)));
        }
        self.tokens -= 1;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_bucket_refills_over_time() {
        let (limiter, session, start) = (RateLimiter::default(), Uuid::from_u128(1), Instant::now());
        for _ in 0..BURST {
            assert_eq!(limiter.take(session, start), Ok(()));
        }
        assert_eq!(limiter.take(session, start + REFILL / 4), Err(REFILL / 4 * 3));
        assert_eq!(limiter.take(session, start + REFILL), Ok(()));
        assert!(limiter.take(session, start + REFILL).is_err());
    }

    #[test]
    fn open_runs_are_limited_per_session() {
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
    fn sessions_have_separate_buckets() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        for _ in 0..=BURST {
            let _ = limiter.take(Uuid::from_u128(1), now);
        }
        assert_eq!(limiter.take(Uuid::from_u128(2), now), Ok(()));
    }

    #[test]
    fn stored_sessions_are_limited() {
        let (limiter, now) = (RateLimiter::default(), Instant::now());
        for session in 0..2 * SESSIONS_MAX as u128 {
            let _ = limiter.take(Uuid::from_u128(session), now);
        }
        assert_eq!(limiter.sessions.lock().len(), SESSIONS_MAX);
    }
}
