//! Collects the requested and the actual charges of each payment, for both checks on charges.

use std::collections::BTreeMap;

use hashbrown::HashSet;

use super::history::History;
use super::mail::{Call, Mail, Published, Stored, Trouble};
use super::total;
use crate::journal::event::{Effect, Record, Text, Value};
use crate::journal::verdict::Evidence;
use crate::spec::names::{CHARGES, LEDGER, PAYMENTS};

/// Wherever a charge may stand: in a ledger of charges, in a row for each payment, in the provider's ledger.
const LEDGERS: [&str; 3] = [LEDGER, PAYMENTS, CHARGES];

/// How a call asks for an amount to be set, not added.
const SET: &str = "PUT";

/// A write or a call that charged.
#[derive(Debug, Clone)]
pub(super) struct Charge {
    /// The message that it was for.
    pub request: Text,
    /// The entry, in words.
    pub piece: Evidence,
    /// That the provider did not know the call's key any more.
    pub anew: Option<Evidence>,
    /// The amount where it was set: that charges only what it is more than before.
    set_to: Option<i64>,
}

impl Charge {
    fn written(stored: &Stored) -> Self {
        let set_to = (stored.row.table == PAYMENTS).then(|| stored.number("amount"));
        Self { request: stored.operation.clone(), piece: written(stored), anew: None, set_to }
    }

    fn called(call: &Call, anew: Option<Evidence>) -> Self {
        let set_to = match call.request.body.get("amount") {
            Some(Value::Integer(amount)) if call.request.method == SET => Some(*amount),
            _ => None,
        };
        Self { request: call.operation.clone(), piece: called(call), anew, set_to }
    }
}

/// One payment: what was asked for, in one message or several, and what stands in the ledgers.
#[derive(Debug)]
pub(super) struct Payment<'a> {
    /// Its name, the key of its messages.
    pub name: &'a str,
    /// The messages that asked for it.
    pub asked: Vec<&'a Published>,
    /// What the latest of them, by version, says is due in all.
    pub due: i64,
    /// The charges, each with the entry that says so.
    rows: Vec<&'a (u64, Record)>,
}

