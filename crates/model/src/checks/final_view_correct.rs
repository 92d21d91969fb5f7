//! Checks that the view ends with the source's latest state.

use hashbrown::HashMap;
use text::counted;

use super::history::History;
use super::mail::{Delivery, MessageHistory, ObservedFault, Published, RecordWrite};
use super::{Check, Finding};
use crate::journal::event::{Effect, Message, Record};
use crate::journal::verdict::Evidence;
use crate::spec::names::VIEW;

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "final-view-correct",
    title: "Final view correct",
    breach: "wrong view",
    rule: "At the end, each order's row in the view has the status and version of its latest event, and has counted every event once.",
    judge,
};

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let latest = latest(mail);
    let views: HashMap<&str, &Record> =
        mail.table(VIEW).map(|record| (record.row.key.as_str(), record)).collect();
    // Before quiescence a view may be behind without being wrong.
    let is_wrong = |source: &&Source| !source.matches(views.get(source.last.message.key.as_str()).copied());
    let mut wrong: Vec<&Source> =
        latest.values().filter(|_| history.final_seq.is_some()).filter(is_wrong).collect();
    wrong.sort_unstable_by_key(|source| &source.last.message.key);
    let found = match wrong.first() {
        None => format!("{} shown correctly", counted(latest.len(), "order")),
        Some(source) => {
            let key = &source.last.message.key;
            let latest = &source.last.message;
            match views.get(key.as_str()) {
                None => format!("{key} is missing from the view"),
                Some(view) if view.text("status") != latest.text("status") => {
                    format!("{key} shows {} instead of {}", view.text("status"), latest.text("status"))
                }
                Some(view) if view.number("steps") != source.events => {
                    format!(
                        "{key} has an event count of {} instead of {}",
                        view.number("steps"),
                        source.events
                    )
                }
                Some(view) => format!(
                    "{key} shows version {} instead of {}",
                    view.number("version"),
                    latest.source_version()
                ),
            }
        }
    };
    let expected = match wrong.first() {
        None => "every order shown correctly".into(),
        Some(source) => format!(
            "{} shown as {}, version {}, with {} counted",
            source.last.message.key,
            source.last.message.text("status"),
            source.last.message.source_version(),
            counted(source.events, "event")
        ),
    };
    Finding {
        expected,
        found,
        count: wrong.len() as u64,
        evidence: wrong
            .first()
            .map(|source| evidence(history, source, views.get(source.last.message.key.as_str()).copied()))
            .unwrap_or_default(),
    }
}

/// The published events of one order.
struct Source<'a> {
    last: &'a Published,
    events: i64,
}

impl Source<'_> {
    fn matches(&self, view: Option<&Record>) -> bool {
        view.is_some_and(|view| {
            view.text("status") == self.last.message.text("status")
                && view.number("version").unsigned_abs() == self.last.message.source_version()
                && view.number("steps") == self.events
        })
    }
}

fn latest(mail: &MessageHistory) -> HashMap<&str, Source<'_>> {
    let mut latest: HashMap<&str, Source<'_>> = HashMap::new();
    for published in &mail.published {
        let source =
            latest.entry(published.message.key.as_str()).or_insert(Source { last: published, events: 0 });
        source.events += 1;
        if published.message.version > source.last.message.version {
            source.last = published;
        }
    }
    latest
}

fn describe_view(view: Option<&Record>) -> String {
    view.map_or_else(
        || "nothing: it has no row".into(),
        |view| {
            format!(
                "{}, version {}, with {} counted",
                view.text("status"),
                view.number("version"),
                counted(usize::try_from(view.number("steps")).unwrap_or_default(), "event")
            )
        },
    )
}

