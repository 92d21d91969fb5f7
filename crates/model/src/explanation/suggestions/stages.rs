//! Suggests changing one stage of a strategy that is assembled from stages.

use std::collections::BTreeSet;

use super::Suggester;
use crate::explanation::Suggestion;
use crate::explanation::guarantees::describe_setting;
use crate::spec::Spec;
use crate::spec::catalog::{Setting, StrategyCard};

impl Suggester<'_> {
    /// Suggests the same strategy with one of its own options changed, if it then preserves what broke.
    pub(super) fn other_choice(&self, broken: &[&str]) -> Option<Suggestion> {
        // If the guarantee already covers these settings, no other choice would have helped.
        let card = self.circumstances.card.filter(|card| !self.is_fixed(card, self.spec, broken))?;
        let is_own_option = |setting: &&Setting| {
            let mut others =
                self.catalog.strategies_of(&self.spec.scenario).filter(|other| other.name != card.name);
            !setting.words.is_empty() && others.all(|other| other.unused.contains(&setting.name))
        };
        let (again, same) = self.again();
        // Faults name steps, and another choice has other steps.
        let same = if again.faults.is_empty() { same } else { same.without_faults() };
        let settings = self.scenario.settings.iter().filter(is_own_option);
        settings.flat_map(|setting| (setting.min..=setting.max).map(move |value| (setting, value))).find_map(
            |(setting, value)| {
                let mut spec = again.clone();
                spec.workload.insert(setting.name.clone(), value);
                (value != self.spec.setting(&setting.name) && self.is_fixed(card, &spec, broken)).then(|| {
                    let change = format!("Change one setting: {}", describe_setting(setting, value));
                    self.step(self.titled(&change, same), setting.help.clone(), &spec).fixing_by(&change)
                })
            },
        )
    }

    /// Whether a strategy with these settings guarantees what broke and breaks nothing else, on every database. What
    /// one database happens to refuse is not a fix worth learning.
    fn is_fixed(&self, card: &StrategyCard, spec: &Spec, broken: &[&str]) -> bool {
        let stores: BTreeSet<&String> = card.guarantees.iter().map(|guarantee| &guarantee.engine).collect();
        stores.into_iter().all(|store| {
            let [mut before, mut after] = [self.spec.clone(), spec.clone()];
            before.engine.store.clone_from(store);
            after.engine.store.clone_from(store);
            let (before, after) = (self.about(&before), self.about(&after));
            after.settings(card, broken).is_some_and(|settings| settings.is_empty())
                && after.keeps(card, broken)
                && after.known_breaches(card).is_subset(&before.known_breaches(card))
        })
    }
}
