//! Checks that a customer's request is carried out at most once, however often it is retried.

use hashbrown::{HashMap, HashSet};
use text::counted;

use super::history::History;
use super::mail::{Call, MessageHistory, ObservedFault, OrderChange, RecordWrite};
use super::{Check, Finding};
use crate::journal::event::{Text, Value};
use crate::journal::verdict::Evidence;
use crate::spec::names::{ORDERS, REPEAT_SEPARATOR};

/// The check of this invariant.
pub(crate) const CHECK: Check = Check {
    name: "no-double-order",
    title: "No duplicate order",
    breach: "duplicate order",
    rule: "A customer's request is carried out at most once, however often it is retried.",
    judge,
};

/// The suffix of the event that creates an order.
const PLACED: &str = ".placed";

fn judge(history: &History) -> Finding {
    let mail = &history.mail;
    let twice: Vec<(String, Vec<OrderChange<'_>>)> =
        by_request(mail).into_iter().filter(|(_, happened)| happened.len() > 1).collect();
    let found = match twice.first() {
        None => {
            let requests: HashSet<&str> = mail.calls.iter().map(|call| call.operation.as_str()).collect();
            format!(
                "{}, sent {}, none carried out more than once",
                counted(requests.len(), "request"),
                counted(mail.calls.len(), "time")
            )
        }
        Some((requested, happened)) => format!("{requested} was carried out {} times", happened.len()),
    };
    Finding {
        expected: "each request carried out at most once".into(),
        found,
        count: twice.len() as u64,
        evidence: twice.first().map(|(requested, all)| evidence(history, requested, all)).unwrap_or_default(),
    }
}

/// Groups the committed changes by request, in the order of their first occurrence.
fn by_request(mail: &MessageHistory) -> Vec<(String, Vec<OrderChange<'_>>)> {
    let mut places: HashMap<String, usize> = HashMap::new();
    let mut requests: Vec<(String, Vec<OrderChange<'_>>)> = Vec::new();
    for happened in mail.happened() {
        let requested = request_id(happened.id);
        let place = *places.entry(requested.clone()).or_insert(requests.len());
        if place == requests.len() {
            requests.push((requested, Vec::new()));
        }
        requests[place].1.push(happened);
    }
    requests
}

/// Returns the request that an event belongs to, without attempt numbers.
fn request_id(event: &str) -> String {
    let mut pieces = event.split(REPEAT_SEPARATOR);
    let first = pieces.next().unwrap_or_default().to_owned();
    let whole = pieces
        .fold(first, |whole, piece| whole + piece.trim_start_matches(|letter: char| letter.is_ascii_digit()));
    whole.strip_suffix(PLACED).map_or_else(|| whole.clone(), str::to_owned)
}

fn evidence(history: &History, requested: &str, all: &[OrderChange<'_>]) -> Vec<Evidence> {
    let mail = &history.mail;
    let writes: Vec<&RecordWrite> = all.iter().filter_map(|happened| happened.stored).take(2).collect();
    let calls = answered(mail, requested, &writes);
    let asks = calls.iter().zip(["sends the request", "retries the request"]).map(|(call, how)| {
        let sentence = format!("{} {how} for {requested}, with key {}.", call.actor, key_of(call));
        Evidence { seq: call.seq, sentence }
    });
    // Cite the first fault: either the cause of the missing response, or the missing response itself.
    let between = calls.first().map_or(0, |call| call.seq)..calls.last().map_or(0, |call| call.seq);
    let is_of_it = |fault: &&ObservedFault| {
        let has_part = |actor: &Text| *actor == fault.actor;
        between.contains(&fault.seq)
            && (calls.iter().any(|call| has_part(&call.actor))
                || writes.iter().any(|write| has_part(&write.actor)))
    };
    let mut faults = calls.iter().take(1).flat_map(|call| mail.troubles_of(&call.operation)).filter(is_of_it);
    let fault = faults.next();
    // The last writer may have looked up the key before it existed.
    let looked = writes.first().zip(writes.get(1)).and_then(|(first, last)| {
        let asked = calls.iter().find(|call| attempt_of(call) == attempt_in(&last.operation));
        let key = key_of(asked?);
        mail.passage.looked(&last.actor, key, first.committed, last.seq)
    });
    // An unreachable broker is retried, so that alone does not make the customer retry.
    let is_delay = looked.is_none() && fault.is_some_and(|fault| fault.is_unreached);
    let unanswered = faults.find(|fault| is_delay && fault.is_of_asker);
    let fault = fault.into_iter().chain(unanswered).map(ObservedFault::evidence);
    let is_full = looked.is_some() || unanswered.is_some();
    let writes = writes.into_iter().map(|stored| {
        let sentence = format!("{} carries it out as {}.", stored.actor, stored.operation);
        Evidence { seq: stored.seq, sentence }
    });
    let mut pieces: Vec<Evidence> = asks.chain(fault).chain(looked).chain(writes).collect();
    pieces.sort_by_key(|piece| piece.seq);
    let events: Vec<&str> = all.iter().map(|happened| happened.id).collect();
    // If the evidence is full, the two writes already show the damage.
    if history.final_seq.is_some() && !is_full {
        let (asked, made) = if events.iter().all(|event| event.ends_with(PLACED)) {
            ("ordered once", "the orders hold")
        } else {
            ("asked for one change", "these were made:")
        };
        let sentence = format!("The customer {asked}, and in the end {made} {}.", events.join(" and "));
        let seq = all.first().map_or_else(|| history.final_seq(), |first| history.seq_of(ORDERS, first.key));
        pieces.push(Evidence { seq, sentence });
    }
    pieces
}

/// The requests that these writes carried out, or the first two if the journal does not show it.
fn answered<'a>(mail: &'a MessageHistory, requested: &str, writes: &[&RecordWrite]) -> Vec<&'a Call> {
    let calls = || mail.calls.iter().filter(|call| request_id(&call.operation) == requested);
    let is_asked = |call: &&Call| writes.iter().any(|write| attempt_in(&write.operation) == attempt_of(call));
    let asked: Vec<&Call> = calls().filter(is_asked).collect();
    if asked.len() < 2 { calls().take(2).collect() } else { asked }
}

/// Returns the attempt number in an operation's id.
fn attempt_in(operation: &str) -> i64 {
    let last = operation.rsplit('.').next().unwrap_or_default();
    last.split_once(REPEAT_SEPARATOR).and_then(|(_, number)| number.parse().ok()).unwrap_or(1)
}

fn attempt_of(call: &Call) -> i64 {
    match call.request.body.get("attempt") {
        Some(Value::Integer(attempt)) => *attempt,
        _ => 1,
    }
}

fn key_of(call: &Call) -> &str {
    call.request.key.as_deref().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::request_id;

    #[test]
    fn request_id_ignores_attempt_numbers() {
        for event in ["order-1.placed", "order-1~2.placed"] {
            assert_eq!(request_id(event), "order-1", "{event}");
        }
        for event in
            ["order-2.changed-1", "order-2.changed-1~3", "order-2~2.changed-1", "order-2~12.changed-1~4"]
        {
            assert_eq!(request_id(event), "order-2.changed-1", "{event}");
        }
    }
}
