//! Explains events that were published for a change that was not committed.

use super::Proof;
use crate::journal::event::{Entry, Event};
use crate::story::phrases::{listed, mishap_words, refused_because, who};

/// An event tells of something that was never committed.
pub(super) fn told(proof: &Proof<'_>) -> Option<String> {
    let (sent, message) = proof.entries.iter().find_map(|entry| match &entry.event {
        Event::Published { message, .. } => Some((*entry, message)),
        _ => None,
    })?;
    // What it had not committed can be undone by its own trouble alone.
    let is_own = |entry: &Entry| entry.actor == sent.actor;
    let mishaps = proof.told(|entry| mishap_words(entry).filter(|_| is_own(entry)));
    let why = if mishaps.is_empty() {
        undone(proof).map_or_else(|| ", and it never was.".to_owned(), |undone| format!(". Then {undone}."))
    } else {
        let only = proof.all(|entry| is_own(entry) && mishap_words(entry).is_some());
        let is_unheard = matches!(only.as_slice(), [one] if matches!(one.event, Event::ConfirmLost { .. }));
        let gave_up = if is_unheard { " and gave up" } else { "" };
        format!(". Then {}{gave_up}, and what was not committed is gone.", listed(&mishaps))
    };
    let handed = proof.first(|entry| matches!(entry.event, Event::Delivered { .. }));
    let handed = handed.map_or_else(String::new, |entry| {
        // Whoever was handed it before its transaction failed could not know.
        let is_early = proof.first(|other| other.seq > entry.seq && is_own(other)).is_some();
        let when = if is_early { "had been handed it by then" } else { "was handed it all the same" };
        format!(" {} {when} [{}].", who(entry), entry.seq)
    });
    Some(format!(
        "{} published {} before it was committed [{}]{why}{handed} It tells of something that never happened{}.",
        who(sent),
        message.id,
        sent.seq,
        proof.at_the_end()
    ))
}

/// How its transaction ended without any trouble on the way: by the engine's refusal, or by its own.
fn undone(proof: &Proof<'_>) -> Option<String> {
    let refused = proof.last(|entry| matches!(entry.event, Event::EngineRefused { .. }));
    let refused = refused.map(|entry| {
        format!("the engine refused the transaction, because {} [{}]", refused_because(entry), entry.seq)
    });
    let taken_back = proof.last(|entry| matches!(entry.event, Event::RolledBack));
    let taken_back = taken_back.map(|entry| match refused {
        Some(_) => format!("it was rolled back [{}]", entry.seq),
        None => format!("{} rolled its transaction back [{}]", who(entry), entry.seq),
    });
    let parts: Vec<String> = refused.into_iter().chain(taken_back).collect();
    (!parts.is_empty()).then(|| parts.join(", and "))
}
