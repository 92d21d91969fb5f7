//! Defines every event that a run can record.
//!
//! These types alone must be enough to recompute any verdict. An event records what the engine answered,
//! never what a strategy intended.

mod broker;
mod call;
mod data;
mod entry;
mod header;
mod in_flight;
mod lease;
mod load;
mod message;
mod name;
mod outage;
mod outbox;
mod text;

use crate::journal::verdict::Verdict;
pub use broker::{DeadLettered, FAILED, Rebalanced, Redriven, Stuck, TOO_EARLY, TOO_FAR_AHEAD, UNREADABLE};
pub use call::{NoAnswer, Request};
pub use data::{Asked, Basis, Counter, CounterRow, Lock, Outcome, Reason, Refusal, RowRef, Sale, Sql, Value};
pub use entry::{ENTRIES_MAX, Entry, SOURCE_BYTES};
pub use header::Header;
pub use in_flight::Tray;
pub use lease::{FenceRaised, LeaseReleased};
pub use load::Load;
pub use message::{Effect, Fields, Message, Pruned, Record};
pub use outage::{CutOff, Manner, OutageBegan, OutageEnded, Port, Reconnected};
pub use outbox::Marked;
use serde::{Deserialize, Serialize};
pub use text::Text;

/// Everything that can happen in a run.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "type", rename_all = "kebab-case")]
pub enum Event {
    /// Entry 1.
    Header(Box<Header>),
    /// The rows as they were before anybody moved, read back from the engine.
    Setup {
        /// The counter rows.
        rows: Vec<CounterRow>,
    },
    /// An actor takes up an operation.
    OperationBegan {
        /// The row it is about.
        row: RowRef,
        /// Units asked for.
        quantity: i64,
        /// Where they go, if they only change their place.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<RowRef>,
    },
    /// A transaction was opened.
    TransactionBegan {
        /// How: `deferred`, `immediate`, `read committed`, ...
        mode: String,
    },
    /// A row was read.
    Read {
        /// Which row.
        row: RowRef,
        /// What it held; null if it was not there, or was skipped.
        found: Option<Counter>,
        /// Whether the read locked the row.
        locking: bool,
    },
    /// Rows were read in one statement, by a condition.
    Found {
        /// Only rows whose amount is a multiple of this; left out for all rows.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        multiple_of: Option<i64>,
        /// The rows, in key order.
        rows: Vec<CounterRow>,
    },
    /// The actor thought, that is: did something that is not the database's business.
    Thought {
        /// For how long, in microseconds of run time.
        for_us: u64,
    },
    /// A lock by name was taken, until the transaction ends.
    Locked {
        /// Which lock.
        lock: Lock,
    },
    /// The lock service granted a lease.
    LeaseGranted {
        /// What it was granted for.
        lease: Text,
        /// The fencing token: higher than that of every earlier lease of this name.
        token: i64,
        /// Until when, in run time, unless it is given back before; left out where the service has a clock of its own.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        until_us: Option<u64>,
    },
    /// The lock service granted nothing: somebody else has the lease, or the node that was asked reaches no majority.
    LeaseRefused {
        /// What was asked for.
        lease: Text,
        /// The node that was asked, if it reaches no majority of the service's nodes: then nobody is granted anything there.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        no_majority: Option<u64>,
    },
    /// The holder gave its lease back.
    LeaseReleased(LeaseReleased),
    /// A row's fence was raised to a lease's token, and the row read in the same statement.
    FenceRaised(FenceRaised),
    /// A write was refused by the row's fence: somebody with a higher token has been there. Nothing was written.
    Fenced {
        /// Which row.
        row: RowRef,
        /// The token that the write carried.
        token: i64,
    },
    /// A row was written.
    Wrote {
        /// Which row.
        row: RowRef,
        /// The operation whose write this one replaced, as the engine itself returned it; empty for a new row.
        overwrote: Text,
        /// What the row holds now, as the engine returned it.
        now: Counter,
        /// From what the value was computed.
        basis: Basis,
        /// Whether the statement was its own transaction, so that the write is committed with it.
        committed: bool,
    },
    /// A conditional write found the row changed since the read: nothing was written.
    Conflict {
        /// Which row.
        row: RowRef,
        /// The version that the write expected.
        expected: i64,
        /// The version that the engine found, read back in a statement of its own.
        found: i64,
        /// The operation that wrote the version found.
        found_op: Text,
    },
    /// A guarded write found too little left: nothing was written.
    Insufficient {
        /// Which row.
        row: RowRef,
        /// Units wanted.
        wanted: i64,
    },
    /// The engine answered with an error instead of doing wrong.
    EngineRefused {
        /// Why.
        refusal: Refusal,
        /// The engine's own code: `40001`, `5`, `517`.
        code: String,
    },
    /// The step must wait: it is inside the engine, waiting for somebody else's lock.
    Blocked {
        /// What it waits for.
        lock: Lock,
        /// Who holds it, or waits for it in front, as far as the engine tells.
        by: Vec<Text>,
    },
    /// The step must wait at the gate: somebody waits inside the engine for the same lock already, or its wait has a time-out.
    Queued {
        /// What it waits for.
        lock: Lock,
        /// The actor in front of it.
        behind: Text,
    },
    /// The attempt failed; the next one comes after a wait.
    RetryPlanned {
        /// The number of the next attempt, from 2.
        next_attempt: u64,
        /// The wait in microseconds of run time.
        wait_us: u64,
    },
    /// The transaction was committed.
    Committed,
    /// The transaction was rolled back.
    RolledBack,
    /// The asker was answered.
    OperationEnded {
        /// How.
        outcome: Outcome,
    },
    /// The broker took a message and keeps it.
    Published {
        /// What was handed in.
        message: Message,
        /// The partition it lies in, from 0.
        partition: u64,
        /// Its place in the partition, from 0.
        offset: u64,
    },
    /// The broker handed a message to a consumer. `causes` names the entry that published it.
    Delivered {
        /// What was handed out.
        message: Message,
        /// The partition it lies in, from 0.
        partition: u64,
        /// Its place in the partition, from 0.
        offset: u64,
        /// The how-many-th time that it was handed out, from 1.
        delivery: u64,
        /// Whether it is a copy that the network made: the broker knows nothing of it.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        doubled: bool,
    },
    /// The broker took the acknowledgement: it will not hand this message out again.
    Acked {
        /// The message's id.
        message: Text,
    },
    /// The acknowledgement was lost on its way: the broker will hand the message out again.
    AckLost {
        /// The message's id.
        message: Text,
    },
    /// The broker took the message, and its confirmation was lost: the publisher publishes it again, or gives up.
    ConfirmLost {
        /// What was handed in.
        message: Text,
    },
    /// The broker knows the message's id and has dropped this copy of it.
    KnownAlready {
        /// The message's id.
        message: Text,
    },
    /// The actor looked into its process's own memory.
    Recalled {
        /// The message's id.
        message: Text,
        /// Whether the memory says that it was handled.
        known: bool,
    },
    /// The actor keeps a message's id in its process's own memory, which dies with the process.
    Memorised {
        /// The message's id.
        message: Text,
    },
    /// A request was sent to a service. Whether it was served, only the service knows.
    Called {
        /// The request.
        request: Request,
        /// Which actor of the run is asked; nobody where it is the payment provider, over HTTP.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<Text>,
    },
    /// The service's answer came.
    CallAnswered {
        /// The status.
        status: u16,
        /// Whether the service says that this is the answer to an earlier request with the same key.
        replayed: bool,
        /// What it says.
        #[cfg_attr(feature = "schema", schemars(with = "message::FieldsSchema"))]
        body: Fields,
    },
    /// No answer came: whoever asked does not know whether the request was served.
    NoAnswer(NoAnswer),
    /// Rows that are older than the retention were removed.
    Pruned(Pruned),
    /// What a service's ledger holds when everybody is done, asked for over HTTP.
    ServiceRead {
        /// The request.
        request: Request,
        /// The charges, oldest first.
        records: Vec<Record>,
    },
    /// The consumer gave a message back: the broker will hand it out again after a while.
    Nacked {
        /// The message's id.
        message: Text,
        /// Why.
        reason: String,
        /// After so many microseconds of run time.
        again_us: u64,
    },
    /// The broker will not hand this message out any more: it lies with the dead letters.
    DeadLettered(DeadLettered),
    /// The broker would hand this message out for ever, and the lab ends that: the message keeps its place.
    Stuck(Stuck),
    /// A dead letter was published anew, behind everything that was there.
    Redriven(Redriven),
    /// A consumer group gave a partition to another consumer.
    Rebalanced(Rebalanced),
    /// The hand did something to a message on its way, in the lab's network.
    Tray(Tray),
    /// Asked for work and got none: no message for this consumer, no row to send.
    NothingThere,
    /// The other side did not answer: an outage.
    Unreachable {
        /// What did not answer: `broker`, `database`.
        port: String,
    },
    /// An outage began. It belongs to the run, not to an actor.
    OutageBegan(OutageBegan),
    /// An outage ended.
    OutageEnded(OutageEnded),
    /// A hand set the load of some actors of a live run.
    LoadSet(Load),
    /// The connection broke off before the answer to this step came.
    CutOff(CutOff),
    /// The actor has a new connection.
    Reconnected(Reconnected),
    /// Rows that wait to be sent were read, in the table's own order.
    Claimed {
        /// The rows.
        rows: Vec<Record>,
        /// Whether the statement wrote its actor's name into them, for the time of a lease, and did not only read them.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        leased: bool,
    },
    /// Rows of the outbox were marked together.
    Marked(Marked),
    /// A record was read.
    Looked {
        /// Which row.
        row: RowRef,
        /// What it holds; null if it is not there.
        #[cfg_attr(feature = "schema", schemars(with = "Option<message::FieldsSchema>"))]
        found: Option<Fields>,
    },
    /// A record was written, or found as it should be and left alone.
    Stored {
        /// Which row.
        row: RowRef,
        /// What became of it.
        effect: Effect,
        /// What the row holds now, as the engine returned it; empty when nothing was written.
        #[cfg_attr(feature = "schema", schemars(with = "message::FieldsSchema"))]
        now: Fields,
        /// Whether the statement was its own transaction, so that the write is committed with it.
        committed: bool,
    },
    /// The actor's process died before this step: its connection is gone, and with it whatever was not committed.
    Crashed,
    /// The actor's machine is gone without a word, and the database has not noticed: `crashed` comes when it does.
    Vanished,
    /// The actor starts over in life after life, and from here on no timer kills it, so that the run can end.
    CrashLooped {
        /// What repeats, in a sentence.
        reason: String,
    },
    /// In a live run, which would look hung meanwhile: the actor's process stands still from now on. `paused` ends that.
    PauseBegan {
        /// For how long at least, in microseconds of run time.
        for_us: u64,
    },
    /// The actor's process stood still before this step, as in a long collection of garbage, and knows nothing of it.
    Paused {
        /// For how long, in microseconds of run time.
        for_us: u64,
    },
    /// The actor is back, and knows only what is stored.
    Restarted,
    /// A recorded choice could not be followed.
    Departed {
        /// The choice as it was recorded.
        choice: String,
        /// Why it could not be followed.
        reason: String,
    },
    /// Everybody waits for somebody: nothing can move.
    Deadlocked {
        /// Who waits.
        actors: Vec<Text>,
    },
    /// A sentence by the strategy, for people.
    Note {
        /// The sentence.
        text: String,
    },
    /// What the engine holds when everybody is done, read on a connection of its own. Long ones come in pages.
    FinalRead {
        /// The counter rows.
        rows: Vec<CounterRow>,
        /// The sales, ordered by operation.
        sales: Vec<Sale>,
        /// The records of the scenario's other tables, in table and key order.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        records: Vec<Record>,
        /// Whether another page follows.
        more: bool,
    },
    /// The run was cut off, cancelled, or broke.
    Interrupted {
        /// Why.
        reason: String,
    },
    /// The last entry.
    Verdict(Box<Verdict>),
}
