//! Detects a message that was redelivered only because its first consumer was slow.

use hashbrown::HashMap;

use super::Teller;
use crate::checks::no_double_charge;
use crate::journal::event::{Entry, Event, Text};
use crate::story::phrases::operation;

/// Follows who has which message in hand. It holds a few numbers for each message of the run.
#[derive(Debug, Default)]
pub(super) struct Overdue {
    /// By message: its latest delivery, while nothing else has become of that.
    in_hand: HashMap<Text, Handed>,
    /// By consumer who was not heard since: its delivery, and the one to somebody else.
    passed_on: HashMap<Text, [Handed; 2]>,
    /// By message: the first such two where the slow one went on with it.
    found: HashMap<Text, [Handed; 2]>,
    /// By the slow one's delivery: the answer to a call for which it had been waiting.
    answers: HashMap<u64, u64>,
}

/// A delivery.
#[derive(Debug, Clone)]
struct Handed {
    id: Text,
    to: Text,
    seq: u64,
    /// Partition and offset: what lies elsewhere was published once more.
    place: (u64, u64),
}

impl Overdue {
    /// Takes one entry into account.
    pub fn see(&mut self, entry: &Entry) {
        let Some(actor) = &entry.actor else { return };
        // A death and a standstill have sentences of their own, and who takes the next message has let go of this one.
        let goes_on = !entry.is_announcement()
            && !matches!(entry.event, Event::Crashed | Event::Paused { .. } | Event::Delivered { .. });
        if let Some(both) =
            self.passed_on.remove(actor).filter(|[own, _]| goes_on && own.id == operation(entry))
        {
            if matches!(entry.event, Event::CallAnswered { .. }) {
                self.answers.insert(both[0].seq, entry.seq);
            }
            self.found.entry(both[0].id.clone()).or_insert(both);
        }
        match &entry.event {
            Event::Delivered { message, partition, offset, doubled: false, .. } => {
                let (id, place) = (message.id.clone(), (*partition, *offset));
                let now = Handed { id: id.clone(), to: actor.clone(), seq: entry.seq, place };
                let before = self.in_hand.insert(id, now.clone());
                if let Some(before) = before.filter(|before| before.place == place && before.to != *actor) {
                    self.passed_on.insert(before.to.clone(), [before, now]);
                }
            }
            Event::Acked { message } | Event::AckLost { message } | Event::Nacked { message, .. } => {
                self.in_hand.remove(message);
            }
            Event::Crashed | Event::CutOff(_) | Event::Unreachable { .. } | Event::NoAnswer(_) => {
                self.in_hand.retain(|_, handed| handed.to != *actor);
            }
            Event::Rebalanced(_) => self.in_hand.clear(),
            _ => {}
        }
    }
}

impl Teller<'_> {
    /// Why two consumers had one message, where the verdict cites what both did with it.
    pub(super) fn overdue(&self, overdue: &Overdue) -> Option<String> {
        let first_cited = |handed: &Handed| {
            let is_its =
                |entry: &&Entry| entry.actor.as_ref() == Some(&handed.to) && operation(entry) == handed.id;
            self.cited.range(handed.seq + 1..).map(|(_, entry)| entry).find(is_its)
        };
        let mut found = self.cited.values().filter_map(|entry| overdue.found.get(operation(entry)));
        let [slow, next] = found.find(|both| both.iter().all(|handed| first_cited(handed).is_some()))?;
        // A cited delivery between two charges is told with them.
        let is_told = self.verdict.on(no_double_charge::CHECK.name).is_some()
            && self.cited.contains_key(&next.seq)
            && first_cited(slow)?.seq < next.seq;
        let deadline = (!is_told).then(|| format!(
            "{} was handed {} [{}] and had not acknowledged it by the deadline. A broker cannot tell a slow consumer from a dead one, so it handed the message to {}, too [{}].",
            slow.to, slow.id, slow.seq, next.to, next.seq
        ));
        let waited = overdue.answers.get(&slow.seq).map(|answer| format!(
            "When the broker's deadline passed [{}], {} was still waiting for the answer to its call, which came later [{answer}].",
            next.seq, slow.to
        ));
        let told: Vec<String> = deadline.into_iter().chain(waited).collect();
        (!told.is_empty()).then(|| told.join(" "))
    }
}
