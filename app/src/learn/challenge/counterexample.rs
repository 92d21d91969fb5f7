//! Finds the run that refutes a strategy which held by luck, so that a rejected answer is not drawn as working.

use model::spec::Spec;
use model::spec::catalog::Catalog;
use model::teaching::challenge::{Challenge, ChallengeResult, Means};

use crate::words::challenge_page as words;

/// A run in which the player's strategy breaks.
#[derive(Debug, Clone, PartialEq)]
pub struct Counterexample {
    pub spec: Spec,
    /// The result to show with that run.
    pub sentence: String,
}

impl Counterexample {
    /// The counterexample to a lucky run. The error describes one whose database this server lacks.
    ///
    /// A choice of stages gets none, because its counterexample would also change the player's other stages.
    pub fn to(
        played: &Spec,
        result: &ChallengeResult,
        challenge: &Challenge,
        catalog: &Catalog,
    ) -> Option<Result<Self, String>> {
        let (ChallengeResult::Lucky(premises), Means::Strategy) = (result, challenge.means) else {
            return None;
        };
        let spec = challenge.counterexample(played, catalog)?;
        let store_of =
            |spec: &Spec| catalog.engines_of("store").find(|store| store.name == spec.engine.store);
        let (own, needed) = (store_of(played)?, store_of(&spec)?);
        if !needed.available {
            let flaw = &catalog.strategy(&spec.scenario, &spec.strategy)?.fails;
            return Some(Err(words::refuted_elsewhere(&own.title, &needed.title, flaw)));
        }
        let lucky_store = (own.name != needed.name).then_some(own.title.as_str());
        Some(Ok(Self { spec, sentence: words::refuted(lucky_store, premises) }))
    }
}
