//! Names the mechanism behind the steps of a cause, where the journal proves it.

use super::steps::previous_write;
use super::{CauseContext, repeats};
use crate::checks::{
    final_view_correct, joint_limit_kept, no_event_lost, order_kept_per_key, outbox_drained,
    view_never_goes_back,
};
use crate::explanation::phrases::{
    actor_of, compares_stamps, fetched, field, message, number, operation, read, stored, wrote,
};
use crate::explanation::{held_back_rows, leases};
use crate::journal::event::{Effect, Entry, Event, Message};
use crate::spec::names::{
    EVENT, INBOX, ORDERS, OUTBOX, PLACE, PROGRESS, SHIPMENTS, STAMP, STEPS, VIEW, WAITS,
};
use crate::spec::settings;

/// The most remarks on one cause.
const REMARKS_MAX: usize = 2;

/// Returns the remarks that apply to these steps. Each function below returns its remark if the journal shows that
/// case.
pub(super) fn of<'a>(run: CauseContext<'a>, invariant: &str, steps: &[&'a Entry]) -> Vec<String> {
    let is_unsent = [no_event_lost::CHECK.name, outbox_drained::CHECK.name].contains(&invariant);
    let is_of_view = [final_view_correct::CHECK.name, view_never_goes_back::CHECK.name].contains(&invariant);
    let remarks = [
        unprotected_writer(run, steps),
        steps.iter().find_map(|step| leases::freed(step)).map(|_| leases::NO_OWNER_CHECK.to_owned()),
        stale_fetch(run, steps).filter(|_| is_of_view),
        transaction_order(run, steps).filter(|_| invariant == order_kept_per_key::CHECK.name),
        misleading_order(run, steps),
        different_partitions(run, steps),
        retry_behind(run, steps),
        cumulative_offset(steps),
        refused_commit(run, steps),
        skipped_by_id(run, steps).filter(|_| is_unsent),
        write_skew(run, steps).filter(|_| invariant == joint_limit_kept::CHECK.name),
        ineffective_lock(steps),
        call_outside_transaction(run, steps),
        expired_id(run, steps),
    ];
    remarks.into_iter().flatten().take(REMARKS_MAX).collect()
}

/// Whether the run's strategy uses a parameter of its scenario.
fn uses(run: CauseContext<'_>, setting: &str) -> bool {
    let card = run.catalog.strategy(&run.spec.scenario, &run.spec.strategy);
    run.spec.workload.contains_key(setting)
        && card.is_some_and(|card| card.unused.iter().all(|unused| unused != setting))
}

fn unprotected_writer(run: CauseContext<'_>, steps: &[&Entry]) -> Option<String> {
    let outsider = run.outsider?;
    // A view goes wrong by its last write, regardless of who made the one before.
    let is_superseded = |step: &Entry| {
        stored(step).is_some_and(|it| it.row.table == VIEW)
            && steps.iter().any(|later| later.seq > step.seq && repeats::is_effect(later))
    };
    let writes = |step: &&&Entry| repeats::is_effect(step) || stored(step).is_some();
    steps.iter().filter(writes).find(|step| step.actor.as_ref() == Some(outsider) && !is_superseded(step))?;
    Some(format!("{outsider} is an unprotected writer: it bypasses the strategy."))
}

/// Two handlers fetched the same order, and the one with the older response wrote last.
fn stale_fetch<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let writes: Vec<_> =
        steps.iter().filter_map(|step| Some((*step, run.excerpt.fetch_for(step)?))).collect();
    let position = |fetch: &Entry| number(fetched(fetch)?.1, STEPS);
    let [(_, one), (_, other)] = writes[..] else { return None };
    (one.actor != other.actor && position(one) != position(other)).then(|| {
        "No lock covered the fetch and the write, so the older response was written last.".to_owned()
    })
}

