//! Counts what happened in a journal and keeps the first example of each kind.

mod faults;
mod kinds;

use std::collections::{BTreeMap, BTreeSet};

use super::Counted;
use super::blocked_log::BlockedLog;
use super::caveat::Caveats;
use super::crash_rollbacks::CrashRollbacks;
use super::delayed_messages::DelayedMessages;
use super::delivery_order::DeliveryOrder;
use super::held_back_rows::HeldBackRows;
use super::intermediate_state::IntermediateState;
use super::key_affinity::KeyAffinity;
use super::late_commit::LateCommit;
use super::missed_notification::MissedNotification;
use super::overlap::Overlap;
use super::parked_rows::ParkedRows;
use super::partial_commits::PartialCommits;
use super::phrases::{self, step};
use super::refetch::Refetch;
use super::saga::Saga;
use super::serialized_requests::SerializedRequests;
use super::skipped_writes::SkippedWrites;
use super::snapshot::Snapshot;
use super::version_gate::VersionGate;
use crate::checks::mail::is_relay;
use crate::journal::event::{
    BROKER_DELIVERIES, DELIVERIES_SET_ASIDE, Effect, Entry, Event, Header, OutageMode, OutageTarget, Refusal,
    Text,
};
use crate::journal::manual::NETWORK;
use faults::FaultLog;
use kinds::{counted, fault_name};

/// The step that inserts an id into the inbox.
const REMEMBER: &str = "remember";

/// The prefix of the consumers' names.
pub(super) const CONSUMER: &str = "consumer-";

/// An overlap has a read, another actor's write, and an attempted write.
const OVERLAP_ENTRIES: usize = 3;

/// Everything that an explanation needs to know about a run.
#[derive(Debug, Default)]
pub(super) struct Observations {
    by_kind: BTreeMap<Counted, Occurrences>,
    /// Concurrent operations on one row.
    pub overlap: Overlap,
    /// Concurrent requests that a partition serialized.
    pub serialized: SerializedRequests,
    /// The order and number of deliveries.
    pub delivery_order: DeliveryOrder,
    delayed_messages: DelayedMessages,
    key_affinity: KeyAffinity,
    /// Unreadable outbox rows, and the rows that waited behind them.
    pub parked_rows: ParkedRows,
    saga: Saga,
    skipped_writes: SkippedWrites,
    version_gate: VersionGate,
    snapshot: Snapshot,
    crash_rollbacks: CrashRollbacks,
    partial_commits: PartialCommits,
    /// Rows that waited in the database's log behind an unreadable row.
    pub blocked_log: BlockedLog,
    /// A read of an order between its steps.
    pub intermediate_state: IntermediateState,
    /// A notification that no relay received.
    pub notification: MissedNotification,
    /// Problems that broke no invariant.
    pub caveats: Caveats,
    /// The name of the unprotected writer, if the spec has one.
    outsider_name: Text,
    /// The unprotected writer and its first write or call, if it made one.
    pub outsider: Option<(Text, u64)>,
    /// The first inbox insert that the database refused because another transaction had inserted the same id.
    pub refused_insert: Option<Entry>,
    /// The first send without an outbox that did not reach the broker, and the retry that did.
    pub retried: Vec<Entry>,
    /// The first response of the provider that was late.
    pub late_answer: Option<Entry>,
    /// The first offset commit that covered an unprocessed message.
    pub committed_past: Option<Entry>,
    /// For a run through NATS: the final read's entry, the number of deliveries that NATS made, and the number set
    /// aside.
    pub set_aside: Option<(u64, u64, u64)>,
    /// An outbox row that committed late.
    pub late_commit: LateCommit,
    /// An outbox row that waited for an older transaction.
    pub held_back: HeldBackRows,
    /// The consumers' fetches from the source.
    pub refetch: Refetch,
    /// For each product: the units in stock at the start, and the units requested.
    pub stock: BTreeMap<Text, (i64, i64)>,
    /// The names of the consumers.
    pub consumers: Vec<String>,
    /// Kinds of fault that struck, by their names in a spec.
    pub struck: Vec<&'static str>,
    /// The kinds of actor that crashed or were paused: `service`.
    pub victims: BTreeSet<String>,
    /// Where faults struck, and which messages were dead-lettered.
    pub faults: FaultLog,
    /// Each actor's latest wait. A step that is queued and then blocked counts as one wait.
    waiting: BTreeMap<Text, Entry>,
    /// Operations on an order that did not exist yet.
    too_early: BTreeSet<Option<Text>>,
    /// Orders that need manual repair.
    unresolved: BTreeSet<Option<Text>>,
    /// The services that have had an outage.
    was_out: BTreeSet<OutageTarget>,
    last_seq: u64,
    /// The entry that says that the run was interrupted, and the reason.
    pub cut: Option<(u64, String)>,
    /// Whether the user caused an outage, which no spec records.
    pub had_manual_outage: bool,
    /// Whether a manual outage was a stall, which the recorded choices do not say either.
    pub had_manual_stall: bool,
    /// Whether the user acted on an in-flight message, which only the choices record.
    pub had_manual_message_move: bool,
    /// The first manually redriven dead letter, with its entry.
    pub manual_redrive: Option<(Text, u64)>,
}

