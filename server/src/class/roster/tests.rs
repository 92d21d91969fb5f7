//! Tests the room's limits and the passing of time.

use axum::http::{HeaderValue, header};

use super::*;
use crate::class::activity::Kind;

const PAGE: &str = "/exercises/inbox";

fn room_with_task() -> (Arc<Roster>, Uuid, HeaderMap) {
    let (roster, id) = (Arc::<Roster>::default(), Uuid::new_v4());
    roster.join(id, "");
    roster.set_activity(Activity { kind: Kind::Exercise, page: PAGE.into(), ..Activity::default() });
    let cookie = HeaderValue::from_str(&format!("{GUEST_COOKIE}={id}")).unwrap();
    (roster, id, HeaderMap::from_iter([(header::COOKIE, cookie)]))
}

#[test]
fn guest_is_offline_once_the_last_connection_has_ended() {
    let (roster, id, _) = room_with_task();
    let is_online_later = || roster.guests_at(Instant::now() + GRACE)[0].online;
    let (one, other) = (roster.connect(id), roster.connect(id));
    drop(one);
    assert!(is_online_later());
    drop(other);
    assert!(!is_online_later());
}

#[test]
fn idle_guest_is_stuck() {
    let (roster, id, _) = room_with_task();
    let progress = || roster.guests_at(Instant::now() + STUCK_AFTER)[0].progress;
    roster.start(id, "/exercises/another");
    assert_eq!(progress(), Some(Progress::NotStarted));
    roster.start(id, PAGE);
    assert_eq!(progress(), Some(Progress::Stuck));
}

#[test]
fn solution_outlasts_later_failures() {
    let (roster, id, _) = room_with_task();
    for is_solved in [true, false, false, false] {
        roster.record_run(id, PAGE, is_solved);
    }
    assert_eq!(roster.guests()[0].progress, Some(Progress::Solved));
}

#[test]
fn kept_attempts_are_few_and_short() {
    let (roster, _, headers) = room_with_task();
    for _ in 0..=ATTEMPTS_KEPT {
        roster.record_attempt(&headers, "inbox", &"é".repeat(100_000), Graded::refused("It is too long."));
    }
    assert_eq!(roster.guests()[0].attempts.len(), ATTEMPTS_KEPT);
    assert_eq!(roster.attempt(1), None);
    assert_eq!(roster.attempt(2).unwrap().sql.chars().count(), 4_001);
}

#[test]
fn full_room_replaces_only_absent_guests_without_work() {
    let (mut room, now) = (Room::default(), Instant::now());
    let id = |number: usize| Uuid::from_u128(number as u128);
    for number in 0..GUESTS_MAX {
        let guest = room.enter(id(number), now).unwrap();
        if number != 7 {
            guest.work_on(PAGE);
        }
    }
    assert!(room.enter(id(GUESTS_MAX), now).is_none());
    assert!(room.enter(id(GUESTS_MAX), now + GRACE).is_some());
    assert!(room.guest(id(7)).is_none());
    assert!(room.enter(id(GUESTS_MAX + 1), now + GRACE).is_none());
    assert_eq!(room.guests.len(), GUESTS_MAX);
}
