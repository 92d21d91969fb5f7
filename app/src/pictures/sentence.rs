//! Describes each journal entry in one sentence.

mod answer;
mod call;
mod client;
mod contents;
mod fields;
mod lease;
mod load;
mod outage;
mod refusal;

use model::journal::event::{
    Counter, CounterRow, DeadLettered, Effect, Entry, Event, Fields, Marked, OperationKind, Rebalanced,
    Record, Redriven, RowRef, Stuck, Value,
};
use model::spec::names::{
    ACCOUNTS, CANCELLED, INBOX, LEDGER, OPEN, ORDERS, OUTBOX, SAGAS, SENT, SETUP, TEST,
};
use model::view::fold::FoldedRun;

use self::answer::answered;
use self::fields::describe;
use self::lease::lease_action;
use crate::ui::units::{count, duration};

/// The prefixes of operation names, each with the prefix of its actor's name.
const OPERATIONS: [(&str, &str); 3] =
    [("buyer-", "buyer-"), ("transfer-", "teller-"), ("transaction-", "session-")];

/// A final read lists up to this many records; with more, it gives the count for each table.
const RECORDS_LISTED_MAX: usize = 4;

/// Follows the description of a write that overwrote an unread write, which the entry alone does not show.
const UNREAD_WRITE: &str = " It had not read that write.";

/// Describes an entry, with what the rest of the run tells about it.
pub fn on(folded: &FoldedRun, entry: &Entry) -> String {
    of(entry)
        + if folded.loses_update(entry.seq) {
            UNREAD_WRITE
        } else if folded.leases.was_overdue(entry.seq) {
            lease::RAN_OUT
        } else {
            ""
        }
}

/// Describes an entry in one sentence.
pub fn of(entry: &Entry) -> String {
    let who = entry.actor.as_deref().unwrap_or("the run");
    match &entry.event {
        Event::Header(header) if header.engines.is_empty() => {
            "The run was requested but never started.".into()
        }
        Event::Header(header) => {
            let engines: Vec<&str> = header.engines.values().map(String::as_str).collect();
            format!(
                "The run begins: {}, on {}.",
                count(header.actors.len() as u64, "actor", "actors"),
                engines.join(", ")
            )
        }
        Event::Setup { rows } if rows.is_empty() => "At the start, all tables are empty.".into(),
        Event::Setup { rows } => {
            let rows: Vec<String> =
                rows.iter().map(|row| format!("{} holds {}", row.row, row.counter.amount)).collect();
            format!("At the start, {}.", rows.join(", "))
        }
        Event::FinalRead { rows, sales, records, more } => {
            let rest = if *more { "; continued in the next entry" } else { "" };
            format!("At the end, {}{rest}.", contents::describe(rows, sales, records))
        }
        Event::SetAside { message, delivery } => {
            format!(
                "NATS made delivery {delivery} of {message}, which the run set aside: no consumer received it."
            )
        }
        Event::ServiceRead { records, .. } => {
            let charges = if records.is_empty() { "no charges".to_owned() } else { tables(records) };
            format!("At the end, the provider's ledger has: {charges}.")
        }
        Event::Verdict(verdict) if verdict.holds() => "The verdict: every invariant holds.".into(),
        Event::Verdict(verdict) if verdict.is_broken() => "The verdict: not every invariant holds.".into(),
        Event::Verdict(_) => "The verdict: the journal is not enough to decide.".into(),
        Event::LoadSet(load) => load::set(load),
        Event::Interrupted { reason } => format!("The run was interrupted: {reason}"),
        Event::Deadlocked { actors } => {
            format!("Deadlock: {} wait for each other.", actors.join(" and "))
        }
        event => outage::of(event).unwrap_or_else(|| format!("{who} {}", deed(entry))),
    }
}

