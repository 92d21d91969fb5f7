//! Steps through the entries of one actor.

use leptos::prelude::*;

use super::Replay;

impl Replay {
    /// To the next entry of the actor whose entry is picked, or to its last one before; without a pick, of whoever is shown
    /// last. The run is shown up to it.
    pub fn step_along(&self, forwards: bool) {
        let (shown, count) = (untrack(|| self.moment()) as u64, self.count.get_untracked() as u64);
        // The run's own entries at its start and its end are nobody's: there it goes to whoever is nearest.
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
