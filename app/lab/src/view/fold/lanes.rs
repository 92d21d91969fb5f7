//! Creates and orders the lanes of the diagram.

use super::{Lane, LaneKind, SpanKind, Stage};

impl Stage {
    /// A picture of nothing with all lanes of this one: what is drawn of a part of a run then keeps its place.
    pub fn emptied(&self) -> Self {
        let mut empty = Self::default();
        empty.leases.is_used = self.leases.is_used;
        for (place, lane) in self.lanes.iter().enumerate() {
            empty.add_lane(&lane.name, lane.kind);
            empty.lanes[place].touched_by = lane.touched_by;
            empty.lanes[place].has_locks = lane.has_locks;
            // A pause is recorded at its end.
            let stalls = lane.spans.iter().filter(|span| span.kind == SpanKind::Stall);
            empty.stalls.extend(stalls.map(|span| (place, span.clone())));
        }
        empty
    }

    /// Forgets its run, and keeps the room of what is largest in a long one.
    pub fn clear(&mut self) {
        let Self { mut marks, mut writes_by_operation, .. } = std::mem::take(self);
        marks.clear();
        writes_by_operation.clear();
        (self.marks, self.writes_by_operation) = (marks, writes_by_operation);
    }

    /// The lane of this name.
    pub fn lane(&self, name: &str) -> Option<usize> {
        self.lane_places.get(name).copied()
    }

    pub(super) fn add_lane(&mut self, name: &str, kind: LaneKind) {
        if !self.lane_places.contains_key(name) {
            self.lane_places.insert(name.to_owned(), self.lanes.len());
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
