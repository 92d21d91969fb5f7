//! Collects the invariant results, final rows and messages of a finished run.
//!
//! The only writes made here restore timestamps that were backdated to simulate time.

use fake_brokers::{Act, BrokerStep};
use serde_json::{Value as Json, json};
use sql_check::Failure;

use super::record::{Abort, Record};
use super::{Clock, Connector, Leases, RunState, acks, doubts, endless};
use crate::report::doubt::Reason;
use crate::report::{EXIT_INVARIANT, STATUS_INVARIANT, STUCK_INVARIANT};
use crate::step::BACKGROUND;
use crate::transport::http::json_of;
use crate::world::{Judgement, Testbed};

/// How much final state to read after a run. A violated invariant always causes a full read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Reading {
    Invariants,
    /// Reads the invariants' results and the rows that the run changed.
    Changes,
    /// Reads the invariants' results, the changed rows, and the contents of the changed tables.
    Tables,
}

/// Reads the run's final state into its record. Kills the processes if the run was aborted.
pub(super) async fn read(
    mut state: RunState<'_>,
    leases: Leases,
    cdc: &Connector,
    clock: &Clock,
    reading: Reading,
) -> Result<Record, Failure> {
    state.record.note_output(state.testbed.fleet.output());
    if state.record.is_aborted() {
        state.testbed.kill_processes().await?;
        state.testbed.restarts.request();
    } else {
        judge(&mut state, &leases, clock).await?;
    }
    match state.record.endless().filter(|_| !state.record.has_server_error()).cloned() {
        Some(work) => Box::pin(endless::judge(&mut state, work, &leases, clock)).await?,
        None => add_failures(&mut state),
    }
    let RunState { testbed, record, timing, .. } = &mut state;
    if record.has_outage() && record.breaks_an_invariant() && testbed.file.setup.requests.is_empty() {
        // A client that the outage has left unusable would break the next run too.
        testbed.restarts.request();
    }
    let published: Vec<_> =
        testbed.brokers.ask(|broker| broker.published().iter().map(|one| one.message.clone()).collect());
    record.note_calls(testbed.calls.borrow().len() + published.len().saturating_sub(cdc.repeated()));
    record.note_published(published);
    let reading = if record.breaks_an_invariant() { Reading::Tables } else { reading };
    if reading >= Reading::Changes {
        testbed.note_written();
        let (differences, mut tables) = (testbed.database.differences().await?, Vec::new());
        for difference in differences.iter().filter(|_| reading == Reading::Tables) {
            tables.push(testbed.database.rows_of(&difference.table).await?);
        }
        record.note_final_rows(differences, tables);
    }
    let is_usual = !record.has_fault() && !record.is_aborted() && record.variation().skipped.is_empty();
    if is_usual && timing.passing_states.learn(&leases) {
        timing.usual_calls = timing.usual_calls.max(record.calls());
    }
    if is_usual {
        // Only fault-free runs count, because a fault may have disconnected the consumers.
        testbed.brokers.note_unread_messages();
        acks::check_deletes(&mut state);
    }
    doubts::check_unfinished_work(&mut state, &leases);
    doubts::check_long_lease(&mut state, &leases);
    doubts::check_redis(&mut state);
    doubts::check_brokers(&mut state);
    cdc.doubt_shared_partitions(&mut state.record);
    doubts::check_message_timestamps(&mut state, clock.now());
    Ok(state.record.with_claims(leases.into_claims()))
}

/// Evaluates the invariants before and after restoring backdated timestamps. A violation counts only if it
/// shows both times: a process may have copied a backdated value, or an invariant may use `now()`.
pub(super) async fn judge(state: &mut RunState<'_>, leases: &Leases, clock: &Clock) -> Result<(), Failure> {
    let RunState { testbed, record, .. } = state;
    let while_older = if leases.has_aged() { invariants(testbed, record).await?.0 } else { Vec::new() };
    // If a constraint rejects the original timestamp, the row keeps the backdated one.
    testbed.database.edit_each(leases.undo_aging_edits()).await?;
    let (mut results, values) = invariants(testbed, record).await?;
    for (result, earlier) in results.iter_mut().zip(while_older) {
        if earlier.holds() {
            *result = earlier;
        } else if result.holds() && !clock.now().is_zero() {
            let reason = Reason::WrongOnlyWhileOlder { invariant: earlier.name };
            record.add_doubts([reason.at(testbed.cast.line_of_system())]);
        }
    }
    record.note_invariants(results, values);
    Ok(())
}

/// Reads the invariants, with the responses, calls and publishes so far.
pub(super) async fn invariants(testbed: &mut Testbed, record: &Record) -> Result<Judgement, Failure> {
    invariants_with(testbed, record, record.responses()).await
}

/// Reads the invariants, with these rows as `interleave.responses`.
pub(crate) async fn invariants_with(
    testbed: &mut Testbed,
    record: &Record,
    responses: &[Json],
) -> Result<Judgement, Failure> {
    if !testbed.file.invariants.is_empty() {
        let (calls, published) = (testbed.calls.borrow().clone(), published(testbed, record));
        testbed.database.set_lists(responses, &calls, &published).await?;
    }
    testbed.invariants().await
}

/// Builds the rows of `interleave.published`, through which invariants see published messages.
pub(super) fn published(testbed: &Testbed, record: &Record) -> Vec<Json> {
    let publisher = |number: usize| {
        let publishes = |step: &BrokerStep| step.act == Act::Publish && step.messages.contains(&number);
        let step = record.steps().iter().find(|step| step.broker().is_some_and(publishes));
        step.map_or(BACKGROUND, |step| &record.actors()[step.actor].name)
    };
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).replace('\0', "");
    let row = |published: &fake_brokers::Published| {
        let message = &published.message;
        let headers = message.headers.iter().map(|(name, value)| (text(name.as_bytes()), text(value)));
        json!({
            "session": publisher(published.number), "destination": text(message.address.destination().as_bytes()),
            "key": message.key.as_deref().map(text), "headers": headers.collect::<Json>(),
            "body": message.body.as_deref().map(json_of),
        })
    };
    testbed.brokers.ask(|broker| broker.published().iter().map(row).collect())
}

/// Records a 5xx, a process exit or a deadlock as a violation. An exit after a fault is only inconclusive.
fn add_failures(state: &mut RunState) {
    let (name, failure) = match state.record.abort().cloned() {
        Some(Abort::Exit(exit)) if state.record.has_fault() => {
            return state.doubt_run(Reason::ExitAfterFault { exit });
        }
        Some(Abort::Exit(exit)) => (EXIT_INVARIANT, Some(exit)),
        Some(Abort::Deadlock(waits)) => (STUCK_INVARIANT, Some(waits)),
        Some(Abort::Stall { .. }) if !state.record.has_server_error() => {
            (STUCK_INVARIANT, acks::excuse_missing_ack(state))
        }
        _ => (STATUS_INVARIANT, state.record.take_server_error()),
    };
    if let Some(returned) = failure {
        state.record.note_broken(name, returned);
    }
}
