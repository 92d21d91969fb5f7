//! Tests the outbox relay whose cursor is a transaction ID, on PostgreSQL.

use std::time::Duration;

use model::journal::canon;
use model::journal::verdict::Ruling;
use model::spec::{Pace, Spec};
use sqlx::{Connection, PgConnection};

use crate::explanations::{check, counterexample, spec_at, wording};
use crate::harness::{open_lab, postgres_url, run, run_at, seeds, verdict};

const STRATEGY: &str = "outbox-transaction-id";

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fixes_a_row_that_the_last_id_skips() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let entries = run(&lab, counterexample(&catalog, "outbox-last-id", "no-event-lost", "postgres")).await;
    let fix = spec_at(&check("the last ID", &entries, &catalog).next[0].address, &catalog).expect("a run");
    assert_eq!(fix.strategy, STRATEGY);
    let fixed = run(&lab, Spec { pace: Pace::Instant, ..fix }).await;
    assert!(verdict(&fixed).holds(), "{:?}", verdict(&fixed));
    let mut statements = fixed.iter().flat_map(|entry| &entry.sql);
    assert!(!statements.any(|sql| sql.text.starts_with("update outbox")), "no row is marked");
    insta::assert_snapshot!(wording(&check("the fix", &fixed, &catalog)));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn swapped_events_are_explained_by_their_transaction_ids() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let entries = run(&lab, counterexample(&catalog, STRATEGY, "order-kept-per-key", "postgres")).await;
    insta::assert_snapshot!(wording(&check("swapped", &entries, &catalog)));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn outside_transaction_only_delays_the_run() {
    /// Far longer than the run takes alone.
    const OPEN_FOR: Duration = Duration::from_secs(2);
    let (lab, _folder) = open_lab().await;
    let address = format!("/labs/outbox?strategy={STRATEGY}&services=2&engine.store=postgres");
    let alone = run_at(&lab, &address).await;
    let mut other = PgConnection::connect(&postgres_url()).await.expect("a connection");
    sqlx::raw_sql("begin; select pg_current_xact_id()").execute(&mut other).await.expect("a transaction");
    let mut delayed = std::pin::pin!(run_at(&lab, &address));
    assert!(tokio::time::timeout(OPEN_FOR, &mut delayed).await.is_err(), "the run did not wait");
    sqlx::raw_sql("commit").execute(&mut other).await.expect("a commit");
    assert_eq!(canon::first_difference(&alone, &delayed.await), None);
    assert!(verdict(&alone).holds());
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn no_row_is_skipped_in_live_runs() {
    let (lab, _folder) = open_lab().await;
    for seed in seeds(1, 10) {
        let address = format!(
            "/labs/outbox?strategy={STRATEGY}&services=6&orders=8&changes=1&schedule=live&engine.store=postgres&seed={seed}"
        );
        let entries = run_at(&lab, &address).await;
        for invariant in ["no-event-lost", "outbox-drained"] {
            let judgement = verdict(&entries).on(invariant).expect("it is judged");
            assert_eq!(judgement.ruling, Ruling::Holds, "seed {seed}: {judgement:?}");
        }
    }
}
