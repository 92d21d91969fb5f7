//! Finds evidence for why a message was redelivered or its event was delayed.

use super::{Delivery, MessageHistory, ObservedFault, Published, RecordWrite};
use crate::journal::event::{Effect, Message, Text};
use crate::journal::verdict::Evidence;
use crate::spec::names::{BUFFER, EVENT, ORDERS, OUTBOX, PARKED, PLACE, VIEW};

/// The evidence for why a message was processed again. It has at most one of `copy` and `delivery`.
#[derive(Debug, Default)]
pub struct RepeatEvidence {
    /// The fault that caused the repeat.
    pub mishap: Option<Evidence>,
    /// The second publication.
    pub copy: Option<Evidence>,
    /// The redelivery.
    pub delivery: Option<Evidence>,
}

impl RepeatEvidence {
    /// Returns all pieces, in order.
    pub fn pieces(self) -> impl Iterator<Item = Evidence> {
        [self.mishap, self.copy, self.delivery].into_iter().flatten()
    }
}

impl MessageHistory {
    /// Why a message was processed in the second of these entries after the first. A second copy comes from a
    /// publisher's fault, a redelivery from a consumer's.
    pub fn came_again(&self, id: &str, first: u64, second: u64) -> RepeatEvidence {
        let [before, now] = [first, second].map(|acted| self.delivery_for(id, acted));
        let (Some(before), Some(now)) = (before, now) else { return RepeatEvidence::default() };
        let before = self.twin(now).filter(|_| before.seq == now.seq).unwrap_or(before);
        let (before, now) = self.first_hop(before, now);
        let later = before.copy.max(now.copy);
        // A forwarded message is not a second copy from its publisher.
        let is_forwarded = [before, now].map(|delivery| self.forwarded_from(id, delivery.copy).is_some());
        let is_of_hop = |copy: u64| {
            is_forwarded[0] != is_forwarded[1] || self.forwarded_from(id, copy).is_some() == is_forwarded[0]
        };
        let copies = self.copies(id).take_while(|(seq, _)| *seq <= later).filter(|_| before.copy != now.copy);
        let copies = copies.filter(|(seq, _)| is_of_hop(*seq));
        let (sent, copy) = copies.fold((None, None), |(_, last), copy| (last, Some(copy)));
        // A redrive is not a publication.
        let (sent, copy) = sent.zip(copy).filter(|(_, (seq, _))| *seq == later).unzip();
        let is_redelivery = copy.is_none() && before.seq != now.seq;
        let until = if is_redelivery { now.seq } else { copy.map_or(second, |(seq, _)| seq) };
        let (since, actor) = sent.unwrap_or((before.seq, &before.actor));
        // The consumer with the second delivery may have acted first.
        let is_doubled = before.copy == now.copy && (before.is_doubled || now.is_doubled);
        let is_cause = |fault: &&ObservedFault| {
            // The network makes its duplicate before either copy is delivered.
            is_doubled && fault.is_copy && fault.operation == id && fault.seq < until
                || fault.actor == *actor
                    && (since..until).contains(&fault.seq)
                    && (fault.operation == id || fault.is_break)
        };
        let mishap = self.troubles.iter().find(is_cause);
        let copy_words = |(seq, actor)| Evidence { seq, sentence: format!("{actor} publishes {id} again.") };
        let sentence = format!("{} receives {id}, delivery {}.", now.actor, now.number);
        RepeatEvidence {
            mishap: mishap.map(ObservedFault::evidence),
            copy: copy.map(copy_words),
            delivery: is_redelivery.then_some(Evidence { seq: now.seq, sentence }),
        }
    }

    /// Returns the previous delivery to the same consumer, if one of the two is the network's duplicate of the other.
    /// Both may be in one batch.
    fn twin(&self, delivery: &Delivery) -> Option<&Delivery> {
        let is_before = |other: &&Delivery| {
            other.seq < delivery.seq && other.message == delivery.message && other.actor == delivery.actor
        };
        self.deliveries.iter().rev().find(is_before).filter(|other| other.is_doubled || delivery.is_doubled)
    }

