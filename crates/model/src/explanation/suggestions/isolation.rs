//! Suggests the weakest isolation level that prevents an anomaly.

use super::Suggester;
use crate::checks::no_dirty_write;
use crate::explanation::Suggestion;
use crate::explanation::guarantees::title;
use crate::spec::Spec;
use crate::spec::catalog::StrategyCard;

impl Suggester<'_> {
    /// Suggests the weakest level that prevents the first broken invariant, which is the most specific one. The
    /// strategies of this scenario are isolation levels, weakest first.
    pub(super) fn weakest_level(&self, broken: &[&str]) -> Option<Suggestion> {
        self.scenario.invariants.iter().find(|name| *name == no_dirty_write::CHECK.name)?;
        let anomaly = broken.get(..1)?;
        let is_enough = |card: &&StrategyCard| {
            card.name != self.spec.strategy
                && !card.is_missing_on(&self.spec.engine.store)
                && self.keeps(card, anomaly)
        };
        let card = self.catalog.strategies_of(&self.spec.scenario).find(is_enough)?;
        let (again, same) = self.again();
        let kept = title(self.catalog, anomaly.first()?);
        let text = format!(
            "The weakest isolation level of this database that guarantees \u{201c}{kept}\u{201d}. {}",
            card.idea
        );
        let spec = Spec { strategy: card.name.clone(), ..again };
        Some(self.step(self.titled(&card.title, same), text, &spec).fixing_by(&card.title))
    }
}
