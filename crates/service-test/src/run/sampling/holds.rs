//! Carries out a sampled run's plan by delaying a step or injecting a fault.

use std::collections::BTreeSet;
use std::time::Duration;

use sql_check::Failure;
use tracing::debug;

use super::plan::{Plan, Point};
use super::{InjectedFault, Sampler, Start, WriteStep};
use crate::limits::waits::sampling::{GAP, HOLD, PATIENCE, QUIET};
use crate::report::doubt::Reason;
use crate::step::Fault;
use crate::step::ids::{ChannelId, ProcessId, StepId};
use crate::transport::{Effect, Operation, OperationKind, Stage};

/// The maximum number of steps delayed to serialize the first run, so that a loop in one job can finish.
const SPACED_STEPS_MAX: usize = 16;
/// How often the first real-time run may delay a step after a job that wrote nothing, such as an empty poll.
const IDLE_WAITS_MAX: usize = 1;

/// The state of the single step that a sampled run delays.
#[derive(Default)]
pub(super) struct Hold {
    /// How often the operation at which this run injects its delay or fault has occurred so far.
    passed: usize,
    held: Option<Held>,
    is_over: bool,
}

struct Held {
    channel: ChannelId,
    process: ProcessId,
    operation: Operation,
    /// Whether another connection has made a relevant write or call while this step was delayed.
    has_rival: bool,
}

impl Hold {
    pub(crate) fn was_on(&self, channel: ChannelId) -> bool {
        self.held.as_ref().is_some_and(|held| held.channel == channel)
    }

    fn present(&self) -> Option<&Held> {
        self.held.as_ref().filter(|_| !self.is_over)
    }

    /// Counts an operation, and returns whether it is the occurrence that `point` targets.
    fn reaches(&mut self, point: Point, shape: u64) -> bool {
        self.passed += usize::from(shape == point.shape);
        shape == point.shape && self.passed == point.skipped + 1
    }
}

/// Serializes jobs in the first sampled run. A repeated operation is taken as a new job, and is delayed.
#[derive(Default)]
pub(super) struct Spacing {
    shapes: BTreeSet<u64>,
    last_step: Duration,
    has_effect: bool,
    waiting: BTreeSet<ChannelId>,
    spaced_steps: usize,
    idle_waits: usize,
}

impl Spacing {
    pub(crate) fn note_step(&mut self, now: Duration) {
        self.last_step = now;
    }

    pub(crate) fn note_effect(&mut self) {
        self.has_effect = true;
    }

    fn must_wait(&mut self, channel: ChannelId, shape: u64, now: Duration, is_job_open: bool) -> bool {
        if self.shapes.insert(shape) || self.spaced_steps >= SPACED_STEPS_MAX {
            self.waiting.remove(&channel);
            return false;
        }
        let needed = match (is_job_open, self.has_effect) {
            (false, true) => GAP,
            (false, false) if self.idle_waits >= IDLE_WAITS_MAX => Duration::ZERO,
            _ => HOLD,
        };
        if now < self.last_step + needed {
            self.waiting.insert(channel);
            return true;
        }
        let has_waited = self.waiting.remove(&channel);
        self.spaced_steps += usize::from(has_waited);
        self.idle_waits += usize::from(has_waited && !self.has_effect);
        (self.shapes, self.last_step, self.has_effect) = ([shape].into(), now, false);
        false
    }
}

impl Sampler<'_, '_> {
    pub(super) fn is_holding(&self) -> bool {
        let is_waiting = |id: &ChannelId| self.state.router().stage(*id) == Stage::Held;
        self.hold.present().is_some()
            || self.spacing.has_effect && self.spacing.waiting.iter().any(is_waiting)
    }

    /// Whether the run's plan holds this operation back.
    pub(super) fn must_wait(&mut self, id: ChannelId, process: ProcessId, operation: Operation) -> bool {
        if let Some(held) = self.hold.present() {
            // A paused process may finish its other transactions, whose locks would stop the other copies.
            let is_paused = matches!(self.plan, Plan::Expire(_))
                && held.process == process
                && self.state.testbed.cast.is_declared(process)
                && self.state.testbed.cast.has_twin(process)
                && !self.state.router().line(id).is_some_and(|line| line.is_in_transaction());
            return held.channel == id || is_paused;
        }
        if self.hold.is_over
            || matches!(operation.kind, OperationKind::Preparation | OperationKind::Notification)
        {
            return false;
        }
        let is_reached = match self.plan {
            Plan::Serial => return self.must_keep_distance(id, operation),
            Plan::Hold(point) | Plan::Expire(point) => self.hold.reaches(point, operation.shape),
            Plan::HoldCommit(point) if operation.effect == Effect::Durable => {
                let mut writes = self.open.get(&id).into_iter().flat_map(|open| &open.writes);
                writes.any(|write| self.hold.reaches(point, write.shape))
            }
            _ => false,
        };
        if is_reached {
            debug!(%process, channel = %id, "step held");
            self.trail.held = Some(process);
            self.hold.held = Some(Held { channel: id, process, operation, has_rival: false });
            self.note_news();
        }
        is_reached
    }