/// The number of occurrences of one kind, with the first example.
#[derive(Debug, Clone)]
pub(super) struct Occurrences {
    /// The number of occurrences.
    pub times: u64,
    /// The entries of the first occurrence.
    pub first: Vec<Entry>,
}

impl Observations {
    /// Observes the next entry.
    pub(super) fn observe(&mut self, entry: &Entry) {
        // The verdict only summarizes earlier entries.
        if !matches!(entry.event, Event::Verdict(_)) {
            self.last_seq = entry.seq;
        }
        if let Some(of) = counted(entry).filter(|of| self.is_new(*of, entry)) {
            let example = match of {
                Counted::Deadlocks => self.deadlock_entries(entry),
                Counted::GaveUp => {
                    self.partial_commits.of(entry).into_iter().chain([entry]).cloned().collect()
                }
                Counted::KnownToRow => {
                    self.skipped_writes.before(entry).into_iter().chain([entry]).cloned().collect()
                }
                _ => vec![entry.clone()],
            };
            self.add(of, || example);
        }
        self.follow(entry);
        self.partial_commits.observe(entry);
        self.blocked_log.observe(entry);
        self.finish_overlap(entry);
        self.redriven(entry);
        if self.refused_insert.is_none() && is_refused_insert(entry) {
            self.refused_insert = Some(entry.clone());
        }
        self.late_commit.observe(entry);
        self.held_back.observe(entry);
        self.refetch.observe(entry);
        self.demand(entry);
        self.retry(entry);
        self.intermediate_state.observe(entry);
        self.notification.observe(entry);
        self.caveats.observe(entry, &self.delivery_order);
        self.serialized.observe(entry);
        let late = self.faults.observe(entry).then_some("late-answer");
        if late.is_some() && self.late_answer.is_none() {
            self.late_answer = Some(entry.clone());
        }
        let kind = fault_name(&entry.event).filter(|_| !self.is_of_outage(entry)).or(late);
        if let Some(kind) = kind.filter(|kind| !self.struck.contains(kind)) {
            self.struck.push(kind);
        }
        if let (Event::Crashed | Event::Paused { .. }, Some(actor)) = (&entry.event, &entry.actor) {
            self.victims.insert(role(actor).to_owned());
        }
        self.circumstances(entry);
    }

    /// Notes how the run was set up, steered and ended.
    fn circumstances(&mut self, entry: &Entry) {
        match &entry.event {
            Event::Departed { .. } => self.add(Counted::Departures, || vec![entry.clone()]),

            // An action that comes from the seed or the spec is not manual.
            Event::InFlight(_) => self.had_manual_message_move |= entry.choice().is_some(),
            Event::CommittedPast { .. } if self.committed_past.is_none() => {
                self.committed_past = Some(entry.clone())
            }
            Event::FinalRead { .. } => {
                let count = |name: &str| entry.raw.get(name)?.parse::<u64>().ok();
                if let Some((made, unused)) = count(BROKER_DELIVERIES).zip(count(DELIVERIES_SET_ASIDE)) {
                    self.set_aside = Some((entry.seq, made, unused));
                }
            }
            Event::Interrupted { reason } => self.cut = Some((entry.seq, reason.clone())),
            Event::OutageBegan(outage) => {
                self.was_out.insert(outage.port);
                self.had_manual_outage |= outage.manual;
                self.had_manual_stall |= outage.manual && outage.manner == OutageMode::Stall;
            }
            Event::Header(header) => {
                self.outsider_name = outsider_name(header);
                let is_consumer = |actor: &&String| actor.starts_with(CONSUMER);
                self.consumers = header.actors.iter().filter(is_consumer).cloned().collect();
            }
            Event::Stored { effect: Effect::Unchanged, .. } => {}
            Event::Wrote { .. } | Event::Stored { .. } | Event::Called { to: None, .. }
                if entry.actor.as_ref() == Some(&self.outsider_name) =>
            {
                self.outsider.get_or_insert((self.outsider_name.clone(), entry.seq));
            }
            _ => {}
        }
    }

