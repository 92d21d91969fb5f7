//! Checks, over seeded runs with many faults, that a cause cites only faults that struck its own operations.

use model::checks::mail::is_relay;
use model::explanation::{Sentence, SentenceKind};
use model::journal::event::{Entry, Event};
use model::spec::names::request_of;
use serde_json::json;

use super::check;
use crate::harness::{open_lab, run_all, seeds, spec, verdict};

/// Strategies that faults can break, by scenario.
const BREAKABLE: [(&str, &[&str]); 7] = [
    ("stock", &["distributed-lock", "single-writer"]),
    ("transfer", &["unprotected"]),
    ("checkout", &["compensation-in-memory"]),
    ("order-status", &["arrival-order", "version-read-first", "partitioned"]),
    ("payments", &["none", "memory-cache", "dedup-then-effect", "effect-then-dedup", "inbox-select-first"]),
    ("order-placed", &["publish-after-commit", "publish-before-commit", "outbox-polling"]),
    ("shop", &["no-stage", "outbox-alone"]),
];
/// Settings for several operations at once, so that many faults strike a bystander.
const LOAD: [(&str, u64); 7] = [
    ("buyers", 3),
    ("quantity", 3),
    ("payments", 3),
    ("consumers", 2),
    ("changes", 1),
    ("keeps_inbox", 0),
    ("rebalance", 1),
];
/// Fault rates in per cent. The bits of the seed decide which apply, besides crashes.
const RATES: [(&str, u64); 6] = [
    ("lost_acks", 25),
    ("pauses", 15),
    ("effect", 1),
    ("lost_confirms", 25),
    ("doubled", 20),
    ("lost_answers", 25),
];

/// Returns the message or operation that a fault struck, or `None` if the entry is not a fault.
fn struck(entry: &Entry) -> Option<&str> {
    match &entry.event {
        Event::AckLost { message } | Event::ConfirmLost { message } => Some(message),
        Event::InFlight(moved) => Some(&moved.message),
        Event::Crashed
        | Event::Paused { .. }
        | Event::CutOff(_)
        | Event::NoAnswer(_)
        | Event::EngineRefused { .. } => Some(entry.operation.as_deref().unwrap_or_default()),
        _ => None,
    }
}

/// Whether an entry works on this message or operation.
fn is_about(entry: &Entry, id: &str) -> bool {
    let is_published = matches!(&entry.event, Event::Published { message, .. } if message.id == id);
    is_published || entry.operation.as_deref().map(request_of) == Some(request_of(id))
}

/// Checks the faults that a cause cites, and returns how many there are.
fn check_faults(place: &str, cause: &Sentence, entries: &[Entry]) -> usize {
    let at = |seq: u64| &entries[seq as usize - 1];
    let judged = verdict(entries).on(&cause.about[0]).expect("it is judged");
    let evidence: Vec<&Entry> = judged.evidence.iter().map(|piece| at(piece.seq)).collect();
    let cited = || cause.entries.iter().map(|seq| at(*seq));
    let work: Vec<&Entry> =
        evidence.iter().copied().chain(cited()).filter(|entry| struck(entry).is_none()).collect();
    let faults: Vec<(&Entry, &str)> = cited().filter_map(|entry| Some((entry, struck(entry)?))).collect();
    for (fault, id) in &faults {
        // A relay holds a whole batch, so it counts if a cited row was in the outbox by then.
        let is_in_outbox = |entry: &Entry| match &entry.event {
            Event::Stored { row, .. } if row.table == "outbox" && entry.seq < fault.seq => {
                work.iter().any(|step| is_about(step, &row.key) || step.operation == entry.operation)
            }
            _ => false,
        };
        let has_struck =
            work.iter().any(|step| is_about(step, id)) || is_relay(fault) && entries.iter().any(is_in_outbox);
        assert!(has_struck, "{place}: entry {} struck {id:?}: {}", fault.seq, cause.text);
    }
    faults.len()
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn cited_fault_hit_what_it_explains() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut specs = Vec::new();
    for (name, strategies) in BREAKABLE {
        let scenario = catalog.scenarios.iter().find(|card| card.name == name).expect("a scenario");
        for (strategy, seed) in
            strategies.iter().flat_map(|strategy| seeds(12, 128).map(move |seed| (strategy, seed)))
        {
            let rates =
                RATES.iter().enumerate().filter(|(bit, _)| (seed * 11) >> bit & 1 == 1).map(|(_, rate)| rate);
            let settings = LOAD.iter().chain(rates).chain(&[("crashes", 12)]);
            let settings =
                settings.filter(|(setting, _)| scenario.settings.iter().any(|known| known.name == *setting));
            let workload: serde_json::Map<_, _> =
                settings.map(|(setting, value)| ((*setting).to_owned(), json!(value))).collect();
            let fields = json!({
                "lab": scenario.lab, "scenario": name, "strategy": strategy, "seed": seed,
                "schedule": { "kind": "seeded" }, "workload": workload,
            });
            specs.push((fields.to_string(), spec(&lab, "sqlite", fields)));
        }
    }
    let (runs, mut faults) = (specs.len(), 0);
    run_all(&lab, specs, |place, entries| {
        let explanation = check(&place, entries, &catalog);
        for cause in explanation.why.iter().filter(|sentence| sentence.kind == SentenceKind::Cause) {
            faults += check_faults(&place, cause, entries);
        }
    })
    .await;
    assert!(2 * faults > runs, "only {faults} faults were cited in {runs} runs");
}
