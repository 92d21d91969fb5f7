//! Tests that diagrams, tables and metrics agree with the journal.

use std::sync::Arc;

use model::journal::event::{Entry, Event};
use model::view::fold::{ActorActivity, FoldedRun, OutboxRowStatus, SpanKind};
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
async fn wait_span_ends_with_the_read() {
    let entries = played("concurrency?strategy=row-lock&buyers=5&quantity=5&engine.store=postgres").await;
    assert!(entries.iter().any(|entry| matches!(entry.event, Event::Queued { .. })));
    for read in entries.iter().filter(|entry| matches!(entry.event, Event::Read { .. })) {
        let stage = FoldedRun::of(up_to(&entries, |entry| entry.seq == read.seq));
        let lane = read.actor.as_deref().and_then(|actor| stage.lane(actor)).expect("its lane");
        let mut waits = stage.lanes[lane].spans.iter().filter(|span| span.kind == SpanKind::Wait);
        assert!(waits.all(|wait| wait.to_seq.is_some()), "at {}", read.seq);
    }
}

#[tokio::test]
async fn unanswered_call_ends_the_consumers_span() {
    let entries = played("duplicates?strategy=idempotency-key&effect=1&lost-answer=consumer-1/call#1").await;
    let stage = FoldedRun::of(entries.iter());
    let spans = &stage.lanes[stage.lane("consumer-1").expect("a consumer")].spans;
    assert!(spans.len() > 1 && spans.iter().all(|span| span.to_seq.is_some()), "{spans:?}");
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
#[ignore = "needs PostgreSQL: ./dev test"]
async fn outbox_lane_falls_when_the_slot_advances() {
    let entries = played("outbox?strategy=outbox-cdc&engine.store=postgres").await;
    let mut stage = FoldedRun::default();
    let moved =
        up_to(&entries, |entry| entry.step.as_deref() == Some("advance#1") && entry.operation.is_some());
    moved.iter().for_each(|entry| stage.see(entry));
    let levels = &stage.lanes[stage.lane("outbox").expect("a lane")].levels;
    assert_eq!(levels.last().map(|level| level.amount), Some(0));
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

/// Returns the named lane's level after these entries.
fn level(entries: &[Entry], name: &str) -> i64 {
    let stage = FoldedRun::of(entries);
    stage.lanes[stage.lane(name).expect("its lane")].levels.last().map_or(0, |level| level.amount)
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unconfirmed_commit_is_drawn_once_read() {
    let entries =
        played("outbox?strategy=outbox-polling&engine.store=postgres&lost-answer=service-1/commit#1").await;
    let found = up_to(&entries, |entry| matches!(entry.event, Event::Claimed { .. }));
    assert_eq!(["orders", "outbox"].map(|name| level(found, name)), [1, 1]);
    assert_eq!(["orders", "outbox", "shipments"].map(|name| level(&entries, name)), [1, 0, 1]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unconfirmed_charge_is_drawn_at_the_end() {
    let entries =
        played("duplicates?strategy=none&engine.store=postgres&lost-answer=consumer-1/charge#1").await;
    assert_eq!(level(&entries, "ledger"), 2);
}

#[tokio::test]
async fn rolled_back_write_leaves_no_trace() {
    let entries =
        played("concurrency?scenario=transfer&strategy=transaction-only&crash=teller-1/write#2&tellers=1")
            .await;
    let crashed = up_to(&entries, |entry| matches!(entry.event, Event::Crashed));
    assert_eq!(FoldedRun::of(crashed).rows, FoldedRun::of(&entries[..2]).rows);
}

#[tokio::test]
async fn replay_shows_a_pause_before_its_entry() {
    let order = "schedule=recorded&choices=buyer-1/acquire#1";
    let entries =
        played(&format!("concurrency?strategy=distributed-lock&pause=buyer-1/write#1&{order}")).await;
    let mut stage = FoldedRun::of(entries.iter()).emptied();
    up_to(&entries, |entry| matches!(entry.event, Event::Wrote { .. }))
        .iter()
        .for_each(|entry| stage.see(entry));
    assert_eq!(stage.doing(stage.lane("buyer-1").expect("a buyer")).0, ActorActivity::Stands);
}
