//! Tracks where faults struck, which responses were late and which messages were dead-lettered.

use std::collections::{BTreeMap, BTreeSet};

use hashbrown::HashSet;

use super::role;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{LEDGER, PAYMENTS, SHIPMENTS, VIEW};
use crate::spec::{HARDSHIPS_MAX, Hardship, HardshipKind};

/// The default ack timeout, in microseconds of run time. A response that takes longer is late.
const BROKER_WAITS_US: u64 = 500_000;

/// The tables in which it shows that a message was acted upon.
const MARKS: [&str; 4] = [VIEW, SHIPMENTS, LEDGER, PAYMENTS];

/// What befell the actors of a run and its messages.
#[derive(Debug, Default)]
pub(in crate::story) struct FaultLog {
    /// Where crashes and pauses struck: the fault, the kind of actor and the step's label.
    places: BTreeSet<(&'static str, String, String)>,
    /// The same, as a spec asks for it: one more than a spec may list says that there were too many.
    struck: Vec<Hardship>,
    /// Who took part.
    actors: Vec<String>,
    /// The actors whose pause has no step yet. A pause names no step, and strikes before the next one.
    standing: BTreeSet<Text>,
    /// By caller: when the provider was called last.
    calls: BTreeMap<Text, u64>,
    /// By how much the run stretches its waits.
    stretch: u64,
    /// By message: the entry that dead-lettered it, unless it was redriven.
    letters: BTreeMap<Text, u64>,
    /// Messages that were processed. Dead-lettering one of them later loses nothing.
    done: HashSet<Text>,
    /// By actor: the messages that its open transaction processes; several for a batch.
    open: BTreeMap<Text, Vec<Text>>,
}

impl FaultLog {
    /// Takes the next entry. Whether it is an answer that came late.
    pub fn see(&mut self, entry: &Entry) -> bool {
        match &entry.event {
            Event::Header(header) => {
                self.stretch = header.spec.stretch();
                self.actors.clone_from(&header.actors);
            }
            Event::DeadLettered(letter) if !self.done.contains(&letter.message) => {
                self.letters.insert(letter.message.clone(), entry.seq);
            }
            Event::Redriven(again) => drop(self.letters.remove(&again.message)),
            _ => {}
        }
        let Some(actor) = &entry.actor else { return false };
        self.act(actor, entry);
        self.strike(actor, entry);
        match &entry.event {
            Event::Called { to: None, .. } => {
                self.calls.insert(actor.clone(), entry.at_us);
                false
            }
            Event::CallAnswered { .. } => self
                .calls
                .remove(actor)
                .is_some_and(|called_us| entry.at_us > called_us + BROKER_WAITS_US * self.stretch),
            _ => false,
        }
    }

    /// Whether this fault struck an actor of the same kind before a step of the same label.
    pub fn struck_at(&self, hardship: &Hardship) -> bool {
        let place = (hardship.name(), role(&hardship.at.actor).to_owned(), hardship.at.step.clone());
        self.places.contains(&place)
    }

    /// The crashes and pauses that struck, in order, as a spec would list them.
    pub fn struck(&self) -> &[Hardship] {
        &self.struck
    }

    /// Whether the run has an actor of this name.
    pub fn takes_part(&self, actor: &str) -> bool {
        self.actors.iter().any(|known| known == actor)
    }

    /// The first dead letter that was never redriven, with its entry.
    pub fn left_letter(&self) -> Option<(&Text, u64)> {
        self.left_letters().min_by_key(|(_, seq)| *seq)
    }

    /// All such dead letters, except those that a consumer still processed.
    pub fn left_letters(&self) -> impl Iterator<Item = (&Text, u64)> {
        let left = self.letters.iter().filter(|(message, _)| !self.done.contains(*message));
        left.map(|(message, seq)| (message, *seq))
    }

    /// Whether a message's effect was committed.
    pub fn is_done(&self, message: &str) -> bool {
        self.done.contains(message)
    }

    /// Whether a message was neither processed nor dead-lettered.
    pub fn is_nowhere(&self, message: &str) -> bool {
        !self.done.contains(message) && !self.letters.contains_key(message)
    }

    /// Follows which messages are acted upon for good.
    fn act(&mut self, actor: &Text, entry: &Entry) {
        match &entry.event {
            Event::Stored { row, effect, committed, .. }
                if MARKS.contains(&row.table.as_str()) && *effect != Effect::Unchanged =>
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

    fn strike(&mut self, actor: &Text, entry: &Entry) {
        if matches!(entry.event, Event::Paused { .. }) {
            self.standing.insert(actor.clone());
        }
        let Some(step) = &entry.step else { return };
        let label = step.split_once('#').map_or(step.as_str(), |(label, _)| label);
        let stood = self.standing.remove(actor).then_some(HardshipKind::Pause);
        let died = matches!(entry.event, Event::Crashed).then_some(HardshipKind::Crash);
        for kind in stood.into_iter().chain(died) {
            let Some(at) = entry.choice() else { continue };
            let hardship = Hardship { kind, at: at.into(), for_ms: None };
            self.places.insert((hardship.name(), role(actor).to_owned(), label.to_owned()));
            if self.struck.len() <= HARDSHIPS_MAX {
                self.struck.push(hardship);
            }
        }
    }
}
