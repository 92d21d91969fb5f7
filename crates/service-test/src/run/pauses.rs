//! Schedules a Kafka consumer that pauses a partition, for example until a record's parent has arrived.
//!
//! A pause ends the consumer's job, so that it can get the records of its other partitions. A run does not
//! end before the consumer has had time to resume.

use std::collections::HashSet;
use std::time::Duration;

use fake_brokers::Broker;
use sql_check::Failure;
use tokio::time::Instant;

use super::RunState;
use super::delays::Delay;
use super::waiting::Watch;
use crate::limits::CACHED_MAX;
use crate::limits::waits::{DISMISS_PAUSE, PARTITION_PAUSE, POLL_ALLOWANCE};
use crate::report::doubt::{Reason, Stall};

/// The pauses observed so far, cached across runs.
#[derive(Default)]
pub(super) struct KnownPauses {
    /// Hashes of the jobs after which a partition stayed paused.
    jobs: HashSet<u64>,
    /// Whether a consumer once failed to resume. That rules out `holds`, so later runs do not wait again.
    has_waited_in_vain: bool,
}

/// Marks as paused the partitions that a consumer still leaves out of its fetches after this `silence`.
pub(crate) async fn detect(
    state: &mut RunState<'_>,
    watch: &Watch,
    silence: Duration,
) -> Result<(), Failure> {
    let (process, job) = (state.process_of(watch.actor()), state.lane(watch.actor()).history);
    let (testbed, known) = (&mut *state.testbed, &mut state.timing.pauses.jobs);
    let omits = |broker: &Broker| broker.omits_a_partition(process.get());
    if testbed.brokers.ask(omits) && (silence > PARTITION_PAUSE || known.contains(&job)) {
        // On a busy machine, the handler may only be slow.
        testbed.await_idle(process).await?;
        if testbed.brokers.ask(omits) && !watch.has_progress(testbed) {
            testbed.brokers.change(|broker| broker.note_pause(process.get()));
            if known.len() < CACHED_MAX {
                known.insert(job);
            }
        }
    }
    Ok(())
}

/// Waits until a consumer resumes one of the `paused` partitions or sends something. Returns whether one did.
pub(crate) async fn await_resume(
    state: &mut RunState<'_>,
    paused: &[(usize, String)],
) -> Result<bool, Failure> {
    let Some((process, partition)) = paused.first().cloned() else { return Ok(false) };
    let (since, limit) = (Instant::now(), state.timeout() + POLL_ALLOWANCE);
    let actor = state.testbed.cast.worker_in(process.into());
    while !state.timing.pauses.has_waited_in_vain {
        state.testbed.brokers.change(|broker| broker.dismiss_fetches(process));
        let is_surprised =
            state.testbed.wait_until(DISMISS_PAUSE, |testbed| testbed.router().surprise.is_some()).await?;
        if is_surprised || state.testbed.brokers.ask(Broker::paused_backlogs) != paused || state.notice_exit()
        {
            Delay::Pause.note(state, actor, since);
            return Ok(true);
        }
        state.timing.pauses.has_waited_in_vain = since.elapsed() > limit;
    }
    let stall = Stall::NoResume { partition, waited: limit };
    state.doubt(actor, Reason::Stall { actor: state.testbed.cast.title(process.into()), stall });
    Ok(false)
}
