//! Converts the room to and from what the class's file holds.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Instant;

use serde::{Deserialize, Serialize};

use super::{Activity, Attempt, GRACE, GUESTS_MAX, Guest, Room, Roster, Work};
use crate::class::clock::Timing;

/// The room without its connections.
#[derive(Serialize, Deserialize)]
pub(crate) struct SavedRoom {
    guests: Vec<SavedGuest>,
    joined: u64,
    attempts_made: u64,
    activity: Activity,
    /// The talk's clock, which the file has always had here.
    pub timing: Option<Timing>,
    /// The attempt on the projector.
    shown: Option<Attempt>,
}

#[derive(Serialize, Deserialize)]
struct SavedGuest {
    id: String,
    number: u64,
    nickname: String,
    work: BTreeMap<String, SavedWork>,
    attempts: Vec<Attempt>,
    votes: BTreeMap<String, bool>,
}

#[derive(Serialize, Deserialize)]
struct SavedWork {
    failures: u32,
    is_solved: bool,
}

impl SavedRoom {
    pub(crate) fn has_guests(&self) -> bool {
        !self.guests.is_empty()
    }
}

impl SavedGuest {
    fn of(guest: &Guest) -> Self {
        let work = |(page, work): (&String, &Work)| {
            (page.clone(), SavedWork { failures: work.failures, is_solved: work.is_solved })
        };
        Self {
            id: guest.id.to_string(),
            number: guest.number,
            nickname: guest.nickname.clone(),
            work: guest.work.iter().map(work).collect(),
            attempts: guest.attempts.iter().map(|attempt| Attempt::clone(attempt)).collect(),
            votes: guest.votes.clone(),
        }
    }

    /// The guest is offline until one of their pages connects.
    fn restored(self, now: Instant) -> Option<Guest> {
        let work =
            |(page, SavedWork { failures, is_solved })| (page, Work { failures, is_solved, active_at: now });
        Some(Guest {
            id: self.id.parse().ok()?,
            number: self.number,
            nickname: self.nickname,
            connections: 0,
            seen_at: now.checked_sub(GRACE).unwrap_or(now),
            work: self.work.into_iter().map(work).collect(),
            attempts: self.attempts.into_iter().map(Arc::new).collect(),
            votes: self.votes,
        })
    }
}

impl Roster {
    pub(crate) fn saved(&self, timing: Option<Timing>) -> SavedRoom {
        let room = self.lock();
        SavedRoom {
            guests: room.guests.iter().map(SavedGuest::of).collect(),
            joined: room.joined,
            attempts_made: room.attempts_made,
            activity: room.activity.clone(),
            timing,
            shown: room.shown.as_deref().cloned(),
        }
    }

    pub(crate) fn restore(&self, saved: SavedRoom) {
        let SavedRoom { guests, joined, attempts_made, activity, shown, .. } = saved;
        let shown = shown.map(Arc::new);
        let guests = guests.into_iter().filter_map(|guest| guest.restored(Instant::now()));
        let guests = guests.take(GUESTS_MAX).collect();
        self.change(|room| {
            *room = Room { guests, joined, attempts_made, activity, shown, ..Room::default() }
        });
    }
}
