//! Two messages at once, from Kafka or SQS.
//!
//! A consumer may commit a whole batch after its first message, and some clients run their handlers side by side only
//! within one batch. So it matters which two messages share a batch, and in which order.

use broker::Delivery;

use super::{Action, Choice, Run};
use crate::limits::BATCH_PAIRS_MAX;
use crate::report::doubt::Reason;
use crate::step::{ActorId, hash};

impl Run<'_> {
    /// `singles` are the choices in which the consumer gets one message.
    pub(super) fn batch_choices(&self, actor: ActorId, singles: &[Choice]) -> Vec<Choice> {
        let deliveries = self.deliveries(actor);
        let mut ordered = singles.iter().filter_map(|single| self.choice_with_next(single, &deliveries));
        let pairs = self.unordered_pairs(actor, &deliveries).take(BATCH_PAIRS_MAX);
        let unordered = pairs.flat_map(|pair| in_both_orders(actor, pair, &deliveries));
        // Stored runs count on the ranks of the first batch of each kind.
        ordered.next().into_iter().chain(unordered).chain(ordered).collect()
    }

    /// The same message, and with it the next of its partition or FIFO group.
    fn choice_with_next(&self, single: &Choice, deliveries: &[Delivery]) -> Option<Choice> {
        let Action::Deliver(index) = single.action else { return None };
        self.rig.brokers.ask(|broker| broker.successor(&deliveries[index]))?;
        let mut choice = Choice { action: Action::DeliverWithNext(index), ..*single };
        choice.offered.shape = hash(("with the next", single.offered.shape));
        Some(choice)
    }

    /// The indexes of each two messages that can share a batch, and between which the broker promises no order.
    fn unordered_pairs(&self, actor: ActorId, deliveries: &[Delivery]) -> impl Iterator<Item = [usize; 2]> {
        let can_share = move |one: usize, other: usize| {
            self.rig.brokers.ask(|broker| broker.can_share_a_batch(&deliveries[one], &deliveries[other]))
        };
        let comes_in_batches = move |index: &usize| can_share(*index, *index);
        let is_wanted =
            |index: &usize| self.variation.floods_consumers || self.is_only_taker(actor, &deliveries[*index]);
        let partners = Vec::from_iter((1..deliveries.len()).filter(comes_in_batches).filter(is_wanted));
        (0..deliveries.len()).filter(|index| !deliveries[*index].is_deferred).flat_map(move |older| {
            let newer = partners.iter().filter(|newer| older < **newer && can_share(older, **newer));
            Vec::from_iter(newer.map(|newer| [older, *newer]))
        })
    }

    /// If the search can afford one batch here, it could also afford those that were not offered.
    pub(super) fn doubt_omitted_batches(&mut self, actor: ActorId) {
        let deliveries = self.deliveries(actor);
        let has_more = self.unordered_pairs(actor, &deliveries).nth(BATCH_PAIRS_MAX).is_some();
        if has_more && !self.variation.floods_consumers {
            self.record.doubts.add(Reason::TooManyBatches.at(self.rig.cast.line_of(self.process_of(actor))));
        }
    }
}

/// The batch with ascending partitions comes first.
fn in_both_orders(actor: ActorId, mut pair: [usize; 2], deliveries: &[Delivery]) -> [Choice; 2] {
    let shape = hash(("batch", &deliveries[pair[0]].name));
    pair.sort_by_key(|index| &deliveries[*index].step.places);
    let [one, other] = pair;
    [Action::DeliverBatch(one, other), Action::DeliverBatch(other, one)].map(|action| {
        let mut choice = Choice::step(actor, action, shape);
        choice.offered.is_durable = true;
        choice
    })
}
