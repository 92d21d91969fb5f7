//! Ends a run, and reads what it has left.

use script::{Failure, InvariantResult, InvariantValue};

use super::clock::Deadline;
use super::leases::Holder;
use super::record::{Abort, Record};
use super::{Halt, Run};
use crate::analysis::compare::Ended;
use crate::file::Assumption;
use crate::limits::{CACHED_MAX, CALLS_MAX};
use crate::report::doubt::Reason;
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT};
use crate::step::times;
use crate::world::Phase;

/// What is read at the end of a run. If an invariant is false, everything is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Reading {
    Invariants,
    /// The changed rows too.
    Changes,
    /// The changed tables too.
    Tables,
}

impl Run<'_> {
    pub fn read_output(&mut self) {
        self.record.output = self.rig.fleet.output();
    }

    /// Runs on to the end, and reads what the run has left.
    pub async fn finish(mut self, reading: Reading) -> Result<Record, Halt> {
        self.complete().await?;
        while self.record.abort.is_none()
            && self.rig.cast.processes().any(|process| self.rig.router().phase(process) == Phase::Starting)
        {
            self.restart_crashed().await?;
        }
        if self.record.abort.is_none() {
            self.come_to_rest().await?;
            self.rig.fallback.note_run();
        }
        if self.record.server_error.is_some() {
            // Its last lines may still be on their way.
            for process in self.rig.cast.processes() {
                self.rig.await_idle(process).await?;
            }
        }
        self.read_ending(reading).await
    }

    /// Reads what a run has left that has come to its end.
    pub(super) async fn read_ending(mut self, reading: Reading) -> Result<Record, Halt> {
        self.read_output();
        if self.record.abort.is_some() {
            self.rig.kill_processes().await?;
            self.rig.restarts.request();
        } else {
            self.read_invariants().await?;
        }
        self.add_failures();
        self.record.calls = self.rig.calls.borrow().len()
            + self.rig.brokers.ask(|broker| broker.published().len()).saturating_sub(self.repeated_changes);
        let reading = if self.record.breaks_an_invariant() { Reading::Tables } else { reading };
        if reading >= Reading::Changes {
            self.rig.note_written();
            let differences = self.rig.database.differences().await?;
            for difference in differences.iter().filter(|_| reading == Reading::Tables) {
                self.record.tables.push(self.rig.database.rows_of(&difference.table).await?);
            }
            self.record.ended = Some(Ended { differences, started: self.record.began, ended: times::now() });
        }
        self.learn_what_is_usual();
        self.note_unfinished_work();
        self.doubt_long_lease();
        self.note_redis_doubts();
        self.note_broker_doubts();
        self.doubt_shared_partitions();
        self.excuse_time_in_message();
        self.record.claims = self.leases.claims;
        Ok(self.record)
    }

    async fn come_to_rest(&mut self) -> Result<(), Halt> {
        let line = self.rig.cast.line_of(0);
        if self.rig.quiesce().await? {
            self.record.doubts.add(Reason::TransactionLeftOpen.at(line));
        }
        self.check_for_surprise()?;
        if let Some(read) = self.rig.take_outdated_read() {
            return Err(Halt::Surprised(read));
        }
        if self.rig.calls.borrow().len() >= CALLS_MAX {
            self.record.doubts.add(Reason::TooManyCalls.at(line));
        }
        for actor in 0..self.actors.len() {
            if let Some(error) = self.actors[actor].worker.failure.take() {
                let reason = Reason::JobAlwaysFails { worker: self.actor(actor).name.clone(), error };
                self.record.doubts.add(self.rig.fleet.doubt_about(self.process_of(actor), reason));
            }
        }
        self.add_unscheduled_steps();
        self.notice_exit();
        Ok(())
    }

    /// Puts the times back that were made older, and judges. A process may have copied an older time, and an invariant
    /// may compare a time with the present, so a violation counts only if it shows both before and after that.
    async fn read_invariants(&mut self) -> Result<(), Failure> {
        let while_older = if self.leases.has_aged() { self.invariants().await?.0 } else { Vec::new() };
        for edit in self.leases.rejuvenating_edits() {
            // A constraint may refuse the old time, and then the row keeps the new one.
            drop(self.rig.database.edit(&[edit]).await?);
        }
        (self.record.invariants, self.record.values) = self.invariants().await?;
        for (result, earlier) in self.record.invariants.iter_mut().zip(while_older) {
            if earlier.holds() {
                *result = earlier;
            } else if result.holds() && !self.clock.now().is_zero() {
                let reason = Reason::WrongOnlyWhileOlder { invariant: earlier.name };
                self.record.doubts.add(reason.at(self.rig.cast.line_of(0)));
            }
        }
        if !self.record.breaks_an_invariant() {
            self.record.doubts.extend(self.wrong_before_deadline.take());
        }
        Ok(())
    }

    pub(super) async fn read_invariants_before(&mut self, deadline: &Deadline) -> Result<(), Failure> {
        let Some(broken) = self.invariants().await?.0.into_iter().find(|result| !result.holds()) else {
            return Ok(());
        };
        let (subject, after) = (deadline.subject.clone(), self.clock.horizon.checkpoint.unwrap_or_default());
        let reason = Reason::WrongUntilDeadline { invariant: broken.name, subject, after };
        self.wrong_before_deadline = Some(reason.at(self.line_of(deadline.actor)));
        Ok(())
    }

    pub(super) async fn invariants(
        &mut self,
    ) -> Result<(Vec<InvariantResult>, Vec<InvariantValue>), Failure> {
        if self.rig.file.invariants.is_empty() {
            return Ok(Default::default());
        }
        let calls = self.rig.calls.borrow().clone();
        let published = self.published();
        self.rig.database.set_lists(&self.record.responses, &calls, &published).await?;
        self.rig.invariants().await
    }

    /// Adds a 5xx and an exit to the invariants.
    fn add_failures(&mut self) {
        let failure = match &self.record.abort {
            Some(Abort::Exit(exit)) if self.record.has_fault => {
                self.record
                    .doubts
                    .add(Reason::ExitAfterFault { exit: exit.clone() }.at(self.rig.cast.line_of(0)));
                None
            }
            Some(Abort::Exit(exit)) => Some((EXIT_INVARIANT, exit.clone())),
            _ => self.record.server_error.take().map(|found| (STATUS_INVARIANT, found)),
        };
        self.record
            .invariants
            .extend(failure.map(|(name, returned)| InvariantResult { name: name.into(), returned }));
    }

    /// Learns which rows only pass through a state, such as a job that is pending.
    fn learn_what_is_usual(&mut self) {
        let is_usual =
            !self.record.has_fault && self.record.abort.is_none() && self.variation.skipped.is_empty();
        if !is_usual || self.timing.is_rewritten.len() >= CACHED_MAX {
            return;
        }
        self.timing.usual_calls = self.timing.usual_calls.max(self.record.calls);
        for key in &self.leases.rewritten {
            self.timing.is_rewritten.entry(*key).or_insert(true);
        }
        for row in self.leases.rows() {
            self.timing.is_rewritten.insert((row.table.oid, row.shape), false);
        }
    }

    /// A crash may leave a row in a state that runs without a fault only pass through. A sweeper that is too slow for us
    /// to have seen may then finish the work, unless too much was done already.
    fn note_unfinished_work(&mut self) {
        if self.record.calls > self.timing.usual_calls {
            self.record.has_done_too_much = true;
            return;
        } else if self.rig.file.assume.contains(&Assumption::NoRedelivery) {
            return;
        }
        let left = self.leases.of(Holder::AnyStruck).find(|row| {
            let is_polled = self.rig.background().is_polled(row.table.oid);
            self.timing.is_passing_state(row.table.oid, row.shape)
                && (row.has_times() || !row.was_retried && !is_polled)
        });
        let reason = left.map(|row| Reason::WorkLeftUnfinished { table: row.table.name.clone() });
        self.record.excuses.extend(reason.map(|reason| reason.at(self.rig.cast.line_of(0))));
    }
}
