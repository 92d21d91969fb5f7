//! Runs repairs and advice as a reader would copy them, without the shop around them, in every interleaving.

use std::time::Duration;

use model::shop::AnomalyKind;
use sql_check::{Database, Options, Script, Verdict};

use crate::harness::postgres_url;

/// The columns of the shop's tables that the repairs use.
const TABLES: &str = "
create table stock (product text primary key, amount int, returned int, version int);
create table orders (id int primary key, product text, status text, version int);
create table order_view (order_id int primary key, status text, version int);
create table buffer (order_id int, version int);
create table shipments (order_id int);
create table compensations (order_id int, product text, event text);
create table inbox (id text primary key, handled_by text, handled_us int);
create table outbox (id text primary key, key text, revision int, status text, state text,
  claimed_by text, until_us int);";

async fn assert_verdict(text: &str, database: Database, expected: Verdict) {
    let options = Options {
        postgres: (database == Database::Postgres).then(postgres_url),
        statement_timeout: Duration::from_secs(30),
        ..Options::default()
    };
    let parsed = Script::parse(text, Some(database)).expect("a script");
    let report = sql_check::check(&parsed, &options, |_| ()).await.expect("a report").report;
    assert_eq!(report.verdict, expected, "{text}\n{report:#?}");
}

/// The transaction that repairs order 1.
fn repair(kind: AnomalyKind) -> String {
    let statements = kind.remedy().expect("a repair").statements.join(";\n");
    format!("begin;\n{statements};\ncommit;").replace(":keys", "1").replace(":order_id", "1")
}

async fn publish_a_row_that_says_sent(database: Database) {
    let repair = repair(AnomalyKind::LostEvents);
    let relay = "update outbox set state = 'sent', publishes = publishes + 1 where state = 'waits';";
    let text = format!(
        "-- @setup{TABLES}
insert into orders values (1, 'mug', 'shipped', 3);
insert into order_view values (1, 'paid', 2);
insert into outbox values ('order-1.2', 'order-1', 2, 'paid', 'sent', '', 0),
  ('order-1.3', 'order-1', 3, 'shipped', 'sent', '', 0);
alter table outbox add publishes int default 0;
-- @session operator x2
{repair}
{relay}
-- @invariant only the lost event is published, and only once
select sum(publishes) = 1 and min(id) = 'order-1.3' from outbox where publishes > 0;"
    );
    assert_verdict(&text, database, Verdict::Holds).await;
}

#[tokio::test]
async fn a_row_that_wrongly_says_sent_is_published_once_on_sqlite() {
    publish_a_row_that_says_sent(Database::Sqlite).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_row_that_wrongly_says_sent_is_published_once_on_postgres() {
    publish_a_row_that_says_sent(Database::Postgres).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn two_repairs_return_one_unit_even_with_an_outdated_product_variable() {
    let [first, second] =
        ["'mug'", "'lamp'"].map(|product| repair(AnomalyKind::StrandedUnits).replace(":'product'", product));
    let text = format!(
        "-- @setup{TABLES}
insert into stock values ('mug', 9, 0, 1), ('lamp', 10, 0, 0);
insert into orders values (1, 'mug', 'cancelled', 2);
insert into inbox values ('order-1.2', 'consumer', 0);
-- @session first
{first}
-- @session second
{second}
-- @invariant the unit is returned once
select amount = 10 and (select count(*) from compensations) = 1 from stock where product = 'mug';"
    );
    assert_verdict(&text, Database::Postgres, Verdict::Holds).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_rebuild_needs_the_condition_that_its_text_names() {
    let repair = repair(AnomalyKind::StaleViews);
    assert!(repair.contains("-- Stop the consumers"));
    // "paid" is lost, and "shipped" arrives. The consumer looks at the buffer again after its commit.
    let consumer = "insert into buffer select 1, 3 from order_view where version < 2;
delete from buffer where version <= (select version + 1 from order_view);";
    // The advisory lock stands for stopping the consumer.
    let in_turn = ["select pg_advisory_lock(1);", "select pg_advisory_unlock(1);"];
    for ([lock, unlock], expected) in [(["", ""], Verdict::Broken), (in_turn, Verdict::Holds)] {
        let text = format!(
            "-- @setup{TABLES}
insert into orders values (1, 'mug', 'shipped', 3);
insert into order_view values (1, 'placed', 1);
-- @session operator
{lock}
{repair}
{unlock}
-- @session consumer
{lock}
{consumer}
{unlock}
-- @invariant no event waits for a version that the view has passed
select count(*) = 0 from buffer b join order_view v using (order_id) where b.version <= v.version;"
        );
        assert_verdict(&text, Database::Postgres, expected).await;
    }
}

/// The advice on write skew in the path's summary and in the recipe `row-locks`.
#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_lock_on_the_parent_is_enough_only_at_read_committed() {
    let (lock, update) = ("select id from parent for update", "update parent set version = version + 1");
    for (guard, level, expected) in [
        (lock, "read committed", Verdict::Holds),
        (lock, "repeatable read", Verdict::Broken),
        (update, "read committed", Verdict::Holds),
        (update, "repeatable read", Verdict::Holds),
    ] {
        let text = format!(
            "-- @setup
create table parent (id int primary key, version int);
create table child (parent_id int references parent);
insert into parent values (1, 0);
-- @session writer x2 retry 2
begin isolation level {level};
{guard};
insert into child select 1 where not exists (select 1 from child);
commit;
-- @invariant the parent has one child
select count(*) = 1 from child;"
        );
        assert_verdict(&text, Database::Postgres, expected).await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn an_order_that_is_cancelled_during_its_repair_returns_one_unit() {
    let repair = repair(AnomalyKind::StrandedUnits);
    let text = format!(
        "-- @setup{TABLES}
insert into stock values ('mug', 9, 0, 1);
insert into orders values (1, 'mug', 'placed', 1);
-- @session operator
{repair}
-- @session shop
update orders set status = 'cancelled', version = 2;
begin;
insert into inbox values ('order-1.2', 'consumer', 0) on conflict (id) do nothing;
\\if :ROW_COUNT = 1
update stock set amount = amount + 1, version = version + 1;
insert into compensations values (1, 'mug', 'order-1.2');
\\endif
commit;
-- @invariant the unit is returned once
select amount = 10 from stock;"
    );
    assert_verdict(&text, Database::Postgres, Verdict::Holds).await;
}
