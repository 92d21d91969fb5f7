//! A story names the reason that was at work, and what it offers next can be played.

use lab::event::Event;
use lab::spec::{Pace, Spec};
use lab::story::{Kind, Story};

use crate::harness::{open_lab, run, run_at, verdict};
use crate::stories::check;

/// The first buyer has the lease of three Raft nodes.
const RAFT: &str =
    "concurrency?strategy=distributed-lock&engine.locks=raft&schedule=recorded&choices=buyer-1/acquire#1";

/// Whether every invariant holds in the run at an address, and its story.
pub async fn told(address: &str) -> (bool, Story) {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, &format!("/labs/{address}")).await;
    (verdict(&entries).holds(), check(address, &entries, &lab.catalog()))
}

pub fn says(story: &Story, kind: Kind, words: &str) -> bool {
    story.why.iter().any(|sentence| sentence.kind == kind && sentence.text.contains(words))
}

#[tokio::test]
async fn a_standstill_that_is_shorter_than_a_lease_costs_none() {
    let (holds, story) = told(&format!("{RAFT}&lease_ms=2000&pause=buyer-1/write#1@50")).await;
    assert!(holds && !says(&story, Kind::Trouble, "run out"), "{:#?}", story.why);
}

#[tokio::test]
async fn the_lease_of_somebody_who_stands_still_goes_to_nobody_before_its_time() {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, &format!("/labs/{RAFT}&lease_ms=200&pause=buyer-1/write#1")).await;
    let next = entries.iter().find(|entry| matches!(entry.event, Event::LeaseGranted { token: 2, .. }));
    assert!(next.expect("a second lease").at_us >= 200_000 && verdict(&entries).is_broken());
}