/// Describes an actor's action; follows the actor's name.
pub(crate) fn deed(entry: &Entry) -> String {
    match &entry.event {
        Event::OperationBegan { row, to: None, .. } if row.table == ORDERS => {
            format!("starts {}.", row.key)
        }
        Event::OperationBegan { row, quantity, to: None } => format!("requests {quantity} of {row}."),
        Event::OperationBegan { row, quantity, to: Some(to) } => {
            format!("starts a transfer of {quantity} from {row} to {to}.")
        }
        // The default mode is not worth naming.
        Event::TransactionBegan { mode } if mode == "deferred" => "opens a transaction.".into(),
        Event::TransactionBegan { mode } => format!("opens a transaction ({mode})."),
        Event::Read { row, found, locking } => read(row, found.as_ref(), *locking),
        Event::Found { rows, multiple_of } => {
            let what = multiple_of.map_or("all rows".to_owned(), |number| format!("multiples of {number}"));
            let listed: Vec<String> =
                rows.iter().map(|row| format!("{} holds {}", row.row, row.counter.amount)).collect();
            let listed = if listed.is_empty() { "no rows".to_owned() } else { listed.join(", ") };
            format!("selects {what}: {listed}.")
        }
        Event::Thought { for_us } => format!("thinks for {}.", duration(*for_us)),
        Event::Wrote { row, now, overwrote, committed, .. } => {
            let when = if *committed { "" } else { ", not committed yet" };
            if overwrote.is_empty() {
                return format!("inserts {row}: {}{when}.", now.amount);
            }
            let is_own = entry.operation.as_ref() == Some(overwrote);
            let over =
                if is_own { ", after its own write".into() } else { writer("after the write of", overwrote) };
            let when = if *committed || is_own { when } else { "; its own write is not committed yet" };
            format!("writes {row}: {}{}{over}{when}.", now.amount, left(row))
        }
        Event::Conflict { row, expected, found, found_op } => {
            format!(
                "finds {row} changed: expected version {expected}, found {found} by {}. Nothing is written.",
                actor_of(found_op)
            )
        }
        Event::Insufficient { row, wanted } => {
            format!("finds fewer than {wanted} of {row}. Nothing is written.")
        }
        Event::EngineRefused { code, .. } => {
            format!("is refused by the database: {} ({code}).", refusal::why(entry))
        }
        Event::Blocked { lock, by } if by.is_empty() => format!("waits for {lock}."),
        Event::Blocked { lock, by } => format!("waits for {lock}, behind {}.", by.join(", ")),
        Event::Queued { lock, behind } => {
            format!("waits for {lock}, queued by the scheduler behind {behind}.")
        }
        Event::RetryPlanned { next_attempt, wait_us } => {
            format!("will retry in {} (attempt {next_attempt}).", duration(*wait_us))
        }
        Event::Locked { lock } => format!("takes {lock}."),
        Event::LeaseGranted { .. }
        | Event::LeaseRefused { .. }
        | Event::LeaseReleased(_)
        | Event::FenceRaised(_)
        | Event::Fenced { .. }
        | Event::PauseBegan { .. }
        | Event::Paused { .. } => lease_action(entry),
        Event::Committed => "commits.".into(),
        Event::RolledBack => "rolls back.".into(),
        Event::OperationEnded { outcome } => answered(outcome, OperationKind::of(entry.operation.as_deref())),
        Event::Departed { choice, reason } => skipped_choice(choice, reason),
        Event::Note { text } => format!("notes: {text}"),
        _ => message_action(entry),
    }
}

/// Describes a skipped choice, which is written `actor/step#occurrence`.
fn skipped_choice(choice: &str, reason: &str) -> String {
    let (actor, step) = choice.split_once('/').unwrap_or_default();
    let step = step.split_once('#').map_or(step, |(step, _)| step);
    format!("skips the recorded step \u{201c}{step}\u{201d} of {actor}: {reason}.")
}

fn rebalanced(Rebalanced { partition, from, generation, joined, .. }: &Rebalanced) -> String {
    let why = if *joined { "joins, and takes" } else { "takes" };
    let silent = if *joined { "" } else { ", whose session timed out" };
    format!("{why} partition {partition} over from {from}{silent}: generation {generation}.")
}

/// Names where a message was stored. The broker numbers partitions across all topics, and the pages do not.
fn place(entry: &Entry, partition: u64) -> String {
    match entry.step.as_deref().and_then(|step| step.split('#').next()) {
        Some("retry") => "the retry topic".to_owned(),
        Some("forward") => "the second topic".to_owned(),
        _ => format!("partition {partition}"),
    }
}

