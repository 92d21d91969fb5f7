//! Tracks where faults struck, which responses were late and which messages were dead-lettered.

use std::collections::{BTreeMap, BTreeSet};

use hashbrown::HashSet;

use super::role;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{LEDGER, PAYMENTS, PUBLISH, RETURN, SHIPMENTS, VIEW};
use crate::spec::{FaultKind, INJECTED_FAULTS_MAX, InjectedFault, Selector};

/// The default ack timeout, in microseconds of run time. A response that takes longer is late.
const ACK_TIMEOUT_US: u64 = 500_000;

/// The role of the actors that place orders.
const SERVICE: &str = "service";

/// The tables in which a message has its effect.
const EFFECT_TABLES: [&str; 4] = [VIEW, SHIPMENTS, LEDGER, PAYMENTS];

/// The faults that struck a run's actors and messages.
#[derive(Debug, Default)]
pub(in crate::explanation) struct FaultLog {
    /// Where crashes and pauses struck: the fault, the kind of actor and the step's label.
    places: BTreeSet<(&'static str, String, String)>,
    /// The same faults as a spec would list them. One more than a spec allows means that there were too many.
    struck: Vec<InjectedFault>,
    /// The number of operations that each service has begun.
    operations: BTreeMap<Text, u64>,
    /// For each crash of a service before it published, the crash at the same point of a service with an outbox.
    stand_ins: Vec<InjectedFault>,
    /// The actors whose pause has no step yet. A pause names no step, and strikes before the next one.
    paused: BTreeSet<Text>,
    /// The time of each caller's latest call to the provider.
    calls: BTreeMap<Text, u64>,
    /// The factor by which the run stretches its waits.
    stretch: u64,
    /// The entry that dead-lettered each message, unless it was redriven.
    dead_letters: BTreeMap<Text, u64>,
    /// Messages that were processed. Dead-lettering one of them later loses nothing.
    done: HashSet<Text>,
    /// The messages that each actor's open transaction processes; several for a batch.
    open: BTreeMap<Text, Vec<Text>>,
}

impl FaultLog {
    /// Observes the next entry, and returns whether it is a late response.
    pub(crate) fn observe(&mut self, entry: &Entry) -> bool {
        match &entry.event {
            Event::Header(header) => self.stretch = header.spec.stretch(),
            Event::DeadLettered(letter) if !self.done.contains(&letter.message) => {
                self.dead_letters.insert(letter.message.clone(), entry.seq);
            }
            Event::Redriven(again) => drop(self.dead_letters.remove(&again.message)),
            _ => {}
        }
        let Some(actor) = &entry.actor else { return false };
        self.track_effect(actor, entry);
        self.track_fault(actor, entry);
        match &entry.event {
            Event::Called { to: None, .. } => {
                self.calls.insert(actor.clone(), entry.at_us);
                false
            }
            Event::CallAnswered { .. } => self
                .calls
                .remove(actor)
                .is_some_and(|called_us| entry.at_us > called_us + ACK_TIMEOUT_US * self.stretch),
            _ => false,
        }
    }

    /// Whether this fault struck an actor of the same kind before a step of the same label.
    pub(crate) fn struck_at(&self, fault: &InjectedFault) -> bool {
        let place = (fault.name(), role(&fault.at.actor).to_owned(), fault.at.step.clone());
        self.places.contains(&place)
    }

    /// The crashes and pauses that struck, in order, as a spec would list them.
    pub(crate) fn struck(&self) -> &[InjectedFault] {
        &self.struck
    }

    /// The crashes that strike a service with an outbox where this run's services crashed before they published.
    pub(crate) fn stand_ins(&self) -> &[InjectedFault] {
        &self.stand_ins
    }

    /// The first dead letter that was never redriven, with its entry.
    pub(crate) fn first_dead_letter(&self) -> Option<(&Text, u64)> {
        self.dead_letters_left().min_by_key(|(_, seq)| *seq)
    }

    /// All such dead letters, except those that a consumer still processed.
    pub(crate) fn dead_letters_left(&self) -> impl Iterator<Item = (&Text, u64)> {
        let left = self.dead_letters.iter().filter(|(message, _)| !self.done.contains(*message));
        left.map(|(message, seq)| (message, *seq))
    }

    /// Whether a message's effect was committed.
    pub(crate) fn is_done(&self, message: &str) -> bool {
        self.done.contains(message)
    }

    /// Whether a message was neither processed nor dead-lettered.
    pub(crate) fn is_unaccounted(&self, message: &str) -> bool {
        !self.done.contains(message) && !self.dead_letters.contains_key(message)
    }

    /// Tracks which messages have a committed effect.
    fn track_effect(&mut self, actor: &Text, entry: &Entry) {
        match &entry.event {
            Event::Stored { row, effect, committed, .. }
                if EFFECT_TABLES.contains(&row.table.as_str()) && *effect != Effect::Unchanged =>
            {
                let Some(message) = &entry.operation else { return };
                if *committed {
                    self.done.insert(message.clone());
                } else {
                    self.open.entry(actor.clone()).or_default().push(message.clone());
                }
            }
            Event::Committed => self.done.extend(self.open.remove(actor).into_iter().flatten()),
            Event::RolledBack | Event::EngineRefused { .. } | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
            }
            _ => {}
        }
    }

    fn track_fault(&mut self, actor: &Text, entry: &Entry) {
        if matches!(entry.event, Event::Paused { .. }) {
            self.paused.insert(actor.clone());
        }
        let is_service = role(actor) == SERVICE;
        if is_service && matches!(entry.event, Event::OperationBegan { .. }) {
            *self.operations.entry(actor.clone()).or_default() += 1;
        }
        let Some(step) = &entry.step else { return };
        let label = step.split_once('#').map_or(step.as_str(), |(label, _)| label);
        let pause = self.paused.remove(actor).then_some(FaultKind::Pause);
        let crash = matches!(entry.event, Event::Crashed).then_some(FaultKind::Crash);
        if is_service && crash.is_some() && label == PUBLISH && self.stand_ins.len() <= INJECTED_FAULTS_MAX {
            let nth = self.operations.get(actor).copied().unwrap_or(1);
            let at = Selector { actor: actor.to_string(), step: RETURN.to_owned(), nth };
            self.stand_ins.push(InjectedFault { kind: FaultKind::Crash, at, for_ms: None });
        }
        for kind in pause.into_iter().chain(crash) {
            let Some(at) = entry.choice() else { continue };
            let fault = InjectedFault { kind, at: at.into(), for_ms: None };
            self.places.insert((fault.name(), role(actor).to_owned(), label.to_owned()));
            if self.struck.len() <= INJECTED_FAULTS_MAX {
                self.struck.push(fault);
            }
        }
    }
}
