//! Explains double and missing charges.

use hashbrown::HashSet;

use super::Proof;
use crate::journal::event::{Effect, Entry, Event, Record};
use crate::journal::hand::TrayAct;
use crate::spec::names::{LEDGER, PAYMENTS};
use crate::story::phrases::{
    capitalised, detour, field, lapse, listed, mishap, mishap_words, operation, stored, who,
};
use crate::story::repeat_delivery::{had_it_too, in_hand};

/// The method of a call that says what is to be charged in all.
const SETS: &str = "PUT";

/// Somebody paid twice, or too much.
pub(super) fn doubled(proof: &Proof<'_>) -> Option<String> {
    let asked = asked(proof);
    let charges: Vec<&Entry> = proof.all(is_charge);
    let first = *charges.first()?;
    let second = charges.get(1).copied();
    let sent_again = sent_again(proof).unwrap_or_default();
    let late =
        proof.entries.iter().filter(|entry| entry.seq < first.seq).find_map(|entry| outrun(entry, first));
    let is_told = |entry: &Entry| {
        let mark = format!("[{}]", entry.seq);
        sent_again.contains(&mark) || late.as_ref().is_some_and(|late| late.contains(&mark))
    };
    let looks = in_front(&proof.told(|entry| looked_words(entry).filter(|_| entry.seq < first.seq)));
    let before = proof.entries.iter().filter(|entry| entry.seq < first.seq && !is_told(entry));
    let before = in_front(&before.filter_map(|entry| mishap(entry)).collect::<Vec<_>>());
    let is_between =
        |entry: &Entry| entry.seq > first.seq && second.is_none_or(|second| entry.seq < second.seq);
    let between = proof.entries.iter().filter(|entry| is_between(entry) && !is_told(entry));
    // After a mishap that is why it came again, and not that it took too long.
    let is_unexplained = proof.entries.iter().all(|entry| mishap(entry).is_none());
    let slow = |entry: &Entry| handed_on(entry).filter(|_| is_unexplained);
    let told = |entry: &&Entry| mishap(entry).or_else(|| forgotten(entry, first)).or_else(|| slow(entry));
    let between: Vec<String> = between.filter_map(told).collect();
    let then = if between.is_empty() { String::new() } else { format!(" Then {}.", listed(&between)) };
    let again = second.and_then(|second| charged_again(proof, first, second, late.as_deref()));
    let is_unheard = |entry: &Entry| second.is_none() && matches!(entry.event, Event::CutOff(_));
    let unheard =
        proof.first(is_unheard).map(|_| " What was cut off had been charged all the same.".to_owned());
    let again = again.or(unheard).unwrap_or_default();
    let end = in_the_end(proof, " In the end more is charged than was asked for");
    let end = if end.is_empty() { end } else { format!("{end}.") };
    // Both copies may have been there before anybody charged.
    let copy = proof.last(|entry| matches!(entry.event, Event::Published { .. }));
    let (early, sent_again) = match copy {
        Some(copy) if copy.seq < first.seq && !sent_again.is_empty() => {
            (format!("{} ", sent_again.trim_start()), String::new())
        }
        _ => (String::new(), sent_again.clone()),
    };
    Some(format!("{asked}{before}{early}{looks}{}.{then}{sent_again}{again}{end}", charged(first)?))
}

/// What delayed the first copy of a request, to follow that: it is among the evidence only where another copy was charged for
/// before it came.
fn outrun(entry: &Entry, charge: &Entry) -> Option<String> {
    let is_delay = match &entry.event {
        Event::Tray(moved) => moved.act != TrayAct::Double,
        Event::Nacked { .. } => true,
        _ => false,
    };
    detour(entry, operation(charge)).filter(|_| is_delay)
}

/// Parts as a sentence before another one; nothing if there are none.
fn in_front(parts: &[String]) -> String {
    if parts.is_empty() { String::new() } else { format!("{}. ", capitalised(&listed(parts))) }
}

