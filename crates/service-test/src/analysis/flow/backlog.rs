//! Finds when a row or a message begins to wait for its worker, and when it is taken.
//!
//! One that is taken although no step wrote it comes from the setup, and so has waited from the start.

use std::collections::{BTreeMap, BTreeSet};

use fake_brokers::{Act, BrokerStep};

use super::{Events, FlowMap, Write};
use crate::report::{FlowChange, NodeKind};
use crate::step::Steps;
use crate::step::ids::NodeId;
use crate::step::rows::{Row, TableInfo};

pub(super) fn of_tables(map: &FlowMap, writes: &[Write<'_>], events: &mut Events) {
    let mut is_waiting: BTreeMap<(NodeId, Row), bool> = BTreeMap::new();
    for Write { commit, step, change, .. } in writes {
        let Some(node) = map.find(NodeKind::Log, &change.table.name) else { continue };
        let id = |row: &Row| (node, identity(&change.table, row));
        match (&change.old, &change.new) {
            (None, Some(new)) => {
                is_waiting.insert(id(new), true);
                events.add(*commit, Some(node), FlowChange::Queued(0));
            }
            (Some(old), new) => {
                let is_by_its_worker = map.is_source(node, map.node_of(step));
                let known = is_waiting.remove(&id(old));
                if known.is_none() && !is_by_its_worker {
                    continue;
                } else if known.is_none() {
                    events.add_at_start(node, FlowChange::Queued(0));
                }
                let was_waiting = known.unwrap_or(true);
                let is_taken = is_by_its_worker || new.is_none();
                if was_waiting && is_taken {
                    events.add(*commit, Some(node), FlowChange::Taken(0));
                }
                is_waiting.extend(new.iter().map(|new| (id(new), was_waiting && !is_taken)));
            }
            (None, None) => {}
        }
    }
}

/// The primary key, or the whole row if its table has none.
fn identity(table: &TableInfo, row: &Row) -> Row {
    if table.key.is_empty() {
        return row.clone();
    }
    table.key.iter().filter_map(|column| row.get(*column).cloned()).collect()
}

pub(super) fn of_brokers(map: &mut FlowMap, steps: &Steps, events: &mut Events) {
    // The consumers that have yet to receive a message, by message number and queue or topic node.
    let mut owed: BTreeMap<(usize, NodeId), BTreeSet<NodeId>> = BTreeMap::new();
    for (index, step) in steps.iter_enumerated() {
        let Some(sent) = step.broker().filter(|sent| sent.act == Act::Publish || sent.is_delivery()) else {
            continue;
        };
        for (message, place) in placed_messages(sent) {
            let Some((node, partition)) = map.add_place(place) else { continue };
            if !owed.contains_key(&(message, node)) {
                let was_elsewhere =
                    owed.range((message, NodeId::FIRST)..(message + 1, NodeId::FIRST)).next().is_some();
                if sent.act == Act::Publish || was_elsewhere {
                    events.add(index, Some(node), FlowChange::Queued(partition));
                } else {
                    events.add_at_start(node, FlowChange::Queued(partition));
                }
                let consumers = map.nodes.keys().filter(|consumer| map.is_source(node, Some(*consumer)));
                owed.insert((message, node), consumers.collect());
            }
            let consumer = map.node_of(step).filter(|_| sent.is_delivery());
            let (Some(consumer), Some(consumers)) = (consumer, owed.get_mut(&(message, node))) else {
                continue;
            };
            let was_owed = consumers.remove(&consumer);
            if map.nodes[node].kind == NodeKind::Queue {
                consumers.clear();
            }
            if was_owed && consumers.is_empty() {
                events.add(index, Some(node), FlowChange::Taken(partition));
            }
        }
    }
}

/// Each message of a step with its queue or partition. An exchange may copy a message to several queues.
fn placed_messages(step: &BrokerStep) -> Vec<(usize, &str)> {
    let (messages, places) = (step.messages.iter().copied(), step.places.iter().map(String::as_str));
    if step.messages.len() == step.places.len() {
        return messages.zip(places).collect();
    }
    messages.flat_map(|message| places.clone().map(move |place| (message, place))).collect()
}
