//! Describes each journal entry in one sentence.

mod answer;
mod call;
mod contents;
mod fields;
mod lease;
mod outage;
mod refusal;

use lab::event::{
    Asked, Counter, CounterRow, DeadLettered, Effect, Entry, Event, Fields, Marked, Rebalanced, Record,
    Redriven, RowRef, Stuck, Value,
};
use lab::fold::{MarkKind, Stage};
use lab::names::{ACCOUNTS, CANCELLED, INBOX, LEDGER, OPEN, ORDERS, OUTBOX, SAGAS, SENT, SETUP, TEST};

use self::answer::answered;
use self::fields::told;
use self::lease::leased;
use super::units::{count, duration};

/// How the names of operations begin, and those of the actors who carry them out.
const OPERATIONS: [(&str, &str); 3] =
    [("buyer-", "buyer-"), ("transfer-", "teller-"), ("transaction-", "session-")];

/// A final read tells so many records one by one; of more it tells how many each table has.
const RECORDS_TOLD: usize = 4;

/// After the sentence of a write that replaced one which it had not seen: its entry alone does not say so.
const UNSEEN: &str = " It had not seen that write.";

/// What an entry says, with what the picture of its run knows of it.
pub fn on(stage: &Stage, entry: &Entry) -> String {
    let loses = matches!(entry.event, Event::Wrote { .. })
        && stage.mark_of(entry.seq).is_some_and(|mark| mark.kind == MarkKind::BlindWrite);
    of(entry)
        + if loses {
            UNSEEN
        } else if stage.leases.was_overdue(entry.seq) {
            lease::RAN_OUT
        } else {
            ""
        }
}

/// What an entry says, in one sentence without its actor's name at the front of the run's own entries.
pub fn of(entry: &Entry) -> String {
    let who = entry.actor.as_deref().unwrap_or("the run");
    match &entry.event {
        Event::Header(header) if header.engines.is_empty() => {
            "The run is asked for, and never begins.".into()
        }
        Event::Header(header) => {
            let engines: Vec<&str> = header.engines.values().map(String::as_str).collect();
            format!(
                "The run begins: {}, on {}.",
                count(header.actors.len() as u64, "actor", "actors"),
                engines.join(", ")
            )
        }
        Event::Setup { rows } if rows.is_empty() => "Before anybody moves, all tables are empty.".into(),
        Event::Setup { rows } => {
            let rows: Vec<String> =
                rows.iter().map(|row| format!("{} holds {}", row.row, row.counter.amount)).collect();
            format!("Before anybody moves, {}.", rows.join(", "))
        }
        Event::FinalRead { rows, sales, records, more } => {
            let rest = if *more { "; the next entry says more" } else { "" };
            format!("When everybody is done, {}{rest}.", contents::told(rows, sales, records))
        }
        Event::ServiceRead { records, .. } => {
            let charges = if records.is_empty() { "no charges".to_owned() } else { tables(records) };
            format!("When everybody is done, the provider's ledger says: {charges}.")
        }
        Event::Verdict(verdict) if verdict.holds() => "The verdict: every invariant holds.".into(),
        Event::Verdict(verdict) if verdict.is_broken() => "The verdict: not every invariant holds.".into(),
        Event::Verdict(_) => "The verdict: the journal does not say enough.".into(),
        Event::LoadSet(load) => super::load::set(load),
        Event::Interrupted { reason } => format!("The run was cut off: {reason}"),
        Event::Deadlocked { actors } => {
            format!("{} wait for each other: nothing can move.", actors.join(" and "))
        }
        event => outage::of(event).unwrap_or_else(|| format!("{who} {}", deed(entry))),
    }
}

