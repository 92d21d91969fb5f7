//! Collects the requested and the actual charges of each payment, for both checks on charges.

use std::collections::BTreeMap;

use hashbrown::HashSet;

use super::history::History;
use super::mail::{Call, MessageHistory, ObservedFault, Published, RecordWrite};
use super::total;
use crate::journal::event::{Effect, Record, Text, Value};
use crate::journal::verdict::Evidence;
use crate::spec::names::{CHARGES, LEDGER, PAYMENTS};

/// The tables that can hold a charge: the ledger, one row for each payment, or the provider's ledger.
const LEDGERS: [&str; 3] = [LEDGER, PAYMENTS, CHARGES];

/// The HTTP method that sets an amount instead of adding it.
const SET: &str = "PUT";

/// A write or a call that charged.
#[derive(Debug, Clone)]
pub(super) struct Charge {
    /// The message that it was for.
    pub request: Text,
    /// The charge as evidence.
    pub piece: Evidence,
    /// Evidence that the call's idempotency key had expired at the provider.
    pub expired_key: Option<Evidence>,
    /// The new amount, if the charge sets one. Only an increase counts as a charge.
    set_to: Option<i64>,
}

impl Charge {
    fn written(stored: &RecordWrite) -> Self {
        let set_to = (stored.row.table == PAYMENTS).then(|| stored.number("amount"));
        Self { request: stored.operation.clone(), piece: written(stored), expired_key: None, set_to }
    }

    fn called(call: &Call, expired_key: Option<Evidence>) -> Self {
        let set_to = match call.request.body.get("amount") {
            Some(Value::Integer(amount)) if call.request.method == SET => Some(*amount),
            _ => None,
        };
        Self { request: call.operation.clone(), piece: called(call), expired_key, set_to }
    }
}

/// One payment: the messages that request it, and its charges in the ledgers.
#[derive(Debug)]
pub(super) struct Payment<'a> {
    /// Its name, the key of its messages.
    pub name: &'a str,
    /// The messages that request it.
    pub asked: Vec<&'a Published>,
    /// The total that is due, according to the message with the highest version.
    pub due: i64,
    /// The charges, each with the entry that read it.
    rows: Vec<&'a (u64, Record)>,
}

