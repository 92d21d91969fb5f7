//! What the story of one run says, and what it must not say.

use lab::event::Event;
use lab::story::Sentence;
use serde_json::json;

use crate::harness::{open_lab, run, spec};
use crate::stories::{check, story_of};

#[tokio::test]
async fn an_event_that_comes_once_more_is_not_told_as_overtaken() {
    let fields = json!({
        "lab": "outbox", "scenario": "order-placed", "strategy": "outbox-polling", "schedule": { "kind": "seeded" },
        "workload": { "orders": 1, "changes": 2, "keeps_inbox": 0, "relay_batch": 10, "mark_together": 1 },
        "hardships": [{ "kind": "crash", "at": "relay/mark#1" }],
    });
    let (lab, _folder) = open_lab().await;
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let story = check("once more", &entries, &lab.catalog());
    let told: Vec<&str> = story.why.iter().map(|sentence| sentence.text.as_str()).collect();
    let is_told =
        |text: &&str| text.contains("came once more") && text.contains("nothing remembered the first time");
    assert!(told.iter().any(is_told), "{told:#?}");
    assert!(!told.iter().any(|text| text.contains("overtook")), "{told:#?}");
}

#[tokio::test]
async fn an_event_that_comes_before_its_turn_is_not_told_as_too_late() {
    let choices =
        ["publisher/publish#1", "publisher/publish#2", "consumer-2/receive#1", "consumer-2/apply#1"];
    let choices = choices.map(|choice| json!(choice));
    for strategy in ["version-buffer", "version-requeue"] {
        let story = story_of(json!({
            "lab": "messages", "strategy": strategy, "schedule": { "kind": "recorded", "choices": choices },
        }));
        let told: Vec<String> = story.await.why.into_iter().map(|sentence| sentence.text).collect();
        assert!(!told.iter().any(|text| text.contains("too late")), "{strategy}: {told:#?}");
    }
}

#[tokio::test]
async fn a_lease_that_ran_out_before_a_write_is_told_where_the_write_did_harm() {
    let story = story_of(json!({
        "strategy": "distributed-lock", "schedule": { "kind": "seeded" }, "seed": 2,
        "workload": { "think_ms": 300, "lease_ms": 100 },
    }))
    .await;
    let is_told = |sentence: &Sentence| sentence.text.contains("The lease of buyer-1 had run out");
    assert!(story.why.iter().any(is_told), "{:#?}", story.why);
}

/// The first sentence of a run that an outsider breaks: what is said above the picture.
async fn headline(fields: serde_json::Value) -> String {
    let story = story_of(fields).await;
    assert_eq!(story.why[0].kind, lab::story::Kind::Cause, "{:#?}", story.why);
    story.why[0].text.clone()
}

#[tokio::test]
async fn whoever_changes_an_order_and_tells_nobody_is_named() {
    let of = |strategy: &str| {
        json!({
            "lab": "outbox", "strategy": strategy, "schedule": { "kind": "seeded" }, "workload": { "outsider": 1 },
        })
    };
    let told = headline(of("outbox-polling")).await;
    assert!(told.starts_with("outsider changed order-1 ["), "{told}");
    assert!(told.contains("put nothing into the outbox, where service-1 had put order-1.placed ["), "{told}");
    assert!(told.contains("outsider takes no part in the strategy, which relies on everybody"), "{told}");
    let told = headline(of("publish-after-commit")).await;
    assert!(told.contains("published nothing, unlike service-1, which published order-1.placed ["), "{told}");
}

#[tokio::test]
async fn the_old_consumer_is_named_above_the_picture_of_what_it_broke() {
    let told = headline(json!({
        "lab": "duplicates", "strategy": "inbox", "schedule": { "kind": "seeded" },
        "workload": { "consumers": 1, "outsider": 1 },
        "hardships": [{ "kind": "crash", "at": "consumer-1/ack#1" }],
    }))
    .await;
    assert!(told.contains("consumer-1 takes no part in the strategy, which relies on everybody"), "{told}");
}

const ANEW: &str = "begun to number anew";

/// What is said of a run with two or three events of one order before one consumer or three.
async fn told_of(strategy: &str, workload: serde_json::Value, choices: &[&str]) -> String {
    let schedule = json!({ "kind": "recorded", "choices": choices });
    let fields =
        json!({ "lab": "messages", "strategy": strategy, "workload": workload, "schedule": schedule });
    story_of(fields).await.why.into_iter().map(|sentence| sentence.text + "\n").collect()
}

