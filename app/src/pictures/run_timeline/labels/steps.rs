//! Labels the entries of a journal for the timeline.

use model::journal::event::{
    Basis, Effect, Entry, Event, Fields, IN_PROGRESS, InFlightAction, OperationKind, OutageMode, Outcome,
    Refusal, RowRef,
};
use model::journal::manual::InFlightActionKind;
use model::spec::names::{
    BUFFER, CANCELLED, CONFIRMED, DECLINED, INBOX, LEDGER, ORDERS, OUTBOX, PARCELS, PAYMENTS, RESERVATIONS,
    SAGAS, SHIPMENTS, SOURCE, STAMP, STOCK, TAKEN, TEST, VIEW,
};

use super::{Label, Run, levels, number, step_name, text};
use crate::ui::units::count;

/// A shorter delay is far from any timeout, and is not named.
const DELAY_US_MIN: u64 = 200_000;
/// The table of a service's idempotency keys.
const REQUESTS: &str = "requests";

/// Returns `None` for an entry that is no step of the explanation, such as think time.
pub(crate) fn label(run: &Run<'_>, entry: &Entry) -> Option<Label> {
    [of_database, of_lease, of_message, of_call, of_fault].into_iter().find_map(|label| label(run, entry))
}

/// The version or the token that a write carries.
pub(super) fn condition(run: &Run<'_>, write: &Entry) -> String {
    let token = run.fencing_token(write).map(|token| format!("with token {token}"));
    token
        .or_else(|| Run::required_version(write).map(|version| format!("if version {version}")))
        .unwrap_or_default()
}

fn of_database(run: &Run<'_>, entry: &Entry) -> Option<Label> {
    let value = |verb: &str, row: &RowRef, amount: i64| match run.row_name(row) {
        Some(name) => format!("{verb} {name}\u{a0}=\u{a0}{amount}"),
        None => format!("{verb} {amount}"),
    };
    Some(match &entry.event {
        Event::TransactionBegan { .. } if run.takes_write_lock(entry) => Label::new("locks", ""),
        Event::TransactionBegan { .. } => Label::new("begins", ""),
        Event::Locked { .. } => Label::new("locks", ""),
        Event::Read { found: None, .. } => Label::new("finds", "no row"),
        Event::Read { row, found: Some(found), locking } => {
            let version =
                if run.checks_versions { format!("version {}", found.version) } else { String::new() };
            Label::new(value("reads", row, found.amount), version).or_note(if *locking {
                "under lock"
            } else {
                ""
            })
        }
        Event::Found { rows, .. } => Label::new("finds", count(rows.len() as u64, "row", "rows")),
        Event::Wrote { row, now, basis: Basis::Statement, .. } if row.table == STOCK => {
            Label::new("subtracts,", format!("leaving {}", now.amount))
        }
        Event::Wrote { row, now, overwrote, .. } if row.table == TEST && overwrote.is_empty() => {
            Label::new(value("inserts", row, now.amount), "")
        }
        Event::Wrote { row, now, .. } => Label::new(value("writes", row, now.amount), condition(run, entry)),
        Event::Conflict { .. } => Label::new("conflict", "0 rows changed"),
        Event::Insufficient { .. } => Label::new("too few left", "0 rows changed"),
        Event::EngineRefused { refusal, code } => Label::new(format!("error {code}"), reason(*refusal)),
        Event::Blocked { .. } | Event::Queued { .. } => Label::new("waits", "for the lock"),
        Event::Committed => Label::new("commits", ""),
        Event::RolledBack => Label::new("rolls back", ""),
        Event::OperationEnded { outcome: Outcome::Unknown(_) } => return None,
        Event::OperationEnded { outcome } => match OperationKind::of(entry.operation.as_deref()) {
            OperationKind::Transfer if *outcome == Outcome::Done => return None,
            kind @ (OperationKind::Goods | OperationKind::Transfer) => {
                Label::new("is told", format!("\u{201c}{}\u{201d}", outcome.words(kind)))
            }
            OperationKind::Order | OperationKind::Change => return None,
        },
        Event::Stored { row, effect: Effect::Unchanged, .. } => unchanged(run, entry, row),
        Event::Stored { row, effect, now, .. } => stored(run, entry, row, *effect, now),
        Event::Looked { row, found } => looked(run, row, found.as_ref()),
        Event::Claimed { rows, .. } => {
            let first = rows.first()?;
            let numbers = Vec::from_iter(rows.iter().map(|record| run.key_number(&record.row.key)));
            match first.row.table.as_str() {
                SAGAS => Label::new("reads log:", first.text("next")),
                table => Label::new(format!("reads {table}"), numbers.join(" ").trim()),
            }
        }
        Event::Marked(marked) => Label::new("marks", marked.state.as_str()),
        Event::Pruned(pruned) => Label::new("deletes", count(pruned.rows.len() as u64, "old ID", "old IDs")),
        _ => return None,
    })
}

