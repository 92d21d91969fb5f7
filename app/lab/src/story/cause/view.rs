//! Explains a view that went back, ended wrong or applied an event twice.

mod dead_letters;
mod order;

use std::cmp::{Ordering, Reverse};

use self::dead_letters::{is_last_attempt, is_put_aside, late_predecessor};
use super::Proof;
use crate::journal::event::{Effect, Entry, Event, Message, Record};
use crate::spec::names::{BUFFER, STAMP, VIEW};
use crate::story::phrases::{
    capitalised, detour, field, gap, listed, mishap, mishap_words, number, operation, stored, unread, who,
};
use crate::story::repeat_delivery::{came_again, in_hand};

/// Why an older event looked newer.
const BEGUN_ANEW: &str =
    " Their source had begun to number anew in between, so the older event had the higher version.";
/// How a statement looks that goes by time stamps.
const COMPARED: &str = "stamp_us < ";

/// A newer version was replaced by an older one.
pub(super) fn went_back(proof: &Proof<'_>) -> Option<String> {
    let older = proof.last(is_view)?;
    let record = stored(older)?;
    let (version, previous) = (field(record.now, "version")?, field(record.now, "previous_version")?);
    let newer = proof.first(|entry| is_view(entry) && entry.seq < older.seq);
    let start = match newer {
        Some(newer) => format!(
            "{} wrote {} into the view of {}, version {previous} [{}].",
            who(newer),
            operation(newer),
            record.row.key,
            newer.seq
        ),
        None => format!("The view of {} had come to version {previous} [{}].", record.row.key, older.seq),
    };
    let handed = delivery(proof, operation(older));
    let newer_handed = newer.and_then(|newer| delivery(proof, operation(newer)));
    let was_first = handed.zip(newer_handed).is_some_and(|(older, newer)| older.seq < newer.seq);
    let late = match (was_first, newer) {
        (true, _) => "had come first but took longer",
        (false, Some(_)) => "came late",
        // In a live run the newer write may be written down after this one: then nothing shows which came first.
        (false, None) => "was older than that",
    };
    let handed = handed.map(|entry| format!("handed to {} [{}]", who(entry), entry.seq));
    let way: Vec<String> = way(proof, older).into_iter().chain(handed).collect();
    let way = if way.is_empty() { String::new() } else { format!(", {},", way.join(" and which was ")) };
    // Who looks before it writes had it in hand all the time.
    let is_own_look =
        |entry: &Entry| entry.actor == older.actor && matches!(entry.event, Event::Looked { .. });
    if let Some(look) = proof.first(is_own_look) {
        return Some(format!(
            "{start} {} had looked before that [{}], when {} was newer than what stood there. Now it wrote its version {version} over it [{}]: the view went back to what was true before.",
            who(older),
            look.seq,
            operation(older),
            older.seq
        ));
    }
    let apart = newer.and_then(|newer| apart(proof, operation(newer), operation(older))).unwrap_or_default();
    let has_higher = version > previous
        && published(proof).is_some_and(|(_, message)| !begun_anew(proof, message).is_empty());
    let anew = if has_higher { BEGUN_ANEW } else { "" };
    let clocks =
        newer.filter(|_| goes_by_stamps(proof)).and_then(|newer| clocks(newer, older)).unwrap_or_default();
    Some(format!(
        "{start} {}{}{way} {late}, and {} wrote its version {version} over it [{}]: the view went back to what was true before.{anew}{clocks}{apart}",
        if was_first { "" } else { "Then " },
        operation(older),
        who(older),
        older.seq
    ))
}

