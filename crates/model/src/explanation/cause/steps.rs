//! Selects the steps of a cause: the evidence, without unrelated faults, plus the faults that struck its operations.

use std::collections::BTreeSet;

use super::context::{in_context, is_republished};
use super::{CauseContext, CauseStep, repeats};
use crate::checks::mail::is_relay;
use crate::explanation::clause::Clause;
use crate::explanation::leases;
use crate::explanation::phrases::{Stored, actor_of, message, number, operation, stored, wrote};
use crate::journal::event::{Effect, Entry, Event, OutageTarget, Outcome};
use crate::spec::names::{ORDERS, PROGRESS, PUBLISHER, VIEW, request_of};

/// Routine steps are left out until no more than this many remain.
const LINKS_MAX: usize = 4;
/// Steps that add nothing are left out until this many remain.
const LINKS_MIN: usize = 2;

/// Returns the steps that led to a violation, in order.
pub(super) fn select<'a>(run: CauseContext<'a>, evidence: &[&'a Entry]) -> Vec<CauseStep<'a>> {
    let mut entries: Vec<&Entry> =
        evidence.iter().copied().filter(|entry| is_related(entry, evidence)).collect();
    let mut special: Vec<(&Entry, Clause)> = Vec::new();
    // An event that an unprotected writer never sent has nothing to do with the events of other writers.
    let is_outsider = |entry: &&Entry| entry.actor.as_ref() == run.outsider && run.outsider.is_some();
    if entries
        .iter()
        .rfind(|entry| entry.actor.is_some())
        .is_some_and(|last| is_outsider(last) && stored(last).is_some_and(|it| it.row.table == ORDERS))
    {
        entries.retain(is_outsider);
    }
    add_races(run, &mut entries);
    add_commit_past(run, &mut entries);
    if let Some([first, second]) = repeats::pair(&entries) {
        let repeat = repeats::trace(run, first, second);
        entries.extend(repeat.entries);
        special.extend(repeat.clauses);
    }
    match freed_lease(run, &mut entries) {
        Some(clauses) => special.extend(clauses),
        None => special.extend(expired_lease(run, &mut entries)),
    }
    special.extend(held_claim(run, &mut entries));
    let implied: Vec<&Entry> = entries.iter().filter_map(|entry| implied_by(run, entry, &entries)).collect();
    entries.extend(implied);
    let rebalances: Vec<&Entry> =
        entries.iter().filter_map(|entry| lost_partition(run, entry, &entries)).collect();
    entries.extend(rebalances);
    entries.extend(entries.iter().find_map(|entry| outage_behind(run, entry)));
    entries.extend(special.iter().map(|(entry, _)| *entry));
    let pauses: Vec<&Entry> =
        run.excerpt.all().filter(|pause| is_decisive_pause(run, pause, &entries)).collect();
    if !entries.iter().any(|entry| matches!(entry.event, Event::Paused { .. })) {
        entries.extend(pauses.first());
    }
    entries.sort_by_key(|entry| entry.seq);
    entries.dedup_by_key(|entry| entry.seq);
    // One rejection of a message stands for the others.
    let mut rejected = BTreeSet::new();
    entries.retain(
        |entry| !matches!(&entry.event, Event::Nacked { message, .. } if !rejected.insert(message.clone())),
    );

    let link = |entry: &&'a Entry| {
        let own = special.iter().find(|(other, _)| other.seq == entry.seq).map(|(_, clause)| clause.clone());
        let clause = own.or_else(|| in_context(run, entry, &entries))?;
        Some(CauseStep { entry, clause, position: position(run, entry) })
    };
    let mut links: Vec<CauseStep<'a>> = entries.iter().filter_map(link).collect();
    while links.len() > LINKS_MIN {
        let omission_rank = links
            .iter()
            .enumerate()
            .filter_map(|(place, link)| Some((omission_rank(run, link, &links)?, place)));
        let Some((_, place)) = omission_rank.min().filter(|(rank, _)| *rank == 0 || links.len() > LINKS_MAX)
        else {
            break;
        };
        links.remove(place);
    }
    links.sort_by_key(|link| link.position);
    links
}

