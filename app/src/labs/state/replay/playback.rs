//! Plays a journal back, or follows a run in progress.

use std::time::Duration;

use leptos::prelude::*;
use model::journal::wire::RunState;

use super::{FRAME_MS, Replay};

/// A replay of a small run takes this long for each entry.
const STEP_MS: u64 = 1_200;
/// A replay of a large run takes about this long in all.
const REPLAY_MS: u64 = 18_000;

impl Replay {
    /// Whether the picture is following a run in progress (tracked).
    pub fn is_followed(&self) -> bool {
        self.position.get().is_none() && self.state.get() == Some(RunState::Running)
    }

    /// Freezes the picture while the run continues.
    pub fn hold(&self) {
        self.position.set(Some(self.count.get_untracked()));
    }

    /// Pauses or resumes playback. If all entries are shown, playback starts from the beginning.
    pub fn toggle(&self) {
        if self.playing.get_untracked() {
            self.playing.set(false);
            return;
        }
        if self.resume_evidence() {
            return;
        }
        if self.selected.get_untracked().is_some() {
            self.seek(untrack(|| self.moment()));
        }
        let count = self.count.get_untracked();
        let position = self.position.get_untracked();
        if position.is_some_and(|position| position >= count) && !untrack(|| self.is_over()) {
            self.position.set(None);
            return;
        }
        if position.is_none_or(|position| position >= count) && count > 0 {
            self.position.set(Some(0));
        }
        self.selected.set(None);
        self.lit.set(Vec::new());
        self.playing.set(true);
        self.schedule_tick(self.cancel_timers());
    }

    /// Schedules the next tick of playback, which advances the position and schedules another.
    fn schedule_tick(&self, timer_generation: u64) {
        let replay = *self;
        let (wait_ms, entries) = tempo(self.count.get_untracked());
        let next = move || {
            let is_current =
                replay.playing.get_untracked() && replay.timer_generation.get_value() == timer_generation;
            let Some(position) = replay.position.get_untracked().filter(|_| is_current) else {
                // A cancelled timer must not stop a newer playback.
                if is_current {
                    replay.playing.set(false);
                }
                return;
            };
            replay.seek(position + entries);
            replay.schedule_tick(timer_generation);
        };
        set_timeout(next, Duration::from_millis(wait_ms));
    }
}

/// Returns the wait between two ticks of playback in milliseconds, and the number of entries per tick.
fn tempo(entries: usize) -> (u64, usize) {
    let wait_ms = (REPLAY_MS / entries.max(1) as u64).min(STEP_MS);
    if wait_ms >= FRAME_MS {
        return (wait_ms, 1);
    }
    let ticks = (REPLAY_MS / FRAME_MS) as usize;
    (FRAME_MS, entries.div_ceil(ticks))
}

#[cfg(test)]
mod tests {
    use super::tempo;

    #[test]
    fn playback_takes_at_most_25_seconds() {
        assert_eq!(tempo(14), (1_200, 1));
        for entries in [1, 50, 200, 5_000, 200_000] {
            let (wait_ms, step) = tempo(entries);
            let total = entries.div_ceil(step) as u64 * wait_ms;
            assert!(wait_ms >= 33 && total <= 25_000, "{entries} entries take {total} ms");
        }
    }
}
