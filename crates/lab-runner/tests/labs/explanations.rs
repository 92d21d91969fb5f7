//! Checks explanations against real journals: every name and number comes from a cited entry or the verdict, every
//! total can be recounted, and every broken invariant has a cause.

#[path = "explanations/cases.rs"]
mod cases;
#[path = "explanations/struck.rs"]
mod struck;

use std::collections::{BTreeSet, HashSet};
use std::sync::Arc;

use model::explanation::{
    Counted, Explanation, GuaranteeOutcome, SENTENCES_MAX, SUGGESTIONS_MAX, Sentence, SentenceKind, explain,
};
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::catalog::{Catalog, GuaranteeValue};
use model::spec::{Pace, Spec};
use serde_json::json;

use crate::harness::{STORES, open_lab, run, sample, spec, verdict};
use crate::recount::recount;

/// No explanation is longer than this, even with many broken invariants.
const WORDS_MAX: usize = 160;

/// Returns the words and numbers of a text, without punctuation.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let is_edge = |letter: char| !letter.is_alphanumeric();
    text.split(|letter: char| !letter.is_alphanumeric() && !['-', '.', '~', '_', '\''].contains(&letter))
        .map(move |word| word.strip_suffix("'s").unwrap_or(word))
        .map(move |word| {
            word.trim_end_matches(is_edge).trim_start_matches(|letter| is_edge(letter) && letter != '-')
        })
        .filter(|word| !word.is_empty())
}

/// Returns a sentence's text without its entry marks, invariant titles and counts.
fn said(sentence: &Sentence, catalog: &Catalog) -> String {
    let mut text = sentence.text.clone();
    for seq in &sentence.entries {
        text = text.replace(&format!("[{seq}]"), "");
    }
    for card in &catalog.invariants {
        text = text.replace(&format!("\u{201c}{}\u{201d}", card.title), "");
    }
    // With an article it is the role, not the actor of that name.
    for role in ["The relay", "the relay", "No relay"] {
        text = text.replace(role, "");
    }
    for count in &sentence.counts {
        text = text.replacen(&format!("{} times", count.times), "", 1);
    }
    text
}

fn check_sentence(place: &str, sentence: &Sentence, entries: &[Entry], catalog: &Catalog) {
    assert!(!sentence.text.trim().is_empty() && !sentence.entries.is_empty(), "{place}: {sentence:?}");
    let cited: Vec<&Entry> = entries.iter().filter(|entry| sentence.entries.contains(&entry.seq)).collect();
    assert_eq!(cited.len(), sentence.entries.len(), "{place}: {sentence:?}");
    let mut json: Vec<String> =
        cited.iter().map(|entry| serde_json::to_string(entry).expect("JSON")).collect();
    // A headline quotes the verdict. The two terms only look like names.
    let about =
        verdict(entries).judgements.iter().filter(|judged| sentence.about.contains(&judged.invariant));
    json.extend(about.filter(|_| sentence.kind == SentenceKind::Cause).map(|judged| judged.found.clone()));
    json.push("dead-letter dead-lettered".to_owned());
    let known: HashSet<&str> = json.iter().flat_map(|text| tokens(text)).collect();
    let Event::Header(header) = &entries[0].event else { panic!("{place}: no header") };
    let actors: BTreeSet<&str> = header.actors.iter().map(String::as_str).collect();
    let said = said(sentence, catalog);
    for word in tokens(&said) {
        let is_name = word.contains('-')
            || word.contains(|letter: char| letter.is_ascii_digit())
            || actors.contains(word);
        assert!(!is_name || known.contains(word), "{place}: {word:?} is not cited: {}", sentence.text);
    }
    for count in &sentence.counts {
        assert_eq!(count.times, recount(count.of, entries), "{place}: {:?}: {}", count.of, sentence.text);
    }
}

