//! Words a step of a cause with what the entries around it add, such as "again" or "overwrote".

use super::steps::previous_write;
use super::{CauseContext, repeats};
use crate::explanation::clause::{Clause, name};
use crate::explanation::phrases::{
    actor_of, compares_stamps, fetched, field, message, number, operation, stored, wrote,
};
use crate::journal::event::{Effect, Entry, Event, Fields};
use crate::spec::names::{BUFFER, EVENT, OUTBOX, VIEW, WAITS};

/// Returns an entry's clause, extended with what the other steps show.
pub(super) fn in_context(run: CauseContext<'_>, entry: &Entry, steps: &[&Entry]) -> Option<Clause> {
    let actor = actor_of(entry);
    if let (Some(write), Some(lost)) = (wrote(entry), run.excerpt.overwritten_by(entry))
        && steps.iter().any(|step| step.seq == lost.seq)
    {
        let (other, row) = (actor_of(lost), name(write.row));
        return Some(Clause::new(
            actor,
            format!("overwrote {other}'s write, setting {row} to {}", write.amount),
        ));
    }
    if run.excerpt.fetch_for(entry).is_some() {
        return Some(Clause::new(actor, wrote_fetched(entry, steps)?));
    }
    let earlier = || steps.iter().filter(|step| step.seq < entry.seq);
    let id = operation(entry);
    let is_buffered = |step: &&Entry| {
        stored(step).is_some_and(|it| it.row.table == BUFFER && field(it.now, EVENT).as_deref() == Some(id))
    };
    let mut clause = Clause::of(entry, run.spec);
    let suffix = match &entry.event {
        // The checks cite these three only if the key had expired, the ack came first, or the relays had stopped.
        Event::CallAnswered { status: 201, replayed: false, .. } => {
            return Some(Clause::new("the provider", "no longer knew the key and charged again"));
        }
        Event::Acked { .. } => " before processing it".to_owned(),
        Event::Stored { row, effect: Effect::Updated, now, .. }
            if row.table == OUTBOX && field(now, "state").as_deref() == Some(WAITS) =>
        {
            " after the relay's last poll".to_owned()
        }
        Event::Stored { row, effect: Effect::Unchanged, .. } if row.table == VIEW => {
            why_not_applied(run, entry).unwrap_or_default().to_owned()
        }
        Event::Stored { row, now, .. }
            if row.table == VIEW && skips_versions(now) && earlier().any(is_buffered) =>
        {
            " without waiting for its predecessor".to_owned()
        }
        Event::Looked { row, found: Some(found) } if row.table == VIEW && is_skipped(run, entry) => {
            let version = number(found, "version")?;
            return Some(Clause::new(
                actor,
                format!("skipped {id} because the view was at version {version}"),
            ));
        }
        Event::Paused { .. } | Event::Crashed
            if !id.is_empty() && earlier().all(|step| step.actor != entry.actor) =>
        {
            format!(" while handling {id}")
        }
        Event::Published { .. } if is_republished(run, entry) => " again".to_owned(),
        event
            if repeats::is_effect(entry) && wrote(entry).is_none()
                || matches!(event, Event::Called { .. }) =>
        {
            let own = &clause.as_ref()?.predicate;
            let is_repeat =
                earlier().filter_map(|step| Clause::of(step, run.spec)).any(|it| it.predicate == *own);
            if is_repeat { " again" } else { "" }.to_owned()
        }
        _ => String::new(),
    };
    clause.as_mut()?.predicate += &suffix;
    clause
}

/// Describes a write of a state that was fetched from the source, which may differ from the state of the current event.
fn wrote_fetched(entry: &Entry, steps: &[&Entry]) -> Option<String> {
    let write = stored(entry)?;
    let (order, status) = (&write.row.key, field(write.now, "status")?);
    Some(if number(write.now, "previous_version") > number(write.now, "version") {
        format!("overwrote {order} with the older state, {status}")
    } else if steps.iter().any(|step| fetched(step).is_some()) {
        format!("wrote {status} to the view")
    } else {
        format!("wrote the fetched state for {}", operation(entry))
    })
}

/// Whether a write raised the view's version by more than one.
fn skips_versions(now: &Fields) -> bool {
    number(now, "version") > number(now, "previous_version").map(|before| before.saturating_add(1))
}

/// Returns why a write that compares versions left the view unchanged. Only a scheduled run shows what the view held.
fn why_not_applied<'a>(run: CauseContext<'a>, write: &'a Entry) -> Option<&'static str> {
    let version = message(run.excerpt.delivery_for(write)?)?.source_version();
    let shown = previous_write(run, write).and_then(|before| number(stored(before)?.now, "version"));
    let shown = shown.unwrap_or_default().unsigned_abs();
    let reason = match version.checked_sub(shown) {
        None | Some(0) => " because its version was not higher",
        Some(1) => return None,
        Some(_) => " because an earlier version was missing",
    };
    (run.spec.is_scheduled() && !compares_stamps(write)).then_some(reason)
}

/// Whether a consumer acknowledged its message right after this read, without writing.
fn is_skipped(run: CauseContext<'_>, row_read: &Entry) -> bool {
    let mut later = run.excerpt.between(row_read.seq, u64::MAX);
    let next = later.find(|entry| entry.actor == row_read.actor && entry.step.is_some());
    next.is_some_and(|next| matches!(next.event, Event::Acked { .. } | Event::AckLost { .. }))
}

/// Whether the same actor had published this message before.
pub(super) fn is_republished(run: CauseContext<'_>, copy: &Entry) -> bool {
    let id = |entry| message(entry).map(|message| &message.id);
    run.excerpt
        .own_before(copy)
        .any(|first| matches!(first.event, Event::Published { .. }) && id(first) == id(copy))
}
