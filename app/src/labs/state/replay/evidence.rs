//! Highlights a verdict's evidence one entry at a time for "Show me", with pause and stepping.

use std::time::Duration;

use leptos::prelude::*;
use model::journal::verdict::{Evidence, Judgement, Ruling};

use super::{FRAME_MS, PICKED, Replay};
use crate::labs::state::CatalogHandle;
use crate::platform::browser;

/// The minimum time for which an item of evidence is highlighted, in milliseconds.
const ITEM_MS_MIN: u64 = 2_200;
/// The reading time for each character of its sentence.
const LETTER_MS: u64 = 45;
/// The maximum time for one item.
const ITEM_MS_MAX: u64 = 5_000;

impl Replay {
    /// Highlights the items of evidence one after the other.
    pub fn show_me(&self, items: Vec<Evidence>) {
        let (last, all) = (items.iter().map(|item| item.seq).max(), items.len());
        self.want(last.unwrap_or_default());
        self.evidence.set_value(items);
        self.selected.set(None);
        self.position.set(None);
        self.lit.set(Vec::new());
        // The next key press should control the evidence, not the button that was just pressed.
        browser::focus(PICKED);
        let is_motion_reduced = browser::prefers_less_motion();
        self.playing.set(!is_motion_reduced);
        let timer_generation = self.cancel_timers();
        if is_motion_reduced {
            self.highlight_up_to(all);
        } else {
            self.highlight_next(timer_generation);
        }
    }

    /// Returns the number (from 1) of the last highlighted item, the number of items, and that item (tracked).
    pub fn lit_last(&self) -> Option<(usize, usize, Evidence)> {
        let number = self.lit.with(Vec::len);
        self.evidence.with_value(|evidence| {
            Some((number, evidence.len(), evidence.get(number.checked_sub(1)?)?.clone()))
        })
    }

    /// Returns the position of the scrubber and of the table, outbox and wait panels (tracked): the selected entry, or
    /// the last highlighted one. The timeline also shows later entries.
    pub fn moment(&self) -> usize {
        let shown = self.shown();
        self.focus().map_or(shown, |seq| shown.min(seq as usize))
    }

    /// Returns a panel's title, and names its position if the timeline shows later entries (tracked).
    pub fn titled(&self, title: &str) -> String {
        self.titled_at(title, self.moment())
    }

    /// Like [`Replay::titled`], for a panel that shows the given position (tracked).
    pub fn titled_at(&self, title: &str, moment: usize) -> String {
        if moment == self.shown() { title.to_owned() } else { after_entry(title, moment) }
    }

    /// Returns the invariant whose evidence is highlighted, if more than one is broken (tracked).
    pub fn proven(&self) -> Option<String> {
        self.lit_last()?;
        let verdict = self.verdict.get()?;
        let is_broken = |judgement: &&Judgement| judgement.ruling == Ruling::Broken;
        let broken: Vec<&Judgement> = verdict.judgements.iter().filter(is_broken).collect();
        let is_highlighted =
            |judgement: &&&Judgement| self.evidence.with_value(|evidence| *evidence == judgement.evidence);
        Some(broken.iter().find(is_highlighted).filter(|_| broken.len() > 1)?.invariant.clone())
    }

    /// Returns the short name of that invariant's violation (tracked).
    pub fn lit_for(&self, catalog: CatalogHandle) -> Option<String> {
        let proven = self.proven()?;
        catalog.with_value(|catalog| Some(catalog.invariant(&proven)?.breach.clone()))
    }

    /// Moves the highlight within the evidence. Returns `false` if no evidence is highlighted.
    pub(super) fn step_evidence(&self, by: isize) -> bool {
        let lit = self.lit.with_untracked(Vec::len);
        if lit == 0 {
            return false;
        }
        self.cancel_timers();
        self.playing.set(false);
        self.highlight_up_to(
            lit.saturating_add_signed(by).clamp(1, self.evidence.with_value(Vec::len).max(1)),
        );
        true
    }

    /// Resumes partly highlighted evidence. Returns `false` if there is none.
    pub(super) fn resume_evidence(&self) -> bool {
        let lit = self.lit.with_untracked(Vec::len);
        let is_partial = lit > 0 && lit < self.evidence.with_value(Vec::len);
        if is_partial {
            self.playing.set(true);
            self.highlight_next(self.cancel_timers());
        }
        is_partial
    }

    /// Highlights the next item, and schedules the one after it.
    fn highlight_next(&self, timer_generation: u64) {
        if self.timer_generation.get_value() != timer_generation || !self.playing.get_untracked() {
            return;
        }
        let lit = self.lit.with_untracked(Vec::len);
        let Some(item) = self.evidence.with_value(|evidence| evidence.get(lit).cloned()) else {
            self.playing.set(false);
            return;
        };
        let is_loaded = !self.is_loading(item.seq);
        if is_loaded {
            self.highlight_up_to(lit + 1);
        }
        let read_ms = (LETTER_MS * item.sentence.len() as u64).clamp(ITEM_MS_MIN, ITEM_MS_MAX);
        let (replay, wait_ms) = (*self, if is_loaded { read_ms } else { FRAME_MS });
        set_timeout(move || replay.highlight_next(timer_generation), Duration::from_millis(wait_ms));
    }

    /// Highlights the first `number` items, and shows the run up to the last of them.
    fn highlight_up_to(&self, number: usize) {
        let seqs: Vec<u64> =
            self.evidence.with_value(|evidence| evidence.iter().take(number).map(|item| item.seq).collect());
        let last = seqs.last().copied().unwrap_or_default();
        self.lit.set(seqs);
        self.reveal(last);
    }
}

/// The title of a panel that follows the highlighted evidence.
fn after_entry(title: &str, seq: usize) -> String {
    format!("{title}, after entry {seq}")
}
