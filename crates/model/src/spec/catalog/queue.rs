//! Decides whether the consumers of a run own partitions or share one queue.

use super::Catalog;
use crate::spec::Spec;
use crate::spec::settings;

impl Catalog {
    /// Whether each partition of a run is read in order, by one consumer.
    pub fn is_partitioned(&self, spec: &Spec) -> bool {
        let (scenario, card) =
            (self.scenario(&spec.lab, &spec.scenario), self.strategy(&spec.scenario, &spec.strategy));
        let (Some(scenario), Some(card)) = (scenario, card) else { return false };
        let is_used = |name: &str| {
            scenario.settings.iter().any(|setting| setting.name == name)
                && !card.unused.iter().any(|setting| setting == name)
        };
        is_used(settings::PARTITIONS) && (!is_used(settings::QUEUE) || spec.setting(settings::QUEUE) > 0)
    }

    /// Whether several consumers compete for the messages of one queue, which the journal calls partition 0.
    pub fn shares_queue(&self, spec: &Spec) -> bool {
        spec.setting("consumers") > 1 && !self.is_partitioned(spec)
    }
}