impl Payment<'_> {
    /// Returns the number of charges.
    pub(super) fn charges(&self) -> usize {
        self.rows.len()
    }

    /// Returns the total that was charged.
    pub(super) fn charged(&self) -> i64 {
        total(self.rows.iter().map(|(_, row)| row.number("amount")))
    }

    /// Returns the total, counting only the first charge of each message.
    fn charged_once(&self) -> i64 {
        let mut seen = HashSet::new();
        let first = self.rows.iter().filter(|(_, row)| seen.insert(row.text("request")));
        total(first.map(|(_, row)| row.number("amount")))
    }

    /// Whether more was charged than was requested, or a message was charged twice.
    pub(super) fn is_double(&self) -> bool {
        self.charged() > self.charged_once().min(self.due)
    }

    /// Whether less was charged than was requested.
    pub(super) fn is_missing(&self) -> bool {
        self.charged_once() < self.due
    }

    /// Evidence from the final read, with this sentence.
    pub(super) fn at_the_end(&self, history: &History, sentence: String) -> Evidence {
        let seq = self.rows.last().map_or_else(|| history.final_seq(), |(seq, _)| *seq);
        Evidence { seq, sentence }
    }

    /// Returns the payment's requests as evidence.
    pub(super) fn asked_for(&self) -> impl Iterator<Item = Evidence> {
        self.asked.iter().map(|asked| asked_for(asked))
    }

    /// Returns the overcharged messages and their charges in order: one message that was charged twice, or all messages
    /// if only their sum is too high.
    pub(super) fn doubled(&self, mail: &MessageHistory) -> (Vec<&Published>, Vec<Charge>) {
        let charges = self.effective_charges(mail);
        let of = |id: &str| charges.iter().filter(|charge| charge.request == id).cloned().collect::<Vec<_>>();
        let each = self.asked.iter().map(|asked| (vec![*asked], of(&asked.message.id)));
        let twice = each.into_iter().find(|(_, charges)| charges.len() > 1);
        twice.unwrap_or_else(|| (self.asked.clone(), charges))
    }

    /// Returns the effective charges in order. Setting the same amount again, and a call that got a stored response, do
    /// not count.
    fn effective_charges(&self, mail: &MessageHistory) -> Vec<Charge> {
        let ids = || self.asked.iter().map(|asked| asked.message.id.as_str());
        let written = ids().flat_map(|id| writes(mail, id)).map(Charge::written);
        let mut charges: Vec<Charge> =
            written.chain(ids().flat_map(|id| self.charged_calls(mail, id))).collect();
        charges.sort_by_key(|charge| charge.piece.seq);
        let mut most = 0;
        charges.retain(|charge| {
            let before = most;
            most = most.max(charge.set_to.unwrap_or_default());
            charge.set_to.is_none() || most > before
        });
        charges
    }

    /// The calls for a message that resulted in a charge. If the response to a reused key was lost, the provider's
    /// ledger decides; a call that is still in doubt is left out.
    fn charged_calls(&self, mail: &MessageHistory, id: &str) -> Vec<Charge> {
        let mut charges = Vec::new();
        let mut unanswered = Vec::new();
        let mut last_lapse = 0;
        let calls = mail.calls.iter().enumerate();
        for (place, call) in calls.filter(|(_, call)| call.operation == id && !mail.is_deferred(call)) {
            let key = &call.request.key;
            let mut earlier = mail.calls.iter().take(place);
            let is_known = earlier.any(|earlier| earlier.request.key == *key && !mail.is_deferred(earlier));
            if key.is_none() || !is_known {
                charges.push(Charge::called(call, None));
                continue;
            }
            // By its next delivery, the caller has a response or will never get one.
            let next = mail.deliveries.iter().find(|next| next.actor == call.actor && next.seq > call.seq);
            let next = next.map(|next| next.seq);
            if let Some(expired_key) = mail.passage.lapse(id, call.seq.max(last_lapse), next) {
                last_lapse = expired_key.seq;
                charges.push(Charge::called(call, Some(expired_key)));
            } else if is_call_unanswered(mail, call, next) {
                unanswered.push(Charge::called(call, None));
            }
        }
        let is_match = |(_, row): &&&(u64, Record)| row.row.table == CHARGES && row.text("request") == id;
        if charges.len() + unanswered.len() == self.rows.iter().filter(is_match).count() {
            charges.extend(unanswered);
        }
        charges
    }

    /// Returns evidence for the first message without any attempt to charge: its request, and what prevented the
    /// charge.
    pub(super) fn never_attempted(&self, mail: &MessageHistory) -> Option<Vec<Evidence>> {
        let is_open = |asked: &&&Published| charging(mail, &[&asked.message.id]).is_empty();
        let asked = *self.asked.iter().find(is_open)?;
        let why = recorded_without_charge(mail, &asked.message.id);
        let why = why.unwrap_or_else(|| obstacles(mail, &[&asked.message.id]));
        Some(std::iter::once(asked_for(asked)).chain(why).collect())
    }

    /// The committed writes and the calls that charged or tried to, in order.
    pub(super) fn charging(&self, mail: &MessageHistory) -> Vec<Evidence> {
        let ids: Vec<&str> = self.asked.iter().map(|asked| asked.message.id.as_str()).collect();
        charging(mail, &ids)
    }

    /// If a call was refused because its key belongs to another message, returns the call that took the key, the
    /// refused call and the refusal.
    pub(super) fn key_taken(&self, mail: &MessageHistory) -> Option<Vec<Evidence>> {
        let faults = self.asked.iter().flat_map(|asked| mail.troubles_of(&asked.message.id));
        faults.filter(|fault| fault.is_refused).find_map(|refusal| {
            let before = || mail.calls.iter().filter(|call| call.seq < refusal.seq);
            let refused = before().rfind(|call| call.actor == refusal.actor)?;
            let key = refused.request.key.as_ref().filter(|_| !mail.is_deferred(refused))?;
            // An expired key can be used again.
            let has_key = |call: &&Call| {
                call.request.key.as_ref() == Some(key)
                    && call.operation != refused.operation
                    && !mail.is_deferred(call)
            };
            let first = before().filter(has_key).rfind(|call| call.seq < refused.seq)?;
            Some(vec![called(first), called(refused), refusal.evidence()])
        })
    }

    /// Returns the faults that kept the payment's messages from being charged, in order.
    pub(super) fn obstacles(&self, mail: &MessageHistory) -> Vec<Evidence> {
        let ids: Vec<&str> = self.asked.iter().map(|asked| asked.message.id.as_str()).collect();
        obstacles(mail, &ids)
    }
}

