//! Tests the pictures of runs that grow, and of runs that are too large to draw whole.

use model::spec::schedule::Schedule;
use serde_json::json;

use super::journal::Journal;
use super::*;
use crate::pictures::run_timeline::excerpt::WINDOW_LANES_MAX;
use crate::pictures::timeline::geometry::{Layout, Look};

fn draw(viewport: &mut Viewport, journal: &Journal, place: &Place) -> RunPicture {
    viewport.draw(&journal.entries, None, place, None)
}

fn selecting(seq: u64) -> Place {
    Place { selected: Some(seq), ..Place::END }
}

fn seqs(picture: &RunPicture) -> Vec<u64> {
    picture.steps.iter().flat_map(|step| step.seqs.clone()).collect()
}

#[test]
fn manual_run_gains_a_chip_with_each_step() {
    let mut journal = Journal::of(2, Schedule::Manual { choices: Vec::new() });
    let mut viewport = Viewport::default();
    for (index, buyer) in [1, 2, 1, 2].into_iter().enumerate() {
        assert_eq!(draw(&mut viewport, &journal, &Place::END).steps.len(), index);
        journal.add(buyer, &json!({ "type": "transaction-began", "mode": "deferred" }));
        journal.entries.last_mut().unwrap().step = Some("begin#1".into());
    }
}

#[test]
fn large_broken_run_shows_the_steps_of_its_cause() {
    let mut journal = Journal::of_purchases(16, 20_000);
    journal.judge(&[30_004, 30_010]);
    let picture = Viewport::default().draw(&journal.entries, None, &Place::END, None);
    assert_eq!(seqs(&picture), [30_003, 30_004, 30_009, 30_010]);
    assert_eq!(picture.lanes, ["buyer-9", "buyer-12"]);
    assert_eq!(Vec::from_iter(picture.steps.iter().map(|step| step.is_cause)), [false, false, false, true]);
    assert_eq!(
        picture.omission.as_deref(),
        Some("Only the steps of the cause are drawn, by 2 of 16 actors. The run has 40003 entries.")
    );
}

#[test]
fn cause_that_is_not_loaded_is_not_guessed() {
    let mut journal = Journal::of_purchases(2, 1_000);
    let verdict = journal.judge(&[4, 1_900]);
    let picture = Viewport::default().draw(&journal.entries[..1_000], Some(&verdict), &Place::END, None);
    assert_eq!(picture.steps.iter().filter(|step| step.is_cause).count(), 0);
    assert_eq!(
        picture.omission.as_deref(),
        Some(
            "Only the steps from entry 3 to 14 are drawn. The run has more than 1000 entries. The cause is in a later part."
        )
    );
}

#[test]
fn window_has_the_selected_step_and_few_lanes() {
    let journal = Journal::of_purchases(64, 1_000);
    let picture = draw(&mut Viewport::default(), &journal, &selecting(777));
    assert!(seqs(&picture).contains(&777));
    assert_eq!(picture.lanes.len(), WINDOW_LANES_MAX);
    assert!(picture.omission.unwrap().contains("by 5 of 64 actors"));
}

#[test]
fn window_moves_only_at_its_edges() {
    let journal = Journal::of_purchases(2, 1_000);
    let mut viewport = Viewport::default();
    let first = seqs(&draw(&mut viewport, &journal, &selecting(500)));
    assert_eq!(first, Vec::from_iter(494..=505));
    assert_eq!(seqs(&draw(&mut viewport, &journal, &selecting(504))), first);
    assert_eq!(seqs(&draw(&mut viewport, &journal, &selecting(505))), Vec::from_iter(499..=510));
}

#[test]
fn window_ends_at_the_position() {
    let journal = Journal::of_purchases(2, 1_000);
    let mut viewport = Viewport::default();
    for shown in [2_002, 900] {
        let picture = draw(&mut viewport, &journal, &Place { shown, ..Place::END });
        assert_eq!(seqs(&picture).last(), Some(&(shown as u64)));
    }
}

#[test]
fn selected_step_comes_out_of_its_fold() {
    let journal = Journal::of_purchases(2, 35);
    let look = |place: &Place| {
        let picture = draw(&mut Viewport::default(), &journal, place);
        assert_eq!(picture.omission, None);
        let layout = Layout::of(&picture.timeline_at(place, false));
        layout.chips[layout.find(picture.step_of(21).unwrap()).unwrap()].chip.look
    };
    assert!(look(&Place::END).is_fold());
    assert_eq!(look(&selecting(21)), Look::Plain);
}

#[test]
fn selected_entry_gets_a_chip_even_if_it_explains_nothing() {
    let mut journal = Journal::of(1, Schedule::Seeded);
    let thought = journal.add(1, &json!({ "type": "thought", "for_us": 20_000 }));
    assert_eq!(draw(&mut Viewport::default(), &journal, &Place::END).number_of(thought), None);
    assert_eq!(draw(&mut Viewport::default(), &journal, &selecting(thought)).number_of(thought), Some(1));
}

#[test]
fn write_is_uncommitted_until_its_commit_is_revealed() {
    let entries = entries(ROW_LOCK);
    let commit = entries.iter().position(|entry| entry.event == Event::Committed).unwrap();
    let place = Place { shown: commit, ..Place::END };
    let picture = Viewport::default().draw(&entries, None, &place, None);
    let layout = Layout::of(&picture.timeline_at(&place, false));
    assert_eq!(layout.chips.last().unwrap().chip.look, Look::Uncommitted);
}
