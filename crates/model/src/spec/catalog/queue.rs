//! Decides whether the consumers of a run own partitions or share one queue.

use super::Catalog;
use crate::spec::Spec;
use crate::spec::knobs;

impl Catalog {
    /// Whether each partition of a run is read in order, by one consumer.
    pub fn is_partitioned(&self, spec: &Spec) -> bool {
        let (scenario, card) =
            (self.scenario(&spec.lab, &spec.scenario), self.strategy(&spec.scenario, &spec.strategy));
        let (Some(scenario), Some(card)) = (scenario, card) else { return false };
        let is_used = |name: &str| {
            scenario.knobs.iter().any(|knob| knob.name == name)
                && !card.unused.iter().any(|knob| knob == name)
        };
        is_used(knobs::PARTITIONS) && (!is_used(knobs::QUEUE) || spec.knob(knobs::QUEUE) > 0)
    }

    /// Whether several consumers compete for the messages of one queue, which the journal calls partition 0.
    pub fn shares_queue(&self, spec: &Spec) -> bool {
        spec.knob("consumers") > 1 && !self.is_partitioned(spec)
    }
}