    fn retry(&mut self, entry: &Entry) {
        let is_next = match (self.retried.as_slice(), &entry.event) {
            ([], Event::Unreachable { port }) => {
                port == OutageTarget::Broker.name() && step(entry) == "publish" && !is_relay(entry)
            }
            ([failure], Event::Published { .. }) => {
                (&failure.actor, &failure.operation) == (&entry.actor, &entry.operation)
            }
            _ => false,
        };
        self.retried.extend(is_next.then(|| entry.clone()));
    }

    /// Adds up the stock and the demand for each product.
    fn demand(&mut self, entry: &Entry) {
        match &entry.event {
            Event::Setup { rows } => {
                for row in rows {
                    let (stock, _) =
                        self.stock.entry(row.unit_of.as_ref().unwrap_or(&row.row).key.clone()).or_default();
                    *stock = stock.saturating_add(row.counter.amount);
                }
            }
            Event::OperationBegan { row, quantity, .. } => {
                if let Some((_, requested)) = self.stock.get_mut(&row.key) {
                    *requested = requested.saturating_add(*quantity);
                }
            }
            _ => {}
        }
    }

    /// Feeds the trackers of patterns that span several entries.
    fn follow(&mut self, entry: &Entry) {
        let findings = self
            .overlap
            .observe(entry)
            .into_iter()
            .chain(self.delivery_order.observe(entry))
            .chain(self.delayed_messages.observe(entry));
        for (of, example) in findings
            .chain(self.key_affinity.observe(entry))
            .chain(self.saga.observe(entry))
            .chain(self.skipped_writes.observe(entry))
            .chain(self.version_gate.observe(entry))
            .chain(self.snapshot.observe(entry))
            .chain(self.crash_rollbacks.observe(entry))
            .chain(self.parked_rows.observe(entry))
        {
            self.add(of, || example);
        }
    }

    /// Returns the number of occurrences of a kind.
    pub(super) fn times(&self, of: Counted) -> u64 {
        self.by_kind.get(&of).map_or(0, |occurrences| occurrences.times)
    }

    /// Whether any of these kinds occurred.
    pub(super) fn any(&self, of: &[Counted]) -> bool {
        of.iter().any(|of| self.times(*of) > 0)
    }

    /// Returns the occurrences of a kind, if there were any.
    pub(super) fn occurrences(&self, of: Counted) -> Option<&Occurrences> {
        self.by_kind.get(&of)
    }

    /// Returns the journal's last entry before the verdict, and whether the run was interrupted.
    pub(super) fn end(&self) -> (u64, bool) {
        self.cut.as_ref().map_or((self.last_seq, false), |(seq, _)| (*seq, true))
    }

    fn add(&mut self, of: Counted, example: impl FnOnce() -> Vec<Entry>) {
        self.by_kind.entry(of).or_insert_with(|| Occurrences { times: 0, first: example() }).times += 1;
    }

    /// Adds to the first overlap the end of the operation whose write failed.
    fn finish_overlap(&mut self, entry: &Entry) {
        if !matches!(entry.event, Event::OperationEnded { .. }) {
            return;
        }
        let Some(overlap) = self.by_kind.get_mut(&Counted::Overlaps) else { return };
        let is_failed_attempt = |attempt: &Entry| {
            attempt.operation == entry.operation && !matches!(attempt.event, Event::Wrote { .. })
        };
        if overlap.first.len() == OVERLAP_ENTRIES && overlap.first.last().is_some_and(is_failed_attempt) {
            overlap.first.push(entry.clone());
        }
    }

