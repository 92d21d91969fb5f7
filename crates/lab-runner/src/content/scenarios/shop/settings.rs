//! Defines the parameters of the shop scenario.

use model::spec::catalog::Setting;

use crate::content::scenarios::order_placed::outsider_setting;
use crate::content::scenarios::{broker_outage, database_outage, setting};
use crate::context::{HANDED_ON_SETTING, QUEUE_SETTING, RECEIPT_SETTING, REQUEST_SETTING, SEQUENCE_SETTING};

/// All parameters, in form order.
pub(super) fn all() -> Vec<Setting> {
    // The stages come first, because they are the custom strategy's main settings.
    let mut settings = stages();
    settings.extend(work());
    settings.extend(faults());
    settings.extend(dead_letters());
    settings.extend(broker_outage());
    settings.extend(database_outage());
    settings
}

fn work() -> Vec<Setting> {
    vec![
        setting("customers", "Customers")
            .help("Number of concurrent customers.")
            .range(1..=8, "customers")
            .default(1),
        setting("orders", "Orders each")
            .help("Orders that each customer places.")
            .range(1..=100, "orders")
            .default(1),
        setting("changes", "Changes per order")
            .help("How often a customer changes each order.")
            .range(0..=3, "changes")
            .default(0),
        setting("services", "Services")
            .help("Number of services that handle requests.")
            .range(1..=4, "services")
            .default(1),
        setting("consumers", "Consumers")
            .help("Number of warehouse consumers.")
            .range(1..=4, "consumers")
            .default(1),
        setting("partitions", "Partitions")
            .help("Number of partitions, when events are partitioned by order.")
            .range(1..=8, "partitions")
            .default(2),
        setting("relay_batch", "Relay batch size")
            .help("Outbox rows that the relay fetches at once.")
            .range(1..=1_000, "rows")
            .default(10),
        outsider_setting(),
    ]
}

/// One parameter for each stage.
fn stages() -> Vec<Setting> {
    vec![
        setting(REQUEST_SETTING, "Stage 1: repeated requests")
            .help(
                "How the service uses the request's idempotency key to detect a retry. It can look the key \
                 up first and ignore a conflict on the insert, or claim it in the order's transaction. The \
                 customer may also make a new key for each attempt.",
            )
            .options(&[
                ("nothing", "No deduplication"),
                ("looked-up", "Key: check, then insert"),
                ("new-keys", "Key: new for each attempt"),
                ("claimed", "Key: claimed in the transaction"),
            ]),
        setting(HANDED_ON_SETTING, "Stage 2: publishing")
            .help("How the order's event reaches the broker.")
            .options(&[
                ("after-commit", "After commit"),
                ("before-commit", "Before commit"),
                ("outbox", "Outbox"),
            ]),
        setting(QUEUE_SETTING, "Stage 3: queue")
            .help("How events are distributed to the consumers.")
            .options(&[("shared", "One shared queue"), ("by-order", "Partitioned by order")]),
        setting(RECEIPT_SETTING, "Stage 4: duplicate events")
            .help(
                "How a consumer detects a redelivered event. An inbox stores the event's ID in the \
                 shipment's transaction.",
            )
            .options(&[("nothing", "No deduplication"), ("by-inbox", "Inbox")]),
        setting(SEQUENCE_SETTING, "Stage 5: late events")
            .help(
                "What a consumer does with an event that arrives after a later one for the same order. A \
                 skipped event is never handled.",
            )
            .options(&[("as-they-come", "Handle anyway"), ("by-version", "Skip by version")]),
    ]
}

/// Poison messages and the dead-letter queue.
fn dead_letters() -> Vec<Setting> {
    vec![
        setting("poisoned", "Poison messages")
            .help("Share of messages that no consumer can read. The consumers are fixed before a redrive.")
            .range(0..=100, "%")
            .default(0),
        setting("deliveries_max", "Delivery limit")
            .help("A message moves to the dead-letter queue after this many deliveries. 0 means never.")
            .range(0..=20, "deliveries")
            .zero_means("off")
            .default(0),
        setting("redrive", "Redrive")
            .help("When all actors are idle, an operator republishes the dead letters one by one, in order.")
            .off_by_default(),
    ]
}

fn faults() -> Vec<Setting> {
    vec![
        setting("lost_answers", "Lost responses")
            .help(
                "Share of responses to customers that the simulated network drops after the request was \
                 handled.",
            )
            .range(0..=100, "%")
            .default(0),
        setting("lost_confirms", "Lost publish confirmations")
            .help("Share of publishes that reach the broker but are not confirmed to the publisher.")
            .range(0..=100, "%")
            .default(0),
        setting("held_back", "Delayed messages")
            .help("Share of messages that the simulated network delays by 60 ms.")
            .range(0..=100, "%")
            .default(0),
        setting("doubled", "Duplicated messages")
            .help("Share of messages that the simulated network delivers twice.")
            .range(0..=100, "%")
            .default(0),
        setting("lost_messages", "Lost messages")
            .help(
                "Share of messages whose first delivery the simulated network drops. The broker redelivers \
                 after the ack timeout.",
            )
            .range(0..=100, "%")
            .default(0),
        crate::content::scenarios::acting::ack_timeout(),
        setting("lost_acks", "Lost acks")
            .help("Share of acks that the simulated network drops.")
            .range(0..=100, "%")
            .default(0),
        setting("crashes", "Crash rate")
            .help("Chance that a process, including a customer, crashes before a step.")
            .range(0..=50, "%")
            .default(0),
        setting("pauses", "Process pause rate")
            .help("Chance that a process pauses before a step for one second, without noticing.")
            .range(0..=20, "%")
            .default(0),
        setting("rebalance", "Rebalance")
            .help("Reassign a partition to the next consumer when its owner is silent for the ack timeout.")
            .off_by_default(),
        setting("relay_killed_ms", "Kill relay after")
            .help(
                "Kill the relay at its next step whenever it has run this long (in a live run, after at \
                 least eight steps). 0 means never. The kills stop when all work is done, or after ten \
                 restarts in a row (a crash loop). Use several orders to see the effect.",
            )
            .range(0..=10_000, "ms")
            .default(0),
    ]
}
