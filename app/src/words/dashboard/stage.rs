//! Holds the texts of the stage: its labels, and the sentence for each moment of a scene.

use lab::shop::{
    Action, BURST_CLIENTS_DEFAULT, Link, Process, Protection, Protections, Publishing, StepKind, TraceStep,
};

use super::{flow, number, texts};

texts! {
    IDLE = "Press a trigger, or start the tour.";
    SLOWED = "real steps, slowed down";
    PAUSE = "Pause";
    PLAY = "Play";
    REPLAY = "Replay";
    STEPS = "Steps and SQL";
    TOUR = "Tour";
    END_TOUR = "End tour";
    TOUR_HELP = "Plays four faults in about 30 seconds, each without its protection and then with it.";

    TABLES = "Tables";
    RELAY = "relay";
    SHARED_QUEUE = "one shared queue";
    INBOX_GATE = "inbox";
    VERSION_GATE = "version check";
    NO_INBOX = "no inbox";
    NO_VERSION_GATE = "no version check";
    NO_OUTBOX = "no outbox";
    CUT = "cut off";

    COMMITS = "commits";
    RETRY = "retry";
    DRAINS = "outbox drains";
    CONFLICT = "conflict";
    OVERWRITES = "overwrites";
    WAITS = "waits for lock";
    SOLD_OUT = "sold out";
    FAILED = "failed";
    RESPONSE_LOST = "response lost";
    SAME_KEY = "same key";
    REPLAYED = "replayed";
    SECOND_ORDER = "second order";
    LOST = "lost";
    CRASH = "crash";
    DELAYED = "delayed";
    COPY = "duplicate";
    STALLS = "stalls";
    UNREADABLE = "unreadable";
    DEAD_LETTER = "dead letter";
    DROPPED = "dropped";
    IGNORED = "late: ignored";
    REPEAT_IGNORED = "ignored";
    LOST_UPDATE = "update lost";

    HOLD = "Hold messages";
    HOLD_HELP = "Places an order and stops its three events, so that you can deliver them in any order, or twice.";
    HELD = "Held: drag to a consumer, or press";
    KEEP = "Deliver a copy, and keep the event";
    RELEASE = "Release all";
    STANDS_FOR = "A partition never reorders its log. Your delivery stands for a retry, a redrive or a second consumer.";
    STILL_HELD = "Events are still held. They come back after this scene.";
    SWITCHED = "The switch is set. Deliver the next event.";
    NO_STEPS = "The steps of this order are no longer kept.";
}

/// The title of each of the tour's four faults, and what to look for.
pub const CHAPTERS: [(&str, &str); 4] = [
    ("Conflict", "With optimistic locking, the second write bounces off and retries."),
    ("Outage", "With the outbox on, events pile up in it and then drain."),
    ("Duplicate", "With the inbox on, the dashed copy is thrown out."),
    ("Late event", "With the version check on, an older event is stopped."),
];

/// An order's status at a version.
pub const fn status(version: u8) -> &'static str {
    match version {
        1 => "placed",
        2 => "paid",
        _ => "shipped",
    }
}

fn quoted(version: u8) -> String {
    format!("\u{201c}{}\u{201d}", status(version))
}

/// Whether a sentence reports damage, a protection at work, or neither.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Tone {
    #[default]
    Plain,
    Good,
    Bad,
}

/// Something in a scene that deserves a sentence.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    /// The other order has read the same version.
    SameRead {
        other: u64,
    },
    Conflict,
    Retry,
    Retried,
    Waits,
    TookTurn,
    Atomic,
    LostUpdate {
        other: u64,
    },
    SoldOut,
    ResponseLost,
    Replayed {
        first: u64,
    },
    SecondOrder {
        first: u64,
    },
    Kept,
    Draining,
    LostInOutage,
    LostInCrash,
    ArrivedAfterAll,
    SafeInCrash,
    RelayCrash,
    ConsumerCrash,
    Doubled,
    Delayed,
    Stalls,
    TakesOver,
    WakesUp,
    GivenBack,
    Overtakes,
    InOrder,
    Dropped,
    ShippedTwice,
    Ignored,
    RepeatIgnored,
    WentBack {
        from: u8,
    },
    Unreadable,
    DeadLetter,
    Redriven,
    Applied,
}

