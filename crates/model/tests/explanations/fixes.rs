//! Tests which fixes an explanation suggests; each of them was run, and kept the invariant that had broken.

use model::explanation::GuaranteeOutcome;

use crate::explained::Explained;
use crate::recorded;

fn explanation(name: &str) -> Explained {
    recorded::explained(recorded::entries("fixes.jsonl", name), &recorded::catalog("fixes.json"))
}

/// Checks the strategies of the suggested runs.
#[track_caller]
fn check(name: &str, expected: &[&str]) {
    assert_eq!(explanation(name).fixes(), expected, "{name}");
}

#[test]
fn wording() {
    insta::assert_snapshot!(recorded::all_explanations(
        "fixes.jsonl",
        &recorded::catalog("fixes.json"),
        Explained::full_text
    ));
}

#[test]
fn outage_gets_a_fix_tested_with_crashes() {
    check("cut-off-from-the-broker", &["inbox"]);
}

#[test]
fn long_outage_rules_out_the_broker_window() {
    // “Broker window” would charge twice here.
    check("cut-off-for-long", &["inbox"]);
    assert!(!explanation("cut-off-for-long").next[0].address.contains("acknowledged="));
}

#[test]
fn fix_must_be_tested_with_redeliveries() {
    // “Broker window” would fail here too: consumer-1 waits so long that the broker redelivers its message, and both
    // consumers charge.
    check("handed-out-twice", &["inbox"]);
    let explanation = explanation("held-for-longer-than-the-broker-waits");
    let check =
        explanation.guarantee.iter().find(|check| check.outcome != GuaranteeOutcome::Held).expect("it broke");
    assert_eq!(check.outcome, GuaranteeOutcome::OutsideItsPremises);
    assert!(check.text.contains("payment-2"), "{}", check.text);
}

#[test]
fn outage_is_outside_untested_guarantees() {
    let explanation = explanation("charged-twice-after-an-outage");
    let check =
        explanation.guarantee.iter().find(|check| check.outcome != GuaranteeOutcome::Held).expect("it broke");
    // This must not be reported as a bug.
    assert_eq!(check.outcome, GuaranteeOutcome::OutsideItsPremises);
}

#[test]
fn fix_keeps_the_faults_where_it_can() {
    // One relay instead of two would also hold, but would teach nothing about relays.
    check("two-relays-and-a-lost-confirmation", &["outbox-competing-by-key"]);
}

#[test]
fn fix_names_the_guarantees_it_gives_up() {
    let name = "redriven-after-a-later-event";
    check(name, &["outbox-alone"]);
    let (text, catalog) = (&explanation(name).next[0].text, recorded::catalog("fixes.json"));
    for invariant in ["no-double-effect", "no-double-order", "order-kept-per-key"] {
        let card = catalog.invariants.iter().find(|card| card.name == invariant).expect("an invariant");
        assert!(text.contains(&card.title), "{invariant}: {text}");
    }
}

#[test]
fn pause_of_the_second_buyer_gets_a_fence() {
    // buyer-2 moves first. Under a lock, buyer-1 then finds nothing left and never reaches the write before which it
    // pauses.
    check("stood-still-and-came-second", &["distributed-lock-fenced"]);
}
