//! Describes what kept a checkout consistent.

use super::super::Counted;
use super::super::phrases::{field, operation, step, stored, who};
use crate::journal::event::{Entry, Event};

/// A protection of a checkout, by its example.
pub(super) fn words(of: Counted, example: &[Entry]) -> Option<String> {
    let (first, entry) = (example.first()?, example.last()?);
    let (actor, seq, order) = (who(entry), entry.seq, operation(entry));
    Some(match (of, &first.event) {
        (Counted::TakenUp, Event::Claimed { rows, .. }) => {
            let saga = rows.iter().find(|saga| saga.row.key == order)?;
            let owner = field(&saga.fields, "coordinator").filter(|owner| owner != actor);
            match owner {
                Some(owner) => format!(
                    "{actor} found {order} still open in the log [{}], could not know whether {owner} was dead or slow, and set out to end it [{seq}]",
                    first.seq
                ),
                None => format!(
                    "{actor} found {order} open in the log, with {} to be done next [{}], and took it up again [{seq}]",
                    field(&saga.fields, "next")?,
                    first.seq
                ),
            }
        }
        (Counted::KnownToService, _) => format!(
            "{actor} asked once more for the step {} of {order} [{seq}]. The service knew that order by its id [{}], and did nothing again: only that makes a repeated call safe",
            step(entry),
            first.seq
        ),
        (Counted::TooLate, _) => format!(
            "{actor} came with the step {} of {order} [{seq}] when {} had cancelled it there [{}]: the record of the cancellation turned it away",
            step(entry),
            who(first),
            first.seq
        ),
        (Counted::TakenBack, _) => {
            let row = stored(entry)?.row;
            format!("{actor} took back what had been done for {} in {} [{seq}]", row.key, row.table)
        }
        _ => return None,
    })
}