impl Moment {
    /// A moment that is not plain is the outcome of its scene.
    pub const fn tone(self) -> Tone {
        match self {
            Self::LostUpdate { .. }
            | Self::SecondOrder { .. }
            | Self::LostInOutage
            | Self::LostInCrash
            | Self::ShippedTwice
            | Self::WentBack { .. } => Tone::Bad,
            Self::Retried
            | Self::TookTurn
            | Self::Atomic
            | Self::Replayed { .. }
            | Self::Kept
            | Self::Draining
            | Self::SafeInCrash
            | Self::InOrder
            | Self::Dropped
            | Self::Ignored
            | Self::RepeatIgnored
            | Self::Redriven => Tone::Good,
            _ => Tone::Plain,
        }
    }

    /// The sentence, for the order and the version of the step that caused the moment.
    pub fn sentence(self, order: u64, version: u8) -> String {
        let event = format!("{} of order {order}", quoted(version));
        match self {
            Self::SameRead { other } => {
                format!("Orders {other} and {order} read the same version of the stock row.")
            }
            Self::Conflict => {
                format!("Conflict: the database refuses the write of order {order}, which is out of date.")
            }
            Self::Retry => format!("Order {order} rolls back, waits, and retries."),
            Self::Retried => {
                format!("Order {order} hits a conflict, retries with a fresh read, and commits.")
            }
            Self::Waits => format!("Order {order} waits for the lock on the stock."),
            Self::TookTurn => {
                format!("Order {order} waited for the lock, so it read the new stock before it wrote.")
            }
            Self::Atomic => {
                "Each order takes its unit in one UPDATE, so no read can go out of date.".to_owned()
            }
            Self::LostUpdate { other } => format!(
                "Lost update: order {order} overwrites the write of order {other}, which it never read."
            ),
            Self::SoldOut => format!("No unit is left, so order {order} is refused."),
            Self::ResponseLost => {
                format!("The response to order {order} is lost. The customer sends the request again.")
            }
            Self::Replayed { first } => {
                format!("The idempotency key matches, so the retry gets order {first} again.")
            }
            Self::SecondOrder { first } => {
                format!("The retry places order {order}, although order {first} exists.")
            }
            Self::Kept => {
                "The broker is cut off. Orders still commit, and their events wait in the outbox.".to_owned()
            }
            Self::Draining => {
                "The broker is back. The relay drains the outbox, oldest event first.".to_owned()
            }
            Self::LostInOutage => {
                format!("The broker is cut off. Order {order} commits, but its events are lost.")
            }
            Self::LostInCrash => {
                format!("The service crashes between its commit and its publish: {event} is lost.")
            }
            Self::SafeInCrash => format!("The service crashes after its commit, but the outbox has {event}."),
            Self::RelayCrash => {
                format!("The relay crashes before it marks {event} as sent, so it sends it again.")
            }
            Self::ConsumerCrash => {
                format!("The consumer crashes before its ack, so the broker sends {event} again.")
            }
            Self::ArrivedAfterAll => {
                format!("The broker did not confirm {event}, but had stored it: it arrives after all.")
            }
            Self::Doubled => format!("The network duplicates {event}."),
            Self::Delayed => format!("{event} is delayed on its way."),
            Self::Stalls => format!("A consumer stalls while it holds {event}."),
            Self::TakesOver => format!("The stalled consumer has timed out. Another one gets {event}."),
            Self::WakesUp => format!("The stalled consumer wakes up, and goes on with {event}."),
            Self::GivenBack => {
                format!("The consumer gives {event} back after handling it, so it comes again.")
            }
            Self::Overtakes => format!("{event} overtakes \u{201c}paid\u{201d}."),
            Self::InOrder => format!("{event} waited for the slow consumer, so the events kept their order."),
            Self::Dropped => format!("{event} comes a second time. The inbox knows its id, and drops it."),
            Self::ShippedTwice => format!("{event} comes a second time, and the order ships twice."),
            Self::Ignored => format!("{event} comes late. The version check keeps it out of the view."),
            Self::RepeatIgnored => {
                format!("{event} comes a second time. The version check keeps it out of the view.")
            }
            Self::WentBack { from } => {
                format!("{event} comes late, and overwrites {} in the view.", quoted(from))
            }
            Self::Unreadable => format!("The consumer cannot read {event}, and gives it back."),
            Self::DeadLetter => format!("{event} fails in every delivery, and becomes a dead letter."),
            Self::Redriven => format!("{event} is delivered again, and can be read now."),
            Self::Applied => format!("{event} is applied: the view says {}.", status(version)),
        }
    }
}

