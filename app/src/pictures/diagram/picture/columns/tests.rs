//! Tests which entries the histogram counts and which keep their marks.

use model::journal::event::{Basis, Event, Refusal};

use super::super::tests::{counter, entry, header, look, row};
use super::super::{DiagramOptions, Picture};
use super::*;
use crate::pictures::diagram::axis::{Axis, Zoom};

const ENTRIES: u64 = 20_000;
const REFUSED_AT: u64 = 7_001;
const CRASHED_AT: u64 = 12_000;

/// Four buyers write in turn; one is refused once, and one crashes.
fn crowd() -> FoldedRun {
    let mut entries = vec![entry(1, None, header(4))];
    for seq in 2..=ENTRIES {
        let event = match seq {
            REFUSED_AT => Event::EngineRefused { refusal: Refusal::Busy, code: "5".into() },
            CRASHED_AT => Event::Crashed,
            _ => Event::Wrote {
                row: row(),
                overwrote: "setup".into(),
                now: counter(1, ""),
                basis: Basis::Statement,
                committed: true,
            },
        };
        entries.push(entry(seq, Some(&format!("buyer-{}", seq % 4 + 1)), event));
    }
    FoldedRun::of(&entries)
}

fn whole() -> DiagramOptions {
    DiagramOptions { axis: Axis::Time, ..look(900.0) }
}

#[test]
fn each_mark_is_counted_once() {
    let folded = crowd();
    for axis in [Axis::Time, Axis::Entries] {
        let columns = Columns::of(&folded, &Scale::of(&folded, axis, Zoom::Whole, None, (100.0, 900.0)))
            .expect("a crowd");
        let sum = |counted| {
            columns.all.iter().map(|column| u64::from(column.counts[counted as usize])).sum::<u64>()
        };
        assert_eq!(Category::ALL.map(sum), [ENTRIES - 3, 0, 0, 1, 0], "{axis:?}");
    }
}

#[test]
fn legend_has_the_scale_and_present_kinds() {
    let shapes = Picture::of(&crowd(), &whole()).shapes;
    let says =
        |said: &str| shapes.iter().any(|shape| matches!(shape, Shape::Text { words, .. } if words == said));
    assert!(says("A column counts 500 ms; the highest is 125"));
    assert_eq!(crate::pictures::diagram::labels::counted(false).map(says), [true, false, false, true, false]);
}

#[test]
fn click_finds_one_refusal_among_many_writes() {
    let folded = crowd();
    let picture = Picture::of(&folded, &whole());
    let (_, at) = picture.dots.iter().find(|(seq, _)| *seq == REFUSED_AT).expect("its column");
    assert_eq!(picture.hit(*at), Some(REFUSED_AT));
    let zoom = Zoom::around(&folded, Axis::Time, REFUSED_AT, 900.0);
    let near = Picture::of(&folded, &DiagramOptions { zoom, ..whole() });
    assert!(near.spots.iter().any(|(seq, _)| *seq == REFUSED_AT + 1));
}

#[test]
fn crash_and_current_entry_keep_their_marks() {
    let spots = Picture::of(&crowd(), &whole()).spots;
    assert_eq!(spots.iter().map(|(seq, _)| *seq).collect::<Vec<_>>(), [CRASHED_AT, ENTRIES]);
}

#[test]
fn compared_runs_share_the_histogram_scale() {
    let highest = |reach| {
        let heights = Picture::of(&crowd(), &DiagramOptions { reach, ..whole() })
            .shapes
            .into_iter()
            .filter_map(|shape| match shape {
                Shape::Line { points, ink: Ink::Write, width, .. } if width > GAP_PX => {
                    Some(points[0].1 - points[1].1)
                }
                _ => None,
            });
        heights.fold(0.0, f64::max)
    };
    let (alone, beside) =
        (highest(HistogramExtent::default()), highest(HistogramExtent { above: 250, below: 2 }));
    assert!(alone > 0.0 && (alone - 2.0 * beside).abs() < 0.01, "{alone}, {beside}");
}
