//! Tests that the waits, the outbox, the tables and the metrics agree with the journal.

use std::sync::Arc;

use model::journal::event::{Entry, Event};
use model::view::fold::{FoldedRun, OutboxRowStatus};
use model::view::tables::Tables;

use crate::harness::{open_lab, run_at, verdict};

async fn played(address: &str) -> Arc<[Entry]> {
    let (lab, _folder) = open_lab().await;
    run_at(&lab, &format!("/labs/{address}")).await
}

/// Returns the entries up to and including the first that matches.
fn up_to(entries: &[Entry], is_it: impl Fn(&Entry) -> bool) -> &[Entry] {
    &entries[..=entries.iter().position(is_it).expect("such an entry")]
}

fn standings(entries: &[Entry]) -> Vec<OutboxRowStatus> {
    let outbox = FoldedRun::of(entries).outbox;
    outbox.rows().into_iter().map(|row| outbox.standing(row)).collect()
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn wait_ends_with_the_read() {
    let entries = played("concurrency?strategy=row-lock&buyers=5&quantity=5&engine.store=postgres").await;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Queued { .. })));
    for read in entries.iter().filter(|entry| matches!(entry.event, Event::Read { .. })) {
        let folded = FoldedRun::of(up_to(&entries, |entry| entry.seq == read.seq));
        assert_eq!(folded.waits.of(read.actor.as_deref().expect("a buyer")), None, "at {}", read.seq);
    }
}

#[tokio::test]
async fn unanswered_charge_counts_once_under_its_key() {
    let entries = played("duplicates?strategy=idempotency-key&effect=1&lost-answer=consumer-1/call#1").await;
    let unanswered = up_to(&entries, |entry| matches!(entry.event, Event::NoAnswer(_)));
    let answered = up_to(&entries, |entry| matches!(entry.event, Event::CallAnswered { .. }));
    assert_eq!([unanswered, answered, &entries].map(|entries| FoldedRun::of(entries).charges()), [1, 1, 1]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn uncommitted_marks_are_not_shown_as_sent() {
    let entries = played(
        "outbox?strategy=outbox-competing&relays=1&orders=2&mark_together=1&crash=relay/commit#2&engine.store=postgres",
    )
    .await;
    let crashed = up_to(&entries, |entry| matches!(entry.event, Event::Crashed));
    assert!(standings(crashed).contains(&OutboxRowStatus::Unmarked), "{:?}", standings(crashed));
    assert_eq!(standings(&entries), [OutboxRowStatus::Sent, OutboxRowStatus::Sent]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn logged_row_is_sent_once_the_slot_advances() {
    let entries = played("outbox?strategy=outbox-cdc&crash=relay/advance#1&engine.store=postgres").await;
    assert_eq!(
        standings(up_to(&entries, |entry| matches!(entry.event, Event::Crashed))),
        [OutboxRowStatus::Unmarked]
    );
    assert_eq!(standings(&entries), [OutboxRowStatus::Sent]);
}

#[tokio::test]
async fn repeated_sale_shows_before_the_final_read() {
    let entries =
        played("concurrency?strategy=single-writer&buyers=2&quantity=3&crash=consumer-1/ack#1").await;
    let (_, before) = up_to(&entries, |entry| matches!(entry.event, Event::FinalRead { .. }))
        .split_last()
        .expect("entries");
    let sales =
        |entries: &[Entry]| Tables::after(entries).rows.keys().filter(|row| row.table == "sales").count();
    assert_eq!((sales(before), sales(&entries)), (3, 3));
}

#[tokio::test]
async fn blocked_partition_costs_time() {
    let entries = played("messages?strategy=partitioned&poison=order-1/event#1").await;
    assert!(verdict(&entries).metrics.elapsed_us > 1_000_000);
}

#[tokio::test]
async fn rolled_back_id_is_not_counted() {
    let entries = played("duplicates?strategy=inbox&crash=consumer-1/commit#1").await;
    assert_eq!(verdict(&entries).metrics.remembered, 1);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unconfirmed_commit_shows_in_the_outbox_once_read() {
    let entries =
        played("outbox?strategy=outbox-polling&engine.store=postgres&lost-answer=service-1/commit#1").await;
    let found = up_to(&entries, |entry| matches!(entry.event, Event::Claimed { .. }));
    assert_eq!(FoldedRun::of(found).outbox.depth(), 1);
    assert_eq!(standings(&entries), [OutboxRowStatus::Sent]);
}