/// In the end the view shows something else than the source said last.
pub(super) fn wrong_in_the_end(proof: &Proof<'_>) -> Option<String> {
    let (seq, message) = published(proof)?;
    let end = proof.end()?;
    let view = match &end.event {
        Event::FinalRead { records, .. } => {
            records.iter().find(|record| record.row.table == VIEW && record.row.key == message.key)
        }
        _ => None,
    };
    let shown = shown(proof, view, message);
    if let Some(blocked) = held_up(proof, seq, message) {
        return Some(format!(
            "The latest event of {} is {}, version {} [{seq}]. It was never handed out: {blocked}. In the end the view {shown} [{}].",
            message.key,
            message.id,
            message.source_version(),
            end.seq
        ));
    }
    // What went wrong with the event that was written last is told beside it.
    let is_of_latest = |entry: &Entry| operation(entry) == message.id;
    let has_come = proof.last(is_view).is_some_and(is_of_latest);
    let is_break = |entry: &Entry| matches!(entry.event, Event::Crashed | Event::CutOff(_));
    let is_loss = |entry: &Entry| is_break(entry) || matches!(entry.event, Event::Acked { .. });
    let is_why = |entry: &Entry| {
        is_put_aside(entry)
            || is_last_attempt(proof, entry)
            || !has_come && is_loss(entry) && is_of_latest(entry)
    };
    let aside = proof.told(|entry| {
        let words = mishap_words(entry).filter(|_| is_why(entry));
        words.or_else(|| unread(entry)).or_else(|| late_predecessor(proof, entry))
    });
    let but = if aside.is_empty() { "But what" } else { "What" };
    let is_letter = proof
        .first(|entry| matches!(&entry.event, Event::DeadLettered(letter) if letter.message == message.id))
        .is_some();
    // What was put aside is reason enough where the latest event is there, or is that one and waited in vain.
    let is_said = !aside.is_empty() && view.is_some_and(|view| is_latest(view, message))
        || is_letter && proof.first(|entry| late_predecessor(proof, entry).is_some()).is_some();
    let written = proof.last(is_view).filter(|_| !is_said).map(|entry| {
        too_early(proof, entry, message)
            .or_else(|| order::twice(proof).filter(|_| view.is_some_and(|view| is_latest(view, message))))
            .unwrap_or_else(|| written(proof, entry, message, but))
    });
    let mishap = || proof.mishaps().into_iter().next();
    let last = if aside.is_empty() { written.or_else(mishap) } else { written };
    let gap = proof.told(|entry| gap(entry, &proof.entries));
    let gap = (!gap.is_empty()).then(|| listed(&gap));
    let last: String =
        aside.into_iter().chain(gap).chain(last).map(|told| format!(" {}.", capitalised(&told))).collect();
    let anew = begun_anew(proof, message);
    Some(format!(
        "The latest event of {} is {}, version {} [{seq}].{anew}{last} In the end the view {shown} [{}].",
        message.key,
        message.id,
        message.source_version(),
        end.seq
    ))
}

/// Whether the view shows the latest event of an order, whatever else it lacks.
fn is_latest(view: &Record, latest: &Message) -> bool {
    view.number("version").unsigned_abs() >= latest.source_version()
        && view.text("status") == latest.text("status")
}

/// What the view shows of an order in the end, to follow "the view".
fn shown(proof: &Proof<'_>, view: Option<&Record>, message: &Message) -> String {
    view.map_or_else(
        || "shows nothing of it".to_owned(),
        |record| {
            let is_older = !is_latest(record, message);
            let (stamp, own) = (record.number(STAMP), message.number(STAMP));
            let has_stamps = goes_by_stamps(proof);
            let clock = match stamp.cmp(&own) {
                Ordering::Greater if is_older && has_stamps => {
                    format!(", whose time stamp is later: {stamp} against {own}")
                }
                Ordering::Equal if is_older && has_stamps => format!(", whose time stamp is the same: {own}"),
                _ => String::new(),
            };
            // An event that only adds a step may be missing behind a status that is right.
            let (steps, is_latest) = (record.number("steps").unsigned_abs(), !is_older);
            let counted = match steps {
                steps if !is_latest || steps == message.version => String::new(),
                1 => format!(", but counts 1 step instead of {}", message.version),
                steps => format!(", but counts {steps} steps instead of {}", message.version),
            };
            format!(
                "shows it as {}, version {}{clock}{counted}",
                record.text("status"),
                record.number("version")
            )
        },
    )
}

/// That another message kept its place before an event that nobody was ever handed: nothing else is evidence then.
fn held_up(proof: &Proof<'_>, published: u64, message: &Message) -> Option<String> {
    let place =
        proof.entries.iter().find(|entry| entry.seq == published).and_then(|entry| match entry.event {
            Event::Published { partition, .. } => Some(partition),
            _ => None,
        })?;
    let is_before = |entry: &Entry| match &entry.event {
        Event::Stuck(stuck) => stuck.behind > 0 && stuck.message != message.id && stuck.partition == place,
        _ => false,
    };
    let blocked = proof.first(is_before).filter(|_| proof.first(is_view).is_none()).and_then(mishap)?;
    Some(listed(&proof.told(unread).into_iter().chain([blocked]).collect::<Vec<_>>()))
}

