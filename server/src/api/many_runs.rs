//! Queueing and errors shared by the calls that execute many runs for one response.

use axum::Json;
use axum::http::HeaderMap;
use lab_runner::search::matrix::MatrixError;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio_util::sync::CancellationToken;

use super::token::Session;
use super::{rate_limit, spec};
use crate::api::calls::Limit;
use crate::http::problem::ApiError;

/// The maximum number of queued requests, including the one in progress.
const WAITING_MAX: usize = 8;

/// The errors of such a call without a query.
pub(super) const REFUSALS: [&str; 10] = [
    "bad-spec",
    "engine-missing",
    "engine-unreachable",
    "no-room",
    "not-json",
    "too-large",
    "broken-body",
    "flood",
    "queue-full",
    "stopping",
];

/// The queue limit.
pub(super) const QUEUE_LIMIT: Limit = Limit {
    name: "concurrent matrix and exploration requests",
    max: WAITING_MAX as u64,
    text: "They are processed one at a time. Further requests are rejected with queue-full.",
};

/// The size limit of the spec.
pub(super) const BODY_LIMIT: Limit = Limit {
    name: "bytes in the body",
    max: spec::BYTES_MAX as u64,
    text: "A larger body is rejected with too-large.",
};

/// The rate limit.
pub(super) const RATE_LIMIT: Limit = Limit {
    name: "runs, matrices or explorations in one burst per session",
    max: rate_limit::BURST as u64,
    text: "Further requests are rejected with flood. The allowance refills by one per second.",
};

/// A response with the session's cookie.
pub(super) type WithSession<T> = (HeaderMap, Json<T>);

/// Returns the response, with the session cookie if the client has none.
pub(super) fn with_session<T>(session: &Session, answer: T) -> WithSession<T> {
    let mut headers = HeaderMap::new();
    session.give(&mut headers);
    (headers, Json(answer))
}

/// Runs these requests one at a time, to leave capacity for ordinary runs.
#[derive(Debug)]
pub struct SearchQueue {
    queue_slots: Semaphore,
    turn: Semaphore,
}

impl Default for SearchQueue {
    fn default() -> Self {
        Self { queue_slots: Semaphore::new(WAITING_MAX), turn: Semaphore::new(1) }
    }
}

impl SearchQueue {
    /// Queues `work` and runs it; cancels it when the server stops.
    ///
    /// # Errors
    /// If the queue is full, the server stops, or `work` fails.
    pub(super) async fn take_turn<T>(
        &self,
        stop: &CancellationToken,
        work: impl Future<Output = Result<T, MatrixError>>,
    ) -> Result<T, ApiError> {
        let working = async {
            let _turn = self.take().await?;
            Ok::<T, ApiError>(work.await?)
        };
        tokio::select! {
            result = working => result,
            () = stop.cancelled() => Err(ApiError::Stopping),
        }
    }

    async fn take(&self) -> Result<[SemaphorePermit<'_>; 2], ApiError> {
        let full = || {
            ApiError::QueueFull(format!(
                "{WAITING_MAX} matrix or exploration requests are already queued; try again later."
            ))
        };
        let queue_slot = self.queue_slots.try_acquire().map_err(|_| full())?;
        let turn = self.turn.acquire().await.map_err(|_| ApiError::Stopping)?;
        Ok([queue_slot, turn])
    }
}

impl From<MatrixError> for ApiError {
    fn from(error: MatrixError) -> Self {
        match error {
            MatrixError::Unfit(faults) => Self::BadSpec(faults),
            MatrixError::Start(error) => error.into(),
        }
    }
}
