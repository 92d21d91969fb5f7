//! Finds the commits that explain why a write was first hidden from a transaction and then visible.

use std::collections::BTreeSet;

use super::{Dependencies, piece};
use crate::journal::verdict::{EVIDENCE_MAX, Evidence};

impl Dependencies {
    /// The commits of cited writes, if one of them falls between other transactions' steps. It returns all or none:
    /// with only some cited, the other writes would look like dirty reads.
    pub(super) fn commits_among(&self, pieces: &[Evidence]) -> Vec<Evidence> {
        let cited: BTreeSet<u64> = pieces.iter().map(|piece| piece.seq).collect();
        let (mut commits, mut is_between) = (Vec::new(), false);
        for writer in self.committed() {
            let wrote = writer.writes().find(|(seq, _)| cited.contains(seq));
            let (Some((wrote, _)), Some((end, _))) = (wrote, writer.end) else { continue };
            let is_of_another = |seq: &u64| writer.accesses.iter().all(|access| access.seq != *seq);
            if cited.range(end..).any(is_of_another) {
                is_between |= cited.range(wrote..).take_while(|seq| **seq < end).any(is_of_another);
                commits.push(piece(end, format!("{} commits.", writer.name)));
            }
        }
        if is_between && cited.len() + commits.len() < EVIDENCE_MAX { commits } else { Vec::new() }
    }
}
