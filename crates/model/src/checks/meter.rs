//! Measures the cost of a run, entry by entry.

mod inbox_size;
mod outbox;
mod partitions;
mod recovered;
mod requests;
mod wasted;

use hashbrown::{HashMap, HashSet};

use crate::checks::mail::{MessageHistory, is_relay};
use crate::journal::event::{Entry, Event, OutageTarget, Outcome, Pruned, Reason, Text};
use crate::journal::manual::LOAD_FULL;
use crate::journal::metrics::Metrics;
use crate::spec::names::PUBLISHER;
use inbox_size::InboxSize;
use outbox::Outbox;
use partitions::Partitions;
use recovered::RecoveredOperations;
use requests::RequestCounts;
use wasted::Wasted;

/// The lowest HTTP status of a server error, after which a customer retries.
const SERVER_FAILED: u16 = 500;

/// Measures a run's metrics, entry by entry.
#[derive(Debug, Default)]
pub struct Meter {
    metrics: Metrics,
    ids: InboxSize,
    began_us: HashMap<Text, u64>,
    latencies_us: Vec<u64>,
    /// The time at which each customer request was first sent.
    asked_us: HashMap<Text, u64>,
    answered_us: Vec<u64>,
    has_customers: bool,
    waited: HashSet<(Text, Text)>,
    first_us: Option<u64>,
    last_us: u64,
    /// The start of the first step, and the end of the last.
    steps_us: Option<(u64, u64)>,
    partitions: Partitions,
    outbox: Outbox,
    wasted: Wasted,
    recovered: RecoveredOperations,
    served: RequestCounts,
}

impl Meter {
    /// Observes the next entry.
    pub fn see(&mut self, entry: &Entry) {
        self.outbox.see(entry);
        if self.has_customers {
            self.served.see(entry);
        }
        self.metrics.remembered = self.metrics.remembered.max(self.ids.see(entry));
        self.metrics.wasted += self.wasted.see(entry);
        if let Some(began_us) = entry.began_us.filter(|_| entry.step.is_some()) {
            let first_us = self.steps_us.map_or(began_us, |(first_us, _)| first_us);
            self.steps_us = Some((first_us, entry.at_us));
        }
        if let Some(depth) = self.partitions.see(entry) {
            self.metrics.partition_peak = self.metrics.partition_peak.max(depth);
        }
        if let Some(is_done) = self.recovered.see(entry) {
            *if is_done { &mut self.metrics.done } else { &mut self.metrics.gave_up } += 1;
            self.last_us = self.last_us.max(entry.at_us);
        }
        match &entry.event {
            Event::OperationBegan { .. } => self.began(entry),
            Event::OperationEnded { outcome } => self.ended(entry, outcome),
            Event::Conflict { .. } | Event::Fenced { .. } => self.metrics.conflicts += 1,
            Event::EngineRefused { .. } => self.metrics.refusals += 1,
            Event::RetryPlanned { .. } => self.metrics.retries += 1,
            Event::Unreachable { port }
                if port == OutageTarget::Broker.name() && retries_without_policy(entry) =>
            {
                self.metrics.retries += 1
            }
            Event::Crashed => self.metrics.crashes += 1,
            Event::Published { .. } | Event::Redriven(_) => {
                self.metrics.published += 1;
                self.first_us.get_or_insert(entry.at_us);
            }
            Event::Called { to, .. } => {
                self.metrics.calls += 1;
                if to.is_some() {
                    self.asked(entry);
                }
            }
            Event::CallAnswered { status, .. } if *status < SERVER_FAILED => self.answered(entry),
            Event::LoadSet(load) => self.metrics.was_slowed |= load.percent < LOAD_FULL,
            Event::Pruned(Pruned { rows, .. }) => self.metrics.forgotten += rows.len() as u64,
            Event::Acked { .. }
            | Event::AckLost { .. }
            | Event::Nacked { .. }
            | Event::Skipped { .. }
            | Event::CommitRefused { .. }
            | Event::DeadLettered(_)
            | Event::Stuck(_) => {
                self.last_us = self.last_us.max(entry.at_us);
            }
            Event::Blocked { .. } | Event::Queued { .. } => self.waited(entry),
            Event::LeaseRefused { .. } if !is_relay(entry) => self.waited_for_lease(entry),
            _ => {}
        }
    }

