//! A lesson on the outbox relay: its duplicates, and draining after an outage.

use super::Told::{AllHold, Breaks, Times};
use super::{Plan, Scene};

pub(super) const LESSON: Plan = Plan {
    name: "relay",
    title: "Outbox relays",
    aim: "Why a relay publishes some events twice, how the consumer handles that, and what happens in a \
          broker outage.",
    challenge: "the-relay-dies",
    parts: &[
        Scene {
            text: &[
                "The relay publishes a row and then marks it as sent. Here the warehouse ships for every \
                 event that it receives, and the broker does not deduplicate.",
            ],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["keeps_inbox=0", "crash relay/mark#1"],
            question: "The relay publishes, crashes before it marks the row, and restarts. How often is the \
                       order shipped?",
            answers: &[
                ("Never", Breaks("no-event-lost")),
                ("Twice", Breaks("no-double-effect")),
                ("Once", AllHold),
            ],
            right: 1,
            after: &[
                "The row was still pending, so the relay published it again. Marking before publishing \
                 would lose events instead. A relay that must not lose events publishes *at least once*.",
                "Some brokers deduplicate by event ID, but only within a time window.",
            ],
            shows: &[Times("published", "relay", 2), Times("delivered", "warehouse", 2)],
        },
        Scene {
            text: &[
                "Give the warehouse an *inbox*: it stores each event's ID in the same transaction as the \
                 shipment.",
            ],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["crash relay/mark#1"],
            question: "The same crash happens. How often is the event delivered, and how often is the order \
                       shipped?",
            answers: &[
                ("Delivered once, shipped once", Times("delivered", "warehouse", 1)),
                ("Delivered twice, shipped once", AllHold),
                ("Delivered twice, shipped twice", Breaks("no-double-effect")),
            ],
            right: 1,
            after: &[
                "With an outbox and an inbox, no committed event is lost when a service, relay or consumer \
                 crashes, and a duplicate has no effect.",
                "In practice, this is what processing an event once means: at-least-once delivery with one \
                 effect. It holds while the inbox retains the ID and the effect is in the same database.",
            ],
            shows: &[Times("published", "relay", 2), Times("delivered", "warehouse", 2)],
        },
        Scene {
            text: &["Now the broker becomes unreachable for 60 ms of run time, just as a service starts to \
                 place two orders. The network is simulated; the outbox is a real table."],
            scenario: "order-placed",
            strategy: "outbox-polling",
            given: &["orders=2", "outage_at_ms=1", "outage_ms=60"],
            question: "What happens to the two orders?",
            answers: &[
                ("They are rejected during the outage", Times("committed", "service-1", 0)),
                ("They are saved, and their events are lost", Breaks("no-event-lost")),
                ("They are saved, and their events are sent later", AllHold),
            ],
            right: 2,
            after: &[
                "The service was not affected, because it writes only to its own database. The relay failed \
                 to reach the broker three times, backing off longer each time, and then drained the \
                 outbox.",
                "An outbox decouples the service from the broker. The backlog waits in a table that you can \
                 query.",
            ],
            shows: &[
                Times("committed", "service-1", 2),
                Times("unreachable", "relay", 3),
                Times("published", "relay", 2),
            ],
        },
    ],
};