/// How the second charge came about: whoever made it had looked in vain, or the provider had forgotten the first one.
fn charged_again(proof: &Proof<'_>, first: &Entry, second: &Entry, late: Option<&str>) -> Option<String> {
    let actor = who(second);
    let charge = charged(second)?;
    let did = charge.strip_prefix(actor)?;
    let is_look = |entry: &Entry| who(entry) == actor && looked_words(entry).is_some();
    if who(first) != actor && proof.first(|entry| entry.seq < first.seq && is_look(entry)).is_some() {
        return Some(format!(" {actor} had looked before that, and{did}."));
    }
    let is_between = |entry: &Entry| (first.seq..second.seq).contains(&entry.seq) && who(entry) == actor;
    let missed = proof.entries.iter().filter(|entry| is_between(entry)).find_map(|entry| {
        let look = looked_words(entry).map(|words| format!("{words} [{}]", entry.seq));
        look.or_else(|| unknown(entry, first)).or_else(|| reread(entry))
    });
    let charge = missed.map_or_else(|| charge.clone(), |missed| format!("{missed} and{did}"));
    let mut later = proof.entries.iter().filter(|entry| entry.seq > second.seq);
    let anew = later.find_map(|entry| lapse(entry, operation(second))).or_else(|| unheard(proof, second));
    let anew = anew.map_or_else(String::new, |anew| format!(": {anew}"));
    if let Some(handed) = in_hand(&proof.entries, operation(first), first, second) {
        return Some(format!(" {}{}{anew}.", had_it_too(handed), charge.strip_prefix(actor)?));
    }
    let is_between_both =
        |entry: &Entry| operation(first) == operation(second) && (first.seq..second.seq).contains(&entry.seq);
    let when = match late {
        Some(late) => format!("When its first copy came, {late}"),
        // What was forgotten may have been so only when it had come.
        None if proof
            .entries
            .iter()
            .any(|entry| is_between_both(entry) && forgotten(entry, first).is_some()) =>
        {
            "When it was handled once more".to_owned()
        }
        None if operation(first) == operation(second) => "When it came once more".to_owned(),
        None => "After that".to_owned(),
    };
    Some(format!(" {when}, {charge}{anew}."))
}

/// That the provider charged anew for a key, where only its ledger says so.
fn unheard(proof: &Proof<'_>, call: &Entry) -> Option<String> {
    let Event::Called { request, .. } = &call.event else { return None };
    let end = proof.end()?;
    let Event::ServiceRead { records, .. } = &end.event else { return None };
    let key = request.key.as_deref()?;
    let earlier = |entry: &Entry| {
        entry.seq < call.seq
            && matches!(&entry.event, Event::Called { request, .. } if request.key.as_deref() == Some(key))
    };
    let is_it = |record: &Record| {
        record.text("key") == key && u64::try_from(record.number("at_us")) == Ok(call.at_us)
    };
    (proof.first(earlier).is_some() && records.iter().any(is_it))
        .then(|| format!("the provider did not know the key any more, and charged anew [{}]", end.seq))
}

/// That somebody compared with a version that it had only just read: that one always fits.
fn reread(entry: &Entry) -> Option<String> {
    let Event::Looked { row, found: Some(found) } = &entry.event else { return None };
    let version = field(found, "version").filter(|_| row.table == PAYMENTS)?;
    Some(format!("{} went by version {version}, which it had just read [{}],", who(entry), entry.seq))
}

/// That a process did not have a message in its own memory: it turns out when the message has come again.
fn unknown(entry: &Entry, charge: &Entry) -> Option<String> {
    matches!(entry.event, Event::Recalled { .. }).then(|| lapse(entry, operation(charge))).flatten()
}

/// What else was forgotten of a message before it came again.
fn forgotten(entry: &Entry, charge: &Entry) -> Option<String> {
    if matches!(entry.event, Event::Recalled { .. }) { None } else { lapse(entry, operation(charge)) }
}

/// That its publisher sent a request once more, and why.
fn sent_again(proof: &Proof<'_>) -> Option<String> {
    let is_published = |entry: &Entry| matches!(entry.event, Event::Published { .. });
    let published = proof.all(is_published);
    let [first, .., copy] = published.as_slice() else { return None };
    if operation(first) != operation(copy) {
        return None;
    }
    let why = proof.last(|entry| entry.seq < copy.seq && matches!(entry.event, Event::ConfirmLost { .. }));
    let why = why.and_then(mishap).map_or_else(|| who(copy).to_owned(), |why| format!("{why}, and"));
    Some(format!(" {} sent it once more [{}].", capitalised(&why), copy.seq))
}

/// Somebody did not pay, or not all.
pub(super) fn missing(proof: &Proof<'_>) -> Option<String> {
    let asked = asked(proof);
    let remembered = proof.first(|entry| is_kept(entry, false));
    if let Some(entry) = remembered {
        return Some(format!("{asked}{}", passed_over(proof, entry)));
    }
    let done = proof.told(|entry| charged_words(entry, "set").or_else(|| mishap_words(entry)));
    if done.is_empty() {
        return Some(format!("{asked}Nobody ever charged it{}.", in_the_end(proof, "")));
    }
    // By itself an early acknowledgement loses nothing.
    let is_all = done.len() == 1 && proof.first(|entry| matches!(entry.event, Event::Acked { .. })).is_some();
    let gone = if is_all { ", did not charge it then, and was never handed it again" } else { "" };
    Some(format!(
        "{asked}{}{gone}.{} So less was charged than was asked for{}.",
        capitalised(&listed(&done)),
        older_last(proof).unwrap_or_default(),
        in_the_end(proof, "")
    ))
}

