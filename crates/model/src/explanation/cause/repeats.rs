//! Traces why a message was processed twice, from the two deliveries back to the fault that struck that message.

use super::CauseContext;
use crate::checks::mail::is_relay;
use crate::explanation::clause::Clause;
use crate::explanation::phrases::{actor_of, message, operation, stored, wrote};
use crate::journal::event::{Effect, Entry, Event};
use crate::journal::manual::InFlightActionKind;
use crate::spec::names::{LEDGER, PAYMENTS, PUBLISHER, SHIPMENTS, VIEW, request_of};

/// The entries that explain a repetition.
#[derive(Default)]
pub(super) struct Repeat<'a> {
    pub entries: Vec<&'a Entry>,
    /// Clauses that replace an entry's default clause, because the trace knows more.
    pub clauses: Vec<(&'a Entry, Clause)>,
}

/// Whether an entry is a message's effect: a write or a call to the provider.
pub(super) fn is_effect(entry: &Entry) -> bool {
    match &entry.event {
        Event::Wrote { .. } | Event::Called { to: None, .. } => true,
        Event::Stored { row, effect, .. } => {
            *effect != Effect::Unchanged && [LEDGER, PAYMENTS, SHIPMENTS, VIEW].contains(&row.table.as_str())
        }
        _ => false,
    }
}

/// Returns the first two steps that are the same effect of one message.
pub(super) fn pair<'a>(steps: &[&'a Entry]) -> Option<[&'a Entry; 2]> {
    let is_same = |one: &Entry, other: &Entry| match (wrote(one), wrote(other)) {
        (Some(first), Some(second)) => {
            first.row == second.row && request_of(operation(one)) == request_of(operation(other))
        }
        _ => {
            let [first, second] = [one, other].map(|entry| stored(entry).map(|record| &record.row.table));
            one.operation == other.operation && first == second
        }
    };
    let effects = || steps.iter().copied().filter(|step| is_effect(step));
    effects().find_map(|one| Some([one, effects().find(|other| other.seq > one.seq && is_same(one, other))?]))
}

/// Traces why two entries handled the same message. The result is empty if the journal does not show it.
pub(super) fn trace<'a>(run: CauseContext<'a>, one: &'a Entry, other: &'a Entry) -> Repeat<'a> {
    let mut repeat = Repeat::default();
    let (Some(first), Some(second)) = (run.excerpt.delivery_for(one), run.excerpt.delivery_for(other)) else {
        return repeat;
    };
    let (first, second, first_effect) =
        if first.seq <= second.seq { (first, second, one) } else { (second, first, other) };
    let place = |delivery: &Entry| match delivery.event {
        Event::Delivered { partition, offset, .. } => Some((partition, offset)),
        _ => None,
    };
    if place(first) != place(second) {
        let copy = |delivery: &Entry| run.excerpt.get(*delivery.causes.first()?);
        return match (copy(first), copy(second)) {
            (Some(one), Some(other)) if one.seq < other.seq => republished(run, one, other),
            (Some(one), Some(other)) if other.seq < one.seq => republished(run, other, one),
            _ => repeat,
        };
    }
    if [first, second].iter().any(|delivery| matches!(delivery.event, Event::Delivered { doubled: true, .. }))
    {
        let is_copy = |entry: &&Entry| matches!(&entry.event, Event::InFlight(moved) if moved.act == InFlightActionKind::Double && moved.message == operation(second));
        repeat.entries.extend(run.excerpt.before(second).find(is_copy));
    } else if first.seq < second.seq {
        redelivered(run, [first, first_effect, second], &mut repeat);
    }
    repeat
}

/// Traces why the broker delivered the same copy again. `act` is the effect of the first delivery.
fn redelivered<'a>(
    run: CauseContext<'a>,
    [first, first_effect, second]: [&'a Entry; 3],
    repeat: &mut Repeat<'a>,
) {
    let id = operation(first);
    let between = || run.excerpt.between(first.seq, second.seq);
    let own = || between().filter(|entry| entry.actor == first.actor);
    let is_about = |entry: &Entry| operation(entry) == id || request_of(operation(entry)) == id;
    let is_interruption =
        |entry: &Entry| matches!(entry.event, Event::Crashed | Event::Vanished | Event::CutOff(_));
    let ends_delivery = |entry: &&Entry| match &entry.event {
        Event::AckLost { message } | Event::Nacked { message, .. } => message == id,
        // Before the effect, the consumer recovered from these.
        Event::EngineRefused { .. } | Event::NoAnswer(_) | Event::Unreachable { .. } => {
            is_about(entry) && entry.seq > first_effect.seq
        }
        _ => is_interruption(entry) && is_about(entry),
    };
    let is_done =
        |entry: &Entry| is_about(entry) && matches!(entry.event, Event::Acked { .. } | Event::RolledBack);
    // A consumer that takes batches also loses the messages that it was not working on.
    let in_batch = || {
        let mut holding = own().take_while(|entry| !is_done(entry));
        holding.find(|entry| is_interruption(entry)).filter(|_| run.spec.setting("together") > 1)
    };
    let moved = || {
        between()
            .find(|entry| matches!(&entry.event, Event::Rebalanced(change) if change.from == actor_of(first)))
    };
    let fault = own().find(ends_delivery).or_else(in_batch).or_else(moved);
    repeat.entries.extend(fault.into_iter().chain([second]));
    if let Some(refusal) = fault.filter(|fault| matches!(fault.event, Event::EngineRefused { .. })) {
        let next = own().find(|entry| entry.seq > refusal.seq);
        repeat.entries.extend(next.filter(|next| next.event == Event::RolledBack));
    }
    if fault.is_none() && !own().any(|entry| is_done(entry) || is_interruption(entry)) {
        let late = format!("had no acknowledgement in time and redelivered {id} to {}", actor_of(second));
        repeat.clauses.push((second, Clause::new("the broker", late)));
    }
}

/// Traces why a message reached the broker twice.
fn republished<'a>(run: CauseContext<'a>, first: &'a Entry, second: &'a Entry) -> Repeat<'a> {
    let is_forwarded = [first, second].iter().all(|copy| run.excerpt.delivery_for(copy).is_some());
    let mut repeat = if is_forwarded { trace(run, first, second) } else { Repeat::default() };
    if !repeat.entries.is_empty() {
        return repeat;
    }
    repeat.entries.push(second);
    let (Some(sent), Some(_)) = (message(first), message(second)) else { return repeat };
    if run.excerpt.delivery_for(second).is_some() && !is_forwarded {
        return repeat;
    }
    let holds_batch = is_relay(first) || actor_of(first) == PUBLISHER;
    let own = || run.excerpt.between(first.seq, second.seq).filter(|entry| entry.actor == first.actor);
    let fault = own().find(|entry| match &entry.event {
        Event::ConfirmLost { message } => *message == sent.id,
        Event::Crashed | Event::CutOff(_) | Event::EngineRefused { .. } => {
            holds_batch || entry.operation == first.operation
        }
        _ => false,
    });
    match fault {
        Some(crash) if crash.event == Event::Crashed && holds_batch => {
            repeat.entries.push(first);
            repeat
                .clauses
                .push((crash, Clause::new(actor_of(crash), "crashed before that was recorded as sent")));
        }
        Some(fault) => repeat.entries.push(fault),
        None => repeat.entries.push(first),
    }
    repeat.clauses.push((second, Clause::new(actor_of(second), format!("published {} again", sent.id))));
    repeat
}
