//! Keeps the room in memory: its guests, their progress, and what the teacher asks of them.

mod attempt;
mod saved;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::http::HeaderMap;
use model::shop::CUSTOMER_CHARS_MAX;
use parking_lot::{Mutex, MutexGuard};
use schemars::JsonSchema;
use serde::Serialize;
use tokio::sync::watch;
use uuid::Uuid;

pub(crate) use self::attempt::{Attempt, Graded, Mark};
pub(crate) use self::saved::SavedRoom;
use super::activity::{Activity, EXERCISES};
use super::remote::Remote;
use super::shop::ShopStart;
use crate::http::cookies;

/// The most guests that the room lists. Further ones can take part, but the teacher does not see them.
pub(crate) const GUESTS_MAX: usize = 200;
/// The newest attempts of each guest that are kept.
const ATTEMPTS_KEPT: usize = 5;
/// A guest stays online for this long after their last connection, so that a change of page is no absence.
const GRACE: Duration = Duration::from_secs(5);
/// A guest is stuck after this many failed attempts, or after this long without an attempt.
const STUCK_FAILURES: u32 = 3;
const STUCK_AFTER: Duration = Duration::from_secs(5 * 60);
/// The votes of each guest that count for their score.
const VOTES_KEPT: usize = 100;
/// The cookie that identifies a guest.
const GUEST_COOKIE: &str = "interleave-guest";

/// The id in a guest's cookie. The teacher's link removes that cookie.
pub(crate) fn guest_id(headers: &HeaderMap) -> Option<Uuid> {
    cookies::cookie(headers, GUEST_COOKIE)?.parse().ok()
}

/// Makes the browser that gets this response no guest.
pub(super) fn forget(response: &mut HeaderMap) {
    cookies::set(response, GUEST_COOKIE, "", "/");
}

/// Returns the guest's id, or a new one, and stores it in the response's cookie.
pub(super) fn identify(request: &HeaderMap, response: &mut HeaderMap) -> Uuid {
    let id = guest_id(request).unwrap_or_else(Uuid::new_v4);
    cookies::set(response, GUEST_COOKIE, &id.simple().to_string(), "/");
    id
}

/// Trims a nickname and checks it by the rules of the flash sale.
pub(super) fn nickname(typed: &str) -> Result<&str, String> {
    let name = typed.trim();
    if name.chars().count() > CUSTOMER_CHARS_MAX {
        return Err(format!("A nickname may have at most {CUSTOMER_CHARS_MAX} characters."));
    }
    if name.contains(char::is_control) {
        return Err("A nickname must not contain control characters.".to_owned());
    }
    Ok(name)
}

/// How far a guest is with a task.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(rename = "RoomProgress")]
pub(crate) enum Progress {
    NotStarted,
    Started,
    /// Three attempts have failed, or there has been none for five minutes.
    Stuck,
    Solved,
}

/// A guest, as the teacher sees them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
#[schemars(rename = "RoomGuest")]
pub(crate) struct GuestStatus {
    /// It is the guest's credential, so it is never sent.
    #[serde(skip)]
    pub id: Uuid,
    /// The nickname, or a name such as `Guest 3`.
    pub name: String,
    /// Whether one of the guest's pages is connected.
    pub online: bool,
    /// The names of the exercises, challenges and incidents that the guest has solved.
    pub solved: Vec<String>,
    /// The progress on the assigned task; null if none is assigned.
    pub progress: Option<Progress>,
    /// The kept attempts at the assigned exercise, oldest first.
    #[serde(skip)]
    pub attempts: Vec<Arc<Attempt>>,
    /// The number of wrong attempts at the assigned task before it was solved.
    #[serde(skip)]
    pub failures: u32,
}

/// What a guest has achieved.
#[derive(Debug, Default)]
pub(crate) struct Score {
    /// The paths of the solved tasks.
    pub solved: Vec<String>,
    /// The answered questions on which they voted.
    pub votes: usize,
    pub right_votes: usize,
}

/// A guest's work on one task.
#[derive(Debug)]
struct Work {
    failures: u32,
    is_solved: bool,
    /// The start, or the last attempt.
    active_at: Instant,
}

