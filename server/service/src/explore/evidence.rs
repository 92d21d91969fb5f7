//! Gathers what speaks against a verdict: the excuses of a violation, and the doubts about runs without one.

use script::SERIAL_INVARIANT;
use search::{End, Search};

use super::Explorer;
use crate::file::{Assumption, FaultKind};
use crate::judge::activity::Activity;
use crate::report::doubt::{Doubt, Doubts, Reason};
use crate::run::clock::Postponed;
use crate::run::record::Record;
use crate::step::{ActorKind, Reply, Step, StepBody, hash};

/// Whether requests overlapped, and everything was done by one that had not been answered yet.
fn is_plain_race(record: &Record) -> bool {
    let is_answered_later = |(index, step): (usize, &Step)| {
        let is_end = |later: &Step| later.actor == step.actor && matches!(later.body, StepBody::Response(_));
        record.steps[index..].iter().any(is_end)
    };
    record.is_concurrent
        && !record.has_fault
        && (record.is_burst || record.steps.iter().enumerate().all(is_answered_later))
}

impl Explorer<'_> {
    /// Why what a run breaks may be our doing, or may yet be repaired.
    pub(super) fn excuses(&self, record: &Record) -> Doubts {
        let mut excuses = record.excuses.clone();
        excuses.extend(self.merged_servers());
        excuses.extend(self.failure_by_guard(record));
        if !record.has_done_too_much {
            excuses.extend(self.postponed_repair(record));
        }
        if !record.has_done_too_much && !is_plain_race(record) {
            let is_timer = |doubt: &&Doubt| matches!(doubt.reason, Reason::SlowTimer { .. });
            excuses.extend(self.runner.timing.doubts.iter().filter(is_timer).cloned());
            excuses.extend(self.other_connections().filter(|_| self.may_get_work_elsewhere(record)));
        }
        excuses
    }

    /// Work that waits beyond the horizon repairs nothing if it also waits after a serial run that is right.
    pub(super) fn postponed_repair(&self, record: &Record) -> Option<Doubt> {
        let postponed = record.postponed.as_ref()?;
        let baseline = self.baseline.as_ref().filter(|baseline| !baseline.is_broken());
        let usual = baseline.and_then(|baseline| baseline.record.postponed.as_ref());
        // A race may leave more of the usual work. After a fault, more of it may be a retry.
        let count =
            |all: &Postponed, origin: &u64| all.origins.iter().filter(|other| *other == origin).count();
        let is_unusual = |usual: &Postponed, origin: &u64| match count(usual, origin) {
            0 => true,
            times => record.has_fault && count(postponed, origin) > times,
        };
        let reason = Reason::WorkBeyondHorizon {
            subject: postponed.subject.clone(),
            horizon: self.runner.horizon.limit,
        };
        usual
            .is_none_or(|usual| postponed.origins.iter().any(|origin| is_unusual(usual, origin)))
            .then(|| reason.at(postponed.line))
    }

    /// A serial run in which all work belongs to a request shows a plain bug, whatever else the service talks to.
    fn may_get_work_elsewhere(&self, record: &Record) -> bool {
        !record.is_serial()
            || self.runner.world.has_background_work()
            || self.runner.timing.has_seen_late_work()
    }

    /// A request may have failed because the guard disturbed one of its connections.
    fn failure_by_guard(&self, record: &Record) -> Option<Doubt> {
        let is_failure = |step: &&Step| matches!(&step.body, StepBody::Response(reply) if !matches!(reply, Reply::Answered { status: ..500, .. }));
        record.steps.iter().find(is_failure)?;
        let output = String::from_iter(record.output.iter().map(|output| output.text.as_str()));
        let (process, clause) = self.runner.world.guard.side_effect_behind(&output)?;
        Some(Reason::DisturbedByGuard(clause).at(self.runner.world.line_of(process)))
    }

    /// A finding may come from keys that would never meet on the user's servers.
    fn merged_servers(&self) -> Option<Doubt> {
        let world = &*self.runner.world;
        let reason = Reason::MergedRedisServers { addresses: world.guard.merged_redis_servers()? };
        Some(reason.at(world.cast.line_of_system()))
    }

    /// What goes on there is neither scheduled nor reset.
    fn other_connections(&self) -> Option<Doubt> {
        let world = &*self.runner.world;
        let others = world
            .guard
            .other_connections()
            .filter(|_| !world.file.assume.contains(&Assumption::OtherConnections))?;
        Some(
            Reason::OtherConnections { connections: others.clause, addresses: others.addresses }
                .at(world.line_of(others.process)),
        )
    }

    /// The doubts that apply to any run of this world.
    fn doubts_about_world(&self) -> Vec<Doubt> {
        let world = &*self.runner.world;
        let mut doubts = Vec::from_iter(self.baseline.as_ref().and_then(|baseline| baseline.doubt.clone()));
        doubts
            .extend(self.attempt.judge.as_ref().and_then(|judge| judge.serial.as_ref()?.doubt(&self.runner)));
        // Work may come from such a connection, or be lost in it.
        doubts.extend(
            self.other_connections()
                .filter(|_| self.runner.world.has_background_work() || world.file.has_faults()),
        );
        doubts.extend(self.merged_servers());
        doubts
    }

    /// Why a search that has found nothing proves nothing.
    pub(super) fn doubts_about_search(&self, end: Option<&End>) -> Vec<Doubt> {
        let has_stalled = matches!(end, Some(End::Stopped(search::Reason::Stalled(_))));
        let mut doubts =
            if has_stalled { Vec::new() } else { self.attempt.activity.doubts(self.runner.world) };
        doubts.extend(self.doubts_about_world());
        if end == Some(&End::Exhausted) {
            doubts.extend(self.missed_lease());
            doubts.extend(self.attempt.takeovers.doubt(&self.runner));
        }
        doubts
    }

    /// A job that commits before it ends may hold a lease that we cannot recognise.
    fn missed_lease(&self) -> Option<Doubt> {
        let world = &*self.runner.world;
        let has_struck = self.attempt.struck.contains(&hash(FaultKind::Expire.name()));
        let is_blind =
            world.file.faults.contains(&FaultKind::Expire) && !has_struck && self.attempt.has_claim;
        is_blind.then(|| Reason::NoLeaseFound.at(world.cast.line_of_system()))
    }

    /// Why one run's rows may not be believed. It breaks these invariants.
    pub(super) fn doubts_about_run(&self, record: &Record, broken: &[String]) -> Doubts {
        let (world, mut doubts) = (&*self.runner.world, Doubts::default());
        if let Some(stall) = record.stall() {
            doubts.add(stall.clone());
            return doubts;
        }
        let mut activity = Activity::default();
        activity.add(world, record);
        // Only a run without a fault shows which answers are usual.
        let mut with_baseline = Activity::default();
        self.baseline.iter().for_each(|baseline| with_baseline.add(world, &baseline.record));
        with_baseline.add(world, record);
        doubts.extend(with_baseline.logout());
        if broken.is_empty() || activity.is_all_turned_away(&world.file) {
            doubts.extend(activity.turned_away(&world.file));
        }
        if broken.is_empty() || !with_baseline.has_changed {
            doubts.extend(with_baseline.idle_workers(world));
        }
        if broken.is_empty() {
            doubts.extend([&*record.doubts, &world.doubts, &self.runner.timing.doubts].concat());
            doubts.extend(
                (!with_baseline.has_changed).then(|| Reason::NoEffect.at(world.cast.line_of_system())),
            );
            doubts.extend(self.doubts_about_world());
        } else if broken == [SERIAL_INVARIANT] && !self.knows_job_orders(record) {
            doubts.add(Reason::JobOrdersUnknown.at(world.cast.line_of_system()));
        }
        doubts
    }

    /// The judge learns the serial orders of jobs from the search's runs without a preemption.
    fn knows_job_orders(&self, record: &Record) -> bool {
        let has_jobs = record.steps.iter().any(|step| record.actors[step.actor].kind == ActorKind::Worker);
        !has_jobs || self.attempt.search.as_ref().and_then(Search::covered).is_some()
    }
}
