//! Locks, settings and deadlocks of the sessions' connections.

use sql_check::{Database, Options, Script, Verdict};

use crate::plain::Plain;
use crate::{check, options, unique, untrusted};

const TABLE: &str = "create table t (id int primary key, n int);\ninsert into t values (1, 0), (2, 0);";

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_session_that_ends_releases_its_locks_in_serial_orders_too() {
    for (database, lock) in
        [(Database::Postgres, "pg_advisory_lock(1)"), (Database::Mysql, "get_lock('kept', 20)")]
    {
        let text = format!(
            "-- @assume no-timeouts\n-- @setup\n{TABLE}\n-- @session a x2\nselect {lock};\nupdate t set n = n + 1;"
        );
        let report = check(&text, database, &options()).await;
        assert_eq!(report.verdict, Verdict::Holds, "{database}: {:?}", report.incomplete_reason);
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_named_lock_of_another_client_is_not_the_scripts() {
    let (mut other, name) = (Plain::admin(Database::Mysql).await, unique("lock"));
    assert_eq!(other.must(&format!("select get_lock('{name}', 0)")).await, ["1"]);
    let call = format!("get_lock(concat('{name}', ''), 0)");
    let text = format!("-- @setup\n{TABLE}\n-- @session a x2\nselect {call};\nselect 1;");
    let script = Script::parse(&text, Some(Database::Mysql)).unwrap();
    let steps = sql_check::play(&script, &options(), &[0, 1]).await.unwrap().interleaving.steps;
    let got = Vec::from_iter(steps.iter().map(|step| step.rows[0][0].as_deref()));
    assert_eq!((got, &steps[0].columns), (vec![Some("1"), Some("0")], &vec![call]));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_search_path_of_the_setup_is_kept_and_other_settings_are_named() {
    let text = format!(
        "-- @setup\nset time zone 'Asia/Tokyo';\ncreate schema depot;\nset search_path to depot;\n{TABLE}
         -- @session a x2\nupdate t set n = n + 1;\n-- @invariant both count\nselect min(n) = 2 from t"
    );
    let report = check(&text, Database::Postgres, &untrusted()).await;
    assert_eq!(report.verdict, Verdict::Holds);
    assert!(report.notes.iter().any(|note| note.contains("line 2")), "{:?}", report.notes);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn lines_of_a_dump_that_need_a_superuser_do_not_stop_an_untrusted_setup() {
    let text = format!(
        "-- @setup\nSET SESSION AUTHORIZATION 'deploy';\nCOMMENT ON LANGUAGE plpgsql IS 'x';
         CREATE EXTENSION IF NOT EXISTS pg_stat_statements WITH SCHEMA public;\n{TABLE}
         create table u (id int references t);\nALTER TABLE u DISABLE TRIGGER ALL;\nALTER TABLE u ENABLE TRIGGER ALL;
         CREATE PUBLICATION changes FOR ALL TABLES;\n-- @session a x2\nupdate t set n = n + 1;"
    );
    assert_eq!(check(&text, Database::Postgres, &untrusted()).await.verdict, Verdict::Holds);
}

const DEADLOCK: &str = "-- @session interest\nupdate t set n = n + 1;
    -- @session transfer retry 3\nbegin;\nupdate t set n = n - 10 where id = 2;\nupdate t set n = n + 10 where id = 1;\ncommit;
    -- @invariant interest was paid\nselect sum(n) = 2 from t";

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_first_waiter_of_a_deadlock_may_be_its_victim() {
    let text = format!("-- @setup\n{TABLE}\n{DEADLOCK}");
    let report = check(&text, Database::Postgres, &untrusted()).await;
    assert_eq!(report.verdict, Verdict::Broken);
    let script = Script::parse(&text, Some(Database::Postgres)).unwrap();
    let played = sql_check::play(&script, &options(), &report.choices).await.unwrap().interleaving;
    for steps in [report.counterexample, played.steps] {
        let failed = steps.iter().filter_map(|step| Some((&*step.session, &*step.error.as_ref()?.code)));
        assert_eq!(Vec::from_iter(failed), [("interest", "40P01")]);
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_deadlock_holds_if_both_sides_retry() {
    let text =
        format!("-- @setup\n{TABLE}\n{}", DEADLOCK.replace("@session interest", "@session interest retry 3"));
    let report = check(&text, Database::Postgres, &Options { exhaustive: true, ..options() }).await;
    assert_eq!((report.broken_runs, report.final_states.len()), (0, 1));
    assert!(report.errors.iter().any(|error| error.code == "40P01"));
}
