//! Applies manual actions to in-flight messages.
//!
//! The broker keeps its guarantees. If it keeps order within a partition, no message overtakes another of that
//! partition, and a lost delivery is repeated when its lease expires. A duplicate is known only to the network: it is
//! delivered once, and its ack acknowledges the original.

use std::collections::BTreeMap;

use model::journal::manual::{
    InFlightActionKind, InFlightMessage, InFlightMove, InFlightPosition, KEEPS_ORDER,
};

use super::{Ledger, State, StoredMessage};
use crate::backends::broker::in_flight::{MessageActionDone, MessageActionRefused};
use crate::backends::broker::{Delivery, MessagePosition, Topology};

impl Ledger {
    /// Returns the unfinished messages in delivery order, followed by the dead letters.
    pub fn cards(&self, now_us: u64) -> Vec<InFlightMessage> {
        let mut firsts: BTreeMap<u64, &StoredMessage> = BTreeMap::new();
        let mut cards = Vec::new();
        for kept in self.queue.slots().map(|at| &self.messages[at]) {
            let first = *firsts.entry(kept.place.partition).or_insert(kept);
            let behind = Some(first)
                .filter(|first| self.is_ordered() && first.place_and_number() != kept.place_and_number());
            if kept.state == State::Open {
                cards.push(InFlightMessage {
                    name: kept.name(),
                    version: kept.message.version,
                    partition: self.is_ordered().then_some(kept.place.partition),
                    at: kept.status(behind, now_us),
                    loses_ack: kept.loses_ack,
                });
            }
        }
        let letters = self.messages.iter().filter_map(|kept| Some((kept, kept.letter()?)));
        cards.extend(letters.map(|(kept, letter)| InFlightMessage {
            name: kept.name(),
            version: kept.message.version,
            partition: self.is_ordered().then_some(kept.place.partition),
            at: InFlightPosition::Dead { reason: letter.reason },
            loses_ack: false,
        }));
        cards
    }

    /// Whether the user is holding a message back.
    pub fn holds(&self) -> bool {
        self.queue.slots().any(|at| self.messages[at].held && self.messages[at].state == State::Open)
    }

    /// Applies the user's action to an in-flight message.
    ///
    /// # Errors
    /// When no such message is in flight, or the broker's ordering forbids the action.
    pub(crate) fn interfere(
        &mut self,
        asked: &InFlightMove,
        now_us: u64,
    ) -> Result<MessageActionDone, MessageActionRefused> {
        let at = self.card(&asked.card)?;
        let name = &asked.card;
        let status = self.cards(now_us).into_iter().find(|card| card.name == *name).map(|card| card.at);
        match (asked.act, status) {
            (InFlightActionKind::LoseAck, _) => {}
            (_, Some(InFlightPosition::InHand { .. })) => {
                return Err(MessageActionRefused::NotNow(format!(
                    "{name} is in a consumer's hand: only its acknowledgement can still be lost."
                )));
            }
            (
                InFlightActionKind::Drop | InFlightActionKind::Hold,
                Some(InFlightPosition::Behind { card }),
            ) => {
                return Err(MessageActionRefused::NotNow(format!(
                    "{name} is still with the broker, behind {card}: this broker keeps order inside a partition, and \
                     nothing is in the network that could be held or lost."
                )));
            }
            (InFlightActionKind::Drop, Some(InFlightPosition::Late { .. })) => {
                return Err(MessageActionRefused::NotNow(format!(
                    "{name} is not here yet: there is nothing to lose."
                )));
            }
            (InFlightActionKind::Release, _) if !self.messages[at].held => {
                return Err(MessageActionRefused::NotNow(format!("{name} is not held.")));
            }
            (InFlightActionKind::Hold, _) if self.messages[at].held => {
                return Err(MessageActionRefused::NotNow(format!("{name} is held already.")));
            }
            _ => {}
        }
        let message = self.messages[at].message.id.clone();
        let mut again_at_us = None;
        match asked.act {
            InFlightActionKind::Hold => self.messages[at].held = true,
            InFlightActionKind::Release => self.messages[at].held = false,
            InFlightActionKind::LoseAck => self.messages[at].loses_ack = true,
            InFlightActionKind::Double => self.double(at, self.messages[at].from_us.max(now_us)),
            InFlightActionKind::Drop => again_at_us = self.lose(at, now_us),
            InFlightActionKind::Put => self.put(at, asked.before.as_deref())?,
            InFlightActionKind::Redrive => {}
        }
        Ok(MessageActionDone { message, again_at_us, lost: again_at_us.map(|_| self.messages[at].place) })
    }

    /// Whether the user dropped this delivery's ack. Called once for each delivery.
    pub(crate) fn loses_ack(&mut self, delivery: &Delivery) -> bool {
        // A consumer that has lost the partition and its lease can still acknowledge.
        let marked = |at: &usize| self.messages[*at].number == delivery.card && self.messages[*at].loses_ack;
        let found = self.all_at(delivery.place).into_iter().find(marked);
        found.map(|at| self.messages[at].loses_ack = false).is_some()
    }

