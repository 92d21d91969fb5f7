//! Adds context that a violation's evidence lacks, such as a pruned id, a reused version or a repeated request.

use hashbrown::HashMap;

use super::Teller;
use super::ack_timeouts::Overdue;
use super::inbox_rollback::Unkept;
use super::outages::Downtime;
use crate::checks::{every_event_acted_upon, every_request_answered, no_double_effect, order_kept_per_key};
use crate::journal::event::{Effect, Entry, Event, Message, Text};
use crate::journal::verdict::Ruling;
use crate::spec::knobs;
use crate::spec::names::request_of;
use crate::spec::names::{INBOX, OUTBOX, WAITS};
use crate::story::Sentence;
use crate::story::outbox_claims::Claims;
use crate::story::phrases::{field, operation, step, stored, who};

/// The knobs by which the events of an order come to lie in two partitions, each with what it does.
const APART_KNOBS: [(&str, &str); 2] = [
    ("wrong_key", "some events are published under another key than their order's"),
    ("grows_at_ms", "a partition had been added in between, and the same key leads elsewhere since"),
];
/// The second hop of a forwarder who goes by another key, and what that one does.
const BY_STEP: u64 = 2;
const REKEYED: &str = "the forwarder publishes events on by their step, not by their order";
/// The step in which it does, and how many of the first such steps are kept.
const FORWARD: &str = "forward";
const FORWARDED_MAX: usize = 250;

/// An id that went with a process.
#[derive(Debug, Clone, Copy)]
struct Wiped {
    /// The entry since which it was in mind, and that entry's time.
    since: u64,
    since_us: u64,
    /// The entry of the crash.
    crash: u64,
}

/// Follows ids and versions. It holds a few numbers for each message of the run.
#[derive(Debug, Default)]
pub(super) struct Background {
    /// By message: the entry and the time of its latest publication.
    published: HashMap<Text, (u64, u64)>,
    /// By key and version: the message that had it first, and its entry.
    versions: HashMap<(Text, u64), (Text, u64)>,
    /// By actor, then by message: the entry and the time since which its process has the message in mind.
    minds: HashMap<Text, HashMap<Text, (u64, u64)>>,
    /// Whether anybody but the broker remembers ids.
    others_remember: bool,
    /// A cited publication of a message that had been published before: that earlier entry, and the time since.
    again: Option<(Entry, u64, u64)>,
    /// A cited look into a memory that had held the message, and the entry since which it had.
    forgotten: Option<(Entry, u64)>,
    /// By actor, then by message: what a process of its that is dead had in mind.
    wiped: HashMap<Text, HashMap<Text, Wiped>>,
    /// A cited look into the memory of a new process, and what the old one had.
    blank: Option<(Entry, Wiped)>,
    /// A cited publication with a version that another message had already: that one, and its entry.
    twin: Option<(Entry, Text, u64)>,
    /// The database's outages.
    downtime: Downtime,
    /// The first cited write, and the crash of whoever had its request in hand still.
    written: Option<(Entry, Option<Entry>)>,
    /// Whether that request was handed out again before any such crash.
    was_back: bool,
    /// The first publications into a second topic.
    forwarded: Vec<Entry>,
    /// An id that a rollback took out of the inbox.
    unkept: Unkept,
    /// Messages whose deadline passed.
    overdue: Overdue,
    /// By row of the outbox that was mended and never published: who did that, and the entry.
    mended: HashMap<Text, (Text, u64)>,
    /// What relays had for themselves.
    pub claims: Claims,
}

