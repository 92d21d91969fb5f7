//! Conflicts through locks, keys, waits and faults.

use super::fixture::{Script, change};
use crate::step::ids::{ActorId, ChannelId};
use crate::step::{Fault, StepBody};

const ANN: &str = "1|ann@x|5|";
/// The conflicts of two contending transactions: each statement with the other, and with its rollback.
const CONTENDED: [(usize, usize); 3] = [(0, 2), (0, 3), (1, 2)];

/// The conflicts of two one-statement transactions that roll back, so that only their locks count.
fn rolled_back(
    first: impl Fn(&mut Script) -> &mut Script,
    second: impl Fn(&mut Script) -> &mut Script,
) -> Vec<(usize, usize)> {
    let mut run = Script::default();
    first(&mut run).sql(0, "rollback");
    second(&mut run).sql(1, "rollback").conflicts()
}

fn inserts(table: &str, first: &str, second: &str) -> Vec<(usize, usize)> {
    let sql = format!("insert into \"{table}\" values ($1, $2)");
    rolled_back(
        |run| run.sql(0, &sql).wrote(table, "", first),
        |run| run.sql(1, &sql).wrote(table, "", second),
    )
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn locks_conflict_with_each_other_and_with_their_release() {
    for (first, second, conflicts) in [
        (
            "select from account where id = 1 for update",
            "select from account where id = 1 for share nowait",
            true,
        ),
        ("select from account where id = 1 for update", "select from account where id = 2 for update", false),
        ("select from account where id = 1 for share", "select from account where id = 1 for share", false),
        ("select from account for no key update", "select from account for key share", false),
        ("select from account a, invoice i for update of i", "select from account for update", false),
        ("select from account a, invoice i for update of i, a", "select from account for update", true),
        ("select from (select * from account) a for update", "select from account for update", true),
        ("select from account for update", "select from account", false),
        ("select pg_advisory_xact_lock(1)", "select pg_try_advisory_xact_lock('1'::bigint)", true),
        ("select pg_advisory_xact_lock(1, 1)", "select pg_advisory_xact_lock(1, 2)", false),
        ("select pg_advisory_xact_lock(hashtext('a'))", "select pg_advisory_xact_lock(hashtext('b'))", false),
        ("select pg_advisory_xact_lock(hashtext('a'))", "select pg_advisory_xact_lock(7)", true),
        ("select pg_advisory_xact_lock_shared(1)", "select pg_advisory_xact_lock_shared(1)", false),
        ("lock table account", "select from account where id = 1", true),
        ("lock account in exclusive mode", "select from account", false),
        ("lock account in share mode", "delete from account where id = 9", true),
        ("select lo_put(1, 0, 'a')", "select lo_put(1, 0, 'b')", true),
        ("select lo_get(1)", "select lo_get(1)", false),
        ("select locked_add()", "select from counter for update", true),
    ] {
        let expected = if conflicts { &CONTENDED[..] } else { &[] };
        assert_eq!(
            rolled_back(|run| run.sql(0, first), |run| run.sql(1, second)),
            expected,
            "{first}; {second}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_poll_that_skipped_everything_conflicts_only_with_holders() {
    let poll = |run: &mut Script, actor, count| {
        run.sql(actor, "select from jobs for update skip locked")
            .edit(|statement| statement.row_count = Some(count));
    };
    for (count, expected) in [(1, vec![(0, 1), (1, 2)]), (0, vec![])] {
        let mut run = Script::default();
        poll(&mut run, 0, count);
        poll(&mut run, 1, 0);
        assert_eq!(run.sql(0, "commit").conflicts(), expected);
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_session_lock_outlives_its_transaction() {
    let mut run = Script::default();
    run.sql(0, "select pg_advisory_lock($1)").with(&["1"]).sql(0, "commit");
    run.sql(1, "select pg_try_advisory_xact_lock(1)").sql(0, "select pg_advisory_unlock(1)");
    assert_eq!(run.conflicts(), [(0, 2), (2, 3)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn inserts_conflict_by_their_unique_keys() {
    assert_eq!(inserts("account", ANN, "2|ann@x|5|"), CONTENDED);
    assert_eq!(inserts("account", ANN, "2|bob@x|5|"), []);
    assert_eq!(inserts("account", "1||5|", "2||5|"), []);
    assert_eq!(inserts("booking", "1|[1,3)", "1|[2,4)"), CONTENDED);
    let user = |digit: &str, name: &str| format!("{}|{name}|t", digit.repeat(32));
    assert_eq!(inserts("User", &user("a", "Ann"), &user("b", "ANN")), CONTENDED);
    assert_eq!(inserts("User", &user("a", "Ann"), &user("b", "Bob")), []);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn an_insert_that_left_no_row_conflicts_by_the_keys_that_it_names() {
    for (email, expected) in [("ann@x", vec![(0, 2), (1, 2)]), ("bob@x", vec![])] {
        for clause in
            ["", "on conflict do nothing", "on conflict (email) do update set balance = 1 where false"]
        {
            let mut run = Script::default();
            run.sql(0, "insert into account values (1, 'ann@x', 5)")
                .wrote("account", "", ANN)
                .sql(0, "commit");
            run.sql(1, &format!("insert into account (id, email) values (2, $1) {clause}")).with(&[email]);
            if clause.is_empty() {
                run.failed("23505");
            }
            assert_eq!(run.conflicts(), expected, "{email} {clause}");
        }
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_foreign_key_conflicts_with_the_deletion_of_its_parent_but_not_with_an_update() {
    fn child(run: &mut Script) -> &mut Script {
        run.sql(0, "insert into invoice values (7, 1)").wrote("invoice", "", "7|1|")
    }
    let deletion =
        rolled_back(child, |run| run.sql(1, "delete from account where id = 1").wrote("account", ANN, ""));
    // The key is deferred, so its check is also part of the transaction's end.
    assert_eq!(deletion, [(0, 2), (0, 3), (1, 2), (1, 3)]);

    let mut run = Script::default();
    child(&mut run).sql(0, "commit");
    run.sql(1, "update account set balance = 0 where id = 1")
        .wrote("account", ANN, "1|ann@x|0|")
        .sql(1, "commit");
    assert_eq!(run.conflicts(), []);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_failed_foreign_key_conflicts_with_the_commit_of_its_parent() {
    let mut run = Script::default();
    run.sql(0, "insert into line values (1, 1)").failed("23503");
    run.sql(1, "insert into orders values (1)").wrote("orders", "", "1").sql(1, "commit");
    assert_eq!(run.conflicts(), [(0, 2)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_wait_conflicts_although_nothing_explains_it() {
    let mut run = Script::default();
    run.sql(0, "select from stock").sql(1, "select from counter").edit(|statement| {
        statement.waits_for = Some(vec![ActorId::FIRST]);
        statement.resumed_after = Some(2.into());
    });
    assert_eq!(run.sql(0, "commit").conflicts(), [(0, 1), (1, 2)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_statement_that_waited_also_acts_at_the_step_that_woke_it() {
    let mut run = Script::default();
    run.sql(0, "select pg_advisory_xact_lock(1)").sql(1, "select pg_advisory_xact_lock(1), report()").edit(
        |statement| {
            statement.waits_for = Some(vec![ActorId::FIRST]);
            statement.resumed_after = Some(2.into());
        },
    );
    run.sql(0, "commit").sql(2, "insert into counter values (1)").wrote("counter", "", "1").sql(2, "commit");
    assert!(run.conflicts().contains(&(2, 4)));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_serialization_failure_conflicts_with_the_commits_beside_it() {
    let mut run = Script::default();
    run.sql(0, "select from stock")
        .sql(1, "select from counter")
        .sql(1, "commit")
        .sql(0, "select 1")
        .failed("40001");
    assert_eq!(run.conflicts(), [(2, 3)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_crash_releases_the_locks_of_open_transactions() {
    let mut run = Script::default();
    run.sql(0, "select from counter for update")
        .push(0, StepBody::Fault(Fault::Crash { was_answered: false }));
    run.sql(1, "select from counter for update").sql(1, "commit");
    assert!(run.conflicts().contains(&(1, 2)));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn passing_time_conflicts_by_its_changes() {
    let mut run = Script::default();
    run.sql(0, "select from account where id = 1").sql(0, "select from account where id = 2");
    run.push(
        1,
        StepBody::Fault(Fault::TimePasses(
            vec![change("account", "1|||2021-01-01", "1|||2020-01-01")],
            Default::default(),
        )),
    );
    assert_eq!(run.conflicts(), [(0, 2)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_notification_conflicts_with_the_commit_that_sends_it() {
    for sql in ["notify jobs", "select pg_notify('jobs', '')", "select add_job('a', 'replace')"] {
        let mut run = Script::default();
        run.sql(0, sql).sql(0, "commit");
        run.push(1, StepBody::Notification { channel: "jobs".into(), payload: String::new() });
        assert_eq!(run.conflicts(), [(1, 2)], "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn two_connections_of_one_actor_conflict() {
    let mut run = Script::default();
    run.sql(0, "insert into counter values (1)")
        .wrote("counter", "", "1")
        .sql(0, "commit")
        .sql(0, "select from counter");
    assert_eq!(run.conflicts(), []);
    assert_eq!(run.edit(|statement| statement.connection = ChannelId::new(9)).conflicts(), [(1, 2)]);
}