/// Whether a piece of evidence belongs in the cause.
///
/// A crash or a lost connection belongs only if it struck one of the cited operations. A relay is an exception,
/// because every unsent row depends on it.
fn is_related(entry: &Entry, evidence: &[&Entry]) -> bool {
    let is_interruption = |entry: &Entry| matches!(entry.event, Event::Crashed | Event::CutOff(_));
    let request = request_of(operation(entry));
    let is_struck = |other: &&Entry| {
        !is_interruption(other)
            && (request_of(operation(other)) == request || message(other).is_some_and(|it| it.id == request))
    };
    !is_interruption(entry) || is_relay(entry) || !request.is_empty() && evidence.iter().any(is_struck)
}

/// Completes a race: the write that was overwritten or that made an event look stale, and the reads before it.
fn add_races<'a>(run: CauseContext<'a>, entries: &mut Vec<&'a Entry>) {
    let writes: Vec<&Entry> = entries.iter().copied().filter(|entry| wrote(entry).is_some()).collect();
    let has_reads =
        entries.iter().any(|entry| matches!(entry.event, Event::Read { .. } | Event::Found { .. }));
    let lost = writes.iter().find_map(|write| Some([run.excerpt.overwritten_by(write)?, *write]));
    if let Some(pair) = lost.filter(|_| !has_reads) {
        entries.retain(|entry| wrote(entry).is_none());
        entries.extend(pair);
        entries.extend(pair.into_iter().filter_map(|write| run.excerpt.read_for(write)));
    } else if let [.., one, other] = writes[..]
        && !has_reads
        && one.actor != other.actor
        && let (Some(first), Some(second)) = (run.excerpt.read_for(one), run.excerpt.read_for(other))
        && second.seq < one.seq
    {
        entries.extend([first, second]);
    }
    let is_view = |entry: &&Entry| {
        stored(entry).is_some_and(|record| [VIEW, PROGRESS].contains(&record.row.table.as_str()))
    };
    if let [skipped] = entries.iter().copied().filter(is_view).collect::<Vec<_>>()[..]
        && stored(skipped).is_some_and(|record| record.effect == Effect::Unchanged)
    {
        entries.extend(previous_write(run, skipped));
    }
}

/// Replaces writes to a view that are in order by the offset commit that lost an event between them.
fn add_commit_past<'a>(run: CauseContext<'a>, entries: &mut Vec<&'a Entry>) {
    let writes = || entries.iter().filter_map(|entry| stored(entry)).filter(|write| write.row.table == VIEW);
    let is_forward = |write: Stored<'_>| number(write.now, "version") > number(write.now, "previous_version");
    let Some(order) = writes().next().filter(|_| writes().all(is_forward)).map(|write| &write.row.key) else {
        return;
    };
    let is_of_order = |entry: &&Entry| match &entry.event {
        Event::CommittedPast { message, .. } => message.rsplit_once('.').is_some_and(|(key, _)| key == order),
        _ => false,
    };
    if let Some(commit) = run.excerpt.all().find(is_of_order) {
        entries.retain(|entry| stored(entry).is_none());
        entries.push(commit);
    }
}

/// Returns the last write that changed the same record before this entry.
pub(super) fn previous_write<'a>(run: CauseContext<'a>, entry: &'a Entry) -> Option<&'a Entry> {
    let row = stored(entry)?.row;
    let mut earlier = run.excerpt.before(entry);
    earlier.find(|other| stored(other).is_some_and(|it| it.row == row && it.effect != Effect::Unchanged))
}

