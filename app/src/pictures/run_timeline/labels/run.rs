//! Gathers what a label needs to know beyond its own entry, such as whether versions matter in the run.

use std::collections::BTreeSet;

use model::journal::event::{Effect, Entry, Event, Fields, Header, Message, RowRef, Value};
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::spec::names::{
    ACCOUNTS, CANCELLED, DECLINED, PREVIOUS_STATE, REPEAT_SEPARATOR, STAMP, TAKEN, VIEW,
};

use crate::pictures::run_timeline::{entry_at, verdict_of};

/// The conditions with which the lab's own statements check a counter's version, the view's version, and a fence.
const VERSION_CHECK: &str = "and version = ";
const VIEW_CHECK: &str = "where order_view.";
const FENCE_CHECK: &str = "and fence ";
/// The condition with which the lab's own statement compares timestamps.
const STAMP_CHECK: &str = "stamp_us < ";

/// The values of a run with more rows than this are not drawn one by one, and its rows have no letters.
pub(crate) const ROWS_MAX: usize = 3;
/// The most entries before or after an entry that are read for its label, so that the work does not grow with the journal.
pub(crate) const LOOKAROUND_MAX: usize = 2_000;

/// A journal, with the facts that hold for all of it.
#[derive(Clone)]
pub(crate) struct Run<'a> {
    pub entries: &'a [Entry],
    /// The entries from which the facts are read: all of them, or an excerpt and the beginning of its run.
    sample: Vec<&'a Entry>,
    pub header: &'a Header,
    pub verdict: Option<&'a Verdict>,
    /// The entries at which an outage begins or ends.
    pub outages: Vec<&'a Entry>,
    /// Whether only a part of the run is drawn.
    pub is_excerpt: bool,
    /// The counter rows that the run is about.
    pub rows: Vec<&'a RowRef>,
    /// Whether every transfer is from one of a customer's two accounts. `rows` then has only these.
    pub has_joint_accounts: bool,
    /// Whether the strategy compares versions.
    pub checks_versions: bool,
    /// Whether timestamps take the place of versions.
    checks_stamps: bool,
    checks_fences: bool,
    /// Whether the run is about one order or payment.
    pub has_one_key: bool,
}

impl<'a> Run<'a> {
    /// Returns `None` for a journal without a header.
    pub fn of(entries: &'a [Entry]) -> Option<Self> {
        let Event::Header(header) = &entries.first()?.event else { return None };
        Some(Self::of_sample(header, entries, entries.iter().collect()))
    }

    /// The same strategy's facts, for the first entries of another run.
    pub fn applied_to(&self, entries: &'a [Entry]) -> Self {
        Self {
            entries,
            sample: entries.iter().collect(),
            verdict: verdict_of(entries),
            outages: entries.iter().filter(|entry| is_outage(entry)).collect(),
            ..self.clone()
        }
    }

    /// The run with the facts of these entries too, which may lie beyond its sample.
    pub fn narrowed_to(&self, seqs: &[u64]) -> Self {
        let chosen = seqs.iter().filter_map(|seq| self.entry(*seq));
        let sample = chosen.chain(self.sample.iter().copied()).collect();
        Self {
            verdict: self.verdict,
            outages: self.outages.clone(),
            is_excerpt: true,
            ..Self::of_sample(self.header, self.entries, sample)
        }
    }

