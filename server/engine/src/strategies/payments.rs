//! Lists the strategies for charging a payment that may be delivered several times.

use lab::catalog::PromiseValue::NotOnThisEngine;

use super::{About, Cell, EVERY_STORE, POSTGRES, Play, SQLITE, Setting, Strategy};

/// The setting in which a charge is a row of the ledger.
const LEDGER_ROW: &[&str] = &["effect=0"];
/// The setting in which a charge is a call to the provider.
const PROVIDER_CALL: &[&str] = &["effect=1"];
/// The trouble in which promises about the ledger are tried.
const TROUBLE: &[&str] = &[
    "consumers=2",
    "payments=3",
    "corrections=50",
    "doubled=20",
    "lost_messages=20",
    "lost_acks=30",
    "lost_confirms=30",
    "held_back=30",
    "crashes=8",
];
/// When a payment is left out, whatever protects from charging it twice.
const ACKNOWLEDGED_FIRST: &str =
    "a message is acknowledged before it is handled, and the consumer crashes in between";
/// The broker has its acknowledgement, and the process dies before it charges.
const DIES_ACKNOWLEDGED: &[&str] =
    &["acknowledged=1", "crash consumer-1/charge#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The trouble in which promises about the provider are tried.
const TROUBLE_AT_PROVIDER: &[&str] = &[
    "consumers=2",
    "payments=3",
    "corrections=50",
    "doubled=20",
    "lost_messages=20",
    "lost_acks=30",
    "lost_confirms=30",
    "held_back=30",
    "crashes=8",
    "lost_answers=30",
    "late_answers=20",
];
/// Why everybody pays in the end.
const COMES_AGAIN: &str = "the broker redelivers unacknowledged messages";

/// A cell of a strategy that would mean nothing in a setting.
const fn senseless(invariant: &'static str, why: &'static str) -> Cell {
    Cell {
        invariant,
        engines: EVERY_STORE,
        value: NotOnThisEngine,
        premises: why,
        witness: &[],
        besides: &[],
    }
}

registry! {
    "payments" in "payments", charge:
    none,
    memory_cache,
    ; charge_windowed:
    broker_window,
    ; charge:
    dedup_then_effect,
    effect_then_dedup,
    inbox,
    inbox_select_first,
    natural,
    version_gate,
    version_gate_reread,
    idempotency_key,
    idempotency_key_attempt,
    idempotency_key_reused,
}
