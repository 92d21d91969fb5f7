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
pub use broker::{
    BROKER_DELIVERIES, COMMITTED_OFFSET, DELIVERIES_SET_ASIDE, DeadLettered, FAILED, Rebalanced, Redriven,
    Stuck, TOO_EARLY, TOO_FAR_AHEAD, TRY_LATER, UNREADABLE,
};
pub use call::{IN_PROGRESS, NoAnswer, Request, is_retryable};
pub use data::{
    Basis, Counter, CounterRow, Lock, OperationKind, Outcome, Reason, Refusal, RowRef, Sale, Sql, Value,
};
pub use entry::{ENTRIES_MAX, Entry, SOURCE_BYTES};
pub use header::Header;
pub use in_flight::InFlightAction;
pub use lease::{FenceRaised, FreedLease, LeaseReleased};
pub use load::Load;
pub use message::{Effect, Fields, Message, Pruned, Record};
pub use outage::{CutOff, OutageBegan, OutageEnded, OutageMode, OutageTarget, Reconnected};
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
    /// The initial rows, read back from the database.
    Setup {
        /// The counter rows.
        rows: Vec<CounterRow>,
    },
    /// An actor began an operation.
    OperationBegan {
        /// The row it is about.
        row: RowRef,
        /// The requested quantity.
        quantity: i64,
        /// The target row, for a transfer.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<RowRef>,
    },
    /// A transaction was opened.
    TransactionBegan {
        /// The mode: `deferred`, `immediate`, `read committed`, ...
        mode: String,
    },
    /// A row was read.
    Read {
        /// The row.
        row: RowRef,
        /// Its value; null if the row does not exist or was skipped.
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
    /// The actor spent think time: work outside the database.
    Thought {
        /// For how long, in microseconds of run time.
        for_us: u64,
    },
    /// An advisory lock was taken, until the transaction ends.
    Locked {
        /// The lock.
        lock: Lock,
    },
    /// The lock service granted a lease.
    LeaseGranted {
        /// The lease's name.
        lease: Text,
        /// The fencing token: higher than that of every earlier lease of this name.
        token: i64,
        /// The run time at which it expires unless it is released; absent if the service has its own clock.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        until_us: Option<u64>,
    },
    /// The lock service refused a lease: another actor holds it, or the node has no majority.
    LeaseRefused {
        /// The lease's name.
        lease: Text,
        /// The node that was asked, if it has no majority and so grants nothing.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        no_majority: Option<u64>,
    },
    /// The holder released its lease.
    LeaseReleased(LeaseReleased),
    /// A row's fence was raised to a lease's token, and the row read in the same statement.
    FenceRaised(FenceRaised),
    /// The row's fence refused a write, because it has seen a higher token. Nothing was written.
    Fenced {
        /// The row.
        row: RowRef,
        /// The token that the write carried.
        token: i64,
    },
    /// A row was written.
    Wrote {
        /// The row.
        row: RowRef,
        /// The operation whose write this one replaced, as the engine itself returned it; empty for a new row.
        overwrote: Text,
        /// The row's new value, as the database returned it.
        now: Counter,
        /// Where the new value came from.
        basis: Basis,
        /// Whether the statement was its own transaction, so that the write is committed with it.
        committed: bool,
    },
    /// A conditional write found the row changed since the read: nothing was written.
    Conflict {
        /// The row.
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
        /// The row.
        row: RowRef,
        /// Units wanted.
        wanted: i64,
    },
    /// The database refused the statement with an error.
    EngineRefused {
        /// The kind of error.
        refusal: Refusal,
        /// The engine's own code: `40001`, `5`, `517`.
        code: String,
    },
    /// The step is waiting inside the database for another transaction's lock.
    Blocked {
        /// The awaited lock.
        lock: Lock,
        /// The actors that hold the lock or wait ahead, as far as the database reports them.
        by: Vec<Text>,
    },
    /// The step waits in the scheduler: another actor already waits for the same lock in the database, or the wait
    /// has a timeout.
    Queued {
        /// The awaited lock.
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
    /// The operation ended.
    OperationEnded {
        /// Its outcome.
        outcome: Outcome,
    },
    /// The broker accepted and stored a message.
    Published {
        /// The message that was published.
        message: Message,
        /// The partition, from 0.
        partition: u64,
        /// The offset in the partition, from 0.
        offset: u64,
    },
    /// The broker delivered a message to a consumer. `causes` names the entry that published it.
    Delivered {
        /// The message that was delivered.
        message: Message,
        /// The partition, from 0.
        partition: u64,
        /// The offset in the partition, from 0.
        offset: u64,
        /// The delivery count, from 1.
        delivery: u64,
        /// Whether it is a duplicate that the network made without the broker's knowledge.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        doubled: bool,
    },
    /// The broker received the acknowledgement, and will not redeliver the message.
    Acked {
        /// The message's id.
        message: Text,
    },
    /// The acknowledgement was lost, so the broker will redeliver the message.
    AckLost {
        /// The message's id.
        message: Text,
    },
    /// The broker took the message, and its confirmation was lost: the publisher publishes it again, or gives up.
    ConfirmLost {
        /// The message that was published.
        message: Text,
    },
    /// The broker knows the message's id and has dropped this copy of it.
    KnownAlready {
        /// The message's id.
        message: Text,
    },
    /// A send failed before it reached the broker. The publisher retries it.
    SendFailed {
        /// The message's id.
        message: Text,
    },
    /// The broker did not store a message of an idempotent producer, because it expected another sequence number. A
    /// lower number is a duplicate, and is confirmed. A higher one follows a gap, and is retried.
    OutOfSequence {
        /// The message's id.
        message: Text,
        /// The number that the producer gave it, from 0 in each partition.
        sequence: u64,
        /// The number that the broker expected.
        expected: u64,
    },
    /// A consumer's heartbeat restarted the ack timeout of the message that it is handling.
    AckExtended {
        /// The message's id.
        message: Text,
        /// When the timeout now expires, in microseconds of run time.
        until_us: u64,
    },
    /// A consumer that commits offsets failed to process a message, and reads on without committing it.
    Skipped {
        /// The message's id.
        message: Text,
        /// Why it failed.
        reason: String,
    },
    /// An offset commit covered a skipped message, so the broker will never redeliver it.
    CommittedPast {
        /// The skipped message's id.
        message: Text,
        /// The committed offset, which is that of the next message to read.
        offset: u64,
    },
    /// The broker refused an offset commit, because the partition was reassigned after the delivery.
    CommitRefused {
        /// The message's id.
        message: Text,
        /// The generation in which it was delivered.
        generation: u64,
        /// The partition's generation now.
        current: u64,
    },
    /// In a live run, NATS made a delivery that no consumer received. It is recorded when the run notices it.
    SetAside {
        /// The message's id.
        message: Text,
        /// The delivery count that NATS gave it, from 1.
        delivery: u64,
    },
    /// The actor looked up a message's id in its in-memory cache.
    Recalled {
        /// The message's id.
        message: Text,
        /// Whether the id was cached.
        known: bool,
    },
    /// The actor added a message's id to its in-memory cache, which a crash empties.
    Memorised {
        /// The message's id.
        message: Text,
    },
    /// A request was sent to a service. Whether it was served, only the service knows.
    Called {
        /// The request.
        request: Request,
        /// The actor that is called; absent for the payment provider, which is called over HTTP.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        to: Option<Text>,
    },
    /// The service's response arrived.
    CallAnswered {
        /// The HTTP status.
        status: u16,
        /// Whether this is the stored response to an earlier request with the same idempotency key.
        replayed: bool,
        /// The body.
        #[cfg_attr(feature = "schema", schemars(with = "message::FieldsSchema"))]
        body: Fields,
    },
    /// No response arrived, so the caller does not know whether the request was served.
    NoAnswer(NoAnswer),
    /// Rows that are older than the retention were removed.
    Pruned(Pruned),
    /// A service's ledger at the end of the run, read over HTTP.
    ServiceRead {
        /// The request.
        request: Request,
        /// The charges, oldest first.
        records: Vec<Record>,
    },
    /// The consumer rejected a message, and the broker will redeliver it after a delay.
    Nacked {
        /// The message's id.
        message: Text,
        /// The reason for the rejection.
        reason: String,
        /// The delay, in microseconds of run time.
        again_us: u64,
    },
    /// The broker moved a message to the dead-letter queue.
    DeadLettered(DeadLettered),
    /// The lab stopped a message that the broker would redeliver for ever. It keeps its place in the partition.
    Stuck(Stuck),
    /// A dead letter was published again, behind all other messages.
    Redriven(Redriven),
    /// A consumer group gave a partition to another consumer.
    Rebalanced(Rebalanced),
    /// An in-flight message was delayed, dropped, duplicated or moved in the simulated network.
    #[serde(rename = "tray")]
    InFlight(InFlightAction),
    /// The actor polled for a message or an outbox row, and got none.
    NothingThere,
    /// The actor could not reach a service.
    Unreachable {
        /// The service, such as `broker` or `database`.
        port: String,
    },
    /// An outage began. It belongs to the run, not to an actor.
    OutageBegan(OutageBegan),
    /// An outage ended.
    OutageEnded(OutageEnded),
    /// The user set the load of some actors in a live run.
    LoadSet(Load),
    /// The connection was lost before this step's response arrived.
    CutOff(CutOff),
    /// The actor has a new connection.
    Reconnected(Reconnected),
    /// Pending rows were read, in the table's order.
    Claimed {
        /// The rows.
        rows: Vec<Record>,
        /// Whether the statement also leased the rows, by writing the actor's name into them.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        leased: bool,
    },
    /// Rows of the outbox were marked together.
    Marked(Marked),
    /// A record was read.
    Looked {
        /// The row.
        row: RowRef,
        /// Its columns; null if the row does not exist.
        #[cfg_attr(feature = "schema", schemars(with = "Option<message::FieldsSchema>"))]
        found: Option<Fields>,
    },
    /// A record was written, or left unchanged by a conditional write.
    Stored {
        /// The row.
        row: RowRef,
        /// The write's effect on the row.
        effect: Effect,
        /// The row's new values, as the database returned them; empty if nothing was written.
        #[cfg_attr(feature = "schema", schemars(with = "message::FieldsSchema"))]
        now: Fields,
        /// Whether the statement was its own transaction, so that the write is committed with it.
        committed: bool,
    },
    /// The actor's process crashed before this step, and lost its connection and its uncommitted writes.
    Crashed,
    /// The actor's machine went down, and the database has not noticed yet. `crashed` follows when it does.
    Vanished,
    /// The actor is in a crash loop. From here on no timer kills it, so that the run can end.
    CrashLooped {
        /// A sentence that describes the loop.
        reason: String,
    },
    /// A process pause begins in a live run, which would otherwise look hung. `paused` ends it.
    PauseBegan {
        /// For how long at least, in microseconds of run time.
        for_us: u64,
    },
    /// The actor's process was paused before this step, as in a long garbage collection, and did not notice.
    Paused {
        /// For how long, in microseconds of run time.
        for_us: u64,
    },
    /// The actor restarted, and knows only what is stored.
    Restarted,
    /// A recorded choice could not be followed.
    Departed {
        /// The choice as it was recorded.
        choice: String,
        /// Why it could not be followed.
        reason: String,
    },
    /// Every actor is waiting for another, so none can proceed.
    Deadlocked {
        /// The waiting actors.
        actors: Vec<Text>,
    },
    /// A note by the strategy, for the reader.
    Note {
        /// The sentence.
        text: String,
    },
    /// The database's contents at the end of the run, read on a separate connection. A long result comes in pages.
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
    /// The run was stopped, cancelled, or failed.
    Interrupted {
        /// The reason.
        reason: String,
    },
    /// The last entry.
    Verdict(Box<Verdict>),
}