    fn of_sample(header: &'a Header, entries: &'a [Entry], sample: Vec<&'a Entry>) -> Self {
        let (mut touched, mut sources, mut joint, mut keys) =
            (BTreeSet::new(), Vec::new(), Vec::new(), BTreeSet::new());
        for &entry in &sample {
            match &entry.event {
                Event::Setup { rows } => {
                    let owned = rows.iter().filter(|it| it.row.table == ACCOUNTS && it.unit_of.is_some());
                    joint.extend(owned.map(|it| &it.row));
                }
                Event::OperationBegan { row, .. } => {
                    sources.push(row);
                    keys.insert(subject(&row.key));
                }
                Event::Published { message, .. } => keys.extend([subject(&message.id)]),
                Event::Read { row, .. } | Event::Wrote { row, .. } => touched.extend([row]),
                _ => {}
            }
        }
        let has_joint_accounts = joint.len() == 2 && sources.iter().all(|row| joint.contains(row));
        let compares = |entry: &Entry| {
            let reads_view = matches!(&entry.event, Event::Looked { row, .. } if row.table == VIEW);
            reads_view || has_sql(entry, VERSION_CHECK) || has_sql(entry, VIEW_CHECK)
        };
        Self {
            entries,
            header,
            verdict: verdict_of(entries),
            outages: sample.iter().copied().filter(|entry| is_outage(entry)).collect(),
            is_excerpt: false,
            rows: if has_joint_accounts { joint } else { touched.into_iter().collect() },
            has_joint_accounts,
            checks_versions: sample.iter().copied().any(compares),
            checks_stamps: sample.iter().any(|entry| has_sql(entry, STAMP_CHECK)),
            checks_fences: sample.iter().any(|entry| has_sql(entry, FENCE_CHECK)),
            has_one_key: keys.len() <= 1,
            sample,
        }
    }