impl Background {
    /// Takes one entry into account, which the verdict cites or not.
    pub fn see(&mut self, entry: &Entry, is_cited: bool) {
        self.downtime.see(entry, is_cited);
        self.claims.see(entry);
        self.overdue.see(entry);
        self.unkept.see(entry, is_cited);
        let Some(actor) = &entry.actor else { return };
        match (&entry.event, &mut self.written) {
            (Event::Wrote { .. }, None) if is_cited => self.written = Some((entry.clone(), None)),
            (Event::Delivered { message, .. }, Some((write, None))) => {
                self.was_back |= message.id == request_of(operation(write));
            }
            (Event::Crashed, Some((write, crash @ None)))
                if is_of_one_request(write, entry) && !self.was_back =>
            {
                *crash = Some(entry.clone())
            }
            _ => {}
        }
        match &entry.event {
            Event::Published { message, .. } => {
                if self.forwarded.len() < FORWARDED_MAX && step(entry) == FORWARD {
                    self.forwarded.push(entry.clone());
                }
                self.mended.remove(&message.id);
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
                self.minds
                    .entry(actor.clone())
                    .or_default()
                    .insert(message.clone(), (entry.seq, entry.at_us));
            }
            Event::Crashed | Event::Restarted => {
                for (message, (since, since_us)) in self.minds.remove(actor).into_iter().flatten() {
                    self.wiped
                        .entry(actor.clone())
                        .or_default()
                        .insert(message, Wiped { since, since_us, crash: entry.seq });
                }
            }
            Event::Recalled { message, known } => {
                self.others_remember = true;
                let since = self.minds.get(actor).and_then(|mind| mind.get(message));
                let wiped = self.wiped.get(actor).and_then(|mind| mind.get(message));
                if let Some(since) = since.filter(|_| is_cited && !known) {
                    self.forgotten = Some((entry.clone(), since.0));
                } else if let Some(had) = wiped.filter(|_| is_cited && !known) {
                    self.blank = Some((entry.clone(), *had));
                }
            }
            Event::Called { request, .. } => self.others_remember |= request.key.is_some(),
            Event::Stored { row, effect: Effect::Updated, now, .. }
                if row.table == OUTBOX && field(now, "state").as_deref() == Some(WAITS) =>
            {
                self.mended.insert(row.key.clone(), (actor.clone(), entry.seq));
            }
            Event::Stored { row, .. } => self.others_remember |= row.table == INBOX,
            _ => {}
        }
    }
}