pub(crate) fn check(place: &str, entries: &[Entry], catalog: &Catalog) -> Explanation {
    let explanation = explain(entries, catalog).expect("a journal with a header");
    for sentence in &explanation.why {
        check_sentence(place, sentence, entries, catalog);
    }
    let verdict = verdict(entries);
    let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
    for judgement in broken {
        let is_told = |sentence: &&Sentence| {
            sentence.kind == SentenceKind::Cause && sentence.about.contains(&judgement.invariant)
        };
        assert!(
            explanation.why.iter().any(|sentence| is_told(&sentence)),
            "{place}: {} has no cause",
            judgement.invariant
        );
    }
    assert!(
        !explanation.why.is_empty() && explanation.why.len() <= SENTENCES_MAX,
        "{place}: {:#?}",
        explanation.why
    );
    let words = explanation
        .why
        .iter()
        .flat_map(|sentence| sentence.text.split(' '))
        .filter(|word| !word.starts_with('['));
    assert!(words.count() <= WORDS_MAX, "{place}: too long: {:#?}", explanation.why);
    assert_eq!(explanation.guarantee.len(), verdict.judgements.len(), "{place}");
    assert!((1..=SUGGESTIONS_MAX).contains(&explanation.next.len()), "{place}: {:?}", explanation.next);
    for step in &explanation.next {
        let is_of_workbench = spec_at(&step.address, catalog).is_some();
        assert!(is_of_workbench || step.address.starts_with("/compare?"), "{place}: {}", step.address);
    }
    explanation
}

/// Returns a strategy's first counterexample for an invariant on a store, at instant pace.
pub(crate) fn counterexample(catalog: &Catalog, strategy: &str, invariant: &str, store: &str) -> Spec {
    let card = catalog.strategies.iter().find(|card| card.name == strategy).expect("it is in the catalog");
    let mut cells = card.guarantees.iter().filter(|cell| cell.invariant == invariant && cell.engine == store);
    Spec { pace: Pace::Instant, ..cells.find_map(|cell| cell.witness.clone()).expect("a counterexample") }
}

/// Returns an explanation's explanation and the titles of its suggestions, one on each line.
pub(crate) fn wording(explanation: &Explanation) -> String {
    let why = explanation.why.iter().map(|sentence| sentence.text.as_str());
    why.chain(explanation.next.iter().map(|step| step.title.as_str())).collect::<Vec<_>>().join("\n")
}

