//! Reads from a status what the stage shows around its orders.

use model::shop::{AnomalyKind, KAFKA, Lane, Link, Protection, Status};

use super::history::{History, Series, has_backlog};
use crate::parts::shop_stage::{Surroundings, Zone};
use crate::parts::system_flow::Trouble;
use crate::words::dashboard::{brokers, flow as words, live_flow, stage};

/// The shop at a status, whose sample is the newest of `history`.
pub fn of(status: &Status, lanes: Vec<Lane>, history: &History) -> Surroundings {
    let (sample, gauges) = (&status.sample, &status.sample.gauges);
    let rate = |series| history.value(Series::Rate(series), sample.at_ms);
    let figure = |zone| match zone {
        Zone::Customers => stage::per_second(rate(|all| all.orders + all.refused + all.requests_replayed)),
        Zone::Service => stage::orders(sample.counters.orders),
        Zone::Outbox => stage::figure(gauges.outbox_depth as f64, words::UNSENT),
        Zone::Broker => stage::lag(gauges.consumer_lag),
        Zone::Consumers => stage::figure(rate(|all| all.handled), words::EVENTS_PER_S),
        Zone::Relay | Zone::Results => String::new(),
    };
    Surroundings {
        protections: status.protections,
        replicas: status.traffic.replicas,
        is_broker_cut: is_down(status, Link::Broker),
        outage: is_down(status, Link::Broker).then(|| outage(status)),
        has_traffic: status.traffic.orders_per_s > 0,
        outbox_depth: gauges.outbox_depth,
        outbox_scale: Surroundings::outbox_scale_for(history.outbox_peak()),
        buffer_depth: gauges.buffer_depth,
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
        return live_flow::ENGINE_DOWN;
    } else if status.random_cut {
        (live_flow::RANDOM_CUT, live_flow::RANDOM_CUT_DIRECT)
    } else if brokers::is_external(&status.engine.broker) {
        (brokers::CUT, brokers::CUT_DIRECT)
    } else {
        (words::BROKER_CUT, words::BROKER_CUT_DIRECT)
    };
    if status.protections.is_on(Protection::Publishing) { with_outbox } else { without }
}

/// The problem of a part of the shop. A crash is shown by its trigger's scene.
fn trouble(status: &Status, history: &History, zone: Zone) -> Option<Trouble> {
    let (sample, gauges) = (&status.sample, &status.sample.gauges);
    // The relay keeps running until the outbox is empty, even after the outbox was switched off.
    let is_unused = gauges.outbox_depth == 0 && !status.protections.is_on(Protection::Publishing);
    Some(match zone {
        Zone::Service | Zone::Consumers if is_down(status, Link::Database) => {
            Trouble::Down(words::NO_DATABASE)
        }
        Zone::Outbox if history.is_draining(sample.at_ms) => Trouble::Behind(words::IS_DRAINING),
        Zone::Outbox if has_backlog(sample) => Trouble::Behind(words::BACKLOG),
        Zone::Outbox | Zone::Relay if is_unused => Trouble::Unused(words::UNUSED),
        Zone::Broker if is_down(status, Link::Broker) => Trouble::Down(words::UNREACHABLE),
        Zone::Broker if gauges.dead_letters > 0 => Trouble::Behind(words::DEAD_LETTERS),
        Zone::Consumers if !status.down.stalled.is_empty() => Trouble::Behind(words::STALLED),
        Zone::Results => return wrong_rows(status),
        _ => return None,
    })
}

/// Wrong rows are old once every protection against their kind is on.
fn wrong_rows(status: &Status) -> Option<Trouble> {
    let open = status.open_damage();
    let is_safe = |protection| status.protections.is_safe(protection, status.traffic.replicas);
    let can_grow = |kind: &AnomalyKind| open.of(*kind) > 0 && !is_safe(kind.protection());
    if AnomalyKind::ALL.iter().any(can_grow) {
        return Some(Trouble::Down(words::WRONG_ROWS));
    }
    (open.total() > 0).then_some(Trouble::Behind(words::EARLIER_ROWS))
}
