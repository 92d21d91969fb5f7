//! Excerpts of recorded runs, and the sentences that they must be told in: one for each form.

use lab::catalog::Catalog;
use lab::checks;
use lab::event::{Entry, Event};
use lab::story::{Kind, Sentence, Story, tell};
use serde::Deserialize;

/// Anomalies that neither SQLite nor PostgreSQL lets happen at any level.
const NEVER_BROKEN: [&str; 5] = [
    "no-dirty-write",
    "no-aborted-read",
    "no-intermediate-read",
    "no-circular-flow",
    "no-vanishing-transaction",
];

/// The entries that a sentence cites, between the header and the verdict of their run.
#[derive(Deserialize)]
struct Excerpt {
    text: String,
    entries: Vec<Entry>,
}

/// A catalog that knows the invariants and nothing else.
fn catalog() -> Catalog {
    Catalog {
        version: String::new(),
        labs: Vec::new(),
        scenarios: Vec::new(),
        strategies: Vec::new(),
        invariants: checks::cards(),
        engines: Vec::new(),
        challenges: Vec::new(),
        lessons: Vec::new(),
    }
}

fn excerpts() -> Vec<Excerpt> {
    let path = format!("{}/tests/excerpts/stories.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    text.lines().map(|line| serde_json::from_str(line).expect("an excerpt")).collect()
}

/// A run about charges, as it was recorded, without its verdict: it is judged anew.
#[derive(Deserialize)]
struct Charges {
    name: String,
    entries: Vec<Entry>,
}

fn story_of_charges(name: &str) -> Story {
    let path = format!("{}/tests/excerpts/charges.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    let mut runs = text.lines().map(|line| serde_json::from_str::<Charges>(line).expect("a run"));
    let run = runs.find(|run| run.name == name).unwrap_or_else(|| panic!("no run is called {name}"));
    tell(&run.entries, &catalog()).expect("a journal with a header")
}

fn journal(name: &str) -> Vec<Entry> {
    let path = format!("{}/tests/golden/{name}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(&path).unwrap_or_else(|error| panic!("{path}: {error}"));
    text.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect()
}

fn story(name: &str) -> Story {
    tell(&journal(name), &catalog()).expect("a journal with a header")
}

fn texts(kind: Kind, story: &Story) -> Vec<&str> {
    let of_kind = |sentence: &&Sentence| sentence.kind == kind;
    story.why.iter().filter(of_kind).map(|sentence| sentence.text.as_str()).collect()
}

#[test]
fn each_excerpt_is_told_in_its_sentence() {
    let catalog = catalog();
    for Excerpt { text, entries } in excerpts() {
        let story = tell(&entries, &catalog).expect("a journal with a header");
        let told: Vec<&str> = story.why.iter().map(|sentence| sentence.text.as_str()).collect();
        assert!(told.contains(&text.as_str()), "{text}\nis told as\n{told:#?}");
    }
}

#[test]
fn every_invariant_has_an_excerpt_of_its_breach() {
    let catalog = catalog();
    let told: Vec<String> = excerpts()
        .iter()
        .filter_map(|excerpt| tell(&excerpt.entries, &catalog))
        .flat_map(|story| story.why)
        .filter(|sentence| sentence.kind == Kind::Cause)
        .flat_map(|sentence| sentence.about)
        .collect();
    for check in checks::ALL.iter().filter(|check| !NEVER_BROKEN.contains(&check.name)) {
        assert!(told.iter().any(|name| name == check.name), "{} was never broken", check.name);
    }
}

#[test]
fn a_lost_update_is_told_from_the_read_to_the_write_that_replaced_another_one() {
    let story = story("unprotected-sqlite");
    assert_eq!(
        texts(Kind::Cause, &story),
        [
            "buyer-2 read 1 from stock sku-001 [6] before buyer-1 wrote 0 there [9]. Its own write of 0 [11] replaced that write, which it had never seen: that write is lost.",
            "At the start there was 1 of sku-001 [2]. buyer-1 [9] and buyer-2 [11] each set stock sku-001 to 0, from what they had read before: they sold the same goods. The row looks healthy, and all the sales are on record [13].",
        ]
    );
    assert_eq!(story.why[0].entries, [6, 9, 11]);
    assert!(texts(Kind::Untested, &story).is_empty());
}

#[test]
fn the_victim_of_a_lost_update_is_not_blamed_where_its_answer_came_last() {
    let mut entries = journal("unprotected-sqlite");
    entries.retain(|entry| !matches!(entry.event, Event::Verdict(_)));
    // As in a live run: buyer-2 wrote last, and was answered first.
    let at = |seq| entries.iter().position(|entry: &Entry| entry.seq == seq).expect("an entry");
    let (first, second) = (at(9), at(11));
    entries.swap(first, second);
    (entries[first].seq, entries[second].seq) = (9, 11);
    let told = tell(&entries, &catalog()).expect("a journal with a header");
    assert_eq!(
        texts(Kind::Cause, &told)[0],
        "buyer-2 read 1 from stock sku-001 [6] before buyer-1 wrote 0 there [11]. Its own write of 0 [9] replaced that write, which it had never seen: that write is lost. The engine wrote them in this order; its answers came in the other."
    );
}

#[test]
fn a_cure_says_which_conflict_protected_it() {
    let story = story("optimistic-sqlite");
    let told = texts(Kind::Protection, &story);
    assert!(told[0].contains("It found version 2 where it expected 1, and wrote nothing"), "{told:?}");
}

#[test]
fn a_lock_says_who_waited_for_whom() {
    let story = story("row-lock-postgres");
    let told = texts(Kind::Protection, &story);
    assert!(told[0].contains("had to wait for the row lock of stock sku-001 behind buyer-2"), "{told:?}");
}

#[test]
fn a_journal_that_breaks_off_says_that_nobody_can_say() {
    let mut entries = journal("optimistic-sqlite");
    entries.truncate(10);
    let story = tell(&entries, &catalog()).expect("a journal with a header");
    let told = texts(Kind::Undecided, &story);
    assert!(
        told[0].starts_with("The journal ends before anybody looked what was left in the end [10]."),
        "{told:?}"
    );
    assert_eq!(texts(Kind::Untested, &story).len(), 0);
}

#[test]
fn a_buyer_who_is_alone_puts_nothing_to_the_test() {
    let mut entries = journal("unprotected-sqlite");
    entries.retain(|entry| {
        entry.actor.as_deref() != Some("buyer-2") && !matches!(entry.event, Event::Verdict(_))
    });
    for entry in &mut entries {
        if let Event::FinalRead { rows, sales, .. } = &mut entry.event {
            sales.retain(|sale| sale.operation == "buyer-1.1");
            rows[0].counter.last_op = "buyer-1.1".into();
        }
    }
    let story = tell(&entries, &catalog()).expect("a journal with a header");
    assert_eq!(
        texts(Kind::Untested, &story),
        [
            "Nobody else wrote stock sku-001 between the read of buyer-1 [5] and its write [9]. So this run was no test of \u{201c}No lost update\u{201d} and \u{201c}No oversell\u{201d}."
        ]
    );
}

#[test]
fn an_id_that_was_remembered_and_never_charged_for_is_no_protection() {
    for name in ["remembered-and-never-charged", "correction-charged-alone"] {
        let story = story_of_charges(name);
        assert!(texts(Kind::Protection, &story).is_empty(), "{name}: {:#?}", story.why);
    }
}

#[test]
fn a_payment_that_was_remembered_too_early_is_passed_over_when_it_comes_again() {
    assert_eq!(
        texts(Kind::Cause, &story_of_charges("correction-charged-alone")),
        [
            "payment-1 asks for 1000 cents [3]. consumer-1 remembered payment-1 as handled before it had charged [6], then consumer-1 crashed before it could charge [7]. When it came once more, consumer-1 found it remembered and passed it over [14]. So nobody ever charged for it [16]."
        ]
    );
}

#[test]
fn a_call_that_was_answered_with_the_first_answer_is_not_blamed_for_the_second_charge() {
    assert_eq!(
        texts(Kind::Cause, &story_of_charges("key-forgotten")),
        [
            "payment-1 asks for 1000 cents [3]. consumer-1 called the provider for payment-1 with the key payment-1 [6]. Then the acknowledgement of payment-1 was lost on its way [8]. When it came once more, consumer-1 called the provider for payment-1 with the key payment-1 [14]: the provider did not know the key any more, and charged anew [15]. In the end more is charged than was asked for [21]."
        ]
    );
}

#[test]
fn a_correction_is_not_blamed_for_the_charge_that_it_corrects() {
    assert_eq!(
        texts(Kind::Cause, &story_of_charges("correction-handled-twice")),
        [
            "payment-1.raised asks for 1200 cents [4]. consumer-1 raised what is charged for payment-1 to 1200 cents [11]. Then consumer-1 crashed before it could acknowledge [12]. When it came once more, consumer-1 went by version 2, which it had just read [15], and raised what is charged for payment-1 to 1400 cents [16]. In the end more is charged than was asked for [18]."
        ]
    );
}

#[test]
fn what_came_between_two_charges_is_told() {
    let told = |name: &str| texts(Kind::Cause, &story_of_charges(name)).concat();
    let crash = told("crash-before-remembering");
    assert!(crash.contains("Then consumer-1 crashed before it could remember the message [7]."), "{crash}");
    let lost = told("answer-lost");
    assert!(lost.contains("Then consumer-1 got no answer to its call [7]."), "{lost}");
    let both = told("both-looked");
    assert!(both.contains("consumer-2 had looked before that, and wrote a charge"), "{both}");
}
