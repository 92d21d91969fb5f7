//! Tests animations and their sprites on traces as the shop writes them.

mod close_ups;

use model::shop::{Action, Link, Protections, Trace};
use serde_json::{Value, json};

use super::*;
use crate::dashboard::stage::layout::SIZE;
use crate::dashboard::stage::script::Shot;

/// Builds a scene of the whole shop from steps in the journal's order, each with its `order`.
fn scene(action: Action, steps: impl IntoIterator<Item = Value>) -> Scene {
    let mut scene = Scene::of(1, &action, Protections::ON);
    scene.script.shot = |_| Shot::Whole;
    for (mut step, seq) in steps.into_iter().zip(1..) {
        step["seq"] = seq.into();
        let order = step["order"].as_u64().unwrap_or(1);
        if scene.traces.iter().all(|trace| trace.order_id != order) {
            scene.traces.push(Trace { order_id: order, steps: Vec::new() });
        }
        let trace = scene.traces.iter_mut().find(|trace| trace.order_id == order).expect("just added");
        trace.steps.push(serde_json::from_value(step).expect("a step"));
    }
    scene
}

fn step(kind: &str, version: u8) -> Value {
    json!({ "kind": kind, "version": version, "in_outbox": kind == "committed", "partition": 2, "consumer": 2 })
}

fn applied(from: u8, to: u8, shipment: Option<u64>) -> Value {
    json!({ "kind": "applied", "version": to, "consumer": 2, "view": { "from": from, "to": to }, "shipment": shipment })
}

fn sent(version: u8) -> [Value; 2] {
    [step("committed", version), step("published", version)]
}

fn duplicate(second: Value) -> Scene {
    let first = [step("duplicated", 3), step("delivered", 3), applied(2, 3, Some(8))];
    scene(Action::Duplicate {}, sent(3).into_iter().chain(first).chain([step("delivered", 3), second]))
}

fn reorder(late: Value) -> Scene {
    let overtaking = sent(3).into_iter().chain([step("delivered", 3), applied(1, 3, Some(8))]);
    let steps = sent(2).into_iter().chain([step("delayed", 2)]).chain(overtaking);
    scene(Action::Reorder {}, steps.chain([step("delivered", 2), late]))
}

/// Orders that read one version. In each round one commits, and the others retry.
fn burst(orders: u64) -> Scene {
    let mut steps: Vec<Value> =
        (1..=orders).map(|order| json!({ "order": order, "kind": "requested", "product": "lamp" })).collect();
    for winner in 1..=orders {
        let stock = |version: u64| json!({ "amount": 10 - version, "version": version });
        steps.extend(
            (winner..=orders)
                .map(|order| json!({ "order": order, "kind": "read", "stock": stock(winner - 1) })),
        );
        steps.push(json!({ "order": winner, "kind": "committed", "version": 1, "in_outbox": true, "stock": stock(winner) }));
        for order in winner + 1..=orders {
            steps.extend([
                json!({ "order": order, "kind": "conflict" }),
                json!({ "order": order, "kind": "retry", "wait_ms": 5 }),
            ]);
        }
    }
    scene(Action::Burst { clients: Some(orders) }, steps)
}

/// The places of one copy of an event, without repeats.
fn journey(frames: &Frames, version: u8, copy: usize) -> Vec<Place> {
    let chips = frames.beats.iter().flat_map(|beat| &beat.picture.events);
    let mut places: Vec<Place> =
        chips.filter(|chip| (chip.version, chip.copy) == (version, copy)).map(|chip| chip.place).collect();
    places.dedup();
    places
}

fn tone(frames: &Frames) -> Tone {
    frames.caption(usize::MAX).tone
}

fn end(frames: &Frames) -> &Beat {
    frames.beat(usize::MAX)
}

#[test]
fn the_inbox_throws_the_twin_out() {
    let frames = Frames::of(&duplicate(step("duplicate-dropped", 3)));
    assert_eq!(
        journey(&frames, 3, 0),
        [Place::Outbox, Place::Partition(2), Place::Consumer(2), Place::Applied]
    );
    assert_eq!(
        journey(&frames, 3, 1),
        [Place::Partition(2), Place::Consumer(2), Place::AtInbox(2), Place::Dropped(2)]
    );
    assert_eq!((end(&frames).picture.tables.shipments.len(), tone(&frames)), (1, Tone::Good));
}

