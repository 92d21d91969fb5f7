//! Tests which commits a read conflicts with.

use super::fixture::{Script, analysis, change, table};
use crate::step::ids::{ChannelId, DatabaseId};

const ANN: &str = "1|ann@x|5|";
const BOB: &str = "2|bob@x|5|";
const UUID: &str = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";
const OTHER_UUID: &str = "b0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11";

/// Whether the statement conflicts with the commit of a transaction that inserted the row.
fn sees(sql: &str, parameters: &[&str], table: &str, row: &str) -> bool {
    let mut run = Script::default();
    run.sql(0, sql).with(parameters).sql(1, "select 1").wrote(table, "", row).sql(1, "commit");
    run.conflicts().contains(&(0, 2))
}

#[track_caller]
fn assert_tells_apart(sql: &str, parameters: &[&str], table: &str, matching: &str, other: &str) {
    assert!(sees(sql, parameters, table, matching), "misses its row: {sql}");
    assert!(!sees(sql, parameters, table, other), "sees another row: {sql}");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn queries_of_orms_conflict_only_with_their_rows() {
    let queries: [(&str, &[&str]); 14] = [
        // Django
        (r#"SELECT "account"."id", "account"."email" FROM "account" WHERE "account"."id" = 1 LIMIT 21"#, &[]),
        (
            r#"SELECT 1 AS "a" FROM "account" WHERE ("account"."email" = 'ann@x' AND NOT ("account"."id" = 7)) LIMIT 1"#,
            &[],
        ),
        (
            r#"SELECT "account"."id" FROM "account" WHERE "account"."id" IN (1, 3) ORDER BY "account"."id" ASC FOR NO KEY UPDATE OF "account""#,
            &[],
        ),
        (r#"UPDATE "account" SET "balance" = ("account"."balance" + -1) WHERE "account"."id" = 1"#, &[]),
        // Prisma
        (
            r#"SELECT "public"."account"."id" FROM "public"."account" WHERE ("public"."account"."email" = $1 AND 1=1) LIMIT $2 OFFSET $3 /* traceparent='00' */"#,
            &["ann@x", "1", "0"],
        ),
        (
            r#"UPDATE "public"."account" SET "balance" = ("public"."account"."balance" - $1) WHERE ("public"."account"."id" IN ($2) AND 1=1) RETURNING "public"."account"."id""#,
            &["2", "1"],
        ),
        // TypeORM
        (
            r#"SELECT DISTINCT "distinctAlias"."A_id" AS "ids_A_id" FROM (SELECT "A"."id" AS "A_id" FROM "account" "A" LEFT JOIN "invoice" "I" ON "I"."account_id"="A"."id" WHERE ( (("A"."id" = $1)) ) AND ( "A"."deleted_at" IS NULL )) "distinctAlias" ORDER BY "A_id" ASC LIMIT 1"#,
            &["1"],
        ),
        // SQLAlchemy
        (
            "SELECT account.id AS account_id \nFROM account \nWHERE account.email = $1::VARCHAR \n LIMIT $2::INTEGER",
            &["ann@x", "1"],
        ),
        (
            "SELECT count(*) AS count_1 FROM (SELECT account.id AS account_id FROM account WHERE $1::BIGINT = account.id) AS anon_1",
            &["1"],
        ),
        // Hibernate
        (
            "select a1_0.id,a1_0.email from account a1_0 where a1_0.id=$1 fetch first $2 rows only",
            &["1", "2"],
        ),
        ("select a1_0.id from account a1_0 where a1_0.id = any ($1) for no key update", &["{1,3}"]),
        // Knex
        (
            r#"select * from "account" where "id" = $1 or "email" = $2 limit $3 for update skip locked"#,
            &["1", "x", "1"],
        ),
        (r#"delete from "account" where ("id", "email") in (($1, $2), ($3, $4))"#, &["1", "ann@x", "2", "x"]),
        ("with own as (select * from account where id::text = any(array['1'])) select * from own", &[]),
    ];
    for (sql, parameters) in queries {
        assert_tells_apart(sql, parameters, "account", ANN, BOB);
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn equalities_carry_over_joins_and_into_subqueries() {
    for sql in [
        "select * from account a join invoice i on i.account_id = a.id where a.id = 1",
        "select * from account a left outer join invoice i on (a.id = i.account_id) where a.id in (1, 3)",
        "select * from account a, invoice where account_id = a.id and a.id = 1",
        "select * from account a where id = 1 and not exists (select from invoice where account_id = a.id)",
        "select (select count(*) from invoice i where i.account_id = a.id) from account a where id = 1",
        "select * from account t1 left join lateral (select coalesce(jsonb_agg(t2.id), '[]') as d from invoice t2 \
         where t1.id = t2.account_id) as x on true where t1.id = 1",
        "update account a set balance = 0 from invoice i where i.account_id = a.id and a.id = 1",
        "insert into counter select count(*) from invoice where account_id = 1",
    ] {
        assert_tells_apart(sql, &[], "invoice", "7|1|NEW", "7|2|NEW");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn conditions_that_do_not_restrict_a_table_are_not_applied_to_it() {
    for sql in [
        "select * from account a left join invoice i on i.account_id = a.id where i.id is null",
        "select * from invoice i left join account a on i.id = 1",
        "select * from account a right join invoice i on i.id = 1",
        "select * from account a full join invoice i using (id) where id = 1",
        "select * from invoice where id = 1 or status::text like 'N%'",
        "select * from invoice where not (id = 1)",
        "select * from invoice where id not in (1)",
        "select * from invoice where id <> any('{1}')",
        "select * from invoice where (id = 1) is not true",
        "select * from invoice where id = 1 union select * from invoice",
        "select * from invoice a, invoice b where a.id = 1",
        "select * from invoice x (account_id, id) where id = 2",
        "select * from (select * from invoice order by id limit 1) i where id = 1",
        "select * from account where id = 1 and exists (select from invoice where id > 0)",
        "select * from account a where a.id = 1 or exists (select from invoice where account_id = a.id)",
        "select (select count(*) from invoice) from invoice where id = 1",
        "select substring('a' from (select count(*)::int from invoice))",
        "with account as (select 2 id) select * from account a join invoice i on i.account_id = a.id",
        "merge into counter using invoice on false when not matched then do nothing",
        "table invoice",
        "select 'unclosed",
        "select * from created_later",
        "select dynamic('invoice')",
    ] {
        assert!(sees(sql, &[], "invoice", "7|2|NEW"), "{sql}");
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn values_are_compared_by_the_type_of_their_column() {
    let user = format!("{UUID}|Ann|t");
    let other = format!("{OTHER_UUID}|Bob|f");
    assert_tells_apart(
        r#"select from "User" where id = $1::uuid"#,
        &[&UUID.to_uppercase().replace('-', "")],
        "User",
        &user,
        &other,
    );
    assert_tells_apart(r#"select from "User" where active = $1"#, &["true"], "User", &user, &other);
    assert_tells_apart(r#"select from "User" where not active"#, &[], "User", &other, &user);
    assert_tells_apart(
        r#"select from "User" where name = any($1::text[])"#,
        &[r#"{"a,\"b",Ann}"#],
        "User",
        &user,
        &other,
    );
    assert_tells_apart("select from account where id = ' +01'", &[], "account", ANN, BOB);
    assert_tells_apart(
        "select from account where deleted_at is null",
        &[],
        "account",
        ANN,
        "2|b|5|2020-01-01",
    );
    assert_tells_apart("select from typed where code = 'a'", &[], "typed", "||a   ", "||b   ");
    let by_status = r#"select from invoice where status = CAST($1::text AS "public"."status")"#;
    assert_tells_apart(by_status, &["NEW"], "invoice", "1|1|NEW", "1|1|PAID");
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn values_in_doubt_match() {
    assert!(sees("select from typed where folded = 'ANN'", &[], "typed", "ann||"));
    assert!(sees("select from typed where amount = 1", &[], "typed", "|1.00|"));
    assert!(sees("select from account where id = 1.0", &[], "account", ANN));
    assert!(sees("select from account where id = $1", &[], "account", ANN));
    assert!(sees("select from account where email = $1", &["an…"], "account", ANN));
    assert!(sees("select from account where email = 'ann@x'", &[], "account", "1|an…|5|"));
    assert!(sees("select from account where email = $1::varchar(5)", &["ann@x.org"], "account", ANN));
    assert!(sees("select from account where email = $1::citext", &["ANN@X"], "account", ANN));
    assert!(sees("select from account where email::citext = 'ANN@X'", &[], "account", ANN));
    assert!(sees("select from account where email = '01'::int::text", &[], "account", "1|1|5|"));
    assert!(sees("select from account where id = 9", &[], "account", ""));
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn views_functions_policies_and_partitions_are_read_through() {
    assert!(sees("select from rich where id = 9", &[], "account", ANN));
    assert!(!sees("select from rich", &[], "counter", "1"));
    assert!(sees("select report()", &[], "counter", "1"));
    assert!(!sees("select report()", &[], "account", ANN));
    assert!(sees("select from secret", &[], "counter", "1"));
    assert_tells_apart("select from measure where day = 1", &[], "measure_1", "2|1", "1|2");

    let mut analysis = analysis(&[]);
    let oids = |names: &[&str]| Some(names.iter().map(|name| table(name).oid).collect());
    assert_eq!(
        analysis.tables_read(DatabaseId::FIRST, &"select from rich, measure".into()),
        oids(&["account", "measure", "measure_1"])
    );
    assert_eq!(analysis.tables_read(DatabaseId::FIRST, &"select dynamic('x')".into()), None);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_write_is_seen_only_at_its_commit_and_by_its_old_row_too() {
    for (end, expected) in [("commit", vec![(1, 2)]), ("rollback", vec![])] {
        let mut run = Script::default();
        run.sql(0, "update account set balance = 0 where id = 1").wrote("account", ANN, "1|ann@x|0|");
        run.sql(1, "select from account where balance = 5").sql(0, end);
        assert_eq!(run.conflicts(), expected);
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn a_snapshot_reads_at_its_first_step() {
    let mut run = Script::default();
    for sql in ["select 1", "select from account where id = 1"] {
        run.sql(0, sql).edit(|statement| {
            statement.has_snapshot = true;
            statement.sql = format!("begin isolation level repeatable read; {sql}");
        });
    }
    run.sql(1, "delete from account where id = 1").wrote("account", ANN, "").sql(1, "commit");
    assert_eq!(run.conflicts(), [(0, 3)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn serializable_transactions_conflict_by_table() {
    let mut run = Script::default();
    for (actor, row) in [(0, ANN), (1, BOB)] {
        run.sql(actor, "delete from account where id = $1").with(&[&row[..1]]).wrote("account", row, "");
        run.edit(|statement| statement.has_snapshot = true).sql(actor, "commit");
    }
    assert_eq!(run.conflicts(), [(0, 2), (0, 3), (1, 2), (1, 3)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn fetch_and_execute_do_what_their_definitions_say() {
    let mut run = Script::default();
    run.sql(0, "declare c no scroll cursor for select from account where id = $1 for update").with(&["1"]);
    run.sql(0, "fetch 10 from c")
        .sql(0, "execute own (2)")
        .sql(0, "execute own (1)")
        .sql(0, "execute unknown");
    run.sql(1, "delete from account where id = 1").wrote("account", ANN, "");
    let mut analysis = analysis(&[]);
    analysis.note_local(
        DatabaseId::FIRST,
        ChannelId::FIRST,
        &"prepare own (int) as select from account where id = $1 for update".into(),
    );
    assert_eq!(run.conflicts_in(&mut analysis), [(0, 5), (1, 5), (3, 5), (4, 5)]);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn temporary_tables_are_private() {
    let mut run = Script::default();
    for actor in 0..2 {
        run.sql(actor, "create temp table if not exists basket (n int)")
            .sql(actor, "insert into basket values (1)");
        run.sql(actor, "select * from basket").sql(actor, "commit");
    }
    assert_eq!(run.conflicts(), []);
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn an_explanation_needs_a_column_that_changed() {
    let update = change("account", ANN, "1|ann@x|0|");
    for (sql, expected) in [
        ("select balance from account where id = 1", true),
        ("select * from account where id = 1", true),
        ("select to_json(a) from account a where id = 1", true),
        ("select email, count(*) from account where id = 1 group by 1", false),
        ("select balance from account where id = 2", false),
    ] {
        assert_eq!(
            analysis(&[]).may_read(Script::default().sql(0, sql).statement(0), &update),
            expected,
            "{sql}"
        );
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn very_deep_and_very_long_statements_conflict_by_table() {
    let deep = format!("select from account where {}id = 9{}", "(".repeat(500), ")".repeat(500));
    let long = format!("select from account where id = 9{}", " or id = 9".repeat(4_000));
    assert!(sees(&deep, &[], "account", ANN));
    assert!(sees(&long, &[], "account", ANN));
}

/// Builds a run of two checkouts that each reread their own rows, and then update a shared counter.
fn checkouts(lines: usize) -> Script {
    let mut run = Script::default();
    for actor in 0..2 {
        let id = &(actor + 1).to_string();
        run.sql(actor, "insert into orders default values returning id").wrote("orders", "", id).returned(id);
        for line in (0..lines).map(|line| line.to_string()) {
            run.sql(actor, "select * from orders where id = $1").with(&[id]);
            run.sql(actor, "insert into line values ($1, $2)").with(&[id, &line]).wrote(
                "line",
                "",
                &format!("{id}|{line}"),
            );
            run.sql(actor, "select count(*) from line where order_id = $1").with(&[id]);
        }
        run.sql(actor, "update counter set n = n + 1")
            .wrote("counter", &actor.to_string(), id)
            .sql(actor, "commit");
    }
    run
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn requests_on_their_own_rows_conflict_only_on_the_shared_one() {
    for lines in [10, 332] {
        let run = checkouts(lines);
        let second = run.steps.len() - 2;
        let first = run.steps.len() / 2 - 2;
        let conflicts = run.conflicts_in(&mut analysis(&["select n = 2 from counter"]));
        assert_eq!(conflicts, [(first, second), (first, second + 1), (first + 1, second)]);
    }
}

#[test]
#[ignore = "needs PostgreSQL: ./dev test"]
fn reads_of_a_table_that_nobody_writes_conflict_with_nothing() {
    let mut run = Script::default();
    for actor in 0..2 {
        let next = &(actor + 1).to_string();
        run.sql(actor, r#"SELECT "settings"."column0" AS "settings_column0" FROM "settings" WHERE id = $1"#)
            .with(&["1"]);
        run.sql(actor, "select allocated from stock");
        run.sql(actor, "update stock set allocated = $1").with(&[next]).wrote(
            "stock",
            &actor.to_string(),
            next,
        );
        run.sql(actor, "commit");
    }
    assert_eq!(run.conflicts(), [(1, 7), (2, 6), (2, 7), (3, 5), (3, 6)]);
}
