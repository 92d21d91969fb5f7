//! Reads from a status what the stage shows around its orders.

use model::shop::{AnomalyKind, KAFKA, Lane, Link, Protection, Status};

use super::history::{History, Series, has_backlog};
use crate::dashboard::stage::{Surroundings, Zone, sentences};
use crate::dashboard::text::{self, number, protections};
use crate::pictures::system_flow::Trouble;

// The sentences about an outage. Those that end in `_DIRECT` are for a shop that publishes without an outbox.
const NO_ANSWER: &str = "The broker does not answer.";
const CUT: &str = "The shop's connections to the broker are closed. Events wait in the outbox.";
const CUT_DIRECT: &str =
    "The shop's connections to the broker are closed. Without an outbox, new events are lost.";
const SIMULATED_CUT: &str = "The broker is cut off (simulated). Events wait in the outbox.";
const SIMULATED_CUT_DIRECT: &str =
    "The broker is cut off (simulated). Without an outbox, new events are lost.";
const RANDOM_CUT: &str =
    "A random fault has cut the broker. Orders go on, and their events wait in the outbox.";
const RANDOM_CUT_DIRECT: &str =
    "A random fault has cut the broker. Orders go on, and without an outbox their events are lost.";

/// The shop at a status, whose sample is the newest of `history`.
pub fn of(status: &Status, lanes: Vec<Lane>, history: &History) -> Surroundings {
    let sample = &status.sample;
    let gauges = &sample.gauges;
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
        outage: outage(status),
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

/// The sentence about the broker's outage, if there is one.
fn outage(status: &Status) -> Option<&'static str> {
    if !is_down(status, Link::Broker) {
        return None;
    }
    if !status.down.cut.contains(&Link::Broker) {
        return Some(NO_ANSWER);
    }
    let has_outbox = status.protections.is_on(Protection::Publishing);
    if status.random_cut {
        return Some(if has_outbox { RANDOM_CUT } else { RANDOM_CUT_DIRECT });
    }
    if text::is_external(&status.engine.broker) {
        return Some(if has_outbox { CUT } else { CUT_DIRECT });
    }
    Some(if has_outbox { SIMULATED_CUT } else { SIMULATED_CUT_DIRECT })
}

/// The problem of a part of the shop. A crash is shown by its trigger's scene.
fn trouble(status: &Status, history: &History, zone: Zone) -> Option<Trouble> {
    let sample = &status.sample;
    let gauges = &sample.gauges;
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
    if open.total() > 0 {
        return Some(Trouble::Behind(protections::EARLIER_ROWS));
    }
    None
}

/// The customers' figure.
fn per_second(requests: f64) -> String {
    format!("{}/s", number(requests))
}

/// The order service's figure.
fn orders(count: u64) -> String {
    text::many(count, "order", "orders")
}

/// The broker's figure.
fn lag(lag: u64) -> String {
    sentences::figure(lag as f64, "waiting")
}
