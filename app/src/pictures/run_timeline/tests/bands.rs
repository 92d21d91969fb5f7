//! Tests which steps the bands of leases, pauses and outages cover.

use model::spec::schedule::Schedule;
use serde_json::json;

use super::journal::{Journal, STEP_US};
use super::*;
use crate::pictures::timeline::geometry::Geometry;

const LEASE_US: u64 = 100 * STEP_US;

/// Each band with its lane, its first and last step, and its ending.
fn bands(timeline: &Timeline) -> Vec<String> {
    let geometry = Geometry::of(timeline);
    let step = |chip: usize| {
        let chip = &geometry.layout.chips[chip].chip;
        format!("{} {}", timeline.lanes[chip.lane], chip.label.replace('\n', " "))
    };
    let described = geometry.bands.iter().map(|placed| {
        let owner = &timeline.lanes[placed.band.lane];
        let steps = [placed.chips.start(), placed.chips.end()].map(|chip| step(*chip)).join(" .. ");
        format!("{owner} {}: {steps} {}", placed.band.label, placed.ending.unwrap_or_default())
            .trim_end()
            .to_owned()
    });
    described.collect()
}

fn whole(journal: &Journal) -> RunPicture {
    RunPicture::of(&journal.entries, &Focus::WHOLE, None)
}

/// Buyer 1 is paused while it holds the lease, and writes after buyer 2 has come and gone.
fn paused_holder(lease_us: Option<u64>) -> Journal {
    let mut journal = Journal::of(2, Schedule::Seeded);
    journal.grant(1, 1, lease_us);
    journal.read(1);
    journal.wait(2 * LEASE_US);
    journal.grant(2, 2, lease_us);
    journal.write(2);
    journal.release(2, 2, true);
    journal.resume(1);
    journal.write(1);
    journal.release(1, 1, false);
    journal
}

#[test]
fn lease_expires_during_the_pause_and_before_the_late_write() {
    let timeline = whole(&paused_holder(Some(LEASE_US))).timeline();
    assert_eq!(
        bands(&timeline),
        [
            "buyer-1 lease held: buyer-1 gets lease .. buyer-1 pauses past its lease expired",
            "buyer-2 lease held: buyer-2 gets lease .. buyer-2 writes 0",
            "buyer-1 paused: buyer-1 pauses past its lease .. buyer-2 writes 0",
        ]
    );
    let placed = Geometry::of(&timeline).bands;
    assert!(placed[0].right < placed[1].left, "two buyers never hold the lease at once");
}

#[test]
fn band_ends_with_the_steps_that_are_revealed() {
    let picture = whole(&paused_holder(Some(LEASE_US)));
    let timeline = picture.played(Playback { shown: 2, asked: None, is_in_card: true });
    assert_eq!(bands(&timeline), ["buyer-1 lease held: buyer-1 gets lease .. buyer-1 reads 1"]);
}

#[test]
fn lease_outlives_its_crashed_holder_until_it_expires() {
    let mut journal = Journal::of(2, Schedule::Seeded);
    journal.grant(1, 1, Some(LEASE_US));
    journal.add(1, &json!({ "type": "crashed" }));
    journal.add(2, &json!({ "type": "lease-refused", "lease": "stock" }));
    journal.wait(LEASE_US);
    journal.grant(2, 2, Some(LEASE_US));
    assert_eq!(
        bands(&whole(&journal).timeline())[0],
        "buyer-1 lease held: buyer-1 gets lease .. buyer-2 lease refused expired"
    );
}

#[test]
fn session_lease_is_in_doubt_after_a_pause() {
    let mut journal = Journal::of(2, Schedule::Seeded);
    journal.grant(1, 1, None);
    journal.resume(1);
    journal.write(1);
    journal.release(1, 1, false);
    assert_eq!(
        bands(&whole(&journal).timeline()),
        [
            "buyer-1 lease held: buyer-1 gets lease .. buyer-1 pauses for 1 ms",
            "buyer-1 may have expired: buyer-1 writes 0 .. buyer-1 writes 0 expired",
        ]
    );
}

#[test]
fn grant_that_is_recorded_before_the_release_is_no_expiry() {
    let mut journal = Journal::of(2, Schedule::Live);
    journal.grant(1, 1, None);
    journal.write(1);
    journal.grant(2, 2, None);
    journal.release(1, 1, true);
    assert_eq!(
        bands(&whole(&journal).timeline())[0],
        "buyer-1 lease held: buyer-1 gets lease .. buyer-1 writes 0"
    );
}

fn cut(journal: &mut Journal) {
    let began = json!({ "type": "outage-began", "port": "broker", "manner": "cut", "by_hand": false, "simulated": true });
    journal.add(0, &began);
}

#[test]
fn outage_lies_on_a_lane_of_its_service() {
    let mut journal = Journal::of(1, Schedule::Seeded);
    cut(&mut journal);
    journal.read(1);
    journal.add(0, &json!({ "type": "outage-ended", "port": "broker", "by_hand": false }));
    journal.write(1);
    assert_eq!(bands(&whole(&journal).timeline()), ["broker unreachable: broker cut off .. broker is back"]);
}

#[test]
fn window_shows_an_outage_that_began_long_before() {
    let mut journal = Journal::of(1, Schedule::Live);
    cut(&mut journal);
    for _ in 0..labels::LOOKAROUND_MAX {
        journal.read(1);
        journal.write(1);
    }
    let picture = Viewport::default().draw(&journal.entries, None, &Place::END, None);
    assert_eq!(bands(&picture.timeline()), ["broker unreachable: buyer-1 reads 1 .. buyer-1 writes 0"]);
}
