//! Holds what is on the stage at one moment, and changes it by one step of a trace.

mod repaired;
mod request;
mod tables;

use model::shop::{Process, StepKind, TraceStep, ViewChange};

pub use self::repaired::Repaired;
pub use self::request::{Lease, Request};
use self::tables::{Shipment, ViewRow};
pub use self::tables::{StockLine, Tables};
use super::sentences::EventName;

/// The version whose event ships the order.
pub const LAST_VERSION: u8 = 3;
/// The rows of a table that outlast their scene.
const EARLIER_ROWS_MAX: usize = 4;

/// Where an event is. A number is that of a partition or a consumer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// Committed, in the memory of a service without an outbox.
    Sending,
    Outbox,
    AtRelay,
    Lost,
    Partition(u8),
    Delayed(u8),
    Held,
    DeadLetter,
    Consumer(u8),
    AtInbox(u8),
    AtVersionCheck(u8),
    Dropped(u8),
    Ignored(u8),
    Buffer,
    Applied,
}

impl Place {
    /// The value of `data-place`.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Sending => "service",
            Self::Outbox => "outbox",
            Self::AtRelay => "relay",
            Self::Lost => "lost",
            Self::Partition(_) => "partition",
            Self::Delayed(_) => "delayed",
            Self::Held => "held",
            Self::DeadLetter => "dead-letter",
            Self::Consumer(_) => "consumer",
            Self::AtInbox(_) => "inbox",
            Self::AtVersionCheck(_) => "version-check",
            Self::Dropped(_) => "dropped",
            Self::Ignored(_) => "ignored",
            Self::Buffer => "buffer",
            Self::Applied => "applied",
        }
    }

    /// Whether the broker has not got the event.
    pub const fn is_unpublished(self) -> bool {
        self.is_before_broker() || matches!(self, Self::Lost)
    }

    /// Whether a consumer has committed an outcome for the event.
    pub const fn is_handled(self) -> bool {
        matches!(self, Self::Applied | Self::Dropped(_) | Self::Ignored(_) | Self::Buffer)
    }

    const fn is_before_broker(self) -> bool {
        matches!(self, Self::Sending | Self::Outbox | Self::AtRelay)
    }

    pub const fn is_in_broker(self) -> bool {
        matches!(self, Self::Partition(_) | Self::Delayed(_) | Self::DeadLetter)
    }

    /// A broker that did not confirm a publish may have stored the event all the same.
    const fn can_deliver(self) -> bool {
        self.is_in_broker() || matches!(self, Self::Lost)
    }

    const fn is_held(self) -> bool {
        matches!(self, Self::Held)
    }

    const fn is_final(self) -> bool {
        matches!(self, Self::Applied | Self::Dropped(_) | Self::Ignored(_) | Self::Lost)
    }

    const fn consumer(self) -> Option<u8> {
        match self {
            Self::Consumer(number) | Self::AtInbox(number) | Self::AtVersionCheck(number) => Some(number),
            _ => None,
        }
    }

    const fn is_at_consumer(self) -> bool {
        self.consumer().is_some()
    }
}

/// One copy of an event.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EventChip {
    pub order: u64,
    pub version: u8,
    pub is_cancelled: bool,
    /// The partition in which the event was last seen.
    pub partition: u8,
    /// 0 for the original.
    pub copy: usize,
    pub place: Place,
    /// The journal entry that brought it here. It orders the chips of one place.
    pub since_seq: u64,
    /// The kind of its last step.
    pub last: StepKind,
    /// The kinds of the steps that have moved this copy, oldest first.
    pub steps: Vec<StepKind>,
    /// Whether the event committed as a row of the outbox.
    pub in_outbox: bool,
    /// The write of this copy to `order_view`.
    pub view: Option<ViewChange>,
    /// The id of the row that this copy added to `shipments`.
    pub shipment: Option<u64>,
}

impl EventChip {
    pub fn has_taken(&self, kind: StepKind) -> bool {
        self.steps.contains(&kind)
    }

    pub const fn name(&self) -> EventName {
        EventName { order: self.order, version: self.version, is_cancelled: self.is_cancelled }
    }
}

/// A process that has crashed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Crash {
    pub process: Process,
    /// The consumer's number, if the process is one.
    pub consumer: u8,
}

