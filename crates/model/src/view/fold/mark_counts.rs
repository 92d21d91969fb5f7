//! Keeps a running count of marks by kind, so that the page need not recount them for each frame.

use super::{FoldedRun, Mark, MarkKind};

impl FoldedRun {
    /// Returns the number of marks of a kind.
    pub fn count(&self, kind: MarkKind) -> u64 {
        self.mark_counts[kind as usize]
    }

    /// Whether the run is about messages, calls and tables, rather than the values of a few rows.
    pub fn has_messages(&self) -> bool {
        self.rows.is_empty() || self.count(MarkKind::Publish) + self.count(MarkKind::Call) > 0
    }

    pub(super) fn add_mark(&mut self, mark: Mark) {
        self.mark_counts[mark.kind as usize] += 1;
        self.marks.push(mark);
    }

    /// Changes the kind of an existing mark.
    pub(super) fn change_mark(&mut self, index: usize, kind: MarkKind) {
        let before = std::mem::replace(&mut self.marks[index].kind, kind);
        self.mark_counts[before as usize] -= 1;
        self.mark_counts[kind as usize] += 1;
    }
}
