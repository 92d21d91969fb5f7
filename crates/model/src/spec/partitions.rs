//! Numbers the broker's partitions across the topics of a run.

use super::Spec;

/// The partition of the retry topic, after the one that may be added during a run. A second topic's partitions follow
/// it. `None` if the scenario has no setting for partitions.
pub fn retry_partition(spec: &Spec) -> Option<u64> {
    spec.workload.get("partitions").map(|partitions| partitions + 1)
}

/// Returns a partition's name. The broker numbers partitions across all topics; `retry` is the retry topic's number.
pub fn partition_name(partition: u64, retry: Option<u64>) -> String {
    match retry.and_then(|retry| partition.checked_sub(retry)) {
        Some(0) => "retry topic".to_owned(),
        Some(behind) => format!("topic-2 partition {}", behind - 1),
        None if retry == Some(partition + 1) => format!("partition {partition}, added"),
        None => format!("partition {partition}"),
    }
}
