//! Tests the drawing of leases and fences on hand-written entries.

use serde_json::{Value, json};

use super::super::LaneKind;
use super::*;

/// Entry n is at n milliseconds; the actors are `a` and `b`.
fn stage(deeds: &[(&str, Value)]) -> Stage {
    let mut stage = Stage::default();
    ["a", "b"].into_iter().for_each(|actor| stage.add_lane(actor, LaneKind::Actor));
    for (seq, (actor, event)) in (1_u64..).zip(deeds) {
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
fn a_release_that_is_written_down_behind_the_next_grant_ends_no_other_lease_and_is_not_overdue() {
    for until_us in [None, Some(9_000)] {
        let stage =
            stage(&[("a", granted(1, until_us)), ("b", granted(2, until_us)), ("a", released(1, true))]);
        assert_eq!([stage.token(0), stage.token(1)], [None, Some(2)]);
        assert!(!stage.leases.was_overdue(3));
    }
}

#[test]
fn only_a_lease_with_an_end_of_its_own_is_given_back_overdue() {
    let is_overdue =
        |until_us| stage(&[("a", granted(1, until_us)), ("a", released(1, true))]).leases.was_overdue(2);
    assert_eq!([Some(1_500), Some(2_500), None].map(is_overdue), [true, false, false]);
}

#[test]
fn a_lease_is_over_when_its_holder_hears_that_it_is_gone() {
    assert_eq!(stage(&[("a", granted(1, None)), ("a", released(1, false))]).token(0), None);
}

fn paused() -> Value {
    json!({ "type": "paused", "for_us": 500 })
}

fn lease(stage: &Stage) -> &Span {
    stage.lanes[0].spans.iter().find(|span| span.kind == SpanKind::Lease).unwrap()
}

#[test]
fn a_lease_that_runs_out_in_a_standstill_ends_between_two_entries() {
    let stage = stage(&[("a", granted(1, Some(1_700))), ("a", paused())]);
    assert_eq!((lease(&stage).to_seq, lease(&stage).to_us), (Some(1), Some(1_700)));
    assert!(stage.leases.ran_out(lease(&stage)) && stage.doubt(0, lease(&stage)).is_none());
}

#[test]
fn the_lease_of_a_session_is_in_doubt_from_a_standstill_on_until_its_release_is_taken() {
    let deeds = |was_held| [("a", granted(1, None)), ("a", paused()), ("a", released(1, was_held))];
    assert_eq!([1, 2].map(|count| stage(&deeds(true)[..count]).is_in_doubt(0)), [false, true]);
    for was_held in [true, false] {
        let stage = stage(&deeds(was_held));
        assert_eq!(stage.doubt(0, lease(&stage)).is_none(), was_held);
    }
}

#[test]
fn who_has_crashed_is_not_at_work_on_the_lease_that_it_left_behind() {
    let deeds =
        [("a", granted(1, None)), ("a", json!({ "type": "crashed" })), ("a", json!({ "type": "restarted" }))];
    let stage = stage(&deeds);
    assert_eq!((stage.token(0), stage.doing(0).0), (Some(1), super::super::Doing::Nothing));
}

#[test]
fn a_fence_that_is_rolled_back_was_never_raised() {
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
fn a_fence_is_named_where_it_rises_by_a_read_or_by_a_write() {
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
