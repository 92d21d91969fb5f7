//! What a check reports besides its verdict.
#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

use std::time::Duration;

use sql_check::{CauseKind, Checked, ERROR_INVARIANT, Journal, Options, Replay, Script, Verdict, examples};

const SETUP: &str = "-- @setup
create table t (id int primary key, n int);
create table log (n int);
insert into t values (1, 0), (2, 0);
";
const DEADLOCK: &str = "-- @session a
begin;
update t set n = n + 1 where id = 1;
update t set n = n + 1 where id = 2;
commit;
-- @session b
begin;
update t set n = n + 2 where id = 2;
update t set n = n + 2 where id = 1;
commit;
-- @database postgres";
const LOST_UPDATE: &str = "-- @session a x2
select id, n from t where id = 1 \\gset
update t set n = :n + 1 where id = 1;
";

fn options() -> Options {
    let postgres = Some(test_support::POSTGRES.url());
    Options { postgres, statement_timeout: Duration::from_secs(30), ..Options::default() }
}

async fn check_text(text: &str, options: &Options, jobs: usize, fail_on_error: bool) -> Checked {
    let options = Options { jobs, fail_on_error, ..options.clone() };
    // The script's own database, or else SQLite by choice and not by default.
    let database = Script::parse(text, None).unwrap().database();
    let checked = sql_check::check(&Script::parse(text, Some(database)).unwrap(), &options, |_| ()).await;
    checked.unwrap_or_else(|failure| panic!("{failure}\n{text}"))
}

