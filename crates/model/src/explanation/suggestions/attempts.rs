//! Suggests more attempts when a further one would have handled a dead-lettered message.

use super::Suggester;
use super::same_schedule::Similarity;
use crate::explanation::Suggestion;
use crate::explanation::guarantees::describe_setting;
use crate::spec::catalog::GuaranteeValue;
use crate::spec::settings;

/// A number of deliveries that is enough for any temporary failure.
const ENOUGH_DELIVERIES: u64 = 6;

impl Suggester<'_> {
    /// Suggests more attempts, if the strategy guarantees what broke and its messages ran out of attempts.
    pub(super) fn more_attempts(&self, broken: &[&str]) -> Option<Suggestion> {
        let card = self.circumstances.card?;
        let setting =
            self.scenario.settings.iter().find(|setting| setting.name == settings::DELIVERIES_MAX)?;
        let ran_out = |invariant: &&str| {
            self.guarantees(card).any(|guarantee| {
                guarantee.invariant == **invariant
                    && matches!(guarantee.value, GuaranteeValue::Holds | GuaranteeValue::Refused)
                    && self.circumstances.untested_dead_letter(guarantee).is_some()
            })
        };
        // More attempts do not help a message that waits for something that never comes.
        let cannot_help = |invariant: &&str| {
            self.guarantees(card).any(|guarantee| {
                guarantee.invariant == **invariant
                    && guarantee.value == GuaranteeValue::Breaks
                    && guarantee
                        .witness
                        .as_ref()
                        .is_some_and(|witness| witness.setting(settings::DELIVERIES_MAX) == 0)
                    && self.circumstances.meets(guarantee)
            })
        };
        let may_help = broken.iter().all(ran_out) && !broken.iter().any(cannot_help);
        (self.spec.setting(settings::DELIVERIES_MAX) < ENOUGH_DELIVERIES && may_help).then(|| {
            let (mut spec, same) = self.again();
            spec.workload.insert(setting.name.clone(), ENOUGH_DELIVERIES);
            // The steps are the same, so the same faults strike.
            let same = if same == Similarity::Interleaving { Similarity::Schedule } else { same };
            let change = format!("More attempts: {}", describe_setting(setting, ENOUGH_DELIVERIES));
            let text = "Allow more deliveries before a message is dead-lettered, so that a temporary failure can pass.";
            self.step(self.titled(&change, same), text.to_owned(), &spec).fixing_by(&change)
        })
    }
}
