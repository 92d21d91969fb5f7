//! Bounds the values that variables can grow to, and the work of calculating with them.

use crate::ScriptError;
use crate::failure::Place;
use crate::limits::CALCULATED_BYTES_MAX;

/// The bytes that have been read from variables or calculated, by the constants or by one attempt of a session.
#[derive(Debug, Default, Clone, Copy)]
pub(crate) struct Budget {
    spent: usize,
}

impl Budget {
    pub(crate) fn spend(&mut self, bytes: usize, place: Place) -> Result<(), ScriptError> {
        self.spent = self.spent.saturating_add(bytes);
        if self.spent > CALCULATED_BYTES_MAX {
            return Err(place.error(format!(
                "the values that were calculated up to here are larger than the limit of {} MiB in all",
                CALCULATED_BYTES_MAX >> 20
            )));
        }
        Ok(())
    }
}