#[tokio::test]
async fn a_write_after_a_cut_that_met_nobody_is_luck() {
    let (holds, story) = told(&format!("{RAFT}&cut-node=buyer-1/write#1")).await;
    assert!(holds && says(&story, Kind::Caveat, "had stopped hearing it"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_cut_is_compared_among_those_who_ask_the_lock_service() {
    let (holds, story) = told(&format!("{RAFT}&cut-node=buyer-1/read#1")).await;
    assert!(!holds && says(&story, Kind::Trouble, "buyer-2 was granted the next one"), "{:#?}", story.why);
    let compared = &story.next.last().expect("a comparison").address;
    assert!(compared.contains("cut-node=") && !compared.contains("unprotected"), "{compared}");
}

#[tokio::test]
async fn a_dead_holder_is_waited_for() {
    let (_, story) = told(&format!("{RAFT}&crash=buyer-1/write#1")).await;
    assert!(says(&story, Kind::Trouble, "it had to run out"), "{:#?}", story.why);
}

#[tokio::test]
async fn of_several_leases_that_ran_out_the_one_between_those_who_met_is_named() {
    let (_, story) =
        told("concurrency?strategy=distributed-lock&buyers=3&quantity=3&lease_ms=20&think_ms=100&seed=1")
            .await;
    assert!(says(&story, Kind::Cause, "buyer-2 read 3") && says(&story, Kind::Cause, "before buyer-3 wrote"));
    assert!(says(&story, Kind::Trouble, "The lease of buyer-3 had run out, and buyer-2"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_lock_outside_a_transaction_is_told_and_a_transaction_offered() {
    let (_, story) = told("concurrency?strategy=your-own&reading=1&seed=1&engine.store=postgres").await;
    assert!(says(&story, Kind::Cause, "a lock is gone with its statement"), "{:#?}", story.why);
    assert!(story.next[0].address.contains("strategy=your-own&transaction=transaction"), "{:?}", story.next);
}

#[tokio::test]
async fn an_empty_write_that_nobody_looked_at_is_no_protection_and_what_sqlite_alone_refuses_no_cure() {
    let (_, story) = told("concurrency?strategy=your-own&writing=1&seed=1").await;
    assert!(!says(&story, Kind::Protection, ""), "{:#?}", story.why);
    assert!(story.next[0].address.contains("no_row="), "{:?}", story.next);
}

#[tokio::test]
async fn a_request_that_was_carried_out_twice_is_told_with_the_crash_that_brought_it_again() {
    let (_, story) = told("concurrency?strategy=single-writer&buyers=3&quantity=3&crashes=20&seed=1").await;
    assert!(says(&story, Kind::Trouble, "before it had acknowledged the request"), "{:#?}", story.why);
}

#[tokio::test]
async fn an_order_in_two_partitions_is_told_with_what_put_it_there() {
    let (_, story) = told("messages?strategy=partitioned&steps=5&orders=3&wrong_key=50&seed=2").await;
    assert!(says(&story, Kind::Trouble, "under another key"), "{:#?}", story.why);
}

#[tokio::test]
async fn an_outage_that_hindered_nobody_is_not_blamed() {
    let stall = "database_ms=20&database_at_ms=100&database_manner=1&engine.store=postgres";
    let (holds, story) = told(&format!("duplicates?strategy=none&lost_acks=60&seed=1&{stall}")).await;
    assert!(!holds && !says(&story, Kind::Trouble, "database"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_short_standstill_is_not_blamed_for_the_lease_that_a_cut_took() {
    let (_, story) = told(&format!("{RAFT}&pause=buyer-1/read#1@1&cut-node=buyer-1/read#1")).await;
    assert!(
        says(&story, Kind::Trouble, "was cut off") && !says(&story, Kind::Trouble, "stood still"),
        "{:#?}",
        story.why
    );
}

#[tokio::test]
async fn a_crash_after_a_request_came_again_is_not_why_it_came() {
    let trouble = "partitions=1&rebalance=1&pause=consumer-1/ack#1&crash=consumer-1/ack#1&seed=1";
    let (holds, story) =
        told(&format!("concurrency?strategy=single-writer&buyers=1&quantity=3&{trouble}")).await;
    assert!(!holds && !says(&story, Kind::Trouble, "crashed after its write"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_consumer_that_joined_in_time_is_idle_for_another_reason() {
    let at = |ms: u64| {
        format!(
            "messages?strategy=partitioned&steps=5&seed=1&orders=2&consumers=2&partitions=8&joins_at_ms={ms}"
        )
    };
    assert!(says(&told(&at(10_000)).await.1, Kind::Trouble, "had not joined"));
    assert!(says(&told(&at(1)).await.1, Kind::Trouble, "no event's key led"));
}

#[tokio::test]
async fn who_wrote_first_and_committed_last_is_told_as_the_late_one() {
    let trouble = "handed_on=2&changes=2&consumers=2&lost_confirms=50&seed=3&engine.store=postgres";
    let (_, story) = told(&format!("whole?strategy=stage-by-stage&{trouble}")).await;
    assert!(says(&story, Kind::Cause, "acted upon order-1.changed-2, which is newer"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_dead_letter_that_came_back_too_late_is_told_as_a_choice_between_two_breaches() {
    let (_, story) =
        told("whole?strategy=every-stage&changes=1&poisoned=40&deliveries_max=2&redrive=1&seed=5").await;
    assert!(says(&story, Kind::Trouble, "out of order or left out"), "{story:#?}");
}

#[tokio::test]
async fn two_relays_that_took_one_row_are_both_named() {
    let (_, story) = told("outbox?strategy=outbox-polling&relays=2&keeps_inbox=0&seed=1").await;
    assert!(says(&story, Kind::Cause, "had taken the same row"), "{:#?}", story.why);
}

#[tokio::test]
async fn an_amount_that_is_set_twice_is_no_luck() {
    let (holds, story) = told("duplicates?strategy=natural&doubled=100").await;
    assert!(holds && says(&story, Kind::Protection, "to what it held already"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_commit_whose_answer_was_lost_has_its_place_in_the_order_of_events() {
    let trouble = "handed_on=2&changes=2&consumers=2&lost_confirms=50&seed=3&lost-answer=consumer-1/commit#3";
    let (_, story) = told(&format!("whole?strategy=stage-by-stage&engine.store=postgres&{trouble}")).await;
    assert!(says(&story, Kind::Cause, "acted upon order-1.changed-2, which is newer"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_look_at_the_view_that_kept_an_old_event_out_is_told() {
    let (holds, story) =
        told("messages?strategy=version-read-first&steps=3&consumers=1&late-message=order-1/event#1").await;
    assert!(holds && says(&story, Kind::Protection, "without a write"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_dirty_read_is_no_protection() {
    let (_, story) =
        told("concurrency?scenario=anomalies&strategy=read-uncommitted&anomaly=drawn&seed=9").await;
    assert!(!says(&story, Kind::Protection, "shown what had come"), "{:#?}", story.why);
}

#[tokio::test]
async fn an_event_whose_commit_had_no_answer_can_be_overtaken_too() {
    let trouble =
        "handed_on=2&changes=1&request=1&late-message=order-1/event#1&lost-answer=service-1/commit#2";
    let (_, story) = told(&format!("whole?strategy=stage-by-stage&engine.store=postgres&{trouble}")).await;
    assert!(
        says(&story, Kind::Cause, "only then did consumer-1 act upon order-1.placed"),
        "{:#?}",
        story.why
    );
}

#[tokio::test]
async fn a_look_that_lost_a_delta_is_no_protection() {
    let trouble = "steps=3&consumers=1&deltas=1&late-message=order-1/event#1";
    let (holds, story) = told(&format!("messages?strategy=version-read-first&{trouble}")).await;
    assert!(!holds && !says(&story, Kind::Protection, "without a write"), "{:#?}", story.why);
}

#[tokio::test]
async fn one_relay_that_passes_over_its_own_claim_is_told_so() {
    let address = "outbox?strategy=outbox-competing-leases&changes=3&schedule=seeded&seed=1";
    let (holds, story) = told(&format!("{address}&crash=relay/publish#1")).await;
    assert!(!holds && says(&story, Kind::Trouble, "holds against its own relay"), "{:#?}", story.why);
    let (holds, story) = told(&format!("{address}&poison=1")).await;
    assert!(!holds && !says(&story, Kind::Protection, "waited behind it"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_row_that_two_relays_sent_had_a_claim_that_ran_out() {
    let (holds, story) = told(
        "outbox?strategy=outbox-competing-leases&relays=2&keeps_inbox=0&pause=relay-1/publish#1&schedule=recorded\
         &choices=service-1/begin#1,service-1/order#1,service-1/outbox#1,service-1/commit#1,relay-1/claim#1",
    )
    .await;
    assert!(!holds && says(&story, Kind::Trouble, "it had run out when relay-2 claimed"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_relay_that_died_with_its_claim_is_not_blamed_for_it() {
    let address = "outbox?strategy=outbox-competing-leases&relays=2&keeps_inbox=0&lost_confirms=100";
    let (holds, story) =
        told(&format!("{address}&crash=relay-1/publish#1&lease_ms=40&schedule=seeded&seed=7")).await;
    assert!(!holds && !says(&story, Kind::Trouble, "nobody told"), "{:#?}", story.why);
}

#[tokio::test]
async fn what_every_witness_of_a_second_hop_or_of_an_early_event_shows_is_named() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for (premises, kind, words) in [
        ("a hop in between", Kind::Trouble, "by their step, not by their order"),
        ("further ahead than the buffer", Kind::Cause, "too far ahead for the buffer"),
        ("fewer attempts than", Kind::Cause, "for lack of its predecessor"),
    ] {
        let cells = catalog.strategies.iter().flat_map(|card| &card.promises);
        let cells = cells.filter(|cell| cell.engine == "sqlite" && cell.premises.contains(premises));
        let witnesses: Vec<_> = cells.filter_map(|cell| cell.witness.clone()).collect();
        assert!(!witnesses.is_empty(), "{premises}");
        for witness in witnesses {
            let entries = run(&lab, Spec { pace: Pace::Instant, ..witness }).await;
            let story = check(premises, &entries, &catalog);
            assert!(says(&story, kind, words), "{:#?}", story.why);
        }
    }
}

#[tokio::test]
async fn a_relay_that_is_killed_while_the_database_is_out_lives_its_time_again() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/outbox?strategy=outbox-polling&engine.store=postgres&schedule=seeded";
    let entries = run_at(&lab, &format!("{address}&relay_killed_ms=200&database_ms=2000")).await;
    let crashes = entries.iter().filter(|entry| entry.event == Event::Crashed).count();
    assert!(verdict(&entries).holds() && (1..=10).contains(&crashes), "{crashes} {:?}", verdict(&entries));
}

#[tokio::test]
async fn a_lost_update_is_offered_the_weakest_level_that_keeps_it_out() {
    let (holds, story) = told(
        "concurrency?scenario=anomalies&strategy=read-committed&anomaly=p4&engine.store=postgres\
         &schedule=recorded&choices=session-1/read#1,session-2/read#1",
    )
    .await;
    assert!(!holds && story.next[0].address.contains("strategy=repeatable-read"), "{:#?}", story.next);
}

#[tokio::test]
async fn every_knob_that_a_story_looks_at_is_one_of_some_scenario() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for name in lab::knobs::ALL {
        assert!(
            catalog.scenarios.iter().flat_map(|card| &card.knobs).any(|knob| knob.name == name),
            "{name}"
        );
    }
}

#[tokio::test]
async fn an_outage_made_no_step_fail_only_where_nobody_met_it() {
    for (lasts_ms, words) in [(1, "No step failed by it"), (20, "No invariant broke by it")] {
        let address = "outbox?strategy=publish-after-commit&schedule=seeded";
        let (holds, story) = told(&format!("{address}&outage_ms={lasts_ms}")).await;
        assert!(holds && says(&story, Kind::Trouble, words), "{:#?}", story.why);
    }
}

#[tokio::test]
async fn a_version_gate_gets_credit_for_a_correction_that_came_before_its_payment() {
    let address = "duplicates?strategy=version-gate&corrections=100&held_back=50&schedule=seeded";
    for (seed, came_early) in [(3, true), (2, false)] {
        let (holds, story) = told(&format!("{address}&payments=1&seed={seed}")).await;
        let is_told = says(&story, Kind::Protection, "payment-1.raised came before payment-1");
        assert!(holds && is_told == came_early, "{:#?}", story.why);
    }
}

#[tokio::test]
async fn the_classic_bad_luck_leaves_a_charge_at_the_provider() {
    let (_, story) = told("duplicates?strategy=idempotency-key&effect=1&schedule=seeded&seed=1").await;
    let classic = story.next.iter().find(|step| step.address.contains("crash=consumer-1/ack"));
    assert!(classic.is_some_and(|step| step.address.contains("effect=provider-call")), "{:?}", story.next);
}

#[tokio::test]
async fn an_outsider_is_named_where_the_strategy_is_known_to_break_otherwise() {
    let (_, story) =
        told("duplicates?strategy=memory-cache&outsider=1&lost_acks=50&schedule=seeded&seed=26").await;
    assert!(says(&story, Kind::Cause, "consumer-1 takes no part in the strategy"), "{:#?}", story.why);
}

#[tokio::test]
async fn the_outbox_gets_no_credit_for_a_crash_over_the_next_order() {
    let (holds, story) =
        told("outbox?strategy=outbox-polling&orders=2&schedule=seeded&crash=service-1/begin#2").await;
    assert!(holds && !says(&story, Kind::Protection, "lay in the outbox"), "{:#?}", story.why);
}

#[tokio::test]
async fn an_early_acknowledgement_is_no_cause_where_the_message_was_handled() {
    let skewed = "messages?strategy=newest-timestamp&clock_skew_ms=400&orders=2&deliveries_max=3";
    let (holds, story) = told(&format!("{skewed}&acknowledged=1&schedule=seeded&seed=9")).await;
    assert!(!holds && !says(&story, Kind::Cause, "acknowledged"), "{:#?}", story.why);
}

#[tokio::test]
async fn no_outsider_is_blamed_where_the_broker_alone_protects() {
    let (holds, story) = told("duplicates?strategy=broker-window&lost_acks=20&outsider=1&seed=85").await;
    assert!(!holds && !format!("{:?}{:?}", story.why, story.promise).contains("no part"), "{story:#?}");
}

#[tokio::test]
async fn a_memory_that_a_crash_wiped_is_told_beside_a_lost_acknowledgement() {
    let (_, story) = told("duplicates?strategy=memory-cache&lost_acks=50&crashes=30&seed=12").await;
    assert!(says(&story, Kind::Trouble, "its memory was gone"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_crash_loses_an_event_by_its_early_acknowledgement_and_a_cure_says_that_it_moves_that() {
    let address = "messages?strategy=version-ignore-stale&acknowledged=1&orders=3&crashes=50&seed=65";
    let (_, story) = told(address).await;
    assert!(says(&story, Kind::Cause, "acknowledged order-2.paid before"), "{:#?}", story.why);
    let buffer = story.next.iter().find(|step| step.title.starts_with("Version, buffer"));
    assert!(buffer.is_some_and(|step| step.title.contains("Acknowledged")), "{:#?}", story.next);
}

#[tokio::test]
async fn trouble_that_changes_nothing_for_a_cure_is_not_taken_away() {
    let (_, story) = told("concurrency?strategy=relative-update&buyers=3&pauses=30&seed=90").await;
    assert!(!story.next[0].address.contains("distributed-lock"), "{:#?}", story.next);
    let address = "outbox?strategy=outbox-last-id&keeps_inbox=0&orders=2&relay_killed_ms=20&engine.store=postgres&seed=49";
    let (_, story) = told(address).await;
    assert!(story.next[0].address.contains("relay_killed_ms=20"), "{:#?}", story.next);
}

#[tokio::test]
async fn an_event_that_nobody_applied_is_no_loss_for_a_reason_that_is_told() {
    let (_, story) = told("messages?strategy=version-buffer&deliveries_max=2&numbering=2&seed=1").await;
    assert!(story.promise.iter().any(|pledge| pledge.text.contains("dead letters")), "{:#?}", story.promise);
    let address =
        "messages?strategy=arrival-order&lost_messages=30&failures=20&poisoned=50&crashes=20&seed=54";
    let (_, story) = told(address).await;
    assert!(says(&story, Kind::Caveat, "Nobody ever applied"), "{:#?}", story.why);
}

#[tokio::test]
async fn a_double_change_of_a_double_order_is_told_with_its_requests() {
    let address =
        "whole?strategy=stage-by-stage&handed_on=2&customers=2&lost_acks=20&changes=3&crashes=20&seed=9";
    let (_, story) = told(address).await;
    assert!(says(&story, Kind::Cause, "customer-1 crashed"), "{:#?}", story.why);
}