    fn is_ordered(&self) -> bool {
        matches!(self.terms.topology, Topology::Partitioned { .. })
    }

    fn card(&self, name: &str) -> Result<usize, MessageActionRefused> {
        let is_it = |at: &usize| self.messages[*at].state == State::Open && self.messages[*at].name() == name;
        let found = self.queue.slots().find(is_it);
        found.ok_or_else(|| {
            MessageActionRefused::NoSuchCard(format!(
                "{name:?} is not in flight: no message of this name is on its way."
            ))
        })
    }

    /// Marks a delivery as lost in the network. Returns the time of the redelivery.
    pub(crate) fn lose_delivery(&mut self, place: MessagePosition) -> u64 {
        self.at(place).map_or(0, |kept| {
            kept.lost = true;
            kept.from_us
        })
    }

    /// Duplicates a delivery in the network. The copy is due at once.
    pub(crate) fn double_delivery(&mut self, place: MessagePosition, now_us: u64) {
        if let Some(at) = self.slot(place) {
            self.double(at, now_us);
        }
    }

    /// Queues a copy directly behind the original, due from this time on.
    fn double(&mut self, at: usize, from_us: u64) {
        let original = &self.messages[at];
        let (message, place, seq) = (original.message.clone(), original.place, original.seq);
        let number = self.number(&message.id);
        let rank = self.rank_behind(at);
        self.copies.entry(place).or_default().push(self.messages.len());
        self.join(StoredMessage {
            seq,
            rank,
            copy: true,
            number,
            ..StoredMessage::new(message, place, from_us)
        });
    }

    /// Drops a message in the network. Returns the time of the redelivery, or `None` for a copy.
    fn lose(&mut self, at: usize, now_us: u64) -> Option<u64> {
        let lease_us = self.terms.lease_us;
        let kept = &mut self.messages[at];
        kept.held = false;
        if kept.copy {
            self.end(at, State::Done);
            return None;
        }
        kept.deliveries += 1;
        kept.leased = true;
        kept.lost = true;
        kept.from_us = now_us + lease_us;
        Some(kept.from_us)
    }

    fn put(&mut self, at: usize, before: Option<&str>) -> Result<(), MessageActionRefused> {
        let before = before.map(|before| self.card(before)).transpose()?;
        if before == Some(at) {
            return Ok(());
        }
        if self.is_ordered() {
            let from = self.messages[at].rank;
            let to = before.map_or(u64::MAX, |before| self.messages[before].rank);
            let (partition, name) = (self.messages[at].place.partition, self.messages[at].name());
            // A message that is moved before an earlier one overtakes that one too.
            let mut passed = before
                .filter(|_| to < from)
                .into_iter()
                .chain(self.queue.between(from.min(to), from.max(to)));
            if let Some(passed) = passed.find(|other| self.messages[*other].place.partition == partition) {
                return Err(MessageActionRefused::NotNow(format!(
                    "{KEEPS_ORDER}: {name} and {} both lie in partition {partition}, and \
                     neither overtakes the other on the way to a consumer.",
                    self.messages[passed].name()
                )));
            }
        }
        let rank = match before {
            Some(before) => self.rank_before(before),
            None => self.queue.end(),
        };
        self.queue.leave(self.messages[at].rank);
        self.messages[at].rank = rank;
        self.queue.join(rank, at, self.messages[at].place.partition);
        Ok(())
    }

    /// Returns a free rank directly after a message.
    fn rank_behind(&mut self, at: usize) -> u64 {
        if let Some(rank) = self.queue.room_behind(self.messages[at].rank) {
            return rank;
        }
        self.spread();
        self.queue.room_behind(self.messages[at].rank).unwrap_or_else(|| self.queue.end())
    }

    /// Returns a free rank directly before a message.
    pub(super) fn rank_before(&mut self, at: usize) -> u64 {
        if let Some(rank) = self.queue.room_before(self.messages[at].rank) {
            return rank;
        }
        self.spread();
        self.queue.room_before(self.messages[at].rank).unwrap_or_else(|| self.queue.end())
    }

    fn spread(&mut self) {
        for (at, rank) in self.queue.spread() {
            self.messages[at].rank = rank;
        }
    }
}

impl StoredMessage {
    pub(super) fn name(&self) -> String {
        match self.number {
            1 => self.message.id.to_string(),
            number => format!("{}~{number}", self.message.id),
        }
    }

    fn place_and_number(&self) -> (MessagePosition, u64) {
        (self.place, self.number)
    }

    fn status(&self, behind: Option<&Self>, now_us: u64) -> InFlightPosition {
        match (behind, self.by) {
            (_, Some(consumer)) if self.leased && !self.lost && self.from_us > now_us => {
                InFlightPosition::InHand { by: format!("consumer-{}", consumer + 1) }
            }
            (Some(first), _) => InFlightPosition::Behind { card: first.name() },
            _ if self.held => InFlightPosition::Held,
            _ if self.from_us > now_us => InFlightPosition::Late { until_us: self.from_us },
            _ => InFlightPosition::Ready,
        }
    }
}
