//! Follows a connection's transaction from its statements and the server's status.

use script::external::{Footprint, Role};

use super::replies::Outcome;
use super::unit::{Kind, Unit};

#[derive(Default)]
pub struct Transaction {
    /// BEGIN has opened it.
    pub is_in_block: bool,
    pub has_steps: bool,
    /// It is REPEATABLE READ or SERIALIZABLE.
    pub has_snapshot: bool,
    /// It may hold locks or writes.
    pub locks: bool,
    pub has_written: bool,
    pub has_failed: bool,
    /// What its locking statements may have touched.
    pub footprint: Footprint,
    /// Its BEGIN, which is no step, until the first step has shown it.
    pub unshown_begin: String,
}

impl Transaction {
    /// Takes in a unit that is done, and tells whether it committed changed rows.
    pub fn record(&mut self, unit: &Unit, outcome: &Outcome, status: Option<u8>) -> bool {
        let (has_failed, mut commits_write) = (outcome.error.is_some(), false);
        self.has_steps |= unit.is_step;
        if unit.is_step && unit.executes {
            self.unshown_begin.clear();
        }
        for facts in unit.statements().iter().filter(|_| unit.executes) {
            self.has_snapshot |= facts.asks_for_snapshot;
            self.has_written |= facts.writes && !has_failed && outcome.row_count != Some(0);
            if facts.locks {
                (self.locks, self.footprint) = (true, self.footprint | facts.footprint);
            }
            if facts.is_for_transaction && !self.has_steps {
                self.unshown_begin =
                    script::text::clip_to(&format!("{}{}; ", self.unshown_begin, facts.sql), 200);
            }
            match facts.role {
                Role::Begin if !has_failed => self.is_in_block = true,
                Role::RollbackTo if !has_failed => self.has_failed = false,
                Role::Commit | Role::Rollback if !has_failed || unit.statements().len() == 1 => {
                    commits_write |=
                        facts.role == Role::Commit && self.has_written && !self.has_failed && !has_failed;
                    *self = Self::default();
                }
                _ => {}
            }
        }
        self.has_failed |= has_failed;
        match status {
            Some(b'I') => {
                commits_write |= self.has_written && !self.has_failed && unit.kind != Kind::Rollback;
                *self = Self::default();
            }
            Some(status) => (self.is_in_block, self.has_failed) = (true, status == b'E'),
            None => {}
        }
        commits_write
    }
}