impl Work {
    fn progress(&self, now: Instant) -> Progress {
        if self.is_solved {
            Progress::Solved
        } else if self.failures >= STUCK_FAILURES || now.duration_since(self.active_at) >= STUCK_AFTER {
            Progress::Stuck
        } else {
            Progress::Started
        }
    }
}

#[derive(Debug)]
struct Guest {
    id: Uuid,
    /// Counts from 1, in the order of joining.
    number: u64,
    nickname: String,
    connections: usize,
    seen_at: Instant,
    /// By the path of the task's page. Callers pass only tasks that exist, which limits its size.
    work: BTreeMap<String, Work>,
    attempts: VecDeque<Arc<Attempt>>,
    /// Whether they were right, by the question's address.
    votes: BTreeMap<String, bool>,
}

impl Guest {
    fn is_online(&self, now: Instant) -> bool {
        self.connections > 0 || now.duration_since(self.seen_at) < GRACE
    }

    fn work_on(&mut self, page: &str) -> &mut Work {
        let new = || Work { failures: 0, is_solved: false, active_at: Instant::now() };
        self.work.entry(page.to_owned()).or_insert_with(new)
    }

    fn record(&mut self, page: &str, mark: Mark) {
        let work = self.work_on(page);
        work.active_at = Instant::now();
        work.is_solved |= mark == Mark::Right;
        work.failures = work.failures.saturating_add(u32::from(mark == Mark::Wrong && !work.is_solved));
    }

    fn status(&self, activity: &Activity, now: Instant) -> GuestStatus {
        let solved = self.work.iter().filter(|(_, work)| work.is_solved);
        let progress = self.work.get(activity.path()).map_or(Progress::NotStarted, |work| work.progress(now));
        GuestStatus {
            id: self.id,
            name: match self.nickname.as_str() {
                "" => format!("Guest {}", self.number),
                name => name.to_owned(),
            },
            online: self.is_online(now),
            solved: solved.filter_map(|(page, _)| page.rsplit('/').next()).map(str::to_owned).collect(),
            progress: activity.is_task().then_some(progress),
            attempts: self.attempts.iter().filter(|attempt| attempt.page == activity.page).cloned().collect(),
            failures: self.work.get(activity.path()).map_or(0, |work| work.failures),
        }
    }
}

#[derive(Debug, Default)]
struct Room {
    /// In the order of joining.
    guests: Vec<Guest>,
    joined: u64,
    attempts_made: u64,
    activity: Activity,
    /// Counts the changes that concern guests.
    announcements: u64,
    /// The attempt on the projector.
    shown: Option<Arc<Attempt>>,
    /// The page to which the teacher's desk has last sent the projector, and how often it has done that.
    projector_page: Option<String>,
    projector_moves: u64,
    /// Set from the opening of a console's stop until the projector has connected to its shop.
    awaited_console: Option<ShopStart>,
}

impl Room {
    /// Finds or adds a guest. In a full room, the newcomer replaces a guest who has left without any work.
    fn enter(&mut self, id: Uuid, now: Instant) -> Option<&mut Guest> {
        if let Some(index) = self.guests.iter().position(|guest| guest.id == id) {
            return self.guests.get_mut(index);
        }
        if self.guests.len() >= GUESTS_MAX {
            let gone = self.guests.iter().position(|guest| !guest.is_online(now) && guest.work.is_empty())?;
            self.guests.remove(gone);
        }
        self.joined += 1;
        self.guests.push(Guest {
            id,
            number: self.joined,
            nickname: String::new(),
            connections: 0,
            seen_at: now,
            work: BTreeMap::new(),
            attempts: VecDeque::new(),
            votes: BTreeMap::new(),
        });
        self.guests.last_mut()
    }

    fn guest(&mut self, id: Uuid) -> Option<&mut Guest> {
        self.guests.iter_mut().find(|guest| guest.id == id)
    }
}