#[tokio::test]
async fn a_source_that_begins_anew_is_blamed_where_versions_were_compared_and_nowhere_else() {
    let two = ["publisher/publish#1", "publisher/publish#2"];
    let anew = json!({ "numbering": 1, "consumers": 1 });
    let told = told_of("version-ignore-stale", anew, &two).await;
    assert!(told.contains(ANEW) && told.contains("order-1.placed before it had been version 1"), "{told}");
    let skewed = json!({ "numbering": 1, "consumers": 1, "clock_skew_ms": 50 });
    let told = told_of("newest-timestamp", skewed, &two).await;
    assert!(!told.contains(ANEW) && told.contains("time stamp"), "{told}");
    // The failed event comes back behind a newer one: two publications among the evidence, and steady numbers.
    let three = [two[0], two[1], "publisher/publish#3"];
    let retried = json!({ "steps": 3, "consumers": 1, "failures": 50, "retry_topic": 1 });
    let told = told_of("partitioned", retried, &three).await;
    assert!(!told.contains(ANEW), "{told}");
}

#[tokio::test]
async fn an_older_event_with_a_higher_version_is_told_with_its_reason() {
    let choices = [
        "publisher/publish#1",
        "publisher/publish#2",
        "publisher/publish#3",
        "consumer-1/receive#1",
        "consumer-2/receive#1",
        "consumer-3/receive#1",
        "consumer-3/apply#1",
        "consumer-2/apply#1",
    ];
    let workload = json!({ "numbering": 1, "consumers": 3, "steps": 3 });
    let told = told_of("version-ignore-stale", workload, &choices).await;
    assert!(told.contains("the older event had the higher version"), "{told}");
}

#[tokio::test]
async fn a_message_that_is_delivered_twice_is_not_told_as_held_back() {
    let hardships =
        ["lost-message", "double-message"].map(|kind| json!({ "kind": kind, "at": "order-1/event#1" }));
    let fields = json!({ "lab": "messages", "schedule": { "kind": "seeded" }, "hardships": hardships });
    let told: String = story_of(fields).await.why.into_iter().map(|sentence| sentence.text + "\n").collect();
    assert!(told.contains("lost once") && !told.contains("held back"), "{told}");
}

/// The classic run of a scenario under another strategy.
async fn classic_under(lab: &str, scenario: &str, strategy: &str) -> serde_json::Value {
    let classic = open_lab().await.0.catalog().scenario(lab, scenario).expect("is there").classic.clone();
    let mut fields = serde_json::to_value(&classic).expect("JSON");
    (fields["strategy"], fields["pace"]) = (json!(strategy), json!("instant"));
    fields
}

#[tokio::test]
async fn a_partition_that_kept_the_second_consumer_away_is_told_as_the_cure() {
    let story = story_of(classic_under("messages", "order-status", "partitioned").await).await;
    assert_eq!(story.why[0].kind, lab::story::Kind::Protection, "{:#?}", story.why);
    assert!(story.why[0].text.contains("had consumer-2 ask for the next event ["), "{:#?}", story.why);
    assert!(story.why[0].text.contains("partition 0 has one consumer"), "{:#?}", story.why);
}

#[tokio::test]
async fn the_last_write_of_a_wrong_view_says_what_it_replaced() {
    let told = headline(classic_under("messages", "order-status", "arrival-order").await).await;
    assert!(told.contains("wrote last, over the newer version 2, was order-1.placed"), "{told}");
}

#[tokio::test]
async fn trouble_that_was_left_to_chance_and_never_came_is_not_put_down_to_a_lucky_order() {
    let story = story_of(json!({
        "lab": "messages", "strategy": "partitioned", "schedule": { "kind": "seeded" }, "workload": { "wrong_key": 1 },
    }));
    let told: Vec<String> = story.await.promise.into_iter().map(|pledge| pledge.text).collect();
    assert!(
        told.iter().any(|text| text.contains("wrong key") && text.contains("chance and the order")),
        "{told:#?}"
    );
}

#[tokio::test]
async fn a_row_that_was_parked_and_mended_is_what_the_story_begins_with() {
    let story = story_of(json!({
        "lab": "outbox", "strategy": "outbox-polling", "schedule": { "kind": "seeded" }, "workload": { "poison": 1 },
    }));
    let why = story.await.why;
    assert!(why[0].text.contains("It stayed in the outbox until person had mended it ["), "{why:#?}");
}

/// All that the story of a seeded run says happened.
async fn happened(mut fields: serde_json::Value) -> String {
    fields["schedule"] = json!({ "kind": "seeded" });
    let told: Vec<String> = story_of(fields).await.why.into_iter().map(|sentence| sentence.text).collect();
    told.join("\n")
}

