//! Keeps run time, which in a live run follows real time unless the user pauses it or speeds it up.
//!
//! Leases, time-outs and waits follow the run time, so they stand still with it, and come sooner when it goes faster. What is
//! with an engine is answered all the same, and what has a clock of its own goes on: NATS, ZooKeeper, and SQLite, which turns away
//! whoever has waited for its write lock for too long.

use std::time::{Duration, Instant};

use lab::spec::Pace;
use tokio::sync::watch;
use tokio::time::timeout;

/// How the clock has gone since it was touched last.
#[derive(Debug, Clone, Copy)]
struct Gait {
    pace: Pace,
    is_paused: bool,
    /// So much run time passes in the same real time, unless it is paused.
    speed: u64,
    /// The real time at which it was touched.
    touched_wall_us: u64,
    /// The run time at that moment.
    touched_us: u64,
}

impl Gait {
    fn elapsed_us(&self, wall_us: u64) -> u64 {
        let speed = if self.is_paused { 0 } else { self.speed };
        self.touched_us + wall_us.saturating_sub(self.touched_wall_us) * speed
    }

    fn lasts(&self, us: u64) -> Option<Duration> {
        (!self.is_paused).then(|| Duration::from_micros(us.div_ceil(self.speed)))
    }
}

/// Copies are the same clock.
#[derive(Debug, Clone)]
pub struct Clock {
    began: Instant,
    gait: watch::Sender<Gait>,
}

impl Default for Clock {
    fn default() -> Self {
        let gait =
            Gait { pace: Pace::Instant, is_paused: false, speed: 1, touched_wall_us: 0, touched_us: 0 };
        Self { began: Instant::now(), gait: watch::Sender::new(gait) }
    }
}

impl Clock {
    /// Elapsed real time in microseconds.
    pub fn wall_us(&self) -> u64 {
        u64::try_from(self.began.elapsed().as_micros()).unwrap_or(u64::MAX)
    }

    /// Elapsed run time in microseconds.
    pub fn elapsed_us(&self) -> u64 {
        // In this order no time passes between the two.
        let gait = self.gait.borrow();
        gait.elapsed_us(self.wall_us())
    }

    /// How fast the actors go on.
    pub fn pace(&self) -> Pace {
        self.gait.borrow().pace
    }

    /// Whether a hand stopped it.
    pub fn is_paused(&self) -> bool {
        self.gait.borrow().is_paused
    }

    /// How long this much run time takes; `None` while the clock stands.
    pub fn lasts(&self, us: u64) -> Option<Duration> {
        self.gait.borrow().lasts(us)
    }

    /// From now on the actors go on at this pace, and the clock as much faster than real time as waits were made longer for
    /// the pace at which the run was started.
    pub fn go_at(&self, pace: Pace, started_at: Pace) {
        self.touch(|gait| (gait.pace, gait.speed) = (pace, (started_at.stretch() / pace.stretch()).max(1)));
    }

    /// Stops it, or lets it go on.
    pub fn pause(&self, is_paused: bool) {
        self.touch(|gait| gait.is_paused = is_paused);
    }

    fn touch(&self, change: impl FnOnce(&mut Gait)) {
        self.gait.send_modify(|gait| {
            let wall_us = self.wall_us();
            (gait.touched_us, gait.touched_wall_us) = (gait.elapsed_us(wall_us), wall_us);
            change(gait);
        });
    }

    /// Waits before a step as long as the pace says, and as long as the clock stands.
    pub async fn keep_pace(&self) {
        let gait = *self.gait.borrow();
        if gait.pace.step_ms() == 0 && !gait.is_paused {
            return;
        }
        let (mut told, mut waited) = (self.gait.subscribe(), Duration::ZERO);
        loop {
            let Gait { pace, is_paused, .. } = *told.borrow_and_update();
            let left = Duration::from_millis(pace.step_ms()).saturating_sub(waited);
            if is_paused {
                // It is told for as long as this clock is there.
                drop(told.changed().await);
            } else if left.is_zero() {
                return;
            } else {
                // What was waited counts, the pause does not: else everybody would step at once after it.
                let since = Instant::now();
                drop(timeout(left, told.changed()).await);
                waited += since.elapsed();
            }
        }
    }

    /// Sleeps for this much run time.
    pub async fn sleep(&self, for_us: u64) {
        let until_us = self.elapsed_us() + for_us;
        let mut told = self.gait.subscribe();
        loop {
            let gait = *told.borrow_and_update();
            let left_us = until_us.saturating_sub(self.elapsed_us());
            match gait.lasts(left_us) {
                None => drop(told.changed().await),
                Some(Duration::ZERO) => return,
                Some(left) => drop(timeout(left, told.changed()).await),
            }
        }
    }

    /// Carries something out that lasts for so much run time at most, or until something else ends it. When the clock is
    /// stopped or changes its speed meanwhile, it is broken off, and nothing comes of it.
    pub async fn within<F: Future>(
        &self,
        at_most_us: u64,
        act: impl FnOnce(Duration) -> F,
    ) -> Option<F::Output> {
        let mut told = self.gait.subscribe();
        let lasts = told.borrow_and_update().lasts(at_most_us);
        tokio::select! {
            done = act(lasts?) => Some(done),
            _ = told.changed() => None,
        }
    }

    /// Waits until a hand stops it, lets it go on, or changes the pace.
    pub async fn touched(&self) {
        drop(self.gait.subscribe().changed().await);
    }

    /// Waits until the clock does not stand.
    pub async fn goes_on(&self) {
        if self.is_paused() {
            drop(self.gait.subscribe().wait_for(|gait| !gait.is_paused).await);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn whoever_sleeps_while_the_clock_stands_has_its_time_yet_to_come() {
        let clock = Clock::default();
        clock.pause(true);
        let stands_at_us = clock.elapsed_us();
        let sleeps = clock.sleep(1_000);
        tokio::pin!(sleeps);
        assert!(timeout(Duration::from_millis(20), sleeps.as_mut()).await.is_err(), "the clock stands");
        assert_eq!(clock.elapsed_us(), stands_at_us);
        assert!(clock.wall_us() >= stands_at_us + 20_000, "real time goes on");
        clock.pause(false);
        sleeps.await;
        assert!(clock.elapsed_us() >= stands_at_us + 1_000);
        assert!(clock.elapsed_us() + 15_000 < clock.wall_us(), "the time for which it stood does not count");
    }

    #[tokio::test]
    async fn at_a_faster_pace_steps_and_waits_come_sooner() {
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
