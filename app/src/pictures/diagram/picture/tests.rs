//! Tests the positions of marks and spans, and what a click selects.

use std::collections::BTreeMap;

use model::journal::event::{Counter, CounterRow, Entry, Event, Header, RowRef, Text};
use model::spec::{Engines, Pace, Spec};
use model::view::fold::FoldedRun;

use super::*;

pub(super) fn entry(seq: u64, actor: Option<&str>, event: Event) -> Entry {
    Entry {
        seq,
        at_us: seq * 1_000,
        wall_us: seq * 1_000,
        actor: actor.map(Text::from),
        step: None,
        line: None,
        began_us: None,
        operation: actor.map(|actor| format!("{actor}/1").into()),
        attempt: None,
        causes: Vec::new(),
        event,
        sql: Vec::new(),
        raw: BTreeMap::new(),
    }
}

pub(super) fn row() -> RowRef {
    RowRef { table: "stock".into(), key: "sku-1".into() }
}

pub(super) fn counter(amount: i64, last_op: &str) -> Counter {
    Counter { amount, version: 0, last_op: last_op.into() }
}

pub(super) fn header(actors: usize) -> Event {
    let spec = Spec {
        version: 1,
        lab: String::new(),
        scenario: String::new(),
        strategy: String::new(),
        workload: BTreeMap::new(),
        retry: model::spec::retry::Retry::default(),
        faults: Vec::new(),
        engine: Engines::default(),
        schedule: model::spec::schedule::Schedule::Live,
        pace: Pace::Watch,
        seed: 1,
    };
    Event::Header(Box::new(Header {
        spec,
        catalog: String::new(),
        program: String::new(),
        engines: BTreeMap::new(),
        actors: (1..=actors).map(|n| format!("buyer-{n}")).collect(),
        invariants: Vec::new(),
        remarks: Vec::new(),
    }))
}

/// Two buyers read the same amount, and the second write destroys the first.
pub(super) fn lost_update() -> FoldedRun {
    let read = || Event::Read { row: row(), found: Some(counter(1, "setup")), locking: false };
    let wrote = |overwrote: &str, now: &str| Event::Wrote {
        row: row(),
        overwrote: overwrote.into(),
        now: counter(0, now),
        basis: model::journal::event::Basis::EarlierRead,
        committed: true,
    };
    let setup =
        Event::Setup { rows: vec![CounterRow { row: row(), counter: counter(1, "setup"), unit_of: None }] };
    let mut last = entry(6, Some("buyer-2"), wrote("buyer-1/1", "buyer-2/1"));
    last.causes = vec![4];
    FoldedRun::of(&[
        entry(1, None, header(2)),
        entry(2, None, setup),
        entry(3, Some("buyer-1"), read()),
        entry(4, Some("buyer-2"), read()),
        entry(5, Some("buyer-1"), wrote("setup", "buyer-1/1")),
        last,
    ])
}

pub(super) fn look(width: f64) -> DiagramOptions {
    DiagramOptions { zoom: Zoom::Auto, ..DiagramOptions::still(width, Axis::Entries, Vec::new()) }
}

#[test]
fn every_mark_can_be_clicked() {
    for width in [340.0, 900.0, 1_800.0] {
        let picture = Picture::of(&lost_update(), &look(width));
        assert_eq!(picture.spots.len(), 4, "{width}");
        for &(seq, (x, y)) in &picture.spots {
            assert!(x > 0.0 && x < width && y > 0.0 && y < picture.height, "{seq} at {x}, {y}");
            assert_eq!(picture.hit((x + 3.0, y - 3.0)), Some(seq));
        }
        assert_eq!(picture.hit((-100.0, -100.0)), None);
    }
}

#[test]
fn lost_update_points_to_the_replaced_write() {
    let picture = Picture::of(&lost_update(), &look(900.0));
    let arrows: Vec<_> = picture.shapes.iter().filter(|shape| matches!(shape, Shape::Arrow { .. })).collect();
    assert_eq!(arrows.len(), 1);
    let Shape::Arrow { from, to, .. } = arrows[0] else { unreachable!("filtered above") };
    assert!(to.0 < from.0, "it points back in time");
}

