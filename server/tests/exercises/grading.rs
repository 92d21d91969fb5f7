//! Grades each built-in exercise with its starter, its right fixes and its wrong ones.

use check_report::exercise::is_crash;
use server::exercises::Library;
use sql_check::{Database, Options, Report, Verdict};
use test_support::is_full_tier;

use crate::{grade, on_postgres, options, sections};

/// The end of the title of an answer that SQLite cannot run.
const POSTGRES_ONLY: &str = "(PostgreSQL)";
/// Of the exercises that SQLite can grade, the fast tier also grades this one on PostgreSQL.
const SAMPLE_ON_POSTGRES: &str = "outbox";
/// The starter of this exercise breaks in every interleaving.
const WITHOUT_RACE: &str = "two-formats";

async fn is_graded_rightly(name: &str) {
    let on_sqlite = Library::default();
    let is_portable = on_sqlite.get(name).unwrap().about.database == Database::Sqlite;
    if is_portable {
        answers_pass_and_the_wrapped_starter_fails(&on_sqlite, name).await;
        wrong_fixes_fail(&on_sqlite, name).await;
    }
    if is_portable && !is_full_tier() && name != SAMPLE_ON_POSTGRES {
        return;
    }
    let on_postgres = on_postgres().await;
    answers_pass_and_the_wrapped_starter_fails(on_postgres, name).await;
    if !is_portable || is_full_tier() {
        wrong_fixes_fail(on_postgres, name).await;
    }
}

async fn answers_pass_and_the_wrapped_starter_fails(library: &Library, name: &str) {
    let (about, answers) = (&library.get(name).unwrap().about, sections(name, "answer"));
    assert!(answers.len() >= 2 && about.hints.len() >= 2);
    for (title, sql) in &answers {
        let grade = grade(library, name, sql).await.unwrap();
        if about.database == Database::Sqlite && title.ends_with(POSTGRES_ONLY) {
            assert!(grade.needs_postgres && grade.report.verdict == Verdict::Undecided, "{title}");
            continue;
        }
        assert!(grade.solved && !grade.may_need_sqlite, "{title}: {grade:#?}");
        assert_eq!((grade.report.database, grade.answers.len()), (about.database, answers.len()));
    }
    let wrapped = |begin: &str| format!("{begin};\n{}commit;", about.starter);
    let plain = grade(library, name, &wrapped("begin")).await.unwrap();
    assert_eq!(plain.report.verdict, Verdict::Broken, "{plain:#?}");
    match grade(library, name, &wrapped("begin immediate")).await {
        Ok(grade) => assert_eq!(grade.report.verdict, Verdict::Broken, "{grade:#?}"),
        Err(refusal) => {
            assert!(refusal.to_string().contains("PostgreSQL has no BEGIN IMMEDIATE"), "{refusal}")
        }
    }
}

async fn wrong_fixes_fail(library: &Library, name: &str) {
    let about = &library.get(name).unwrap().about;
    let starter = grade(library, name, &about.starter).await.unwrap();
    assert_eq!((starter.report.verdict, &starter.state), (Verdict::Broken, &about.state));
    let can_hold = starter.report.broken_runs < starter.report.runs;
    assert_eq!(can_hold, name != WITHOUT_RACE);
    assert_verdict_is_in_words(&starter.report);
    assert_serial_run_has_no_race("the starter", &starter.report);
    assert!(!starter.solved && starter.answers.is_empty());
    let played = library.get(name).unwrap().play(&starter.report.choices, &options()).await.unwrap();
    assert_eq!(played.verdict, Some(Verdict::Broken));

    let mut wrong = sections(name, "wrong");
    assert!(wrong.len() >= 2);
    wrong.push(("nothing".into(), "select 1;".into()));
    wrong.push(("everything rolled back".into(), "begin; select 1; rollback;".into()));
    for (title, sql) in &wrong {
        let grade = grade(library, name, sql).await.unwrap();
        assert_eq!((grade.solved, grade.report.verdict), (false, Verdict::Broken), "{title}");
        assert!(!grade.report.counterexample.is_empty(), "{title}");
        assert_verdict_is_in_words(&grade.report);
        assert_serial_run_has_no_race(title, &grade.report);
    }
}

