//! Collects the reasons to distrust a result: excuses for failing runs, and doubts for passing ones.

use sql_check::SERIAL_INVARIANT;

use super::evaluator::RunEvaluator;
use crate::file::{AfterCall, Assumption, Service};
use crate::judge::activity::{Activity, never_sent};
use crate::report::doubt::{Doubt, Doubts, Reason};
use crate::run::Runner;
use crate::run::clock::Postponed;
use crate::run::record::Record;
use crate::step::ids::{ServiceId, StepId};
use crate::step::{ActorKind, Reply, Step, StepBody};
use crate::world::World;

/// Whether the run is a race between requests only, with no fault and no background work.
fn is_plain_race(record: &Record) -> bool {
    let is_answered_later = |(index, step): (StepId, &Step)| {
        let is_end = |later: &Step| later.actor == step.actor && matches!(later.body, StepBody::Response(_));
        record.steps()[index..].iter().any(is_end)
    };
    record.is_concurrent()
        && !record.has_fault()
        && (record.is_burst() || record.steps().iter_enumerated().all(is_answered_later))
}

/// The reasons why a run's violation may be caused by the tester, or may still be repaired.
pub(crate) fn excuses(evaluator: &RunEvaluator<'_>, record: &Record) -> Doubts {
    let (world, mut excuses) = (evaluator.world(), record.excuses().clone());
    excuses.extend(merged_servers(world));
    excuses.extend(failure_by_guard(world, record));
    excuses.extend(copies_without_shared_state(world));
    excuses.extend(call_never_made(evaluator, record));
    // A race is still worth confirming and explaining if the serial run passes in spite of the refusal.
    if record.is_serial() || evaluator.baseline().is_none_or(|baseline| baseline.is_broken()) {
        excuses.extend(refused_connections(world));
    }
    if !record.has_done_too_much() {
        excuses.extend(postponed_repair(evaluator, record));
    }
    if !record.has_done_too_much() && !is_plain_race(record) {
        let is_timer = |doubt: &&Doubt| matches!(doubt.reason, Reason::SlowTimer { .. });
        excuses.extend(evaluator.runner.timing.doubts.iter().filter(is_timer).cloned());
        excuses
            .extend(other_connections(world).filter(|_| may_get_work_elsewhere(&evaluator.runner, record)));
    }
    excuses
}

/// Reports a webhook that was not sent, because neither this run nor the serial one made the call that it waits for.
fn call_never_made(evaluator: &RunEvaluator<'_>, record: &Record) -> Option<Doubt> {
    let is_made = |call: &AfterCall| {
        record.has_called(&call.path)
            || evaluator.serial_run().is_some_and(|serial| serial.has_called(&call.path))
    };
    let (webhook, call) = evaluator.world().file.webhooks_after_calls().find(|(_, call)| !is_made(call))?;
    Some(never_sent(webhook, Some(call)))
}

/// Reports a retry that was never run, because a fault delayed it beyond the default simulated time limit.
pub(crate) fn untested_retry(evaluator: &RunEvaluator<'_>, record: &Record) -> Option<Doubt> {
    let file = &evaluator.world().file;
    let is_default = file.horizon.is_none() && evaluator.runner.horizon.limit == file.horizon();
    postponed_repair(evaluator, record).filter(|_| record.has_fault() && is_default)
}

/// Reports delayed work that might repair this run, but is due after the simulated time limit. Work that a
/// passing serial run also leaves pending does not count.
fn postponed_repair(evaluator: &RunEvaluator<'_>, record: &Record) -> Option<Doubt> {
    let postponed = record.postponed()?;
    let baseline = evaluator.baseline().filter(|baseline| !baseline.is_broken());
    let usual = baseline.and_then(|baseline| baseline.record.postponed());
    // Extra delayed jobs of a known kind are normal after a race, but may be retries after a fault.
    let count = |all: &Postponed, origin: &u64| all.origins.iter().filter(|other| *other == origin).count();
    let is_unusual = |usual: &Postponed, origin: &u64| match count(usual, origin) {
        0 => true,
        times => record.has_fault() && count(postponed, origin) > times,
    };
    let reason = Reason::WorkBeyondHorizon {
        subject: postponed.subject.clone(),
        horizon: evaluator.runner.horizon.limit,
    };
    usual
        .is_none_or(|usual| postponed.origins.iter().any(|origin| is_unusual(usual, origin)))
        .then(|| reason.at(postponed.line))
}

/// Whether connections that bypass our proxies could explain a violation. False if the run is serial and the
/// system has no background work.
fn may_get_work_elsewhere(runner: &Runner<'_>, record: &Record) -> bool {
    !record.is_serial() || runner.world.has_background_work() || runner.timing.has_seen_late_work()
}

