//! Counts what happened in a journal and keeps the first example of each kind.

mod faults;
mod kinds;

use std::collections::{BTreeMap, BTreeSet};

use super::Counted;
use super::blocked_log::HeldUp;
use super::caveat::Caveats;
use super::crash_rollbacks::Undone;
use super::delayed_messages::Queue;
use super::delivery_order::Post;
use super::held_back_rows::HeldBackRows;
use super::intermediate_state::Glimpse;
use super::key_affinity::Apart;
use super::late_commit::LateCommit;
use super::missed_notification::Notice;
use super::overlap::Overlap;
use super::parked_rows::Behind;
use super::partial_commits::Lasting;
use super::phrases::{self, step};
use super::refetch::Refetch;
use super::saga::Saga;
use super::serialized_requests::Turns;
use super::skipped_writes::Looked;
use super::snapshot::Snapshot;
use super::version_gate::Gate;
use crate::checks::mail::is_relay;
use crate::journal::event::{
    BROKER_DELIVERIES, DELIVERIES_SET_ASIDE, Effect, Entry, Event, Header, Manner, Port, Refusal, Text,
};
use crate::journal::hand::NETWORK;
use faults::FaultLog;
use kinds::{counted, hardship};

/// The step that inserts an id into the inbox.
const REMEMBER: &str = "remember";

/// How those are called who take messages, before their numbers.
pub(super) const CONSUMER: &str = "consumer-";

/// An overlap has a read, another actor's write, and an attempted write.
const OVERLAP_ENTRIES: usize = 3;

/// What came in a run.
#[derive(Debug, Default)]
pub(super) struct Seen {
    sights: BTreeMap<Counted, Sight>,
    /// Who was at work on a row at the same time as whom.
    pub overlap: Overlap,
    /// Whose requests took turns in a partition.
    pub turns: Turns,
    /// The order and number of deliveries.
    pub post: Post,
    queue: Queue,
    apart: Apart,
    /// Unreadable outbox rows, and the rows that waited behind them.
    pub behind: Behind,
    saga: Saga,
    looked: Looked,
    gate: Gate,
    snapshot: Snapshot,
    undone: Undone,
    lasting: Lasting,
    /// What waited in the database's log.
    pub held_up: HeldUp,
    /// A read of an order between its steps.
    pub glimpse: Glimpse,
    /// Who was notified and did not hear it.
    pub notice: Notice,
    /// What may have gone wrong without breaking anything.
    pub caveats: Caveats,
    /// The name of the unprotected writer, if the spec has one.
    stranger: Text,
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
    /// The final read of a run through NATS, with how many deliveries NATS made and how many were set aside.
    pub set_aside: Option<(u64, u64, u64)>,
    /// An outbox row that committed late.
    pub late_commit: LateCommit,
    /// An outbox row that waited for an older transaction.
    pub held_back: HeldBackRows,
    /// What consumers fetched from the source.
    pub refetch: Refetch,
    /// By product: the units in stock at the start, and the units requested.
    pub stock: BTreeMap<Text, (i64, i64)>,
    /// The consumers.
    pub consumers: Vec<String>,
    /// Kinds of fault that struck, by their names in a spec.
    pub struck: Vec<&'static str>,
    /// The kinds of actor that crashed or were paused: `service`.
    pub victims: BTreeSet<String>,
    /// Where faults struck, and which messages were dead-lettered.
    pub faults: FaultLog,
    /// By actor: the entry with which it waited last. A step that is queued first and blocked then has waited once.
    waiting: BTreeMap<Text, Entry>,
    /// Operations on what was not there.
    too_early: BTreeSet<Option<Text>>,
    /// Orders that need a person.
    unresolved: BTreeSet<Option<Text>>,
    /// What an outage has cut off so far.
    was_out: BTreeSet<Port>,
    last_seq: u64,
    /// The entry which says that the run was cut off, and why it was.
    pub cut: Option<(u64, String)>,
    /// Whether the user caused an outage, which no spec records.
    pub was_cut_by_hand: bool,
    /// Whether one of them was a stall: no list of moves says so either.
    pub was_stalled_by_hand: bool,
    /// Whether the user acted on an in-flight message, which only the choices record.
    pub was_tray_used: bool,
    /// The first manually redriven dead letter, with its entry.
    pub redriven_by_hand: Option<(Text, u64)>,
}

/// How often something was there, and the first time.
#[derive(Debug, Clone)]
pub(super) struct Sight {
    /// How often.
    pub times: u64,
    /// The first time: the entry, and those before it that belong to it.
    pub first: Vec<Entry>,
}

impl Seen {
    /// Takes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        // The verdict sums up what is here already.
        if !matches!(entry.event, Event::Verdict(_)) {
            self.last_seq = entry.seq;
        }
        if let Some(of) = counted(entry).filter(|of| self.is_new(*of, entry)) {
            let example = match of {
                Counted::Deadlocks => self.circle(entry),
                Counted::GaveUp => self.lasting.of(entry).into_iter().chain([entry]).cloned().collect(),
                Counted::KnownToRow => {
                    self.looked.before(entry).into_iter().chain([entry]).cloned().collect()
                }
                _ => vec![entry.clone()],
            };
            self.add(of, || example);
        }
        self.follow(entry);
        self.lasting.see(entry);
        self.held_up.see(entry);
        self.answered(entry);
        self.redriven(entry);
        if self.refused_insert.is_none() && is_refused_insert(entry) {
            self.refused_insert = Some(entry.clone());
        }
        self.late_commit.see(entry);
        self.held_back.see(entry);
        self.refetch.see(entry);
        self.demand(entry);
        self.retry(entry);
        self.glimpse.see(entry);
        self.notice.see(entry);
        self.caveats.see(entry, &self.post);
        self.turns.see(entry);
        let late = self.faults.see(entry).then_some("late-answer");
        if late.is_some() && self.late_answer.is_none() {
            self.late_answer = Some(entry.clone());
        }
        let kind = hardship(&entry.event).filter(|_| !self.is_of_outage(entry)).or(late);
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