/// The room of a shared server.
#[derive(Debug, Default)]
pub(crate) struct Roster {
    room: Mutex<Room>,
    /// Counts all changes.
    changes: watch::Sender<u64>,
    pub(crate) remote: Remote,
}

/// Keeps a guest online until it is dropped.
#[derive(Debug)]
pub(crate) struct Presence {
    roster: Arc<Roster>,
    id: Uuid,
}

impl Drop for Presence {
    fn drop(&mut self) {
        if let Some(guest) = self.roster.lock().guest(self.id) {
            guest.connections = guest.connections.saturating_sub(1);
            guest.seen_at = Instant::now();
        }
    }
}

impl Roster {
    /// Lists a guest, if there is room. An empty nickname keeps the one that they have.
    pub(crate) fn join(&self, id: Uuid, nickname: &str) {
        self.change(|room| {
            let Some(guest) = room.enter(id, Instant::now()) else { return };
            guest.seen_at = Instant::now();
            if !nickname.is_empty() {
                nickname.clone_into(&mut guest.nickname);
            }
        });
    }

    /// Counts one connection of a guest, if there is room for them.
    pub(crate) fn connect(self: &Arc<Self>, id: Uuid) -> Option<Presence> {
        self.change(|room| room.enter(id, Instant::now()).map(|guest| guest.connections += 1))?;
        Some(Presence { roster: Arc::clone(self), id })
    }

    /// A listed guest's nickname, which may be empty.
    pub(crate) fn nickname(&self, id: Uuid) -> Option<String> {
        self.lock().guest(id).map(|guest| guest.nickname.clone())
    }

    /// All listed guests, in the order of joining.
    pub(crate) fn guests(&self) -> Vec<GuestStatus> {
        self.guests_at(Instant::now())
    }

    fn guests_at(&self, now: Instant) -> Vec<GuestStatus> {
        let room = self.lock();
        room.guests.iter().map(|guest| guest.status(&room.activity, now)).collect()
    }

    pub(crate) fn activity(&self) -> Activity {
        self.lock().activity.clone()
    }

    /// Sets the activity, and takes the shown attempt off the projector.
    pub(crate) fn set_activity(&self, activity: Activity) {
        self.change(|room| {
            (room.activity, room.shown, room.awaited_console) = (activity, None, None);
            room.announcements += 1;
        });
    }

    /// Records that a guest has begun the assigned task. Other pages are ignored.
    pub(crate) fn start(&self, id: Uuid, page: &str) {
        self.change(|room| {
            let is_assigned = room.activity.is_task() && room.activity.path() == page;
            if let Some(guest) = room.guest(id).filter(|_| is_assigned) {
                guest.work_on(page);
            }
        });
    }

    /// Records a graded run of the challenge at `page`.
    pub(crate) fn record_run(&self, id: Uuid, page: &str, is_solved: bool) {
        let mark = if is_solved { Mark::Right } else { Mark::Wrong };
        self.change(|room| room.guest(id).map(|guest| guest.record(page, mark)));
    }

    /// Records a graded fix for the incident at `page`, if the request is a listed guest's.
    pub(crate) fn record_fix(&self, headers: &HeaderMap, page: &str, is_solved: bool) {
        if let Some(id) = guest_id(headers) {
            self.record_run(id, page, is_solved);
        }
    }

    /// Records an attempt at an exercise, if the request is a listed guest's.
    pub(crate) fn record_attempt(&self, headers: &HeaderMap, exercise: &str, sql: &str, graded: Graded) {
        let Some(id) = guest_id(headers) else { return };
        self.change(|room| {
            room.attempts_made += 1;
            let attempt = Attempt::new(room.attempts_made, format!("{EXERCISES}{exercise}"), sql, graded);
            let Some(guest) = room.guest(id) else { return };
            guest.record(&attempt.page, attempt.graded.mark);
            if guest.attempts.len() >= ATTEMPTS_KEPT {
                guest.attempts.pop_front();
            }
            guest.attempts.push_back(Arc::new(attempt));
        });
    }

