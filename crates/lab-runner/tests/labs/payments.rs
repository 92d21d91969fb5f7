//! Tests calls to the payment provider over HTTP, and idempotency keys and inbox rows that expire.

use lab_runner::backends::provider::{Account, CallConditions};
use model::journal::canon;
use model::journal::event::{Entry, Event, Fields, Lock, Refusal, Request, Text, Value};
use model::journal::verdict::Ruling;
use model::spec::Spec;
use serde_json::json;
use std::time::Duration;

use crate::citations::transcript::Transcript;
use crate::harness::{is_full_tier, open_lab, run, run_at, seeds, spec, verdict};

/// Longer than any response on loopback takes.
const TIMEOUT: Duration = Duration::from_secs(20);

fn charge(key: Option<&str>, amount: i64) -> Request {
    let text = |text: &str| Value::Text(text.into());
    let body = Fields::from_iter([
        ("payment".into(), text("payment-1")),
        ("request".into(), text("payment-1")),
        ("amount".into(), Value::Integer(amount)),
    ]);
    Request { method: "POST".into(), path: "/charges".into(), key: key.map(Text::from), body }
}

fn at(at_us: u64) -> CallConditions {
    CallConditions { at_us, ..CallConditions::default() }
}

async fn provider() -> fake_payments::Provider {
    fake_payments::Provider::start().await.expect("it starts")
}

async fn status(account: &Account, request: &Request, circumstances: CallConditions) -> Option<(u16, bool)> {
    let answer = account.call(request, circumstances).answer(TIMEOUT).await;
    answer.ok().map(|answer| (answer.status, answer.replayed))
}

#[tokio::test]
async fn key_expires_and_belongs_to_one_body() {
    let provider = provider().await;
    let account = Account::open(provider.address(), "a", Some(100)).await.expect("it opens");
    assert_eq!(status(&account, &charge(Some("k"), 5), at(0)).await, Some((201, false)));
    assert_eq!(status(&account, &charge(Some("k"), 5), at(100)).await, Some((201, true)));
    assert_eq!(status(&account, &charge(Some("k"), 6), at(100)).await, Some((422, false)));
    assert_eq!(status(&account, &charge(Some("k"), 5), at(101)).await, Some((201, false)));
    assert_eq!(account.ledger().await.expect("it answers").1.len(), 2);
}

#[tokio::test]
async fn lost_response_leaves_the_charge() {
    let provider = provider().await;
    let account = Account::open(provider.address(), "a", None).await.expect("it opens");
    let lost = CallConditions { is_lost: true, ..at(0) };
    assert_eq!(status(&account, &charge(None, 5), lost).await, None);
    assert_eq!(account.ledger().await.expect("it answers").1.len(), 1);
}

#[tokio::test]
async fn each_account_has_its_own_ledger() {
    let provider = provider().await;
    let mine = Account::open(provider.address(), "mine", None).await.expect("it opens");
    let other = Account::open(provider.address(), "other", None).await.expect("it opens");
    assert_eq!(status(&mine, &charge(None, 5), at(0)).await, Some((201, false)));
    assert!(other.ledger().await.expect("it answers").1.is_empty());
    mine.close().await.expect("it answers");
    assert!(mine.ledger().await.is_err());
}

#[tokio::test]
async fn crash_during_a_call_leaves_the_charge() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "lab": "duplicates", "strategy": "none", "schedule": { "kind": "recorded", "choices": [] },
        "workload": { "effect": "provider-call" },
        "hardships": [{ "kind": "crash", "at": "consumer-1/answer#1" }],
    });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let called =
        |entry: &&Entry| matches!(&entry.event, Event::Called { request, .. } if request.path == "/charges");
    assert_eq!(entries.iter().filter(called).count(), 2);
    let ledger = entries.iter().find_map(|entry| match &entry.event {
        Event::ServiceRead { request, records } => Some((request.to_string(), records.len())),
        _ => None,
    });
    assert_eq!(ledger, Some(("GET /charges".to_owned(), 2)));
    let double = verdict(&entries).on("no-double-charge").expect("it is judged");
    assert_eq!(double.ruling, Ruling::Broken, "{double:?}");
}

#[tokio::test]
async fn key_survives_lost_responses_in_live_runs() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "lab": "duplicates", "strategy": "idempotency-key", "schedule": { "kind": "live" },
        "workload": { "effect": "provider-call", "payments": 5, "consumers": 2, "lost_answers": 50 },
    });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    assert!(verdict(&entries).holds(), "{:?}", verdict(&entries));
    assert!(verdict(&entries).metrics.calls >= 5);
}

#[tokio::test]
async fn late_response_causes_a_double_charge() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "lab": "duplicates", "strategy": "none", "schedule": { "kind": "seeded" },
        "workload": { "effect": "provider-call", "consumers": 2, "late_answers": 100 },
    });
    let first = run(&lab, spec(&lab, "sqlite", fields.clone())).await;
    let double = verdict(&first).on("no-double-charge").expect("it is judged");
    assert_eq!(double.ruling, Ruling::Broken, "{double:?}");
    let again = run(&lab, spec(&lab, "sqlite", fields)).await;
    assert_eq!(canon::form(&first), canon::form(&again));
}

