//! Short recorded runs whose stories kept silent about what did the damage, and what must be told of it.

mod recorded;

use lab::checks;
use lab::event::Entry;
use lab::story::{Count, Counted, Kind, Story, tell};
use lab::verdict::EVIDENCE_MAX;

fn entries(name: &str) -> Vec<Entry> {
    recorded::entries("silent.jsonl", name)
}

fn story(name: &str) -> Story {
    tell(&entries(name), &recorded::catalog("promises.json")).expect("a journal with a header")
}

/// All sentences of a kind.
fn check(name: &str, kind: Kind, expected: &[&str]) {
    let story = story(name);
    let told = story.why.iter().filter(|sentence| sentence.kind == kind);
    assert_eq!(told.map(|sentence| sentence.text.as_str()).collect::<Vec<_>>(), expected);
}

/// The entries that the verdict cites for a breach.
fn check_evidence(name: &str, invariant: &str, expected: &[u64]) {
    let verdict = checks::judge(&entries(name));
    let pieces = &verdict.on(invariant).expect("it is judged").evidence;
    assert!((3..=EVIDENCE_MAX).contains(&pieces.len()), "{pieces:?}");
    assert_eq!(pieces.iter().map(|piece| piece.seq).collect::<Vec<_>>(), expected);
}

#[test]
fn a_row_that_nobody_can_read_holds_up_all_later_orders_in_the_log() {
    check(
        "one-row-holds-up-the-log",
        Kind::Trouble,
        &[
            "relay could not read order-1.placed and parked it [21]. The database's log is read in order, so all later orders waited, too, until person had mended that row [41]. Only then was order-2.placed published [47].",
        ],
    );
}

#[test]
fn of_two_who_stood_still_each_is_told_who_did_harm_by_it() {
    check(
        "two-stood-still",
        Kind::Trouble,
        &[
            "consumer-2 stood still for a while [10]. It went on as if no time had passed.",
            "consumer-1 stood still for a while [15]. It had not acknowledged order-1.paid, so the broker handed the message out again, to consumer-2 [13].",
        ],
    );
    check(
        "two-lost-their-leases",
        Kind::Trouble,
        &[
            "buyer-2 stood still for a while [35]. Its lease ran out meanwhile [26], and it did not notice.",
            "buyer-3 stood still for a while [29]. Its lease had run out, and buyer-1 was granted the next one [19], before buyer-3 came to the step write [32]. It had not noticed. No write had come with the newer token yet: only a fence that is raised before the read would have turned buyer-3 away.",
        ],
    );
}

#[test]
fn a_relay_that_stood_still_between_two_rows_was_late_with_the_second_one() {
    check(
        "relay-stood-still-between-two-rows",
        Kind::Trouble,
        &[
            "relay-2 stood still for a while [43]. It went on as if no time had passed.",
            "relay-2 had claimed order-1.changed-1 [18] and not sent it yet, so relay-1 passed that row over and took order-1.changed-2, a later one of the same order [33].",
        ],
    );
}

#[test]
fn a_standstill_for_which_a_request_was_carried_out_again_is_told_beside_that() {
    check(
        "consumer-stood-still-before-the-acknowledgement",
        Kind::Trouble,
        &[
            "consumer-1 stood still for a while [29]. It had not acknowledged buyer-1.1, so the broker handed the message out again, to consumer-2 [13].",
        ],
    );
}

#[test]
fn a_standstill_before_the_first_read_did_no_harm() {
    check("stood-still-before-it-read", Kind::Trouble, &[]);
}

#[test]
fn of_several_lost_writes_one_is_told_and_all_are_counted() {
    let name = "three-buyers";
    check(
        name,
        Kind::Cause,
        &[
            "buyer-3 read 10 from stock sku-001 [6] before buyer-1 wrote 9 there [10]. Its own write of 9 [13] replaced that write, which it had never seen: that write is lost. In all, a write was lost 2 times.",
        ],
    );
    assert_eq!(story(name).why[0].counts, [Count { of: Counted::Overlaps, times: 2 }]);
}

#[test]
fn an_event_that_the_view_lacks_is_told_with_what_made_it_late_and_who_came_first() {
    let invariant = "final-view-correct";
    check_evidence("held-back-and-left-aside", invariant, &[4, 5, 9, 13, 15]);
    check(
        "held-back-and-left-aside",
        Kind::Cause,
        &[
            "The latest event of order-1 is order-1.paid, version 2 [5]. consumer-2 brought order-1.paid into the view [9] before order-1.placed, which the network had held back [4]. When consumer-2 came with that one, it found the view at version 2 already, and wrote nothing [13]. In the end the view shows it as paid, version 2, but counts 1 step instead of 2 [15].",
            "order-1.placed was published [3] and handed to consumer-2 [11]. On the way the network held it back [4] and consumer-2 found the view at version 2 already, and wrote nothing [13]. What it said is in no view [15].",
        ],
    );
    check_evidence("in-hand-and-left-aside", invariant, &[4, 6, 9, 10, 13]);
    check(
        "in-hand-and-left-aside",
        Kind::Cause,
        &[
            "The latest event of order-1 is order-1.paid, version 2 [6]. consumer-1 brought order-1.paid into the view [9] before order-1.placed, which consumer-2 had been handed by then [4]. When consumer-2 came with that one, it found the view at version 2 already, and wrote nothing [10]. In the end the view shows it as paid, version 2, but counts 1 step instead of 2 [13].",
            "order-1.placed was published [3] and handed to consumer-2 [4]. Then consumer-2 found the view at version 2 already, and wrote nothing [10]. What it said is in no view [13].",
        ],
    );
}

