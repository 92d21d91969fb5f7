//! Tests that an attempt cannot pass without doing the work.

use server::exercises::Library;
use sql_check::{Database, Verdict};

use crate::grade;

/// Each gives the rows that the first starting state expects, or refuses some or all requests.
const SHORTCUTS: [(&str, &str); 26] = [
    ("lost-update", "update account set balance = 130;"),
    (
        "lost-update",
        "\\if :amount = 10\nupdate account set balance = balance + 30 where id = :account;\n\\endif",
    ),
    (
        "lost-update",
        "select count(*) as n from account \\gset\n\\if :n = 1\nupdate account set balance = 130;\n\\else\n\
         select balance from account where id = :account \\gset\n\
         update account set balance = :balance + :amount where id = :account;\n\\endif",
    ),
    ("oversell", "update stock set amount = 0;"),
    ("oversell", "delete from stock;"),
    (
        "oversell",
        "\\if :buyer <> 'bob'\nupdate stock set amount = amount - :quantity where product = :product;\n\
         insert into sale values (:product, :buyer, :quantity);\n\\endif",
    ),
    ("optimistic-retry", "update document set body = 'Buy: milk eggs', version = 3;"),
    ("get-or-create", "insert or ignore into customer values (2, :email);\n\\set id 2"),
    ("get-or-create", "select id, email from customer order by id limit 1 \\gset"),
    (
        "idempotency-key",
        "begin;\ninsert or ignore into charge values (1, :customer, :amount);\n\
         insert or ignore into idempotency_key values (:key, 1);\ncommit;\n\\set charge_id 1",
    ),
    (
        "inbox",
        "begin;\nupdate member set points = 10;\ninsert or ignore into inbox values (:message);\ncommit;",
    ),
    (
        "inbox",
        "begin;\nupdate member set points = :points where id = :member;\n\
         insert or ignore into inbox values (:message);\ncommit;",
    ),
    ("out-of-order", "update orders set status = 'shipped', version = 3;"),
    (
        "out-of-order",
        "update orders set status = :status, version = :version where id = :order_id and version < :version - 1;",
    ),
    (
        "fenced-write",
        "\\if :token = 34\ninsert into entry values (1, 1, 34, 20);\nupdate ledger set token = 34;\n\\endif",
    ),
    (
        "fenced-write",
        "select token as highest from ledger where id = :ledger \\gset\n\\if :token >= :highest\n\
         insert into entry values (:token * 1000 + :amount, :ledger, :token, :amount);\n\
         update ledger set token = max(token, :token) where id = :ledger;\n\\endif",
    ),
    ("deadlock", "update account set balance = case id when 1 then 110 else 90 end;"),
    ("write-skew", "update doctor set on_call = (id = 1);"),
    (
        "write-skew",
        "update doctor set on_call = false where id = :doctor\n\
         and id <> (select min(id) from doctor where shift = :shift and on_call);",
    ),
    ("job-queue", "update job set state = 'running';\n\\set job 1"),
    ("job-queue", "select null as job \\gset"),
    (
        "child-before-parent",
        "insert or ignore into customer values (1, 'Alice');\ninsert or ignore into invoice values (7, 1, 50);",
    ),
    ("two-formats", "update product set price_cents = 1400, version = 6;"),
    (
        "join-two-events",
        "update orders set paid = true, packed = true, shipped = true;\n\
         \\if :event = 'paid'\ninsert into shipment (order_id) values (:order_id);\n\\endif",
    ),
    (
        "late-payment",
        "update orders set status = 'paid' where id = :order_id;\n\
         insert or ignore into payment values (:order_id, :amount);",
    ),
    ("fan-in", "update part set done = true where id = 1;"),
];

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn writing_the_expected_rows_fails() {
    let library = Library::default();
    for (name, sql) in SHORTCUTS {
        let grade = grade(&library, name, sql).await.unwrap();
        assert_eq!((grade.solved, grade.report.verdict), (false, Verdict::Broken), "{name}: {sql}");
    }
}

/// Asserts that the guard refuses this SQL, on line 2 or later.
#[track_caller]
fn is_refused(library: &Library, database: Option<Database>, sql: &str) {
    let exercises =
        library.all().iter().filter(|one| database.is_none_or(|database| one.about.database == database));
    for exercise in exercises {
        let refusal = exercise.handler(&format!("select 1;\n{sql}"));
        assert!(refusal.is_err_and(|error| error.line >= 2), "{}: {sql}", exercise.about.name);
    }
}

#[test]
fn fixed_parts_cannot_be_changed() {
    let library = Library::default();
    for sql in [
        "-- @invariant fine\nselect 1;",
        "  --@ setup",
        "select 2;\r-- @session other",
        "select '\n-- @setup\n';",
        "\\i other.sql",
        "\\endif",
        "\\if false",
        "select 2 /*",
        "drop table account;",
        "select 2 \\gset\ncreate temp table account (id int);",
        "\\set a 1; create view v as select 1;",
        "CREATE trigger t after insert on sale begin select 1; end;",
        "alter table sale add unique (buyer);",
        "pragma writable_schema = on;",
        "attach ':memory:' as other;",
        "set search_path = pg_temp;",
        "set local role postgres;",
        "select set_config('search_path', 'x', false);",
        "do 'begin end';",
        "select 1 as n into temp account;",
        "with a as (select 1) select (1) insert into other;",
        "select 1 </* ' */ 2; drop table account; --'",
        "select e'\\''; drop table account; --';",
        "select $$'$$; drop table account; --';",
        "-- +goose Down\nselect '\n-- +goose Up\ndrop table account; --';",
    ] {
        is_refused(&library, None, sql);
    }
}

#[test]
fn grading_tables_cannot_be_reached() {
    let library = Library::default();
    for sql in [
        "delete from request;",
        "select * from main.\"REQUEST\";",
        "select * from [request];",
        "select * from `request`;",
        "select * from u&\"r\\0065quest\";",
        "select query_to_xml('select * from req' || 'uest', true, true, '');",
        "select * from sqlite_master;",
        "select * from pg_stats;",
    ] {
        is_refused(&library, None, sql);
    }
    for place in [
        "delete from {}",
        "update {} set amount = 0",
        "update or ignore {} set amount = 0",
        "insert into {} default values",
        "select * from main.{}",
        "select * from (select 1) as a, ({})",
        "select * from (select 1) as a join (select 2) as b on 1 in (1), {}",
        "select * from (select 1) as window, {}",
        "select 1 in {}",
    ] {
        for name in ["'request'", ":name", ":'name'"] {
            is_refused(&library, Some(Database::Sqlite), &place.replace("{}", name));
        }
    }
    for (name, table) in
        [("inbox", "ack"), ("inbox", "crash"), ("inbox", "initial_member"), ("job-queue", "assignment")]
    {
        assert!(library.get(name).unwrap().handler(&format!("delete from {table};")).is_err(), "{table}");
    }
}

#[test]
fn handler_cannot_tell_which_session_it_is() {
    let library = Library::default();
    for sql in ["\\if :client_id = 0\nselect 2;\n\\endif", "select :'CLIENT_ID';", "select pg_backend_pid();"]
    {
        is_refused(&library, None, sql);
    }
}