    /// The entry with this sequence number.
    pub fn entry(&self, seq: u64) -> Option<&'a Entry> {
        entry_at(self.entries, seq)
    }

    /// The judgements on the invariants that the run breaks.
    pub fn broken(&self) -> Vec<&'a Judgement> {
        let all = self.verdict.into_iter().flat_map(|verdict| &verdict.judgements);
        all.filter(|judgement| judgement.ruling == Ruling::Broken).collect()
    }

    /// Whether the reads and writes of a counter row are drawn.
    pub fn is_about(&self, row: &RowRef) -> bool {
        !self.has_joint_accounts || self.rows.contains(&row)
    }

    pub fn has_leases(&self) -> bool {
        self.sample.iter().any(|entry| matches!(entry.event, Event::LeaseGranted { .. }))
    }

    /// The run time of the latest entry of an actor.
    pub fn latest_step_us(&self) -> u64 {
        let mut latest = self.entries.iter().rev().take(LOOKAROUND_MAX);
        latest.find(|entry| entry.actor.is_some()).map_or(0, |entry| entry.at_us)
    }

    /// Whether a pause has an entry for its beginning, as in a live run.
    pub fn was_announced(&self, pause: &Entry) -> bool {
        self.before(pause).next().is_some_and(|last| matches!(last.event, Event::PauseBegan { .. }))
    }

    /// Whether events add to the view instead of replacing it.
    pub fn has_deltas(&self) -> bool {
        self.header.spec.setting("deltas") > 0
    }

    /// The rows of a table that the run writes.
    pub fn stored_rows(&self, table: &str) -> Vec<&'a RowRef> {
        let rows = self.sample.iter().copied().filter_map(|entry| match &entry.event {
            Event::Stored { row, .. } if row.table == table => Some(row),
            _ => None,
        });
        BTreeSet::from_iter(rows).into_iter().collect()
    }

    /// The entries before this one, the latest first.
    fn earlier(&self, entry: &Entry) -> impl Iterator<Item = &'a Entry> + use<'a> {
        self.entries[..self.entries.partition_point(|other| other.seq < entry.seq)]
            .iter()
            .rev()
            .take(LOOKAROUND_MAX)
    }

    /// The entries after this one.
    pub fn later(&self, entry: &Entry) -> impl Iterator<Item = &'a Entry> + use<'a> {
        self.entries[self.entries.partition_point(|other| other.seq <= entry.seq)..]
            .iter()
            .take(LOOKAROUND_MAX)
    }

    /// The earlier entries of the same actor, the latest first.
    pub fn before(&self, entry: &Entry) -> impl Iterator<Item = &'a Entry> + use<'a> {
        let actor = entry.actor.clone();
        self.earlier(entry).filter(move |other| other.actor == actor)
    }

    /// Whether a transaction begins with SQLite's write lock, in a run in which another actor could want it.
    pub fn takes_write_lock(&self, entry: &Entry) -> bool {
        let has_waits = || self.sample.iter().any(|other| matches!(other.event, Event::Blocked { .. }));
        matches!(&entry.event, Event::TransactionBegan { mode } if mode == "immediate") && has_waits()
    }

    /// Whether the transaction that this entry ends has changed a row.
    pub fn ends_writes(&self, entry: &Entry) -> bool {
        let mut own =
            self.before(entry).take_while(|other| !matches!(other.event, Event::TransactionBegan { .. }));
        own.any(|other| match &other.event {
            Event::Wrote { .. } => true,
            Event::Stored { effect, .. } => *effect != Effect::Unchanged,
            _ => false,
        })
    }

    /// The completed step of a saga that this entry compensates.
    pub fn undone_by(&self, entry: &Entry) -> Option<&'a Entry> {
        let Event::Stored { row, now, .. } = &entry.event else { return None };
        if (text(now, PREVIOUS_STATE), text(now, "state")) != (TAKEN, CANCELLED) {
            return None;
        }
        self.earlier(entry).find(
            |step| matches!(&step.event, Event::Stored { row: of, now, .. } if of == row && text(now, "state") == TAKEN),
        )
    }

    /// Whether the entry delivers a message that was delivered before.
    pub fn is_redelivery(&self, entry: &Entry) -> bool {
        let is_known =
            |message: &Message| self.earlier(entry).filter_map(delivered).any(|other| other.id == message.id);
        delivered(entry).is_some_and(is_known)
    }

    /// The sequence number of the entry that sent a message or a request, or that redrove a dead letter.
    pub fn sender(&self, arrival: &Entry) -> Option<u64> {
        let is_redrive = |entry: &&Entry| match (&entry.event, &arrival.event) {
            (Event::Redriven(sent), Event::Delivered { partition, offset, .. }) => {
                (sent.partition, sent.offset) == (*partition, *offset)
            }
            _ => false,
        };
        self.earlier(arrival).find(is_redrive).map(|entry| entry.seq).or(arrival.causes.first().copied())
    }

    /// The time that a response took, or the time since a message was last delivered, in microseconds.
    pub(super) fn delay_us(&self, entry: &Entry) -> Option<u64> {
        let start = match delivered(entry) {
            Some(message) => {
                self.earlier(entry).find(|other| delivered(other).is_some_and(|it| it.id == message.id))
            }
            None => self.before(entry).find(|other| matches!(other.event, Event::Called { .. })),
        };
        entry.at_us.checked_sub(start?.at_us)
    }

    /// Whether the broker had stored this message before the entry.
    pub(super) fn was_published(&self, entry: &Entry, id: &str) -> bool {
        self.earlier(entry).filter_map(published).any(|message| message.id == id)
    }

    /// The token that a write presents to the row's fence.
    pub fn fencing_token(&self, write: &Entry) -> Option<i64> {
        if !has_sql(write, FENCE_CHECK) {
            return None;
        }
        self.before(write).find_map(|entry| match entry.event {
            Event::LeaseGranted { token, .. } => Some(token),
            _ => None,
        })
    }

    pub fn has_fences(&self) -> bool {
        self.checks_fences
    }

    /// The version that a write requires.
    pub(super) fn required_version(write: &Entry) -> Option<i64> {
        match &write.event {
            Event::Conflict { expected, .. } => Some(*expected),
            Event::Wrote { now, .. } if has_sql(write, VERSION_CHECK) => Some(now.version - 1),
            _ => None,
        }
    }

    /// The name of a counter row, if the run has several: the letter of its level, or its key if it has no level.
    pub(super) fn row_name(&self, row: &RowRef) -> Option<String> {
        if self.rows.len() <= 1 {
            return None;
        }
        if self.is_excerpt || self.rows.len() > ROWS_MAX {
            return Some(row.key.to_string());
        }
        letter(self.rows.iter().position(|other| *other == row)?).map(String::from)
    }

    /// A letter for an idempotency key, in the order of first use.
    pub(super) fn key_name(&self, key: &str) -> Option<char> {
        let keys = self.sample.iter().filter_map(|entry| match &entry.event {
            Event::Called { request, .. } => request.key.as_deref(),
            _ => None,
        });
        letter(BTreeSet::from_iter(keys.take_while(|other| *other != key)).len())
    }

    pub(super) fn versioned(&self, value: &str, version: impl std::fmt::Display, stamp_us: i64) -> String {
        if self.checks_stamps {
            return format!("{value}, t={}", stamp_us / 1_000);
        }
        if self.checks_versions { format!("{value}, v{version}") } else { value.to_owned() }
    }

    /// The number of the order or payment that an id begins with, if the run has several: `#2`.
    pub(super) fn key_number(&self, id: &str) -> String {
        if self.has_one_key {
            return String::new();
        }
        // A key such as `payment-4-7-2` goes on with the message's offset and delivery.
        let number = subject(id).split('-').find(|part| part.parse::<u64>().is_ok());
        number.map(|number| format!("#{number}")).unwrap_or_default()
    }

    /// As much of a message as tells it from the others: `paid, v2`, `#2`, or nothing.
    pub(super) fn message_name(&self, id: &str) -> String {
        let mut messages = self.sample.iter().filter_map(|entry| published(entry).or(delivered(entry)));
        let has_sequences =
            self.header.spec.scenario == "order-status" || messages.clone().any(|it| it.version > 1);
        let status = id.split_once('.').filter(|_| has_sequences).map(|(_, status)| status);
        let event = match (status, messages.find(|message| message.id == id)) {
            (Some(status), Some(message)) => {
                self.versioned(status, message.source_version(), message.number(STAMP))
            }
            _ => status.unwrap_or_default().to_owned(),
        };
        format!("{} {event}", self.key_number(id)).trim().to_owned()
    }

    /// The name of the message that the entry's actor received last.
    pub(super) fn message_in_hand(&self, entry: &Entry) -> String {
        self.before(entry)
            .find_map(delivered)
            .map(|message| self.message_name(&message.id))
            .unwrap_or_default()
    }
}

