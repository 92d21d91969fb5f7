//! Recounts an explanation's numbers independently: by event names in JSON, and by searching the whole journal for whatever
//! depends on other entries.

use std::collections::HashSet;

use model::explanation::Counted;
use model::journal::event::{Entry, Event, FenceRaised, OutageTarget, Refusal, RowRef};
use serde_json::Value;

/// Whether a request is a retry.
fn is_retry(entry: &Value) -> bool {
    entry["event"]["request"]["body"]["attempt"].as_u64().is_some_and(|attempt| attempt > 1)
}

/// The tables of the services that a checkout calls.
const SERVICES: [&str; 3] = ["reservations", "payments", "parcels"];

/// Whether a lease was refused: because another client was ahead (`in_line`), or because its node had no majority.
fn is_lease_refused(entry: &Value, kind: &str, in_line: bool) -> bool {
    kind == "lease-refused" && entry["event"]["no_majority"].is_null() == in_line
}

/// Whether the database refused a statement for one of these reasons.
fn is_refused(event: &Value, refusals: &[&str]) -> bool {
    event["type"] == "engine-refused" && refusals.contains(&event["refusal"].as_str().unwrap_or_default())
}

/// Whether an event of a checkout is of the counted kind.
fn is_of_checkout(of: Counted, event: &Value) -> bool {
    let (kind, now) = (event["type"].as_str().unwrap_or_default(), &event["now"]);
    match of {
        Counted::Unanswered => {
            kind == "unreachable" && event["port"] != "broker" && event["port"] != "database"
        }
        Counted::Unresolved => kind == "stored" && now["status"] == "needs a person",
        _ => event["effect"] == "updated" && now["state"] == "cancelled" && now["previous_state"] == "taken",
    }
}

/// Whether the provider replayed a stored response.
fn is_replayed(entry: &Value, kind: &str) -> bool {
    kind == "call-answered" && entry["event"]["replayed"] == true
}

/// Whether the provider answered a consumer with 429 or 503.
fn is_provider_error(entry: &Value, _: &str) -> bool {
    let is_consumer = entry["actor"].as_str().is_some_and(|actor| actor.starts_with("consumer-"));
    is_consumer && [429, 503].iter().any(|status| entry["event"]["status"] == *status)
}

/// Whether a send failed, or a consumer skipped a message.
fn is_dropped_by_client(_: &Value, kind: &str) -> bool {
    ["send-failed", "skipped"].contains(&kind)
}

/// Whether a move was skipped because the broker keeps order inside a partition.
fn is_order_kept(entry: &Value, kind: &str) -> bool {
    let reason = entry["event"]["reason"].as_str().unwrap_or_default();
    kind == "departed" && reason.contains("keeps order inside a partition")
}

/// Whether a consumer looked an id up in the inbox and found it.
fn is_found_in_inbox(entry: &Value, kind: &str) -> bool {
    kind == "looked" && entry["event"]["row"]["table"] == "inbox" && !entry["event"]["found"].is_null()
}

/// Counts the entries that match a predicate, which also gets their event's type.
fn count(json: &[Value], is: &dyn Fn(&Value, &str) -> bool) -> u64 {
    json.iter().filter(|entry| is(entry, entry["event"]["type"].as_str().unwrap_or_default())).count() as u64
}

