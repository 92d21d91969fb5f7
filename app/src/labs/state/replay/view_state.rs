//! Derives the current view of a run, exports it to the URL and follower screens, and restores it from them.

use leptos::prelude::*;
use model::journal::event::{Entry, Event, Refusal};
use model::journal::verdict::{Ruling, Verdict};
use model::journal::wire::ViewState;

use super::{READABLE_ENTRIES_MAX, Replay};
use crate::labs::state::explanation;
use crate::pictures::run_timeline::decisive;
use crate::pictures::sentence;
use crate::routes::address::{self, Pairs};

/// A live run with more actors has too many entries to read one by one.
const READABLE_ACTORS_MAX: usize = 8;
/// The most entries that can follow a step and only report its result.
const RESULT_ENTRIES_MAX: usize = 5;

impl Replay {
    /// Returns the run's path and the current view (tracked).
    pub fn seen(&self) -> Option<(String, ViewState)> {
        let page = self.run.with(|run| run.as_ref().map(|run| format!("/runs/{}", run.id)))?;
        Some((page, self.look()))
    }

    fn look(&self) -> ViewState {
        ViewState {
            shown: self.position.get().map(|shown| shown as u64),
            picked: self.selected.get(),
            lit: self.lit.get(),
            picture: self.view.get(),
        }
    }

    /// Whether the run is live and has too many actors for their steps to be read one by one.
    pub fn is_crowd(&self) -> bool {
        self.with_entries(|entries| match entries.first().map(|entry| &entry.event) {
            Some(Event::Header(header)) => {
                !header.spec.is_scheduled() && header.actors.len() > READABLE_ACTORS_MAX
            }
            _ => false,
        })
    }

    /// Returns the entry that the caption describes (tracked). During a run or playback that is the newest, if there is
    /// time to read it. For a finished run that is shown whole, it is the decisive entry.
    pub fn happens_now(&self) -> Option<u64> {
        let is_replayed = self.position.get().is_some();
        if !is_replayed && self.is_over() {
            return self.broke_it().or_else(|| self.protecting_entry());
        }
        // With many live actors, the steps are too fast to read.
        let is_paused = || self.offer.with(|offer| offer.as_ref().is_some_and(|offer| offer.paused));
        if !is_replayed && self.is_crowd() && !is_paused() {
            return None;
        }
        let is_stopped = is_replayed && !self.playing.get();
        if !is_stopped && self.count.get() > READABLE_ENTRIES_MAX {
            return None;
        }
        let latest = self.shown() as u64;
        if is_replayed {
            return Some(latest);
        }
        if let Some(deadlock) = self.deadlock_just_now() {
            return Some(deadlock);
        }
        // A step's result arrives with it, and would replace its caption before that can be read.
        let is_step = |entry: Entry| match entry.event {
            Event::OutageBegan(_)
            | Event::OutageEnded(_)
            | Event::Note { .. }
            | Event::CrashLooped { .. } => true,
            Event::Departed { .. } => false,
            _ => entry.step.is_some() || entry.is_announcement(),
        };
        let mut recent = (1..=latest).rev().take(RESULT_ENTRIES_MAX);
        recent.find(|seq| self.entry(*seq).is_some_and(is_step)).or(Some(latest))
    }

    /// Returns the sentence that describes an entry, with context from the whole run.
    pub fn said(&self, entry: &Entry) -> String {
        self.with_folded_at(usize::MAX, |folded| sentence::on(folded, entry)).unwrap_or_default()
    }

    /// The abort that has just resolved a deadlock in a followed run (tracked). The survivor's result arrives with it, and
    /// would hide the deadlock.
    pub fn deadlock_just_now(&self) -> Option<u64> {
        let is_followed = self.position.get().is_none() && !self.is_over();
        let latest = self.count.get() as u64;
        let (refused, next) =
            (self.entry(latest.checked_sub(1).filter(|_| is_followed)?)?, self.entry(latest)?);
        let is_deadlock = matches!(refused.event, Event::EngineRefused { refusal: Refusal::Deadlock, .. });
        (is_deadlock && next.actor != refused.actor).then_some(refused.seq)
    }

    /// The entry that broke the run's first broken invariant (tracked).
    pub fn broke_it(&self) -> Option<u64> {
        self.verdict.with(|verdict| {
            let mut judged = verdict.as_ref()?.judgements.iter();
            let broken = judged.find(|judgement| judgement.ruling == Ruling::Broken)?;
            self.with_entries(|entries| decisive(broken, entries))
        })
    }

    /// The first entry in which a protection acted: a version check, the database, or a known id. Otherwise the entry that
    /// the explanation cites (tracked).
    fn protecting_entry(&self) -> Option<u64> {
        if !self.verdict.with(|verdict| verdict.as_ref().is_some_and(Verdict::holds)) {
            return None;
        }
        let protects = |event: &Event| {
            matches!(event, Event::Conflict { .. } | Event::EngineRefused { .. } | Event::KnownAlready { .. })
        };
        self.with_entries(|entries| {
            entries
                .iter()
                .take(READABLE_ENTRIES_MAX)
                .find(|entry| protects(&entry.event))
                .map(|entry| entry.seq)
        })
        .or_else(|| {
            explanation::cited_in_headline(*self).pop().filter(|seq| *seq <= READABLE_ENTRIES_MAX as u64)
        })
    }

    /// The view's part of the page's address (tracked). It has no position during playback, because the user chose none.
    pub fn told(&self, presenting: RwSignal<bool>) -> Pairs {
        let mut look = self.look();
        if self.playing.get() || !self.is_over() {
            look.shown = None;
        }
        address::pairs(&look, presenting.get())
    }

    /// Applies a view from an address or from the presenter.
    pub fn look_like(&self, look: ViewState) {
        // Only the start of a long run may be loaded.
        self.want(
            look.shown
                .into_iter()
                .chain(look.picked)
                .chain(look.lit.iter().copied())
                .max()
                .unwrap_or_default(),
        );
        let cites = |verdict: &Verdict| {
            let mut judged = verdict.judgements.iter().map(|judgement| &judgement.evidence);
            judged
                .find(|evidence| {
                    look.lit.iter().eq(evidence.iter().map(|item| &item.seq).take(look.lit.len()))
                })
                .cloned()
        };
        self.evidence.set_value(
            self.verdict.with_untracked(|verdict| verdict.as_ref().and_then(cites)).unwrap_or_default(),
        );
        self.view.set(look.picture);
        self.position.set(look.shown.and_then(|shown| usize::try_from(shown).ok()));
        self.selected.set(look.picked);
        self.lit.set(look.lit);
    }
}