#[test]
fn evidence_without_a_mark_is_numbered() {
    let mut look = look(900.0);
    look.lit = vec![2, 3, 6];
    let picture = Picture::of(&lost_update(), &look);
    let numbers = picture.shapes.iter().filter(|shape| matches!(shape, Shape::Text { ink: Ink::Paper, .. }));
    assert_eq!(numbers.count(), 3);
}

#[test]
fn violation_label_needs_its_entry_and_no_veil() {
    let words = |picture: &Picture| {
        let said = |shape: &Shape| matches!(shape, Shape::Text { words, .. } if words == "lost update");
        picture.shapes.iter().filter(|shape| said(shape)).count()
    };
    let breach = |seq| DiagramOptions {
        breaches: vec![Violation { seq, words: vec!["lost update".into()], is_unsent: false, origin: None }],
        ..look(900.0)
    };
    assert_eq!(words(&Picture::of(&lost_update(), &breach(6))), 1);
    assert_eq!(words(&Picture::of(&lost_update(), &breach(7))), 0);
    let lit = DiagramOptions { lit: vec![6], ..breach(6) };
    assert_eq!(words(&Picture::of(&lost_update(), &lit)), 0);
}

#[test]
fn dense_marks_are_merged() {
    let mut entries = vec![entry(1, None, header(64))];
    for seq in 2..=50_000 {
        let actor = format!("buyer-{}", seq % 64 + 1);
        entries.push(entry(seq, Some(&actor), Event::Committed));
    }
    let whole = DiagramOptions { zoom: Zoom::Whole, ..look(900.0) };
    let picture = Picture::of(&FoldedRun::of(&entries), &whole);
    assert!(picture.shapes.len() < 12_000, "{} shapes", picture.shapes.len());
}

#[test]
fn empty_run_has_a_diagram() {
    let picture = Picture::of(&FoldedRun::default(), &look(300.0));
    assert!(picture.height > 0.0 && picture.spots.is_empty());
}

#[test]
fn outage_band_spans_its_duration() {
    use model::journal::event::{OutageBegan, OutageEnded, OutageMode, OutageTarget};

    let began =
        |port, manner| Event::OutageBegan(OutageBegan { port, manner, manual: true, simulated: true });
    let entries = [
        entry(1, None, header(1)),
        entry(2, None, began(OutageTarget::Node1, OutageMode::Cut)),
        entry(3, None, began(OutageTarget::Database, OutageMode::Stall)),
        entry(4, None, Event::OutageEnded(OutageEnded { port: OutageTarget::Node1, manual: true })),
        entry(5, Some("buyer-1"), Event::NothingThere),
    ];
    let folded = FoldedRun::of(&entries);
    let untils: Vec<Option<u64>> =
        folded.outages.iter().map(|outage| outage.until.map(|(seq, _)| seq)).collect();
    assert_eq!(untils, [Some(4), None]);
    let picture = Picture::of(&folded, &look(900.0));
    let bands: Vec<f64> = picture
        .shapes
        .iter()
        .filter_map(|shape| match shape {
            Shape::Bar { w, h, ink: Ink::Outage, .. } if *h == picture.height => Some(*w),
            _ => None,
        })
        .collect();
    assert_eq!(bands.len(), 2);
    let says = |wanted: &str| {
        picture.shapes.iter().any(|shape| matches!(shape, Shape::Text { words, .. } if words == wanted))
    };
    assert!(says("node 1 cut off") && says("the database stalled"));
    // Both last for two entries: the second is still open, and the run is at entry 5.
    assert!((bands[0] - bands[1]).abs() < 0.01, "{bands:?}");
}

