//! Finds the run that refutes a strategy which held by luck, so that a rejected answer is not drawn as working.

use model::spec::Spec;
use model::spec::catalog::Catalog;
use model::teaching::challenge::{Challenge, ChallengeResult, Means};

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
            return Some(Err(refuted_elsewhere(&own.title, &needed.title, flaw)));
        }
        let lucky_store = (own.name != needed.name).then_some(own.title.as_str());
        Some(Ok(Self { spec, sentence: refuted(lucky_store, premises) }))
    }
}

/// The result beside a counterexample. `lucky_store` is the database of the run that held, if that was another one.
fn refuted(lucky_store: Option<&str>, premises: &str) -> String {
    let held = lucky_store.map_or_else(|| "in the given run".to_owned(), |store| format!("on {store}"));
    format!(
        "Not yet. It held {held}, but it breaks in the counterexample shown here ({premises}). Find a safer one."
    )
}

/// The result of a lucky run whose counterexample needs a database that the server lacks.
fn refuted_elsewhere(store: &str, needed: &str, flaw: &str) -> String {
    format!(
        "Not yet. It holds on {store}, as shown here, but breaks on {needed}. {flaw} To see that counterexample, install {needed} and restart the server."
    )
}
