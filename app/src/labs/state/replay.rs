//! Holds the state of the displayed run: its journal, the position, the selection and the highlighted entries.

mod actor;
mod evidence;
mod flow;
mod incoming;
mod pin;
mod playback;
mod rerun;
mod view_state;

use leptos::prelude::*;
use leptos::reactive::graph::Source;
use model::journal::event::Entry;
use model::journal::manual::Offer;
use model::journal::verdict::{Evidence, Verdict};
use model::journal::wire::{RunState, RunSummary, View};
use model::view::fold::FoldedRun;

use crate::labs::state::CatalogHandle;
use crate::labs::state::journal::Journal;
use crate::platform::browser;
use crate::platform::reactive::clear_subscribers;
pub use rerun::Restart;

/// The id of the caption of the selected entry.
pub const PICKED: &str = "picked";
/// The id of the panel that has that caption and the timeline.
pub const PICTURE_PANEL: &str = "stage";
/// The minimum time between two frames of playback, in milliseconds.
const FRAME_MS: u64 = 33;
/// A run with more entries passes too fast for each to be read.
const READABLE_ENTRIES_MAX: usize = 200;
/// The number of entries of a finished run that are requested at a time. A long journal has hundreds of megabytes.
const ENTRIES_PER_REQUEST: u64 = 10_000;

/// The state of the feed's connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Connection {
    /// No feed was requested.
    Idle,
    /// The connection is being opened.
    Connecting,
    /// Entries arrive as they are written.
    Live,
    /// The connection broke, and the page is reconnecting.
    Lost,
    /// The connection broke too often, and the page has stopped reconnecting.
    GivenUp,
    /// The server and this page have different versions of the protocol.
    OtherVersion,
    /// The server deleted the run before all its entries arrived.
    Forgotten,
    /// All requested entries have arrived.
    Over,
}

/// The state that all parts of a run's screen share. Copies refer to the same state.
#[derive(Debug, Clone, Copy)]
pub struct Replay {
    journal: StoredValue<Journal>,
    /// Entries from the feed, which are applied on the next animation frame.
    pending: StoredValue<Vec<Entry>>,
    /// The time at which entries were last applied, in milliseconds since 1970.
    applied_at_ms: StoredValue<f64>,
    /// The time that this took, including the resulting layout.
    apply_duration_ms: StoredValue<f64>,
    /// The run's summary, if there is a run.
    pub run: RwSignal<Option<RunSummary>>,
    /// The run's state.
    pub state: RwSignal<Option<RunState>>,
    /// The state of the feed.
    pub connection: RwSignal<Connection>,
    /// The number of loaded entries.
    pub count: RwSignal<usize>,
    /// The last entry to request from a finished run.
    pub wanted: RwSignal<u64>,
    /// The number of entries shown. `None` shows all, including future ones.
    pub position: RwSignal<Option<usize>>,
    /// Whether playback is advancing the position.
    pub playing: RwSignal<bool>,
    /// The selected entry.
    pub selected: RwSignal<Option<u64>>,
    /// The highlighted entries of the evidence, in order.
    pub lit: RwSignal<Vec<u64>>,
    /// The evidence that is being shown. Its sentences are needed because two judgements may cite one entry for
    /// different reasons.
    evidence: StoredValue<Vec<Evidence>>,
    /// The verdict.
    pub verdict: RwSignal<Option<Verdict>>,
    /// The explanation as HTML, once it is loaded.
    pub explanation: RwSignal<Option<String>>,
    /// Whether the timeline is shown alone, or with the code.
    pub view: RwSignal<View>,
    /// Whether the server keeps the run when it deletes older ones.
    pub is_pinned: RwSignal<bool>,
    /// Why the run could not be pinned or unpinned.
    pub pin_problem: RwSignal<Option<String>>,
    /// Counts the runs that were opened here: the same seq in another run is another entry.
    pub generation: RwSignal<u64>,
    /// The manual actions that the run currently accepts.
    pub offer: RwSignal<Option<Offer>>,
    /// Incremented to cancel the timers of playback and of evidence.
    timer_generation: StoredValue<u64>,
}

impl Default for Replay {
    fn default() -> Self {
        Self {
            journal: StoredValue::new(Journal::default()),
            pending: StoredValue::new(Vec::new()),
            applied_at_ms: StoredValue::new(0.0),
            apply_duration_ms: StoredValue::new(0.0),
            run: RwSignal::new(None),
            state: RwSignal::new(None),
            connection: RwSignal::new(Connection::Idle),
            count: RwSignal::new(0),
            wanted: RwSignal::new(ENTRIES_PER_REQUEST),
            position: RwSignal::new(None),
            playing: RwSignal::new(false),
            selected: RwSignal::new(None),
            lit: RwSignal::new(Vec::new()),
            evidence: StoredValue::new(Vec::new()),
            verdict: RwSignal::new(None),
            explanation: RwSignal::new(None),
            view: RwSignal::default(),
            is_pinned: RwSignal::new(false),
            pin_problem: RwSignal::new(None),
            generation: RwSignal::new(0),
            offer: RwSignal::new(None),
            timer_generation: StoredValue::new(0),
        }
    }
}

