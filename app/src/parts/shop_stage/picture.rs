//! Holds what is on the stage at one moment, and changes it by one step of a trace.

use lab::shop::{Process, StepKind, StockRow, TraceStep};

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
            Self::Applied => "applied",
        }
    }

    const fn is_before_broker(self) -> bool {
        matches!(self, Self::Sending | Self::Outbox | Self::AtRelay)
    }

    const fn is_in_broker(self) -> bool {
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
    /// 0 for the original.
    pub copy: usize,
    pub place: Place,
    /// The journal entry that brought it here. It orders the chips of one place.
    pub since_seq: u64,
    /// The kind of its last step.
    pub last: StepKind,
}

/// One request in the order service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    pub order: u64,
    pub product: String,
    /// The order whose response was lost, if this request repeats it.
    pub repeats: Option<u64>,
    /// Whether it is touching the stock row.
    pub is_writing: bool,
    /// The stock version that it read in this attempt.
    pub read: Option<i64>,
    /// The same for its first attempt, if that met a conflict.
    pub stale_read: Option<i64>,
    pub retries: u32,
    pub wait_ms: u32,
    pub has_waited: bool,
    pub has_conflicted: bool,
    pub has_overwritten: bool,
    pub is_second_order: bool,
    /// The kind of its last step.
    pub last: StepKind,
}

/// An order's row in `order_view`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ViewRow {
    pub order: u64,
    pub version: u8,
    /// The highest version that the row has had, or that was lost on its way.
    pub expected: u8,
}

impl ViewRow {
    pub const fn is_wrong(self) -> bool {
        self.version < self.expected
    }
}

/// A row of `shipments`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Shipment {
    pub id: u64,
    pub order: u64,
}

/// The rows on the stage, newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Tables {
    pub product: String,
    pub stock: Option<StockRow>,
    pub has_lost_update: bool,
    pub views: Vec<ViewRow>,
    pub shipments: Vec<Shipment>,
}

impl Tables {
    /// Shows a product's stock row, unless a newer version of it is shown.
    pub fn show_stock(&mut self, product: &str, row: StockRow) {
        if self.product != product {
            self.product = product.to_owned();
            (self.stock, self.has_lost_update) = (None, false);
        }
        if self.stock.is_none_or(|shown| shown.version <= row.version) {
            self.stock = Some(row);
        }
    }

    pub fn shipments_of(&self, order: u64) -> usize {
        self.shipments.iter().filter(|shipment| shipment.order == order).count()
    }
}

/// The chips and rows at one moment.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Picture {
    pub requests: Vec<Request>,
    pub events: Vec<EventChip>,
    pub tables: Tables,
    /// The process that has crashed, with the consumer's number if it is one.
    pub crashed: Option<(Process, u8)>,
}

impl Picture {
    /// The rows that stay for the next scene. Those of an order that is still on its way would go out of date.
    pub fn settled_rows(&self) -> Tables {
        let is_settled = |order: u64| {
            let chips: Vec<_> = self.events.iter().filter(|chip| chip.order == order).collect();
            let is_complete = chips.iter().any(|chip| chip.version == LAST_VERSION);
            chips.is_empty() || is_complete && chips.iter().all(|chip| chip.place.is_final())
        };
        let mut tables = self.tables.clone();
        tables.views.retain(|view| is_settled(view.order));
        tables.views.truncate(EARLIER_ROWS_MAX);
        // An order keeps all its shipments or none, so that a double one is never shown as single.
        let orders = tables.shipments.iter().map(|shipment| shipment.order);
        let kept: Vec<u64> = orders.filter(|order| is_settled(*order)).take(EARLIER_ROWS_MAX).collect();
        tables.shipments.retain(|shipment| kept.contains(&shipment.order));
        tables
    }

    pub fn request(&self, order: u64) -> Option<&Request> {
        self.requests.iter().find(|request| request.order == order)
    }