/// Returns all payments, in the order of their first requests.
pub(super) fn payments(mail: &MessageHistory) -> Vec<Payment<'_>> {
    let mut rows: BTreeMap<&str, Vec<&(u64, Record)>> = BTreeMap::new();
    for row in mail.records.iter().filter(|(_, row)| LEDGERS.contains(&row.row.table.as_str())) {
        rows.entry(row.1.text("payment")).or_default().push(row);
    }
    let mut places: BTreeMap<&str, usize> = BTreeMap::new();
    let mut payments: Vec<Payment<'_>> = Vec::new();
    for published in &mail.published {
        let name = published.message.key.as_str();
        let place = *places.entry(name).or_insert_with(|| {
            payments.push(Payment { name, asked: Vec::new(), due: 0, rows: Vec::new() });
            payments.len() - 1
        });
        payments[place].asked.push(published);
    }
    for payment in &mut payments {
        let latest = payment.asked.iter().max_by_key(|asked| asked.message.version);
        payment.due = latest.map_or(0, |asked| asked.message.number("amount"));
        payment.rows = rows.remove(payment.name).unwrap_or_default();
    }
    payments
}

/// Describes a request for a payment.
pub(super) fn asked_for(asked: &Published) -> Evidence {
    let sentence = format!("{} requests {} cents.", asked.message.id, asked.message.number("amount"));
    Evidence { seq: asked.seq, sentence }
}

/// The committed writes and the calls that charged for these messages or tried to, in order.
fn charging(mail: &MessageHistory, ids: &[&str]) -> Vec<Evidence> {
    let mut pieces: Vec<Evidence> = ids.iter().flat_map(|id| writes(mail, id)).map(written).collect();
    let calls =
        mail.calls.iter().filter(|call| ids.contains(&call.operation.as_str()) && !mail.is_deferred(call));
    pieces.extend(calls.map(called));
    pieces.sort_by_key(|piece| piece.seq);
    pieces
}

/// The committed writes that charged for a message.
fn writes<'a>(mail: &'a MessageHistory, id: &'a str) -> impl Iterator<Item = &'a RecordWrite> {
    [LEDGER, PAYMENTS].into_iter().flat_map(move |table| mail.applied(id, table))
}

fn written(stored: &RecordWrite) -> Evidence {
    let amount = match stored.now.get("amount") {
        Some(amount) => format!("{amount} cents"),
        None => "nothing".to_owned(),
    };
    Evidence { seq: stored.seq, sentence: format!("{} writes {}: {amount}.", stored.actor, stored.row) }
}

fn called(call: &Call) -> Evidence {
    let key = call.request.key.as_ref().map_or_else(String::new, |key| format!(" with key {key}"));
    let sentence = format!("{} calls the provider for {}{key}.", call.actor, call.operation);
    Evidence { seq: call.seq, sentence }
}

/// Whether the caller never learned the result of the call before its next delivery.
fn is_call_unanswered(mail: &MessageHistory, call: &Call, next: Option<u64>) -> bool {
    mail.troubles_of(&call.operation).any(|fault| {
        fault.actor == call.actor
            && fault.seq > call.seq
            && next.is_none_or(|next| fault.seq < next)
            && (fault.is_of_asker || fault.is_break)
    })
}

/// Evidence that a message was recorded as handled without a charge, and skipped when it was redelivered.
fn recorded_without_charge(mail: &MessageHistory, id: &str) -> Option<Vec<Evidence>> {
    let kept = || mail.stored.iter().filter(|stored| stored.operation == id);
    let first = kept().find(|stored| stored.effect != Effect::Unchanged)?;
    let again = kept().find(|stored| stored.effect == Effect::Unchanged && stored.seq > first.seq);
    let early = mail.troubles_of(id).find(|fault| fault.is_early_ack && fault.seq < first.seq);
    let is_match = |fault: &&ObservedFault| fault.actor == first.actor && fault.seq > first.seq;
    let faults = early.into_iter().chain(mail.troubles_of(id).find(is_match));
    let sentence = format!("{} records {id} as {}.", first.actor, first.row);
    let mut pieces = vec![Evidence { seq: first.seq, sentence }];
    pieces.extend(faults.map(ObservedFault::evidence));
    pieces.extend(again.map(|again| Evidence {
        seq: again.seq,
        sentence: format!("{} finds {id} already recorded and skips it.", again.actor),
    }));
    Some(pieces)
}

/// Returns the faults of uncharged messages, in order. If the provider refused or did not respond, only that is listed.
/// After an early acknowledgement, only it and later faults are.
fn obstacles(mail: &MessageHistory, ids: &[&str]) -> Vec<Evidence> {
    // A duplicate delivery does not prevent a charge.
    let mut faults: Vec<&ObservedFault> =
        ids.iter().flat_map(|id| mail.troubles_of(id)).filter(|fault| !fault.is_copy).collect();
    faults.sort_by_key(|fault| fault.seq);
    if faults.iter().any(|fault| fault.is_of_asker) {
        faults.retain(|fault| fault.is_of_asker);
    } else if let Some(early) = faults.iter().rposition(|fault| fault.is_early_ack) {
        faults.drain(..early);
    }
    faults.into_iter().map(ObservedFault::evidence).collect()
}
