//! Notices a run that calls `{{outside}}` or publishes more often than any serial order does, as in a double charge.
//!
//! A test without an invariant compares only rows and statuses, so it would otherwise overlook that.

use std::collections::{BTreeMap, HashSet};

use fake_brokers::Draft;

use crate::limits::CACHED_MAX;
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::step::{Http, hash, only_reads};

/// A part of a path that is this long is taken for an id, even without a digit.
const ID_BYTES_MIN: usize = 20;
/// The headers of W3C Trace Context, which differ in each publish of one event.
const TRACE_HEADERS: [&str; 2] = ["traceparent", "tracestate"];

/// A kind of call or publish, whose repeats are counted together.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    /// The method and the path.
    Call(String),
    /// The topic or the queue.
    Publish(String),
}

/// The most times that one run has had each effect.
type Most = BTreeMap<Effect, usize>;

#[derive(Default)]
pub(super) struct CallCounts {
    in_serial_orders: Most,
    in_races: Most,
    after_faults: Most,
}

/// The method and the path of a call. An id becomes `*`, since it may differ from run to run.
fn name_of(call: &Http) -> String {
    let is_version = |part: &str| part.strip_prefix('v').is_some_and(|number| number.parse::<u8>().is_ok());
    let is_id = |part: &str| {
        part.len() >= ID_BYTES_MIN
            || part.contains(|letter: char| letter.is_ascii_digit()) && !is_version(part)
    };
    let parts: Vec<_> = call.path().split('/').map(|part| if is_id(part) { "*" } else { part }).collect();
    format!("{} {}", call.method, parts.join("/"))
}

/// A hash of everything by which a consumer could tell one message from another.
fn identity_of(message: &Draft) -> u64 {
    let headers: Vec<_> =
        message.headers.iter().filter(|(name, _)| !TRACE_HEADERS.contains(&name.as_str())).collect();
    hash((message.address.destination(), &message.key, &message.body, headers, message.amqp_message_id()))
}

/// Counts the effects of a run that may do harm.
fn effects_of(record: &Record) -> Most {
    let mut counts = Most::new();
    let mut keys = HashSet::new();
    for call in record.steps().iter().filter_map(|step| step.body.outside_call()) {
        let repeats_key = call.idempotency_key.as_ref().is_some_and(|key| !keys.insert((call.path(), key)));
        if !only_reads(&call.method) && !repeats_key {
            *counts.entry(Effect::Call(name_of(call))).or_default() += 1;
        }
    }
    let mut identities = HashSet::new();
    for message in record.published() {
        // Publishing the same message again is how a correct relay recovers from a fault.
        let is_recovery = record.has_fault() && !identities.insert(identity_of(message));
        if !is_recovery {
            *counts.entry(Effect::Publish(message.address.destination().to_owned())).or_default() += 1;
        }
    }
    counts
}

impl CallCounts {
    /// `is_serial_order` is whether the run had each request and message once, one after another.
    pub(super) fn add(&mut self, record: &Record, is_serial_order: bool) {
        let most = if record.has_fault() {
            &mut self.after_faults
        } else if is_serial_order {
            &mut self.in_serial_orders
        } else {
            &mut self.in_races
        };
        for (effect, count) in effects_of(record) {
            if most.len() < CACHED_MAX || most.contains_key(&effect) {
                most.entry(effect).and_modify(|known| *known = count.max(*known)).or_insert(count);
            }
        }
    }

    pub(super) fn doubt(&self) -> Option<Reason> {
        self.surplus_in(&self.in_races, false).or_else(|| self.surplus_in(&self.after_faults, true))
    }

    fn surplus_in(&self, most: &Most, has_fault: bool) -> Option<Reason> {
        let serial_count_of = |effect: &Effect| self.in_serial_orders.get(effect).copied().unwrap_or(0);
        let (surplus, &count) = most.iter().find(|(effect, count)| **count > serial_count_of(effect))?;
        let (effect, list) = match surplus {
            Effect::Call(name) => (format!("made the call {name}"), "calls"),
            Effect::Publish(destination) => (format!("published to {destination}"), "published"),
        };
        Some(Reason::EffectsNotCompared {
            effect,
            list,
            count,
            serial_count: serial_count_of(surplus),
            has_fault,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn calls_that_differ_only_in_ids_or_the_query_have_one_name() {
        let name =
            |target: &str| name_of(&Http { method: "POST".into(), target: target.into(), ..Http::default() });
        assert_eq!(name("/v1/orders/17/charges?at=3"), "POST /v1/orders/*/charges");
        assert_eq!(name("/carts/VtwhBcnLqkGQoXpsRaeZm"), "POST /carts/*");
    }
}
