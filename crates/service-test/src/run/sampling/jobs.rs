//! Groups a worker's steps in a sampled run into jobs, for the explanation. No verdict depends on this.
//!
//! The grouping is a heuristic. A transaction stays in one job. Any other step joins a job that has not yet
//! run the same statement, preferably the job that last used the same connection.

use std::collections::{BTreeMap, BTreeSet};

use crate::run::record::Record;
use crate::step::ids::{ActorId, ChannelId, StepId, TransactionId};
use crate::step::{ActorKind, Fault, StepBody};

struct Job {
    actor: ActorId,
    number: u32,
    connection: Option<ChannelId>,
    shapes: BTreeSet<u64>,
}

/// Assigns a job number to each worker step. `shapes` maps invariant-related steps to operation hashes.
pub(super) fn number(record: &mut Record, shapes: &BTreeMap<StepId, u64>) {
    let (mut jobs, mut latest) = (Vec::<Job>::new(), BTreeMap::<ActorId, u32>::new());
    let mut of_transaction = BTreeMap::<TransactionId, u32>::new();
    let is_of_worker =
        |index: &StepId| record.actors()[record.steps()[*index].actor].kind == ActorKind::Worker;
    let of_workers: Vec<_> = record.steps().keys().filter(is_of_worker).collect();
    for &index in &of_workers {
        let step = &record.steps()[index];
        let (actor, statement) = (step.actor, step.statement());
        let (connection, transaction) = statement.map(|step| (step.connection, step.transaction)).unzip();
        let latest = latest.entry(actor).or_insert(0);
        if matches!(step.body, StepBody::Fault(Fault::Crash { .. })) {
            jobs.retain(|job| job.actor != actor);
        }
        let Some(shape) = shapes.get(&index) else {
            record.assign_to_job(index, (*latest).max(1));
            continue;
        };
        let known = transaction.and_then(|transaction| of_transaction.get(&transaction));
        let fits = |job: &Job| {
            job.actor == actor && known.map_or(!job.shapes.contains(shape), |number| job.number == *number)
        };
        let place = jobs.iter().rposition(|job| fits(job) && job.connection == connection);
        let place = place.or_else(|| jobs.iter().position(fits)).unwrap_or_else(|| {
            *latest += 1;
            jobs.push(Job { actor, number: *latest, connection, shapes: BTreeSet::new() });
            jobs.len() - 1
        });
        let job = &mut jobs[place];
        job.connection = connection;
        job.shapes.insert(*shape);
        of_transaction.extend(transaction.map(|transaction| (transaction, job.number)));
        record.assign_to_job(index, job.number);
    }
    for index in of_workers {
        let statement = record.steps()[index].statement();
        if let Some(number) = statement.and_then(|statement| of_transaction.get(&statement.transaction)) {
            record.assign_to_job(index, *number);
        }
    }
}