/// Asserts that sessions which ran one after the other get their order or their repeat as the cause, or none.
fn assert_serial_run_has_no_race(title: &str, report: &Report) {
    let steps = &report.counterexample;
    if !sql_check::is_serial(steps) || steps.last().is_some_and(is_crash) {
        return;
    }
    let Some(cause) = report.explanation.as_ref().and_then(|explanation| explanation.cause.as_ref()) else {
        return;
    };
    let is_repeat = cause.kind.is_none() && cause.sentence.contains("one after the other");
    assert!(is_repeat || cause.kind == Some(sql_check::CauseKind::WrongOrder), "{title}: {cause:?}");
}

/// Asserts that each false invariant shows its values, under names instead of SQL expressions.
fn assert_verdict_is_in_words(report: &Report) {
    let invariants = report.ending.iter().flat_map(|ending| &ending.invariants);
    for invariant in invariants.filter(|one| one.returned == "false") {
        let found = report.explanation.as_ref().and_then(|explanation| explanation.value_of(&invariant.name));
        let has_only_names =
            |found: &str| found.split('`').skip(1).step_by(2).all(|code| !code.contains('('));
        assert!(found.is_some_and(has_only_names), "{}: {found:?}", invariant.name);
    }
}

macro_rules! exercises {
    ($($(#[$ignore:meta])? $test:ident,)+) => {
        const NAMES: &[&str] = &[$(stringify!($test)),+];
        $(
            #[tokio::test]
            $(#[$ignore])?
            async fn $test() {
                is_graded_rightly(&stringify!($test).replace('_', "-")).await;
            }
        )+
    };
}

exercises! {
    lost_update,
    oversell,
    optimistic_retry,
    #[ignore = "slow: ./dev test full rust"]
    deadlock,
    #[ignore = "slow: ./dev test full rust"]
    write_skew,
    #[ignore = "slow: ./dev test full rust"]
    job_queue,
    get_or_create,
    #[ignore = "slow: ./dev test full rust"]
    inbox,
    #[ignore = "slow: ./dev test full rust"]
    idempotency_key,
    #[ignore = "needs PostgreSQL: ./dev test"]
    outbox,
    out_of_order,
    fenced_write,
    child_before_parent,
    two_formats,
    join_two_events,
    late_payment,
    fan_in,
}

#[test]
fn every_built_in_exercise_loads_and_is_tested() {
    let names: Vec<String> =
        Library::default().all().iter().map(|one| one.about.name.replace('-', "_")).collect();
    assert_eq!(names, NAMES);
}

/// Each holds on SQLite as it is written, and races on PostgreSQL.
const OWED_TO_THE_SINGLE_WRITER: [(&str, &str); 8] = [
    (
        "join-two-events",
        "begin; update orders set shipped = true
         where id = :order_id and not shipped and (paid or :event = 'paid') and (packed or :event = 'packed');
         \\if :ROW_COUNT = 1\ninsert into shipment (order_id) values (:order_id);\n\\endif
         update orders set paid = paid or :event = 'paid', packed = packed or :event = 'packed'
         where id = :order_id; commit;",
    ),
    (
        "fan-in",
        "begin; update part set done = true where id = :part and not done;
         \\if :ROW_COUNT = 1\nupdate batch set complete = true where id = :batch and sealed and remaining = 1;
         \\if :ROW_COUNT = 1\ninsert into report (batch) values (:batch);\n\\endif
         update batch set remaining = remaining - 1 where id = :batch;\n\\endif\ncommit;",
    ),
    (
        "lost-update",
        "begin; update account set balance = 0 where id = -1;
         select balance from account where id = :account \\gset
         update account set balance = :balance + :amount where id = :account; commit;",
    ),
    (
        "lost-update",
        "begin; insert into account (id, balance) values (:account, 0) on conflict do nothing;
         select balance from account where id = :account \\gset
         update account set balance = :balance + :amount where id = :account; commit;",
    ),
    (
        "lost-update",
        "update account set balance = :amount + (select balance from account where id = :account) where id = :account;",
    ),
    (
        "lost-update",
        "begin; update account set balance = 0 where id = -1;
         \\if :amount < 0\nrollback;\n\\else
         select balance from account where id = :account \\gset
         update account set balance = :balance + :amount where id = :account; commit;\n\\endif",
    ),
    (
        "get-or-create",
        "begin; update customer set email = email where email = :email returning id \\gset
         \\if :id is null\ninsert into customer (email) values (:email) returning id \\gset\n\\endif\ncommit;",
    ),
    (
        "fenced-write",
        "update ledger set token = :token where id = :ledger and token < :token;
         insert into entry (ledger, token, amount)
         select id, token, :amount from ledger where id = :ledger and token = :token;",
    ),
];

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn sqlite_passes_no_fix_that_relies_on_its_single_writer() {
    for (name, sql) in OWED_TO_THE_SINGLE_WRITER {
        let on_sqlite = grade(&Library::default(), name, sql).await.unwrap();
        assert!(!on_sqlite.solved && on_sqlite.may_need_sqlite && on_sqlite.answers.is_empty(), "{sql}");
        assert_eq!(on_sqlite.report.verdict, Verdict::Undecided, "{sql}");
        assert!(on_sqlite.report.doubts[0].message.contains("single writer"), "{sql}");
        if is_full_tier() {
            let on_postgres = grade(on_postgres().await, name, sql).await.unwrap();
            assert_eq!(on_postgres.report.verdict, Verdict::Broken, "{sql}");
        }
    }
}

#[tokio::test]
async fn sqlite_passes_transactions_that_are_right_on_postgres() {
    for sql in [
        "begin; select balance from account where id = :account \\gset
         update account set balance = :balance + :amount where id = :account and balance = :balance;
         \\if :ROW_COUNT = 0\n\\retry\n\\endif\ncommit;",
        "begin; update account set balance = balance where id = :account;
         select balance from account where id = :account \\gset
         update account set balance = :balance + :amount where id = :account; commit;",
    ] {
        let grade = grade(&Library::default(), "lost-update", sql).await.unwrap();
        assert!(grade.solved, "{sql}: {grade:#?}");
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn serializable_is_solved_within_the_bound() {
    let library = on_postgres().await;
    let starter = &library.get("lost-update").unwrap().about.starter;
    let sql = format!("begin isolation level serializable;\n{starter}commit;");
    let graded = grade(library, "lost-update", &sql).await.unwrap();
    assert!(graded.solved && graded.preemptions_covered >= Some(2), "{graded:#?}");
    assert!(graded.interleavings < 400 && graded.runs_max == 1_000, "{graded:#?}");
    assert!(grade(&Library::default(), "lost-update", &sql).await.unwrap().needs_postgres);
}

/// The fast tier grades a sample.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn answers_of_learners_are_graded_rightly() {
    const FAST_STRIDE: usize = 20;
    let answers = include_str!("answers.txt").split("\n## ").skip(1);
    for answer in answers.step_by(if is_full_tier() { 1 } else { FAST_STRIDE }) {
        let (heading, sql) = answer.split_once('\n').unwrap();
        let [name, label, _] = heading.split(' ').collect::<Vec<_>>()[..] else { panic!("{heading}") };
        let graded = grade(on_postgres().await, name, sql).await;
        assert_eq!(
            graded.as_ref().is_ok_and(|grade| grade.solved),
            label == "right",
            "{heading}: {graded:#?}"
        );
    }
}

#[tokio::test]
async fn an_answer_gets_the_same_numbers_in_any_layout() {
    let library = Library::default();
    let state = async |sql: &str| grade(&library, "lost-update", sql).await.unwrap().state;
    let first = state("update account set balance = balance + :amount;").await;
    assert_ne!(first, library.get("lost-update").unwrap().about.state);
    assert_eq!(first, state("UPDATE account -- all of them\n  SET balance = balance + :amount;").await);
    assert_ne!(first, state("update account set balance = :amount + balance;").await);
}

/// On a busy machine, one statement would reach its own limit first.
#[tokio::test]
#[ignore = "runs alone: ./dev test full rust"]
async fn slow_statements_use_up_their_budget() {
    let slow = "with recursive c(n) as (select 1 union all select n + 1 from c where n < 3000000) select count(*) from c;";
    let sql =
        format!("{}update account set balance = balance + :amount where id = :account;", slow.repeat(2));
    let graded = grade(&Library::default(), "lost-update", &sql).await.unwrap();
    assert!(graded.report.unfinished.unwrap().reason.contains("slow statements"));
}

#[tokio::test]
async fn unfinished_search_is_not_solved() {
    let library = Library::default();
    let exercise = library.get("lost-update").unwrap();
    let handler = exercise.handler(&sections("lost-update", "answer")[1].1).unwrap();
    let grade = exercise.grade(&handler, &Options { max_runs: 2, ..options() }).await.unwrap();
    assert_eq!((grade.solved, grade.report.verdict), (false, Verdict::Undecided));
    assert!(grade.report.unfinished.is_some() && grade.answers.is_empty());
}

#[tokio::test]
async fn doubt_is_not_solved_and_has_the_handlers_line() {
    let sql = "update account set balance = balance + :amount where id = :account;\n\
               select id from account order by random() limit 1;";
    let grade = grade(&Library::default(), "lost-update", sql).await.unwrap();
    assert_eq!((grade.solved, grade.report.verdict), (false, Verdict::Undecided));
    assert!(
        !grade.report.doubts.is_empty() && grade.report.doubts.iter().all(|doubt| doubt.line == 2),
        "{grade:#?}"
    );
}

#[tokio::test]
async fn a_doubt_offers_no_directive_to_a_learner() {
    let sql = "update account set balance = balance + :amount where id = :account;\n\
               select unixepoch() as started \\gset\nselect unixepoch() - :started > 30;";
    let library = Library::default();
    let exercise = library.get("lost-update").unwrap();
    let one_run = Options { max_runs: 1, ..options() };
    let doubts = exercise.grade(&exercise.handler(sql).unwrap(), &one_run).await.unwrap().report.doubts;
    assert!(doubts[0].message.ends_with("and not with the clock"), "{doubts:?}");
}

#[test]
fn mistakes_of_pasting_are_named_in_a_handler() {
    let library = Library::default();
    let exercise = library.get("lost-update").unwrap();
    for (sql, column, name) in [
        ("select ‘a’;", 8, "curly quote"),
        ("select :‘amount’;", 9, "curly quote"),
        ("select '—'; — done", 13, "long dash"),
        ("```sql\nselect 1;\n```", 1, "Markdown fence"),
        ("select \u{1b}[1m1;", 8, "colour code"),
    ] {
        let error = exercise.handler(sql).unwrap_err();
        assert!(error.column == column && error.message.contains(name), "{sql}: {error:?}");
    }
}

#[tokio::test]
async fn style_of_a_fix_does_not_matter() {
    let library = Library::default();
    for sql in [
        "\u{feff}-- don't drop the request\r\nUPDATE \"account\"\u{a0}SET Balance=Balance+:AMOUNT /* ; */ WHERE id IN (:account)",
        "insert into account (id, balance) values (:account, :amount) on conflict (id) do update set balance = balance + :amount, id = :account;",
        "with new as (select :account as id, :amount as n) update account set balance = balance + n from new where account.id is not distinct from :'account';",
    ] {
        assert!(grade(&library, "lost-update", sql).await.unwrap().solved, "{sql}");
    }
}

#[tokio::test]
async fn transaction_that_reads_first_loses_the_update_on_sqlite_too() {
    let sql = "begin; select balance from account where id = :account \\gset
        update account set balance = :balance + :amount where id = :account; commit;";
    let grade = grade(&Library::default(), "lost-update", sql).await.unwrap();
    let report = grade.report;
    assert!(grade.has_late_begin && report.counterexample.iter().all(|step| step.error.is_none()));
    assert_eq!(report.broken_invariants, ["each balance grows by exactly its deposits"]);
    assert_eq!(report.counterexample[0].line, 1);
}

#[tokio::test]
async fn crash_ends_the_counterexample_with_the_rows_that_were_committed() {
    let library = Library::default();
    let starter = &library.get("outbox").unwrap().about.starter;
    let report = grade(&library, "outbox", starter).await.unwrap().report;
    assert!(is_crash(report.counterexample.last().unwrap()), "{report:#?}");
    let tables = report.ending.unwrap().tables;
    let rows = |name: &str| tables.iter().find(|table| table.name == name).map(|table| table.rows.len());
    assert_eq!(
        [rows("orders"), rows("broker"), rows("crash"), rows("request")],
        [Some(1), Some(0), None, None]
    );
}

/// The check on SQLite of the wrong fix with this title.
async fn wrong_fix(name: &str, title: &str) -> Report {
    let fixes = sections(name, "wrong");
    let (_, sql) = fixes.iter().find(|(known, _)| known == title).unwrap();
    grade(&Library::default(), name, sql).await.unwrap().report
}

#[tokio::test]
async fn event_that_goes_out_twice_is_not_blamed_on_a_crash() {
    let report = wrong_fix("outbox", "Write to the outbox, and still publish").await;
    assert_eq!(report.broken_invariants, ["each cancellation has one event, and there is no other"]);
    let explanation = report.explanation.unwrap();
    let found = explanation.value_of(&report.broken_invariants[0]);
    assert_eq!(found, Some("it found `order_id = 1, events = 2, expected = 1`"));
    assert_eq!(explanation.cause, None);
}

#[tokio::test]
async fn early_event_that_matches_no_row_is_no_race() {
    let report = wrong_fix("out-of-order", "Accept only the next version").await;
    assert_eq!(
        report.explanation.unwrap().cause.unwrap().sentence,
        "shipped came too early: its update matched no row, and it had ended before paid began."
    );
}

#[tokio::test]
async fn refused_write_of_the_newest_holder_is_named_as_missing() {
    let report = wrong_fix("fenced-write", "Accept only a higher token").await;
    assert_eq!(report.broken_invariants, ["every write of the newest holder is stored"]);
}

#[tokio::test]
async fn manual_crash_is_judged_at_once() {
    let library = Library::default();
    let outbox = library.get("outbox").unwrap();
    for (choices, verdict) in [(&[0, 1][..], Verdict::Holds), (&[0, 0, 1], Verdict::Broken)] {
        let played = outbox.play(choices, &options()).await.unwrap();
        assert_eq!((played.verdict, played.interleaving.steps.len()), (Some(verdict), choices.len()));
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn manual_run_has_the_committed_rows_and_the_next_lines() {
    for library in [&Library::default(), on_postgres().await] {
        let exercise = library.get("lost-update").unwrap();
        // alice's update is not committed in the first run. In the second it is.
        for (choices, balance, next_line) in [(&[0, 0][..], "100", Some(4)), (&[0, 0, 0], "110", None)] {
            let played = exercise.play(choices, &options()).await.unwrap();
            let [account] = played.rows.as_slice() else { panic!("{played:#?}") };
            assert_eq!(account.rows[0][1].as_deref(), Some(balance));
            assert_eq!(played.next_lines, [next_line, Some(1)]);
        }
    }
}

#[test]
fn a_refund_cannot_be_taken_back() {
    let library = Library::default();
    let exercise = library.get("late-payment").unwrap();
    for sql in [
        "delete from refund;",
        "update or ignore main.\"refund\" set amount = 0;",
        "with gone as (delete from only refund returning 1) select * from gone;",
    ] {
        assert!(exercise.handler(sql).unwrap_err().message.contains("taken back"), "{sql}");
    }
    exercise
        .handler("update orders set status = 'paid' where id not in (select order_id from refund);")
        .unwrap();
}

/// The check of the wrong fix for `late-payment` whose title starts with these words.
async fn wrong_late_payment(title: &str) -> Report {
    let fixes = sections("late-payment", "wrong");
    let (_, sql) = fixes.iter().find(|(known, _)| known.starts_with(title)).unwrap();
    grade(on_postgres().await, "late-payment", sql).await.unwrap().report
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn cause_is_the_write_that_depends_on_the_stale_read() {
    let report = wrong_late_payment("Decide on the refund").await;
    let cause = report.explanation.unwrap().cause.unwrap();
    let marked = cause.steps.iter().map(|index| &report.counterexample[*index]);
    let verbs: Vec<&str> =
        marked.filter(|step| step.session == "webhook").map(|step| &step.sql[..6]).collect();
    assert_eq!(verbs, ["select", "update"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn redelivery_is_the_cause_only_if_a_single_delivery_holds() {
    let cause = wrong_late_payment("Refund whenever").await.explanation.unwrap().cause.unwrap();
    assert!(cause.sentence.starts_with("webhook-1 and webhook-2 each handled"), "{cause:?}");
    let idle = grade(on_postgres().await, "inbox", "select 1;").await.unwrap();
    assert_eq!(idle.report.explanation.and_then(|explanation| explanation.cause), None);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn equal_deposits_are_not_called_a_redelivery() {
    let sql = "update account set balance = balance + :amount, version = version + 1
               where id = :account and version < 3;";
    let report = grade(on_postgres().await, "lost-update", sql).await.unwrap().report;
    let sentence = report.explanation.unwrap().cause.unwrap().sentence;
    assert!(sentence.contains("client-3") && !sentence.contains("deliver"), "{sentence}");
}