#[tokio::test]
async fn a_coordinator_is_told_to_take_up_its_own_order_and_not_the_first_one_in_the_log() {
    let workload = json!({ "coordinators": 2, "crashes": 20 });
    let told =
        happened(json!({ "scenario": "checkout", "strategy": "saga-log", "seed": 4, "workload": workload }))
            .await;
    assert!(told.contains("coordinator-2 found order-2 open in the log, with reserve"), "{told}");
}

#[tokio::test]
async fn a_supervisor_is_told_to_end_an_order_and_its_cancellation_to_turn_the_late_payment_away() {
    let workload = json!({ "coordinators": 2, "pauses": 25, "supervisor": 1 });
    let told =
        happened(json!({ "scenario": "checkout", "strategy": "saga-log", "seed": 1, "workload": workload }))
            .await;
    assert!(told.contains("coordinator-1 came with the step pay of order-1"), "{told}");
    assert!(
        told.contains("whether coordinator-1 was dead or slow") && !told.contains("took it up"),
        "{told}"
    );
}

#[tokio::test]
async fn what_made_a_repeated_call_or_a_second_delivery_harmless_is_named() {
    let workload = json!({ "lost_answers": 50 });
    let told = happened(
        json!({ "scenario": "checkout", "strategy": "no-compensation", "seed": 1, "workload": workload }),
    )
    .await;
    assert!(told.contains("The service knew that order by its id"), "{told}");
    let crash = json!([{ "kind": "crash", "at": "consumer-1/ack#1" }]);
    let told = happened(json!({ "lab": "duplicates", "strategy": "version-gate", "hardships": crash })).await;
    assert!(told.contains("its statement looks for that itself, and changed nothing"), "{told}");
}

#[tokio::test]
async fn a_refusal_of_what_was_sold_is_put_down_to_the_second_delivery() {
    let workload = json!({ "buyers": 3, "quantity": 1, "pauses": 30, "rebalance": 1 });
    let told = happened(json!({ "strategy": "single-writer", "seed": 44, "workload": workload })).await;
    assert!(told.contains("handed out once more, to consumer-2"), "{told}");
}

#[tokio::test]
async fn an_intermediate_value_read_twice_is_no_vanished_transaction_and_a_read_cites_the_write_that_it_saw()
{
    let of_seed = |seed: u64| json!({ "scenario": "anomalies", "strategy": "read-uncommitted", "seed": seed, "workload": { "anomaly": "g1b" } });
    let told = happened(of_seed(4)).await;
    assert!(told.contains("did not mean to leave") && !told.contains("as if it had never been"), "{told}");
    let told = happened(of_seed(19)).await;
    assert!(told.contains("wrote test 1 as 11 [7] and session-2 read test 1 as 11"), "{told}");
}

#[tokio::test]
async fn a_correction_that_came_too_early_is_not_told_as_one_that_was_known() {
    let workload = json!({ "payments": 2, "corrections": 100, "consumers": 2 });
    let told =
        happened(json!({ "lab": "duplicates", "strategy": "version-gate", "seed": 2, "workload": workload }))
            .await;
    assert!(!told.contains("held that or something newer"), "{told}");
}

#[tokio::test]
async fn an_id_that_had_expired_is_named_at_the_broker_and_in_a_memory() {
    for (strategy, trouble, said) in [
        ("broker-window", "lost_confirms", "The broker had known payment-1"),
        ("memory-cache", "lost_acks", "had kept payment-1 in mind"),
    ] {
        let workload = json!({ "kept_ms": 1, trouble: 100 });
        let told =
            happened(json!({ "lab": "duplicates", "strategy": strategy, "seed": 1, "workload": workload }))
                .await;
        assert!(told.contains(said), "{told}");
    }
}

#[tokio::test]
async fn two_events_of_one_version_and_a_database_that_did_not_answer_are_named_behind_what_they_broke() {
    let (lab, _folder) = open_lab().await;
    let twins = json!({
        "lab": "outbox", "strategy": "outbox-polling", "seed": 5,
        "workload": { "services": 3, "changes": 2, "row_last": 1, "version_check": 1 },
    });
    let stall = json!({
        "lab": "whole", "strategy": "no-stage", "seed": 2,
        "workload": { "customers": 2, "database_ms": 1000, "database_at_ms": 5, "database_manner": "stall" },
    });
    for (mut fields, said) in [(twins, "both carry version 2"), (stall, "The database did not answer")] {
        fields["schedule"] = json!({ "kind": "seeded" });
        let story = check(said, &run(&lab, spec(&lab, "postgres", fields)).await, &lab.catalog());
        assert!(story.why.iter().any(|sentence| sentence.text.contains(said)), "{:#?}", story.why);
    }
}

