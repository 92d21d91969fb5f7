//! Defines the requests and reports of the dashboard's shop, which the server and the browser share.

mod action;
mod broker;
mod manual;
mod report;
mod result;
mod settings;
mod tour;
mod trace;

pub use action::{
    Action, BURST_CLIENTS, BURST_CLIENTS_DEFAULT, COUNTDOWN_S, CUSTOMER_CHARS_MAX, IDEMPOTENCY_KEY_BYTES_MAX,
    Link, OrderPlaced, OrderRequest, Process, RESTOCK_AMOUNT, SALE_PAYMENT_CHECK_MS_DEFAULT, TICKETS,
};
pub use broker::{BrokerState, GroupAction, KAFKA, Lane, RABBITMQ, SHOP_BROKER_PORT};
pub use manual::{AnyAction, HELD_ORDERS_MAX, Held, HeldEvent, ManualAction};
pub use report::{
    Anomalies, AnomalyKind, Counters, Down, EngineNames, Evidence, Frame, Gauges, Latency, Notice,
    NoticeKind, Rows, Sale, Sample, State, Status, TABLE_ROWS_MAX, TABLES,
};
pub use result::{
    Accepted, ActionResult, AuditSummary, DEAD_LETTERS, Finding, Fix, FrameDetails, MarkedRows,
    RESULT_ORDERS_MAX, RESULTS_KEPT, RowFilter, TableRow, WrongRow, order_of_row,
};
pub use settings::{
    Dedup, Engines, ORDERS_PER_S, Ordering, PAYMENT_CHECK_MS, Patch, Protection, Protections,
    ProtectionsPatch, Publishing, RELAY_LIMIT_PER_S, Requests, Routing, Settings, Stock, Traffic,
    TrafficPatch,
};
pub use tour::{TOUR, TourRecording, TourStop};
pub use trace::{StepKind, StockRow, TRACED_TRIGGERS, Trace, TraceFrame, TraceStep, ViewChange};