    /// Whether a copy of an event is in a place of this kind.
    pub fn has(&self, order: u64, version: u8, is_meant: impl Fn(Place) -> bool) -> bool {
        self.events.iter().any(|chip| (chip.order, chip.version) == (order, version) && is_meant(chip.place))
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
            StepKind::LateIgnored | StepKind::RepeatIgnored | StepKind::Applied => {
                Place::AtVersionCheck(consumer)
            }
            _ => return false,
        };
        self.find(order, step, Place::is_at_consumer).map(|chip| chip.place = gate).is_some()
    }

    /// Applies one step of an order.
    pub fn apply(&mut self, order: u64, step: &TraceStep) {
        if step.version.is_none_or(|version| version == 1 && step.kind == StepKind::Committed) {
            self.apply_to_request(order, step);
        }
        if step.version.is_some() {
            self.apply_to_event(order, step);
        }
    }

    fn apply_to_request(&mut self, order: u64, step: &TraceStep) {
        if step.kind == StepKind::Requested {
            self.begin_request(order, step);
        }
        let Some(request) = self.requests.iter_mut().find(|request| request.order == order) else { return };
        if let Some(stock) = step.stock {
            self.tables.show_stock(&request.product, stock);
            self.tables.has_lost_update |= step.overwrote.is_some();
        }
        (request.last, request.is_writing) = (step.kind, false);
        match step.kind {
            StepKind::Read => request.read = step.stock.map(|stock| stock.version),
            StepKind::Waited => request.has_waited = true,
            StepKind::Conflict => request.has_conflicted = true,
            StepKind::Retry => {
                if request.retries == 0 {
                    request.stale_read = request.read;
                }
                request.read = None;
                request.retries += 1;
                request.wait_ms = step.wait_ms.unwrap_or(0);
            }
            StepKind::Committed => {
                request.has_overwritten = step.overwrote.is_some();
                request.is_second_order = step.other_order.is_some();
            }
            _ => {}
        }
    }

    fn begin_request(&mut self, order: u64, step: &TraceStep) {
        let product = step.product.as_deref().unwrap_or_default();
        if self.requests.is_empty() {
            self.tables.product = product.to_owned();
            (self.tables.stock, self.tables.has_lost_update) = (None, false);
        }
        let unanswered = self.requests.last().filter(|request| request.last == StepKind::ResponseLost);
        self.requests.push(Request {
            order,
            product: product.to_owned(),
            repeats: unanswered.map(|request| request.order),
            is_writing: false,
            read: None,
            stale_read: None,
            retries: 0,
            wait_ms: 0,
            has_waited: false,
            has_conflicted: false,
            has_overwritten: false,
            is_second_order: false,
            last: step.kind,
        });
    }

    fn apply_to_event(&mut self, order: u64, step: &TraceStep) {
        let (partition, consumer) = (step.partition.unwrap_or(0), step.consumer.unwrap_or(0));
        let lane = self.lane_of(order);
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
                self.advance(order, step, Place::is_at_consumer, Place::Ignored(consumer));
            }
            StepKind::Applied => {
                self.advance(order, step, Place::is_at_consumer, Place::Applied);
                self.write_rows(order, step);
            }
            _ => {}
        }
    }

    /// The lane in which an order's events were last seen.
    fn lane_of(&self, order: u64) -> u8 {
        let lane = |chip: &EventChip| match chip.place {
            Place::Partition(lane) | Place::Consumer(lane) if chip.order == order => Some(lane),
            _ => None,
        };
        self.events.iter().rev().find_map(lane).unwrap_or(0)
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
        let copy = self.events.iter().filter(|chip| (chip.order, chip.version) == (order, version)).count();
        self.events.push(EventChip { order, version, copy, place, since_seq: step.seq, last: step.kind });
    }

    /// Moves an event on. If no copy is where it should come from, the step has made a new one.
    fn advance(&mut self, order: u64, step: &TraceStep, is_origin: fn(Place) -> bool, place: Place) {
        match self.find(order, step, is_origin) {
            Some(chip) => {
                // A rejected event keeps its place at the head of its partition.
                let since_seq = if step.kind == StepKind::Rejected { 0 } else { step.seq };
                (chip.place, chip.since_seq, chip.last) = (place, since_seq, step.kind);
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
        self.crashed = Some((process, step.consumer.unwrap_or(0)));
        match process {
            Process::Service => self.lose(order, step),
            // The row is not marked as sent.
            Process::Relay => self.add(order, step, Place::Outbox),
            // The message is not acknowledged.
            Process::Consumer => self.add(order, step, Place::Partition(step.consumer.unwrap_or(lane))),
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
            tables.views.insert(0, ViewRow { order, version: change.to, expected });
        }
        if let Some(id) = step.shipment {
            tables.shipments.insert(0, Shipment { id, order });
        }
        self.expect_lost_version(order);
    }
}
