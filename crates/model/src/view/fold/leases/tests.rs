//! Tests the drawing of leases and fences on small literal journals.

use serde_json::{Value, json};

use super::super::LaneKind;
use super::*;

/// Entry n is at n milliseconds; the actors are `a` and `b`.
fn stage(events: &[(&str, Value)]) -> FoldedRun {
    let mut stage = FoldedRun::default();
    ["a", "b"].into_iter().for_each(|actor| stage.add_lane(actor, LaneKind::Actor));
    for (seq, (actor, event)) in (1_u64..).zip(events) {
        let sql = json!([{ "text": event["sql"].as_str().unwrap_or_default() }]);
        let mut event = event.clone();
        event.as_object_mut().unwrap().remove("sql");
        let entry = json!({ "seq": seq, "at_us": seq * 1_000, "wall_us": 0, "actor": actor, "event": event, "sql": sql });
        stage.see(&serde_json::from_value(entry).unwrap());
    }
    stage
}

fn granted(token: i64, until_us: Option<u64>) -> Value {
    json!({ "type": "lease-granted", "lease": "it", "token": token, "until_us": until_us })
}

fn released(token: i64, was_held: bool) -> Value {
    json!({ "type": "lease-released", "lease": "it", "token": token, "was_held": was_held })
}

#[test]
fn late_release_leaves_the_next_lease() {
    for until_us in [None, Some(9_000)] {
        let stage =
            stage(&[("a", granted(1, until_us)), ("b", granted(2, until_us)), ("a", released(1, true))]);
        assert_eq!([stage.token(0), stage.token(1)], [None, Some(2)]);
        assert!(!stage.leases.was_overdue(3));
    }
}

#[test]
fn only_timed_leases_can_be_overdue() {
    let is_overdue =
        |until_us| stage(&[("a", granted(1, until_us)), ("a", released(1, true))]).leases.was_overdue(2);
    assert_eq!([Some(1_500), Some(2_500), None].map(is_overdue), [true, false, false]);
}

#[test]
fn failed_release_ends_the_lease() {
    assert_eq!(stage(&[("a", granted(1, None)), ("a", released(1, false))]).token(0), None);
}

fn paused() -> Value {
    json!({ "type": "paused", "for_us": 500 })
}

fn lease(stage: &FoldedRun) -> &Span {
    stage.lanes[0].spans.iter().find(|span| span.kind == SpanKind::Lease).unwrap()
}

#[test]
fn lease_expires_during_a_pause() {
    let stage = stage(&[("a", granted(1, Some(1_700))), ("a", paused())]);
    assert_eq!((lease(&stage).to_seq, lease(&stage).to_us), (Some(1), Some(1_700)));
    assert!(stage.leases.ran_out(lease(&stage)) && stage.doubt(0, lease(&stage)).is_none());
}

#[test]
fn pause_puts_session_lease_in_doubt() {
    let events = |was_held| [("a", granted(1, None)), ("a", paused()), ("a", released(1, was_held))];
    assert_eq!([1, 2].map(|count| stage(&events(true)[..count]).is_in_doubt(0)), [false, true]);
    for was_held in [true, false] {
        let stage = stage(&events(was_held));
        assert_eq!(stage.doubt(0, lease(&stage)).is_none(), was_held);
    }
}

#[test]
fn restarted_holder_is_idle() {
    let events =
        [("a", granted(1, None)), ("a", json!({ "type": "crashed" })), ("a", json!({ "type": "restarted" }))];
    let stage = stage(&events);
    assert_eq!((stage.token(0), stage.doing(0).0), (Some(1), super::super::ActorActivity::Nothing));
}

#[test]
fn rollback_reverts_a_fence() {
    let (row, found) =
        (json!({ "table": "stock", "key": "x" }), json!({ "amount": 1, "version": 1, "last_op": "" }));
    let raised = json!({ "type": "fence-raised", "row": row, "token": 1, "found": found });
    for (end, expected) in [("committed", [Some(1), None]), ("crashed", [None, Some(1)])] {
        let began = json!({ "type": "transaction-began", "mode": "immediate" });
        let stage = stage(&[
            ("a", began),
            ("a", raised.clone()),
            ("a", json!({ "type": end })),
            ("b", raised.clone()),
        ]);
        assert_eq!([2, 4].map(|seq| stage.leases.fence(seq)), expected);
    }
}

#[test]
fn reads_and_writes_can_raise_a_fence() {
    let (row, now) =
        (json!({ "table": "stock", "key": "x" }), json!({ "amount": 1, "version": 1, "last_op": "" }));
    let raised = json!({ "type": "fence-raised", "row": row, "token": 1, "found": now });
    let wrote = |sql: &str| json!({ "type": "wrote", "row": row, "overwrote": "setup", "now": now, "basis": "statement", "committed": true, "sql": sql });
    let stage = stage(&[
        ("a", raised.clone()),
        ("a", raised),
        ("b", granted(2, None)),
        ("b", wrote("update stock set quantity = $1 where fence = $2")),
        ("b", wrote("update stock set quantity = $1, fence = $2 where fence <= $2")),
    ]);
    assert_eq!([1, 2, 4, 5].map(|seq| stage.leases.fence(seq)), [Some(1), None, None, Some(2)]);
}