    /// Returns the metrics of all entries seen; the message counts come from the argument.
    pub fn metrics(mut self, mail: MessageHistory) -> Metrics {
        self.metrics.deliveries = mail.deliveries.len() as u64;
        self.metrics.redeliveries = mail.traces.handed_again;
        if self.has_customers {
            self.latencies_us = self.answered_us;
            (self.metrics.done, self.metrics.replayed) = (self.served.carried_out, self.served.replayed);
        } else if self.metrics.operations == 0 {
            self.latencies_us = mail.traces.waited_us;
        }
        let mut metrics = self.metrics;
        let (first_us, last_us) =
            self.first_us.map(|first_us| (first_us, self.last_us)).or(self.steps_us).unwrap_or_default();
        metrics.elapsed_us = last_us.saturating_sub(first_us);
        let answered = self.latencies_us.len() as f64;
        let seconds = metrics.elapsed_us as f64 / 1e6;
        let rate = if seconds > 0.0 { answered / seconds } else { 0.0 };
        // Round to tenths, so that the figure reads the same everywhere.
        metrics.operations_per_second = (rate * 10.0).round() / 10.0;
        self.outbox.write_to(&mut metrics);
        metrics.p50_us = percentile(&mut self.latencies_us, 50);
        metrics.p95_us = percentile(&mut self.latencies_us, 95);
        metrics.p99_us = percentile(&mut self.latencies_us, 99);
        metrics
    }

    /// Counts a wait. A step that is queued and then blocked counts once.
    fn waited(&mut self, entry: &Entry) {
        let step = (entry.actor.clone().unwrap_or_default(), entry.step.clone().unwrap_or_default());
        self.metrics.waits += u64::from(self.waited.insert(step));
    }

    /// Repeated requests for one lease count as one wait.
    fn waited_for_lease(&mut self, entry: &Entry) {
        let attempt =
            format!("{} {}", entry.operation.as_deref().unwrap_or_default(), entry.attempt.unwrap_or(1));
        self.metrics.waits +=
            u64::from(self.waited.insert((entry.actor.clone().unwrap_or_default(), attempt.into())));
    }

    /// Counts a customer's call. Latency is measured from the first attempt.
    fn asked(&mut self, entry: &Entry) {
        self.has_customers = true;
        self.first_us.get_or_insert(entry.at_us);
        self.metrics.retries += u64::from(entry.attempt.is_some_and(|attempt| attempt > 1));
        if let Some(request) = &entry.operation {
            self.asked_us.entry(request.clone()).or_insert(entry.at_us);
        }
    }

    fn answered(&mut self, entry: &Entry) {
        if let Some(since_us) = entry.operation.as_ref().and_then(|request| self.asked_us.remove(request)) {
            self.last_us = self.last_us.max(entry.at_us);
            self.answered_us.push(entry.at_us.saturating_sub(since_us));
        }
    }

    fn began(&mut self, entry: &Entry) {
        self.metrics.operations += 1;
        self.first_us.get_or_insert(entry.at_us);
        if let Some(operation) = &entry.operation {
            self.began_us.insert(operation.clone(), entry.at_us);
        }
    }