/// Counts the occurrences of one kind in a journal.
pub(crate) fn recount(of: Counted, entries: &[Entry]) -> u64 {
    let json: Vec<Value> = entries.iter().map(|entry| serde_json::to_value(entry).expect("JSON")).collect();
    let with = |is: &dyn Fn(&Value, &str) -> bool| count(&json, is);
    let table = |entry: &Value| entry["event"]["row"]["table"].as_str().unwrap_or_default().to_owned();
    let stored = |tables: &[&str], effect: &str, state: &str| {
        with(&|entry, kind| {
            let is_state = state.is_empty() || entry["event"]["now"]["state"] == state;
            kind == "stored"
                && entry["event"]["effect"] == effect
                && tables.contains(&table(entry).as_str())
                && is_state
        })
    };
    let refused = |refusals: &[&str]| with(&|entry, _| is_refused(&entry["event"], refusals));
    match of {
        Counted::Overlaps => overlaps(entries),
        Counted::AtOnce => at_once(entries),
        // For these, an explanation gives the first example and no number.
        Counted::Glances | Counted::KeptInOutbox | Counted::HeldInOutbox | Counted::RolledBack => 1,
        Counted::WaitedBehind | Counted::OneConsumer | Counted::KnownToRow | Counted::Gated => 1,
        Counted::TakenUp | Counted::KnownToService | Counted::TooLate | Counted::LookedFirst => 1,
        Counted::PassedOver => passed_over(entries),
        Counted::Overtaken => overtaken(entries),
        Counted::Doubled => doubled(entries),
        Counted::Waits => waits(entries),
        Counted::AskedAgain => with(&|entry, kind| kind == "called" && is_retry(entry)),
        Counted::Crashes => with(&|_, kind| kind == "crashed"),
        Counted::Departures => with(&|_, kind| kind == "departed"),
        Counted::Standstills => with(&|_, kind| kind == "paused"),
        Counted::Losses => with(&is_loss) + with(&is_dropped_by_client) + answers_cut_off(entries),
        Counted::Declined => stored(&SERVICES, "inserted", "declined"),
        Counted::NotThere => too_early(&json),
        Counted::GaveUp => with(&|entry, _| entry["event"]["outcome"]["reason"] == "gave-up"),
        Counted::Outages => with(&|_, kind| kind == "outage-began"),
        Counted::Rebalances => with(&|_, kind| kind == "rebalanced"),
        Counted::Conflicts => with(&|_, kind| kind == "conflict"),
        Counted::LeasesRefused => with(&|entry, kind| is_lease_refused(entry, kind, true)),
        Counted::NoMajority => with(&|entry, kind| is_lease_refused(entry, kind, false)),
        Counted::Fenced => with(&|entry, kind| {
            kind == "fenced" || kind == "fence-raised" && entry["event"]["found"].is_null()
        }),
        Counted::Guards => with(&|_, kind| kind == "insufficient"),
        Counted::Serialization => refused(&["serialization", "stale-snapshot"]),
        Counted::Busy => refused(&["busy", "lock-timeout", "timed-out"]),
        Counted::Deadlocks => refused(&["deadlock"]),
        Counted::Constraints => refused(&["constraint"]),
        Counted::KnownToInbox => stored(&["inbox"], "unchanged", "") + with(&is_found_in_inbox),
        Counted::KnownToMemory => with(&|entry, kind| kind == "recalled" && entry["event"]["known"] == true),
        Counted::KnownToBroker => with(&|_, kind| kind == "known-already"),
        Counted::KnownToProvider => with(&is_replayed),
        Counted::LeftAlone => {
            stored(&["order_view", "progress"], "unchanged", "") - newer_than_the_view(&json, |_| true)
        }
        Counted::TurnedAway => newer_than_the_view(&json, |is_early| !is_early),
        Counted::OrderKept => with(&is_order_kept),
        Counted::Buffered => stored(&["buffer"], "inserted", ""),
        Counted::GivenBack => with(&|_, kind| kind == "nacked"),
        Counted::DeadLettered => with(&|_, kind| kind == "dead-lettered"),
        Counted::Stuck => with(&|_, kind| kind == "stuck"),
        Counted::ProviderErrors => with(&is_provider_error),
        Counted::Heartbeats => with(&|_, kind| kind == "ack-extended"),
        Counted::OutOfSequence => with(&|_, kind| kind == "out-of-sequence"),
        Counted::InProgress => with(&|entry, _| entry["event"]["status"] == 409),
        Counted::CommitsRefused => with(&|_, kind| kind == "commit-refused"),
        Counted::Unresolved => unresolved(&json),
        Counted::Unanswered | Counted::TakenBack => with(&|entry, _| is_of_checkout(of, &entry["event"])),
    }
}