#[test]
fn rows_turn_wrong_only_when_the_twin_has_arrived() {
    let scene = duplicate(applied(3, 3, Some(9)));
    let frames = Frames::of(&scene);
    let wrong = |beat: &Beat| {
        scene.sprites(&beat.picture).iter().filter(|sprite| sprite.class.contains("is-wrong")).count()
    };
    let (last, earlier) = frames.beats.split_last().expect("a beat");
    assert_eq!((wrong(last), tone(&frames)), (2, Tone::Bad));
    assert!(
        earlier.iter().all(|beat| wrong(beat) == 0 && frames.sentences[beat.sentence].tone == Tone::Plain)
    );
}

#[test]
fn a_late_event_stops_at_the_version_check_or_spoils_the_view() {
    let (stopped, spoiled) =
        (Frames::of(&reorder(step("late-ignored", 2))), Frames::of(&reorder(applied(3, 2, None))));
    assert_eq!(
        journey(&stopped, 2, 0)[2..],
        [Place::Delayed(2), Place::Consumer(2), Place::AtVersionCheck(2), Place::Ignored(2)]
    );
    let view = |frames: &Frames| end(frames).picture.tables.views[0];
    assert_eq!((view(&stopped).version, view(&stopped).is_wrong()), (3, false));
    assert_eq!((view(&spoiled).version, view(&spoiled).is_wrong()), (2, true));
}

#[test]
fn the_loser_of_a_conflict_reaches_the_row_and_comes_again() {
    let frames = Frames::of(&burst(2));
    let states =
        frames.beats.iter().filter_map(|beat| beat.picture.request(2)).map(|it| (it.last, it.is_writing));
    let mut states: Vec<_> = states.collect();
    states.dedup();
    let (read, writing) = ((StepKind::Read, false), (StepKind::Read, true));
    let [conflict, retry, commit] =
        [StepKind::Conflict, StepKind::Retry, StepKind::Committed].map(|kind| (kind, false));
    assert_eq!(states[1..], [read, writing, conflict, retry, read, writing, commit]);
}

#[test]
fn a_failed_publish_loses_only_an_event_without_an_outbox_row() {
    let place = |in_outbox: bool| {
        let steps =
            [json!({ "kind": "committed", "version": 1, "in_outbox": in_outbox }), step("publish-failed", 1)];
        end(&Frames::of(&scene(Action::Cut { target: Link::Broker }, steps))).picture.events[0].place
    };
    assert_eq!([place(true), place(false)], [Place::Outbox, Place::Lost]);
}

#[test]
fn the_outbox_drains_one_event_at_a_time_and_oldest_first() {
    let steps = [1, 2, 3]
        .map(|version| step("committed", version))
        .into_iter()
        .chain([1, 2, 3].map(|version| step("published", version)));
    let mut scene = scene(Action::Restore { target: Link::Broker }, steps);
    scene.played_seq = 3;
    let unsent = |beat: &Beat| -> Vec<u8> {
        beat.picture
            .events
            .iter()
            .filter(|chip| chip.place == Place::Outbox)
            .map(|chip| chip.version)
            .collect()
    };
    let mut levels: Vec<_> = Frames::of(&scene).beats.iter().map(unsent).collect();
    levels.dedup();
    assert_eq!(levels, [vec![1, 2, 3], vec![2, 3], vec![3], vec![]]);
}

#[test]
fn a_kept_event_stays_held_as_a_twin() {
    let steps = sent(3).into_iter().chain([
        step("held", 3),
        step("duplicated", 3),
        json!({ "kind": "delivered", "version": 3, "was_held": true }),
        applied(0, 3, Some(8)),
    ]);
    let scene = scene(Action::Hold {}, steps);
    let frames = Frames::of(&scene);
    assert_eq!(
        (journey(&frames, 3, 0).pop(), journey(&frames, 3, 1)),
        (Some(Place::Applied), vec![Place::Held])
    );
    assert!(crate::dashboard::stage::has_held_events(&scene.traces[0]));
}

#[test]
fn each_sentence_can_be_read_and_each_sprite_stays_on_the_stage() {
    for scene in [burst(2), burst(6), duplicate(step("duplicate-dropped", 3)), reorder(applied(3, 2, None))] {
        let frames = Frames::of(&scene);
        assert!(frames.sentences.len() >= 3);
        for sentence in 1..frames.sentences.len() {
            assert_eq!(frames.beat(frames.picture_of(sentence)).sentence, sentence);
            let beat = frames.beats.iter().find(|beat| beat.sentence == sentence).expect("a beat");
            assert!(beat.duration_ms >= SENTENCE_MS_MIN, "{beat:?}");
        }
        assert!(frames.beats.iter().map(|beat| beat.duration_ms).sum::<u32>() <= 15_000);
        for sprite in frames.beats.iter().flat_map(|beat| scene.sprites(&beat.picture)) {
            for (at, size) in [(sprite.at.wide, SIZE.wide), (sprite.at.narrow, SIZE.narrow)] {
                assert!((0..=size.x).contains(&at.x) && (0..=size.y).contains(&at.y), "{sprite:?}");
            }
        }
    }
}

