//! Computes which rows of a long list are rendered.

use std::ops::Range;

/// The most rows that are rendered.
pub const ROWS_MAX: usize = 100;
/// The number of rows rendered while a long run is followed. They are all replaced several times a second.
const ROWS_FOLLOWED: usize = 20;

/// The entries that a list contains.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Listed {
    /// The first entries of the journal, up to this count.
    All(usize),
    /// The entries with these seqs, in ascending order.
    Only(Vec<u64>),
}

impl Listed {
    /// Returns the number of rows.
    pub fn count(&self) -> usize {
        match self {
            Self::All(count) => *count,
            Self::Only(seqs) => seqs.len(),
        }
    }

    /// Returns the seq in the row with this index, counted from 0.
    pub fn seq_at(&self, index: usize) -> Option<u64> {
        match self {
            Self::All(count) => (index < *count).then_some(index as u64 + 1),
            Self::Only(seqs) => seqs.get(index).copied(),
        }
    }

    /// Returns the number of listed entries with a lower seq.
    fn before(&self, seq: u64) -> usize {
        match self {
            Self::All(count) => usize::try_from(seq.saturating_sub(1)).unwrap_or(usize::MAX).min(*count),
            Self::Only(seqs) => seqs.partition_point(|other| *other < seq),
        }
    }

    /// Returns the number of an entry's row, counted from 1.
    pub fn number_of(&self, seq: u64) -> Option<u64> {
        let index = self.before(seq);
        (self.seq_at(index) == Some(seq)).then_some(index as u64 + 1)
    }

    /// Returns the listed entry after or before a seq. At an end of the list, returns the entry at that end.
    pub fn beside(&self, seq: u64, is_after: bool) -> Option<u64> {
        let index = if is_after { self.before(seq + 1) } else { self.before(seq).saturating_sub(1) };
        self.seq_at(index.min(self.count().saturating_sub(1)))
    }
}

/// Returns the indexes of the rows to render out of `shown`: the page that the user turned to, or else those around the
/// selected entry, or else the latest.
pub fn rows_shown(shown: usize, page: Option<usize>, picked: Option<u64>, is_followed: bool) -> Range<usize> {
    if is_followed && shown > ROWS_MAX && page.is_none() && picked.is_none() {
        return shown - ROWS_FOLLOWED..shown;
    }
    let last_start = shown.saturating_sub(ROWS_MAX);
    let picked = picked.and_then(|seq| usize::try_from(seq).ok()).filter(|seq| (1..=shown).contains(seq));
    let start = match (page, picked) {
        (Some(start), _) => start,
        // Windows begin at fixed rows, so that stepping does not rebuild the list each time.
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
    fn stepping_follows_the_filtered_list() {
        let listed = Listed::Only(vec![4, 9, 30]);
        assert_eq!([1, 4, 5, 30].map(|seq| listed.beside(seq, true)), [4, 9, 9, 30].map(Some));
        assert_eq!([1, 9, 10, 99].map(|seq| listed.beside(seq, false)), [4, 4, 9, 30].map(Some));
        assert_eq!([9, 10].map(|seq| listed.number_of(seq)), [Some(2), None]);
        assert_eq!([false, true].map(|is_after| Listed::All(5).beside(5, is_after)), [Some(4), Some(5)]);
        assert_eq!(Listed::Only(Vec::new()).beside(1, true), None);
    }

    #[test]
    fn short_list_is_shown_whole() {
        assert_eq!(rows_shown(14, None, None, false), 0..14);
        assert_eq!(rows_shown(14, Some(9), Some(3), false), 0..14);
        assert_eq!(rows_shown(0, None, Some(1), false), 0..0);
    }

    #[test]
    fn long_list_shows_a_window() {
        assert_eq!(rows_shown(1_000, None, None, false), 900..1_000);
        assert_eq!(rows_shown(1_000, Some(0), None, false), 0..100);
        assert_eq!(rows_shown(1_000, Some(5_000), None, false), 900..1_000);
    }

    #[test]
    fn selected_entry_is_in_the_window() {
        for seq in [1, 100, 101, 555, 900, 1_000] {
            let rows = rows_shown(1_000, None, Some(seq), false);
            assert!(rows.contains(&(seq as usize - 1)) && rows.len() == ROWS_MAX, "{seq}: {rows:?}");
        }
    }

    #[test]
    fn followed_long_list_shows_its_end() {
        assert_eq!(rows_shown(1_000, None, None, true), 980..1_000);
        assert_eq!(rows_shown(1_000, Some(0), None, true), 0..100);
        assert_eq!(rows_shown(100, None, None, true), 0..100);
    }
}