    /// Records who was right on the question at this address. `was_right` is `None` for a guest who did not vote.
    pub(crate) fn record_votes(&self, question: &str, was_right: impl Fn(Uuid) -> Option<bool>) {
        let mut has_changed = false;
        for guest in self.lock().guests.iter_mut().filter(|guest| guest.votes.len() < VOTES_KEPT) {
            if let Some(was_right) = was_right(guest.id) {
                has_changed |= guest.votes.insert(question.to_owned(), was_right) != Some(was_right);
            }
        }
        // Pages call this whenever they are rendered, and they are rendered after each change.
        if has_changed {
            self.touch();
        }
    }

    /// The score of a guest; empty if they are not listed.
    pub(crate) fn score(&self, id: Uuid) -> Score {
        let mut room = self.lock();
        let Some(guest) = room.guest(id) else { return Score::default() };
        let solved = guest.work.iter().filter(|(_, work)| work.is_solved);
        Score {
            solved: solved.map(|(page, _)| page.clone()).collect(),
            votes: guest.votes.len(),
            right_votes: guest.votes.values().filter(|was_right| **was_right).count(),
        }
    }

    /// Makes the teacher's other windows open this page.
    pub(crate) fn move_projector(&self, page: String) {
        self.change(|room| {
            room.projector_page = Some(page);
            room.projector_moves += 1;
        });
    }

    /// Records the page that the projector has opened with its own keys.
    pub(crate) fn set_projector_page(&self, page: String) {
        self.change(|room| room.projector_page = Some(page));
    }

    pub(super) fn forget_projector_page(&self) {
        self.change(|room| room.projector_page = None);
    }

    pub(crate) fn projector_page(&self) -> Option<String> {
        self.lock().projector_page.clone()
    }

    pub(crate) fn projector_moves(&self) -> u64 {
        self.lock().projector_moves
    }

    pub(crate) fn await_console(&self, start: Option<ShopStart>) {
        self.lock().awaited_console = start;
    }

    pub(crate) fn take_awaited_console(&self) -> Option<ShopStart> {
        self.lock().awaited_console.take()
    }

    /// A kept attempt, by its number.
    pub(crate) fn attempt(&self, number: u64) -> Option<Arc<Attempt>> {
        let room = self.lock();
        room.guests.iter().flat_map(|guest| &guest.attempts).find(|attempt| attempt.number == number).cloned()
    }

    /// Puts an attempt on the projector, or takes it off.
    pub(crate) fn show(&self, attempt: Option<Arc<Attempt>>) {
        self.change(|room| room.shown = attempt);
    }

    /// The attempt on the projector.
    pub(crate) fn shown(&self) -> Option<Arc<Attempt>> {
        self.lock().shown.clone()
    }

    pub(super) fn forget_absent_guests(&self) {
        self.change(|room| room.guests.retain(|guest| guest.is_online(Instant::now())));
    }

    /// Forgets the guests' scores and attempts, and what the teacher asks of them.
    pub(super) fn forget_work(&self) {
        self.change(|room| {
            for guest in &mut room.guests {
                guest.work.clear();
                guest.attempts.clear();
                guest.votes.clear();
            }
        });
        self.set_activity(Activity::default());
    }

    /// Forgets all guests.
    pub(super) fn begin_class(&self) {
        self.change(|room| {
            let Room { announcements, projector_moves, .. } = *room;
            *room = Room { announcements, projector_moves, ..Room::default() };
        });
    }

    /// Tells the teacher's pages and the projector that something else has changed, such as the number of votes.
    pub(crate) fn touch(&self) {
        self.change(|_| ());
    }

    /// Tells the guests' pages too.
    pub(crate) fn announce(&self) {
        self.change(|room| room.announcements += 1);
    }

    /// The number of changes that concern guests.
    pub(crate) fn announcements(&self) -> u64 {
        self.lock().announcements
    }

    /// The number of all changes.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.changes.subscribe()
    }

    fn change<T>(&self, change: impl FnOnce(&mut Room) -> T) -> T {
        let result = change(&mut self.lock());
        self.changes.send_modify(|count| *count += 1);
        result
    }

    fn lock(&self) -> MutexGuard<'_, Room> {
        self.room.lock()
    }
}
