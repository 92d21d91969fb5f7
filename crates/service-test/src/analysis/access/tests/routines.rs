//! Tests what functions and triggers read, and which of them may race internally.

use super::fixture::{Script, analysis};

/// The result of `hides_steps` for the last of `statements`, which writes `row`, when two actors run them.
fn hidden(statements: &[&str], table: &str, row: &str) -> Option<String> {
    let mut run = Script::default();
    for actor in 0..2 {
        for sql in statements {
            run.sql(actor, sql);
        }
        run.wrote(table, row, row).sql(actor, "commit");
    }
    let mut analysis = analysis(&[]);
    run.conflicts_in(&mut analysis);
    analysis.hides_steps(run.statement(statements.len() - 1))
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_function_that_reads_and_then_writes_hides_steps() {
    for name in ["racy_add", "wrapped_add", "add_once"] {
        let clause = hidden(&[&format!("select {name}()")], "counter", "1").unwrap();
        assert!(clause.contains(name) && clause.contains("counter"), "{clause}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn call_and_do_hide_steps() {
    assert!(hidden(&["call step()"], "counter", "1").unwrap().contains("step"));
    assert!(hidden(&["do $$ begin end $$"], "counter", "1").is_some());
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn one_statement_or_an_earlier_lock_hides_nothing() {
    for sql in ["select add()", "select report()", "select locked_add()", "select advised_add()"] {
        assert_eq!(hidden(&[sql], "counter", "1"), None, "{sql}");
    }
    assert_eq!(hidden(&["select pg_advisory_xact_lock(1)", "select racy_add()"], "counter", "1"), None);
    assert!(
        hidden(&["select pg_advisory_xact_lock_shared(1)", "select racy_add()"], "counter", "1").is_some()
    );
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_read_of_a_table_that_nobody_else_writes_hides_nothing() {
    assert_eq!(hidden(&["select racy_add()"], "stock", "1"), None);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn job_queues_hide_nothing() {
    for sql in [
        "select add_job('a', 'replace')",
        "select fetch_job()",
        "select finish_job(1)",
        "select create_queue('a')",
    ] {
        assert_eq!(hidden(&[sql], "jobs", "1|1||todo"), None, "{sql}");
        assert_eq!(hidden(&[sql], "tasks", "1|a"), None, "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn audit_and_updated_at_triggers_neither_hide_steps_nor_conflict() {
    assert_eq!(hidden(&["update page set id = id"], "page", "1|"), None);
    let mut run = Script::default();
    for (actor, id) in [(0, "1"), (1, "2")] {
        run.sql(actor, "update page set updated_at = null where id = $1").with(&[id]);
        run.wrote("page", &format!("{id}|"), &format!("{id}|2020-01-01")).wrote(
            "audit",
            "",
            &format!("{id}|UPDATE"),
        );
        run.sql(actor, "commit");
    }
    assert_eq!(run.conflicts(), []);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_deferred_trigger_reads_and_hides_steps_at_the_commit() {
    let mut run = Script::default();
    for (actor, id) in [(0, "1"), (1, "2")] {
        run.sql(actor, "update doctor set on_call = false where id = $1").with(&[id]);
        run.wrote("doctor", &format!("{id}|t"), &format!("{id}|f")).sql(actor, "commit");
    }
    let mut analysis = analysis(&[]);
    assert!(run.conflicts_in(&mut analysis).contains(&(1, 3)));
    assert_eq!(analysis.hides_steps(run.statement(0)), None);
    let clause = analysis.hides_steps(run.statement(1)).unwrap();
    assert!(clause.contains("covered") && clause.contains("doctor"), "{clause}");
}
