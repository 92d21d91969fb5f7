//! Keeps the shop's types as they were released. [`crate::shop`] has the complete ones.

mod action;
mod convert;
mod report;
mod result;
mod settings;
mod tour;

pub use action::{Action, AnyAction, GroupAction, ManualAction};
pub use report::{Anomalies, AnomalyKind, Counters, Evidence, Frame, Gauges, Sample, Status, TABLES};
pub use result::{Accepted, ActionResult, AuditSummary, Finding, Fix, FrameDetails, MarkedRows, WrongRow};
pub use settings::{
    Ordering, Patch, Protection, Protections, ProtectionsPatch, Settings, Stock, Traffic, TrafficPatch,
};
pub use tour::{TOUR, TourStop};

pub use crate::shop::{
    BURST_CLIENTS, BURST_CLIENTS_DEFAULT, BrokerState, COUNTDOWN_S, CUSTOMER_CHARS_MAX, DEAD_LETTERS, Dedup,
    Down, EngineNames, Engines, HELD_ORDERS_MAX, Held, HeldEvent, IDEMPOTENCY_KEY_BYTES_MAX, KAFKA, Lane,
    Latency, Link, Notice, NoticeKind, ORDERS_PER_S, OrderPlaced, OrderRequest, PAYMENT_CHECK_MS, Process,
    Publishing, RABBITMQ, RELAY_LIMIT_PER_S, RESTOCK_AMOUNT, RESULT_ORDERS_MAX, RESULTS_KEPT, Requests,
    Routing, RowFilter, Rows, SALE_PAYMENT_CHECK_MS_DEFAULT, SHOP_BROKER_PORT, Sale, State, StepKind,
    StockRow, TABLE_ROWS_MAX, TICKETS, TRACED_TRIGGERS, TableRow, TourRecording, Trace, TraceFrame,
    TraceStep, ViewChange, order_of_row,
};
