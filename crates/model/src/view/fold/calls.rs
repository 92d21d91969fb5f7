//! Draws calls, remembered ids and pruning, and counts the known charges on the provider's lane.

use super::row_values::Change;
use super::{FoldedRun, MarkKind};
use crate::journal::event::{Entry, Event, NoAnswer, Pruned, Text};
use crate::spec::names::{LEDGER, PAYMENTS};

/// The lane of the payment provider.
pub const PROVIDER: &str = "provider";
/// The scenario that is about charges.
pub(super) const SCENARIO: &str = "payments";
/// The HTTP status of a response that created something.
const CREATED: u16 = 201;
/// The HTTP method that is idempotent without a key.
const PUT: &str = "PUT";
/// The lowest HTTP status that is an error.
const REFUSED_FROM: u16 = 400;

impl FoldedRun {
    /// Draws events about calls, cached ids and pruning. Returns false for any other event.
    pub(super) fn see_call(&mut self, lane: usize, entry: &Entry) -> bool {
        match &entry.event {
            Event::Called { request, to } => {
                let to = self.lane_of(to.as_deref().unwrap_or(PROVIDER));
                // Repeating a PUT has one effect, as with an idempotency key.
                let put = (request.method == PUT).then(|| Text::from(request.path.as_str()));
                self.called.insert(lane, (to, request.key.clone().or(put)));
                // Two calls that differ only in their keys are two requests to the service.
                let key = request.key.as_ref().map(|key| format!(", key {key}")).unwrap_or_default();
                self.mark(lane, Some(to), entry, MarkKind::Call, &format!("{}{key}", request.method));
            }
            Event::CallAnswered { status, replayed, .. } => {
                let (called, key) = self.called_last(lane);
                // A replayed response reveals a charge that was not known before.
                let is_news = key.is_none_or(|key| self.charged.insert(key)) || !replayed;
                if *status == CREATED && is_news {
                    self.see_charge(called, entry);
                }
                let kind = if *status >= REFUSED_FROM { MarkKind::Refused } else { MarkKind::Answer };
                let label = if *replayed { format!("{status} again") } else { status.to_string() };
                self.mark(lane, Some(called), entry, kind, &label);
            }
            Event::NoAnswer(NoAnswer { answered, .. }) => {
                // A charge counts whether or not the caller learns of it. A checkout's services are used without a
                // call.
                if let Some((called, key)) = self.called.get(&lane).cloned()
                    && *answered
                    && key.is_none_or(|key| self.charged.insert(key))
                {
                    self.see_charge(called, entry);
                }
                self.mark(lane, None, entry, MarkKind::Lost, "no response");
            }
            Event::Recalled { known, .. } => {
                let label = if *known { "known" } else { "not known" };
                self.mark(lane, None, entry, MarkKind::Read, label);
            }
            Event::Memorised { .. } => {
                self.mark(lane, None, entry, MarkKind::Note, "caches the id");
            }
            Event::Pruned(Pruned { table, rows, committed }) => {
                let table = self.lane_of(table);
                let change = Change::Add(-i64::try_from(rows.len()).unwrap_or_default());
                if *committed {
                    self.change(table, entry, change);
                } else {
                    self.waiting.entry(lane).or_default().push((table, change));
                }
                match rows.len() {
                    0 => self.mark(lane, None, entry, MarkKind::Idle, "nothing expired"),
                    count => {
                        self.mark(lane, Some(table), entry, MarkKind::Write, &format!("deletes {count}"))
                    }
                };
            }
            _ => return false,
        }
        true
    }

    /// Returns the lane that an actor called last, and that call's idempotency key.
    fn called_last(&mut self, lane: usize) -> (usize, Option<Text>) {
        let called = self.called.get(&lane).cloned();
        called.unwrap_or_else(|| (self.lane_of(PROVIDER), None))
    }

    /// Counts a charge if the callee is the provider.
    fn see_charge(&mut self, called: usize, entry: &Entry) {
        if self.lanes[called].name == PROVIDER {
            self.change(called, entry, Change::Add(1));
        }
    }

    /// Shows the empty ledger if nothing was charged.
    pub(super) fn see_no_charge(&mut self) {
        if self.has_charges && [PROVIDER, PAYMENTS].iter().all(|other| self.lane(other).is_none()) {
            self.lane_of(LEDGER);
        }
    }

    /// At the end the provider reports all charges, including those that no caller learned of.
    pub(super) fn see_service(&mut self, entry: &Entry, charges: usize) {
        let provider = self.lane_of(PROVIDER);
        self.change(provider, entry, Change::Set(i64::try_from(charges).unwrap_or(i64::MAX)));
    }
}