fn reason(refusal: Refusal) -> &'static str {
    match refusal {
        Refusal::Busy => "locked",
        Refusal::StaleSnapshot => "stale snapshot",
        Refusal::Serialization => "aborted",
        Refusal::Deadlock => "deadlock",
        Refusal::LockTimeout | Refusal::TimedOut => "timeout",
        Refusal::Constraint | Refusal::Duplicate => "constraint",
        Refusal::SlotGone | Refusal::SlotThere => "",
    }
}

fn unchanged(run: &Run<'_>, entry: &Entry, row: &RowRef) -> Label {
    let has_charged =
        || run.before(entry).find(|last| last.step.is_some()).is_some_and(|last| step_name(last) == "charge");
    match row.table.as_str() {
        INBOX if has_charged() => Label::new("finds ID", "too late"),
        INBOX => Label::new("knows ID:", "skips"),
        REQUESTS => Label::new("knows", "the key"),
        VIEW => Label::new("view refuses", run.message_in_hand(entry)),
        table => Label::new(if table == PAYMENTS { "payment" } else { table }, "unchanged"),
    }
}

fn stored(run: &Run<'_>, entry: &Entry, row: &RowRef, effect: Effect, now: &Fields) -> Label {
    let numbered = |head: &str| Label::new(format!("{head} {}", run.key_number(&row.key)).trim_end(), "");
    let of_order = |head: &str, note: &str| numbered(head).or_note(note);
    let event = || run.versioned(text(now, "status"), number(now, "version"), number(now, STAMP));
    let is_undo = run.undone_by(entry).is_some();
    match (row.table.as_str(), text(now, "state")) {
        (table, _) if effect == Effect::Removed => Label::new("deletes from", table),
        (VIEW, _) if run.has_deltas() => Label::new("adds 1", format!("for {}", text(now, "status"))),
        (VIEW, _) => Label::new("writes", format!("{} {}", run.key_number(&row.key), event()).trim_start()),
        (BUFFER, _) => Label::new("stores it in", "buffer table"),
        (INBOX, _) => Label::new("saves ID", ""),
        (REQUESTS, _) => Label::new("saves key", ""),
        (LEDGER, _) => numbered("charges"),
        (SHIPMENTS, _) | (PARCELS, TAKEN) => numbered("ships"),
        (OUTBOX, _) if effect == Effect::Inserted => numbered("saves event"),
        (OUTBOX, state) => Label::new("marks", state),
        (ORDERS, _) => match text(now, "status") {
            CANCELLED => of_order("cancels", "the order"),
            CONFIRMED => of_order("confirms", "the order"),
            "placed" => numbered("saves order"),
            status => of_order("order", status),
        },
        (SAGAS, _) => Label::new("logs", text(now, "next")),
        (RESERVATIONS, TAKEN) => of_order("reserves", "the goods"),
        (PAYMENTS, TAKEN) => of_order("charges", "the customer"),
        (RESERVATIONS, CANCELLED) if is_undo => of_order("releases", "the goods"),
        (PAYMENTS, CANCELLED) if is_undo => of_order("refunds", "the customer"),
        (PARCELS, DECLINED) => of_order("parcel", "rejected"),
        (table, DECLINED) => of_order(levels::table(table), DECLINED),
        (table, CANCELLED) => of_order("cancels", levels::table(table)),
        (table, _) => Label::new("writes", table),
    }
}