fn evidence(history: &History, source: &Source<'_>, view: Option<&Record>) -> Vec<Evidence> {
    let (mail, message) = (&history.mail, &source.last.message);
    let sentence = format!(
        "{} is published: {} is {}, version {}.",
        message.id,
        message.key,
        message.text("status"),
        message.source_version()
    );
    let mut pieces = vec![Evidence { seq: source.last.seq, sentence }];
    let sentence = format!("At the end {} is shown as {}.", message.key, describe_view(view));
    let damage = Evidence { seq: history.seq_of(VIEW, &message.key), sentence };
    if let Some(stale) = replaced_by_stale_fetch(mail, message) {
        pieces.extend(stale.into_iter().chain([damage]));
        return pieces;
    }
    // An event that was never delivered cannot have been applied late or overwritten.
    if let Some(blocked) = mail.blocked(source.last) {
        pieces.extend(mail.passage.detour(blocked.seq));
        pieces.extend([blocked, damage]);
        return pieces;
    }
    if let Some(both) = view.and_then(|view| counted_twice(mail, source, view)) {
        pieces.extend(both.map(describe_write));
        pieces.push(damage);
        return pieces;
    }
    let decisive = decisive(mail, message, view);
    pieces.extend(decisive.map(describe_write));
    let overtaken = decisive.map(|last| overtaken(mail, message, last)).unwrap_or_default();
    if !overtaken.is_empty() {
        pieces.extend(overtaken);
        pieces.push(damage);
        return pieces;
    }
    // An event that was written at some point was not rejected for its version.
    let is_written = mail.applied(&message.id, VIEW).next().is_some();
    let earlier = mail.numbered_before(message).filter(|_| !is_written);
    let aside = dead_or_stuck(history, message, view);
    // If the buffer gave up, the dead letter is the reason.
    let gap = if aside.is_some() { Vec::new() } else { mail.gave_up(&message.key, None) };
    let fault = aside.or_else(|| blocking_fault(mail, message, decisive)).filter(|_| gap.is_empty());
    let detour = decisive.filter(|_| gap.is_empty()).and_then(|last| mail.detour(last));
    let has_reason = earlier.is_some() || fault.is_some() || detour.is_some() || !gap.is_empty();
    pieces.extend(earlier);
    pieces.extend(fault.and_then(|fault| mail.passage.detour(fault.seq)));
    pieces.extend(fault.and_then(|fault| acked_before(mail, fault)).map(ObservedFault::evidence));
    pieces.extend(fault.and_then(|fault| mail.dropped_before(fault)));
    pieces.extend(fault.map(ObservedFault::evidence));
    pieces.extend(gap);
    pieces.extend(detour);
    pieces.extend(aside.and_then(|aside| late_predecessor(mail, aside)));
    pieces.extend(decisive.and_then(|last| written_over(mail, message, last)).map(describe_write));
    let before = decisive.filter(|_| !has_reason).and_then(|last| changed_before(mail, last));
    if let Some((last, before)) = decisive.zip(before) {
        pieces.push(describe_write(before));
        pieces.extend(last.look_before(before));
    }
    for stored in decisive.into_iter().chain(before) {
        pieces.extend(mail.delivery_before(stored).map(|delivery| {
            let sentence = format!("{} receives {}.", delivery.actor, delivery.message);
            Evidence { seq: delivery.seq, sentence }
        }));
    }
    pieces.push(damage);
    pieces
}

/// Returns evidence if the latest state was last overwritten by an older one that had been fetched from the source.
fn replaced_by_stale_fetch(mail: &MessageHistory, latest: &Message) -> Option<Vec<Evidence>> {
    let replaces_latest = |write: &&RecordWrite| {
        let (replaced, written) = write.versions;
        write.row.key == latest.key
            && replaced.unsigned_abs() == latest.source_version()
            && written < replaced
    };
    mail.stale_fetch(mail.stored.iter().rfind(replaces_latest)?)
}

fn describe_write(stored: &RecordWrite) -> Evidence {
    let RecordWrite { seq, actor, operation, .. } = stored;
    let sentence = match stored.effect {
        Effect::Unchanged => format!("{actor} does not apply {operation}."),
        _ => format!("{actor} applies {operation} to the view."),
    };
    Evidence { seq: *seq, sentence }
}

