//! Keeps run time, which in a live run follows real time unless the user pauses it or speeds it up.
//!
//! Leases, timeouts and waits follow run time, so they stop during a pause, and come sooner at a faster pace. A
//! statement that is already in the database still returns, and services with their own clocks keep running: NATS,
//! ZooKeeper, and SQLite, which fails a statement that has waited too long for its write lock.

use std::time::{Duration, Instant};

use model::spec::Pace;
use tokio::sync::watch;
use tokio::time::timeout;

/// The clock's settings since they were last changed.
#[derive(Debug, Clone, Copy)]
struct ClockState {
    pace: Pace,
    is_paused: bool,
    /// The ratio of run time to real time, while the clock is not paused.
    speed: u64,
    /// The real time of the last change.
    changed_wall_us: u64,
    /// The run time at that moment.
    changed_us: u64,
}

impl ClockState {
    fn elapsed_us(&self, wall_us: u64) -> u64 {
        let speed = if self.is_paused { 0 } else { self.speed };
        self.changed_us + wall_us.saturating_sub(self.changed_wall_us) * speed
    }

    fn lasts(&self, us: u64) -> Option<Duration> {
        (!self.is_paused).then(|| Duration::from_micros(us.div_ceil(self.speed)))
    }
}

/// A run's clock. Clones refer to the same clock.
#[derive(Debug, Clone)]
pub struct Clock {
    began: Instant,
    state: watch::Sender<ClockState>,
}

impl Default for Clock {
    fn default() -> Self {
        let state =
            ClockState { pace: Pace::Instant, is_paused: false, speed: 1, changed_wall_us: 0, changed_us: 0 };
        Self { began: Instant::now(), state: watch::Sender::new(state) }
    }
}

impl Clock {
    /// Elapsed real time in microseconds.
    pub fn wall_us(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    /// Elapsed run time in microseconds.
    pub fn elapsed_us(&self) -> u64 {
        // Borrow the state first, so that no change comes between the two readings.
        let state = self.state.borrow();
        state.elapsed_us(self.wall_us())
    }

    /// Returns the current pace.
    pub fn pace(&self) -> Pace {
        self.state.borrow().pace
    }

    /// Whether the user has paused the run.
    pub(crate) fn is_paused(&self) -> bool {
        self.state.borrow().is_paused
    }

    /// Returns how long this much run time takes in real time, or `None` during a pause.
    pub(crate) fn lasts(&self, us: u64) -> Option<Duration> {
        self.state.borrow().lasts(us)
    }

    /// Sets the pace. The run's waits were stretched for the pace `started_at`, so the clock now runs faster than real
    /// time by the ratio of the two paces.
    pub(crate) fn go_at(&self, pace: Pace, started_at: Pace) {
        self.update(|state| {
            (state.pace, state.speed) = (pace, (started_at.stretch() / pace.stretch()).max(1))
        });
    }

    /// Pauses or resumes the clock.
    pub fn pause(&self, is_paused: bool) {
        self.update(|state| state.is_paused = is_paused);
    }

    fn update(&self, change: impl FnOnce(&mut ClockState)) {
        self.state.send_modify(|state| {
            let wall_us = self.wall_us();
            (state.changed_us, state.changed_wall_us) = (state.elapsed_us(wall_us), wall_us);
            change(state);
        });
    }

    /// Waits before a step as long as the pace requires, and until any pause has ended.
    pub(crate) async fn keep_pace(&self) {
        let state = *self.state.borrow();
        if state.pace.step_ms() == 0 && !state.is_paused {
            return;
        }
        let (mut changes, mut waited) = (self.state.subscribe(), Duration::ZERO);
        loop {
            let ClockState { pace, is_paused, .. } = *changes.borrow_and_update();
            let left = Duration::from_millis(pace.step_ms()).saturating_sub(waited);
            if is_paused {
                // This cannot fail, because the clock owns the sender.
                drop(changes.changed().await);
            } else if left.is_zero() {
                return;
            } else {
                // Time already waited counts, but the pause does not, or all actors would step at once after it.
                let since = Instant::now();
                drop(timeout(left, changes.changed()).await);
                waited += since.elapsed();
            }
        }
    }

    /// Sleeps for this much run time.
    pub async fn sleep(&self, for_us: u64) {
        let until_us = self.elapsed_us() + for_us;
        let mut changes = self.state.subscribe();
        loop {
            let state = *changes.borrow_and_update();
            let left_us = until_us.saturating_sub(self.elapsed_us());
            match state.lasts(left_us) {
                None => drop(changes.changed().await),
                Some(Duration::ZERO) => return,
                Some(left) => drop(timeout(left, changes.changed()).await),
            }
        }
    }

    /// Runs `act` with this much run time, converted to real time, as its limit. Cancels it and returns `None` if the
    /// clock is paused or changes its speed meanwhile.
    pub async fn within<F: Future>(
        &self,
        at_most_us: u64,
        act: impl FnOnce(Duration) -> F,
    ) -> Option<F::Output> {
        let mut changes = self.state.subscribe();
        let lasts = changes.borrow_and_update().lasts(at_most_us);
        tokio::select! {
            done = act(lasts?) => Some(done),
            _ = changes.changed() => None,
        }
    }

    /// Waits until the user pauses, resumes or changes the pace.
    pub(crate) async fn touched(&self) {
        drop(self.state.subscribe().changed().await);
    }

    /// Waits until the clock is not paused.
    pub async fn goes_on(&self) {
        if self.is_paused() {
            drop(self.state.subscribe().wait_for(|state| !state.is_paused).await);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn pause_postpones_a_sleep() {
        let clock = Clock::default();
        clock.pause(true);
        let paused_at_us = clock.elapsed_us();
        let sleeps = clock.sleep(1_000);
        tokio::pin!(sleeps);
        assert!(timeout(Duration::from_millis(20), sleeps.as_mut()).await.is_err(), "the clock is paused");
        assert_eq!(clock.elapsed_us(), paused_at_us);
        assert!(clock.wall_us() >= paused_at_us + 20_000, "real time goes on");
        clock.pause(false);
        sleeps.await;
        assert!(clock.elapsed_us() >= paused_at_us + 1_000);
        assert!(clock.elapsed_us() + 15_000 < clock.wall_us(), "the pause does not count");
    }

    #[tokio::test]
    async fn faster_pace_shortens_waits() {
        let clock = Clock::default();
        clock.go_at(Pace::Watch, Pace::Watch);
        let (waits, sleeps) = (clock.keep_pace(), clock.sleep(2_000_000));
        tokio::pin!(waits, sleeps);
        assert!(futures::poll!(waits.as_mut()).is_pending() && futures::poll!(sleeps.as_mut()).is_pending());
        clock.go_at(Pace::Instant, Pace::Watch);
        waits.await;
        sleeps.await;
        assert!(clock.elapsed_us() >= 2_000_000 && clock.wall_us() < 2_000_000);
    }
}