/// Two events are published and delivered to different consumers, the first to the upper lane.
fn two_messages() -> FoldedRun {
    let told = |seq: u64, actor: &str, kind: &str, id: &str, cause: u64| {
        let message = serde_json::json!({ "id": id, "key": "order-1", "version": 1, "body": {} });
        let event = serde_json::json!({ "type": kind, "message": message, "partition": 0, "offset": seq % 2, "delivery": 1 });
        let entry = serde_json::json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "operation": id, "causes": [cause], "event": event });
        serde_json::from_value::<Entry>(entry).expect("an entry")
    };
    let mut header = header(0);
    if let Event::Header(header) = &mut header {
        header.actors = ["publisher", "consumer-1", "consumer-2"].map(Into::into).to_vec();
    }
    FoldedRun::of(&[
        entry(1, None, header),
        told(2, "publisher", "published", "placed", 1),
        told(3, "publisher", "published", "paid", 1),
        told(4, "consumer-1", "delivered", "placed", 2),
        told(5, "consumer-2", "delivered", "paid", 3),
    ])
}

#[test]
fn message_path_avoids_other_consumers() {
    for width in [360.0, 900.0] {
        let picture = Picture::of(&two_messages(), &look(width));
        let (_, (x, y)) = picture.spots.iter().find(|(seq, _)| *seq == 4).expect("it is handed out");
        let ways = picture.shapes.iter().filter_map(|shape| match shape {
            // The line of the partition has the same ink, and is bolder.
            Shape::Line { points, ink: Ink::Message, width, .. } if *width < 2.0 => Some(points),
            _ => None,
        });
        let ways: Vec<_> = ways.collect();
        assert_eq!(ways.len(), 2);
        for leg in ways[1].windows(2).filter(|leg| (leg[0].1..leg[1].1).contains(y)) {
            let at = leg[0].0 + (leg[1].0 - leg[0].0) * (y - leg[0].1) / (leg[1].1 - leg[0].1);
            assert!((at - x).abs() > 6.0, "{width}: it passes at {at}, and the mark stands at {x}");
        }
        assert!(ways[1].windows(2).all(|leg| leg[0].0 <= leg[1].0), "{width}: it never goes back in time");
    }
}

#[test]
fn only_the_lost_write_is_crossed_out() {
    let picture = Picture::of(&lost_update(), &look(900.0));
    let place = |wanted: u64| picture.spots.iter().find(|(seq, _)| *seq == wanted).expect("a mark").1;
    let crosses = |(x, y): Point| {
        let is_here = |shape: &&Shape| matches!(shape, Shape::Line { points, ink: Ink::Trouble, .. } if points.len() == 2 && (points[0].0 + points[1].0 - 2.0 * x).abs() < 0.1 && (points[0].1 + points[1].1 - 2.0 * y).abs() < 0.1);
        picture.shapes.iter().filter(is_here).count()
    };
    assert_eq!((crosses(place(5)), crosses(place(6))), (2, 0));
}

#[test]
fn current_entry_and_actor_are_highlighted() {
    let picture = Picture::of(&lost_update(), &look(900.0));
    let ink = |name: &str| {
        picture.shapes.iter().find_map(|shape| match shape {
            Shape::Text { words, ink, .. } if words == name => Some(*ink),
            _ => None,
        })
    };
    assert_eq!(["buyer-1", "buyer-2"].map(ink), [Some(Ink::Text), Some(Ink::Lit)]);
    let is_ring = |shape: &&Shape| matches!(shape, Shape::Line { ink: Ink::Lit, .. });
    assert_eq!(picture.shapes.iter().filter(is_ring).count(), 1);
}

#[test]
fn long_run_shows_its_end_then_its_violation() {
    let mut entries = vec![entry(1, None, header(2))];
    entries.extend((2..=150).map(|seq| entry(seq, Some("buyer-1"), Event::Committed)));
    let breaches =
        vec![Violation { seq: 40, words: vec!["lost update".into()], is_unsent: false, origin: None }];
    let look = DiagramOptions { breaches, ..look(340.0) };
    let mut folded = FoldedRun::of(&entries);
    let mut shows = |is_over| {
        folded.is_over = is_over;
        let picture = Picture::of(&folded, &look);
        [40, 150].map(|wanted| picture.spots.iter().any(|(seq, _)| *seq == wanted))
    };
    assert_eq!((shows(false), shows(true)), ([false, true], [true, false]));
}

