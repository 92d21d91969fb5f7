//! Steps under one exclusive lock do not race.

use super::fixture::{Script, analysis};

const ANN: &str = "1|ann@x|5|";
const BOB: &str = "2|bob@x|5|";

fn counted(run: &mut Script, actor: usize, sql: &str, rows: u64) {
    run.sql(actor, sql).edit(|statement| statement.row_count = Some(rows));
}

fn count(run: &mut Script, actor: usize) {
    run.sql(actor, "update counter set n = n + 1").wrote("counter", "1", "2");
}

/// Whether two transactions' updates of the counter race when each transaction first runs `before`.
fn race_after(before: impl Fn(&mut Script, usize)) -> bool {
    let mut run = Script::default();
    let updates = [0, 1].map(|actor| {
        before(&mut run, actor);
        count(&mut run, actor);
        run.sql(actor, "commit").steps.len() - 2
    });
    assert!(run.conflicts().contains(&updates.into()));
    run.races_in(&mut analysis(&[])).contains(&updates.into())
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn only_a_lock_that_both_have_certainly_got_separates_steps() {
    for (sql, rows, separates) in [
        ("select from account where id = 1 for update", 1, true),
        ("select from account where email = 'ann@x' for no key update", 1, true),
        ("select from account where id in (1, 2) and balance > 0 for update", 2, true),
        ("select from account where id in (1, 2) for update skip locked", 1, false),
        ("select from account where id = 1 for update", 0, false),
        ("select from account where id = 1 for share", 1, false),
        ("select from account where id = 1", 1, false),
        ("select from account where balance = 5 limit 1 for update", 1, false),
        ("select from account where id = 1 or balance = 5 limit 1 for update", 1, false),
        ("select count(*) from (select from account where id = 1 for update) locked", 1, false),
        ("select pg_advisory_xact_lock(1, 2)", 1, true),
        ("select pg_advisory_xact_lock(1) where false", 0, false),
        ("select pg_advisory_xact_lock(1, pg_backend_pid())", 1, false),
        ("select pg_advisory_xact_lock_shared(1)", 1, false),
        ("select pg_try_advisory_xact_lock(1)", 1, false),
    ] {
        assert_eq!(race_after(|run, actor| counted(run, actor, sql, rows)), !separates, "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn an_update_separates_steps_if_both_change_the_same_row() {
    for (rows, race) in [([ANN, ANN], false), ([ANN, BOB], true)] {
        let update = |run: &mut Script, actor: usize| {
            run.sql(actor, "update account set balance = 5").wrote("account", rows[actor], rows[actor]);
        };
        assert_eq!(race_after(update), race);
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_lock_that_a_savepoint_may_have_released_separates_nothing() {
    assert!(race_after(|run, actor| {
        counted(run, actor, "select from account where id = 1 for update", 1);
        run.sql(actor, "rollback to early").edit(|step| step.role = sql_check::external::Role::RollbackTo);
    }));
    assert!(race_after(|run, actor| {
        counted(run, actor, "select from account where id = 1 for update", 1);
        counted(run, actor, "rollback to early; select 1", 1);
    }));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn the_request_for_the_lock_still_races_with_its_holder() {
    let mut run = Script::default();
    for actor in [0, 1] {
        counted(&mut run, actor, "select from account where id = 1 for update", 1);
        count(&mut run, actor);
        run.sql(actor, "commit");
    }
    assert_eq!(run.races_in(&mut analysis(&[])), [(0, 3), (0, 5), (2, 3)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn steps_that_the_run_lets_overlap_race() {
    let mut run = Script::default();
    for actor in [0, 1] {
        counted(&mut run, actor, "select pg_advisory_xact_lock(1)", 1);
    }
    for actor in [0, 1] {
        count(&mut run, actor);
    }
    run.sql(0, "commit").sql(1, "commit");
    assert_eq!(run.races_in(&mut analysis(&[])), run.conflicts());
}
