//! Explains events that were lost, ignored, left in the outbox or acted on twice.

mod order;
mod skipped_rows;

pub(super) use order::out_of_order;

use std::cmp::Reverse;

use super::Proof;
use super::view::{begun_anew, goes_by_stamps};
use crate::checks::mail::is_relay;
use crate::journal::event::{DeadLettered, Effect, Entry, Event, Message, UNREADABLE};
use crate::spec::names::{EVENT, ORDERS, OUTBOX, PROGRESS, SHIPMENTS, STAMP, VIEW};
use crate::story::phrases::{self, field, gap, listed, mishap, number, operation, sidetrack, stored, who};
use crate::story::repeat_delivery::came_again;

/// An event got lost on its way.
pub(super) fn lost(proof: &Proof<'_>) -> Option<String> {
    match proof.first(|entry| is_in(entry, ORDERS)) {
        Some(written) => never_sent(proof, written),
        None => never_arrived(proof),
    }
}

fn never_sent(proof: &Proof<'_>, written: &Entry) -> Option<String> {
    let record = stored(written)?;
    let event = field(record.now, EVENT).unwrap_or_else(|| operation(written).to_owned());
    if let Some(passed) = skipped_rows::by_number(proof).or_else(|| skipped_rows::before_commit(proof)) {
        return Some(format!(
            "{} wrote {}, event {event} [{}].{passed} The order is there, and nobody was ever told{}.",
            who(written),
            record.row.key,
            written.seq,
            proof.at_the_end()
        ));
    }
    let mishaps = proof.mishaps();
    let is_own = |entry: &Entry| {
        stored(entry).is_some_and(|put| put.row.key == event && put.effect == Effect::Inserted)
    };
    let own_row = proof.first(|entry| is_in(entry, OUTBOX) && is_own(entry));
    if let Some(row) = own_row {
        let why = if mishaps.is_empty() {
            "Nobody looked for it there".to_owned()
        } else {
            format!("Then {}. Nobody looked into the outbox after that", listed(&mishaps))
        };
        return Some(format!(
            "{} wrote {} [{}] and put its event {event} into the outbox [{}]. {why}, and nobody was ever told{}.",
            who(written),
            record.row.key,
            written.seq,
            row.seq,
            proof.at_the_end()
        ));
    }
    if let Some(others) = unlike_others(proof).filter(|_| mishaps.is_empty()) {
        return Some(format!(
            "{} changed {} [{}] and {others}. So nobody was ever told of {event}{}.",
            who(written),
            record.row.key,
            written.seq,
            proof.at_the_end()
        ));
    }
    let why = if mishaps.is_empty() {
        let passed = published(proof).map(|(entry, message)| {
            format!(
                " {} published {} and went on [{}]: the event of {} was passed over.",
                who(entry),
                message.id,
                entry.seq,
                record.row.key
            )
        });
        passed.unwrap_or_else(|| " Nobody sent its event after that.".to_owned())
    } else {
        let then = proof.entries.iter().find_map(|entry| phrases::unheard_commit(entry));
        let then = then.unwrap_or_else(|| ", and nothing was left that would have sent its event".to_owned());
        format!("{}{then}.", around(proof, written).join("."))
    };
    Some(format!(
        "{} wrote {}, event {event} [{}].{why} The order is there, and nobody was ever told{}.",
        who(written),
        record.row.key,
        written.seq,
        proof.at_the_end()
    ))
}

/// What went wrong before a write and after it, each as a sentence without its end. What comes after a row that nobody can
/// read, or after a slot is dropped, may be written later, and waits all the same.
fn around(proof: &Proof<'_>, written: &Entry) -> Vec<String> {
    let parts = [("Before that,", true), ("Then", false)].map(|(when, is_before)| {
        let is_then = |entry: &Entry| (entry.seq < written.seq) == is_before;
        let mishaps = proof
            .told(|entry| phrases::mishap_words(entry).or_else(|| gave_up(entry)).filter(|_| is_then(entry)));
        (!mishaps.is_empty()).then(|| format!(" {when} {}", listed(&mishaps)))
    });
    parts.into_iter().flatten().collect()
}

/// Evidence of a lost event has the end of an operation only where its attempts had run out.
fn gave_up(entry: &Entry) -> Option<String> {
    matches!(entry.event, Event::OperationEnded { .. })
        .then(|| format!("{} gave up when its attempts had run out", who(entry)))
}

