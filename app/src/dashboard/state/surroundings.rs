//! Reads from a status what the stage shows around its orders.

use model::shop::{AnomalyKind, KAFKA, Lane, Link, Protection, Status};

use super::history::{History, Series, has_backlog};
use crate::dashboard::stage::{Surroundings, Zone, sentences};
use crate::dashboard::text::{self, number, protections};
use crate::pictures::system_flow::Trouble;

const CUT_DIRECT: &str =
    "The shop's connections to the broker are closed. Without an outbox, new events are lost.";
const RANDOM_CUT: &str =
    "A random fault has cut the broker. Orders go on, and their events wait in the outbox.";
const RANDOM_CUT_DIRECT: &str =
    "A random fault has cut the broker. Orders go on, and without an outbox their events are lost.";

/// The shop at a status, whose sample is the newest of `history`.
pub fn of(status: &Status, lanes: Vec<Lane>, history: &History) -> Surroundings {
    let (sample, gauges) = (&status.sample, &status.sample.gauges);
    let rate = |series| history.value(Series::Rate(series), sample.at_ms);
    let figure = |zone| match zone {
        Zone::Customers => per_second(rate(|all| all.orders + all.refused + all.requests_replayed)),
        Zone::Service => orders(sample.counters.orders),
        Zone::Outbox => sentences::figure(gauges.outbox_depth as f64, protections::UNSENT),
        Zone::Broker => lag(gauges.consumer_lag),
        Zone::Consumers => sentences::figure(rate(|all| all.handled), "events/s"),
        Zone::Relay | Zone::Results => String::new(),
    };
    Surroundings {
        protections: status.protections,
        traffic: status.traffic,
        is_broker_cut: is_down(status, Link::Broker),
        outage: is_down(status, Link::Broker).then(|| outage(status)),
        has_traffic: status.traffic.orders_per_s > 0,
        outbox_depth: gauges.outbox_depth,
        outbox_scale: Surroundings::outbox_scale_for(history.outbox_peak()),
        buffer_depth: gauges.buffer_depth,
        dead_letters: gauges.dead_letters,
        figures: Zone::ALL.map(figure),
        troubles: Zone::ALL.map(|zone| trouble(status, history, zone)),
        partition_lag: gauges.partition_lag.clone(),
        lanes,
        is_always_partitioned: status.engine.broker == KAFKA,
    }
}

fn is_down(status: &Status, link: Link) -> bool {
    status.down.cut.contains(&link) || status.down.unreachable.contains_key(link.name())
}

fn outage(status: &Status) -> &'static str {
    let (with_outbox, without) = if !status.down.cut.contains(&Link::Broker) {
        return "The broker does not answer.";
    } else if status.random_cut {
        (RANDOM_CUT, RANDOM_CUT_DIRECT)
    } else if text::is_external(&status.engine.broker) {
        ("The shop's connections to the broker are closed. Events wait in the outbox.", CUT_DIRECT)
    } else {
        (
            "The broker is cut off (simulated). Events wait in the outbox.",
            "The broker is cut off (simulated). Without an outbox, new events are lost.",
        )
    };
    if status.protections.is_on(Protection::Publishing) { with_outbox } else { without }
}

/// The problem of a part of the shop. A crash is shown by its trigger's scene.
fn trouble(status: &Status, history: &History, zone: Zone) -> Option<Trouble> {
    let (sample, gauges) = (&status.sample, &status.sample.gauges);
    // The relay keeps running until the outbox is empty, even after the outbox was switched off.
    let is_unused = gauges.outbox_depth == 0 && !status.protections.is_on(Protection::Publishing);
    Some(match zone {
        Zone::Service | Zone::Consumers if is_down(status, Link::Database) => Trouble::Down("No database"),
        Zone::Outbox if history.is_draining(sample.at_ms) => Trouble::Behind(protections::IS_DRAINING),
        Zone::Outbox if has_backlog(sample) => Trouble::Behind("Backlog"),
        Zone::Outbox | Zone::Relay if is_unused => Trouble::Unused("Not used"),
        Zone::Broker if is_down(status, Link::Broker) => Trouble::Down(protections::UNREACHABLE),
        Zone::Broker if gauges.dead_letters > 0 => Trouble::Behind("Dead letters"),
        Zone::Consumers if !status.down.stalled.is_empty() => Trouble::Behind("Stalled"),
        Zone::Consumers if status.down.carrier => Trouble::Down("Carrier down"),
        Zone::Results => return wrong_rows(status),
        _ => return None,
    })
}

/// Wrong rows are old once every protection against their kind is on.
fn wrong_rows(status: &Status) -> Option<Trouble> {
    let open = status.open_damage();
    let is_safe = |protection| status.traffic.is_protected(status.protections, protection);
    let can_grow = |kind: &AnomalyKind| open.of(*kind) > 0 && !is_safe(kind.protection());
    if AnomalyKind::ALL.iter().any(can_grow) {
        return Some(Trouble::Down("Wrong rows"));
    }
    (open.total() > 0).then_some(Trouble::Behind(protections::EARLIER_ROWS))
}

/// The customers' figure.
fn per_second(requests: f64) -> String {
    format!("{}/s", number(requests))
}

/// The order service's figure.
fn orders(count: u64) -> String {
    crate::dashboard::text::many(count, "order", "orders")
}

/// The broker's figure.
fn lag(lag: u64) -> String {
    sentences::figure(lag as f64, "waiting")
}