/// Returns the spec behind the address of a lab page, or `None` for another page.
pub(crate) fn spec_at(address: &str, catalog: &Catalog) -> Option<Spec> {
    let (lab, query) = address.strip_prefix("/labs/")?.split_once('?')?;
    let decoded = |text: &str| text.replace("%23", "#").replace("%40", "@").replace("%20", " ");
    let pairs = query.split('&').filter_map(|pair| pair.split_once('='));
    let pairs: Vec<(String, String)> = pairs.map(|(key, value)| (decoded(key), decoded(value))).collect();
    let read = model::spec::query::read(lab, &pairs, &[], catalog);
    Some(read.unwrap_or_else(|faults| panic!("whatever is offered can be run: {address}: {faults:?}")))
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn lone_buyer_is_reported_as_untested() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for store in STORES {
        for card in catalog.strategies_of("stock").filter(|card| !card.is_missing_on(store)) {
            let fields = json!({
                "strategy": card.name, "schedule": { "kind": "seeded" }, "workload": { "buyers": 1, "quantity": 3 },
            });
            let entries = run(&lab, spec(&lab, store, fields)).await;
            let explanation = check(&format!("{} alone on {store}", card.name), &entries, &catalog);
            assert!(
                explanation.why.iter().any(|sentence| sentence.kind == SentenceKind::Untested),
                "{}: {:#?}",
                card.name,
                explanation.why
            );
        }
        for scenario in &catalog.scenarios {
            let mut fixed = Spec { pace: Pace::Instant, ..scenario.example.clone() };
            fixed.strategy.clone_from(&scenario.fix);
            fixed.engine.store = store.into();
            let entries = run(&lab, fixed).await;
            let place = format!("the cure {} on {store}", scenario.fix);
            let explanation = check(&place, &entries, &catalog);
            let met = explanation.why.iter().any(|told| told.kind != SentenceKind::Untested);
            assert!(met, "{place}: {:#?}", explanation.why);
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn explanations_of_faulty_runs_match_their_entries() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for store in STORES {
        for scenario in &catalog.scenarios {
            let has = |name: &str| scenario.settings.iter().any(|setting| setting.name == name);
            let cards = catalog.strategies_of(&scenario.name).filter(|card| !card.is_missing_on(store));
            for card in sample(cards, 5) {
                let mut fields =
                    json!({ "lab": scenario.lab, "scenario": scenario.name, "strategy": card.name });
                let kinds =
                    if has("crashes") { ["seeded", "seeded", "live"] } else { ["seeded", "live", "live"] };
                for (seed, kind) in kinds.into_iter().enumerate() {
                    fields["seed"] = json!(seed);
                    fields["schedule"] = json!({ "kind": kind });
                    for (setting, value) in [
                        ("crashes", 20),
                        ("outsider", 1),
                        ("duplicates", 40),
                        ("held_back", 40),
                        ("think_ms", 2),
                    ] {
                        if has(setting) && seed != 1 {
                            fields["workload"][setting] = json!(value);
                        }
                    }
                    let spec = spec(&lab, store, fields.clone());
                    let missing = |cell: &model::spec::catalog::Guarantee| {
                        cell.value == GuaranteeValue::NotOnThisEngine
                    };
                    if card.guarantees.iter().any(|cell| cell.is_about(&spec) && missing(cell)) {
                        continue;
                    }
                    let entries = run(&lab, spec).await;
                    check(
                        &format!("{kind} {} {} seed {seed} on {store}", scenario.name, card.name),
                        &entries,
                        &catalog,
                    );
                }
            }
        }
    }
}

#[tokio::test]
async fn unprotected_writer_is_outside_assumptions() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut broken = 0;
    for seed in 0..20 {
        let fields = json!({
            "strategy": "optimistic", "seed": seed, "schedule": { "kind": "seeded" },
            "workload": { "buyers": 2, "purchases": 2, "quantity": 6, "outsider": 1, "think_ms": 3 },
        });
        let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
        let explanation = check(&format!("outsider, seed {seed}"), &entries, &catalog);
        for pledge in &explanation.guarantee {
            assert_ne!(pledge.outcome, GuaranteeOutcome::Contradicted, "{}", pledge.text);
            broken += usize::from(pledge.outcome == GuaranteeOutcome::OutsideItsPremises);
        }
    }
    assert!(broken > 0, "the outsider never broke anything");
}

/// Returns the explanation of a run on SQLite, in the concurrency lab unless another is named.
pub(crate) async fn explanation_of(fields: serde_json::Value) -> Explanation {
    explanation_and_journal(fields).await.0
}

/// Returns the explanation of a run on SQLite, with its journal.
async fn explanation_and_journal(fields: serde_json::Value) -> (Explanation, Arc<[Entry]>) {
    let (lab, _folder) = open_lab().await;
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    (check("a run", &entries, &lab.catalog()), entries)
}

/// Returns the first sentence that cites an entry which counts as `of`.
fn sentence_citing<'a>(explanation: &'a Explanation, entries: &[Entry], of: Counted) -> Option<&'a Sentence> {
    let counts =
        |seq: &u64| recount(of, &entries[..*seq as usize]) > recount(of, &entries[..*seq as usize - 1]);
    explanation.why.iter().find(|sentence| sentence.entries.iter().any(counts))
}

#[tokio::test]
async fn first_fix_removes_the_unprotected_writer() {
    let explanation = explanation_of(json!({
        "strategy": "optimistic", "workload": { "outsider": 1, "quantity": 5 },
        "schedule": { "kind": "recorded", "choices": ["outsider/read#1", "buyer-1/read#1", "buyer-1/write#1", "outsider/write#1"] },
    }))
    .await;
    let first = &explanation.next[0];
    assert!(first.address.contains("strategy=optimistic"), "{first:?}");
    assert!(!first.address.contains("outsider"), "{first:?}");
}

#[tokio::test]
async fn crash_before_commit_is_explained() {
    let (explanation, entries) = explanation_and_journal(json!({
        "scenario": "transfer", "strategy": "transaction-only", "workload": { "tellers": 1 },
        "schedule": { "kind": "seeded" }, "hardships": [{ "kind": "crash", "at": "teller-1/write#2" }],
    }))
    .await;
    let told = sentence_citing(&explanation, &entries, Counted::Crashes);
    assert!(
        told.is_some_and(|told| told.about.contains(&"money-conserved".to_owned())),
        "{:?}",
        explanation.why
    );
}

