//! Explains a run: what the strategy guarantees, what happened and why, and what to try next.
//!
//! The explanation uses only the journal, the verdict and the catalog. `[7]` in a sentence cites entry 7. Every name
//! and number comes from a cited entry or from the verdict, and totals are also listed in `counts`.
//!
//! `builder` makes one pass over the journal. `excerpt` keeps the entries around the evidence, from which `cause`
//! explains each broken invariant. `observations` and its trackers keep counts and first examples, from which
//! `invariant_held`, `caveat` and `notes` explain a run that held. `guarantees` compares the catalog with the
//! verdict, and `suggestions` proposes the next runs.

mod blocked_log;
mod builder;
mod cause;
mod caveat;
mod clause;
mod crash_rollbacks;
mod delayed_messages;
mod delivery_order;
mod delivery_tracker;
mod excerpt;
mod guarantees;
mod held_back_rows;
mod intermediate_state;
mod invariant_held;
mod key_affinity;
mod late_commit;
mod leases;
mod missed_notification;
mod notes;
mod observations;
mod overlap;
mod parked_rows;
mod partial_commits;
mod phrases;
mod refetch;
mod saga;
mod serialized_requests;
mod skipped_writes;
mod snapshot;
pub mod step;
mod suggestions;
mod unresolved;
mod version_gate;

use serde::{Deserialize, Serialize};

use crate::spec::Spec;

pub use builder::{Explainer, explain};

/// The most sentences about what happened. Each broken invariant gets a sentence even beyond this limit.
pub const SENTENCES_MAX: usize = 6;
/// The most suggestions for what to try next.
pub const SUGGESTIONS_MAX: usize = 3;

/// The explanation of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Story"))]
pub struct Explanation {
    /// The guarantee for each invariant, with its outcome.
    #[serde(rename = "promise")]
    pub guarantee: Vec<GuaranteeCheck>,
    /// The sentences on what happened and why.
    pub why: Vec<Sentence>,
    /// The suggestions for what to try next.
    pub next: Vec<Suggestion>,
}

impl Explanation {
    /// The protections that took effect. There are none beside a violation or a caveat, where they would suggest
    /// success.
    pub fn saves(&self) -> impl Iterator<Item = &ProtectionMarker> {
        let is_in_doubt = |sentence: &Sentence| {
            matches!(sentence.kind, SentenceKind::Cause | SentenceKind::Caveat | SentenceKind::Undecided)
        };
        let is_clean = !self.why.iter().any(is_in_doubt);
        let all = self.why.iter().filter_map(move |sentence| sentence.saved.as_ref().filter(|_| is_clean));
        // A transaction that waited may still be refused, or write a stale value. Then the wait protected nothing.
        let is_lucky = |pledge: &GuaranteeCheck| {
            pledge.outcome == GuaranteeOutcome::HeldThisTime
                && invariant_held::HARMED_BY_WAITS.contains(&pledge.invariant.as_str())
        };
        let do_waits_count = all.clone().count() == 1 && !self.guarantee.iter().any(is_lucky);
        all.filter(move |saved| saved.of != Counted::Waits || do_waits_count)
    }
}

/// The guarantee for one invariant, and its outcome.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Pledge"))]
pub struct GuaranteeCheck {
    /// The invariant's name.
    pub invariant: String,
    /// Its title.
    pub title: String,
    /// The guarantee compared with the ruling.
    pub outcome: GuaranteeOutcome,
    /// The guarantee and its outcome as text, with the assumptions.
    pub text: String,
}

impl GuaranteeCheck {
    /// Returns the text without the list of assumptions.
    pub fn summary(&self) -> &str {
        self.text.split(guarantees::ASSUMPTIONS).next().unwrap_or_default()
    }

    /// Whether the invariant held although the strategy has a counterexample for it.
    pub fn is_known_to_break(&self) -> bool {
        self.outcome == GuaranteeOutcome::HeldThisTime && self.text.starts_with(guarantees::KNOWN_TO_BREAK)
    }
}

