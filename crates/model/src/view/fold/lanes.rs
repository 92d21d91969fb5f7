//! Creates and orders the lanes of the diagram.

use super::{FoldedRun, Lane, LaneKind, SpanKind};

impl FoldedRun {
    /// Returns an empty diagram with the same lanes, so that a partial replay keeps the layout.
    pub fn emptied(&self) -> Self {
        let mut empty = Self::default();
        empty.leases.is_used = self.leases.is_used;
        for (index, lane) in self.lanes.iter().enumerate() {
            empty.add_lane(&lane.name, lane.kind);
            empty.lanes[index].touched_by = lane.touched_by;
            empty.lanes[index].has_locks = lane.has_locks;
            // A pause is recorded at its end.
            let stalls = lane.spans.iter().filter(|span| span.kind == SpanKind::Stall);
            empty.stalls.extend(stalls.map(|span| (index, span.clone())));
        }
        empty
    }

    /// Empties the diagram, but keeps the allocations of its largest collections.
    pub fn clear(&mut self) {
        let Self { mut marks, mut writes_by_operation, .. } = std::mem::take(self);
        marks.clear();
        writes_by_operation.clear();
        (self.marks, self.writes_by_operation) = (marks, writes_by_operation);
    }

    /// Returns the index of the lane with this name.
    pub fn lane(&self, name: &str) -> Option<usize> {
        self.lane_indexes.get(name).copied()
    }

    pub(super) fn add_lane(&mut self, name: &str, kind: LaneKind) {
        if !self.lane_indexes.contains_key(name) {
            self.lane_indexes.insert(name.to_owned(), self.lanes.len());
            self.lanes.push(Lane {
                name: name.to_owned(),
                kind,
                spans: Vec::new(),
                levels: Vec::new(),
                last_seq: 0,
                last_kind: None,
                touched_by: None,
                has_locks: false,
            });
        }
    }

    /// Records that an actor touches a row, if the entry is about one.
    pub(super) fn touch(&mut self, lane: usize, row_lane: Option<usize>) {
        if let Some(row) = row_lane {
            self.lanes[row].touched_by.get_or_insert(lane);
        }
    }
}