/// Pairs each write among these entries with the lease grant under which it was made, ordered by grant.
fn holders<'a>(run: CauseContext<'a>, entries: &[&'a Entry]) -> Option<Vec<(&'a Entry, &'a Entry)>> {
    let grant_for = |write: &'a Entry| {
        let mut own = run.excerpt.own_before(write);
        let last =
            own.find(|entry| matches!(entry.event, Event::LeaseGranted { .. } | Event::LeaseReleased(_)));
        last.filter(|entry| leases::name(entry).is_some())
    };
    let writes: Vec<&Entry> = entries.iter().copied().filter(|entry| wrote(entry).is_some()).collect();
    // A lease does not exclude a writer that never asked for it.
    let grants: Vec<&Entry> = writes.iter().map(|write| grant_for(write)).collect::<Option<_>>()?;
    let mut holders: Vec<_> = grants.into_iter().zip(writes).collect();
    holders.sort_by_key(|(grant, _)| grant.seq);
    Some(holders)
}

/// Returns clauses for a writer's grant, the late release by an earlier holder that ended it, and the other writer's
/// grant. Adds the pause that made the release late.
fn freed_lease<'a>(run: CauseContext<'a>, entries: &mut Vec<&'a Entry>) -> Option<[(&'a Entry, Clause); 3]> {
    let [(grant, write), .., (next, _)] = holders(run, entries)?[..] else { return None };
    let Event::LeaseGranted { lease, token, .. } = &grant.event else { return None };
    // A release after the write let no buyer in too early.
    let is_before_write = |entry: &Entry| entry.seq < write.seq || !run.spec.is_scheduled();
    // The token identifies the release, because a live run may record it before the grant.
    let release = run.excerpt.all().find(|entry| {
        matches!(&entry.event, Event::LeaseReleased(released) if released.lease == *lease)
            && leases::freed(entry).is_some_and(|freed| freed.token == *token)
            && is_before_write(entry)
    })?;
    let mut while_held = run.excerpt.own_before(release).take_while(|own| leases::name(own).is_none());
    entries.extend(while_held.find(|own| matches!(own.event, Event::Paused { .. })));
    let (late, holder) = (actor_of(release), actor_of(grant));
    Some([
        (grant, Clause::new(holder, format!("acquired the lease after {late}'s had ended"))),
        (release, Clause::new(late, format!("released {holder}'s lease"))),
        (next, Clause::new(actor_of(next), "acquired the lease")),
    ])
}

/// Returns the grant that took a lease from one of two writers before it committed. Adds the pause or outage that
/// caused this.
fn expired_lease<'a>(run: CauseContext<'a>, entries: &mut Vec<&'a Entry>) -> Option<(&'a Entry, Clause)> {
    let (grant, write) = *holders(run, entries)?.first()?;
    let is_end = |entry: &&Entry| {
        entry.actor == write.actor
            && matches!(entry.event, Event::Committed | Event::Wrote { committed: true, .. })
    };
    let end = run.excerpt.between(write.seq.saturating_sub(1), u64::MAX).find(is_end)?;
    let next =
        run.excerpt.between(grant.seq, end.seq).find(|next| leases::name(next) == leases::name(grant))?;
    let mut meanwhile = run.excerpt.between(grant.seq, next.seq);
    let cut = meanwhile
        .find(|entry| matches!(&entry.event, Event::OutageBegan(outage) if outage.port.node().is_some()));
    let outlasts_it = |pause: &&Entry| match (&pause.event, &grant.event) {
        (Event::Paused { for_us }, Event::LeaseGranted { until_us: Some(end), .. }) => {
            (pause.at_us.saturating_sub(*for_us)..=pause.at_us).contains(end)
        }
        _ => is_during(pause, next),
    };
    let pause =
        run.excerpt.between(grant.seq, end.seq).filter(|own| own.actor == write.actor).find(outlasts_it);
    entries.extend(pause.or(cut));
    Some((
        next,
        Clause::new(actor_of(next), format!("acquired the lease after {}'s had expired", actor_of(write))),
    ))
}