/// Whether an event from before this one had its version, or a higher one.
fn has_its_version(earlier: &Message, message: &Message) -> bool {
    earlier.version < message.version && earlier.source_version() >= message.source_version()
}

/// That there is such an event, where versions are what was compared.
pub(super) fn begun_anew(proof: &Proof<'_>, message: &Message) -> String {
    if goes_by_stamps(proof) {
        return String::new();
    }
    let earlier = proof.entries.iter().find_map(|entry| match &entry.event {
        Event::Published { message: earlier, .. } if has_its_version(earlier, message) => {
            Some((entry, earlier))
        }
        _ => None,
    });
    let told = earlier.map(|(entry, earlier)| {
        format!(
            " Its source had begun to number anew: {} before it had been version {} [{}].",
            earlier.id,
            earlier.source_version(),
            entry.seq
        )
    });
    told.unwrap_or_else(|| jumped(proof, message).unwrap_or_default().to_owned())
}

/// That an epoch stands in front of an event's number, where somebody waited for the one before it.
fn jumped(proof: &Proof<'_>, message: &Message) -> Option<&'static str> {
    let is_kept_waiting = |entry: &Entry| {
        let waits = stored(entry).is_some_and(|record| match record.row.table.as_str() {
            VIEW => record.effect == Effect::Unchanged,
            table => table == BUFFER,
        });
        waits && operation(entry) == message.id
    };
    proof.first(is_kept_waiting).filter(|_| message.source_version() > message.version)?;
    Some(
        " Its source had begun to number anew, with an epoch in front, and nobody knows which version came before that.",
    )
}

/// That the latest event was turned away because one before it is missing, which had been put aside.
fn too_early(proof: &Proof<'_>, entry: &Entry, latest: &Message) -> Option<String> {
    let is_left = stored(entry)?.effect == Effect::Unchanged && operation(entry) == latest.id;
    let is_behind = |entry: &Entry| match &entry.event {
        Event::FinalRead { records, .. } => {
            let mut rows = records.iter().filter(|record| record.row.table == VIEW);
            let shown = rows.find(|record| record.row.key == latest.key);
            latest.source_version() > shown.map_or(0, |shown| shown.number("version").unsigned_abs()) + 1
        }
        _ => false,
    };
    let is_earlier = |entry: &Entry| match &entry.event {
        Event::DeadLettered(letter) => letter.message != latest.id,
        Event::Stuck(stuck) => stuck.message != latest.id,
        _ => false,
    };
    proof
        .first(is_earlier)
        .filter(|_| is_left && !goes_by_stamps(proof) && proof.end().is_some_and(is_behind))?;
    let (actor, id, seq) = (who(entry), operation(entry), entry.seq);
    let back =
        proof.first(|back| matches!(&back.event, Event::Nacked { message, .. } if *message == latest.id));
    let by = match back {
        None => actor.to_owned(),
        Some(back) if back.actor == entry.actor => format!("{actor} gave it back [{}] and", back.seq),
        Some(back) => format!("{} gave it back [{}], and {actor}", who(back), back.seq),
    };
    Some(format!("{id} may only come after it: {by} left the view as it was [{seq}]"))
}

/// What the last write of the view was; `but` opens the sentence if it was another event than the latest.
fn written(proof: &Proof<'_>, entry: &Entry, latest: &Message, but: &str) -> String {
    let (actor, id, seq) = (who(entry), operation(entry), entry.seq);
    let way = way(proof, entry);
    let effect = stored(entry).map(|record| record.effect);
    match effect {
        Some(Effect::Unchanged) => {
            let ahead = if way.is_none() { order::ahead(proof, entry) } else { None }.unwrap_or_default();
            let way = way.map_or_else(String::new, |way| format!(", {way}"));
            format!("When {actor} was handed {id}{way}, it left the view as it was [{seq}]{ahead}")
        }
        _ if id == latest.id => order::overtaken(proof, entry).unwrap_or_else(|| {
            format!("{actor} brought {id} into the view [{seq}], but not each event once and in order")
        }),
        _ => {
            let way = way.map_or_else(String::new, |way| format!(", {way}"));
            let looked = order::looked_before(proof, entry).unwrap_or_default();
            let over = order::over_newer(entry).unwrap_or_default();
            format!("{but} {actor} wrote last{over} was {id} [{seq}]{way}{looked}")
        }
    }
}

/// One event changed the view twice.
pub(super) fn applied_twice(proof: &Proof<'_>) -> Option<String> {
    let writes = proof.all(is_view);
    let [first, .., again] = writes.as_slice() else { return None };
    let id = operation(first);
    let (before, then) = came_again(&proof.entries, id, first, again);
    // Whoever raced may have looked before there was a first time.
    let why = match in_hand(&proof.entries, id, first, again) {
        Some(_) => "that write itself does not check whether the event is there already",
        None => "nothing remembered the first time",
    };
    let why = match order::looked_before(proof, again) {
        Some(looked) => format!("{looked}, and the write does not check again"),
        None => format!(": {why}"),
    };
    Some(format!(
        "{before}{} brought {id} into the view [{}]. {then} brought it in once more [{}]{why}.",
        who(first),
        first.seq,
        again.seq
    ))
}

/// What had made the message of a write late, if it was more than the way to its consumer.
fn way(proof: &Proof<'_>, write: &Entry) -> Option<String> {
    let id = operation(write);
    let before = proof.entries.iter().filter(|entry| entry.seq < write.seq);
    before.rev().find_map(|entry| detour(entry, id)).or_else(|| sent_again(proof, id))
}

/// That its publisher sent an event once more, behind what it had sent since.
fn sent_again(proof: &Proof<'_>, id: &str) -> Option<String> {
    let sent = |entry: &Entry| match &entry.event {
        Event::Published { message, .. } => Some((message.id.clone(), message.key.clone(), message.version)),
        _ => None,
    };
    let copy = proof.last(|entry| sent(entry).is_some_and(|(sent, ..)| sent == id))?;
    let (_, key, version) = sent(copy)?;
    // A second publication is evidence only where it came behind a newer event.
    let tells = |(other, its_key, newer): (_, _, u64)| other == id || its_key == key && newer > version;
    let is_behind = proof.first(|entry| entry.seq < copy.seq && sent(entry).is_some_and(tells)).is_some();
    is_behind.then(|| format!("which {} had sent again [{}]", who(copy), copy.seq))
}

/// Whether a statement compared the time stamps of events.
pub(super) fn goes_by_stamps(proof: &Proof<'_>) -> bool {
    proof.entries.iter().any(|entry| compares_stamps(entry))
}

/// Whether the statement of this entry did.
pub(in crate::story) fn compares_stamps(entry: &Entry) -> bool {
    entry.sql.iter().any(|sql| sql.text.contains(COMPARED))
}

/// That the older event is the newer one by the clocks of their senders.
fn clocks(newer: &Entry, older: &Entry) -> Option<String> {
    let stamp = |entry: &Entry| number(stored(entry)?.now, STAMP);
    let (first, second) = (stamp(newer)?, stamp(older)?);
    (second > first).then(|| {
        format!(
            " By the time stamps it is the newer one: {second} [{}] against {first} [{}].",
            older.seq, newer.seq
        )
    })
}

/// That two events came out of different partitions, where that is why the older one came last.
fn apart(proof: &Proof<'_>, newer: &str, older: &str) -> Option<String> {
    let place = |id: &str| {
        let handed = delivery(proof, id)?;
        let Event::Delivered { partition, .. } = &handed.event else { return None };
        Some((*partition, handed.seq))
    };
    let ((newer, newer_seq), (older, older_seq)) = (place(newer)?, place(older)?);
    // Their numbers are not told: the broker counts on through all topics, and the picture begins anew with each.
    (newer != older).then(|| {
        format!(
            " They came out of two partitions, [{newer_seq}] and [{older_seq}], and nothing keeps order between partitions."
        )
    })
}

fn is_view(entry: &Entry) -> bool {
    stored(entry).is_some_and(|record| record.row.table == VIEW)
}

fn delivery<'a>(proof: &'a Proof<'_>, id: &str) -> Option<&'a Entry> {
    proof.first(|entry| matches!(&entry.event, Event::Delivered { message, .. } if message.id == id))
}

/// What the source said; whoever puts a message on the retry topic says nothing new.
fn published<'a>(proof: &'a Proof<'_>) -> Option<(u64, &'a Message)> {
    let published = proof.entries.iter().filter_map(|entry| match &entry.event {
        Event::Published { message, .. } if detour(entry, &message.id).is_none() => {
            Some((entry.seq, message))
        }
        _ => None,
    });
    published.min_by_key(|(_, message)| Reverse(message.version))
}