#[test]
fn the_tour_tells_an_outcome_only_when_it_is_drawn() {
    let frames = Frames::of(&Scene { is_brief: true, ..duplicate(applied(3, 3, Some(9))) });
    for beat in &frames.beats {
        assert_eq!(
            frames.sentences[beat.sentence].tone == Tone::Bad,
            beat.picture.tables.shipments.len() == 2
        );
    }
}

#[test]
fn orders_for_two_products_each_have_their_stock_row() {
    let steps = [(1, "lamp"), (2, "mug")].into_iter().flat_map(|(order, product)| {
        let stock = json!({ "amount": 9, "version": 1 });
        [
            json!({ "order": order, "kind": "requested", "product": product }),
            json!({ "order": order, "kind": "committed", "version": 1, "stock": stock }),
        ]
    });
    let scene = scene(Action::Cut { target: Link::Broker }, steps);
    let sprites = scene.sprites(&end(&Frames::of(&scene)).picture);
    let rows = sprites.iter().filter(|sprite| sprite.class == "shop-stock-line");
    assert_eq!(rows.map(|sprite| &sprite.text).collect::<Vec<_>>(), ["lamp: 9 left", "mug: 9 left"]);
}

#[test]
fn unsent_events_stay_in_the_outbox_until_the_broker_is_back() {
    let mut before =
        scene(Action::Cut { target: Link::Broker }, [1, 2, 3].map(|version| step("committed", version)));
    for trigger in [Action::Duplicate {}, Action::Reorder {}, Action::Restore { target: Link::Broker }] {
        let mut next = Scene { is_broker_cut: true, ..Scene::of(2, &trigger, Protections::ON) };
        next.follow(&before);
        assert!(!next.is_close_up(), "{trigger:?}");
        assert_eq!(Frames::of(&next).beat(0).picture.count(Place::Outbox), 3, "{trigger:?}");
        before = next;
    }
}

#[test]
fn a_sentence_that_new_steps_displace_is_not_skipped() {
    let mut whole = duplicate(step("duplicate-dropped", 3));
    whole.findings.damage = Some("1 lost event".to_owned());
    let mut part = whole.clone();
    part.traces[0].steps.truncate(2);
    let (old, new) = (Frames::of(&part), Frames::of(&whole));
    assert_eq!(new.beat(old.position_in(&new, old.last_index())).sentence, 0);
}

#[test]
fn later_steps_do_not_change_the_pictures_before_them() {
    let whole = reorder(step("late-ignored", 2));
    let pictures =
        |scene: &Scene| Frames::of(scene).beats.into_iter().map(|beat| beat.picture).collect::<Vec<_>>();
    for count in 0..whole.traces[0].steps.len() {
        let mut part = whole.clone();
        part.traces[0].steps.truncate(count);
        let mut known = pictures(&part);
        // Steps of other chips may still join the last beat.
        known.pop();
        assert!(pictures(&whole).starts_with(&known), "after {count} steps");
    }
}

#[test]
fn a_retry_without_a_conflict_is_not_told_as_one() {
    let steps = [json!({ "kind": "requested" }), json!({ "kind": "retry" }), step("committed", 1)];
    assert_eq!(tone(&Frames::of(&scene(Action::Burst { clients: None }, steps))), Tone::Plain);
}

#[test]
fn damage_among_orders_that_are_not_drawn_has_the_last_word() {
    let mut scene = burst(2);
    scene.findings.damage = Some("7 lost updates".to_owned());
    assert_eq!(tone(&Frames::of(&scene)), Tone::Bad);
}

#[test]
fn an_unconfirmed_event_that_arrives_is_not_lost() {
    let steps = [
        json!({ "kind": "committed", "version": 3 }),
        step("publish-failed", 3),
        step("delivered", 3),
        applied(0, 3, Some(8)),
    ];
    let frames = Frames::of(&scene(Action::Duplicate {}, steps));
    assert_eq!((journey(&frames, 3, 0).pop(), tone(&frames)), (Some(Place::Applied), Tone::Plain));
}

#[test]
fn rows_that_may_still_change_do_not_outlast_their_scene() {
    let mut scene = reorder(applied(3, 2, None));
    assert_eq!(end(&Frames::of(&scene)).picture.settled_rows().views.len(), 1);
    scene.traces[0].steps.pop();
    let rows = end(&Frames::of(&scene)).picture.settled_rows();
    assert!(rows.views.is_empty() && rows.shipments.is_empty());
}