fn looked(run: &Run<'_>, row: &RowRef, found: Option<&Fields>) -> Label {
    match (row.table.as_str(), found) {
        (SOURCE, Some(fields)) => Label::new("fetches", text(fields, "status")),
        (VIEW, _) => Label::new("reads view:", levels::order(run, found)),
        (INBOX, Some(_)) => Label::new("knows ID", ""),
        (REQUESTS, None) => Label::new("key is new", ""),
        (INBOX, None) => Label::new("ID is new", ""),
        (table @ (RESERVATIONS | PAYMENTS | PARCELS), _) if run.header.spec.scenario == "checkout" => {
            let state = found.map_or("", |fields| text(fields, "state"));
            Label::new(format!("sees {}:", levels::table(table)), levels::service(table, state, false))
        }
        (table, Some(_)) => Label::new("found in", table),
        (table, None) => Label::new("not in", table),
    }
}

fn of_lease(run: &Run<'_>, entry: &Entry) -> Option<Label> {
    Some(match &entry.event {
        Event::LeaseGranted { token, .. } if run.has_fences() => {
            Label::new("gets lease", format!("token {token}"))
        }
        Event::LeaseGranted { .. } => Label::new("gets", "lease"),
        Event::LeaseRefused { no_majority: Some(node), .. } => {
            Label::new(format!("node {node} has"), "no majority")
        }
        Event::LeaseRefused { .. } => Label::new("lease", "refused"),
        Event::LeaseReleased(released) => match &released.freed {
            Some(freed) => Label::new("frees lease", format!("of {}", freed.holder)),
            None => Label::new("releases", if released.was_held { "" } else { "nothing" }),
        },
        Event::FenceRaised(raised) => match &raised.found {
            Some(found) => {
                Label::new(format!("sets token {}", raised.token), format!("reads {}", found.amount))
            }
            None => Label::new(format!("token {}", raised.token), "rejected"),
        },
        Event::Fenced { token, .. } => Label::new("write rejected:", format!("token {token} is old")),
        _ => return None,
    })
}

fn of_message(run: &Run<'_>, entry: &Entry) -> Option<Label> {
    let about = |head: &str, id: &str| Label::new(head, run.message_name(id));
    Some(match &entry.event {
        Event::Published { message, .. } if run.was_published(entry, &message.id) => {
            about("resends", &message.id)
        }
        Event::Published { message, .. } => about("sends", &message.id),
        Event::Delivered { message, .. } if run.is_redelivery(entry) => {
            about("receives again", &message.id).or_note(&delay(run, entry))
        }
        Event::Delivered { message, .. } => about("receives", &message.id),
        Event::Acked { .. } => match entry.committed_offset() {
            Some(offset) => Label::new("commits", format!("offset {offset}")),
            None => Label::new("acks", ""),
        },
        Event::Nacked { message, .. } if step_name(entry) == "seek" => about("fails, seeks to", message),
        Event::Nacked { message, .. } => about("rejects", message),
        Event::Skipped { message, .. } => about("fails on", message),
        Event::CommittedPast { message, .. } => about("never retries", message),
        Event::DeadLettered(dead) => about("dead-letters", &dead.message),
        Event::Redriven(redriven) => about("redrives", &redriven.message),
        Event::Stuck(stuck) => Label::new("stuck, with", format!("{} behind it", stuck.behind)),
        Event::KnownAlready { .. } => Label::new("broker drops", "the copy"),
        Event::OutOfSequence { message, .. } => about("broker refuses", message),
        Event::AckExtended { .. } => Label::new("heartbeat", ""),
        Event::CommitRefused { .. } => Label::new("offset commit", "refused"),
        Event::Rebalanced(rebalanced) => Label::new("partition goes", format!("to {}", rebalanced.to)),
        Event::Recalled { known, .. } => Label::new(if *known { "knows ID" } else { "ID is new" }, ""),
        Event::Memorised { .. } => Label::new("caches ID", ""),
        Event::NothingThere => Label::new("finds", "nothing"),
        _ => return None,
    })
}