    fn ended(&mut self, entry: &Entry, outcome: &Outcome) {
        match outcome {
            Outcome::Done => self.metrics.done += 1,
            Outcome::Refused(Reason::SoldOut | Reason::NotCovered) => self.metrics.sold_out += 1,
            Outcome::Refused(
                Reason::GaveUp | Reason::EngineRefused | Reason::Declined | Reason::NotThere,
            ) => self.metrics.gave_up += 1,
            Outcome::Unknown(_) => {
                entry.operation.iter().for_each(|operation| self.recovered.leave(operation))
            }
        }
        self.last_us = self.last_us.max(entry.at_us);
        let began = entry.operation.as_ref().and_then(|operation| self.began_us.remove(operation));
        // An unknown outcome is no response.
        if let Some(began) = began.filter(|_| !matches!(outcome, Outcome::Unknown(_))) {
            self.latencies_us.push(entry.at_us.saturating_sub(began));
        }
    }
}

/// Returns the nearest-rank percentile; 0 if there are no values. Reorders the values.
fn percentile(values: &mut [u64], percent: usize) -> u64 {
    let rank = (values.len() * percent).div_ceil(100);
    if values.is_empty() { 0 } else { *values.select_nth_unstable(rank.saturating_sub(1)).1 }
}

/// Whether the actor retries the broker without a retry policy.
fn retries_without_policy(entry: &Entry) -> bool {
    is_relay(entry) || entry.actor.as_deref() == Some(PUBLISHER)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::{Metrics, percentile};
    use crate::checks::Judge;

    fn metrics(entries: &[Value]) -> Metrics {
        let mut judge = Judge::default();
        for (place, entry) in entries.iter().enumerate() {
            let mut entry = entry.clone();
            entry["seq"] = json!(place + 1);
            entry["wall_us"] = json!(0);
            judge.see(&serde_json::from_value(entry).expect("an entry"));
        }
        judge.verdict().metrics
    }

    fn called(at_us: u64, attempt: u64) -> Value {
        let request = json!({ "method": "POST", "path": "/orders", "key": "order-1", "body": {} });
        json!({
            "at_us": at_us, "actor": "customer-1", "operation": "order-1", "attempt": attempt,
            "event": { "type": "called", "request": request, "to": "service-1" },
        })
    }

    #[test]
    fn latency_includes_customer_retries() {
        let answered = |at_us: u64, status: u16| {
            json!({
                "at_us": at_us, "actor": "customer-1", "operation": "order-1", "attempt": 3,
                "event": { "type": "call-answered", "status": status, "replayed": false, "body": {} },
            })
        };
        let metrics = metrics(&[
            called(1_000, 1),
            called(5_000, 2),
            answered(6_000, 503),
            called(7_000, 3),
            answered(9_000, 201),
        ]);
        assert_eq!((metrics.p50_us, metrics.retries, metrics.calls), (8_000, 2, 3));
        assert_eq!(metrics.operations_per_second, 125.0);
    }

    #[test]
    fn partition_peak_counts_unacked_messages() {
        let on = |event: Value| json!({ "at_us": 0, "actor": "somebody", "event": event });
        let message = |id: u64| json!({ "id": id.to_string(), "key": "order-1", "version": id, "body": {} });
        let published = |id: u64, partition: u64| {
            on(json!({ "type": "published", "message": message(id), "partition": partition, "offset": id }))
        };
        let delivered = |id: u64| {
            on(
                json!({ "type": "delivered", "message": message(id), "partition": 1, "offset": id, "delivery": 1 }),
            )
        };
        let acked = |id: u64| on(json!({ "type": "acked", "message": id.to_string() }));
        let shallow = [published(1, 1), delivered(1), acked(1), published(2, 1), published(3, 0)];
        assert_eq!(metrics(&shallow).partition_peak, 1);
        let deep = [published(1, 1), delivered(1), published(2, 1), acked(1), published(3, 1)];
        assert_eq!(metrics(&deep).partition_peak, 2);
    }

    #[test]
    fn percentile_is_an_observed_value() {
        let mut values: Vec<u64> = (1..=100).rev().collect();
        assert_eq!([50, 95, 99].map(|percent| percentile(&mut values, percent)), [50, 95, 99]);
        assert_eq!(percentile(&mut [7], 99), 7);
        assert_eq!(percentile(&mut [], 99), 0);
    }
}
