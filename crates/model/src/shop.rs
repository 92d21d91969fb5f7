//! Defines the requests and reports of the dashboard's shop, which the server and the browser share.

mod action;
mod afterwards;
mod broker;
pub mod comparison;
mod flow;
pub mod incidents;
pub mod load;
mod manual;
mod play;
mod race;
mod report;
mod result;
pub mod scenes;
mod settings;
mod tour;
mod trace;
mod traffic;
mod trigger;

pub use action::{
    Action, BURST_CLIENTS, BURST_CLIENTS_DEFAULT, CARRIER_DOWN_S, COUNTDOWN_S, CUSTOMER_CHARS_MAX,
    HOT_KEY_ORDERS, IDEMPOTENCY_KEY_BYTES_MAX, Link, OrderPlaced, OrderRequest, PARTITIONS, PARTITIONS_MAX,
    Process, RESTOCK_AMOUNT, SALE_PAYMENT_CHECK_MS_DEFAULT, SPIKE_CUSTOMERS, TICKETS,
};
pub use afterwards::{
    Check, OrderView, Query, READ_WAIT_MS_MAX, READS_MAX, REPLAY_ORDERS_MAX, ReadOutcome, Remedy, Repair,
    RepairSql, ReplayTarget,
};
pub use broker::{BrokerState, KAFKA, Lane, RABBITMQ, SHOP_BROKER_PORT};
pub use flow::{FlowFrame, FlowMark, FlowRow, FlowTables, HOT_PRODUCT, MarkKind, REGULAR_PRODUCTS};
pub use manual::{HELD_ORDERS_MAX, Held, HeldEvent};
pub use play::{CodeLine, Listing, PlayState, ScenePlay, SceneRequest};
pub use race::{Buyer, BuyerState, BuyerStep, Race, RaceEvent};
pub use report::{
    Anomalies, AnomalyKind, BUFFER, CARRIER, COMPENSATIONS, Counters, DISK, Down, EngineNames, Evidence,
    Excerpt, Frame, Gauges, LEASES, Latency, Notice, NoticeKind, RANDOM_CUT, RANDOM_FAULTS, RANDOM_RESTORE,
    Rows, Sale, Sample, State, Status, TABLE_ROWS_MAX, TABLES,
};
pub use result::{
    Accepted, ActionResult, AuditSummary, DEAD_LETTERS, EXCERPTS_KEPT, Finding, Fix, FrameDetails,
    MarkedRows, RESULT_ORDERS_MAX, RESULTS_KEPT, RowFilter, TableRow, WrongRow, order_of_row,
};
pub use settings::{
    Compensation, Dedup, Engines, Ordering, Patch, Protection, Protections, ProtectionsPatch, Publishing,
    Requests, Routing, Settings, Stock, WRITERS, stock_name, switch_name, writer_of,
};
pub use tour::TourStop;
pub use trace::{StepKind, StockRow, TRACED_TRIGGERS, Trace, TraceFrame, TraceStep, ViewChange};
pub use traffic::{Backoff, CONSUMERS_MAX, SENDS_MAX, Setting, Traffic, TrafficPatch};
pub use trigger::{Description, Need, Trigger};