#[tokio::test]
async fn inbox_grows_unless_it_is_pruned() {
    let (lab, _folder) = open_lab().await;
    for (kept_ms, remembered, forgotten) in [(0, 40, 0), (20, 39, 1)] {
        let fields = json!({
            "lab": "duplicates", "strategy": "inbox", "schedule": { "kind": "seeded" },
            "workload": { "payments": 40, "kept_ms": kept_ms },
        });
        let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
        let metrics = &verdict(&entries).metrics;
        assert!(verdict(&entries).holds());
        assert!(metrics.remembered <= remembered && metrics.forgotten >= forgotten, "{metrics:?}");
        assert!(kept_ms > 0 || metrics.remembered == remembered, "{metrics:?}");
    }
}

#[tokio::test]
async fn unsupported_charge_type_is_refused() {
    let (lab, _folder) = open_lab().await;
    let mut messages = Vec::new();
    for (strategy, effect) in [("idempotency-key", "ledger-row"), ("version-gate", "provider-call")] {
        let fields = json!({ "lab": "duplicates", "strategy": strategy, "workload": { "effect": effect } });
        match lab.start(spec(&lab, "sqlite", fields)).await {
            Err(lab_runner::StartError::EngineMissing(fault)) => {
                assert_eq!(fault.field, "workload.effect");
                messages.push(fault.message);
            }
            other => panic!("{other:?}"),
        }
    }
    insta::assert_snapshot!(messages.join("\n"));
}

#[tokio::test]
async fn named_value_is_read_by_name_or_number() {
    let (lab, _folder) = open_lab().await;
    let asked = |effect| json!({ "lab": "duplicates", "workload": { "effect": effect } });
    for effect in [json!("provider-call"), json!(1)] {
        let spec = Spec::read(&asked(effect), &lab.catalog()).expect("a good spec");
        assert_eq!(spec.setting("effect"), 1);
        let pairs = model::spec::query::pairs(&spec, &lab.catalog());
        assert!(pairs.contains(&("effect".to_owned(), "provider-call".to_owned())), "{pairs:?}");
    }
    let faults = Spec::read(&asked(json!("postcard")), &lab.catalog()).expect_err("no such effect");
    assert!(faults.to_string().contains("ledger-row, provider-call"), "{faults}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn snapshot_inbox_charges_once() {
    let (lab, _folder) = open_lab().await;
    let mut refused = 0;
    for seed in seeds(6, 20) {
        let fields = json!({
            "lab": "duplicates", "strategy": "inbox", "schedule": { "kind": "seeded" }, "seed": seed,
            "workload": { "payments": 2, "consumers": 3, "doubled": 100, "one_snapshot": 1 },
        });
        let entries = run(&lab, spec(&lab, "postgres", fields)).await;
        assert!(verdict(&entries).holds(), "seed {seed}: {:?}", verdict(&entries));
        let is_refusal = |entry: &&Entry| {
            matches!(entry.event, Event::EngineRefused { refusal: Refusal::Serialization, .. })
        };
        refused += entries.iter().filter(is_refusal).count();
    }
    assert!(refused > 0 || !is_full_tier(), "no two consumers ever met");
}

#[tokio::test]
async fn rollback_undoes_the_inbox_not_the_call() {
    let mut explanations = Transcript::new().await;
    for (fault, is_taken_back) in [
        ("crash=consumer-1/commit#1", true),
        ("crash=consumer-1/answer#1", true),
        ("crash=consumer-1/ack#1&kept_ms=100", false),
    ] {
        let (holds, explanation) =
            explanations.at(&format!("duplicates?strategy=inbox&effect=1&{fault}")).await;
        assert!(!holds);
        assert_eq!(explanation.why[0].text.contains("rollback"), is_taken_back, "{explanation:?}");
    }
    insta::assert_snapshot!(explanations);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn second_insert_waits_for_the_unique_key() {
    let both =
        ["receive", "begin", "remember"].map(|step| format!("consumer-1/{step}#1,consumer-2/{step}#1"));
    let address = format!(
        "/labs/duplicates?strategy=inbox&consumers=2&engine.store=postgres&lost-confirm=publisher/publish#1\
         &schedule=recorded&choices=publisher/publish#1,publisher/publish#2,{}",
        both.join(",")
    );
    let (lab, _folder) = open_lab().await;
    let entries = run_at(&lab, &address).await;
    let waits = entries.iter().filter_map(|entry| match &entry.event {
        Event::Blocked { lock, by } => Some((lock, by.join(","))),
        _ => None,
    });
    let key =
        Lock::Key { row: model::journal::event::RowRef { table: "inbox".into(), key: "payment-1".into() } };
    assert_eq!(waits.collect::<Vec<_>>(), [(&key, "consumer-1".to_owned())]);
    insta::assert_snapshot!(key);
    let wait = entries.iter().find(|entry| matches!(entry.event, Event::Blocked { .. })).unwrap();
    let explained = Transcript::new().await.add("wait", &entries);
    assert!(explained.why.iter().any(|sentence| sentence.entries == [wait.seq]), "{explained:?}");
}