/// Counts the orders that need manual repair.
fn unresolved(json: &[Value]) -> u64 {
    let events = json.iter().map(|entry| &entry["event"]);
    let orders = events.filter(|event| is_of_checkout(Counted::Unresolved, event));
    orders.map(|event| event["row"]["key"].as_str()).collect::<HashSet<_>>().len() as u64
}

/// Counts the operations that were refused because their order did not exist yet.
fn too_early(json: &[Value]) -> u64 {
    let refused = json.iter().filter(|entry| entry["event"]["outcome"]["reason"] == "not-there");
    refused.map(|entry| entry["operation"].as_str()).collect::<HashSet<_>>().len() as u64
}

/// Counts the events that were skipped although the view had an older one. `counts` filters them by whether the event
/// came early, according to its source's versions.
fn newer_than_the_view(json: &[Value], counts: impl Fn(bool) -> bool) -> u64 {
    let is_view =
        |entry: &&Value| entry["event"]["type"] == "stored" && entry["event"]["row"]["table"] == "order_view";
    let is_left = |entry: &&Value| entry["event"]["effect"] == "unchanged";
    let numbers = |write: &Value| {
        let of_it = |entry: &&Value| {
            entry["event"]["type"] == "published" && entry["event"]["message"]["id"] == write["operation"]
        };
        let message = &json.iter().find(of_it)?["event"]["message"];
        let place = message["version"].as_u64()?;
        Some((place, message["body"]["source_version"].as_u64().unwrap_or(place)))
    };
    let is_newer = |left: &&Value| {
        let before = json.iter().filter(is_view).take_while(|entry| entry["seq"] != left["seq"]);
        let writes = before.filter(|entry| entry["event"]["row"] == left["event"]["row"] && !is_left(entry));
        let (shown_place, shown_version) = writes.last().and_then(numbers).unwrap_or_default();
        numbers(left)
            .is_some_and(|(place, version)| place > shown_place && counts(version > shown_version + 1))
    };
    json.iter().filter(is_view).filter(is_left).filter(is_newer).count() as u64
}

/// Counts the operations that began while another actor's operation on the same row was open.
fn at_once(entries: &[Entry]) -> u64 {
    let began = |entry: &&Entry| matches!(entry.event, Event::OperationBegan { .. });
    let rows = |entry: &Entry| match &entry.event {
        Event::OperationBegan { row, to, .. } => vec![Some(row.clone()), to.clone()],
        _ => Vec::new(),
    };
    let is_open = |of: &Entry, at: u64| {
        let ended = |entry: &Entry| matches!(entry.event, Event::OperationEnded { .. }) || began(&entry);
        !entries
            .iter()
            .any(|entry| entry.seq > of.seq && entry.seq < at && entry.actor == of.actor && ended(entry))
    };
    let meets = |entry: &&Entry| {
        entries.iter().filter(|other| other.seq < entry.seq && other.actor != entry.actor).filter(began).any(
            |other| {
                is_open(other, entry.seq)
                    && rows(other).into_iter().flatten().any(|row| rows(entry).contains(&Some(row)))
            },
        )
    };
    entries.iter().filter(began).filter(meets).count() as u64
}

/// Counts the steps that waited. Consecutive waits of one step count once.
fn waits(entries: &[Entry]) -> u64 {
    let is_wait = |entry: &&Entry| matches!(entry.event, Event::Blocked { .. } | Event::Queued { .. });
    let waits: Vec<&Entry> = entries.iter().filter(is_wait).collect();
    let is_new = |(place, entry): &(usize, &&Entry)| {
        let before = waits[..*place].iter().rev().find(|other| other.actor == entry.actor);
        before.is_none_or(|before| before.step != entry.step)
    };
    waits.iter().enumerate().filter(is_new).count() as u64
}