/// The chips and rows at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Picture {
    pub requests: Vec<Request>,
    pub events: Vec<EventChip>,
    pub tables: Tables,
    /// Oldest first.
    pub leases: Vec<Lease>,
    pub crashed: Option<Crash>,
    pub new_partition: Option<u8>,
    /// The journal entry with which a replay began.
    pub replay_seq: Option<u64>,
    /// The latest step of a read of the view.
    pub read: Option<TraceStep>,
    /// Whether all steps so far were played, so that the picture may show what only the result knows.
    pub is_last: bool,
    pub repaired: Repaired,
}

impl Picture {
    /// The rows that stay for the next scene. Those of an order that is still on its way would go out of date.
    pub fn settled_rows(&self) -> Tables {
        let is_settled = |order: u64| {
            let chips: Vec<_> = self.events.iter().filter(|chip| chip.order == order).collect();
            let is_complete = chips.iter().any(|chip| chip.version == LAST_VERSION);
            chips.is_empty() || is_complete && chips.iter().all(|chip| chip.place.is_final())
        };
        let mut tables = Tables { stock: Vec::new(), ..self.tables.clone() };
        tables.views.retain(|view| is_settled(view.order));
        tables.views.truncate(EARLIER_ROWS_MAX);
        // An order keeps all its shipments or none, so that a double one is never shown as single.
        let orders = tables.shipments.iter().map(|shipment| shipment.order);
        let kept: Vec<u64> = orders.filter(|order| is_settled(*order)).take(EARLIER_ROWS_MAX).collect();
        tables.shipments.retain(|shipment| kept.contains(&shipment.order));
        tables
    }

    /// Shows the rows as repairs have left them.
    pub fn repair(&mut self, repaired: &Repaired) {
        self.repaired.clone_from(repaired);
        for &order in &repaired.views {
            self.tables.views.retain(|view| view.order != order);
            self.tables.views.push(ViewRow {
                order,
                version: LAST_VERSION,
                is_cancelled: false,
                expected: LAST_VERSION,
            });
        }
    }

    pub fn request(&self, order: u64) -> Option<&Request> {
        self.requests.iter().find(|request| request.order == order)
    }

    /// The copies of an event, the original first.
    pub fn copies(&self, order: u64, version: u8) -> impl Iterator<Item = &EventChip> {
        self.events.iter().filter(move |chip| (chip.order, chip.version) == (order, version))
    }

    /// The original of an event.
    pub fn event(&self, order: u64, version: u8) -> Option<&EventChip> {
        self.copies(order, version).next()
    }

    /// The event of an order's latest commit.
    pub fn newest_event(&self, order: u64) -> Option<&EventChip> {
        (1..=LAST_VERSION).rev().find_map(|version| self.event(order, version))
    }

    /// The stock row of the first request's product.
    pub fn stock(&self) -> Option<&StockLine> {
        self.tables.stock_of(&self.requests.first()?.product)
    }

    /// The number of requests that have taken a unit.
    pub fn sold(&self) -> usize {
        self.requests.iter().filter(|request| request.wrote.is_some()).count()
    }

    /// The number of events in a place.
    pub fn count(&self, place: Place) -> usize {
        self.events.iter().filter(|chip| chip.place == place).count()
    }

    /// Whether a copy of an event is in a place of this kind.
    pub fn has(&self, order: u64, version: u8, is_meant: impl Fn(Place) -> bool) -> bool {
        self.copies(order, version).any(|chip| is_meant(chip.place))
    }

    /// Moves a chip up to the row, the relay or the gate that takes this step. False if the step has none.
    pub fn approach(&mut self, order: u64, step: &TraceStep) -> bool {
        let consumer = step.consumer.unwrap_or(0);
        let gate = match step.kind {
            StepKind::Conflict | StepKind::Committed if step.version.is_none_or(|version| version == 1) => {
                let request = self.requests.iter_mut().find(|request| request.order == order);
                return request.map(|request| request.is_writing = true).is_some();
            }
            StepKind::Published => {
                let row = self.find(order, step, |place| place == Place::Outbox);
                return row.map(|chip| chip.place = Place::AtRelay).is_some();
            }
            StepKind::DuplicateDropped => Place::AtInbox(consumer),
            StepKind::LateIgnored | StepKind::RepeatIgnored | StepKind::Applied | StepKind::Buffered => {
                Place::AtVersionCheck(consumer)
            }
            _ => return false,
        };
        self.find(order, step, Place::is_at_consumer).map(|chip| chip.place = gate).is_some()
    }