/// What an actor did, to follow its name.
pub(super) fn deed(entry: &Entry) -> String {
    match &entry.event {
        Event::OperationBegan { row, to: None, .. } if row.table == ORDERS => {
            format!("takes up {}.", row.key)
        }
        Event::OperationBegan { row, quantity, to: None } => format!("asks for {quantity} of {row}."),
        Event::OperationBegan { row, quantity, to: Some(to) } => {
            format!("is asked to move {quantity} from {row} to {to}.")
        }
        // The usual mode says nothing.
        Event::TransactionBegan { mode } if mode == "deferred" => "opens a transaction.".into(),
        Event::TransactionBegan { mode } => format!("opens a transaction ({mode})."),
        Event::Read { row, found, locking } => read(row, found.as_ref(), *locking),
        Event::Found { rows, multiple_of } => {
            let what = multiple_of.map_or("all rows".to_owned(), |number| format!("multiples of {number}"));
            let told: Vec<String> =
                rows.iter().map(|row| format!("{} holds {}", row.row, row.counter.amount)).collect();
            let told = if told.is_empty() { "nothing there".to_owned() } else { told.join(", ") };
            format!("looks for {what}: {told}.")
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
            format!("writes {row}: {}{}{over}{when}.", now.amount, left(row))
        }
        Event::Conflict { row, expected, found, found_op } => {
            format!(
                "finds {row} changed: wanted version {expected}, found {found} by {}. Nothing is written.",
                whose(found_op)
            )
        }
        Event::Insufficient { row, wanted } => {
            format!("finds fewer than {wanted} of {row}. Nothing is written.")
        }
        Event::EngineRefused { code, .. } => {
            format!("is refused by the engine: {} ({code}).", refusal::why(entry))
        }
        Event::Blocked { lock, by } if by.is_empty() => format!("waits for {lock}."),
        Event::Blocked { lock, by } => format!("waits for {lock}, behind {}.", by.join(", ")),
        Event::Queued { lock, behind } => {
            format!("waits for {lock}, queued by the schedule behind {behind}.")
        }
        Event::RetryPlanned { next_attempt, wait_us } => {
            format!("plans attempt {next_attempt} after {}.", duration(*wait_us))
        }
        Event::Locked { lock } => format!("takes {lock}."),
        Event::LeaseGranted { .. }
        | Event::LeaseRefused { .. }
        | Event::LeaseReleased(_)
        | Event::FenceRaised(_)
        | Event::Fenced { .. }
        | Event::PauseBegan { .. }
        | Event::Paused { .. } => leased(entry),
        Event::Committed => "commits.".into(),
        Event::RolledBack => "rolls back.".into(),
        Event::OperationEnded { outcome } => answered(outcome, Asked::of(entry.operation.as_deref())),
        Event::Departed { choice, reason } => passed_over(choice, reason),
        Event::Note { text } => format!("notes: {text}"),
        _ => mailed(entry),
    }
}

/// A recorded choice is written `actor/step#occurrence`.
fn passed_over(choice: &str, reason: &str) -> String {
    let (actor, step) = choice.split_once('/').unwrap_or_default();
    let step = step.split_once('#').map_or(step, |(step, _)| step);
    format!("passes over the recorded step \u{201c}{step}\u{201d} of {actor}: {reason}.")
}

fn moved(Rebalanced { partition, from, generation, joined, .. }: &Rebalanced) -> String {
    let why = if *joined { "joins, and takes" } else { "takes" };
    let silent = if *joined { "" } else { ", who was silent too long" };
    format!("{why} partition {partition} over from {from}{silent}: generation {generation}.")
}

/// Where a message was put. The broker counts on through all topics, and the pictures do not.
fn place(entry: &Entry, partition: u64) -> String {
    match entry.step.as_deref().and_then(|step| step.split('#').next()) {
        Some("retry") => "the retry topic".to_owned(),
        Some("forward") => "the second topic".to_owned(),
        _ => format!("partition {partition}"),
    }
}

