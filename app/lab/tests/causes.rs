//! Short recorded runs, and the causes that their breaches must be given: of all that went wrong, what did the damage.

mod recorded;

use lab::checks;
use lab::event::Entry;
use lab::story::{Kind, Story, tell};
use lab::verdict::EVIDENCE_MAX;

fn entries(name: &str) -> Vec<Entry> {
    recorded::entries("causes.jsonl", name)
}

fn story(name: &str) -> Story {
    tell(&entries(name), &recorded::catalog("promises.json")).expect("a journal with a header")
}

/// The entries that the verdict cites for a breach.
fn evidence(name: &str, invariant: &str) -> Vec<u64> {
    let verdict = checks::judge(&entries(name));
    let pieces = &verdict.on(invariant).expect("it is judged").evidence;
    assert!((3..=EVIDENCE_MAX).contains(&pieces.len()), "{pieces:?}");
    pieces.iter().map(|piece| piece.seq).collect()
}

/// The sentence about a breach.
fn check(name: &str, invariant: &str, expected: &str) {
    let story = story(name);
    let is_it = |about: &String| about == invariant;
    let mut causes = story.why.iter().filter(|sentence| sentence.kind == Kind::Cause);
    let cause = causes.find(|sentence| sentence.about.iter().any(is_it)).expect("a cause");
    assert_eq!(cause.text, expected);
}

#[test]
fn the_evidence_ends_with_what_shows_the_damage_however_much_there_is_to_tell() {
    let name = "late-and-numbered-anew";
    assert_eq!(evidence(name, "final-view-correct").last(), Some(&25));
    assert_eq!(evidence(name, "no-event-lost").last(), Some(&25));
    check(
        name,
        "final-view-correct",
        "The latest event of order-1 is order-1.shipped, version 2 [7]. Its source had begun to number anew: order-1.paid before it had been version 2 [4]. When consumer-1 was handed order-1.shipped, it left the view as it was [16]. In the end the view shows it as paid, version 2 [25].",
    );
}

#[test]
fn a_dead_letter_whose_event_is_in_the_view_is_not_blamed_for_what_that_shows() {
    check(
        "looked-before-the-other-wrote",
        "final-view-correct",
        "The latest event of order-1 is order-1.paid, version 2 [4]. But what consumer-1 wrote last, over the newer version 2, was order-1.placed [10]: it had looked at the view [7] before consumer-2 wrote order-1.paid there [9]. In the end the view shows it as placed, version 1 [15].",
    );
    let story = story("applied-and-put-aside");
    let told = format!("{:?} {:?}", story.promise, story.next);
    assert!(!told.contains("nobody sent again") && !told.contains("redrive=1"), "{told}");
}

#[test]
fn a_delivery_that_was_lost_explains_the_next_one_and_none_after_that() {
    check(
        "lost-once-and-not-acknowledged",
        "view-never-goes-back",
        "consumer-1 wrote order-1.paid into the view of order-1, version 2 [11]. Then order-1.placed, whose acknowledgement had been lost on its way [8] and which was handed to consumer-1 [13], came late, and consumer-1 wrote its version 1 over it [14]: the view went back to what was true before.",
    );
    check(
        "lost-once-and-redriven",
        "view-never-goes-back",
        "consumer-1 wrote order-1.paid into the view of order-1, version 2 [14]. Then order-1.placed, which had been sent again from the dead letters [19] and which was handed to consumer-1 [20], came late, and consumer-1 wrote its version 1 over it [21]: the view went back to what was true before.",
    );
}

#[test]
fn the_event_that_the_view_lacks_is_the_one_that_is_said_to_have_been_turned_away() {
    check(
        "turned-away-before-a-second-delivery",
        "final-view-correct",
        "The latest event of order-1 is order-1.packed, version 1 [5]. Its source had begun to number anew: order-1.paid before it had been version 2 [4]. When consumer-1 was handed order-1.packed, it left the view as it was [13]. In the end the view shows it as paid, version 2 [18].",
    );
}

#[test]
fn a_payment_that_was_tried_twice_is_told_by_the_try_that_took_the_money() {
    check(
        "paid-at-the-first-try",
        "nobody-charged-for-nothing",
        "coordinator-1 was asked for order-1 [3]. Then the warehouse kept the goods [4], the money was taken [5] and coordinator-1 crashed before it could ship [10]. Nobody gave the money back: it is paid, and no parcel was sent [13].",
    );
}

