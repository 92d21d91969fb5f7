//! Counts conflicts, retries, redeliveries and dropped duplicates, each at the node where it happens.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use fake_brokers::Act;

use super::{Events, FlowMap, WEBHOOKS, Write};
use crate::report::FlowChange;
use crate::step::ids::{ActorId, StepId};
use crate::step::{Fault, Reply, StepBody, Steps, hash};

/// SQLSTATEs: serialization failure, deadlock, unique and exclusion violation, and lock not available.
const CONFLICTS: [&str; 5] = ["40001", "40P01", "23505", "23P01", "55P03"];

/// An actor's work on a message or a request.
#[derive(Clone, Copy)]
struct Handling {
    is_duplicate: bool,
    has_effect: bool,
}

pub(super) fn count(map: &FlowMap, steps: &Steps, writes: &[Write<'_>], events: &mut Events) {
    conflicts_and_retries(map, steps, events);
    duplicates(map, steps, writes, events);
}

fn conflicts_and_retries(map: &FlowMap, steps: &Steps, events: &mut Events) {
    let mut failed = BTreeSet::new();
    for (index, step) in steps.iter_enumerated() {
        let node = map.node_of(step);
        if matches!(step.body, StepBody::Request(_)) {
            failed.retain(|(actor, _, _)| *actor != step.actor);
            if step.attempt > 1 {
                events.add(index, node, FlowChange::Retry);
            }
        }
        let Some(statement) = step.statement() else { continue };
        let sent = (step.actor, step.attempt, &statement.source);
        if failed.remove(&sent) {
            events.add(index, node, FlowChange::Retry);
        }
        let has_lost = statement.error.as_ref().is_some_and(|error| CONFLICTS.contains(&error.code.as_str()));
        if has_lost {
            failed.insert(sent);
        }
        if has_lost || statement.waits_for.is_some() {
            events.add(index, node, FlowChange::Conflict);
        }
    }
}

/// Records redeliveries, and duplicates that were acknowledged or answered without having any effect.
fn duplicates(map: &FlowMap, steps: &Steps, writes: &[Write<'_>], events: &mut Events) {
    let commits: BTreeSet<_> = writes.iter().map(|write| (write.actor, write.commit)).collect();
    let (mut numbers, mut contents) = (HashSet::new(), HashSet::new());
    let mut open: BTreeMap<ActorId, Handling> = BTreeMap::new();
    for (index, step) in steps.iter_enumerated() {
        let node = map.node_of(step);
        let is_duplicate = match &step.body {
            StepBody::Broker(sent) if sent.is_delivery() => {
                let is_redelivery = !numbers.insert((node, &sent.places, &sent.messages));
                if is_redelivery {
                    events.add(index, node, FlowChange::Redelivery);
                }
                Some(!contents.insert(hash((node, &sent.places, &sent.body))) || is_redelivery)
            }
            StepBody::Request(request) => {
                let is_known = !contents.insert(hash((&request.method, &request.target, &request.body)));
                let is_webhook = map.role(step.actor).clients.is_some_and(|(name, _)| name == WEBHOOKS);
                Some(request.method != "GET" && (step.attempt > 1 || is_known && is_webhook))
            }
            _ => None,
        };
        if let Some(is_duplicate) = is_duplicate {
            // The messages of a batch share one handling.
            let has_effect = open.get(&step.actor).is_some_and(|earlier| earlier.has_effect);
            let handling = open.entry(step.actor).or_insert(Handling { is_duplicate, has_effect });
            handling.is_duplicate |= is_duplicate;
            continue;
        }
        let Some(handling) = open.get_mut(&step.actor) else { continue };
        let has_committed = step.statement().is_some_and(|statement| {
            commits.contains(&(step.actor, statement.resumed_after.unwrap_or(index)))
        });
        let has_changed_keys = step.command().is_some_and(|command| !command.changes.is_empty());
        handling.has_effect |= has_committed || has_changed_keys || step.body.is_outgoing();
        let Some(is_accepted) = end_of_handling(&step.body) else { continue };
        let is_dropped = is_accepted && handling.is_duplicate && !handling.has_effect;
        open.remove(&step.actor);
        if is_dropped && !works_on(steps, index) {
            events.add(index, node, FlowChange::DroppedDuplicate);
        }
    }
}

/// `Some(true)` for an ack or a 2xx response, `Some(false)` if handling failed, `None` if it continues.
fn end_of_handling(body: &StepBody) -> Option<bool> {
    match body {
        StepBody::Broker(sent) => match sent.act {
            Act::Ack | Act::Commit | Act::AutoCommit => Some(true),
            Act::Requeue | Act::Reject => Some(false),
            _ => None,
        },
        StepBody::Response(Reply::Answered { status, .. }) => Some((200..300).contains(status)),
        StepBody::Response(_) => Some(false),
        StepBody::Fault(Fault::Crash { .. } | Fault::LostResponse(_)) => Some(false),
        _ => None,
    }
}

/// Whether the actor keeps working on the same message or request after step `index`, as after an early ack.
fn works_on(steps: &Steps, index: StepId) -> bool {
    let next = steps[index + 1..].iter().find(|later| later.actor == steps[index].actor);
    next.is_some_and(|next| match &next.body {
        StepBody::Request(_) => false,
        StepBody::Broker(sent) => sent.act == Act::Publish,
        _ => true,
    })
}