#[test]
fn violation_label_covers_no_mark() {
    let buyers = 12;
    let mut entries = vec![entry(1, None, header(buyers))];
    entries.extend((2..50).map(|seq| {
        let buyer = format!("buyer-{}", seq * 5 % buyers as u64 + 1);
        entry(seq, Some(&buyer), Event::Note { text: String::new() })
    }));
    for seq in [2, 20, 49] {
        let breaches =
            vec![Violation { seq, words: vec!["lost update".into()], is_unsent: false, origin: None }];
        let picture = Picture::of(&FoldedRun::of(&entries), &DiagramOptions { breaches, ..look(1_300.0) });
        let sign = picture.shapes.iter().find_map(|shape| match shape {
            Shape::Bar { x, y, w, h, ink: Ink::Trouble, fill: Fill::Solid } => {
                Some((*x..*x + *w, *y..*y + *h))
            }
            _ => None,
        });
        let (across, down) = sign.expect("a sign");
        let covered = picture.spots.iter().find(|(_, (x, y))| across.contains(x) && down.contains(y));
        assert_eq!(covered, None, "{seq}");
    }
}

#[test]
fn manual_action_is_labelled_below_the_counts() {
    let mut folded = two_messages();
    let held = serde_json::json!({ "type": "tray", "act": "hold", "card": "paid", "message": "paid" });
    folded.see(&entry(6, None, serde_json::from_value(held).expect("a move")));
    let picture = Picture::of(&folded, &look(360.0));
    let y_of = |wanted: &str| {
        let said = picture.shapes.iter().filter_map(|shape| match shape {
            Shape::Text { at, words, .. } if words == wanted => Some(at.1),
            _ => None,
        });
        said.collect::<Vec<_>>()
    };
    let [held, figures] = ["held", "1"].map(y_of);
    assert!(held.len() == 1 && !figures.is_empty());
    assert!(figures.iter().all(|figure| held[0] - figure > 12.0), "{held:?} {figures:?}");
}

#[test]
fn labels_do_not_overlap_in_low_lanes() {
    // Eight buyers read in turn, in lanes of the minimum height.
    let mut entries = vec![entry(1, None, header(8))];
    entries.push(entry(
        2,
        None,
        Event::Setup { rows: vec![CounterRow { row: row(), counter: counter(9, "setup"), unit_of: None }] },
    ));
    for seq in 3..=18 {
        let read = Event::Read { row: row(), found: Some(counter(1_000_000, "setup")), locking: false };
        entries.push(entry(seq, Some(&format!("buyer-{}", seq % 8 + 1)), read));
    }
    let picture = Picture::of(
        &FoldedRun::of(&entries),
        &DiagramOptions { room: Some(150.0), large: true, ..look(700.0) },
    );
    let mut said: Vec<Point> = Vec::new();
    for shape in &picture.shapes {
        if let Shape::Text { at, words, large: false, .. } = shape
            && words == "1000000"
        {
            said.push(*at);
        }
    }
    assert!(!said.is_empty());
    for (number, one) in said.iter().enumerate() {
        let is_near = |other: &&Point| (one.0 - other.0).abs() < 30.0 && (one.1 - other.1).abs() < 5.0;
        assert_eq!(said[..number].iter().find(is_near), None, "{one:?}");
    }
}

#[test]
fn long_amounts_overlap_nothing() {
    let holds = |amount| Event::Setup {
        rows: vec![CounterRow { row: row(), counter: counter(amount, ""), unit_of: None }],
    };
    let falling = (2..300).map(|seq| entry(seq, None, holds(999_999 - seq as i64)));
    let entries: Vec<Entry> = std::iter::once(entry(1, None, header(1))).chain(falling).collect();
    let picture = Picture::of(&FoldedRun::of(&entries), &DiagramOptions { zoom: Zoom::Whole, ..look(900.0) });
    let amounts = picture.shapes.iter().filter_map(|shape| match shape {
        Shape::Text { at, words, .. } if words.starts_with("999") => Some(at.0),
        _ => None,
    });
    // Six bold digits take 50 pixels, and "999999 sold" takes 70.
    let places: Vec<f64> = amounts.chain([900.0 - 70.0]).collect();
    assert!(places.len() > 5 && places.windows(2).all(|pair| pair[1] - pair[0] > 50.0), "{places:?}");
}
