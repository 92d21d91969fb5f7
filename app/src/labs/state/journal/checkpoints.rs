//! Saves checkpoints of the fold, so that stepping back in a long run need not start at the first entry.

use model::journal::event::Entry;
use model::view::fold::FoldedRun;

/// The most checkpoints. Each holds the writes and the outbox rows up to its position.
const CHECKPOINTS_MAX: usize = 8;
/// The minimum number of entries between checkpoints. Folding this many takes well under an animation frame.
const SPACING_MIN: usize = 2_000;
/// A user who steps back will do so again, so one more checkpoint is made this many entries earlier.
const NEAR: usize = 500;

/// Folded states at earlier positions of one journal. A journal has no gaps, so a state's `seq` is the number of its
/// entries.
#[derive(Debug, Default)]
pub(super) struct Checkpoints {
    latest: FoldedRun,
    /// The checkpoints, earliest first.
    saved: Vec<FoldedRun>,
    /// The checkpoint shortly before the position that the user stepped back to.
    near: Option<FoldedRun>,
}

impl Checkpoints {
    /// Returns the folded state of the first `shown` entries.
    pub fn at(&mut self, shown: usize, entries: &[Entry]) -> &FoldedRun {
        let steps_back = (shown + 1..shown + NEAR).contains(&folded_count(&self.latest));
        let before = self.saved.iter().chain(&self.near).filter(|copy| folded_count(copy) <= shown);
        let nearest = before.max_by_key(|copy| folded_count(copy));
        if shown < folded_count(&self.latest)
            || nearest.is_some_and(|copy| folded_count(copy) > folded_count(&self.latest) + SPACING_MIN)
        {
            self.latest = nearest.cloned().unwrap_or_default();
        }
        let spacing = (entries.len() / CHECKPOINTS_MAX + 1).max(SPACING_MIN);
        for entry in &entries[folded_count(&self.latest)..shown] {
            self.latest.see(entry);
            if folded_count(&self.latest) >= self.saved.last().map_or(0, folded_count) + spacing {
                self.save_checkpoint();
            }
            if steps_back && folded_count(&self.latest) + NEAR == shown {
                self.near = Some(self.latest.clone());
            }
        }
        &self.latest
    }

    fn save_checkpoint(&mut self) {
        // The journal has grown since the first checkpoints were made.
        if self.saved.len() == CHECKPOINTS_MAX {
            self.saved.remove(0);
        }
        self.saved.push(self.latest.clone());
    }
}

fn folded_count(folded: &FoldedRun) -> usize {
    folded.seq as usize
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a journal that repeats a lost update and has no verdict.
    fn long_run() -> Vec<Entry> {
        let lines = include_str!("../../../../../crates/model/tests/golden/unprotected-sqlite.jsonl").lines();
        let mut once: Vec<Entry> = lines.map(|line| serde_json::from_str(line).expect("an entry")).collect();
        once.pop();
        (1..=30_000).zip(once.into_iter().cycle()).map(|(seq, entry)| Entry { seq, ..entry }).collect()
    }

    #[test]
    fn state_is_the_same_from_any_direction() {
        let (entries, mut checkpoints) = (long_run(), Checkpoints::default());
        for shown in [7_000, 6_999, 6_998, 6_499, 6_498, 4_000, 3_999, 0, 6_500, 2_001] {
            assert!(*checkpoints.at(shown, &entries[..8_000]) == FoldedRun::of(&entries[..shown]), "{shown}");
        }
        assert_eq!(checkpoints.saved.iter().map(folded_count).collect::<Vec<_>>(), [2_000, 4_000, 6_000]);
    }

    #[test]
    fn steps_back_share_a_near_checkpoint() {
        let (entries, mut checkpoints) = (long_run(), Checkpoints::default());
        for shown in (6_990..=7_000).rev() {
            checkpoints.at(shown, &entries);
        }
        assert_eq!(checkpoints.near.as_ref().map(folded_count), Some(6_999 - NEAR));
    }

    #[test]
    fn checkpoints_are_bounded_as_journal_grows() {
        let (entries, mut checkpoints) = (long_run(), Checkpoints::default());
        for held in (1_000..=entries.len()).step_by(1_000) {
            checkpoints.at(held - 1, &entries[..held]);
        }
        assert_eq!(checkpoints.saved.len(), CHECKPOINTS_MAX);
    }
}
