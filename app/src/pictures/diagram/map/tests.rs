//! Tests that the map's boxes do not overlap, follow the flow, and are joined by the right arrow.

use model::journal::event::{Entry, Event, Outcome};
use model::view::fold::FoldedRun;

use super::*;
use crate::pictures::diagram::axis::Axis;
use crate::pictures::diagram::picture::{View, Violation};
use crate::pictures::diagram::svg::travelling;

fn look(width: f64) -> DiagramOptions {
    DiagramOptions { view: View::Map, ..DiagramOptions::still(width, Axis::Entries, Vec::new()) }
}

/// The first `count` entries of a golden journal.
fn golden(name: &str, count: usize) -> Vec<Entry> {
    let path = format!("{}/../crates/model/tests/golden/{name}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).expect("the golden journal");
    text.lines().take(count).map(|line| serde_json::from_str(line).expect("an entry")).collect()
}

#[test]
fn boxes_do_not_overlap_at_any_width() {
    let folded = FoldedRun::of(&golden("row-lock-postgres", 30));
    for width in [360.0, 700.0, 1_400.0] {
        let Layout { frames, height, .. } = layout_of(&folded, &look(width));
        for (place, one) in frames.iter().enumerate() {
            assert!(one.x >= 0.0 && one.x + one.w <= width && one.y + one.h <= height, "{width}: {one:?}");
            for other in &frames[place + 1..] {
                let apart = one.x + one.w <= other.x || other.x + other.w <= one.x;
                assert!(apart || one.y + one.h <= other.y || other.y + other.h <= one.y, "{one:?} {other:?}");
            }
        }
    }
}

#[test]
fn narrow_presentation_drops_text_not_boxes() {
    let folded = FoldedRun::of(&golden("row-lock-postgres", 30));
    let shown = |large| layout_of(&folded, &DiagramOptions { large, room: Some(150.0), ..look(500.0) });
    assert!(shown(true).height <= 150.0, "{}", shown(true).height);
    assert!(shown(false).frames.iter().all(|frame| !frame.is_compact));
}

#[test]
fn clients_are_left_of_the_storage() {
    let folded = FoldedRun::of(&golden("row-lock-postgres", 30));
    let frames = layout_of(&folded, &look(1_000.0)).frames;
    let (buyer, row) =
        (folded.lane("buyer-1").expect("a buyer"), folded.lane("stock sku-001").expect("a row"));
    assert!(frames[buyer].x + frames[buyer].w < frames[row].x);
}

#[test]
fn read_is_an_arrow_from_the_row() {
    let entries = golden("row-lock-postgres", 8);
    assert!(matches!(entries.last().map(|entry| &entry.event), Some(Event::Read { .. })));
    let folded = FoldedRun::of(&entries);
    let picture = draw(&folded, &look(1_000.0));
    let arrow = picture.shapes.iter().find_map(|shape| match shape {
        Shape::Arrow { from, to, ink, .. } => Some((*from, *to, *ink)),
        _ => None,
    });
    let ((from_x, _), (to_x, _), ink) = arrow.expect("an arrow");
    assert!(from_x > to_x && ink == Ink::Read);
    assert!(travelling(&picture).contains("line ink-read"));
    assert_eq!(travelling(&draw(&FoldedRun::default(), &look(1_000.0))), "");
}

#[test]
fn waiting_actor_says_what_it_waits_for() {
    let folded = FoldedRun::of(&golden("row-lock-postgres", 9));
    let picture = draw(&folded, &look(1_400.0));
    let text = picture
        .shapes
        .iter()
        .any(|shape| matches!(shape, Shape::Text { words, .. } if words.starts_with("waits for") ));
    assert!(text, "{:?}", picture.shapes);
}

#[test]
fn lock_holder_is_shown_until_commit() {
    for (count, holder) in [(7, None), (8, Some("buyer-2")), (13, Some("buyer-2")), (14, None)] {
        let folded = FoldedRun::of(&golden("row-lock-postgres", count));
        let map = draw(&folded, &look(1_400.0));
        let lanes = Picture::of(&folded, &DiagramOptions { view: View::Lanes, ..look(1_400.0) });
        let text = |picture: &Picture| {
            let named = |shape: &Shape| match shape {
                Shape::Text { words, ink: Ink::Paper, .. } => Some(words.clone()),
                _ => None,
            };
            picture.shapes.iter().find_map(named)
        };
        assert_eq!(text(&map).as_deref(), holder, "after {count}");
        // A lane shows the lock from the next entry on, and keeps it. Before that, its bar has no length.
        assert_eq!(text(&lanes).is_some(), count > 8, "after {count}");
    }
}

#[test]
fn click_on_a_box_selects_its_latest_entry() {
    let folded = FoldedRun::of(&golden("row-lock-postgres", 8));
    let picture = draw(&folded, &look(1_000.0));
    let frames = layout_of(&folded, &look(1_000.0)).frames;
    let buyer = frames[folded.lane("buyer-2").expect("a buyer")];
    assert_eq!(picture.hit((buyer.x + 2.0, buyer.y + 2.0)), Some(8));
    assert_eq!(picture.hit((buyer.x + buyer.w + 20.0, buyer.y)), None);
}

/// The recorded journals of all scenarios.
fn excerpts(file: &str) -> impl Iterator<Item = Vec<Entry>> {
    let path = format!("{}/../crates/model/tests/excerpts/{file}.jsonl", env!("CARGO_MANIFEST_DIR"));
    let text = std::fs::read_to_string(path).expect("the excerpts");
    let lines: Vec<String> = text.lines().map(str::to_owned).collect();
    lines.into_iter().map(|line| {
        let mut excerpt: serde_json::Value = serde_json::from_str(&line).expect("an excerpt");
        serde_json::from_value(excerpt["entries"].take()).expect("its entries")
    })
}

#[test]
fn actors_stay_put_when_a_table_appears() {
    let mut with_messages = 0;
    for entries in excerpts("stories") {
        let actors = |count: usize| {
            let folded = FoldedRun::of(&entries[..count]);
            let frames = layout_of(&folded, &look(1_200.0)).frames;
            let actors = folded.lanes.iter().zip(&frames).filter(|(lane, _)| lane.kind == LaneKind::Actor);
            actors.map(|(lane, frame)| (lane.name.clone(), frame.x, frame.w)).collect::<Vec<_>>()
        };
        let all = actors(entries.len());
        with_messages += usize::from(all.iter().any(|(name, ..)| name == "consumer-1"));
        for count in 1..entries.len() {
            assert_eq!(actors(count), all, "after {:?}", entries[count - 1]);
        }
    }
    assert!(with_messages > 0);
}

#[test]
fn arrows_shrink_before_names_are_truncated() {
    let folds: Vec<FoldedRun> = excerpts("stories").map(|entries| FoldedRun::of(&entries)).collect();
    let folded =
        folds.iter().find(|folded| grouped(folded).len() == 6 && folded.lane("partition 0").is_some());
    let folded = folded.expect("a way of six columns");
    for width in [640.0, 720.0] {
        let shapes = draw(folded, &look(width)).shapes;
        assert!(
            shapes.iter().any(|shape| matches!(shape, Shape::Text { words, .. } if words == "partition 0"))
        );
        assert!(layout_of(folded, &look(width)).frames.iter().all(|frame| frame.x + frame.w <= width));
    }
}

#[test]
fn response_is_an_arrow_to_the_caller() {
    let call = |entry: &Entry| matches!(&entry.event, Event::Called { to: Some(_), .. });
    let entries = excerpts("stories").find(|entries| entries.iter().any(call)).expect("a call of a service");
    let place = entries.iter().position(call).expect("the call");
    let Event::Called { to, .. } = &entries[place].event else { unreachable!("it was found") };
    let mut answered = entries[..=place].to_vec();
    answered.push(Entry {
        seq: entries[place].seq + 1,
        actor: to.clone(),
        event: Event::OperationEnded { outcome: Outcome::Done },
        ..entries[place].clone()
    });
    let folded = FoldedRun::of(&answered);
    let caller = entries[place].actor.as_deref().and_then(|caller| folded.lane(caller));
    let mark = current_mark(&folded, &look(1_200.0)).expect("a step");
    assert_eq!((mark.kind, mark.row_lane), (MarkKind::Done, caller));
}

#[test]
fn stale_reads_are_shown_only_without_locks() {
    let text = |entries: &[Entry]| {
        let prefixes = (1..=entries.len())
            .flat_map(|count| draw(&FoldedRun::of(&entries[..count]), &look(1_400.0)).shapes);
        let words = prefixes.filter_map(|shape| match shape {
            Shape::Text { words, .. } if words.starts_with("has read") => Some(words),
            _ => None,
        });
        words.collect::<Vec<_>>()
    };
    let locked = text(&golden("row-lock-postgres", 30));
    assert!(!locked.is_empty() && locked.iter().all(|words| !words.contains("now")), "{locked:?}");
    assert!(text(&golden("unprotected-sqlite", 14)).contains(&"has read 1, now 0".to_owned()));
}

/// A service has written an order and published its event, both by itself.
fn dual_write() -> Vec<Entry> {
    let by_service = |entry: &Entry| entry.actor.as_deref() == Some("service-1");
    let publishes = |entry: &Entry| by_service(entry) && matches!(entry.event, Event::Published { .. });
    let writes = |entry: &Entry| by_service(entry) && matches!(entry.event, Event::Stored { .. });
    let is_it = |entries: &Vec<Entry>| {
        let is_alone = FoldedRun::of(entries).lane("service-2").is_none();
        is_alone && entries.iter().any(publishes) && entries.iter().any(writes)
    };
    excerpts("causes").find(is_it).expect("a dual write")
}

#[test]
fn publish_arrow_bypasses_the_database() {
    let folded = FoldedRun::of(&dual_write());
    for width in [360.0, 1_200.0] {
        let frames = layout_of(&folded, &look(width)).frames;
        let [service, orders, broker] =
            ["service-1", "orders", "partition 0"].map(|name| frames[folded.lane(name).expect("its lane")]);
        let (from, to) = (service.edge(&broker), broker.edge(&service));
        for share in (0..=100).map(|step| f64::from(step) / 100.0) {
            let (x, y) = (from.0 + (to.0 - from.0) * share, from.1 + (to.1 - from.1) * share);
            let is_inside =
                (orders.x..orders.x + orders.w).contains(&x) && (orders.y..orders.y + orders.h).contains(&y);
            assert!(!is_inside, "{width}: {orders:?}");
        }
    }
}

#[test]
fn every_heading_has_a_box() {
    let folded = FoldedRun::of(&dual_write()[..1]);
    let Layout { frames, headings, vacant, .. } = layout_of(&folded, &look(1_200.0));
    assert!(!vacant.is_empty());
    for ((x, _), column) in headings {
        assert!(frames.iter().chain(&vacant).any(|frame| frame.x == x), "{column:?}");
    }
}

#[test]
fn final_read_highlights_a_row_without_arrow() {
    let folded = FoldedRun::of(&golden("unprotected-sqlite", 13));
    let look = DiagramOptions { lit: vec![9, 11, 13], ..look(1_200.0) };
    assert_eq!(finally_read_row(&folded, &look), folded.lane("stock sku-001"));
    assert!(!draw(&folded, &look).shapes.iter().any(|shape| matches!(shape, Shape::Arrow { .. })));
}

/// Returns the folded state of a run with two buyers after these events.
fn after(events: &[(Option<&str>, serde_json::Value)]) -> FoldedRun {
    let mut entries = golden("unprotected-sqlite", 4);
    for (actor, event) in events {
        let seq = entries.len() + 1;
        let entry =
            serde_json::json!({ "seq": seq, "at_us": seq, "wall_us": 0, "actor": actor, "event": event });
        entries.push(serde_json::from_value(entry).expect("an entry"));
    }
    FoldedRun::of(&entries)
}

fn shows_text(folded: &FoldedRun, text: &str) -> bool {
    let shapes = draw(folded, &look(1_200.0)).shapes;
    shapes.iter().any(|shape| matches!(shape, Shape::Text { words, .. } if words == text))
}

fn granted(buyer: &str, token: u64) -> (Option<&str>, serde_json::Value) {
    (Some(buyer), serde_json::json!({ "type": "lease-granted", "lease": "stock sku-001", "token": token }))
}

#[test]
fn lease_has_an_arrow_and_shows_its_loss() {
    assert!(!shows_text(&after(&[]), "lock service"));
    let folded = after(&[granted("buyer-1", 1), granted("buyer-2", 2)]);
    assert!(shows_text(&folded, "buyer-2 has lease 2") && shows_text(&folded, "lease 1 is gone"));
    let frames = layout_of(&folded, &look(1_200.0)).frames;
    let (service, buyer) = (frames[folded.lanes.len()], frames[folded.lane("buyer-2").expect("a buyer")]);
    let is_it = |shape: &Shape| matches!(shape, Shape::Arrow { from, .. } if *from == service.edge(&buyer));
    assert!(draw(&folded, &look(1_200.0)).shapes.iter().any(is_it));
}

#[test]
fn waiter_for_a_released_lease_waits_to_retry() {
    let lease = "stock sku-001";
    let refused = serde_json::json!({ "type": "lease-refused", "lease": lease });
    let released =
        serde_json::json!({ "type": "lease-released", "lease": lease, "token": 1, "was_held": true });
    let events = [granted("buyer-1", 1), (Some("buyer-2"), refused), (Some("buyer-1"), released)];
    assert!(shows_text(&after(&events[..2]), "waits for the lease of stock sku-001"));
    assert!(shows_text(&after(&events), "waits to retry") && shows_text(&after(&events), "no lease is held"));
}

#[test]
fn outage_is_labelled_while_it_lasts() {
    let began = serde_json::json!({
        "type": "outage-began", "port": "database", "manner": "cut", "by_hand": false, "simulated": false
    });
    let ended = serde_json::json!({ "type": "outage-ended", "port": "database", "by_hand": false });
    let events = [(None, began), (None, ended)];
    assert!(shows_text(&after(&events[..1]), "database cut off"));
    assert!(shows_text(&after(&events), "database"));
}

#[test]
fn final_read_has_no_actor() {
    let folded = FoldedRun::of(&golden("unprotected-sqlite", 13));
    assert!(has_no_actor(&folded, &DiagramOptions { now: folded.closing, ..look(1_200.0) }));
    assert!(!has_no_actor(
        &folded,
        &DiagramOptions { now: folded.closing, selected: Some(9), ..look(1_200.0) }
    ));
}

#[test]
fn step_label_wraps_or_moves_below() {
    let actor = layout_of(&after(&[]), &look(1_200.0)).frames[0];
    for (room, lines, are_below) in [(200.0, 1, false), (50.0, 2, false), (20.0, 1, true)] {
        let mut shapes = Vec::new();
        label("placed, again", actor.middle(), room, &actor, &mut shapes);
        let is_right = |shape: &Shape| matches!(shape, Shape::Text { at, .. } if (at.1 > actor.y + actor.h) == are_below);
        assert!(shapes.len() == lines && shapes.iter().all(is_right), "{room}: {shapes:?}");
    }
}

#[test]
fn published_message_is_not_crossed_out() {
    let folded = FoldedRun::of(&dual_write());
    let seq_of = |kind| folded.marks.iter().find(|mark| mark.kind == kind).expect("such a mark").seq;
    let lost = Violation { seq: seq_of(MarkKind::Write), words: Vec::new(), is_unsent: true, origin: None };
    let is_crossed = |kind| {
        let look =
            DiagramOptions { selected: Some(seq_of(kind)), breaches: vec![lost.clone()], ..look(1_200.0) };
        let shapes = draw(&folded, &look).shapes;
        shapes.iter().any(|shape| matches!(shape, Shape::Text { words, .. } if words == "never sent"))
    };
    assert!(is_crossed(MarkKind::Write) && !is_crossed(MarkKind::Publish));
}
