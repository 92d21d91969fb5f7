//! Lists the messages that one consumer could receive now, and the moves that deliver them. Read-only.
//!
//! A consumer may commit a whole batch after its first message, and some clients run handlers concurrently
//! only within a batch. So each pair of messages that can share a batch is offered too, in both orders.

use fake_brokers::{BrokerStep, Delivery};
use typed_index_collections::{TiSlice, TiVec};

use super::{Action, Choice, RunState};
use crate::limits::BATCH_PAIRS_MAX;
use crate::step::hash;
use crate::step::ids::{ActorId, InboxIndex};
use crate::transport::brokers::shape_of;
use crate::world::Phase;

pub(super) struct Inbox<'s> {
    state: &'s RunState<'s>,
    actor: ActorId,
    messages: TiVec<InboxIndex, Delivery>,
}

impl<'s> Inbox<'s> {
    pub(super) fn of(state: &'s RunState, actor: ActorId) -> Self {
        let process = state.process_of(actor);
        let is_ready = state.router().phase(process) == Phase::Ready;
        let messages = is_ready.then(|| state.testbed.brokers.ask(|broker| broker.deliveries(process.get())));
        let mut messages = messages.unwrap_or_default();
        for message in &mut messages {
            message.is_deferred &= !has_quick_retry_left(state, message);
        }
        Self { state, actor, messages: messages.into() }
    }

    pub(super) fn messages(&self) -> &TiSlice<InboxIndex, Delivery> {
        &self.messages
    }

    /// Returns a single-message delivery move for each message that passes `is_offered`.
    pub(crate) fn singles(&self, is_offered: impl Fn(&Delivery) -> bool) -> Vec<Choice> {
        let choice = |(index, message): (InboxIndex, &Delivery)| {
            let shape = hash((shape_of(&message.step), &message.name));
            is_offered(message).then(|| Choice::durable(self.actor, Action::Deliver(index), shape))
        };
        self.messages.iter_enumerated().filter_map(choice).collect()
    }

    /// The moves of an idle consumer: each message alone, and then the batches.
    pub(crate) fn singles_and_batches(&self) -> Vec<Choice> {
        let singles = self.singles(|message| !message.is_deferred);
        let mut ordered = singles.iter().filter_map(|single| {
            let Action::Deliver(index) = single.action else { return None };
            let shape = hash(("with the next", single.offered.shape));
            self.successor(index).map(|_| Choice::durable(self.actor, Action::DeliverWithNext(index), shape))
        });
        let unordered = self.pairs().take(BATCH_PAIRS_MAX).flat_map(|pair| self.in_both_orders(pair));
        // Keep this order: saved runs identify the first batch of each kind by its position.
        singles.iter().copied().chain(ordered.next()).chain(unordered).chain(ordered).collect()
    }

    /// The next message of the same partition or FIFO group.
    fn successor(&self, index: InboxIndex) -> Option<Delivery> {
        self.state.testbed.brokers.ask(|broker| broker.successor(self.messages.get(index)?))
    }

    /// Returns the pairs of messages that can share a batch and have no ordering guarantee.
    fn pairs(&self) -> impl Iterator<Item = [InboxIndex; 2]> {
        let (all, brokers) = (&self.messages, &self.state.testbed.brokers);
        let can_share = move |one: InboxIndex, other: InboxIndex| {
            brokers.ask(|broker| broker.can_share_a_batch(&all[one], &all[other]))
        };
        let comes_in_batches = move |index: &InboxIndex| can_share(*index, *index);
        let is_wanted = |index: &InboxIndex| {
            self.state.record.variation().floods_consumers || self.is_only_taker(&all[*index])
        };
        let partners: Vec<_> = all.keys().skip(1).filter(comes_in_batches).filter(is_wanted).collect();
        all.keys().filter(|index| !all[*index].is_deferred).flat_map(move |older| {
            let newer = partners.iter().filter(|newer| older < **newer && can_share(older, **newer));
            newer.map(|newer| [older, *newer]).collect::<Vec<_>>()
        })
    }

    /// Returns the moves that deliver a pair as a batch in each order, ascending partitions first.
    fn in_both_orders(&self, mut pair: [InboxIndex; 2]) -> [Choice; 2] {
        let shape = hash(("batch", &self.messages[pair[0]].name));
        pair.sort_by_key(|index| &self.messages[*index].step.places);
        let batch = |first, second| Choice::durable(self.actor, Action::DeliverBatch(first, second), shape);
        [batch(pair[0], pair[1]), batch(pair[1], pair[0])]
    }

    pub(crate) fn has_omitted_batches(&self) -> bool {
        !self.state.record.variation().floods_consumers && self.pairs().nth(BATCH_PAIRS_MAX).is_some()
    }

    /// Whether no other active instance of the consumer can receive the message. Instances that have not run
    /// a job are ignored, so that adding instances never removes an interleaving from the search.
    pub(crate) fn is_only_taker(&self, message: &Delivery) -> bool {
        let is_same = |other: &Delivery| {
            other.step.messages == message.step.messages && other.step.places == message.step.places
        };
        let can_take = |copy| Self::of(self.state, copy).messages.iter().any(is_same);
        !message.is_deferred && !self.state.working_copies(self.actor).any(can_take)
    }

    pub(super) fn batch(&self, action: Action) -> Vec<Delivery> {
        let at = |index: InboxIndex| self.messages.get(index).cloned();
        let batch = match action {
            Action::Deliver(index) => [at(index), None],
            Action::DeliverBatch(first, second) => [at(first), at(second)],
            Action::DeliverWithNext(index) => [at(index), self.successor(index)],
            _ => [None, None],
        };
        batch.into_iter().flatten().collect()
    }
}

fn has_quick_retry_left(state: &RunState, next: &Delivery) -> bool {
    let Some(retries) = state.record.variation().quick_retries else { return false };
    let delivers_it = |step: &BrokerStep| step.is_delivery() && step.messages.contains(&retries.message);
    let earlier = state.record.steps().iter().filter(|step| step.broker().is_some_and(delivers_it));
    delivers_it(&next.step) && earlier.count() < retries.attempts
}

/// Returns a move that redelivers a repeatedly failing message. Offered last, to avoid starving others.
pub(crate) fn deferred_delivery(state: &RunState) -> Option<Choice> {
    let deferred = |actor| Inbox::of(state, actor).singles(|message| message.is_deferred);
    state.testbed.cast.workers().flat_map(deferred).next()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn two_messages_come_alone_and_then_together_in_both_orders() {
        with_run(WITH_WORKER, message_queue(), async |run| {
            play(run, &[ANN, ANN, BOB, BOB]).await;
            let choices = Inbox::of(&run.state, WORKER).singles_and_batches();
            let actions: Vec<_> = choices.iter().map(|choice| choice.action).collect();
            assert_eq!(
                actions[..2],
                [Action::Deliver(InboxIndex::FIRST), Action::Deliver(InboxIndex::new(1))]
            );
            let [first, second] = [0, 1].map(InboxIndex::new);
            assert_eq!(
                actions[2..],
                [Action::DeliverBatch(first, second), Action::DeliverBatch(second, first)]
            );
        });
    }
}