/// Deeds that concern messages and records.
fn mailed(entry: &Entry) -> String {
    match &entry.event {
        Event::Published { message, partition, .. } => {
            let place = place(entry, *partition);
            format!("publishes {}: {}. It lies in {place}.", message.id, fields::of_message(message))
        }
        Event::Delivered { message, doubled: true, .. } => {
            format!("is handed the network's copy of {}.", message.id)
        }
        Event::Delivered { message, delivery: 1, .. } => format!("is handed {}.", message.id),
        Event::Delivered { message, delivery, .. } => {
            format!("is handed {}: the broker's delivery {delivery} of it.", message.id)
        }
        Event::Acked { message } => format!("acknowledges {message}."),
        Event::AckLost { message } => {
            format!("acknowledges {message}, but the acknowledgement is lost: it will be handed out again.")
        }
        Event::Nacked { message, reason, again_us } => {
            format!("gives {message} back ({reason}): it comes again after {}.", duration(*again_us))
        }
        Event::DeadLettered(DeadLettered { message, deliveries, reason, .. }) => {
            format!(
                "sees {message} go to the dead letters after {}: {reason}.",
                count(*deliveries, "delivery", "deliveries")
            )
        }
        Event::Stuck(Stuck { message, partition, behind, .. }) => {
            let waiting = count(*behind, "message waits", "messages wait");
            format!(
                "leaves {message} where it is, in partition {partition}: it would come for ever. {waiting} behind it."
            )
        }
        Event::Redriven(Redriven { message, partition, .. }) => {
            format!(
                "redrives {message} from the dead letters. It lies in partition {partition}, behind all others."
            )
        }
        Event::Rebalanced(change) => moved(change),
        Event::CutOff(cut) => {
            format!("loses its connection to the {} before the answer comes.", cut.port.name())
        }
        Event::Reconnected(to) => format!("has a new connection to the {}.", to.port.name()),
        Event::Tray(moved) => super::hand::on_tray(moved),
        Event::NothingThere => "looks for work: nothing there.".into(),
        Event::Unreachable { port } => format!("does not reach the {port}."),
        Event::Claimed { rows, leased } => super::outbox::given(rows, *leased),
        Event::Marked(Marked { state, rows }) => {
            format!("marks {} as {state}, in one statement.", count(rows.len() as u64, "row", "rows"))
        }
        Event::Looked { row, found: Some(found) } => match told(found) {
            told if told.is_empty() => format!("looks for {row}: it is there."),
            told => format!("looks for {row}, and finds {told}."),
        },
        Event::Looked { row, found: None } => format!("looks for {row}: not there."),
        Event::Called { .. }
        | Event::CallAnswered { .. }
        | Event::NoAnswer { .. }
        | Event::ConfirmLost { .. }
        | Event::KnownAlready { .. }
        | Event::Recalled { .. }
        | Event::Memorised { .. }
        | Event::Pruned(_) => call::of(entry),
        Event::Stored { row, effect, now, committed } => stored(row, *effect, now, *committed),
        _ => died(entry),
    }
}

/// The end of a process, and the start of the next one.
fn died(entry: &Entry) -> String {
    match &entry.event {
        Event::Vanished => {
            "is gone without a word: the database hears nothing, and keeps its locks until it notices.".into()
        }
        Event::CrashLooped { reason } => {
            format!("is in a crash loop. {reason} The lab stops killing it, so that the run can end.")
        }
        Event::Crashed => crashed(entry),
        Event::Restarted => "starts again, and knows only what is stored.".into(),
        other => other.name().into(),
    }
}

fn crashed(entry: &Entry) -> String {
    let step = entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or_default();
    let actor = entry.actor.as_deref().unwrap_or_default();
    let point = failure_point(actor, step).map_or("", |point| point.then);
    format!(
        "crashes {}: what it had committed stays, and all else is gone.{point}",
        lab::step::before(step, "can")
    )
}

/// One of the four points at which delivery can fail between database and consumer.
pub struct FailurePoint {
    /// What it is called.
    pub name: &'static str,
    /// What follows, as a sentence of its own.
    pub then: &'static str,
}

/// Who calls services and delivers no message: a coordinator ships a parcel, where a consumer ships what it was told of.
const COORDINATOR: &str = "coordinator";

