//! Conflicts that exist only if a query can observe the order.

use super::fixture::{Script, analysis};
use crate::step::{Http, StepBody};

fn http() -> Http {
    Http { method: "POST".into(), target: "/".into(), ..Http::default() }
}

/// Builds a run in which two requests (steps 0 and 3) each insert an event (steps 1 and 4).
fn events() -> Script {
    let mut run = Script::default();
    for (actor, id, owner) in [(0, "1", "ann"), (1, "2", "bob")] {
        run.push(actor, StepBody::Request(http()));
        run.sql(actor, "insert into event (owner, created_at) values ($1, now()) returning id")
            .with(&[owner]);
        run.wrote("event", "", &format!("{id}|{owner}|2020-01-0{id}")).returned(id).sql(actor, "commit");
    }
    run
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn inserts_conflict_only_if_an_invariant_can_tell_their_order() {
    for (invariant, expected) in [
        ("select count(*) = 2 from event", vec![]),
        ("select count(distinct id) = count(*) from event", vec![]),
        ("select owner from event group by owner having count(*) > 1", vec![]),
        ("select owner = 'ann' from event order by id limit 1", vec![(1, 4)]),
        ("select string_agg(owner, '') = 'annbob' from event", vec![(1, 4)]),
        ("select owner = 'bob' from event where id = (select max(id) from event)", vec![(1, 4)]),
        ("select owner = 'ann' from event where id = 1", vec![(1, 4)]),
        ("select bool_and(x < 2) from (select id as x from event where owner = 'ann') e", vec![(1, 4)]),
        (
            "select a.created_at < b.created_at from event a, event b where a.owner = 'ann' and b.owner = 'bob'",
            vec![(0, 3), (1, 4)],
        ),
    ] {
        assert_eq!(events().conflicts_in(&mut analysis(&[invariant])), expected, "{invariant}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn inserts_conflict_only_if_a_read_can_tell_their_order() {
    for (sql, tells) in [
        ("select * from event where id = 2 order by id limit 1", false),
        ("select * from event where owner = 'bob' and created_at > now() order by id", false),
        ("select count(*) from event", false),
        ("select 1 from event limit 1", false),
        ("select owner from event", true),
        ("select max(id) from event", true),
        ("select count(*) from event where owner = 'bob' and id > 1", true),
        ("select count(*) from event where id = 1", true),
    ] {
        assert_eq!(events().sql(1, sql).conflicts().contains(&(1, 4)), tells, "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_comparison_with_the_clock_tells_the_order_of_times_only_to_a_request() {
    const WORKER: usize = 2;
    let due = "select count(*) from event where created_at <= now()";
    assert!(events().sql(1, due).conflicts().contains(&(0, 3)));
    assert!(!events().sql(WORKER, due).conflicts().contains(&(0, 3)));
    let oldest = "select min(created_at) from event where created_at <= now()";
    assert!(events().sql(WORKER, oldest).conflicts().contains(&(0, 3)));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn inserts_with_given_keys_commute_for_a_read_that_sorts_by_the_key() {
    for (sql, tells) in [
        ("select owner from event order by id limit 1", false),
        (
            "update event set owner = 'a' where id = (select id from event order by id limit 1) returning id",
            false,
        ),
        ("update event set owner = 'a' where id = (select id from event limit 1) returning id", true),
        ("select owner from event order by owner limit 1", true),
        ("select owner as id from event order by id limit 1", true),
        ("select row_number() over () from event order by id", true),
    ] {
        let mut run = Script::default();
        for (actor, id) in [(0, "1"), (1, "2")] {
            run.sql(actor, "insert into event (id) values ($1)").with(&[id]);
            run.wrote("event", "", &format!("{id}|ann|2020-01-01")).sql(actor, "commit");
        }
        assert_eq!(run.sql(2, sql).conflicts().contains(&(0, 2)), tells, "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_row_is_followed_through_its_updates() {
    let mut run = events();
    run.sql(0, "update event set owner = 'bob' where id = 1").wrote(
        "event",
        "1|ann|2020-01-01",
        "1|bob|2020-01-01",
    );
    assert!(!run.conflicts().contains(&(1, 4)));
    assert!(run.sql(0, "select owner from event where owner = 'bob'").conflicts().contains(&(1, 4)));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_copy_of_an_id_tells_the_order_of_its_sequence() {
    let mut run = events();
    run.sql(0, "insert into counter values (1)").wrote("counter", "", "1");
    run.sql(1, "insert into counter values (2)").wrote("counter", "", "2");
    assert_eq!(run.sql(1, "select max(n) from counter").conflicts(), [(1, 4)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_named_sequence_conflicts_with_its_other_uses() {
    let mut run = events();
    run.sql(2, "select setval('public.event_id_seq', 9)").sql(2, "select nextval('ticket')");
    run.sql(3, "select nextval('ticket'::regclass)");
    assert_eq!(run.conflicts(), [(1, 6), (4, 6), (7, 8)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn calls_conflict_only_if_an_invariant_orders_them() {
    let mut run = Script::default();
    run.push(0, StepBody::Call(http())).push(1, StepBody::Call(http()));
    assert_eq!(run.conflicts_in(&mut analysis(&["select count(*) = 2 from interleave.calls"])), []);
    assert_eq!(
        run.conflicts_in(&mut analysis(&["select path = '/a' from interleave.calls where number = 1"])),
        [(0, 1)]
    );
    assert_eq!(
        run.conflicts_in(&mut analysis(&["select path = '/a' from interleave.calls limit 1"])),
        [(0, 1)]
    );
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_reading_of_a_clock_tells_its_order_in_a_column_of_any_type() {
    for (owner, tells) in [
        ("ann", false),
        ("2030-01-01T10:00:00Z", true),
        ("1893492000123", true),
        ("01b8dac5-b400-7abc-8def-0123456789ab", true),
        ("91b8dac5-b400-4abc-8def-0123456789ab", false),
    ] {
        let mut run = Script::default();
        for (actor, id) in [(0, "1"), (1, "2")] {
            run.sql(actor, "update event set owner = $1 where id = $2").with(&[owner, id]);
            run.wrote("event", &format!("{id}|bob|2020-01-01"), &format!("{id}|{owner}|2020-01-01"));
            run.sql(actor, "commit");
        }
        let invariant = "select a.owner <= b.owner from event a, event b where a.id = 1 and b.id = 2";
        assert_eq!(run.conflicts_in(&mut analysis(&[invariant])).contains(&(0, 2)), tells, "{owner}");
    }
}
