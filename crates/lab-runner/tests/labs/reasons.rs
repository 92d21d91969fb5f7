//! Tests that an explanation cites the reason that was at work, and that its suggested runs fit.

use model::explanation::{GuaranteeOutcome, SentenceKind};
use model::journal::event::Event;
use model::journal::verdict::Ruling;

use crate::citations::transcript::Transcript;
use crate::harness::{open_lab, run_at, verdict};

/// The first buyer holds a lease from three Raft nodes.
const RAFT: &str =
    "concurrency?strategy=distributed-lock&engine.locks=raft&schedule=recorded&choices=buyer-1/acquire#1";

#[tokio::test]
async fn short_pause_loses_no_lease() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) =
        explanations.at(&format!("{RAFT}&lease_ms=2000&pause=buyer-1/write#1@50")).await;
    assert!(holds && !explanation.cites(SentenceKind::Trouble, "lease-granted"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn paused_holder_keeps_its_lease_to_the_end() {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, &format!("/labs/{RAFT}&lease_ms=200&pause=buyer-1/write#1")).await;
    let next = entries.iter().find(|entry| matches!(entry.event, Event::LeaseGranted { token: 2, .. }));
    assert!(next.expect("a second lease").at_us >= 200_000 && verdict(&entries).is_broken());
}

#[tokio::test]
async fn harmless_write_after_a_cut_is_luck() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations.at(&format!("{RAFT}&cut-node=buyer-1/write#1")).await;
    assert!(holds && explanation.has(SentenceKind::Caveat), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn cut_is_compared_among_lease_strategies() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations.at(&format!("{RAFT}&cut-node=buyer-1/read#1")).await;
    assert!(!holds && explanation.cites(SentenceKind::Cause, "buyer-2, lease-granted"), "{explanation:?}");
    let compared = &explanation.next.last().expect("a comparison").address;
    assert!(compared.contains("cut-node=") && !compared.contains("unprotected"), "{compared}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn wait_for_a_crashed_holder_is_explained() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations.at(&format!("{RAFT}&crash=buyer-1/write#1")).await;
    assert!(explanation.has(SentenceKind::Trouble), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn decisive_expired_lease_is_cited() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations
        .at("concurrency?strategy=distributed-lock&buyers=3&quantity=3&lease_ms=20&think_ms=100&seed=1")
        .await;
    assert!(
        explanation.cites(SentenceKind::Cause, "buyer-2")
            && explanation.cites(SentenceKind::Cause, "buyer-3")
    );
    assert!(explanation.cites(SentenceKind::Cause, "buyer-3, buyer-2, lease-granted"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn lock_outside_a_transaction_is_explained() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("concurrency?strategy=your-own&reading=1&seed=1&engine.store=postgres").await;
    assert!(explanation.has(SentenceKind::Cause), "{explanation:?}");
    assert!(
        explanation.next[0].address.contains("strategy=your-own&transaction=transaction"),
        "{:?}",
        explanation.next
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn unchecked_row_count_is_no_protection() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations.at("concurrency?strategy=your-own&writing=1&seed=1").await;
    assert!(!explanation.has(SentenceKind::Protection), "{explanation:?}");
    assert!(explanation.next[0].address.contains("no_row="), "{:?}", explanation.next);
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn repeated_command_cites_its_crash() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("concurrency?strategy=single-writer&buyers=3&quantity=3&crashes=20&seed=1").await;
    assert!(explanation.cites(SentenceKind::Cause, "consumer-1 crashed, delivered"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn order_in_two_partitions_is_explained() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("messages?strategy=partitioned&steps=5&orders=3&wrong_key=50&seed=2").await;
    assert!(explanation.why[0].text.contains("different partitions"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn harmless_outage_is_not_blamed() {
    let mut explanations = Transcript::new().await;
    let stall = "database_ms=20&database_at_ms=100&database_manner=1&engine.store=postgres";
    let (holds, explanation) =
        explanations.at(&format!("duplicates?strategy=none&lost_acks=60&seed=1&{stall}")).await;
    assert!(!holds && !explanation.cites_anywhere("outage-began"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn short_pause_is_not_blamed_for_a_cut() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at(&format!("{RAFT}&pause=buyer-1/read#1@1&cut-node=buyer-1/read#1")).await;
    assert!(
        explanation.cites(SentenceKind::Cause, "outage-began") && !explanation.cites_anywhere("paused"),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn crash_after_redelivery_is_not_its_cause() {
    let mut explanations = Transcript::new().await;
    let faults = "partitions=1&rebalance=1&pause=consumer-1/ack#1&crash=consumer-1/ack#1&seed=1";
    let (holds, explanation) =
        explanations.at(&format!("concurrency?strategy=single-writer&buyers=1&quantity=3&{faults}")).await;
    assert!(!holds, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn idle_consumer_is_not_blamed_on_its_join() {
    let mut explanations = Transcript::new().await;
    let at = |ms: u64| {
        format!(
            "messages?strategy=partitioned&steps=5&seed=1&orders=2&consumers=2&partitions=8&joins_at_ms={ms}"
        )
    };
    explanations.check(&at(10_000), SentenceKind::Trouble, "").await;
    explanations.check(&at(1), SentenceKind::Trouble, "").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn last_committer_is_the_late_writer() {
    let mut explanations = Transcript::new().await;
    let faults = "handed_on=2&changes=2&consumers=2&lost_confirms=50&seed=3&engine.store=postgres";
    let (_, explanation) = explanations.at(&format!("whole?strategy=stage-by-stage&{faults}")).await;
    assert!(explanation.cites(SentenceKind::Cause, "order-1.changed-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn late_redrive_is_explained_as_a_trade_off() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations
        .at("whole?strategy=every-stage&changes=1&poisoned=40&deliveries_max=2&redrive=1&seed=5")
        .await;
    assert!(explanation.cites(SentenceKind::Cause, "dead-lettered, redriven"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn both_relays_of_one_row_are_named() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("outbox?strategy=outbox-polling&relays=2&keeps_inbox=0&seed=1").await;
    assert!(explanation.has(SentenceKind::Cause), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn idempotent_charge_counts_as_protection() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations.at("duplicates?strategy=natural&doubled=100").await;
    assert!(holds && explanation.has(SentenceKind::Protection), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unconfirmed_commit_keeps_its_place() {
    let mut explanations = Transcript::new().await;
    let faults = "handed_on=2&changes=2&consumers=2&lost_confirms=50&seed=3&lost-answer=consumer-1/commit#3";
    let (_, explanation) =
        explanations.at(&format!("whole?strategy=stage-by-stage&engine.store=postgres&{faults}")).await;
    assert!(explanation.cites(SentenceKind::Cause, "order-1.changed-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn version_read_counts_as_protection() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations
        .at("messages?strategy=version-read-first&steps=3&consumers=1&late-message=order-1/event#1")
        .await;
    assert!(holds && explanation.has(SentenceKind::Protection), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn dirty_read_is_no_protection() {
    let mut explanations = Transcript::new().await;
    explanations.at("concurrency?scenario=anomalies&strategy=read-uncommitted&anomaly=drawn&seed=9").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn unconfirmed_event_can_be_overtaken() {
    let mut explanations = Transcript::new().await;
    let faults =
        "handed_on=2&changes=1&request=1&late-message=order-1/event#1&lost-answer=service-1/commit#2";
    let (_, explanation) =
        explanations.at(&format!("whole?strategy=stage-by-stage&engine.store=postgres&{faults}")).await;
    assert!(explanation.cites(SentenceKind::Cause, "consumer-1, order-1.placed"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn read_that_lost_a_delta_is_no_protection() {
    let mut explanations = Transcript::new().await;
    let faults = "steps=3&consumers=1&deltas=1&late-message=order-1/event#1";
    let (holds, explanation) =
        explanations.at(&format!("messages?strategy=version-read-first&{faults}")).await;
    assert!(!holds, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn relay_skipping_its_own_claim_is_explained() {
    let mut explanations = Transcript::new().await;
    let address = "outbox?strategy=outbox-competing-leases&changes=3&schedule=seeded&seed=1";
    let (holds, explanation) = explanations.at(&format!("{address}&crash=relay/publish#1")).await;
    assert!(
        !holds && explanation.cites(SentenceKind::Cause, "relay claimed, relay crashed"),
        "{explanation:?}"
    );
    let (holds, explanation) = explanations.at(&format!("{address}&poison=1")).await;
    assert!(!holds, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn row_sent_twice_cites_the_expired_claim() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations.at(
        "outbox?strategy=outbox-competing-leases&relays=2&keeps_inbox=0&pause=relay-1/publish#1&schedule=recorded\
         &choices=service-1/begin#1,service-1/order#1,service-1/outbox#1,service-1/commit#1,relay-1/claim#1",
    )
    .await;
    assert!(!holds && explanation.cites(SentenceKind::Cause, "relay-2"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn crashed_relay_is_not_blamed_for_its_claim() {
    let mut explanations = Transcript::new().await;
    let address = "outbox?strategy=outbox-competing-leases&relays=2&keeps_inbox=0&lost_confirms=100";
    let (holds, explanation) = explanations
        .at(&format!("{address}&crash=relay-1/publish#1&lease_ms=40&schedule=seeded&seed=7"))
        .await;
    assert!(!holds, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn hop_and_early_event_causes_are_named() {
    let mut explanations = Transcript::new().await;
    let catalog = explanations.lab.catalog();
    for (premises, kind) in [
        ("a hop in between", SentenceKind::Cause),
        ("further ahead than the buffer", SentenceKind::Cause),
        ("fewer attempts than", SentenceKind::Cause),
    ] {
        let cells = catalog.strategies.iter().flat_map(|card| &card.guarantees);
        let cells = cells.filter(|cell| cell.engine == "sqlite" && cell.premises.contains(premises));
        let witnesses: Vec<_> = cells.filter_map(|cell| cell.witness.clone()).collect();
        assert!(!witnesses.is_empty(), "{premises}");
        for witness in witnesses {
            let explanation = explanations.of_spec(witness).await;
            assert!(explanation.has(kind), "{explanation:?}");
        }
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn relay_lifetime_restarts_during_an_outage() {
    let (lab, _folder) = open_lab().await;
    let address = "/labs/outbox?strategy=outbox-polling&engine.store=postgres&schedule=seeded";
    let entries = run_at(&lab, &format!("{address}&relay_killed_ms=200&database_ms=2000")).await;
    let crashes = entries.iter().filter(|entry| entry.event == Event::Crashed).count();
    assert!(verdict(&entries).holds() && (1..=10).contains(&crashes), "{crashes} {:?}", verdict(&entries));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn lost_update_suggests_the_weakest_safe_level() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations
        .at("concurrency?scenario=anomalies&strategy=read-committed&anomaly=p4&engine.store=postgres\
         &schedule=recorded&choices=session-1/read#1,session-2/read#1")
        .await;
    assert!(!holds && explanation.next[0].address.contains("strategy=repeatable-read"), "{explanation:?}");
}

#[tokio::test]
async fn explanation_settings_exist_in_a_scenario() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for name in model::spec::settings::ALL {
        assert!(
            catalog.scenarios.iter().flat_map(|card| &card.settings).any(|setting| setting.name == name),
            "{name}"
        );
    }
}

#[tokio::test]
async fn outage_is_harmless_only_if_no_step_failed() {
    let mut explanations = Transcript::new().await;
    for (lasts_ms, is_met) in [(1, false), (20, true)] {
        let address = "outbox?strategy=publish-after-commit&schedule=seeded";
        let (holds, explanation) = explanations.at(&format!("{address}&outage_ms={lasts_ms}")).await;
        assert!(holds && explanation.cites(SentenceKind::Trouble, "outage-began"), "{explanation:?}");
        assert_eq!(
            explanation.entries.iter().any(|entry| matches!(entry.event, Event::Unreachable { .. })),
            is_met
        );
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn version_gate_is_credited_for_early_message() {
    let mut explanations = Transcript::new().await;
    let address = "duplicates?strategy=version-gate&corrections=100&held_back=50&schedule=seeded";
    for (seed, came_early) in [(3, true), (2, false)] {
        let (holds, explanation) = explanations.at(&format!("{address}&payments=1&seed={seed}")).await;
        let is_told = explanation.cites(SentenceKind::Protection, "payment-1.raised, payment-1");
        assert!(holds && (is_told || !came_early), "{explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn example_fault_keeps_the_provider_call() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("duplicates?strategy=idempotency-key&effect=1&schedule=seeded&seed=1").await;
    let example = explanation.next.iter().find(|step| step.address.contains("crash=consumer-1/ack"));
    assert!(
        example.is_some_and(|step| step.address.contains("effect=provider-call")),
        "{:?}",
        explanation.next
    );
}

#[tokio::test]
async fn unprotected_consumer_is_named_as_cause() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) = explanations
        .at("duplicates?strategy=memory-cache&outsider=1&lost_acks=50&schedule=seeded&seed=26")
        .await;
    assert!(explanation.cites(SentenceKind::Cause, "consumer-1"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn outbox_is_not_credited_for_a_later_crash() {
    let mut explanations = Transcript::new().await;
    let (holds, explanation) = explanations
        .at("outbox?strategy=outbox-polling&orders=2&schedule=seeded&crash=service-1/begin#2")
        .await;
    assert!(holds, "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn early_ack_is_no_cause_if_handled() {
    let mut explanations = Transcript::new().await;
    let skewed = "messages?strategy=newest-timestamp&clock_skew_ms=400&orders=2&deliveries_max=3";
    let (holds, explanation) =
        explanations.at(&format!("{skewed}&acknowledged=1&schedule=seeded&seed=9")).await;
    assert!(!holds && !explanation.cites(SentenceKind::Cause, "acked"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn broker_window_blames_no_unprotected_actor() {
    let mut explanations = Transcript::full().await;
    let (holds, explanation) =
        explanations.at("duplicates?strategy=broker-window&lost_acks=20&outsider=1&seed=85").await;
    assert!(
        !holds && explanation.guarantee.iter().all(|pledge| pledge.outcome != GuaranteeOutcome::Contradicted),
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn cache_lost_in_a_crash_is_explained() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("duplicates?strategy=memory-cache&lost_acks=50&crashes=30&seed=12").await;
    assert!(explanation.has(SentenceKind::Trouble), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn early_ack_loss_and_its_fix_are_explained() {
    let mut explanations = Transcript::full().await;
    let address = "messages?strategy=version-ignore-stale&acknowledged=1&orders=3&crashes=50&seed=65";
    let (_, explanation) = explanations.at(address).await;
    assert!(explanation.cites(SentenceKind::Cause, "order-2.paid, acked"), "{explanation:?}");
    let buffer = explanation.next.iter().find(|step| step.address.contains("strategy=version-buffer"));
    assert!(buffer.is_some_and(|step| !step.address.contains("acknowledged=")), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn fix_keeps_faults_that_do_not_affect_it() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("concurrency?strategy=relative-update&buyers=3&pauses=30&seed=90").await;
    assert!(!explanation.next[0].address.contains("distributed-lock"), "{explanation:?}");
    let address = "outbox?strategy=outbox-last-id&keeps_inbox=0&orders=2&relay_killed_ms=20&engine.store=postgres&seed=49";
    let (_, explanation) = explanations.at(address).await;
    assert!(explanation.next[0].address.contains("relay_killed_ms=20"), "{explanation:?}");
}

#[tokio::test]
async fn unapplied_event_has_a_stated_reason() {
    let mut explanations = Transcript::full().await;
    let (_, explanation) =
        explanations.at("messages?strategy=version-buffer&deliveries_max=2&numbering=2&seed=1").await;
    assert_eq!(
        verdict(&explanation.entries).on("no-event-lost").map(|judged| judged.ruling),
        Some(Ruling::Holds)
    );
    let address =
        "messages?strategy=arrival-order&lost_messages=30&failures=20&poisoned=50&crashes=20&seed=54";
    let (_, explanation) = explanations.at(address).await;
    assert!(explanation.has(SentenceKind::Caveat), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn repeated_change_cites_its_requests() {
    let mut explanations = Transcript::new().await;
    let address =
        "whole?strategy=stage-by-stage&handed_on=2&customers=2&lost_acks=20&changes=3&crashes=20&seed=9";
    let (_, explanation) = explanations.at(address).await;
    assert!(explanation.cites(SentenceKind::Cause, "customer-1, crashed"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}
