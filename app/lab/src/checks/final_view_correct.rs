//! Checks that the view ends with the source's latest state.

use hashbrown::HashMap;

use super::history::History;
use super::mail::{Delivery, Mail, Published, Stored, Trouble};
use super::{Check, Finding, counted};
use crate::journal::event::{Effect, Message, Record};
use crate::journal::verdict::Evidence;
use crate::spec::names::VIEW;

/// The check.
pub const CHECK: Check = Check {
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
    let is_wrong =
        |source: &&Source| !source.is_told_by(views.get(source.last.message.key.as_str()).copied());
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
            counted(usize::try_from(source.events).unwrap_or(usize::MAX), "event")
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

/// What the source said of one order.
struct Source<'a> {
    last: &'a Published,
    events: i64,
}

impl Source<'_> {
    fn is_told_by(&self, view: Option<&Record>) -> bool {
        view.is_some_and(|view| {
            view.text("status") == self.last.message.text("status")
                && view.number("version").unsigned_abs() == self.last.message.source_version()
                && view.number("steps") == self.events
        })
    }
}

fn latest(mail: &Mail) -> HashMap<&str, Source<'_>> {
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

fn words(view: Option<&Record>) -> String {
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
    let sentence = format!("At the end {} is shown as {}.", message.key, words(view));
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
        pieces.extend(both.map(told));
        pieces.push(damage);
        return pieces;
    }
    let decisive = decisive(mail, message, view);
    pieces.extend(decisive.map(told));
    let overtaken = decisive.map(|last| overtaken(mail, message, last)).unwrap_or_default();
    if !overtaken.is_empty() {
        pieces.extend(overtaken);
        pieces.push(damage);
        return pieces;
    }
    // An event that was written all the same did not fail for its version.
    let is_written = mail.applied(&message.id, VIEW).next().is_some();
    let earlier = mail.numbered_before(message).filter(|_| !is_written);
    let aside = put_aside(history, message, view);
    // If the buffer gave up, the dead letter is the reason.
    let gap = if aside.is_some() { Vec::new() } else { mail.gave_up(&message.key, None) };
    let trouble = aside.or_else(|| trouble(mail, message, decisive)).filter(|_| gap.is_empty());
    let detour = decisive.filter(|_| gap.is_empty()).and_then(|last| mail.detour(last));
    let has_reason = earlier.is_some() || trouble.is_some() || detour.is_some() || !gap.is_empty();
    pieces.extend(earlier);
    pieces.extend(trouble.and_then(|trouble| mail.passage.detour(trouble.seq)));
    pieces.extend(trouble.and_then(|trouble| acked_before(mail, trouble)).map(Trouble::evidence));
    pieces.extend(trouble.and_then(|trouble| mail.dropped_before(trouble)));
    pieces.extend(trouble.map(Trouble::evidence));
    pieces.extend(gap);
    pieces.extend(detour);
    pieces.extend(aside.and_then(|aside| late_predecessor(mail, aside)));
    pieces.extend(decisive.and_then(|last| written_over(mail, message, last)).map(told));
    let before = decisive.filter(|_| !has_reason).and_then(|last| changed_before(mail, last));
    if let Some((last, before)) = decisive.zip(before) {
        pieces.push(told(before));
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

/// How the latest state was last overwritten, if it was by an older one that had been fetched from the source.
fn replaced_by_stale_fetch(mail: &Mail, latest: &Message) -> Option<Vec<Evidence>> {
    let replaces_latest = |write: &&Stored| {
        let (replaced, written) = write.versions;
        write.row.key == latest.key
            && replaced.unsigned_abs() == latest.source_version()
            && written < replaced
    };
    mail.stale_fetch(mail.stored.iter().rfind(replaces_latest)?)
}

fn told(stored: &Stored) -> Evidence {
    let Stored { seq, actor, operation, .. } = stored;
    let sentence = match stored.effect {
        Effect::Unchanged => format!("{actor} does not apply {operation}."),
        _ => format!("{actor} applies {operation} to the view."),
    };
    Evidence { seq: *seq, sentence }
}

/// The entry by which the view came to show what it shows: an event that it lacks was turned away, or another one than the
/// latest was written last.
fn decisive<'a>(mail: &'a Mail, latest: &Message, view: Option<&Record>) -> Option<&'a Stored> {
    let writes = || mail.stored.iter().rev().filter(|row| row.row.table == VIEW && row.row.key == latest.key);
    let is_lacking = |stored: &&Stored| {
        stored.effect == Effect::Unchanged && mail.applied(&stored.operation, VIEW).next().is_none()
    };
    // Behind a status that is right, any event may be missing.
    let is_shown = view.is_some_and(|view| view.text("status") == latest.text("status"));
    let turned_away = writes().filter(is_lacking).find(|stored| is_shown || stored.operation == latest.id);
    let turned_away = turned_away.map(|last| mail.turned_away(&last.operation).unwrap_or(last));
    turned_away.or_else(|| writes().find(|stored| stored.effect != Effect::Unchanged))
}

/// The write of the latest event, where that of an older one came after it.
fn written_over<'a>(mail: &'a Mail, latest: &'a Message, last: &Stored) -> Option<&'a Stored> {
    let replaces = last.operation != latest.id && last.effect != Effect::Unchanged;
    mail.applied(&latest.id, VIEW).filter(|write| replaces && write.seq < last.seq).last()
}