/// The sentence with which an action's scene begins.
pub fn opening(trigger: &Action, protections: Protections) -> String {
    let sentence = match trigger {
        Action::Burst { clients } => {
            return format!(
                "{} customers order one product at once.",
                clients.unwrap_or(BURST_CLIENTS_DEFAULT)
            );
        }
        Action::LoseResponse {} => "A customer orders, and the response is about to be lost.",
        Action::Crash { target: Process::Service } => {
            "An order is placed, and the service is about to crash."
        }
        Action::Crash { target: Process::Relay } => "An order is placed, and the relay is about to crash.",
        Action::Crash { target: Process::Consumer } => {
            "An order is placed, and its consumer is about to crash."
        }
        Action::Cut { target: Link::Broker } => "The broker is cut off.",
        Action::Cut { target: Link::Database } => "The database is cut off, so orders fail and events wait.",
        Action::Restore { target: Link::Broker } if protections.publishing != Publishing::Outbox => {
            "The broker is back, but nothing remembers the events that were lost."
        }
        Action::Restore { target: Link::Broker } => "The broker is back.",
        Action::Restore { target: Link::Database } => "The database is back, and the work in flight goes on.",
        Action::Duplicate {} => "An order is placed, and its last event is about to come twice.",
        Action::Reorder {} => "An order is placed, and two of its events are about to swap.",
        Action::SlowConsumer {} => "An order is placed, and its consumer is about to stall.",
        Action::Poison {} => "An order is placed, and its last event will be unreadable.",
        Action::Redrive {} => "The dead letters are published again.",
        Action::Restock { .. } => "Units are added to the stock.",
        Action::FlashSale { .. } => "Flash sale: every press of Buy is an order for the same stock row.",
        Action::EndSale {} => "The flash sale has ended.",
        Action::Rebalance {} => "An order is placed, and its consumer is about to stall for too long.",
        Action::Release {} => "The held events are released, and go to the consumers in order.",
        Action::Hold {} | Action::Deliver { .. } => {
            "You are the network. Deliver \u{201c}placed\u{201d}, and then \u{201c}shipped\u{201d} before \u{201c}paid\u{201d}."
        }
        _ => IDLE,
    };
    sentence.to_owned()
}

/// The sentence for an order of the background traffic.
pub fn background(order: u64) -> String {
    format!("Order {order} takes a unit of stock, and its three events travel to the tables.")
}

/// Names the protection that a scene is about, and its position.
pub fn protection(protection: Protection, all: Protections) -> String {
    match protection {
        Protection::Stock => flow::stock_name(all.stock).to_owned(),
        _ => {
            format!("{} {}", flow::switch_name(protection), if all.is_on(protection) { "on" } else { "off" })
        }
    }
}

/// The same for one that was switched in mid-scene.
pub fn switched(protection: Protection) -> String {
    format!("{} was switched", flow::switch_name(protection))
}

/// Says how many of a trigger's orders are on the stage.
pub fn drawn(drawn: usize, all: u64) -> String {
    format!("{drawn} of {} orders drawn", number(all as f64))
}

/// An order's number on a chip.
pub fn number_of(order: u64) -> String {
    format!("#{order}")
}

/// The label of an event's chip.
pub fn event(order: u64, version: u8) -> String {
    format!("#{order} {}", status(version))
}

/// The name of a held chip for screen readers.
pub fn deliver(order: u64, version: u8) -> String {
    format!("Deliver {}", event(order, version))
}

