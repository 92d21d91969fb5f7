//! Loads the results of `interleave prove`, which are compiled in and shown with each guarantee.

use model::spec::catalog::{GuaranteeValue, ScenarioCard, StrategyCard};
use model::teaching::proof::{NOT_PROVEN, Proofs};

/// The file at the repository root.
const FILE: &str = include_str!("promises.json");

/// Returns the stored test records for these scenarios. They are empty if the file is invalid, which a test rules out.
pub fn on_file(scenarios: &[ScenarioCard]) -> Proofs {
    serde_json::from_str::<Proofs>(FILE).unwrap_or_default().brought_up_to(scenarios)
}

/// Adds to each guarantee a description of how it was tested.
pub(crate) fn attach(strategies: &mut [StrategyCard], scenarios: &[ScenarioCard]) {
    let proofs = on_file(scenarios);
    for card in strategies {
        for cell in &mut card.guarantees {
            let proof = proofs.cells.iter().find(|proof| proof.is_about(&card.name, cell));
            cell.proof = match (proof, cell.value) {
                (Some(proof), _) => proof.words(),
                // There is nothing to run.
                (None, GuaranteeValue::NotOnThisEngine) => String::new(),
                (None, _) => NOT_PROVEN.to_owned(),
            };
        }
    }
}