/// Returns the rebalance that took a consumer's partition before this write, if another actor took a step in between.
fn lost_partition<'a>(run: CauseContext<'a>, write: &'a Entry, steps: &[&Entry]) -> Option<&'a Entry> {
    let delivery = run.excerpt.delivery_for(write).filter(|_| repeats::is_effect(write))?;
    let Event::Delivered { partition, .. } = delivery.event else { return None };
    run.excerpt.between(delivery.seq, write.seq).find(|entry| {
        matches!(&entry.event, Event::Rebalanced(change) if change.from == actor_of(write) && change.partition == partition)
    }).filter(|moved| steps.iter().any(|step| step.actor != write.actor && (moved.seq..write.seq).contains(&step.seq)))
}

/// Returns the claim on an outbox row that a relay published only after another publication. Adds its holder's crash.
fn held_claim<'a>(run: CauseContext<'a>, entries: &mut Vec<&'a Entry>) -> Option<(&'a Entry, Clause)> {
    let mut sent: Vec<&Entry> =
        entries.iter().copied().filter(|entry| is_relay(entry) && message(entry).is_some()).collect();
    sent.sort_by_key(|entry| entry.seq);
    let (first, last) = (*sent.first()?, *sent.last()?);
    let has = |claim: &Entry, copy: &Entry| matches!(&claim.event, Event::Claimed { rows, .. } if rows.iter().any(|row| row.row.key == operation(copy)));
    let is_match = |claim: &&Entry| has(claim, last) && !(claim.actor == first.actor && has(claim, first));
    let claim = run.excerpt.before(first).find(is_match).filter(|_| first.seq < last.seq)?;
    let mut own = run.excerpt.between(claim.seq, first.seq).filter(|entry| entry.actor == claim.actor);
    entries.extend(own.find(|entry| entry.event == Event::Crashed));
    Some((claim, Clause::new(actor_of(claim), format!("took {} from the outbox", operation(last)))))
}

/// Returns the entry that connects this step to the others, such as the redelivery between a crash and a second
/// attempt.
fn implied_by<'a>(run: CauseContext<'a>, entry: &'a Entry, steps: &[&Entry]) -> Option<&'a Entry> {
    match &entry.event {
        Event::OperationEnded { outcome: Outcome::Done } => {
            let mut own = run.excerpt.own_before(entry).take_while(|own| own.operation == entry.operation);
            own.find(|own| matches!(own.event, Event::Conflict { .. } | Event::Insufficient { .. }))
        }
        Event::Published { message: sent, .. } => {
            let is_about = |own: &&Entry| match &own.event {
                Event::ConfirmLost { message } => *message == sent.id,
                Event::Published { message, .. } => message.id == sent.id,
                _ => false,
            };
            run.excerpt.own_before(entry).find(is_about).filter(|own| message(own).is_none())
        }
        Event::CommittedPast { message, .. } => {
            let is_skip =
                |it: &&Entry| matches!(&it.event, Event::Skipped { message: id, .. } if id == message);
            run.excerpt.before(entry).find(is_skip)
        }
        Event::ConfirmLost { .. } => {
            let mut later = run.excerpt.between(entry.seq, u64::MAX);
            let next = later.find(|next| next.actor == entry.actor && next.step.is_some());
            next.filter(|next| next.event == Event::RolledBack)
        }
        _ if repeats::is_effect(entry) || stored(entry).is_some() => {
            let delivery = run.excerpt.delivery_for(entry)?;
            let is_cause = |step: &&Entry| {
                matches!(step.event, Event::AckLost { .. } | Event::Crashed | Event::CutOff(_))
                    && step.operation == delivery.operation
                    && step.seq < delivery.seq
            };
            let is_again = matches!(delivery.event, Event::Delivered { delivery: 2.., .. });
            (is_again && steps.iter().any(is_cause)).then_some(delivery)
        }
        _ => None,
    }
}

