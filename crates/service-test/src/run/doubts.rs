//! Checks a run for conditions that make its result inconclusive, and adds them to its record.
//!
//! A *doubt* means that a pass cannot be trusted. An *excuse* means that a violation cannot be trusted.

use std::collections::BTreeSet;
use std::time::Duration;

use fake_brokers::Broker;

use super::clock::DeadlineKind;
use super::leases::{Holder, Leases, Written};
use super::{Action, RunState};
use crate::file::{Assumption, FaultKind, Invariant};
use crate::report::doubt::Reason;
use crate::step::ids::{LineNumber, ProcessId};
use crate::step::rows::TableInfo;
use crate::step::times::{self, Found};
use crate::step::{Fault, Step, StepBody, outline_of};
use crate::transport::redis::Server;
use crate::world::router::StartStatement;

/// Marks any violation as inconclusive if a fault left a row half processed, which a slow sweeper might still
/// finish. Does not apply if the run has already made extra calls, which nothing can undo.
pub(crate) fn check_unfinished_work(state: &mut RunState, leases: &Leases) {
    let is_unfinished = |row: &&Written| state.timing.passing_states.contains(row.table.oid, row.shape);
    let unfinished: Vec<_> = leases.of(Holder::AnyStruck).filter(is_unfinished).collect();
    let reads_one = |invariant: &Invariant| unfinished.iter().any(|row| invariant.mentions(&row.table.name));
    if !unfinished.is_empty() && state.record.broken_of(&state.testbed.file).all(reads_one) {
        state.record.note_unfinished_row();
    }
    if state.record.calls() > state.timing.usual_calls {
        state.record.note_extra_calls();
        return;
    } else if state.testbed.file.assume.contains(&Assumption::NoRedelivery) {
        return;
    }
    let left = unfinished.iter().find(|row| {
        let is_polled = state.testbed.background().is_polled(row.table.oid);
        row.has_times() || !row.was_retried && !is_polled
    });
    if let Some(row) = left {
        let doubt = Reason::WorkLeftUnfinished { table: row.table.name.clone() }
            .at(line_of_writer(state, &row.table));
        state.record.add_excuses([doubt]);
    }
}

/// The test file line of the service or worker that last wrote to `table`.
fn line_of_writer(state: &RunState, table: &TableInfo) -> LineNumber {
    let writes = |step: &&Step| {
        step.statement().is_some_and(|own| own.changes.iter().any(|change| change.table.oid == table.oid))
    };
    match state.record.steps().iter().rfind(writes) {
        Some(step) => state.testbed.cast.line_of(step.process),
        None => state.testbed.cast.line_of_system(),
    }
}

/// Flags a process that checks for work at startup before it subscribes to notifications. A job committed in
/// between would be missed, and the scheduler does not explore that race.
pub(crate) fn check_late_listener(state: &mut RunState, process: ProcessId, sent: &[StartStatement]) {
    let (testbed, job_shapes) = (&mut *state.testbed, &state.timing.job_shapes);
    let has_poll = testbed.router().rounds_of_copies(process).any(|(_, round)| !round.is_periodic);
    // A queue library's polling eventually finds every job, so a missed notification is harmless.
    if !testbed.router().gets_notifications(process) || has_poll && testbed.has_job_library() {
        return;
    }
    testbed.note_written();
    let tables: Vec<_> =
        sent.iter().map(|own| testbed.analysis.tables_read(own.database?, &own.source)).collect();
    let statements = || sent.iter().zip(tables.iter().map(Option::as_ref));
    let may_find_work = |early: &StartStatement, tables| match early.database {
        Some(_) => testbed.may_have_written(tables),
        None => job_shapes.contains(&early.shape),
    };
    let is_repeated = |early: &StartStatement, tables: Option<&BTreeSet<u32>>| {
        let catches_up = |later: &StartStatement| {
            let is_alike = later.database == early.database && job_shapes.contains(&later.shape);
            later.was_listening && (later.shape == early.shape || is_alike)
        };
        let after_listen = statements().filter(|(later, _)| catches_up(later)).map(|(_, tables)| tables);
        let polls = testbed.router().rounds_of_copies(process).map(|(_, round)| round.tables.as_ref());
        after_listen
            .chain(polls)
            .any(|later| tables.zip(later).is_none_or(|(early, later)| !early.is_disjoint(later)))
    };
    let missed = statements().find(|(own, tables)| {
        !own.was_listening && may_find_work(own, *tables) && !is_repeated(own, *tables)
    });
    if let Some((statement, _)) = missed {
        let reason =
            Reason::ListensLate { process: testbed.cast.title(process), read: outline_of(&statement.source) };
        state.record.add_doubts([reason.at(testbed.cast.line_of(process))]);
    }
}

/// Marks the run inconclusive if a lease is too long for `expire` to end within the simulated time limit.
pub(crate) fn check_long_lease(state: &mut RunState, leases: &Leases) {
    let file = &state.testbed.file;
    let has_expired = state.record.moves().iter().any(|choice| choice.action == Action::Expire);
    let is_tried = has_expired || file.faults.contains(&FaultKind::Expire);
    let matters = is_tried && !file.assume.contains(&Assumption::NoTimeouts);
    if let Some(table) = leases.long_lease().filter(|_| matters) {
        let reason = Reason::LeaseBeyondHorizon { table: table.name.clone(), horizon: file.horizon() };
        let line = line_of_writer(state, table);
        state.record.add_doubts([reason.at(line)]);
    }
}

