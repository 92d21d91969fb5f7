//! Tests whose writes a statement is said to have met.

use typed_index_collections::TiSlice;

use super::fixture::{Script, analysis};

const ANN: &str = "1|ann@x|5|";
const EMPTIED: &str = "1|ann@x|0|";
const READ: &str = "select balance from account where id = 1";

/// The steps whose writes the run's last statement met.
fn met(run: &Script) -> Vec<usize> {
    let mut meetings = analysis(&[]).meetings(TiSlice::from_ref(&run.steps));
    meetings.retain(|meeting| meeting.reader.get() == run.steps.len() - 1);
    meetings.iter().map(|meeting| meeting.writer.get()).collect()
}

fn after_insert() -> Script {
    let mut run = Script::default();
    run.sql(0, "insert into account values (1, 'ann@x', 5)").wrote("account", "", ANN).sql(0, "commit");
    run
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn statement_meets_only_the_rows_of_its_condition_or_key() {
    for (sql, writers) in [
        (READ, vec![0]),
        ("select balance from account where id = 2", vec![]),
        ("update account set balance = 0 where id = 1", vec![0]),
        ("insert into account values (2, 'ann@x', 5) on conflict do nothing", vec![0]),
        ("insert into account values (2, 'bob@x', 5) on conflict do nothing", vec![]),
    ] {
        assert_eq!(met(after_insert().sql(1, sql)), writers, "{sql}");
    }
    assert!(
        met(after_insert().sql(1, "insert into invoice values (1, 1)").wrote("invoice", "", "1|1|"))
            .is_empty()
    );
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn statement_meets_only_the_last_write_that_it_can_see() {
    let emptied_by = |actor: usize| {
        let mut run = after_insert();
        run.sql(actor, "update account set balance = 0").wrote("account", ANN, EMPTIED);
        run
    };
    assert_eq!(met(emptied_by(2).sql(2, "commit").sql(1, READ)), [2]);
    assert_eq!(met(emptied_by(2).sql(1, READ)), [0]);
    assert_eq!(met(emptied_by(2).sql(2, "rollback").sql(1, READ)), [0]);
    assert!(met(emptied_by(1).sql(1, READ)).is_empty());

    let mut run = emptied_by(2);
    run.sql(1, "select n from counter").edit(|statement| statement.has_snapshot = true);
    run.sql(2, "commit").sql(1, READ).edit(|statement| statement.has_snapshot = true);
    assert_eq!(met(&run), [0]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn statement_that_is_refused_a_lock_meets_only_an_uncommitted_write() {
    let refused = |mut run: Script| met(run.sql(1, &format!("{READ} for update nowait")).failed("55P03"));
    let mut run = after_insert();
    run.sql(2, "update account set balance = 0").wrote("account", ANN, EMPTIED);
    assert_eq!(refused(run), [2]);

    let mut run = after_insert();
    run.sql(2, &format!("{READ} for update"));
    assert!(refused(run).is_empty());
}