/// The stock version that a request has read.
pub fn read(version: i64) -> String {
    format!("read v{version}")
}

/// The same for a request that has waited for a lock.
pub fn waited(version: i64) -> String {
    format!("waited, v{version}")
}

/// The wait before a retry.
pub fn retry(wait_ms: u32) -> String {
    format!("retry after {wait_ms} ms")
}

/// The same where there is little room.
pub fn retries(count: u32) -> String {
    format!("retry {count}")
}

/// The title of the stock row.
pub fn stock(product: &str) -> String {
    if product.is_empty() { lab::names::STOCK.to_owned() } else { format!("stock: {product}") }
}

/// The stock row's amount.
pub fn left(amount: i64) -> String {
    format!("{amount} left")
}

/// The stock row's version.
pub fn version(version: i64) -> String {
    format!("version {version}")
}

/// A row of `shipments`: the order's `nth` of `count`.
pub fn shipment(order: u64, nth: usize, count: usize) -> String {
    if count > 1 { format!("#{order} parcel {nth}") } else { format!("#{order} one parcel") }
}

/// The label of a lane.
pub fn partition(index: usize) -> String {
    format!("partition {index}")
}

/// A heading's figure, such as the outbox's depth.
pub fn figure(value: f64, unit: &str) -> String {
    format!("{} {unit}", number(value))
}

/// The customers' figure.
pub fn per_second(requests: f64) -> String {
    format!("{}/s", number(requests))
}

/// The order service's figure.
pub fn orders(count: u64) -> String {
    super::many(count, "order", "orders")
}

/// The broker's figure.
pub fn lag(lag: u64) -> String {
    format!("{} {}", flow::LAG, number(lag as f64))
}

/// The title of an order's steps.
pub fn order(order: u64) -> String {
    format!("Order {order}")
}

/// One line in the list of an order's steps.
pub fn step(step: &TraceStep) -> String {
    let event = quoted(step.version.unwrap_or(1));
    let (partition, consumer) = (step.partition.unwrap_or(0), step.consumer.unwrap_or(0) + 1);
    match step.kind {
        StepKind::Requested => {
            format!("A request for {} arrives.", step.product.as_deref().unwrap_or_default())
        }
        StepKind::Waited => "It waits for the lock on the stock.".to_owned(),
        StepKind::Read => step
            .stock
            .map(|row| format!("It reads the stock: {}, {}.", left(row.amount), version(row.version)))
            .unwrap_or_default(),
        StepKind::Conflict => "Conflict: its write is refused.".to_owned(),
        StepKind::Retry => format!("It retries after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::Committed if step.in_outbox => {
            format!("The order commits as {event}, with its outbox row.")
        }
        StepKind::Committed => format!("The order commits as {event}."),
        StepKind::SoldOut => "It is refused: sold out.".to_owned(),
        StepKind::Failed => "It fails.".to_owned(),
        StepKind::ResponseLost => "The response is lost.".to_owned(),
        StepKind::Replayed => {
            format!("It gets the stored response of order {}.", step.other_order.unwrap_or(0))
        }
        StepKind::Published => format!("{event} is published to partition {partition}."),
        StepKind::PublishFailed => format!("{event} does not reach the broker."),
        StepKind::Crashed => {
            format!("The {} crashes while it has {event}.", step.process.map_or("", Process::name))
        }
        StepKind::Delayed => format!("{event} is delayed."),
        StepKind::Duplicated => format!("{event} is duplicated."),
        StepKind::Held => format!("{event} is held."),
        StepKind::Delivered => format!("Consumer {consumer} receives {event}."),
        StepKind::Stalled => format!("Consumer {consumer} has stalled."),
        StepKind::Applied => format!("Consumer {consumer} applies {event}."),
        StepKind::DuplicateDropped => format!("The inbox drops {event}."),
        StepKind::LateIgnored | StepKind::RepeatIgnored => {
            format!("The version check keeps {event} out of the view.")
        }
        StepKind::Rejected => format!("Consumer {consumer} cannot read {event}."),
        StepKind::DeadLettered => format!("{event} becomes a dead letter."),
        _ => String::new(),
    }
}