/// A relay that reads by transaction id published two events of one order against their revisions.
fn transaction_order(run: CauseContext<'_>, steps: &[&Entry]) -> Option<String> {
    run.excerpt.all().find(|entry| held_back_rows::reads_below_xmin(entry))?;
    let is_published = |entry: &&Entry| matches!(entry.event, Event::Published { .. });
    let first = |id: String| run.excerpt.all().filter(is_published).find(|entry| operation(entry) == id);
    let shipments = steps.iter().filter_map(|step| stored(step)).filter(|it| it.row.table == SHIPMENTS);
    let sent: Vec<&Entry> = shipments.filter_map(|it| first(field(it.now, EVENT)?)).collect();
    let [newer, older] = sent[..] else { return None };
    (newer.seq < older.seq).then(|| {
        "The relay sorts by transaction id, which is assigned at the first write and not at the commit."
            .to_owned()
    })
}

/// Returns the delivery behind a step, with its message.
fn delivered<'a>(run: CauseContext<'a>, step: &'a Entry) -> Option<(&'a Entry, &'a Message)> {
    let delivery = run.excerpt.delivery_for(step)?;
    Some((delivery, message(delivery)?))
}

/// The timestamps or versions that a write compared do not match the real order of two events.
fn misleading_order<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let is_guarded =
        |step: &&&Entry| stored(step).is_some_and(|it| [VIEW, PROGRESS].contains(&it.row.table.as_str()));
    steps.iter().rev().filter(is_guarded).find_map(|write| {
        let mut pair = [delivered(run, previous_write(run, write)?)?, delivered(run, write)?];
        pair.sort_by_key(|(_, message)| message.version);
        let [(first, older), (second, newer)] = pair;
        let cited = format!("[{}] [{}]", first.seq, second.seq);
        if older.id == newer.id {
            return None;
        }
        if compares_stamps(write) {
            let (early, late) = (older.number(STAMP), newer.number(STAMP));
            return match early.cmp(&late) {
                std::cmp::Ordering::Less => None,
                std::cmp::Ordering::Equal => Some(format!("The two timestamps are equal: {early} {cited}.")),
                std::cmp::Ordering::Greater => Some(format!(
                    "The newer event has the earlier timestamp: {late} against {early} {cited}."
                )),
            };
        }
        let (early, late) = (older.source_version(), newer.source_version());
        if older.version == newer.version {
            return Some(format!("{} and {} both carry version {early} {cited}.", older.id, newer.id));
        }
        (late <= early).then(|| {
            format!(
                "The source restarted its numbering, so version {late} came after version {early} {cited}."
            )
        })
    })
}

/// Two events of one key took effect out of order, and came from different partitions.
fn different_partitions<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let effects = steps.iter().filter(|step| stored(step).is_some());
    let all: Vec<_> = effects.filter_map(|step| delivered(run, step)).collect();
    let [.., (first, newer), (second, older)] = all[..] else { return None };
    let partition = |delivery: &Entry| match delivery.event {
        Event::Delivered { partition, .. } => Some(partition),
        _ => None,
    };
    (newer.key == older.key && newer.version > older.version && partition(first) != partition(second)).then(
        || {
            format!(
                "The two events were in different partitions [{}] [{}], so nothing ordered them.",
                first.seq, second.seq
            )
        },
    )
}

/// The retry of a failed send was stored behind a later event of its key.
fn retry_behind(run: CauseContext<'_>, steps: &[&Entry]) -> Option<String> {
    steps.iter().find_map(|failed| {
        let Event::SendFailed { message: id } = &failed.event else { return None };
        let sent = || {
            let later = run.excerpt.between(failed.seq, u64::MAX);
            later
                .filter(|entry| entry.actor == failed.actor)
                .filter_map(|entry| Some((entry.seq, message(entry)?)))
        };
        let (retried, own) = sent().find(|(_, message)| message.id == *id)?;
        let (ahead, newer) = sent().find(|(_, other)| other.key == own.key && other.version > own.version)?;
        (ahead < retried).then(|| {
            format!(
                "{} was already in flight [{ahead}], so the retry was stored behind it [{retried}].",
                newer.id
            )
        })
    })
}

