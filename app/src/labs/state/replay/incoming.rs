//! Buffers entries from the feed and applies them on animation frames, less often in large runs.

use std::time::Duration;

use leptos::prelude::*;
use model::journal::event::Entry;
use model::journal::wire::{RunState, RunSummary};

use super::{Connection, ENTRIES_PER_REQUEST, READABLE_ENTRIES_MAX, Replay};
use crate::labs::state::journal::{ENTRIES_HELD_MAX, Journal};

/// The minimum time between two frames of a long run. Eleven frames a second are enough to follow it, and each costs the
/// main thread about 20 ms without a GPU.
const LONG_RUN_FRAME_MS: f64 = 90.0;
/// The time between two frames is at least this multiple of the last frame's cost, so that the page stays responsive on
/// a slow machine.
const COST_FACTOR: f64 = 5.0;
/// The maximum time between two frames. The measured cost is too high if the page was hidden meanwhile.
const LONG_RUN_FRAME_MS_MAX: f64 = 500.0;

impl Replay {
    /// Queues entries for the next animation frame. Returns `false` if an entry before them is missing.
    pub fn take_soon(&self, entries: Vec<Entry>) -> bool {
        if entries.first().is_some_and(|entry| entry.seq > self.last_seq() + 1) {
            return false;
        }
        let before = self.pending.try_update_value(|pending| {
            let before = pending.len();
            pending.extend(entries);
            before
        });
        let replay = *self;
        if document().hidden() {
            // A hidden page gets no animation frames.
            self.take_waiting();
        } else if before == Some(0) {
            request_animation_frame(move || replay.apply_throttled());
        }
        true
    }

    /// Applies the queued entries, or in a long run defers them to a later animation frame.
    fn apply_throttled(self) {
        let now_ms = js_sys::Date::now();
        let is_long = self.count.get_untracked() > READABLE_ENTRIES_MAX;
        let pause_ms = (self.apply_duration_ms.get_value() * COST_FACTOR)
            .clamp(LONG_RUN_FRAME_MS, LONG_RUN_FRAME_MS_MAX);
        let left_ms = pause_ms - (now_ms - self.applied_at_ms.get_value());
        if is_long && left_ms > 0.0 {
            // A timer waits, because polling in each frame would make the browser repaint an unchanged page.
            let later = move || request_animation_frame(move || self.apply_throttled());
            set_timeout(later, Duration::from_millis(left_ms as u64));
            return;
        }
        self.applied_at_ms.set_value(now_ms);
        self.take_waiting();
        // This task runs after the layout that the entries caused.
        let measure = move || {
            self.apply_duration_ms.try_set_value(js_sys::Date::now() - now_ms);
        };
        set_timeout(measure, Duration::ZERO);
    }

    /// Applies the queued entries now.
    pub fn take_waiting(&self) {
        let pending = self.pending.try_update_value(std::mem::take).unwrap_or_default();
        if !pending.is_empty() {
            self.take(pending);
        }
    }

    /// Returns the numbers of loaded and of all entries, if the run has ended and only some are loaded (tracked).
    pub fn part(&self) -> Option<(usize, u64)> {
        let held = self.count.get();
        let reported = self.run.with(|run| run.as_ref().map_or(0, |run| run.entries));
        let all = reported.max(self.last_seq());
        (self.connection.get() == Connection::Over && (held as u64) < all).then_some((held, all))
    }

    /// Whether more entries can be requested.
    pub fn has_room(&self) -> bool {
        self.count.get() < ENTRIES_HELD_MAX
    }

    /// Whether all requested entries of an already finished run are loaded. A run that was in progress is followed to its
    /// end, because its length was unknown.
    pub fn has_enough(&self) -> bool {
        let is_over = |run: &RunSummary| matches!(run.state, RunState::Finished | RunState::Interrupted);
        self.run.with_untracked(|run| run.as_ref().is_some_and(is_over))
            && self.last_seq() >= self.wanted.get_untracked()
    }

    /// Whether an entry was requested and has not arrived yet.
    pub(super) fn is_loading(&self, seq: u64) -> bool {
        seq > self.count.get_untracked() as u64 && seq <= self.wanted.get_untracked()
    }

    /// Requests the next entries.
    pub fn want_more(&self) {
        self.want(self.last_seq() + ENTRIES_PER_REQUEST);
    }

    /// Requests the entries up to `seq`, within the limit of the journal.
    pub(super) fn want(&self, seq: u64) {
        let seq = seq.min(ENTRIES_HELD_MAX as u64);
        if seq > self.wanted.get_untracked() {
            self.wanted.set(seq);
        }
    }

    /// Returns the seq of the last entry that arrived.
    pub fn last_seq(&self) -> u64 {
        let pending = self.pending.with_value(|pending| pending.last().map(|entry| entry.seq));
        pending.unwrap_or_else(|| self.journal.with_value(Journal::last_seq))
    }
}
