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

pub use builder::{Teller, tell};

/// The most sentences about what happened; a broken invariant has its own beyond that.
pub const SENTENCES_MAX: usize = 6;
/// The most things to try next.
pub const STEPS_MAX: usize = 3;

/// The story of a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Story {
    /// The guarantee for each invariant, with its outcome.
    pub promise: Vec<Pledge>,
    /// What happened and why.
    pub why: Vec<Sentence>,
    /// What to try next.
    pub next: Vec<Step>,
}

impl Story {
    /// The protections that a diagram marks. There are none beside a violation or a caveat, where they would suggest
    /// success.
    pub fn saves(&self) -> impl Iterator<Item = &Saved> {
        let is_in_doubt =
            |sentence: &Sentence| matches!(sentence.kind, Kind::Cause | Kind::Caveat | Kind::Undecided);
        let is_clean = !self.why.iter().any(is_in_doubt);
        let all = self.why.iter().filter_map(move |sentence| sentence.saved.as_ref().filter(|_| is_clean));
        // A transaction that waited may still be refused, or write a stale value. Then the wait protected nothing.
        let is_lucky = |pledge: &Pledge| {
            pledge.outcome == Kept::HeldThisTime
                && invariant_held::HARMED_BY_WAITS.contains(&pledge.invariant.as_str())
        };
        let do_waits_count = all.clone().count() == 1 && !self.promise.iter().any(is_lucky);
        all.filter(move |saved| saved.of != Counted::Waits || do_waits_count)
    }
}

/// The guarantee for one invariant, and its outcome.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Pledge {
    /// The invariant's name.
    pub invariant: String,
    /// Its title.
    pub title: String,
    /// How the guarantee and the ruling compare.
    pub outcome: Kept,
    /// Both in words, with the assumptions.
    pub text: String,
}

impl Pledge {
    /// The text without the list of assumptions.
    pub fn summary(&self) -> &str {
        self.text.split(guarantees::ASSUMPTIONS).next().unwrap_or_default()
    }

    /// Whether it held, though a run is on record in which it does not.
    pub fn is_known_to_break(&self) -> bool {
        self.outcome == Kept::HeldThisTime && self.text.starts_with(guarantees::KNOWN_TO_BREAK)
    }
}

/// How a guarantee and a ruling compare.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Kept {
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
    NothingPromised,
}

/// A sentence about what happened.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Sentence {
    /// Its role in the explanation.
    pub kind: Kind,
    /// The sentence; `[7]` stands for entry 7.
    pub text: String,
    /// The entries that it cites, in the order of its text.
    pub entries: Vec<u64>,
    /// The invariants that it is about.
    pub about: Vec<String>,
    /// What was counted over the whole run, figure by figure.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub counts: Vec<Count>,
    /// Of a protection: what a picture says of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub saved: Option<Saved>,
}

/// Where a protection was seen at work.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Saved {
    /// Which one.
    pub of: Counted,
    /// The entry.
    pub seq: u64,
    /// What it did there, in a few words.
    pub words: String,
}

/// The role of a sentence in an explanation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// Why an invariant broke.
    Cause,
    /// What went wrong though every invariant holds: chance covered it up, or it waits for a person.
    Caveat,
    /// A fault that occurred, or a side effect.
    Trouble,
    /// What kept a fault from doing harm.
    Protection,
    /// A hazard that never occurred, so the run did not test it.
    Untested,
    /// The journal cannot decide an invariant.
    Undecided,
}

/// A figure that was counted over the whole run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Count {
    /// What was counted.
    pub of: Counted,
    /// How often it was there.
    pub times: u64,
}

