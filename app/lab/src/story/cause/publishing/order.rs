//! Explains events of one order that took effect out of sequence.

use super::{Proof, event_of, is_in};
use crate::journal::event::{Entry, Event};
use crate::spec::names::{ORDERS, SHIPMENTS};
use crate::story::phrases::{self, detour, listed, who};
use crate::story::repeat_delivery::{comings, first_of_all, then_again};

/// Somebody acted upon an older event after a newer one of the same order.
pub(in crate::story::cause) fn out_of_order(proof: &Proof<'_>) -> Option<String> {
    let acts = proof.all(|entry| is_in(entry, SHIPMENTS));
    if let Some(told) = by_commits(proof, &acts) {
        return Some(told);
    }
    let [newer, .., late] = acts.as_slice() else { return None };
    let (newer_id, late_id) = (event_of(newer)?, event_of(late)?);
    if newer_id == late_id {
        return once_more(proof, &acts);
    }
    let sent = |id: &str| {
        proof.first(|entry| matches!(&entry.event, Event::Published { message, .. } if message.id == id))
    };
    let on_the_way = match (sent(&newer_id), sent(&late_id)) {
        (Some(first), Some(second)) if first.seq < second.seq => format!(
            " {} published {newer_id} [{}] before {} published {late_id} [{}].",
            who(first),
            first.seq,
            who(second),
            second.seq
        ),
        (Some(first), Some(second)) => {
            format!(" It was published first, too [{}], and {newer_id} after it [{}].", second.seq, first.seq)
        }
        _ => String::new(),
    };
    let happened = proof.first(|entry| is_in(entry, ORDERS) && event_of(entry).as_ref() == Some(&late_id));
    let happened = happened.map_or_else(
        || format!("{late_id} happened first."),
        |entry| format!("{late_id} happened first [{}].", entry.seq),
    );
    // What made the late one late is told with it.
    let mishaps =
        proof.told(|entry| phrases::mishap_words(entry).filter(|_| detour(entry, &late_id).is_none()));
    let mishaps = if mishaps.is_empty() { String::new() } else { format!(" Then {}.", listed(&mishaps)) };
    let copies =
        proof.all(|entry| matches!(&entry.event, Event::Published { message, .. } if message.id == late_id));
    let again = || copies.get(1).map(|copy| format!("which {} had sent again [{}]", who(copy), copy.seq));
    let way = proof.entries.iter().find_map(|entry| detour(entry, &late_id)).or_else(again);
    let way = way.map_or_else(String::new, |way| format!(", {way}"));
    Some(format!(
        "{happened}{mishaps}{on_the_way} {} acted upon {newer_id} [{}], and only then did {} act upon {late_id} [{}]{way}.",
        who(newer),
        newer.seq,
        who(late),
        late.seq
    ))
}

/// Nothing was overtaken: the older event came once more.
fn once_more(proof: &Proof<'_>, acts: &[&Entry]) -> Option<String> {
    let [first, newer, again] = acts else { return None };
    let id = event_of(again)?;
    // Whoever was handed it before the newer event was acted upon had it in hand since: nothing came after that.
    let in_hand = proof.last(|entry| {
        entry.actor == again.actor
            && matches!(&entry.event, Event::Delivered { message, .. } if message.id == id)
    });
    let in_hand = in_hand.filter(|handed| handed.seq < newer.seq);
    let comings = comings(&proof.entries, &id).into_iter();
    let (before, mut after): (Vec<_>, Vec<_>) = comings
        .filter(|(seq, _)| in_hand.is_none_or(|handed| handed.seq != *seq))
        .partition(|(seq, _)| *seq < first.seq);
    let last = after.split_off(after.partition_point(|(seq, _)| *seq < newer.seq));
    let between = if after.is_empty() {
        format!(", and then {} upon", who(newer))
    } else {
        format!(". {} {} acted upon", then_again(&after, &id), who(newer))
    };
    let then = match in_hand {
        Some(handed) => format!("{} had been handed {id} before that [{}], and now", who(handed), handed.seq),
        None => format!("{} {}", then_again(&last, &id), who(again)),
    };
    Some(format!(
        "{}{} acted upon {id} [{}]{between} {} [{}]. {then} acted upon {id} again [{}]: nothing remembered the first time.",
        first_of_all(&before),
        who(first),
        first.seq,
        event_of(newer)?,
        newer.seq,
        again.seq
    ))
}

/// Two wrote in the right order, and committed in the other. Their commits are among the evidence only then.
fn by_commits(proof: &Proof<'_>, acts: &[&Entry]) -> Option<String> {
    let commits = proof.all(|entry| matches!(entry.event, Event::Committed | Event::CutOff(_)));
    let ([late, newer], [first, second]) = (acts, commits.as_slice()) else { return None };
    if first.seq < newer.seq || first.actor != newer.actor || second.actor != late.actor {
        return None;
    }
    Some(format!(
        "{} had begun to act upon {} [{}] when {} acted upon {}, which is newer [{}]. That one committed first [{}], and {} only then [{}]: two at work on one order keep no order.",
        who(late),
        event_of(late)?,
        late.seq,
        who(newer),
        event_of(newer)?,
        newer.seq,
        first.seq,
        who(second),
        second.seq
    ))
}
