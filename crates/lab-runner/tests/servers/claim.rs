//! Tests that the outbox's claim statement keeps its LIMIT under stale planner statistics.

use model::journal::event::Value;
use serde_json::json;
use sqlx::{AssertSqlSafe, Connection, PgConnection};

use crate::harness::{open, run_holding};

/// The planner believes in 3 rows and there are 31, so it prefers a nested loop.
const STALE_OUTBOX: &str = "set plan_cache_mode to force_generic_plan; \
    create temporary table outbox (id text primary key, place bigint generated always as identity, key text not null, \
        state text not null default 'waits', claimed_by text not null default '', until_us bigint not null default 0); \
    create index on outbox (place) where state = 'waits'; \
    create index on outbox (key, place) where state = 'parked'; \
    insert into outbox (id, key) select 'a' || n, 'k' || n from generate_series(1, 3) n; \
    analyze outbox; \
    insert into outbox (id, key) select 'b' || n, 'k' || n from generate_series(1, 28) n";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_claim_of_four_rows_takes_four() {
    let url = test_support::POSTGRES.url();
    let (lab, _folder) = open(&url).await.expect("the lab opens");
    let fields = json!({
        "lab": "outbox", "strategy": "outbox-competing-leases", "engine": { "store": "postgres" },
        "schedule": { "kind": "seeded" }, "workload": { "services": 1, "orders": 1, "changes": 1, "relays": 1 },
    });
    let entries = run_holding(&lab, fields).await;
    let mut statements = entries.iter().flat_map(|entry| &entry.sql);
    let claim = statements.find(|sql| sql.text.starts_with("update outbox set claimed_by")).expect("a claim");

    let mut connection = PgConnection::connect(&url).await.expect("it connects");
    sqlx::raw_sql(STALE_OUTBOX).execute(&mut connection).await.expect("the table is filled");
    let mut query = sqlx::query(AssertSqlSafe(claim.text.to_string()));
    let (_limit, others) = claim.values.split_last().expect("parameters");
    for value in others {
        query = if let Value::Integer(number) = value { query.bind(*number) } else { query.bind("relay") };
    }
    assert_eq!(query.bind(4_i64).fetch_all(&mut connection).await.expect("it runs").len(), 4);
}