/// A consumer that commits offsets expected a skipped message to be redelivered.
fn cumulative_offset(steps: &[&Entry]) -> Option<String> {
    let has = |is_match: fn(&Event) -> bool| steps.iter().any(|step| is_match(&step.event));
    if has(|event| matches!(event, Event::CommittedPast { .. })) {
        return Some("An offset commit covers every earlier event of its partition.".to_owned());
    }
    has(|event| matches!(event, Event::Skipped { .. }))
        .then(|| "An uncommitted event is redelivered only after a restart or a rebalance.".to_owned())
}

/// The broker refused the commit that followed one of the writes.
fn refused_commit<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let refusal = steps.iter().filter(|step| repeats::is_effect(step)).find_map(|write| {
        let mut later = run.excerpt.between(write.seq, u64::MAX);
        let next = later.find(|next| next.actor == write.actor && next.step.is_some())?;
        matches!(next.event, Event::CommitRefused { .. }).then_some(next)
    })?;
    Some(format!(
        "The broker refused {}'s offset commit [{}], but that does not undo its write.",
        actor_of(refusal),
        refusal.seq
    ))
}

/// A relay that polls by id had already sent an id at least as high as that of the unsent row.
fn skipped_by_id(run: CauseContext<'_>, steps: &[&Entry]) -> Option<String> {
    let id = steps.iter().filter_map(|step| stored(step)).rev().find_map(|record| {
        match record.row.table.as_str() {
            ORDERS => field(record.now, EVENT),
            OUTBOX if record.effect == Effect::Inserted => Some(record.row.key.to_string()),
            _ => None,
        }
    });
    let id = id.filter(|_| uses(run, settings::NUMBERS_AGAIN))?;
    let is_repair = |entry: &&Entry| {
        stored(entry).is_some_and(|it| {
            it.row.key == id
                && it.effect == Effect::Updated
                && field(it.now, "state").as_deref() == Some(WAITS)
        })
    };
    if let Some(repair) = run.excerpt.all().find(is_repair) {
        return Some(format!(
            "The row was repaired [{}], but the relay polls only for higher ids.",
            repair.seq
        ));
    }
    let rows = || {
        let inserts = run.excerpt.all().filter_map(stored);
        inserts.filter(|record| record.row.table == OUTBOX && record.effect == Effect::Inserted)
    };
    let own = number(rows().find(|record| record.row.key == id)?.now, PLACE)?;
    let is_sent = |key: &str| run.excerpt.all().filter_map(message).any(|message| message.id == key);
    let passed = rows().find(|other| number(other.now, PLACE) >= Some(own) && is_sent(&other.row.key))?;
    let had =
        if number(passed.now, PLACE) == Some(own) { "reused an id already sent" } else { "has a lower one" };
    Some(format!("The relay polls only for ids above the last one sent, and this row {had}."))
}

/// Two transactions each read the row that the other one wrote, and missed that write.
fn write_skew<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let missed = |reader: &'a Entry, write: &'a Entry| {
        let row = wrote(write)?.row;
        let is_match = |entry: &&Entry| {
            entry.operation == reader.operation && read(entry).is_some_and(|(of, _)| of == row)
        };
        let row_read = run.excerpt.own_before(reader).find(is_match)?;
        (wrote(reader)?.row != row && reader.actor != write.actor && row_read.seq < write.seq)
            .then_some(row_read.seq)
    };
    let mut pairs = steps.iter().flat_map(|one| steps.iter().map(move |other| (*one, *other)));
    let (first, second) = pairs.find_map(|(one, other)| missed(one, other).zip(missed(other, one)))?;
    Some(format!("Each had read the other account before it changed [{first}] [{second}]: write skew."))
}

