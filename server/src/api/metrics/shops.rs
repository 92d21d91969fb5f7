//! Writes the counters, gauges and anomalies of the dashboard's shops, labelled with each shop's id.

use model::shop::{AnomalyKind, Sample, Status};
use shop::{Shop, Shops};

use super::Families;

/// A family's name after `interleave_system_`, its help text, and its value.
type Family = (&'static str, &'static str, fn(&Sample) -> u64);

const COUNTERS: [Family; 19] = [
    ("orders_total", "Orders committed.", |now| now.counters.orders),
    ("refused_total", "Orders refused: sold out, or out of retries.", |now| now.counters.refused),
    ("published_total", "Events that the broker accepted.", |now| now.counters.published),
    ("handled_total", "Deliveries that consumers acknowledged.", |now| now.counters.handled),
    ("conflicts_total", "Writes refused by a version, a fence or the database.", |now| {
        now.counters.conflicts
    }),
    ("retries_total", "Attempts after the first.", |now| now.counters.retries),
    ("lock_waits_total", "Waits for a lease, a mutex or a database lock.", |now| now.counters.lock_waits),
    ("requests_replayed_total", "Requests that got the stored response.", |now| {
        now.counters.requests_replayed
    }),
    ("duplicates_dropped_total", "Deliveries that the inbox dropped.", |now| now.counters.duplicates_dropped),
    ("stale_events_ignored_total", "Events that the version check ignored.", |now| {
        now.counters.stale_events_ignored
    }),
    ("writes_fenced_total", "Writes that a fence rejected.", |now| now.counters.writes_fenced),
    ("compensations_total", "Units that a compensation returned.", |now| now.counters.compensations),
    ("events_buffered_total", "Early events that were put into the buffer.", |now| {
        now.counters.events_buffered
    }),
    ("gave_up_total", "Orders that used up their attempts.", |now| now.counters.gave_up),
    ("skipped_orders_total", "Customers who stayed away in an overload.", |now| now.counters.skipped_orders),
    ("resends_total", "Requests that customers sent again.", |now| now.counters.resends),
    ("answered_in_time_total", "Customers with an order in time.", |now| now.counters.answered_in_time),
    ("timed_out_total", "Customers who left without a response.", |now| now.counters.timed_out),
    ("relay_queries_total", "The relay's reads of the outbox.", |now| now.counters.relay_queries),
];

const GAUGES: [Family; 9] = [
    ("outbox_depth", "Unsent rows in the outbox.", |now| now.gauges.outbox_depth),
    ("outbox_oldest_ms", "The age of the oldest unsent row.", |now| now.gauges.outbox_oldest_ms),
    ("consumer_lag", "Messages in the broker that are not acknowledged.", |now| now.gauges.consumer_lag),
    ("dead_letters", "Messages that wait for a redrive.", |now| now.gauges.dead_letters),
    ("buffer_depth", "Events that wait in the buffer.", |now| now.gauges.buffer_depth),
    ("writer_backlog", "Orders at the busiest writer.", |now| {
        now.gauges.writer_backlog.iter().copied().max().unwrap_or(0)
    }),
    ("inbox_rows", "Ids in the inbox.", |now| now.gauges.inbox_rows),
    ("latency_p50_us", "The median latency of recent orders.", |now| now.latency.p50_us),
    ("latency_p95_us", "The p95 latency of recent orders.", |now| now.latency.p95_us),
];

const ANOMALIES: &str = "interleave_system_anomalies";

pub(super) fn write(shops: &Shops, text: &mut Families) {
    let all: Vec<Status> = shops.all().iter().map(Shop::report).collect();
    text.unlabelled("interleave_systems", "gauge", "Systems that run.", all.len() as u64);
    for (kind, families) in [("counter", &COUNTERS[..]), ("gauge", &GAUGES[..])] {
        for (name, help, value) in families {
            let name = format!("interleave_system_{name}");
            text.family(&name, kind, help);
            for status in &all {
                text.line(&name, &format!("{{system=\"{}\"}}", status.id), value(&status.sample));
            }
        }
    }
    text.family(ANOMALIES, "gauge", "What the audit of the tables has found, by kind.");
    for status in &all {
        for kind in AnomalyKind::ALL {
            let labels = format!("{{system=\"{}\",kind=\"{}\"}}", status.id, kind.name());
            text.line(ANOMALIES, &labels, status.sample.anomalies.of(*kind));
        }
    }
}
