//! Notes where a run depends on a default that the script has not chosen: SQLite itself, or its foreign keys.

use super::Run;
use crate::ScriptError;
use crate::database::{Answer, Cause};
use crate::failure::Place;

const WRITE_LOCK: &str = "SQLite allows one writer at a time, and that held this statement back. Another database may \
    have a race here, and the script names none. Start it with `-- @database postgres`, `-- @database mysql` or \
    `-- @database sqlite`";
const FOREIGN_KEY: &str = "a foreign key refused this statement or cascaded, but SQLite enforces foreign keys only if \
    your application switches them on. Add `pragma foreign_keys = on;` or `pragma foreign_keys = off;` to the setup, \
    outside any transaction";

/// The first statement at which each default made a difference.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Defaults {
    pub write_lock: Option<Place>,
    pub foreign_key: Option<Place>,
}

impl Defaults {
    pub(crate) fn add(&mut self, other: Self) {
        self.write_lock = self.write_lock.or(other.write_lock);
        self.foreign_key = self.foreign_key.or(other.foreign_key);
    }

    pub(crate) fn doubts(self) -> impl Iterator<Item = ScriptError> {
        let write_lock = self.write_lock.map(|place| place.error(WRITE_LOCK));
        write_lock.into_iter().chain(self.foreign_key.map(|place| place.error(FOREIGN_KEY)))
    }
}

impl Run<'_, '_> {
    /// Call it before the session moves past the statement that has this answer.
    pub(super) fn note_defaults_in(&mut self, session: usize, answer: &Answer) {
        let place = self.place(session);
        if answer.has_unchosen_foreign_key {
            self.defaults.foreign_key.get_or_insert(place);
        }
        // A transaction that has read gets SQLITE_BUSY in place of a wait.
        let is_busy = answer.error.as_ref().is_some_and(|error| error.cause == Cause::Conflict);
        if is_busy && self.harness.script.has_default_database {
            self.defaults.write_lock.get_or_insert(place);
        }
    }

    /// The search leaves out a step that would only wait, so such a step counts too.
    pub(super) fn note_write_lock_waits(&mut self) {
        if !self.harness.script.has_default_database || self.defaults.write_lock.is_some() {
            return;
        }
        let waiting = self.waits.first().map(|(waiter, _)| *waiter);
        let held_back = waiting.or_else(|| self.movable().into_iter().find(|one| self.would_only_wait(*one)));
        self.defaults.write_lock = held_back.map(|session| self.place(session));
    }
}
