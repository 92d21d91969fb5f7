//! Tests the flow's picture frame by frame, on scripted feeds.

use model::shop::{AnomalyKind, FlowMark, Protection};

use super::*;
use crate::dashboard::stage::flow::layout;

const FRAME_MS: u64 = 20;
const SAMPLE_MS: u64 = 200;

fn event(kind: StepKind, at_ms: u64, order: u64) -> FlowMark {
    let mut mark = FlowMark::new(MarkKind::Step(kind), at_ms, Some(order));
    (mark.version, mark.partition) = (Some(LAST_VERSION), Some(0));
    mark.consumer = (kind != StepKind::Published).then_some(0);
    mark
}

fn shop(_: u64) -> Surroundings {
    Surroundings::quiet(Protections::ON)
}

fn feed(playback: &mut Playback, marks: &[FlowMark], at_ms: u64, around: Surroundings) {
    let frame = FlowFrame {
        marks: marks
            .iter()
            .filter(|mark| mark.at_ms.div_ceil(SAMPLE_MS) == at_ms / SAMPLE_MS)
            .cloned()
            .collect(),
        ..FlowFrame::default()
    };
    playback.add_frame(&frame);
    playback.add_moment(at_ms, around);
}

/// Plays twelve seconds, and looks at each frame.
fn play(
    marks: &[FlowMark],
    around: impl Fn(u64) -> Surroundings,
    mut look: impl FnMut(&Playback),
) -> Playback {
    let mut playback = Playback::new(0, around(0));
    for at_ms in (1..600).map(|frame| frame * FRAME_MS) {
        if at_ms.is_multiple_of(SAMPLE_MS) {
            feed(&mut playback, marks, at_ms, around(at_ms));
        }
        playback.advance(FRAME_MS as f64);
        look(&playback);
    }
    playback
}

#[test]
fn no_mark_crosses_a_cut_or_overtakes_in_its_partition() {
    let is_cut = |at_ms: u64| (2_000..5_000).contains(&at_ms);
    let times = (10..7_000).step_by(50).filter(|at_ms| !is_cut(*at_ms + 50) && !is_cut(*at_ms));
    let marks: Vec<FlowMark> = times
        .flat_map(|at_ms| {
            [event(StepKind::Published, at_ms, at_ms), event(StepKind::Delivered, at_ms + 5, at_ms)]
        })
        .collect();
    let (mut before, mut crossings) = (Vec::<Mark>::new(), 0);
    let end = play(
        &marks,
        |at_ms| Surroundings { is_broker_cut: is_cut(at_ms), ..shop(0) },
        |playback| {
            let (now, stations) = (playback.marks(), playback.stations());
            assert!(now.is_sorted_by(|older, newer| older.point.along >= newer.point.along));
            for mark in &now {
                let Some(earlier) = before.iter().find(|earlier| earlier.order == mark.order) else {
                    continue;
                };
                let crosses =
                    |station: Station| (earlier.point.along..mark.point.along).contains(&station.along);
                assert!(!(crosses(layout::BROKER_ENTRY) && stations.around.is_broker_cut));
                assert!(!(crosses(layout::BROKER_EXIT) && stations.is_delivery_cut));
                crossings += usize::from(crosses(layout::BROKER_EXIT));
            }
            before = now;
        },
    );
    assert_eq!(crossings, marks.len() / 2);
    assert!(end.journeys.is_empty() && end.moments.len() < 30);
}

#[test]
fn a_copy_stops_at_the_inbox_and_turns_red_only_by_the_audit() {
    let mut marks = vec![
        event(StepKind::DuplicateDropped, 100, 1),
        event(StepKind::Applied, 3_100, 2),
        event(StepKind::Applied, 3_100, 3),
    ];
    for mark in &mut marks {
        mark.copy = true;
    }
    marks.push(FlowMark::new(MarkKind::Damage, 3_400, Some(3)));
    marks[3].anomaly = Some(AnomalyKind::DoubleShipments);
    let off = Surroundings::quiet(Protections::ON.without(Protection::Dedup));
    let mut last_seen = BTreeMap::new();
    play(
        &marks,
        |at_ms| if at_ms < 3_000 { shop(0) } else { off.clone() },
        |playback| {
            for mark in playback.marks() {
                let has_passed = mark.point.along > layout::INBOX.along;
                assert!(!has_passed || !playback.gates().is_on(Protection::Dedup));
                last_seen.insert(mark.order, (has_passed, mark.tone));
            }
        },
    );
    let endings: Vec<_> = last_seen.into_values().collect();
    assert_eq!(endings, [(false, Tone::Fault), (true, Tone::Fault), (true, Tone::Wrong)]);
}

#[test]
fn a_hidden_page_keeps_no_backlog_and_a_silent_feed_stops_the_marks() {
    let marks: Vec<FlowMark> = (1..600).map(|order| event(StepKind::Published, order * 100, order)).collect();
    let mut playback = Playback::new(0, shop(0));
    for sample in 1..=300 {
        feed(&mut playback, &marks, sample * SAMPLE_MS, shop(0));
    }
    assert!(playback.journeys.len() < 60);
    playback.advance(16.0);
    assert!(playback.marks()[0].order > 560);
    playback.advance(1_000.0);
    let stopped = playback.marks();
    playback.advance(1_000.0);
    assert!(!stopped.is_empty() && playback.marks() == stopped);
}