    fn must_keep_distance(&mut self, id: ChannelId, operation: Operation) -> bool {
        let is_within_job = self.open.get(&id).is_some_and(|open| open.touches_subject);
        let Some(step) = self.state.router().step(id).filter(|_| !is_within_job) else { return false };
        let is_job_open = self.open.values().any(|open| open.touches_subject);
        self.subject.is_touched(self.state.testbed, operation.shape, &step)
            && self.spacing.must_wait(id, operation.shape, self.clock.now(), is_job_open)
    }

    /// Checks on the step being delayed: expires its process's leases if planned, and releases the step once
    /// another connection has written or is blocked, or after a timeout.
    pub(super) async fn watch_hold(&mut self) -> Result<(), Failure> {
        let Some(&Held { channel, process, has_rival, .. }) = self.hold.present() else { return Ok(()) };
        let (router, quiet) = (self.state.router(), self.clock.now() - self.last_news);
        let others = || router.lines().filter(|(id, _)| *id != channel);
        let is_expiry = matches!(self.plan, Plan::Expire(_));
        if router.line(channel).is_none_or(|line| line.is_abandoned()) {
            self.excuse(Reason::GaveUpOnHeldStep);
            self.hold.is_over = true;
        } else if is_expiry && self.fault.is_none() {
            let is_busy = others().any(|(_, line)| {
                line.process == process && (line.is_in_transaction() || line.stage() == Stage::Running)
            });
            if !is_busy || quiet > GAP {
                let changes = self.end_leases(process).await?;
                let step = self.state.add_step(self.lane_of(process), Fault::Expire(changes));
                self.fault = Some(InjectedFault { step, victim_step: None });
                self.start_processes(true)?;
                self.note_news();
            }
        } else if quiet > GAP {
            let is_blocked = others().any(|(_, line)| {
                let is_of_rival = !is_expiry || line.process != process;
                is_of_rival && line.stage() == Stage::Running && line.arrived.elapsed() > QUIET
            });
            if is_expiry && quiet > QUIET && self.hasten_delayed_job().await? {
                self.note_news();
            } else if has_rival || is_blocked || quiet > if is_expiry { self.patience() } else { HOLD } {
                self.release();
            }
        }
        Ok(())
    }

    fn release(&mut self) {
        debug!("held step released");
        self.hold.is_over = true;
        self.note_news();
    }

    /// The timeout for expected work that has not happened yet.
    pub(super) fn patience(&self) -> Duration {
        PATIENCE.max(self.state.testbed.file.settle.unwrap_or_default())
    }

    /// Whether this operation is the call whose answer the run's plan loses.
    pub(super) fn loses_answer(&mut self, operation: Operation) -> bool {
        matches!(self.plan, Plan::LoseCall(point) if self.hold.reaches(point, operation.shape))
    }

    /// Reacts to committed writes as planned, by releasing the delayed step or crashing the process.
    pub(super) async fn after_commit(
        &mut self,
        id: ChannelId,
        process: ProcessId,
        writes: &[WriteStep],
    ) -> Result<(), Failure> {
        let has_effect = writes.iter().any(|write| self.is_effect(write.step));
        if let Some(held) = self.hold.held.as_mut().filter(|held| held.channel != id && !self.hold.is_over) {
            held.has_rival |= has_effect;
            // Only races release early. After a lease expiry, the new owner finishes its job first.
            if self.plan.is_race() && writes.iter().any(|write| write.shape == held.operation.shape) {
                self.release();
            }
        }
        let Plan::Crash(point) = self.plan else { return Ok(()) };
        match writes.iter().find(|write| self.hold.reaches(point, write.shape)) {
            Some(write) => self.crash(process, write.step).await,
            None => Ok(()),
        }
    }

    async fn crash(&mut self, process: ProcessId, struck: StepId) -> Result<(), Failure> {
        let actor = self.state.record.steps()[struck].actor;
        let fault = self.state.add_step(actor, Fault::Crash { was_answered: false });
        self.state.record.assign_to_process(fault, process);
        self.fault = Some(InjectedFault { step: fault, victim_step: Some(struck) });
        self.state.testbed.kill(process).await?;
        for client in self.state.actors() {
            if self.state.process_of(client) == process {
                self.clients.drop_response(&mut self.state, client);
            }
        }
        let changes = self.end_leases(process).await?;
        self.state.add_step(actor, Fault::TimePasses(changes, self.state.testbed.file.horizon()));
        self.processes[process].start = Start::Stopped;
        self.start_processes(true)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hold_begins_at_the_planned_occurrence_of_its_shape() {
        let (mut hold, point) = (Hold::default(), Point { shape: 7, skipped: 1 });
        assert_eq!([7, 8, 7, 7].map(|shape| hold.reaches(point, shape)), [false, false, true, false]);
    }

    #[test]
    fn the_next_job_of_the_first_run_waits_for_a_gap() {
        let mut spacing = Spacing::default();
        assert!(!spacing.must_wait(ChannelId::new(1), 7, Duration::ZERO, false));
        spacing.note_effect();
        assert!(spacing.must_wait(ChannelId::new(2), 7, GAP / 2, false));
        assert!(!spacing.must_wait(ChannelId::new(2), 7, GAP, false));
    }
}