#[test]
fn an_event_that_was_in_hand_since_before_the_newer_one_did_not_come_once_more() {
    check(
        "in-hand-all-the-time",
        "order-kept-per-key",
        "consumer-3 acted upon order-2.changed-1 [170], and then consumer-3 upon order-2.changed-2 [197]. consumer-1 had been handed order-2.changed-1 before that [189], and now acted upon order-2.changed-1 again [223]: nothing remembered the first time.",
    );
}

#[test]
fn an_event_that_the_network_held_back_is_told_to_have_been_overtaken_for_that() {
    check(
        "held-back-in-the-shop",
        "order-kept-per-key",
        "order-1.placed happened first [6]. It was published first, too [8], and order-1.changed-1 after it [17]. consumer-1 acted upon order-1.changed-1 [21], and only then did consumer-1 act upon order-1.placed [24], which the network had held back [9].",
    );
}

#[test]
fn an_event_whose_service_never_heard_of_its_commit_is_lost_for_that() {
    let name = "commit-unheard";
    assert_eq!(evidence(name, "no-event-lost"), [5, 6, 9]);
    check(
        name,
        "no-event-lost",
        "service-1 wrote order-1, event order-1.placed [5]. Then the connection of service-1 to the database broke off at its commit [6]: it was committed all the same, but service-1 did not know that, and sent no event. The order is there, and nobody was ever told [9].",
    );
}

#[test]
fn on_sqlite_a_lost_answer_to_a_commit_is_said_to_have_had_no_effect() {
    let story = story("commit-heard-on-sqlite");
    let told = story.why.iter().find(|sentence| sentence.text.contains("lost-answer")).expect("a sentence");
    assert_eq!(
        told.text,
        "The run was set up with lost-answer at service-1/commit#1 [1]. It never came to that, so this changed nothing. On SQLite the database is a file in this process: the answer to a commit cannot be lost."
    );
}

#[test]
fn a_first_copy_that_came_last_is_told_with_what_delayed_it() {
    let name = "first-copy-lost-and-charged-last";
    assert_eq!(evidence(name, "no-double-charge").last(), Some(&18));
    check(
        name,
        "no-double-charge",
        "payment-1 asks for 1000 cents [3]. consumer-1 wrote a charge of 1000 cents for payment-1 [11]. Then consumer-1 removed payment-1 from the inbox, because it was too old [14]. When its first copy came, which the network had lost once, on its way [5], consumer-1 wrote a charge of 1000 cents for payment-1 [16]. In the end more is charged than was asked for [18].",
    );
}

#[test]
fn of_several_who_stood_before_a_lock_nobody_is_said_to_hold_it() {
    let story = story("several-before-one-lock");
    let told = story.why.iter().find(|sentence| sentence.kind == Kind::Protection).expect("a protection");
    let expected = "buyer-5 had to wait for the row lock of stock sku-001 behind buyer-3 and others [19]: only one at a time can hold it.";
    assert!(told.text.starts_with(expected), "{}", told.text);
}

#[test]
fn a_row_that_was_committed_after_the_relay_had_looked_was_not_passed_over() {
    let name = "relay-crashed-before-it-looked";
    assert_eq!(evidence(name, "no-event-lost"), [28, 29, 36, 55]);
    check(
        name,
        "no-event-lost",
        "service-1 wrote order-3 [28] and put its event order-3.placed into the outbox [29]. Then relay crashed before its step “claim” [36]. Nobody looked into the outbox after that, and nobody was ever told [55].",
    );
}

#[test]
fn a_row_waits_in_the_outbox_for_what_stopped_a_relay_and_not_for_what_others_met() {
    // The warehouse crashes last of all.
    check(
        "relay-crashed-before-it-looked",
        "outbox-drained",
        "service-1 put order-3.placed into the outbox [29]. Then relay crashed before its step “claim” [36]. relay got as far as order-2.placed [31]. When everything was quiet it was still waiting there [55].",
    );
    // The service that crashes has nothing to do with the row.
    check(
        "crashed-before-another-order",
        "outbox-drained",
        "service-2 put order-2.placed into the outbox [11]. Then relay could not read order-2.placed and parked it [17] and person mended order-2.placed when no relay looked any more [19]. When everything was quiet it was still waiting there [79].",
    );
}

#[test]
fn a_phantom_whose_transaction_the_engine_refused_is_told_with_the_refusal() {
    let name = "refused-after-it-was-published";
    assert_eq!(evidence(name, "no-phantom"), [19, 20, 24, 27, 34]);
    check(
        name,
        "no-phantom",
        "service-1 published order-1.changed-1 before it was committed [19]. Then the engine refused the transaction, because somebody else held the lock [24], and it was rolled back [27]. warehouse had been handed it by then [20]. It tells of something that never happened [34].",
    );
}

