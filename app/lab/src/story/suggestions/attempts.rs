//! Suggests more attempts when a further one would have handled a dead-lettered message.

use super::Asked;
use super::same_schedule::Same;
use crate::spec::catalog::PromiseValue;
use crate::spec::knobs;
use crate::story::Step;
use crate::story::guarantees::set;

/// How many deliveries are enough for whatever fails now and then.
const ENOUGH: u64 = 6;

impl Asked<'_> {
    /// The same strategy with more attempts, where it guarantees what broke and its messages ran out of them.
    pub(super) fn more_attempts(&self, broken: &[&str]) -> Option<Step> {
        let card = self.circumstances.card?;
        let knob = self.scenario.knobs.iter().find(|knob| knob.name == knobs::DELIVERIES_MAX)?;
        let ran_out = |invariant: &&str| {
            self.cells(card).any(|cell| {
                cell.invariant == **invariant
                    && matches!(cell.value, PromiseValue::Holds | PromiseValue::Refused)
                    && self.circumstances.strange_letter(cell).is_some()
            })
        };
        // Some messages no number of attempts helps: what they wait for never comes.
        let is_in_vain = |invariant: &&str| {
            self.cells(card).any(|cell| {
                cell.invariant == **invariant
                    && cell.value == PromiseValue::Breaks
                    && cell.witness.as_ref().is_some_and(|witness| witness.knob(knobs::DELIVERIES_MAX) == 0)
                    && self.circumstances.meets(cell)
            })
        };
        let may_help = broken.iter().all(ran_out) && !broken.iter().any(is_in_vain);
        (self.spec.knob(knobs::DELIVERIES_MAX) < ENOUGH && may_help).then(|| {
            let (mut spec, same) = self.again();
            spec.workload.insert(knob.name.clone(), ENOUGH);
            // Its steps are those of the run, so whatever struck there strikes here.
            let same = if same == Same::Order { Same::Luck } else { same };
            let title = format!("More attempts: {}, {}", set(knob, ENOUGH), self.words(same));
            let text = "Allow more deliveries before a message is dead-lettered, so that a temporary failure can pass.";
            self.step(title, text.to_owned(), &spec)
        })
    }
}