/// The first session's statements start on line 6.
async fn check(sessions: &str) -> Checked {
    check_text(&format!("{SETUP}{sessions}"), &options(), 1, false).await
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_check_that_tested_nothing_is_undecided() {
    for (statements, line, reason) in [
        ("select id from t \\gset\nupdate t set n = :id;", 6, "error in every run"),
        ("insert into t values (1, 0);", 6, "error in every run"),
        ("update t set n = 1 where id = 1;\n\\retry", 7, "error in every run"),
        ("update t set n = n + 1 where id = 7;", 6, "no write changed a row"),
        (
            "select n from t where id = 1 \\gset\n\\if :n > 0\nupdate t set n = 0;\n\\endif",
            8,
            "no write was reached",
        ),
        ("insert into log values (1);\nupdate t set n = n + 1 where id = 7;", 7, "matched no row"),
    ] {
        let checked = check(&format!("-- @session a x2\n{statements}")).await;
        assert_eq!(
            (checked.report.verdict, checked.report.complete),
            (Verdict::Undecided, false),
            "{statements}"
        );
        let [doubt] = &checked.report.doubts[..] else { panic!("{checked:?}") };
        assert!(doubt.line == line && doubt.message.contains(reason), "{statements}: {doubt}");
        assert!(checked.report.unfinished.is_none() && checked.report.error_example.is_none());
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_losing_copy_and_an_idle_observer_still_hold() {
    let checked = check(
        "-- @session a x2\ninsert into t values (3, 0);
-- @session observer\ninsert into log select 1 where (select count(*) from t) > 3;",
    )
    .await;
    assert_eq!(checked.report.verdict, Verdict::Holds);
    assert_eq!(checked.report.error_example, None, "the second insert also fails in a serial order");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_deadlock_is_shown_and_breaks_only_on_request() {
    let checked = check(DEADLOCK).await;
    let example = checked.report.error_example.unwrap();
    assert_eq!((checked.report.verdict, example.code.as_str()), (Verdict::Holds, "40P01"));
    let cause = example.cause.unwrap();
    let mut lines: Vec<usize> = cause.steps.iter().map(|index| example.steps[*index].line).collect();
    lines.sort_unstable();
    assert!(cause.sentence.starts_with("Deadlock") && lines == [8, 13], "{cause:?}");

    let Checked { report, journal } = check_text(&format!("{SETUP}{DEADLOCK}"), &options(), 1, true).await;
    assert_eq!(report.broken_invariants, [ERROR_INVARIANT]);
    let journal = Journal::from_lines(&journal.unwrap().to_lines()).unwrap();
    assert_eq!(journal.verdict(), Verdict::Broken);
    assert!(!matches!(journal.replay(&options()).await.unwrap(), Replay::Diverged(_)));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_first_waiter_can_be_the_victim_and_its_journal_replays() {
    let sessions = "-- @session all\nupdate t set n = n + 1;\n-- @session transfer retry 3
begin;\nupdate t set n = n - 10 where id = 2;\nupdate t set n = n + 10 where id = 1;\ncommit;
-- @invariant paid\nselect sum(n) = 2 from t;\n-- @database postgres";
    let checked = check(sessions).await;
    assert_eq!(
        (checked.report.verdict, checked.report.error_example.unwrap().session.as_str()),
        (Verdict::Broken, "all")
    );
    let journal = Journal::from_lines(&checked.journal.unwrap().to_lines()).unwrap();
    assert_eq!(journal.choices, checked.report.choices);
    assert_eq!(journal.replay(&options()).await.unwrap(), Replay::Exact);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_deadlock_is_not_blamed_for_what_breaks_without_it() {
    let sessions = format!("{DEADLOCK}\n-- @invariant untouched\nselect sum(n) = 0 from t");
    let report = check(&sessions).await.report;
    assert!(sql_check::is_serial(&report.counterexample), "{report:#?}");
    let script = Script::parse(&format!("{SETUP}{sessions}"), None).unwrap();
    let deadlocked =
        sql_check::play(&script, &options(), &report.error_example.unwrap().choices).await.unwrap();
    assert!(deadlocked.interleaving.steps.iter().any(|step| step.error.is_some()));
    assert_eq!((deadlocked.verdict, deadlocked.explanation.unwrap().cause), (Some(Verdict::Broken), None));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_refused_update_is_the_cause_and_not_the_read_before_it() {
    let sessions = LOST_UPDATE.replace("x2", "x2\nbegin isolation level serializable;");
    let script =
        format!("{sessions}commit;\n-- @invariant both\nselect sum(n) = 2 from t;\n-- @database postgres");
    let report = check(&script).await.report;
    let cause = report.explanation.unwrap().cause.unwrap();
    assert_eq!(cause.kind, Some(CauseKind::SerializationFailure));
    assert!(cause.steps.iter().all(|step| report.counterexample[*step].error.is_some()), "{cause:?}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_serial_counterexample_is_preferred_to_a_shorter_race() {
    let log = "\\if :n > 0\ninsert into log values (1);\n\\endif\n";
    let is_serial = async |invariant: &str| {
        let script = format!("{LOST_UPDATE}{log}-- @invariant rule\nselect {invariant} from t");
        check_report::is_serial(&check(&script).await.report.counterexample)
    };
    assert!(is_serial("sum(n) = 0").await);
    assert!(!is_serial("sum(n) = 2").await);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn an_error_that_is_retried_is_no_example() {
    let checked =
        check(&DEADLOCK.replace("session a", "session a retry 2").replace("session b", "session b retry 2"))
            .await;
    assert!(checked.report.errors.iter().any(|error| error.code == "40P01"));
    assert_eq!(checked.report.error_example, None);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_duplicate_key_after_a_stale_read_is_an_example() {
    let sessions = "-- @session a x2\nselect id from t where id = 3 \\gset\n\\if :id is null\ninsert into t values (3, 0);\n\\endif";
    let example = check(sessions).await.report.error_example.unwrap();
    assert_eq!((example.line, example.code.as_str()), (8, "SQLITE_CONSTRAINT"));
    assert!(example.cause.unwrap().sentence.contains("acted on an empty result"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_lost_update_names_the_stale_read_and_the_written_table() {
    let checked = check(&format!("{LOST_UPDATE}-- @invariant both\nselect sum(n) = 2 from t")).await;
    let (steps, explanation) = (checked.report.counterexample, checked.report.explanation.unwrap());
    let cause = explanation.cause.as_ref().unwrap();
    assert_eq!(cause.sentence, "a-1 acted on `n = 0`, read before a-2's update committed.");
    let marked: Vec<_> =
        cause.steps.iter().map(|index| (steps[*index].session.as_str(), &steps[*index].sql[..6])).collect();
    assert_eq!(marked, [("a-1", "select"), ("a-2", "update"), ("a-2", "commit"), ("a-1", "update")]);
    assert_eq!(cause.kind, Some(CauseKind::LostUpdate));
    assert_eq!(explanation.written_tables, ["t"]);
    assert_eq!(checked.report.ending.unwrap().tables.len(), 2);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_log_of_the_stale_value_is_not_the_cause() {
    let sessions = LOST_UPDATE.replace("update t", "insert into log values (:n);\nupdate t");
    let checked = check(&format!("{sessions}-- @invariant both\nselect sum(n) = 2 from t")).await;
    let (steps, cause) = (checked.report.counterexample, checked.report.explanation.unwrap().cause.unwrap());
    let marked: Vec<&str> = cause.steps.iter().map(|index| &steps[*index].sql[..6]).collect();
    assert_eq!(marked, ["select", "update", "commit", "update"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_statement_that_waited_is_blamed_for_the_rows_that_it_missed() {
    let locks_old_rows = "select sum(n) as total from (select n from t for update) locked \\gset
\\if :total = 0\ninsert into t values (:client_id + 3, 1);\n\\endif";
    let moves_flag = "update t set n = 0 where n = 1;\nupdate t set n = 1 where id = :client_id + 1;";
    let flag = "insert into t values (3, 1);\n";
    for (rows, body, missed) in [("", locks_old_rows, "insert"), (flag, moves_flag, "update t set n = 1")] {
        let invariant = "-- @invariant one\nselect sum(n) = 1 from t";
        let checked = check(&format!(
            "{rows}-- @database postgres\n-- @session a x2\nbegin;\n{body}\ncommit;\n{invariant}"
        ))
        .await;
        let (steps, cause) = (checked.report.counterexample, checked.report.explanation.unwrap().cause);
        let waiter = steps.iter().position(|step| step.waits_for.is_some()).unwrap();
        let is_missed =
            |step: &sql_check::Step| step.session != steps[waiter].session && step.sql.starts_with(missed);
        let cause = cause.unwrap_or_else(|| panic!("{steps:#?}"));
        assert_eq!(cause.kind, Some(CauseKind::StaleSnapshot), "{cause:?}");
        assert!(
            cause.sentence.starts_with(&steps[waiter].session) && cause.steps.contains(&waiter),
            "{cause:?}"
        );
        assert!(cause.steps.iter().any(|step| is_missed(&steps[*step])), "{cause:?}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_violation_that_is_no_stale_read_has_no_cause() {
    // The last writer wins, and the reads have nothing to do with it.
    let sessions =
        "-- @session a x2\nselect n from t where id = 1 \\gset\nupdate t set n = :client_id + 1 where id = 1;
-- @invariant the second wins\nselect n = 2 from t where id = 1";
    let checked = check(sessions).await;
    assert_eq!((checked.report.verdict, checked.report.explanation.unwrap().cause), (Verdict::Broken, None));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_false_invariant_shows_its_values() {
    for (query, found) in [
        ("select sum(n) = 2 from t", Some("`sum(n)` is 1, expected 2")),
        ("select count(*) = 2 and max(n) >= 2 as ok from t", Some("`max(n)` is 1, expected >= 2")),
        (
            "select n = (select count(*) from t) from t where id = 1",
            Some("`n` is 1, expected 2 (`(select count(*) from t)`)"),
        ),
        ("select max(n) <> 1 from t", Some("`max(n)` is 1, expected a value other than 1")),
        ("select min(id) <> max(n) from t", Some("`min(id)` and `max(n)` are both 1, but must differ")),
        ("select not exists (select id from t where n = 1)", Some("it found `id = 1`")),
        ("select not exists (select 1 from t where n = 1)", Some("it found `id = 1, n = 1`")),
        ("select sum(n) = 2 or sum(n) = 0 from t", None),
        ("select not sum(n) = 1 from t", None),
    ] {
        let explanation =
            check(&format!("{LOST_UPDATE}-- @invariant i\n{query}")).await.report.explanation.unwrap();
        assert_eq!(explanation.value_of("i"), found, "{query}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_report_does_not_depend_on_the_jobs() {
    let three =
        format!("{SETUP}{}update t set n = n + :client_id where id = 2;\n", LOST_UPDATE.replace("x2", "x3"));
    let retried = examples::find("optimistic-locking-retry").unwrap().text.replace("x2", "x4");
    for (text, max_runs) in [(&three, 10_000), (&three, 40), (&retried, 10_000)] {
        let options = Options { exhaustive: true, max_runs, ..options() };
        let one = check_text(text, &options, 1, false).await;
        assert!(one.report.runs > 20, "{}", one.report.runs);
        assert_eq!(one, check_text(text, &options, 3, false).await);
    }
}

/// The invariant breaks only if the observer sees the writer between each two of its writes.
fn needs_preemptions(writes: usize) -> String {
    let writer = "update t set n = n + 1 where id = 1;\n".repeat(writes);
    let observer = "insert into log select n from t where id = 1;\n".repeat(writes);
    format!(
        "{SETUP}-- @session writer\n{writer}-- @session observer\n{observer}-- @session idle\nselect 1;\nselect n from log;
-- @invariant some value is missed\nselect count(distinct n) < {writes} from log"
    )
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn an_unfinished_search_claims_only_the_preemptions_that_it_covered() {
    let text = needs_preemptions(3);
    let mut most = None;
    for max_runs in 1.. {
        let checked = check_text(&text, &Options { max_runs, ..options() }, 1, false).await;
        if checked.report.verdict == Verdict::Broken {
            break;
        }
        most = most.max(checked.report.unfinished.unwrap().preemptions_covered);
    }
    // Three values need five slices, of which the last two end by themselves.
    assert!(matches!(most, Some(1..=3)), "{most:?}");
}

/// Checks sessions on SQLite, without the URL of a server.
async fn on_sqlite(sessions: &str) -> sql_check::Report {
    let options = Options { statement_timeout: Duration::from_secs(30), ..Options::default() };
    check_text(&format!("{SETUP}{sessions}"), &options, 1, false).await.report
}

#[tokio::test]
async fn transactions_that_break_in_every_order_are_shown_one_after_the_other() {
    let sessions = "-- @session a x2\nbegin;\ninsert into log values (1);\ncommit;
-- @invariant once\nselect count(*) <= 1 from log";
    let report = on_sqlite(sessions).await;
    assert_eq!(report.verdict, Verdict::Broken);
    assert!(sql_check::is_serial(&report.counterexample), "{report:#?}");
}

#[tokio::test]
async fn a_serial_run_has_its_order_as_the_cause_and_no_race() {
    let writes = "update t set n = 2 where id = 1 and n = 1;";
    let reads = "select n from t where id = 1 \\gset\n\\if :n = 1\nupdate t set n = 2 where id = 1;\n\\endif";
    for (second, effect) in [(writes, "its update matched no row"), (reads, "it acted on `n = 0`")] {
        let sessions = format!(
            "-- @session first\nupdate t set n = 1 where id = 1;\n-- @session second\n{second}
-- @invariant newest\nselect n = 2 from t where id = 1"
        );
        let cause = on_sqlite(&sessions).await.explanation.unwrap().cause.unwrap();
        let sentence = format!("second came too early: {effect}, and it had ended before first began.");
        assert_eq!((cause.sentence, cause.kind), (sentence, Some(CauseKind::WrongOrder)));
    }
}

/// A service that counts in `t` and then writes `logs` rows, with a crash at any moment.
fn with_crash(logs: usize) -> String {
    format!(
        "create table crash (counted int, logged int);
-- @session service\nupdate t set n = 1 where id = 1;\ninsert into log select 1 from t limit {logs};
-- @session crash\ninsert into crash select (select sum(n) from t), (select count(*) from log);
-- @invariant whole\nselect not exists (select counted, logged from crash where counted <> logged);
-- @invariant once\nselect count(*) <= 1 from log"
    )
}

#[tokio::test]
async fn a_crash_ends_the_counterexample_with_the_committed_rows() {
    let report = on_sqlite(&with_crash(1)).await;
    let steps: Vec<&str> = report.counterexample.iter().map(|step| &step.sql[..6]).collect();
    assert_eq!(steps, ["update", "commit", "insert"]);
    assert_eq!(report.counterexample[2].session, "crash");
    let cause = report.explanation.unwrap().cause.unwrap();
    assert_eq!(cause.sentence, "The crash stopped service before its write to `log` was committed.");
    let tables = report.ending.unwrap().tables;
    let sizes: Vec<_> = tables.iter().map(|table| (table.name.as_str(), table.rows.len())).collect();
    assert_eq!(sizes, [("log", 0), ("t", 2)]);
}

#[tokio::test]
async fn a_crash_is_not_blamed_for_a_run_that_is_wrong_without_it() {
    assert_eq!(on_sqlite(&with_crash(2)).await.broken_invariants, ["once"]);
}

#[tokio::test]
async fn an_empty_text_is_shown_in_quotes() {
    let sessions = "create table note (body text);\ninsert into note values ('');
-- @session editor\nupdate note set body = 'new';
-- @session job\nselect body from note \\gset\nupdate note set body = :body;
-- @invariant kept\nselect body = 'new' from note";
    let explanation = on_sqlite(sessions).await.explanation.unwrap();
    assert_eq!(explanation.value_of("kept"), Some("`body` is '', expected new"));
    assert!(explanation.cause.unwrap().sentence.starts_with("job acted on `body = ''`"));
}
