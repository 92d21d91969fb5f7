//! Example bodies of the calls on shops; a test parses each of them.

pub(super) const SETTINGS: &str = r#"{
  "protections": { "stock": "none", "dedup": "none" },
  "traffic": { "orders_per_s": 20 },
  "engine": { "store": "sqlite", "broker": "embedded", "locks": "lease-table" }
}"#;

pub(super) const PATCH: &str =
    r#"{ "protections": { "dedup": "inbox" }, "traffic": { "orders_per_s": 50 } }"#;

pub(super) const ACTION: &str = r#"{ "kind": "burst", "clients": 16 }"#;

pub(super) const ORDER: &str = r#"{ "product": "console", "customer": "night-owl" }"#;

pub(super) const PLACED: &str = r#"{ "id": 412, "product": "console" }"#;

pub(super) const STATUS: &str = r#"{
  "id": "01997d3e-8f00-7000-8000-000000000002", "state": "running", "idle": false, "at_ms": 20600,
  "protections": { "stock": "optimistic", "requests": "idempotency-key", "publishing": "outbox",
    "routing": "partition-by-key", "dedup": "none", "ordering": "version-check", "compensation": "saga" },
  "traffic": { "orders_per_s": 20, "hot_share": 0, "payment_check_ms": 5, "attempts": 12, "backoff": "exponential-jitter",
    "backoff_ms": 5, "replicas": 1, "relay_poll_ms": null, "relay_batch": null, "relay_limit_per_s": null, "consumers": 4,
    "handler_ms": 0, "handler_attempts": 3, "handler_retry_ms": 0, "inbox_keeps_s": null, "duplicate_delay_s": 0,
    "client_timeout_ms": null },
  "engine": { "store": "sqlite", "broker": "embedded", "locks": "lease-table" },
  "versions": { "store": "SQLite 3.51.3", "broker": "embedded broker", "locks": "lease table" },
  "down": { "cut": [], "unreachable": {}, "crashed": [], "stalled": [], "carrier": false }, "sale": null,
  "counters": { "orders": 412, "published": 1233, "conflicts": 3, "retries": 3, "lock_waits": 0, "requests_replayed": 0,
    "duplicates_dropped": 0, "stale_events_ignored": 0, "handled": 1233, "refused": 0, "writes_fenced": 0,
    "compensations": 0, "events_buffered": 0, "gave_up": 0, "skipped_orders": 0, "resends": 0, "answered_in_time": 0,
    "timed_out": 0, "relay_queries": 0 },
  "gauges": { "outbox_depth": 3, "outbox_oldest_ms": 12, "consumer_lag": 1, "dead_letters": 0,
    "partition_lag": [0, 1, 0, 0], "relay_limit_per_s": 180, "buffer_depth": 0, "writer_backlog": [0, 0, 0, 0],
    "inbox_rows": 1233 },
  "anomalies": { "lost_updates": 0, "oversold": 0, "duplicate_orders": 0, "lost_events": 0, "double_shipments": 1,
    "stale_views": 0, "stranded_units": 0, "double_compensations": 0 },
  "latency": { "p50_us": 6800, "p95_us": 9100 }, "handling": { "p50_us": 2900, "p95_us": 9800 }
}"#;

pub(super) const ROWS: &str = r#"{
  "columns": ["order_id", "version"],
  "rows": [{ "order_id": 412, "version": 2 }, { "order_id": 411, "version": 3 }],
  "next": 411, "wrong": [{ "index": 0, "kind": "stale_views" }]
}"#;

pub(super) const RESULT: &str = r#"{
  "action": 6, "kind": "duplicate", "trigger": { "kind": "duplicate" }, "settled": true, "ongoing": false,
  "protections": { "stock": "optimistic", "requests": "idempotency-key", "publishing": "outbox",
    "routing": "partition-by-key", "dedup": "none", "ordering": "version-check", "compensation": "saga" },
  "replicas": 1, "slowest_ms": { "lamp": 7 }, "switched": [], "orders": [398], "truncated": false,
  "anomalies": { "lost_updates": 0, "oversold": 0, "duplicate_orders": 0, "lost_events": 0, "double_shipments": 1,
    "stale_views": 0, "stranded_units": 0, "double_compensations": 0 },
  "counters": { "orders": 1, "published": 3, "conflicts": 0, "retries": 0, "lock_waits": 0, "requests_replayed": 0,
    "duplicates_dropped": 0, "stale_events_ignored": 0, "handled": 4, "refused": 0, "writes_fenced": 0,
    "compensations": 0, "events_buffered": 0, "gave_up": 0, "skipped_orders": 0, "resends": 0, "answered_in_time": 0,
    "timed_out": 0, "relay_queries": 0 },
  "rows": { "shipments": [{ "id": 392, "order_id": 398, "event": "order-398.3" },
    { "id": 393, "order_id": 398, "event": "order-398.3" }] },
  "wrong": { "shipments": [{ "index": 0, "kind": "double_shipments" }, { "index": 1, "kind": "double_shipments" }] },
  "evidence": [7], "error": null
}"#;

pub(super) const TRACE: &str = r#"{
  "order_id": 398,
  "steps": [
    { "seq": 9120, "kind": "published", "version": 3, "partition": 2 },
    { "seq": 9124, "kind": "delivered", "version": 3, "partition": 2, "consumer": 2 },
    { "seq": 9127, "kind": "applied", "version": 3, "consumer": 2, "view": { "from": 2, "to": 3 }, "shipment": 392 }
  ]
}"#;

pub(super) const BROKER: &str = r#"{
  "name": "interleave-shop-019a0c2e-7b1d-7c3a-9f10-5d2f6e8a4b21-0",
  "lanes": [{ "partition": 0, "owner": null, "reassigned_in_ms": 4200, "end_offset": 431, "committed_offset": 418 }]
}"#;

pub(super) const HELD: &str = r#"{ "events": [{ "event": "order-398.2", "order_id": 398, "version": 2 }] }"#;

pub(super) const EVIDENCE: &str = r#"{
  "id": 7, "kind": "double_shipments", "text": "Order 398 was shipped twice.",
  "protections": ["dedup"], "orders": [398], "entries": []
}"#;

pub(super) const FRAME: &str = r#"{
  "type": "event", "id": 7, "at_ms": 20100, "kind": "anomaly", "name": "double_shipments",
  "text": "Order 398 was shipped twice."
}"#;

#[cfg(test)]
mod tests {
    use model::shop::{
        Action, ActionResult, Evidence, Frame, Held, MarkedRows, OrderPlaced, OrderRequest, Patch, Settings,
        Status, Trace,
    };
    use serde_json::from_str;

    use super::*;

    #[test]
    fn every_example_parses_as_its_type() {
        from_str::<Settings>(SETTINGS).expect("settings");
        from_str::<Patch>(PATCH).expect("a patch");
        from_str::<Action>(ACTION).expect("an action");
        from_str::<OrderRequest>(ORDER).expect("an order");
        from_str::<OrderPlaced>(PLACED).expect("a placed order");
        from_str::<Status>(STATUS).expect("a status");
        from_str::<MarkedRows>(ROWS).expect("rows");
        from_str::<ActionResult>(RESULT).expect("a result");
        from_str::<Trace>(TRACE).expect("a trace");
        from_str::<model::shop::BrokerState>(BROKER).expect("a broker's state");
        from_str::<Held>(HELD).expect("held events");
        from_str::<Evidence>(EVIDENCE).expect("evidence");
        from_str::<Frame>(FRAME).expect("a frame");
    }
}