/// Describes entries about messages and records.
fn message_action(entry: &Entry) -> String {
    match &entry.event {
        Event::Published { message, partition, .. } => {
            let place = place(entry, *partition);
            format!("publishes {}: {}. It is stored in {place}.", message.id, fields::of_message(message))
        }
        Event::Delivered { message, doubled: true, .. } => {
            format!("receives a network duplicate of {}.", message.id)
        }
        Event::Delivered { message, delivery: 1, .. } => format!("receives {}.", message.id),
        Event::Delivered { message, delivery, .. } => {
            format!("receives {} (delivery {delivery}).", message.id)
        }
        _ if let Some(sentence) = client::of(entry) => sentence,
        Event::Acked { message } => format!("acknowledges {message}."),
        Event::AckLost { message } => {
            format!("acknowledges {message}, but the ack is lost; the broker will redeliver it.")
        }
        Event::Nacked { message, reason, again_us } => {
            format!("nacks {message} ({reason}); the broker redelivers it after {}.", duration(*again_us))
        }
        Event::DeadLettered(DeadLettered { message, deliveries, reason, .. }) => {
            format!(
                "sees {message} move to the dead-letter queue after {}: {reason}.",
                count(*deliveries, "delivery", "deliveries")
            )
        }
        Event::Stuck(Stuck { message, partition, behind, .. }) => {
            let waiting = count(*behind, "message waits", "messages wait");
            format!(
                "leaves {message} in partition {partition}, where it would be redelivered forever. {waiting} behind it."
            )
        }
        Event::Redriven(Redriven { message, partition, .. }) => {
            format!("redrives {message} from the dead-letter queue to the end of partition {partition}.")
        }
        Event::Rebalanced(change) => rebalanced(change),
        Event::CutOff(cut) => {
            format!("loses its connection to the {} before the response arrives.", cut.port.name())
        }
        Event::Reconnected(to) => format!("reconnects to the {}.", to.port.name()),
        Event::InFlight(moved) => super::step_labels::in_flight(moved),
        Event::NothingThere => "polls and finds nothing.".into(),
        Event::Unreachable { port } => format!("cannot reach the {port}."),
        Event::Claimed { rows, leased } => given(rows, *leased),
        Event::Marked(Marked { state, rows }) => {
            format!("marks {} as {state}, in one statement.", count(rows.len() as u64, "row", "rows"))
        }
        Event::Looked { row, found: Some(found) } => match describe(found) {
            describe if describe.is_empty() => format!("looks up {row}: found."),
            describe => format!("looks up {row} and finds {describe}."),
        },
        Event::Looked { row, found: None } => format!("looks up {row}: not found."),
        Event::Called { .. }
        | Event::CallAnswered { .. }
        | Event::NoAnswer { .. }
        | Event::ConfirmLost { .. }
        | Event::KnownAlready { .. }
        | Event::Recalled { .. }
        | Event::Memorised { .. }
        | Event::Pruned(_) => call::of(entry),
        Event::Stored { row, effect, now, committed } => stored(row, *effect, now, *committed),
        _ => crash_or_restart(entry),
    }
}

/// Describes a crash or a restart.
fn crash_or_restart(entry: &Entry) -> String {
    match &entry.event {
        Event::Vanished => {
            "becomes unreachable without closing its connection; the database keeps its locks until it notices.".into()
        }
        Event::CrashLooped { reason } => {
            format!("is in a crash loop. {reason} The lab stops killing it, so that the run can end.")
        }
        Event::Crashed => crashed(entry),
        Event::Restarted => "restarts with only the stored state.".into(),
        other => other.name().into(),
    }
}

fn crashed(entry: &Entry) -> String {
    let step = entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default();
    let actor = entry.actor.as_deref().unwrap_or_default();
    let point = failure_point(actor, step).map_or("", |point| point.then);
    format!(
        "crashes {}: committed data stays, and everything else is lost.{point}",
        model::explanation::step::before(step, "can")
    )
}

/// One of the four points at which delivery can fail between database and consumer.
pub struct FailurePoint {
    /// The point's name.
    pub name: &'static str,
    /// The consequence, as a full sentence.
    pub then: &'static str,
}

/// The prefix of actors that call services and deliver no messages, although they also have a `ship` step.
const COORDINATOR: &str = "coordinator";

/// The point at which delivery fails if this actor crashes before this step.
pub fn failure_point(actor: &str, step: &str) -> Option<FailurePoint> {
    if actor.starts_with(COORDINATOR) {
        return None;
    }
    let (name, then) = match step {
        "publish" => ("publish", ""),
        "mark" | "advance" => ("publisher confirm", " The message will be published again."),
        "remember" | "ship" => {
            ("delivery", " Unless it was already acknowledged, the message will be redelivered.")
        }
        "ack" => ("consumer ack", " The message will be redelivered."),
        _ => return None,
    };
    Some(FailurePoint { name, then })
}

/// The suffix for an amount of stock; money and plain values have none.
fn left(row: &RowRef) -> &'static str {
    if row.table == ACCOUNTS || row.table == TEST { "" } else { " left" }
}

