//! Lists the strategies for charging a payment that may be delivered several times.

use model::spec::catalog::GuaranteeValue::NotOnThisEngine;

use super::{About, EVERY_STORE, GuaranteeCase, GuaranteeDecl, POSTGRES, Play, SQLITE, Strategy};

/// The setting in which a charge is a ledger row.
const LEDGER_ROW: &[&str] = &["effect=0"];
/// The setting in which a charge is a call to the provider.
const PROVIDER_CALL: &[&str] = &["effect=1"];
/// The faults under which guarantees about the ledger are tested.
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
/// The assumption under which a charge is lost, whatever the deduplication.
const ACKNOWLEDGED_FIRST: &str =
    "a message is acknowledged before it is handled, and the consumer crashes in between";
/// The consumer acknowledges and crashes before the charge.
const DIES_ACKNOWLEDGED: &[&str] =
    &["acknowledged=1", "crash consumer-1/charge#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The faults under which guarantees about the provider are tested.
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
/// The faults of [`TROUBLE`], and process pauses.
const TROUBLE_AND_PAUSES: &[&str] = &[
    "consumers=2",
    "payments=3",
    "corrections=50",
    "doubled=20",
    "lost_messages=20",
    "lost_acks=30",
    "lost_confirms=30",
    "held_back=30",
    "crashes=8",
    "pauses=5",
];
/// The faults of [`TROUBLE_AT_PROVIDER`], process pauses, and calls that fail with 429 or 503.
const TROUBLE_AND_ERRORS: &[&str] = &[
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
    "pauses=5",
    "provider_errors=20",
];
/// The assumption under which a slow call is made twice.
const OUTLASTS_TIMEOUT: &str = "the call outlasts the ack timeout, and a second consumer gets the message";
/// The provider takes 600 ms, and the broker redelivers after 500 ms.
const SLOW_CALL: &[&str] =
    &["consumers=2", "late-answer consumer-1/call#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The assumption under which a paused consumer's message is charged twice.
const PAUSED: &str = "a process pause outlasts the ack timeout, and a second consumer gets the message";
/// The consumer pauses for a second before the charge.
const PAUSES_BEFORE_CHARGE: &[&str] =
    &["consumers=2", "pause consumer-1/charge#1", "publisher/publish#1", "consumer-1/receive#1"];
/// The assumption under which no charge is missing.
const COMES_AGAIN: &str = "the broker redelivers unacknowledged messages";

/// Marks a strategy as not applicable in a setting.
const fn senseless(invariant: &'static str, why: &'static str) -> GuaranteeDecl {
    GuaranteeDecl {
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
    heartbeat,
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
