//! Tests that a manual outage replays from its list of moves, and that a story says what the outage did.

use lab::canon;
use lab::event::Event;
use lab::schedule::{Schedule, of_journal};
use lab::spec::Spec;
use lab::story::{Kept, Kind};

use crate::harness::{open_lab, run, run_at, verdict};
use crate::told::transcript::Transcript;

/// A service commits its order, and somebody finds the broker cut off so many times.
fn unreached(who: &str, times: u64) -> String {
    let tries: String = (1..=times).map(|nth| format!(",{who}/publish#{nth}")).collect();
    format!("schedule=recorded&choices=service-1/commit#1,network/cut:broker#1{tries},network/lift:broker#1")
}

#[tokio::test]
async fn an_outage_in_a_list_lasts_for_its_moves_and_the_outbox_meets_it_too() {
    let mut stories = Transcript::full().await;
    assert!(
        stories.at(&format!("outbox?strategy=publish-after-commit&{}", unreached("service-1", 7))).await.0
    );
    let (holds, story) =
        stories.at(&format!("outbox?strategy=publish-after-commit&{}", unreached("service-1", 8))).await;
    assert!(!holds && story.next[0].address.contains("cut"), "{story:?}");
    let (holds, cure) = stories.first_fix(&story).await;
    assert!(holds && cure.cites(Kind::Protection, "unreachable"), "{cure:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn whatever_a_list_cuts_off_its_run_ends_and_replays() {
    let (lab, _folder) = open_lab().await;
    let lists = [
        unreached("service-1", 3),
        unreached("relay", 9),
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
async fn an_event_is_lost_by_what_ended_the_attempts() {
    let mut stories = Transcript::new().await;
    let address = "outbox?strategy=publish-after-commit&outage_ms=2000";
    stories.check(address, Kind::Cause, "service-1").await;
    stories.check(&format!("{address}&crash=service-1/publish#4"), Kind::Cause, "service-1, crashed").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_transaction_that_a_cut_rolled_back_is_told() {
    let mut stories = Transcript::new().await;
    let address = "outbox?strategy=outbox-polling&engine.store=postgres&cut-database=service-1/outbox#1";
    stories.check(address, Kind::Protection, "").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn through_an_outage_the_outbox_is_told_before_the_inbox() {
    let mut stories = Transcript::new().await;
    let (_, story) =
        stories.at("outbox?strategy=outbox-polling&orders=6&outage_ms=500&outage_at_ms=25").await;
    let first = story.of_kind(Kind::Protection).next().expect("a protection");
    assert!(story.cited(first).contains("published"), "{story:?}");
    assert!(story.cites(Kind::Protection, "stored"), "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn of_two_outages_the_one_is_told_that_did_the_harm() {
    let mut stories = Transcript::new().await;
    let cuts = "cut-database=consumer-1/remember#1,consumer-1/charge#2";
    let address = format!("duplicates?strategy=dedup-then-effect&payments=3&engine.store=postgres&{cuts}");
    stories.check(&address, Kind::Cause, "[19]").await;
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn a_relays_tries_in_vain_have_a_price_and_so_has_a_row_that_waits_when_the_run_is_stopped() {
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, "/labs/outbox?strategy=outbox-polling&outage_ms=200").await;
    let in_vain: Vec<_> =
        entries.iter().filter(|entry| matches!(entry.event, Event::Unreachable { .. })).collect();
    assert_eq!(verdict(&entries).price.retries, in_vain.len() as u64);
    let mut stopped = entries[..in_vain.last().expect("a try").seq as usize].to_vec();
    stopped.last_mut().expect("an entry").event = Event::Interrupted { reason: "stopped".into() };
    assert!(lab::checks::judge(&stopped).price.outbox_wait_us > 100_000);
}

#[tokio::test]
async fn a_dual_write_that_outlives_an_outage_is_said_to_be_lucky() {
    let mut stories = Transcript::full().await;
    let (holds, story) = stories.at("outbox?strategy=publish-after-commit&outage_ms=50").await;
    assert!(holds && story.pledge("no-event-lost").outcome == Kept::HeldThisTime, "{story:?}");
    insta::assert_snapshot!(stories);
}

#[tokio::test]
async fn under_the_list_of_an_outbox_a_dual_write_loses_by_a_long_outage_and_not_by_a_short_one() {
    let mut stories = Transcript::new().await;
    let address = "outbox?strategy=publish-after-commit&orders=2";
    assert!(!stories.at(&format!("{address}&{}", unreached("relay", 9))).await.0);
    let short = unreached("relay", 2).replace(",network/lift", ",service-1/begin#2,network/lift");
    assert!(stories.at(&format!("{address}&{short}")).await.0);
}

#[tokio::test]
async fn a_promise_names_the_outage_that_came_and_none_that_did_not() {
    let mut stories = Transcript::full().await;
    for (given, outcome) in [
        (unreached("service-1", 8), Kept::Broke),
        ("outage_ms=2000&outage_at_ms=5000".to_owned(), Kept::HeldThisTime),
    ] {
        let (_, story) = stories.at(&format!("outbox?strategy=publish-after-commit&{given}")).await;
        assert_eq!(story.pledge("no-event-lost").outcome, outcome, "{story:?}");
    }
    insta::assert_snapshot!(stories);
}