    /// Records the redrive of the first dead letter, and the first manual redrive.
    fn redriven(&mut self, entry: &Entry) {
        let Event::Redriven(again) = &entry.event else { return };
        if entry.actor.as_deref() == Some(NETWORK) {
            self.manual_redrive.get_or_insert((again.message.clone(), entry.seq));
        }
        let Some(occurrences) = self.by_kind.get_mut(&Counted::DeadLettered) else { return };
        let is_same_message = |letter: &Entry| matches!(&letter.event, Event::DeadLettered(dead) if dead.message == again.message);
        if occurrences.first.len() == 1 && is_same_message(&occurrences.first[0]) {
            occurrences.first.insert(0, entry.clone());
        }
    }

    /// Drops a kind of occurrence that means nothing under the run's strategy.
    pub(super) fn forget(&mut self, of: Counted) {
        self.by_kind.remove(&of);
    }

    fn is_new(&mut self, of: Counted, entry: &Entry) -> bool {
        match of {
            Counted::Waits => self.is_new_wait(entry),
            // The customer and the service both record it.
            Counted::NotThere => self.too_early.insert(entry.operation.clone()),
            // A coordinator and its supervisor may both record it.
            Counted::Unresolved => {
                self.unresolved.insert(phrases::stored(entry).map(|order| order.row.key.clone()))
            }
            // A correction that came too early leaves the row as it is, too.
            Counted::KnownToRow => self.times(of) == 0 && self.faults.is_done(phrases::operation(entry)),
            Counted::LeftAlone => !self.delivery_order.is_newer(entry),
            Counted::Losses => !self.is_of_outage(entry),
            _ => true,
        }
    }

    /// Whether a connection was lost during or after an outage. Any other loss is an injected lost response.
    fn is_of_outage(&self, entry: &Entry) -> bool {
        matches!(&entry.event, Event::CutOff(cut) if self.was_out.contains(&cut.port))
    }

    fn is_new_wait(&mut self, entry: &Entry) -> bool {
        let Some(actor) = &entry.actor else { return true };
        let before = self.waiting.insert(actor.clone(), entry.clone());
        before.is_none_or(|before| before.step != entry.step)
    }

    /// Returns the entries of a deadlock: the victim's wait, the lock holder's wait, and the refusal.
    fn deadlock_entries(&self, refused: &Entry) -> Vec<Entry> {
        let wait = refused.actor.as_ref().and_then(|actor| self.waiting.get(actor));
        let holder = wait.and_then(|wait| match &wait.event {
            // The actor ahead in the queue waits inside the database, which reports the holder.
            Event::Queued { behind, .. } => self.waiting.get(behind).and_then(holder),
            _ => holder(wait),
        });
        let other = holder.and_then(|holder| self.waiting.get(holder));
        let both = wait.zip(other).map(|(wait, other)| [wait.clone(), other.clone()]);
        both.into_iter().flatten().chain([refused.clone()]).collect()
    }
}

/// Whether the database refused an inbox insert because the id was inserted after the transaction's snapshot.
fn is_refused_insert(entry: &Entry) -> bool {
    matches!(entry.event, Event::EngineRefused { refusal: Refusal::Serialization, .. })
        && step(entry) == REMEMBER
        && entry.is_row_changed() != Some(false)
}

/// The holder of an awaited lock, as far as the database reported it.
fn holder(wait: &Entry) -> Option<&Text> {
    match &wait.event {
        Event::Blocked { by, .. } => by.first(),
        _ => None,
    }
}

/// The name of the unprotected writer, and of the parameter that adds one.
pub(super) const OUTSIDER: &str = "outsider";

/// The run's unprotected writer: the actor of that name, or else the last consumer. Empty if the spec has none.
fn outsider_name(header: &Header) -> Text {
    let consumers = header.spec.setting("consumers");
    match header.spec.setting(OUTSIDER) {
        0 => Text::default(),
        _ if header.actors.iter().any(|actor| actor == OUTSIDER) => OUTSIDER.into(),
        _ => format!("consumer-{consumers}").into(),
    }
}

/// Returns an actor's name without its number: `service` for `service-2`.
pub(super) fn role(actor: &str) -> &str {
    actor.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '-')
}