impl Replay {
    /// Creates the replay of a run with the entries that are loaded.
    pub fn of(run: RunSummary, entries: Vec<Entry>) -> Self {
        let replay = Self::default();
        replay.open(run);
        replay.take(entries);
        replay
    }

    /// Clears the screen for another run.
    pub fn open(&self, run: RunSummary) {
        self.journal.update_value(Journal::clear);
        self.pending.set_value(Vec::new());
        self.apply_duration_ms.set_value(0.0);
        self.timer_generation.update_value(|timer_generation| *timer_generation += 1);
        self.generation.update(|generation| *generation += 1);
        self.count.set(0);
        // Opening a run requests its entries anyway, so no subscriber is notified.
        *self.wanted.write_untracked() = ENTRIES_PER_REQUEST;
        self.position.set(None);
        self.playing.set(false);
        self.selected.set(None);
        self.offer.set(None);
        self.lit.set(Vec::new());
        self.is_pinned.set(run.pinned);
        self.pin_problem.set(None);
        self.verdict.set(run.verdict.clone());
        self.explanation.set(None);
        self.state.set(Some(run.state));
        self.connection.set(Connection::Idle);
        self.run.set(Some(run));
        let Self {
            run, state, connection, count, position, selected, lit, verdict, explanation, offer, ..
        } = self;
        let followed: [&dyn Source; 10] =
            [run, state, connection, count, position, selected, lit, verdict, explanation, offer];
        followed.into_iter().for_each(clear_subscribers);
    }

    /// Adds entries at once. Returns `false` if an entry before them is missing.
    pub fn take(&self, entries: Vec<Entry>) -> bool {
        let appended = self.journal.try_update_value(|journal| journal.take(entries)).unwrap_or_default();
        if let Some(verdict) = appended.verdict {
            self.verdict.set(Some(verdict));
            // An interrupted run has a verdict too, which may arrive in a later batch.
            if self.state.get_untracked() != Some(RunState::Interrupted) {
                self.state.set(Some(RunState::Finished));
            }
        }
        if appended.interrupted {
            self.state.set(Some(RunState::Interrupted));
        }
        self.count.set(self.journal.with_value(Journal::len));
        !appended.gap
    }

    /// Stores an offer, unless a newer one is known.
    pub fn take_offer(&self, offer: Offer) {
        let is_newer =
            self.offer.with_untracked(|held| held.as_ref().is_none_or(|held| held.number < offer.number));
        if is_newer {
            self.offer.set(Some(offer));
        }
    }

    /// Returns the number of entries shown (tracked).
    pub fn shown(&self) -> usize {
        let count = self.count.get();
        self.position.get().map_or(count, |position| position.min(count))
    }

    /// Returns the number of entries shown (not tracked).
    pub fn shown_now(&self) -> usize {
        let count = self.count.get_untracked();
        self.position.get_untracked().map_or(count, |position| position.min(count))
    }

    /// Calls `read` with the folded state of the first `shown` entries.
    pub fn with_folded_at<T>(&self, shown: usize, read: impl FnOnce(&FoldedRun) -> T) -> Option<T> {
        self.journal.try_update_value(|journal| read(journal.folded(shown)))
    }

    /// Calls `read` with all loaded entries.
    pub fn with_entries<T>(&self, read: impl FnOnce(&[Entry]) -> T) -> T {
        self.journal.with_value(|journal| read(journal.entries()))
    }

    /// The entry with this seq.
    pub fn entry(&self, seq: u64) -> Option<Entry> {
        self.journal.with_value(|journal| journal.entry(seq).cloned())
    }

    /// Returns the selected entry, once it is loaded (tracked).
    pub fn picked(&self) -> Option<Entry> {
        self.entry_as_soon_as_here(self.selected.get()?)
    }

    /// Returns the entry with this seq, and tracks its arrival if it is not loaded yet.
    pub fn entry_as_soon_as_here(&self, seq: u64) -> Option<Entry> {
        // The same number is another entry in another run.
        self.generation.track();
        self.entry(seq).or_else(|| {
            self.count.track();
            None
        })
    }

