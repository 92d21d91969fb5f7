//! Highlights the entries of one order, payment or purchase in sequence.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::journal::verdict::{Evidence, Judgement};
use model::view::flow::subject;

use super::Replay;
use crate::pictures::sentence;

/// The most entries that are highlighted at a time.
const STEPS_MAX: usize = 30;

impl Replay {
    /// Highlights the entries of the order, payment or purchase that an entry belongs to. It starts at the first, or at
    /// this entry if the first is too far back.
    pub fn show_way(&self, seq: u64) {
        let path_of = self.with_entries(|entries| {
            let own = entries.iter().find(|entry| entry.seq == seq)?;
            let from_start = path_of(entries, own, 0);
            let reaches_it = from_start.len() < STEPS_MAX || from_start.iter().any(|item| item.seq >= seq);
            Some(if reaches_it { from_start } else { path_of(entries, own, seq) })
        });
        self.show_me(path_of.unwrap_or_default());
    }

    /// Returns the subject whose entries are highlighted, or nothing if a judgement's evidence is highlighted
    /// (tracked).
    pub fn way_lit(&self) -> Option<String> {
        let is_cited =
            |judgement: &Judgement| self.evidence.with_value(|evidence| *evidence == judgement.evidence);
        if self.verdict.with(|verdict| verdict.iter().flat_map(|verdict| &verdict.judgements).any(is_cited)) {
            return None;
        }
        subject(&self.entry(self.lit.with(|lit| lit.first().copied())?)?).map(str::to_owned)
    }
}

fn path_of(entries: &[Entry], own: &Entry, from: u64) -> Vec<Evidence> {
    // Entries that only begin something or let time pass are not worth a step of their own.
    let is_step = |entry: &Entry| {
        !matches!(
            entry.event,
            Event::OperationBegan { .. } | Event::TransactionBegan { .. } | Event::Thought { .. }
        )
    };
    let steps =
        entries.iter().filter(|entry| entry.seq >= from && is_step(entry) && subject(entry) == subject(own));
    steps.take(STEPS_MAX).map(|entry| Evidence { seq: entry.seq, sentence: sentence::of(entry) }).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn path_has_retries_and_events_of_one_subject() {
        let operations = [
            "order-1",
            "order-12",
            "order-1~2",
            "order-1~2.placed",
            "order-1.paid",
            "buyer-1.1",
            "buyer-1.2",
            "buyer-1.1~2",
        ];
        let entry = |(seq, operation): (u64, &str)| {
            let event = json!({ "type": "committed" });
            let entry =
                json!({ "seq": seq, "at_us": 0, "wall_us": 0, "operation": operation, "event": event });
            serde_json::from_value::<Entry>(entry).unwrap()
        };
        let entries: Vec<Entry> = (1..).zip(operations).map(entry).collect();
        let seqs =
            |own: usize| path_of(&entries, &entries[own], 0).iter().map(|item| item.seq).collect::<Vec<_>>();
        assert_eq!((seqs(3), seqs(5)), (vec![1, 3, 4, 5], vec![6, 8]));
    }
}