/// What is counted over a whole run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Counted {
    /// Another actor wrote a row between an operation's read and its attempt to write, and had not rolled back by
    /// then.
    Overlaps,
    /// `operation-began` on a row about which another actor's operation was open.
    AtOnce,
    /// A unit was locked while another actor held another unit of the same product.
    PassedOver,
    /// A transaction of the anomalies looked again after another one had written, the first time.
    Glances,
    /// A row that lay in the outbox through a crash or an outage was published, the first time.
    KeptInOutbox,
    /// A message of a key was delivered for the first time after a newer one of its key.
    Overtaken,
    /// A message waited in its partition for an older one of its key that was late, the first time.
    WaitedBehind,
    /// An outbox row waited behind an unreadable row of its order until that was repaired, the first time.
    HeldInOutbox,
    /// `departed`, because the broker keeps order inside a partition.
    OrderKept,
    /// `departed`, where another consumer was to be handed the next event of a partition, the first time.
    OneConsumer,
    /// `departed`.
    Departures,
    /// A message was redelivered, or a second copy was delivered.
    Doubled,
    /// `called` an actor of the run, a later try than the first.
    AskedAgain,
    /// `crashed`.
    Crashes,
    /// An actor resumed an order that it found open in the saga log, the first time.
    TakenUp,
    /// `paused`.
    Standstills,
    /// `ack-lost`, `confirm-lost`, `send-failed`, `skipped`, `no-answer`, a message that the network lost, and `cut-off` where no outage had begun.
    Losses,
    /// `stored` as declined in a service's table.
    Declined,
    /// `unreachable`, where a service was asked.
    Unanswered,
    /// An actor crashed whose open transaction had written, the first time.
    RolledBack,
    /// Orders that were `stored` as needing a person.
    Unresolved,
    /// Operations with an `operation-ended` that was refused because what it was about was not there.
    NotThere,
    /// `operation-ended`, refused because the attempts had run out.
    GaveUp,
    /// `outage-began`.
    Outages,
    /// `rebalanced`.
    Rebalances,
    /// `conflict`.
    Conflicts,
    /// Steps with `blocked` or `queued`.
    Waits,
    /// `lease-refused` where the asker only had to wait.
    LeasesRefused,
    /// `lease-refused` by a node that reached no majority.
    NoMajority,
    /// `fenced`, and `fence-raised` that found nothing.
    Fenced,
    /// `insufficient`.
    Guards,
    /// `engine-refused` as `serialization` or `stale-snapshot`.
    Serialization,
    /// `engine-refused` as `busy` or `timed-out`.
    Busy,
    /// `engine-refused` as `deadlock`.
    Deadlocks,
    /// `engine-refused` as `constraint`.
    Constraints,
    /// `stored` in the inbox, unchanged; and `looked` there and found.
    KnownToInbox,
    /// `recalled` and known.
    KnownToMemory,
    /// `known-already`.
    KnownToBroker,
    /// `call-answered`, replayed.
    KnownToProvider,
    /// The row of a payment was left as it was, or set to the same, for a message that had been applied before, the first time.
    KnownToRow,
    /// A correction changed nothing because its payment was not there yet, and was written after that, the first time.
    Gated,
    /// A service of a checkout was asked for a step that it had answered before, the first time.
    KnownToService,
    /// A service of a checkout was asked for a step that was cancelled already, the first time.
    TooLate,
    /// `stored` in the view or in the progress of an order, unchanged; in the view only where it showed that event or a later
    /// one of its order.
    LeftAlone,
    /// `stored` in the view, unchanged, where it showed an earlier event of that order, and by the versions of their source
    /// not one before the last.
    TurnedAway,
    /// A consumer `looked` at the view and `acked` with nothing in between, the first time.
    LookedFirst,
    /// `stored` in the buffer, inserted.
    Buffered,
    /// `nacked`.
    GivenBack,
    /// `dead-lettered`.
    DeadLettered,
    /// `stuck`.
    Stuck,
    /// `stored` as cancelled in a service's table, where it had been taken.
    TakenBack,
    /// `ack-extended`.
    Heartbeats,
    /// `out-of-sequence`.
    OutOfSequence,
    /// `call-answered` with status 409.
    InProgress,
    /// `commit-refused`.
    CommitsRefused,
    /// `call-answered` by the provider with status 429 or 503.
    ProviderErrors,
}

/// Something to try next.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Step {
    /// What to do.
    pub title: String,
    /// What will be seen.
    pub text: String,
    /// Where it is done: an address on this server.
    pub address: String,
    /// The run at that address, if a button may start it without a warning. It is not serialized, since the address
    /// says the same.
    #[serde(skip)]
    #[cfg_attr(feature = "schema", schemars(skip))]
    pub spec: Option<Spec>,
}

impl Sentence {
    /// A sentence; the entries that it cites are those in its text.
    fn new(kind: Kind, text: String, about: Vec<String>) -> Self {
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
