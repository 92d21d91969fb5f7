//! Explains requests that were refused wrongly, carried out twice or never answered.

use super::Proof;
use crate::journal::event::{Effect, Entry, Event, Outcome};
use crate::spec::names::ORDERS;
use crate::story::phrases::{listed, mishap_words, operation, stored, who};

/// Somebody was sent away while goods were left.
pub(super) fn wrong_refusal(proof: &Proof<'_>) -> Option<String> {
    let (began, ended) = (began(proof)?, ended(proof)?);
    let Event::OperationBegan { row, quantity, .. } = &began.event else { return None };
    let start = proof.setup().map_or_else(String::new, |setup| format!(" at the start [{}]", setup.seq));
    Some(format!(
        "{} asked for {quantity} of {} [{}] and was told that it is sold out [{}]. The sales on record by then had not used up what was there{start}: what somebody else holds or still thinks about is not sold yet.",
        who(began),
        row.key,
        began.seq,
        ended.seq
    ))
}

/// Somebody was not answered, or not truly.
pub(super) fn not_answered(proof: &Proof<'_>) -> Option<String> {
    let began = began(proof)?;
    let (actor, seq) = (who(began), began.seq);
    let writes = proof.writes();
    if writes.len() > 1 {
        let done: Vec<String> =
            writes.iter().map(|entry| format!("as {} [{}]", operation(entry), entry.seq)).collect();
        return Some(format!(
            "{actor} asked once [{seq}], and it was carried out {}. The request came again, and nothing recognised it: it is on record more than once{}.",
            listed(&done),
            proof.at_the_end()
        ));
    }
    let again = proof.first(|entry| matches!(entry.event, Event::Delivered { .. }));
    match ended(proof).map(|entry| (entry.seq, &entry.event)) {
        Some((told, Event::OperationEnded { outcome: Outcome::Done })) => Some(format!(
            "{actor} asked [{seq}] and was told that it was done [{told}], but nothing of it is on record: the write came to nothing, and nobody looked at that before the answer went out."
        )),
        Some((told, _)) if let ([write], Some(again)) = (writes.as_slice(), again) => Some(format!(
            "{actor} asked once [{seq}], and {} carried that out [{}]. But the request was handed out once more, to {} [{}], and nothing recognised it: {actor} was sent away [{told}] with its sale on record.",
            who(write),
            write.seq,
            who(again),
            again.seq
        )),
        Some((told, _)) => Some(format!(
            "{actor} asked [{seq}] and was sent away [{told}], but it is on record as done: the write had gone through before the answer said no."
        )),
        None => Some(format!(
            "{actor} asked [{seq}], and the run came to its end without an answer{}.",
            proof.at_the_end()
        )),
    }
}

/// What was asked for once was carried out more than once.
pub(super) fn ordered_twice(proof: &Proof<'_>) -> Option<String> {
    let calls = proof.all(|entry| matches!(entry.event, Event::Called { .. }));
    let (first, later) = calls.split_first()?;
    let writes = proof.all(|entry| stored(entry).is_some_and(|record| record.row.table == ORDERS));
    // What was done before anything went wrong is told before it: that is why asking again does harm.
    let is_trouble = |entry: &Entry| {
        mishap_words(entry).is_some() || later.first().is_some_and(|again| again.seq == entry.seq)
    };
    let was_done = matches!((&writes[..], proof.first(is_trouble)), ([done, _, ..], Some(trouble)) if done.seq < trouble.seq);
    let mut wrote: Vec<String> = writes
        .iter()
        .enumerate()
        .map(|(place, entry)| {
            let did = match place {
                0 => format!("{} carried it out", who(entry)),
                1 if was_done => format!("{} carried it out once more", who(entry)),
                _ if entry.actor == writes[place - 1].actor => "once more".to_owned(),
                _ => who(entry).to_owned(),
            };
            format!("{did} as {} [{}]", operation(entry), entry.seq)
        })
        .collect();
    if wrote.is_empty() {
        return None;
    }
    let done = if was_done { format!(", and {}", wrote.remove(0)) } else { String::new() };
    let mishaps = proof.mishaps();
    let why = if mishaps.is_empty() { String::new() } else { format!(" Then {}.", listed(&mishaps)) };
    let again = later.first().map_or_else(String::new, |entry| {
        format!(" {} asked again{} [{}].", who(entry), key_of(entry), entry.seq)
    });
    let looked = proof.last(|entry| matches!(entry.event, Event::Looked { .. }));
    let is_new_key = later.first().is_some_and(|again| key_of(again) != key_of(first));
    let unknown = if is_new_key {
        "it came again with another key, and so as another request"
    } else {
        "nobody recognised the request when it came again"
    };
    let is_change =
        writes.iter().filter_map(|entry| stored(entry)).all(|record| record.effect == Effect::Updated);
    let twice =
        if is_change { "one change was made more than once" } else { "more than one order for one purchase" };
    let end = if looked.is_some() { String::new() } else { proof.at_the_end() };
    let because = looked.map_or_else(
        || unknown.to_owned(),
        |look| format!("{} had looked for it before it was written down [{}]", who(look), look.seq),
    );
    Some(format!(
        "{} asked for {}{} [{}]{done}.{why}{again} {}: {twice}{end}, because {because}.",
        who(first),
        operation(first),
        key_of(first),
        first.seq,
        listed(&wrote)
    ))
}

/// ` with the key order-1`.
fn key_of(entry: &Entry) -> String {
    match &entry.event {
        Event::Called { request, .. } => {
            request.key.as_ref().map_or_else(String::new, |key| format!(" with the key {key}"))
        }
        _ => String::new(),
    }
}

fn began<'a>(proof: &'a Proof<'_>) -> Option<&'a Entry> {
    proof.first(|entry| matches!(entry.event, Event::OperationBegan { .. }))
}

fn ended<'a>(proof: &'a Proof<'_>) -> Option<&'a Entry> {
    proof.last(|entry| matches!(entry.event, Event::OperationEnded { .. }))
}
