//! Tests that a manual outage replays from its list of moves, and that an explanation says what the outage did.

use model::explanation::{GuaranteeOutcome, SentenceKind};
use model::journal::canon;
use model::journal::choices::of_journal;
use model::journal::event::Event;
use model::spec::Spec;
use model::spec::schedule::Schedule;

use crate::citations::transcript::Transcript;
use crate::harness::{open_lab, run, run_at, verdict};

/// Returns a schedule in which a service commits its order, and then `who` fails to reach the broker this many times.
fn broker_outage(who: &str, times: u64) -> String {
    let tries: String = (1..=times).map(|nth| format!(",{who}/publish#{nth}")).collect();
    format!("schedule=recorded&choices=service-1/commit#1,network/cut:broker#1{tries},network/lift:broker#1")
}

#[tokio::test]
async fn recorded_outage_also_tests_the_fix() {
    let mut explanations = Transcript::full().await;
    assert!(
        explanations
            .at(&format!("outbox?strategy=publish-after-commit&{}", broker_outage("service-1", 7)))
            .await
            .0
    );
    let (holds, explanation) = explanations
        .at(&format!("outbox?strategy=publish-after-commit&{}", broker_outage("service-1", 8)))
        .await;
    assert!(!holds && explanation.next[0].address.contains("cut"), "{explanation:?}");
    let (holds, fix) = explanations.first_fix(&explanation).await;
    assert!(holds && fix.cites(SentenceKind::Protection, "unreachable"), "{fix:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn any_recorded_outage_ends_and_replays() {
    let (lab, _folder) = open_lab().await;
    let lists = [
        broker_outage("service-1", 3),
        broker_outage("relay", 9),
        "schedule=recorded&choices=service-1/commit#1,network/cut:broker#1,network/hold:order-1.placed#1".to_owned(),
        "schedule=recorded&choices=service-1/order#1,network/cut:database#1,service-1/commit#1".to_owned(),
        "schedule=recorded&choices=network/lift:broker#1,network/cut:node-1#1,network/cut:broker#1,network/cut:broker#2".to_owned(),
    ];
    for (list, store) in lists.iter().flat_map(|list| crate::harness::STORES.map(|store| (list, store))) {
        for strategy in ["publish-after-commit", "outbox-polling"] {
            let address = format!("/labs/outbox?strategy={strategy}&engine.store={store}&{list}");
            let first = run_at(&lab, &address).await;
            assert!(
                first.len() < 60 && first.iter().any(|entry| matches!(entry.event, Event::FinalRead { .. })),
                "{address}"
            );
            let Event::Header(header) = &first[0].event else { panic!("no header") };
            let schedule = Schedule::Recorded { choices: of_journal(&first) };
            let again = run(&lab, Spec { schedule, ..header.spec.clone() }).await;
            assert_eq!(canon::form(&first[1..]), canon::form(&again[1..]), "{address}");
        }
    }
}

#[tokio::test]
async fn lost_event_blames_what_ended_the_retries() {
    let mut explanations = Transcript::new().await;
    let address = "outbox?strategy=publish-after-commit&outage_ms=2000";
    explanations.check(address, SentenceKind::Cause, "service-1").await;
    explanations
        .check(&format!("{address}&crash=service-1/publish#4"), SentenceKind::Cause, "service-1, crashed")
        .await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn rollback_after_a_cut_is_a_protection() {
    let mut explanations = Transcript::new().await;
    let address = "outbox?strategy=outbox-polling&engine.store=postgres&cut-database=service-1/outbox#1";
    explanations.check(address, SentenceKind::Protection, "").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn outbox_is_credited_before_the_inbox() {
    let mut explanations = Transcript::new().await;
    let (_, explanation) =
        explanations.at("outbox?strategy=outbox-polling&orders=6&outage_ms=500&outage_at_ms=25").await;
    let first = explanation.of_kind(SentenceKind::Protection).next().expect("a protection");
    assert!(explanation.cited(first).contains("published"), "{explanation:?}");
    assert!(explanation.cites(SentenceKind::Protection, "stored"), "{explanation:?}");
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn harmful_outage_of_two_is_cited() {
    let mut explanations = Transcript::new().await;
    let cuts = "cut-database=consumer-1/remember#1,consumer-1/charge#2";
    let address = format!("duplicates?strategy=dedup-then-effect&payments=3&engine.store=postgres&{cuts}");
    explanations.check(&address, SentenceKind::Cause, "[19]").await;
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn outage_counts_in_retries_and_outbox_wait() {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, "/labs/outbox?strategy=outbox-polling&outage_ms=200").await;
    let failed: Vec<_> =
        entries.iter().filter(|entry| matches!(entry.event, Event::Unreachable { .. })).collect();
    assert_eq!(verdict(&entries).metrics.retries, failed.len() as u64);
    let mut stopped = entries[..failed.last().expect("a try").seq as usize].to_vec();
    stopped.last_mut().expect("an entry").event = Event::Interrupted { reason: "stopped".into() };
    assert!(model::checks::judge(&stopped).metrics.outbox_wait_us > 100_000);
}

#[tokio::test]
async fn dual_write_survives_by_luck() {
    let mut explanations = Transcript::full().await;
    let (holds, explanation) = explanations.at("outbox?strategy=publish-after-commit&outage_ms=50").await;
    assert!(
        holds && explanation.pledge("no-event-lost").outcome == GuaranteeOutcome::HeldThisTime,
        "{explanation:?}"
    );
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
async fn dual_write_fails_only_in_a_long_outage() {
    let mut explanations = Transcript::new().await;
    let address = "outbox?strategy=publish-after-commit&orders=2";
    assert!(!explanations.at(&format!("{address}&{}", broker_outage("relay", 9))).await.0);
    let short = broker_outage("relay", 2).replace(",network/lift", ",service-1/begin#2,network/lift");
    assert!(explanations.at(&format!("{address}&{short}")).await.0);
}

#[tokio::test]
async fn guarantee_names_only_a_real_outage() {
    let mut explanations = Transcript::full().await;
    for (given, outcome) in [
        (broker_outage("service-1", 8), GuaranteeOutcome::Broke),
        ("outage_ms=2000&outage_at_ms=5000".to_owned(), GuaranteeOutcome::HeldThisTime),
    ] {
        let (_, explanation) =
            explanations.at(&format!("outbox?strategy=publish-after-commit&{given}")).await;
        assert_eq!(explanation.pledge("no-event-lost").outcome, outcome, "{explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}
