//! Notices when PostgreSQL serves waiters out of their order.
//!
//! When the holder of a row commits a new version, its waiters race for that version. The first one nearly always wins.
//! If a later one does, the outcome is that of the interleaving in which it had come first.

use super::Run;
use crate::Database;
use crate::findings::DEADLOCKS;

/// A statement that waits for a lock.
pub(super) struct Waiter {
    session: usize,
    step: usize,
    blockers: Vec<usize>,
}

impl Run<'_, '_> {
    /// Whether the database's timing may have decided the course of the run so far.
    pub(crate) fn depends_on_timing(&self) -> bool {
        let mut errors = self.steps.iter().filter_map(|step| step.error.as_ref());
        self.had_several_waiters || errors.any(|error| DEADLOCKS.contains(&error.code.as_str()))
    }

    pub(super) fn waiters(&self) -> Vec<Waiter> {
        let waiter = |(session, blockers): &(usize, Vec<usize>)| {
            Some(Waiter {
                session: *session,
                step: self.sessions[*session].running?,
                blockers: blockers.clone(),
            })
        };
        self.waits.iter().filter_map(waiter).collect()
    }

    /// Whether one of the waiters from before the last step now waits for another that had queued behind it.
    pub(super) fn is_any_overtaken(&self, before: &[Waiter]) -> bool {
        let has_overtaken = |late: &Waiter, early: &Waiter| {
            let was_in_same_queue = late
                .blockers
                .iter()
                .any(|blocker| *blocker == early.session || early.blockers.contains(blocker));
            late.step > early.step
                && was_in_same_queue
                && self.steps[late.step].finished
                && !early.blockers.contains(&late.session)
        };
        self.harness.script.database == Database::Postgres
            && self.waiters().iter().any(|now| {
                let Some(early) = before.iter().find(|early| early.step == now.step) else { return false };
                before.iter().any(|late| now.blockers.contains(&late.session) && has_overtaken(late, early))
            })
    }
}