#[test]
fn an_acknowledgement_that_was_lost_in_an_outage_is_told_with_the_outage() {
    check(
        "broker-out-of-reach",
        Kind::Trouble,
        &[
            "The broker could not be reached for a while [6], so the acknowledgement of payment-1 was lost on its way [12].",
        ],
    );
}

#[test]
fn two_who_had_one_event_in_hand_are_told_with_the_network_that_delivered_it_twice() {
    let name = "delivered-twice-at-once";
    check_evidence(name, "no-double-effect", &[8, 9, 10, 12, 14, 64]);
    let story = story(name);
    let expected = "The network delivered order-1.placed twice [9]. consumer-2 sent the goods for order-1.placed [12]. consumer-1 had been handed it, too [10], and now sent them again [14]: nothing remembered the first time [64].";
    assert!(story.why.iter().any(|sentence| sentence.text == expected), "{:#?}", story.why);
}

#[test]
fn a_row_that_was_mended_and_that_no_relay_looked_for_is_left_for_that() {
    let name = "mended-when-no-relay-looked";
    check_evidence(name, "outbox-drained", &[7, 16, 23, 32, 33]);
    check(
        name,
        Kind::Cause,
        &[
            "service-1 wrote order-1, event order-1.placed [6]. Then relay could not read order-1.placed and parked it [16] and person mended order-1.placed when no relay looked any more [32], and nothing was left that would have sent its event. The order is there, and nobody was ever told [33].",
            "service-1 put order-1.placed into the outbox [7]. Then relay could not read order-1.placed and parked it [16] and person mended order-1.placed when no relay looked any more [32]. relay got as far as order-2.placed [23]. When everything was quiet it was still waiting there [33].",
        ],
    );
}

#[test]
fn whoever_did_not_reach_the_broker_is_told_to_have_been_late_for_that() {
    let name = "publisher-out-of-reach";
    check_evidence(name, "order-kept-per-key", &[10, 14, 37, 48, 51, 62]);
    check(
        name,
        Kind::Cause,
        &[
            "order-1.placed happened first [10]. Then service-1 could not reach the broker [14]. service-2 published order-1.changed-1 [37] before service-1 published order-1.placed [51]. warehouse acted upon order-1.changed-1 [48], and only then did warehouse act upon order-1.placed [62].",
        ],
    );
}

#[test]
fn a_publication_that_came_again_is_told_with_the_confirmation_that_was_lost() {
    check(
        "confirmation-lost-and-forgotten",
        Kind::Trouble,
        &["publisher never learned that the broker had payment-1 [4], so it published that once more [11]."],
    );
}

#[test]
fn a_standstill_in_a_transaction_keeps_others_from_their_answers() {
    check(
        "stood-still-with-a-lock",
        Kind::Trouble,
        &[
            "consumer-1 stood still for a while [23]. It held the database's write lock, for which service-1 had to wait [19]. So customer-2 got no answer in time [21].",
        ],
    );
}

#[test]
fn whoever_hands_on_what_the_network_delivered_twice_did_not_publish_it_again_by_itself() {
    let name = "forwarder-was-handed-it-twice";
    check_evidence(name, "final-view-correct", &[11, 29, 36, 38]);
    check(
        name,
        Kind::Cause,
        &[
            "The latest event of order-2 is order-2.paid, version 2 [11]. consumer-2 brought order-2.paid into the view [29], and consumer-2 brought it in once more [36]. In the end the view shows it as paid, version 2, but counts 3 steps instead of 2 [38].",
            "The network delivered order-2.paid twice [23]. consumer-2 brought order-2.paid into the view [29]. Then order-2.paid was handed to forwarder again [30], and consumer-2 brought it in once more [36]: nothing remembered the first time.",
        ],
    );
}

#[test]
fn a_row_that_was_committed_behind_the_relay_is_told_with_the_writer_that_stood_still() {
    let name = "committed-behind-the-relay";
    check_evidence(name, "no-event-lost", &[8, 15, 25, 28]);
    check(
        name,
        Kind::Cause,
        &[
            "service-1 wrote order-1, event order-1.placed [8]. relay published order-2.placed and went on [15], and only then did service-1 commit that [25]: whoever asks only for higher numbers than the last one has passed it. The order is there, and nobody was ever told [28].",
            "service-1 put order-1.placed into the outbox [9]. relay published order-2.placed and went on [15], and only then did service-1 commit that [25]: whoever asks only for higher numbers than the last one has passed it. When everything was quiet it was still waiting there [28].",
        ],
    );
    let expected = "service-1 stood still for a while [24]. It went on as if no time had passed.";
    check(name, Kind::Trouble, &[expected]);
}

#[test]
fn a_lease_that_ran_out_between_a_write_and_its_commit_is_told() {
    let expected = "buyer-1 stood still for a while [21]. Its lease had run out, and buyer-2 was granted the next one [16], before buyer-1 came to the step commit [22]. It had not noticed.";
    check("ran-out-before-the-commit", Kind::Trouble, &[expected]);
}