#[test]
fn an_event_behind_one_that_nobody_could_handle_is_not_said_to_have_been_written_over() {
    let name = "behind-another-order";
    assert_eq!(evidence(name, "final-view-correct"), [5, 33, 34, 35]);
    check(
        name,
        "final-view-correct",
        "The latest event of order-1 is order-1.paid, version 2 [5]. It was never handed out: consumer-1 gave order-2.placed back as unreadable [33] and order-2.placed blocked partition 0 and all behind it [34]. In the end the view shows it as placed, version 1 [35].",
    );
}

/// The only sentence about trouble beside the breaches.
fn check_trouble(name: &str, expected: &str) {
    let story = story(name);
    let trouble = story.why.iter().filter(|sentence| sentence.kind == Kind::Trouble);
    assert_eq!(trouble.map(|sentence| sentence.text.as_str()).collect::<Vec<_>>(), [expected]);
}

#[test]
fn a_standstill_for_which_a_message_was_handed_out_again_is_told_beside_the_breach() {
    check_trouble(
        "stood-still-before-the-acknowledgement",
        "consumer-1 stood still for a while [17]. It had not acknowledged order-1.placed, so the broker handed the message out again, to consumer-2 [14].",
    );
    check_trouble(
        "stood-still-before-three-breaches",
        "consumer-1 stood still for a while [13]. It had not acknowledged order-1.placed, so the broker handed the message out again, to consumer-2 [10].",
    );
}

#[test]
fn a_standstill_for_which_a_customer_asked_again_is_told_beside_the_double_order() {
    check_trouble(
        "service-stood-still",
        "service-1 stood still for a while [9]. So customer-1 got no answer in time [7].",
    );
}

#[test]
fn a_message_that_nobody_can_read_is_called_unreadable() {
    let name = "unreadable-in-its-partition";
    check(
        name,
        "final-view-correct",
        "The latest event of order-1 is order-1.paid, version 2 [4]. It was never handed out: consumer-1 gave order-1.placed back as unreadable [28] and order-1.placed blocked partition 0 and all behind it [29]. In the end the view shows nothing of it [30].",
    );
    check(
        name,
        "no-event-lost",
        "order-1.placed was published [3] and handed to consumer-1 [27]. Then consumer-1 gave it back as unreadable [28] and order-1.placed blocked partition 0 and all behind it [29]. What it said is in no view [30].",
    );
    check(
        "unreadable-in-the-shop",
        "every-event-acted-upon",
        "order-1.placed was published [8] and handed to consumer-1 [33]. Then consumer-1 gave it back as unreadable [34] and order-1.placed was handed out 12 times and never handled [35]. Nobody has acted upon it [36].",
    );
}

#[test]
fn a_transfer_that_read_before_the_commit_has_not_seen_what_it_writes_over() {
    let name = "read-before-the-commit";
    assert_eq!(evidence(name, "money-conserved"), [2, 11, 12, 21, 30]);
    check(
        name,
        "money-conserved",
        "teller-3 wrote 20 to accounts person-002 [11]. teller-1 had read 100 there [12], and wrote 20 over that change, which it had never seen [21]. The first change is gone from the account, and its posting is still on record [30].",
    );
}

#[test]
fn an_order_that_was_committed_before_the_slot_was_made_is_lost_for_that() {
    let name = "slot-made-after-the-commit";
    assert_eq!(evidence(name, "no-event-lost"), [6, 8, 10, 12]);
    check(
        name,
        "no-event-lost",
        "service-1 wrote order-1, event order-1.placed [6]. Then service-1 committed that [8] and relay made a slot in the database's log, which keeps only what is committed later [10], and nothing was left that would have sent its event. The order is there, and nobody was ever told [12].",
    );
    check(
        name,
        "outbox-drained",
        "service-1 put order-1.placed into the outbox [7]. Then service-1 committed that [8] and relay made a slot in the database's log, which keeps only what is committed later [10]. When everything was quiet it was still waiting there [12].",
    );
}

#[test]
fn whoever_hands_on_what_it_is_handed_twice_is_not_the_one_who_sent_it_again() {
    let name = "sent-twice-and-handed-on";
    assert_eq!(evidence(name, "none-applied-twice"), [3, 4, 9, 11, 18]);
    check(
        name,
        "none-applied-twice",
        "publisher never learned that the broker had order-1.placed [4]. consumer-1 brought order-1.placed into the view [9]. Then publisher published order-1.placed once more [11], and consumer-1 brought it in once more [18]: nothing remembered the first time.",
    );
    check(
        "sent-twice-and-handed-on-late",
        "view-never-goes-back",
        "consumer-1 wrote order-1.paid into the view of order-1, version 2 [20]. Then order-1.placed, which publisher had sent again [6] and which was handed to consumer-1 [22], came late, and consumer-1 wrote its version 1 over it [23]: the view went back to what was true before.",
    );
}