    /// The marks above the scrubber, as SVG (tracked).
    pub fn timeline(&self) -> String {
        self.count.track();
        self.journal.with_value(Journal::timeline)
    }

    /// Returns the distinct event names of the loaded entries (tracked).
    pub fn kinds(&self) -> Vec<String> {
        self.count.track();
        self.journal.with_value(|journal| journal.kinds().iter().map(|kind| (*kind).to_owned()).collect())
    }

    /// The entry to keep in view (tracked).
    pub fn focus(&self) -> Option<u64> {
        self.selected.get().or_else(|| self.lit.with(|lit| lit.last().copied()))
    }

    /// Whether the run's consumers compete for the messages of one queue (tracked).
    pub fn shares_queue(&self, catalog: CatalogHandle) -> bool {
        let shares = |run: &RunSummary| catalog.with_value(|catalog| catalog.shares_queue(&run.spec));
        self.run.with(|run| run.as_ref().is_some_and(shares))
    }

    /// Whether the actors run concurrently, without a scheduler (tracked).
    pub fn is_live(&self) -> bool {
        self.run.with(|run| run.as_ref().is_some_and(|run| !run.spec.is_scheduled()))
    }

    /// Whether the run has ended (tracked).
    pub fn is_over(&self) -> bool {
        matches!(self.state.get(), Some(RunState::Finished | RunState::Interrupted))
    }

    /// Whether a finished run is shown whole, and no entry is selected or highlighted (tracked).
    pub fn is_at_rest(&self) -> bool {
        self.is_over() && self.position.get().is_none() && self.focus().is_none()
    }

    /// Returns the reason why the run was interrupted, or an empty string.
    pub fn cut(&self) -> String {
        self.journal.with_value(|journal| journal.cut().unwrap_or_default().to_owned())
    }

    /// Shows the first `shown` entries. At the end of the journal, future entries are shown too.
    pub fn seek(&self, shown: usize) {
        let count = self.count.get_untracked();
        self.position.set((shown < count).then_some(shown));
    }

    /// Stops playback and moves by some entries. While evidence is highlighted, a single step moves within the
    /// evidence.
    pub fn step(&self, by: isize) {
        if by.unsigned_abs() == 1 && self.step_evidence(by) {
            return;
        }
        let Some(picked) = self.selected.get_untracked().filter(|_| by.unsigned_abs() == 1) else {
            return self.go_to(untrack(|| self.moment()).saturating_add_signed(by));
        };
        // The selection moves, and so does the position if it was at the selection.
        let to = (picked as usize).saturating_add_signed(by).clamp(1, self.count.get_untracked().max(1));
        if self.position.get_untracked() == Some(picked as usize) {
            self.seek(to);
        }
        self.select(to as u64);
    }

    /// Clears the selection and the highlights, and stops playback.
    pub fn unpick(&self) {
        self.selected.set(None);
        self.step(0);
    }

    /// Shows the first `shown` entries and stops playback.
    pub fn go_to(&self, shown: usize) {
        self.cancel_timers();
        self.playing.set(false);
        self.selected.set(None);
        self.lit.set(Vec::new());
        self.seek(shown);
    }

    /// Selects an entry, and shows the run at least up to it.
    pub fn select(&self, seq: u64) {
        browser::hold_still(PICTURE_PANEL);
        self.want(seq);
        self.cancel_timers();
        self.playing.set(false);
        self.reveal(seq);
        self.lit.set(Vec::new());
        self.selected.set(Some(seq));
    }

    /// Whether there is a conflict or a violation to go to (tracked).
    pub fn has_trouble(&self) -> bool {
        self.count.track();
        self.journal.with_value(|journal| journal.trouble_after(0).is_some())
    }

    /// Selects the next conflict or violation and shows the run up to it, so that stepping continues from there.
    pub fn next_trouble(&self) {
        let shown = self.position.get_untracked().map_or(0, |position| position as u64);
        let from = self.selected.get_untracked().unwrap_or(shown);
        if let Some(seq) = self.journal.with_value(|journal| journal.trouble_after(from)) {
            self.go_to(usize::try_from(seq).unwrap_or(usize::MAX));
            self.selected.set(Some(seq));
        }
    }

    /// Cancels the pending timers, and returns the generation for a new one.
    fn cancel_timers(&self) -> u64 {
        self.timer_generation.update_value(|timer_generation| *timer_generation += 1);
        self.timer_generation.get_value()
    }

    fn reveal(&self, seq: u64) {
        let shown = self.position.get_untracked().map_or(u64::MAX, |position| position as u64);
        if seq > shown {
            self.seek(usize::try_from(seq).unwrap_or(usize::MAX));
        }
    }
}
