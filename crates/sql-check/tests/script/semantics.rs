//! What steps, variables, waits, errors and journals mean.

use std::sync::{Arc, Mutex};

use sql_check::{Database, Failure, Journal, Options, Replay, Script, Verdict, examples};

use crate::{check, options, try_check, with_table};

fn example(name: &str) -> Script {
    Script::parse(examples::find(name).unwrap().text, None).unwrap()
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_variable_is_a_value_and_never_sql() {
    let text = "-- @setup
        create table t (id int, note text, n int);
        insert into t values (1, concat('a''); drop table t; --', ':n 007 é'), -5);
        -- @session copy
        select note, n, '007' as code from t \\gset
        select n as missing from t where id = 9 \\gset
        \\if :missing is null and :n * 2 = -10 and not :code = '7'
          insert into t values (2, :note, 1-:n), (3, :code, :missing), (4, ':n', :ROW_COUNT); -- :nothing
        \\endif
        -- @session reader
        select 1;
        -- @invariant copied
        select (select count(*) from t a, t b where a.id = 1 and b.id = 2 and a.note = b.note and b.n = 6) = 1
          and (select count(*) from t where id = 3 and note = '007' and n is null or note = ':n' and n = 0) = 2";
    for database in Database::ALL {
        assert_eq!(check(text, database).await.verdict, Verdict::Holds, "{database}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn postgres_values_keep_their_types() {
    let text = r"-- @setup
        create table t (ok bool);
        -- @session one x2
        select now() as at, 'a\b' as path, 5::numeric as five, true as yes, 2 as two \gset
        insert into t select :at + interval '1 day' > :at and length(:path) = 3 and :five / 2 = 2.5 and :yes
          and (array[1, 2, 3])[1:abs(-2)] = array[1, 2] and :two::text = '2';
        -- @invariant typed
        select bool_and(ok) from t";
    assert_eq!(check(text, Database::Postgres).await.verdict, Verdict::Holds);
}

#[tokio::test]
async fn branches_nest() {
    let text = with_table(
        "one x3\n\\if :client_id = 0\nupdate t set n = n + 1;\n\\elif :client_id = 1\n\\if 0.1 + 0.2 <> 0.3 or null\n\
         delete from t;\n\\else\nupdate t set n = n + 10;\n\\endif\n\\else\nupdate t set n = n + 100;\n\\endif\n\
         -- @invariant each took its branch\nselect sum(n) = 222 from t",
    );
    assert_eq!(check(&text, Database::Sqlite).await.verdict, Verdict::Holds);
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_waiting_session_cannot_be_chosen_and_resumes_after_the_commit() {
    let text = with_table(
        "a\nupdate t set n = 1 where id = 1;\n-- @session b\nupdate t set n = n + 1 where id = 1;",
    );
    for database in Database::ALL {
        let script = Script::parse(&text, Some(database)).unwrap();
        let waiting = sql_check::play(&script, &options(), &[0, 1]).await.unwrap().interleaving;
        assert_eq!((waiting.next, waiting.ending), (vec![0], None), "{database}");
        assert_eq!(waiting.steps[1].waits_for, Some(vec!["a".into()]), "{database}");
        assert!(matches!(sql_check::play(&script, &options(), &[0, 1, 1]).await, Err(Failure::Choice(_))));
        let whole = sql_check::play(&script, &options(), &[0, 1, 0, 1]).await.unwrap().interleaving;
        assert!(whole.steps[2].implicit && whole.steps[2].sql == "commit");
        assert_eq!(
            (whole.steps[1].resumed_after, whole.steps[1].row_count),
            (Some(2), Some(1)),
            "{database}"
        );
        assert_eq!(whole.ending.unwrap().tables[0].rows[0][1].as_deref(), Some("2"), "{database}");
    }
}

#[tokio::test]
async fn on_sqlite_a_transaction_that_has_read_fails_at_once_and_retries() {
    let text = with_table(
        "w x2 retry 1\nbegin;\nselect n from t where id = 1 \\gset\nupdate t set n = :n + 1 where id = 1;\ncommit;",
    );
    let script = Script::parse(&text, None).unwrap();
    let played = sql_check::play(&script, &options(), &[0, 0, 0, 1, 1, 1, 1]).await.unwrap().interleaving;
    assert_eq!(played.steps[5].error.as_ref().unwrap().code, "SQLITE_BUSY");
    assert_eq!((played.steps[5].waits_for.clone(), played.steps[6].attempt), (None, 2));
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn an_error_rolls_back_ends_the_session_and_is_counted() {
    let text = with_table(
        "one\nbegin;\nupdate t set n = 5;\ninsert into t values (1, 1);\ncommit;\ndelete from t;\n\
         -- @session two\nbegin;\nupdate t set n = 7;\nselect n from t \\gset\ncommit;\n\
         -- @invariant untouched\nselect sum(n) = 0 and count(*) = 2 from t",
    );
    for (database, code) in Database::ALL.into_iter().zip(["SQLITE_CONSTRAINT", "23505", "1062"]) {
        let report = check(&text, database).await;
        assert_eq!((report.verdict, report.broken_runs), (Verdict::Undecided, 0), "{report:?}");
        let counts: Vec<_> = report.errors.iter().map(|error| (error.code.as_str(), error.count)).collect();
        assert_eq!(counts, [(code, report.runs), ("gset", report.runs)]);
        assert!(report.incomplete_reason.unwrap().contains("one ends with an error in every run"));
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn session_locks_make_others_wait_and_end_with_the_session() {
    for (database, lock) in
        [(Database::Postgres, "pg_advisory_lock(1)"), (Database::Mysql, "get_lock(database(), 60)")]
    {
        let text = with_table(&format!(
            "w x2\n-- @assume no-timeouts\nselect {lock};\nselect n from t where id = 1 \\gset\nupdate t set n = :n + 1 where id = 1;\n\
             -- @invariant both count\nselect max(n) = 2 from t"
        ));
        assert_eq!(check(&text, database).await.verdict, Verdict::Holds, "{database}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_schema_dump_works_and_its_settings_do_not_reach_the_sessions() {
    let text = r"-- @setup
\restrict 9aZ
SET transaction_timeout = 0;
SELECT pg_catalog.set_config('search_path', '', false);
CREATE FUNCTION public.audit() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
-- @session not a directive
  INSERT INTO public.log VALUES (NEW.id); RETURN NEW;
END; $$;
ALTER FUNCTION public.audit() OWNER TO nobody_here;
CREATE TABLE public.orders (id integer NOT NULL);
CREATE TABLE public.log (id integer);
CREATE TRIGGER audit AFTER INSERT ON public.orders FOR EACH ROW EXECUTE FUNCTION public.audit();
GRANT ALL ON TABLE public.orders TO nobody_here;
\unrestrict 9aZ
-- @session a x2
insert into orders values (:client_id);
-- @invariant logged
select count(*) = 2 from log;";
    assert_eq!(check(text, Database::Postgres).await.verdict, Verdict::Holds);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_routine_that_checks_and_inserts_races_like_a_write() {
    let body = "insert into t select 1 where not exists (select from t)";
    for call in ["select f()".to_owned(), "call p()".to_owned(), format!("do $$ begin {body}; end $$")] {
        let text = format!(
            "-- @setup\ncreate table t (n int, committed_at date);\n\
             create function f() returns void language sql as '{body}';\n\
             create procedure p() language sql as '{body} /* the caller will commit */';\n-- @session a x2\n{call};\n\
             -- @invariant one row\nselect count(*) <= 1 from t"
        );
        assert_eq!(check(&text, Database::Postgres).await.verdict, Verdict::Broken, "{call}");
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn trigger_bodies_stay_whole() {
    let trigger = "create trigger bump after insert on t for each row begin\n\
        update u set n = case when n < 9 then n + 1 else n end; update u set n = n + 1;\nend";
    let delimited = format!("DELIMITER $$\n{trigger}$$\nDELIMITER ;");
    let plain = format!("{trigger};");
    for (database, trigger) in
        [(Database::Sqlite, &plain), (Database::Mysql, &plain), (Database::Mysql, &delimited)]
    {
        let text = format!(
            "-- @setup\ncreate table t (n int); create table u (n int); insert into u values (0);\n{trigger}\n\
             -- @session a x2\ninsert into t values (1);\n-- @invariant bumped\nselect n = 4 from u"
        );
        // On MySQL another session could come between the trigger's two statements.
        let expected = if database == Database::Sqlite { Verdict::Holds } else { Verdict::Undecided };
        assert_eq!(check(&text, database).await.verdict, expected, "{database}");
    }
}

#[tokio::test]
async fn a_search_that_is_cut_short_never_holds() {
    let script = example("optimistic-locking-retry");
    let limited =
        sql_check::check(&script, &Options { max_runs: 2, ..options() }, |_| ()).await.unwrap().report;
    assert_eq!((limited.verdict, limited.complete, limited.runs), (Verdict::Undecided, false, 2));
    let (options, seen) = (options(), Arc::new(Mutex::new(Vec::new())));
    let (cancel, log) = (options.cancel.clone(), Arc::clone(&seen));
    let progress = move |progress: sql_check::Progress| {
        log.lock().unwrap().push(progress.runs);
        cancel.cancel();
    };
    let cancelled = sql_check::check(&script, &options, progress).await.unwrap().report;
    assert_eq!((cancelled.verdict, seen.lock().unwrap().clone()), (Verdict::Undecided, vec![1]));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn stress_runs_are_judged_too() {
    let one_order = Options { max_runs: 1, stress: 50, ..options() };
    let script = Script::parse(example("lost-update").text(), Some(Database::Postgres)).unwrap();
    let sql_check::Checked { report, journal } = sql_check::check(&script, &one_order, |_| ()).await.unwrap();
    assert_eq!((report.verdict, report.runs, report.stress_runs), (Verdict::Broken, 1, 50));
    let journal = Journal::from_lines(&journal.unwrap().to_lines()).unwrap();
    assert!(matches!(journal.replay(&options()).await, Err(Failure::Choice(_))));
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_journal_is_judged_by_its_entries_and_replays() {
    for name in ["lost-update", "lost-update-read-committed", "lost-update-repeatable-read-mysql"] {
        let journal = sql_check::check(&example(name), &options(), |_| ()).await.unwrap().journal.unwrap();
        let lines = journal.to_lines();
        assert!(Journal::is_header(lines.as_bytes()));
        assert_eq!(Journal::from_lines(&lines).unwrap(), journal);
        assert_eq!(journal.replay(&options()).await.unwrap(), Replay::Exact, "{name}");
        let forged = lines.replace(r#""verdict":"broken""#, r#""verdict":"holds""#);
        assert_eq!(Journal::from_lines(&forged).unwrap().verdict(), Verdict::Broken);
        let cut = &lines[..lines.find(r#""kind":"ending""#).unwrap()];
        assert_eq!(Journal::from_lines(cut).unwrap().verdict(), Verdict::Undecided);
        let other = Journal { script: journal.script.replace("values (1, 2)", "values (1, 0)"), ..journal };
        assert!(matches!(other.replay(&options()).await.unwrap(), Replay::Diverged(_)));
    }
}

#[tokio::test]
async fn a_replay_that_diverges_makes_the_search_incomplete() {
    let coins = "select hex(randomblob(1)) < '8' as coin \\gset\n\\if :coin\nselect 1;\n\\endif\n".repeat(3);
    let text = with_table(&format!("a x2\n{coins}-- @invariant true\nselect 1"));
    let report = try_check(&text, Database::Sqlite, &Options { max_runs: 200, ..options() }).await.unwrap();
    assert_eq!(report.verdict, Verdict::Undecided);
    assert!(report.incomplete_reason.unwrap().contains("diverged"));
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_procedure_that_may_be_several_transactions_never_holds() {
    let insert = "if not exists (select 1 from t) then insert into t values (1); end if;";
    for (database, routine) in [
        (Database::Mysql, format!("begin {insert} end")),
        (Database::Postgres, format!("language plpgsql as $body$ begin {insert} commit; end $body$")),
    ] {
        let text = format!(
            "-- @setup\ncreate table t (n int);\ncreate procedure p() {routine};\n-- @session a x2\ncall p();\n\
             -- @invariant one row\nselect count(*) <= 1 from t"
        );
        assert_ne!(check(&text, database).await.verdict, Verdict::Holds, "{routine}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn rows_can_be_inserted_after_a_dump_that_empties_the_search_path() {
    let dump = "-- @setup\nSELECT pg_catalog.set_config('search_path', '', false);\n\
        CREATE TABLE public.t (n int);\ninsert into t values (0);\n\
        -- @session a x2\nupdate t set n = n + 1;\n-- @invariant both\nselect n = 2 from t";
    assert_eq!(check(dump, Database::Postgres).await.verdict, Verdict::Holds);
}
