//! The ways in which an actor can stop making progress, so that its run does not end.

use std::fmt;
use std::time::Duration;

use crate::limits::waits;
use crate::limits::{JOBS_MAX, STEPS_MAX};

/// The way in which an actor got stuck. Displays as the rest of a sentence that starts with the actor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Stall {
    TooManySteps,
    TooManyJobs,
    SlowStatement(Duration),
    SilentRequest(Duration, Silence),
    SilentJob(Duration),
    NoPoll { poll: String, waited: Duration },
    LockNeverReleased,
    NoWorkerLeft,
    EndlessLoop,
    EndlessCommand(String),
    EndlessRetries,
    EndlessBurst,
    NoFetch(Duration),
    NoAck(Duration),
    NoDelete,
    EndlessRedelivery,
    NoRejoin(Duration),
    NoResume { partition: String, waited: Duration },
    SilentConsumer(Duration),
    SilentAfterOutage(Duration),
}

impl Stall {
    /// Whether the actor was still making steps when the test stopped it.
    pub(crate) fn is_loop(&self) -> bool {
        matches!(
            self,
            Self::TooManySteps
                | Self::TooManyJobs
                | Self::EndlessLoop
                | Self::EndlessCommand(_)
                | Self::EndlessRetries
                | Self::NoDelete
                | Self::EndlessRedelivery
        )
    }
}

/// Whether we had paused other work, and in which process, while a request hung. Selects the report's advice.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Silence {
    Alone,
    PausedWorkInSameProcess,
    PausedWorkElsewhere,
}

impl fmt::Display for Stall {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooManySteps => write!(
                out,
                "took part in a run of more than the limit of {STEPS_MAX} steps; check for an endless loop"
            ),
            Self::TooManyJobs => write!(
                out,
                "took more than the limit of {JOBS_MAX} jobs in one run. Check for a job that comes back for ever"
            ),
            Self::SlowStatement(waited) => {
                write!(out, "sent a statement that did not end within {waited:.1?}; raise timeout_ms")
            }
            Self::SilentRequest(waited, silence) => write!(out, "was silent for {waited:.1?}. {silence}"),
            Self::SilentJob(waited) => {
                write!(out, "was silent for {waited:.1?} in the middle of a job. {}", Silence::Alone)
            }
            Self::NoPoll { poll, waited } => {
                write!(out, "has work waiting, and did not send `{poll}` within {waited:.1?}")
            }
            Self::LockNeverReleased => {
                write!(
                    out,
                    "still waited for a lock when no other actor could move; check for one kept after a request"
                )
            }
            Self::NoWorkerLeft => {
                write!(
                    out,
                    "had not ended when no worker had anything left to do; if it is only slow, raise timeout_ms"
                )
            }
            Self::EndlessLoop => write!(out, "kept repeating a statement while no other actor could move"),
            Self::EndlessCommand(command) => write!(
                out,
                "still repeated `{command}` after {:.0?}. Check for a lock that has no time to live, or that was never \
                 released",
                waits::KEY_LOOP
            ),
            Self::EndlessRetries => write!(
                out,
                "kept repeating its own steps. Limit its retries, and check that each one reads fresh data. If the loop \
                 ends later, shorten its pauses for the test"
            ),
            Self::EndlessBurst => write!(out, "did not end"),
            Self::SilentAfterOutage(waited) => write!(
                out,
                "did not go on within {waited:.1?} after an outage. If it pauses for that long, raise timeout_ms. If it \
                 has stopped, let it catch the error and retry, or exit"
            ),
            Self::NoFetch(waited) => write!(out, "did not ask for its next message within {waited:.1?}"),
            Self::NoAck(waited) => write!(
                out,
                "did not acknowledge or reject its message within {waited:.1?}. Acknowledge after the work on every \
                 path, also for a duplicate. If the handler is only slow, or waits for a batch's timer or a countdown, \
                 raise timeout_ms"
            ),
            Self::EndlessRedelivery => write!(
                out,
                "got one message again and again, until the limit of {JOBS_MAX} jobs in one run. If it waits for \
                 a later message, store it in a table until that one comes. If it is invalid and becomes a dead \
                 letter later, lower the limit on attempts for the test"
            ),
            Self::NoDelete => write!(
                out,
                "did not acknowledge its message, so SQS delivered it again and again. Delete the message after the \
                 work on every path, also for a duplicate. If the handler fails on it, give the queue a redrive policy"
            ),
            Self::NoRejoin(waited) => write!(
                out,
                "did not consume again within {waited:.1?} after its group or its channel had turned it away"
            ),
            Self::NoResume { partition, waited } => write!(
                out,
                "paused the partition {partition}, and did not resume it within {waited:.0?}; if it resumes later, \
                 shorten that pause for the test"
            ),
            Self::SilentConsumer(waited) => {
                write!(out, "was silent for {waited:.1?} in the middle of a message. {}", Silence::Alone)
            }
        }
    }
}

impl fmt::Display for Silence {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(match self {
            Self::Alone => {
                "Check whether it hangs, or waits for something that the test does not provide; if it is only slow, raise \
                 timeout_ms"
            }
            Self::PausedWorkInSameProcess => {
                "Other work was paused in the same process. Check whether both need a mutex, a pool of one connection, or a \
                 connection that all requests share. A mutex protects nothing once there is a second process, and on a \
                 shared connection transactions mix. Give each request a connection from a pool, and lock in the database"
            }
            Self::PausedWorkElsewhere => {
                "Other work was paused. Check whether it waits for that work through something that the test cannot see, \
                 such as a lock in a file; if it only pauses, raise timeout_ms"
            }
        })
    }
}