/// The order or payment in an id such as `order-1~2.placed`.
fn subject(id: &str) -> &str {
    id.split('.').next().and_then(|key| key.split(REPEAT_SEPARATOR).next()).unwrap_or(id)
}

/// Whether an outage begins or ends with this entry.
pub(crate) fn is_outage(entry: &Entry) -> bool {
    matches!(entry.event, Event::OutageBegan(_) | Event::OutageEnded(_))
}

fn letter(index: usize) -> Option<char> {
    ('A'..='Z').nth(index)
}

fn has_sql(entry: &Entry, fragment: &str) -> bool {
    entry.sql.iter().any(|sql| sql.text.contains(fragment))
}

fn published(entry: &Entry) -> Option<&Message> {
    match &entry.event {
        Event::Published { message, .. } => Some(message),
        _ => None,
    }
}

fn delivered(entry: &Entry) -> Option<&Message> {
    match &entry.event {
        Event::Delivered { message, .. } => Some(message),
        _ => None,
    }
}

/// An entry's step without its number; empty if the entry is no step.
pub(crate) fn step_name(entry: &Entry) -> &str {
    entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default()
}

/// Whether a service's row says that it declined its step of a saga.
pub(crate) fn is_declined(fields: &Fields) -> bool {
    text(fields, "state") == DECLINED
}

/// A text column; empty if there is none.
pub(crate) fn text<'a>(fields: &'a Fields, column: &str) -> &'a str {
    match fields.get(column) {
        Some(Value::Text(text)) => text,
        _ => "",
    }
}

/// An integer column; 0 if there is none.
pub(crate) fn number(fields: &Fields, column: &str) -> i64 {
    match fields.get(column) {
        Some(Value::Integer(number)) => *number,
        _ => 0,
    }
}