/// The result of comparing a guarantee with a ruling.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Kept"))]
pub enum GuaranteeOutcome {
    /// Guaranteed, and held.
    Held,
    /// Known to break, broke.
    Broke,
    /// Known to break, held this time.
    HeldThisTime,
    /// Guaranteed, and broke in a run outside the assumptions.
    OutsideItsPremises,
    /// Guaranteed, and broke although no assumption was seen to fail: a bug in the strategy or in this program.
    Contradicted,
    /// The journal does not say enough.
    Undecided,
    /// There is no guarantee for this engine with these settings.
    #[serde(rename = "nothing-promised")]
    NothingGuaranteed,
}

/// A sentence about what happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Sentence {
    /// Its role in the explanation.
    pub kind: SentenceKind,
    /// The sentence; `[7]` stands for entry 7.
    pub text: String,
    /// The entries that it cites, in the order of its text.
    pub entries: Vec<u64>,
    /// The invariants that it is about.
    pub about: Vec<String>,
    /// Totals over the whole run that the sentence mentions.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub counts: Vec<Count>,
    /// For a protection: the entry at which it took effect.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved: Option<ProtectionMarker>,
}

/// The entry at which a protection took effect.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Saved"))]
pub struct ProtectionMarker {
    /// The kind of protection.
    pub of: Counted,
    /// The entry.
    pub seq: u64,
    /// A short label for its effect.
    pub words: String,
}

/// The role of a sentence in an explanation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Kind"))]
pub enum SentenceKind {
    /// Why an invariant broke.
    Cause,
    /// A problem that broke no invariant, because chance hid it or it awaits manual repair.
    Caveat,
    /// A fault that occurred, or a side effect.
    Trouble,
    /// The mechanism that made a fault harmless.
    Protection,
    /// A hazard that never occurred, so the run did not test it.
    Untested,
    /// The journal cannot decide an invariant.
    Undecided,
}

/// A total over the whole run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Count {
    /// The kind of occurrence.
    pub of: Counted,
    /// The number of occurrences.
    pub times: u64,
}

