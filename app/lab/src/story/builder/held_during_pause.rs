//! Tracks the message or lock that an actor held during a process pause.

use std::collections::BTreeMap;

use hashbrown::{HashMap, HashSet};

use crate::journal::event::{Entry, Event, Text};
use crate::journal::hand::TrayAct;

/// A standstill of somebody whom others waited for.
#[derive(Debug)]
pub(super) struct Waited {
    /// The standstill.
    pub pause: Entry,
    /// What came of it: a message was handed to another one, or a caller got no answer.
    pub other: Entry,
    /// The wait of somebody in between for a lock that was held meanwhile.
    pub wait: Option<Entry>,
}

/// Follows who has which message, and who waits for whose lock or answer.
#[derive(Debug, Default)]
pub(super) struct Returned {
    /// By message: who was handed it last.
    holders: HashMap<Text, Text>,
    /// By message: who had it before its latest delivery to somebody else, and that delivery.
    again: HashMap<Text, (Text, Entry)>,
    /// What the network delivers twice: that comes again without any standstill.
    copied: HashSet<Text>,
    /// By actor: its latest wait for a lock.
    waits: BTreeMap<Text, Entry>,
    /// By caller: the actor whom it called last.
    called: BTreeMap<Text, Text>,
    /// By entry that tells of no answer: the actor who was called.
    silent: HashMap<u64, Text>,
}

impl Returned {
    /// Takes one entry into account.
    pub fn see(&mut self, entry: &Entry) {
        match (&entry.event, &entry.actor) {
            (Event::Delivered { message, delivery, .. }, Some(actor)) => {
                let before = self.holders.insert(message.id.clone(), actor.clone());
                if let Some(before) = before.filter(|before| *delivery > 1 && before != actor) {
                    self.again.insert(message.id.clone(), (before, entry.clone()));
                }
            }
            (Event::Blocked { .. }, Some(actor)) => drop(self.waits.insert(actor.clone(), entry.clone())),
            (Event::Called { to: Some(to), .. }, Some(actor)) => {
                drop(self.called.insert(actor.clone(), to.clone()))
            }
            (Event::NoAnswer(_), Some(actor)) => {
                self.silent.extend(self.called.get(actor).map(|to| (entry.seq, to.clone())));
            }
            (Event::Tray(moved), _) if moved.act == TrayAct::Double => {
                self.copied.insert(moved.message.clone());
            }
            _ => {}
        }
    }

    /// The latest wait of each actor for a lock that this one held.
    pub fn behind(&self, holder: &Text) -> impl Iterator<Item = &Entry> {
        let is_behind =
            move |wait: &&Entry| matches!(&wait.event, Event::Blocked { by, .. } if by.contains(holder));
        self.waits.values().filter(is_behind)
    }

    /// Whether this is the actor whose answer did not come in that entry.
    pub fn was_called(&self, actor: &Text, unanswered: &Entry) -> bool {
        self.silent.get(&unanswered.seq) == Some(actor)
    }

    /// The delivery with which a message went from this actor to another one.
    pub fn from(&self, actor: &Text, message: &str) -> Option<&Entry> {
        let (before, delivery) = self.again.get(message)?;
        (before == actor && !self.copied.contains(message)).then_some(delivery)
    }
}
