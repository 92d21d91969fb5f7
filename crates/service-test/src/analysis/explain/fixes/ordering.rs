//! Chooses the fix for messages that were handled out of order, by their partitions and by what they carry.

use fake_brokers::BrokerStep;
use sql_check::Cause;

use super::registry::{self, Fix};
use crate::analysis::explain::Marks;
use crate::analysis::explain::history::History;
use crate::analysis::explain::messages::carries_change;

/// The two records of a cause, if they came from different partitions of one topic.
fn split_records<'a>(history: &History<'a>, cause: &Cause) -> Option<(&'a BrokerStep, &'a BrokerStep)> {
    let steps = history.steps;
    let mut records =
        cause.marked().into_iter().filter_map(|step| steps[step].broker()).filter(|own| own.topic.is_some());
    let (one, other) = (records.next()?, records.next()?);
    (one.topic == other.topic && one.subject != other.subject).then_some((one, other))
}

/// Advises a common key if the lack of one has put the records into different partitions.
pub(crate) fn common_key(history: &History, cause: &Cause) -> Option<Fix> {
    let (one, other) = split_records(history, cause)?;
    (one.key.is_none() || one.key != other.key).then_some(registry::PARTITION_BY_KEY)
}

/// A version check drops the older message, so it is advised only if the newer one replaces all that it writes.
pub(crate) fn for_overwrite(history: &History, cause: &Cause) -> Option<Fix> {
    let mut writes = history.effects.iter().filter(|effect| cause.marked().contains(&effect.step));
    let (one, other) = (writes.next()?, writes.next_back()?);
    let (newer, older) = if one.commit < other.commit { (one, other) } else { (other, one) };
    common_key(history, cause).or(Some(match split_records(history, cause) {
        _ if carries_change(history, older.step, newer.step) => registry::APPLY_IN_SEQUENCE,
        Some(_) => registry::VERSION_ACROSS_PARTITIONS,
        None => registry::VERSION_CHECK,
    }))
}

/// Whether the event that overtook an older one was sent by a job that had gone on after an outage.
pub(crate) fn skips_failure(history: &History, cause: &Cause) -> bool {
    let first_sent =
        cause.marked().iter().copied().filter(|step| history.steps[*step].body.is_outgoing()).min();
    first_sent.is_some_and(|sent| {
        history.task(sent).iter().any(|step| *step < sent && history.steps[*step].outage().is_some())
    })
}
