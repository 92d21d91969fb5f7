//! Counts the charges that the payment provider is known to have made.

use std::collections::{HashMap, HashSet};

use crate::journal::event::{Entry, Event, NoAnswer, Text};

/// The service that a call goes to unless it names another.
const PROVIDER: &str = "provider";
/// The HTTP status of a response that created something.
const CREATED: u16 = 201;
/// The HTTP method that is idempotent without a key.
const PUT: &str = "PUT";

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Charges {
    count: i64,
    /// For each actor whose latest call went to the provider, that call's idempotency key.
    calls: HashMap<Text, Option<Text>>,
    /// The keys of the calls that the provider is known to have handled.
    handled: HashSet<Text>,
}

impl Charges {
    pub(super) fn count(&self) -> i64 {
        self.count
    }

    pub(super) fn see(&mut self, entry: &Entry) {
        // At the end the provider reports all charges, including those that no caller learned of.
        if let Event::ServiceRead { records, .. } = &entry.event {
            self.count = i64::try_from(records.len()).unwrap_or(i64::MAX);
        }
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::Called { to: Some(service), .. } if service != PROVIDER => {
                self.calls.remove(actor);
            }
            Event::Called { request, .. } => {
                // Repeating a PUT has one effect, as with an idempotency key.
                let path = (request.method == PUT).then(|| Text::from(request.path.as_str()));
                self.calls.insert(actor.clone(), request.key.clone().or(path));
            }
            Event::CallAnswered { status, replayed, .. } => {
                // A replayed response may reveal a charge that was not known before.
                let Some(is_new) = self.note_handled(actor) else { return };
                self.count += i64::from(*status == CREATED && (is_new || !replayed));
            }
            // A charge counts whether or not the caller learns of it.
            Event::NoAnswer(NoAnswer { answered: true, .. }) => {
                self.count += i64::from(self.note_handled(actor) == Some(true));
            }
            _ => {}
        }
    }

    /// Returns whether the actor's latest call was not known to be handled yet, or `None` if it did not call the
    /// provider.
    fn note_handled(&mut self, actor: &Text) -> Option<bool> {
        let key = self.calls.get(actor)?.clone();
        Some(key.is_none_or(|key| self.handled.insert(key)))
    }
}
