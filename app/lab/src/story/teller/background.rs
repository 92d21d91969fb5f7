//! What lay behind a breach and is not among its evidence: an id that was forgotten, a version that was given twice, a database
//! that did not answer.

use super::Teller;
use crate::checks::every_event_acted_upon;
use crate::event::{Entry, Event, Port, Text};
use crate::near::HashMap;
use crate::story::deed::{operation, who};
use crate::story::seen::INBOX;
use crate::story::{Counted, Sentence};

/// The knob for how long ids are kept, in milliseconds; 0 for ever.
const KEPT_KNOB: &str = "kept_ms";

/// Follows ids and versions. It holds a few numbers for each message of the run.
#[derive(Debug, Default)]
pub(super) struct Background {
    /// By message: the entry and the time of its latest publication.
    published: HashMap<Text, (u64, u64)>,
    /// By key and version: the message that had it first, and its entry.
    versions: HashMap<(Text, u64), (Text, u64)>,
    /// By actor, then by message: the entry since which its process has the message in mind.
    minds: HashMap<Text, HashMap<Text, u64>>,
    /// Whether anybody but the broker remembers ids.
    others_remember: bool,
    /// A cited publication of a message that had been published before: that earlier entry, and the time since.
    again: Option<(Entry, u64, u64)>,
    /// A cited look into a memory that had held the message, and the entry since which it had.
    forgotten: Option<(Entry, u64)>,
    /// A cited publication with a version that another message had already: that one, and its entry.
    twin: Option<(Entry, Text, u64)>,
}

impl Background {
    /// Takes one entry into account, which the verdict cites or not.
    pub fn see(&mut self, entry: &Entry, is_cited: bool) {
        let Some(actor) = &entry.actor else { return };
        match &entry.event {
            Event::Published { message, .. } => {
                let before = self.published.insert(message.id.clone(), (entry.seq, entry.at_us));
                let first = self.versions.entry((message.key.clone(), message.version));
                let (id, seq) = first.or_insert_with(|| (message.id.clone(), entry.seq));
                if is_cited && *id != message.id {
                    self.twin = Some((entry.clone(), id.clone(), *seq));
                }
                if let Some((seq, at_us)) = before.filter(|_| is_cited) {
                    self.again = Some((entry.clone(), seq, entry.at_us.saturating_sub(at_us)));
                }
            }
            Event::Memorised { message } => {
                self.minds.entry(actor.clone()).or_default().insert(message.clone(), entry.seq);
            }
            Event::Crashed | Event::Restarted => drop(self.minds.remove(actor)),
            Event::Recalled { message, known } => {
                self.others_remember = true;
                let since = self.minds.get(actor).and_then(|mind| mind.get(message));
                if let Some(since) = since.filter(|_| is_cited && !known) {
                    self.forgotten = Some((entry.clone(), *since));
                }
            }
            Event::Called { request, .. } => self.others_remember |= request.key.is_some(),
            Event::Stored { row, .. } => self.others_remember |= row.table == INBOX,
            _ => {}
        }
    }
}

impl Teller<'_> {
    /// All of it, where something broke.
    pub(super) fn background(&self) -> impl Iterator<Item = Sentence> {
        let texts = [self.expired(), self.twin(), self.database_out()];
        texts
            .into_iter()
            .flatten()
            .filter(|_| self.verdict.is_broken())
            .filter_map(|text| self.where_it_matters(text))
    }

    fn expired(&self) -> Option<String> {
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy)?;
        let kept_us = self.spec.knob(KEPT_KNOB) * 1_000 * self.spec.stretch();
        if kept_us == 0 || card.unused.iter().any(|knob| knob == KEPT_KNOB) {
            return None;
        }
        if let Some((look, since)) = &self.background.forgotten {
            return Some(format!(
                "{} had kept {} in mind [{since}], but ids are kept for a while only, and that was over when it looked [{}].",
                who(look),
                operation(look),
                look.seq
            ));
        }
        let (copy, first, after_us) = self.background.again.as_ref()?;
        (!self.background.others_remember && *after_us >= kept_us).then(|| {
            format!(
                "The broker had known {} [{first}], but it keeps ids for a while only, and that was over when the copy came [{}].",
                operation(copy),
                copy.seq
            )
        })
    }

    fn twin(&self) -> Option<String> {
        let (second, first, seq) = self.background.twin.as_ref()?;
        let Event::Published { message, .. } = &second.event else { return None };
        self.verdict.on(every_event_acted_upon::CHECK.name).filter(|judgement| judgement.count > 0)?;
        Some(format!(
            "{first} [{seq}] and {} [{}] both carry version {}: a version check takes the second one for old.",
            message.id, second.seq, message.version
        ))
    }

    fn database_out(&self) -> Option<String> {
        let began = self.seen.sight(Counted::Outages)?.first.last()?;
        let is_database = matches!(&began.event, Event::OutageBegan(outage) if outage.port == Port::Database);
        let is_amid = self.cited.values().any(|cited| cited.actor.is_some() && cited.seq > began.seq);
        (is_database && is_amid && !self.cited.contains_key(&began.seq)).then(|| {
            format!("The database did not answer for a while [{}]: whoever needed it was late, or had to begin again.", began.seq)
        })
    }
}
