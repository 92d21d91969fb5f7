//! Scripts without invariants, which are compared with their serial orders.

use sql_check::{Database, SERIAL_INVARIANT, Verdict, examples};

use crate::{check, with_table};

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn examples_without_their_invariants_keep_their_verdicts() {
    for name in [
        "lost-update",
        "lost-update-begin-immediate",
        "optimistic-locking-retry",
        "lost-update-read-committed",
        "lost-update-repeatable-read-mysql",
        "write-skew-repeatable-read",
        "write-skew-serializable",
    ] {
        let example = examples::find(name).unwrap();
        let report = check(example.text.split("-- @invariant").next().unwrap(), example.database).await;
        assert_eq!(report.verdict, example.expected, "{name}: {report:?}");
        assert!(report.notes.iter().any(|note| note.contains("Values that were read are not compared")));
        if let Some(ending) = report.ending {
            assert_eq!(report.broken_invariants, [SERIAL_INVARIANT]);
            assert_ne!(ending.serial.unwrap().expected, ending.tables);
        }
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn transactions_that_did_not_commit_are_in_no_serial_order() {
    let deadlock = examples::find("transfer-deadlock").unwrap().text.split("-- @invariant").next().unwrap();
    let report = check(deadlock, Database::Postgres).await;
    assert_eq!((report.verdict, report.errors[0].code.as_str()), (Verdict::Holds, "40P01"), "{report:?}");
    let gives_up = with_table(
        "w x2\nbegin;\nselect n from t where id = 1 \\gset\nupdate t set n = :n + 1 where id = 1 and n = :n;\n\
         \\if :ROW_COUNT = 0\nrollback;\n\\else\ncommit;\n\\endif",
    );
    assert_eq!(check(&gives_up, Database::Postgres).await.verdict, Verdict::Holds);
}

#[tokio::test]
async fn independent_transactions_of_one_session_may_be_apart() {
    let text = with_table(
        "a\nupdate t set n = n + 1;\nupdate t set n = n + 1;\n-- @session b\nupdate t set n = n * 10;",
    );
    assert_eq!(check(&text, Database::Sqlite).await.verdict, Verdict::Undecided);
    let assumed = format!("-- @assume independent-transactions\n{text}");
    assert_eq!(check(&assumed, Database::Sqlite).await.verdict, Verdict::Holds);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn columns_from_sequences_clocks_and_random_values_are_left_out_and_named() {
    let text = "-- @setup
        create table log (id serial primary key, at timestamptz default now(), token text, who int);
        -- @session a x2
        begin;
        insert into log (token, who) values (gen_random_uuid(), :client_id);
        insert into log (token, who) values (gen_random_uuid(), :client_id);
        commit;";
    let report = check(text, Database::Postgres).await;
    assert_eq!(report.verdict, Verdict::Holds, "{report:?}");
    assert_eq!(report.ignored_columns, ["log.at", "log.id", "log.token"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_lost_update_shows_in_a_column_whose_default_is_a_clock() {
    let text = "-- @setup
        create table plans (id int primary key, paid_until date not null default current_date);
        insert into plans values (1, '2030-01-01');
        -- @session a x2
        select paid_until from plans where id = 1 \\gset
        update plans set paid_until = :paid_until::date + 30 where id = 1;";
    assert_eq!(check(text, Database::Postgres).await.verdict, Verdict::Broken);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_number_that_is_derived_from_a_sequence_and_given_out_twice_shows() {
    let text = "-- @setup
        create table invoices (id serial primary key, number int);
        -- @session a x2
        begin;
        select coalesce(max(id), 0) + 1 as n from invoices \\gset
        insert into invoices (number) values (:n);
        commit;";
    assert_eq!(check(text, Database::Postgres).await.verdict, Verdict::Broken);
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn a_value_that_is_copied_and_then_overwritten_stays_together_with_the_write() {
    const RESET: &str = "update t set n = 0 where id = 1;";
    let read = "select n from t where id = 1 \\gset\nupdate total set n = n + :n;";
    for (database, flush, expected) in [
        (Database::Postgres, format!("{read}\n{RESET}"), Verdict::Broken),
        (
            Database::Mysql,
            format!("update total, t set total.n = t.n where id = 1;\n{RESET}"),
            Verdict::Broken,
        ),
        (
            Database::Mysql,
            format!("select n into @n from t where id = 1;\nupdate total set n = @n;\n{RESET}"),
            Verdict::Broken,
        ),
        (Database::Sqlite, format!("insert into total select n from pending;\n{RESET}"), Verdict::Broken),
        (Database::Sqlite, format!("update t set saved = n * 5;\n{RESET}"), Verdict::Broken),
        (Database::Sqlite, format!("{read}\nupdate t set n = n - :n where id = 1;"), Verdict::Holds),
        (Database::Sqlite, format!("begin immediate;\n{read}\n{RESET}\ncommit;"), Verdict::Holds),
        (Database::Sqlite, format!("{read}\nupdate t set saved = saved * 2;"), Verdict::Undecided),
    ] {
        let text = with_table(&format!(
            "hit\nupdate t set n = n + 1, saved = saved + 1 where id = 1;\n-- @session flush\n{flush}
            -- @setup
            alter table t add saved int default 1;
            create view pending as select n from t;
            create table total (n int);
            insert into total values (0);"
        ));
        assert_eq!(check(&text, database).await.verdict, expected, "{flush}");
    }
}

#[tokio::test]
async fn taking_the_newest_generated_key_never_holds() {
    for newest in [
        "select max(o.id) as id from orders o",
        "select id from orders o order by o.id desc limit 1",
        "select id from orders order by 1 desc limit 1",
        "select id from orders order by rowid desc limit 1",
    ] {
        let text = format!(
            "-- @setup
            create table orders (id integer primary key, customer int);
            create table line (orders int, customer int);
            -- @session buy x2
            insert into orders (customer) values (:client_id);
            {newest} \\gset
            insert into line values (:id, :client_id);"
        );
        assert_ne!(check(&text, Database::Sqlite).await.verdict, Verdict::Holds, "{newest}");
    }
}
