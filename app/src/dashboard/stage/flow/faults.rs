//! Lists the faults that the flow names, and lets each zone name one of them at a time.

use model::shop::{Protection, Protections};

use super::layout::{self, Station};

/// A label stands still while its fault keeps coming: no other takes its place until this long after it was last seen.
const HOLDS_MS: f64 = 2_200.0;
/// A label goes this long after its fault was last seen, in milliseconds.
const STAYS_MS: f64 = 4_000.0;

/// The shape of a mark. Requests are round, events are square, and a copy is hollow.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shape {
    Request,
    RequestCopy,
    Event,
    EventCopy,
    Late,
    Lost,
}

impl Shape {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Request => "request",
            Self::RequestCopy => "request-copy",
            Self::Event => "event",
            Self::EventCopy => "event-copy",
            Self::Late => "late",
            Self::Lost => "lost",
        }
    }
}

/// A stretch of the flow that has one label.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LabelZone {
    Keys,
    Stock,
    Publishing,
    Delay,
    Delivery,
    Inbox,
    VersionCheck,
}

impl LabelZone {
    pub const ALL: [Self; 7] = [
        Self::Keys,
        Self::Stock,
        Self::Publishing,
        Self::Delay,
        Self::Delivery,
        Self::Inbox,
        Self::VersionCheck,
    ];

    pub const fn station(self) -> Station {
        match self {
            Self::Keys => layout::KEYS,
            Self::Stock => layout::STOCK,
            Self::Publishing => layout::BROKER_ENTRY,
            Self::Delay | Self::Delivery => layout::BROKER_EXIT,
            Self::Inbox => layout::INBOX,
            Self::VersionCheck => layout::VERSION_CHECK,
        }
    }

    /// The room for the zone's label, along the flow.
    pub const fn room(self) -> std::ops::Range<f64> {
        match self {
            Self::Keys => 0.0..122.0,
            Self::Stock => 135.0..285.0,
            Self::Publishing => 350.0..500.0,
            Self::Delay => 515.0..625.0,
            Self::Delivery => 632.0..755.0,
            Self::Inbox => 768.0..880.0,
            Self::VersionCheck => 885.0..1_000.0,
        }
    }
}

/// Something that a label can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fault {
    pub zone: LabelZone,
    pub shape: Shape,
    pub text: &'static str,
    /// Whether the audit has found a wrong row.
    pub is_wrong: bool,
    /// The protection that stops the mark. The label goes when that gate opens.
    gate: Option<Protection>,
}

const fn seen(zone: LabelZone, shape: Shape, text: &'static str) -> Fault {
    Fault { zone, shape, text, is_wrong: false, gate: None }
}

impl Fault {
    const fn stopped_by(self, gate: Protection) -> Self {
        Self { gate: Some(gate), ..self }
    }

    /// Returns the variant of this fault that no protection stopped.
    const fn got_through(self, text: &'static str) -> Self {
        Self { text, is_wrong: true, gate: None, ..self }
    }
}

pub const REPLAYED: Fault = seen(LabelZone::Keys, Shape::RequestCopy, "repeated request: same response")
    .stopped_by(Protection::Requests);
pub const SECOND_ORDER: Fault = REPLAYED.got_through("repeated request: a second order");
pub const CONFLICT: Fault =
    seen(LabelZone::Stock, Shape::Request, "two orders, one row: one of them retries")
        .stopped_by(Protection::Stock);
pub const WAITS: Fault = Fault { text: "an order waits for the lock", ..CONFLICT };
pub const OVERWRITE: Fault =
    Fault { shape: Shape::Lost, ..CONFLICT.got_through("two orders, one row: an update is lost") };
pub const LOST: Fault = Fault {
    is_wrong: true,
    ..seen(LabelZone::Publishing, Shape::Lost, "committed, but never published: lost")
};
pub const DELAYED: Fault = seen(LabelZone::Delay, Shape::Late, "an event is delayed");
pub const COPY: Fault = seen(LabelZone::Delivery, Shape::EventCopy, "an event comes twice");
pub const DEAD_LETTER: Fault = seen(LabelZone::Delivery, Shape::Lost, "failed every try: a dead letter");
pub const RETRY_WAITS: Fault = seen(LabelZone::Delivery, Shape::Event, "refused: waits to try again");
pub const RESENT: Fault = seen(LabelZone::Keys, Shape::RequestCopy, "timed out: sent again");
pub const DROPPED: Fault =
    seen(LabelZone::Inbox, Shape::EventCopy, "second copy: dropped").stopped_by(Protection::Dedup);
pub const SHIPPED_TWICE: Fault = DROPPED.got_through("second copy: ships again");
pub const IGNORED: Fault =
    seen(LabelZone::VersionCheck, Shape::Late, "late event: ignored").stopped_by(Protection::Ordering);
pub const BUFFERED: Fault = Fault { shape: Shape::Event, text: "early event: waits its turn", ..IGNORED };
pub const STALE: Fault = IGNORED.got_through("late event: overwrites view");

/// For each of [`LabelZone::ALL`], the fault that it names.
pub type Labels = [Option<Fault>; LabelZone::ALL.len()];

#[derive(Clone, Copy)]
struct Label {
    fault: Fault,
    seen_ms: f64,
}

/// Chooses the labels from the faults that reach their stations.
#[derive(Default)]
pub struct Labelling([Option<Label>; LabelZone::ALL.len()]);

impl Labelling {
    pub fn see(&mut self, fault: Fault, at_ms: f64) {
        match &mut self.0[fault.zone as usize] {
            // Only a wrong row takes the place of a fault that keeps coming.
            Some(label)
                if label.fault != fault
                    && at_ms < label.seen_ms + HOLDS_MS
                    && (label.fault.is_wrong || !fault.is_wrong) => {}
            place => *place = Some(Label { fault, seen_ms: at_ms }),
        }
    }

    pub fn shown(&self, now_ms: f64, gates: Protections) -> Labels {
        let is_true = |label: &Label| {
            now_ms < label.seen_ms + STAYS_MS && label.fault.gate.is_none_or(|gate| gates.is_on(gate))
        };
        self.0.map(|label| label.filter(is_true).map(|label| label.fault))
    }
}