    /// Applies one step of an order.
    pub fn apply(&mut self, order: u64, step: &TraceStep) {
        match step.kind {
            StepKind::PartitionAdded => self.new_partition = step.partition,
            StepKind::ReplayBegan => self.replay_seq = Some(step.seq),
            StepKind::ViewAwaited | StepKind::ViewMissed | StepKind::ViewFound | StepKind::ViewTimedOut => {
                self.read = Some(step.clone())
            }
            _ => self.move_chips(order, step),
        }
    }

    fn move_chips(&mut self, order: u64, step: &TraceStep) {
        let is_placing = step.kind == StepKind::Committed && step.version == Some(1);
        if step.version.is_none() || is_placing || step.kind == StepKind::Declined {
            self.apply_to_request(order, step);
        }
        if step.version.is_some() {
            self.apply_to_event(order, step);
        }
        if let Some((row, request)) = step.stock.zip(self.request(order)) {
            self.tables.show_stock(StockLine {
                product: request.product.clone(),
                row,
                // An atomic update takes its unit without a read.
                first_amount: row.amount + i64::from(is_placing),
                has_lost_update: step.overwrote.is_some(),
            });
        }
    }

    fn apply_to_request(&mut self, order: u64, step: &TraceStep) {
        if step.kind == StepKind::Requested {
            let unanswered = self.requests.last().filter(|request| request.last == StepKind::ResponseLost);
            let product = step.product.as_deref().unwrap_or_default();
            self.requests.push(Request::new(order, product, unanswered.map(|request| request.order)));
        }
        let Some(request) = self.requests.iter_mut().find(|request| request.order == order) else { return };
        request.apply(step);
        let granted = step.token.filter(|_| step.kind == StepKind::Locked);
        for lease in self.leases.iter_mut().filter(|lease| lease.is_in_use()) {
            if lease.holder.order == order {
                lease.holder = request.clone();
            } else if lease.holder.product == request.product {
                lease.has_expired |= granted.is_some();
            }
        }
        self.leases.extend(granted.map(|token| Lease { token, holder: request.clone(), has_expired: false }));
    }

    fn apply_to_event(&mut self, order: u64, step: &TraceStep) {
        let (partition, consumer) = (step.partition.unwrap_or(0), step.consumer.unwrap_or(0));
        let lane = self.partition_of(order, step);
        let is_handled =
            if step.from_buffer { |place| place == Place::Buffer } else { Place::is_at_consumer };
        match step.kind {
            StepKind::Committed => {
                self.add(order, step, if step.in_outbox { Place::Outbox } else { Place::Sending })
            }
            StepKind::Published => {
                self.advance(order, step, Place::is_before_broker, Place::Partition(partition))
            }
            StepKind::PublishFailed => self.lose(order, step),
            StepKind::Crashed => self.crash(order, step, lane),
            StepKind::Delayed => self.advance(order, step, Place::is_in_broker, Place::Delayed(lane)),
            StepKind::Held => self.advance(order, step, Place::is_in_broker, Place::Held),
            StepKind::Duplicated => {
                let is_held = self.find(order, step, Place::is_held).is_some();
                self.add(order, step, if is_held { Place::Held } else { Place::Partition(lane) });
            }
            StepKind::Delivered => {
                let is_origin = if step.was_held { Place::is_held } else { Place::can_deliver };
                self.advance(order, step, is_origin, Place::Consumer(consumer));
            }
            StepKind::Stalled => self.advance(order, step, Place::is_at_consumer, Place::Consumer(consumer)),
            StepKind::Rejected => self.advance(order, step, Place::is_at_consumer, Place::Partition(lane)),
            StepKind::DeadLettered => self.advance(order, step, Place::is_at_consumer, Place::DeadLetter),
            StepKind::DuplicateDropped => {
                self.advance(order, step, Place::is_at_consumer, Place::Dropped(consumer))
            }
            StepKind::LateIgnored | StepKind::RepeatIgnored => {
                self.advance(order, step, is_handled, Place::Ignored(consumer));
            }
            StepKind::Buffered => self.advance(order, step, Place::is_at_consumer, Place::Buffer),
            StepKind::Applied | StepKind::Compensated => {
                self.advance(order, step, is_handled, Place::Applied);
                self.write_rows(order, step);
            }
            _ => {}
        }
    }

