//! Notices a run that calls `{{outside}}` more often than any serial order does, as in a double charge.

use std::collections::BTreeMap;

use crate::limits::CACHED_MAX;
use crate::report::doubt::Reason;
use crate::run::record::Record;
use crate::step::{Http, StepBody};

/// A part of a path that is this long is taken for an id, even without a digit.
const ID_BYTES_MIN: usize = 20;

/// The most times that one run has made each call.
type Most = BTreeMap<String, usize>;

#[derive(Default)]
pub(super) struct CallCounts {
    in_serial_orders: Most,
    in_other_runs: Most,
}

/// The method and the path of a call. An id becomes `*`, since it may differ from run to run.
fn name_of(call: &Http) -> String {
    let is_version = |part: &str| part.strip_prefix('v').is_some_and(|number| number.parse::<u8>().is_ok());
    let is_id = |part: &str| {
        part.len() >= ID_BYTES_MIN
            || part.contains(|letter: char| letter.is_ascii_digit()) && !is_version(part)
    };
    let path = call.target.split('?').next().unwrap_or_default();
    let parts: Vec<_> = path.split('/').map(|part| if is_id(part) { "*" } else { part }).collect();
    format!("{} {}", call.method, parts.join("/"))
}

impl CallCounts {
    /// `is_serial_order` is whether the run had each request and message once, one after another.
    pub(super) fn add(&mut self, record: &Record, is_serial_order: bool) {
        if record.has_fault() {
            return;
        }
        let mut counts = Most::new();
        for step in record.steps() {
            if let StepBody::Call(call) = &step.body {
                *counts.entry(name_of(call)).or_default() += 1;
            }
        }
        let most = if is_serial_order { &mut self.in_serial_orders } else { &mut self.in_other_runs };
        for (call, count) in counts {
            if most.len() < CACHED_MAX || most.contains_key(&call) {
                most.entry(call).and_modify(|known| *known = count.max(*known)).or_insert(count);
            }
        }
    }

    pub(super) fn doubt(&self) -> Option<Reason> {
        self.in_other_runs.iter().find_map(|(call, &count)| {
            let serial_count = self.in_serial_orders.get(call).copied().unwrap_or(0);
            (count > serial_count).then(|| Reason::CallsNotCompared {
                call: call.clone(),
                count,
                serial_count,
            })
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