/// Returns the write that made the view wrong: it discarded an event that the view lacks, or it applied an older event
/// last.
fn decisive<'a>(
    mail: &'a MessageHistory,
    latest: &Message,
    view: Option<&Record>,
) -> Option<&'a RecordWrite> {
    let writes = || mail.stored.iter().rev().filter(|row| row.row.table == VIEW && row.row.key == latest.key);
    let is_lacking = |stored: &&RecordWrite| {
        stored.effect == Effect::Unchanged && mail.applied(&stored.operation, VIEW).next().is_none()
    };
    // If the status is right, any event may be the missing one.
    let is_shown = view.is_some_and(|view| view.text("status") == latest.text("status"));
    let turned_away = writes().filter(is_lacking).find(|stored| is_shown || stored.operation == latest.id);
    let turned_away = turned_away.map(|last| mail.turned_away(&last.operation).unwrap_or(last));
    turned_away.or_else(|| writes().find(|stored| stored.effect != Effect::Unchanged))
}

/// Returns the write of the latest event, if an older event was written after it.
fn written_over<'a>(
    mail: &'a MessageHistory,
    latest: &'a Message,
    last: &RecordWrite,
) -> Option<&'a RecordWrite> {
    let replaces = last.operation != latest.id && last.effect != Effect::Unchanged;
    mail.applied(&latest.id, VIEW).filter(|write| replaces && write.seq < last.seq).last()
}

/// Returns the first two writes of an event that the view counted twice, if the view is otherwise right.
fn counted_twice<'a>(
    mail: &'a MessageHistory,
    source: &Source<'_>,
    view: &Record,
) -> Option<[&'a RecordWrite; 2]> {
    let latest = &source.last.message;
    let is_right = view.text("status") == latest.text("status")
        && view.number("version").unsigned_abs() == latest.source_version()
        && view.number("steps") > source.events;
    let mut of_order = mail.published.iter().filter(|event| is_right && event.message.key == latest.key);
    of_order.find_map(|event| {
        let mut writes = mail.applied(&event.message.id, VIEW);
        Some([writes.next()?, writes.next()?])
    })
}

/// For an event that is missing although the view shows the latest: the read that found a later version, and what
/// delayed the event.
fn overtaken(mail: &MessageHistory, latest: &Message, decisive: &RecordWrite) -> Vec<Evidence> {
    let is_lacking = |event: &&Published| {
        event.message.key == latest.key && mail.applied(&event.message.id, VIEW).next().is_none()
    };
    let found = mail.published.iter().filter(is_lacking).filter_map(|event| {
        let id = &event.message.id;
        Some((id, mail.found_late(id)?))
    });
    let is_shown = decisive.operation == latest.id && decisive.effect != Effect::Unchanged;
    let first = found.min_by_key(|(_, late)| late.seq).filter(|_| is_shown);
    let Some((id, late)) = first else { return Vec::new() };
    let is_match = |delivery: &&Delivery| delivery.message == *id && delivery.seq < late.seq;
    let last_delivery = mail.deliveries.iter().rev().find(is_match);
    let why = last_delivery.and_then(|last_delivery| mail.passage.detour(last_delivery.seq));
    let received =
        last_delivery.filter(|last_delivery| last_delivery.seq < decisive.seq).map(|last_delivery| {
            let sentence = format!("{} receives {id}.", last_delivery.actor);
            Evidence { seq: last_delivery.seq, sentence }
        });
    std::iter::once(late).chain(why.or(received)).collect()
}

/// Returns the last write that changed the same row of the view before this one.
fn changed_before<'a>(mail: &'a MessageHistory, stored: &RecordWrite) -> Option<&'a RecordWrite> {
    let is_match = |other: &&RecordWrite| {
        other.seq < stored.seq && other.row == stored.row && other.effect != Effect::Unchanged
    };
    mail.stored.iter().rev().find(is_match)
}