/// Marks the run inconclusive if it used Redis in a way that cannot be scheduled or compared.
pub(crate) fn check_redis(state: &mut RunState) {
    let Some(server) = state.testbed.fleet.redis() else { return };
    let (file, line) = (&state.testbed.file, state.testbed.cast.line_of_system());
    let unscheduled = unscheduled_in_redis(state, server);
    let mut reasons = unscheduled.clone();
    if let Some(key) = server.changed_key().filter(|_| file.invariants.is_empty()) {
        reasons.push(Reason::KeysNotCompared { key: key.to_string() });
    }
    if server.has_celery() && file.faults.contains(&FaultKind::Expire) {
        reasons.push(Reason::CeleryVisibilityTimeout);
    }
    state.record.add_excuses(unscheduled.into_iter().map(|reason| reason.at(line)));
    state.record.add_doubts(reasons.into_iter().map(|reason| reason.at(line)));
}

fn unscheduled_in_redis(state: &RunState, server: &Server) -> Vec<Reason> {
    let mut reasons: Vec<_> = server.doubts().into_iter().map(Reason::Unsupported).collect();
    reasons.extend(state.testbed.background().timer_in(server).map(|(_, reason)| reason));
    if server.has_lost_a_key() {
        reasons.push(Reason::KeyExpiredEarly);
    }
    let is_worker_crash = |step: &Step| {
        matches!(step.body, StepBody::Fault(Fault::Crash { .. })) && state.is_worker(step.actor)
    };
    let may_come_again = !state.testbed.file.assume.contains(&Assumption::NoRedelivery);
    if server.has_celery() && may_come_again && state.record.steps().iter().any(is_worker_crash) {
        reasons.push(Reason::CeleryRedelivery);
    } else if let Some(key) = server.open_job().filter(|_| may_come_again && !state.record.is_aborted()) {
        reasons.push(Reason::JobLeftInRedis { key: key.to_string() });
    }
    reasons
}

/// Marks the run inconclusive where the simulated brokers may have behaved unlike real ones.
pub(crate) fn check_brokers(state: &mut RunState) {
    let line = state.testbed.cast.line_of_system();
    let silent = state.testbed.brokers.ask(|broker| broker.group_without_commits().map(str::to_owned));
    let silent = silent
        .filter(|_| state.record.has_fault())
        .map(|group| Reason::GroupWithoutCommits { group }.at(line));
    let ignored =
        state.testbed.brokers.ask(Broker::has_ignored_a_commit).then(|| Reason::CommitIgnored.at(line));
    state.record.add_excuses(silent.clone().or(ignored));
    state.record.add_doubts(silent);
    if state.testbed.brokers.ask(Broker::depends_on_nack_count) {
        state.doubt_run(Reason::NackCountDiffers);
        state.excuse_run(Reason::NackCountDiffers);
    }
    // A sampled run has no moves, so it cannot be repeated with quick retries.
    let spared = state.testbed.brokers.ask(Broker::spared_messages).into_iter().find(|spared| {
        spared.protocol == fake_brokers::Protocol::Amqp && spared.has_limit && spared.was_deferred
    });
    if let Some(spared) = spared.filter(|_| state.record.moves().is_empty()) {
        state.doubt_run(Reason::RequeuesMayRunOut { queue: spared.queue });
    }
    let mut doubts = state.testbed.brokers.doubts();
    if state.testbed.background().rounds.iter().any(|round| round.is_tick) {
        doubts.retain(|doubt| doubt.reason != Reason::PublishOnTimer);
    }
    // A violation without a race or fault is probably caused by a gap in the simulated broker.
    if state.record.is_serial() {
        state.record.add_excuses(doubts.clone());
    }
    state.record.add_doubts(doubts);
    let ticks = state.testbed.background().rounds.iter().filter(|round| round.is_tick);
    let tickers = ticks.filter_map(|round| round.senders.keys().next());
    state
        .record
        .add_doubts(tickers.map(|process| Reason::PublishOnTimer.at(state.testbed.cast.line_of(*process))));
    let file = &state.testbed.file;
    let may_fail = file.has_faults() && !file.assume.contains(&Assumption::NoFailedEntries);
    if may_fail && state.testbed.brokers.ask(Broker::has_sent_a_batch) {
        state.record.add_doubts([Reason::BatchEntriesNeverFail.at(line)]);
    }
}

/// Marks any violation as inconclusive if simulated time passed while a message contained a timestamp.
/// Neither the message nor the consumer's clock is shifted, so the consumer may misjudge the elapsed time.
pub(crate) fn check_message_timestamps(state: &mut RunState, passed: Duration) {
    let has_waited = state.record.count_passages(DeadlineKind::Message) > 0;
    let is_misjudged = |time: Found| {
        time.is_within(state.testbed.file.reach())
            && (has_waited || (0.0..passed.as_secs_f64()).contains(&time.seconds_ahead()))
    };
    let has_one =
        |body: &[u8]| !passed.is_zero() && times::find(&String::from_utf8_lossy(body)).any(is_misjudged);
    let destination = state.testbed.brokers.ask(|broker| {
        let found =
            broker.published().iter().find(|sent| sent.message.body.as_deref().is_some_and(has_one))?;
        Some(found.message.address.destination().to_owned())
    });
    if let Some(destination) = destination {
        state.excuse_run(Reason::TimeInMessage { destination });
    }
}

/// Marks any violation as inconclusive if a caller hung up, since our pausing may have caused its timeout.
pub(crate) fn check_abandoned_calls(state: &mut RunState) {
    for (_, line) in state.testbed.router().lines().filter(|(_, line)| !line.is_orphan && line.is_abandoned())
    {
        // In a serial run, an external call is never delayed, so an abandoned one is fire-and-forget.
        if line.call().is_some() || state.record.is_concurrent() {
            let reason = Reason::CallTimedOut { caller: state.testbed.cast.title(line.process) };
            state.record.add_excuses([reason.at(state.testbed.cast.line_of(line.process))]);
        }
    }
}
