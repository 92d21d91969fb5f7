//! Reads the parameters of a purchase that the user puts together.

use super::Tools;

/// The setting for a transaction around read and write: 0 none, 1 one at the engine's default level.
pub(crate) const TRANSACTION_KNOB: &str = "transaction";
/// The setting for the read: 0 it locks nothing, 1 it locks the row.
pub(crate) const READING_KNOB: &str = "reading";
/// The setting for the write; its values are in the order of [`Writing`].
pub(crate) const WRITING_KNOB: &str = "writing";
/// The setting for a write that changed no row: 0 it is ignored, 1 it is checked.
pub(crate) const NO_ROW_KNOB: &str = "no_row";

/// What the write says.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writing {
    /// The amount that was worked out from the read.
    WorkedOut,
    /// The same, if the row has the version that was read.
    IfUnchanged,
    /// So many less than there are.
    Subtract,
    /// The same, if enough are left.
    SubtractIfEnough,
}

/// How the spec wants a purchase to be carried out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Own {
    /// Whether read and write are one transaction.
    pub in_transaction: bool,
    /// Whether the read locks the row.
    pub read_locks: bool,
    /// What the write says.
    pub writing: Writing,
    /// Whether the buyer checks that the write changed a row.
    pub looks_if_it_wrote: bool,
}

impl Tools {
    /// How the spec wants a purchase to be carried out.
    pub fn own(&self) -> Own {
        let is_on = |knob| self.spec.knob(knob) > 0;
        Own {
            in_transaction: is_on(TRANSACTION_KNOB),
            read_locks: is_on(READING_KNOB),
            writing: match self.spec.knob(WRITING_KNOB) {
                0 => Writing::WorkedOut,
                1 => Writing::IfUnchanged,
                2 => Writing::Subtract,
                _ => Writing::SubtractIfEnough,
            },
            looks_if_it_wrote: is_on(NO_ROW_KNOB),
        }
    }
}
