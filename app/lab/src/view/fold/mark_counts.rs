//! Keeps a running count of marks by kind, so that the page need not recount them for each frame.

use super::{Mark, MarkKind, Stage};

impl Stage {
    /// How many marks of a kind there are.
    pub fn count(&self, kind: MarkKind) -> u64 {
        self.tally[kind as usize]
    }

    /// Whether it is about messages, calls and tables, and not about what a few rows hold.
    pub fn has_messages(&self) -> bool {
        self.rows.is_empty() || self.count(MarkKind::Publish) + self.count(MarkKind::Call) > 0
    }

    pub(super) fn add_mark(&mut self, mark: Mark) {
        self.tally[mark.kind as usize] += 1;
        self.marks.push(mark);
    }

    /// A mark turns out to be of another kind.
    pub(super) fn change_mark(&mut self, place: usize, kind: MarkKind) {
        let before = std::mem::replace(&mut self.marks[place].kind, kind);
        self.tally[before as usize] -= 1;
        self.tally[kind as usize] += 1;
    }
}