fn read(row: &RowRef, found: Option<&Counter>, locking: bool) -> String {
    let how = if locking { "reads and locks" } else { "reads" };
    let found = match found {
        Some(found) => {
            format!("{}{}{}", found.amount, left(row), writer("last written by", &found.last_op))
        }
        None if locking => "the row is missing or locked by another transaction".to_owned(),
        None => "no such row".to_owned(),
    };
    format!("{how} {row}: {found}.")
}

/// Names the writer of a row; empty for the initial value.
fn writer(how: &str, operation: &str) -> String {
    if operation == SETUP { String::new() } else { format!(", {how} {}", actor_of(operation)) }
}

/// The actor of an operation, if the operation's name reveals it.
fn actor_of(operation: &str) -> String {
    let first = operation.split('.').next().unwrap_or_default();
    let mut named =
        OPERATIONS.iter().filter_map(|(name, role)| Some([role, first.strip_prefix(name)?].concat()));
    named.next().unwrap_or_else(|| operation.to_owned())
}

/// Whether these rows are accounts, whose records are postings and not sales.
fn accounts(rows: &[CounterRow]) -> bool {
    rows.first().is_some_and(|row| row.row.table == ACCOUNTS)
}

fn stored(row: &RowRef, effect: Effect, now: &Fields, committed: bool) -> String {
    let when = if committed { "" } else { ", not committed yet" };
    let key = &row.key;
    let state = if let Some(Value::Text(state)) = now.get("state") { state.as_str() } else { "" };
    match (row.table.as_str(), effect, state) {
        (OUTBOX, Effect::Inserted, _) => {
            return format!("inserts {key} into the outbox{when}.");
        }
        (OUTBOX, Effect::Updated, SENT) => return format!("marks {key} in the outbox as sent{when}."),
        (OUTBOX, Effect::Removed, _) => return format!("removes {key} from the outbox{when}."),
        (LEDGER, Effect::Inserted, _)
            if let (Some(amount), Some(Value::Text(payment))) = (now.get("amount"), now.get("payment")) =>
        {
            return format!("writes a charge of {amount} cents for {payment} into the ledger{when}.");
        }
        (SAGAS, Effect::Inserted | Effect::Updated, OPEN)
            if let Some(Value::Text(next)) = now.get("next") =>
        {
            return format!("logs the next step of {key}: {next}.");
        }
        (SAGAS, Effect::Inserted | Effect::Updated, _) => {
            return format!("closes {key} in the log: {state}.");
        }
        (INBOX, Effect::Inserted, _) => {
            return format!("records {key} in the inbox{when}.");
        }
        (INBOX, Effect::Unchanged, _) => {
            return format!("finds {key} in the inbox: it is a duplicate.");
        }
        _ => {}
    }
    match effect {
        Effect::Inserted => format!("writes {row}: {}{when}.", describe(now)),
        Effect::Updated => format!("overwrites {row}: {}{when}.", describe(now)),
        Effect::Removed => format!("deletes {row}{when}."),
        Effect::Unchanged => {
            format!("leaves {row} unchanged: its statement affects no row.")
        }
    }
}

/// The tables' contents: each row if there are few, otherwise the counts.
fn tables(records: &[Record]) -> String {
    if records.len() <= RECORDS_LISTED_MAX {
        let rows: Vec<String> =
            records.iter().map(|record| format!("{}: {}", record.row, describe(&record.fields))).collect();
        // Some rows have no fields to list.
        return rows.join("; ").replace(": ;", ";").trim_end_matches(": ").to_owned();
    }
    // A final read lists table after table.
    let tables = records.chunk_by(|one, other| one.row.table == other.row.table);
    let counts: Vec<String> = tables
        .map(|rows| {
            // A service keeps the rows that it has cancelled.
            let undone = rows.iter().filter(|row| row.text("state") == CANCELLED).count();
            let undone = if undone > 0 { format!(" ({undone} {CANCELLED})") } else { String::new() };
            format!("{} has {}{undone}", rows[0].row.table, count(rows.len() as u64, "row", "rows"))
        })
        .collect();
    counts.join(", ")
}

/// The rows that a relay fetched or claimed; follows the relay's name.
fn given(rows: &[model::journal::event::Record], is_claim: bool) -> String {
    let keys: Vec<&str> = rows.iter().map(|row| row.row.key.as_str()).collect();
    let (many, keys) = (count(rows.len() as u64, "row", "rows"), keys.join(", "));
    match rows.first().filter(|_| is_claim).map(|row| row.number("until_us").unsigned_abs()) {
        Some(until_us) => format!("claims {many} until run time {}: {keys}.", duration(until_us)),
        None => format!("finds {many} waiting: {keys}."),
    }
}