/// A lock did not protect the read before a write.
fn ineffective_lock(steps: &[&Entry]) -> Option<String> {
    let write = steps.iter().rfind(|step| wrote(step).is_some())?;
    let own = || steps.iter().filter(|step| step.actor == write.actor);
    let row_read = own().rfind(|step| read(step).is_some())?;
    if own().any(|step| matches!(step.event, Event::Blocked { .. }) && step.step == row_read.step) {
        return Some("The read waited inside its statement, so it still saw the older snapshot.".to_owned());
    }
    let asked = row_read.sql.iter().any(|sql| sql.text.contains("for update"));
    (asked && matches!(write.event, Event::Wrote { committed: true, .. }))
        .then(|| "Outside a transaction, FOR UPDATE releases its lock when the statement ends.".to_owned())
}

/// A transaction that was open during the first call to the provider did not commit.
fn call_outside_transaction<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let [call, _] = repeats::pair(steps).filter(|[call, _]| matches!(call.event, Event::Called { .. }))?;
    let is_boundary = |entry: &&Entry| {
        entry.actor == call.actor
            && matches!(
                entry.event,
                Event::TransactionBegan { .. } | Event::Committed | Event::RolledBack | Event::Crashed
            )
    };
    let began = run.excerpt.before(call).find(is_boundary)?;
    let ended = run.excerpt.between(call.seq, u64::MAX).find(is_boundary)?;
    (matches!(began.event, Event::TransactionBegan { .. })
        && matches!(ended.event, Event::RolledBack | Event::Crashed))
    .then(|| "A rollback does not undo the call.".to_owned())
}

/// For a cache miss among the steps, returns the entry that had cached the id and any crash between the two.
fn cache_miss<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<(&'a Entry, Option<&'a Entry>)> {
    let miss = steps.iter().find(|step| matches!(step.event, Event::Recalled { known: false, .. }))?;
    let is_cached =
        |entry: &&Entry| matches!(&entry.event, Event::Memorised { message } if message == operation(miss));
    let cached = run.excerpt.own_before(miss).find(is_cached)?;
    let mut since = run.excerpt.between(cached.seq, miss.seq);
    Some((cached, since.find(|entry| entry.actor == miss.actor && entry.event == Event::Crashed)))
}

/// A crash emptied a consumer's cache. It gets its own sentence, since it may have struck another message.
pub(super) fn lost_cache<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let (cached, crash) = cache_miss(run, steps)?;
    let (actor, id) = (actor_of(cached), operation(cached));
    Some(format!(
        "{actor} had cached {id} in memory [{}], and lost the cache in a crash [{}].",
        cached.seq, crash?.seq
    ))
}

/// An id outlived its retention in a consumer's cache or in the broker's deduplication window.
fn expired_id<'a>(run: CauseContext<'a>, steps: &[&'a Entry]) -> Option<String> {
    let kept_us = run.spec.setting(settings::KEPT_MS).saturating_mul(1_000 * run.spec.stretch());
    if kept_us == 0 || !uses(run, settings::KEPT_MS) {
        return None;
    }
    if let Some((cached, None)) = cache_miss(run, steps) {
        return Some(format!("The cached id [{}] had expired.", cached.seq));
    }
    let consumers_deduplicate = run.excerpt.all().any(|entry| match &entry.event {
        Event::Recalled { .. } => true,
        Event::Called { request, .. } => request.key.is_some(),
        Event::Stored { row, .. } => row.table == INBOX,
        _ => false,
    });
    let is_published = |entry: &Entry| matches!(entry.event, Event::Published { .. });
    let copy = steps.iter().rfind(|step| is_published(step)).filter(|_| !consumers_deduplicate)?;
    let first =
        run.excerpt.before(copy).find(|entry| is_published(entry) && entry.operation == copy.operation)?;
    (copy.at_us.saturating_sub(first.at_us) >= kept_us)
        .then(|| "The broker's deduplication window had expired.".to_owned())
}
