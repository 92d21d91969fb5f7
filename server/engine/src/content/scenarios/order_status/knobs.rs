//! Defines the parameters of the order-status scenario.

use lab::catalog::Knob;

use crate::content::scenarios::acting::{self, OUTSIDER_KNOB};
use crate::content::scenarios::{knob, named, or_at_zero};

const BUFFER_TIME_OUT: &str = "How long a buffered event waits for its predecessor before it is applied without; 0 for as long as \
     it takes. No timer runs: it is looked at when the next event of that order is handled.";

/// All of them, in the order of the form.
pub(super) fn all() -> Vec<Knob> {
    [work(), network(), source(), group(), other()].concat()
}

/// What there is to do, and by whom.
fn work() -> Vec<Knob> {
    vec![
        knob("orders", "Orders", "How many orders the shop tells about.", "orders", [1, 50, 1]),
        knob(
            "steps",
            "Steps",
            "How far each order goes: placed, paid, packed, shipped, delivered.",
            "steps",
            [2, 5, 2],
        ),
        knob("consumers", "Consumers", "How many take events from the broker.", "consumers", [1, 16, 2]),
        knob(
            "partitions",
            "Partitions",
            "How many partitions a strategy that uses them has.",
            "partitions",
            [1, 16, 2],
        ),
        named(
            "routed_by",
            "Routed by",
            "What decides the partition of a strategy that has them: the order; its customer, one of whom places three \
             orders of four (a hot key); its country, of which there are two (a key of low cardinality).",
            &[("order", "the order"), ("customer", "the customer"), ("country", "the country")],
        ),
        knob(
            "together",
            "Messages at once",
            "So many events a consumer takes from a partition at once, if there are as many: it brings them into the view in \
             one transaction and acknowledges them together. What lies behind an event that failed is given back untried, which is \
             no attempt here; many queues count it as one. Only where a strategy has partitions; whoever acknowledges \
             before handling takes one at a time.",
            "events",
            [1, 500, 1],
        ),
        acting::acknowledged(),
        named(
            "second_hop",
            "Second hop",
            "Whether a forwarder takes the events from these partitions and publishes them on into a second topic, which is \
             what the consumers read: by the order again, or by the step, which is another key. Only where a strategy has \
             partitions.",
            &[("direct", "no second hop"), ("by-order", "by the order"), ("by-step", "by the step")],
        ),
        knob(
            "deltas",
            "Deltas",
            "An event says only that there is one step more, in place of the whole state.",
            "",
            [0, 1, 0],
        ),
        knob(
            "buffer_span",
            "Buffer bound",
            "A strategy with a buffer keeps events that are at most so many versions ahead of the view.",
            "versions",
            [1, 5, 5],
        ),
        or_at_zero("off", knob("buffer_ms", "Buffer time-out", BUFFER_TIME_OUT, "ms", [0, 10_000, 0])),
    ]
}

/// What goes wrong on the way.
fn network() -> Vec<Knob> {
    vec![
        knob(
            "clock_skew_ms",
            "Clock skew",
            "Simulated: every other event is stamped by a clock that is ahead by this much.",
            "ms",
            [0, 1_000, 0],
        ),
        knob(
            "held_back",
            "Held back",
            "Messages that the simulated network delays by 60 ms.",
            "%",
            [0, 100, 0],
        ),
        knob("doubled", "Doubled", "Messages that the simulated network delivers twice.", "%", [0, 100, 0]),
        knob(
            "lost_messages",
            "Lost on the way",
            "Messages whose first delivery the simulated network loses. The broker hands them out again after 500 ms.",
            "%",
            [0, 100, 0],
        ),
        knob(
            "lost_acks",
            "Lost acknowledgements",
            "Acknowledgements that the simulated network loses. The broker hands the event out again after 500 ms, and a \
             partition waits for it, as queues do. Consumers of a log who commit offsets read on, and meet it again only after a \
             restart or a rebalance.",
            "%",
            [0, 100, 0],
        ),
        knob(
            "lost_confirms",
            "Lost confirmations",
            "Publications of which the publisher does not learn: it sends them again.",
            "%",
            [0, 100, 0],
        ),
        knob(
            "in_flight",
            "In flight",
            "So many events the publisher sends before it must know that the broker has the first of them. One that is sent \
             again then lies behind those that followed it.",
            "events",
            [1, 5, 1],
        ),
        knob(
            "wrong_key",
            "Wrong key",
            "Events that are published under a key of their own instead of their order's.",
            "%",
            [0, 100, 0],
        ),
        knob(
            "grows_at_ms",
            "Partition added",
            "When there is one partition more, in run time; 0 for never. Some keys then lie elsewhere.",
            "ms",
            [0, 10_000, 0],
        ),
    ]
}

/// What goes wrong at the source.
fn source() -> Vec<Knob> {
    vec![named(
        "numbering",
        "Source's numbers",
        "The source numbers the events of an order. Half way it may forget its count, as after a restore from an old backup, \
         and begin at 1 again. With an epoch it puts the number of its beginnings in front: 1001 in place of 1.",
        &[
            ("steady", "rise to the end"),
            ("anew", "begin anew half way"),
            ("epoch", "begin anew, with an epoch"),
        ],
    )]
}

/// What goes wrong among the consumers.
fn group() -> Vec<Knob> {
    vec![
        knob(
            OUTSIDER_KNOB,
            "Old consumer",
            "The last consumer is of an old release: it brings events into the view as they come, whatever the strategy. Take two at least: a single one would be the old one.",
            "",
            [0, 1, 0],
        ),
        knob(
            "rebalance",
            "Rebalance",
            "A partition whose consumer was silent for a lease goes to the next one.",
            "",
            [0, 1, 0],
        ),
        knob(
            "joins_at_ms",
            "Consumer joins",
            "When the last of several consumers joins, in run time; 0: it is there from the start. Its partitions are given to \
             it at once, with what another consumer still has in hand.",
            "ms",
            [0, 10_000, 0],
        ),
        knob(
            "pauses",
            "Standstills",
            "Chance that a process stands still before a step for two leases, and knows nothing of it.",
            "%",
            [0, 50, 0],
        ),
    ]
}

/// What cannot be handled, and what is done about it.
fn other() -> Vec<Knob> {
    vec![
        knob(
            "failures",
            "Failures",
            "Events whose first handling fails, because something else did not answer; the second one succeeds.",
            "%",
            [0, 100, 0],
        ),
        named(
            "retry_topic",
            "A failed event",
            "Where a failed event is tried again: at its place, where its partition waits for it, or on a retry topic, \
             where nothing does.",
            &[("at-its-place", "at its place"), ("retry-topic", "on a retry topic")],
        ),
        knob(
            "poisoned",
            "Poison",
            "Messages that no consumer can read. Before they are redriven, the consumers are mended.",
            "%",
            [0, 100, 0],
        ),
        or_at_zero(
            "off",
            knob(
                "deliveries_max",
                "Attempt limit",
                "After so many deliveries a message goes to the dead letters; 0 for never.",
                "deliveries",
                [0, 20, 0],
            ),
        ),
        knob(
            "redrive",
            "Redrive",
            "When everything is quiet, an operator redrives the dead letters, one by one, in order.",
            "",
            [0, 1, 0],
        ),
        knob(
            "crashes",
            "Crashes",
            "Chance that a process, the publisher's too, dies before a step.",
            "%",
            [0, 50, 0],
        ),
    ]
}