            // What the seed or the spec does to a message is no move.
            Event::Tray(_) => self.was_tray_used |= entry.choice().is_some(),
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
                self.was_cut_by_hand |= outage.by_hand;
                self.was_stalled_by_hand |= outage.by_hand && outage.manner == Manner::Stall;
            }
            Event::Header(header) => {
                self.stranger = stranger(header);
                let is_consumer = |actor: &&String| actor.starts_with(CONSUMER);
                self.consumers = header.actors.iter().filter(is_consumer).cloned().collect();
            }
            Event::Stored { effect: Effect::Unchanged, .. } => {}
            Event::Wrote { .. } | Event::Stored { .. } | Event::Called { to: None, .. }
                if entry.actor.as_ref() == Some(&self.stranger) =>
            {
                self.outsider.get_or_insert((self.stranger.clone(), entry.seq));
            }
            _ => {}
        }
    }

    fn retry(&mut self, entry: &Entry) {
        let is_next = match (self.retried.as_slice(), &entry.event) {
            ([], Event::Unreachable { port }) => {
                port == Port::Broker.name() && step(entry) == "publish" && !is_relay(entry)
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
        let finds =
            self.overlap.see(entry).into_iter().chain(self.post.see(entry)).chain(self.queue.see(entry));
        for (of, example) in finds
            .chain(self.apart.see(entry))
            .chain(self.saga.see(entry))
            .chain(self.looked.see(entry))
            .chain(self.gate.see(entry))
            .chain(self.snapshot.see(entry))
            .chain(self.undone.see(entry))
            .chain(self.behind.see(entry))
        {
            self.add(of, || example);
        }
    }

    /// How often something was there.
    pub fn times(&self, of: Counted) -> u64 {
        self.sights.get(&of).map_or(0, |sight| sight.times)
    }

    /// Whether any of these was there.
    pub fn any(&self, of: &[Counted]) -> bool {
        of.iter().any(|of| self.times(*of) > 0)
    }

    /// What was seen of something.
    pub fn sight(&self, of: Counted) -> Option<&Sight> {
        self.sights.get(&of)
    }

    /// The entry with which the journal ends, its verdict aside, and whether it says that the run was cut off.
    pub fn end(&self) -> (u64, bool) {
        self.cut.as_ref().map_or((self.last_seq, false), |(seq, _)| (*seq, true))
    }

    fn add(&mut self, of: Counted, example: impl FnOnce() -> Vec<Entry>) {
        self.sights.entry(of).or_insert_with(|| Sight { times: 0, first: example() }).times += 1;
    }

    /// Keeps with the first overlap what became of the one whose attempt came to nothing.
    fn answered(&mut self, entry: &Entry) {
        if !matches!(entry.event, Event::OperationEnded { .. }) {
            return;
        }
        let Some(overlap) = self.sights.get_mut(&Counted::Overlaps) else { return };
        let is_its = |attempt: &Entry| {
            attempt.operation == entry.operation && !matches!(attempt.event, Event::Wrote { .. })
        };
        if overlap.first.len() == OVERLAP_ENTRIES && overlap.first.last().is_some_and(is_its) {
            overlap.first.push(entry.clone());
        }
    }

    /// Records the redrive of the first dead letter, and the first manual redrive.
    fn redriven(&mut self, entry: &Entry) {
        let Event::Redriven(again) = &entry.event else { return };
        if entry.actor.as_deref() == Some(NETWORK) {
            self.redriven_by_hand.get_or_insert((again.message.clone(), entry.seq));
        }
        let Some(sight) = self.sights.get_mut(&Counted::DeadLettered) else { return };
        let is_it = |letter: &Entry| matches!(&letter.event, Event::DeadLettered(dead) if dead.message == again.message);
        if sight.first.len() == 1 && is_it(&sight.first[0]) {
            sight.first.insert(0, entry.clone());
        }
    }

    /// Forgets what means nothing under the run's strategy.
    pub fn forget(&mut self, of: Counted) {
        self.sights.remove(&of);
    }

    fn is_new(&mut self, of: Counted, entry: &Entry) -> bool {
        match of {
            Counted::Waits => self.is_new_wait(entry),
            // The customer and the service both record it.
            Counted::NotThere => self.too_early.insert(entry.operation.clone()),
            // A coordinator and its supervisor may both say so.
            Counted::Unresolved => {
                self.unresolved.insert(phrases::stored(entry).map(|order| order.row.key.clone()))
            }
            // A correction that came too early leaves the row as it is, too.
            Counted::KnownToRow => self.times(of) == 0 && self.faults.is_done(phrases::operation(entry)),
            Counted::LeftAlone => !self.post.is_newer(entry),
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

    /// The entries of a deadlock: the victim's wait, the lock holder's wait, and the refusal.
    fn circle(&self, refused: &Entry) -> Vec<Entry> {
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
fn stranger(header: &Header) -> Text {
    let consumers = header.spec.knob("consumers");
    match header.spec.knob(OUTSIDER) {
        0 => Text::default(),
        _ if header.actors.iter().any(|actor| actor == OUTSIDER) => OUTSIDER.into(),
        _ => format!("consumer-{consumers}").into(),
    }
}

/// What an actor is, whichever of them it is: `service` for `service-2`.
pub(super) fn role(actor: &str) -> &str {
    actor.trim_end_matches(|letter: char| letter.is_ascii_digit() || letter == '-')
}