/// That the amount of an earlier request was set over that of a later one.
fn older_last(proof: &Proof<'_>) -> Option<&'static str> {
    let asked = |charge: &Entry| {
        let is_it = |entry: &Entry| matches!(&entry.event, Event::Published { message, .. } if message.id == operation(charge));
        proof.first(is_it).map(|published| published.seq)
    };
    let [.., newer, last] = proof.all(is_charge)[..] else { return None };
    let told = match &last.event {
        Event::Called { request, .. } if request.method == SETS => {
            " Such a call sets the amount, and does not add to it. The older request came last, and the provider does not ask which is newer."
        }
        _ if stored(last)?.effect == Effect::Updated => {
            " The older request was handled last, and its write did not ask which is newer."
        }
        _ => return None,
    };
    (asked(last)? < asked(newer)?).then_some(told)
}

/// That a request was remembered and never charged for: whoever was handed it again took it for done.
fn passed_over(proof: &Proof<'_>, kept: &Entry) -> String {
    let mishaps = |is_before: bool| -> Vec<String> {
        let entries = proof.entries.iter().filter(|entry| (entry.seq < kept.seq) == is_before);
        entries.filter_map(|entry| mishap(entry)).collect()
    };
    let (before, after) = (in_front(&mishaps(true)), mishaps(false));
    let then = if after.is_empty() { String::new() } else { format!(", then {}", listed(&after)) };
    let again = proof.first(|entry| is_kept(entry, true)).map_or_else(String::new, |again| {
        format!(
            " When it came once more, {} found it remembered and passed it over [{}].",
            who(again),
            again.seq
        )
    });
    format!(
        "{before}{} remembered {} as handled before it had charged [{}]{then}.{again} So nobody ever charged for it{}.",
        who(kept),
        operation(kept),
        kept.seq,
        in_the_end(proof, "")
    )
}

/// Whether an entry remembers a request, or finds that it is remembered.
fn is_kept(entry: &Entry, is_known: bool) -> bool {
    !is_charge(entry) && stored(entry).is_some_and(|record| (record.effect == Effect::Unchanged) == is_known)
}

/// `order-1 asks for 100 cents [3]. `
fn asked(proof: &Proof<'_>) -> String {
    let mut seen = HashSet::new();
    let asked: Vec<String> = proof
        .entries
        .iter()
        .filter_map(|entry| match &entry.event {
            Event::Published { message, .. } if seen.insert(&message.id) => Some(format!(
                "{} asks for {} cents [{}]",
                message.id,
                field(&message.body, "amount")?,
                entry.seq
            )),
            _ => None,
        })
        .collect();
    if asked.is_empty() { String::new() } else { format!("{}. ", listed(&asked)) }
}

fn is_charge(entry: &Entry) -> bool {
    matches!(entry.event, Event::Called { .. })
        || stored(entry).is_some_and(|record| [LEDGER, PAYMENTS].contains(&record.row.table.as_str()))
}

/// `consumer-1 wrote a charge of 100 cents for order-1 [6]`.
fn charged(entry: &Entry) -> Option<String> {
    // Of amounts that are set, only a higher one than before is charged.
    Some(format!("{} [{}]", charged_words(entry, "raised")?, entry.seq))
}

/// The same without its entry. Where a charge is there already, its new amount is no charge beside it: that it was `raised`,
/// or only `set`.
fn charged_words(entry: &Entry, raised: &str) -> Option<String> {
    let (actor, id) = (who(entry), operation(entry));
    match &entry.event {
        Event::Called { request, .. } => Some(match &request.key {
            Some(key) => format!("{actor} called the provider for {id} with the key {key}"),
            None => format!("{actor} called the provider for {id}"),
        }),
        _ if is_charge(entry) => {
            let record = stored(entry)?;
            Some(match (field(record.now, "amount"), record.effect) {
                (Some(amount), Effect::Updated) => {
                    format!("{actor} {raised} what is charged for {} to {amount} cents", record.row.key)
                }
                (Some(amount), _) => format!("{actor} wrote a charge of {amount} cents for {id}"),
                (None, _) => format!("{actor} left the charge as it was for {id}"),
            })
        }
        _ => None,
    }
}

/// That somebody else was given the request before the first had done with it.
fn handed_on(entry: &Entry) -> Option<String> {
    match &entry.event {
        Event::Delivered { message, .. } => Some(format!(
            "{} was handed to {}, because nobody had acknowledged it in time [{}]",
            message.id,
            who(entry),
            entry.seq
        )),
        _ => None,
    }
}

fn looked_words(entry: &Entry) -> Option<String> {
    match &entry.event {
        Event::Looked { row, found: None } => {
            Some(format!("{} looked for {} in the {} in vain", who(entry), row.key, row.table))
        }
        _ => None,
    }
}

fn in_the_end(proof: &Proof<'_>, words: &str) -> String {
    proof.end().map_or_else(String::new, |entry| format!("{words} [{}]", entry.seq))
}
