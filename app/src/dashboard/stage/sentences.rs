//! Holds the sentences and labels that several pictures of the stage share.

use std::fmt;

use model::shop::{Ordering, Protection, Protections, Stock, TraceStep};

use crate::dashboard::text::{number, protections};

pub(crate) const EMPTY: &str = "empty";
pub(crate) const NEXT_ORDER: &str = "next order";
pub(crate) const WILL_CRASH: &str = "will crash";
pub(crate) const EVENT: &str = "its event";

pub(crate) const STEPS: &str = "Steps and SQL";
pub(crate) const TOUR: &str = "Tour";

pub(crate) const TABLES: &str = "Tables";
pub(crate) const RELAY: &str = "relay";
pub(crate) const SHARED_QUEUE: &str = "one shared queue";
pub(crate) const INBOX_GATE: &str = "inbox";
pub(crate) const VERSION_GATE: &str = "version check";
pub(crate) const NO_INBOX: &str = "no inbox";
pub(crate) const NO_VERSION_GATE: &str = "no version check";
pub(crate) const CUT: &str = "cut off";

pub(crate) const COMMITS: &str = "commits";
pub(crate) const RETRY: &str = "retry";
pub(crate) const CONFLICT: &str = "conflict";
pub(crate) const OVERWRITES: &str = "overwrites";
pub(crate) const WAITS: &str = "waits";
pub(crate) const WAITS_FOR_LOCK: &str = "waits for lock";
pub(crate) const SOLD_OUT: &str = "sold out";
pub(crate) const FAILED: &str = "failed";
pub(crate) const RESPONSE_LOST: &str = "response lost";
pub(crate) const LOST: &str = "lost";
pub(crate) const DELAYED: &str = "delayed";
pub(crate) const STALLS: &str = "stalls";
pub(crate) const DROPPED: &str = "dropped";
pub(crate) const IGNORED: &str = "late: ignored";
pub(crate) const LOST_UPDATE: &str = "update lost";

pub(crate) const BUFFER: &str = "buffer";
pub(crate) const BUFFER_GATE: &str = "next version only";
pub(crate) const PAUSED: &str = "paused";
pub(crate) const DECLINED: &str = "declined";

pub(crate) const HOLD: &str = "Hold messages";
pub(crate) const RELEASE: &str = "Release all";
pub(crate) const NO_STEPS: &str = "The steps of this order are no longer kept.";

/// An order's status at a version.
pub const fn status(version: u8) -> &'static str {
    match version {
        1 => "placed",
        2 => "paid",
        _ => "shipped",
    }
}

pub(crate) fn quoted(version: u8) -> String {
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
    pub(crate) fn about(self, order: u64) -> Self {
        Self { order: Some(order), ..self }
    }

    pub(crate) fn running(self) -> Self {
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

    pub(crate) const fn status(self) -> &'static str {
        if self.is_cancelled { "cancelled" } else { status(self.version) }
    }

    pub(crate) fn quoted(self) -> String {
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
            format!("Mutex, {}", crate::dashboard::text::many(replicas, "replica", "replicas"))
        }
        Protection::Stock => protections::stock_name(all.stock).to_owned(),
        Protection::Ordering if all.ordering == Ordering::Buffer => "Buffer on".to_owned(),
        _ => {
            format!(
                "{} {}",
                protections::switch_name(protection),
                if all.is_on(protection) { "on" } else { "off" }
            )
        }
    }
}

/// The name of the gate before the view.
pub const fn version_gate(protections: Protections) -> &'static str {
    match protections.ordering {
        Ordering::LastWriteWins => NO_VERSION_GATE,
        Ordering::Buffer => BUFFER_GATE,
        _ => VERSION_GATE,
    }
}

/// An order's number on a chip.
pub fn number_of(order: u64) -> String {
    format!("#{order}")
}

/// Stands for the chips that have no room; empty if there are none.
pub fn more(count: u64) -> String {
    if count == 0 { String::new() } else { format!("+{} more", number(count as f64)) }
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

/// The title of an order's steps.
pub fn order(order: u64) -> String {
    format!("Order {order}")
}

pub(crate) fn stalls(event: EventName) -> Caption {
    Tone::Plain.says("A consumer stalls", format!("A consumer receives {event}, and stalls."))
}

/// The event with this version, of an order that has no number yet.
pub(crate) fn event_text(version: u8) -> String {
    super::labels::commit(EventName::new(0, version))
}

pub(crate) fn failed(order: u64) -> Caption {
    Tone::Plain.says("The order fails", format!("Order {order} fails, and is not placed."))
}
