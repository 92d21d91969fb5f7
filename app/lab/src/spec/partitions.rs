//! Numbers the broker's partitions across the topics of a run.

use super::Spec;

/// The partition of what is tried again beside the others: behind the one that may be added in the middle of a run. A
/// second topic's lie behind it. `None` where a topic's partitions are nobody's choice.
pub fn retry_partition(spec: &Spec) -> Option<u64> {
    spec.workload.get("partitions").map(|partitions| partitions + 1)
}
