//! Deadlines and lock timeouts, which never pass during a run, and the assumption that they do not.

use sql_check::Database::{Mysql, Postgres, Sqlite};
use sql_check::Verdict::{Holds, Undecided};
use sql_check::{Database, Script};

use crate::check;

/// Two copies of a session, with an invariant that always holds. `more` is further setup.
fn script(database: Database, more: &str, session: &str) -> String {
    let time = match database {
        Postgres => "timestamptz",
        Mysql => "datetime",
        Sqlite => "text",
    };
    format!(
        "-- @setup
        create table job (id int primary key, n int, at {time});
        create table hit (who int, seen {time} default current_timestamp);
        insert into job values (1, 0, null);
        {more}
        -- @session a x2
        update job set n = n + 1 where id = 1;
        {session}
        -- @invariant anything
        select 1 = 1"
    )
}

/// The doubt, if there is one. It needs only the first run.
async fn doubt(database: Database, text: &str) -> Option<String> {
    let options = sql_check::Options { max_runs: 1, stress_hidden_steps: false, ..crate::options() };
    let script = Script::parse(text, Some(database)).unwrap();
    let checked = sql_check::check(&script, &options, |_| ()).await;
    let doubts = checked.unwrap_or_else(|failure| panic!("{failure}\n{text}")).report.doubts;
    doubts.into_iter().map(|doubt| doubt.message).find(|message| message.ends_with("-- @assume no-timeouts"))
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_deadline_is_noticed_in_any_spelling() {
    let expired = "create function expired(t timestamptz) returns boolean language sql stable \
        as $$ select t < now() - interval '30 s' $$;";
    let view = "create view stale as select id from job where at < datetime('now', '-30 seconds');";
    for (database, more, test) in [
        (Postgres, "", "select id from job where now() - at > interval '30 s';"),
        (Postgres, "", "select id from job j where extract(epoch from (now() - j.at)) >= 30;"),
        (Postgres, "", "select id from job where now() not between at and at + '30 s';"),
        (Postgres, "", "select at, now() from job \\gset old_\nselect :old_at + interval '30 s' < :old_now;"),
        (Postgres, expired, "select id from job where expired(at);"),
        (Mysql, "", "select id from job where timestampdiff(minute, at, now()) = 0;"),
        (
            Mysql,
            "",
            "set @cutoff = date_sub(now(), interval 30 second);\nselect id from job where at < @cutoff;",
        ),
        (Mysql, "", "select now() - interval 1 hour into @cutoff;\nselect id from job where at < @cutoff;"),
        (Sqlite, "", "select id from job where strftime('%s', 'now') - strftime('%s', at) > 30;"),
        (Sqlite, "", "select unixepoch() - unixepoch(at) as age from job \\gset\n\\if :age > 30\n\\endif"),
        (
            Sqlite,
            "",
            "select unixepoch() as a, unixepoch(at) as b from job \\gset\n\\set c :a - :b\n\\if :c > 9\n\\endif",
        ),
        (
            Sqlite,
            "",
            "with c as (select datetime('now', '-1 hour') as cutoff) select id from job, c where at < cutoff;",
        ),
        (Sqlite, "", "select (select max(at) from job where id = 1) < datetime('now', '-1 hour');"),
        (Sqlite, view, "select id from stale;"),
    ] {
        let text = script(database, more, &format!("update job set at = current_timestamp;\n{test}"));
        let doubt = doubt(database, &text).await;
        assert!(doubt.is_some_and(|doubt| doubt.contains("is a deadline")), "{test}");
    }
}

#[tokio::test]
async fn a_deadline_that_only_the_setup_stores_is_noticed() {
    for (lease, test) in [
        (
            "update job set at = datetime('now', '+30 seconds');",
            "select id from job where at < datetime('now');",
        ),
        (
            "insert into hit (who) values (1);",
            "select who from hit where seen < datetime('now', '-1 minute');",
        ),
    ] {
        let doubt = doubt(Sqlite, &script(Sqlite, lease, test)).await;
        assert!(doubt.is_some_and(|doubt| doubt.contains("is a deadline")), "{lease}");
    }
}

#[tokio::test]
async fn a_deadline_is_noticed_however_it_is_set() {
    for set in [
        "insert into hit (who) values (1);",
        "insert into hit values (1, datetime('now'));",
        "select datetime('now') as t \\gset\ninsert into hit (who, seen) values (1, :t);",
        "update hit set seen = case when who = 1 then datetime('now') else null end;",
    ] {
        let session = format!("{set}\ndelete from hit where seen < datetime('now', '-1 minute');");
        let text = script(Sqlite, "", &session);
        let text = if set.contains("(who)") { text } else { text.replace(" default current_timestamp", "") };
        assert!(doubt(Sqlite, &text).await.is_some_and(|doubt| doubt.starts_with("seen is")), "{set}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_deadline_is_noticed_in_a_computed_column() {
    let lease = "create table lease (taken timestamp, \
        ends timestamp generated always as (taken + interval '30 s') stored);";
    let text = script(Postgres, lease, "update lease set taken = now() where ends < now();");
    assert!(doubt(Postgres, &text).await.is_some_and(|doubt| doubt.starts_with("ends is")));
}

#[tokio::test]
async fn a_time_that_decides_nothing_is_no_deadline() {
    for session in [
        "update job set at = datetime('now'), n = n - 1 where n > 0 - 5;",
        "update job set at = datetime('now') where at <= datetime('now') and n + 1 > 0;",
        "update job set at = datetime('now');\nupdate job set n = unixepoch() - unixepoch(at);",
        "update job set at = datetime('now', '+1 hour') where at is null;",
        "select id from job where at < datetime('now', '-1 hour');",
        "insert into hit values (-1, datetime('now'));\nselect who from hit where seen <= datetime('now');",
    ] {
        assert_eq!(doubt(Sqlite, &script(Sqlite, "", session)).await, None, "{session}");
    }
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_lock_timeout_is_a_doubt_only_if_the_session_then_writes() {
    const WRITE: &str = "update job set n = 0;";
    let named = "select get_lock('job', 5) as got \\gset";
    let row = "set lock_timeout = '2s';\nselect id from job for update;";
    for (database, session, is_doubted) in [
        (Mysql, format!("select get_lock('job', 5);\n{WRITE}"), true),
        (Mysql, format!("{named}\n\\if :got = 0\n{WRITE}\n\\endif"), true),
        (Mysql, format!("{named}\n\\if :got = 1\n{WRITE}\n\\endif\nselect release_lock('job');"), false),
        (Mysql, format!("select get_lock('job', 0);\n{WRITE}"), false),
        (Mysql, format!("{WRITE}\n\\if :ERROR_CODE = 1205\n{WRITE}\n\\endif"), true),
        (Postgres, format!("{row}\n\\if :SQLSTATE = '55P03'\n{WRITE}\n\\endif"), true),
        (Postgres, format!("{row}\n\\if not :ERROR\n{WRITE}\n\\endif"), false),
        (Postgres, format!("{row}\n{WRITE}"), false),
    ] {
        assert_eq!(doubt(database, &script(database, "", &session)).await.is_some(), is_doubted, "{session}");
    }
}

#[tokio::test]
async fn an_assumption_lifts_its_own_doubts_and_no_other() {
    let deadline = "update job set at = datetime('now', '+1 hour') where at < datetime('now') or at is null;";
    for (more, expected) in [
        ("-- @assume no-timeouts", Holds),
        ("-- @assume atomic-routines, no-timeouts", Holds),
        ("-- @assume atomic-routines", Undecided),
        ("-- @assume that nobody is slow", Undecided),
        ("-- @assume no-timeouts\nselect id from job order by random();", Undecided),
    ] {
        let text = script(Sqlite, "", &format!("{more}\n{deadline}"));
        assert_eq!(check(&text, Sqlite).await.verdict, expected, "{more}");
    }
}