/// A delivery, and whether it came from the second topic, which a forwarder fills.
struct SeenDelivery<'a> {
    seq: u64,
    message: &'a model::journal::event::Message,
    is_second: bool,
}

fn deliveries(entries: &[Entry]) -> impl Iterator<Item = SeenDelivery<'_>> {
    let end = match entries.first().map(|entry| &entry.event) {
        Some(Event::Header(header)) => header.spec.setting("partitions") + 1,
        _ => 0,
    };
    entries.iter().filter_map(move |entry| match &entry.event {
        Event::Delivered { message, partition, .. } => {
            Some(SeenDelivery { seq: entry.seq, message, is_second: *partition > end })
        }
        _ => None,
    })
}

fn is_first(entries: &[Entry], delivery: &SeenDelivery<'_>) -> bool {
    let is_before = |other: SeenDelivery<'_>| {
        other.seq < delivery.seq
            && other.message.id == delivery.message.id
            && other.is_second == delivery.is_second
    };
    !deliveries(entries).any(is_before)
}

fn is_loss(entry: &Value, kind: &str) -> bool {
    ["ack-lost", "confirm-lost", "no-answer"].contains(&kind)
        || kind == "tray" && entry["event"]["act"] == "drop"
}

/// Counts the connections that broke before any outage of their target.
fn answers_cut_off(entries: &[Entry]) -> u64 {
    let is_out = |port: OutageTarget, at: u64| {
        entries.iter().any(|entry| {
            entry.seq < at && matches!(&entry.event, Event::OutageBegan(outage) if outage.port == port)
        })
    };
    let is_alone =
        |entry: &&Entry| matches!(&entry.event, Event::CutOff(cut) if !is_out(cut.port, entry.seq));
    entries.iter().filter(is_alone).count() as u64
}

fn doubled(entries: &[Entry]) -> u64 {
    deliveries(entries).filter(|delivery| !is_first(entries, delivery)).count() as u64
}

fn overtaken(entries: &[Entry]) -> u64 {
    let first = deliveries(entries).filter(|delivery| is_first(entries, delivery));
    let is_late = |late: &SeenDelivery<'_>| {
        deliveries(entries).any(|newer| {
            newer.seq < late.seq
                && newer.is_second == late.is_second
                && newer.message.key == late.message.key
                && newer.message.version > late.message.version
                && is_first(entries, &newer)
        })
    };
    first.filter(is_late).count() as u64
}

/// Whether an entry reads this row.
fn is_read(entry: &Entry, row: &RowRef) -> bool {
    match &entry.event {
        Event::OperationBegan { row: of, to, .. } => of == row || to.as_ref() == Some(row),
        Event::Read { row: of, found, .. } | Event::FenceRaised(FenceRaised { row: of, found, .. }) => {
            of == row && found.is_some()
        }
        Event::Found { rows, .. } => rows.iter().any(|found| found.row == *row),
        _ => false,
    }
}

/// Whether this entry makes its actor's earlier reads irrelevant.
fn is_end(entry: &Entry) -> bool {
    matches!(
        entry.event,
        Event::OperationBegan { .. }
            | Event::OperationEnded { .. }
            | Event::RolledBack
            | Event::Crashed
            | Event::CutOff(_)
    )
}

fn is_attempt(entry: &Entry, row: &RowRef) -> bool {
    match &entry.event {
        Event::Wrote { row: of, .. }
        | Event::Conflict { row: of, .. }
        | Event::Fenced { row: of, .. }
        | Event::Insufficient { row: of, .. } => of == row,
        Event::EngineRefused { refusal, .. } => !matches!(refusal, Refusal::Deadlock | Refusal::LockTimeout),
        _ => false,
    }
}

