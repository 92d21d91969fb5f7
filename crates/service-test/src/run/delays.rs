//! Adds up the time that runs spend in the tested code's own waits, so that a slow search can name them.

use std::collections::HashMap;
use std::time::Duration;

use tokio::time::Instant;

use super::RunState;
use crate::limits::CACHED_MAX;
use crate::report::doubt::span;
use crate::step::StepBody;
use crate::step::ids::ActorId;

/// A shorter delay is probably computation.
const DELAY_MIN: Duration = Duration::from_millis(150);
/// A wait is named once it has taken this long in all, and [`SHARE_MIN`] of the test's time.
const TOTAL_MIN: Duration = Duration::from_secs(10);
const SHARE_MIN: f64 = 0.25;

const POLL_OCCASION: &str = "before its next poll";
const POLL_SETTING: &str = "its polling interval";

/// The kinds of wait in the tested code.
#[derive(Clone, Copy)]
pub(super) enum Delay {
    Silence,
    Poll,
    Retries,
    Outage,
    Pause,
    Rebalance,
}

/// The total time and the number of waits, by process, occasion and the setting to shorten.
#[derive(Default)]
pub(crate) struct Delays(HashMap<(String, String, &'static str), (Duration, u32)>);

impl Delays {
    /// Records that the test has waited `time` in all for a number of `polls` of an idle process.
    pub(crate) fn add_polls(&mut self, process: String, time: Duration, polls: u32) {
        if time >= DELAY_MIN * polls {
            let (total, count) = self.0.entry((process, POLL_OCCASION.into(), POLL_SETTING)).or_default();
            *total += time;
            *count += polls;
        }
    }

    /// Names the wait that took the most time, if that is much of the `elapsed` time.
    pub(crate) fn advice(&self, elapsed: Duration) -> Option<String> {
        let ((process, occasion, setting), (total, count)) = self.0.iter().max_by_key(|(_, sum)| **sum)?;
        let each = (*total / *count).as_secs_f64();
        (*total >= TOTAL_MIN.max(elapsed.mul_f64(SHARE_MIN))).then(|| {
            format!(
                "Waiting for {process} took {}: about {each:.1} s each time {occasion}. To make the test faster, \
                 shorten {setting}.",
                span(*total)
            )
        })
    }
}

impl Delay {
    /// Records that the run has waited for the actor from `since` until now.
    pub(super) fn note(self, state: &mut RunState, actor: ActorId, since: Instant) {
        let time = since.elapsed();
        if time < DELAY_MIN || state.timing.delays.0.len() >= CACHED_MAX {
            return;
        }
        let mut own = state.record.steps().iter().filter(|step| step.actor == actor);
        let last = own.rfind(|step| step.statement().is_none_or(|statement| !statement.is_implicit));
        let last = match last.map(|step| &step.body) {
            Some(StepBody::Broker(step)) if step.is_delivery() => "a message arrives".to_owned(),
            Some(StepBody::Broker(_)) => "a publish or an acknowledgement".to_owned(),
            Some(StepBody::Fault(_)) | None => "a fault".to_owned(),
            Some(body) => format!("`{}`", body.outline()),
        };
        let (occasion, setting) = match self {
            Self::Silence => (format!("after {last}"), "the sleep, timer or slow work at that point"),
            Self::Poll => (POLL_OCCASION.into(), POLL_SETTING),
            Self::Retries => (format!("it repeats {last}"), "the timeout of that lock or retry loop"),
            Self::Outage => ("a call or a publish fails".into(), "its retries and their backoff"),
            Self::Pause => ("it pauses a partition".into(), "that pause"),
            Self::Rebalance => ("its group rebalances".into(), "its heartbeat.interval.ms"),
        };
        let process = state.testbed.cast.title(state.testbed.cast.first_twin(state.place_of(actor)));
        let (total, count) = state.timing.delays.0.entry((process, occasion, setting)).or_default();
        *total += time;
        *count += 1;
    }
}