/// The point at which delivery fails when this actor dies before this step.
pub fn failure_point(actor: &str, step: &str) -> Option<FailurePoint> {
    if actor.starts_with(COORDINATOR) {
        return None;
    }
    let (name, then) = match step {
        "publish" => ("the send", ""),
        "mark" | "advance" => ("the send's acknowledgement", " The message will be sent again."),
        "remember" | "ship" => {
            ("the delivery", " Unless it was acknowledged before, the message comes again.")
        }
        "ack" => ("the consumer's acknowledgement", " The message will be handed out again."),
        _ => return None,
    };
    Some(FailurePoint { name, then })
}

/// Goods are left; money and plain values are just there.
fn left(row: &RowRef) -> &'static str {
    if row.table == ACCOUNTS || row.table == TEST { "" } else { " left" }
}

fn read(row: &RowRef, found: Option<&Counter>, locking: bool) -> String {
    let how = if locking { "reads and locks" } else { "reads" };
    let found = match found {
        Some(found) => {
            format!("{}{}{}", found.amount, left(row), writer("last written by", &found.last_op))
        }
        None if locking => "it is not there, or somebody else has it locked".to_owned(),
        None => "nothing there".to_owned(),
    };
    format!("{how} {row}: {found}.")
}

/// Whose write it was; nothing where nobody has written yet.
fn writer(how: &str, operation: &str) -> String {
    if operation == SETUP { String::new() } else { format!(", {how} {}", whose(operation)) }
}

/// Whose operation it is, as far as its name tells: it has the number of its actor, and nobody has seen its own.
fn whose(operation: &str) -> String {
    let first = operation.split('.').next().unwrap_or_default();
    let mut named =
        OPERATIONS.iter().filter_map(|(name, role)| Some([role, first.strip_prefix(name)?].concat()));
    named.next().unwrap_or_else(|| operation.to_owned())
}

/// Whether these are accounts, whose records are not called sales.
fn accounts(rows: &[CounterRow]) -> bool {
    rows.first().is_some_and(|row| row.row.table == ACCOUNTS)
}

fn stored(row: &RowRef, effect: Effect, now: &Fields, committed: bool) -> String {
    let when = if committed { "" } else { ", not committed yet" };
    let key = &row.key;
    let state = if let Some(Value::Text(state)) = now.get("state") { state.as_str() } else { "" };
    match (row.table.as_str(), effect, state) {
        (OUTBOX, Effect::Inserted, _) => {
            return format!("puts {key} into the outbox: it is to be sent{when}.");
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
            return format!("writes into the log what comes next for {key}: {next}.");
        }
        (SAGAS, Effect::Inserted | Effect::Updated, _) => {
            return format!("closes {key} in the log: {state}.");
        }
        (INBOX, Effect::Inserted, _) => {
            return format!("remembers in the inbox that it has handled {key}{when}.");
        }
        (INBOX, Effect::Unchanged, _) => {
            return format!("finds {key} in the inbox: it was remembered before.");
        }
        _ => {}
    }
    match effect {
        Effect::Inserted => format!("writes {row}: {}{when}.", told(now)),
        Effect::Updated => format!("overwrites {row}: {}{when}.", told(now)),
        Effect::Removed => format!("takes {row} out{when}."),
        Effect::Unchanged => {
            format!("changes nothing in {row}: its statement leaves what is there as it is.")
        }
    }
}

/// What the tables hold: row by row where there are few, else by their number.
fn tables(records: &[Record]) -> String {
    if records.len() <= RECORDS_TOLD {
        let rows: Vec<String> =
            records.iter().map(|record| format!("{}: {}", record.row, told(&record.fields))).collect();
        // Of some rows nothing but their being there is said.
        return rows.join("; ").replace(": ;", ";").trim_end_matches(": ").to_owned();
    }
    // A final read lists table after table.
    let tables = records.chunk_by(|one, other| one.row.table == other.row.table);
    let counts: Vec<String> = tables
        .map(|rows| {
            // A service keeps the row of what it has taken back.
            let undone = rows.iter().filter(|row| row.text("state") == CANCELLED).count();
            let undone = if undone > 0 { format!(" ({undone} {CANCELLED})") } else { String::new() };
            format!("{} has {}{undone}", rows[0].row.table, count(rows.len() as u64, "row", "rows"))
        })
        .collect();
    counts.join(", ")
}
