//! Computes which rows of a long list are rendered.

use std::ops::Range;

/// The most rows in the page.
pub const ROWS_MAX: usize = 100;
/// The rows of a long list that is followed while its run goes on: they are all replaced many times a second.
const ROWS_FOLLOWED: usize = 20;

/// Which entries a list has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listed {
    /// So many from the first on.
    All(usize),
    /// These, by rising seq.
    Only(Vec<u64>),
}

impl Listed {
    /// How many.
    pub fn count(&self) -> usize {
        match self {
            Self::All(count) => *count,
            Self::Only(seqs) => seqs.len(),
        }
    }

    /// The entry in a row, from 0.
    pub fn seq_at(&self, place: usize) -> Option<u64> {
        match self {
            Self::All(count) => (place < *count).then_some(place as u64 + 1),
            Self::Only(seqs) => seqs.get(place).copied(),
        }
    }

    /// How many have a lower seq.
    fn before(&self, seq: u64) -> usize {
        match self {
            Self::All(count) => usize::try_from(seq.saturating_sub(1)).unwrap_or(usize::MAX).min(*count),
            Self::Only(seqs) => seqs.partition_point(|other| *other < seq),
        }
    }

    /// The number of an entry's row, from 1.
    pub fn number_of(&self, seq: u64) -> Option<u64> {
        let place = self.before(seq);
        (self.seq_at(place) == Some(seq)).then_some(place as u64 + 1)
    }

    /// The entry that comes next after a seq, or last before it; where none does, the one at that end.
    pub fn beside(&self, seq: u64, is_after: bool) -> Option<u64> {
        let place = if is_after { self.before(seq + 1) } else { self.before(seq).saturating_sub(1) };
        self.seq_at(place.min(self.count().saturating_sub(1)))
    }
}

/// The places of the entries around one, with some before and after it; without one, of the latest.
pub fn rows_around(shown: usize, seq: Option<u64>) -> Range<usize> {
    rows_shown(shown, None, seq.map(|seq| seq.saturating_sub(ROWS_MAX as u64 / 4).max(1)), false)
}

/// The rows to show of a list of which `shown` entries are shown: around the pick if there is one, else from where
/// the reader paged to, else the latest.
pub fn rows_shown(shown: usize, page: Option<usize>, picked: Option<u64>, goes_on: bool) -> Range<usize> {
    if goes_on && shown > ROWS_MAX && page.is_none() && picked.is_none() {
        return shown - ROWS_FOLLOWED..shown;
    }
    let last_start = shown.saturating_sub(ROWS_MAX);
    let picked = picked.and_then(|seq| usize::try_from(seq).ok()).filter(|seq| (1..=shown).contains(seq));
    let start = match (page, picked) {
        (Some(start), _) => start,
        // Windows begin at fixed places, so that stepping from row to row does not build the list anew each time.
        (None, Some(seq)) => (seq - 1) / (ROWS_MAX / 2) * (ROWS_MAX / 2),
        (None, None) => last_start,
    };
    let start = start.min(last_start);
    start..shown.min(start + ROWS_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_in_a_narrowed_list_leads_to_the_next_entry_that_it_has() {
        let listed = Listed::Only(vec![4, 9, 30]);
        assert_eq!([1, 4, 5, 30].map(|seq| listed.beside(seq, true)), [4, 9, 9, 30].map(Some));
        assert_eq!([1, 9, 10, 99].map(|seq| listed.beside(seq, false)), [4, 4, 9, 30].map(Some));
        assert_eq!([9, 10].map(|seq| listed.number_of(seq)), [Some(2), None]);
        assert_eq!([false, true].map(|is_after| Listed::All(5).beside(5, is_after)), [Some(4), Some(5)]);
        assert_eq!(Listed::Only(Vec::new()).beside(1, true), None);
    }

    #[test]
    fn a_short_list_is_shown_whole() {
        assert_eq!(rows_shown(14, None, None, false), 0..14);
        assert_eq!(rows_shown(14, Some(9), Some(3), false), 0..14);
        assert_eq!(rows_shown(0, None, Some(1), false), 0..0);
    }

    #[test]
    fn a_long_list_shows_a_window() {
        assert_eq!(rows_shown(1_000, None, None, false), 900..1_000);
        assert_eq!(rows_shown(1_000, Some(0), None, false), 0..100);
        assert_eq!(rows_shown(1_000, Some(5_000), None, false), 900..1_000);
    }

    #[test]
    fn the_pick_is_in_the_window() {
        for seq in [1, 100, 101, 555, 900, 1_000] {
            let rows = rows_shown(1_000, None, Some(seq), false);
            assert!(rows.contains(&(seq as usize - 1)) && rows.len() == ROWS_MAX, "{seq}: {rows:?}");
        }
    }

    #[test]
    fn a_long_list_that_is_followed_shows_its_end() {
        assert_eq!(rows_shown(1_000, None, None, true), 980..1_000);
        assert_eq!(rows_shown(1_000, Some(0), None, true), 0..100);
        assert_eq!(rows_shown(100, None, None, true), 0..100);
    }
}
