//! Tracks where faults struck, which responses were late and which messages were dead-lettered.

use std::collections::{BTreeMap, BTreeSet};

use hashbrown::HashSet;

use super::role;
use crate::journal::event::{Effect, Entry, Event, Text};
use crate::spec::names::{LEDGER, PAYMENTS, SHIPMENTS, VIEW};
use crate::spec::{HARDSHIPS_MAX, Hardship, HardshipKind};

/// For how long a broker waits for an acknowledgement before it hands the message out again, in microseconds of run time.
/// An answer that takes longer is late.
const BROKER_WAITS_US: u64 = 500_000;

/// The tables in which it shows that a message was acted upon.
const MARKS: [&str; 4] = [VIEW, SHIPMENTS, LEDGER, PAYMENTS];

/// What befell the actors of a run and its messages.
#[derive(Debug, Default)]
pub(in crate::story) struct Mishaps {
    /// The steps before which somebody's process died or stood still: what he is, and the step's label.
    places: BTreeSet<(&'static str, String, String)>,
    /// The same, as a spec asks for it: one more than a spec may list says that there were too many.
    struck: Vec<Hardship>,
    /// Who took part.
    actors: Vec<String>,
    /// Who stood still and has not come to a step since: a standstill names none, and strikes before the next one.
    standing: BTreeSet<Text>,
    /// By caller: when the provider was called last.
    calls: BTreeMap<Text, u64>,
    /// By how much the run stretches its waits.
    stretch: u64,
    /// By message: the entry that put it with the dead letters, where nobody has sent it again.
    letters: BTreeMap<Text, u64>,
    /// Messages that were acted upon: what is put aside after that is missing nowhere.
    done: HashSet<Text>,
    /// By actor: the messages that its open transaction acts upon. Whoever takes a batch has several.
    open: BTreeMap<Text, Vec<Text>>,
}

impl Mishaps {
    /// Takes one entry into account. Whether it is an answer that came late.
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

    /// Whether somebody like the one whom a hardship names died or stood still before a step of this label.
    pub fn struck_at(&self, hardship: &Hardship) -> bool {
        let place = (hardship.name(), role(&hardship.at.actor).to_owned(), hardship.at.step.clone());
        self.places.contains(&place)
    }

    /// Whose process died or stood still before which step, in this order, as a spec asks for it.
    pub fn struck(&self) -> &[Hardship] {
        &self.struck
    }

    /// Whether somebody of this name took part in the run.
    pub fn takes_part(&self, actor: &str) -> bool {
        self.actors.iter().any(|known| known == actor)
    }

    /// The first message that went to the dead letters and that nobody sent again, and where that was.
    pub fn left_letter(&self) -> Option<(&Text, u64)> {
        self.left_letters().min_by_key(|(_, seq)| *seq)
    }

    /// All such. Whoever had one in hand when it was put aside may have acted upon it since.
    pub fn left_letters(&self) -> impl Iterator<Item = (&Text, u64)> {
        let left = self.letters.iter().filter(|(message, _)| !self.done.contains(*message));
        left.map(|(message, seq)| (message, *seq))
    }

    /// Whether somebody has acted upon a message for good.
    pub fn is_done(&self, message: &str) -> bool {
        self.done.contains(message)
    }

    /// Whether nobody has acted upon a message, and it does not lie with the dead letters.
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