#[tokio::test]
async fn stuck_reservation_is_reported_unresolved() {
    let (explanation, entries) = explanation_and_journal(json!({
        "scenario": "checkout", "strategy": "saga-log", "schedule": { "kind": "seeded" },
        "workload": { "declined": 100, "stuck": 100 },
    }))
    .await;
    assert!(sentence_citing(&explanation, &entries, Counted::Unresolved).is_some(), "{:?}", explanation.why);
    let claims_compensation =
        |told: &Sentence| told.saved.as_ref().is_some_and(|saved| saved.of == Counted::TakenBack);
    assert!(!explanation.why.iter().any(claims_compensation), "{:?}", explanation.why);
}

#[tokio::test]
async fn change_before_its_order_is_explained() {
    let steps = ["begin#1", "order#1", "outbox#1", "commit#1", "begin#2", "change#1"];
    let choices = steps.map(|step| format!("service-2/{step}"));
    let (explanation, entries) = explanation_and_journal(json!({
        "lab": "outbox", "scenario": "order-placed", "strategy": "outbox-polling",
        "workload": { "services": 2, "changes": 1 },
        "schedule": { "kind": "recorded", "choices": choices },
    }))
    .await;
    let told = sentence_citing(&explanation, &entries, Counted::NotThere).expect("the refusal is explained");
    assert_eq!(told.kind, SentenceKind::Trouble, "{told:?}");
    assert!(told.text.contains("order-1.changed-1") && told.text.contains("service-2"), "{told:?}");
}

#[tokio::test]
async fn unreached_fault_is_reported() {
    let (lab, _folder) = open_lab().await;
    let fields = json!({
        "lab": "duplicates", "schedule": { "kind": "seeded" },
        "hardships": [{ "kind": "crash", "at": "consumer-1/charge#99" }, { "kind": "crash", "at": "consumer-1/ack#1" }],
    });
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let explanation = model::explanation::explain(&entries, &lab.catalog()).expect("a journal with a header");
    let told = explanation.why.iter().find(|sentence| sentence.text.contains("consumer-1/charge#99"));
    let told = told.expect("the crash that never happened is named");
    assert_eq!((told.kind, told.entries.as_slice()), (SentenceKind::Untested, &[1][..]), "{told:?}");
    assert!(!told.text.contains("consumer-1/ack#1"), "{told:?}");
}

/// Runs a spec that breaks, and returns what its explanation says about this invariant's guarantee.
async fn pledge(fields: serde_json::Value, invariant: &str) -> (GuaranteeOutcome, String) {
    let (lab, _folder) = open_lab().await;
    let entries = run(&lab, spec(&lab, "sqlite", fields)).await;
    let explanation = check(invariant, &entries, &lab.catalog());
    let pledge = explanation
        .guarantee
        .into_iter()
        .find(|pledge| pledge.invariant == invariant)
        .expect("it was judged");
    (pledge.outcome, pledge.text)
}

#[tokio::test]
async fn absent_fault_is_not_named_as_the_cause() {
    let fields = json!({
        "lab": "duplicates", "strategy": "none", "schedule": { "kind": "seeded" }, "workload": { "lost_acks": 100 },
    });
    let (outcome, text) = pledge(fields, "no-double-charge").await;
    assert_eq!(outcome, GuaranteeOutcome::Broke);
    insta::assert_snapshot!(text);
}

#[tokio::test]
async fn unreadable_data_is_outside_assumptions() {
    let unreadable = json!({
        "lab": "outbox", "scenario": "order-placed", "strategy": "outbox-last-id",
        "schedule": { "kind": "seeded" }, "workload": { "services": 1, "orders": 1, "poison": 1 },
    });
    let poisoned = json!({
        "lab": "messages", "strategy": "version-requeue", "schedule": { "kind": "seeded" },
        "workload": { "poisoned": 100, "deliveries_max": 0 },
    });
    for (fields, invariant) in [(unreadable, "no-event-lost"), (poisoned, "no-event-lost")] {
        let (outcome, text) = pledge(fields, invariant).await;
        assert_eq!(outcome, GuaranteeOutcome::OutsideItsPremises, "{text}");
    }
}