fn of_call(run: &Run<'_>, entry: &Entry) -> Option<Label> {
    Some(match &entry.event {
        Event::Called { request, to } => {
            let key =
                request.key.as_ref().and_then(|key| run.key_name(key)).map(|name| format!("key\u{a0}{name}"));
            match (to, key) {
                (Some(_), key) => {
                    Label::new("orders", key.map(|key| format!("with {key}")).unwrap_or_default())
                }
                (None, Some(key)) => Label::new("calls with", key),
                (None, None) => Label::new("calls", "provider"),
            }
        }
        Event::CallAnswered { status, replayed: true, .. } => {
            Label::new(format!("gets {status}"), "replayed")
        }
        Event::CallAnswered { status: IN_PROGRESS, .. } => {
            Label::new(format!("gets {IN_PROGRESS}"), "in progress")
        }
        Event::CallAnswered { status, .. } => Label::new(format!("gets {status}"), delay(run, entry)),
        _ => return None,
    })
}

fn of_fault(run: &Run<'_>, entry: &Entry) -> Option<Label> {
    Some(match &entry.event {
        Event::Crashed => match step_name(entry) {
            "" => Label::new("crashes", ""),
            "remember" => Label::new("crashes", "before saving ID"),
            "publish" => Label::new("crashes", "before send"),
            "pay" => Label::new("crashes", "before charge"),
            "return" => Label::new("crashes", "before reply"),
            step => Label::new("crashes", format!("before {step}")),
        },
        Event::Vanished => Label::new("machine", "goes down"),
        Event::InFlight(action) => in_flight(run, action),
        Event::Paused { .. } if run.was_announced(entry) => Label::new("resumes", ""),
        Event::Paused { .. } if outlasts_lease(run, entry) => Label::new("pauses", "past its lease"),
        Event::Paused { for_us } | Event::PauseBegan { for_us } => {
            Label::new("pauses", format!("for {} ms", for_us / 1_000))
        }
        Event::Restarted => {
            let knows_the_rest = run.verdict.is_some() && !run.is_excerpt;
            let is_last = knows_the_rest && run.later(entry).all(|other| other.actor != entry.actor);
            Label::new("restarts", if is_last { "and does nothing" } else { "" })
        }
        Event::AckLost { .. } => Label::new("ack lost", ""),
        Event::ConfirmLost { .. } => Label::new("confirm", "lost"),
        Event::SendFailed { message } => Label::new("fails to send", run.message_name(message)),
        Event::NoAnswer(_) => Label::new("no", "reply"),
        Event::Unreachable { port } => Label::new("cannot reach", port),
        Event::CutOff(_) => Label::new("connection", "lost"),
        Event::OutageBegan(outage) if outage.manner == OutageMode::Stall && outage.port.node().is_none() => {
            Label::new("stalls", "")
        }
        Event::OutageBegan(_) => Label::new("cut off", ""),
        Event::OutageEnded(_) => Label::new("is back", ""),
        _ => return None,
    })
}

/// What the network does to a message.
fn in_flight(run: &Run<'_>, action: &InFlightAction) -> Label {
    let name = run.message_name(&action.message);
    let name = if name.is_empty() { "the message".to_owned() } else { name };
    let verb = match action.act {
        InFlightActionKind::Hold => "delays",
        InFlightActionKind::Release => "releases",
        InFlightActionKind::Put => "reorders",
        InFlightActionKind::Double => "duplicates",
        InFlightActionKind::Drop => "drops",
        InFlightActionKind::LoseAck => "will drop ack of",
        InFlightActionKind::Redrive => "redrives",
    };
    Label::new(verb, name)
}

/// Names a delay that is long enough to matter, to the nearest 10 ms.
fn delay(run: &Run<'_>, entry: &Entry) -> String {
    let delay_us = run.delay_us(entry).filter(|delay_us| *delay_us >= DELAY_US_MIN);
    delay_us.map(|delay_us| format!("after {} ms", (delay_us + 5_000) / 10_000 * 10)).unwrap_or_default()
}

fn outlasts_lease(run: &Run<'_>, pause: &Entry) -> bool {
    let latest = run
        .before(pause)
        .find(|entry| matches!(entry.event, Event::LeaseGranted { .. } | Event::LeaseReleased(_)));
    latest.is_some_and(
        |entry| matches!(entry.event, Event::LeaseGranted { until_us: Some(end), .. } if end <= pause.at_us),
    )
}
