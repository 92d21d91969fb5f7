//! Describes how a message was handled twice: by redelivery, or by two consumers at once.

use super::phrases::{capitalised, listed, mishap, step, who};
use crate::checks::mail::is_relay;
use crate::journal::event::{Entry, Event};

/// The step in which a relay sends a row.
const PUBLISH: &str = "publish";

/// Why `id` was acted upon once more, from the evidence about it: what to say before the first time, and how the sentence
/// about the second one begins, up to whoever did it.
pub(super) fn came_again(entries: &[&Entry], id: &str, first: &Entry, again: &Entry) -> (String, String) {
    if let Some(handed) = in_hand(entries, id, first, again) {
        let before = entries.iter().filter(|entry| entry.seq < first.seq);
        let before: Vec<_> = before.filter_map(|entry| Some((entry.seq, mishap(entry)?))).collect();
        return (first_of_all(&before), had_it_too(handed));
    }
    let (before, after): (Vec<_>, Vec<_>) =
        comings(entries, id).into_iter().partition(|(seq, _)| *seq < first.seq);
    (first_of_all(&before), format!("{} {}", then_again(&after, id), who(again)))
}

/// The delivery of `id` to whoever acted upon it last, if that had it in hand before somebody else acted upon it first: then
/// the two raced, and nothing came again.
pub(super) fn in_hand<'a>(
    entries: &[&'a Entry],
    id: &str,
    first: &Entry,
    again: &Entry,
) -> Option<&'a Entry> {
    let is_it = |entry: &&&Entry| {
        entry.actor == again.actor
            && matches!(&entry.event, Event::Delivered { message, .. } if message.id == id)
    };
    let handed = entries.iter().rfind(is_it).copied()?;
    (handed.seq < first.seq && first.actor != again.actor).then_some(handed)
}

/// The beginning of the sentence in which such a one acts, too.
pub(super) fn had_it_too(handed: &Entry) -> String {
    format!("{} had been handed it, too [{}], and now", who(handed), handed.seq)
}

/// What went wrong with `id` and how it came again, entry by entry.
pub(super) fn comings<'a>(entries: &[&'a Entry], id: &str) -> Vec<(u64, String)> {
    let mut first: Option<&Entry> = None;
    let words = |entry: &'a Entry| match &entry.event {
        Event::Published { message, .. } if message.id == id => {
            let first = *first.get_or_insert(entry);
            let (actor, seq) = (who(entry), entry.seq);
            (first.seq != seq).then(|| match is_relay(first) && is_relay(entry) && first.actor != entry.actor {
                true => format!(
                    "{actor}, which had taken the same row of the outbox, published {id} [{seq}] as {} had [{}]",
                    who(first),
                    first.seq
                ),
                false => format!("{actor} published {id} once more [{seq}]"),
            })
        }
        Event::Delivered { message, delivery, .. } if message.id == id && *delivery > 1 => {
            Some(format!("{id} was handed to {} again [{}]", who(entry), entry.seq))
        }
        // What it was about to publish is another row of its batch.
        Event::Crashed
            if is_relay(entry)
                && step(entry) == PUBLISH
                && let Some(sent) = first.filter(|sent| sent.actor == entry.actor) =>
        {
            Some(format!(
                "{} had published {id} [{}] and crashed with no lasting record of that [{}]",
                who(entry),
                sent.seq,
                entry.seq
            ))
        }
        _ => mishap(entry),
    };
    let told: Vec<Option<String>> = entries.iter().copied().map(words).collect();
    entries.iter().zip(told).filter_map(|(entry, told)| Some((entry.seq, told?))).collect()
}

/// Parts as a sentence before all others; nothing if there are none.
pub(super) fn first_of_all(parts: &[(u64, String)]) -> String {
    let parts: Vec<String> = parts.iter().map(|(_, words)| words.clone()).collect();
    if parts.is_empty() { String::new() } else { format!("{}. ", capitalised(&listed(&parts))) }
}

/// Parts as the beginning of the sentence in which `id` is acted upon again.
pub(super) fn then_again(parts: &[(u64, String)], id: &str) -> String {
    let parts: Vec<&str> = parts.iter().map(|(_, words)| words.as_str()).collect();
    if parts.is_empty() {
        format!("Then {id} came once more, and")
    } else {
        format!("Then {}, and", parts.join(", "))
    }
}