/// Counts the attempts to write a row that another actor had written since the read.
fn overlaps(entries: &[Entry]) -> u64 {
    let rows: Vec<&RowRef> = entries
        .iter()
        .flat_map(|entry| match &entry.event {
            Event::Setup { rows } => rows.iter().map(|row| &row.row).collect(),
            Event::Wrote { row, .. } => vec![row],
            _ => Vec::new(),
        })
        .collect::<std::collections::BTreeSet<_>>()
        .into_iter()
        .collect();
    let met = |place: usize, entry: &Entry| {
        rows.iter().any(|row| is_attempt(entry, row) && has_met(entries, place, row))
    };
    entries.iter().enumerate().filter(|(place, entry)| met(*place, entry)).count() as u64
}

fn has_met(entries: &[Entry], place: usize, row: &RowRef) -> bool {
    let actor = &entries[place].actor;
    let mut written = false;
    for entry in entries[..place].iter().rev() {
        if entry.actor == *actor {
            if is_read(entry, row) && entry.operation == entries[place].operation {
                return written;
            }
            if is_end(entry) || is_attempt(entry, row) || entry.operation != entries[place].operation {
                return written
                    && is_attempt(entry, row)
                    && !matches!(entry.event, Event::Wrote { .. })
                    && has_read(entries, entry.seq, actor.as_deref(), row);
            }
        } else if matches!(&entry.event, Event::Wrote { row: of, .. } if of == row) {
            written |= !is_rolled_back(entry, &entries[..place]);
        }
    }
    false
}

/// Whether the database rolled this write back within these entries.
fn is_rolled_back(write: &Entry, entries: &[Entry]) -> bool {
    let own = entries.iter().filter(|entry| entry.seq > write.seq && entry.actor == write.actor);
    let mut ends = own.filter_map(|entry| match &entry.event {
        Event::Committed => Some(false),
        Event::RolledBack | Event::Crashed | Event::EngineRefused { .. } => Some(true),
        // If the connection broke at the commit, the outcome is unknown.
        Event::CutOff(cut) if cut.port == OutageTarget::Database => {
            entry.step.as_deref().is_none_or(|step| !step.starts_with("commit")).then_some(true)
        }
        _ => None,
    });
    matches!(write.event, Event::Wrote { committed: false, .. }) && ends.next() == Some(true)
}

/// Whether a read precedes a failed attempt.
fn has_read(entries: &[Entry], before: u64, actor: Option<&str>, row: &RowRef) -> bool {
    let own = entries.iter().rev().filter(|entry| entry.seq < before && entry.actor.as_deref() == actor);
    own.take_while(|entry| !is_end(entry) || is_read(entry, row)).any(|entry| is_read(entry, row))
}

/// Counts the locking reads of a unit while another actor held another unit of the same product.
fn passed_over(entries: &[Entry]) -> u64 {
    let Some(Event::Setup { rows }) =
        entries.iter().map(|entry| &entry.event).find(|event| matches!(event, Event::Setup { .. }))
    else {
        return 0;
    };
    let product = |row: &RowRef| {
        rows.iter()
            .find(|found| found.row == *row && row.table != "accounts")
            .and_then(|found| found.unit_of.clone())
    };
    let locks = |entry: &Entry| match &entry.event {
        Event::Read { row, found: Some(_), locking: true } => Some(row.clone()),
        _ => None,
    };
    let lets_go = |entry: &Entry, row: &RowRef| {
        is_end(entry) || matches!(&entry.event, Event::Wrote { row: of, .. } if of == row)
    };
    let holds = |held: &Entry, row: &RowRef, until: u64| {
        let later = entries.iter().filter(|entry| entry.seq > held.seq && entry.seq < until);
        !later.clone().any(|entry| entry.actor == held.actor && lets_go(entry, row))
    };
    let is_passing = |entry: &&Entry| {
        let Some(row) = locks(entry) else { return false };
        let Some(of) = product(&row) else { return false };
        entries.iter().filter(|held| held.seq < entry.seq && held.actor != entry.actor).any(|held| {
            locks(held).is_some_and(|other| {
                other != row && product(&other).as_ref() == Some(&of) && holds(held, &other, entry.seq)
            })
        })
    };
    entries.iter().filter(is_passing).count() as u64
}
