//! Holds the state of a request in the order service, and of a lease that it has taken.

use model::shop::{StepKind, StockRow, TraceStep};

/// One request in the order service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Request {
    pub order: u64,
    pub product: String,
    /// The order whose response was lost, if this request repeats it.
    pub repeats: Option<u64>,
    /// Whether the request is touching the stock row.
    pub is_writing: bool,
    /// The row that the current attempt has read.
    pub read: Option<StockRow>,
    /// The row that the first attempt read, if that met a conflict.
    pub stale_read: Option<StockRow>,
    /// The row that the request has committed.
    pub wrote: Option<StockRow>,
    pub retries: u32,
    pub wait_ms: u32,
    pub replica: Option<u8>,
    pub writer: Option<u8>,
    /// The orders that were at the writer when this one joined them.
    pub ahead: u32,
    pub has_waited: bool,
    pub has_conflicted: bool,
    pub has_overwritten: bool,
    pub is_second_order: bool,
    /// The kind of the last step, and its journal entry.
    pub last: StepKind,
    pub last_seq: u64,
}

impl Request {
    pub fn new(order: u64, product: &str, repeats: Option<u64>) -> Self {
        Self {
            order,
            product: product.to_owned(),
            repeats,
            is_writing: false,
            read: None,
            stale_read: None,
            wrote: None,
            retries: 0,
            wait_ms: 0,
            replica: None,
            writer: None,
            ahead: 0,
            has_waited: false,
            has_conflicted: false,
            has_overwritten: false,
            is_second_order: false,
            last: StepKind::Requested,
            last_seq: 0,
        }
    }

    pub const fn has_ended(&self) -> bool {
        self.wrote.is_some() || matches!(self.last, StepKind::SoldOut | StepKind::Failed | StepKind::Replayed)
    }

    pub fn apply(&mut self, step: &TraceStep) {
        (self.last, self.last_seq, self.is_writing) = (step.kind, step.seq, false);
        self.replica = step.replica.or(self.replica);
        self.writer = step.writer.or(self.writer);
        match step.kind {
            StepKind::Read => self.read = step.stock,
            StepKind::Waited => self.has_waited = true,
            StepKind::Queued => self.ahead = step.ahead.unwrap_or(0),
            StepKind::Conflict => self.has_conflicted = true,
            StepKind::Retry => {
                if self.retries == 0 {
                    self.stale_read = self.read;
                }
                self.read = None;
                self.retries += 1;
                self.wait_ms = step.wait_ms.unwrap_or(0);
            }
            StepKind::Committed => {
                self.wrote = step.stock;
                self.has_overwritten = step.overwrote.is_some();
                self.is_second_order = step.other_order.is_some();
            }
            _ => {}
        }
    }
}

/// One grant of the lock service.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lease {
    pub token: i64,
    /// The holder, up to the end of the attempt that it made under this lease.
    pub holder: Request,
    /// Whether the next lease was granted before that attempt had ended.
    pub has_expired: bool,
}

impl Lease {
    /// Whether the holder still acts on this lease.
    pub const fn is_in_use(&self) -> bool {
        !self.holder.has_ended() && !matches!(self.holder.last, StepKind::Conflict | StepKind::Retry)
    }
}
