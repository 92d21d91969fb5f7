//! Reads a delivery by hand: its steps from the order's trace, and its ending from the order's rows.

use model::journal::event::Value;
use model::shop::{ActionResult, StepKind, Trace, TraceStep};
use model::spec::names::{SHIPMENTS, VIEW};

pub const PLACED: u8 = 1;
pub const PAID: u8 = 2;
pub const SHIPPED: u8 = 3;
/// The versions of an order's events.
pub const VERSIONS: [u8; 3] = [PLACED, PAID, SHIPPED];

/// The ways in which a consumer's transaction can end.
const OUTCOMES: [StepKind; 5] = [
    StepKind::Applied,
    StepKind::Buffered,
    StepKind::DuplicateDropped,
    StepKind::LateIgnored,
    StepKind::RepeatIgnored,
];

/// The trace of one hold's order.
#[derive(Clone, PartialEq)]
pub struct Record {
    /// The number of the hold's result.
    pub action: u64,
    pub trace: Trace,
}

/// The order's rows, once each event has been handled.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Ending {
    /// The version in `order_view`.
    pub view: u8,
    pub shipments: usize,
}

impl Ending {
    pub const fn is_broken(self) -> bool {
        self.view != SHIPPED || self.shipments != 1
    }
}

impl Record {
    /// The deliveries and the consumer's transactions, oldest first.
    pub fn steps(&self) -> Vec<TraceStep> {
        let is_shown = |step: &&TraceStep| step.kind == StepKind::Delivered || OUTCOMES.contains(&step.kind);
        self.trace.steps.iter().filter(is_shown).cloned().collect()
    }

    /// Whether all events have reached the hold.
    pub fn is_filled(&self) -> bool {
        self.versions(StepKind::Held).len() >= VERSIONS.len()
    }

    /// The delivered versions, in their order.
    pub fn order(&self) -> Vec<u8> {
        self.versions(StepKind::Delivered)
    }

    /// The versions that came too late for the view.
    pub fn skipped(&self) -> Vec<u8> {
        self.versions(StepKind::LateIgnored)
    }

    /// Whether an event has overwritten a newer one.
    pub fn went_back(&self) -> bool {
        self.trace.steps.iter().filter_map(|step| step.view).any(|view| view.to < view.from)
    }

    /// Whether an event has come before an older one, with any result.
    pub fn is_reordered(&self) -> bool {
        let order = self.order();
        !VERSIONS.map(|version| order.iter().position(|other| *other == version)).is_sorted()
    }

    /// The ending that the hold's rows show. The rows and the trace arrive separately, so there is none until they agree.
    pub fn ending(&self, hold: &ActionResult) -> Option<Ending> {
        let (order, steps) = (self.order(), self.steps());
        let is_complete = VERSIONS.iter().all(|version| order.contains(version))
            && steps.last()?.kind != StepKind::Delivered;
        let Value::Integer(version) = hold.rows_of(VIEW).first()?.get("version")? else { return None };
        let stored = Ending { view: u8::try_from(*version).ok()?, shipments: hold.rows_of(SHIPMENTS).len() };
        let traced = Ending {
            view: steps.iter().rev().find_map(|step| step.view)?.to,
            shipments: steps.iter().filter(|step| step.shipment.is_some()).count(),
        };
        (is_complete && hold.action == self.action && hold.settled && stored == traced).then_some(stored)
    }

    fn versions(&self, kind: StepKind) -> Vec<u8> {
        self.trace.steps.iter().filter(|step| step.kind == kind).filter_map(|step| step.version).collect()
    }
}
