//! Tracks which relays skipped or took over outbox rows that another relay had claimed or locked.

use hashbrown::{HashMap, HashSet};

use super::phrases::who;
use crate::checks::mail::is_relay;
use crate::journal::event::{Entry, Event, Record, Text};
use crate::spec::names::PLACE;

/// Follows the rows in relays' hands. It holds a sentence or two for each row at most.
#[derive(Debug, Default)]
pub(super) struct Claims {
    /// The relays that are in a transaction: what they read there they have locked.
    open: HashSet<Text>,
    /// By id: the rows that somebody has taken and not published.
    in_hand: HashMap<Text, InHand>,
    /// By id: a row that was taken while earlier ones of its order were in a hand. Their ids, each with its sentence.
    ahead: HashMap<Text, Vec<(Text, String)>>,
    /// By id and relay: that a row which this one believes to be its own was claimed by another.
    twice: HashMap<(Text, Text), String>,
    /// By id: that a row was passed over and then overtaken.
    pub passed_over: HashMap<Text, String>,
    /// By id: that a relay published a row after another one had taken it over.
    pub taken_over: HashMap<Text, String>,
}

/// A row in a relay's hand.
#[derive(Debug)]
struct InHand {
    order: Text,
    place: i64,
    by: Text,
    /// The entry in which it was taken.
    seq: u64,
    /// Whether it is claimed for a time; else it is locked until the transaction ends.
    is_claimed: bool,
    /// Whether its relay still means to send it.
    is_in_mind: bool,
}

impl Claims {
    /// Takes one entry into account.
    pub fn see(&mut self, entry: &Entry) {
        let Some(actor) = entry.actor.as_ref().filter(|_| is_relay(entry)) else { return };
        // Whoever looks again, or begins anew, has let go of what it had.
        if matches!(
            entry.event,
            Event::Claimed { .. } | Event::NothingThere | Event::Crashed | Event::CutOff(_)
        ) {
            self.twice.retain(|(_, by), _| by != actor);
            self.in_hand.values_mut().filter(|row| row.by == *actor).for_each(|row| row.is_in_mind = false);
        }
        match &entry.event {
            Event::TransactionBegan { .. } => drop(self.open.insert(actor.clone())),
            Event::Committed | Event::RolledBack | Event::Crashed | Event::CutOff(_) => {
                self.open.remove(actor);
                self.in_hand.retain(|_, row| row.is_claimed || row.by != *actor);
            }
            Event::Claimed { rows, leased } if *leased || self.open.contains(actor) => {
                self.take(entry, actor, rows, *leased)
            }
            // Its entry stands at its end.
            Event::Paused { .. } => {
                for (_, text) in self.twice.iter_mut().filter(|((_, by), _)| by == actor) {
                    *text += &format!(" {actor} had stood still with it [{}].", entry.seq);
                }
            }
            Event::Published { message, .. } => self.publish(&message.id, actor),
            _ => {}
        }
    }

    fn take(&mut self, entry: &Entry, actor: &Text, rows: &[Record], is_claimed: bool) {
        let seq = entry.seq;
        for row in rows {
            let id = &row.row.key;
            let (order, place) = (Text::from(row.text("key")), row.number(PLACE));
            let taken = InHand { order, place, by: actor.clone(), seq, is_claimed, is_in_mind: true };
            if let Some(before) =
                self.in_hand.insert(id.clone(), taken).filter(|before| is_claimed && before.is_in_mind)
            {
                let text = format!(
                    "{} had claimed {id} [{}], but a claim lasts for a while only: it had run out when {actor} claimed the same row [{seq}], and nobody told {0}.",
                    before.by, before.seq
                );
                self.twice.insert((id.clone(), before.by), text);
            }
        }
        for row in rows {
            let is_before = |(_, other): &(&Text, &InHand)| {
                other.seq < seq && other.order == row.text("key") && other.place < row.number(PLACE)
            };
            let told =
                |(id, earlier): (&Text, &InHand)| (id.clone(), passed(id, earlier, &row.row.key, entry));
            self.ahead.insert(row.row.key.clone(), self.in_hand.iter().filter(is_before).map(told).collect());
        }
    }

    fn publish(&mut self, id: &Text, actor: &Text) {
        self.in_hand.remove(id);
        for (earlier, text) in self.ahead.remove(id).into_iter().flatten() {
            // What was published in the meantime was not overtaken.
            if self.in_hand.contains_key(&earlier) {
                self.passed_over.entry(earlier).or_insert(text);
            }
        }
        if let Some(text) = self.twice.remove(&(id.clone(), actor.clone())) {
            self.taken_over.entry(id.clone()).or_insert(text);
        }
    }
}

fn passed(id: &str, earlier: &InHand, later: &str, entry: &Entry) -> String {
    let (by, actor) = (&earlier.by, who(entry));
    let (had, and) = match (earlier.is_claimed, by == actor) {
        (true, true) => (
            "claimed",
            "and had not sent it when it looked again. Until a claim has run out it holds against its own relay, too: so",
        ),
        (true, false) => ("claimed", "and not sent it yet, so"),
        (false, _) => ("locked", "and not sent it yet, so"),
    };
    format!(
        "{by} had {had} {id} [{}] {and} {actor} passed that row over and took {later}, a later one of the same order [{}].",
        earlier.seq, entry.seq
    )
}
