//! Positions and advances the clock that the compared runs share.

use std::time::Duration;

use leptos::prelude::*;

use super::{ComparedRun, Comparison};
use crate::pictures::diagram::axis::{Axis, Zoom};
use crate::platform::browser;
use crate::platform::reactive::effect;

/// The approximate duration of a playback, however long the runs were.
const PLAY_MS: u64 = 10_000;
/// The time between two ticks of the clock.
const TICK_MS: u64 = 40;
/// The most entries for which runs are played one moment at a time.
const ENTRIES_MAX: usize = 60;
/// The longest time for which such a moment is shown.
const MOMENT_MS: u64 = 700;
/// The number of ticks for which the moment of a violation is shown.
const VIOLATION_TICKS: u64 = 4;
/// After this many ticks without an entry, the clock jumps to the next entry.
const IDLE_TICKS: u64 = 20;

impl Comparison {
    /// Keeps all diagrams on one clock and one scale. A presentation plays them once when all runs have ended.
    pub fn sync_clock(&self) {
        let board = *self;
        effect(move || {
            let (at_us, end_us) = (board.clock.get(), board.end_us());
            board.contenders.with(|contenders| {
                let longest = contenders.iter().map(|one| one.replay.count.get()).max().unwrap_or_default();
                for ComparedRun { replay, .. } in contenders {
                    // In a live run, distances mean durations. In a scheduled run time is virtual, and a short one is
                    // easiest to read by entries.
                    let is_live = replay.is_live();
                    let (longest, end_us) = if board.fits_each.get() {
                        (replay.count.get(), replay.end_us())
                    } else {
                        (longest, end_us)
                    };
                    let (axis, until) = match Axis::best_for(longest) {
                        Axis::Entries if !is_live => (Axis::Entries, longest as u64),
                        _ => (Axis::Time, end_us),
                    };
                    replay.axis.set(Some(axis));
                    replay.zoom.set(Zoom::Until(until));
                    if at_us.is_some() {
                        replay.selected.set(None);
                    }
                    replay.seek_time(at_us);
                }
            });
        });
        Effect::new(move |was_busy: Option<bool>| {
            // A feed may report that its run has ended before any entry has arrived.
            let is_empty = || was_busy == Some(true) && board.end_us() == 0;
            let is_busy = board.is_busy() || is_empty();
            let is_played = board.presenting.get_untracked() && !browser::prefers_less_motion();
            if was_busy == Some(true) && !is_busy && is_played {
                board.toggle_clock();
            }
            is_busy
        });
    }

    /// Pauses or resumes playback. If everything is shown, playback starts from the beginning.
    pub fn toggle_clock(&self) {
        if self.playing.get_untracked() {
            return self.stop_clock();
        }
        let end_us = untrack(|| self.end_us());
        if end_us == 0 {
            return;
        }
        if self.clock.get_untracked().is_none_or(|at_us| at_us >= end_us) {
            self.clock.set(Some(0));
        }
        self.playing.set(true);
        let entries = |contender: &ComparedRun| contender.replay.count.get_untracked();
        let longest = self.contenders.with_untracked(|all| all.iter().map(entries).max().unwrap_or_default());
        let timer_generation = self.cancel_timers();
        if longest <= ENTRIES_MAX {
            self.schedule_tick(timer_generation, (PLAY_MS / longest.max(1) as u64).min(MOMENT_MS), 0);
        } else {
            self.schedule_tick(timer_generation, TICK_MS, (end_us * TICK_MS / PLAY_MS).max(1));
        }
    }

    /// Shows everything up to this moment.
    pub fn set_clock(&self, at_us: u64) {
        self.playing.set(false);
        self.clock.set((at_us < untrack(|| self.end_us())).then_some(at_us));
    }

    /// Moves the clock to the next or the previous entry of any run.
    pub fn step(&self, forwards: bool) {
        let end_us = untrack(|| self.end_us());
        let at_us = self.clock.get_untracked().unwrap_or(end_us);
        let to_us = self.next_us(at_us, forwards).unwrap_or(if forwards { end_us } else { 0 });
        self.set_clock(to_us);
    }

    /// Returns the run time of the next or the previous entry of any run.
    fn next_us(&self, at_us: u64, forwards: bool) -> Option<u64> {
        let next = |contender: &ComparedRun| contender.replay.next_us(at_us, forwards);
        self.contenders.with_untracked(|all| {
            let moments = all.iter().filter_map(next);
            if forwards { moments.min() } else { moments.max() }
        })
    }

    pub(super) fn stop_clock(&self) {
        self.playing.set(false);
        self.clock.set(self.clock.get_untracked().filter(|_| !self.contenders.with_untracked(Vec::is_empty)));
    }

    /// Schedules the next tick, which advances by `by_us` or jumps to the next entry.
    fn schedule_tick(&self, timer_generation: u64, wait_ms: u64, by_us: u64) {
        let board = *self;
        let next = move || {
            let is_current =
                board.timer_generation.get_value() == timer_generation && board.playing.get_untracked();
            let Some(at_us) = board.clock.get_untracked().filter(|_| is_current) else { return };
            if at_us + by_us >= untrack(|| board.end_us()) {
                board.playing.set(false);
                board.clock.set(None);
                return;
            }
            // Skip time in which nothing happens.
            let next_us = board.next_us(at_us, true).unwrap_or_default();
            let is_quiet = next_us > at_us + IDLE_TICKS * by_us;
            board.clock.set(Some(if is_quiet { next_us } else { at_us + by_us }));
            board.schedule_tick(timer_generation, wait_ms, by_us);
        };
        let ticks = if by_us == 0 && self.breaks_now() { VIOLATION_TICKS } else { 1 };
        set_timeout(next, Duration::from_millis(wait_ms * ticks));
    }

    /// Whether a run broke an invariant at the shown moment.
    fn breaks_now(&self) -> bool {
        let at_us = self.clock.get_untracked();
        let broke_us = |ComparedRun { replay, .. }: &ComparedRun| {
            let seq = untrack(|| replay.broke_it())?;
            Some(replay.entry(seq)?.at_us)
        };
        self.contenders
            .with_untracked(|all| all.iter().filter_map(broke_us).any(|broke_us| Some(broke_us) == at_us))
    }

    fn cancel_timers(&self) -> u64 {
        self.timer_generation.update_value(|timer_generation| *timer_generation += 1);
        self.timer_generation.get_value()
    }
}
