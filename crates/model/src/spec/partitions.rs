//! Numbers the broker's partitions across the topics of a run.

use super::Spec;

/// The partition of the retry topic, after the one that may be added during a run. A second topic's partitions follow
/// it. `None` if the scenario has no setting for partitions.
pub fn retry_partition(spec: &Spec) -> Option<u64> {
    spec.workload.get("partitions").map(|partitions| partitions + 1)
}
