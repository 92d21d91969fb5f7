//! Reads the parameters of a purchase that the user puts together.

use super::Tools;

/// The setting for a transaction around the read and the write: 0 for none, 1 for one at the database's default level.
pub(crate) const TRANSACTION_SETTING: &str = "transaction";
/// The setting for the read: 0 locks nothing, and 1 locks the row.
pub(crate) const READING_SETTING: &str = "reading";
/// The setting for the write; its values are in the order of [`Writing`].
pub(crate) const WRITING_SETTING: &str = "writing";
/// The setting for a write that changed no row: 0 ignores it, and 1 checks for it.
pub(crate) const NO_ROW_SETTING: &str = "no_row";

/// The form of the purchase's `UPDATE`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Writing {
    /// Sets the amount that was computed from the read.
    WorkedOut,
    /// Sets that amount only if the row still has the version that was read.
    IfUnchanged,
    /// Subtracts the quantity from the current amount.
    Subtract,
    /// Subtracts the quantity only if enough is left.
    SubtractIfEnough,
}

/// The purchase that the user put together from the settings.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Own {
    /// Whether the read and the write are in one transaction.
    pub in_transaction: bool,
    /// Whether the read locks the row.
    pub read_locks: bool,
    /// The form of the write.
    pub writing: Writing,
    /// Whether the buyer checks that the write changed a row.
    pub looks_if_it_wrote: bool,
}

impl Tools {
    /// Returns the purchase that the spec's settings describe.
    pub fn own(&self) -> Own {
        let is_on = |setting| self.spec.setting(setting) > 0;
        Own {
            in_transaction: is_on(TRANSACTION_SETTING),
            read_locks: is_on(READING_SETTING),
            writing: match self.spec.setting(WRITING_SETTING) {
                0 => Writing::WorkedOut,
                1 => Writing::IfUnchanged,
                2 => Writing::Subtract,
                _ => Writing::SubtractIfEnough,
            },
            looks_if_it_wrote: is_on(NO_ROW_SETTING),
        }
    }
}
