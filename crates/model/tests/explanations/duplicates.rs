//! Tests which fault the evidence blames when a message took effect twice.

use model::checks;
use model::journal::event::Entry;
use model::journal::verdict::Evidence;
use serde_json::{Value, json};

const ID: &str = "order-1.placed";

/// Builds a journal from actors, operations and events. An event's `causes` field moves to its entry.
fn journal(events: Vec<(&str, &str, Value)>) -> Vec<Entry> {
    let entry = |(place, (actor, operation, mut event)): (usize, (&str, &str, Value))| {
        let causes = event.as_object_mut().and_then(|event| event.remove("causes")).unwrap_or(json!([]));
        let entry = json!({
            "seq": place + 1, "at_us": 0, "wall_us": 0, "actor": actor, "step": "step#1", "operation": operation,
            "causes": causes, "event": event,
        });
        serde_json::from_value(entry).expect("an entry")
    };
    events.into_iter().enumerate().map(entry).collect()
}

fn published() -> Value {
    let message = json!({ "id": ID, "key": "order-1", "version": 1, "body": {} });
    json!({ "type": "published", "message": message, "partition": 0, "offset": 0 })
}

fn delivered(copy: u64, delivery: u64) -> Value {
    let message = json!({ "id": ID, "key": "order-1", "version": 1, "body": {} });
    json!({
        "type": "delivered", "message": message, "partition": 0, "offset": 0, "delivery": delivery, "causes": [copy],
    })
}

fn shipped(key: &str) -> Value {
    let row = json!({ "table": "shipments", "key": key });
    json!({ "type": "stored", "row": row, "effect": "inserted", "now": { "event": ID }, "committed": true })
}

/// Returns the evidence of the duplicate effect.
fn evidence(events: Vec<(&str, &str, Value)>) -> Vec<Evidence> {
    let history = journal(events).iter().fold(checks::history::History::default(), |mut history, entry| {
        history.see(entry);
        history
    });
    (checks::no_double_effect::CHECK.judge)(&history).evidence
}

fn cites(evidence: &[Evidence], seq: u64) -> bool {
    evidence.iter().any(|piece| piece.seq == seq)
}

fn text(evidence: &[Evidence]) -> String {
    evidence.iter().map(|piece| format!("[{}] {}\n", piece.seq, piece.sentence)).collect()
}

#[test]
fn second_copy_blames_the_publisher_fault() {
    let pieces = evidence(vec![
        ("relay", ID, published()),
        ("warehouse", ID, delivered(1, 1)),
        ("warehouse", ID, shipped("1")),
        ("warehouse", ID, json!({ "type": "ack-lost", "message": ID })),
        ("relay", "order-2.placed", json!({ "type": "crashed" })),
        ("relay", ID, published()),
        ("warehouse", ID, delivered(6, 1)),
        ("warehouse", ID, shipped("2")),
    ]);
    // The crash and the second publication, but not the lost ack.
    assert!(cites(&pieces, 5) && cites(&pieces, 6) && !cites(&pieces, 4), "{pieces:#?}");
    insta::assert_snapshot!(text(&pieces));
}

#[test]
fn redelivery_blames_the_first_consumer_fault() {
    let pieces = evidence(vec![
        ("relay", ID, published()),
        ("consumer-1", ID, delivered(1, 1)),
        ("consumer-1", ID, shipped("1")),
        ("consumer-1", ID, json!({ "type": "ack-lost", "message": ID })),
        ("consumer-2", ID, delivered(1, 2)),
        ("consumer-2", ID, json!({ "type": "crashed" })),
        ("consumer-2", ID, delivered(1, 3)),
        ("consumer-2", ID, shipped("2")),
    ]);
    // The lost ack and the third delivery, but not the crash.
    assert!(cites(&pieces, 4) && cites(&pieces, 7) && !cites(&pieces, 6), "{pieces:#?}");
    insta::assert_snapshot!(text(&pieces));
}

fn moved(act: &str, card: &str) -> Value {
    json!({ "type": "tray", "act": act, "card": card, "message": ID })
}

#[test]
fn network_is_blamed_only_for_its_copy() {
    let mut texts = Vec::new();
    for is_copy in [false, true] {
        let mut again = delivered(1, 2);
        again["doubled"] = json!(is_copy);
        let pieces = evidence(vec![
            ("relay", ID, published()),
            ("network", ID, moved("double", ID)),
            ("consumer-1", ID, delivered(1, 1)),
            ("consumer-1", ID, shipped("1")),
            ("consumer-1", ID, json!({ "type": "crashed" })),
            ("consumer-1", ID, again),
            ("consumer-1", ID, shipped("2")),
        ]);
        // Entry 2 is the duplication, entry 5 the crash.
        assert_eq!((cites(&pieces, 2), cites(&pieces, 5)), (is_copy, !is_copy), "{pieces:#?}");
        texts.push(text(&pieces));
    }
    insta::assert_snapshot!(texts.join("\n"));
}
