//! Partitions that a consumer has paused.
//!
//! Kafka's protocol has no request to pause or to seek. A paused partition is only left out of the fetches, and a seek
//! shows in the first fetch after the consumer resumes. Until then its position is unknown, so it gets no record from
//! that partition and its timer commits none.

use super::Member;
use crate::Process;
use crate::model::{Logs, PartitionId};

/// How many fetches must leave a partition out. A single one may be a prefetch of the other partitions.
const OMISSIONS_OF_A_PAUSE: usize = 2;

impl Member {
    /// Whether the member may get records of this partition now.
    pub(super) fn reads(&self, partition: &PartitionId) -> bool {
        !self.paused.contains(partition) && !self.job.postponed.contains(partition)
    }

    fn omits_a_partition(&self) -> bool {
        !self.job.unfetched.is_empty()
            && self.job.fetches.values().any(|count| *count >= OMISSIONS_OF_A_PAUSE)
    }
}

impl Logs {
    pub(crate) fn may_seek(&self, process: Process) -> bool {
        self.members_of(process).any(|(_, member)| {
            let mut records = member.job.records.iter();
            !member.paused.is_empty()
                || records.any(|(id, record)| self.cursor(&member.group, id).committed <= Some(*record))
        })
    }

    pub(crate) fn owes_fetch(&self, process: Process) -> bool {
        self.members_of(process).any(|(_, member)| !member.job.unfetched.is_empty())
    }

    pub(crate) fn omits_a_partition(&self, process: Process) -> bool {
        self.members_of(process).any(|(_, member)| member.omits_a_partition())
    }

    pub(crate) fn note_pause(&mut self, process: Process) {
        for member in self.members_of_mut(process).filter(|member| member.omits_a_partition()) {
            let Member { job, positions, paused, .. } = member;
            paused.extend(positions.keys().filter(|id| !job.fetches.contains_key(*id)).cloned());
            job.unfetched.clear();
            job.uncommitted.retain(|id| !paused.contains(id));
        }
    }

    pub(crate) fn has_pause(&self) -> bool {
        self.members.values().any(|member| !member.paused.is_empty())
    }

    pub(crate) fn paused_backlogs(&self) -> Vec<(Process, String)> {
        let mut backlogs = Vec::new();
        for (id, member) in self.members.iter().filter(|(_, member)| !self.is_away(member)) {
            for partition in &member.paused {
                let cursor = self.cursor(&member.group, partition);
                let records = self.partition(partition).map_or(0, |log| log.records.len());
                if cursor.committed.unwrap_or(0) < records && cursor.owner.is_none_or(|owner| owner == *id) {
                    backlogs.push((member.process, partition.to_string()));
                }
            }
        }
        backlogs
    }
}