/// What the writer of a change left out and others do: then it was no bad luck.
fn unlike_others(proof: &Proof<'_>) -> Option<String> {
    if let Some(put) = proof.first(|entry| is_in(entry, OUTBOX)) {
        let (other, event) = (who(put), &stored(put)?.row.key);
        return Some(format!("put nothing into the outbox, where {other} had put {event} [{}]", put.seq));
    }
    // What a relay publishes says nothing about writers.
    let (sent, message) = published(proof).filter(|(sent, _)| !is_relay(sent))?;
    Some(format!("published nothing, unlike {}, which published {} [{}]", who(sent), message.id, sent.seq))
}

fn never_arrived(proof: &Proof<'_>) -> Option<String> {
    let (sent, message) = latest_published(proof)?;
    let anew = begun_anew(proof, message);
    let delivered = proof.first(|entry| matches!(entry.event, Event::Delivered { .. }));
    let handed =
        delivered.map_or_else(String::new, |entry| format!(" and handed to {} [{}]", who(entry), entry.seq));
    let left = proof
        .last(|entry| is_in(entry, VIEW) && stored(entry).is_some_and(|s| s.effect == Effect::Unchanged));
    let told = |entry: &Entry| {
        let is_left = left.is_some_and(|left| left.seq == entry.seq);
        let words = || {
            format!(
                "{} {}, and left the view as it was [{}]",
                who(entry),
                why_left(proof, message),
                entry.seq
            )
        };
        let gap = || Some(format!("{} [{}]", gap(entry, &proof.entries)?, entry.seq));
        // An early acknowledgement did no harm where the message was handled after it all the same.
        let is_handled =
            |left: &Entry| left.actor == entry.actor && left.seq > entry.seq && operation(left) == message.id;
        mishap(entry)
            .filter(|_| !(matches!(entry.event, Event::Acked { .. }) && left.is_some_and(is_handled)))
            .or_else(|| sidetrack(entry, &message.id))
            .or_else(gap)
            .or_else(|| found_late(entry))
            .or_else(|| is_left.then(words))
    };
    let why: Vec<(u64, String)> =
        proof.entries.iter().filter_map(|entry| Some((entry.seq, told(entry)?))).collect();
    // Some of it may have come before the delivery that is told.
    let is_after = why.first().is_some_and(|(seq, _)| *seq > delivered.map_or(sent.seq, |entry| entry.seq));
    let then = if is_after { "Then" } else { "On the way" };
    let why: Vec<String> = why.into_iter().map(|(_, words)| words).collect();
    let why = if why.is_empty() { String::new() } else { format!(" {then} {}.", listed(&why)) };
    Some(format!(
        "{} was published [{}]{handed}.{anew}{why} What it said is in no view{}.",
        message.id,
        sent.seq,
        proof.at_the_end()
    ))
}

/// That somebody looked before it wrote, and then did not write.
fn found_late(entry: &Entry) -> Option<String> {
    let Event::Looked { found: Some(found), .. } = &entry.event else { return None };
    let version = number(found, "version")?;
    Some(format!(
        "{} found the view at version {version} already, and wrote nothing [{}]",
        who(entry),
        entry.seq
    ))
}

/// Why an event was not brought into the view, as far as the evidence tells.
fn why_left(proof: &Proof<'_>, message: &Message) -> String {
    let ahead = proof
        .first(|entry| is_in(entry, VIEW) && stored(entry).is_some_and(|s| s.effect != Effect::Unchanged));
    let Some((seq, now)) = ahead.and_then(|entry| Some((entry.seq, stored(entry)?.now))) else {
        // What could not be read never came to the view.
        let says_so = |entry: &Entry| match &entry.event {
            Event::Nacked { reason, .. } | Event::DeadLettered(DeadLettered { reason, .. }) => {
                !phrases::put_aside_as(reason).is_empty() && reason != UNREADABLE
            }
            _ => is_in(entry, crate::spec::names::BUFFER),
        };
        let is_early = proof.first(says_so).is_some();
        return if is_early { "found it too early" } else { "took it for too old or too early" }.to_owned();
    };
    let version = number(now, "version").unwrap_or_default();
    // Who goes by time stamps looks at no version.
    let own = if goes_by_stamps(proof) { message.version } else { message.source_version() };
    if version.unsigned_abs() >= own {
        // Where the buffer gave up, that write is cited, and more may have followed it.
        let more = if proof.first(|entry| gap(entry, &proof.entries).is_some()).is_some() {
            " or later"
        } else {
            ""
        };
        return format!("found the view at version {version}{more} already [{seq}]");
    }
    let (stamp, own) = (number(now, STAMP).unwrap_or_default(), message.number(STAMP));
    let clock = if stamp == own { "the same time stamp:" } else { "a later time stamp than its own:" };
    let against = if stamp == own { String::new() } else { format!(" against {own}") };
    format!("found version {version} in the view, with {clock} {stamp}{against} [{seq}]")
}

