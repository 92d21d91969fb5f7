//! Tests which fault the evidence blames when a message took effect twice.

use lab::checks;
use lab::event::Entry;
use lab::verdict::Evidence;
use serde_json::{Value, json};

const ID: &str = "order-1.placed";

/// A journal of these events, each with its actor and the operation it belongs to; `causes` stands in the event.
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

/// What the evidence says of the double effect.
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
fn another_copy_is_explained_by_what_its_publisher_met_at_whatever_step() {
    let told = evidence(vec![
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
    assert!(cites(&told, 5) && cites(&told, 6) && !cites(&told, 4), "{told:#?}");
    insta::assert_snapshot!(text(&told));
}

#[test]
fn another_delivery_is_explained_by_whoever_had_the_message_before() {
    let told = evidence(vec![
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
    assert!(cites(&told, 4) && cites(&told, 7) && !cites(&told, 6), "{told:#?}");
    insta::assert_snapshot!(text(&told));
}

fn moved(act: &str, card: &str) -> Value {
    json!({ "type": "tray", "act": act, "card": card, "message": ID })
}

#[test]
fn the_network_is_blamed_for_a_copy_only_where_that_copy_was_handled() {
    let mut texts = Vec::new();
    for is_copy in [false, true] {
        let mut again = delivered(1, 2);
        again["doubled"] = json!(is_copy);
        let told = evidence(vec![
            ("relay", ID, published()),
            ("network", ID, moved("double", ID)),
            ("consumer-1", ID, delivered(1, 1)),
            ("consumer-1", ID, shipped("1")),
            ("consumer-1", ID, json!({ "type": "crashed" })),
            ("consumer-1", ID, again),
            ("consumer-1", ID, shipped("2")),
        ]);
        // Entry 2 is the duplication, entry 5 the crash.
        assert_eq!((cites(&told, 2), cites(&told, 5)), (is_copy, !is_copy), "{told:#?}");
        texts.push(text(&told));
    }
    insta::assert_snapshot!(texts.join("\n"));
}