impl Payment<'_> {
    /// How many charges there are.
    pub fn charges(&self) -> usize {
        self.rows.len()
    }

    /// What was charged in all.
    pub fn charged(&self) -> i64 {
        total(self.rows.iter().map(|(_, row)| row.number("amount")))
    }

    /// The same with one charge for each message that asked.
    fn charged_once(&self) -> i64 {
        let mut seen = HashSet::new();
        let first = self.rows.iter().filter(|(_, row)| seen.insert(row.text("request")));
        total(first.map(|(_, row)| row.number("amount")))
    }

    /// Whether more was charged than was asked for, or something twice.
    pub fn is_double(&self) -> bool {
        self.charged() > self.charged_once().min(self.due)
    }

    /// Whether less was charged than was asked for.
    pub fn is_missing(&self) -> bool {
        self.charged_once() < self.due
    }

    /// Evidence from the final read, with this sentence.
    pub fn at_the_end(&self, history: &History, sentence: String) -> Evidence {
        let seq = self.rows.last().map_or_else(|| history.final_seq(), |(seq, _)| *seq);
        Evidence { seq, sentence }
    }

    /// Who asked for the payment.
    pub fn asked_for(&self) -> impl Iterator<Item = Evidence> {
        self.asked.iter().map(|asked| asked_for(asked))
    }

    /// The messages that were charged for too often, and what charged for them, in order: one message that was charged for
    /// twice, or all together where only their sum is too much.
    pub fn doubled(&self, mail: &Mail) -> (Vec<&Published>, Vec<Charge>) {
        let charges = self.made(mail);
        let of = |id: &str| charges.iter().filter(|charge| charge.request == id).cloned().collect::<Vec<_>>();
        let each = self.asked.iter().map(|asked| (vec![*asked], of(&asked.message.id)));
        let twice = each.into_iter().find(|(_, charges)| charges.len() > 1);
        twice.unwrap_or_else(|| (self.asked.clone(), charges))
    }

    /// What really charged, in order: neither an amount that is set to what it was, nor a call that the provider answered
    /// with its first answer.
    fn made(&self, mail: &Mail) -> Vec<Charge> {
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
    fn charged_calls(&self, mail: &Mail, id: &str) -> Vec<Charge> {
        let mut charges = Vec::new();
        let mut unheard = Vec::new();
        let mut heard = 0;
        let calls = mail.calls.iter().enumerate();
        for (place, call) in calls.filter(|(_, call)| call.operation == id && !mail.is_deferred(call)) {
            let key = &call.request.key;
            let mut earlier = mail.calls.iter().take(place);
            let is_known = earlier.any(|earlier| earlier.request.key == *key && !mail.is_deferred(earlier));
            if key.is_none() || !is_known {
                charges.push(Charge::called(call, None));
                continue;
            }
            // By then it has an answer, or will never hear it.
            let next = mail.deliveries.iter().find(|next| next.actor == call.actor && next.seq > call.seq);
            let next = next.map(|next| next.seq);
            if let Some(anew) = mail.passage.lapse(id, call.seq.max(heard), next) {
                heard = anew.seq;
                charges.push(Charge::called(call, Some(anew)));
            } else if is_unheard(mail, call, next) {
                unheard.push(Charge::called(call, None));
            }
        }
        let of_it = |(_, row): &&&(u64, Record)| row.row.table == CHARGES && row.text("request") == id;
        if charges.len() + unheard.len() == self.rows.iter().filter(of_it).count() {
            charges.extend(unheard);
        }
        charges
    }

    /// The first message without any attempt to charge: its request, and what prevented the charge.
    pub fn left_out(&self, mail: &Mail) -> Option<Vec<Evidence>> {
        let is_open = |asked: &&&Published| charging(mail, &[&asked.message.id]).is_empty();
        let asked = *self.asked.iter().find(is_open)?;
        let why = passed_over(mail, &asked.message.id);
        let why = why.unwrap_or_else(|| hindrances(mail, &[&asked.message.id]));
        Some(std::iter::once(asked_for(asked)).chain(why).collect())
    }

    /// The committed writes and the calls that charged or tried to, in order.
    pub fn charging(&self, mail: &Mail) -> Vec<Evidence> {
        let ids: Vec<&str> = self.asked.iter().map(|asked| asked.message.id.as_str()).collect();
        charging(mail, &ids)
    }

    /// Where a call was refused whose key belongs to another message: the call that took the key, this one, and its refusal.
    pub fn key_taken(&self, mail: &Mail) -> Option<Vec<Evidence>> {
        let troubles = self.asked.iter().flat_map(|asked| mail.troubles_of(&asked.message.id));
        troubles.filter(|trouble| trouble.is_refused).find_map(|refusal| {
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

    /// What kept the payment's messages from being charged, in order.
    pub fn hindrances(&self, mail: &Mail) -> Vec<Evidence> {
        let ids: Vec<&str> = self.asked.iter().map(|asked| asked.message.id.as_str()).collect();
        hindrances(mail, &ids)
    }
}

/// All payments, in the order in which they were first asked for.
pub(super) fn payments(mail: &Mail) -> Vec<Payment<'_>> {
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

/// Who asked for a payment, and for how much.
pub(super) fn asked_for(asked: &Published) -> Evidence {
    let sentence = format!("{} requests {} cents.", asked.message.id, asked.message.number("amount"));
    Evidence { seq: asked.seq, sentence }
}

/// The committed writes and the calls that charged for these messages or tried to, in order.
fn charging(mail: &Mail, ids: &[&str]) -> Vec<Evidence> {
    let mut pieces: Vec<Evidence> = ids.iter().flat_map(|id| writes(mail, id)).map(written).collect();
    let calls =
        mail.calls.iter().filter(|call| ids.contains(&call.operation.as_str()) && !mail.is_deferred(call));
    pieces.extend(calls.map(called));
    pieces.sort_by_key(|piece| piece.seq);
    pieces
}

/// The committed writes that charged for a message.
fn writes<'a>(mail: &'a Mail, id: &'a str) -> impl Iterator<Item = &'a Stored> {
    [LEDGER, PAYMENTS].into_iter().flat_map(move |table| mail.applied(id, table))
}

fn written(stored: &Stored) -> Evidence {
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
fn is_unheard(mail: &Mail, call: &Call, next: Option<u64>) -> bool {
    mail.troubles_of(&call.operation).any(|trouble| {
        trouble.actor == call.actor
            && trouble.seq > call.seq
            && next.is_none_or(|next| trouble.seq < next)
            && (trouble.is_of_asker || trouble.is_break)
    })
}

/// Evidence that a message was recorded as handled without a charge, and skipped when it was redelivered.
fn passed_over(mail: &Mail, id: &str) -> Option<Vec<Evidence>> {
    let kept = || mail.stored.iter().filter(|stored| stored.operation == id);
    let first = kept().find(|stored| stored.effect != Effect::Unchanged)?;
    let again = kept().find(|stored| stored.effect == Effect::Unchanged && stored.seq > first.seq);
    let early = mail.troubles_of(id).find(|trouble| trouble.is_early_ack && trouble.seq < first.seq);
    let of_it = |trouble: &&Trouble| trouble.actor == first.actor && trouble.seq > first.seq;
    let troubles = early.into_iter().chain(mail.troubles_of(id).find(of_it));
    let sentence = format!("{} records {id} as {}.", first.actor, first.row);
    let mut pieces = vec![Evidence { seq: first.seq, sentence }];
    pieces.extend(troubles.map(Trouble::evidence));
    pieces.extend(again.map(|again| Evidence {
        seq: again.seq,
        sentence: format!("{} finds {id} already recorded and skips it.", again.actor),
    }));
    Some(pieces)
}

/// What went wrong with messages that were not charged for, in order: where the provider said no or nothing, that alone;
/// where one was acknowledged too early, that and what came after it.
fn hindrances(mail: &Mail, ids: &[&str]) -> Vec<Evidence> {
    // A message that comes twice is charged for all the same.
    let mut troubles: Vec<&Trouble> =
        ids.iter().flat_map(|id| mail.troubles_of(id)).filter(|trouble| !trouble.is_copy).collect();
    troubles.sort_by_key(|trouble| trouble.seq);
    if troubles.iter().any(|trouble| trouble.is_of_asker) {
        troubles.retain(|trouble| trouble.is_of_asker);
    } else if let Some(early) = troubles.iter().rposition(|trouble| trouble.is_early_ack) {
        troubles.drain(..early);
    }
    troubles.into_iter().map(Trouble::evidence).collect()
}
