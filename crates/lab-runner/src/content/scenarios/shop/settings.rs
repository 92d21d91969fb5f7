//! Defines the parameters of the shop scenario.

use model::spec::catalog::Setting;

use crate::content::scenarios::order_placed::outsider_setting;
use crate::content::scenarios::{broker_outage, database_outage, named, or_at_zero, setting};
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
        setting("customers", "Customers", "Number of concurrent customers.", "customers", [1, 8, 1]),
        setting("orders", "Orders each", "Orders that each customer places.", "orders", [1, 100, 1]),
        setting(
            "changes",
            "Changes per order",
            "How often a customer changes each order.",
            "changes",
            [0, 3, 0],
        ),
        setting("services", "Services", "Number of services that handle requests.", "services", [1, 4, 1]),
        setting("consumers", "Consumers", "Number of warehouse consumers.", "consumers", [1, 4, 1]),
        setting(
            "partitions",
            "Partitions",
            "Number of partitions, when events are partitioned by order.",
            "partitions",
            [1, 8, 2],
        ),
        setting(
            "relay_batch",
            "Relay batch size",
            "Outbox rows that the relay fetches at once.",
            "rows",
            [1, 1_000, 10],
        ),
        outsider_setting(),
    ]
}

/// One parameter for each stage.
fn stages() -> Vec<Setting> {
    vec![
        named(
            REQUEST_SETTING,
            "Stage 1: repeated requests",
            "How the service uses the request's idempotency key to detect a retry. It can look the key up \
             first and ignore a conflict on the insert, or claim it in the order's transaction. The customer \
             may also make a new key for each attempt.",
            &[
                ("nothing", "No deduplication"),
                ("looked-up", "Key: check, then insert"),
                ("new-keys", "Key: new for each attempt"),
                ("claimed", "Key: claimed in the transaction"),
            ],
        ),
        named(
            HANDED_ON_SETTING,
            "Stage 2: publishing",
            "How the order's event reaches the broker.",
            &[("after-commit", "After commit"), ("before-commit", "Before commit"), ("outbox", "Outbox")],
        ),
        named(
            QUEUE_SETTING,
            "Stage 3: queue",
            "How events are distributed to the consumers.",
            &[("shared", "One shared queue"), ("by-order", "Partitioned by order")],
        ),
        named(
            RECEIPT_SETTING,
            "Stage 4: duplicate events",
            "How a consumer detects a redelivered event. An inbox stores the event's ID in the shipment's \
             transaction.",
            &[("nothing", "No deduplication"), ("by-inbox", "Inbox")],
        ),
        named(
            SEQUENCE_SETTING,
            "Stage 5: late events",
            "What a consumer does with an event that arrives after a later one for the same order. A \
             skipped event is never handled.",
            &[("as-they-come", "Handle anyway"), ("by-version", "Skip by version")],
        ),
    ]
}

/// Poison messages and the dead-letter queue.
fn dead_letters() -> Vec<Setting> {
    vec![
        setting(
            "poisoned",
            "Poison messages",
            "Share of messages that no consumer can read. The consumers are fixed before a redrive.",
            "%",
            [0, 100, 0],
        ),
        or_at_zero(
            "off",
            setting(
                "deliveries_max",
                "Delivery limit",
                "A message moves to the dead-letter queue after this many deliveries. 0 means never.",
                "deliveries",
                [0, 20, 0],
            ),
        ),
        setting(
            "redrive",
            "Redrive",
            "When all actors are idle, an operator republishes the dead letters one by one, in order.",
            "",
            [0, 1, 0],
        ),
    ]
}

fn faults() -> Vec<Setting> {
    let percent =
        |name: &str, label: &str, help: &str, max: u64| setting(name, label, help, "%", [0, max, 0]);
    vec![
        percent(
            "lost_answers",
            "Lost responses",
            "Share of responses to customers that the simulated network drops after the request was handled.",
            100,
        ),
        percent(
            "lost_confirms",
            "Lost publish confirmations",
            "Share of publishes that reach the broker but are not confirmed to the publisher.",
            100,
        ),
        percent(
            "held_back",
            "Delayed messages",
            "Share of messages that the simulated network delays by 60 ms.",
            100,
        ),
        percent(
            "doubled",
            "Duplicated messages",
            "Share of messages that the simulated network delivers twice.",
            100,
        ),
        percent(
            "lost_messages",
            "Lost messages",
            "Share of messages whose first delivery the simulated network drops. The broker redelivers \
             after the ack timeout.",
            100,
        ),
        crate::content::scenarios::acting::ack_timeout(),
        percent("lost_acks", "Lost acks", "Share of acks that the simulated network drops.", 100),
        percent(
            "crashes",
            "Crash rate",
            "Chance that a process, including a customer, crashes before a step.",
            50,
        ),
        percent(
            "pauses",
            "Process pause rate",
            "Chance that a process pauses before a step for one second, without noticing.",
            20,
        ),
        setting(
            "rebalance",
            "Rebalance",
            "Reassign a partition to the next consumer when its owner is silent for the ack timeout.",
            "",
            [0, 1, 0],
        ),
        setting(
            "relay_killed_ms",
            "Kill relay after",
            "Kill the relay at its next step whenever it has run this long (in a live run, after at least \
             eight steps). 0 means never. The kills stop when all work is done, or after ten restarts in a \
             row (a crash loop). Use several orders to see the effect.",
            "ms",
            [0, 10_000, 0],
        ),
    ]
}