#[test]
fn whoever_published_its_event_is_not_said_to_have_published_nothing_as_well() {
    check(
        "outsider-who-published-nothing",
        "no-event-lost",
        "outsider changed order-1 [14] and published nothing, unlike service-1, which published order-1.placed [9]. So nobody was ever told of order-1.changed-1 [17].",
    );
}

#[test]
fn a_latest_event_that_nobody_could_read_is_why_the_view_lacks_it() {
    check(
        "latest-event-unreadable",
        "final-view-correct",
        "The latest event of order-1 is order-1.paid, version 2 [5]. consumer-2 gave order-1.paid back as unreadable [74]. order-1.paid was handed out 12 times and never handled [78]. In the end the view shows nothing of it [82].",
    );
}

#[test]
fn an_event_that_was_turned_away_before_its_acknowledgement_was_lost_came_late_for_another_reason() {
    let name = "turned-away-before-its-acknowledgement-was-lost";
    check(
        name,
        "final-view-correct",
        "The latest event of order-1 is order-1.paid, version 2 [5]. When consumer-1 was handed order-1.placed, which the network had held back [4], it left the view as it was [11]. In the end the view shows it as paid, version 2, but counts 1 step instead of 2 [18].",
    );
    check(
        name,
        "no-event-lost",
        "order-1.placed was published [3] and handed to consumer-1 [10]. On the way the network held it back [4] and consumer-1 found the view at version 2 already [7], and left the view as it was [11]. What it said is in no view [18].",
    );
    check(
        "looked-before-its-acknowledgement-was-lost",
        "no-event-lost",
        "order-1.placed was published [3] and handed to consumer-1 [11]. On the way the network held it back [4] and consumer-1 found the view at version 2 already, and wrote nothing [13]. What it said is in no view [19].",
    );
}

#[test]
fn an_event_of_which_the_network_held_back_each_copy_is_told_to_have_been_overtaken_for_that() {
    check(
        "both-copies-held-back",
        "order-kept-per-key",
        "order-1.placed happened first [6]. It was published first, too [8], and order-1.changed-1 after it [21]. consumer-1 acted upon order-1.changed-1 [24], and only then did consumer-1 act upon order-1.placed [28], which the network had held back [9].",
    );
}

#[test]
fn a_call_without_an_answer_is_part_of_the_cause_only_where_a_later_one_had_none_either() {
    let invariant = "nobody-charged-for-nothing";
    assert_eq!(evidence("paid-at-the-first-try", invariant), [3, 4, 5, 10, 13]);
    assert_eq!(evidence("reached-the-warehouse-at-last", invariant), [3, 8, 9, 10, 13]);
    check(
        "crashed-before-it-saw-the-payment",
        invariant,
        "coordinator-1 was asked for order-1 [3]. Then the warehouse kept the goods [4], the money was taken [5], coordinator-1 got no answer to its call [6] and coordinator-1 crashed before its step “look” [9]. Nobody gave the money back: it is paid, and no parcel was sent [12].",
    );
}

#[test]
fn accounts_that_were_below_zero_only_on_the_way_are_not_said_to_be_so_by_the_postings() {
    let name = "lost-update-below-on-the-way";
    assert_eq!(evidence(name, "joint-limit-kept"), [2, 11, 16, 17, 19]);
    let verdict = checks::judge(&entries(name));
    let found = &verdict.on("joint-limit-kept").expect("it is judged").found;
    assert_eq!(found, "person-001.a and person-001.b had -20 together on the way");
    check(
        name,
        "joint-limit-kept",
        "teller-2 wrote 330 to accounts person-001.a [17]. teller-1 had read 180 there [11], and wrote 30 over that change, which it had never seen [19]. With -50 in person-001.b [16], the accounts of this person were below zero together.",
    );
}

#[test]
fn a_lost_update_between_two_accounts_of_one_person_is_not_told_as_write_skew() {
    check(
        "lost-update-between-two-accounts",
        "joint-limit-kept",
        "teller-1 wrote 250 to accounts person-001.b [13]. teller-2 had read 100 there [8], and wrote -50 over that change, which it had never seen [18]. With -50 in person-001.a [11], the accounts of this person were below zero together.",
    );
}
