//! Stores one account's charges and the responses saved for its idempotency keys.

use std::collections::HashMap;

use serde_json::{Value, json};

/// The most charges that one account holds.
const CHARGES_MAX: usize = 20_000;

/// The provider's response to a request.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Reply {
    pub status: u16,
    pub body: Value,
    /// Whether it is the stored response to an earlier request with the same key.
    pub replayed: bool,
}

/// A request to charge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ChargeRequest {
    /// The payment's id.
    pub payment: String,
    /// The id of the message that requested the payment.
    pub request: String,
    /// The amount, in cents.
    pub amount: i64,
    /// Whether the amount replaces the payment's earlier charge (PUT) instead of adding one (POST).
    pub sets: bool,
}

#[derive(Debug)]
struct Charge {
    id: String,
    order: ChargeRequest,
    key: Option<String>,
    at_us: u64,
}

#[derive(Debug)]
struct StoredResponse {
    order: ChargeRequest,
    answer: Reply,
    since_us: u64,
    /// When the request that stored the key finishes executing.
    done_us: u64,
}

/// One account's charges and idempotency keys.
#[derive(Debug, Default)]
pub(crate) struct Account {
    /// The retention of a key's response; `None` for ever.
    keys_kept_us: Option<u64>,
    charges: Vec<Charge>,
    stored: HashMap<String, StoredResponse>,
}

impl Account {
    pub(crate) fn new(keys_kept_us: Option<u64>) -> Self {
        Self { keys_kept_us, ..Self::default() }
    }

    /// Charges, unless the idempotency key has a stored response. The response is stored with the charge under one
    /// lock, so neither exists without the other. The request executes for `takes_us`, during which another one with
    /// its key gets 409, as in the IETF draft on the `Idempotency-Key` header.
    pub(crate) fn charge(
        &mut self,
        order: ChargeRequest,
        key: Option<&str>,
        at_us: u64,
        takes_us: u64,
    ) -> Reply {
        if let Some(stored) = key.and_then(|key| self.stored(key, at_us)) {
            if stored.order != order {
                return refusal(422, "the idempotency key belongs to another request");
            }
            if at_us < stored.done_us {
                return refusal(409, "a request with this idempotency key is still executing");
            }
            return Reply { replayed: true, ..stored.answer.clone() };
        }
        if self.charges.len() >= CHARGES_MAX {
            return refusal(507, "the account carries no more charges");
        }
        let answer = self.write(order.clone(), key, at_us);
        if let Some(key) = key {
            let done_us = if takes_us == 0 { 0 } else { at_us.saturating_add(takes_us) };
            self.stored.insert(
                key.to_owned(),
                StoredResponse { order, answer: answer.clone(), since_us: at_us, done_us },
            );
        }
        answer
    }

    /// Returns the ledger, oldest charge first.
    pub(crate) fn ledger(&self) -> Value {
        let charge = |charge: &Charge| {
            json!({
                "id": charge.id, "payment": charge.order.payment, "request": charge.order.request,
                "amount": charge.order.amount, "key": charge.key, "at_us": charge.at_us,
            })
        };
        json!({ "charges": self.charges.iter().map(charge).collect::<Vec<_>>() })
    }

    fn write(&mut self, order: ChargeRequest, key: Option<&str>, at_us: u64) -> Reply {
        let same =
            |charge: &&mut Charge| order.sets && charge.order.sets && charge.order.payment == order.payment;
        if let Some(charge) = self.charges.iter_mut().find(same) {
            charge.order = order;
            charge.at_us = at_us;
            return success(200, charge);
        }
        let id = format!("charge-{}", self.charges.len() + 1);
        self.charges.push(Charge { id, order, key: key.map(str::to_owned), at_us });
        self.charges.last().map_or_else(|| refusal(500, "no charge"), |charge| success(201, charge))
    }

    /// Returns the stored response for a key, and deletes it if it has expired.
    fn stored(&mut self, key: &str, at_us: u64) -> Option<&StoredResponse> {
        let is_expired = |stored: &StoredResponse| {
            self.keys_kept_us.is_some_and(|kept_us| at_us.saturating_sub(stored.since_us) > kept_us)
        };
        if self.stored.get(key).is_some_and(is_expired) {
            self.stored.remove(key);
        }
        self.stored.get(key)
    }
}

fn success(status: u16, charge: &Charge) -> Reply {
    let body = json!({ "id": charge.id, "amount": charge.order.amount });
    Reply { status, body, replayed: false }
}

/// Builds an error response.
pub(crate) fn refusal(status: u16, reason: &str) -> Reply {
    Reply { status, body: json!({ "refused": reason }), replayed: false }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn order(amount: i64) -> ChargeRequest {
        ChargeRequest { payment: "payment-1".into(), request: "payment-1".into(), amount, sets: false }
    }

    #[test]
    fn same_key_gets_the_stored_response() {
        let mut account = Account::new(None);
        let first = account.charge(order(5), Some("k"), 0, 0);
        let second = account.charge(order(5), Some("k"), 9, 0);
        assert_eq!((first.status, second.status, second.replayed), (201, 201, true));
        assert_eq!((first.body, account.charges.len()), (second.body, 1));
    }

    #[test]
    fn same_key_with_another_body_is_refused() {
        let mut account = Account::new(None);
        account.charge(order(5), Some("k"), 0, 0);
        assert_eq!(account.charge(order(6), Some("k"), 1, 0).status, 422);
        assert_eq!(account.charges.len(), 1);
    }

    #[test]
    fn key_in_progress_gets_409() {
        let mut account = Account::new(None);
        account.charge(order(5), Some("k"), 0, 10);
        let [during, after] = [9, 10].map(|at_us| account.charge(order(5), Some("k"), at_us, 0));
        assert_eq!((during.status, after.status, after.replayed, account.charges.len()), (409, 201, true, 1));
    }

    #[test]
    fn expired_key_charges_again() {
        let mut account = Account::new(Some(10));
        for at_us in [0, 10, 21] {
            account.charge(order(5), Some("k"), at_us, 0);
        }
        assert_eq!(account.charges.len(), 2);
    }

    #[test]
    fn put_replaces_the_earlier_charge() {
        let mut account = Account::new(None);
        let set = |amount| ChargeRequest { sets: true, ..order(amount) };
        assert_eq!(account.charge(set(5), None, 0, 0).status, 201);
        assert_eq!(account.charge(set(7), None, 0, 0).status, 200);
        assert_eq!((account.charges.len(), account.charges[0].order.amount), (1, 7));
    }
}