impl Teller<'_> {
    /// All of it, where something broke.
    pub(super) fn background(&self) -> impl Iterator<Item = Sentence> {
        let texts = [
            self.wiped().or_else(|| self.expired()),
            self.background.unkept.told.clone(),
            self.overdue(&self.background.overdue),
            self.mended_in_vain(),
            self.twin(),
            self.claimed(),
            self.background.downtime.told(),
            self.apart().or_else(|| self.forwarded_apart()),
            self.came_again(),
            self.dilemma(),
        ];
        texts
            .into_iter()
            .flatten()
            .filter(|_| self.verdict.is_broken())
            .filter_map(|text| self.where_it_matters(text))
    }

    /// A crash that is among the evidence is told there.
    fn wiped(&self) -> Option<String> {
        let (look, Wiped { since, since_us, crash }) = self.background.blank.as_ref()?;
        let is_over = (1..=look.at_us.saturating_sub(*since_us)).contains(&self.kept_us());
        let anyway = if is_over {
            " The id would have been forgotten by then anyway: ids are kept for a while only."
        } else {
            ""
        };
        (is_over || !self.cited.contains_key(crash)).then(|| {
            format!(
                "{} had kept {} in mind [{since}], but it crashed [{crash}], and its memory was gone when it looked [{}].{anyway}",
                who(look),
                operation(look),
                look.seq
            )
        })
    }

    /// For how long ids are kept; 0 for ever.
    fn kept_us(&self) -> u64 {
        self.spec.knob(knobs::KEPT_MS) * 1_000 * self.spec.stretch()
    }

    fn expired(&self) -> Option<String> {
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy)?;
        let kept_us = self.kept_us();
        if kept_us == 0 || card.unused.iter().any(|knob| knob == knobs::KEPT_MS) {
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

    /// Why a cited row stayed in the outbox when it could be read again, where the relay goes by the rows' numbers.
    fn mended_in_vain(&self) -> Option<String> {
        let card = self.catalog.strategy(&self.spec.scenario, &self.spec.strategy)?;
        let goes_by_number = self.spec.workload.contains_key(knobs::NUMBERS_AGAIN)
            && !card.unused.iter().any(|knob| knob == knobs::NUMBERS_AGAIN);
        let mut rows = self.cited.values().filter_map(stored).filter(|_| goes_by_number);
        let (id, (by, seq)) = rows.find_map(|put| self.background.mended.get_key_value(&put.row.key))?;
        Some(format!(
            "{by} mended {id} [{seq}], in vain: whoever asks only for higher numbers than the last one has passed that row."
        ))
    }

    /// What the claims or locks of relays had to do with it.
    fn claimed(&self) -> Option<String> {
        let about = |name: &str, told: &HashMap<Text, String>| {
            let mut cited = self.cited_by(self.verdict.on(name)?);
            cited.find_map(|entry| told.get(operation(entry)).cloned())
        };
        let Claims { passed_over, taken_over, .. } = &self.background.claims;
        about(no_double_effect::CHECK.name, taken_over)
            .or_else(|| about(order_kept_per_key::CHECK.name, passed_over))
            .or_else(|| about(every_event_acted_upon::CHECK.name, passed_over))
    }

    /// Why two events of one order that the verdict cites came out of different partitions.
    fn apart(&self) -> Option<String> {
        // Beyond the one that may be added lie those of other topics.
        let last = self.spec.knob(knobs::PARTITIONS);
        let handed = self.cited.values().filter_map(|entry| match &entry.event {
            Event::Delivered { message, partition, .. } if *partition <= last => {
                Some((entry.seq, message, *partition))
            }
            _ => None,
        });
        let whys: Vec<&str> =
            APART_KNOBS.iter().filter(|(knob, _)| self.spec.knob(knob) > 0).map(|(_, why)| *why).collect();
        lay_apart(handed, &whys.join(", or ")).filter(|_| !whys.is_empty())
    }

    /// The same of a second topic.
    fn forwarded_apart(&self) -> Option<String> {
        let is_cited = |id: &str| self.cited.values().any(|cited| operation(cited) == id);
        let forwarded = self.background.forwarded.iter().filter_map(|entry| match &entry.event {
            Event::Published { message, partition, .. } if is_cited(&message.id) => {
                Some((entry.seq, message, *partition))
            }
            _ => None,
        });
        lay_apart(forwarded, REKEYED).filter(|_| self.spec.knob(knobs::SECOND_HOP) == BY_STEP)
    }

    /// Why a request that was carried out twice had come again.
    fn came_again(&self) -> Option<String> {
        let judgement = self.verdict.on(every_request_answered::CHECK.name)?;
        let (write, Some(crash)) = self.background.written.as_ref()? else { return None };
        self.cited_by(judgement).find(|entry| entry.seq == write.seq)?;
        self.background.published.get(request_of(operation(write)))?;
        Some(format!(
            "{} crashed after its write [{}] and before it had acknowledged the request [{}], so the broker handed that out again.",
            who(crash),
            write.seq,
            crash.seq
        ))
    }

    /// That a dead letter came back when it was too late to keep both the order of events and every one of them.
    fn dilemma(&self) -> Option<String> {
        let pair = [order_kept_per_key::CHECK.name, every_event_acted_upon::CHECK.name];
        let mut cited = pair
            .iter()
            .filter_map(|name| self.verdict.on(name))
            .flat_map(|judgement| self.cited_by(judgement));
        let redriven = cited.find(|entry| matches!(entry.event, Event::Redriven(_)))?;
        let Event::Redriven(letter) = &redriven.event else { return None };
        let mut versions = self.background.versions.iter();
        let ((key, version), _) = versions.clone().find(|(_, (id, _))| *id == letter.message)?;
        versions.find(|((other, later), (_, seq))| other == key && later > version && *seq < redriven.seq)?;
        let is_all = self.ruled(Ruling::Broken).all(|judgement| pair.contains(&judgement.invariant.as_str()));
        is_all.then(|| format!(
            "A dead letter that comes back [{}] after later events of its order is either acted upon out of order or left out. To keep both, the later ones would have had to wait for it.",
            redriven.seq
        ))
    }
}

/// That two of these messages, each with its entry and its partition, are of one order and lay apart, and why.
fn lay_apart<'a>(all: impl Iterator<Item = (u64, &'a Message, u64)> + Clone, why: &str) -> Option<String> {
    let ((seq, one, _), (other_seq, other, _)) = all.clone().find_map(|one| {
        let other = all.clone().find(|other| other.1.key == one.1.key && other.2 != one.2)?;
        Some((one, other))
    })?;
    Some(format!("{} [{seq}] and {} [{other_seq}] lay in different partitions: {why}.", one.id, other.id))
}

/// Whether the same actor did both for one request.
fn is_of_one_request(one: &Entry, other: &Entry) -> bool {
    one.actor == other.actor && request_of(operation(one)) == request_of(operation(other))
}