    /// The partition in which the step's event was last seen.
    fn partition_of(&self, order: u64, step: &TraceStep) -> u8 {
        let copy = self.events.iter().rfind(|chip| chip.order == order && Some(chip.version) == step.version);
        step.partition.or(copy.map(|chip| chip.partition)).unwrap_or(0)
    }

    /// The oldest copy of the step's event in a place of this kind. Of two consumers' copies, the step's own.
    fn find(&mut self, order: u64, step: &TraceStep, is_meant: fn(Place) -> bool) -> Option<&mut EventChip> {
        let is_elsewhere =
            |place: Place| place.consumer().zip(step.consumer).is_some_and(|(at, meant)| at != meant);
        let copies =
            self.events.iter_mut().filter(|chip| chip.order == order && Some(chip.version) == step.version);
        copies.filter(|chip| is_meant(chip.place)).min_by_key(|chip| is_elsewhere(chip.place))
    }

    fn add(&mut self, order: u64, step: &TraceStep, place: Place) {
        let version = step.version.unwrap_or(1);
        let copy = self.copies(order, version).count();
        self.events.push(EventChip {
            order,
            version,
            is_cancelled: step.cancelled,
            partition: self.partition_of(order, step),
            copy,
            place,
            since_seq: step.seq,
            last: step.kind,
            steps: vec![step.kind],
            in_outbox: step.in_outbox,
            view: step.view,
            shipment: step.shipment,
        });
    }

    /// Moves an event on. If no copy is where it should come from, the step has made a new one.
    fn advance(&mut self, order: u64, step: &TraceStep, is_origin: fn(Place) -> bool, place: Place) {
        match self.find(order, step, is_origin) {
            Some(chip) => {
                // A rejected event keeps its place at the head of its partition.
                let since_seq = if step.kind == StepKind::Rejected { 0 } else { step.seq };
                (chip.place, chip.since_seq, chip.last) = (place, since_seq, step.kind);
                chip.partition = step.partition.unwrap_or(chip.partition);
                (chip.view, chip.shipment) = (step.view, step.shipment);
                chip.steps.push(step.kind);
            }
            None => self.add(order, step, place),
        }
    }

    /// Loses an event, unless the outbox has it.
    fn lose(&mut self, order: u64, step: &TraceStep) {
        let Some(chip) = self.find(order, step, |place| place == Place::Sending) else { return };
        (chip.place, chip.since_seq, chip.last) = (Place::Lost, step.seq, step.kind);
        self.expect_lost_version(order);
    }

    /// A view that will never get the order's last version is wrong.
    fn expect_lost_version(&mut self, order: u64) {
        if self.has(order, LAST_VERSION, |place| place == Place::Lost)
            && let Some(view) = self.tables.views.iter_mut().find(|view| view.order == order)
        {
            view.expected = LAST_VERSION;
        }
    }

    fn crash(&mut self, order: u64, step: &TraceStep, lane: u8) {
        let Some(process) = step.process else { return };
        self.crashed = Some(Crash { process, consumer: step.consumer.unwrap_or(0) });
        match process {
            Process::Service => self.lose(order, step),
            // The row is not marked as sent.
            Process::Relay => self.add(order, step, Place::Outbox),
            // The message is not acknowledged.
            Process::Consumer => self.add(order, step, Place::Partition(lane)),
        }
    }

    fn write_rows(&mut self, order: u64, step: &TraceStep) {
        let tables = &mut self.tables;
        if let Some(change) = step.view {
            let known = tables
                .views
                .iter()
                .position(|view| view.order == order)
                .map(|index| tables.views.remove(index));
            let expected = known.map_or(0, |view| view.expected).max(change.from).max(change.to);
            tables
                .views
                .insert(0, ViewRow { order, version: change.to, is_cancelled: step.cancelled, expected });
        }
        if let Some(id) = step.shipment {
            tables.shipments.insert(0, Shipment { id, order });
        }
        self.expect_lost_version(order);
    }
}