#[tokio::test]
async fn the_outbox_is_offered_with_the_crash_that_it_is_to_cure() {
    for (strategy, at, offered) in [
        ("publish-after-commit", "service-1/publish#2", "relay/publish%231"),
        ("publish-before-commit", "service-1/commit#1", "crash=service-1/commit%231"),
    ] {
        let story = story_of(json!({
            "lab": "outbox", "strategy": strategy, "schedule": { "kind": "seeded" }, "workload": { "orders": 3 },
            "hardships": [{ "kind": "crash", "at": at }],
        }))
        .await;
        let cure = &story.next[0].address;
        assert!(cure.contains("strategy=outbox-polling") && cure.contains(offered), "{cure}");
    }
}

#[tokio::test]
async fn the_comparison_after_a_live_run_of_any_length_does_not_spare_the_cure() {
    for orders in [1, 60] {
        let story = story_of(json!({
            "lab": "outbox", "strategy": "publish-after-commit", "schedule": { "kind": "live" },
            "workload": { "orders": orders }, "hardships": [{ "kind": "crash", "at": "service-1/publish#1" }],
        }))
        .await;
        let step = story.next.last().expect("a comparison");
        let crashes = step.address.split('&').find(|pair| pair.starts_with("crash="));
        assert!(crashes.is_some_and(|crashes| crashes.contains("relay")), "{step:?}");
        assert!(step.text.contains("the same hardships"), "{step:?}");
    }
}

#[tokio::test]
async fn a_message_that_a_hand_has_doubled_is_doubled_behind_a_relay_too() {
    let (lab, _folder) = open_lab().await;
    let play = async |choices: serde_json::Value| {
        let schedule = json!({ "kind": "recorded", "choices": choices });
        let fields = json!({ "lab": "whole", "strategy": "every-stage", "schedule": schedule });
        run(&lab, spec(&lab, "sqlite", fields)).await
    };
    let entries = play(json!([
        "customer-1/request#1",
        "service-1/commit#1",
        "service-1/publish#1",
        "network/double:order-1.placed#1"
    ]))
    .await;
    let deliveries = entries.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. }));
    assert_eq!(deliveries.count(), 2, "{entries:#?}");
    let moves = lab::schedule::of_journal(&entries);
    let again = play(moves.iter().map(ToString::to_string).collect()).await;
    assert_eq!(lab::schedule::of_journal(&again), moves);
}

#[tokio::test]
async fn the_cure_for_a_double_made_by_hand_gets_that_double_whenever_it_was_sent() {
    let (lab, _folder) = open_lab().await;
    let double = "network/double:order-1.placed#1";
    for (strategy, choices) in [
        ("publish-before-commit", ["service-1/publish#1", double, "service-1/commit#1"]),
        ("publish-after-commit", ["service-1/commit#1", "service-1/publish#1", double]),
    ] {
        let fields = json!({
            "lab": "outbox", "strategy": strategy, "workload": { "keeps_inbox": 0 },
            "schedule": { "kind": "recorded", "choices": choices },
        });
        let cure = story_of(fields).await.next.swap_remove(0).spec.expect("a cure");
        let entries = run(&lab, cure).await;
        let deliveries = entries.iter().filter(|entry| matches!(entry.event, Event::Delivered { .. }));
        assert_eq!(deliveries.count(), 2, "{strategy}: {entries:#?}");
        assert!(crate::harness::verdict(&entries).holds(), "{strategy}");
    }
}

#[tokio::test]
async fn a_single_writer_that_held_is_told_with_the_rebalance_that_it_bore() {
    let story = story_of(json!({
        "lab": "concurrency", "strategy": "single-writer", "schedule": { "kind": "seeded" },
        "workload": { "buyers": 2, "quantity": 1, "rebalance": 1, "pauses": 30 },
    }));
    let told: Vec<String> = story.await.why.into_iter().map(|sentence| sentence.text).collect();
    let is_it = |text: &String| text.contains("partition 0 went from") && text.contains("stood still");
    assert!(told.iter().any(is_it), "{told:#?}");
}

#[tokio::test]
async fn an_anomaly_that_was_prevented_is_said_to_be_where_its_script_shows_another_one() {
    let (lab, _folder) = open_lab().await;
    let steps =
        ["begin#1", "write#1", "read#1"].map(|step| [1, 2].map(|who| format!("session-{who}/{step}")));
    let fields = json!({
        "scenario": "anomalies", "strategy": "read-committed", "workload": { "anomaly": "g1c" },
        "schedule": { "kind": "recorded", "choices": steps.concat() },
    });
    let entries = run(&lab, spec(&lab, "postgres", fields)).await;
    let told = &check("G1c", &entries, &lab.catalog()).why[0].text;
    assert!(told.contains("(G1c)\u{201d} held, but the same steps show another anomaly"), "{told}");
}
