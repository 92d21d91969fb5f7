//! Tells the search which moves of a run did not commute.

use std::collections::BTreeSet;

use crate::analysis::explain::MissedWrite;
use crate::run::record::Record;
use crate::step::ids::{ProcessId, StepId, TransactionId};
use crate::step::{ActorKind, Fault, Step, StepBody, TransactionEnd};
use crate::world::World;

/// Returns the pairs of the run's moves that conflict, meaning that their order may matter. The search
/// takes them as plain numbers.
pub(crate) fn between_moves(world: &mut World, record: &Record) -> Vec<(usize, usize)> {
    let mut steps = world.testbed.analysis.races(record.steps());
    steps.extend(with_expiry(world, record));
    steps.extend(with_crash(record));
    steps.extend(with_awaited_calls(world, record));
    steps.extend(within_a_process(world, record));
    let mut moves = BTreeSet::new();
    for (one, other) in steps {
        let (one, other) = (record.move_of_step()[one], record.move_of_step()[other]);
        if one != other {
            moves.insert((one.get(), other.get()));
        }
    }
    moves.into_iter().collect()
}

/// Pairs each lease expiry with every statement, of any actor, that may read a backdated table.
fn with_expiry(world: &mut World, record: &Record) -> Vec<(StepId, StepId)> {
    let mut pairs = Vec::new();
    for (fault, step) in record.steps().iter_enumerated() {
        let StepBody::Fault(Fault::Expire(changes)) = &step.body else { continue };
        let aged = changes.iter().map(|change| change.table.oid).chain(record.lease_tables().iter().copied());
        let aged: BTreeSet<_> = aged.collect();
        for (index, other) in record.steps().iter_enumerated() {
            let Some(statement) = other.statement() else { continue };
            let tables = world.testbed.analysis.tables_read(statement.database, &statement.source);
            if tables.is_none_or(|tables| !tables.is_disjoint(&aged)) {
                pairs.push((fault, index));
            }
        }
    }
    pairs
}

/// Pairs a crash with each earlier step of the other actors in the crashed process.
fn with_crash(record: &Record) -> Vec<(StepId, StepId)> {
    let is_crash = |step: &Step| matches!(step.body, StepBody::Fault(Fault::Crash { .. }));
    let Some(crash) = record.steps().position(is_crash) else { return Vec::new() };
    let victim = record.steps()[crash].actor;
    let is_struck = |step: &Step| step.actor != victim && step.process == record.steps()[crash].process;
    crash.earlier().filter(|index| is_struck(&record.steps()[*index])).map(|index| (index, crash)).collect()
}

/// Pairs each call with the webhooks that wait for it, because it lets them start.
fn with_awaited_calls(world: &World, record: &Record) -> Vec<(StepId, StepId)> {
    let mut pairs = Vec::new();
    for (webhook, step) in record.steps().iter_enumerated() {
        if !matches!(step.body, StepBody::Request(_)) || !world.cast.is_session(step.actor) {
            continue;
        }
        let Some(awaited) = &world.file.program(step.actor).after_call else { continue };
        let calls = webhook.earlier().filter(|call| record.steps()[*call].body.calls(&awaited.path));
        pairs.extend(calls.map(|call| (call, webhook)));
    }
    pairs
}

/// Pairs all steps of different requests or consumers that share a service process, because they may conflict
/// through its memory.
fn within_a_process(world: &World, record: &Record) -> Vec<(StepId, StepId)> {
    let (file, cast) = (&world.file, &world.cast);
    let has_consumer =
        |process: ProcessId| !cast.has_twin(process) && world.testbed.brokers.consumes(process);
    let mut shared = BTreeSet::new();
    for (index, service) in file.services.iter_enumerated() {
        let is_shared = service.processes < file.clients_of(index).count() || file.is_called(index);
        shared.extend(cast.processes_of(index).filter(|process| is_shared || has_consumer(*process)));
    }
    let is_chosen = |index: &StepId| {
        let step = &record.steps()[*index];
        let is_served = match record.actors()[step.actor].kind {
            ActorKind::Client | ActorKind::Delivery => true,
            ActorKind::Worker => step.actor != cast.worker_in(step.process) || has_consumer(step.process),
            ActorKind::After => false,
        };
        shared.contains(&step.process)
            && is_served
            && !matches!(step.body, StepBody::Response(_) | StepBody::Fault(_))
    };
    let steps: Vec<_> = record.steps().keys().filter(is_chosen).collect();
    let share_a_process = |(one, other): &(StepId, StepId)| {
        let (one, other) = (&record.steps()[*one], &record.steps()[*other]);
        one.actor != other.actor && one.process == other.process
    };
    let numbered = steps.iter().enumerate();
    let pairs = numbered.flat_map(|(place, one)| steps[place + 1..].iter().map(|other| (*one, *other)));
    pairs.filter(share_a_process).collect()
}

/// Finds stale reads: the writes that committed too late for a read to see.
pub(crate) fn missed_writes(
    world: &mut World,
    record: &Record,
    conflicts: &[(StepId, StepId)],
) -> Vec<MissedWrite> {
    let mut missed = BTreeSet::new();
    let both_ways = conflicts.iter().flat_map(|(one, other)| [(*one, *other), (*other, *one)]);
    for (reader, end) in both_ways {
        let (Some(read), Some(commit)) =
            (record.steps()[reader].statement(), record.steps()[end].statement())
        else {
            continue;
        };
        let is_in = |transaction: TransactionId| {
            move |index: &StepId| {
                record.steps()[*index].statement().is_some_and(|step| step.transaction == transaction)
            }
        };
        let snapshot =
            reader.earlier().find(is_in(read.transaction)).filter(|_| read.has_snapshot).unwrap_or(reader);
        let is_committed = commit.end == Some(TransactionEnd::Committed);
        // Overlapping jobs of one consumer can miss each other's writes, like separate actors.
        let (one, other) = (&record.steps()[reader], &record.steps()[end]);
        let is_overlap = one.attempt != other.attempt && record.actors()[one.actor].kind == ActorKind::Worker;
        if !is_committed || end < snapshot || one.actor == other.actor && !is_overlap {
            continue;
        }
        for writer in StepId::FIRST.through(end).filter(is_in(commit.transaction)) {
            let changes = record.steps()[writer].statement().map_or(&[][..], |write| &write.changes);
            // Conflicts are attributed to the step that took the snapshot, so check all reads from it.
            let last = if read.has_snapshot { record.steps().next_key() - 1 } else { reader };
            for reader in reader.through(last).filter(is_in(read.transaction)) {
                let Some(read) = record.steps()[reader].statement() else { continue };
                if changes.iter().any(|change| world.testbed.analysis.may_read(read, change)) {
                    missed.insert(MissedWrite { read: reader, write: writer });
                }
            }
        }
    }
    missed.into_iter().collect()
}
