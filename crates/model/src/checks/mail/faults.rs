//! Describes the faults that affected messages in transit.

use super::{MessageHistory, RecordWrite, transit};
use crate::journal::event::{
    CutOff, DeadLettered, Entry, Event, InFlightAction, Redriven, Refusal, Stuck, TOO_EARLY, Text,
};
use crate::journal::manual::InFlightActionKind;
use crate::journal::verdict::Evidence;
use crate::spec::names::COMMIT;

/// The prefix of the customers' names.
const CUSTOMER: &str = "customer-";

/// A fault that affected a message or a call, such as a crash, an outage, a lost acknowledgement or a dead letter.
#[derive(Debug, Clone)]
pub struct ObservedFault {
    /// The entry.
    pub seq: u64,
    /// The actor that it struck; empty if the broker dead-lettered a message.
    pub actor: Text,
    /// The id of the affected operation or message.
    pub operation: Text,
    /// A sentence that describes the entry.
    pub words: String,
    /// Whether it is only a caller's missing or refused response, which is a consequence of another fault.
    pub is_of_asker: bool,
    /// Whether a service refused a call.
    pub is_refused: bool,
    /// Whether an actor could not reach a service.
    pub is_unreached: bool,
    /// Whether a message was dead-lettered or stuck. It may have been redriven later.
    pub is_put_aside: bool,
    /// Whether it was dead-lettered because its predecessor was missing.
    pub is_too_early: bool,
    /// Whether a stuck message blocks others in its partition for ever.
    pub is_stuck: bool,
    /// Whether a process crashed or a connection was lost, ending all of the actor's work in progress.
    pub is_break: bool,
    /// Whether the network delivers a message twice.
    pub is_copy: bool,
    /// Whether the network loses a delivery.
    pub is_dropped: bool,
    /// Whether an acknowledgement was lost, so that the broker redelivers.
    pub is_unheard: bool,
    /// Whether a message was acknowledged before it was handled.
    pub is_early_ack: bool,
}

impl ObservedFault {
    /// Returns the fault as a piece of evidence.
    pub fn evidence(&self) -> Evidence {
        Evidence { seq: self.seq, sentence: self.words.clone() }
    }

    fn new(entry: &Entry, about: &str, words: String) -> Self {
        let event = &entry.event;
        Self {
            seq: entry.seq,
            actor: entry.actor.clone().unwrap_or_default(),
            operation: about.into(),
            words,
            is_of_asker: matches!(event, Event::NoAnswer { .. } | Event::CallAnswered { .. })
                || entry.actor.as_ref().is_some_and(|actor| actor.starts_with(CUSTOMER)),
            is_refused: matches!(event, Event::CallAnswered { .. }),
            is_unreached: matches!(event, Event::Unreachable { .. }),
            is_put_aside: matches!(event, Event::DeadLettered(_) | Event::Stuck(_)),
            is_too_early: matches!(event, Event::DeadLettered(letter) if letter.reason == TOO_EARLY),
            is_stuck: matches!(event, Event::Stuck(stuck) if stuck.behind > 0),
            is_break: matches!(event, Event::Crashed | Event::CutOff(_)),
            is_unheard: matches!(event, Event::AckLost { .. }),
            is_early_ack: matches!(event, Event::Acked { .. }),
            is_dropped: matches!(
                event,
                Event::InFlight(InFlightAction { act: InFlightActionKind::Drop, .. })
            ),
            is_copy: matches!(event, Event::InFlight(InFlightAction { act: InFlightActionKind::Double, .. })),
        }
    }
}

impl MessageHistory {
    /// Drops the writes of a transaction or statement that was rolled back or refused.
    pub(super) fn rolled_back(&mut self, entry: &Entry, actor: &str) {
        self.open.remove(actor);
        if matches!(entry.event, Event::EngineRefused { refusal: Refusal::SlotGone, .. }) {
            let words = format!("{actor} finds no replication slot, so earlier commits were not captured.");
            self.record_fault(entry, words);
        }
    }

    pub(super) fn crashed(&mut self, entry: &Entry) {
        let actor = entry.actor.as_deref().unwrap_or_default();
        self.open.remove(actor);
        let during = entry.operation.as_ref().map(|id| format!(" for {id}")).unwrap_or_default();
        self.record_fault(entry, format!("{actor} crashes before its {} step{during}.", step_of(entry)));
    }

    /// The open transaction is rolled back, unless the connection was lost at the commit: then its outcome is
    /// unknown.
    pub(super) fn cut_off(&mut self, entry: &Entry, cut: &CutOff) {
        let actor = entry.actor.as_deref().unwrap_or_default();
        let (port, step) = (cut.port.name(), step_of(entry));
        let open = self.open.remove(actor).filter(|_| step == COMMIT);
        let written = open.into_iter().flatten();
        self.unanswered.extend(written.map(|stored| RecordWrite { committed: entry.seq, ..stored }));
        self.record_fault(entry, format!("{actor}'s connection to the {port} is lost at its {step} step."));
    }

    /// Records a dead letter, a stuck message or a redrive.
    pub(super) fn put_aside(&mut self, entry: &Entry) {
        let (message, words) = match &entry.event {
            Event::DeadLettered(DeadLettered { message, deliveries, reason, .. }) => {
                (message, format!("{message} is dead-lettered after delivery {deliveries}: {reason}."))
            }
            Event::Stuck(Stuck { message, behind: 0, deliveries, .. }) => {
                (message, format!("{message} fails on all {deliveries} deliveries."))
            }
            Event::Stuck(Stuck { message, partition, behind, .. }) => (
                message,
                format!("{message} is stuck in partition {partition}, and {behind} wait behind it."),
            ),
            Event::Redriven(Redriven { message, .. }) => {
                (message, format!("{message} is redriven from the dead-letter queue."))
            }
            _ => return,
        };
        self.record_fault_on(entry, message, words);
    }

    /// A consumer that commits offsets skipped a message, committed past it, or had its commit refused.
    pub(super) fn uncommitted_offset(&mut self, entry: &Entry) {
        let actor = entry.actor.as_deref().unwrap_or_default();
        let (message, words) = match &entry.event {
            Event::Skipped { message, .. } => (message, format!("{actor} fails on {message} and reads on.")),
            Event::CommittedPast { message, offset } => {
                (message, format!("{actor} commits offset {offset}, which is past {message}."))
            }
            Event::CommitRefused { message, .. } => {
                (message, format!("The broker refuses {actor}'s commit for {message}."))
            }
            _ => return,
        };
        self.record_fault_on(entry, message, words);
    }

    /// Records a delay, a drop or a duplicate by the network.
    pub(super) fn network_fault(&mut self, entry: &Entry, moved: &InFlightAction) {
        if let Some(words) = transit::network_fault(moved) {
            self.record_fault_on(entry, &moved.message, words);
        }
    }

    pub(super) fn record_fault(&mut self, entry: &Entry, words: String) {
        self.record_fault_on(entry, entry.operation.as_deref().unwrap_or_default(), words);
    }

    pub(super) fn record_fault_on(&mut self, entry: &Entry, about: &str, words: String) {
        self.troubles.push(ObservedFault::new(entry, about, words));
    }
}

/// The step's label, without its number.
fn step_of(entry: &Entry) -> &str {
    entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default()
}