/// Reports that a request may have failed only because we intercepted one of its connections.
fn failure_by_guard(world: &World, record: &Record) -> Option<Doubt> {
    let is_failure = |step: &&Step| matches!(&step.body, StepBody::Response(reply) if !matches!(reply, Reply::Answered { status: ..500, .. }));
    record.steps().iter().find(is_failure)?;
    let output: String = record.output().iter().map(|output| output.text.as_str()).collect();
    let (process, clause) = world.guard.side_effect_behind(&output)?;
    Some(Reason::DisturbedByGuard(clause).at(world.line_of(process)))
}

/// Reports the connections that the guard has refused during runs, which rule out both `broken` and `holds`.
pub(crate) fn refused_connections(world: &World) -> Option<Doubt> {
    let refused = world.guard.refused_in_runs()?;
    Some(Reason::ConnectionRefused { connections: refused.clause }.at(world.line_of(refused.process)))
}

/// Reports a service that got a second process by default, although it can keep its state only in memory.
fn copies_without_shared_state(world: &World) -> Option<Doubt> {
    let is_isolated = |(index, service): &(ServiceId, &Service)| {
        service.is_doubled
            && service.launch.reaches_no_other_server()
            && world.cast.processes_of(*index).all(|process| world.keeps_state_in_memory(process))
    };
    let (_, service) = world.file.services.iter_enumerated().find(is_isolated)?;
    Some(Reason::CopiesShareNoState { service: service.name.clone() }.at(service.launch.command.line))
}

/// Reports that several Redis servers were redirected to one, where their keys could collide.
fn merged_servers(world: &World) -> Option<Doubt> {
    let reason = Reason::MergedRedisServers { addresses: world.guard.merged_redis_servers()? };
    Some(reason.at(world.cast.line_of_system()))
}

/// Reports any connections to servers that we neither schedule nor reset, which make a verdict unreliable.
fn other_connections(world: &World) -> Option<Doubt> {
    let others = world
        .guard
        .other_connections()
        .filter(|_| !world.file.assume.contains(&Assumption::OtherConnections))?;
    Some(
        Reason::OtherConnections { connections: others.clause, addresses: others.addresses }
            .at(world.line_of(others.process)),
    )
}

/// The reasons to distrust any passing run of this system, whatever its schedule.
pub(crate) fn doubts_about_world(evaluator: &RunEvaluator<'_>) -> Vec<Doubt> {
    let world = evaluator.world();
    let mut doubts: Vec<_> =
        evaluator.baseline().and_then(|baseline| baseline.doubt.clone()).into_iter().collect();
    doubts.extend(evaluator.serial_orders().and_then(|orders| orders.doubt(&evaluator.runner)));
    // Unmonitored connections matter only if background work or faults could involve them.
    doubts
        .extend(other_connections(world).filter(|_| world.has_background_work() || world.file.has_faults()));
    doubts.extend(merged_servers(world));
    doubts
}

/// The reasons to distrust the verdict of one interactive run. `broken` lists its violated invariants.
pub(crate) fn doubts_about_run(
    evaluator: &RunEvaluator<'_>,
    record: &Record,
    broken: &[String],
    knows_job_orders: bool,
) -> Doubts {
    let (world, mut doubts) = (evaluator.world(), Doubts::default());
    doubts.extend(refused_connections(world));
    if let Some(stall) = record.stall() {
        doubts.add(stall.clone());
        return doubts;
    }
    let mut activity = Activity::default();
    activity.add(world, record);
    // Include the fault-free baseline run, which shows what the normal responses are.
    let mut with_baseline = Activity::default();
    if let Some(serial) = evaluator.serial_run() {
        with_baseline.add(world, serial);
    }
    with_baseline.add(world, record);
    doubts.extend(with_baseline.logout());
    if broken.is_empty() || activity.is_all_turned_away(&world.file) {
        doubts.extend(activity.turned_away(&world.file));
    }
    if broken.is_empty() || !with_baseline.has_changed {
        doubts.extend(with_baseline.idle_workers(world));
    }
    if broken.is_empty() {
        doubts.extend([record.doubts(), &world.doubts, &evaluator.runner.timing.doubts].concat());
        if !with_baseline.has_changed {
            doubts.add(Reason::NoEffect.at(world.cast.line_of_system()));
        }
        doubts.extend(doubts_about_world(evaluator));
    } else if broken == [SERIAL_INVARIANT] && has_jobs(record) && !knows_job_orders {
        doubts.add(Reason::JobOrdersUnknown.at(world.cast.line_of_system()));
    }
    doubts
}

fn has_jobs(record: &Record) -> bool {
    record.steps().iter().any(|step| record.actors()[step.actor].kind == ActorKind::Worker)
}