/// The first two writes of an event that the view has counted twice, where all else in it is right.
fn counted_twice<'a>(mail: &'a Mail, source: &Source<'_>, view: &Record) -> Option<[&'a Stored; 2]> {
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
fn overtaken(mail: &Mail, latest: &Message, decisive: &Stored) -> Vec<Evidence> {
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
    let is_it = |delivery: &&Delivery| delivery.message == *id && delivery.seq < late.seq;
    let handed = mail.deliveries.iter().rev().find(is_it);
    let why = handed.and_then(|handed| mail.passage.detour(handed.seq));
    let in_hand = handed.filter(|handed| handed.seq < decisive.seq).map(|handed| {
        let sentence = format!("{} receives {id}.", handed.actor);
        Evidence { seq: handed.seq, sentence }
    });
    std::iter::once(late).chain(why.or(in_hand)).collect()
}

/// The last write that changed a row of the view before this entry about it.
fn changed_before<'a>(mail: &'a Mail, stored: &Stored) -> Option<&'a Stored> {
    let is_it = |other: &&Stored| {
        other.seq < stored.seq && other.row == stored.row && other.effect != Effect::Unchanged
    };
    mail.stored.iter().rev().find(is_it)
}

/// A dead-lettered or stuck event of this order that the view lacks.
fn put_aside<'a>(history: &'a History, latest: &Message, view: Option<&Record>) -> Option<&'a Trouble> {
    let mail = &history.mail;
    let is_lacking = |trouble: &&Trouble| {
        trouble.is_put_aside
            && mail.publication(&trouble.operation).is_some_and(|event| event.message.key == latest.key)
            && mail.applied(&trouble.operation, VIEW).next().is_none()
    };
    let first = is_too_early(history, latest, view).then(|| put_aside_first(history, latest)).flatten();
    first.or_else(|| last_of(mail, latest, is_lacking))
}

/// Why the predecessor of a dead-lettered event reached the view too late.
fn late_predecessor(mail: &Mail, aside: &Trouble) -> Option<Evidence> {
    let event = &mail.publication(&aside.operation)?.message;
    let is_before = |other: &&Published| {
        other.message.key == event.key && event.version.checked_sub(1) == Some(other.message.version)
    };
    let write = mail.applied(&mail.published.iter().find(is_before)?.message.id, VIEW).next()?;
    mail.detour(write).filter(|why| aside.is_too_early && (why.seq..write.seq).contains(&aside.seq))
}

/// The fault that struck the latest event, if it never reached the view; or any event of the order, if none did.
fn trouble<'a>(mail: &'a Mail, latest: &Message, decisive: Option<&Stored>) -> Option<&'a Trouble> {
    let has_come = mail.stored.iter().any(|row| row.row.table == VIEW && row.operation == latest.id);
    let is_it = |trouble: &&Trouble| match decisive {
        Some(_) => !has_come && trouble.is_break && trouble.operation == latest.id,
        None => {
            let event = mail.publication(&trouble.operation);
            !trouble.is_early_ack && event.is_some_and(|event| event.message.key == latest.key)
        }
    };
    last_of(mail, latest, is_it)
}

/// The early acknowledgement without which a crashed consumer's event would have been redelivered.
fn acked_before<'a>(mail: &'a Mail, broken_off: &'a Trouble) -> Option<&'a Trouble> {
    let is_it =
        |ack: &&Trouble| ack.is_early_ack && ack.actor == broken_off.actor && ack.seq < broken_off.seq;
    mail.troubles_of(&broken_off.operation).filter(is_it).last().filter(|_| broken_off.is_break)
}

/// The last matching fault. One on the latest event is preferred, since that event alone would make the view correct.
fn last_of<'a>(mail: &'a Mail, latest: &Message, is_it: impl Fn(&&Trouble) -> bool) -> Option<&'a Trouble> {
    let last = || mail.troubles.iter().rev();
    let own = last().find(|trouble| trouble.operation == latest.id && is_it(trouble));
    own.or_else(|| last().find(is_it))
}

/// Whether the latest event of an order was turned away because the view lacks the one before it.
fn is_too_early(history: &History, latest: &Message, view: Option<&Record>) -> bool {
    let shown = view.map_or(0, |view| view.number("version").unsigned_abs());
    let is_left = |stored: &Stored| {
        stored.row.table == VIEW && stored.operation == latest.id && stored.effect == Effect::Unchanged
    };
    latest.source_version() > shown + 1 && history.mail.stored.iter().any(is_left)
}

/// The first earlier event that was dead-lettered or stuck and never applied: later ones waited for it.
fn put_aside_first<'a>(history: &'a History, latest: &Message) -> Option<&'a Trouble> {
    let mail = &history.mail;
    let aside = mail.troubles.iter().filter(|trouble| trouble.is_put_aside).filter_map(|trouble| {
        let event = &mail.publication(&trouble.operation)?.message;
        let is_before = event.key == latest.key && event.version < latest.version;
        (is_before && mail.applied(&event.id, VIEW).next().is_none()).then_some((event.version, trouble))
    });
    aside.min_by_key(|(version, _)| *version).map(|(_, trouble)| trouble)
}
