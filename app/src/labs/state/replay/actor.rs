//! Steps through the entries of one actor.

use leptos::prelude::*;

use super::Replay;

impl Replay {
    /// Selects the next or previous entry of the selected actor, or else of the last shown actor, and shows the run up to
    /// it.
    pub fn step_along(&self, forwards: bool) {
        let (shown, count) = (untrack(|| self.moment()) as u64, self.count.get_untracked() as u64);
        // The run's first and last entries have no actor; from there the nearest actor is used.
        let has_actor = |seq: &u64| self.entry(*seq).is_some_and(|entry| entry.actor.is_some());
        let nearest = || if forwards { (shown..=count).find(has_actor) } else { (1..shown).rfind(has_actor) };
        let found = match self.entry(shown).and_then(|entry| entry.actor) {
            Some(actor) => self.journal.with_value(|journal| journal.of_actor(&actor, shown, forwards)),
            None => nearest(),
        };
        if let Some(seq) = found {
            self.playing.set(false);
            self.lit.set(Vec::new());
            self.seek(usize::try_from(seq).unwrap_or(usize::MAX));
            self.selected.set(Some(seq));
        }
    }
}