/// A dead-lettered or stuck event of this order that the view lacks.
fn dead_or_stuck<'a>(
    history: &'a History,
    latest: &Message,
    view: Option<&Record>,
) -> Option<&'a ObservedFault> {
    let mail = &history.mail;
    let is_lacking = |fault: &&ObservedFault| {
        fault.is_put_aside
            && mail.publication(&fault.operation).is_some_and(|event| event.message.key == latest.key)
            && mail.applied(&fault.operation, VIEW).next().is_none()
    };
    let first = is_too_early(history, latest, view).then(|| first_dead_or_stuck(history, latest)).flatten();
    first.or_else(|| last_of(mail, latest, is_lacking))
}

/// Returns why the predecessor of a dead-lettered event reached the view too late.
fn late_predecessor(mail: &MessageHistory, aside: &ObservedFault) -> Option<Evidence> {
    let event = &mail.publication(&aside.operation)?.message;
    let is_before = |other: &&Published| {
        other.message.key == event.key && event.version.checked_sub(1) == Some(other.message.version)
    };
    let write = mail.applied(&mail.published.iter().find(is_before)?.message.id, VIEW).next()?;
    mail.detour(write).filter(|why| aside.is_too_early && (why.seq..write.seq).contains(&aside.seq))
}

/// The fault that struck the latest event, if it never reached the view; or any event of the order, if none did.
fn blocking_fault<'a>(
    mail: &'a MessageHistory,
    latest: &Message,
    decisive: Option<&RecordWrite>,
) -> Option<&'a ObservedFault> {
    let has_come = mail.stored.iter().any(|row| row.row.table == VIEW && row.operation == latest.id);
    let is_match = |fault: &&ObservedFault| match decisive {
        Some(_) => !has_come && fault.is_break && fault.operation == latest.id,
        None => {
            let event = mail.publication(&fault.operation);
            !fault.is_early_ack && event.is_some_and(|event| event.message.key == latest.key)
        }
    };
    last_of(mail, latest, is_match)
}

/// The early acknowledgement without which a crashed consumer's event would have been redelivered.
fn acked_before<'a>(mail: &'a MessageHistory, interruption: &'a ObservedFault) -> Option<&'a ObservedFault> {
    let is_match = |ack: &&ObservedFault| {
        ack.is_early_ack && ack.actor == interruption.actor && ack.seq < interruption.seq
    };
    mail.troubles_of(&interruption.operation).filter(is_match).last().filter(|_| interruption.is_break)
}

/// The last matching fault. One on the latest event is preferred, since that event alone would make the view correct.
fn last_of<'a>(
    mail: &'a MessageHistory,
    latest: &Message,
    is_match: impl Fn(&&ObservedFault) -> bool,
) -> Option<&'a ObservedFault> {
    let last = || mail.troubles.iter().rev();
    let own = last().find(|fault| fault.operation == latest.id && is_match(fault));
    own.or_else(|| last().find(is_match))
}

/// Whether an order's latest event was rejected because the view lacks its predecessor.
fn is_too_early(history: &History, latest: &Message, view: Option<&Record>) -> bool {
    let shown = view.map_or(0, |view| view.number("version").unsigned_abs());
    let is_left = |stored: &RecordWrite| {
        stored.row.table == VIEW && stored.operation == latest.id && stored.effect == Effect::Unchanged
    };
    latest.source_version() > shown + 1 && history.mail.stored.iter().any(is_left)
}

/// The first earlier event that was dead-lettered or stuck and never applied: later ones waited for it.
fn first_dead_or_stuck<'a>(history: &'a History, latest: &Message) -> Option<&'a ObservedFault> {
    let mail = &history.mail;
    let aside = mail.troubles.iter().filter(|fault| fault.is_put_aside).filter_map(|fault| {
        let event = &mail.publication(&fault.operation)?.message;
        let is_before = event.key == latest.key && event.version < latest.version;
        (is_before && mail.applied(&event.id, VIEW).next().is_none()).then_some((event.version, fault))
    });
    aside.min_by_key(|(version, _)| *version).map(|(_, fault)| fault)
}