/// The kinds of occurrence that an explanation counts. Names in backticks are event types.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Counted {
    /// Another actor wrote a row between an operation's read and its attempt to write, and had not rolled back by
    /// then.
    Overlaps,
    /// An operation began on a row while another actor's operation on it was open.
    AtOnce,
    /// A unit was locked while another actor held another unit of the same product.
    PassedOver,
    /// In an anomaly script, a transaction read after another one had written (first occurrence only).
    Glances,
    /// An outbox row survived a crash or an outage and was then published (first occurrence only).
    KeptInOutbox,
    /// A message of a key was delivered for the first time after a newer one of its key.
    Overtaken,
    /// A message waited in its partition behind a late, older one of its key (first occurrence only).
    WaitedBehind,
    /// An outbox row waited until an unreadable row of its order was repaired (first occurrence only).
    HeldInOutbox,
    /// A recorded choice was skipped because the broker keeps the order within a partition.
    OrderKept,
    /// A recorded choice was skipped because a partition has only one consumer (first occurrence only).
    OneConsumer,
    /// A recorded choice was skipped (`departed`).
    Departures,
    /// A message was redelivered, or a second copy was delivered.
    Doubled,
    /// A request to another actor was retried.
    AskedAgain,
    /// An actor crashed.
    Crashes,
    /// An actor resumed an order that was open in the saga log (first occurrence only).
    TakenUp,
    /// A process was paused.
    Standstills,
    /// Something was lost: `ack-lost`, `confirm-lost`, `send-failed`, `skipped`, `no-answer`, a message that the
    /// network dropped, or `cut-off` without an outage.
    Losses,
    /// A service declined a step.
    Declined,
    /// A service was unreachable.
    Unanswered,
    /// An actor crashed with uncommitted writes (first occurrence only).
    RolledBack,
    /// An order was marked for manual repair.
    Unresolved,
    /// An operation was refused because its order did not exist.
    NotThere,
    /// An operation ran out of attempts.
    GaveUp,
    /// An outage began.
    Outages,
    /// A partition moved to another consumer.
    Rebalances,
    /// A version check failed (`conflict`).
    Conflicts,
    /// A step waited for a lock (`blocked` or `queued`).
    Waits,
    /// A lease was refused because another actor held it.
    LeasesRefused,
    /// A lease was refused by a node without a majority.
    NoMajority,
    /// A fence rejected a stale token (`fenced`, or `fence-raised` that found nothing).
    Fenced,
    /// A conditional update found too little (`insufficient`).
    Guards,
    /// The database reported a serialization failure or a stale snapshot.
    Serialization,
    /// The database was busy, or a statement timed out.
    Busy,
    /// The database reported a deadlock.
    Deadlocks,
    /// The database reported a constraint violation.
    Constraints,
    /// A message's id was already in the inbox.
    KnownToInbox,
    /// A message's id was in the consumer's cache.
    KnownToMemory,
    /// The broker dropped a duplicate (`known-already`).
    KnownToBroker,
    /// An idempotency key matched, and the stored response was returned.
    KnownToProvider,
    /// A duplicate left a payment's row unchanged, or set it to the same value (first occurrence only).
    KnownToRow,
    /// A correction came before its payment, changed nothing, and was applied later (first occurrence only).
    Gated,
    /// A checkout's service recognized a repeated call (first occurrence only).
    KnownToService,
    /// A checkout's service rejected a step that was already cancelled (first occurrence only).
    TooLate,
    /// A write left an order's progress unchanged, or left a view unchanged that already showed this event or a later
    /// one.
    LeftAlone,
    /// A write left the view unchanged although the event was newer, and not because a version was missing.
    TurnedAway,
    /// A consumer read the view and acknowledged without writing (first occurrence only).
    LookedFirst,
    /// An early event was buffered.
    Buffered,
    /// A consumer returned a message to the broker (`nacked`).
    GivenBack,
    /// A message was dead-lettered.
    DeadLettered,
    /// A message failed on every delivery (`stuck`).
    Stuck,
    /// A service compensated a step that it had done.
    TakenBack,
    /// A heartbeat extended the ack timeout.
    Heartbeats,
    /// The broker rejected a producer's sequence number (`out-of-sequence`).
    OutOfSequence,
    /// A call got status 409.
    InProgress,
    /// The broker refused an offset commit.
    CommitsRefused,
    /// The provider responded with status 429 or 503.
    ProviderErrors,
}

/// A suggestion for what to try next.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Step"))]
pub struct Suggestion {
    /// A short title, for a link or a button.
    pub title: String,
    /// A description of the suggested run.
    pub text: String,
    /// The address of the suggested page on this server.
    pub address: String,
    /// The run at that address, if a button may start it without a warning. It is not serialized, since the address
    /// says the same.
    #[serde(skip)]
    #[cfg_attr(feature = "schema", schemars(skip))]
    pub spec: Option<Spec>,
    /// If the suggestion prevents what broke: the change and how it works, without a word about the suggested run.
    #[serde(skip)]
    #[cfg_attr(feature = "schema", schemars(skip))]
    pub fix: Option<String>,
}

impl Suggestion {
    /// Marks the suggestion as a fix. Its text so far must say how `change` works.
    fn fixing_by(self, change: &str) -> Self {
        Self { fix: Some(format!("{change}. {}", self.text)), ..self }
    }
}

impl Sentence {
    /// Creates a sentence that cites the entries named in its text.
    fn new(kind: SentenceKind, text: String, about: Vec<String>) -> Self {
        let mut entries: Vec<u64> = Vec::new();
        for seq in text.split('[').skip(1).filter_map(|part| part.split(']').next()?.parse().ok()) {
            if !entries.contains(&seq) {
                entries.push(seq);
            }
        }
        Self { kind, text, entries, about, counts: Vec::new(), saved: None }
    }

    fn words(&self) -> usize {
        self.text.split_whitespace().filter(|word| !word.starts_with('[')).count()
    }

    fn counting(mut self, of: Counted, times: u64) -> Self {
        self.counts.push(Count { of, times });
        self
    }
}
