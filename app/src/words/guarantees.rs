//! Texts for a strategy's guarantees.

use model::spec::catalog::GuaranteeValue;

/// Shown if the strategy has no guarantees here.
pub const EMPTY: &str = "This strategy has no guarantees here.";
/// The accessible name of the table.
pub const TABLE: &str = "Guarantees";
/// The table's caption.
pub const CAPTION: &str = "The guarantees of this strategy, by invariant and database";
/// The note below the table.
pub const FOR_GRANTED: &str = "Every guarantee also assumes that there is no unprotected writer, and that no \
    message is acknowledged before it is processed.";
/// The columns.
pub const COLUMNS: [&str; 3] = ["Invariant", "Guarantee", "Conditions"];
/// Plays a run that demonstrates the guarantee.
pub const SEE_IT: &str = "See it";
/// Plays the counterexample.
pub const SEE_IT_BREAK: &str = "See it break";

/// The label of a guarantee.
pub fn guarantee(value: GuaranteeValue) -> &'static str {
    match value {
        GuaranteeValue::Holds => "holds",
        GuaranteeValue::Breaks => "breaks",
        GuaranteeValue::Refused => "refused by the engine",
        GuaranteeValue::NotOnThisEngine => "not on this engine",
    }
}

/// The label of a guarantee that depends on parameters.
pub fn guarantee_with_settings(value: GuaranteeValue) -> &'static str {
    match value {
        GuaranteeValue::NotOnThisEngine => "does not apply",
        other => guarantee(other),
    }
}
/// Shows how each guarantee was tested.
pub const HOW_TESTED: &str = "How these were tested";