/// Returns the outage during which an acknowledgement, a confirmation, a connection or a response was lost.
fn outage_behind<'a>(run: CauseContext<'a>, loss: &'a Entry) -> Option<&'a Entry> {
    let port = match &loss.event {
        Event::AckLost { .. } | Event::ConfirmLost { .. } => OutageTarget::Broker,
        Event::CutOff(cut) => cut.port,
        Event::NoAnswer(call) if !call.answered => OutageTarget::Database,
        _ => return None,
    };
    let latest = run.excerpt.before(loss).find(|entry| match &entry.event {
        Event::OutageBegan(outage) => outage.port == port,
        Event::OutageEnded(outage) => outage.port == port,
        _ => false,
    });
    latest.filter(|entry| matches!(entry.event, Event::OutageBegan(_)))
}

/// Whether `other` is another actor's entry during a pause. A pause is recorded when it ends.
fn is_during(pause: &Entry, other: &Entry) -> bool {
    let Event::Paused { for_us } = pause.event else { return false };
    other.actor != pause.actor && other.seq < pause.seq && other.at_us.saturating_add(for_us) > pause.at_us
}

/// Whether a pause struck a cited operation midway, and another actor took one of the steps meanwhile.
fn is_decisive_pause(run: CauseContext<'_>, pause: &Entry, steps: &[&Entry]) -> bool {
    let during = || steps.iter().filter(|step| is_during(pause, step));
    if during().next().is_none() {
        return false;
    }
    let is_same = |step: &Entry| request_of(operation(step)) == request_of(operation(pause));
    let own = || steps.iter().filter(|step| step.actor == pause.actor && (is_relay(pause) || is_same(step)));
    let timed_out = during().any(|step| match &step.event {
        Event::NoAnswer(call) if !call.answered && is_same(step) => {
            let call = run.excerpt.own_before(step).find(|call| matches!(call.event, Event::Called { .. }));
            call.is_some_and(|call| matches!(&call.event, Event::Called { to, .. } if *to == pause.actor))
        }
        Event::Delivered { .. } => is_same(step) && run.excerpt.delivery_for(pause).is_some(),
        Event::LeaseGranted { .. } => own().next().is_some(),
        _ => false,
    });
    let had_begun = is_relay(pause)
        || own().any(|step| step.seq < pause.seq)
        || run.excerpt.delivery_for(pause).is_some();
    timed_out || had_begun && own().any(|step| step.seq > pause.seq)
}

/// Returns an entry's sort key. A pause is listed where it began, and an overwrite after the write that it replaced.
fn position(run: CauseContext<'_>, entry: &Entry) -> u64 {
    let after = match entry.event {
        Event::Paused { .. } => run.excerpt.own_before(entry).find(|own| !own.is_announcement()),
        _ => run.excerpt.overwritten_by(entry).filter(|lost| lost.seq > entry.seq),
    };
    after.map_or(entry.seq.saturating_mul(2), |after| after.seq.saturating_mul(2).saturating_add(1))
}

/// Ranks a step that may be left out: 0 if it adds nothing. Returns `None` for a step that is needed.
fn omission_rank(run: CauseContext<'_>, link: &CauseStep<'_>, links: &[CauseStep<'_>]) -> Option<u8> {
    let entry = link.entry;
    let publications =
        links.iter().filter(|link| matches!(link.entry.event, Event::Published { .. })).count();
    match &entry.event {
        Event::Published { .. } if is_republished(run, entry) => None,
        Event::Published { .. } if actor_of(entry) == PUBLISHER => Some(0),
        // Two publications show their order, and a relay's shows how far it got.
        Event::Published { .. } if publications == 1 && !is_relay(entry) => {
            links.iter().any(|other| repeats::is_effect(other.entry)).then_some(2)
        }
        Event::OperationBegan { .. } => Some(1),
        Event::Stored { row, .. } if row.table == ORDERS && publications > 1 => Some(2),
        Event::Delivered { delivery: 1, .. } | Event::Delivered { doubled: true, .. } => {
            let next = links.iter().map(|link| link.entry).find(|next| next.seq > entry.seq);
            let is_implied =
                next.is_some_and(|next| next.actor == entry.actor && next.operation == entry.operation);
            Some(if is_implied { 0 } else { 3 })
        }
        _ => None,
    }
}