/// An event was handed out and left aside.
pub(super) fn left_aside(proof: &Proof<'_>) -> Option<String> {
    let (sent, message) = published(proof)?;
    let handed = proof.first(|entry| matches!(entry.event, Event::Delivered { .. }));
    let told = |entry: &Entry| mishap(entry).or_else(|| sidetrack(entry, &message.id));
    let is_before = |entry: &Entry| handed.is_some_and(|handed| entry.seq < handed.seq);
    let [before, after] = [true, false].map(|is_it| {
        let part = proof.entries.iter().filter(|entry| is_before(entry) == is_it);
        part.filter_map(|entry| told(entry)).collect::<Vec<String>>()
    });
    let handed = match handed {
        None => ".".to_owned(),
        Some(handed) if before.is_empty() => format!(" and handed to {} [{}].", who(handed), handed.seq),
        Some(handed) => {
            format!(". Then {}, and {} was handed it [{}].", listed(&before), who(handed), handed.seq)
        }
    };
    let after = if after.is_empty() { String::new() } else { format!(" Then {}.", listed(&after)) };
    let left = proof.first(|entry| is_in(entry, PROGRESS));
    let end = if left.is_some() { ": the order of events was kept by dropping one" } else { "" };
    let left = left.map_or_else(String::new, |entry| {
        format!(
            " {} knew of that version of {} or a later one by then, and left it aside [{}].",
            who(entry),
            message.key,
            entry.seq
        )
    });
    Some(format!(
        "{} was published [{}]{handed}{after}{left} Nobody has acted upon it{}{end}.",
        message.id,
        sent.seq,
        proof.at_the_end()
    ))
}

/// Rows of the outbox wait in the end.
pub(super) fn not_drained(proof: &Proof<'_>) -> Option<String> {
    if let Some((passed, (_, put))) = skipped_rows::by_number(proof).zip(skipped_rows::same_number(proof)) {
        return Some(format!(
            "{} put {} into the outbox.{passed} When everything was quiet it was still waiting there{}.",
            who(put),
            stored(put)?.row.key,
            proof.at_the_end()
        ));
    }
    let is_put = |entry: &Entry| stored(entry).is_some_and(|put| put.effect == Effect::Inserted);
    let put = proof.first(|entry| is_in(entry, OUTBOX) && is_put(entry))?;
    let passed = skipped_rows::before_commit(proof);
    let has_passed = passed.is_some();
    let mut why = passed.unwrap_or_else(|| around(proof, put).into_iter().map(|part| part + ".").collect());
    if let Some((sent, message)) = published(proof).filter(|_| !has_passed) {
        why += &format!(" {} got as far as {} [{}].", who(sent), message.id, sent.seq);
    }
    Some(format!(
        "{} put {} into the outbox [{}].{why} When everything was quiet it was still waiting there{}.",
        who(put),
        stored(put)?.row.key,
        put.seq,
        proof.at_the_end()
    ))
}

/// Somebody acted upon one event twice.
pub(super) fn acted_twice(proof: &Proof<'_>) -> Option<String> {
    let acts = proof.all(|entry| is_in(entry, SHIPMENTS));
    let [first, .., again] = acts.as_slice() else { return None };
    let id = event_of(first)?;
    let (before, then) = came_again(&proof.entries, &id, first, again);
    let shipments = match proof.end().map(|end| &end.event) {
        Some(Event::FinalRead { records, .. }) => records
            .iter()
            .filter(|record| record.row.table == SHIPMENTS && record.text("event") == id)
            .count(),
        _ => 0,
    };
    let more = if shipments > 2 { ", and in the end they had been sent more than twice" } else { "" };
    Some(format!(
        "{before}{} sent the goods for {id} [{}]. {then} sent them again [{}]: nothing remembered the first time{more}{}.",
        who(first),
        first.seq,
        again.seq,
        proof.at_the_end()
    ))
}

fn event_of(entry: &Entry) -> Option<String> {
    field(stored(entry)?.now, EVENT)
}

fn is_in(entry: &Entry, table: &str) -> bool {
    stored(entry).is_some_and(|record| record.row.table == table)
}

fn published<'a>(proof: &'a Proof<'_>) -> Option<(&'a Entry, &'a Message)> {
    publications(proof).next()
}

/// An earlier event is evidence where it had the version of this one.
fn latest_published<'a>(proof: &'a Proof<'_>) -> Option<(&'a Entry, &'a Message)> {
    publications(proof).min_by_key(|(_, message)| Reverse(message.version))
}

fn publications<'a>(proof: &'a Proof<'_>) -> impl Iterator<Item = (&'a Entry, &'a Message)> {
    proof.entries.iter().filter_map(|entry| match &entry.event {
        Event::Published { message, .. } => Some((*entry, message)),
        _ => None,
    })
}
