//! Holds the texts of the stage: its labels, and the sentence for each moment of a scene.

pub mod events;
pub mod labels;
pub mod openings;
pub mod premises;
pub mod requests;

use std::fmt;

use model::shop::{Ordering, Process, Protection, Protections, StepKind, Stock, TraceStep};

use super::{flow, number, texts};

texts! {
    SLOWED = "real steps, slowed down";
    PAUSE = "Pause";
    PLAY = "Play";
    REPLAY = "Replay";
    STEPS = "Steps and SQL";
    TOUR = "Tour";
    END_TOUR = "End tour";
    TOUR_HELP = "Plays four faults in under two minutes, each without its protection and then with it.";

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
    WAITS = "waits";
    WAITS_FOR_LOCK = "waits for lock";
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

    BUFFER = "buffer";
    BUFFER_GATE = "next version only";
    PAUSED = "paused";
    DECLINED = "declined";

    HOLD = "Hold messages";
    HOLD_HELP = "Places an order and stops its three events, so that you can deliver them in any order, or twice.";
    HELD = "Held: drag to a consumer, or press";
    KEEP = "Deliver a copy, and keep the event";
    RELEASE = "Release all";
    STANDS_FOR = "A partition never reorders its log. Your delivery stands for a retry, a redrive or a second consumer.";
    STILL_HELD = "Events are still held. They come back after this scene.";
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

/// Whether a sentence reports a protection at work, damage, or neither. The later tones are the graver ones.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Tone {
    #[default]
    Plain,
    Good,
    Bad,
}

impl Tone {
    pub fn says(self, label: &str, text: impl Into<String>) -> Caption {
        Caption { label: label.to_owned(), text: text.into(), tone: self, order: None, is_running: false }
    }
}

/// A sentence above the stage.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Caption {
    /// The entry in the list of a scene's sentences. Sentences of one kind have the same label.
    pub label: String,
    pub text: String,
    pub tone: Tone,
    /// The order that the sentence is about.
    pub order: Option<u64>,
    /// Whether the sentence is about many steps, so that the chips go on while it is read.
    pub is_running: bool,
}

impl Caption {
    fn about(self, order: u64) -> Self {
        Self { order: Some(order), ..self }
    }

    fn running(self) -> Self {
        Self { is_running: true, ..self }
    }
}

/// Names an event, in a sentence or on a chip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EventName {
    pub order: u64,
    pub version: u8,
    pub is_cancelled: bool,
}

impl EventName {
    /// An event of an order that is not cancelled.
    pub const fn new(order: u64, version: u8) -> Self {
        Self { order, version, is_cancelled: false }
    }

    /// The event of a step.
    pub fn of(order: u64, step: &TraceStep) -> Self {
        Self { order, version: step.version.unwrap_or(1), is_cancelled: step.cancelled }
    }

    const fn status(self) -> &'static str {
        if self.is_cancelled { "cancelled" } else { status(self.version) }
    }

    fn quoted(self) -> String {
        format!("\u{201c}{}\u{201d}", self.status())
    }

    /// The label of the event's chip.
    pub fn chip(self, shows_version: bool) -> String {
        let label = format!("#{} {}", self.order, self.status());
        if shows_version { format!("{label}, v{}", self.version) } else { label }
    }
}

impl fmt::Display for EventName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} of order {}", self.quoted(), self.order)
    }
}

/// Names the protection that a scene is about, and its position.
pub fn protection(protection: Protection, all: Protections, replicas: u64) -> String {
    match protection {
        Protection::Stock if all.stock == Stock::Mutex => {
            format!("Mutex, {}", super::many(replicas, "replica", "replicas"))
        }
        Protection::Stock => flow::stock_name(all.stock).to_owned(),
        Protection::Ordering if all.ordering == Ordering::Buffer => "Buffer on".to_owned(),
        _ => {
            format!("{} {}", flow::switch_name(protection), if all.is_on(protection) { "on" } else { "off" })
        }
    }
}

/// The same for one that was switched in mid-scene.
pub fn switched(protection: Protection) -> String {
    format!("{} was switched", flow::switch_name(protection))
}

/// The name of the gate before the view.
pub const fn version_gate(protections: Protections) -> &'static str {
    match protections.ordering {
        Ordering::LastWriteWins => NO_VERSION_GATE,
        Ordering::Buffer => BUFFER_GATE,
        _ => VERSION_GATE,
    }
}

/// Says how many of a trigger's orders are on the stage.
pub fn drawn(drawn: usize, all: u64) -> String {
    format!("{drawn} of {} orders drawn", number(all as f64))
}

/// An order's number on a chip.
pub fn number_of(order: u64) -> String {
    format!("#{order}")
}

/// The name of a held chip for screen readers.
pub fn deliver(chip: &str) -> String {
    format!("Deliver {chip}")
}

/// Stands for the chips that have no room; empty if there are none.
pub fn more(count: u64) -> String {
    if count == 0 { String::new() } else { format!("+{} more", number(count as f64)) }
}

/// One of several stock rows.
pub fn stock_line(product: &str, amount: i64) -> String {
    format!("{product}: {}", left(amount))
}

/// The title of a replica; `index` counts from 0.
pub fn replica(index: u8) -> String {
    format!("server {}", u32::from(index) + 1)
}

/// The title of a writer; `index` counts from 0.
pub fn writer(index: u8) -> String {
    format!("writer {}", u32::from(index) + 1)
}

/// The gap before an event in the buffer.
pub fn missing(version: u8) -> String {
    format!("v{version} is missing")
}

/// A version that has reached the view.
pub fn version_applied(version: u8, has_waited: bool) -> String {
    if has_waited { format!("v{version} waited, applied") } else { format!("v{version} applied") }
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
    if product.is_empty() { model::spec::names::STOCK.to_owned() } else { format!("stock: {product}") }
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
    figure(lag as f64, flow::WAITING)
}

/// The title of an order's steps.
pub fn order(order: u64) -> String {
    format!("Order {order}")
}

/// One line in the list of an order's steps.
pub fn step(step: &TraceStep) -> String {
    let event = EventName::of(0, step).quoted();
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
        StepKind::Conflict => "Conflict: its write changes no row.".to_owned(),
        StepKind::Locked => match step.token {
            Some(token) => format!("It gets the lock, with token {token}."),
            None => format!("It gets the mutex of {}.", replica(step.replica.unwrap_or(0))),
        },
        StepKind::Paused => "It pauses.".to_owned(),
        StepKind::Resumed => format!("It goes on after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::Queued => format!("It joins the queue of {}.", writer(step.writer.unwrap_or(0))),
        StepKind::Declined => "Its payment is declined.".to_owned(),
        StepKind::Compensated => format!("Consumer {consumer} applies {event}, and returns the unit."),
        StepKind::PartitionAdded => {
            format!("Partition {partition} is added, and the order's key moves to it.")
        }
        StepKind::ReplayBegan => "The order's events are replayed.".to_owned(),
        StepKind::Applied if step.consumer.is_none() => format!("The replay writes {event} into the view."),
        StepKind::ViewAwaited => "A read finds no row in the view, and waits.".to_owned(),
        StepKind::ViewMissed => "A read finds no row in the view.".to_owned(),
        StepKind::ViewFound => format!("The read finds the order after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::ViewTimedOut => format!("The read gives up after {} ms.", step.wait_ms.unwrap_or(0)),
        StepKind::Buffered => format!("{event} comes early, and goes into the buffer."),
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
    }
}
