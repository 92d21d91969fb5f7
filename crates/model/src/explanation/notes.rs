//! Reports side effects that break no invariant: stalled relays, idle consumers and visible intermediate states.

use super::builder::HEADER;
use super::observations::Observations;
use super::phrases::{actor_of, listed, operation, stored};
use super::{Counted, Sentence, SentenceKind};
use crate::journal::event::Event;
use crate::spec::catalog::Catalog;
use crate::spec::{Spec, settings};

/// This many deliveries per consumer are enough to keep all of them busy.
const BUSY_DELIVERIES: u64 = 3;
/// A fix often skips a few recorded choices; more than this many are worth a sentence.
const DEPARTURES_MAX: u64 = 10;

/// Returns the notes on a run, the most important first.
pub(super) fn sentences(
    spec: &Spec,
    catalog: &Catalog,
    seen: &Observations,
    about: &[String],
    all_held: bool,
) -> Vec<Sentence> {
    let texts = [
        committed_past(seen).filter(|_| all_held),
        other_anomaly(spec, catalog, seen, about).filter(|_| !all_held),
        missed_notification(seen),
        blocked_log(seen).or_else(|| repaired_row(seen)),
        seen.caveats.leases.no_majority().filter(|_| all_held),
        seen.caveats.leases.outlived().filter(|_| all_held),
        intermediate_state(seen).filter(|_| spec.is_scheduled()),
        idle_consumers(spec, seen).filter(|_| all_held && catalog.is_partitioned(spec)),
    ];
    let notes =
        texts.into_iter().flatten().map(|text| Sentence::new(SentenceKind::Trouble, text, about.to_vec()));
    notes.chain(departures(seen, about)).collect()
}

/// The anomaly that the script aims at did not occur, so the one that did must not be taken for it.
fn other_anomaly(spec: &Spec, catalog: &Catalog, seen: &Observations, held: &[String]) -> Option<String> {
    let place = usize::try_from(spec.setting(settings::ANOMALY)).ok()?.checked_sub(1)?;
    let name = catalog
        .scenario(&spec.lab, &spec.scenario)?
        .invariants
        .get(place)
        .filter(|name| held.contains(name))?;
    let title = super::guarantees::title(catalog, name);
    Some(format!("\u{201c}{title}\u{201d}, which this script tests, held [{}].", seen.end().0))
}

/// An event was lost by an offset commit, and no invariant shows it.
fn committed_past(seen: &Observations) -> Option<String> {
    let entry = seen.committed_past.as_ref()?;
    let Event::CommittedPast { message, offset } = &entry.event else { return None };
    if seen.faults.is_done(message) {
        return None;
    }
    Some(format!(
        "{message} was never processed: {} committed offset {offset}, past it [{}]. The view is right only because a later event carried the full state.",
        actor_of(entry),
        entry.seq
    ))
}

fn missed_notification(seen: &Observations) -> Option<String> {
    let [_, commit] = seen.notification.unheard.as_ref()?;
    let (actor, seq) = (actor_of(commit), commit.seq);
    Some(format!("No relay was listening when {actor} committed [{seq}], and notifications are not stored."))
}

fn blocked_log(seen: &Observations) -> Option<String> {
    let [parked, repaired, sent] = seen.blocked_log.found.as_ref()?;
    Some(format!(
        "{} was unreadable [{}]. The log is read in order, so {} waited too [{}], until the row was repaired [{}].",
        stored(parked)?.row.key,
        parked.seq,
        operation(sent),
        sent.seq,
        repaired.seq
    ))
}

fn repaired_row(seen: &Observations) -> Option<String> {
    let [parked, repaired, sent] = seen.parked_rows.repaired.as_slice() else { return None };
    let id = &stored(parked).filter(|_| !seen.any(&[Counted::HeldInOutbox]))?.row.key;
    Some(format!(
        "{id} was parked as unreadable [{}], stayed in the outbox until it was repaired [{}], and was then published [{}].",
        parked.seq, repaired.seq, sent.seq
    ))
}

fn intermediate_state(seen: &Observations) -> Option<String> {
    let [there, missing, _] = seen.intermediate_state.found.as_slice() else { return None };
    let (Event::Looked { row, .. }, Event::Looked { row: other, .. }) = (&there.event, &missing.event) else {
        return None;
    };
    Some(format!(
        "{} saw {} half done: in {} [{}] but not yet in {} [{}]. Each service commits separately.",
        actor_of(there),
        row.key,
        row.table,
        there.seq,
        other.table,
        missing.seq
    ))
}

fn idle_consumers(spec: &Spec, seen: &Observations) -> Option<String> {
    let Observations { delivery_order, consumers, .. } = seen;
    let idle: Vec<String> =
        consumers.iter().filter(|actor| !delivery_order.busy.contains(actor.as_str())).cloned().collect();
    let (end, was_interrupted) = seen.end();
    let is_notable = !idle.is_empty() && delivery_order.count >= BUSY_DELIVERIES * consumers.len() as u64;
    (is_notable && !was_interrupted && !seen.any(&[Counted::Rebalances])).then(|| {
        // A consumer that joins late may have missed the messages instead.
        let reason =
            if spec.setting(settings::JOINS_AT_MS) == 0 { ": each partition has one consumer" } else { "" };
        format!("{} [{HEADER}] received no message [{end}]{reason}.", listed(&idle))
    })
}

fn departures(seen: &Observations, about: &[String]) -> Option<Sentence> {
    let occurrences =
        seen.occurrences(Counted::Departures).filter(|occurrences| occurrences.times > DEPARTURES_MAX)?;
    let text = format!(
        "A recorded choice was skipped {} times, first at [{}].",
        occurrences.times,
        occurrences.first.first()?.seq
    );
    Some(
        Sentence::new(SentenceKind::Trouble, text, about.to_vec())
            .counting(Counted::Departures, occurrences.times),
    )
}

/// Describes the deliveries of NATS that the run did not pass to a consumer.
pub(super) fn set_aside(spec: &Spec, seen: &Observations, about: &[String]) -> Option<Sentence> {
    let (seq, made, unused) = seen.set_aside.filter(|(.., unused)| *unused > 0)?;
    let reason = if spec.is_scheduled() {
        "NATS keeps real time, while the virtual clock decides which delivery is due"
    } else {
        "no consumer received them, and the journal lists each"
    };
    let text = format!("NATS made {made} deliveries, and the run set {unused} aside [{seq}]: {reason}.");
    Some(Sentence::new(SentenceKind::Trouble, text, about.to_vec()))
}