    /// The dropped delivery that was a dead letter's last attempt, which no consumer saw.
    pub fn dropped_before(&self, aside: &ObservedFault) -> Option<Evidence> {
        let id = &aside.operation;
        let dropped =
            self.troubles_of(id).filter(|fault| fault.is_dropped && fault.seq < aside.seq).last()?;
        let came =
            |delivery: &Delivery| delivery.message == *id && (dropped.seq..aside.seq).contains(&delivery.seq);
        (aside.is_put_aside && !self.deliveries.iter().any(came)).then(|| dropped.evidence())
    }

    /// The deliveries at which one message became two. A forwarder publishes as many copies as it receives.
    fn first_hop<'a>(&'a self, before: &'a Delivery, now: &'a Delivery) -> (&'a Delivery, &'a Delivery) {
        let [earlier, later] =
            [before, now].map(|delivery| self.forwarded_from(&delivery.message, delivery.copy));
        match earlier.zip(later) {
            Some((earlier, later)) if earlier.copy != later.copy => self.first_hop(earlier, later),
            // The forwarder received one copy twice.
            Some((earlier, later)) if earlier.seq != later.seq => (earlier, later),
            _ => (before, now),
        }
    }

    /// The delivery to the forwarder that published this copy.
    fn forwarded_from(&self, id: &str, copy: u64) -> Option<&Delivery> {
        let (_, actor) = self.copies(id).find(|(seq, _)| *seq == copy)?;
        let is_match =
            |delivery: &&Delivery| delivery.seq < copy && delivery.message == id && delivery.actor == *actor;
        self.deliveries.iter().rev().find(is_match)
    }

    /// Returns what delayed the copy that was processed in `second`, if the copy processed in `first` had been sent
    /// later.
    pub fn was_outrun(&self, id: &str, first: u64, second: u64) -> Option<Evidence> {
        let [before, now] = [first, second].map(|acted| self.delivery_for(id, acted));
        let (before, now) = before.zip(now).filter(|(before, now)| now.copy < before.copy)?;
        self.passage.detour(now.seq).filter(|late| late.seq < before.seq)
    }

    /// Returns the entry and the publisher of each publication of a message.
    fn copies(&self, id: &str) -> impl Iterator<Item = (u64, &Text)> {
        let published = self.publication(id).into_iter();
        published.flat_map(|published| {
            let again = published.again.iter().map(|(seq, actor)| (*seq, actor));
            std::iter::once((published.seq, &published.actor)).chain(again)
        })
    }

    /// The delivery behind a write or a call.
    fn delivery_for(&self, id: &str, acted: u64) -> Option<&Delivery> {
        let of_writes = self.stored.iter().find(|stored| stored.seq == acted).map(|stored| &stored.actor);
        let of_calls = || self.calls.iter().find(|call| call.seq == acted).map(|call| &call.actor);
        let actor = of_writes.or_else(of_calls)?;
        let is_match =
            |delivery: &&Delivery| delivery.message == id && delivery.seq < acted && delivery.actor == *actor;
        self.deliveries.iter().rev().find(is_match)
    }

    /// Returns what delayed the message of a write: a nack, a dead letter, a second publication behind a newer event,
    /// or a redelivery.
    pub fn detour(&self, stored: &RecordWrite) -> Option<Evidence> {
        let id = &stored.operation;
        let delivery = self.delivery_before(stored)?;
        // A forwarder passes a delay on.
        let hops = || std::iter::successors(Some(delivery), |hop| self.forwarded_from(id, hop.copy));
        let of_publisher = || {
            let published = self.publication(id)?;
            let sent = hops().last()?.copy;
            let (seq, actor) = published.again.iter().find(|(seq, _)| *seq == sent)?;
            let is_between = |newer: &Published| {
                newer.message.key == published.message.key
                    && newer.message.version > published.message.version
                    && (published.seq..*seq).contains(&newer.seq)
            };
            let is_match = *actor == published.actor;
            let sentence = format!("{actor} publishes {id} again, after a newer event.");
            (is_match && self.published.iter().any(is_between)).then_some(Evidence { seq: *seq, sentence })
        };
        let network_fault = hops().find_map(|hop| self.passage.detour(hop.seq)).or_else(of_publisher);
        network_fault.or_else(|| hops().find_map(|hop| self.redelivery_cause(hop)))
    }

    /// Returns why this copy was redelivered.
    fn redelivery_cause(&self, delivery: &Delivery) -> Option<Evidence> {
        let is_before = |before: &&Delivery| {
            before.seq < delivery.seq && before.message == delivery.message && before.copy == delivery.copy
        };
        let before = self.deliveries.iter().rev().find(is_before)?;
        let is_why = |fault: &&ObservedFault| {
            let is_of_consumer = fault.actor == before.actor && fault.seq > before.seq;
            let is_doubled = fault.is_copy && (before.is_doubled || delivery.is_doubled);
            fault.seq < delivery.seq && (is_doubled || is_of_consumer && (fault.is_break || fault.is_unheard))
        };
        let why = self.troubles_of(&delivery.message).filter(is_why).last()?;
        // If the network duplicated a late message, both copies are late.
        let of_both = self.passage.detour(before.seq).filter(|_| why.is_copy);
        of_both.or_else(|| Some(Evidence { seq: why.seq, sentence: why.words.clone() }))
    }

    /// An earlier event of the same key with this version or a higher one, which shows that the source restarted its
    /// numbering.
    pub fn numbered_before(&self, message: &Message) -> Option<Evidence> {
        let had_it = |earlier: &&Published| {
            earlier.message.key == message.key
                && earlier.message.version < message.version
                && earlier.message.source_version() >= message.source_version()
        };
        let earlier = self.published.iter().rev().find(had_it)?;
        let Message { id, .. } = &earlier.message;
        let sentence = format!("{id} is published, version {}.", earlier.message.source_version());
        Some(Evidence { seq: earlier.seq, sentence })
    }

    /// Returns evidence that the buffer gave up: an event waited there, and was then applied without its predecessor
    /// (the version `missing`, if given).
    pub fn gave_up(&self, order: &str, missing: Option<u64>) -> Vec<Evidence> {
        let is_jump = |stored: &&RecordWrite| {
            let [before, now] =
                ["previous_version", "version"].map(|column| stored.number(column).unsigned_abs());
            let passed = before + 1..now;
            let is_passed = missing.map_or(!passed.is_empty(), |missing| passed.contains(&missing));
            stored.row.table == VIEW && stored.row.key == order && is_passed
        };
        let waited = |jump: &RecordWrite| {
            self.stored.iter().find(|stored| {
                stored.row.table == BUFFER
                    && stored.effect == Effect::Inserted
                    && stored.text(EVENT) == jump.operation
                    && stored.seq < jump.seq
            })
        };
        let mut jumps = self.stored.iter().filter(is_jump);
        let Some((wait, jump)) = jumps.find_map(|jump| Some((waited(jump)?, jump))) else {
            return Vec::new();
        };
        let sentence = format!("{} puts {} into the buffer.", wait.actor, jump.operation);
        let wait = Evidence { seq: wait.seq, sentence };
        let sentence = format!("{} applies {} despite the gap.", jump.actor, jump.operation);
        vec![wait, Evidence { seq: jump.seq, sentence }]
    }

    /// The stuck message that kept this one from ever being delivered.
    pub fn blocked(&self, published: &Published) -> Option<Evidence> {
        let last = |id: &str| self.deliveries.iter().rev().find(|delivery| delivery.message == id);
        if last(&published.message.id).is_some() {
            return None;
        }
        let is_before = |stuck: &&ObservedFault| {
            stuck.is_stuck
                && last(&stuck.operation).is_some_and(|delivery| delivery.partition == published.partition)
        };
        let stuck = self.troubles.iter().find(is_before)?;
        Some(Evidence { seq: stuck.seq, sentence: stuck.words.clone() })
    }

    /// The read that found the view already at this message's version or a later one.
    pub fn found_late(&self, id: &str) -> Option<Evidence> {
        let (seq, version) = self.late.get(id)?;
        Some(Evidence { seq: *seq, sentence: format!("The view is already at version {version}.") })
    }

    /// The write that finally rejected an event, with no nack or republication after it. A redelivery after a lost
    /// ack changes nothing.
    pub fn turned_away(&self, id: &str) -> Option<&RecordWrite> {
        let hop = self.deliveries.iter().filter(|delivery| delivery.message == id);
        let back = hop.filter_map(|delivery| self.passage.detour(delivery.seq)).map(|late| late.seq).max();
        self.stored.iter().find(|stored| {
            stored.operation == id
                && stored.row.table == VIEW
                && stored.effect == Effect::Unchanged
                && back.is_none_or(|back| stored.seq > back)
        })
    }

    /// Returns the write of an order's change whose commit got no response, so that only the final read shows it.
    pub fn unanswered(&self, event: &str) -> Option<&RecordWrite> {
        self.unanswered.iter().find(|stored| stored.row.table == ORDERS && stored.text(EVENT) == event)
    }

    /// Returns the write that inserted this event into the outbox.
    pub fn put_in_outbox(&self, event: &str) -> Option<&RecordWrite> {
        let is_match = |stored: &&RecordWrite| {
            stored.row.table == OUTBOX && stored.row.key == event && stored.effect == Effect::Inserted
        };
        self.stored.iter().find(is_match).or_else(|| self.unanswered.iter().find(is_match))
    }

    /// Another event's outbox insert, if this event never had one.
    pub fn beside_outbox(&self, event: &str) -> Option<Evidence> {
        let rows = || self.stored.iter().filter(|stored| stored.row.table == OUTBOX);
        let other = rows().next()?;
        let is_there = rows().any(|stored| stored.row.key == event)
            || self.put_in_outbox(event).is_some()
            || self.table(OUTBOX).any(|row| row.row.key == event);
        let sentence = format!("{} puts {} into the outbox.", other.actor, other.row.key);
        (!is_there).then_some(Evidence { seq: other.seq, sentence })
    }

    /// Returns the event's outbox insert as evidence.
    pub fn in_outbox(&self, event: &str) -> Option<Evidence> {
        let put = self.put_in_outbox(event)?;
        let sentence = format!("{} puts {event} into the outbox.", put.actor);
        Some(Evidence { seq: put.seq, sentence })
    }

    /// An earlier outbox row with the same id, which makes a relay that polls by id skip this event.
    pub fn had_its_number(&self, event: &str) -> Option<Evidence> {
        let is_row = |stored: &&RecordWrite| stored.row.table == OUTBOX && stored.effect == Effect::Inserted;
        let own = self.put_in_outbox(event)?;
        let had =
            self.stored.iter().filter(is_row).find(|stored| stored.number(PLACE) == own.number(PLACE))?;
        let sentence =
            format!("{} puts {} into the outbox, as number {}.", had.actor, had.row.key, had.number(PLACE));
        (had.seq < own.seq).then_some(Evidence { seq: had.seq, sentence })
    }

    /// The write that parked the first unreadable outbox row of an order.
    pub fn parked(&self, order: &str) -> Option<Evidence> {
        let is_match = |stored: &&RecordWrite| {
            stored.row.table == OUTBOX && stored.text("key") == order && stored.text("state") == PARKED
        };
        let parked = self.stored.iter().find(is_match)?;
        let sentence = format!("{} cannot read {}, and parks it.", parked.actor, parked.row.key);
        Some(Evidence { seq: parked.seq, sentence })
    }
}
